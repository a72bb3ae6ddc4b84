"""Compares the CPU time of planning with another commit, on many tiny files.

Each verb is measured as a dry run and as a job. The files are so small that the job is mostly its plan.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import commits
import harness
from measure import run_process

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


def compare(title: str, line: str, builds: dict[str, str], pairs: int) -> list[object]:
    """Returns a row of the table."""
    def prepare(_name: str) -> None:
        if not Path("mart").exists():
            shutil.copytree("stored", "mart", copy_function=os.link)

    def check(_name: str, _first: bool) -> harness.Output:
        if "--dry-run" not in line:
            for output in ("new", "mart"):
                shutil.rmtree(output, ignore_errors=True)
        return harness.Output({"rows": re.findall(r"rows +([\d,]+ in, [\d,]+ out)", Path("log").read_text())})

    result = harness.compare(builds, pairs, prepare=prepare, check=check,
                             run=lambda name: run_process([builds[name], *line.split()], Path("log"), timeout=600))
    ours, theirs = builds
    ratio = result.ratio(ours, theirs, "cpu")
    return [title, result.median(ours, "cpu"), result.median(theirs, "cpu"), ratio, harness.verdict(ratio <= BAR)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("peer", help=commits.HELP)
    parser.add_argument("--files", type=int, default=2000)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    options = parser.parse_args()
    builds = {"sluice": options.sluice, options.peer: commits.program(options.peer)}
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        # The older program writes the data, because both can read that.
        make_data(builds[options.peer], options.files)
        rows = [compare(name + flag, line + flag, builds, options.pairs)
                for name, line in JOBS.items() for flag in (" --dry-run", "")]
    print(harness.table(["command", "CPU s", options.peer, "ratio", f"bar {BAR}"], rows))


if __name__ == "__main__":
    harness.start(main)
