"""The daily job of each kind of output, and its readers."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import deltalake
import duckdb
import polars as pl
from pyiceberg.catalog.sql import SqlCatalog

from .feeds import Feed, File

Rows = list[dict[str, Any]]
Readers = dict[str, Callable[[], Rows]]

NEW = ["--new", "--settle", "0"]

# Otherwise Polars warns that it lacks a faster plugin.
os.environ.setdefault("POLARS_ICEBERG_PLANNER", "pyiceberg")


@cache
def connection() -> duckdb.DuckDBPyConnection:
    return duckdb.connect(config={"threads": 1})


class Directory:
    """A directory to which each day is appended."""

    name = "append"
    files = "mart/*.parquet"
    # Whether its files can leave the type of a column open until the first value.
    waits_for_types = True
    # Tables have no type for them.
    stores_durations = True
    # Whether the days add their files to one dataset, as --new and upserts do.
    adds_files = True
    # Whether the days share their columns, and not only their types.
    is_one_dataset = True

    def __init__(self, work: Path, feed: Feed) -> None:
        self.work = work
        self.feed = feed

    def job(self, day: int, paths: list[str]) -> list[str]:
        where = " and ".join(self.feed.conditions(day))
        select = ["--select", ",".join(["id", *self.feed.listed])] * bool(self.feed.listed)
        return ["repartition", *self.load(day, paths), *["--where", where] * bool(where), *select]

    def load(self, day: int, paths: list[str]) -> list[str]:
        return [*(["landing"] if self.feed.new else paths), *self.target(), *self.mode(day)]

    def mode(self, day: int) -> list[str]:
        if self.feed.marked:
            return [*NEW * self.feed.new, "--mode", "upsert", "--unique-by", "id", "--delete-where", "status = 'open'"]
        return NEW if self.feed.new else ["--mode", "append", "--key", f"day-{day}"]

    def target(self) -> list[str]:
        return ["--out", "mart"]

    def readers(self, by_name: bool) -> Readers:
        """Returns the readers, or none if nothing is stored yet. They get no option unless they may unite by name."""
        files, pattern = sorted(self.work.glob(self.files)), str(self.work / self.files)
        if not files:
            return {}
        source = f"read_parquet('{pattern}', union_by_name = true)" if by_name else f"'{pattern}'"
        return {
            "DuckDB": lambda: connection().sql(f"from {source}").to_arrow_table().to_pylist(),
            "Polars": lambda: (
                pl.concat(map(pl.read_parquet, files), how="diagonal") if by_name else pl.read_parquet(pattern)
            ).to_dicts(),
        }


class Days(Directory):
    name = "days"
    files = "mart/day=*/*.parquet"
    waits_for_types = False
    adds_files = False

    def load(self, day: int, paths: list[str]) -> list[str]:
        return [*paths, "--out", f"mart/day={day}"]


class PerInput(Directory):
    name = "inputs"
    is_one_dataset = False
    waits_for_types = False
    adds_files = False

    def load(self, day: int, paths: list[str]) -> list[str]:
        return [*paths, *self.target(), "--file-name", "{input}.parquet", "--mode", "overwrite"]


class Query(Directory):
    name = "query"
    # What turns the durations into nanoseconds, once a message has named their units. Later days are read in the same.
    factors: dict[str, int] | None = None

    def job(self, day: int, paths: list[str]) -> list[str]:
        inputs = [word for path in (["landing"] if self.feed.new else paths) for word in ("--input", f"t={path}")]
        sql = self.sql(day, ["id", *self.feed.listed] if self.feed.listed else ["*"], "status")
        order = ["--newest-by", "status"] * self.feed.marked  # a result has none, and each id has one row
        # With more memory, each job would start a second DuckDB in advance.
        return ["query", sql, *inputs, *self.target(), *self.mode(day), *order, "--memory-limit", "256MiB"]

    def sql(self, day: int, columns: list[str], status: str) -> str:
        took, allowed = (f"{name} * {self.factors[name]}" if self.factors else name for name in ("took", "allowed"))
        computed = [f"{took} > {allowed} as late", f"{took} + {allowed} as total"] * self.feed.computes
        where = " and ".join(self.feed.conditions(day, status))
        return f"select {', '.join(columns + computed)} from t" + f" where {where}" * bool(where)

    def corrected_sql(self, day: int, files: list[File], erased: list[str]) -> str:
        """Returns the query for files in which a column has been renamed, and which lack the erased ones."""
        now = {old: new for file in files for new, old in self.feed.renames(file).items()}
        names = self.feed.listed or dict.fromkeys(n.lower() for file in files for n in self.feed.as_meant(file).columns)
        columns = [f"{now[name]} as {name}" if name in now else name for name in names]
        nulls = [f"NULL as {name}" for name in erased]
        of_path = ["dt"] * (self.feed.closes_days and not self.feed.listed)
        return self.sql(day, ["id", *columns, *of_path, *nulls], now.get("status", "status"))


# DuckDB reads tables only with extensions that it would have to download, so the format's own library takes its place.


class Delta(Directory):
    name = "delta"
    waits_for_types = False
    stores_durations = False

    def target(self) -> list[str]:
        return ["--out", "mart", "--format", "delta"]

    def readers(self, by_name: bool) -> Readers:
        if not any(self.work.glob("mart/_delta_log/*.json")):
            return {}
        table = deltalake.DeltaTable(self.work / "mart")
        return {
            "deltalake": lambda: table.to_pyarrow_dataset().to_table().to_pylist(),
            "Polars": lambda: pl.read_delta(table).to_dicts(),
        }


class Iceberg(Directory):
    name = "iceberg"
    waits_for_types = False
    stores_durations = False

    def target(self) -> list[str]:
        return ["--out-table", "db.mart", "--catalog", self.uri()]

    def uri(self) -> str:
        return f"sqlite:///{self.work}/catalog.db"

    def readers(self, by_name: bool) -> Readers:
        if not (self.work / "catalog.db").exists():
            return {}
        with SqlCatalog("default", uri=self.uri()) as catalog:
            if not catalog.table_exists("db.mart"):
                return {}
            table = catalog.load_table("db.mart")
        return {
            "pyiceberg": lambda: table.scan().to_arrow().to_pylist(),
            "Polars": lambda: pl.scan_iceberg(table).collect().to_dicts(),
        }


class Whole(Directory):
    """The result of one job over all files."""

    name = "one job"
    files = "whole/*.parquet"

    def job(self, day: int, paths: list[str]) -> list[str]:
        where = ["--where", "status = 'paid'"] * self.feed.filtered
        where += ["--where", "status is null or status <> 'open'"] * self.feed.marked
        return ["repartition", "all", "--out", "whole", "--mode", "overwrite", "--merge-schema", *where]


OUTPUTS = [Directory, Delta, Days, PerInput, Query, Iceberg]


def output_of(seed: int) -> type[Directory]:
    return OUTPUTS[seed % len(OUTPUTS)]
