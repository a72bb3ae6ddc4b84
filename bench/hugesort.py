"""The global sort of huge.py: one process, from bucket to bucket."""

from __future__ import annotations

import argparse
import json
import math
import os
import subprocess
import time
from pathlib import Path

from filestore import FileServer
from hugefigures import GB, Figure, Run, compared
from hugerows import FILE_ROWS, KEY, PAYLOAD_BYTES, CheckingBucket, write_originals
from largejobs import INPUT, OUTPUT
from measure import BenchError
from size import MIB, disk_bytes, peak_rss

LIMIT_MIB = 512
SCRATCH_SHARE = 0.3
# The disk holds the input, the spills of one pass, and the files that wait for their check.
DISK_FACTOR = 2.3


def run_sort(directory: Path, originals: list[Path], options: argparse.Namespace, *flags: str) -> Run:
    bucket = CheckingBucket(directory / "bucket", originals, sum(file.stat().st_size for file in originals))
    scratch, receipt, log = directory / "scratch", directory / "receipt.json", directory / "log"
    scratch.mkdir()
    command = [options.sluice, "repartition", f"s3://lake/{INPUT}", "--out", f"s3://lake/{OUTPUT}", "--range-by", "id",
               "--sort-within", "id", "--file-name-column", KEY[0], "--memory-limit", f"{LIMIT_MIB}MiB",
               "--temp-dir", str(scratch), "--receipt", str(receipt), *flags]
    peak_scratch, peak_mib, began = 0, 0.0, time.monotonic()
    with (FileServer(bucket, 0) as server, bucket.checking(), open(log, "wb") as printed,
          subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=printed, stderr=printed,
                           env=server.environment) as process):
        try:
            # The peak that wait4 reports would include the memory of this process.
            while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
                peak_scratch = max(peak_scratch, disk_bytes(scratch))
                peak_mib = max(peak_mib, peak_rss(process.pid) / MIB)
                if time.monotonic() > began + options.timeout:
                    raise BenchError(f"the sort has not ended after {options.timeout:g} s")
                time.sleep(0.1)
            process.returncode = os.waitstatus_to_exitcode(ended[1])
        finally:
            process.kill()
        seconds = time.monotonic() - began
    if process.returncode != 0:
        raise BenchError(f"the sort has failed:\n{log.read_text()[-2000:]}")
    bucket.check_sorted()
    read = sum(each.size for each in server.found.log if each.kind == "get")
    return Run(json.loads(receipt.read_text()), seconds, ended[2].ru_utime + ended[2].ru_stime, [peak_scratch],
               [("network: from the bucket, GB", read / GB, None, None), ("peak RSS, MiB", peak_mib, None, LIMIT_MIB)])


def measure(directory: Path, options: argparse.Namespace) -> list[Figure]:
    """A sort would bring the copies of a row together and compress them, so all files differ."""
    size = options.sort_gigabytes * GB
    originals = write_originals(directory / "originals", math.ceil(size / FILE_ROWS / PAYLOAD_BYTES), FILE_ROWS)
    limit = int(SCRATCH_SHARE * size)
    one = run_sort(directory / "one", originals, options)
    print(f"the sort in one pass has taken {one.seconds:.0f} s", flush=True)
    return compared(one, run_sort(directory / "several", originals, options, "--max-scratch", str(limit)), limit)
