"""The scenarios: what is run, on which data, against whom, and what has to come out.

Sizes and bars are those that Sluice has set itself; a bar that is missed is printed as missed.
"""

from __future__ import annotations

from argparse import Namespace
from dataclasses import replace

import contest
import floor
import scaling
import scan
from bars import FASTEST, Bar, Limit
from contest import Pair, Scenario
from contestants import Job
from datasets import DataSet, Made, make
from harness import Report

# The event landing data: 500 types, a quarter of all rows of one of them, files in order of time.
EVENTS_S = DataSet("events", 2_000_000, 200)
EVENTS_M = DataSet("events", 10_000_000, 200)
EVENTS_TINY = DataSet("events", 1_600_000, 20_000)
BY_TYPE = Job(partition_by="type", order="ts")
SORTED = Job(partition_by="type", sort_within="ts")


def against(*peers: str) -> tuple[Pair, ...]:
    return tuple(("sluice", peer) for peer in peers)


PARTITIONING = against("duckdb", "duckdb-sorted", "polars", "polars-rechunk")
SORTING = against("duckdb-sorted", "polars-sorted")

# At most 3 % more bytes than DuckDB writes.
SIZE = Bar("size", "duckdb", round(1 / 1.03, 3))


def event_job(name: str, about: str, data: DataSet, polars_memory: float) -> Scenario:
    """The event job with both codecs. What is asked of memory depends on the size of the data."""
    memory = (Bar("rss", "duckdb", 3), Bar("rss", "polars", polars_memory))
    return Scenario(name, about, data, BY_TYPE, PARTITIONING, ("snappy", "zstd"),
                    {"snappy": (Bar("wall", FASTEST, 2.1), *memory, SIZE), "zstd": (Bar("wall", FASTEST, 1.7), SIZE)})


def snappy(name: str, about: str, data: DataSet, job: Job, pairs: tuple[Pair, ...], *bars: Bar | Limit) -> Scenario:
    return Scenario(name, about, data, job, pairs, bars={"snappy": bars})



def text(recipe: str, name: str) -> Scenario:
    """Text files of 2 GB (as CSV) to Parquet."""
    readings = DataSet("readings", 29_000_000, 8)
    return snappy(
        recipe,
        f"{name} to Parquet, with detected types",
        DataSet(recipe, readings.rows, readings.files, readings),
        Job(n=1, memory="1GiB"),
        against("duckdb-text", "polars-text"),
        Bar("cpu", "duckdb-text", 1),
        Bar("cpu", "polars-text", 1),
    )


def frame_job() -> Scenario:
    """The bars are the same for both codecs. Memory is in MB: 700 MiB."""
    ways = tuple(("sluice-frame", f"{way}-frame") for way in ("polars", "duckdb", "pandas", "pyarrow", "threads"))
    bars: tuple[Bar | Limit, ...] = (
        *(Bar(metric, f"{way}-frame", at_least, base="sluice-frame")
          for way, at_least in (("polars", 1.3), ("threads", 3)) for metric in ("wall", "cpu")),
        Limit("rss", "sluice-frame", 734),
    )
    return Scenario("dataframe", "a DataFrame of pandas with 30 columns, by day; memory is what the write adds",
                    DataSet("scores", 5_000_000, 8), Job(partition_by="day"), ways, ("snappy", "zstd"),
                    {"snappy": bars, "zstd": bars})


def polars_frame_job() -> Scenario:
    base, peer = "sluice-polars", "polars-sink"
    return snappy("dataframe-polars", "a DataFrame of Polars with random numbers, by day; memory is what the write adds",
                  DataSet("floats", 5_000_000, 8), Job(partition_by="day"), ((base, peer),),
                  Bar("wall", peer, 1.15, base=base), Bar("cpu", peer, 1, base=base), Limit("rss", base, 734))


def sort_job() -> Scenario:
    """A sort of the whole data, fused and staged. Only DuckDB keeps a limit of memory, too."""
    bases = {"sluice": 2.1, "sluice-staged": 1.5}
    bars = [bar for base, at_least in bases.items()
            for bar in (Bar("wall", "duckdb-order", at_least, base=base), Limit("rss", base, 1074))]
    return snappy("sort", "a global sort of random bytes", DataSet("noise", 20_000_000, 20),
                  Job(range_by="k", sort_within="k", memory="1GiB"),
                  tuple((base, peer) for base in bases for peer in ("duckdb-order", "polars-order")), *bars)


def large_sort_job() -> Scenario:
    """20 GB: more than the page cache holds. A pair takes minutes, so only one is compared."""
    return replace(sort_job(), name="sort-large", data=DataSet("noise", 180_000_000, 180), pairs=against("duckdb-order"),
                   bars={"snappy": (Bar("wall", "duckdb-order", 1.5), Limit("rss", "sluice", 1074))})


def query_job(name: str, about: str, data: DataSet, sql: str, other: DataSet | None = None) -> Scenario:
    """Spark's time is at least four times Sluice's, and Sluice's at most 1.3 times that of DuckDB alone."""
    def run(scenario: Scenario, codec: str, made: Made, options: Namespace, report: Report) -> None:
        keys = make(other.resized(made.rows // (data.rows // other.rows), None), options) if other else None
        job = replace(scenario.job, other=str(keys.path) if keys else "")
        contest.compare(replace(scenario, job=job), codec, made, options, report)

    base = "sluice-query"
    return Scenario(
        name,
        about,
        data,
        Job(sql=sql, memory="2GiB"),
        ((base, "duckdb-query"), (base, "spark-query")),
        run=run,
        bars={
            "snappy": (Bar("wall", "duckdb-query", round(1 / 1.3, 3), base=base), Bar("wall", "spark-query", 4, base=base))
        },
    )


LIST = (
    event_job("events-s", "the event job, 200 files of 10,000 rows", EVENTS_S, polars_memory=2),
    event_job("events-m", "the event job, 200 files of 50,000 rows", EVENTS_M, polars_memory=3),
    snappy("events-tiny", "the event job, 20,000 files of 80 rows",
           EVENTS_TINY, BY_TYPE, PARTITIONING, Bar("wall", FASTEST, 2.5)),
    snappy("events-tiny-staged", "the event job with map outputs as files, 20,000 files of 80 rows",
           EVENTS_TINY, BY_TYPE, tuple(("sluice-staged", peer) for _, peer in PARTITIONING),
           Bar("wall", FASTEST, 1.3, base="sluice-staged")),
    snappy("events-sorted", "the event job with sorted files, input nearly in order of time",
           EVENTS_S, SORTED, SORTING, Bar("wall", FASTEST, 2.5)),
    snappy("events-sorted-m", "the event job with sorted files, input nearly in order of time",
           EVENTS_M, SORTED, SORTING, Bar("wall", FASTEST, 2.5)),
    snappy("events-shuffled", "the event job with sorted files, input in no order at all",
           DataSet("shuffled", EVENTS_S.rows, 200, EVENTS_S), SORTED, SORTING, Bar("wall", FASTEST, 1.5)),
    snappy("events-shuffled-m", "the event job with sorted files, input in no order at all",
           DataSet("shuffled", EVENTS_M.rows, 200, EVENTS_M), SORTED, SORTING, Bar("wall", FASTEST, 1.5)),
    snappy("lineitem", "16 columns like TPC-H's lineitem, by ship date (2,526 values)",
           DataSet("lineitem", 6_000_000, 60), Job(partition_by="l_shipdate"), PARTITIONING, Bar("wall", FASTEST, 2.5)),
    snappy("wide", "200 numeric columns, by hash into 64",
           DataSet("wide", 1_000_000, 100), Job(by="id", n=64), PARTITIONING, Bar("wall", FASTEST, 2.5)),
    snappy("json", "rows of about 4 kB of JSON, by a key of 200 values",
           DataSet("json", 250_000, 50), Job(partition_by="tenant"), PARTITIONING, Bar("wall", FASTEST, 2.5)),
    # The bar is for 100 million rows (--rows 100000000); this many are for a first look.
    snappy("narrow", "4 columns, by a key of 1,000 values",
           DataSet("narrow", 10_000_000, 200), Job(partition_by="device"), PARTITIONING, Bar("wall", FASTEST, 1.5)),
    Scenario("scaling", "CPU per row of the event job as data grows, in memory and with a limit at which it spills",
             DataSet("repeated", 5 * EVENTS_M.rows, 5 * EVENTS_M.files, EVENTS_M), BY_TYPE,
             run=scaling.scale),
    snappy("pure", "the event job on row groups of one type each, which can be copied as they are",
           DataSet("pure", EVENTS_M.rows, 500, EVENTS_M), BY_TYPE, against("duckdb"), Bar("cpu", "duckdb", 20)),
    snappy("cluster", "the event job on a coordinator and three executors on loopback", EVENTS_S, BY_TYPE,
           (("sluice", "cluster"), ("sluice", "cluster-grpc"), ("cluster", "spark")), Bar("cpu", "cluster", at_most=1.6),
           Bar("cpu", "cluster-grpc", at_most=2), Bar("wall", "spark", 6, base="cluster")),
    snappy("distributed", "the event job on clusters and in one process", EVENTS_M, BY_TYPE,
           (("sluice", "cluster"), ("sluice", "cluster-grpc"), ("sluice", "daft"), ("sluice", "spark"),
            ("cluster", "daft-ray"), ("cluster", "spark-cluster")),
           Bar("cpu", "cluster", at_most=1.6), Bar("cpu", "cluster-grpc", at_most=1.6),
           Bar("wall", FASTEST, 1, base="cluster")),
    sort_job(),
    large_sort_job(),
    text("csv", "CSV"),
    text("csv-gz", "compressed CSV"),
    text("ndjson", "NDJSON"),
    snappy("avro", "Avro files of fastavro to Parquet", DataSet("avro", 10_000_000, 8, DataSet("readings", 10_000_000, 8)),
           Job(n=1, memory="1GiB"), against("polars-avro"), Bar("cpu", "polars-avro", 1)),
    frame_job(),
    polars_frame_job(),
    query_job("query-group", "a group-by with a hundredth of the rows as keys", DataSet("keyed", 100_000_000, 16),
              "select key, count(*) as n, cast(sum(amount) as bigint) as total, max(moment) as last from rows group by key"),
    query_job("query-distinct", "a group-by whose keys are different texts", DataSet("distinct", 100_000_000, 16),
              "select key, count(*) as n, cast(sum(amount) as bigint) as total from rows group by key"),
    query_job("query-join", "a join with a table of a fiftieth of the rows", DataSet("keyed", 50_000_000, 16),
              "select rows.key, rows.amount, rows.moment, keys.name from rows join keys on rows.key = keys.key",
              DataSet("keys", 1_000_000, 4)),
    Scenario("scan", "how fast others read the event job's output, Sluice's against DuckDB's", EVENTS_S, BY_TYPE,
             codecs=("snappy", "zstd"), run=scan.compare),
)
# The floor below each scenario in which Sluice partitions against all peers.
FLOORS = tuple(Scenario(f"floor-{above.name}", f"what no plan can leave out of {above.name}", above.data, above.job,
                        run=floor.compare) for above in LIST if above.pairs == PARTITIONING)
SCENARIOS = {scenario.name: scenario for scenario in LIST + FLOORS}
