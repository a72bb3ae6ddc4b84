"""One peer's plan for one job, as a process of its own.

    peers.py PLAN JOB

JOB is a JSON object: `source` (a directory of Parquet files), `out`, `codec`,
`threads`, `scratch`, and what is asked: `key` (the column whose values become
directories; with `buckets` the column that is hashed into so many partitions) and
`order` (the column that rows of a partition are sorted by, in the plans that sort).
The key does not stay in the files where it is in the directory names.

bench/run.py starts this script and takes the time of the plan alone: a program that uses
a library has started Python and imported it before. For the start of a JVM or of Ray,
see `spark_write` and `daft_ray`.

The plans of run.py were chosen by trying what its documentation offers on the event data (2 M
and 10 M rows); where two are best on different data, both are here.
"""

from __future__ import annotations

import contextlib
import importlib
import json
import os
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from measure import timed_call

Plan = dict[str, Any]


def duckdb_copy(job: Plan, order_by: list[str] | None) -> None:
    import duckdb

    key, columns = job["key"], "*"
    if job["buckets"]:
        # PARTITION_BY leaves its columns out of the files, so the bucket is not stored.
        key, columns = "bucket", f"*, hash({job['key']}) % {job['buckets']} AS bucket"
    order = f"ORDER BY {', '.join([key, *order_by])}" if order_by is not None else ""
    connection = duckdb.connect(config={"threads": job["threads"], "temp_directory": job["scratch"]})
    connection.execute(
        f"COPY (SELECT {columns} FROM read_parquet('{job['source']}/*.parquet') {order}) "
        f"TO '{job['out']}' (FORMAT parquet, PARTITION_BY ({key}), COMPRESSION {job['codec']})"
    )


def duckdb_partition(job: Plan) -> None:
    # DuckDB's plain way. Since 2.0 its defaults are its best: more open files or
    # preserve_insertion_order=false change neither time nor the number of files.
    duckdb_copy(job, order_by=None)


def duckdb_sorted(job: Plan) -> None:
    # Lets the sort do the grouping: few open files at a time, and DuckDB's way to sorted files. Before
    # 2.0 it was its fastest plan on the event data; it needs the most memory.
    duckdb_copy(job, order_by=[job["order"]] if job["order"] else [])


def duckdb_text(job: Plan) -> None:
    # The columns and their types are detected, as Sluice does it.
    import duckdb

    read = "read_json" if any(name.endswith(".ndjson") for name in os.listdir(job["source"])) else "read_csv"
    connection = duckdb.connect(config={"threads": job["threads"], "temp_directory": job["scratch"],
                                        "memory_limit": job["memory"]})
    os.makedirs(job["out"])
    connection.execute(f"COPY (FROM {read}('{job['source']}/*')) TO '{job['out']}/data.parquet' "
                       f"(FORMAT parquet, COMPRESSION {job['codec']})")


def polars_text(job: Plan) -> None:
    # The streaming sink. It keeps no memory limit.
    import polars

    files = f"{job['source']}/*"
    is_json = any(name.endswith(".ndjson") for name in os.listdir(job["source"]))
    rows = polars.scan_ndjson(files) if is_json else polars.scan_csv(files, try_parse_dates=True)
    rows.sink_parquet(f"{job['out']}/data.parquet", compression=job["codec"], mkdir=True)


def polars_avro(job: Plan) -> None:
    import polars

    os.makedirs(job["out"])
    for name in sorted(os.listdir(job["source"])):
        polars.read_avro(f"{job['source']}/{name}").write_parquet(f"{job['out']}/{name}.parquet", compression=job["codec"])


def duckdb_query(job: Plan) -> None:
    import duckdb

    connection = duckdb.connect(config={"threads": job["threads"], "temp_directory": job["scratch"],
                                        "memory_limit": job["memory"]})
    for name, path in job["tables"].items():
        connection.execute(f"CREATE VIEW {name} AS FROM read_parquet('{path}/*.parquet')")
    os.makedirs(job["out"])
    connection.execute(f"COPY ({job['sql']}) TO '{job['out']}/data.parquet' (FORMAT parquet, COMPRESSION {job['codec']})")


def duckdb_order(job: Plan) -> None:
    """One sorted file."""
    import duckdb

    connection = duckdb.connect(config={"threads": job["threads"], "temp_directory": job["scratch"],
                                        "memory_limit": job["memory"]})
    os.makedirs(job["out"])
    connection.execute(f"COPY (FROM read_parquet('{job['source']}/*.parquet') ORDER BY {job['order']}) "
                       f"TO '{job['out']}/data.parquet' (FORMAT parquet, COMPRESSION {job['codec']})")


def polars_write(polars: Any, frame: Any, job: Plan) -> None:
    key = polars.col(job["key"])
    if job["buckets"]:
        key = (key.hash() % job["buckets"]).alias("bucket")
    frame.sink_parquet(
        polars.PartitionBy(job["out"], key=key, include_key=False), mkdir=True, compression=job["codec"]
    )


def polars_sink(job: Plan) -> None:
    # What the documentation recommends, and the plan with the least memory: streaming from scan to sink.
    # Other chunk sizes and maintain_order=False do not make it faster.
    import polars

    polars_write(polars, polars.scan_parquet(f"{job['source']}/*.parquet"), job)


def polars_rechunk(job: Plan) -> None:
    # One piece of memory per column before the sink: on data that fits well into memory 1.5 times
    # faster than streaming many small files, at a higher peak.
    import polars

    polars_write(polars, polars.scan_parquet(f"{job['source']}/*.parquet").collect().rechunk().lazy(), job)


def polars_sorted(job: Plan) -> None:
    # The sink keeps the order of rows, so sorting by the column alone is enough; sorting by (key, column)
    # takes 40 % longer on 10 M rows, and partition_by with a sort of every part 20 % longer on 2 M.
    import polars

    polars_write(polars, polars.scan_parquet(f"{job['source']}/*.parquet").sort(job["order"]), job)


def polars_order(job: Plan) -> None:
    """One sorted file."""
    import polars

    frame = polars.scan_parquet(f"{job['source']}/*.parquet").sort(job["order"])
    frame.sink_parquet(f"{job['out']}/data.parquet", mkdir=True, compression=job["codec"])


@contextlib.contextmanager
def measured() -> Iterator[None]:
    """Marks the block that `run_prepared` measures. The process lives on until its usage has been read."""
    print("ready", file=sys.__stdout__, flush=True)
    sys.stdin.readline()
    yield
    print("done", file=sys.__stdout__, flush=True)
    sys.stdin.read()


SPARK_CLUSTER = "local-cluster[3,1,2048]"


def spark_session(job: Plan, master: str | None) -> Any:
    import pyspark
    from pyspark.sql import SparkSession

    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    # The workers of a local cluster start the program that is there, and write their logs there.
    os.environ["SPARK_HOME"] = job["scratch"]
    for directory in ("bin", "jars"):
        os.symlink(Path(pyspark.__file__).with_name(directory), Path(job["scratch"], directory))
    session = (
        SparkSession.builder.master(master or f"local[{job['threads']}]")
        .config("spark.driver.memory", "8g")
        .config("spark.executor.memory", "2g")
        .config("spark.ui.enabled", "false")
        .config("spark.local.dir", job["scratch"])
        .config("spark.sql.warehouse.dir", job["scratch"])
        .config("spark.sql.session.timeZone", "UTC")
        .config("spark.sql.parquet.compression.codec", job["codec"])
        .config("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MICROS")
        .getOrCreate()
    )
    session.sparkContext.setLogLevel("ERROR")
    return session


def spark_write(job: Plan, tables: dict[str, str], write: Callable[[Any, dict[str, Any]], None],
                master: str | None = None) -> None:
    """Calls write(session, tables) with DataFrames of the tables' files. The start of the JVM is not measured, nor the
    first read of the footers: a Spark cluster is there before the job."""
    session = spark_session(job, master)
    session.read.parquet(job["source"]).limit(1).collect()
    with measured():
        write(session, {name: session.read.parquet(path) for name, path in tables.items()})
    session.stop()


def spark_rebalance(job: Plan, master: str | None = None) -> None:
    # The rebalance hint lets adaptive execution size the write tasks: 500 files where the obvious
    # repartition(16, device_id) makes 8,000, and faster than repartition(500, type), in which one
    # task has a quarter of the rows.
    spark_write(job, {"rows": job["source"]}, lambda _session, tables:
                tables["rows"].hint("rebalance", job["key"]).write.partitionBy(job["key"]).parquet(job["out"]), master)


def spark_cluster(job: Plan) -> None:
    spark_rebalance(job, SPARK_CLUSTER)


def spark_hash(job: Plan) -> None:
    spark_write(job, {"rows": job["source"]}, lambda _session, tables:
                tables["rows"].repartition(job["buckets"], job["key"]).write.parquet(job["out"]), SPARK_CLUSTER)


def spark_query(job: Plan) -> None:
    def write(session: Any, tables: dict[str, Any]) -> None:
        for name, table in tables.items():
            table.createOrReplaceTempView(name)
        session.sql(job["sql"]).write.parquet(job["out"])

    spark_write(job, job["tables"], write)


def daft_write(job: Plan, tasks: int = 0) -> None:
    import daft

    rows = daft.read_parquet(f"{job['source']}/*.parquet")
    if tasks:
        rows = rows.repartition(tasks, job["key"])
    rows.write_parquet(job["out"], partition_cols=[job["key"]], compression=job["codec"])


@contextlib.contextmanager
def ray_home() -> Iterator[str]:
    """Keeps Ray and Daft on loopback and from reporting their use, and returns a directory for Ray's sessions."""
    # Ray reads these when it is imported. The last one makes it use the loopback address.
    os.environ |= {"DO_NOT_TRACK": "1", "RAY_USAGE_STATS_ENABLED": "0", "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}
    # The sockets need a short path.
    with tempfile.TemporaryDirectory(prefix="ray-", ignore_cleanup_errors=True) as home:
        # Without this file Ray asks the metadata services of three clouds where it runs, even if it reports no usage.
        Path(home, "ray_bootstrap_config.yaml").write_text("provider: {type: local}\n")
        os.environ |= {"HOME": home, "RAY_TMPDIR": home}
        with contextlib.redirect_stdout(sys.stderr):
            yield home


def daft_ray(job: Plan) -> None:
    """Three CPUs on loopback. The start of Ray's processes is not measured, nor that of Daft's: a cluster is there
    before the job."""
    with ray_home() as home:
        import daft
        import ray

        ray.init(address="local", num_cpus=3, include_dashboard=False, log_to_driver=False, _temp_dir=home,
                 _node_ip_address="127.0.0.1")
        daft.set_runner_ray()
        daft.read_parquet(f"{job['source']}/*.parquet").limit(1).collect()
        # One task for each CPU. Without this, each task of the scan writes a file for each value: many more files, and
        # three times the time.
        with measured():
            daft_write(job, tasks=3)
        ray.shutdown()


@contextlib.contextmanager
def ray_nodes(job: Plan) -> Iterator[None]:
    """Three nodes with one CPU and an object store of 2 GiB each. Ray does not limit the memory of their workers."""
    with ray_home():
        import ray
        from ray.cluster_utils import Cluster

        cluster = Cluster()
        try:
            for _ in range(3):
                cluster.add_node(num_cpus=1, object_store_memory=2 << 30, include_dashboard=False,
                                 node_ip_address="127.0.0.1", object_spilling_directory=job["scratch"])
            ray.init(address=cluster.address, log_to_driver=False, _node_ip_address="127.0.0.1")
            yield
        finally:
            ray.shutdown()
            cluster.shutdown()


def daft_flight(job: Plan) -> None:
    with ray_nodes(job):
        import daft

        daft.set_runner_ray()
        daft.set_execution_config(shuffle_algorithm="flight_shuffle", flight_shuffle_dirs=[job["scratch"]])
        files = f"{job['source']}/*.parquet"
        daft.read_parquet(files).limit(1).collect()
        with measured():
            rows = daft.read_parquet(files).repartition(job["buckets"], job["key"])
            rows.write_parquet(job["out"], compression=job["codec"])


def ray_data(job: Plan, on_disk: bool = False) -> None:
    with ray_nodes(job):
        import ray.data

        context = ray.data.DataContext.get_current()
        context.enable_progress_bars = False
        context.use_disk_based_hash_shuffle = on_disk
        ray.data.read_parquet(job["source"]).take(1)
        with measured():
            rows = ray.data.read_parquet(job["source"]).repartition(job["buckets"], keys=[job["key"]])
            rows.write_parquet(job["out"], compression=job["codec"])


# Plans that are one call of the library whose name they begin with.
CALLS: dict[str, Callable[[Plan], None]] = {
    "duckdb": duckdb_partition,
    "duckdb-sorted": duckdb_sorted,
    "duckdb-text": duckdb_text,
    "polars-text": polars_text,
    "duckdb-order": duckdb_order,
    "polars": polars_sink,
    "polars-rechunk": polars_rechunk,
    "polars-sorted": polars_sorted,
    "polars-order": polars_order,
    "polars-avro": polars_avro,
    "duckdb-query": duckdb_query,
    "daft": daft_write,
}
# Plans that start other processes, and print `ready` and `done`.
CLUSTERS: dict[str, Callable[[Plan], None]] = {
    "spark": spark_rebalance,
    "spark-cluster": spark_cluster,
    "spark-query": spark_query,
    "daft-ray": daft_ray,
    "spark-hash": spark_hash,
    "daft-flight": daft_flight,
    "ray-data": ray_data,
    "ray-data-disk": lambda job: ray_data(job, on_disk=True),
}


def main(plan: str, job: Plan) -> None:
    if plan in CLUSTERS:
        CLUSTERS[plan](job)
        return
    # The libraries read these when they are imported, not later.
    os.environ |= {"POLARS_MAX_THREADS": str(job["threads"]), "POLARS_TEMP_DIR": job["scratch"], "DO_NOT_TRACK": "1"}
    importlib.import_module(plan.partition("-")[0])
    with timed_call():
        CALLS[plan](job)


if __name__ == "__main__":
    main(sys.argv[1], json.loads(sys.argv[2]))
