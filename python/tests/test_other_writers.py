# sluice:part guards
"""deltalake and pyiceberg write a table before Sluice, and read, delete and append after it.

The delete matters most. It removes files that Sluice has added, by their paths. If the two programs escape a path
differently, the file stays in the table, and its rows appear twice without an error.
"""

from __future__ import annotations

import json
import re
import string
from collections.abc import Iterator
from datetime import datetime, timezone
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


def test_filters_of_deltalake_find_the_rows_of_a_compaction(out: Path) -> None:
    """Its default reader skips a file that has no bounds for the column."""
    times = [datetime(2020, 1, 1, tzinfo=timezone.utc), datetime(9999, 12, 31, 23, 59, 59, 999999, timezone.utc)]
    rows = pa.table({"ok": [True, False], "valid_to": times})
    for i in range(2):
        deltalake.write_deltalake(out, rows.slice(i, 1), mode="append")
    sluice.compact(out)
    for row in rows.to_pylist():
        for column, value in row.items():
            assert deltalake.DeltaTable(out).to_pyarrow_table(filters=[(column, "=", value)]).to_pylist() == [row]


def test_others_continue_after_a_round_of_keep(other: Delta | Iceberg) -> None:
    model = Model(other)
    for first in (0, 100):
        other.append(model.add(first))
    for dry_run, state, files in (True, "due", 2 * len(KINDS)), (False, "done", len(KINDS)):
        report = sluice.keep(other.input, catalog=other.catalog, compact_after="1ms", dry_run=dry_run)
        assert [(table["state"], table["work"]["files_saved"]) for table in report["tables"]] == [(state, len(KINDS))]
        assert other.num_files() == files
    model.continue_after_sluice(100)


def test_others_continue_after_an_append(other: Delta | Iceberg) -> None:
    model = Model(other)
    other.append(model.add(0))
    sluice.write_dataset(model.add(100), mode="append", catalog=other.catalog, **other.output)
    assert other.num_files() == 2 * len(KINDS)
    model.continue_after_sluice(100)


def commits(table: Path) -> list[Path]:
    return sorted(table.glob("_delta_log/*.json"))


def actions(commit: Path, kind: str) -> list[Row]:
    return [action[kind] for action in map(json.loads, commit.read_text().splitlines()) if kind in action]


def test_new_paths_of_delta_need_no_escape(out: Path) -> None:
    """Programs escape different characters, so only a path without any escape is repeated by all of them."""
    kinds = [f"{c}a{c}" for c in string.punctuation + " \u00fc\u00df\u6771"] + [string.ascii_letters + string.digits]
    rows = [{"id": i, "kind": kind} for i, kind in enumerate(kinds * 4)]
    other, n = Delta(out), len(kinds)
    first, second = (pa.Table.from_pylist(part, SCHEMA) for part in (rows[: 2 * n], rows[2 * n :]))
    sluice.write_dataset(first, out, format="delta", partition_by=["kind"], file_name="\u00fc:{task} {uuid}~{file}")
    other.delete(f"id < {n}")
    assert by_id(other.read()) == rows[n : 2 * n]
    sluice.write_dataset(second, out, mode="append")
    sluice.compact(other.name)
    for version in (0, 2, 3):
        adds = actions(commits(out)[version], "add")
        assert sorted(add["partitionValues"]["kind"] for add in adds) == sorted(kinds)
        assert [add["path"] for add in adds if not re.fullmatch(r"[\w./=-]+", add["path"], re.ASCII)] == []
    other.delete(f"id < {3 * n}")
    assert by_id(other.read()) == by_id(sluice.read(other.input)) == rows[3 * n :]


def test_a_compaction_rewrites_a_file_with_an_escaped_tilde(out: Path) -> None:
    other = Delta(out)
    other.append(pa.Table.from_pylist([{"id": i, "kind": "a~b"} for i in (1, 2)], SCHEMA))
    [commit] = commits(out)
    [add] = actions(commit, "add")
    (out / add["path"].replace("%25", "%")).parent.rename(out / "kind=a~b")
    commit.write_text(commit.read_text().replace(add["path"], "kind=a%7Eb/" + Path(add["path"]).name))  # as 0.4.0 did
    sluice.compact(other.name)
    other.delete("id = 1")
    assert by_id(other.read()) == [{"id": 2, "kind": "a~b"}]


def test_csv_appends_leave_the_metadata_of_delta_alone(out: Path, tmp_path: Path) -> None:
    """The forms also survive a checkpoint for which all `txn` actions of the present are too old."""

    def append(text: str, **options: Any) -> None:
        (tmp_path / "in.csv").write_text(text)
        sluice.repartition(tmp_path / "in.csv", out, mode="append", **options)

    def row(n: int) -> pa.Table:
        return pa.table({"id": [n], "amount": [0.5]})

    deltalake.write_deltalake(out, row(1), configuration={"delta.setTransactionRetentionDuration": "interval 0 seconds"})
    running = deltalake.DeltaTable(out)
    append("id;amount\n2;1.500\n", decimal=",")
    deltalake.write_deltalake(running, row(3), mode="append")
    deltalake.DeltaTable(out).create_checkpoint()
    for commit in commits(out)[:-1]:
        commit.unlink()
    append("id;amount\n4;2.250\n")
    assert [r["amount"] for r in by_id(sluice.read(out))] == [0.5, 1500, 0.5, 2250]


def test_a_symlink_manifest_is_left_to_the_user(tmp_path: Path) -> None:
    out, rows = tmp_path / "events", pa.table({"id": [1]})
    deltalake.write_deltalake(out, rows)
    enabled = {"delta.compatibility.symlinkFormatManifest.enabled": "true"}
    deltalake.DeltaTable(out).alter.set_table_properties(enabled, raise_if_not_exists=False)
    with pytest.raises(sluice.SluiceError, match="manifest"):
        sluice.write_dataset(rows, out, mode="append")
    receipt = sluice.write_dataset(rows, out, mode="append", will_regenerate_manifest=True)
    assert any("GENERATE symlink_format_manifest" in note for note in receipt.notes)
    deltalake.DeltaTable(out).generate()
    assert len((out / "_symlink_format_manifest" / "manifest").read_text().splitlines()) == 2
