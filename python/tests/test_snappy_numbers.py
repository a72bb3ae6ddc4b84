# sluice:part gate
"""Sluice compresses numbers with its own encoder of Snappy. The decoders of C++ and of Rust must read all its pages.

SLUICE_TEST_SEEDS=100 runs the test with that many seeds.
"""

import os

import numpy as np
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice


def numbers(rng, rows):
    """Draws a column whose values share some of their bytes, with runs, repetitions and nulls."""
    values = rng.integers(0, 2 ** int(rng.integers(14, 44)), rows)
    match rng.integers(5):
        case 0:
            values = np.cumsum(values >> 14)
        case 1:
            values = values / 10 ** int(rng.integers(1, 5))
        case 2:
            values = values - values.max() // 2
        case 3:
            values = values * 1000 + 10**18
    repeated = rng.random(rows) < rng.choice([0, 0.02, 0.3])
    values[repeated] = values[np.maximum(np.flatnonzero(repeated) - rng.integers(1, 10 ** rng.integers(1, 5)), 0)]
    return pa.array(values, mask=rng.random(rows) < rng.choice([0, 0, 0.01, 0.5]))


@pytest.mark.parametrize("seed", range(int(os.environ.get("SLUICE_TEST_SEEDS", "4"))))
def test_two_other_decoders_read_the_numbers(seed, tmp_path):
    rng = np.random.default_rng(seed)
    rows = int(rng.integers(600, 10 ** (4 + seed % 2)))
    want = pa.table({f"c{i}": numbers(rng, rows) for i in range(40)})
    sluice.write_dataset(want, tmp_path / "out", compression="snappy")
    (file,) = (tmp_path / "out").glob("*.parquet")
    group = pq.read_metadata(file).row_group(0)
    chunks = map(group.column, range(group.num_columns))
    assert sum(c.compression == "SNAPPY" and not c.has_dictionary_page for c in chunks) >= 10
    assert pq.read_table(file).equals(want)
    assert pl.read_parquet(file).to_arrow().equals(want)
