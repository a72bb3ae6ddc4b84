"""Compares the CPU time of a deduplication, of upserts and of deletes with that of Polars, DuckDB, deltalake and deltalite.

Each job has two threads and keeps Snappy, and Sluice has 512 MiB. The time of Sluice is that of its whole process, and
the time of a peer that of its call. DuckDB compares the keys and versions of each result with the expected ones.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import deltalake
import duckdb

import harness
from measure import Usage, run_process
from rowjobs import KEY, VERSION, Job, Peer, jobs, make_data

HERE = Path(__file__).resolve().parent
LIMITS = ["--threads", "2", "--memory-limit", "512MiB", "--progress", "none"]
JOB_SECONDS = 600
# Runs a command and writes its peak RSS in KiB. The peak of a direct child would be at least that of this process.
METER = ("import os, subprocess, sys; _, status, used = os.wait4(subprocess.Popen(sys.argv[1:]).pid, 0)\n"
         "open('used', 'w').write(f'{used.ru_utime + used.ru_stime} {used.ru_maxrss}'); sys.exit(status != 0)")


def digest(rows: str) -> object:
    return duckdb.sql(f"select count(*), sum(hash({KEY}, {VERSION})) from ({rows})").fetchall()


def prepare(job: Job) -> None:
    shutil.rmtree("out", ignore_errors=True)
    if job.in_table:
        shutil.copytree("delta", "out", copy_function=os.link)
    Path("start").write_text("0")


def measure(program: Peer | list[str]) -> Usage:
    command = program if isinstance(program, list) else [sys.executable, "-c", "\n".join(
        ["import os, time", program.start, "open('start', 'w').write(str(time.process_time()))", program.job])]
    whole = run_process([sys.executable, "-S", "-c", METER, *command], Path("log"), JOB_SECONDS)
    cpu, kibibytes = map(float, Path("used").read_text().split())
    return Usage(whole.wall, cpu - float(Path("start").read_text()), kibibytes * 1024 / 1e6)


def check(job: Job) -> harness.Output:
    files = deltalake.DeltaTable("out").file_uris() if job.in_table else list(map(str, Path("out").rglob("*.parquet")))
    return harness.Output({"digest": digest(f"from read_parquet({files})")})


def compare(name: str, job: Job, options: argparse.Namespace) -> Iterator[list[object]]:
    """Yields a row of the table for each peer."""
    peers = {engine: peer for engine, peer in job.peers.items() if importlib.util.find_spec(peer.module)}
    programs: dict[str, Peer | list[str]] = {"Sluice": [options.sluice, *job.sluice, *LIMITS], **peers}
    result = harness.compare(programs, options.pairs, prepare=lambda _: prepare(job), check=lambda *_: check(job),
                             run=lambda engine: measure(programs[engine]), expected={"digest": digest(job.expected)})

    def cell(engine: str) -> str:
        return f"{result.median(engine, 'cpu'):.2f}, {max(run.rss for run in result.runs[engine]):.0f}"

    for engine in job.peers:
        if engine not in peers:
            yield [name, engine, cell("Sluice"), "not installed", "", ""]
            continue
        ratio, bar = result.ratio(engine, "Sluice", "cpu"), 1 if engine == "deltalite" else job.bar
        yield [name, engine, cell("Sluice"), cell(engine), ratio, f"{bar}: {harness.verdict(ratio >= bar)}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB",
                        help="some of: dedupe, scattered, recent, named, feed, people, old")
    parser.add_argument("--rows", type=int, default=2_000_000)
    parser.add_argument("--pairs", type=int, default=5, help="runs of each engine")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and outputs")
    options = parser.parse_args()
    os.environ.update(POLARS_MAX_THREADS="2", TOKIO_WORKER_THREADS="2", OMP_NUM_THREADS="2")
    work = Path(options.work, f"rows-{options.rows}")
    if not all((work / name).exists() for name in ("feed.parquet", "people.csv")):  # they are written last
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir(parents=True)
        os.chdir(work)
        make_data(options.sluice, options.rows)
    os.chdir(work)
    known = jobs()
    if unknown := set(options.jobs) - set(known):
        parser.error(f"no job is called {unknown.pop()!r}; there are {', '.join(known)}")
    report = harness.Report("rows", options.work, options.sluice)
    try:
        rows = [row for name in options.jobs or known for row in compare(name, known[name], options)]
    finally:
        shutil.rmtree("out", ignore_errors=True)
    report.say(harness.table(["job", "peer", "Sluice: CPU s, MB", "peer: the same", "peer / Sluice", "bar"], rows, 2))
    report.save()


if __name__ == "__main__":
    harness.start(main)
