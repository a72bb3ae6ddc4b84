"""Measures processes: wall time, CPU time and peak memory, as the kernel reports them.

Three ways. A program that does one job and exits is measured whole, from start to exit
(`run_process`). Of a library in Python only the call is timed (`run_call`). Processes that
live longer than the job (a cluster, a JVM that is warm already) are measured between two
moments, by their entries in /proc (`Span`).

Only the standard library is used here and in everything that bench/run.py imports,
so that the process that starts the others stays small: a child's peak memory is
never reported below that of its parent.
"""

from __future__ import annotations

import contextlib
import json
import os
import platform
import re
import resource
import shlex
import signal
import statistics
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
# Seconds between two looks at the memory of living processes. A look at five of them
# costs 0.2 ms, which is less than half a percent of one core.
SAMPLE_SECONDS = 0.05
# Looks between two searches for new children, which are dearer: all of /proc is read.
SAMPLES_PER_SEARCH = 5
# Begins the line in which a process prints the times of its call.
CALL_TIMES = "times of the call: "
# The disk is measured with files of this many MB, which is about the size of an output file.
DISK_MB, DISK_FILES = 128, 3


class BenchError(Exception):
    """A run failed or had a wrong result, so there is nothing to compare."""


class Unsupported(BenchError):
    """A program cannot run the job here, as when a build of Sluice refuses the command line."""


class ProcessFailed(BenchError):
    """A measured process ended with a code that is not 0, or ran out of time."""

    def __init__(self, code: int, arguments: list[str], seconds: float, log: str) -> None:
        self.code = code
        self.log = log.strip()
        super().__init__(f"exit {code} after {seconds:.1f} s: {shlex.join(arguments)}\n{self.log}")

    def reason(self) -> str:
        """One line for a report. An exception of DuckDB goes on for many lines, and ends with a list of options."""
        if exceptions := re.findall(r"^[\w.]*(?:Error|Exception): (.+)", self.log, re.MULTILINE):
            return exceptions[-1]
        return self.log.splitlines()[-1] if self.log else f"exit {self.code}"


@dataclass
class Usage:
    """The resources that a job used."""

    wall: float  # seconds
    cpu: float  # seconds, user and system, all threads
    rss: float  # peak resident memory, MB (10^6 bytes)


def run_process(arguments: list[str], log_path: Path, timeout: float) -> Usage:
    """Runs a process from start to exit. Raises ProcessFailed with the end of what it printed."""
    with open(log_path, "wb") as log:
        began = time.perf_counter()
        process = subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                   start_new_session=True)
        killer = threading.Timer(timeout, os.killpg, (process.pid, signal.SIGKILL))
        killer.start()
        try:
            # wait4 and not wait: it returns this one process's usage, not the sum of all.
            _, status, usage = os.wait4(process.pid, 0)
        except BaseException:
            # Ctrl-C reaches only this process: the other is in a session of its own.
            os.killpg(process.pid, signal.SIGKILL)
            raise
        finally:
            killer.cancel()
        wall = time.perf_counter() - began
        process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise ProcessFailed(process.returncode, arguments, wall, log_path.read_text(errors="replace")[-2000:])
    # ru_maxrss is in KiB on Linux.
    return Usage(wall, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)


@contextlib.contextmanager
def timed_call() -> Iterator[None]:
    """Prints the wall and CPU time of a block for `run_call`. The CPU time includes all threads, and children that ended."""
    def cpu() -> float:
        usages = (resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        return sum(usage.ru_utime + usage.ru_stime for usage in usages)

    cpu_before, began = cpu(), time.perf_counter()
    yield
    print(f"\n{CALL_TIMES}{json.dumps([time.perf_counter() - began, cpu() - cpu_before])}", flush=True)


def run_call(arguments: list[str], log_path: Path, timeout: float) -> Usage:
    """Runs a script that imports a library and then calls it in a `timed_call`. The times are those of the call, without
    the start of Python, the import and the exit. The memory is the peak of the process."""
    whole = run_process(arguments, log_path, timeout)
    lines = [line for line in log_path.read_text(errors="replace").splitlines() if line.startswith(CALL_TIMES)]
    if len(lines) != 1:
        raise BenchError(f"{shlex.join(arguments)} has timed {len(lines)} calls instead of one")
    wall, cpu = json.loads(lines[0].removeprefix(CALL_TIMES))
    return Usage(wall, cpu, whole.rss)


@dataclass(frozen=True)
class Call:
    """Python code, of which only the job is measured."""

    start: str
    job: str


Program = Call | list[str]


def run_program(program: Program, log_path: Path, timeout: float) -> Usage:
    if isinstance(program, list):
        return run_process(program, log_path, timeout)
    code = [program.start, f"import sys; sys.path.append({str(HERE)!r}); import measure; sys.path.pop()",
            "with measure.timed_call():", textwrap.indent(program.job, "    ")]
    return run_call([sys.executable, "-c", "\n".join(code)], log_path, timeout)


class Span:
    """The resources that some processes and their children use while a `with` block runs.

    CPU is the difference of the kernel's counters, children that ended included (their
    parents inherit the counts when they wait for them). Memory is the largest sum over
    all processes that a look every SAMPLE_SECONDS has found; pages that two of them
    share count twice. After the block, `usage` holds the result. With above_start,
    memory is what the processes need in addition to what they have at the start.
    """

    def __init__(self, roots: list[int], above_start: bool = False) -> None:
        if not Path("/proc/self/stat").exists():
            raise BenchError("processes that outlive a job are measured by /proc, which only Linux has")
        self.roots = roots
        self.above_start = above_start
        self.usage: Usage

    def __enter__(self) -> Span:
        self.pids = descendants(self.roots)
        self.peak = 0
        self.start = resident_bytes(self.pids) if self.above_start else 0
        self.ended = threading.Event()
        self.sampler = threading.Thread(target=self._sample, daemon=True)
        self.cpu_before = cpu_seconds(self.pids)
        self.began = time.perf_counter()
        self.sampler.start()
        return self

    def __exit__(self, *_: object) -> None:
        wall = time.perf_counter() - self.began
        cpu = cpu_seconds(descendants(self.roots)) - self.cpu_before
        self.ended.set()
        self.sampler.join()
        self.usage = Usage(wall, cpu, (self.peak - self.start) / 1e6)

    def _sample(self) -> None:
        looks = 0
        while True:
            self.peak = max(self.peak, resident_bytes(self.pids))
            if self.ended.wait(SAMPLE_SECONDS):
                return
            looks += 1
            if looks % SAMPLES_PER_SEARCH == 0:
                self.pids = descendants(self.roots)


def run_prepared(command: list[str], log_path: Path, timeout: float, above_start: bool = False,
                 environment: dict[str, str] | None = None) -> Usage:
    """Measures a process and its children from the moment that it prints `ready` until it prints `done`."""
    with open(log_path, "wb") as log:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                                   start_new_session=True, env={**os.environ, **(environment or {})})
    assert process.stdin
    assert process.stdout
    killer = threading.Timer(timeout, os.killpg, (process.pid, signal.SIGKILL))
    killer.start()
    try:
        ready = process.stdout.readline()
        with Span([process.pid], above_start) as span:
            if ready == "ready\n":
                process.stdin.write("go\n")
                process.stdin.flush()
            done = process.stdout.readline()
        process.stdin.close()
        process.wait()
    finally:
        killer.cancel()
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
    if done != "done\n" or process.returncode != 0:
        raise ProcessFailed(process.returncode, command, span.usage.wall, log_path.read_text(errors="replace")[-2000:])
    return span.usage


def proc_stat(pid: int | str) -> list[str] | None:
    """The fields of /proc/PID/stat from the state on, or None if the process is gone."""
    try:
        # The name before the state may hold spaces and parentheses.
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except (FileNotFoundError, ProcessLookupError):
        return None


def descendants(roots: list[int]) -> list[int]:
    """The processes of `roots`, their children, and theirs."""
    children: dict[int, list[int]] = {}
    for entry in os.listdir("/proc"):
        if entry.isdigit() and (fields := proc_stat(entry)):
            children.setdefault(int(fields[1]), []).append(int(entry))
    found = list(roots)
    for pid in found:
        found += children.get(pid, [])
    return found


def cpu_seconds(pids: list[int]) -> float:
    """User and system time of the processes and of the children they have waited for."""
    ticks = 0
    for pid in pids:
        if fields := proc_stat(pid):
            # utime, stime, cutime, cstime: fields 14 to 17 of proc(5), the state being 3.
            ticks += sum(int(field) for field in fields[11:15])
    return ticks / os.sysconf("SC_CLK_TCK")


def resident_bytes(pids: list[int]) -> int:
    pages = 0
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            pages += int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE")


def pin_to_cores(threads: int) -> None:
    """Gives this process, and so every child, as many cores as it has threads."""
    if hasattr(os, "sched_setaffinity"):
        cores = sorted(os.sched_getaffinity(0))
        if len(cores) < threads:
            print(f"warning: {threads} threads on {len(cores)} cores", file=sys.stderr)
        os.sched_setaffinity(0, cores[:threads])


def data_files(directory: Path) -> list[Path]:
    """The data files below a directory; names that readers skip (_x, .x) are none."""
    return [path for path in directory.rglob("*") if path.is_file() and not path.name.startswith(("_", "."))]


def inventory(directory: Path) -> tuple[int, float]:
    """Number and MB of the data files below a directory."""
    sizes = [path.stat().st_size for path in data_files(directory)]
    return len(sizes), sum(sizes) / 1e6


def read_once(directory: Path) -> None:
    """Brings files into the page cache, so that the first run does not pay for all."""
    # One buffer for all: fresh ones would make this process larger, see above.
    buffer = bytearray(1 << 20)
    for path in data_files(directory):
        with open(path, "rb", buffering=0) as file:
            while file.readinto(buffer):
                pass


def machine() -> str:
    model = platform.machine()
    if Path("/proc/cpuinfo").exists():
        for line in Path("/proc/cpuinfo").read_text().splitlines():
            if line.startswith("model name"):
                model = line.split(":", 1)[1].strip()
                break
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return f"{model}, {os.cpu_count()} cores, {memory:.0f} GiB, {platform.system()}"


def disk_rate(directory: Path) -> int:
    """The MB per second at which files are written to a directory and synced: the median of a few."""
    directory.mkdir(parents=True, exist_ok=True)
    block, seconds = os.urandom(1_000_000), []
    os.sync()
    for _ in range(DISK_FILES):
        with tempfile.TemporaryFile(dir=directory) as file:
            began = time.perf_counter()
            for _ in range(DISK_MB):
                file.write(block)
            file.flush()
            os.fsync(file.fileno())
            seconds.append(time.perf_counter() - began)
    return round(DISK_MB / statistics.median(seconds))


def own_rss() -> float:
    """MB of this process's own peak, below which no child's peak can read."""
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6
