"""Measures a job with --new whose landing zone has many files that were read before, and few new ones.

The known files are hard links to 1,000 files, so that they need no space. `find` lists the same directories with the size
and time of each file, which is the least that the job has to do.
"""

import argparse
import os
import shutil
import statistics
from pathlib import Path

from measure import Usage, run_process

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


def report(name: str, runs: list[Usage]) -> None:
    wall, cpu = statistics.median(u.wall for u in runs), statistics.median(u.cpu for u in runs)
    print(f"| {name} | {wall:.1f} | {cpu:.1f} | {max(u.rss for u in runs) * 1e6 / 2**20:.0f} |", flush=True)


def measure(sluice: str, work: Path, known: int, new: int, directories: int, pairs: int) -> None:
    fill(work, known, directories)
    log, landing = work / "log", str(work / "landing")
    job = [sluice, "repartition", landing, "--partition-by", "type,day(ts)", "--out", str(work / "mart"), "--new"]
    print(f"\n| {known:,} known files, directories: {directories:,} | wall s | CPU s | peak RSS MiB |\n|---|---:|---:|---:|")
    report("`--from-now`, once", [run_process([*job, "--from-now"], log, TIMEOUT)])
    listings, jobs = [], []
    for pair in range(pairs):
        for i in range(known + pair * new, known + (pair + 1) * new):
            (work / "landing" / f"{i % directories:04}" / f"events-{i:09}.json").write_text(event(i))
        listings.append(run_process(["find", landing, "-size", "+1G", "-newer", str(log)], log, TIMEOUT))
        jobs.append(run_process([*job, "--settle", "0"], log, TIMEOUT))
        if f"{new:,} in, {new:,} out" not in log.read_text():
            raise SystemExit(f"the job has not read {new} rows:\n{log.read_text()}")
    report("`find`, with size and time", listings)
    report(f"`--new`, {new} new files", jobs)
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
    main()
