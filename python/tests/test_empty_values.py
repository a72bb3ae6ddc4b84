# sluice:part gate
"""Empty texts in partition columns, frames without rows and lists without a type."""

from __future__ import annotations

import datetime as dt
from pathlib import Path
from typing import Any

import deltalake
import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from commands import run

import sluice

TEAMS = pa.table({"id": [1, 2, 3], "team": ["", None, "a"]})


def teams(out: Path) -> list[tuple[Any, ...]]:
    """Returns the rows of a directory, on which DuckDB and Sluice have to agree."""
    found = duckdb.sql(f"select id, team from '{out}/*/*.parquet' order by id").fetchall()
    assert [(row["id"], row["team"]) for row in pa.table(sluice.read(out)).sort_by("id").to_pylist()] == found
    return found


@pytest.mark.parametrize("writer", ["duckdb", "polars", "pyarrow"])
def test_a_dataset_of_another_program_keeps_the_empty_text(out: Path, writer: str) -> None:
    if writer == "duckdb":
        duckdb.from_arrow(TEAMS).write_parquet(str(out), partition_by=["team"])
    elif writer == "polars":
        pl.DataFrame(TEAMS).write_parquet(out, partition_by="team")
    else:
        pq.write_to_dataset(TEAMS, out, partition_cols=["team"])
    sluice.repartition(out, out, mode="overwrite", compression="zstd")
    sluice.write_dataset(pa.table({"id": [4], "team": [""]}), out, mode="append")
    sluice.compact(out)
    assert teams(out) == [(1, ""), (2, None), (3, "a"), (4, "")]
    sluice.write_dataset(pa.table({"id": [5], "team": [""]}), out, mode="overwrite_partitions")
    assert teams(out) == [(2, None), (3, "a"), (5, "")]


@pytest.mark.parametrize("partition_by", ["nullif(team, '')", ["NULLIF(\"team\",'')"]])
def test_nullif_is_advised_and_remembered(out: Path, partition_by: Any) -> None:
    with pytest.raises(sluice.InvalidJobError, match=r"nullif\(team, ''\)"):
        sluice.write_dataset(TEAMS, out, partition_by="team")
    sluice.write_dataset(TEAMS, out, partition_by=partition_by)
    sluice.write_dataset(pa.table({"id": [4], "team": [""]}), out, mode="append")
    assert teams(out) == [(1, None), (2, None), (3, "a"), (4, None)]


@pytest.mark.parametrize("form", ["parquet", "delta"])
@pytest.mark.parametrize("days", [["2026-03-01", "2026-03-02"], ["a", "b"], [dt.date(2026, 3, 1), dt.date(2026, 3, 2)]])
@pytest.mark.parametrize("empty", [pd.DataFrame(columns=["day", "v"]), pd.DataFrame({"day": [], "v": []})])
def test_a_frame_without_rows_clears_its_day(out: Path, form: Any, days: list[Any], empty: pd.DataFrame) -> None:
    sluice.write_dataset(pd.DataFrame({"day": days, "v": [1, 2]}), out, partition_by="day", format=form)
    for day, left in zip(days, [[2], []], strict=True):
        sluice.write_dataset(empty, out, mode="overwrite", replace_where=f"day = '{day}'")
        assert pa.table(sluice.read(out))["v"].to_pylist() == left
    sluice.write_dataset(pd.DataFrame({"day": days, "v": [3, 4]}), out, mode="append")
    assert pa.table(sluice.read(out)).sort_by("v")["day"].to_pylist() == days


def test_polars_reads_lists_without_a_type_after_each_job(out: Path) -> None:
    rows = pa.table(
        {
            "id": [1, 2, 3],
            "at": pa.array([0, 1, None], pa.timestamp("us", "UTC")),
            "tags": pa.array([[], [None], None], pa.list_(pa.null())),
        }
    )
    for _ in range(2):
        deltalake.write_deltalake(out, rows, mode="append")
    one = pl.read_delta(out).unique("id").sort("id").to_dicts()
    sluice.compact(out)
    assert pl.read_delta(out).sort("id").to_dicts() == [row for row in one for _ in range(2)]
    sluice.write_dataset(rows, out, mode="append")
    run(f"delete {out} --where 'id = 1'")
    assert pl.read_delta(out).sort("id").to_dicts() == [row for row in one[1:] for _ in range(3)]
