"""Runs five jobs of 2 GB from bucket to bucket as on a machine with 32 cores, in one process and on an executor.

Each measure takes a run of its own, because each would disturb the others:

  flight  the reads and the parts that are on their way, on average over the round trips that have any
  cores   the busy cores and the span, as span.py estimates them; the bucket answers at once
  memory  the peak RSS with a limit of 256 MiB; the bucket answers after 20 ms, and at 80 MB/s for each request

Exits with 1 if a bar is missed. largejobs.py has the jobs, and filestore.py the bucket. Needs Linux.
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import hashlib
import json
import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import commits
import harness
import span
from cluster import Cluster
from filestore import FileBucket, FileServer, is_data
from largejobs import INPUT, JOBS, Input, prepare, rows_of
from measure import HERE, BenchError, ProcessFailed, machine
from size import MIB, peak_rss
from slowstore import BYTES_PER_TRIP, Logged

THREADS, MEMORY, SMALL_MEMORY = 32, "12GiB", "256MiB"
PLACES = ("process", "executor")
# The latency of the bucket for each measure.
LATENCIES = {"flight": None, "cores": 0, "memory": 0.02}
# The lowest and the highest value that is allowed.
BARS = {"reads": (24, None), "parts": (24, None), "busy cores": (16, None), "MiB": (None, 256)}
# Footers and samples are smaller. Hundreds of them are read at once, which says nothing about the data.
SMALLEST_READ = 256 << 10

# Increase it when a change of this script makes saved figures incomparable.
METHOD = 1

Figures = dict[str, Any]


@dataclass(frozen=True)
class Trial:
    """What one run is about."""

    sluice: str
    job: str
    place: str
    measure: str
    input: Input


@dataclass
class Running:
    """A job that has begun."""

    client: subprocess.Popen[bytes]
    worker: int  # the process that runs the tasks
    server: FileServer
    deadline: float
    client_peak: int = 0

    def ended(self) -> bool:
        if self.client.returncode is None:
            pid, status, usage = os.wait4(self.client.pid, os.WNOHANG)
            if pid:
                self.client.returncode = os.waitstatus_to_exitcode(status)
                self.client_peak = usage.ru_maxrss * 1024
        return self.client.returncode is not None or time.monotonic() > self.deadline

    def wait(self) -> None:
        while not self.ended():
            time.sleep(0.05)


def in_flight(requests: Iterable[Logged]) -> float:
    trips = collections.Counter(each.trip + n for each in requests for n in range(1 + each.size // BYTES_PER_TRIP))
    return round(trips.total() / len(trips), 1) if trips else 0.0


def flight(job: Running) -> Figures:
    job.wait()
    log = [each for each in job.server.found.log if is_data(each.target.partition("?")[0])]
    reads = [each for each in log if each.kind == "get" and each.size >= SMALLEST_READ]
    parts = [each for each in log if each.kind in ("part", "put")]
    return {"reads": in_flight(reads), "parts": in_flight(parts), "trips": job.server.found.trips,
            "GETs": sum(each.kind == "get" for each in log), "PUTs": len(parts)}


def cores(job: Running) -> Figures:
    """The bucket shares the job's core and has priority there. So the job hardly runs while a request waits, and the time
    that the bucket takes does not lower the number of threads that can run."""
    def observe() -> list[span.Sample]:
        bucket = job.server.thread.native_id
        assert bucket
        os.sched_setaffinity(bucket, {max(os.sched_getaffinity(0))})
        with contextlib.suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, bucket, -20)
            os.setpriority(os.PRIO_PROCESS, 0, -20)  # this thread shares Python's lock with the bucket
        return span.sample(job.server.pids, THREADS, job.ended)

    with ThreadPoolExecutor(1) as observer:  # its priority ends with it
        samples = observer.submit(observe).result()
    return {"busy cores": span.busy(samples), "CPU s": round(span.cpu(samples), 2), "span s": round(span.span(samples), 2),
            "tenths": " ".join(f"{busy or 0:.0f}" for busy in span.tenths(samples))}


def memory(job: Running) -> Figures:
    job.wait()
    return {"MiB": round((job.client_peak if job.worker == job.client.pid else peak_rss(job.worker)) / MIB)}


MEASURES: dict[str, Callable[[Running], Figures]] = {"flight": flight, "cores": cores, "memory": memory}


def share_core_with_bucket() -> None:
    if os.geteuid() != 0:
        os.nice(19)  # only root can raise the priority of the bucket instead
    span.share_one_core()


@contextlib.contextmanager
def started(trial: Trial, directory: Path, server: FileServer, options: argparse.Namespace) -> Iterator[Running]:
    """Starts a job, and its cluster if it has one. After the block, the job must have succeeded."""
    environment = {**server.environment, "GOMAXPROCS": str(THREADS)}
    environment.pop("SLUICE_COORDINATOR", None)
    limit = SMALL_MEMORY if trial.measure == "memory" else MEMORY
    flags = shlex.split(options.flags) if trial.sluice == options.sluice else []
    command = [trial.sluice, *JOBS[trial.job].arguments.split()]
    # A process inherits the cores and the priority of the thread that starts it.
    starter = ThreadPoolExecutor(1, initializer=share_core_with_bucket if trial.measure == "cores" else None)
    with starter, contextlib.ExitStack() as stack, open(directory / "log", "w+", errors="replace") as log:
        if trial.place == "executor":
            cluster = Cluster(trial.sluice, directory / "cluster", 1, flags, limit, environment)
            cluster.executors, cluster.threads = 1, THREADS
            starter.submit(lambda: stack.enter_context(cluster)).result()
            server.pids += cluster.pids
            command += ["--coordinator", cluster.address]
        else:
            command += ["--threads", str(THREADS), "--memory-limit", limit, "--temp-dir", str(directory), *flags]
        began = time.monotonic()
        client = starter.submit(lambda: subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log,
                                                         stderr=log)).result()
        worker = server.pids[-1] if server.pids else client.pid
        server.pids.append(client.pid)
        try:
            yield Running(client, worker, server, began + options.timeout)
        finally:
            client.kill()
            client.wait()
        log.seek(0)
        if client.returncode:
            raise ProcessFailed(client.returncode, command, time.monotonic() - began, log.read()[-2000:])
        if options.trace:
            print(log.read(), *trace(server.found.log), sep="\n")


def trace(log: list[Logged]) -> Iterator[str]:
    trips: dict[int, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    sizes: collections.Counter[int] = collections.Counter()
    for each in log:
        trips[each.trip][each.kind] += 1
        sizes[each.trip] += each.size
    for trip, kinds in trips.items():
        yield f"{trip + 1:6} {sizes[trip] / 1e6:7.1f} MB: {', '.join(f'{n} {kind}' for kind, n in kinds.most_common())}"


def run(trial: Trial, options: argparse.Namespace) -> Figures:
    with tempfile.TemporaryDirectory(dir=options.work, prefix="run-") as directory:
        bucket = FileBucket(Path(directory, "bucket"))
        for file in trial.input.files:
            bucket.link(INPUT + file.name, file)
        with (FileServer(bucket, LATENCIES[trial.measure]) as server,
              started(trial, Path(directory), server, options) as job):
            figures = MEASURES[trial.measure](job)
        files = [body.path for body in bucket.data_files(JOBS[trial.job].output).values()]
        if not files or set(files) == set(trial.input.files):
            raise BenchError(f"{trial.job} has written no file")
        if (rows := rows_of(files, options.duckdb)) != trial.input.rows:
            raise BenchError(f"the count and the hash of the rows of {trial.job} are {rows} instead of {trial.input.rows}")
    return figures


def saved(trial: Trial, options: argparse.Namespace) -> Figures:
    """Runs a trial only once for each binary, command, size and kind of machine."""
    flags = options.flags if trial.sluice == options.sluice else ""
    about = [METHOD, machine(), JOBS[trial.job].arguments, trial.input.rows, flags]
    digest = hashlib.sha256(json.dumps(about).encode())
    with open(trial.sluice, "rb") as binary:
        while block := binary.read(MIB):
            digest.update(block)
    path = options.work / "old" / f"{trial.job}-{trial.place}-{trial.measure}-{digest.hexdigest()[:16]}.json"
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        path.write_text(json.dumps(run(trial, options)))
    return json.loads(path.read_text())


def measure_all(job: str, place: str, source: Input, options: argparse.Namespace) -> Figures:
    figures: Figures = {}
    for measure in options.measures:
        trial = Trial(options.sluice, job, place, measure, source)
        found = (saved if options.sluice == options.old else run)(trial, options)
        if measure == "cores" and options.old:
            old = saved(Trial(options.old, job, place, measure, source), options)
            found |= {"old span s": old["span s"], "span / old": round(found["span s"] / old["span s"], 2)}
        print(f"{job}, {place}: {', '.join(f'{name} {value}' for name, value in found.items())}", flush=True)
        figures |= found
    return figures


def holds(name: str, value: Any) -> bool:
    least, most = BARS.get(name, (None, None))
    return (least is None or value >= least) and (most is None or value <= most)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), help="the binary to measure")
    parser.add_argument("--old", help="a binary whose span is compared: a path, or commit:REVISION. Its figures are "
                        "saved in WORK/large/old")
    parser.add_argument("--duckdb", default="duckdb", help="the program that checks the rows")
    parser.add_argument("--jobs", nargs="+", choices=list(JOBS), default=list(JOBS))
    parser.add_argument("--places", nargs="+", choices=PLACES, default=PLACES)
    parser.add_argument("--measures", nargs="+", choices=list(MEASURES), default=list(MEASURES))
    parser.add_argument("--size", type=float, default=1, help="read only this share of the files, such as 0.25")
    parser.add_argument("--flags", default="", help="more flags for the process that runs the tasks: --flags='--slots 4'")
    parser.add_argument("--trace", action="store_true", help="print each receipt, and the requests of each round trip")
    parser.add_argument("--work", default=os.environ.get("BENCH_WORK", HERE / "data"), help="for inputs and results")
    parser.add_argument("--timeout", type=float, default=900, help="seconds that one run may take")
    options = parser.parse_args()
    if not 0 < options.size <= 1:
        parser.error("--size must be above 0 and at most 1")
    options.sluice = commits.program(commits.BINARY + options.sluice)
    if not options.old or "cores" not in options.measures:
        options.old = None
    else:
        options.old = commits.program(options.old if commits.is_build(options.old) else commits.BINARY + options.old)
    return options


def main() -> None:
    options = parse_options()
    report = harness.Report("large", options.work, options.sluice)
    options.work = Path(options.work, "large").absolute()
    options.work.mkdir(parents=True, exist_ok=True)
    inputs = {folder: prepare(folder, options.work, options.size, options.sluice, options.duckdb)
              for folder in {JOBS[job].folder for job in options.jobs}}
    rows = {f"{job}, {place}": measure_all(job, place, inputs[JOBS[job].folder], options)
            for job in options.jobs for place in options.places}
    misses = [f"{title}: {name} {value}" for title, row in rows.items() for name, value in row.items()
              if not holds(name, value)]
    bars = [f"{name} at least {least}" if least else f"{name} at most {most}" for name, (least, most) in BARS.items()]
    cells = ([title, *(value if holds(name, value) else f"**{value}**" for name, value in row.items())]
             for title, row in rows.items())
    report.say(harness.table(["job", *next(iter(rows.values()))], cells),
               f"Size {options.size:g}. Busy cores and spans are estimates. Bars: {', '.join(bars)}.",
               f"Missed: {'; '.join(misses)}." if misses else "All bars are held.")
    report.save()
    sys.exit(1 if misses else 0)


if __name__ == "__main__":
    harness.start(main)
