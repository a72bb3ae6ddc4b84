"""Control groups of Linux, version 1 or 2, that limit the memory of a process as a container does."""

from __future__ import annotations

from pathlib import Path

from measure import BenchError

MOUNT = Path("/sys/fs/cgroup")


class MemoryGroup:
    """A new group without swap. The kernel kills its processes if they need more than `limit` bytes."""

    def __init__(self, name: str, limit: int) -> None:
        if (MOUNT / "cgroup.controllers").exists():
            self.path = MOUNT / name
            memory, swap = ("memory.max", limit), ("memory.swap.max", 0)
        else:
            self.path = MOUNT / "memory" / name
            memory, swap = ("memory.limit_in_bytes", limit), ("memory.memsw.limit_in_bytes", limit)
        try:
            self.path.mkdir()
            (self.path / memory[0]).write_text(str(memory[1]))
            # The file is missing if the kernel does not count swap.
            if (self.path / swap[0]).exists():
                (self.path / swap[0]).write_text(str(swap[1]))
        except OSError as error:
            self.remove()
            raise BenchError(f"cannot limit memory with the control group {self.path}: {error.strerror}; "
                             "run as root, or add --no-cgroups to measure the peak RSS only") from error

    def inside(self, command: list[str]) -> list[str]:
        """Returns a command that enters the group and then becomes `command`, with the same pid."""
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self.path / "cgroup.procs"), *command]

    def remove(self) -> None:
        """Removes the group, whose processes must have ended."""
        if self.path.exists():
            self.path.rmdir()
