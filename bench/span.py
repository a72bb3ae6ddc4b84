"""Estimates on one core how many of CORES cores a program would keep busy. It needs Linux.

    span.py CORES COMMAND...   prints one line of JSON; the command gets GOMAXPROCS=CORES

All threads share one core evenly. While r of them are runnable, CPU time t would take t/min(r, CORES) on a large machine.
The sum is "span", and "busy" is cpu/span. Memory bandwidth, contended locks and disks cost nothing here, and spinning
threads count as busy. Parallel sections of a few milliseconds count too little, by up to a half. "tenths" has the busy
cores for each tenth of the CPU time. The processes that the command starts count with it.

Compare only builds of Sluice in this way: other engines wait for no disk, and their idle threads behave differently.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import platform
import select
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

from measure import ProcessFailed, Program, Usage

SCHED_SETATTR = {"x86_64": 314, "aarch64": 274}


class Sample(NamedTuple):
    at: float  # CPU time so far
    cpu: float
    runnable: int


def share_one_core() -> None:
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    # Short turns (Linux 6.12), so that short parallel sections overlap as they would on many cores.
    attributes = struct.pack("IIQiIQQQ", 48, 0, 0, os.nice(0), 0, 100_000, 0, 0)
    ctypes.CDLL(None).syscall(SCHED_SETATTR[platform.machine()], 0, attributes, 0)


class Processes:
    """Some processes and those that they start."""

    def __init__(self, pids: Iterable[int]) -> None:
        self.times = dict.fromkeys(pids, 0.0)
        self.seen: set[str] = set()
        self.files: dict[str, int] = {}

    def cpu(self) -> float:
        for name in sorted(filter(str.isdigit, set(os.listdir("/proc")) - self.seen), key=int):
            self.seen.add(name)
            with contextlib.suppress(OSError, IndexError):
                if int(Path("/proc", name, "stat").read_text().rpartition(")")[2].split()[1]) in self.times:
                    self.times[int(name)] = 0.0
        for pid in self.times:
            with contextlib.suppress(OSError):
                self.times[pid] = time.clock_gettime(~pid << 3 | 2)  # the CPU clock of the process
        return sum(self.times.values())

    def runnable(self) -> int:
        count = 0
        for pid in self.times:
            with contextlib.suppress(OSError):
                count += sum(self.is_runnable(pid, thread) for thread in os.listdir(f"/proc/{pid}/task"))
        return count

    def is_runnable(self, pid: int, thread: str) -> bool:
        try:
            if thread not in self.files:
                self.files[thread] = os.open(f"/proc/{pid}/task/{thread}/stat", os.O_RDONLY)
            return b") R " in os.pread(self.files[thread], 64, 0)
        except OSError:
            return False

    def close(self) -> None:
        for file in self.files.values():
            os.close(file)


def sample(pids: Iterable[int], cores: int, ended: Callable[[], bool]) -> list[Sample]:
    """Observes some processes from now on."""
    samples = []
    with contextlib.closing(Processes(pids)) as processes:
        start = used = processes.cpu()
        while not ended():
            now = processes.cpu()
            if now - used > 0.002:
                samples.append(Sample(now - start, now - used, min(max(processes.runnable(), 1), cores)))
                used = now
            time.sleep(0.004)
    return samples


def cpu(samples: list[Sample]) -> float:
    return sum(s.cpu for s in samples)


def span(samples: list[Sample]) -> float:
    return sum(s.cpu / s.runnable for s in samples)


def busy(samples: list[Sample]) -> float | None:
    return round(cpu(samples) / span(samples), 1) if samples else None


def tenths(samples: list[Sample]) -> list[float | None]:
    used = cpu(samples)
    return [busy([s for s in samples if i < 10 * s.at / used <= i + 1]) for i in range(10)]


def estimate(cores: int, program: Program) -> Usage:
    """Runs a program on one core. The wall time is its span, and the memory is not measured."""
    command = program if isinstance(program, list) else [sys.executable, "-u", "-c", "\n".join(
        [program.start, "print(); input()", program.job, "print(); input()"])]
    with open("log", "w") as log, subprocess.Popen(
        command, bufsize=0, preexec_fn=share_one_core, stdin=subprocess.PIPE, stderr=log,
        stdout=subprocess.DEVNULL if isinstance(program, list) else subprocess.PIPE,
    ) as child:
        answers = child.stdout
        if answers and child.stdin and answers.readline():
            child.stdin.write(b"\n")

        def ended() -> bool:
            return bool(select.select([answers], [], [], 0)[0]) if answers else child.poll() is not None

        samples = sample([child.pid], cores, ended)
        child.communicate(b"\n")
    if child.returncode:
        raise ProcessFailed(child.returncode, command, cpu(samples), Path("log").read_text()[-2000:])
    return Usage(span(samples), cpu(samples), 0)


def main(cores: int, command: list[str]) -> None:
    child = subprocess.Popen(command, env=os.environ | {"GOMAXPROCS": str(cores)}, preexec_fn=share_one_core,
                             stdout=subprocess.DEVNULL)
    samples = sample([child.pid], cores, lambda: child.poll() is not None)
    print(json.dumps({"exit": child.returncode, "cpu": round(cpu(samples), 2), "span": round(span(samples), 2),
                      "busy": busy(samples), "tenths": tenths(samples)}))


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:])
