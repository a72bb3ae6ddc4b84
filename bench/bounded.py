"""Compares `sluice query` with DuckDB alone under the same memory limit.

The suite `tpch` has the 22 queries of TPC-H. The suite `hard` has queries on its tables that keep much in memory for
millions of groups. Each answer is compared with DuckDB's, which gets no limit if it fails with one.

Each program runs a query twice in a row, and the faster run counts. On a virtual machine, the first process that touches
free memory pays for it, and the next one does not; a single pair would favour whichever comes second.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import duckdb

import tpch
from measure import ProcessFailed, Span, Usage, run_process

TIMEOUT = 1800
# Four fifths of the orders have one key, which has a single line.
SKEWED = "(SELECT CASE WHEN o_orderkey % 5 > 0 THEN 2 ELSE o_orderkey END AS k, o_comment, o_clerk FROM orders)"
HARD = {
    "lists": "SELECT l_orderkey, list(l_partkey ORDER BY l_linenumber) AS parts FROM lineitem GROUP BY l_orderkey",
    "texts": "SELECT o_custkey, string_agg(o_comment, ';' ORDER BY o_orderkey) AS notes FROM orders GROUP BY o_custkey",
    "percentiles": "SELECT l_orderkey, quantile_cont(l_extendedprice, 0.95) AS p95 FROM lineitem GROUP BY l_orderkey",
    "window": "SELECT l_orderkey, l_linenumber FROM lineitem "
    "QUALIFY l_extendedprice > 3 * median(l_extendedprice) OVER (PARTITION BY l_orderkey)",
    "skewed join": "SELECT l_shipmode, max(o_comment || l_comment) AS note, max(o_clerk) AS clerk, count(*) AS n "
    f"FROM {SKEWED} JOIN lineitem ON k = l_orderkey GROUP BY l_shipmode",
}


def measured(command: list[str], work: Path) -> Usage | None:
    """Returns the use of a process with its children; None if it fails."""
    try:
        with Span([os.getpid()], above_start=True) as span:
            usage = run_process(command, work / "log", TIMEOUT)
    except ProcessFailed as failed:
        print(f"{command[0]}: {failed.log[-300:]}", file=sys.stderr)
        return None
    return Usage(usage.wall, usage.cpu, max(usage.rss, span.usage.rss))


def fastest(runs: int, run: Callable[..., Usage | None], *arguments: object) -> Usage | None:
    """Returns the fastest of some runs, with the highest peak of all; None if one fails."""
    usages = []
    for _ in range(runs):
        if not (usage := run(*arguments)):
            return None
        usages.append(usage)
    best = min(usages, key=lambda usage: usage.wall)
    return Usage(best.wall, best.cpu, max(usage.rss for usage in usages))


def tables_of(sql: str, every: dict[str, Path]) -> dict[str, Path]:
    return {table: path for table, path in every.items() if re.search(rf"\b{table}\b", sql)}


def run_sluice(o: argparse.Namespace, sql: str, tables: dict[str, Path], work: Path) -> Usage | None:
    inputs = [f"--input={name}={path}" for name, path in tables.items()]
    limit = ["--memory-limit", o.memory] if o.memory else []
    shutil.rmtree(work / "sluice", ignore_errors=True)
    return measured([o.sluice, "query", sql, *inputs, *limit, "--threads", str(o.threads), "--out", str(work / "sluice"),
                     "--temp-dir", str(work / "scratch"), "--duckdb", o.duckdb], work)


def run_duckdb(o: argparse.Namespace, sql: str, tables: dict[str, Path], work: Path, memory: str) -> Usage | None:
    statements = [f"SET threads={o.threads}", f"SET temp_directory='{work}/spill'", "SET max_temp_directory_size='20GiB'"]
    statements += [f"SET memory_limit='{memory}'"] if memory else []
    statements += [f"CREATE VIEW {name} AS FROM read_parquet('{path}/*.parquet')" for name, path in tables.items()]
    statements.append(f"COPY ({sql}\n) TO '{work}/duckdb.parquet'")
    return measured([o.duckdb, "-no-init", "-bail", "-c", "; ".join(statements)], work)


def same_answers(work: Path) -> bool:
    """Compares the rows without their order. Sums of floating point numbers may differ in their last digits."""
    def digest(files: str) -> object:
        rows = duckdb.read_parquet(files)
        values = [
            f'printf(\'%.9g\', "{name}"::DOUBLE)' if str(kind).startswith(("DOUBLE", "DECIMAL")) else f'"{name}"'
            for name, kind in zip((c.replace('"', '""') for c in rows.columns), rows.types, strict=True)
        ]
        return rows.aggregate(f"count(*), sum(hash({', '.join(values)}))").fetchall()

    return digest(f"{work}/sluice/*.parquet") == digest(f"{work}/duckdb.parquet")


def cells(usage: Usage | None) -> str:
    return f"{usage.wall:.2f} | {usage.cpu:.2f} | {usage.rss * 1e6 / 2**20:.0f}" if usage else "fails | - | -"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sluice", default="bin/sluice")
    parser.add_argument("--duckdb", default="bin/duckdb")
    parser.add_argument("--data", type=Path, default=Path("bench/data"))
    parser.add_argument("--scale", default="10")
    parser.add_argument("--suite", choices=["tpch", "hard"], default="tpch")
    parser.add_argument("--memory", default="", help="such as 1GiB; by default each program has its own limit")
    parser.add_argument("--threads", type=int, default=os.cpu_count())
    parser.add_argument("--runs", type=int, default=2, help="of each program and query")
    parser.add_argument("--only", nargs="+", metavar="QUERY")
    o = parser.parse_args()
    data = o.data.resolve()
    every, work = tpch.make(data / f"tpch-{o.scale}", o.scale), data / "bounded"
    queries = HARD if o.suite == "hard" else {str(number): sql for number, sql in tpch.queries().items()}
    print("| query | Sluice: s | CPU s | MiB | DuckDB: s | CPU s | MiB |\n|---|---:|---:|---:|---:|---:|---:|")
    pairs, wrong = [], []
    for name in o.only or queries:
        sql = queries[name]
        tables = tables_of(sql, every)
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir()
        ours = fastest(o.runs, run_sluice, o, sql, tables, work)
        theirs = fastest(o.runs, run_duckdb, o, sql, tables, work, o.memory)
        print(f"| {name} | {cells(ours)} | {cells(theirs)} |", flush=True)
        if ours and theirs:
            pairs.append((ours, theirs))
        if not (ours and (theirs or run_duckdb(o, sql, tables, work, "")) and same_answers(work)):
            wrong.append(name)
    shutil.rmtree(work)
    if pairs:
        wall, alone = sum(a.wall for a, _ in pairs), sum(b.wall for _, b in pairs)
        cpu = sum(a.cpu for a, _ in pairs) / sum(b.cpu for _, b in pairs)
        print(f"\n{len(pairs)} queries: {wall:.1f} s for DuckDB's {alone:.1f} s")
        print(f"{wall / alone:.2f} times its time, and {cpu:.2f} times its CPU time")
    if wrong:
        sys.exit(f"no answer, or another one than DuckDB's: {wrong}")


if __name__ == "__main__":
    main()
