"""Makes the tables of tables.py, and reads their rows. Each command prints the content of the table as JSON.

    tabledata.py make DIR SHAPE    SHAPE is the JSON of tables.Shape; the content is computed without the files
    tabledata.py content DIR       the content of the live data files; deletes are not applied

Every row follows from its id and its version by DuckDB's hash function. Each partition has a range of the ids. The
keys that later commits upsert or delete are spread over the whole partition, and all differ.
"""

from __future__ import annotations

import json
import math
import sys
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable, WriterProperties, write_deltalake
from pyiceberg import types
from pyiceberg.io.pyarrow import (
    PyArrowFileIO,
    compute_statistics_plan,
    data_file_statistics_from_parquet_metadata,
    parquet_path_to_id_mapping,
    schema_to_pyarrow,
)
from pyiceberg.manifest import (
    DataFile,
    DataFileContent,
    FileFormat,
    ManifestContent,
    ManifestEntry,
    ManifestEntryStatus,
    ManifestFile,
    ManifestWriterV2,
    write_manifest_list,
)
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.table.metadata import new_table_metadata
from pyiceberg.table.refs import SnapshotRefType
from pyiceberg.table.snapshots import Operation, Snapshot, Summary
from pyiceberg.table.sorting import UNSORTED_SORT_ORDER
from pyiceberg.table.update import AddSnapshotUpdate, SetSnapshotRefUpdate, TableUpdate, update_table_metadata
from pyiceberg.transforms import IdentityTransform
from pyiceberg.typedef import Record

import tablecatalog
from tables import Shape

FIRST_DAY = 20_000  # from 1970
# The type of each column, and its value for an id, a version and the number of a partition.
COLUMNS = {
    "id": (types.LongType(), "id"),
    "day": (types.DateType(), f"date '1970-01-01' + ({FIRST_DAY} + part)::int"),
    "ts": (types.TimestamptzType(), f"make_timestamptz((({FIRST_DAY} + part) * 86400000000 + id * 1000)::bigint)"),
    "version": (types.IntegerType(), "version::int"),
    "user_id": (types.LongType(), "(hash(id) % 1000000)::bigint"),
    "type": (types.StringType(), "'type-' || hash(id + 1) % 500"),
    "amount": (types.DoubleType(), "hash(id, version) % 100000 / 100"),
    "url": (types.StringType(), "'https://shop.example/items/' || hash(id + 2) % 100000 || '?ref=' || hash(id + 3) % 1000"),
    "session": (types.StringType(), "hex(hash(id // 8))"),
}
VALUES = ", ".join(f"{value} as {name}" for name, (_, value) in COLUMNS.items())
# The files of Delta lack the day, which follows from ts.
CONTENT = f"count(*), sum(hash({', '.join(name for name in COLUMNS if name != 'day')}))"
SCHEMA = Schema(*(types.NestedField(i, name, kind, name == "id") for i, (name, (kind, _)) in enumerate(COLUMNS.items(), 1)))
KEY = SCHEMA.select("id")
SPEC = PartitionSpec(PartitionField(SCHEMA.find_field("day").field_id, 1000, IdentityTransform(), "day"))


def ids(shape: Shape, numbers: str, version: int) -> str:
    """A query for the ids with some numbers within each partition."""
    size = shape.rows // shape.partitions
    return (f"select part * {size} + n as id, part, {version} as version "
            f"from range({shape.partitions}) parts(part), ({numbers}) numbers(n)")


def appended(shape: Shape, first: int, end: int) -> str:
    """The ids that the appends from first to before end add."""
    each = shape.rows // shape.files
    return ids(shape, f"from range({first * each}, {end * each})", 0)


def changed(shape: Shape, first: int, end: int) -> str:
    """The ids that the changes from first to before end delete."""
    size, each = shape.rows // shape.partitions, shape.changes // max(shape.commits, 1) // shape.partitions
    step = next(step for step in range(size * 5 // 8, 2 * size) if math.gcd(step, size) == 1)
    return ids(shape, f"select range * {step} % {size} from range({first * each}, {end * each})", 1)


def rows(query: str, values: str = VALUES) -> pa.Table:
    return duckdb.sql(f"select {values} from ({query}) order by id").to_arrow_table()


def by_partition(shape: Shape, table: pa.Table) -> Iterator[tuple[int, pa.Table]]:
    each = len(table) // shape.partitions
    return ((part, table.slice(part * each, each)) for part in range(shape.partitions))


def content_of(query: str) -> dict[str, Any]:
    ((count, total),) = duckdb.sql(f"select {CONTENT} from ({query})").fetchall()
    return {"rows": count, "hash": str(total)}


def expected(shape: Shape) -> dict[str, Any]:
    changes = changed(shape, 0, shape.commits)
    live = f"from ({appended(shape, 0, shape.appends)}) anti join ({changes}) using (id)"
    return content_of(f"select {VALUES} from ({live} {f'union all {changes}' if shape.upserts else ''})")


class DeletesWriter(ManifestWriterV2):  # type: ignore[misc, unused-ignore]
    """pyiceberg itself writes no manifests of delete files."""

    def content(self) -> ManifestContent:
        return ManifestContent.DELETES

    @property
    def _meta(self) -> dict[str, str]:
        return {**super()._meta, "content": "deletes"}

    def _with_partition(self, format_version: Any) -> Schema:
        """The equality ids are int, as Java requires. pyiceberg declares them as long."""
        entry = super()._with_partition(format_version).model_dump_json()
        return Schema.model_validate_json(entry.replace('136,"element":"long"', '136,"element":"int"'))


class Iceberg:
    """Writes a table as a stream does: each commit has a file for each partition, and a manifest for each kind."""

    def __init__(self, directory: Path, shape: Shape) -> None:
        self.directory, self.shape, self.io = directory, shape, PyArrowFileIO()
        self.manifests: list[ManifestFile] = []
        self.updates: list[TableUpdate] = []
        self.snapshot = 0  # the id and the sequence number of the last one
        (directory / "metadata").mkdir(parents=True)

    def write(self, table: pa.Table, schema: Schema, content: DataFileContent) -> list[DataFile]:
        files = []
        plan, leaves = compute_statistics_plan(schema, {}), parquet_path_to_id_mapping(schema)
        for part, own in by_partition(self.shape, table.cast(schema_to_pyarrow(schema))):
            path = self.directory / f"data/{part}/{uuid.uuid4()}.parquet"
            path.parent.mkdir(parents=True, exist_ok=True)
            pq.write_table(own, path, compression=self.shape.codec, store_schema=False)
            statistics = data_file_statistics_from_parquet_metadata(pq.read_metadata(path), plan, leaves)
            files.append(DataFile.from_args(
                content=content, file_path=path.as_uri(), file_format=FileFormat.PARQUET, partition=Record(FIRST_DAY + part),
                file_size_in_bytes=path.stat().st_size, equality_ids=list(KEY.field_ids) if schema is KEY else None,
                **statistics.to_serialized_dict()))
        return files

    def output(self) -> Any:
        return self.io.new_output((self.directory / f"metadata/{uuid.uuid4()}.avro").as_uri())

    def commit(self, added: pa.Table | None, deleted: pa.Table | None) -> None:
        parent, self.snapshot = self.snapshot or None, self.snapshot + 1
        for table, schema, content, writer in ((added, SCHEMA, DataFileContent.DATA, ManifestWriterV2),
                                               (deleted, KEY, DataFileContent.EQUALITY_DELETES, DeletesWriter)):
            if table is None:
                continue
            with writer(SPEC, SCHEMA, self.output(), self.snapshot, "deflate") as manifest:
                for file in self.write(table, schema, content):
                    manifest.add(ManifestEntry.from_args(status=ManifestEntryStatus.ADDED, data_file=file))
            written = manifest.to_manifest_file()
            written.sequence_number = written.min_sequence_number = self.snapshot
            self.manifests.append(written)
        listed = self.output()
        with write_manifest_list(2, listed, self.snapshot, parent, self.snapshot, "deflate") as manifests:
            manifests.add_manifests(self.manifests)
        self.updates += [
            AddSnapshotUpdate(snapshot=Snapshot(
                snapshot_id=self.snapshot, parent_snapshot_id=parent, sequence_number=self.snapshot, schema_id=0,
                timestamp_ms=time.time_ns() // 10**6, manifest_list=listed.location,
                summary=Summary(Operation.APPEND if deleted is None else Operation.OVERWRITE))),
            SetSnapshotRefUpdate(ref_name="main", type=SnapshotRefType.BRANCH, snapshot_id=self.snapshot),
        ]

    def close(self) -> None:
        properties = {"write.parquet.compression-codec": self.shape.codec}
        empty = new_table_metadata(SCHEMA, SPEC, UNSORTED_SORT_ORDER, self.directory.as_uri(), properties)
        tablecatalog.store(self.directory, update_table_metadata(empty, tuple(self.updates)))


def make_iceberg(directory: Path, shape: Shape) -> None:
    table = Iceberg(directory, shape)
    for i in range(shape.appends):
        table.commit(rows(appended(shape, i, i + 1)), None)
    for i in range(shape.commits):
        keys = changed(shape, i, i + 1)
        table.commit(rows(keys) if shape.upserts else None, rows(keys, "id"))
    table.close()


def make_delta(directory: Path, shape: Shape) -> None:
    codec: Any = shape.codec.upper()
    for i in range(shape.appends):
        write_deltalake(directory, rows(appended(shape, i, i + 1)), mode="append", partition_by=["day"],
                        writer_properties=WriterProperties(compression=codec))


def live_files(directory: Path) -> list[str]:
    if (directory / "_delta_log").exists():
        return DeltaTable(directory).file_uris()
    io, snapshot = PyArrowFileIO(), tablecatalog.load(directory).current_snapshot()
    assert snapshot
    return [entry.data_file.file_path.removeprefix("file:").replace("///", "/")
            for manifest in snapshot.manifests(io) if manifest.content == ManifestContent.DATA
            for entry in manifest.fetch_manifest_entry(io)]


def main(command: str, directory: Path) -> dict[str, Any]:
    duckdb.sql("set TimeZone = 'UTC'")
    if command == "make":
        shape = Shape(**json.loads(sys.argv[3]))
        (make_delta if shape.delta else make_iceberg)(directory, shape)
        return expected(shape)
    files = live_files(directory)
    return {**content_of(f"from read_parquet({files}, hive_partitioning = false)"), "files": len(files),
            "bytes": sum(Path(file).stat().st_size for file in files)}


if __name__ == "__main__":
    print(json.dumps(main(sys.argv[1], Path(sys.argv[2]))))
