"""Deduplicates 100,000,000 narrow rows with random keys within 512 MiB.

Prints a table, and exits with 1 unless
- every result has the newest row of each key, as DuckDB finds it;
- no process exceeds the limit, also with half of the rows under one key, and on three executors of which one is killed;
- one process takes at most 13 times the CPU time that it takes for a tenth of the rows.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import shutil
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

from cluster import Cluster
from measure import BenchError, cpu_seconds, machine, run_process
from size import MIB, peak_rss

MEMORY_LIMIT = 512 * MIB
MAX_CPU_RATIO = 13
JOB_SECONDS = 3600
SAMPLE_SECONDS = 0.1
# The executor is killed when it has worked for so many CPU seconds, which is during the search for the keys.
KILL_AFTER = 1


class Run(NamedTuple):
    wall: float
    cpu: float
    rss: int  # bytes, of the largest process


def sql(query: str, directory: Path) -> str:
    """Runs DuckDB in a process of its own, whose memory would otherwise count for the peak RSS of later children."""
    code = ("import duckdb, sys; duckdb.sql('set enable_progress_bar = false')\n"
            "print(duckdb.execute(sys.argv[1]).fetchall())")
    return subprocess.run([sys.executable, "-c", code, query], cwd=directory, check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def make_data(work: Path, rows: int, hot: bool) -> Path:
    """Returns a dataset in which a tenth of the rows repeat a key. With hot, half of the rows have one key."""
    data = work / f"keys-{rows}{'-hot' * hot}"
    if not (data / "_expected").exists():
        shutil.rmtree(data, ignore_errors=True)
        data.mkdir(parents=True)
        key = f"(hash(i % {rows * 9 // 10}) >> 1)::bigint"
        if hot:
            key = f"case when hash(i, 1) % 2 = 0 then 7 else {key} end"
        sql(f"copy (select {key} as id, i as version, (i % 1000)::int as value from range({rows}) t(i)) to '.' "
            "(format parquet, compression snappy, file_size_bytes '100MB')", data)
        newest = "select id, max(version) as version from '*.parquet' group by id"
        (data / "_expected").write_text(sql(f"select count(*), sum(hash(id, version)) from ({newest})", data))
    return data


def job(options: argparse.Namespace, data: Path, *flags: str) -> list[str]:
    return [options.sluice, "repartition", str(data), "--out", str(options.run / "out"), "--unique-by", "id",
            "--newest-by", "version", "--progress", "none", *flags]


def check(options: argparse.Namespace, data: Path) -> None:
    found = sql("select count(*), sum(hash(id, version)) from '*.parquet'", options.run / "out")
    shutil.rmtree(options.run / "out")
    if found != (data / "_expected").read_text():
        raise BenchError(f"the result for {data.name} has other rows than DuckDB expects")


def in_one_process(options: argparse.Namespace, data: Path) -> Run:
    flags = ["--memory-limit", f"{MEMORY_LIMIT // MIB}MiB", "--threads", "2", "--temp-dir", str(options.run)]
    used = run_process(job(options, data, *flags), options.run / "log", JOB_SECONDS)
    check(options, data)
    return Run(used.wall, used.cpu, int(used.rss * 1e6))


def with_a_kill(options: argparse.Namespace, data: Path) -> Run:
    log, rss, killed_cpu = options.run / "log", 0, 0.0
    with (Cluster(options.sluice, options.run / "cluster", 1, memory=f"{MEMORY_LIMIT // MIB}MiB") as cluster,
          open(log, "wb") as printed):
        began, victim = time.monotonic(), cluster.processes[1]
        client = subprocess.Popen(job(options, data, "--coordinator", cluster.address), stdout=printed, stderr=printed)
        try:
            while client.poll() is None and time.monotonic() - began < JOB_SECONDS:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    client.wait(SAMPLE_SECONDS)
                rss = max(rss, *map(peak_rss, cluster.pids))
                if not killed_cpu and cpu_seconds([victim.pid]) >= KILL_AFTER:
                    jobs = json.loads(subprocess.check_output(
                        [options.sluice, "get", "jobs", "--coordinator", cluster.address, "-o", "json"]))
                    print(f"(an executor is killed while the job is {jobs[0]['state']})", file=sys.stderr)
                    killed_cpu = cpu_seconds([victim.pid])
                    victim.kill()
                    victim.wait()
        finally:
            client.kill()
            client.wait()
        wall, cpu = time.monotonic() - began, killed_cpu + cpu_seconds([p for p in cluster.pids if p != victim.pid])
    if client.returncode != 0:
        raise BenchError(f"the job has failed with exit code {client.returncode}:\n{log.read_text()[-2000:]}")
    if not killed_cpu:
        raise BenchError("the job has ended before the kill: use more --rows")
    check(options, data)
    return Run(wall, cpu, rss)


def measure(options: argparse.Namespace) -> list[str]:
    """Returns the goals that are missed."""
    small, large, hot = (make_data(options.work, rows, is_hot) for rows, is_hot in
                         ((options.rows // 10, False), (options.rows, False), (options.rows, True)))
    missed = []

    def shown(name: str, run: Run) -> Run:
        print(f"| {name} | {run.wall:.1f} | {run.cpu:.1f} | {run.rss / MIB:.0f} |", flush=True)
        if run.rss > MEMORY_LIMIT:
            missed.append(f"{name}: the peak RSS exceeds {MEMORY_LIMIT // MIB} MiB")
        return run

    print(f"{machine()}\n\n| run | wall s | CPU s | peak RSS MiB |\n|---|---:|---:|---:|")
    # The short runs surround the long one, so that a change in the speed of the machine affects both sizes.
    tenths = [shown("a tenth", in_one_process(options, small))]
    whole = shown("all rows", in_one_process(options, large))
    tenths += [shown("a tenth", in_one_process(options, small)) for _ in range(2)]
    shown("half of them under one key", in_one_process(options, hot))
    shown("three executors, one killed", with_a_kill(options, large))
    ratio = whole.cpu / statistics.median(run.cpu for run in tenths)
    print(f"\nCPU time of all rows / that of a tenth: {ratio:.1f}")
    if ratio > MAX_CPU_RATIO:
        missed.append(f"the CPU time has grown by more than {MAX_CPU_RATIO} times")
    return missed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sluice", help="the program")
    parser.add_argument("work", type=Path, help="a directory with 10 GB of room, of which the data keeps 3 GB")
    parser.add_argument("--rows", type=int, default=100_000_000)
    options = parser.parse_args()
    options.work = options.work.resolve()
    options.run = options.work / "keys-run"
    shutil.rmtree(options.run, ignore_errors=True)
    options.run.mkdir(parents=True)
    # The processes of the cluster have sessions of their own, so only an exception stops them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        missed = measure(options)
    except BenchError as error:
        sys.exit(str(error))
    finally:
        shutil.rmtree(options.run)
    if missed:
        sys.exit("\n".join(f"missed: {miss}" for miss in missed))
    print("all goals are met")


if __name__ == "__main__":
    main()
