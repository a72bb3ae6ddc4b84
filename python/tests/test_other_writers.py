# sluice:part gate
"""deltalake and pyiceberg write a table before Sluice, and read, delete and append after it.

The delete matters most. It removes files that Sluice has added, by their paths. If the two programs escape a path
differently, the file stays in the table, and its rows appear twice without an error.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import deltalake
import pyarrow as pa
import pytest
from pyiceberg.catalog.sql import SqlCatalog
from sql_catalog import serve

import sluice

# Partition values. "a%20b" is the escaped form of "a b", so a path that is decoded once too often names another partition.
KINDS = ["plain", "a b", "a%20b", "100%", "a+b", "12:30", "a/b", "a=b", "größe 東京", None]
SCHEMA = pa.schema([("id", pa.int64()), ("kind", pa.string())])

Row = dict[str, Any]


class Delta:
    """A table that deltalake writes and reads."""

    def __init__(self, directory: Path) -> None:
        self.name = self.input = str(directory)
        self.output = {"out": directory}
        self.catalog = None

    def append(self, rows: pa.Table) -> None:
        deltalake.write_deltalake(self.name, rows, mode="append", partition_by=["kind"])

    def delete(self, condition: str) -> None:
        deltalake.DeltaTable(self.name).delete(condition)

    def read(self) -> pa.Table:
        return deltalake.DeltaTable(self.name).to_pyarrow_table(engine="datafusion")

    def num_files(self) -> int:
        return len(deltalake.DeltaTable(self.name).file_uris())


class Iceberg:
    """A table that pyiceberg writes and reads."""

    def __init__(self, catalog: SqlCatalog, uri: str) -> None:
        self.name = "db.events"
        self.input = f"table:{self.name}"
        self.output = {"out_table": self.name}
        self.catalog = uri
        catalog.create_namespace("db")
        self.table = catalog.create_table(self.name, SCHEMA)
        with self.table.update_spec() as spec:
            spec.add_identity("kind")

    def append(self, rows: pa.Table) -> None:
        self.table.refresh().append(rows)

    def delete(self, condition: str) -> None:
        self.table.refresh().delete(condition)

    def read(self) -> pa.Table:
        return self.table.refresh().scan().to_arrow()

    def num_files(self) -> int:
        return len(list(self.table.refresh().scan().plan_files()))


@pytest.fixture(params=["delta", "iceberg"])
def other(request: pytest.FixtureRequest, out: Path) -> Iterator[Delta | Iceberg]:
    if request.param == "delta":
        yield Delta(out)
        return
    out.mkdir()
    catalog = SqlCatalog("test", uri=f"sqlite:///{out}/catalog.db", warehouse=out.as_uri())
    with serve(catalog) as uri:
        yield Iceberg(catalog, uri)


def by_id(table: pa.Table) -> list[Row]:
    return sorted(table.to_pylist(), key=lambda row: row["id"])


class Model:
    """The rows that a table must have."""

    def __init__(self, table: Delta | Iceberg) -> None:
        self.table = table
        self.rows: list[Row] = []

    def add(self, first: int) -> pa.Table:
        """Adds two rows to each partition, with ids from `first` to `first + 19`, and returns them."""
        rows = [{"id": first + i, "kind": kind} for i, kind in enumerate(KINDS * 2)]
        self.rows += rows
        return pa.Table.from_pylist(rows, SCHEMA)

    def delete(self, start: int, end: int) -> None:
        """Deletes a range of ids with the other implementation."""
        self.table.delete(f"id >= {start} and id < {end}")
        self.rows = [row for row in self.rows if not start <= row["id"] < end]

    def check(self, after: str) -> None:
        assert by_id(self.table.read()) == self.rows, f"the other implementation, after {after}"
        read = sluice.read(self.table.input, catalog=self.table.catalog)
        assert by_id(read) == self.rows, f"Sluice, after {after}"

    def continue_after_sluice(self, first: int) -> None:
        """Lets the other implementation change Sluice's files, which contain the rows that `add(first)` has returned."""
        self.check("the commit of Sluice")
        self.delete(first, first + len(KINDS))
        self.check("a delete of one row in each of Sluice's files")
        self.table.append(self.add(1000))
        self.check("an append")


def test_others_continue_after_a_compaction(other: Delta | Iceberg) -> None:
    model = Model(other)
    for first in (0, 100, 200):
        other.append(model.add(first))
    model.delete(200, 205)
    sluice.compact(other.name, catalog=other.catalog)
    assert other.num_files() == len(KINDS)
    model.continue_after_sluice(100)


def test_others_continue_after_an_append(other: Delta | Iceberg) -> None:
    model = Model(other)
    other.append(model.add(0))
    sluice.write_dataset(model.add(100), mode="append", catalog=other.catalog, **other.output)
    assert other.num_files() == 2 * len(KINDS)
    model.continue_after_sluice(100)
