"""The model of a Delta table: random rows with values at which statistics and paths go wrong, and filters on them."""

import dataclasses
import datetime as dt
import decimal
import math
import operator
import random
from collections.abc import Callable, Iterable
from typing import Any

import pyarrow as pa
from delta_common import Row

PARTITIONS = [None, "a", "a/b", "a%2Fb", "a b", "a+b", "ü=:"]
# Spark logs a path with "ü" unescaped, and deltalake 1.7 escapes it when it removes the file. The file then stays in the
# table for all readers, so tables that both programs write have only these values.
ASCII_PARTITIONS = [value and value.replace("ü", "u") for value in PARTITIONS]
TEXTS = [None, "", "m", "a" * 31 + "€€", "z" * 100, "z" * 31 + "y" + "z" * 9, "\U0010ffff" * 40]
EPOCH = dt.datetime(1970, 1, 1, tzinfo=dt.timezone.utc)

# The columns of a new table, with their types in Spark and in Arrow. The keys are also the roles of renamed columns.
COLUMNS = {
    "id": ("bigint", pa.int64()),
    "k": ("string", pa.string()),
    "n": ("int", pa.int32()),
    "x": ("double", pa.float64()),
    "s": ("string", pa.string()),
    "ts": ("timestamp", pa.timestamp("us", "UTC")),
    "price": ("decimal(28,3)", pa.decimal128(28, 3)),
    "place": ("struct<zone: int, tags: array<string>>", pa.struct([("zone", pa.int32()), ("tags", pa.list_(pa.string()))])),
}
COMPARISONS: dict[str, Callable[[Any, Any], bool]] = {"=": operator.eq, "<=": operator.le, ">=": operator.ge}


@dataclasses.dataclass
class Filter:
    """A condition in SQL, and the ids of its rows."""

    text: str
    ids: list[int]


@dataclasses.dataclass
class Model:
    """A version of a table. Rows have the roles of the columns as their keys, and lack columns that were added later."""

    rows: dict[int, Row] = dataclasses.field(default_factory=dict)
    names: dict[str, str] = dataclasses.field(default_factory=lambda: {role: role for role in COLUMNS})
    types: dict[str, pa.DataType] = dataclasses.field(default_factory=lambda: {r: t[1] for r, t in COLUMNS.items()})

    def arrow(self, rows: list[Row]) -> pa.Table:
        return pa.table({name: pa.array([r.get(role) for r in rows], self.types[role]) for role, name in self.names.items()})

    def expected(self) -> list[Row]:
        return comparable({name: row.get(role) for role, name in self.names.items()} for row in self.rows.values())

    def random_row(self, rng: random.Random, row_id: int, extreme: bool) -> Row:
        """With extreme, the row may have values for which deltalake writes wrong statistics or paths."""
        micros = rng.choice([-1, 1_770_000_000_000_000]) + rng.choice([0, 999, rng.randrange(10**9)])
        row = {
            "id": row_id,
            "k": rng.choice(PARTITIONS if extreme else ASCII_PARTITIONS),
            "n": rng.choice([None, rng.randrange(-9, 9), 2 ** (self.types["n"].bit_width - 1) - 1]),
            "x": rng.choice([None, 0.1, rng.uniform(-5, 5), *([math.nan, -math.inf] if extreme else [])]),
            "s": rng.choice(TEXTS),
            "ts": EPOCH + dt.timedelta(microseconds=micros),
            "price": decimal.Decimal(rng.randrange(-(10**26), 10**26) if extreme else rng.randrange(-9999, 9999)).scaleb(-3),
            "place": rng.choice([None, {"zone": rng.choice([None, 1, 2]), "tags": rng.choice([None, [], ["t", None]])}]),
        }
        return {role: row.get(role, f"{role}-{row_id}") for role in self.names}

    def random_filter(self, rng: random.Random, roles: list[str]) -> Filter:
        """Compares a column with one of its values, which is often the bound of a file."""
        role = rng.choice(roles)
        name, values = self.names[role], {i: row.get(role) for i, row in sorted(self.rows.items())}
        pivot = rng.choice([*values.values(), None])
        if pivot is None:
            return Filter(f"{name} is null", [i for i, v in values.items() if v is None])
        if isinstance(pivot, float):  # NaN is above all numbers
            return Filter(f"{name} > 1e300", [i for i, v in values.items() if v is not None and math.isnan(v)])
        sign = rng.choice(list(COMPARISONS))
        ids = [i for i, v in values.items() if v is not None and COMPARISONS[sign](v, pivot)]
        return Filter(f"{name} {sign} {literal(pivot)}", ids)


def literal(value: Any) -> str:
    if isinstance(value, dt.datetime):
        return f"'{value:%Y-%m-%dT%H:%M:%S.%f}Z'"
    return f"'{value}'" if isinstance(value, str) else str(value)


def comparable(rows: Iterable[Row]) -> list[Row]:
    """Returns rows in the order of their ids, with a text for NaN, which equals nothing."""
    plain = ({k: "NaN" if isinstance(v, float) and math.isnan(v) else v for k, v in row.items()} for row in rows)
    return sorted(plain, key=lambda row: int(row["id"]))


def expect_rows(reader: str, found: Iterable[Row], expected: list[Row]) -> None:
    got = comparable(found)
    missing, more = [r for r in expected if r not in got], [r for r in got if r not in expected]
    assert got == expected, f"{reader}: expected {len(expected)} rows, got {len(got)}, less {missing[:2]}, plus {more[:2]}"
