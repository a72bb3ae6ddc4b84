"""Plays a random history in which Trino reads after each job of Sluice, and then changes the table where it can.

Trino 434 writes only ASCII partition values to Hive and Delta tables.
"""

import argparse
import functools
import random
from pathlib import Path
from typing import Any

import kit
import trino_client
import turns
from delta_common import Row
from turns_engines import SCHEMA, Condition, SqlEngine, removing_files


class Trino(SqlEngine):
    name = "Trino"
    text_type = "varchar"
    operations = ("append", "delete", "update", "merge", "vacuum")

    def __init__(self, url: str, catalog: str, name: str) -> None:
        super().__init__(f"{catalog}.{kit.NAMESPACE}.{name}")
        self.url = url
        self.arguments = f"'{kit.NAMESPACE}', '{name}'"  # by which a procedure names the table

    def run(self, statement: str, session: str = "") -> list[Any]:
        return trino_client.run(self.url, statement, session)

    def read(self, where: Condition | None) -> list[Row]:
        return [dict(zip(SCHEMA.names, row, strict=True)) for row in self.run(self.selection(where))]


class TrinoOnHive(Trino):
    """Trino deletes and updates rows only in transactional Hive tables, which Sluice refuses."""

    operations = ("append", "overwrite") * 2  # each name is a turn

    def __init__(self, url: str, directory: Path) -> None:
        super().__init__(url, "hive", directory.parent.name)
        self.directory = directory

    def create(self, properties: str = "") -> None:
        self.directory.mkdir()
        self.run(f"CREATE SCHEMA IF NOT EXISTS hive.{kit.NAMESPACE}")
        self.run(
            f"CREATE TABLE {self.table} ({self.declared()}) WITH (format = 'PARQUET', partitioned_by = ARRAY['k'], "
            f"external_location = '{self.directory.as_uri()}' {properties})"
        )

    def read(self, where: Condition | None) -> list[Row]:
        self.run(f"CALL hive.system.sync_partition_metadata({self.arguments}, 'FULL')")
        return super().read(where)

    def overwrite(self, rows: list[Row], _: Condition | None) -> None:
        """Replaces the partitions that get rows."""
        self.run(f"INSERT INTO {self.table} {self.query_of(rows)}", "hive.insert_existing_partitions_behavior=OVERWRITE")


class TrinoOnDelta(Trino):
    # Trino 434 removes live files whose paths have escapes. That needs no other writer: after CREATE TABLE, an INSERT
    # into the partition 'a:b' and a vacuum, the table cannot be read.
    vacuums_own_files = False

    def __init__(self, url: str, directory: Path) -> None:
        super().__init__(url, "delta", directory.name)
        self.directory, self.location = directory, f"s3://{directory.parent.name}/{directory.name}"
        self.registered = False

    def read(self, where: Condition | None) -> list[Row]:
        if not self.registered:
            self.run(f"CREATE SCHEMA IF NOT EXISTS delta.{kit.NAMESPACE}")
            self.run(f"CALL delta.system.register_table({self.arguments}, '{self.location}')")
            self.registered = True
        return super().read(where)

    def vacuum(self) -> None:
        with removing_files(self.directory):
            self.run(f"CALL delta.system.vacuum({self.arguments}, '0s')")


class TrinoOnIceberg(Trino):
    def __init__(self, url: str, name: str) -> None:
        super().__init__(url, "iceberg", name)
        self.short_name = name

    def vacuum(self) -> None:
        with removing_files(Path(kit.load(self.short_name)["metadata"]["location"].removeprefix("file:"))):
            for procedure in "expire_snapshots", "remove_orphan_files":
                self.run(f"ALTER TABLE {self.table} EXECUTE {procedure}(retention_threshold => '0s')")


def new_table(options: argparse.Namespace, work: Path, _seed: int, _rng: random.Random) -> turns.Table:
    def table(trino: Trino, path: str, flags: list[str], **more: Any) -> turns.Table:
        names = {"as_input": [path], "as_output": ["--out", path, *flags], "as_compacted": [path, *flags]}
        return turns.Table(reader=trino, turns=turns.all_turns(trino), characters=turns.PRINTABLE, **names | more)

    if options.kind == "iceberg":
        name, flags = f"{kit.NAMESPACE}.{work.name}", ["--catalog", kit.CATALOG]
        names = {"as_input": [f"table:{name}", *flags], "as_output": ["--out-table", name, *flags]}
        return table(TrinoOnIceberg(options.trino, work.name), name, flags, creation=["--partition-by", "k"], **names)
    if options.kind == "delta":
        delta = TrinoOnDelta(options.trino, options.bucket / work.name)
        return table(delta, delta.location, ["--assume-safe-writers"], creation=["--format", "delta", "--partition-by", "k"])
    hive = TrinoOnHive(options.trino, work / "table")
    path = str(hive.directory)
    if options.kind == "directory":
        return table(hive, path, [], create=hive.create, as_output=["--out", path, "--partition-by", "k"])
    # Trino reads only the buckets of the ids in a filter, and refuses a file that has rows of another bucket.
    return table(hive, path, [], create=lambda: hive.create(", bucketed_by = ARRAY['id'], bucket_count = 3"), bucketed=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sluice")
    parser.add_argument("trino", help="the URL of the server")
    parser.add_argument("kind", choices=["directory", "bucketed", "delta", "iceberg"])
    parser.add_argument("--bucket", type=Path, required=True, help="the directory in which the S3 server stores a bucket")
    parser.add_argument("--seed", type=int, default=1)
    options, coverage = parser.parse_args(), turns.Coverage()
    turns.play(options.sluice, functools.partial(new_table, options), options.seed, coverage)
    print(coverage)
    coverage.require_all()


if __name__ == "__main__":
    main()
