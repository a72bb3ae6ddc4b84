"""Compares the CPU time of planning with another commit, on many tiny files.

Each verb is measured as a dry run and as a job. The files are so small that the job is mostly its plan.
"""

from __future__ import annotations

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

import commits
from measure import BenchError, run_process

HERE = Path(__file__).resolve().parent
# The most CPU time of the working tree, relative to the other commit.
BAR = 1.05
LOAD = "repartition landing --partition-by type --out"
# Each command finds the dataset mart, which has as many files as landing.
JOBS = {
    "create": f"{LOAD} new",
    "append": f"{LOAD} mart --mode append",
    "overwrite": f"{LOAD} mart --mode overwrite",
    "compact": "compact mart",
    "delete": "delete mart --where device_id='none'",
    "upsert": "repartition changes --out mart --mode upsert --unique-by event_id",
}


def make_data(sluice: str, files: int) -> None:
    for line in (f"gen events --rows {10 * files} --files {files} --types 20 --out landing",
                 "gen events --rows 10 --files 1 --types 20 --out changes",
                 f"{LOAD} stored --max-rows-per-file 10"):
        subprocess.run([sluice, *line.split()], check=True, stdout=subprocess.DEVNULL)


def cpu_time(sluice: str, line: str) -> float:
    if not Path("mart").exists():
        shutil.copytree("stored", "mart", copy_function=os.link)
    seconds = run_process([sluice, *line.split()], Path("log"), timeout=600).cpu
    if "--dry-run" not in line:
        for output in ("new", "mart"):
            shutil.rmtree(output, ignore_errors=True)
    return seconds


def compare(title: str, line: str, ours: str, theirs: str, pairs: int) -> None:
    times = [(cpu_time(ours, line), cpu_time(theirs, line)) for _ in range(pairs)]
    ratio = statistics.median(new / old for new, old in times)
    new, old = map(statistics.median, zip(*times, strict=True))
    print(f"| {title} | {new:.2f} | {old:.2f} | {ratio:.2f} | {'held' if ratio <= BAR else 'missed'} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("peer", help=commits.HELP)
    parser.add_argument("--files", type=int, default=2000)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    options = parser.parse_args()
    try:
        theirs = commits.program(options.peer)
        with tempfile.TemporaryDirectory() as work:
            os.chdir(work)
            # The older program writes the data, because both can read that.
            make_data(theirs, options.files)
            print(f"| command | CPU s | {options.peer} | ratio | bar {BAR} |\n|---|---:|---:|---:|---|")
            for name, line in JOBS.items():
                compare(f"{name}, dry run", f"{line} --dry-run", options.sluice, theirs, options.pairs)
                compare(name, line, options.sluice, theirs, options.pairs)
    except BenchError as error:
        sys.exit(f"bench: {error}")


if __name__ == "__main__":
    main()
