# sluice:part gate
"""--remove-orphans on tables that pyiceberg and deltalake have written."""

from __future__ import annotations

import json
import os
import re
import shutil
import time
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from commands import receipt, run
from deltalake import DeltaTable, write_deltalake
from pyiceberg.catalog.sql import SqlCatalog

ROWS = pa.table({"id": [1, 2, 3, 4], "_p": ["a b", "50%/x", "é+", "a=b:c"]})
NO_RETENTION = {"delta.deletedFileRetentionDuration": "interval 0 seconds"}


@pytest.fixture(autouse=True)
def catalog(tmp_path, monkeypatch):
    properties = {"uri": f"sqlite:///{tmp_path}/catalog.db", "warehouse": f"file://{tmp_path}"}
    for key, value in properties.items():
        monkeypatch.setenv(f"PYICEBERG_CATALOG__LAKE__{key.upper()}", value)
    monkeypatch.chdir(tmp_path)
    catalog = SqlCatalog("lake", **properties)
    catalog.create_namespace("db")
    yield catalog
    catalog.close()


def files():
    return {str(path.relative_to("db/t")) for path in Path("db/t").rglob("*") if path.is_file()}


def plant(*names):
    for name in names:
        Path("db/t", name).parent.mkdir(parents=True, exist_ok=True)
        pq.write_table(ROWS, Path("db/t", name))


def aged():
    for name in files():
        os.utime(Path("db/t", name), (time.time() - 10 * 86400,) * 2)
    return files()


def iceberg(catalog, **properties):
    table = catalog.create_table("db.t", ROWS.schema, properties=properties)
    table.append(ROWS)
    return table


def test_what_the_expiry_of_pyiceberg_leaves(catalog):
    table = iceberg(catalog, **{"write.metadata.previous-versions-max": "2"})
    tagged = table.current_snapshot().snapshot_id
    table.manage_snapshots().create_tag(tagged, "audit").commit()
    for _ in range(3):
        table.overwrite(ROWS)
    table.maintenance.expire_snapshots().by_ids([s.snapshot_id for s in table.snapshots()[1:-1]]).commit()
    others = {"README.md", "_temporary/0.parquet", "data/.hidden.parquet"}
    plant(*others)
    before = aged()
    plant("data/young.parquet")

    [report] = receipt("keep table:db.t --catalog lake --remove-orphans 3d --dry-run")["tables"]
    said = run("compact db.t --catalog lake --remove-orphans 3d --dry-run")
    run("keep table:db.t --catalog lake")
    assert report["state"] == "due"
    assert before < files()
    done = receipt("compact db.t --catalog lake --remove-orphans 3d")["table"]
    assert done["orphan_files"] == len(before - files()) == report["work"]["orphan_files"]
    assert f"{done['orphan_files']} orphan files" in said
    assert "nothing to do" not in said
    assert sum(name.endswith(".parquet") for name in before - files()) == 2
    assert sum(name.endswith(".metadata.json") for name in files()) == 3
    assert others | {"data/young.parquet"} <= files()
    table = catalog.load_table("db.t")
    assert table.scan().to_arrow().num_rows == table.scan(snapshot_id=tagged).to_arrow().num_rows == 4


@pytest.mark.parametrize(("properties", "age", "gone"), [({}, "1d", 1), (NO_RETENTION, "1d", 1), (NO_RETENTION, "0s", 5)])
def test_tombstones_protect_their_files(properties, age, gone):
    write_deltalake("db/t", ROWS, partition_by="_p", configuration=properties)
    write_deltalake("db/t", ROWS, mode="overwrite")
    DeltaTable("db/t").create_checkpoint()
    plant("_p=failed/0.parquet")
    before = aged()
    Path("link").symlink_to("db/t")
    assert "nothing to do" not in run(f"compact link --remove-orphans {age}")
    assert len(before - files()) == gone
    assert DeltaTable("db/t").to_pyarrow_table(engine="datafusion").cast(ROWS.schema).sort_by("id") == ROWS


def test_jobs_and_targets_of_links_are_spared():
    for _ in range(2):
        write_deltalake("db/t", ROWS, mode="append")
    listed = next(Path("db/t").glob("*.parquet"))
    listed.rename("db/t/target.parquet")
    listed.symlink_to("target.parquet")
    plant("part-of-a-job.parquet", "failed.parquet", ".failed.parquet.crc")
    Path("db/t/_sluice").mkdir()
    Path("db/t/_sluice/table-j_1_plan").write_text(json.dumps({"job": "j", "change": {"id": "of-a-job"}}))
    before = aged()
    assert receipt("compact db/t --remove-orphans 1d")["files_out"] == 1
    assert before - files() == {"failed.parquet", ".failed.parquet.crc"}


def test_a_round_spares_what_another_table_lists(catalog):
    iceberg(catalog)
    plant("data/lent.parquet", "data/failed.parquet")
    catalog.create_table("db.other", ROWS.schema).add_files([str(Path("db/t/data/lent.parquet").resolve())])
    before = aged()
    assert "removed 1 orphan file" in run("keep table:db.* --catalog lake --remove-orphans 1d --exclude db.other")
    assert before - files() == {"data/failed.parquet"}


def with_property(key, value):
    return lambda catalog: catalog.load_table("db.t").transaction().set_properties({key: value}).commit_transaction()


def renamed_without_metadata(catalog):
    catalog.rename_table("db.t", "db.old")
    for path in Path("db/t/metadata").glob("*.json"):
        path.rename(path.name)
    iceberg(catalog)


def dropped(catalog):
    catalog.drop_table("db.t")
    iceberg(catalog)


def registered(name, database, commits):
    def change(catalog):
        other = SqlCatalog(name, uri=f"sqlite:///{database}")
        other.create_namespace_if_not_exists("db")
        copy = other.register_table("db.copy", catalog.load_table("db.t").metadata_location)
        for _ in range(commits):
            copy.append(ROWS)
        other.close()

    return change


def test_a_failed_commit_is_no_other_table(catalog):
    iceberg(catalog)
    catalog.create_table("db.t2", ROWS.schema)
    needed = files()
    registered("lake", "catalog.db", commits=1)(catalog)
    catalog.drop_table("db.copy")
    aged()
    run("compact db.t --catalog lake --remove-orphans 1d")
    assert files() == needed


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (with_property("gc.enabled", "false"), "gc.enabled"),
        (with_property("write.data.path", "/elsewhere"), "outside"),
        (lambda _: write_deltalake("db/t/data/inner", ROWS), "another table"),
        (lambda c: c.create_table("db.twin", ROWS.schema, c.load_table("db.t").location()), "another table"),
        (renamed_without_metadata, "another table, db.old,"),
        (dropped, "Only if no catalog has that table"),
        (registered("lake", "catalog.db", commits=1), "another table, db.copy,"),
        (registered("test", "catalog.db", commits=0), "another table, test.db.copy,"),
        (registered("lake", "elsewhere.db", commits=2), "registered elsewhere"),
        (lambda _: min(Path("db/t/data").iterdir()).rename("db/t/data/renamed.parquet"), "is missing"),
        (lambda _: plant("export/0.parquet"), "another dataset"),
        (lambda _: plant("data/export/0.parquet", "data/export/_SUCCESS"), "another dataset"),
    ],
)
def test_refusals(catalog, change, said):
    iceberg(catalog)
    plant("data/failed.parquet")
    change(catalog)
    before = aged()
    for verb in ["compact db.t", "compact db.t --dry-run", "keep table:db.t"]:
        assert said in run(f"{verb} --catalog lake --remove-orphans 1d", code=2)
    assert files() == before


def test_the_advice_for_a_renamed_table_keeps_both_tables(catalog):
    iceberg(catalog)
    catalog.rename_table("db.t", "db.old")
    old = files()
    iceberg(catalog)
    before = aged()
    removal = "compact db.t --catalog lake --remove-orphans 1d"
    advice = run(removal, code=2).split("`")[1].removeprefix("sluice ")
    run(advice.replace("OLD", "db.old").replace("NEW", "db.moved").replace("CATALOG", "lake"))
    catalog.drop_table("db.old")
    uuid = re.search("delete the metadata files with the table-uuid (.*?);", run(removal, code=2))[1]
    for path in Path("db/t/metadata").glob("*.json"):
        if uuid in path.read_text():
            path.unlink()
    run(removal)
    assert files() == before - old
    for name in ["db.t", "db.moved"]:
        assert catalog.load_table(name).scan().to_arrow().to_pylist() == ROWS.to_pylist()


@pytest.mark.parametrize("verb", ["compact ", "keep --compact-after 0s table:"])
@pytest.mark.parametrize(("ours", "theirs"), [("db.t", "db.copy"), ("db.copy", "db.t")])
def test_an_expiry_spares_a_registered_copy(catalog, verb, ours, theirs):
    iceberg(catalog)
    registered("lake", "catalog.db", commits=0)(catalog)
    catalog.load_table(ours).overwrite(ROWS.slice(1))
    expiry = f"{verb}{ours} --catalog lake --expire-snapshots 1ms"
    said = run(expiry)
    assert catalog.load_table(theirs).scan().to_arrow().to_pylist() == ROWS.to_pylist()
    assert f"another table, {theirs}, is registered" in said
    catalog.drop_table(theirs)
    run(expiry)
    assert len(catalog.load_table(ours).snapshots()) == 1


def test_a_renamed_table_prevents_no_expiry(catalog):
    iceberg(catalog)
    catalog.rename_table("db.t", "db.old")
    old = files()
    iceberg(catalog).overwrite(ROWS)
    run("compact db.t --catalog lake --expire-snapshots 0s")
    assert len(catalog.load_table("db.t").snapshots()) == 1
    assert old <= files()


def test_a_short_age_and_lost_metadata(catalog):
    table = iceberg(catalog)
    [manifest] = Path("db/t/metadata").glob("*-m0.avro")
    table.overwrite(ROWS)
    assert "less than a day" in run("compact db.t --catalog lake --remove-orphans 6m", code=2)
    shutil.move(manifest, "lost")
    before = aged()
    assert manifest.name in run("compact db.t --catalog lake --remove-orphans 1d", code=2)
    assert files() == before
