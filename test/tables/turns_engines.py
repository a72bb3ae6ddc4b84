"""What the histories of turns.py require of an engine, and the statements that the engines with SQL share."""

import contextlib
import dataclasses
import functools
import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import kit
import pyarrow as pa
from delta_common import Row

# Every table has these columns, and is partitioned by k.
SCHEMA = pa.schema([("id", pa.int64()), ("s", pa.string()), ("n", pa.int64()), ("k", pa.string())])
COLUMNS = ", ".join(SCHEMA.names)


def arrow(rows: list[Row]) -> pa.Table:
    return pa.Table.from_pylist(rows, SCHEMA)


def literal(value: str | int | None) -> str:
    """Returns a value in standard SQL."""
    if isinstance(value, str):
        return "'" + value.replace("'", "''") + "'"
    return "NULL" if value is None else str(value)


@dataclasses.dataclass
class Condition:
    """Compares a column with values, none of which is null. The signs <= and >= have one value."""

    column: str
    sign: str
    values: list[Any]

    def selects(self, row: Row) -> bool:
        value, bound = row[self.column], self.values[0]
        if value is None or self.sign == "in":
            return value in self.values
        return value <= bound if self.sign == "<=" else value >= bound

    def sql(self, spell: Callable[[Any], str] = literal) -> str:
        return f"{self.column} {self.sign} ({', '.join(map(spell, self.values))})"


class Engine:
    """Another program on one table. It has `read`, and a method for each of its operations:

    append(rows)
    delete(where)
    update(where, text)     sets the column s
    merge(rows)             replaces the rows with these ids, and adds the others
    overwrite(rows, where)  replaces the partitions of a condition on k, or all if it is None
    vacuum()                drops all earlier versions of the table
    """

    name: str
    operations: tuple[str, ...] = ("delete", "update", "merge", "overwrite", "vacuum")
    # If this is false, a vacuum is only right while all live files are those of Sluice.
    vacuums_own_files = True

    def read(self, where: Condition | None) -> list[Row]:
        raise NotImplementedError


@contextlib.contextmanager
def removing_files(directory: Path) -> Iterator[None]:
    """Requires that data files are removed: a vacuum that finds nothing to do tests nothing."""
    before = set(directory.rglob("*.parquet"))
    yield
    assert before - set(directory.rglob("*.parquet")), f"expected that some of {len(before)} files are removed, got none"


class SqlEngine(Engine):
    text_type: str
    spell = staticmethod(literal)

    def __init__(self, table: str) -> None:
        self.table = table

    def run(self, statement: str) -> None:
        raise NotImplementedError

    def declared(self) -> str:
        return ", ".join(f"{name} {self.type_of(name)}" for name in SCHEMA.names)

    def type_of(self, column: str) -> str:
        return self.text_type if SCHEMA.field(column).type == pa.string() else "bigint"

    def query_of(self, rows: list[Row]) -> str:
        values = ", ".join(f"({', '.join(self.spell(row[name]) for name in SCHEMA.names)})" for row in rows)
        casts = ", ".join(f"CAST({name} AS {self.type_of(name)}) AS {name}" for name in SCHEMA.names)
        return f"SELECT {casts} FROM (VALUES {values}) AS v ({COLUMNS})"

    def selection(self, where: Condition | None) -> str:
        return f"SELECT {COLUMNS} FROM {self.table}" + (f" WHERE {where.sql(self.spell)}" if where else "")

    def append(self, rows: list[Row]) -> None:
        self.run(f"INSERT INTO {self.table} {self.query_of(rows)}")

    def delete(self, where: Condition) -> None:
        self.run(f"DELETE FROM {self.table} WHERE {where.sql(self.spell)}")

    def update(self, where: Condition, text: str) -> None:
        self.run(f"UPDATE {self.table} SET s = {self.spell(text)} WHERE {where.sql(self.spell)}")

    def merge(self, rows: list[Row]) -> None:
        self.run(
            f"MERGE INTO {self.table} t USING ({self.query_of(rows)}) u ON t.id = u.id "
            "WHEN MATCHED THEN UPDATE SET s = u.s, n = u.n, k = u.k "
            f"WHEN NOT MATCHED THEN INSERT ({COLUMNS}) VALUES (u.id, u.s, u.n, u.k)"
        )


@functools.cache
def spark() -> Any:
    """Returns a session for many small statements. Most settings save CPU time."""
    session = kit.spark().newSession()
    for key, value in {
        "spark.sql.variable.substitute": "false",  # a value may contain ${
        "spark.sql.codegen.factoryMode": "NO_CODEGEN",
        "spark.sql.constraintPropagation.enabled": "false",
        "spark.sql.sources.parallelPartitionDiscovery.parallelism": "1",
        "spark.databricks.delta.allFilesInCrc.enabled": "false",
        "spark.databricks.delta.writeChecksumFile.enabled": "false",
        "spark.databricks.delta.merge.materializeSource": "none",
        "spark.databricks.delta.retentionDurationCheck.enabled": "false",
    }.items():
        session.conf().set(key, value)
    return session


class Spark(SqlEngine):
    name = "Spark"
    text_type = "string"

    @staticmethod
    def spell(value: str | int | None) -> str:
        if isinstance(value, str):
            return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
        return literal(value)

    def run(self, statement: str) -> None:
        spark().sql(statement)

    def read(self, where: Condition | None) -> list[Row]:
        rows = spark().sql(self.selection(where)).toJSON().collectAsList()
        return [dict.fromkeys(SCHEMA.names) | json.loads(row) for row in rows]

    def create(self, using: str, properties: dict[str, str]) -> None:
        pairs = ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())
        self.run(f"CREATE TABLE {self.table} ({self.declared()}) USING {using} PARTITIONED BY (k) TBLPROPERTIES ({pairs})")

    def overwrite(self, rows: list[Row], where: Condition | None) -> None:
        target = f"INTO {self.table} REPLACE WHERE {where.sql(self.spell)}" if where else f"OVERWRITE {self.table}"
        self.run(f"INSERT {target} {self.query_of(rows)}")
