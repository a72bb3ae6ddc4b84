"""A Sluice cluster on loopback for the time of a `with` block: a coordinator and three executors."""

from __future__ import annotations

import json
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TypeVar, cast

from measure import BenchError, ProcessFailed

EXECUTORS = 3
# Each executor's, so that the three together have about what one process takes by default.
EXECUTOR_MEMORY = "2GiB"
# Seconds until everything must have started, and until a process must have left after SIGTERM.
START_SECONDS = 20
LEAVE_SECONDS = 20

AnyCluster = TypeVar("AnyCluster", bound="Cluster")


class Cluster:
    """Processes of the binary to be measured, with directories of their own below `directory`.

    `executor_flags` are for every executor. Raises ProcessFailed if a process ends at once, as one does that does
    not know a flag.
    """

    def __init__(self, sluice: str, directory: Path, threads: int, executor_flags: Sequence[str] = (),
                 memory: str = EXECUTOR_MEMORY, environment: dict[str, str] | None = None) -> None:
        self.sluice = sluice
        self.directory = directory
        # Fewer threads than executors means one thread each: more than cores, but no executor without.
        self.threads = max(1, threads // EXECUTORS)
        self.executors = EXECUTORS
        self.executor_flags = executor_flags
        self.memory = memory
        self.environment = environment
        self.processes: list[subprocess.Popen[bytes]] = []
        self.address = f"127.0.0.1:{free_port()}"

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def scratch(self, executor: int) -> Path:
        return self.directory / f"executor-{executor}"

    def __enter__(self: AnyCluster) -> AnyCluster:
        try:
            self.directory.mkdir(parents=True)
            self._start("coordinator", "--listen", self.address, "--data-dir", str(self.directory / "coordinator"))
            self._wait_for("a healthy coordinator", lambda: self._ask("health", self.address) is not None)
            for number in range(self.executors):
                scratch = self.scratch(number)
                scratch.mkdir()
                self._start("executor", "--coordinator", self.address, "--temp-dir", str(scratch), "--threads",
                            str(self.threads), "--memory-limit", self.memory, *self.executor_flags)
            self._wait_for(f"{self.executors} executors", self._all_registered)
        except BaseException:
            self._stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._stop()

    def _start(self, *arguments: str) -> None:
        with open(self._log(len(self.processes)), "wb") as log:
            self.processes.append(subprocess.Popen(self._command(arguments), stdin=subprocess.DEVNULL, stdout=log,
                                                   stderr=log, start_new_session=True, env=self.environment))

    def _command(self, arguments: Sequence[str]) -> list[str]:
        """The command that starts the next process."""
        return [self.sluice, *arguments]

    def _log(self, number: int) -> Path:
        return self.directory / f"process-{number}.log"

    def _wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        began = time.monotonic()
        while not condition():
            seconds = time.monotonic() - began
            for number, process in enumerate(self.processes):
                if process.poll() is not None:
                    log = self._log(number).read_text(errors="replace")
                    raise ProcessFailed(process.returncode, cast(list[str], process.args), seconds, log[-2000:])
            if seconds > START_SECONDS:
                raise BenchError(f"no {what} after {START_SECONDS} s: {self._log(0).read_text(errors='replace')[-2000:]}")
            time.sleep(0.05)

    def _ask(self, *arguments: str) -> str | None:
        """What a verb prints, or None if it fails."""
        answer = subprocess.run([self.sluice, *arguments], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        return answer.stdout if answer.returncode == 0 else None

    def _all_registered(self) -> bool:
        found = self._ask("get", "executors", "--coordinator", self.address, "-o", "json")
        return found is not None and [e["state"] for e in json.loads(found)] == ["alive"] * self.executors

    def _stop(self) -> None:
        # Executors first: the coordinator has to see them leave.
        for process in reversed(self.processes):
            if process.poll() is None:
                process.terminate()
        for process in self.processes:
            try:
                process.wait(LEAVE_SECONDS)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]
