"""Runs two jobs that are larger than their memory and their disks from bucket to bucket.

hash: three executors with 256 MiB each, and scratch space for a quarter of the input, write 10,000 partitions. One of them
      is killed, and so is the coordinator.
sort: one process with 512 MiB, and scratch space for 30 % of the input, sorts all rows.

Each job first runs undisturbed and with enough space, for comparison. The bucket drops each new file once DuckDB has checked
it (hugerows.py). Prints each figure next to its bar, and exits with 1 after a miss. Needs Linux.
"""

from __future__ import annotations

import argparse
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import harness
import hugecluster
import hugesort
from hugefigures import GB, Figure
from measure import HERE, BenchError

JOBS = {"hash": hugecluster.measure, "sort": hugesort.measure}
# For the files that wait for their check, and the twenty files of the job hash.
DISK_EXTRA = 3 * GB


def holds(figure: Figure) -> bool:
    _, value, least, most = figure
    return (least is None or value >= least) and (most is None or value <= most)


def cells(figure: Figure) -> list[str]:
    name, value, least, most = figure
    bar = f"at least {least:,g}" if least is not None else f"at most {most:,g}" if most is not None else ""
    return [name, f"{value:,.0f}" if value >= 100 else f"{value:.3g}", bar and f"{bar}: {harness.verdict(holds(figure))}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), help="the binary to measure")
    parser.add_argument("--only", choices=JOBS, help="run only this job")
    parser.add_argument("--gigabytes", type=float, default=26, help="the input of the job hash (default %(default)s)")
    parser.add_argument("--sort-gigabytes", type=float, default=10, help="the input of the job sort (default %(default)s)")
    parser.add_argument("--partitions", type=int, default=10_000, help="default %(default)s")
    parser.add_argument("--work", default=os.environ.get("BENCH_WORK", HERE / "data"), help="for scratch and results")
    parser.add_argument("--timeout", type=float, default=3600, help="seconds that each run may take")
    options = parser.parse_args()
    jobs = [options.only] if options.only else list(JOBS)
    os.makedirs(options.work, exist_ok=True)
    disks = {"hash": hugecluster.DISK_FACTOR * options.gigabytes, "sort": hugesort.DISK_FACTOR * options.sort_gigabytes}
    needed, free = max(disks[job] for job in jobs) * GB + DISK_EXTRA, shutil.disk_usage(options.work).free
    if free < needed:
        raise BenchError(f"the jobs need {needed / GB:.0f} GB in {options.work}, which has {free / GB:.0f}: "
                         "choose another --work, or fewer --gigabytes and --sort-gigabytes")
    # The processes of a cluster have sessions of their own, so only an exception stops them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    report = harness.Report("huge", options.work, options.sluice)
    figures = []
    for job in jobs:
        with tempfile.TemporaryDirectory(prefix="huge-", dir=options.work) as directory:
            own = JOBS[job](Path(directory).absolute(), options)
        report.say(harness.table([job, "value", "bar"], map(cells, own)))
        figures += own
    report.save()
    sys.exit(0 if all(map(holds, figures)) else 1)


if __name__ == "__main__":
    harness.start(main)
