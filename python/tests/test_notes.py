# sluice:part gate
"""Notes have codes, and warnings become warnings of Python."""

from __future__ import annotations

import warnings
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice


def test_a_warning_is_issued_once_with_its_code(tmp_path: Path) -> None:
    mart = tmp_path / "mart"
    sluice.write_dataset(pa.table({"id": range(20), "day": [1] * 20}), mart, partition_by=["day"])
    stray = pa.table({"id": [1], "day": [1]})
    with pytest.warns(sluice.SluiceWarning) as caught:
        receipt = sluice.write_dataset(stray, mart, partition_by=["day"], mode="overwrite_partitions")
    [warning] = caught
    assert isinstance(warning.message, sluice.SluiceWarning)
    assert (warning.message.code, warning.filename) == ("data_removed", __file__)
    [details] = receipt["note_details"]
    assert receipt.notes == ["warning: " + details["text"]]
    assert pq.read_table(mart).num_rows == 1


def test_a_note_is_only_in_the_receipt(tmp_path: Path) -> None:
    (tmp_path / "in").mkdir()
    (tmp_path / "in" / "a.csv").write_text("id\n1\n")
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        plan = sluice.plan(tmp_path / "in", tmp_path / "mart", n=1, exclude=["tmp"])
        receipt = sluice.repartition(tmp_path / "in", tmp_path / "mart", n=1, exclude=["tmp"])
    assert [(n["code"], n["severity"]) for n in receipt["note_details"]] == [("unused_option", "note")]
    assert plan["note_details"] == receipt["note_details"]


def test_rows_have_their_notes_as_warnings(tmp_path: Path) -> None:
    (tmp_path / "a.csv").write_text("id;price\n1;2\n")
    with pytest.warns(sluice.SluiceWarning, match='delimiter is ";"') as caught:
        sluice.read(tmp_path / "a.csv")
    assert [getattr(w.message, "code", None) for w in caught] == ["text_dialect"]


def test_keep_shows_its_warnings(tmp_path: Path) -> None:
    sluice.write_dataset(pa.table({"id": [1]}), tmp_path / "mart")
    with pytest.warns(sluice.SluiceWarning, match="matches nothing"):
        report = sluice.keep(tmp_path / "mart", exclude=["nowhere"], dry_run=True)
    assert [n["code"] for n in report["note_details"]] == ["unused_option"]
    assert report["warnings"] == [report["note_details"][0]["text"]]
