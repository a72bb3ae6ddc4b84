"""Makes the Delta tables of compaction.py, and reads their rows.

    compactiondata.py WRITER DIR SOURCE CODEC    WRITER is deltalake, duckdb or spark
    compactiondata.py content DIR THREADS SCANS  prints JSON; DIR can also be a plain directory

The rows of each file of SOURCE are dealt to ten partitions, as by a stream that appends to all of them.
"""

from __future__ import annotations

import json
import os
import sys
import time
from pathlib import Path
from typing import Any

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable, Field, Schema, WriterProperties, convert_to_deltalake, write_deltalake

from measure import data_files

PARTITIONS = 10


def dealt(file: Path) -> pa.Table:
    rows = pq.read_table(file)
    return rows.append_column("shard", pa.array([i % PARTITIONS for i in range(len(rows))], pa.int64()))


def with_deltalake(directory: Path, source: Path, codec: Any) -> None:
    for file in sorted(data_files(source)):
        write_deltalake(directory, dealt(file), mode="append", partition_by=["shard"],
                        writer_properties=WriterProperties(compression=codec.upper()))


def add_log(directory: Path) -> None:
    long: Any = "long"
    convert_to_deltalake(directory, partition_by=Schema([Field("shard", long)]), partition_strategy="hive")


def with_duckdb(directory: Path, source: Path, codec: str) -> None:
    for file in sorted(data_files(source)):
        duckdb.register("dealt", dealt(file))
        duckdb.execute(f"COPY dealt TO '{directory}' (FORMAT parquet, COMPRESSION {codec}, PARTITION_BY (shard), APPEND)")
    add_log(directory)


def with_spark(directory: Path, source: Path, codec: str) -> None:
    from pyspark.sql import SparkSession, functions

    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    builder = SparkSession.builder.master("local[2]")
    for key, value in {"ui.enabled": "false", "log.level": "ERROR", "sql.parquet.compression.codec": codec,
                       "sql.parquet.outputTimestampType": "TIMESTAMP_MICROS"}.items():
        builder = builder.config(f"spark.{key}", value)
    session = builder.getOrCreate()
    for file in sorted(data_files(source)):
        rows = session.read.parquet(str(file)).coalesce(1)
        rows = rows.withColumn("shard", functions.monotonically_increasing_id() % PARTITIONS)
        rows.write.partitionBy("shard").mode("append").parquet(str(directory))
    session.stop()
    for other in [*directory.rglob(".*.crc"), directory / "_SUCCESS"]:
        other.unlink()
    add_log(directory)


def content(directory: Path, threads: int, scans: int) -> dict[str, Any]:
    is_table = (directory / "_delta_log").exists()
    files = DeltaTable(directory).file_uris() if is_table else list(map(str, directory.glob("shard=*/*.parquet")))
    connection = duckdb.connect(config={"threads": threads, "enable_external_file_cache": False})
    query = f"SELECT count(*), sum(hash(*COLUMNS(*)))::VARCHAR FROM read_parquet({files}, hive_partitioning = true)"
    seconds = []
    for _ in range(scans):
        began = time.perf_counter()
        (answer,) = connection.execute(query).fetchall()
        seconds.append(time.perf_counter() - began)
    return {"content": answer, "files": len(files), "bytes": sum(map(os.path.getsize, files)), "seconds": min(seconds)}


if __name__ == "__main__":
    command, first, second, third = sys.argv[1:]
    if command == "content":
        print(json.dumps(content(Path(first), int(second), int(third))))
    else:
        {"deltalake": with_deltalake, "duckdb": with_duckdb, "spark": with_spark}[command](Path(first), Path(second), third)
