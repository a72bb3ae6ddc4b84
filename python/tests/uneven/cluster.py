"""A coordinator and three executors on loopback."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from loopback import free_port

import sluice

NUM_EXECUTORS = 3
START_SECONDS = 120


def count_executors(address: str) -> int:
    done = subprocess.run([sluice.binary(), "get", "executors", "--coordinator", address, "-o", "json"], capture_output=True)
    return len(json.loads(done.stdout) or []) if done.returncode == 0 else 0


@contextmanager
def serve(directory: Path, threads: int | None = None) -> Iterator[str]:
    """Runs a cluster, and returns the address of its coordinator."""
    address = f"127.0.0.1:{free_port()}"
    commands = [["coordinator", f"--listen={address}", "--http=127.0.0.1:0", f"--data-dir={directory / 'coordinator'}"]]
    for i in range(NUM_EXECUTORS):
        scratch = directory / f"executor-{i}"
        scratch.mkdir(parents=True)
        commands.append(
            [
                "executor",
                f"--coordinator={address}",
                f"--temp-dir={scratch}",
                f"--threads={threads or 1}",
                "--memory-limit=1GiB",
            ]
        )
    with (directory / "log").open("wb") as log, ExitStack() as stack:
        for command in commands:
            process = stack.enter_context(subprocess.Popen([sluice.binary(), *command], stdout=log, stderr=log))
            stack.callback(process.kill)
        deadline = time.monotonic() + START_SECONDS
        while count_executors(address) < NUM_EXECUTORS:
            if time.monotonic() > deadline:
                raise TimeoutError(f"the cluster has not started: {(directory / 'log').read_text()}")
            time.sleep(0.1)
        yield address
