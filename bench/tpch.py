"""Runs the 22 queries of TPC-H with `sluice query` and checks the answers against DuckDB alone.

usage: python bench/tpch.py SLUICE DIR [SCALE]

makes the data in DIR (scale factor 1 by default) and prints a table. Each query is divided among 8 tasks if it can be
divided.
"""

import datetime
import decimal
import json
import math
import re
import subprocess
import sys
import time
from pathlib import Path

import duckdb

QUERIES = Path(__file__).resolve().parent.parent / "plan" / "query" / "testdata" / "tpch.sql"
TASKS = 8

Rows = list[tuple[object, ...]]


def queries() -> dict[int, str]:
    parts = re.split(r"^-- (\d+)$", QUERIES.read_text(), flags=re.MULTILINE)[1:]
    return {int(number): sql.strip().rstrip(";") for number, sql in zip(parts[::2], parts[1::2], strict=True)}


def make(directory: Path, scale: str) -> dict[str, Path]:
    """Generates the tables, unless they are there, and returns their directories by name."""
    if not directory.exists():
        generator = Path(sys.executable).with_name("tpchgen-cli")
        fresh = directory.with_suffix(".tmp")
        subprocess.run(
            [generator, "parquet", "-s", scale, "--parts=8", f"--output-dir={fresh}"], check=True, capture_output=True
        )
        fresh.rename(directory)
    return {path.name: path for path in sorted(directory.iterdir())}


def run_sluice(sluice: str, sql: str, tables: dict[str, Path], out: Path) -> tuple[float, int, Rows]:
    """Returns the seconds, the number of tasks of the job, and the answer."""
    used = {name: path for name, path in tables.items() if re.search(rf"\b{name}\b", sql)}
    inputs = [flag for name, path in used.items() for flag in ("--input", f"{name}={path}")]
    plan = subprocess.run(
        [sluice, "plan", "query", sql, *inputs, "--out", out, "-n", str(TASKS)], capture_output=True, text=True
    )
    divided = plan.returncode == 0
    command: list[str | Path] = [
        sluice,
        "query",
        sql,
        *inputs,
        "--out",
        out,
        "--mode",
        "overwrite",
        "--progress",
        "none",
        "--receipt",
        out.with_suffix(".json"),
        "--memory-limit",
        "2GiB",
        "--threads",
        "2",
        *(["-n", str(TASKS)] if divided else []),
    ]
    start = time.monotonic()
    run = subprocess.run(command, capture_output=True, text=True)
    seconds = time.monotonic() - start
    if run.returncode:
        sys.exit(f"{sql}\n{run.stderr}")
    receipt = json.loads(out.with_suffix(".json").read_text())
    return seconds, receipt["map_tasks"] + receipt["write_tasks"], duckdb.read_parquet(f"{out}/*.parquet").fetchall()


def run_duckdb(sql: str, tables: dict[str, Path]) -> tuple[float, Rows]:
    start = time.monotonic()
    connection = duckdb.connect(config={"threads": 2})
    for name, path in tables.items():
        connection.execute(f"CREATE VIEW {name} AS FROM read_parquet('{path}/*.parquet')")
    rows = connection.execute(sql).fetchall()
    return time.monotonic() - start, rows


def equal(a: object, b: object) -> bool:
    """Sums of floating point numbers depend on the order of the rows, everything else is exact."""
    if isinstance(a, float) and isinstance(b, float):
        return math.isclose(a, b, rel_tol=1e-9)
    if isinstance(a, int | decimal.Decimal) and isinstance(b, int | decimal.Decimal):
        return decimal.Decimal(a) == decimal.Decimal(b)
    if isinstance(a, datetime.datetime) and isinstance(b, datetime.date):
        return a.date() == b
    return a == b


def main() -> None:
    sluice, directory, scale = sys.argv[1], Path(sys.argv[2]), [*sys.argv[3:], "1"][0]
    tables = make(directory / f"tpch-{scale}", scale)
    print(f"scale factor {scale}\n\n| query | tasks | sluice s | duckdb s | rows |\n|---:|---:|---:|---:|---:|")
    wrong = []
    for number, sql in queries().items():
        seconds, tasks, got = run_sluice(sluice, sql, tables, directory / "out")
        alone, want = run_duckdb(sql, tables)
        print(f"| {number} | {tasks} | {seconds:.1f} | {alone:.1f} | {len(want)} |", flush=True)
        if len(got) != len(want) or not all(
            equal(a, b) for x, y in zip(got, want, strict=True) for a, b in zip(x, y, strict=True)
        ):
            wrong.append(number)
            print(f"query {number}: {got[:3]}\nwant {want[:3]}", file=sys.stderr)
    if wrong:
        sys.exit(f"other answers than DuckDB: {wrong}")


if __name__ == "__main__":
    main()
