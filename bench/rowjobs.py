"""The data and the jobs of rows.py: a deduplication, upserts, a change feed and deletes, for Sluice and for its peers."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import NamedTuple

import deltalake
import duckdb
import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

KEY, VERSION = "event_id", "received_at"
# The retention ends within the second partition of the table.
CUTOFF = "2026-05-01 01:30:00"
EVENTS = "'events/*.parquet'"
FEED = "read_parquet(['events/*.parquet', 'repeats/*.parquet'])"
NEWEST = f"select {KEY}, max({VERSION}) as {VERSION} from {{}} group by all"


class Peer(NamedTuple):
    """Python code. The CPU time of `start` does not count."""

    module: str
    start: str
    job: str


class Job(NamedTuple):
    sluice: list[str]
    peers: dict[str, Peer]
    expected: str  # a query for the rows of the result
    bar: float  # for the best peer except deltalite, whose bar is 1
    in_table: bool = True  # `out` is a copy of the Delta table before the job


def with_changes(rows: pa.Table, random: np.random.Generator) -> pa.Table:
    """Returns 1,000 of some rows as a feed. A fifth of them are deletes, and a fifth have new keys."""
    rows = rows.take(np.sort(random.choice(len(rows), min(1000, len(rows)), replace=False)))
    marks = pa.array(random.choice(["D", "I", "U", "U", "U"], len(rows)))
    at = rows.schema.get_field_index(KEY)
    keys = pc.if_else(pc.equal(marks, "I"), pc.utf8_reverse(rows[KEY]), rows[KEY])
    return rows.set_column(at, rows.field(at), keys).append_column("Op", marks)


def make_data(sluice: str, rows: int) -> None:
    """Writes events, a Delta table of them with a partition for each hour, and batches of changes."""
    subprocess.run([sluice, "gen", "events", "--out", "events", "--rows", str(rows), "--progress", "none"], check=True,
                   stdout=subprocess.DEVNULL)
    files, random = sorted(Path("events").glob("*.parquet")), np.random.default_rng(1)

    def with_hour(t: pa.Table) -> pa.Table:
        return t.append_column("hour", pc.strftime(t["ts"], "%Y%m%d%H"))

    def newer(some: list[Path], share: float) -> pa.Table:
        """Returns a share of the rows of some files, with a later version."""
        t = pa.concat_tables(t.take(np.sort(random.choice(len(t), int(len(t) * share), replace=False)))
                             for t in map(pq.read_table, some))
        at = t.schema.get_field_index(VERSION)
        return t.set_column(at, t.field(at), pc.add(t[VERSION], pa.scalar(3_600_000_000, pa.duration("us"))))

    os.mkdir("repeats")
    for i in range(0, len(files), 10):
        pq.write_table(newer(files[i:i + 10], 0.1), f"repeats/{i:03}.parquet")
        deltalake.write_deltalake("delta", with_hour(pa.concat_tables(map(pq.read_table, files[i:i + 10]))), mode="append",
                                  partition_by=["hour"], writer_properties=deltalake.WriterProperties(compression="SNAPPY"))
    pq.write_table(with_hour(newer(files, 0.01)), "scattered.parquet")
    pq.write_table(with_hour(newer(files[-10:], 0.2)), "recent.parquet")
    pq.write_table(with_changes(with_hour(newer(files, 0.01)), random), "feed.parquet")
    duckdb.sql(f"copy (from (select distinct user_id from {EVENTS} where user_id is not null) "
               "order by hash(user_id) limit 100) to 'people.csv'")


DELTALAKE = ("import deltalake, pyarrow.dataset, pyarrow.parquet as pq\n"
             "snappy = deltalake.WriterProperties(compression='SNAPPY')")


def deduplication() -> Job:
    unique = NEWEST.format(FEED)
    polars = f"""
rows = pl.scan_parquet(['events/*.parquet', 'repeats/*.parquet']).with_row_index()
keys = rows.select('index', '{KEY}', '{VERSION}').sort('{VERSION}')
losers = keys.filter(~pl.col('{KEY}').is_last_distinct()).collect()['index']
rows = rows.filter(~pl.col('index').is_in(losers.implode())).drop('index')
rows.sink_parquet('out/rows.parquet', compression='snappy', mkdir=True)"""
    query = (f"copy (from {FEED} semi join ({unique}) using ({KEY}, {VERSION})) to 'out' "
             "(format parquet, compression snappy, per_thread_output)")
    connect = "import duckdb\ndb = duckdb.connect(config={'threads': 2, 'preserve_insertion_order': False})"
    return Job(["repartition", "events", "repeats", "--out", "out", "--unique-by", KEY, "--newest-by", VERSION],
               {"Polars": Peer("polars", "import polars as pl", polars),
                "DuckDB": Peer("duckdb", connect, f"db.sql({query!r})")}, unique, 1.2, in_table=False)


def upsert(batch: str, bar: float, key: str = KEY) -> Job:
    def merge(on: str, streamed: bool) -> Peer:
        return Peer("deltalake", DELTALAKE, f"""
merge = deltalake.DeltaTable('out').merge(pq.read_table('{batch}'), '{on}', 's', 't', writer_properties=snappy,
                                          streamed_exec={streamed})
merge.when_matched_update_all('s.{VERSION} >= t.{VERSION}').when_not_matched_insert_all().execute()""")

    lite = (f"deltalite.DeltaLiteTable.open(os.path.abspath('out')).upsert(pq.read_table('{batch}'), "
            f"primary_keys=['{KEY}'], partition_key='hour')")
    # Only without streamed_exec does deltalake skip partitions by the values of the batch.
    peers = {"deltalake": merge(f"t.{KEY} = s.{KEY}", True),
             "deltalake, by partition": merge(f"t.{KEY} = s.{KEY} and t.hour = s.hour", False),
             "deltalite": Peer("deltalite", "import deltalite, pyarrow.dataset, pyarrow.parquet as pq", lite)}
    return Job(["repartition", batch, "--out", "out", "--mode", "upsert", "--unique-by", key, "--newest-by", VERSION],
               peers, NEWEST.format(f"read_parquet([{EVENTS}, '{batch}'])"), bar)


def feed() -> Job:
    def merge(on: str, streamed: bool) -> Peer:
        return Peer("deltalake", DELTALAKE, f"""
merge = deltalake.DeltaTable('out').merge(pq.read_table('feed.parquet'), '{on}', 's', 't', writer_properties=snappy,
                                          streamed_exec={streamed})
merge = merge.when_matched_delete('''s."Op" = 'D' and s.{VERSION} >= t.{VERSION}''')
merge = merge.when_matched_update_all('s.{VERSION} >= t.{VERSION}', except_cols=['Op'])
merge.when_not_matched_insert_all('''s."Op" <> 'D' ''', except_cols=['Op']).execute()""")

    peers = {"deltalake": merge(f"t.{KEY} = s.{KEY}", True),
             "deltalake, by partition": merge(f"t.{KEY} = s.{KEY} and t.hour = s.hour", False)}
    newest = NEWEST.format(f"read_parquet([{EVENTS}, 'feed.parquet'])")
    return Job(["repartition", "feed.parquet", "--out", "out", "--mode", "upsert", "--unique-by", KEY,
                "--newest-by", VERSION, "--delete-where", "Op = 'D'", "--select", "* exclude (Op)"], peers,
               f"from ({newest}) anti join (from 'feed.parquet' where Op = 'D') using ({KEY})", 2)


def delete(flags: list[str], condition: str) -> Job:
    peer = Peer("deltalake", DELTALAKE, f"deltalake.DeltaTable('out').delete({condition!r}, writer_properties=snappy)")
    return Job(["delete", "out", *flags], {"deltalake": peer}, f"from {EVENTS} where ({condition}) is not true", 1.6)


def jobs() -> dict[str, Job]:
    people = ", ".join(Path("people.csv").read_text().split()[1:])
    old = f"ts < '{CUTOFF}Z'"
    return {"dedupe": deduplication(), "scattered": upsert("scattered.parquet", 2), "recent": upsert("recent.parquet", 1.2),
            "named": upsert("recent.parquet", 1.2, f"hour,{KEY}"),  # as for deltalite, only this partition is searched
            "feed": feed(),
            "people": delete(["--matching", "people.csv"], f"user_id in ({people})"), "old": delete(["--where", old], old)}
