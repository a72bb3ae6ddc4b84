# sluice:part python
"""An append with a key can be repeated."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import duckdb
import pandas as pd
import polars as pl
import pyarrow.dataset as ds
import pytest

import sluice

# More bytes than a pipe holds, so that the binary must read them also if it has nothing to do.
FRAME = pl.DataFrame({"id": range(400_000)}).with_columns(day=pl.col("id") % 2)


@pytest.mark.parametrize("layout", [{"partition_by": "day"}, {}])
def test_a_repeated_append_adds_nothing(out: Path, layout: dict[str, Any]) -> None:
    first = sluice.write_dataset(FRAME, out, mode="append", key="2026-03-01", **layout)
    second = sluice.write_dataset(FRAME, out, mode="append", key="2026-03-01", **layout)
    assert (first.rows, second.rows) == (FRAME.height, 0)
    assert "2026-03-01" in second["nothing_to_do"]
    sluice.write_dataset(FRAME.head(2), out, mode="append", key="2026-03-02", **layout)
    rows = FRAME.height + 2
    assert pl.read_parquet(out).height == rows
    assert ds.dataset(out, partitioning="hive").count_rows() == rows
    assert len(pd.read_parquet(out)) == rows
    assert duckdb.sql(f"select count(*) from '{out}/**/*.parquet'").fetchall() == [(rows,)]


@pytest.mark.usefixtures("duckdb_program")
def test_a_repeated_query_adds_nothing(out: Path, tmp_path: Path) -> None:
    FRAME.head(3).write_parquet(tmp_path / "t.parquet")
    for _ in range(2):
        sluice.query("select id from t", {"t": tmp_path / "t.parquet"}, out, mode="append", key="a")
    assert pl.read_parquet(out).height == 3


def test_mode_ignore_reads_all_rows(out: Path) -> None:
    sluice.write_dataset(FRAME.head(2), out, partition_by="day")
    assert sluice.write_dataset(FRAME, out, partition_by="day", mode="ignore")["nothing_to_do"]
