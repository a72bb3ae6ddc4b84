# sluice:part guards
"""pyiceberg and Sluice share a catalog in SQLite."""

from __future__ import annotations

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import commands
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


APPEND = "repartition a.csv --out-table db.t --mode append"


def test_no_second_table_arises_in_the_directory_of_the_first(catalog, tmp_path, monkeypatch):
    run(APPEND, a="id\n1\n")
    before = sorted(tmp_path.rglob("*"))
    monkeypatch.setenv("PYICEBERG_CATALOG__OTHER__WAREHOUSE", "warehouse")
    for file, names in {"catalog.db": ['"lake"', '"other"'], "missing.db": []}.items():
        monkeypatch.setenv("PYICEBERG_CATALOG__OTHER__URI", f"sqlite:///{file}")
        for options in ["", "--dry-run"]:
            said = commands.run(f"{APPEND} --catalog other {options}", 2)
            assert all(name in said for name in [*names, f"{tmp_path}/{file}", "warehouse/db/t"]), said
    assert sorted(tmp_path.rglob("*")) == before

    catalog.drop_table("db.t")
    run(APPEND, a="id\n2\n")
    catalog.rename_table("db.t", "db.old")
    run(APPEND, a="id\n3\n")
    assert (content(catalog, "db.old"), content(catalog)) == ([(2,)], [(3,)])


def test_the_receipt_says_what_was_created(catalog, tmp_path):
    def created(line):
        table = commands.receipt(line)["table"]
        return table.get("created_in"), table.get("created_catalog")

    assert f"the table in {tmp_path}/warehouse/db/t" in run(APPEND, a="id\n1\n")
    assert created(f"{APPEND} --catalog lake") == (None, None)
    assert created("repartition a.csv --out-table db.u --catalog lake") == (f"{tmp_path}/warehouse/db/u", None)
    assert created(f"{APPEND} --catalog sqlite:///new/c.db") == (f"{tmp_path}/new/db/t", f"default in {tmp_path}/new/c.db")
    assert created("repartition a.csv --out d --format delta") == (f"{tmp_path}/d", None)


@pytest.mark.parametrize("warehouse", ["file://./lake", "file://lake", "lake"])
def test_a_relative_warehouse(catalog, tmp_path, monkeypatch, warehouse):
    monkeypatch.setenv("PYICEBERG_CATALOG__LAKE__WAREHOUSE", warehouse)
    catalog.properties["warehouse"] = warehouse
    catalog.create_table("db.t", rows([0]).schema).append(rows([1, 2]))
    run(APPEND, a="id,state\n3,old\n")
    run("delete db.t --where id=1")
    orphan = Path("lake/db/t/data/00000-0-0b5e7c1e-58d8-4d0c-9a35-0f6d3b1c2a47.parquet")
    orphan.write_text("left behind")
    for path in Path("lake").rglob("*"):
        os.utime(path, (1e9, 1e9))
    run("compact db.t --expire-snapshots 0s --remove-orphans 3d")
    assert len(list(orphan.parent.glob("*.parquet"))) == 1
    run("repartition table:db.t --out-table db.new")
    assert content(catalog) == content(catalog, "db.new") == [(2, "old"), (3, "old")]
    monkeypatch.chdir("lake")
    assert "The path is relative" in commands.run("compact table:db.t --catalog lake", 2)


@pytest.mark.parametrize(
    "uri",
    [
        "postgresql://127.0.0.1/db?password=hunter2",
        "postgresql://me:a/b hunter2@127.0.0.1/db",
        "http://127.0.0.1/?any=hunter2",
        "host=127.0.0.1 password=hunter2",
    ],
)
def test_a_refused_catalog_leaves_no_password(catalog, uri):
    Path("a.csv").write_text("id\n1\n")
    said = commands.run(f"{APPEND} --catalog '{uri}' --history history --receipt receipt.json --output json", 2)
    assert "hunter2" not in said
    assert list(Path("history").rglob("*.json*"))
    assert not [path for path in Path().rglob("*") if path.is_file() and b"hunter2" in path.read_bytes()]
