"""A database in Glue, and its tables with the rows that they must have."""

import collections
import contextlib
import csv
import datetime
import decimal
import itertools
import subprocess
import uuid
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import boto3
import pyarrow as pa
import pyarrow.parquet as pq
import trino_client
from delta_common import COMMAND_SECONDS, Row, sluice

from in_glue.server import Glue, Hold, Object

Columns = dict[str, str]  # names, and their types in Trino
Key = tuple[Any, ...]  # the values of a partition

CATALOG = ("--catalog", "glue")
NULL = "__HIVE_DEFAULT_PARTITION__"
COLUMNS = {"id": "bigint", "person": "varchar", "amount": "decimal(10,2)", "seen": "timestamp(3)"}
PEOPLE = ("ann", "bob", "zoë")
# Trino 434 has timestamps as partition keys only with milliseconds. Glue's type has no precision.
ARROW_TYPES = {
    "bigint": pa.int64(),
    "integer": pa.int32(),
    "varchar": pa.string(),
    "decimal(10,2)": pa.decimal128(10, 2),
    "date": pa.date32(),
    "timestamp(3)": pa.timestamp("us"),
}


def as_trino_shows(value: Any) -> Any:
    if isinstance(value, datetime.datetime):
        return value.isoformat(" ", "microseconds").removesuffix("000")
    return str(value) if isinstance(value, datetime.date | decimal.Decimal) else value


def quoted(value: Any) -> str:
    return "NULL" if value is None else "'" + str(as_trino_shows(value)).replace("'", "''") + "'"


def require_equal(got: Any, expected: Any, what: str) -> None:
    assert got == expected, f"{what}: expected {expected!r}, got {got!r}"


def require_same(got: Iterable[Key], expected: Iterable[Key], what: str) -> None:
    """Compares two multisets."""
    found, wanted = collections.Counter(iter(got)), collections.Counter(iter(expected))
    assert found == wanted, (
        f"{what}: expected {wanted.total()}, got {found.total()}; "
        f"missing {list(wanted - found)[:5]}, unexpected {list(found - wanted)[:5]}"
    )


class Lake:
    """The database db, whose location is a new prefix in the bucket."""

    def __init__(self, binary: str, trino: str, glue: Glue, s3_port: int, bucket: Path, work: Path) -> None:
        self.binary, self.trino_url, self.glue, self.s3_port, self.bucket, self.work = (
            binary,
            trino,
            glue,
            s3_port,
            bucket,
            work,
        )
        self.s3 = boto3.client("s3")
        self.location = f"s3://{bucket.name}/{uuid.uuid4().hex[:8]}"
        self.ids = itertools.count(1)
        glue.call("CreateDatabase", DatabaseInput={"Name": "db", "LocationUri": self.location})

    def trino(self, statement: str) -> list[Any]:
        return trino_client.run(self.trino_url, statement)

    def sluice(self, *arguments: str | Path, codes: tuple[int, ...] = (0,)) -> str:
        return sluice(self.binary, *arguments, codes=codes)

    @contextlib.contextmanager
    def started(self, *arguments: str | Path) -> Iterator[subprocess.Popen[str]]:
        command = [self.binary, *map(str, arguments)]
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as job:
            try:
                yield job
            finally:
                job.kill()

    @contextlib.contextmanager
    def held(self, hold: Hold, *arguments: str | Path) -> Iterator[subprocess.Popen[str]]:
        """Yields a job that waits for the answer to a call, and kills it afterwards if it still runs."""
        try:
            with self.glue.hooked(hold), self.started(*arguments) as job:
                while not hold.arrived.wait(0.05):
                    assert job.poll() is None, (
                        f"{job.args!r} made no {hold.operation} {hold.number}: {job.communicate()[0]}"
                    )
                yield job
        finally:
            hold.drop()

    def key_of(self, url: str) -> str:
        return url.removeprefix(f"s3://{self.bucket.name}/")

    def put(self, url: str, content: bytes) -> None:
        self.s3.put_object(Bucket=self.bucket.name, Key=self.key_of(url), Body=content)

    def objects(self, url: str) -> dict[str, str]:
        """Returns the ETag of each object in a directory, by the rest of its name."""
        prefix = self.key_of(url).rstrip("/") + "/"
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=self.bucket.name, Prefix=prefix)
        return {item["Key"].removeprefix(prefix): item["ETag"] for page in pages for item in page.get("Contents", [])}

    def data_files(self, url: str) -> dict[str, str]:
        """Returns the objects that Hive's readers do not skip."""
        return {
            name: tag
            for name, tag in self.objects(url).items()
            if not name.endswith("/") and not any(part.startswith(("_", ".")) for part in name.split("/"))
        }


def finish(job: subprocess.Popen[str], codes: tuple[int, ...] = (0,)) -> str:
    output, _ = job.communicate(timeout=COMMAND_SECONDS)
    assert job.returncode in codes, f"{job.args!r}: expected the exit codes {codes}, got {job.returncode}: {output}"
    return output


class Table:
    """A table of the database. A check keeps `rows` equal to what its jobs must have done."""

    def __init__(self, lake: Lake, name: str, keys: Columns, columns: Columns = COLUMNS) -> None:
        self.lake, self.short_name, self.keys, self.columns = lake, name, keys, columns | keys
        self.name, self.location = f"db.{name}", f"{lake.location}/{name}"
        self.rows: list[Row] = []

    def create(self, file_format: str = "PARQUET", properties: str = "") -> "Table":
        """Lets Trino create the table."""
        declared = ", ".join(f"{name} {kind}" for name, kind in self.columns.items())
        keys = ", ".join(map(quoted, self.keys))
        self.lake.trino(
            f"CREATE TABLE hive.{self.name} ({declared}) WITH (format = '{file_format}', "
            f"external_location = '{self.location}', partitioned_by = ARRAY[{keys}] {properties})"
        )
        return self

    def new_rows(self, keys: Iterable[Key]) -> list[Row]:
        """Returns a row for each person in each partition, with new ids."""
        rows = []
        for key, person in itertools.product(keys, PEOPLE):
            number = next(self.lake.ids)
            seen = datetime.datetime(2024, 5, 1) + datetime.timedelta(hours=number, milliseconds=number)
            row = {"id": number, "person": person, "amount": decimal.Decimal(number * 101).scaleb(-2), "seen": seen}
            rows.append(row | dict(zip(self.keys, key, strict=True)))
        return rows

    def key_of(self, row: Row) -> Key:
        return tuple(row[name] for name in self.keys)

    def rows_outside(self, keys: Sequence[Key]) -> list[Row]:
        return [row for row in self.rows if self.key_of(row) not in keys]

    def schema(self) -> pa.Schema:
        return pa.schema({name: ARROW_TYPES[kind] for name, kind in self.columns.items()})

    def file(self, rows: list[Row], suffix: str = "parquet") -> Path:
        """Writes an input file, as Parquet or CSV."""
        path = self.lake.work / f"batch-{next(self.lake.ids)}.{suffix}"
        if suffix == "parquet":
            pq.write_table(pa.Table.from_pylist(rows, self.schema()), path)
            return path
        with path.open("w", newline="") as out:
            writer = csv.DictWriter(out, list(self.columns))
            writer.writeheader()
            writer.writerows(rows)
        return path

    def job(self, source: str | Path, *options: str) -> list[str]:
        """Returns the arguments of a job that writes to the table."""
        return ["repartition", str(source), "--out-table", self.name, *CATALOG, *options]

    def load(self, source: str | Path, *options: str) -> None:
        self.lake.sluice(*self.job(source, *options))

    def append(self, rows: list[Row]) -> None:
        self.load(self.file(rows), "--mode", "append")
        self.rows += rows

    def insert(self, rows: list[Row]) -> None:
        """Lets Trino add rows."""
        values = (
            ", ".join(f"CAST({quoted(row.get(name))} AS {kind})" for name, kind in self.columns.items()) for row in rows
        )
        self.lake.trino(f"INSERT INTO hive.{self.name} VALUES ({'), ('.join(values)})")
        self.rows += rows

    def unregister(self, value: str) -> None:
        """Lets Trino drop a partition of a table with one key. Its files stay."""
        self.lake.trino(f"CALL hive.system.unregister_partition({self.naming(value)})")
        self.rows = self.rows_outside([(value,)])

    def register_elsewhere(self, value: str) -> str:
        """Lets Trino write a partition outside the table's location, in a directory whose name has another value."""
        other = Table(self.lake, f"other_{next(self.lake.ids)}", self.keys).create()
        other.insert(other.new_rows([("archive",)]))
        (key,) = self.keys
        location = f"{other.location}/{key}=archive"
        self.lake.trino(f"CALL hive.system.register_partition({self.naming(value)}, '{location}')")
        self.rows += [row | {key: value} for row in other.rows]
        return location

    def naming(self, value: str) -> str:
        (key,) = self.keys
        return f"'db', '{self.short_name}', ARRAY['{key}'], ARRAY[{quoted(value)}]"

    def in_glue(self) -> Object:
        table: Object = self.lake.glue.call("GetTable", DatabaseName="db", Name=self.short_name)["Table"]
        return table

    def partitions(self) -> dict[tuple[str, ...], str]:
        """Returns the locations of the partitions by their values in Glue."""
        answer = self.lake.glue.call(
            "GetPartitions", DatabaseName="db", TableName=self.short_name, ExcludeColumnSchema=True
        )
        assert "NextToken" not in answer, "expected a single page of partitions"
        return {tuple(item["Values"]): item["StorageDescriptor"]["Location"] for item in answer["Partitions"]}

    def shown(self, rows: Iterable[Row]) -> list[Key]:
        return [tuple(as_trino_shows(row.get(name)) for name in self.columns) for row in rows]

    def read_by_trino(self, where: str = "true") -> list[Key]:
        return [tuple(row) for row in self.lake.trino(f"SELECT * FROM hive.{self.name} WHERE {where}")]

    def count_files(self) -> int:
        count: int = self.lake.trino(f'SELECT count(DISTINCT "$path") FROM hive.{self.name}')[0][0]
        return count

    def as_arrow(self, *options: str) -> pa.Table:
        command = [self.lake.binary, "read", f"table:{self.name}", *CATALOG, *options]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=COMMAND_SECONDS)
        assert done.returncode == 0, f"{command}: expected success, got {done.returncode}: {done.stderr.decode()}"
        return pa.ipc.open_stream(done.stdout).read_all()

    def read_by_sluice(self, *options: str) -> list[Key]:
        table = self.as_arrow(*options)
        got, expected = ([(field.name, field.type) for field in schema] for schema in (table.schema, self.schema()))
        require_equal(got, expected, "the columns that Sluice reads")
        return self.shown(table.to_pylist())

    def require_in_trino(self, after: str) -> None:
        """Requires the rows, and one partition for each of their keys: none twice, and none without rows."""
        require_same(self.read_by_trino(), self.shown(self.rows), f"Trino's rows after {after}")
        if self.keys:
            listed = self.lake.trino(f'SELECT * FROM hive.db."{self.short_name}$partitions"')
            keys = {tuple(map(as_trino_shows, self.key_of(row))) for row in self.rows}
            require_same(map(tuple, listed), keys, f"Trino's partitions after {after}")
            require_equal(len(self.partitions()), len(keys), f"the number of partitions in Glue after {after}")

    def require(self, after: str) -> None:
        self.require_in_trino(after)
        require_same(self.read_by_sluice(), self.shown(self.rows), f"Sluice's rows after {after}")
        print(f"{self.name}: {len(self.rows)} rows after {after}")
