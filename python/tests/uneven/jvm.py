"""The judges that need Java: Spark with its defaults, Spark on Iceberg and Delta, and Trino.

Iceberg and Delta support only an older Spark, which runs in the JVM of test/tables/kit.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import kit
import pyarrow as pa
import trino_client
from pyspark.sql import SparkSession

from .data import ID
from .judges import Judge, Source
from .questions import Answer, Extremes, Filter, Question, literal
from .ways import NAMESPACE, Job

CATALOG: str = kit.CATALOG
WAREHOUSE: Path = kit.LAKE / NAMESPACE
# Engines generate code for each expression, so a hash for each of 200 columns would take seconds.
COLUMNS_PER_HASH = 20


class Engine(Judge):
    """Answers all questions in one statement, because a statement takes longer than reading the rows."""

    hash_sql: str
    num_columns = 2

    @abstractmethod
    def run(self, statement: str) -> list[Any]: ...

    def hashes(self, table: Any, schema: pa.Schema) -> dict[str, Any]:
        groups = [", ".join(schema.names[i : i + COLUMNS_PER_HASH]) for i in range(1, len(schema), COLUMNS_PER_HASH)]
        hashes = ", ".join(self.hash_sql.format(f"{ID}, {group}") for group in groups)
        (row,) = self.run(f"SELECT count(*), {hashes} FROM {table}")
        return dict(zip(["the number of rows", *(f"one of ({group})" for group in groups)], row, strict=True))

    def answers(self, table: Any, questions: list[Question]) -> list[Answer]:
        numbered = list(enumerate(questions))
        parts = [
            f"SELECT {i} AS q, a, b FROM ({q.sql(table, literal)}) AS e" for i, q in numbered if isinstance(q, Extremes)
        ]
        scans = [
            f"SELECT {i} AS q, {ID} FROM {table} WHERE {q.condition(literal)}" for i, q in numbered if isinstance(q, Filter)
        ]
        if scans:
            parts.append(f"SELECT q, count(*), sum({ID}) FROM ({' UNION ALL '.join(scans)}) AS f GROUP BY q")
        found = {i: (a, b) for i, a, b in self.run(" UNION ALL ".join(parts))}
        return [found.get(i, (0, 0)) for i, _ in numbered]


class AnySpark(Engine):
    hash_sql = "sum(shiftright(xxhash64({}), 24))"  # the sum of millions does not overflow

    def open(self, source: Source) -> Any:
        view = source.directory.name
        self.run(f"CREATE OR REPLACE TEMPORARY VIEW {view} USING parquet OPTIONS (path '{source.directory}')")
        return view


class Spark(AnySpark):
    name = "Spark"

    def __init__(self, session: SparkSession) -> None:
        self.session = session

    def run(self, statement: str) -> list[Any]:
        return self.session.sql(statement).collect()


class SparkOnTables(AnySpark):
    def __init__(self, table_format: str) -> None:
        self.name, self.table_format = f"Spark on {table_format.title()}", table_format

    def reads(self, job: Job) -> bool:
        return job.table_format == self.table_format

    def open(self, source: Source) -> Any:
        if not source.is_output:
            return super().open(source)
        return f"delta.`{source.job.out}`" if self.table_format == "delta" else f"ice.{source.job.table}"

    def run(self, statement: str) -> list[Any]:
        return [list(row.values()) for row in kit.sql(statement)]


TRINO_TYPES = {
    pa.bool_(): "boolean",
    pa.int32(): "integer",
    pa.int64(): "bigint",
    pa.float32(): "real",
    pa.float64(): "double",
    pa.string(): "varchar",
    pa.binary(): "varbinary",
    pa.date32(): "date",
    pa.timestamp("us", "UTC"): "timestamp(6)",
}


def trino_type(kind: pa.DataType) -> str:
    if pa.types.is_decimal(kind):
        return f"decimal({kind.precision}, {kind.scale})"
    if pa.types.is_list(kind):
        return f"array({trino_type(kind.value_type)})"
    return f"row({trino_columns(kind)})" if pa.types.is_struct(kind) else TRINO_TYPES[kind]


def trino_columns(fields: pa.Schema | pa.StructType) -> str:
    return ", ".join(f"{field.name} {trino_type(field.type)}" for field in fields)


class Trino(Engine):
    name = "Trino"
    nan_is_largest = nan_is_maximum = False
    hash_sql = "checksum(ROW({}))"

    def __init__(self, url: str) -> None:
        self.url = url
        self.run(f"CREATE SCHEMA hive.{NAMESPACE}")

    def open(self, source: Source) -> Any:
        table = f"hive.{source.job.table}_{source.directory.name}"
        properties = f"format = 'PARQUET', external_location = '{source.directory.as_uri()}'"
        self.run(f"CREATE TABLE {table} ({trino_columns(source.schema)}) WITH ({properties})")
        return table

    def run(self, statement: str) -> list[Any]:
        return list(trino_client.run(self.url, statement, "hive.timestamp_precision=MICROSECONDS"))


@contextmanager
def judges(trino_url: str, work: Path) -> Iterator[list[Judge]]:
    # None of these settings concerns how Spark reads files.
    settings: dict[str, Any] = {
        "spark.ui.enabled": False,
        "spark.ui.showConsoleProgress": False,
        "spark.log.level": "OFF",
        "spark.driver.memory": "3g",
        "spark.driver.extraJavaOptions": "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=400m",
        "spark.local.dir": str(work / "spark"),
        "spark.sql.warehouse.dir": str(work / "spark"),
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.shuffle.partitions": 1,
        "spark.sql.ui.retainedExecutions": 5,
    }
    with SparkSession.builder.master("local[2]").config(map=settings).getOrCreate() as session:
        yield [Spark(session), Trino(trino_url), SparkOnTables("delta"), SparkOnTables("iceberg")]
