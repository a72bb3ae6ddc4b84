"""Measures how Sluice's CPU time grows with ten times the input, for the jobs of cores.py.

It uses the data that cores.py has made. The larger input has new rows, because copies of ids would get a dictionary,
which makes it another job. Only flights, TPC-H, words and the frame have ten links to each file instead.
"""

from __future__ import annotations

import argparse
import os
import shutil
import statistics
import tempfile
from pathlib import Path

from corejobs import JOBS, is_scalable, make_data, programs
from cores import HERE, empty_output, measure
from measure import read_once

TIMES = 10
THREADS = 2


def enlarge(folder: Path, larger: Path, sluice: str) -> None:
    if is_scalable(folder.name):
        make_data(larger, sluice, TIMES)
        return
    larger.mkdir()
    for number, path in enumerate(sorted(folder.rglob("[!_.]*.*")) * TIMES):
        os.link(path, larger / f"{number:05}-{path.name}")


def cpu_time(name: str, work: Path, sluice: str) -> float:
    os.chdir(work)
    read_once(Path(JOBS[name].folder))
    empty_output(name, "Sluice")
    seconds = measure(programs(name, sluice, THREADS)["Sluice"], THREADS, estimate=False).cpu
    shutil.rmtree("out")
    return seconds


def compare(name: str, small: Path, large: Path, sluice: str) -> None:
    """Prints a row of the table."""
    before, tenfold, after = (cpu_time(name, work, sluice) for work in (small, large, small))
    once, bar = statistics.mean([before, after]), 14 if JOBS[name].order else 12
    verdict = "held" if tenfold <= bar * once else "missed"
    print(f"| {name} | {once:.1f} | {tenfold:.1f} | {tenfold / once:.1f} | {bar}: {verdict} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("jobs", nargs="*", default=list(JOBS), metavar="JOB", help=f"some of: {', '.join(JOBS)}")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="as for cores.py")
    options = parser.parse_args()
    os.environ["SLUICE_BINARY"] = options.sluice
    small = Path(options.work, "cores")
    for name in options.jobs:
        if name not in JOBS or not (small / JOBS[name].folder).exists():
            parser.error(f"there is no data for {name!r}: run cores.py {name} first")
    print("| job | CPU s | with ten times the input | ratio | bar |\n|---|---:|---:|---:|---|")
    # Only one larger input exists at a time, since together they would take tens of gigabytes.
    for folder in dict.fromkeys(JOBS[name].folder for name in options.jobs):
        with tempfile.TemporaryDirectory(dir=options.work) as directory:
            large = Path(directory)
            enlarge(small / folder, large / folder, options.sluice)
            for name in options.jobs:
                if JOBS[name].folder == folder:
                    compare(name, small, large, options.sluice)


if __name__ == "__main__":
    main()
