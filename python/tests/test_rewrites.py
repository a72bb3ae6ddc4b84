# sluice:part python
"""What --widen keeps of the files that it writes again."""

from __future__ import annotations

import datetime as dt
import json
import os
from decimal import Decimal
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice

RARE_DAY = 13  # the sample of 40 files does not have it


def daily(out: Path, usual: dict[str, Any], rare: dict[str, Any]) -> None:
    """Writes 40 files with whole prices. One of them has other columns than the rest."""
    for day in range(1, 41):
        file = out / f"day={day}" / "a.parquet"
        file.parent.mkdir(parents=True)
        pq.write_table(pa.table({"id": [day], "price": [10], **(rare if day == RARE_DAY else usual)}), file)
        os.utime(file, (1e9 + day, 1e9 + day))


def add_fraction(out: Path, **more: Any) -> None:
    rows = pa.table({"id": [41], "price": [9.5], "day": [41], **more})
    sluice.write_dataset(rows, out, partition_by=["day"], mode="append", widen=True)


@pytest.mark.parametrize(
    ("usual", "rare"),
    [
        (None, pa.array(["SPRING"])),
        (None, pa.array([dt.timedelta(seconds=3)], pa.duration("ms"))),
        (None, pa.array([0], pa.timestamp("us", "Asia/Tokyo"))),
        (pa.array([None]), pa.array(["SPRING"])),
        (pa.array([None], pa.float64()), pa.array(["SPRING"])),
        (pa.array([{"a": 1}]), pa.array([{"a": 1, "b": "x"}])),
        (pa.array([[{"a": 1}]]), pa.array([[{"a": 1, "b": {"c": 2.5}}]])),
    ],
)
def test_rare_columns_and_fields_are_kept(out: Path, usual: Any, rare: Any) -> None:
    daily(out, {} if usual is None else {"v": usual}, {"v": rare})
    add_fraction(out)
    (file,) = (out / f"day={RARE_DAY}").glob("*.parquet")
    got = pq.ParquetFile(file).read()
    assert got["price"].type == pa.float64()
    assert got["v"].type == rare.type
    assert got["v"].to_pylist() == rare.to_pylist()
    assert sluice.read(out).num_rows == 41


@pytest.mark.parametrize(
    ("usual", "rare"),
    [
        (pa.array([1]), pa.array(["SPRING"])),
        (pa.array([1], pa.duration("s")), pa.array([1], pa.duration("ns"))),
    ],
)
def test_a_rare_column_that_cannot_be_kept_is_refused(out: Path, usual: Any, rare: Any) -> None:
    daily(out, {"coupon": usual}, {"coupon": rare})
    with pytest.raises(sluice.SluiceError, match="coupon"):
        add_fraction(out)
    assert len(list(out.glob("*/a.parquet"))) == 40


def test_a_column_that_is_only_in_a_path_is_not_lost(out: Path) -> None:
    daily(out, {}, {})
    (out / "day=13" / "shop=7").mkdir()
    (out / "day=13" / "a.parquet").rename(out / "day=13" / "shop=7" / "a.parquet")
    with pytest.raises(sluice.SluiceError, match='"shop" would be lost'):
        add_fraction(out)


def test_geometries_and_common_keys_of_old_files_are_kept(out: Path) -> None:
    point = bytes.fromhex("0101000000" + "00" * 16)
    column = {"encoding": "WKB", "geometry_types": ["Point"], "crs": None}
    geo = {"version": "1.0.0", "primary_column": "place", "columns": {"place": column}}
    out.mkdir()
    old = pa.table({"price": [1], "place": [point]}, metadata={"geo": json.dumps(geo), "owner": "sales"})
    pq.write_table(old, out / "a.parquet")
    sluice.write_dataset(pa.table({"price": [1.5]}), out, mode="append", widen=True)
    for file in out.glob("*.parquet"):
        metadata = pq.read_schema(file).metadata
        assert json.loads(metadata[b"geo"])["columns"] == {"place": column}
        assert metadata[b"owner"] == b"sales"


MOMENT = pd.Timestamp("2024-05-01 10:00:00")
FINER = MOMENT + pd.Timedelta(1, "ns")


@pytest.mark.parametrize(
    ("first", "later", "dtype"),
    [
        (pd.Series([1, None], dtype="Int64"), pd.Series([1.5]), "Float64"),
        (pd.Series([1, None], dtype="Int8"), pd.Series([2**40]), "Int64"),
        (pd.Series([1, None], dtype="UInt8"), pd.Series([-1], dtype="int8"), "Int16"),
        (pd.Series([0.5, None], dtype="Float32"), pd.Series([0.1]), "Float64"),
        (pd.Series([1, None], dtype="int64[pyarrow]"), pd.Series([1.5]), "double[pyarrow]"),
        (pd.Series([1, 2]), pd.Series([1.5]), "float64"),
        (pd.Series([None, None], dtype="Int64"), pd.Series(["text"]), None),
        (pd.Series([MOMENT], dtype="timestamp[ms][pyarrow]"), pd.Series([FINER]), "datetime64[ns]"),
        (
            pd.Series([MOMENT], dtype="datetime64[ms]").dt.tz_localize("Asia/Tokyo"),
            pd.Series([FINER]).dt.tz_localize("Asia/Tokyo"),
            "datetime64[ns, Asia/Tokyo]",
        ),
        (pd.Series([Decimal("1.5")], dtype=pd.ArrowDtype(pa.decimal128(2, 1))), pd.Series([Decimal("10.25")]), None),
        (pd.Series([[1]], dtype=pd.ArrowDtype(pa.list_(pa.int64()))), pd.Series([[1.5]]), None),
    ],
)
def test_pandas_reads_the_wider_type(out: Path, first: Any, later: Any, dtype: str | None) -> None:
    sluice.write_dataset(pd.DataFrame({"v": first}), out)
    sluice.write_dataset(pd.DataFrame({"v": later}), out, mode="append", widen=True)
    want = sorted([*first.dropna(), *later])
    for got in (pd.read_parquet(out)["v"], sluice.read(out).to_pandas()["v"]):
        assert sorted(list(v) if hasattr(v, "tolist") and v.ndim else v for v in got.dropna()) == want
        assert dtype in (None, str(got.dtype))
