"""Measures how Sluice's CPU time grows with ten times the input, for the jobs of cores.py.

It uses the data that cores.py has made. The larger input has new rows, because copies of ids would get a dictionary,
which makes it another job. Only flights, TPC-H, words and the frame have ten links to each file instead.
"""

from __future__ import annotations

import argparse
import os
import shutil
import tempfile
from pathlib import Path

import everyday
import harness
from corejobs import JOBS, program
from cores import prepare
from datasets import check
from everyday import HERE
from measure import pin_to_cores, read_once
from shapes import is_scalable, make_data

TIMES = 10
THREADS = 2


def enlarge(folder: Path, larger: Path, sluice: str) -> None:
    if is_scalable(folder.name):
        make_data(larger, sluice, TIMES)
        return
    larger.mkdir()
    for number, path in enumerate(sorted(folder.rglob("[!_.]*.*")) * TIMES):
        os.link(path, larger / f"{number:05}-{path.name}")


def compare(name: str, small: Path, large: Path, options: argparse.Namespace) -> list[object]:
    """Returns a row of the table."""
    def enter(size: str) -> None:
        os.chdir(small if size == "small" else large)
        read_once(Path(JOBS[name].folder))
        prepare(name, everyday.SLUICE)

    def count(size: str, _first: bool) -> harness.Output:
        rows = check("rows", "out", JOBS[name].to)["rows"]
        shutil.rmtree("out")
        return harness.Output({"rows": rows * TIMES if size == "small" else rows})

    result = harness.compare(["small", "large"], options.pairs, prepare=enter, check=count,
                             run=lambda _: everyday.measure(program(name, options.sluice, THREADS)))
    os.chdir(small)
    ratio, bar = result.ratio("large", "small", "cpu"), 14 if JOBS[name].order else 12
    return [name, *(result.median(size, "cpu") for size in result.runs), ratio, f"{bar}: {harness.verdict(ratio <= bar)}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("jobs", nargs="*", default=list(JOBS), metavar="JOB", help=f"some of: {', '.join(JOBS)}")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="as for cores.py")
    parser.add_argument("--pairs", type=int, default=1)
    options = parser.parse_args()
    pin_to_cores(THREADS)
    everyday.set_threads(THREADS)
    small = Path(options.work, "cores")
    for name in options.jobs:
        if name not in JOBS or not (small / JOBS[name].folder).exists():
            parser.error(f"there is no data for {name!r}: run cores.py {name} first")
    rows = []
    # Only one larger input exists at a time, since together they would take tens of gigabytes.
    for folder in dict.fromkeys(JOBS[name].folder for name in options.jobs):
        with tempfile.TemporaryDirectory(dir=options.work) as directory:
            large = Path(directory)
            enlarge(small / folder, large / folder, options.sluice)
            rows += [compare(name, small, large, options) for name in options.jobs if JOBS[name].folder == folder]
    print(harness.table(["job", "CPU s", "with ten times the input", "ratio", "bar"], rows))


if __name__ == "__main__":
    harness.start(main)
