"""The tables of check_keep.py: each has a writer of another engine, and a model of its rows in each version."""

import json
import os
import random
import time
import uuid
from dataclasses import dataclass
from pathlib import Path

import kit
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable, PostCommitHookProperties, write_deltalake
from deltalake.exceptions import CommitFailedError
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException, ValidationException
from pyiceberg.expressions import In

# The seconds for which replaced versions are retained.
RETENTION = 30
SCHEMA = pa.schema([("id", pa.int64()), ("part", pa.string()), ("state", pa.string())])
COLUMNS = "id bigint, part string, state string"
CONFLICTS = ("ValidationException", "CommitFailedException", "Concurrent")

Rows = dict[int, str]


def as_dicts(rows: Rows) -> list[dict[str, object]]:
    return [{"id": i, "part": f"p{i % 3}", "state": state} for i, state in rows.items()]


def as_arrow(rows: Rows) -> pa.Table:
    return pa.Table.from_pylist(as_dicts(rows), SCHEMA)


def as_list(ids: list[int]) -> str:
    return ", ".join(map(str, ids))


def as_values(rows: Rows) -> str:
    return ", ".join(f"({i}, 'p{i % 3}', '{state}')" for i, state in rows.items())


@dataclass(frozen=True)
class Version:
    order: int  # the sequence number, or the version
    id: int
    time: float
    by_sluice: bool


class Table:
    """The methods append, upsert and delete raise an error if they conflict with a compaction."""

    operations: tuple[str, ...] = ("append", "append", "upsert", "delete")
    target: str  # as keep names it
    in_sql: str
    directory: Path

    def __init__(self) -> None:
        self.rows: Rows = {}
        self.next_id = 0
        self.written: dict[int, Rows] = {}  # by the order of the version
        # A delete of pyiceberg commits two versions: the first drops whole files, and the second rewrites the others.
        # For such a first version, these are the rows after the second.
        self.halfway: dict[int, Rows] = {}
        self.seen: dict[int, Version] = {}

    def append(self, rows: Rows) -> None:
        raise NotImplementedError

    def upsert(self, rows: Rows) -> None:
        raise NotImplementedError

    def delete(self, ids: list[int]) -> None:
        raise NotImplementedError

    def versions(self) -> list[Version]:
        return []

    def named_files(self) -> set[str] | None:
        """Returns the last names of the data files that the current version has; None if all files are data."""
        return None

    def step(self, rng: random.Random, operation: str | None = None) -> None:
        operation = operation or (rng.choice(self.operations) if len(self.rows) > 9 else "append")
        state = uuid.uuid4().hex[:8]
        new = {self.next_id + i: state for i in range(rng.randint(3, 6))}
        old = rng.sample(sorted(self.rows), min(2, len(self.rows)))
        self.next_id += len(new)
        try:
            if operation == "delete":
                self.delete(old)
                self.rows = {i: s for i, s in self.rows.items() if i not in old}
            else:
                new |= dict.fromkeys(old, state) if operation == "upsert" else {}
                getattr(self, operation)(new)
                self.rows = self.rows | new
        except (CommitFailedError, CommitFailedException, ValidationException):
            return
        except kit.Py4JJavaError as error:
            if any(word in str(error.java_exception.toString()) + kit.reason(error) for word in CONFLICTS):
                return
            raise
        if own := [v.order for v in self.look() if not v.by_sluice]:
            if operation == "delete":
                self.halfway |= {order: self.rows for order in own if max(self.written) < order < max(own)}
            self.written[max(own)] = self.rows

    def look(self) -> list[Version]:
        versions = self.versions()
        self.seen |= {v.order: v for v in versions}
        return versions

    def check(self, version: Version | None = None) -> None:
        want, clause = self.rows, ""
        if version:
            want = self.written.get(max((order for order in self.written if order <= version.order), default=-1), {})
            clause = f" VERSION AS OF {version.id}"
        got = sorted(kit.sql(f"SELECT id, part, state FROM {self.in_sql}{clause}"), key=lambda row: row["id"])
        if version and version.order in self.halfway:  # each of the deleted rows may be gone already
            staying = {*self.halfway[version.order], *(row["id"] for row in got)}
            want = {i: state for i, state in want.items() if i in staying}
        wanted = as_dicts(dict(sorted(want.items())))
        assert got == wanted, (
            f"{self.target}{clause}: Spark finds {len(got)} rows, want {len(wanted)}; "
            f"it lacks {[row for row in wanted if row not in got]}, and has {[row for row in got if row not in wanted]}"
        )

    def retained(self, since: float) -> list[Version]:
        """Returns the versions that were current at some time after since."""
        self.look()
        versions = sorted(self.seen.values(), key=lambda v: v.order)
        successors = [self.seen.get(v.order + 1) for v in versions]
        return [v for v, following in zip(versions, successors, strict=True) if max(v.time, (following or v).time) > since]


class Iceberg(Table):
    def __init__(self, name: str, properties: str = "") -> None:
        super().__init__()
        self.name, self.target, self.in_sql = name, f"table:kit.{name}", f"ice.kit.{name}"
        self.directory = kit.LAKE / name
        kit.run(
            f"CREATE TABLE {self.in_sql} ({COLUMNS}) USING iceberg PARTITIONED BY (part) "
            f"LOCATION '{self.directory.as_uri()}' "
            f"TBLPROPERTIES ({properties} 'write.metadata.delete-after-commit.enabled' = 'true', "
            "'write.metadata.previous-versions-max' = '5', 'commit.manifest.min-count-to-merge' = '10')"
        )
        self.catalog = load_catalog("kit", uri=kit.CATALOG)

    def append(self, rows: Rows) -> None:
        self.catalog.load_table(f"kit.{self.name}").append(as_arrow(rows))

    def versions(self) -> list[Version]:
        snapshots = self.catalog.load_table(f"kit.{self.name}").snapshots()
        return [
            Version(s.sequence_number, s.snapshot_id, s.timestamp_ms / 1000, s.summary.get("engine-name") == "sluice")
            for s in snapshots
        ]

    def named_files(self) -> set[str]:
        return {Path(row["file_path"]).name for row in kit.sql(f"SELECT file_path FROM {self.in_sql}.all_files")}


class ByPyiceberg(Iceberg):
    operations = ("append", "append", "delete")

    def delete(self, ids: list[int]) -> None:
        self.catalog.load_table(f"kit.{self.name}").delete(In("id", ids))


class ByJava(Iceberg):
    """Equality deletes of a stream, and position deletes or deletion vectors of Spark."""

    operations = ("append", "upsert", "upsert", "upsert", "delete")

    def __init__(self, name: str, version: int) -> None:
        super().__init__(name, f"'format-version' = '{version}', 'write.delete.mode' = 'merge-on-read',")

    def append(self, rows: Rows) -> None:
        kit.run(f"INSERT INTO {self.in_sql} VALUES {as_values(rows)}")

    def upsert(self, rows: Rows) -> None:
        kit.change(self.name, keys=["id"], upserts=as_dicts(rows))

    def delete(self, ids: list[int]) -> None:
        kit.run(f"DELETE FROM {self.in_sql} WHERE id IN ({as_list(ids)})")


class Delta(Table):
    def __init__(self, name: str) -> None:
        super().__init__()
        self.directory = kit.LAKE / name
        self.target, self.in_sql = str(self.directory), f"delta.`{self.directory}`"
        self.properties = {
            "delta.deletedFileRetentionDuration": f"interval {RETENTION} seconds",
            "delta.logRetentionDuration": f"interval {RETENTION} seconds",
        }

    def versions(self) -> list[Version]:
        found = []
        for path in (self.directory / "_delta_log").glob("[0-9]" * 20 + ".json"):
            number = int(path.stem)
            try:
                if number not in self.seen:
                    info = next(a["commitInfo"] for a in map(json.loads, path.read_text().splitlines()) if "commitInfo" in a)
                    self.seen[number] = Version(number, number, info["timestamp"] / 1000, "Sluice" in info["engineInfo"])
            except FileNotFoundError:  # keep has cleaned the log
                continue
            found.append(self.seen[number])
        return found

    def named_files(self) -> set[str]:
        return {Path(row["f"]).name for row in kit.sql(f"SELECT DISTINCT _metadata.file_path AS f FROM {self.in_sql}")}


class ByDeltalake(Delta):
    # deltalake would remove commits whose files no expiry has removed yet.
    HOOKS = PostCommitHookProperties(cleanup_expired_logs=False)

    def __init__(self, name: str, **properties: str) -> None:
        super().__init__(name)
        DeltaTable.create(self.directory, SCHEMA, partition_by=["part"], configuration=self.properties | properties)

    def append(self, rows: Rows) -> None:
        write_deltalake(self.directory, as_arrow(rows), mode="append", post_commithook_properties=self.HOOKS)

    def upsert(self, rows: Rows) -> None:
        merger = DeltaTable(self.directory).merge(
            as_arrow(rows), "t.id = u.id", source_alias="u", target_alias="t", post_commithook_properties=self.HOOKS
        )
        merger.when_matched_update_all().when_not_matched_insert_all().execute()

    def delete(self, ids: list[int]) -> None:
        DeltaTable(self.directory).delete(f"id IN ({as_list(ids)})", post_commithook_properties=self.HOOKS)


class BySpark(Delta):
    """Deletion vectors, and checkpoints of version 2 with statistics as structs."""

    operations = ("append", "append", "delete")

    def __init__(self, name: str) -> None:
        super().__init__(name)
        properties = self.properties | {
            "delta.enableDeletionVectors": "true",
            "delta.checkpointPolicy": "v2",
            "delta.checkpointInterval": "3",
            "delta.checkpoint.writeStatsAsStruct": "true",
        }
        listed = ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())
        kit.run(f"CREATE TABLE {self.in_sql} ({COLUMNS}) USING delta PARTITIONED BY (part) TBLPROPERTIES ({listed})")

    def step(self, rng: random.Random, operation: str | None = None) -> None:
        # Spark caches the files of the log between statements, and here a pause can be longer than the log's retention.
        kit.forget_delta_logs()
        super().step(rng, operation)

    def append(self, rows: Rows) -> None:
        kit.run(f"INSERT INTO {self.in_sql} VALUES {as_values(rows)}")

    def delete(self, ids: list[int]) -> None:
        kit.run(f"DELETE FROM {self.in_sql} WHERE id IN ({as_list(ids)})")


class Plain(Table):
    operations = ("append",)

    def __init__(self, name: str) -> None:
        super().__init__()
        self.directory = kit.LAKE / name
        self.target, self.in_sql = str(self.directory), f"parquet.`{self.directory}`"

    def append(self, rows: Rows) -> None:
        for part in {i % 3 for i in rows}:
            directory = self.directory / f"part=p{part}"
            directory.mkdir(parents=True, exist_ok=True)
            name = f"{time.time_ns()}.parquet"
            pq.write_table(as_arrow({i: s for i, s in rows.items() if i % 3 == part}).drop(["part"]), directory / f".{name}")
            os.rename(directory / f".{name}", directory / name)
