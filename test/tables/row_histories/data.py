"""Uneven rows, and their files."""

import datetime
import json
import math
import random
from collections.abc import Collection, Iterable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pyarrow as pa
import pyarrow.parquet as pq


class Row(NamedTuple):
    # No other row of a history has this number. It is the first column of each file.
    serial: int
    id: int | None
    code: str | None
    x: float | None
    v: int | None
    ts: int | None  # microseconds
    p: str | None


NUMBERS = pa.schema(
    zip(
        Row._fields,
        [pa.int64(), pa.int64(), pa.string(), pa.float64(), pa.int64(), pa.int64(), pa.string()],
        strict=True,
    )
)
SCHEMA = NUMBERS.set(NUMBERS.get_field_index("ts"), pa.field("ts", pa.timestamp("us", "UTC")))
TYPES = dict(zip(Row._fields, ["bigint", "bigint", "string", "double", "bigint", "timestamp", "string"], strict=True))

START, DAY = 1_735_689_600_000_000, 86_400_000_000
# Tables shorten the bounds of texts to 16 or 32 characters, and Delta those of times to milliseconds.
LONG = "a text that is longer than the bounds of any table: "
VALUES: dict[str, list[Any]] = {
    "id": [None, 0, -1, 2**53, 2**53 + 1, 2**63 - 1, -(2**63)],
    "code": [
        None,
        "",
        "7",
        "07",
        "007",
        "7.0",
        "a",
        "A",
        "a ",
        "it's",
        'a,"b"',
        "ü",
        LONG + "1",
        LONG + "2",
        LONG + "ü",
    ],
    "x": [None, 0.0, -0.0, math.nan, -math.nan, 1.5, -1.5, 0.1, math.inf, -math.inf],
    "v": [None, -1, 0, 1, 2, 3],
    "ts": [None, *(START + t for t in (-1, 0, 1, 500, 999, 1000, DAY + 400, DAY + 600))],
    "p": [None, "", "a", "b", "a b/c", "7", "007"],
}

KEYS = [["id"], ["id"], ["code"], ["x"], ["ts"], ["id", "code"], ["code", "x"], ["p", "id"], ["p", "code"], ["x", "id"]]
FORMATS = ["parquet", "parquet", "csv", "ndjson"]


def arrow(rows: Sequence[Row]) -> pa.Table:
    return pa.table([[row[i] for row in rows] for i in range(len(SCHEMA))], SCHEMA)


def replacing(old: list[Row], new: list[Row]) -> pa.Table:
    """Returns the source of a merge: the new rows, of which the first name an old one in the column `replaces`."""
    serials = [row.serial for row in old] + [0] * (len(new) - len(old))
    return arrow(new).append_column("replaces", pa.array(serials, pa.int64()))


def rows_of(table: pa.Table) -> list[Row]:
    """Returns the rows of a table that may have further columns."""
    columns = table.select(NUMBERS.names).cast(SCHEMA).cast(NUMBERS).columns
    return list(map(Row, *(column.to_pylist() for column in columns)))


def has_key(row: Row, key: Iterable[str]) -> bool:
    """Reports whether a key has a value. Most outputs store an empty partition value as null."""
    return any(getattr(row, name) is not None and (name, getattr(row, name)) != ("p", "") for name in key)


class Source:
    """Makes the rows of one history. All of them have a value in the key."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.key = rng.choice(KEYS)
        self.values = VALUES | {"p": [rng.choice("ab"), *rng.sample(VALUES["p"], rng.randint(1, 3))]}
        self.last_serial = 0
        self.last_id = 8
        self.hot = self.row(self.values)

    def row(self, values: dict[str, list[Any]]) -> Row:
        self.last_serial += 1
        row = Row(self.last_serial, **{name: self.rng.choice(choices) for name, choices in values.items()})
        while not has_key(row, self.key):
            row = row._replace(**{name: self.rng.choice(self.values[name]) for name in self.key})
        return row

    def batch(self) -> list[Row]:
        """Returns at least one row. Many batches have few values in a column, so that bounds rule out their files."""
        rng = self.rng
        size = rng.choices([1, 4, 15, 60, 1200], [2, 5, 10, 6, 1])[0]
        values = {name: rng.sample(of, rng.choice([1, 2, len(of), len(of)])) for name, of in self.values.items()}
        if rng.random() < 0.8:  # recent ids, or any that exist, and some new ones
            ids = range(rng.choice([0, self.last_id - 3]), self.last_id + size // 2)
            values["id"] = [*ids, *rng.choice([[], [], values["id"]])]
            self.last_id = ids.stop
        hot = {name: [getattr(self.hot, name)] for name in self.key}
        share = rng.choice([0, 0, 0.1, 0.6])
        return [self.row(values | hot if rng.random() < share else values) for _ in range(size)]

    def arrange(self, rows: list[Row]) -> list[Row]:
        """Returns rows in their order, or sorted by a column."""
        name = self.rng.choice([None, None, "id", "code", "ts"])
        if name is None:
            return rows
        return sorted(rows, key=lambda row: (getattr(row, name) is not None, getattr(row, name)))


def divide(rng: random.Random, rows: list[Any], most: int) -> list[list[Any]]:
    """Cuts a list into parts, none of which is empty."""
    cuts = sorted(rng.sample(range(1, len(rows)), min(rng.randrange(most), len(rows) - 1)))
    return [rows[first:end] for first, end in zip([0, *cuts], [*cuts, len(rows)], strict=True)]


def time_text(microseconds: int) -> str:
    return f"{datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=microseconds):%Y-%m-%d %H:%M:%S.%f}"


def write_parquet(rng: random.Random, table: pa.Table, to: Any) -> None:
    pq.write_table(
        table,
        to,
        row_group_size=max(rng.choice([2, 7, 10_000]), len(table) // 12),
        compression=rng.choice(["none", "snappy", "zstd"]),
        use_dictionary=rng.random() < 0.6,
        write_statistics=rng.random() < 0.8,
        write_page_index=rng.random() < 0.3,
        data_page_version=rng.choice(["1.0", "2.0"]),
        data_page_size=rng.choice([64, 1 << 20]),
        write_batch_size=16,
    )


def csv_field(value: Any) -> str:
    if isinstance(value, str):
        return '"' + value.replace('"', '""') + '"'
    return "" if value is None else json.dumps(value)


def write(
    rng: random.Random, rows: list[Row], path: Path, columns: Sequence[str] = Row._fields, deletes: Collection[int] = ()
) -> None:
    """Writes a file in the format that its name has. The further column `op` marks the serial numbers in `deletes`."""
    path.parent.mkdir(parents=True, exist_ok=True)
    marks = ["D" if row.serial in deletes else [None, "I", "U"][row.serial % 3] for row in rows]
    if path.suffix == ".parquet":
        write_parquet(rng, arrow(rows).append_column("op", pa.array(marks, pa.string())).select(columns), path)
        return
    timed = (
        row._asdict() | {"ts": None if row.ts is None else time_text(row.ts) + "Z", "op": mark}
        for row, mark in zip(rows, marks, strict=True)
    )
    records = [{name: record[name] for name in columns} for record in timed]
    if path.suffix == ".csv":
        lines = [",".join(columns), *(",".join(map(csv_field, record.values())) for record in records)]
    else:
        lines = [json.dumps(record) for record in records]
    path.write_text("\n".join(lines) + "\n", encoding="utf-8")
