"""Draws jobs: an operation, its table, and the program of each engine. They read `in` and write to `out`.

The size of a table follows from an estimate of its cost, not from a measurement, so a seed has the same jobs on every
machine. A change here gives every seed other jobs.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from random import Random
from typing import NamedTuple

from drawntables import KINDS, WRITERS, Column, Table, between, draw_columns
from everyday import chdb_sort, duckdb_call, polars_call
from measure import Call

JOBS = 40
# The CPU time that the faster peer should take for a job: a second on two cores.
NANOSECONDS = 2e9
# Polars reads these as text, unless it is told.
POLARS_TYPES = {"date": "pl.Date", "timestamp": "pl.Datetime"}


class Operation(NamedTuple):
    effort: float  # the faster peer's time, relative to the cost of the columns that it reads
    needs: str = ""  # columns
    source: str = "parquet"
    target: str = "parquet"
    files: tuple[int, int] = (2, 60)
    # It is so fast that writing a table for a second of it would take far longer, so files are repeated.
    linked: bool = False
    per_row: int = 10  # further nanoseconds, whatever the columns


ONE = (1, 1)
OPERATIONS = {
    "merge": Operation(1.6),
    "filter": Operation(0.8, "amount", linked=True),
    "filter-few": Operation(0.22, "amount", linked=True),
    "filter-like": Operation(0.22, "title", linked=True),
    "select": Operation(1.6, linked=True),
    "by-day": Operation(2.2, "moment"),
    "one-row-group": Operation(2.6, "kind", files=ONE),
    "sort-two": Operation(2.6, "title moment", per_row=300),
    "newest": Operation(1.5, "person kind moment", per_row=200),
    "distinct": Operation(2.4, per_row=200),
    "random-order": Operation(2.1),
    "group-by": Operation(1.5, "person kind amount", linked=True, per_row=100),
    "csv-split": Operation(4, "kind", "csv", "csv", ONE),
    "csv-filter": Operation(1.5, "title", "csv", "csv", ONE),
    "csv-many": Operation(4.5, source="csv", files=(100, 1000)),
    "csv-in": Operation(4, source="csv", files=(1, 8)),
    "csv-out": Operation(2.2, target="csv"),
    "gzip-in": Operation(4.6, source="csv.gz", files=ONE),
    "gzip-out": Operation(7, target="csv.gz"),
    "ndjson-in": Operation(3.6, source="ndjson", files=(1, 8)),
    "ndjson-out": Operation(2, target="ndjson"),
}
# DuckDB runs these inside of Sluice, so their times say nothing about Sluice's own engine.
QUERIES = ("group-by",)


@dataclass(frozen=True)
class Plan:
    sluice: list[str]
    calls: dict[str, Call]
    suffix: str  # of the output
    types: dict[str, str]  # of the output's columns, in DuckDB
    order: str = ""  # the columns by which it is sorted
    together: str = ""  # the column of which each value is in only one partition
    compacts: bool = False  # Sluice finds the input in out/rows, and replaces it


@dataclass(frozen=True)
class Job:
    number: int
    operation: str
    table: Table
    plan: Plan

    @property
    def names(self) -> set[str]:
        return {str(self.number), self.operation}

    def __str__(self) -> str:
        return f"{self.number} `{self.operation}`: {self.table}"


class Planner:
    """Says the same in the words of Sluice, DuckDB and Polars."""

    def __init__(self, operation: Operation, columns: list[Column], codec: str) -> None:
        self.suffix, self.format = operation.target, operation.target.removesuffix(".gz")
        self.columns, self.codec = columns, codec
        self.types = {column.name: KINDS[column.kind].sql for column in columns}
        self.rows, hints = f"'in/*.{operation.source}'", ""
        if operation.source == operation.target == "csv":
            # Sluice keeps the cells, so the peers need not parse them either.
            self.rows, hints = f"read_csv({self.rows}, all_varchar = true, header = true)", ", infer_schema=False"
            self.types = dict.fromkeys(self.types, "VARCHAR")
        elif operation.source != "parquet":
            dates = ", ".join(f"'{c.name}': {POLARS_TYPES[c.kind]}" for c in columns if c.kind in POLARS_TYPES)
            hints = f", schema_overrides={{{dates}}}" if dates else ""
        self.scan = f"pl.scan_{operation.source.removesuffix('.gz')}('in/*.{operation.source}'{hints})"
        codec = {"parquet": codec, "csv.gz": "gzip"}.get(self.suffix, "")
        self.flags = ["--compression", codec] if self.suffix == "parquet" else []
        self.copy_options = f"format {self.format.removeprefix('nd')}" + (f", compression {codec}" if codec else "")
        self.sink_options = f", compression='{codec}'" if codec else ""

    def sink(self, steps: str, target: str = "") -> Call:
        target = target or f"'out/all.{self.suffix}'"
        return polars_call(f"{self.scan}{steps}.sink_{self.format}({target}{self.sink_options})")

    def convert(self, flags: list[str], steps: str = "", select: str = "*", clause: str = "") -> Plan:
        query, path = f"select {select} from {self.rows} {clause}".strip(), f"out/all.{self.suffix}"
        calls = {"DuckDB": duckdb_call(f"({query}) to '{path}' ({self.copy_options})"), "Polars": self.sink(steps)}
        return Plan(["convert", "in", path, *flags, *self.flags], calls, self.suffix, self.types)

    def sort(self, flags: list[str], order: str, steps: str) -> Plan:
        """chDB has no null lists or structs, and would write other values in their place."""
        plan = self.convert(flags, steps, clause=f"order by {order}")
        calls = plan.calls
        if not any(KINDS[column.kind].nested and column.nulls for column in self.columns):
            # Only the values of the first peer are compared, and chDB converts the most types.
            calls = {"chDB": chdb_sort("in/*.parquet", order, "out/all.parquet", self.codec), **calls}
        return replace(plan, calls=calls, order=order.replace(" desc", ""))

    def where(self, condition: str, expression: str) -> Plan:
        return self.convert(["--where", condition], f".filter({expression})", clause=f"where {condition}")

    def partition(self, by: str, key: str, steps: str = "", select: str = "*") -> Plan:
        target = f"pl.PartitionBy('out/rows', key='{key}', include_key=False), mkdir=True"
        copy = f"(select {select} from {self.rows}) to 'out/rows' ({self.copy_options}, partition_by {key})"
        calls = {"DuckDB": duckdb_call(copy), "Polars": self.sink(steps, target),
                 "Polars, in memory": self.sink(f"{steps}.collect().rechunk().lazy()", target)}
        return Plan(["repartition", "in", "--partition-by", by, "--format", self.format, "--out", "out/rows", *self.flags],
                    calls, self.suffix, self.types | {key: "VARCHAR"})

    def newest(self) -> Plan:
        plan = self.convert(["--unique-by", "person,kind", "--newest-by", "moment"],
                            ".sort('moment').unique(['person', 'kind'], keep='last')",
                            clause="qualify row_number() over (partition by person, kind order by moment desc) = 1")
        window = self.sink(".filter(pl.col('moment') == pl.col('moment').max().over('person', 'kind'))")
        return replace(plan, calls=plan.calls | {"Polars, by window": window})

    def group_by(self) -> Plan:
        select, clause = "person, kind, count(*) as n, sum(amount)::bigint as total", "group by person, kind"
        plan = self.convert([], ".group_by('person', 'kind').agg(n=pl.len(), total=pl.sum('amount'))", select, clause)
        sluice = ["query", f"select {select} from t {clause}", "--input", "t=in", "--out", "out/rows", *self.flags]
        return replace(plan, sluice=sluice, types={"person": "BIGINT", "kind": "VARCHAR", "n": "BIGINT", "total": "BIGINT"})


def draw_plan(random: Random, name: str, read: list[Column]) -> Plan:
    planner = Planner(OPERATIONS[name], read, random.choice(["snappy", "zstd"]))
    values = {column.name: column.values for column in read}
    match name:
        case "filter":
            limit = round(values["amount"] * random.uniform(0.1, 0.7))
            return planner.where(f"amount < {limit}", f"pl.col('amount') < {limit}")
        case "filter-few":
            wanted = random.randint(1, values["amount"])
            return planner.where(f"amount = {wanted}", f"pl.col('amount') == {wanted}")
        case "filter-like" | "csv-filter":
            part = "".join(random.sample("abcdefghijklmnopqrstuvwxyz", 2))
            return planner.where(f"title like '%{part}%'", f"pl.col('title').str.contains('{part}', literal=True)")
        case "select":
            return planner.convert(["--select", ",".join(values)], f".select({list(values)})", ", ".join(values))
        case "by-day":
            return planner.partition("date(moment) as dt", "dt", ".with_columns(dt=pl.col('moment').dt.date())",
                                     "*, moment::date as dt")
        case "one-row-group" | "csv-split":
            return planner.partition("kind", "kind")
        case "sort-two":
            return planner.sort(["--sort-within", "title,moment desc"], "title, moment desc",
                                ".sort('title', 'moment', descending=[False, True])")
        case "newest":
            return planner.newest()
        case "distinct":
            return planner.convert(["--unique-by", "*"], ".unique()", "distinct *")
        case "random-order":
            return planner.convert(["--shuffle-rows", "1"], ".collect().sample(fraction=1, shuffle=True, seed=1).lazy()",
                                   clause="order by random()")
        case "group-by":
            return planner.group_by()
    return planner.convert([])


def draw_job(random: Random, number: int, name: str, size: float) -> Job:
    operation = OPERATIONS[name]
    formats = {operation.source, operation.target}
    columns = read = draw_columns(random, operation.needs.split(), nested=formats <= {"parquet", "ndjson"})
    if name == "select":
        read = random.sample(columns, math.ceil(len(columns) * random.uniform(0.2, 0.6)))
    elif name == "group-by":
        read = [column for column in columns if column.name in operation.needs.split()]
    work, whole = (sum(column.cost(formats != {"parquet"}) for column in some) for some in (read, columns))
    work = work * operation.effort + operation.per_row
    copies = math.ceil(2 * whole / work) if operation.linked else 1
    files = math.ceil(between(random, *operation.files) * min(size, 1))
    table = Table(
        seed=random.getrandbits(32), columns=columns, rows=max(1000, int(round(size * NANOSECONDS / work / copies, -3))),
        files=files, suffix=operation.source, writer=random.choice(WRITERS),
        codec=random.choice(["snappy", "snappy", "zstd", "zstd", "uncompressed"]), copies=copies,
        duplicates=random.uniform(0, 0.5) if name == "distinct" else 0, one_row_group=name == "one-row-group")
    return Job(number, name, table, draw_plan(random, name, read))


def draw(seed: int, size: float) -> list[Job]:
    """Every operation comes once or twice, so that no seed is easy by lacking one."""
    names = [*OPERATIONS, *Random(seed).sample(list(OPERATIONS), JOBS - len(OPERATIONS))]
    return [draw_job(Random(f"{seed} {number}"), number, name, size) for number, name in enumerate(names, 1)]
