# sluice:part gate
"""pyiceberg and Sluice share a catalog in SQLite."""

from __future__ import annotations

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
import pytest
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.exceptions import CommitFailedException

import sluice


def rows(ids, state="old"):
    return pa.table({"id": pa.array(ids, pa.int64()), "state": [state] * len(ids)})


@pytest.fixture
def catalog(tmp_path, monkeypatch):
    properties = {"uri": f"sqlite:///{tmp_path}/catalog.db", "warehouse": f"file://{tmp_path}/warehouse"}
    for key, value in properties.items():
        monkeypatch.setenv(f"PYICEBERG_CATALOG__LAKE__{key.upper()}", value)
    monkeypatch.chdir(tmp_path)
    catalog = SqlCatalog("lake", **properties)
    catalog.create_namespace("db")
    yield catalog
    catalog.close()


def run(line, **files):
    for name, text in files.items():
        with open(f"{name}.csv", "w") as file:
            file.write(text)
    done = subprocess.run([os.environ["SLUICE_BINARY"], *line.split(), "--catalog", "lake"], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def content(catalog, name="db.t"):
    return sorted(tuple(row.values()) for row in catalog.load_table(name).scan().to_arrow().to_pylist())


@pytest.mark.parametrize("version", [1, 2])
def test_the_two_take_turns(catalog, version):
    table = catalog.create_table("db.t", rows([0]).schema, properties={"format-version": version, "owner": "sales"})
    for i in range(3):
        table.append(rows([i]))
    run("repartition a.csv --out-table db.t --mode append", a="id,state\n3,old\n4,old\n")
    catalog.load_table("db.t").delete("id = 3")
    run("repartition b.csv --out-table db.t --mode upsert --unique-by id --merge-schema", b="id,state,n\n1,new,7\n")
    run("delete db.t --where id=0")
    run("compact db.t --expire-snapshots 0s")
    assert content(catalog) == [(1, "new", 7), (2, "old", None), (4, "old", None)]
    table = catalog.load_table("db.t")
    assert (len(table.snapshots()), len(table.history()), len(table.scan().plan_files())) == (1, 1, 1)
    assert (table.format_version, table.properties["owner"]) == (version, "sales")
    table.append(rows([5]))
    assert sorted(sluice.read(table.metadata_location)["id"].to_pylist()) == [1, 2, 4, 5]
    run("repartition c.csv --out-table db.t --mode overwrite", c="id,state,n\n9,last,1\n")
    assert content(catalog) == [(9, "last", 1)]


def test_pyiceberg_continues_a_new_table(catalog, tmp_path):
    run("repartition a.csv --out-table new.t --partition-by state --sort-within id", a="id,state\n1,a\n2,b\n")
    table = catalog.load_table("new.t")
    assert (table.location(), table.metadata.last_partition_id) == (f"file://{tmp_path}/warehouse/new/t", 1000)
    assert catalog.list_tables("new") == [("new", "t")]
    with table.update_schema() as update:
        update.rename_column("id", "number")
    table.delete("state = 'a'")
    assert content(catalog, "new.t") == [(2, "b")]
    assert "table:new.t" in run("keep table:* --dry-run")


def test_simultaneous_appends_lose_no_row(catalog):
    catalog.create_table("db.t", rows([0]).schema)

    def by_pyiceberg(ids):
        while ids:
            try:
                catalog.load_table("db.t").append(rows(ids[-1:]))
                ids.pop()
            except CommitFailedException:
                pass

    def by_sluice(ids):
        for i in ids:
            run(f"repartition f{i}.csv --out-table db.t --mode append", **{f"f{i}": f"id,state\n{i},old\n"})

    with ThreadPoolExecutor() as pool:
        writers = [
            pool.submit(write, list(range(first, 18, 3))) for first, write in enumerate([by_pyiceberg, by_sluice, by_sluice])
        ]
        for writer in writers:
            writer.result()
    assert content(catalog) == [(i, "old") for i in range(18)]
