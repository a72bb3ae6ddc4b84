"""Measures a job with --new whose landing zone has many files that were read before, and few new ones.

The known files are hard links to 1,000 files, so that they need no space. `find` lists the same directories with the size
and time of each file, which is the least that the job has to do.
"""

import argparse
import itertools
import os
import shutil
from pathlib import Path

import harness
from measure import BenchError, run_process

ORIGINALS = 1000
TIMEOUT = 3600


def event(number: int) -> str:
    return f'{{"id":{number},"type":"t{number % 5}","ts":"2024-05-01T10:00:00Z"}}\n'


def fill(work: Path, known: int, directories: int) -> None:
    """Makes the landing zone."""
    (work / "originals").mkdir(parents=True)
    for i in range(ORIGINALS):
        (work / "originals" / str(i)).write_text(event(i))
    for d in range(directories):
        (work / "landing" / f"{d:04}").mkdir(parents=True)
    for i in range(known):
        os.link(f"{work}/originals/{i % ORIGINALS}", f"{work}/landing/{i * directories // known:04}/events-{i:09}.json")


def measure(sluice: str, work: Path, known: int, new: int, directories: int, pairs: int) -> None:
    fill(work, known, directories)
    log, landing = work / "log", str(work / "landing")
    job = [sluice, "repartition", landing, "--partition-by", "type,day(ts)", "--out", str(work / "mart"), "--new"]
    once = run_process([*job, "--from-now"], log, TIMEOUT)
    commands = {"find": ["find", landing, "-size", "+1G", "-newer", str(log)], "--new": [*job, "--settle", "0"]}
    numbers = itertools.count(known)

    def deliver(name: str) -> None:
        for i in itertools.islice(numbers, new if name == "--new" else 0):
            (work / "landing" / f"{i % directories:04}" / f"events-{i:09}.json").write_text(event(i))

    def check(name: str, _first: bool) -> harness.Output:
        if name == "--new" and f"{new:,} in, {new:,} out" not in log.read_text():
            raise BenchError(f"the job has not read {new} rows:\n{log.read_text()}")
        return harness.Output({})

    result = harness.compare(commands, pairs, prepare=deliver, check=check,
                             run=lambda name: run_process(commands[name], log, TIMEOUT))
    rows = [["`--from-now`, once", once.wall, once.cpu, once.rss],
            *([f"`{name}`", *(result.median(name, metric) for metric in ("wall", "cpu", "rss"))] for name in commands)]
    title = f"{known:,} known files and {new:,} new ones, directories: {directories:,}"
    print("\n" + harness.table([title, "wall s", "CPU s", "peak RSS MB"], rows))
    print(f"\nThe list has {sum(f.stat().st_size for f in (work / '_mart.read-list').iterdir()):,} bytes.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sluice", default="bin/sluice")
    parser.add_argument("--work", type=Path, default=Path("bench/data"), help="the directory for the files")
    parser.add_argument("--known", type=int, default=1_000_000)
    parser.add_argument("--new", type=int, default=100)
    parser.add_argument("--pairs", type=int, default=3)
    args = parser.parse_args()
    work = args.work.absolute() / "landing-zone"
    for directories in (1000, 1):
        shutil.rmtree(work, ignore_errors=True)
        try:
            measure(args.sluice, work, args.known, args.new, directories, args.pairs)
        finally:
            shutil.rmtree(work, ignore_errors=True)


if __name__ == "__main__":
    harness.start(main)
