"""Generates datasets whose rows are large, or far larger in memory than in their files: `SHAPES[name](directory)`.

No page or value is larger than a few megabytes, so each job on them has to keep its memory limit.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

from .data import ID, MILLION, PART
from .values import Ids, decimals, scrambled

# Each dataset has ID, PART and this column, whose values are in no order.
KEY = "key"


def write(directory: Path, number: int, columns: dict[str, pa.Array], num_parts: int, **options: Any) -> None:
    """Writes one of several files with the same number of rows."""
    num_rows = len(next(iter(columns.values())))
    ids = np.arange(num_rows) + number * num_rows
    table = pa.table({ID: ids, PART: scrambled(ids, 1) % num_parts, KEY: scrambled(ids, 2) % 10**9} | columns)
    pq.write_table(table, directory / f"{number:02}.parquet", store_schema=False, **options)


def noise(sizes: Ids, rng: np.random.Generator) -> pa.Array:
    offsets = np.concatenate([[0], np.cumsum(sizes)]).astype(np.int32)
    return pa.Array.from_buffers(
        pa.binary(), len(sizes), [None, pa.py_buffer(offsets), pa.py_buffer(rng.bytes(offsets[-1]))]
    )


def equal_lengths(values: pa.Array, length: int) -> pa.Array:
    return pa.ListArray.from_arrays(np.arange(0, len(values) + 1, length, dtype=np.int32), values)


def photos(directory: Path) -> None:
    """300 photos of about 1 MB in one row group."""
    rng = np.random.default_rng(1)
    column = noise(rng.integers(600_000, 1_200_000, 300), rng)
    write(directory, 0, {"photo": column}, 5, compression="none", write_batch_size=1)


def rare_photos(directory: Path) -> None:
    """A row group of small rows, of which 240 neighbours have a photo. The mean size of a row says nothing here."""
    rng = np.random.default_rng(2)
    sizes = rng.integers(0, 20, 400_000)
    sizes[250_000:250_480:2] = rng.integers(600_000, 1_200_000, 240)
    write(directory, 0, {"photo": noise(sizes, rng)}, 5, compression="none", write_batch_size=1)


def passages(directory: Path) -> None:
    """Questions with the passage of 2 KB that they are about. A file stores a passage once for its 25 questions."""
    rng = np.random.default_rng(3)
    for number in range(30):
        texts = pa.array([rng.bytes(1000).hex() for _ in range(400)])
        write(
            directory,
            number,
            {"passage": pa.DictionaryArray.from_arrays(np.arange(10_000, dtype=np.int32) // 25, texts)},
            20,
        )


def embeddings(directory: Path) -> None:
    """Lists of 1,024 floats that do not compress."""
    rng = np.random.default_rng(4)
    for number in range(3):
        write(directory, number, {"embedding": equal_lengths(pa.array(rng.random(16_000 * 1024, np.float32)), 1024)}, 10)


def masks(directory: Path) -> None:
    """Lists of 16,384 equal numbers, which take a few bytes each in a file."""
    for number in range(2):
        write(directory, number, {"mask": equal_lengths(pa.array(np.ones(2000 * 16_384, np.int64)), 16_384)}, 10)


def amounts(directory: Path) -> None:
    """Six million rows with decimals of 16 bytes, which a file stores as short codes."""
    for number in range(6):
        ids = np.arange(MILLION) + number * MILLION
        write(
            directory,
            number,
            {f"amount_{n}": decimals(scrambled(ids, n % 7) % n * 995, 38, 2) for n in (100, 5000, 50_000)},
            12,
        )


SHAPES: dict[str, Callable[[Path], None]] = {
    shape.__name__: shape for shape in (photos, rare_photos, passages, embeddings, masks, amounts)
}
