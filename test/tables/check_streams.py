"""Compacts an Iceberg table again and again while one writer commits every second and another deletes rows.

    check_streams.py BINARY COMMITS [CATALOG]

Without CATALOG the table is in the kit's catalog: Iceberg's Java writers upsert, Spark deletes by position, and Spark reads.
CATALOG is a name in pyiceberg's configuration: pyiceberg appends, deletes by rewriting files, and reads.

The second writer begins after half of the time. Before, every compaction must succeed; afterwards one may give up with
exit code 4. In the end the table must have exactly the rows of the commits, and no file that no snapshot names.
"""

import collections
import itertools
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyarrow as pa
from pyarrow import fs
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException, ValidationException
from pyiceberg.expressions import EqualTo

NAME = "streams"
TABLE = f"kit.{NAME}"
COMMITS = int(sys.argv[2])
CONFLICT = 4
# The ids that the second writer deletes. The first one adds them once, and never changes them.
DELETED = range(1000, 1000 + COMMITS)

Rows = dict[int, str]


class JavaWriters:
    """A table with upserts and position deletes."""

    def __init__(self) -> None:
        import kit

        self.kit, self.option = kit, kit.CATALOG
        self.catalog = load_catalog("kit", uri=kit.CATALOG)
        kit.drop(NAME)
        shutil.rmtree(kit.LAKE / NAME, ignore_errors=True)
        kit.run(
            f"CREATE TABLE ice.{TABLE} (id bigint NOT NULL, state string) USING iceberg PARTITIONED BY (bucket(2, id)) "
            f"LOCATION '{(kit.LAKE / NAME).as_uri()}' "
            "TBLPROPERTIES ('write.delete.mode' = 'merge-on-read', 'write.delete.isolation-level' = 'snapshot')"
        )

    def ids(self, commit: int) -> list[int]:
        return [commit % 7, 7 + commit % 5, 2000 + commit]

    def write(self, rows: Rows) -> None:
        self.kit.change(NAME, keys=["id"], upserts=[{"id": i, "state": state} for i, state in rows.items()])

    def delete(self, row: int) -> bool:
        try:
            self.kit.run(f"DELETE FROM ice.{TABLE} WHERE id = {row}")
        except self.kit.Py4JJavaError as error:
            if not any(word in self.kit.reason(error) for word in ("ValidationException", "CommitFailedException")):
                raise
            return False
        return True

    def read(self) -> list[dict[str, object]]:
        return self.kit.sql(f"SELECT * FROM ice.{TABLE}")

    def files(self, location: str) -> set[str]:
        return {str(path) for path in Path(without_scheme(location)).rglob("*") if path.is_file()}


class PythonWriters:
    """A table in S3 with appends, and deletes that rewrite files."""

    SCHEMA = pa.schema([("id", pa.int64()), ("state", pa.string())])

    def __init__(self, catalog: str) -> None:
        self.option, self.catalog = catalog, load_catalog(catalog)
        self.store = fs.S3FileSystem(endpoint_override=os.environ["AWS_ENDPOINT_URL"], region=os.environ["AWS_REGION"])
        self.catalog.create_namespace_if_not_exists("kit")
        if self.catalog.table_exists(TABLE):
            self.catalog.drop_table(TABLE)
        self.earlier: set[str] = set()
        self.earlier = self.files(self.catalog.create_table(TABLE, self.SCHEMA).location())

    def ids(self, commit: int) -> list[int]:
        return [2000 + 3 * commit + i for i in range(3)]

    def write(self, rows: Rows) -> None:
        batch = pa.table({"id": list(rows), "state": list(rows.values())}, self.SCHEMA)
        while not self.commits(lambda: self.catalog.load_table(TABLE).append(batch)):
            pass

    def delete(self, row: int) -> bool:
        return self.commits(lambda: self.catalog.load_table(TABLE).delete(EqualTo("id", row)))

    @staticmethod
    def commits(change: Callable[[], None]) -> bool:
        try:
            change()
        except (CommitFailedException, ValidationException):
            return False
        return True

    def read(self) -> list[dict[str, object]]:
        return self.catalog.load_table(TABLE).scan().to_arrow().to_pylist()

    def files(self, location: str) -> set[str]:
        found = self.store.get_file_info(fs.FileSelector(without_scheme(location), recursive=True, allow_not_found=True))
        return {info.path for info in found if info.is_file} - self.earlier


Writers = JavaWriters | PythonWriters


def without_scheme(location: str) -> str:
    return location.removeprefix("s3://").removeprefix("file://").removeprefix("file:")


def stream(writers: Writers, rows: Rows, half: threading.Event) -> None:
    try:
        for commit in range(COMMITS):
            began = time.monotonic()
            batch = dict.fromkeys(writers.ids(commit), f"v{commit}")
            writers.write(batch)
            rows.update(batch)
            if commit == COMMITS // 2:
                half.set()
            time.sleep(max(0.0, began + 1 - time.monotonic()))
    finally:
        half.set()


def delete(writers: Writers, rows: Rows, half: threading.Event, ended: Callable[[], bool]) -> None:
    half.wait()
    for row in itertools.takewhile(lambda _: not ended(), DELETED):
        while not writers.delete(row):
            pass
        del rows[row]
        time.sleep(2)


def unnamed_files(writers: Writers) -> set[str]:
    """The files of Sluice that no snapshot names. The other writers leave files after their conflicts."""
    table = writers.catalog.load_table(TABLE)
    manifests = {m.manifest_path: m for snapshot in table.snapshots() for m in snapshot.manifests(table.io)}
    named = {snapshot.manifest_list for snapshot in table.snapshots()} | manifests.keys()
    named |= {entry.data_file.file_path for m in manifests.values() for entry in m.fetch_manifest_entry(table.io)}
    others = writers.files(table.location()) - {without_scheme(location) for location in named}
    return {path for path in others if re.search(r"_sluice/|/part-|-m\d{6,}\.avro$", path)}


def main(binary: str, catalog: str | None = None) -> None:
    writers = PythonWriters(catalog) if catalog else JavaWriters()
    rows = dict.fromkeys(DELETED, "first")
    writers.write(rows)
    half, faults = threading.Event(), []
    codes: collections.Counter[int] = collections.Counter()
    with ThreadPoolExecutor() as pool:
        first = pool.submit(stream, writers, rows, half)
        second = pool.submit(delete, writers, rows, half, first.done)
        while not first.done():
            job = subprocess.run([binary, "compact", TABLE, "--catalog", writers.option], capture_output=True, text=True)
            codes[job.returncode] += 1
            if job.returncode and not (job.returncode == CONFLICT and half.is_set()):
                faults.append(f"exit code {job.returncode}: {job.stderr}")
            time.sleep(0.5)
        first.result()
        second.result()

    found = collections.Counter((row["id"], row["state"]) for row in writers.read())
    expected = collections.Counter(rows.items())
    if found != expected:
        faults.append(f"lost rows: {list(expected - found)}, further rows: {list(found - expected)}")
    if left := unnamed_files(writers):
        faults.append(f"no snapshot names {sorted(left)}")
    operations = collections.Counter(s.summary.operation.value for s in writers.catalog.load_table(TABLE).snapshots())
    if not operations["replace"]:
        faults.append("no compaction has committed")
    deleted = sum(row not in rows for row in DELETED)
    print(f"exit codes {dict(codes)}, snapshots {dict(operations)}, {deleted} deletes, {len(rows)} rows")
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main(sys.argv[1], *sys.argv[3:])
