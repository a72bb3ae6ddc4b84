"""Runs queries with `sluice query`, in several tasks also for small tables, and compares the answers with DuckDB's."""

import dataclasses
import datetime
import decimal
import json
import math
import os
import subprocess
from pathlib import Path

import duckdb

Rows = list[tuple[object, ...]]

TASKS = 3


@dataclasses.dataclass
class Answer:
    rows: Rows
    tasks: int


class Refused(Exception):
    """The program did not answer the query; the text is its message."""


def run_sluice(sluice: str, sql: str, tables: dict[str, Path], out: Path, seconds: float = 300,
               divide: bool = True) -> Answer:
    """Returns the answer of `sluice query`. With divide, each stage that reads a shuffle has TASKS tasks, if it can."""
    inputs = [flag for name, path in tables.items() for flag in ("--input", f"{name}={path}")]
    receipt = out.with_suffix(".json")
    command: list[str | Path] = [
        sluice,
        "query",
        "-",
        *inputs,
        "--out",
        out,
        "--mode",
        "overwrite",
        "--progress",
        "none",
        "--receipt",
        receipt,
        *(["-n", str(TASKS)] if divide else []),
    ]
    try:
        run = subprocess.run(
            command,
            input=sql,
            capture_output=True,
            text=True,
            timeout=seconds,
            env={**os.environ, "SLUICE_TEST_TASK_SIZE": "1"} if divide else None,
        )
    except subprocess.TimeoutExpired as e:
        raise Refused(f"no end after {seconds} s") from e
    if run.returncode:
        raise Refused(run.stderr.strip())
    r = json.loads(receipt.read_text())
    return Answer(read(f"{out}/*.parquet"), r["map_tasks"] + r["write_tasks"])


def run_duckdb(connection: duckdb.DuckDBPyConnection, sql: str, file: Path) -> Rows:
    """Returns the answer of DuckDB as its own COPY writes it, because a file has not all of DuckDB's types."""
    connection.execute(f"COPY ({sql}\n) TO '{file}' (FORMAT parquet)")
    return read(str(file))


def read(pattern: str) -> Rows:
    with duckdb.connect() as connection:
        return connection.execute("FROM read_parquet(?, hive_partitioning=false)", [pattern]).fetchall()


def equal(a: object, b: object) -> bool:
    """Sums of floating point numbers depend on the order of the rows, and DuckDB writes 128-bit integers as such numbers."""
    if isinstance(a, bool) or isinstance(b, bool):
        return a is b
    if isinstance(a, float | int | decimal.Decimal) and isinstance(b, float | int | decimal.Decimal):
        if isinstance(a, float) or isinstance(b, float):
            return a == b or math.isclose(a, b, rel_tol=1e-9, abs_tol=1e-12) or (math.isnan(a) and math.isnan(b))
        return a == b
    if isinstance(a, datetime.datetime) and isinstance(b, datetime.date) and not isinstance(b, datetime.datetime):
        return a.date() == b
    if isinstance(a, list | tuple) and isinstance(b, list | tuple):
        return len(a) == len(b) and all(map(equal, a, b))
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(equal(v, b[k]) for k, v in a.items())
    return a == b


def same(got: Rows, want: Rows) -> bool:
    """Compares answers whose order is not defined, or only in part."""
    def key(row: tuple[object, ...]) -> str:
        return str([f"{float(v):.6g}" if isinstance(v, float | int | decimal.Decimal) else v for v in row])
    return len(got) == len(want) and (equal(got, want) or equal(sorted(got, key=key), sorted(want, key=key)))
