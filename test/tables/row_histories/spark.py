"""Tables that Spark creates, changes and reads. Every second seed has row ids and deletion vectors."""

import json
import random
from pathlib import Path

import kit
import pyarrow as pa
import pyarrow.parquet as pq
import pyiceberg.table
from turns_engines import spark

from . import data
from .data import Row
from .delta import Delta
from .iceberg import Iceberg
from .outputs import Site, State, Writer

MERGE_ON_READ = {f"write.{operation}.mode": "merge-on-read" for operation in ("delete", "update", "merge")}


class Spark(Writer):
    name = "Spark"
    # Marked rows are what only Spark can add to a history.
    operations = ("append", "delete", "delete", "merge", "merge", "compact")

    def __init__(self, table: str, work: Path, compaction: str) -> None:
        self.table, self.work, self.compaction = table, work, compaction

    def create(self, using: str, partition_by: str | None, properties: dict[str, str]) -> None:
        columns = ", ".join(f"{name} {kind}" for name, kind in data.TYPES.items())
        pairs = ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())
        partitions = f"PARTITIONED BY ({partition_by})" if partition_by else ""
        spark().sql(f"CREATE TABLE {self.table} ({columns}) USING {using} {partitions} TBLPROPERTIES ({pairs})")

    def read(self, row_id: str | None) -> tuple[list[Row], dict[int, int]]:
        """Returns the rows, and the values of a column of metadata."""
        columns = f"serial, id, code, string(x) AS x, v, unix_micros(ts) AS ts, p, {row_id or 'NULL'} AS row_id"
        lines = spark().sql(f"SELECT {columns} FROM {self.table}").toJSON().collectAsList()
        records = [json.loads(line) for line in kit.gateway().jvm.java.lang.String.join("\n", lines).splitlines()]
        rows = [Row(*map(record.get, Row._fields)) for record in records]
        row_ids = {record["serial"]: record["row_id"] for record in records if row_id}
        return [row._replace(x=row.x and float(row.x)) for row in rows], row_ids

    def source(self, table: pa.Table) -> str:
        file = self.work / f"spark-{table['serial'][0]}.parquet"
        pq.write_table(table, file)
        return f"parquet.`{file}`"

    def append(self, rows: list[Row]) -> None:
        spark().sql(f"INSERT INTO {self.table} SELECT * FROM {self.source(data.arrow(rows))}")

    def delete(self, rows: list[Row]) -> None:
        spark().sql(f"DELETE FROM {self.table} WHERE serial IN ({', '.join(str(row.serial) for row in rows)})")

    def merge(self, old: list[Row], new: list[Row]) -> None:
        spark().sql(
            f"MERGE INTO {self.table} t USING {self.source(data.replacing(old, new))} u ON t.serial = u.replaces "
            "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
        )

    def compact(self) -> None:
        spark().sql(self.compaction)


class SparkDelta(Delta):
    """deltalake reads each state, because it is faster. Spark reads the row ids, and the last state."""

    def __init__(self, site: Site, work: Path, rng: random.Random, has_row_ids: bool) -> None:
        super().__init__(site, work, rng)
        self.partition_by, self.has_row_ids = rng.choice([None, "p", "p", "v"]), has_row_ids
        self.spark = Spark(f"delta.`{self.directory}`", work, f"OPTIMIZE delta.`{self.directory}`")
        self.writers = [self.spark]

    def create(self) -> None:
        kit.forget_delta_logs()
        properties = {
            "delta.enableDeletionVectors": "true",
            "delta.enableRowTracking": str(self.has_row_ids).lower(),
            "delta.columnMapping.mode": self.rng.choice(["none", "name"]),
        }
        self.spark.create("delta", self.partition_by, properties)

    def read_last_version(self) -> State:
        state = super().read_last_version()
        if self.has_row_ids and state.rows:
            _, state.row_ids = self.spark.read("_metadata.row_id")
        return state

    def read_otherwise(self) -> list[Row]:
        return self.spark.read(None)[0]


class SparkIceberg(Iceberg):
    """Spark reads each state, and pyiceberg the last one unless it may have equality deletes."""

    def __init__(self, site: Site, work: Path, rng: random.Random, has_row_ids: bool) -> None:
        super().__init__(site, work, rng)
        self.partition_by = rng.choice([None, "p", "p", "days(ts)", "bucket(2, id)", "truncate(1, code)"])
        self.directory, self.has_row_ids = kit.LAKE / kit.NAMESPACE / work.name, has_row_ids
        compaction = (
            f"CALL ice.system.rewrite_data_files(table => '{self.name}', options => map('rewrite-all', 'true'))"
        )
        self.spark, self.stream = Spark(f"ice.{self.name}", work, compaction), Stream(work.name)
        self.writers = [self.spark, self.spark, self.stream] if self.partition_by in (None, "p") else [self.spark]

    def create(self) -> None:
        self.spark.create(
            "iceberg", self.partition_by, {"format-version": "3" if self.has_row_ids else "2"} | MERGE_ON_READ
        )

    def read_snapshot(self, table: pyiceberg.table.Table) -> State:
        state = self.files_of(table)
        state.rows, state.row_ids = self.spark.read("_row_id" if self.has_row_ids else None)
        return state

    def read_otherwise(self) -> list[Row] | None:
        return None if self.stream.has_written else super().read_snapshot(self.load()).rows


class Stream(Writer):
    """Writes equality deletes, as Flink does."""

    name = "Iceberg's library"
    operations = ("delete",)

    def __init__(self, table: str) -> None:
        self.table, self.has_written = table, False

    def delete(self, rows: list[Row]) -> None:
        self.has_written = True
        kit.change(self.table, ["serial"], deletes=[{"serial": row.serial, "p": row.p} for row in rows])
