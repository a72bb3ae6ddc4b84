# sluice:part guards
"""--remove-orphans and --expire-snapshots on tables that pyiceberg and deltalake have written."""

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
from deltalake import DeltaTable, convert_to_deltalake, write_deltalake
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.table import StaticTable

import sluice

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
        return copy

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
        (renamed_without_metadata, "another table, db.old,"),
        (registered("lake", "catalog.db", commits=1), "another table, db.copy,"),
        (registered("test", "catalog.db", commits=0), "another table, test.db.copy,"),
        (lambda _: min(Path("db/t/data").iterdir()).rename("db/t/data/renamed.parquet"), "is missing"),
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
    assert "another table, db.old," in run(removal)
    run("repartition table:db.old --out table:db.moved --catalog lake")
    catalog.drop_table("db.old")
    uuid = re.search("delete the metadata files with the table-uuid (.*?);", run(removal))[1]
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
    advice = said.split("`")[1].removeprefix("sluice ")
    assert "cannot tell which of the two is the original" in said
    run(advice.replace("COPY", theirs).replace("NEW", "db.moved").replace("CATALOG", "lake"))
    catalog.drop_table(theirs)
    run(expiry)
    assert len(catalog.load_table(ours).snapshots()) == 1
    assert len(catalog.load_table("db.moved").scan().to_arrow()) == len(ROWS)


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
    assert "less than a day" in run("compact db.t --catalog lake --remove-orphans 6h", code=2)
    assert "180d for months" in run("compact db.t --catalog lake --remove-orphans 6m", code=2)
    shutil.move(manifest, "lost")
    before = aged()
    assert manifest.name in run("compact db.t --catalog lake --remove-orphans 1d", code=2)
    assert files() == before


UPKEEP = "--catalog lake --expire-snapshots 0s --remove-orphans 1d"
SHORT_LOG = {"write.metadata.previous-versions-max": "2"}
DELETES_METADATA = {**SHORT_LOG, "write.metadata.delete-after-commit.enabled": "true"}


def history(location):
    table = StaticTable.from_metadata(str(location))
    return [len(table.scan(snapshot_id=s.snapshot_id).to_arrow()) for s in table.snapshots()]


def with_metadata(text):
    return lambda _: Path("db/t/metadata/00000-other.metadata.json").write_text(text)


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (lambda c: c.create_table("db.twin", ROWS.schema, c.load_table("db.t").location()), "another table, db.twin,"),
        (dropped, "Only if no catalog has that table"),
        (registered("lake", "elsewhere.db", commits=2), "registered elsewhere"),
        (with_metadata('{"view-uuid": "v"}'), "the view"),
        (with_metadata('{"table-uu'), "does not understand"),
        (lambda _: write_deltalake("db/t", ROWS), "Delta log"),
        (lambda _: plant("export/0.parquet"), "another dataset"),
        (lambda _: plant("data/backup-20261201/0.parquet"), "another dataset"),
        (lambda _: plant("data/run=1/0.parquet", "data/run=1/_SUCCESS"), "another dataset"),
    ],
)
def test_what_belongs_to_others_stays_and_the_rest_goes(catalog, change, said):
    iceberg(catalog)
    change(catalog)
    for verb in ["compact db.t", "keep table:db.t"]:
        plant("data/failed.parquet")
        before = aged()
        for dry in ["--dry-run", ""]:
            assert said in run(f"{verb} {UPKEEP} {dry}")
        assert before - files() == {"data/failed.parquet"}


@pytest.mark.parametrize("properties", [{}, SHORT_LOG, DELETES_METADATA])
def test_an_idle_copy_stays_readable_for_many_rounds(catalog, properties):
    iceberg(catalog, **properties)
    copy = registered("lake", "elsewhere.db", commits=2)(catalog)
    for _ in range(4):
        for _ in range(3):
            catalog.load_table("db.t").overwrite(ROWS)
        aged()
        run(f"compact db.t {UPKEEP}")
        assert history(copy.metadata_location) == [4, 8, 12]
        assert len(list(Path("db/t/data").iterdir())) == 4
    while named := re.search(r"has committed\s+(\S+)", run(f"compact db.t {UPKEEP}")):
        Path(named[1]).unlink()
    assert len(list(Path("db/t/data").iterdir())) == 1


def test_earlier_versions_and_failed_commits_prevent_no_expiry(catalog):
    table = iceberg(catalog, **SHORT_LOG)
    registered("lake", "elsewhere.db", commits=1)(catalog)
    for number in range(8):
        if number == 4:  # leaves a gap between the first versions and the log
            table.transaction().set_properties(DELETES_METADATA).commit_transaction()
        table.overwrite(ROWS)
    assert "leaves" not in run("compact db.t --catalog lake --expire-snapshots 0s")
    assert len(list(Path("db/t/data").iterdir())) == 2


def test_the_hinted_version_outlasts_commits_and_expiries(catalog):
    table = iceberg(catalog, **DELETES_METADATA)
    Path("db/t/metadata/version-hint.text").write_text(Path(table.metadata_location).name)
    pq.write_table(ROWS, "new.parquet")
    for _ in range(3):
        run("repartition new.parquet --out table:db.t --catalog lake --mode overwrite")
    aged()
    assert "version-hint.text" in run(f"compact db.t {UPKEEP}")
    assert history(Path("db/t").resolve()) == [4]
    assert len(list(Path("db/t/data").iterdir())) == 2


def test_two_formats_share_a_file(catalog):
    plant("shared.parquet")
    convert_to_deltalake("db/t", configuration=NO_RETENTION)
    table = catalog.create_table("db.t", ROWS.schema)
    table.add_files([str(Path("db/t/shared.parquet").resolve())])
    for _ in range(2):
        table.overwrite(ROWS)
    before = aged()
    assert "also an Iceberg table" in run("compact db/t --expire-snapshots 0s", code=2)
    assert "the expiry leaves 1 file" in run(f"compact db.t {UPKEEP}")
    assert sum(name.endswith(".parquet") for name in before - files()) == 1
    assert "shared.parquet" in files()


@pytest.mark.parametrize(
    "change",
    [
        lambda _: plant(".hoodie/hoodie.properties"),
        lambda _: plant("_delta_log/00000000000000000000.json"),
        with_metadata('{"format-version": 9, "table-uuid": "u", "snapshots": [{}]}'),
    ],
)
def test_a_table_that_is_not_understood_protects_all(catalog, change):
    iceberg(catalog).overwrite(ROWS)
    change(catalog)
    before = aged()
    assert "no file is removed" in run("compact db.t --catalog lake --expire-snapshots 0s")
    run(f"compact db.t {UPKEEP}", code=2)
    with pytest.warns(Warning, match="cannot tell which files"):
        preview = sluice.compact("db.t", catalog="lake", expire_snapshots="0s", dry_run=True)
    assert dict(preview["table"]) == {"location": str(Path("db/t").resolve())}
    assert files() == before


@pytest.mark.parametrize("verb", ["compact", "keep"])
def test_orphans_leave_the_history_of_the_expiry_and_backups(verb):
    for _ in range(2):
        write_deltalake("db/t", ROWS, partition_by="_p", mode="overwrite", configuration=NO_RETENTION)
    failed = {"failed.parquet", "p-a-b-12ab34cd/0.parquet"}
    plant(*failed, "backup-20261201/0.parquet", "prod-20261201/0.parquet", "_p=x/old/0.parquet")
    before = aged()
    run(f"{verb} db/t --expire-snapshots 21d --remove-orphans 0s")
    assert before - files() == failed


def test_dry_runs_and_receipts_show_the_location_and_the_files(catalog):
    iceberg(catalog).overwrite(ROWS)
    plant("data/failed.parquet")
    before, location = aged(), str(Path("db/t").resolve())
    for line in [f"compact db.t {UPKEEP}", f"keep table:db.t {UPKEEP}", "delete db.t --catalog lake --where id=1"]:
        assert f"is in {location}\n" in run(line + " --dry-run")
    [partition] = receipt(f"compact db.t {UPKEEP} --dry-run")
    [report] = receipt(f"keep table:db.t {UPKEEP} --dry-run")["tables"]
    assert location in run(f"compact db.t {UPKEEP}")
    for shown in [partition["table"], report]:
        assert shown["location"] == location
        assert {*shown["expired_paths"], *shown["orphan_paths"]} == {f"{location}/{name}" for name in before - files()}
    assert receipt("delete db.t --catalog lake --where id=1")["table"]["location"] == location
