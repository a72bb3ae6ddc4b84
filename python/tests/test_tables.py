# sluice:part python
"""Iceberg and Delta tables as inputs and outputs."""

from __future__ import annotations

import datetime as dt
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest
from catalog import serve

import sluice


@dataclass
class Table:
    """The arguments that name a table."""

    name: str  # for compact and gc
    input: str
    output: dict[str, Any]
    catalog: str | None = None

    def write(self, data: object, **options: Any) -> sluice.Receipt:
        return sluice.write_dataset(data, catalog=self.catalog, **self.output, **options)

    def read(self, **options: Any) -> pa.Table:
        return sluice.read(self.input, catalog=self.catalog, **options).sort_by("id")

    def ids(self, **options: Any) -> list[int]:
        return self.read(**options)["id"].to_pylist()


@pytest.fixture(params=["iceberg", "delta"])
def table(request: pytest.FixtureRequest, out: Path) -> Iterator[Table]:
    if request.param == "delta":
        yield Table(str(out), str(out), {"out": out, "format": "delta"})
        return
    with serve(out) as uri:
        yield Table("db.events", "table:db.events", {"out_table": "db.events"}, uri)


def events(*ids: int) -> pa.Table:
    return pa.table({"id": ids, "kind": [("a", "b/c")[i % 2] for i in ids]})


def test_rows_are_written_compacted_and_read(table: Table) -> None:
    first = table.write(events(1, 2), partition_by=["kind"])["table"]["snapshot_after"]
    assert table.write(events(3, 4), mode="append").partitions == 2
    compacted = sluice.compact(table.name, catalog=table.catalog)
    assert (compacted["files_in"], compacted.files) == (4, 2)
    assert table.read() == events(1, 2, 3, 4)
    assert table.ids(where="kind = 'b/c'", columns=["id"]) == [1, 3]
    assert table.ids(as_of=int(first)) == [1, 2]
    assert table.ids(as_of=dt.datetime(2999, 1, 1, 0, 0, 0, 5, dt.timezone.utc)) == [1, 2, 3, 4]
    assert sluice.verify(table.input, table.input, catalog=table.catalog, as_of=compacted["table"]["snapshot_before"])
    assert not sluice.verify(table.input, table.input, catalog=table.catalog, as_of=first)
    assert sluice.gc(table.name, catalog=table.catalog) == []


def test_modes_use_the_partitions_of_the_table(table: Table) -> None:
    table.write(events(1, 2), partition_by=["kind"])
    with pytest.raises(sluice.ConflictError, match="not empty"):
        table.write(events(3))
    table.write(events(4), mode="overwrite_partitions")
    assert table.ids() == [1, 4]
    table.write(events(5), mode="overwrite")
    assert table.ids() == [5]


def test_an_append_writes_the_index_that_the_table_has(table: Table) -> None:
    table.write(pd.DataFrame({"id": [1]}, index=[7]), index=True)
    table.write(pd.DataFrame({"id": [2]}, index=[8]), mode="append")
    assert table.read()["__index_level_0__"].to_pylist() == [7, 8]


@pytest.mark.usefixtures("duckdb_program")
def test_jobs_and_queries_read_and_write_tables(table: Table, tmp_path: Path) -> None:
    files = tmp_path / "files"
    sluice.write_dataset(events(1, 2), files)
    assert sluice.plan(files, catalog=table.catalog, **table.output)["rows_in"]["value"] == 2
    first = sluice.repartition(files, catalog=table.catalog, **table.output)["table"]["snapshot_after"]
    more = sluice.query(
        "select id + 10 as id, kind from t", {"t": files}, mode="append", catalog=table.catalog, **table.output
    )
    assert more.rows == 2
    answer = sluice.query("select id from t order by id", {"t": table.input}, catalog=table.catalog)
    assert answer["id"].to_pylist() == [1, 2, 11, 12]
    sluice.repartition(table.input, tmp_path / "copy", catalog=table.catalog, as_of=first, n=1)
    assert sluice.verify(files, tmp_path / "copy")


def test_a_delta_table_is_recognized_and_gets_new_columns(out: Path) -> None:
    sluice.write_dataset(events(1, 2), out, format="delta", partition_by=["kind"])
    wider = events(3, 4).append_column("note", [["x", None]])
    with pytest.raises(sluice.SluiceError, match="merge_schema"):
        sluice.write_dataset(wider, out, mode="append")
    assert sluice.write_dataset(wider, out, mode="append", merge_schema=True).files == 2
    assert sluice.read(out).sort_by("id")["note"].to_pylist() == [None, None, "x", None]


def test_an_output_and_its_catalog_are_required() -> None:
    with pytest.raises(TypeError, match="give out, or out_table and catalog"):
        sluice.write_dataset(events(1))
    with pytest.raises(sluice.InvalidJobError, match="catalog"):
        sluice.write_dataset(events(1), out_table="db.events")
