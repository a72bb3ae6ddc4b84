"""The ways in which Sluice writes Parquet. Each writes all rows of a dataset, with options that its seed selects."""

from __future__ import annotations

import json
import os
import random
import shlex
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

import sluice

from .data import ID, MILLION, PART, Dataset, generate
from .values import SCALARS

JOB_SECONDS = 600
# A job with the smallest memory limit cannot hold this many bytes of pages.
SPILL_BYTES = 48 * MILLION
NAMESPACE = "kit"
Options = dict[str, Any]


class JobError(Exception):
    """A job has failed, or has not done what its way is meant to test."""


@dataclass(frozen=True)
class Site:
    """What the jobs of all seeds share."""

    coordinator: str
    catalog: str
    warehouse: Path  # has a directory for each Iceberg table
    threads: int | None = None  # by default the seed selects them


class Job:
    """The input of a seed, and the output that a way makes of it."""

    def __init__(self, data: Dataset, site: Site, directory: Path) -> None:
        self.data, self.site = data, site
        self.rng = rng = random.Random(f"job {data.seed}")
        self.input, self.out = directory / "input", directory / "out"
        # Has links to the live files of the output, so that each reader can read them without a log or partitions.
        self.flat = directory / "flat"
        self.inputs = data.write(self.input)
        self.input_bytes = sum(path.stat().st_size for path in self.inputs)
        self.commands: list[str] = []
        self.sorted_by: list[str] = []
        self.replaced: set[Path] = set()  # files that have left a table
        self.table_format: str | None = None
        self.table = f"{NAMESPACE}.uneven_{data.seed}"
        self.codec = data.codec if rng.random() < 0.85 else rng.choice(["snappy", "zstd"])
        self.level = rng.choice([None] * 8 + [2, 3]) if self.codec == "zstd" else None
        threads = rng.randint(1, 3)
        self.options: Options = {
            "compression": self.codec,
            "compression_level": self.level,
            "threads": site.threads or threads,
            # The size of pieces follows from each of these limits, so that a chunk has several pieces.
            "row_group_size": rng.choice([None, "1MiB", "2MiB", "4MiB"]),
            "max_rows_per_file": rng.choice([None, None, len(data.rows) // rng.randint(2, 5) + 1]),
        }

    def run(self, *arguments: str | Path, **options: Any) -> Any:
        """Runs a command, and returns its receipt."""
        given = {name: value for name, value in (self.options | options).items() if value is not None}
        flags = [f"{'-' if name == 'n' else '--'}{name.replace('_', '-')}={value}" for name, value in given.items()]
        if "sort_within" in given:
            self.sorted_by = given["sort_within"].split(",")
        command = [*map(str, arguments), *flags]
        self.commands.append(shlex.join(["sluice", *command]))
        env = os.environ | {"SLUICE_TEST_TASK_SIZE": "1"}  # divides queries on small tables
        done = subprocess.run(
            [sluice.binary(), *command, "-o", "json"], capture_output=True, text=True, env=env, timeout=JOB_SECONDS
        )
        if done.returncode != 0:
            raise JobError(f"exit code {done.returncode}: {done.stderr[-2000:]}")
        return json.loads(done.stdout)

    def repartition(self, **options: Any) -> Any:
        return self.run("repartition", self.input, out=self.out, **options)

    def layout(self) -> Options:
        layouts: list[Options] = [{"partition_by": PART}, {"by": PART}, {"by": ID, "n": 2}, {"n": 2}]
        return self.rng.choices(layouts, [4, 3, 1, 1])[0]

    def splits(self) -> Options:
        """Returns options for about six map tasks, each of which encodes its pieces independently."""
        return {"split_size": max(self.input_bytes // 6, 64 << 10), "open_cost": 1}

    def sort_columns(self) -> str:
        names = [ID, *(name for name, column in self.data.columns.items() if column.kind in SCALARS)]
        return ",".join(self.rng.sample(names, min(self.rng.randint(1, 2), len(names))))

    def files(self) -> list[Path]:
        return sorted({path for path in self.out.rglob("*.parquet") if path.parent.name != "_delta_log"} - self.replaced)

    def link_files(self) -> None:
        self.flat.mkdir()
        for i, path in enumerate(self.files()):
            os.link(path, self.flat / f"{i:03}.parquet")


def fused(job: Job) -> None:
    job.repartition(**job.layout())


def staged(job: Job) -> None:
    job.repartition(execution="staged", **job.layout(), **job.splits())


def cluster(job: Job) -> None:
    job.repartition(coordinator=job.site.coordinator, threads=None, **job.layout(), **job.splits())


def spill(job: Job) -> None:
    variants: list[Options] = [{}, {"execution": "staged", "open_cost": 1}, {"sort_within": job.sort_columns()}]
    options = variants[job.data.seed % len(variants)]
    if not job.repartition(memory_limit="128MiB", by=ID, n=6, row_group_size=None, max_rows_per_file=None, **options)[
        "spills"
    ]:
        raise JobError("the job has not spilled: raise SPILL_BYTES")


def sort(job: Job) -> None:
    if job.data.seed // len(WAYS) % 2 == 0:
        job.repartition(sort_within=job.sort_columns(), **job.layout())
    else:
        sort_days(job)


def sort_days(job: Job) -> None:
    """Writes files that each have their own range of the sort column and some of its nulls, as the days of a feed do."""
    rows, days = job.data.rows, 4
    names = [ID, *(name for name, column in job.data.columns.items() if column.kind in SCALARS)]
    name = max(names, key=lambda name: min(rows[name].null_count, len(rows) - rows[name].null_count))
    parts = rows.filter(rows[name].is_valid()).sort_by(name), rows.filter(rows[name].is_null())
    for day in range(days):
        own = pa.concat_tables(part[len(part) * day // days : len(part) * (day + 1) // days] for part in parts)
        path = job.input.with_name(f"day-{day}.parquet")
        pq.write_table(own.sort_by(ID), path)
        job.run("repartition", path, out=job.out / str(day), n=1, sort_within=name, max_rows_per_file=None)


def sorted_ranges(job: Job) -> None:
    columns = job.sort_columns()
    job.repartition(range_by=columns, sort_within=columns, n=2, execution="staged", **job.splits())


def no_shuffle(job: Job) -> None:
    job.repartition(no_shuffle=True, open_cost=1)


def compact(job: Job, name: str | Path, **options: Any) -> None:
    before = set(job.files())
    receipt = job.run("compact", name, max_rows_per_file=None, **options)
    if receipt["files_removed"] != len(before):
        raise JobError(f"the compaction has replaced {receipt['files_removed']} files, want all {len(before)}")
    job.replaced = before if job.table_format else set()


def compaction(job: Job) -> None:
    shutil.copytree(job.input, job.out)
    compact(job, job.out, execution=job.rng.choice(["fused", "fused", "staged"]))


def sorted_compaction(job: Job) -> None:
    """Compacts files that Sluice has sorted."""
    job.repartition(n=6, sort_within=job.sort_columns())
    compact(job, job.out)


def query(job: Job) -> None:
    # The window keeps all rows, and makes the id a key by which the query is divided.
    sql = f"FROM t QUALIFY row_number() OVER (PARTITION BY {ID}) = 1"
    options: Options = {"input": f"t={job.input}", "out": job.out, "partition_by": job.rng.choice([None, PART])}
    if job.rng.random() < 0.5:
        job.run("query", sql, n=3, **options)
    else:
        job.run("query", "FROM t", **options)


def dataframe(job: Job) -> None:
    frame = pl.from_arrow(job.data.rows) if job.rng.random() < 0.5 else job.data.rows.to_reader(max_chunksize=5000)
    options = job.options | job.layout()
    job.commands.append(f"sluice.write_dataset({type(frame).__name__}, **{options})")
    sluice.write_dataset(frame, job.out, **options)


def write_table(job: Job, name: str | Path, catalog: str | None, **output: Any) -> None:
    """Writes a table. Every other time, it writes small files and compacts them."""
    if job.data.seed // len(WAYS) % 2 == 0:
        job.run("repartition", job.input, catalog=catalog, partition_by=PART, execution="staged", **job.splits(), **output)
    else:
        job.run("repartition", job.input, catalog=catalog, n=1, max_rows_per_file=len(job.data.rows) // 8, **output)
        compact(job, name, catalog=catalog)


def delta(job: Job) -> None:
    job.table_format = "delta"
    write_table(job, job.out, None, out=job.out, format="delta")


def iceberg(job: Job) -> None:
    job.table_format = "iceberg"
    job.out = job.site.warehouse / job.table.partition(".")[2]
    write_table(job, job.table, job.site.catalog, out_table=job.table)


WAYS = [
    fused,
    staged,
    cluster,
    spill,
    sort,
    sorted_ranges,
    no_shuffle,
    compaction,
    sorted_compaction,
    query,
    dataframe,
    delta,
    iceberg,
]


def way_of(seed: int) -> Callable[[Job], None]:
    return WAYS[(seed - 1) % len(WAYS)]


def prepare(seed: int, site: Site, directory: Path) -> Job:
    """Writes the input of a seed."""
    data = generate(seed)
    return Job(data.padded(SPILL_BYTES) if way_of(seed) is spill else data, site, directory)


def write(job: Job) -> None:
    """Writes the output."""
    way_of(job.data.seed)(job)
    job.link_files()
