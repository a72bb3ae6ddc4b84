"""The pipe that carries rows to the binary. On Linux it gets references to the memory of Arrow buffers, and no copies."""

from __future__ import annotations

import collections
import contextlib
import errno
import fcntl
import functools
import os
import sys
from collections.abc import Callable
from typing import IO, Any

PIPE_BYTES = 1 << 20
"""The largest size of a pipe that Linux allows by default."""

LEAST_LENT_BYTES = 16 << 10
"""Smaller buffers are copied. A lent buffer takes a whole page of the pipe's size for each page that it touches."""

Lend = Callable[[int, int, int], int]
"""Adds memory to a pipe: (descriptor, address, size). Returns the number of bytes, or the negative number of an error."""


@functools.cache
def vmsplice() -> Lend | None:
    """Returns vmsplice(2), or None if the system or this build of Python lacks it."""
    if sys.platform != "linux":
        return None
    try:
        import ctypes

        call = ctypes.CDLL(None, use_errno=True).vmsplice
    except (ImportError, OSError, AttributeError):
        return None
    iovec = ctypes.c_size_t * 2
    call.argtypes = (ctypes.c_int, ctypes.POINTER(iovec), ctypes.c_size_t, ctypes.c_uint)
    call.restype = ctypes.c_ssize_t

    def lend(fd: int, address: int, size: int) -> int:
        done: int = call(fd, iovec(address, size), 1, 0)
        return done if done >= 0 else -ctypes.get_errno()

    return lend


def enlarge(pipe: IO[bytes]) -> int | None:
    """Lets more data wait in a pipe, so that its two processes wait for each other less often.

    Returns the size of the pipe, or None if it is unknown.
    """
    if sys.platform != "linux" or not hasattr(fcntl, "F_SETPIPE_SZ"):
        return None
    with contextlib.suppress(OSError):  # the memory of all pipes of a user is limited
        fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
    with contextlib.suppress(OSError):
        return fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)
    return None


class Pipe:
    """A file for the IPC writer of pyarrow. What is written must not change before `flush` returns.

    The reader of the pipe copies lent memory when it reads, so this memory must neither change nor be freed before. No call
    reports when that has happened. But a pipe holds at most its size: a buffer has been read as soon as so many later bytes
    were accepted. Therefore the last bytes are held back, and `flush` copies them.
    """

    def __init__(self, file: IO[bytes]) -> None:
        self.file = file
        self._size = enlarge(file) or 0
        self._lends = self._size > 0
        self._held: collections.deque[Any] = collections.deque()
        self._held_bytes = 0
        self._sent_bytes = 0
        # Buffers that the pipe may still refer to, each with the number of bytes up to its end.
        self._lent: collections.deque[tuple[int, Any]] = collections.deque()

    @property
    def closed(self) -> bool:
        return self.file.closed

    def write(self, data: Any) -> int:
        """Accepts bytes, or a Buffer of pyarrow."""
        self._held.append(data)
        self._held_bytes += len(data)
        while self._held and self._held_bytes - len(self._held[0]) >= self._size:
            self._send(self._held.popleft())
        return len(data)

    def flush(self) -> None:
        """Sends all that was written. Afterwards the pipe refers to no memory of this process."""
        while self._held:
            self._send(self._held.popleft())

    def _send(self, data: Any) -> None:
        """Sends the oldest buffer that was held back. It is lent as far as a whole pipe of bytes follows."""
        size = len(data)
        done = self._lend(data, min(size, self._held_bytes - self._size))
        rest = memoryview(data).cast("B")[done:] if done < size else b""
        while rest:
            rest = rest[self.file.write(rest) :]  # a signal ends a write early
        self._held_bytes -= size
        self._sent_bytes += size
        while self._lent and self._sent_bytes - self._lent[0][0] >= self._size:
            self._lent.popleft()

    def _lend(self, data: Any, size: int) -> int:
        """Lends the first bytes of a buffer, at most size, and returns their number."""
        if not self._lends or size < LEAST_LENT_BYTES or not getattr(data, "is_cpu", False) or not (lend := vmsplice()):
            return 0
        self._lent.append((self._sent_bytes + size, data))
        done = 0
        while done < size:
            result = lend(self.file.fileno(), data.address + done, size - done)
            if result == -errno.EPIPE:
                raise BrokenPipeError(errno.EPIPE, os.strerror(errno.EPIPE))
            if result > 0:
                done += result
            elif result != -errno.EINTR:  # some sandboxes forbid the call, and some memory cannot be lent
                self._lends = False
                break
        return done
