"""Random small files of other writers, and checks of the pages that a compaction makes of them."""

from __future__ import annotations

import itertools
import math
import random
import struct
import uuid
from collections.abc import Callable, Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any

import duckdb
import polars as pl
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

SPECIAL = [math.nan, -0.0, 0.0, math.inf]
# The type of each column, and its value for a random source and the number of a row.
COLUMNS: dict[str, tuple[pa.DataType, Callable[[random.Random, int], Any]]] = {
    "id": (pa.int64(), lambda r, i: i),
    "url": (pa.string(), lambda r, i: f"https://example.com/größe/{r.getrandbits(64):x}"),
    "body": (pa.string(), lambda r, i: '{"note": "' + "é" * r.choice([40, 90]) + f'{r.getrandbits(80)}"}}'),
    "uuid": (pa.string(), lambda r, i: str(uuid.UUID(int=r.getrandbits(128)))),
    "noise": (pa.binary(), lambda r, i: r.randbytes(12)),
    "at": (pa.timestamp("us", "UTC"), lambda r, i: 1_700_000_000_000_000 + 1000 * i + r.randrange(1000)),
    "price": (pa.decimal128(30, 2), lambda r, i: Decimal(r.getrandbits(40) - 2**39) / 100),
    "ratio": (pa.float64(), lambda r, i: r.choice(SPECIAL) if r.random() < 0.0005 else float(i)),
    "small": (pa.int32(), lambda r, i: 7 * i - 20_000),
    "device": (pa.string(), lambda r, i: f"device {i % 1500 * 7919:012x}"),
    "kind": (pa.string(), lambda r, i: r.choice(["a", "b", "c"])),
    "tags": (pa.list_(pa.string()), lambda r, i: [f"tag {r.getrandbits(40)}" for _ in range(r.randrange(3))]),
    "place": (pa.struct([("name", pa.string())]), lambda r, i: {"name": f"place {i:09}" if r.random() < 0.9 else None}),
}


def batches(r: random.Random, count: int) -> Iterator[pa.Table]:
    """Returns the rows of one file after another. Most files have enough rows for pages that are copied."""
    nulls = {name: r.choice([0, 0, 0.1, 0.5]) for name in COLUMNS} | {"id": 0, "uuid": 0.1, "url": r.choice([0, 0.1])}
    first = 0
    for number in range(count):
        rows = range(first, first + (r.choice([1, 40]) if number % 5 == 4 else r.choice([1200, 1500, 2500])))
        first = rows.stop
        share = nulls | ({"small": 1} if number == 6 else {})
        columns = {
            name: pa.array([None if r.random() < share[name] else value(r, i) for i in rows], kind)
            for name, (kind, value) in COLUMNS.items()
        }
        yield pa.table(columns)


def with_pyarrow(r: random.Random, rows: pa.Table, path: Path, codec: str) -> None:
    """Each file has other options, and other required columns."""
    fields = [f.with_nullable(f.name != "id" and (rows[f.name].null_count > 0 or r.random() < 0.8)) for f in rows.schema]
    rows = rows.cast(pa.schema(fields))
    for name in "kind", "device":
        rows = rows.set_column(rows.schema.get_field_index(name), name, rows[name].dictionary_encode())
    pq.write_table(
        rows,
        path,
        compression=codec if r.random() < 0.9 else "none",
        use_dictionary=r.random() < 0.7,
        data_page_version=r.choice(["1.0"] * 7 + ["2.0"]),
        max_rows_per_page=r.choice([700, 20_000]),
        dictionary_pagesize_limit=r.choice([30_000, 2**20]),
        write_batch_size=256,
        write_page_checksum=r.random() < 0.5,
        write_page_index=r.random() < 0.5,
        row_group_size=r.choice([1300, 10_000]),
    )


def with_polars(r: random.Random, rows: pa.Table, path: Path, codec: Any) -> None:
    frame = pl.DataFrame(rows).with_columns(pl.col("kind").cast(pl.Categorical))
    frame.write_parquet(path, compression=codec, data_page_size=r.choice([30_000, 2**20]))


def with_duckdb(_r: random.Random, rows: pa.Table, path: Path, codec: Any) -> None:
    duckdb.from_arrow(rows).write_parquet(str(path), compression=codec)


WRITERS = {"pyarrow": with_pyarrow, "polars": with_polars, "duckdb": with_duckdb}


def write_files(r: random.Random, writer: str, directory: Path, codec: str, count: int = 12) -> None:
    directory.mkdir()
    for number, rows in enumerate(batches(r, count)):
        WRITERS[writer](r, rows, directory / f"part-{number:02}.parquet", codec)


def comparable(rows: pa.Table) -> pa.Table:
    """Returns rows in order, without dictionaries, and with the bits of floating-point numbers: NaN is not equal to NaN."""
    rows = rows.select(list(COLUMNS)).cast(pa.schema((name, kind) for name, (kind, _) in COLUMNS.items())).sort_by("id")
    bits = rows["ratio"].combine_chunks().view(pa.int64())
    return rows.set_column(rows.schema.get_field_index("ratio"), "ratio", bits)


READERS: dict[str, Callable[[Path], pa.Table]] = {
    "pyarrow": lambda file: pq.ParquetFile(file, page_checksum_verification=True).read(),
    "polars": lambda file: pl.read_parquet(file).to_arrow(),
    "duckdb": lambda file: duckdb.read_parquet(str(file)).to_arrow_table(),
}


def read_with(reader: str, files: list[Path]) -> pa.Table:
    return pa.concat_tables(comparable(READERS[reader](file)) for file in files).sort_by("id")


class Thrift:
    """Reads the compact protocol. A struct is a dict by the ids of its fields, which parquet.thrift defines."""

    def __init__(self, data: bytes, at: int) -> None:
        self.data, self.at = data, at

    def take(self, n: int) -> bytes:
        self.at += n
        return self.data[self.at - n : self.at]

    def varint(self) -> int:
        (byte,) = self.take(1)
        return byte if byte < 128 else byte - 128 + (self.varint() << 7)

    def value(self, kind: int) -> Any:
        if kind <= 3:
            return self.take(1) == b"\x01"
        if kind <= 6:
            n = self.varint()
            return n >> 1 ^ -(n & 1)
        if kind == 8:
            return self.take(self.varint())
        if kind == 9:
            (head,) = self.take(1)
            return [self.value(head & 15) for _ in range(head >> 4 if head < 0xF0 else self.varint())]
        assert kind == 12
        return self.struct()

    def struct(self) -> dict[int, Any]:
        fields: dict[int, Any] = {}
        field = 0
        while head := self.take(1)[0]:
            field = field + (head >> 4) if head >> 4 else self.value(4)
            fields[field] = head & 15 == 1 if head & 15 <= 2 else self.value(head & 15)
        return fields


def row_groups(data: bytes) -> list[dict[int, Any]]:
    return Thrift(data, len(data) - 8 - int.from_bytes(data[-8:-4], "little")).struct()[4]


def pages(data: bytes, column: bytes) -> Iterator[bytes]:
    """Returns the stored bodies of the pages of a column."""
    for meta in (chunk[3] for group in row_groups(data) for chunk in group[1] if chunk[3][3] == [column]):
        reader = Thrift(data, meta.get(11) or meta[9])
        end = reader.at + meta[7]
        while reader.at < end:
            yield reader.take(reader.struct()[3])


def copied_share(before: list[bytes], after: list[Path], column: str = "") -> float:
    """Returns the share of a column's compressed bytes that the new files contain; by default the largest of the texts."""
    if not column:
        return max(copied_share(before, after, name) for name in ("url", "body", "uuid"))
    new = b"".join(body for file in after for body in pages(file.read_bytes(), column.encode()))
    old = [body[16:-4] for data in before for body in pages(data, column.encode())]  # without the frame
    return sum(len(body) for body in old if len(body) > 1000 and body in new) / sum(map(len, old))


def stored(kind: pa.DataType, value: bytes) -> Any:
    """Decodes a bound as `ordered` returns values."""
    if pa.types.is_floating(kind):
        return struct.unpack("<d", value)[0]
    if pa.types.is_decimal(kind):
        return Decimal(int.from_bytes(value, "big", signed=True)) / 100
    return int.from_bytes(value, "little", signed=True) if pa.types.is_primitive(kind) else value


def ordered(values: pa.ChunkedArray) -> list[Any]:
    if pa.types.is_string(values.type):
        values = values.cast(pa.binary())
    return (values.cast(pa.int64()) if pa.types.is_timestamp(values.type) else values).drop_null().to_pylist()


def check_bounds(
    values: pa.ChunkedArray,
    nulls: int,
    least: bytes | None,
    greatest: bytes | None,
    exact_bytes: int = 4096,
    nan_in_file: bool = False,
) -> None:
    assert nulls == values.null_count
    present = ordered(values)
    if not present:
        assert not least
    elif least is None or greatest is None:
        assert nan_in_file, "bounds are missing"
    else:
        low, high = stored(values.type, least), stored(values.type, greatest)
        assert all(v == v for v in present), "bounds hide a NaN"
        assert low <= min(present)
        assert max(present) <= high
        for bound, value in (low, min(present)), (high, max(present)):
            is_long = isinstance(value, bytes) and len(value) > exact_bytes
            assert bound[:64] == value[:64] if is_long else bound == value
        if isinstance(low, float):
            assert low != 0 or math.copysign(1, low) < 0
            assert high != 0 or math.copysign(1, high) > 0


def check_metadata(file: Path) -> None:
    """Compares the statistics and the page indexes of the columns without lists with their values."""
    data, parquet = file.read_bytes(), pq.ParquetFile(file)
    for number, group in enumerate(row_groups(data)):
        rows = parquet.read_row_group(number)
        for chunk in group[1]:
            name = chunk[3][3][0].decode()
            if name == "tags":
                continue
            values = rows[name].cast(COLUMNS[name][0])
            values = pc.struct_field(values, "name") if name == "place" else values
            statistics = chunk[3][12]
            has_nan = pa.types.is_floating(values.type) and pc.any(pc.is_nan(parquet.read([name])[0])).as_py()
            check_bounds(values, statistics[3], statistics.get(6), statistics.get(5), nan_in_file=has_nan)
            places = Thrift(data, chunk[4]).struct()[1]
            index = Thrift(data, chunk[6]).struct() if 6 in chunk else None
            assert index or 6 not in statistics
            starts = [place[3] for place in places] + [len(values)]
            assert starts[0] == 0
            for i, (start, end) in enumerate(itertools.pairwise(starts)):
                reader = Thrift(data, places[i][1])
                header = reader.struct()
                assert (header[5][1], reader.at + header[3]) == (end - start, places[i][1] + places[i][2])
                assert 4 in header, "the CRC is missing"
                if index:
                    assert index[1][i] == (index[5][i] == end - start)
                    check_bounds(values[start:end], index[5][i], index[2][i], index[3][i], exact_bytes=80)
