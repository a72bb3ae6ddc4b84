"""Compares the CPU time of a deduplication, of upserts and of deletes with that of Polars, DuckDB, deltalake and deltalite.

Each job has two threads and keeps Snappy, and Sluice has 512 MiB. The time of Sluice is that of its whole process, and
the time of a peer that of its call. DuckDB compares the keys and versions of each result with the expected ones.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import shutil
import statistics
import sys
from pathlib import Path
from typing import NamedTuple

import deltalake
import duckdb

from measure import BenchError, machine, run_process
from rowjobs import KEY, VERSION, Job, Peer, jobs, make_data

HERE = Path(__file__).resolve().parent
LIMITS = ["--threads", "2", "--memory-limit", "512MiB", "--progress", "none"]
JOB_SECONDS = 600
# Runs a command and writes its peak RSS in KiB. The peak of a direct child would be at least that of this process.
METER = ("import os, subprocess, sys; _, status, used = os.wait4(subprocess.Popen(sys.argv[1:]).pid, 0)\n"
         "open('used', 'w').write(f'{used.ru_utime + used.ru_stime} {used.ru_maxrss}'); sys.exit(status != 0)")


class Run(NamedTuple):
    cpu: float
    mebibytes: float


def digest(rows: str) -> object:
    return duckdb.sql(f"select count(*), sum(hash({KEY}, {VERSION})) from ({rows})").fetchall()


def measure(job: Job, program: Peer | list[str], expected: object) -> Run:
    shutil.rmtree("out", ignore_errors=True)
    if job.in_table:
        shutil.copytree("delta", "out", copy_function=os.link)
    Path("start").write_text("0")
    command = program if isinstance(program, list) else [sys.executable, "-c", "\n".join(
        ["import os, time", program.start, "open('start', 'w').write(str(time.process_time()))", program.job])]
    os.sync()
    run_process([sys.executable, "-S", "-c", METER, *command], Path("log"), JOB_SECONDS)
    files = deltalake.DeltaTable("out").file_uris() if job.in_table else list(map(str, Path("out").rglob("*.parquet")))
    if digest(f"from read_parquet({files})") != expected:
        raise BenchError(f"the result of {command} has other rows than expected")
    cpu, kibibytes = map(float, Path("used").read_text().split())
    return Run(cpu - float(Path("start").read_text()), kibibytes / 1024)


def compare(name: str, job: Job, options: argparse.Namespace) -> None:
    """Prints a row of the table for each peer."""
    peers = {engine: peer for engine, peer in job.peers.items() if importlib.util.find_spec(peer.module)}
    programs: dict[str, Peer | list[str]] = {"Sluice": [options.sluice, *job.sluice, *LIMITS], **peers}
    expected = digest(job.expected)
    runs: dict[str, list[Run]] = {engine: [] for engine in programs}
    for _ in range(options.pairs):
        for engine, program in programs.items():
            runs[engine].append(measure(job, program, expected))

    def cell(engine: str) -> str:
        return f"{statistics.median(r.cpu for r in runs[engine]):.2f}, {max(r.mebibytes for r in runs[engine]):.0f}"

    for engine in job.peers:
        if engine not in peers:
            print(f"| {name} | {cell('Sluice')} | {engine} | not installed | | |", flush=True)
            continue
        ratio = statistics.median(theirs.cpu / ours.cpu for ours, theirs in zip(runs["Sluice"], runs[engine], strict=True))
        bar = 1 if engine == "deltalite" else job.bar
        print(f"| {name} | {cell('Sluice')} | {engine} | {cell(engine)} | {ratio:.2f} | "
              f"{bar}: {'held' if ratio >= bar else 'missed'} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help="some of: dedupe, scattered, recent, named, people, old")
    parser.add_argument("--rows", type=int, default=2_000_000)
    parser.add_argument("--pairs", type=int, default=5, help="runs of each engine")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and outputs")
    options = parser.parse_args()
    os.environ.update(POLARS_MAX_THREADS="2", TOKIO_WORKER_THREADS="2", OMP_NUM_THREADS="2")
    work = Path(options.work, f"rows-{options.rows}")
    if not (work / "people.csv").exists():  # it is written last
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir(parents=True)
        os.chdir(work)
        make_data(options.sluice, options.rows)
    os.chdir(work)
    known = jobs()
    if unknown := set(options.jobs) - set(known):
        parser.error(f"no job is called {unknown.pop()!r}; there are {', '.join(known)}")
    print(f"{machine()}\n\n| job | Sluice: CPU s, MiB | peer | its CPU s, MiB | peer / Sluice | bar |\n"
          "|---|---:|---|---:|---:|---|", flush=True)
    try:
        for name in options.jobs or known:
            compare(name, known[name], options)
    except BenchError as error:
        sys.exit(f"bench: {error}")
    finally:
        shutil.rmtree("out", ignore_errors=True)


if __name__ == "__main__":
    main()
