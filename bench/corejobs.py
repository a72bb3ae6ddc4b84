"""The jobs of cores.py: their data, and the programs of Sluice, DuckDB and Polars."""

from __future__ import annotations

import subprocess
from dataclasses import dataclass
from pathlib import Path

import duckdb

from shapes import SCALABLE, SHAPES

PACKAGE = Path(__file__).resolve().parent.parent / "python" / "src"
ROWS = ("select i as id, (hash(i) % 50)::int as k, (hash(i, 1) % 100000) / 100 as amount, "
        "'user' || hash(i, 2) % 500000 as name from range({}, {}) t(i)")
# folder: the suffix, the files, the rows of each
FOUR_COLUMNS = {"narrow": ("parquet", 40, 500_000), "csv": ("csv", 1, 10**7), "gzip": ("csv.gz", 16, 500_000),
                "ndjson": ("ndjson", 1, 6 * 10**6)}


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


@dataclass(frozen=True)
class Call:
    """Python code, of which only the job is measured."""

    start: str
    job: str


def is_scalable(folder: str) -> bool:
    return folder in ("events", *SCALABLE, *FOUR_COLUMNS)


def make_data(folder: Path, sluice: str, times: int = 1) -> None:
    """Makes the events, or a folder of SHAPES or FOUR_COLUMNS. A scalable one gets a number of times its files."""
    if folder.name == "events":
        size = ["--rows", str(2_000_000 * times), "--files", str(200 * times)]
        subprocess.run([sluice, "gen", "events", "--out", folder, *size], check=True, capture_output=True)
        return
    partial = folder.with_suffix(".partial")
    partial.mkdir(exist_ok=True)
    duckdb.sql("set enable_progress_bar = false")
    if folder.name in SCALABLE:
        SCALABLE[folder.name](partial, times=times)
    elif folder.name in SHAPES:
        SHAPES[folder.name](partial)
    else:
        suffix, files, rows = FOUR_COLUMNS[folder.name]
        for i in range(files * times):
            duckdb.sql(f"copy ({ROWS.format(i * rows, (i + 1) * rows)}) to '{partial}/{i:02}.{suffix}'"
                       + " (format json)" * (suffix == "ndjson"))
    partial.rename(folder)


def command(name: str, sluice: str, threads: int) -> list[str]:
    """Returns the command of Sluice. A compaction finds its input in out/rows."""
    job = JOBS[name]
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


def programs(name: str, sluice: str, threads: int) -> dict[str, Call | list[str]]:
    """Returns the program of each engine. It writes to the directory out."""
    job = JOBS[name]
    files = f"{job.folder}/*.{job.suffix}"
    ours: Call | list[str] = command(name, sluice, threads)
    # Sluice and DuckDB find the dates in CSV by themselves.
    dates = ", try_parse_dates=True, infer_schema_length=10000" * (job.suffix == "csv" and job.folder in SHAPES)
    start, table, frame = "", f"'{files}'", f"pl.scan_{job.suffix.split('.')[0]}('{files}'{dates})"
    if name == "frame":
        start = f"import polars as pl, pyarrow; frame = pl.read_parquet('{files}').rechunk(); "
        table, frame = "frame", "frame.lazy()"
        ours = Call(f"{start}import sys; sys.path.insert(0, {str(PACKAGE)!r}); import sluice",
                    "sluice.write_dataset(frame, 'out/rows', partition_by=['day'], "
                    f"compression='{job.codec}', threads={threads})")
    query = f"from {table}" + (f" order by {job.order}" if job.order else "")
    options = f"format {job.to.removeprefix('nd')}" + f", compression {job.codec}" * (job.to == "parquet")
    options += f", partition_by {job.partition}" if job.partition else ""
    frame += f".sort('{job.order}')" if job.order else ""
    path = "out/rows" if job.partition else f"out/all.{job.to}"
    target = f"pl.PartitionBy('{path}', key='{job.partition}', include_key=False)" if job.partition else f"'{path}'"
    target += f", compression='{job.codec}'" * (job.to == "parquet")
    return {
        "Sluice": ours,
        "DuckDB": Call(f"{start}import duckdb; c = duckdb.connect(config={{'threads': {threads}}}); "
                       "c.execute('set enable_progress_bar = false')",
                       f"c.execute(\"copy ({query}) to '{path}' ({options})\")"),
        "Polars": Call(f"{start}import polars as pl", f"{frame}.sink_{job.to}({target}, mkdir=True)"),
    }
