"""The jobs of cores.py: the programs of Sluice, DuckDB and Polars."""

from __future__ import annotations

from dataclasses import dataclass

from everyday import chdb_sort, duckdb_call, polars_call, sluice_call
from measure import Call, Program

# Sluice and DuckDB find the dates in CSV by themselves. Polars is told, so that it needs no larger sample.
DATES = {"flightscsv": "{'time_hour': pl.Datetime}", "orderscsv": "{'o_orderdate': pl.Date}"}
FRAME = "import polars as pl, pyarrow; frame = pl.read_parquet('floats/*.parquet').rechunk(); "


@dataclass(frozen=True)
class Job:
    title: str
    folder: str
    bar: float  # for two cores: the time of the faster peer divided by that of Sluice
    partition: str = ""
    order: str = ""
    suffix: str = "parquet"
    to: str = "parquet"
    codec: str = "zstd"  # of Parquet


JOBS = {
    "events": Job("Partition 200 files of events", "events", 2.1, "type", codec="snappy"),
    "merge": Job("Merge them into one file", "events", 1.5, codec="snappy"),
    "narrow": Job("Partition four columns", "narrow", 1, "k", codec="snappy"),
    "sort": Job("Sort four columns by a text", "narrow", 1.7, order="name", codec="snappy"),
    "csv": Job("Partition CSV", "csv", 1.1, "k", suffix="csv", codec="snappy"),
    "gzip": Job("Partition 16 files with gzip", "gzip", 1, "k", suffix="csv.gz", codec="snappy"),
    "ndjson": Job("Partition NDJSON", "ndjson", 1.4, "k", suffix="ndjson", codec="snappy"),
    "frame": Job("Write a frame of Polars", "floats", 1, "day", codec="snappy"),
    "compact": Job("Compact one partition", "events", 1, codec="snappy"),
    "flights": Job("Partition flights", "flights", 1.7, "carrier"),
    "flights-csv-in": Job("Flights from CSV", "flightscsv", 2.3, suffix="csv"),
    "flights-csv-out": Job("Flights to CSV", "flights", 1.2, to="csv"),
    "flights-json-out": Job("Flights to NDJSON", "flights10", 1.2, to="ndjson"),
    "flights-sort": Job("Sort flights by destination", "flights", 1.5, order="dest"),
    "lineitem": Job("Partition lineitem", "lineitem", 1.6, "l_shipmode"),
    "orders-csv-in": Job("Orders from CSV", "orderscsv", 1.5, suffix="csv"),
    "nested": Job("Partition nested rows", "nested", 1.3, "kind"),
    "nested-json-in": Job("Nested rows from NDJSON", "nestedjson", 1.2, suffix="ndjson"),
    "vectors": Job("Partition embeddings", "vectors", 1, "shard"),
    "documents": Job("Partition documents", "documents", 1, "kind"),
    "decimals-sort": Job("Sort wide decimals", "decimals", 1.2, order="account"),
    "trades-sort": Job("Sort trades by time", "trades", 1.2, order="traded"),
    "words": Job("Partition lists of words", "words", 1.2, "part"),
}


def program(name: str, sluice: str, threads: int) -> Program:
    """Returns the program of Sluice. A compaction finds its input in out/rows."""
    job = JOBS[name]
    if name == "frame":
        return sluice_call(sluice, "sluice.write_dataset(frame, 'out/rows', partition_by=['day'], "
                           f"compression='{job.codec}', threads={threads})", FRAME)
    common = ["--threads", str(threads), *["--compression", job.codec] * (job.to == "parquet")]
    if name == "compact":
        return [sluice, "compact", "out/rows", *common]
    if name == "merge":
        layout = ["-n", "1"]
    elif job.partition:
        layout = ["--partition-by", job.partition]
    elif job.order:
        layout = ["--range-by", job.order, "--sort-within", job.order]
    else:
        return [sluice, "convert", job.folder, f"out/all.{job.to}", *common]
    return [sluice, "repartition", job.folder, *layout, "--out", "out/rows", "--format", job.to, *common]


def calls(name: str) -> dict[str, Call]:
    """Returns the calls of the peers."""
    job = JOBS[name]
    files = f"{job.folder}/*.{job.suffix}"
    dates = f", schema_overrides={DATES[job.folder]}" if job.folder in DATES else ""
    start, table, frame = "", f"'{files}'", f"pl.scan_{job.suffix.split('.')[0]}('{files}'{dates})"
    if name == "frame":
        start, table, frame = FRAME, "frame", "frame.lazy()"
    query = f"from {table}" + (f" order by {job.order}" if job.order else "")
    options = f"format {job.to.removeprefix('nd')}" + f", compression {job.codec}" * (job.to == "parquet")
    options += f", partition_by {job.partition}" if job.partition else ""
    frame += f".sort('{job.order}')" if job.order else ""
    path = "out/rows" if job.partition else f"out/all.{job.to}"
    target = f"pl.PartitionBy('{path}', key='{job.partition}', include_key=False)" if job.partition else f"'{path}'"
    target += f", compression='{job.codec}'" * (job.to == "parquet")
    sink = f".sink_{job.to}({target}, mkdir=True)"
    found = {"DuckDB": duckdb_call(f"({query}) to '{path}' ({options})", start), "Polars": polars_call(frame + sink, start)}
    if job.partition and name != "frame":
        # With many small files or many partitions, this is faster than streaming.
        found["Polars, in memory"] = polars_call(f"{frame}.collect().rechunk().lazy(){sink}")
    if job.order:
        found["chDB"] = chdb_sort(files, job.order, path, job.codec)
    return found
