# sluice:part python
"""All rows or nothing, whatever fails."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import textwrap
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import polars as pl
import pyarrow as pa
import pytest

import sluice

CHUNK = pl.DataFrame({"id": range(50_000), "day": [i % 5 for i in range(50_000)]})


def until(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "it did not happen within a minute"
        time.sleep(0.01)


def test_a_producer_that_fails(out: Path) -> None:
    def chunks() -> Iterator[pl.DataFrame]:
        yield CHUNK
        raise ZeroDivisionError("the model failed")

    with pytest.raises(ZeroDivisionError, match="the model failed"):
        sluice.write_dataset(chunks(), out, partition_by="day")
    assert not out.exists()


def test_a_reader_that_fails(out: Path) -> None:
    def batches() -> Iterator[pa.RecordBatch]:
        yield from CHUNK.to_arrow().to_batches()
        raise ZeroDivisionError("the query failed")

    reader = pa.RecordBatchReader.from_batches(CHUNK.to_arrow().schema, batches())
    with pytest.raises(pa.ArrowInvalid, match="the query failed"):  # as pyarrow hands it over
        sluice.write_dataset(reader, out)
    assert not out.exists()


def test_an_exception_in_the_block(out: Path) -> None:
    with pytest.raises(RuntimeError, match="no"), sluice.Writer(out, partition_by=["day"]) as w:  # noqa: PT012
        w.write(CHUNK)
        raise RuntimeError("no")
    assert not out.exists()
    with pytest.raises(ValueError, match="the writer is closed"):
        w.write(CHUNK)


def test_a_writer_that_ended_for_another_reason(out: Path) -> None:
    out.mkdir()
    (out / "x.parquet").write_text("x")
    with pytest.raises(sluice.ConflictError), sluice.Writer(out) as w:  # noqa: PT012
        for _ in range(100):
            w.write(CHUNK)


def test_many_threads(out: Path) -> None:
    with sluice.Writer(out, partition_by=["day"]) as w:
        threads = [threading.Thread(target=lambda: [w.write(CHUNK) for _ in range(5)]) for _ in range(8)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
    assert w.receipt.rows == 40 * CHUNK.height


def test_many_jobs_at_a_time(tmp_path: Path) -> None:
    done: list[int] = []
    jobs = [lambda i=i: done.append(sluice.write_dataset(CHUNK, tmp_path / f"o{i}").rows) for i in range(6)]
    threads = [threading.Thread(target=j) for j in jobs]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    assert done == [CHUNK.height] * 6


def run(program: str, out: Path, wrapper: tuple[str, ...] = ()) -> subprocess.Popen[str]:
    """Starts a Python program that has `out` and a chunk."""
    head = "import os, sys, time\nimport pyarrow as pa\nimport sluice\n"
    head += "out = sys.argv[1]\nchunk = pa.table({'id': range(50_000)})\n"
    command = [*wrapper, sys.executable, "-c", head + textwrap.dedent(program), str(out)]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def test_after_a_fork(out: Path) -> None:
    program = """
    sluice.write_dataset(chunk, out + "/parent")
    w = sluice.Writer(out + "/other")
    w.write(chunk)
    pid = os.fork()
    if pid == 0:
        sluice.write_dataset(chunk, out + "/child")
        time.sleep(1)  # it holds copies of the parent's pipes
        os._exit(0)
    print(w.commit().rows, os.waitpid(pid, 0)[1])
    """
    p = run(program, out)
    assert p.communicate() == ("50000 0\n", "")
    assert sorted(x.name for x in out.iterdir()) == ["child", "other", "parent"]


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT, signal.SIGTERM])
def test_a_python_that_ends(number: int, out: Path, temp: Path) -> None:
    program = """
    with sluice.Writer(out) as w:
        w.write(chunk)
        print("written", flush=True)
        time.sleep(60)
    """
    p = run(program, out)
    assert p.stdout is not None
    assert p.stdout.readline() == "written\n"
    p.send_signal(number)
    _, errors = p.communicate()
    assert p.returncode != 0
    assert ("KeyboardInterrupt" in errors) == (number == signal.SIGINT)
    until(lambda: not list(temp.iterdir()))  # the binary ends by itself
    assert not out.exists()


def test_a_python_that_is_killed_while_the_job_runs(out: Path, temp: Path) -> None:
    """The binary reports progress, and its reader has ended."""
    program = """
    def show(state):
        if state["state"] == "running":
            print("runs", flush=True)
    w = sluice.Writer(out, partition_by="day", progress=show)
    w.write(pa.table({"id": range(50_000), "day": [1] * 50_000}))
    time.sleep(60)
    """
    p = run(program, out)
    assert p.stdout is not None
    assert p.stdout.readline() == "runs\n"
    p.kill()
    p.communicate()
    until(lambda: not list(temp.iterdir()))
    until(lambda: sorted(x.name for x in out.parent.iterdir()) == ["scratch"])


def test_a_binary_that_is_killed(out: Path, temp: Path) -> None:
    w = sluice.Writer(out)
    w.write(CHUNK)
    os.kill(w._process._process.pid, signal.SIGKILL)
    with pytest.raises(sluice.SluiceError, match="code -9"):  # noqa: PT012
        for _ in range(100):
            w.write(CHUNK)
        w.commit()
    assert not out.exists()
    for left in temp.iterdir():  # what the next job would remove after a day
        shutil.rmtree(left)


@pytest.mark.parametrize("full", ["scratch", "output"])
def test_a_full_disk(full: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = tmp_path / "disk"
    disk.mkdir()
    mount = ("unshare", "-m", "sh", "-c", f'mount -t tmpfs -o size=4m none {disk} && exec "$@"', "sh")
    if os.geteuid() != 0 or subprocess.run([*mount, "true"], capture_output=True).returncode != 0:
        pytest.skip("needs the right to mount a small disk")
    out = disk / "mart" if full == "output" else tmp_path / "mart"
    if full == "scratch":
        monkeypatch.setenv("SLUICE_TEMP_DIR", str(disk))
    program = """
    import random
    try:
        sluice.write_dataset((pa.table({"x": [random.random() for _ in range(200_000)]}) for _ in range(8)), out)
    except sluice.SluiceError as e:
        print(e, os.path.exists(out))
    """
    output, errors = run(program, out, mount).communicate()
    assert "no space left on device" in output + errors
    assert output.endswith("False\n")
