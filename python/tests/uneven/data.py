"""Generates uneven datasets: `generate(seed).write(directory)`."""

from __future__ import annotations

import random
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import pairwise
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from .values import DOCUMENTS, IDENTIFIERS, KINDS, NESTED, SCALARS, Ids, binaries

# Each dataset has these two columns, without nulls: the position of the row, and one of at most four partitions.
ID, PART = "id", "part"
PADDING = "padding"
MILLION = 1_000_000
# Each seed that this prime divides has two million rows with a million ids.
MILLION_EVERY = 41


@dataclass(frozen=True)
class Stretch:
    """Consecutive rows of a column that have one character."""

    end: float  # as a share of all rows
    num_ids: int
    order: str
    first_id: int = 0
    null_share: float = 0
    length: int = 1

    def ids(self, num_rows: int, rng: np.random.Generator) -> Ids:
        if self.order == "in turn":
            return self.first_id + np.arange(num_rows) % self.num_ids
        if self.order == "ascending":
            return self.first_id + np.arange(num_rows) * self.num_ids // max(num_rows, 1)
        power = {"random": 1, "skewed": 5}[self.order]
        return self.first_id + (rng.random(num_rows) ** power * self.num_ids).astype(np.int64)

    def __str__(self) -> str:
        return f"to {self.end:.0%}: {self.num_ids} ids {self.order}, {self.null_share:.0%} null, length {self.length}"


@dataclass(frozen=True)
class Column:
    kind: str
    stretches: list[Stretch]

    def values(self, num_rows: int, rng: np.random.Generator) -> pa.Array:
        arrays, start = [], 0
        for stretch in self.stretches:
            count = round(stretch.end * num_rows) - start
            if count > 0:
                ids, places = np.unique(stretch.ids(count, rng), return_inverse=True)
                nulls = rng.random(count) < stretch.null_share
                arrays.append(KINDS[self.kind](ids, stretch.length).take(pa.array(places, mask=nulls)))
                start += count
        return pa.concat_arrays(arrays)

    def __str__(self) -> str:
        return "; ".join(map(str, self.stretches))


@dataclass(frozen=True)
class Dataset:
    seed: int
    rows: pa.Table
    columns: dict[str, Column]  # without ID and PART
    with_outliers: list[str]  # the columns that have a few NaNs or long texts
    file_ends: list[float]
    codec: str

    def padded(self, num_bytes: int) -> Dataset:
        """Returns the dataset with a column PADDING, whose bytes do not compress."""
        shape = len(self.rows), num_bytes // len(self.rows)
        padding = np.random.default_rng(self.seed).integers(0, 256, shape, np.uint8)
        return replace(self, rows=self.rows.append_column(PADDING, binaries(padding)))

    def files(self) -> Iterator[pa.Table]:
        for start, end in pairwise(sorted({round(share * len(self.rows)) for share in [0, *self.file_ends]})):
            yield self.rows[start:end]

    def write(self, directory: Path) -> list[Path]:
        """Writes the rows with pyarrow into a new directory, and returns the files in their order."""
        rng = random.Random(f"files {self.seed}")
        options = {"compression": self.codec, "store_decimal_as_integer": rng.random() < 0.5}
        # pyarrow omits NaN from bounds, and long texts remove them. A reader that this misleads does not count.
        options["write_statistics"] = rng.random() < 0.5
        directory.mkdir(parents=True)
        paths = []
        for i, rows in enumerate(self.files()):
            paths.append(directory / f"{i:03}.parquet")
            group_rows = len(rows) // rng.choice([1, 1, 3]) + 1
            pq.write_table(rows, paths[-1], row_group_size=group_rows, use_dictionary=rng.random() < 0.85, **options)
        return paths


def random_column(kind: str, file_ends: list[float], rng: random.Random) -> Column:
    """Returns a column whose character changes at the ends of files, and within files."""
    ends = {rng.choice([rng.random(), rng.choice(file_ends)]) for _ in range(rng.choice([0, 1, 1, 2, 3, 6]))}
    null_shares = rng.choice([[0.0], [0.0, 0.0, 0.01, 0.3, 0.95, 1.0]])
    stretches = [
        Stretch(
            end=end,
            num_ids=rng.choice([3, 100, 100, 1000, 3000, 5000, 30_000, 200_000, MILLION, MILLION]),
            order=rng.choice(["in turn", "in turn", "random", "random", "ascending", "skewed"]),
            first_id=rng.choice([0, i * MILLION]),
            null_share=rng.choice(null_shares),
            length=rng.choice([1, 2, 4, 8]),
        )
        for i, end in enumerate(sorted(ends | {1.0}))
    ]
    return Column(kind, stretches)


def random_kinds(rng: random.Random) -> list[str]:
    fewest, most = rng.choices([(1, 4), (5, 14), (15, 60), (198, 198)], [35, 45, 16, 4])[0]
    kinds = rng.choices([*SCALARS, *NESTED], k=rng.randint(fewest, most))
    kinds[0] = rng.choice(list(DOCUMENTS if len(kinds) < 15 and rng.random() < 0.2 else IDENTIFIERS))
    return kinds


def outliers(kind: pa.DataType, rng: random.Random) -> list[float] | list[str]:
    """Returns values that are hard for bounds. The first character makes a text a minimum, a maximum or neither."""
    if pa.types.is_floating(kind):
        return [float("nan")] * rng.choice([0, 1, 1, 3])
    if not pa.types.is_string(kind):
        return []
    texts = []
    for first in rng.sample(["!", "e", "🧭", "\U0010ffff"], rng.choice([0, 0, 1, 3])):
        filler, size = rng.choice("xxé語😀\U0010ffff"), rng.choice([65, 300, 4096, 4097, 9000])
        count, rest = divmod(size - len(first.encode()), len(filler.encode()))
        texts.append(first + filler * count + "z" * rest)
    return texts


def generate(seed: int, num_bytes: int = 16 * MILLION) -> Dataset:
    """Returns a dataset with 3 to 200 columns, whose rows take about num_bytes in memory.

    Documents take three times as much, because they compress well. The datasets with a million ids have a fixed size.
    """
    rng, numbers = random.Random(f"data {seed}"), np.random.default_rng(seed)
    kinds = random_kinds(rng)
    file_ends = [*sorted(rng.random() for _ in range(rng.choice([3, 7, 15, 39] if len(kinds) < 15 else [3, 7]))), 1.0]
    if seed % MILLION_EVERY == 0:
        order = ["random", "in turn"][seed % 2]
        columns = [Column(rng.choice(list(IDENTIFIERS)), [Stretch(1, MILLION, order)]), random_column("int", file_ends, rng)]
        num_rows = 2 * MILLION
    else:
        columns = [random_column(kind, file_ends, rng) for kind in kinds]
        row_bytes = 12 + sum(column.values(200, numbers).nbytes for column in columns) / 200
        num_rows = max(int(num_bytes * (3 if row_bytes > 1000 and kinds[0] in DOCUMENTS else 1) / row_bytes), 100)

    parts = Stretch(1, rng.randint(2, 4), rng.choice(["random", "random", "skewed", "ascending"]))
    arrays = {ID: pa.array(np.arange(num_rows)), PART: pa.array(parts.ids(num_rows, numbers), pa.int32())}
    named, with_outliers = {f"{column.kind}_{i}": column for i, column in enumerate(columns)}, []
    for name, column in named.items():
        arrays[name] = array = column.values(num_rows, numbers)
        if rare := outliers(array.type, rng):
            places = np.isin(np.arange(num_rows), rng.sample(range(num_rows), len(rare)))
            arrays[name] = pc.replace_with_mask(array, pa.array(places), pa.array(rare, array.type))
            with_outliers.append(name)
    schema = pa.schema(pa.field(name, a.type, a.null_count > 0 or rng.random() < 0.8) for name, a in arrays.items())
    codec = rng.choices(["snappy", "zstd", "gzip", "lz4", "none"], [44, 44, 4, 4, 4])[0]
    return Dataset(seed, pa.table(arrays, schema), named, with_outliers, file_ends, codec)
