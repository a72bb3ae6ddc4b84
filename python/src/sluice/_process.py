"""Runs the binary in a process of its own. No code of it runs in the Python process, so that forks and threads are safe."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Sequence
from typing import IO, Any

from sluice._binary import binary
from sluice._errors import FilesWaitError, of_exit_code
from sluice._keys import Storage
from sluice._notes import Note, receipt_of
from sluice._options import as_arguments
from sluice._progress import Display, Progress, display
from sluice._storage import environment

END_MARK = b"\xff\xff\xff\xff\x00\x00\x00\x00"
"""Marks the end of an Arrow IPC stream. Sent instead of a new stream, it means that no more rows follow."""


class Process:
    """One call of the binary.

    With rows=True it reads Arrow streams from `stdin`. Their number is confirmed on a second pipe, without which the binary
    publishes nothing: the end of a stream does not prove that its producer succeeded.

    With stream=True the caller reads `stdout`.
    """

    def __init__(
        self,
        args: Sequence[str],
        *,
        rows: bool = False,
        stream: bool = False,
        progress: Progress = False,
        codes: Sequence[int] = (0,),
        storage: Storage | None = None,
    ) -> None:
        env = environment(storage, args)
        self.expected_rows: int | None = None
        self._rows = rows
        self._sending = rows
        self._codes = codes
        self._display: Display = display(progress)
        self.notes: list[Note] = []  # of a call whose output is rows, and not a receipt
        self._messages: list[str] = []
        self._output = b""
        self._display_error: BaseException | None = None
        self._confirm: int | None = None
        command = [binary(), *args]
        inherited: list[int] = []
        if rows:
            theirs, self._confirm = os.pipe()
            inherited = [theirs]
            command.insert(2, f"--confirm-fd={theirs}")  # after the verb, because "--" ends the flags
        try:
            # The process has a session of its own: Ctrl-C in a terminal reaches only Python, which ends the job once.
            self._process = subprocess.Popen(
                command,
                stdin=subprocess.PIPE if rows else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                bufsize=0,
                env={**env, "SLUICE_LOG_FORMAT": "text", "SLUICE_NOTE_FORMAT": "json"},
                pass_fds=inherited,
                start_new_session=True,
            )
        except BaseException:
            self._close_confirm()
            raise
        finally:
            for fd in inherited:
                os.close(fd)
        tasks = [self._read_stderr] if stream else [self._read_stderr, self._read_stdout]
        self._readers = [threading.Thread(target=t, daemon=True) for t in tasks]
        for t in self._readers:
            t.start()

    @property
    def stdin(self) -> IO[bytes]:
        assert self._process.stdin is not None
        return self._process.stdin

    @property
    def stdout(self) -> IO[bytes]:
        assert self._process.stdout is not None
        return self._process.stdout

    def _read_stdout(self) -> None:
        self._output = self.stdout.read()

    def _read_stderr(self) -> None:
        """Shows the lines of progress, and keeps the others: they are notes and messages."""
        assert self._process.stderr is not None
        for raw in self._process.stderr:
            line = raw.decode(errors="replace").rstrip("\n")
            if line.startswith('{"note":'):
                self.notes.append(json.loads(line)["note"])
                continue
            # These are shown at once: this process may die, or wait in a queue for hours.
            if line.startswith(("sluice: submitted job ", "sluice: executors: ")):
                with contextlib.suppress(OSError, ValueError):  # stderr is closed; the pipe must be read on
                    print(line, file=sys.stderr, flush=True)
                continue
            if not line.startswith('{"time":'):
                self._messages.append(line.removeprefix("sluice: "))
                continue
            try:
                if self._display_error is None:
                    self._display.update(self._state(json.loads(line)))
            except BaseException as e:  # of a function of the user; the pipe must be read on
                self._display_error = e

    def _state(self, state: Any) -> Any:
        """Corrects the figures that depend on the number of rows: the binary estimates it from the first ones."""
        if self._rows and state["stages"]:
            first = state["stages"][0]
            first["rows_goal"] = self.expected_rows or 0
            if self._sending:
                read = first["rows"] / self.expected_rows if self.expected_rows else 0
                state["progress"] = {"fraction": 0.99 * min(read, 1)}  # the last percent is the publication
        return state

    def confirm(self, rows: int) -> None:
        """Confirms that all rows were written."""
        assert self._confirm is not None
        self.expected_rows = rows
        self._sending = False
        try:
            self.stdin.write(END_MARK)
            os.write(self._confirm, f"rows {rows}\n".encode())
        except BrokenPipeError:
            pass  # the process has ended, and its exit code has the reason

    def finish(self, reports_failures: bool = False) -> Any:
        """Waits for the end and returns the JSON document that was printed. An interrupt ends the job cleanly."""
        try:
            self._process.wait()
        except BaseException:
            self.stop()
            raise
        self._release()
        message = as_arguments("\n".join(self._messages))
        if self._process.returncode == FilesWaitError.exit_code:
            waiting = FilesWaitError(message)
            waiting.receipt = receipt_of(json.loads(self._output))
            raise waiting
        reported = reports_failures and self._process.returncode in (1, 2) and self._output.strip()
        if self._process.returncode not in self._codes and not reported:
            raise of_exit_code(self._process.returncode, message or f"the binary ended with code {self._process.returncode}")
        if self._display_error is not None:
            raise self._display_error
        return json.loads(self._output) if self._output.strip() else None

    def stop(self) -> None:
        """Ends the job without publishing, and waits until it has cleaned up. A second interrupt kills it."""
        try:
            self._signal(signal.SIGINT)
            self._process.wait()
        except BaseException:
            self._process.kill()
            self._process.wait()
            raise
        finally:
            self._release()

    def _signal(self, number: int) -> None:
        if self._process.poll() is None:
            self._process.send_signal(number)

    def _release(self) -> None:
        for t in self._readers:
            t.join()
        self._display.close()
        self._close_confirm()
        for pipe in (self._process.stdin, self._process.stdout, self._process.stderr):
            if pipe is not None:
                pipe.close()

    def _close_confirm(self) -> None:
        if self._confirm is not None:
            os.close(self._confirm)
            self._confirm = None


def run(
    args: Sequence[str],
    *,
    progress: Progress = False,
    codes: Sequence[int] = (0,),
    reports_failures: bool = False,
    storage: Storage | None = None,
) -> Any:
    """Runs the binary to its end. With reports_failures, a failure that has printed a document raises no error."""
    return Process(args, progress=progress, codes=codes, storage=storage).finish(reports_failures)
