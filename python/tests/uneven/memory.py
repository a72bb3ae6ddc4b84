"""Checks that the binary in SLUICE_BINARY keeps its memory limit on the datasets of heavy.py."""

from __future__ import annotations

import argparse
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pyarrow.csv
import pyarrow.dataset as ds

import sluice

from .data import ID, PART
from .heavy import KEY, SHAPES

JOB_SECONDS = 1200
JOBS = {
    "partition": ["--partition-by", PART],
    "sort": ["--sort-within", KEY],
    "both": ["--partition-by", PART, "--sort-within", KEY],
    "csv": ["--partition-by", PART, "--format", "csv"],
}
EXECUTIONS = ["fused", "staged"]
# Mebibytes and threads.
MACHINES = [(256, 2), (256, 32), (1024, 2), (1024, 32)]

# Each shape runs on each machine, with the jobs that are hardest for it. All combinations would take half an hour.
USUAL = {
    "photos": ["partition fused", "sort staged", "sort fused", "partition staged"],
    "rare_photos": ["sort fused", "partition staged", "both fused", "partition fused"],
    "passages": ["csv fused", "partition fused", "sort fused", "partition staged"],
    "embeddings": ["partition staged", "sort fused", "partition fused", "partition fused"],
    "masks": ["partition fused", "partition staged", "sort fused", "partition fused"],
    "amounts": ["sort fused", "partition staged", "partition fused", "sort fused"],
}
# Merges of large values run side by side if there are many threads, so these also run with little memory and 32.
MERGES = {"rare_photos": ["both fused", "both staged"], "passages": ["both staged"]}

# The peak that Linux reports for a process includes that of its parent, so a small process starts each job.
STARTER = """
import resource, subprocess, sys
code = subprocess.call(sys.argv[1:], stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss >> (20 if sys.platform == "darwin" else 10))
sys.exit(code)
"""


@dataclass(frozen=True)
class Case:
    job: str
    execution: str
    limit: int
    threads: int

    def flags(self) -> list[str]:
        machine = [f"--memory-limit={self.limit}MiB", f"--threads={self.threads}"]
        return [*JOBS[self.job], f"--execution={self.execution}", *machine]


def cases(shape: str, every: bool) -> Iterator[Case]:
    if every:
        for job, execution, machine in itertools.product(JOBS, EXECUTIONS, MACHINES):
            yield Case(job, execution, *machine)
        return
    for usual, machine in zip(USUAL[shape], MACHINES, strict=True):
        job, execution = usual.split()
        yield Case(job, execution, *machine)
    for merge in MERGES.get(shape, []):
        job, execution = merge.split()
        yield Case(job, execution, 256, 32)


def ids(directory: Path, is_csv: bool = False) -> list[int]:
    long_lines = pyarrow.csv.ReadOptions(block_size=32 << 20)
    files = ds.dataset(directory, format=ds.CsvFileFormat(read_options=long_lines) if is_csv else "parquet")
    return sorted(files.to_table([ID])[ID].to_numpy().tolist())


def passes(shape: str, case: Case, source: Path, out: Path) -> bool:
    command = [str(sluice.binary()), "repartition", str(source), "--out", str(out), "--no-fsync", *case.flags()]
    env = os.environ | {"GOMAXPROCS": str(case.threads)}  # as on a machine with that many cores
    done = subprocess.run(
        [sys.executable, "-c", STARTER, *command], capture_output=True, text=True, env=env, timeout=JOB_SECONDS
    )
    fault = ""
    if done.returncode != 0:
        fault = f"exit code {done.returncode}: {done.stderr[-2000:]}"
    elif int(done.stdout) > case.limit:
        fault = "above the limit"
    elif ids(out, case.job == "csv") != ids(source):
        fault = "other rows than in the input"
    print(
        f"{'FAIL' if fault else 'ok  '} {done.stdout.strip():>4} MiB, {shape} {' '.join(case.flags())} {fault}", flush=True
    )
    shutil.rmtree(out, ignore_errors=True)
    return not fault


def main() -> int:
    parser = argparse.ArgumentParser(prog="uneven.memory", description=__doc__)
    parser.add_argument("--shapes", nargs="+", choices=list(SHAPES), default=list(SHAPES))
    parser.add_argument("--every", action="store_true", help="run each job in each execution on each machine")
    options = parser.parse_args()
    results: list[bool] = []
    for shape in options.shapes:
        with tempfile.TemporaryDirectory(prefix="uneven-") as work:
            source = Path(work, shape)
            source.mkdir()
            SHAPES[shape](source)
            results += [passes(shape, case, source, Path(work, "out")) for case in cases(shape, options.every)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
