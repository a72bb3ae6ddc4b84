# sluice:part python
"""`sluice head` and the limit of `read` return the first rows, and need no later ones."""

from __future__ import annotations

import subprocess

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import sluice


def head(*args):
    done = subprocess.run([sluice.binary(), "head", *map(str, args)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return [line.split() for line in done.stdout.splitlines()]


def write_days(directory, days, rows):
    for day in range(days):
        (directory / f"day={day:02}").mkdir(parents=True)
        table = pa.table({"id": range(day * rows, (day + 1) * rows), "name": ["x"] * rows})
        pq.write_table(table, directory / f"day={day:02}" / "a.parquet", row_group_size=7)


@pytest.mark.parametrize("suffix", ["parquet", "csv", "csv.gz", "json"])
def test_head_prints_types_and_ten_rows(tmp_path, suffix):
    path = tmp_path / f"a.{suffix}"
    rows = "select i as id, 'n' || i as name, date '2024-05-01' + i::int as day from range(1000) t(i)"
    duckdb.sql(f"copy ({rows}) to '{path}'")
    lines = head(path)
    assert lines[1:4] == [["id", "bigint"], ["name", "string"], ["day", "date"]]
    assert lines[7:] == [list(map(str, row)) for row in duckdb.sql(f"from '{path}' limit 10").fetchall()]


def test_head_opens_only_the_files_that_it_needs(out):
    write_days(out, 20, 3)
    (out / "day=19" / "a.parquet").write_bytes(b"PAR1 damaged")
    assert [line[0] for line in head(out)[7:17]] == [str(i) for i in range(10)]
    assert head(out, "-n", 2)[-1] == ["from", "the", "first", "1", "of", "20", "files"]


def test_head_finds_rows_and_columns_of_later_files(out):
    write_days(out, 20, 3)
    pq.write_table(pa.table({"id": [99], "late": ["yes"]}), out / "day=19" / "b.parquet")
    assert head(out, "--select", "id,late", "--where", "late = 'yes'")[-1] == ["99", "yes"]
    assert head(out, "--where", "id = 58")[-1][0] == "58"


@pytest.mark.parametrize("limit", [0, 1, 7, 45, 1000])
@pytest.mark.parametrize("where", [None, "id >= 25"])
def test_read_with_a_limit(out, limit, where):
    write_days(out, 3, 20)
    expected = duckdb.sql(f"select id from '{out}/*/*.parquet' where {where or 'true'} order by id limit {limit}")
    table = sluice.read(out, limit=limit, where=where)
    assert table.column_names == ["id", "name", "day"]
    assert table["id"].to_pylist() == [row[0] for row in expected.fetchall()]


def test_large_csv_with_line_breaks_is_read_in_order(tmp_path):
    path = tmp_path / "a.csv"
    duckdb.sql(f"copy (select i as id, repeat('1,x' || chr(10), 25) as text from range(200000) t(i)) to '{path}'")
    assert sluice.read(path, columns=["id"])["id"].to_pylist() == list(range(200_000))
    assert sluice.read(path, limit=100_001)["id"].to_pylist() == list(range(100_001))


def test_only_a_close_argument_is_suggested(tmp_path, out):
    with pytest.raises(TypeError, match="the arguments are"):
        sluice.repartition(tmp_path, out, quota=5)
    with pytest.raises(TypeError, match="did you mean 'limit'"):
        sluice.read(tmp_path, n_rows=5)
