"""Compares the 22 queries of TPC-H on three executors of Sluice and of Spark, with one thread and 2 GiB each.

Both read Parquet files and write each answer to Parquet. The start of a cluster is not measured. Spark first runs all
queries on a hundredth of the data, so that its code is compiled. Sluice's answers are compared with DuckDB's.
"""

from __future__ import annotations

import argparse
import os
import shutil
import sys
from pathlib import Path

import bounded
import peers
import tpch
from cluster import EXECUTORS, Cluster
from measure import Span, Usage, run_process


def run_sluice(o: argparse.Namespace, queries: dict[int, str], every: dict[str, Path], work: Path) -> dict[int, Usage]:
    usages = {}
    environment = {**os.environ, "SLUICE_DUCKDB": o.duckdb}
    with Cluster(o.sluice, work / "cluster", EXECUTORS, ["--remote-blocks"], environment=environment) as cluster:
        for number, sql in queries.items():
            tables = bounded.tables_of(sql, every)
            shutil.rmtree(work / "sluice", ignore_errors=True)
            with Span([os.getpid()], above_start=True) as span:
                run_process([o.sluice, "query", sql, *(f"--input={name}={path}" for name, path in tables.items()),
                             "--out", str(work / "sluice"), "--coordinator", cluster.address], work / "log", bounded.TIMEOUT)
            usages[number] = span.usage
            print(f"Sluice, query {number}: {span.usage.wall:.1f} s", file=sys.stderr)
            if not (bounded.run_duckdb(o, sql, tables, work, "") and bounded.same_answers(work)):
                sys.exit(f"query {number} has another answer than DuckDB's")
    return usages


def run_spark(queries: dict[int, str], small: dict[str, Path], every: dict[str, Path], work: Path) -> dict[int, Usage]:
    usages = {}
    session = peers.spark_session({"scratch": str(work), "codec": "snappy"}, peers.SPARK_CLUSTER)
    for tables in (small, every):
        for name, path in tables.items():
            session.read.parquet(str(path)).createOrReplaceTempView(name)
        for number, sql in queries.items():
            with Span([os.getpid()], above_start=True) as span:
                session.sql(sql).write.mode("overwrite").parquet(str(work / "spark"))
            usages[number] = span.usage
            print(f"Spark, query {number}: {span.usage.wall:.1f} s", file=sys.stderr)
    session.stop()
    return usages


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sluice", default="bin/sluice", type=os.path.abspath)
    parser.add_argument("--duckdb", default="bin/duckdb", type=os.path.abspath)
    parser.add_argument("--data", type=Path, default=Path("bench/data"))
    parser.add_argument("--scale", type=float, default=10)
    parser.add_argument("--engines", nargs="+", choices=["sluice", "spark"], default=["sluice", "spark"])
    parser.add_argument("--only", nargs="+", type=int, metavar="QUERY")
    parser.set_defaults(threads=os.cpu_count())  # of the DuckDB that checks the answers
    o = parser.parse_args()
    data = o.data.resolve()
    every, small = (tpch.make(data / f"tpch-{scale:g}", f"{scale:g}") for scale in (o.scale, o.scale / 100))
    queries = {number: sql for number, sql in tpch.queries().items() if not o.only or number in o.only}
    work = data / "cluster-queries"
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir()
    results = [run_sluice(o, queries, every, work) if engine == "sluice" else run_spark(queries, small, every, work)
               for engine in o.engines]
    shutil.rmtree(work)
    print("| query |", *(f"{engine}: s | CPU s |" for engine in o.engines))
    print("|---|" + "---:|---:|" * len(results))
    for number in queries:
        print(f"| {number} |", *(f"{result[number].wall:.1f} | {result[number].cpu:.1f} |" for result in results))
    print("| all |", *(f"{sum(u.wall for u in r.values()):.1f} | {sum(u.cpu for u in r.values()):.1f} |" for r in results))


if __name__ == "__main__":
    main()
