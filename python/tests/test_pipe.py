# sluice:part python
"""Memory that is lent to the pipe is read before it changes."""

from __future__ import annotations

import datetime
import decimal
import errno
import os
import random
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice
from sluice import _pipe, _rows

SIZES = [8, 0, 3_000_000, 100, 300_000, 20_000, 1 << 20, 5, 700_001, 40_000, 2_000_003, 8]


def through_a_pipe(send: Callable[[_pipe.Pipe], None]) -> bytes:
    """Returns what arrives at a reader that is slower than the writer, so that the pipe is full."""
    reading, writing = os.pipe()
    with open(reading, "rb", 0) as source, ThreadPoolExecutor(1) as pool:
        got = pool.submit(lambda: b"".join(iter(lambda: source.read(3000), b"")))
        with open(writing, "wb", 0) as file:
            send(_pipe.Pipe(file))
        return got.result()


@pytest.mark.parametrize("refusal", [None, errno.EINTR, errno.EPERM, errno.ENOSYS, "no call", "no size"])
def test_bytes_arrive_as_they_were_written(refusal: int | str | None, monkeypatch: pytest.MonkeyPatch) -> None:
    real, results = _pipe.vmsplice(), []

    def lend(fd: int, address: int, size: int) -> int:
        refused = isinstance(refusal, int) and len(results) % 3 == 2
        results.append(-refusal if refused else real(fd, address, min(size, 500_000)))
        return results[-1]

    monkeypatch.setattr(_pipe, "vmsplice", lambda: None if refusal == "no call" or real is None else lend)
    if refusal == "no size":
        monkeypatch.setattr(_pipe, "enlarge", lambda _: None)
    parts = [random.Random(size).randbytes(size) for size in SIZES]

    class Memory(bytearray):
        def __del__(self) -> None:  # as an allocator that uses it again
            self[:] = bytes(len(self))

    def send(pipe: _pipe.Pipe) -> None:
        for _ in range(2):
            for part in parts:
                pipe.write(pa.py_buffer(Memory(part)) if len(part) > 100 else part)
            pipe.flush()
        last = bytearray(parts[2])
        pipe.write(pa.py_buffer(last))
        pipe.flush()
        last[:] = bytes(len(last))

    assert through_a_pipe(send) == b"".join([*parts, *parts, parts[2]])
    if sys.platform == "linux" and refusal in (None, errno.EINTR):
        assert sum(r for r in results if r > 0) > sum(SIZES)
    if sys.platform == "linux" and refusal in (errno.EPERM, errno.ENOSYS):
        assert len(results) == 3  # it is not tried again


def test_a_reader_that_has_ended() -> None:
    reading, writing = os.pipe()
    os.close(reading)
    with open(writing, "wb", 0) as file, pytest.raises(BrokenPipeError):  # noqa: PT012
        pipe = _pipe.Pipe(file)
        pipe.write(pa.py_buffer(bytes(3 << 20)))
        pipe.flush()


@pytest.mark.parametrize("kind", ["reader", "tables"])
def test_a_producer_that_uses_its_memory_again(kind: str, out: Path) -> None:
    values = np.zeros(400_000, dtype="int64")
    batch = pa.record_batch({"day": pa.array(np.zeros(len(values), dtype="int8")), "n": pa.array(values)})
    assert batch["n"].buffers()[1].address == values.ctypes.data

    def batches() -> Iterator[pa.RecordBatch]:
        for i in range(5):
            values[:] = np.arange(i * len(values), (i + 1) * len(values))
            yield batch
        values[:] = -1

    if kind == "reader":
        rows = pa.RecordBatchReader.from_batches(batch.schema, batches())
    else:
        rows = (pa.Table.from_batches([b]) for b in batches())
    sluice.write_dataset(rows, out, partition_by="day")
    assert np.array_equal(sluice.read(out)["n"].to_numpy(), np.arange(5 * len(values)))


@pytest.mark.parametrize("layout", [{"partition_by": "day"}, {}])
def test_polars_and_pyarrow_write_the_same(layout: dict, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    when = datetime.datetime(2024, 5, 1, 12)
    numbers = (pl.Int8, pl.UInt16, pl.Int32, pl.UInt64, pl.Float32, pl.Float64)
    few = pl.DataFrame(
        [
            pl.Series("day", ["a", "b", "a"]),
            *(pl.Series(str(dtype), [1, None, 3], dtype) for dtype in numbers),
            pl.Series("text", ["né", None, "a text that is too long for a view"]),
            pl.Series("bytes", [b"\xff", b"", None]),
            pl.Series("flag", [True, None, False]),
            pl.Series("price", [decimal.Decimal("1.50"), None, None], pl.Decimal(12, 2)),
            pl.Series("date", [when.date(), None, None]),
            pl.Series("time", [when.time(), None, None]),
            pl.Series("local", [when, None, when], pl.Datetime("ms")),
            pl.Series("zoned", [when, None, when], pl.Datetime("ns", "Europe/Berlin")),
            pl.Series("took", [datetime.timedelta(seconds=3), None, None]),
        ]
    )
    frame = few[np.arange(2 * _rows.BATCH_ROWS + 100) % 3].with_row_index()
    chunks = [frame[3:-50], frame.clear(), pl.concat([frame[-50:], frame[:3]], rechunk=False)]
    assert _rows.pyarrow_for(frame) is pa
    sluice.write_dataset(iter(chunks), tmp_path / "pyarrow", **layout)
    monkeypatch.setattr(_rows, "pyarrow_for", lambda _: None)
    sluice.write_dataset(iter(chunks), tmp_path / "polars", **layout)
    got, want = ([pq.read_table(f) for f in sorted((tmp_path / way).rglob("*.parquet"))] for way in ("pyarrow", "polars"))
    assert sum(t.num_rows for t in got) == frame.height
    assert all(a.equals(b, check_metadata=True) for a, b in zip(got, want, strict=True))
