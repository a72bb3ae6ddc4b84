# sluice:part python
"""Partition columns whose type or spelling differs from that of the dataset."""

from __future__ import annotations

import datetime as dt
from decimal import Decimal
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice

DAY = dt.date(2024, 5, 1)
MIDNIGHT = dt.datetime(2024, 5, 1)


def write(out: Path, keys: Any, sold: int, mode: Any = "overwrite_partitions", **options: Any) -> None:
    rows = pa.table({"k": keys, "sold": [sold] * len(keys)})
    sluice.write_dataset(rows, out, partition_by=["k"], mode=mode, **options)


def foreign(out: Path, names: list[str]) -> None:
    """Writes directories as another program does, without the type of their column."""
    for name in names:
        (out / f"k={name}").mkdir(parents=True)
        pq.write_table(pa.table({"sold": [1]}), out / f"k={name}" / "a.parquet")


def state(out: Path) -> dict[str, list[int]]:
    return {d.name[2:]: sorted(pq.read_table(d)["sold"].to_pylist()) for d in out.glob("k=*")}


@pytest.mark.parametrize(
    ("first", "later"),
    [
        ([1], [1.0]),
        ([1.0], [1]),
        ([1], [Decimal("1.00")]),
        ([Decimal("1.50")], [1.5]),
        ([Decimal("1.5")], [Decimal("1.500")]),
        ([DAY], [MIDNIGHT]),
        ([MIDNIGHT], [DAY]),
        ([DAY], ["2024-05-01"]),
        ([True], ["true"]),
        (["1"], [1]),
    ],
)
def test_a_value_gets_the_type_of_the_dataset(out: Path, first: Any, later: Any) -> None:
    write(out, first, 1)
    (name,) = state(out)
    write(out, later, 2, "append")
    assert state(out) == {name: [1, 2]}
    write(out, later, 3)
    assert state(out) == {name: [3]}
    assert sluice.read(out)["k"].equals(pa.chunked_array([first]))


@pytest.mark.parametrize("mode", ["append", "overwrite_partitions"])
@pytest.mark.parametrize(
    ("first", "later"),
    [([1], [1.5]), ([DAY], [dt.datetime(2024, 5, 1, 12)]), ([1], [True]), ([True], [1]), ([1], ["01"]), ([1], ["x"])],
)
def test_a_value_without_that_type_is_refused(out: Path, first: Any, later: Any, mode: str) -> None:
    write(out, first, 1)
    before = state(out)
    with pytest.raises(sluice.SluiceError, match='column "k"') as refusal:
        write(out, later, 2, mode)
    assert "--widen" not in str(refusal.value)
    assert state(out) == before


@pytest.mark.parametrize(
    ("names", "later", "want"),
    [
        (["01", "02"], [1], {"1": [2], "02": [1]}),
        (["1", "1.0", "2"], [1], {"1.0": [2], "2": [1]}),
        (["1.50", "2.00"], [2], {"1.50": [1], "2.00": [2]}),
        (["True", "False"], [True], {"true": [2], "False": [1]}),
        (["2024-05-01%2000%3A00%3A00.000000"], [MIDNIGHT], {"2024-05-01 00%3A00%3A00": [2]}),
        (["New%20York", "Rome"], ["New York"], {"New York": [2], "Rome": [1]}),
        (["1", "NULL"], pa.array([None], pa.int64()), {"1": [1], "__HIVE_DEFAULT_PARTITION__": [2]}),
        (["7", "007"], ["7"], {"7": [2], "007": [1]}),
    ],
)
def test_every_spelling_is_replaced(out: Path, names: list[str], later: Any, want: Any) -> None:
    foreign(out, names)
    write(out, later, 2)
    assert state(out) == want


@pytest.mark.parametrize("format", ["parquet", "arrow"])
def test_texts_that_look_like_one_number_stay_apart(out: Path, format: str) -> None:
    write(out, ["1"], 1, format=format)
    write(out, ["01"], 2, format=format)
    assert sluice.read(out).sort_by("sold").to_pydict() == {"sold": [1, 2], "k": ["1", "01"]}


def test_a_number_for_a_text_with_zeros_is_refused(out: Path) -> None:
    write(out, ["01"], 1)
    with pytest.raises(sluice.SluiceError, match=r"k=1, .* has k=01"):
        write(out, [1], 2)
    write(out, [10], 2)
    assert state(out) == {"01": [1], "10": [2]}
