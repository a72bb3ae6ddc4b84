"""The compactions of other programs, for tables.py and compaction.py. Each is a process, with its default file size.

    tablepeers.py spark THREADS DIR CATALOG TABLE    DIR is for its jars and scratch files
    tablepeers.py deltalake THREADS DIR CODEC        DIR is the table
"""

from __future__ import annotations

import os
import sys
from typing import Any

ICEBERG = "org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0"


def spark(threads: str, directory: str, catalog: str, table: str) -> None:
    """The start of the JVM is not measured, nor a first query: a Spark cluster is there before the job."""
    from pyspark.sql import SparkSession

    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    builder = SparkSession.builder.master(f"local[{threads}]")
    for key, value in {
        "driver.memory": "8g", "ui.enabled": "false", "log.level": "ERROR", "jars.packages": ICEBERG,
        "jars.ivy": f"{directory}/ivy", "local.dir": f"{directory}/scratch", "sql.warehouse.dir": f"{directory}/scratch",
        "sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog", "sql.catalog.ice.type": "rest",
        "sql.catalog.ice.uri": catalog, "sql.catalog.ice.rest-metrics-reporting-enabled": "false",
    }.items():
        builder = builder.config(f"spark.{key}", value)
    session = builder.getOrCreate()
    session.sql(f"SELECT * FROM ice.{table}.snapshots").collect()
    print("ready", flush=True)
    sys.stdin.readline()
    session.sql(f"CALL ice.system.rewrite_data_files(table => '{table}')").collect()
    print("done", flush=True)
    # Lives on until it has been measured.
    sys.stdin.read()
    session.stop()


def deltalake(threads: str, directory: str, codec: Any) -> None:
    """The start of Python and the import are not measured."""
    from deltalake import DeltaTable, WriterProperties

    print("ready", flush=True)
    sys.stdin.readline()
    DeltaTable(directory).optimize.compact(max_concurrent_tasks=int(threads),
                                           writer_properties=WriterProperties(compression=codec.upper()))
    print("done", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    plans: dict[str, Any] = {"spark": spark, "deltalake": deltalake}
    plans[sys.argv[1]](*sys.argv[2:])
