"""Counts the sequential round trips of jobs in a bucket, for Sluice, Polars and deltalake.

tripjobs.py has the jobs, tripdata.py their objects, slowstore.py the counting, and s3memory.py the bucket.
"""

from __future__ import annotations

import argparse
import collections
import itertools
import json
import resource
import shlex
import sys
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass
from pathlib import Path

from measure import BenchError
from s3memory import Bucket
from slowstore import Logged, visit
from tripdata import Objects
from tripjobs import SERIES, Job

HERE = Path(__file__).resolve().parent
NAME = "round-trips"
# Go, Polars, the runtime of deltalake and pyarrow take the number of their threads from these variables.
THREAD_VARIABLES = ("GOMAXPROCS", "POLARS_MAX_THREADS", "TOKIO_WORKER_THREADS", "RAYON_NUM_THREADS", "OMP_NUM_THREADS")


@dataclass(frozen=True)
class Result:
    job: str
    program: str
    threads: int
    trips: int  # 0 with --latency
    seconds: float
    requests: int
    peak: int
    bar: int | None


def main() -> None:
    options = parse_options()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # each request in progress has a connection
    try:
        results = [result for name in options.series for threads in options.threads
                   for result in run_series(SERIES[name], threads, options)]
    except BenchError as error:
        sys.exit(f"bench: {error}")
    directory = Path(options.work, "results")
    directory.mkdir(parents=True, exist_ok=True)
    text = markdown(results, options)
    (directory / f"{NAME}.md").write_text(text)
    (directory / f"{NAME}.json").write_text(json.dumps([asdict(result) for result in results], indent=2) + "\n")
    print(f"\n{text}\nwritten to {directory / NAME}.md and .json")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("series", nargs="*", default=list(SERIES), help=f"some of: {', '.join(SERIES)} (default all)")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), help="the binary to measure")
    parser.add_argument("--threads", type=int, nargs="+", default=[2, 16], help="each job runs with each number")
    parser.add_argument("--no-peers", action="store_true", help="run only Sluice")
    parser.add_argument("--latency", type=float, help="delay each answer by these seconds, and report times instead")
    parser.add_argument("--trace", action="store_true", help="print the requests of each round trip")
    parser.add_argument("--work", default=str(HERE / "data"), help="directory for results")
    parser.add_argument("--timeout", type=float, default=900, help="seconds that one run may take")
    options = parser.parse_args()
    for name in options.series:
        if name not in SERIES:
            parser.error(f"no series is called {name!r}; there are {', '.join(SERIES)}")
    return options


def run_series(jobs: list[Job], threads: int, options: argparse.Namespace) -> Iterator[Result]:
    bucket = Bucket()
    for job in jobs:
        added = job.added()
        yield run(job, "sluice", [options.sluice, *shlex.split(job.sluice)], filled(bucket, added), threads, options)
        for peer, line in ({} if options.no_peers else job.peers).items():
            # The interpreter can wait for the threads of a library when it ends, so the peer exits at once.
            command = [sys.executable, "-c", f"import os, {peer}; threads = {threads}; {line}; os._exit(0)"]
            yield run(job, peer, command, filled(Bucket(), added), threads, options)


def filled(bucket: Bucket, objects: Objects) -> Bucket:
    for key, body in objects.items():
        bucket.put(key, body)
    return bucket


def run(job: Job, program: str, command: list[str], bucket: Bucket, threads: int, options: argparse.Namespace) -> Result:
    found = visit(bucket, command, dict.fromkeys(THREAD_VARIABLES, str(threads)), options.latency, options.timeout)
    result = Result(job.about, program, threads, found.trips, found.seconds, len(found.log), found.peak,
                    job.bar if program == "sluice" else None)
    print(f"{job.about}; {program}, {threads} threads: {figure(result, options)} ({kinds(found.log)})", flush=True)
    for trip, group in itertools.groupby(found.log if options.trace else [], lambda request: request.trip):
        requests = list(group)
        print(f"{trip + 1:6} {kinds(requests)}: {requests[0].target[:130]}")
    return result


def kinds(requests: Iterable[Logged]) -> str:
    counts = collections.Counter(request.kind for request in requests)
    return ", ".join(f"{count} {kind}" for kind, count in counts.most_common())


def figure(result: Result, options: argparse.Namespace) -> str:
    return str(result.trips) if options.latency is None else f"{result.seconds:.1f} s"


def markdown(results: list[Result], options: argparse.Namespace) -> str:
    counted = options.latency is None
    lines = [f"## {NAME}: jobs in a bucket", "",
             f"| job | program | threads | {'round trips' if counted else 'time'} | requests | at once | bar |",
             "|---|---|---:|---:|---:|---:|---|"]
    for r in results:
        bar = f"{r.bar}: {'held' if r.trips <= r.bar else '**missed**'}" if counted and r.bar else ""
        lines.append(f"| {r.job} | {r.program} | {r.threads} | {figure(r, options)} | {r.requests:,} | {r.peak} | {bar} |")
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    main()
