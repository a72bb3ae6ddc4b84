# sluice:part guards
"""One contract for columns: the same days go into each kind of output. `make drifting-feeds` draws more feeds."""

from __future__ import annotations

import datetime as dt
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from typing import Any

import pyarrow as pa
import pytest
from drifting.feeds import Column, Feed, File, column
from drifting.outputs import OUTPUTS, Directory, output_of
from drifting.play import Fault, Play, play_seed

pytestmark = pytest.mark.usefixtures("duckdb_program")


@dataclass
class Case:
    """Files with one row, which arrive on two days unless they come together."""

    first: dict[str, Column]
    second: dict[str, Column]
    # The values of x in the end.
    want: list[Any]
    # The second day must be refused, and the advice must have this option or be a command. "" means that nothing may
    # be refused, and None leaves it open.
    advice: str | None
    ending: str = "csv"
    renamed: dict[str, str] | None = None
    together: bool = False

    def feed(self) -> Feed:
        files = [File([1], self.first), File([2], self.second, self.renamed or {})]
        days = [files] if self.together else [[file] for file in files]
        return Feed(self.ending, days, filtered=bool(self.renamed), drifts=["this case"])


def x(kind: pa.DataType, text: str) -> dict[str, Column]:
    return {"x": column(kind, text)}


TWO, SEVEN, PAID = x(pa.int64(), "2"), x(pa.int64(), "7"), column(pa.string(), "paid")
LONG = "1234567890123456789"
NOON = dt.datetime(2026, 3, 2, 12, tzinfo=dt.timezone.utc)
DURATIONS = "7: also to that of a duration"

CASES = {
    "2, then 2.5": Case(TWO, x(pa.float64(), "2.5"), [2, Decimal("2.5")], "--widen"),
    "empty, then 7": Case(x(pa.null(), ""), SEVEN, [None, 7], ""),
    # Neighbours lend no forms, so they may ask for the order of day and month.
    "31/01, then 03/04": Case(
        x(pa.date32(), "31/01/2026"), x(pa.date32(), "03/04/2026"), [dt.date(2026, 1, 31), dt.date(2026, 4, 3)], None
    ),
    "1: a stored type holds, zeros": Case(x(pa.int64(), "80331"), x(pa.string(), "01099"), ["80331", "01099"], "--widen"),
    "1: a stored type holds, digits": Case(x(pa.float64(), "2.5"), x(pa.int64(), LONG), ["2.5", LONG], "--widen"),
    "2: the way on is --widen": Case(TWO, x(pa.float64(), "2.5"), [2, Decimal("2.5")], "--widen", "parquet"),
    "3: a new column needs --merge-schema": Case(TWO, {**SEVEN, "coupon": PAID}, [2, 7], "--merge-schema"),
    "4: a missing column is null": Case({**TWO, "status": PAID}, {"status": PAID}, [2, None], ""),
    "4: unless a condition names it": Case(
        {**TWO, "status": PAID}, {**SEVEN, "state": PAID}, [2, 7], "state as status", renamed={"state": "status"}
    ),
    "5: no value, no type": Case(x(pa.null(), ""), SEVEN, [None, 7], "", "parquet"),
    "6: case does not count": Case(TWO, {"X": SEVEN["x"]}, [2, 7], ""),
    "6: nor in one job": Case(TWO, {"X": SEVEN["x"]}, [2, 7], "", together=True),
    "7: a unit belongs to the type": Case(
        x(pa.timestamp("ms", "UTC"), NOON.isoformat()),
        x(pa.timestamp("ns", "UTC"), NOON.isoformat()),
        [NOON] * 2,
        "",
        "parquet",
    ),
    DURATIONS: Case(x(pa.duration("ns"), "30"), x(pa.duration("us"), "30"), [dt.timedelta(seconds=30)] * 2, "", "parquet"),
}


def applies(name: str, output: type[Directory]) -> bool:
    if name.startswith(("3:", "4:")):
        return output.is_one_dataset
    return name != DURATIONS or output.stores_durations


@pytest.mark.parametrize(
    ("output", "name"),
    [(output, name) for output in OUTPUTS for name in CASES if applies(name, output)],
    ids=lambda value: getattr(value, "name", value),
)
def test_all_outputs_have_the_same_rules(output: type[Directory], name: str, tmp_path: Path) -> None:
    case = CASES[name]
    play = Play(case.feed(), output, tmp_path)
    try:
        for day, files in enumerate(play.feed.days, 1):
            assert not play.followed, "the first day is refused"
            rows = play.load_day(day, files)
        for key, want in enumerate(case.want, 1):
            got = rows[key].get("x")
            assert got == want or (got == str(want) and play.began_as_text("x"))
        if case.advice == "":
            assert not play.followed or play.began_as_text("x") or play.began_as_void("x")
        elif case.advice:
            assert any(way[0] == "sluice" or case.advice in " ".join(way) for way in play.followed)
    finally:
        print("\n".join(play.script))


@pytest.mark.parametrize("seed", range(1, 19), ids=lambda seed: f"{output_of(seed).name}-{seed}")
def test_each_day_of_a_drawn_feed_equals_one_job(seed: int, tmp_path: Path) -> None:
    _, _, report, _ = play_seed(tmp_path, False, seed)
    assert not report, report


@pytest.mark.parametrize(
    ("second", "stored", "kind"),
    [
        (x(pa.float64(), "2.5"), x(pa.int64(), "2"), "other value"),
        (x(pa.float64(), "2.5"), x(pa.float64(), "2.5"), "other value"),  # DuckDB takes the type of the first file
        (x(pa.string(), "01099"), x(pa.int64(), "1099"), "other value"),
        (SEVEN, x(pa.int64(), ""), "value lost"),
        (SEVEN, {"y": SEVEN["x"]}, "unreadable"),
    ],
)
def test_a_wrong_output_is_found(second: dict[str, Column], stored: dict[str, Column], kind: str, tmp_path: Path) -> None:
    files = [File([1], TWO), File([2], second)]
    for file in files[0], File([2], stored):
        file.write(tmp_path / "mart", "parquet")
    play = Play(Feed("csv", [files]), Directory, tmp_path)
    with pytest.raises(Fault, match=kind):
        play.read(play.output, files)
