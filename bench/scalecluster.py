"""The cluster of scale.py, which runs one job and records what its processes use."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, cast

from cluster import Cluster
from measure import BenchError, cpu_seconds
from scaledata import run
from size import MIB, peak_rss

COORDINATOR_MIB = 1024
ENDED = ("succeeded", "failed", "cancelled")

Status = dict[str, Any]


class ScaleCluster(Cluster):
    """Executors with one slot each, whose blocks all go over gRPC. Process 0 is the coordinator."""

    def __init__(self, sluice: str, directory: Path, *, executors: int, threads: int, mib: int, scratch: float) -> None:
        flags = ["--remote-blocks", "--slots", "1", "--temp-limit", str(int(scratch))]
        super().__init__(sluice, directory, 1, flags, f"{mib}MiB")
        self.executors = executors
        self.threads = threads
        self.peak_mib = [0.0] * (1 + executors)
        self.killed: int | None = None
        self.job = ""

    def _command(self, arguments: Sequence[str]) -> list[str]:
        limit = ["--memory-limit", f"{COORDINATOR_MIB}MiB"] if arguments[0] == "coordinator" else []
        return super()._command([*arguments, *limit])

    def submit(self, keys: dict[str, object]) -> None:
        """Submits a job with the keys of a job file."""
        file = self.directory / "job.json"
        file.write_text(json.dumps(keys, default=str))
        self.job = json.loads(run(self.sluice, "submit", "-f", file, "--coordinator", self.address, "-o", "json"))["id"]

    def cancel(self) -> None:
        run(self.sluice, "cancel", self.job, "--coordinator", self.address)
        self.until(lambda job: job["state"] == "cancelled")

    def until(self, condition: Callable[[Status], object], pause: float = 1) -> Status:
        """Returns the first status of the job that meets a condition. It is an error if the job or a process ends first."""
        while True:
            printed = self._ask("describe", "job", self.job, "--coordinator", self.address, "-o", "json")
            self._record_peaks()
            if printed:
                job = json.loads(printed)
                if condition(job):
                    return job
                if job["state"] in ENDED:
                    raise BenchError(f"the job is {job['state']}: {job.get('failure', 'use a larger --size')}")
            time.sleep(pause)

    def _record_peaks(self) -> None:
        for number, process in enumerate(self.processes):
            self.peak_mib[number] = max(self.peak_mib[number], peak_rss(process.pid) / MIB)
            if number != self.killed and process.poll() is not None:
                raise BenchError(f"process {number} has ended with {process.returncode} at a peak of "
                                 f"{self.peak_mib[number]:.0f} MiB:\n{self._log(number).read_text()[-2000:]}")

    def coordinator_reads(self) -> int:
        """The bytes that the coordinator has read from files and from the network."""
        return int(Path(f"/proc/{self.pids[0]}/io").read_text().split("rchar:")[1].split()[0])

    def executor_cpu(self) -> float:
        return cpu_seconds(self.pids[1:])

    def _kill(self, number: int) -> None:
        self._record_peaks()
        self.processes[number].kill()
        self.processes[number].wait()

    def restart_coordinator(self) -> None:
        self._kill(0)
        with open(self._log(0), "ab") as log:
            self.processes[0] = subprocess.Popen(cast(list[str], self.processes[0].args), stdin=subprocess.DEVNULL,
                                                 stdout=log, stderr=log, start_new_session=True)

    def kill_an_executor(self) -> None:
        """Also removes its scratch, as the loss of its machine would."""
        self._kill(1)
        self.killed = 1
        shutil.rmtree(self.scratch(0))


def done(job: Status, stage: int) -> int:
    """The number of finished tasks of a stage."""
    return sum(s["done"] for s in job["stages"] or [] if s["stage"] == stage)
