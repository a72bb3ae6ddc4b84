# sluice:part python
"""Appends of rows whose types differ a little from those of the dataset."""

from __future__ import annotations

import datetime as dt
import random
from decimal import Decimal
from pathlib import Path
from typing import Any

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pyarrow.parquet as pq
import pytest

import sluice

MOMENT = dt.datetime(2024, 5, 1, 12, 30, 0, 123456)


@pytest.fixture
def out(tmp_path: Path) -> Path:
    return tmp_path / "mart"


def read(out: Path) -> tuple[Any, list[Any]]:
    """Returns the type of the column v, which all files have, and its values, on which all readers must agree."""
    table = ds.dataset(out, format="parquet").to_table().sort_by("id")
    kind = table.schema.field("v").type
    assert {pq.read_schema(f).field("v").type for f in out.glob("*.parquet")} == {kind}
    values = table["v"].to_pylist()
    if not pa.types.is_null(kind):
        assert pl.read_parquet(out / "*.parquet").sort("id")["v"].to_arrow().cast(kind).to_pylist() == values
        rows = duckdb.sql(f"SELECT v FROM '{out}/*.parquet' ORDER BY id").to_arrow_table()
        assert rows["v"].cast(kind).to_pylist() == values
    return kind, values


@pytest.mark.parametrize(
    ("first", "later", "misfit"),
    [
        (pa.array([1], pa.int64()), pd.Series([3.0, None]), pd.Series([3.5])),
        (pa.array([1], pa.int32()), pa.array([3], pa.int64()), pa.array([2**31], pa.int64())),
        (pa.array([1.5]), pa.array([3], pa.int64()), pa.array([2**53 + 1], pa.int64())),
        (pa.array([1.5]), pa.array([Decimal("0.10")]), pa.array([Decimal("0.12345678901234567")])),
        (pa.array([Decimal("1.5")]), pa.array([Decimal("2.50")]), pa.array([Decimal("2.55")])),
        (pa.array([Decimal("10.55")]), pa.array([19.99, 3.0]), pa.array([0.125])),
        (
            pa.array([MOMENT]),
            pa.array([MOMENT], pa.timestamp("ns")),
            pa.array([np.datetime64("2024-01-01T00:00:00.123456789")]),
        ),
        (pa.array([MOMENT.date()]), pd.Series([pd.Timestamp("2024-05-02")]), pa.array([MOMENT])),
        (pa.array(["a"]), pa.array(["b", None]).dictionary_encode(), pa.array([1])),
        (pa.array(["a"]), pl.Series(["b"]), pa.array([True])),
        (pa.array(["a"]), pd.Series([None, np.nan], dtype="float64"), pd.Series([None, 0.5])),
        (pa.array([MOMENT]), pa.nulls(2), pa.array(["x"])),
        (pa.array([[1]]), pa.array([[2.0, None]]), pa.array([[2.5]])),
        (pa.array([{"a": 1}]), pa.array([{"a": 2.0}]), pa.array([{"a": 2.5}])),
    ],
)
def test_rows_get_the_types_of_the_dataset(first: Any, later: Any, misfit: Any, out: Path) -> None:
    def table(ids: int, values: Any) -> Any:
        values = pa.array(values, from_pandas=True) if isinstance(values, pd.Series) else values
        values = values.to_arrow() if isinstance(values, pl.Series) else values
        return pa.table({"id": range(ids, ids + len(values)), "v": values})

    sluice.write_dataset(table(0, first), out)
    kind, _ = read(out)
    sluice.write_dataset(table(1, later), out, mode="append")
    now, values = read(out)
    assert now == kind
    assert values == first.to_pylist() + table(1, later)["v"].cast(kind).to_pylist()
    with pytest.raises(sluice.SluiceError, match=r'column "v.* has the value .* in row \d+, which does not fit'):
        sluice.write_dataset(table(9, misfit), out, mode="append")
    assert read(out) == (kind, values)


@pytest.mark.parametrize(
    ("first", "later", "kind"),
    [
        (pa.array([1], pa.int64()), pa.array([2.5]), pa.float64()),
        (pa.array([1], pa.int32()), pa.array([2**31], pa.int64()), pa.int64()),
        (pa.array([1], pa.uint64()), pa.array([-1], pa.int64()), pa.int64()),
        (pa.array([Decimal("1.5")]), pa.array([Decimal("2.55")]), pa.decimal128(3, 2)),
        (pa.array([1], pa.int64()), pa.array([Decimal("2.55")]), pa.decimal128(21, 2)),
        (pa.array([MOMENT]), pa.array([np.datetime64("2024-01-01T00:00:00.123456789")]), pa.timestamp("ns")),
        (pa.array([MOMENT.date()]), pa.array([MOMENT]), pa.timestamp("us")),
        (pa.nulls(2), pa.array(["a"]), pa.string()),
        (pa.nulls(2), pa.array([[1]]), pa.list_(pa.int64())),
        (pa.array([None, None], pa.float64()), pa.array(["a"]), pa.string()),
        (pa.array([None, None], pa.float64()), pa.array([MOMENT]), pa.timestamp("us")),
        (pa.array([[1]]), pa.array([[2.5]]), pa.list_(pa.float64())),
        (pa.array([{"a": 1}]), pa.array([{"a": 2.5}]), pa.struct({"a": pa.float64()})),
    ],
)
def test_widen_changes_the_type_of_all_files(first: Any, later: Any, kind: Any, out: Path) -> None:
    sluice.write_dataset(pa.table({"id": range(len(first)), "v": first}), out)
    kept = pa.table({"id": [5], "v": first[:1].cast(first.type)})
    assert sluice.write_dataset(kept, out, mode="append", widen=True).notes == []
    receipt = sluice.write_dataset(pa.table({"id": [9], "v": later}), out, mode="append", widen=True)
    assert any("2 files of" in note for note in receipt.notes)
    now, values = read(out)
    assert str(now).replace("element", "item") == str(kind)
    want = [*first.to_pylist(), first[0].as_py(), *later.to_pylist()]
    assert values == pa.array([pd.Timestamp(v) if type(v) is dt.date else v for v in want], kind).to_pylist()


def test_widen_refuses_values_that_would_change(out: Path) -> None:
    def table(*values: Any) -> Any:
        return pa.table({"id": range(len(values)), "v": values})

    sluice.write_dataset(table(1, 2**53 + 1), out)
    for value, wrong in (
        (2.5, r"parquet: column \"v\" has the value \"9007199254740993\".*, which DOUBLE"),
        ("a", r"column \"v\" is INT64 in .*parquet, and STRING in this job"),
    ):
        with pytest.raises(sluice.SluiceError, match=wrong):
            sluice.write_dataset(table(value), out, mode="append", widen=True)
        assert read(out) == (pa.int64(), [1, 2**53 + 1])
    with pytest.raises(sluice.InvalidJobError, match="widen: this option needs mode append"):
        sluice.write_dataset(table(1), out, mode="overwrite", widen=True)


@pytest.mark.parametrize("seed", range(3))
def test_five_days_of_changing_types(seed: int, out: Path) -> None:
    chance = random.Random(seed)
    kinds = [pa.int32(), pa.int64(), pa.float64(), pa.decimal128(12, 1), pa.decimal128(12, 3), pa.null()]
    written: list[Any] = []
    for day in range(5):
        kind = chance.choice(kinds)
        values = [chance.choice([None, 1, 2, Decimal("2.5"), Decimal("0.125")]) for _ in range(4)]
        if pa.types.is_null(kind):
            values = [None] * 4
        elif pa.types.is_integer(kind) or kind == pa.decimal128(12, 1):
            values = [v and (int(v) if pa.types.is_integer(kind) else round(v, 1)) for v in values]
        if pa.types.is_floating(kind):
            values = [v and float(v) for v in values]
        table = pa.table({"id": [len(written) + i for i in range(4)], "day": [day] * 4, "v": pa.array(values, kind)})
        try:
            sluice.write_dataset(table, out, mode="append", widen=True, target_file_size="1MB")
        except sluice.SluiceError as e:
            if "no type" in str(e) or "does not fit" in str(e):  # decimals and fractions have no common type
                continue
            raise
        written += values
        _, got = read(out)
        assert got == written


@pytest.mark.parametrize("mode", ["append", "overwrite_partitions"])
@pytest.mark.parametrize("later", [[7], ["a"], [[1.5]], [MOMENT]])
def test_first_values_give_a_column_its_type(later: Any, mode: Any, out: Path) -> None:
    sluice.write_dataset(pa.table({"id": [1], "k": ["a"], "v": pa.nulls(1)}), out, partition_by=["k"])
    sluice.write_dataset(pa.table({"id": [2], "k": ["b"], "v": later}), out, partition_by=["k"], mode=mode)
    want = [None, *later]
    assert ds.dataset(out, partitioning="hive").to_table().sort_by("id")["v"].to_pylist() == want
    assert pl.read_parquet(out / "*/*.parquet").sort("id")["v"].to_list() == want
    assert [row[0] for row in duckdb.sql(f"SELECT v FROM '{out}/*/*.parquet' ORDER BY id").fetchall()] == want


@pytest.mark.parametrize("partition_by", [[], ["k"]])
def test_a_type_with_widen_makes_a_column_text(partition_by: list[str], out: Path) -> None:
    sluice.write_dataset(pd.DataFrame({"id": [1], "k": ["a"], "v": [10115]}), out, partition_by=partition_by)
    later = pd.DataFrame({"id": [2], "k": ["a"], "v": ["01067"]})
    options: dict[str, Any] = {"partition_by": partition_by, "mode": "append", "type": ["v=string"]}
    with pytest.raises(sluice.SluiceError, match="widen"):
        sluice.write_dataset(later, out, **options)
    receipt = sluice.write_dataset(later, out, widen=True, **options)
    assert any("Sluice's form" in note for note in receipt.notes)
    assert pd.read_parquet(out).sort_values("id")["v"].tolist() == ["10115", "01067"]
