"""Draws the shuffles: four tables, and the same four jobs on each. A change here gives every seed other jobs."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random

from drawnjobs import Operation, Plan, Planner
from drawntables import WRITERS, Column, Table, between, draw_columns
from everyday import duckdb_call

# The fewest and the most columns of each table.
WIDTHS = {"narrow": (4, 6), "medium": (7, 15), "wide": (16, 40), "widest": (41, 100)}
OPERATIONS = ("by-value", "by-hash", "sorted", "compacted")
JOBS = len(WIDTHS) * len(OPERATIONS)
SORT_KEYS = (["moment"], ["person"], ["title"], ["kind", "moment"])
STORED_BYTES = 1e9
# A peer holds two or three copies of the decoded rows while it sorts them.
MAX_DECODED_BYTES = 4e9
USUAL_FILES = 150


@dataclass(frozen=True)
class Shape:
    """The part of a table and its jobs that does not depend on how large the values turn out."""

    seed: int
    name: str
    codec: str  # of the input and the output
    sort_key: list[str]
    partitions: int  # of the hash

    def names(self, operation: str) -> set[str]:
        """The arguments that choose a job."""
        return {self.name, operation, f"{self.name}-{operation}"}


def draw_shapes(seed: int) -> list[Shape]:
    """Every key comes once and every codec twice, so that no seed is easy by lacking one."""
    random = Random(f"shuffles {seed}")
    codecs, keys = random.sample(["snappy", "zstd"] * 2, len(WIDTHS)), random.sample(SORT_KEYS, len(WIDTHS))
    return [Shape(seed, *drawn, between(random, 8, 256)) for drawn in zip(WIDTHS, codecs, keys, strict=True)]


def draw_shuffled_columns(random: Random, shape: Shape) -> list[Column]:
    """No two rows have the same `moment`. The keys are in no order, because rows that are in place need no shuffle."""
    def scattered(column: Column) -> Column:
        if column.name == "kind":
            column = replace(column, values=between(random, 10, 1000))
        if column.name in ("kind", "person", shape.sort_key[0]):
            column = replace(column, order=random.choice(["random", "skewed"]))
        return column

    needed = ["moment", "kind", "person", *shape.sort_key]
    return list(map(scattered, draw_columns(random, needed, nested=True, widths=WIDTHS[shape.name])))


def draw_table(shape: Shape, size: float, weigh: Callable[[Table], tuple[float, float]]) -> Table:
    """Draws tables until one fits into memory. `weigh` writes a sample, and returns its stored and decoded bytes."""
    random = Random(f"shuffles {shape.seed} {shape.name}")
    writer, values_per_file = random.choice(WRITERS), between(random, 500_000, 4_000_000)
    while True:
        columns = draw_shuffled_columns(random, shape)
        one_file = Table(random.getrandbits(32), columns, values_per_file // len(columns), 1, "parquet", writer,
                         shape.codec)
        # A file holds only its share of the values of a sorted column.
        stored, decoded = weigh(replace(one_file, columns=[
            replace(each, values=math.ceil(each.values / USUAL_FILES)) if each.order == "sorted" else each
            for each in columns]))
        files = STORED_BYTES / stored
        if files * decoded <= MAX_DECODED_BYTES:
            rows = max(1000, int(round(size * files * one_file.rows, -3)))
            return replace(one_file, rows=rows, files=max(4, round(size * files)))


def plan(shape: Shape, operation: str, table: Table) -> tuple[str, Plan]:
    """Returns the title and the programs of a job."""
    planner = Planner(Operation(1), table.columns, shape.codec)
    name, key = f"`{shape.name}-{operation}`", ", ".join(shape.sort_key)

    def repartition(*flags: str) -> list[str]:
        return ["repartition", "in", *flags, "--out", "out/rows", *planner.flags]

    match operation:
        case "by-value":
            [values] = (column.values for column in table.columns if column.name == "kind")
            return f"{name} into {values}", planner.partition("kind", "kind")
        case "by-hash":
            count = shape.partitions
            hashed = planner.partition("bucket", "bucket", f".with_columns(bucket=pl.col('person').hash() % {count})",
                                       f"*, hash(person) % {count} as bucket")
            return f"{name} into {count}", replace(
                hashed, sluice=repartition("--by", "person", "-n", str(count)), types=planner.types, together="person")
        case "sorted":
            ordered = planner.sort([], key, f".sort({shape.sort_key})")
            return f"{name} by {key}", replace(ordered, sluice=repartition("--range-by", key, "--sort-within", key))
    # A compaction need not keep the order of the rows, and both peers are faster if they are told so.
    copy = f"(from {planner.rows}) to 'out/all.parquet' ({planner.copy_options}, preserve_order false)"
    calls = {"DuckDB": duckdb_call(copy), "Polars": planner.sink("", "'out/all.parquet', maintain_order=False")}
    return name, Plan(["compact", "out/rows", *planner.flags], calls, "parquet", planner.types, compacts=True)
