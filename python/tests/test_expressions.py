# sluice:part python
"""Computed partitions, renamed columns, descending sorts and like, compared with DuckDB and pyarrow."""

from __future__ import annotations

import datetime as dt
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import duckdb
import fastavro
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from catalog import serve

import sluice

NUMBERS = "year(ts) as year, month(ts) as month, day(ts) as day"
BERLIN = "ts at time zone 'Europe/Berlin'"
LOCAL_NUMBERS = NUMBERS.replace("(ts)", f"({BERLIN})")
NAMES = ["Apple", "apricot", "a_b", "a%b", "äb", "", "banana", None]


def events(first: int = 0, rows: int = 96, zone: str = "UTC") -> pa.Table:
    """Has a row for each hour from 29 March 2024 on, over the change to summer time and the end of the month."""
    start = dt.datetime(2024, 3, 29, tzinfo=dt.timezone.utc)
    ids = range(first, first + rows)
    times = [None if i == 7 else start + dt.timedelta(hours=i, minutes=45) for i in ids]
    return pa.table({"id": ids, "ts": pa.array(times, pa.timestamp("us", zone)), "name": [NAMES[i % 8] for i in ids]})


@pytest.fixture
def source(tmp_path: Path) -> Path:
    pq.write_table(events(), tmp_path / "events.parquet", row_group_size=16)
    return tmp_path / "events.parquet"


def sql(query: str) -> list[tuple[Any, ...]]:
    with duckdb.connect() as db:
        db.execute("set TimeZone = 'UTC'")
        return db.execute(query).fetchall()


def files(out: Path) -> str:
    return f"read_parquet('{out}/**/*.parquet', hive_partitioning = true)"


def run(*args: object, code: int = 0) -> str:
    """Calls the binary, and returns what it prints."""
    done = subprocess.run([sluice.binary(), *map(str, args)], capture_output=True, text=True)
    assert done.returncode == code, done.stderr
    return done.stdout + done.stderr


def directories(out: Path) -> set[str]:
    return {str(f.parent.relative_to(out)) for f in out.rglob("*.parquet")}


@pytest.mark.parametrize(
    "terms",
    [
        NUMBERS,
        LOCAL_NUMBERS,
        "cast(ts as date) as dt, hour(ts at time zone 'Asia/Kolkata') as h",
        "date(ts at time zone 'America/Los_Angeles') as dt",
    ],
)
def test_partitions_have_the_names_and_rows_that_duckdb_gives(source: Path, out: Path, terms: str) -> None:
    run("repartition", source, "--partition-by", terms, "--out", out, "--verify", "content")
    names = ", ".join(term.split()[-1] for term in terms.split(","))
    theirs = out.with_name("theirs")
    computed = f"select *, {terms} from '{source}' where ts is not null"
    sql(f"copy ({computed}) to '{theirs}' (format parquet, partition_by ({names}))")
    assert {d for d in directories(out) if "__HIVE" not in d} == directories(theirs)
    rows = f"select id, {names} from {{}} where ts is not null order by id"
    assert sql(rows.format(files(out))) == sql(rows.format(files(theirs)))
    run("verify", source, out)


@pytest.mark.parametrize("form", ["parquet", "delta"])
def test_an_append_with_another_rule_is_refused(out: Path, form: Any) -> None:
    local = f"day({BERLIN})"
    sluice.write_dataset(events(), out, partition_by=[local], format=form)
    for other in ["day(ts)", "day(ts, 'Asia/Tokyo')", "day(ts) as ts_day"]:
        with pytest.raises(sluice.InvalidJobError, match=r"computed as day\(ts at time zone 'Europe/Berlin'\)"):
            sluice.write_dataset(events(96), out, partition_by=[other], mode="append")
    sluice.write_dataset(events(96), out, partition_by="day(ts, 'Europe/Berlin')", mode="append")
    sluice.write_dataset(events(192), out, mode="append")  # the output has recorded the rule
    got = sluice.read(out).to_pandas().dropna(subset="ts")
    assert len(got) == 287
    assert (got.ts.dt.tz_convert("Europe/Berlin").dt.date == got.ts_day).all()


def test_directories_without_a_description_keep_their_rule(source: Path, out: Path) -> None:
    sluice.repartition(source, out, partition_by="day(ts)")
    with pytest.raises(sluice.InvalidJobError, match=r"computed as day\(ts\)"):
        sluice.repartition(source, out, partition_by=[f"day({BERLIN})"], mode="append")
    theirs = out.with_name("theirs")
    sql(f"copy (select *, strftime(ts, '%m') as m from '{source}') to '{theirs}' (format parquet, partition_by (m))")
    with pytest.raises(sluice.InvalidJobError, match="directory m=03"):
        sluice.repartition(source, theirs, partition_by="month(ts) as m", mode="append")


def test_a_dataset_gets_local_days_in_place(out: Path) -> None:
    sluice.write_dataset(events(8), out, partition_by="day(ts)")
    sluice.repartition(out, out, partition_by=[f"day({BERLIN})"], where="ts_day > '2024-03-29'", mode="overwrite")
    sluice.write_dataset(events(104), out, partition_by=[f"day({BERLIN})"], mode="append")
    assert {tuple(pq.read_schema(file).names) for file in out.rglob("*.parquet")} == {("id", "ts", "name")}
    assert sql(f"select count(*), bool_and(ts_day = date({BERLIN})) from {files(out)}") == [(176, True)]


def test_text_is_partitioned_by_times_that_are_not_selected(source: Path, out: Path) -> None:
    sluice.repartition(source, out.with_name("text"), n=1, format="csv")
    options: dict[str, Any] = {"select": "name", "where": "id = 50", "sort_within": "day desc, name", "format": "csv"}
    sluice.repartition(out.with_name("text"), out, partition_by=NUMBERS, **options)
    assert sql(f"from read_csv('{out}/**/*.csv', header = true) select name, year, month, day") == [("a_b", 2024, 3, 31)]


@pytest.mark.filterwarnings("ignore:the job shrinks")
@pytest.mark.parametrize("form", ["parquet", "delta"])
def test_a_range_of_times_replaces_local_days(out: Path, form: Any) -> None:
    sluice.write_dataset(events(), out, partition_by=LOCAL_NUMBERS, format=form)
    options: dict[str, Any] = {"partition_by": LOCAL_NUMBERS, "mode": "overwrite"}
    with pytest.raises(sluice.InvalidJobError, match=r"a part of the rows.*ts >= '2024-02-01 Europe/Berlin'"):
        sluice.write_dataset(events(50, 1), out, replace_where="ts >= '2024-03-31' and ts < '2024-04-01'", **options)
    day = "ts >= '2024-03-31 00:00 Europe/Berlin' and ts < '2024-04-01T00:00:00+02:00'"
    sluice.write_dataset(events(50, 1), out, replace_where=day, **options)
    assert sorted(sluice.read(out)["id"].to_pylist()) == [*range(47), 50, *range(70, 96)]
    sluice.write_dataset(events(80, 1), out, replace_where="year = 2024 and month >= 4", **options)
    assert sorted(sluice.read(out)["id"].to_pylist()) == [*range(47), 50, 80]


def test_a_landing_zone_is_read_again_widened_and_compacted(tmp_path: Path, out: Path) -> None:
    landing = tmp_path / "landing"
    landing.mkdir()
    options: dict[str, Any] = {"partition_by": LOCAL_NUMBERS, "select": "*, id as n", "settle": "0", "new": True}
    pq.write_table(events(0, 60).cast(events().schema.set(0, pa.field("id", pa.int8()))), landing / "a.parquet")
    sluice.repartition(landing, out, **options)
    pq.write_table(events(60, 100), landing / "b.parquet")
    sluice.repartition(landing, out, widen=True, **options)
    sluice.repartition(landing, out, again=True, where="month = 4 and day >= 2", **options)
    sluice.compact(out)
    wrong = f"count(*) filter (make_date(year, month, day) <> date({BERLIN}))"
    assert sql(f"select count(*), count(distinct n), {wrong} from {files(out)}") == [(160, 160, 0)]
    assert f"month({BERLIN}) as month" in run("status", out)


def test_a_former_partition_column_is_computed_for_new_rows(out: Path) -> None:
    sluice.write_dataset(events(8), out, partition_by=[f"date({BERLIN}) as dt"])
    sluice.repartition(out, out, n=1, mode="overwrite")
    sluice.write_dataset(events(104), out, n=1, mode="append")
    assert sql(f"select count(*) from {files(out)} where dt = date({BERLIN})") == [(192,)]


def test_a_rule_follows_its_renamed_column(out: Path) -> None:
    sluice.write_dataset(events(8), out, partition_by="month(ts) as m")
    sluice.repartition(out, out, select="*, ts as t", partition_by="m", mode="overwrite")
    sluice.write_dataset(events(104), out, select="*, ts as t", mode="append")
    assert sql(f"select count(*) from {files(out)} where m = month(t)") == [(192,)]


def test_an_overwrite_without_a_layout_keeps_the_directories_of_a_renamed_column(out: Path) -> None:
    sluice.write_dataset(events(8), out, partition_by="month(ts) as m")
    command = ["repartition", out, "--select", "*, ts as t", "--mode", "overwrite", "--out", out]
    assert "month(t) as m" in run(*command)
    assert directories(out) == {"m=3", "m=4"}


@pytest.mark.parametrize(
    "mode",
    [["append"], ["overwrite_partitions"], ["overwrite", "--replace-where", "ts >= '2024-03-29 Europe/Berlin'"]],
)
def test_a_rule_is_compared_with_the_files_of_another_program(source: Path, out: Path, mode: list[str]) -> None:
    rows = f"select *, {NUMBERS} from '{source}' where ts is not null"
    sql(f"copy ({rows}) to '{out}' (format parquet, partition_by (year, month, day))")
    command = ["repartition", source, "--where", "ts is not null", "--out", out]
    assert "are not computed as" in run(*command, "--partition-by", LOCAL_NUMBERS, "--mode", *mode, code=2)
    run(*command, "--partition-by", NUMBERS, "--mode", "overwrite_partitions")
    assert "day(ts) as day" in run("status", out)
    assert sql(f"select count(*), count(distinct id) from {files(out)}") == [(95, 95)]


def test_a_rule_is_compared_with_the_files_of_a_table(source: Path, out: Path) -> None:
    sql(f"copy (select *, ts::date as dt from '{source}') to '{out}.parquet'")
    run("repartition", f"{out}.parquet", "--partition-by", "dt", "--format", "delta", "--out", out)
    command = ["repartition", source, "--mode", "overwrite_partitions", "--out", out, "--partition-by"]
    assert "are not computed as" in run(*command, f"date({BERLIN}) as dt", code=2)
    run(*command, "date(ts) as dt")
    assert sorted(sluice.read(out)["id"].to_pylist()) == list(range(96))


def test_files_without_bounds_are_not_selected_by_times(source: Path, out: Path) -> None:
    (out / "dt=2024-03-29").mkdir(parents=True)
    pq.write_table(events(8, 4), out / "dt=2024-03-29/a.parquet", write_statistics=False)
    command = ["repartition", source, "--where", "id = 30", "--partition-by", "date(ts) as dt", "--out", out, "--mode"]
    assert "stores no rule" in run(*command, "append")
    assert "select by partition columns" in run(*command, "overwrite", "--replace-where", "ts >= '2024-03-30'", code=2)
    run(*command, "overwrite", "--replace-where", "dt = '2024-03-30'")
    assert sql(f"select id from {files(out)} order by id") == [(8,), (9,), (10,), (11,), (30,)]


def test_one_file_is_renamed_filtered_and_sorted(source: Path, tmp_path: Path) -> None:
    flags = ["--select", "id as n, name", "--where", "name like 'b%'", "--sort-within", "n desc"]
    run("convert", source, tmp_path / "b.csv", *flags)
    want = sql(f"select id, name from '{source}' where name like 'b%' order by id desc")
    assert sql(f"select n, name from '{tmp_path}/b.csv'") == want


def test_times_are_in_utc_with_a_note(out: Path) -> None:
    receipt = sluice.write_dataset(events(8, zone="Asia/Tokyo"), out, partition_by="day(ts)", where="ts >= '2024-03-30'")
    assert sql(f"select min(id), bool_and(ts_day = ts::date) from {files(out)}") == [(24, True)]
    assert len([note for note in receipt["notes"] if "has the time zone Asia/Tokyo" in note]) == 2
    options: dict[str, Any] = {"partition_by": "day(ts, 'Asia/Tokyo')", "where": "ts >= '2024-03-30 Asia/Tokyo'"}
    receipt = sluice.write_dataset(events(8, zone="Asia/Tokyo"), out, mode="overwrite", **options)
    assert sql(f"select min(id), min(ts_day) from {files(out)}") == [(15, dt.date(2024, 3, 30))]
    assert "time zone" not in str(receipt.get("notes"))


@pytest.fixture
def iceberg(out: Path) -> Iterator[dict[str, Any]]:
    with serve(out) as uri:
        yield {"out_table": "db.events", "catalog": uri}


def test_iceberg_has_only_its_transforms(iceberg: dict[str, Any], out: Path) -> None:
    for term in ["month(ts) as month", f"day({BERLIN})"]:
        with pytest.raises(sluice.InvalidJobError, match="Iceberg has transforms only"):
            sluice.write_dataset(events(), partition_by=[term], **iceberg)
    options = {"partition_by": "date(ts) as dt", "sort_within": "id desc", **iceberg}
    sluice.write_dataset(events(8), **options)
    sluice.write_dataset(events(104), mode="append", **options)
    sluice.write_dataset(events(200), mode="append", **iceberg)  # the table has recorded the order
    assert sql(f"select count(*) from {files(out)} where dt = ts::date") == [(288,)]
    for file in out.rglob("*.parquet"):
        ids = pq.ParquetFile(file).read()["id"].to_pylist()
        assert ids == sorted(ids, reverse=True)


@pytest.mark.filterwarnings("error::UserWarning")
@pytest.mark.parametrize("form", ["parquet", "csv", "ndjson", "arrow", "avro", "delta"])
def test_columns_are_renamed(source: Path, out: Path, form: Any) -> None:
    data = out.with_name("data")
    if form == "avro":
        types = {"id": "long", "ts": {"type": "long", "logicalType": "timestamp-micros"}, "name": "string"}
        schema = {"type": "record", "name": "e", "fields": [{"name": n, "type": ["null", t]} for n, t in types.items()]}
        data = data.with_suffix(".avro")
        with data.open("wb") as file:
            fastavro.writer(file, schema, events().to_pylist())
    else:
        sluice.repartition(source, data, n=2, format=form)
    want = sql(f"select id, name, epoch(ts), day(ts) from '{source}' where id > 9 and id < 90 order by id")
    flags = ["--select", '*, id as n, "ts" as "the time"', "--where", "id > 9 and n < 90", "--type", "id=double"]
    for mode in ["error", "overwrite_partitions"]:
        run("repartition", data, *flags, "--partition-by", "day(the time) as day", "--out", out, "--mode", mode)
        assert sql(f'select n, name, epoch("the time"), day from {files(out)} order by n') == want
    written = pq.read_schema(next(out.rglob("*.parquet")))
    assert (written.names, written.field("n").type) == (["n", "the time", "name"], pa.float64())
    swapped = sluice.read(data, columns=["name as id", "id as name"]).sort_by("name")
    assert swapped.to_pydict() == {"id": events()["name"].to_pylist(), "name": list(range(96))}
    if form != "ndjson":
        assert sluice.read(data, columns="id as name", where="id = 5").to_pydict() == {"name": [5]}


@pytest.mark.parametrize("form", ["parquet", "csv", "arrow", "avro", "ndjson"])
@pytest.mark.parametrize("select", ["id, cust as customer", "*, cust as customer", "id, Cust as customer"])
def test_files_that_have_the_new_name_or_another_case_keep_their_values(
    tmp_path: Path, out: Path, form: Any, select: str
) -> None:
    (tmp_path / "in").mkdir()
    for i, name in enumerate(["cust", "customer", "Cust"]):
        path, row = tmp_path / "in" / f"{i}.{form}", {"id": i, name: "abc"[i]}
        if form == "avro":
            fields = [{"name": "id", "type": "long"}, {"name": name, "type": "string"}]
            with path.open("wb") as file:
                fastavro.writer(file, {"type": "record", "name": "e", "fields": fields}, [row])
        else:
            pq.write_table(pa.Table.from_pylist([row]), tmp_path / "row.parquet")
            run("convert", tmp_path / "row.parquet", tmp_path / f"export.{form}")
            (tmp_path / f"export.{form}").rename(path)  # next to the others it would get their spellings
    command = ["repartition", tmp_path / "in", "--merge-schema", "--select", select, "--out", out]
    if form == "ndjson":
        assert "would be lost" in run(*command, code=2)
        return
    run(*command)
    assert sql(f"select customer, * from {files(out)} order by id") == [("a", 0, "a"), ("b", 1, "b"), ("c", 2, "c")]


def test_a_feed_can_change_to_the_new_name(tmp_path: Path, out: Path) -> None:
    (tmp_path / "in").mkdir()
    for i, name in enumerate(["cust", "customer", "cust"]):
        (tmp_path / "in" / f"{i}.csv").write_text(f"id,{name}\n{i},{'abc'[i]}\n")
        sluice.repartition(tmp_path / "in", out, select="id, cust as customer", new=True, settle="0")
    assert sql(f"select customer from {files(out)} order by id") == [("a",), ("b",), ("c",)]


def test_directories_and_columns_without_a_header_are_renamed(tmp_path: Path, out: Path) -> None:
    (tmp_path / "in/k=7").mkdir(parents=True)
    (tmp_path / "in/k=7/a.csv").write_text("1,x\n2,y\n")
    job = {
        "input": [str(tmp_path / "in")],
        "out": str(out),
        "select": ["*", "_c0 as id", "k as key"],
        "partition_by": ["key"],
    }
    (tmp_path / "job.json").write_text(json.dumps(job))
    sluice.run(tmp_path / "job.json")
    assert sql(f"select id, _c1, key from {files(out)} order by id") == [(1, "x", 7), (2, "y", 7)]


@pytest.mark.parametrize("from_file", [True, False])
def test_renamed_columns_keep_the_types_of_pandas(tmp_path: Path, out: Path, from_file: bool) -> None:
    frame = pd.DataFrame(
        {
            "size": pd.Categorical(["s", "l"], ["s", "m", "l"], ordered=True),
            "wait": pd.to_timedelta([1, 2], unit="s"),
            "at": pd.date_range("2024-05-01", periods=2, tz="Asia/Tokyo"),
            "count": pd.array([1, None], dtype="Int32"),
        }
    )
    frame.to_parquet(tmp_path / "a.parquet")
    names = {"size": "wait", "wait": "size", "at": "time", "count": "n"}
    terms = [f"{old} as {new}" for old, new in names.items()]
    if from_file:
        sluice.repartition(tmp_path / "a.parquet", out, select=terms, n=1)
    else:
        sluice.write_dataset(frame, out, select=terms, n=1)
    pd.testing.assert_frame_equal(pd.read_parquet(out), pd.read_parquet(tmp_path / "a.parquet").rename(columns=names))


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        (["--select", "*, nam as n"], 'no column "nam": did you mean "name"'),
        (["--select", "*, id as name"], "the input has such a column, too"),
        (["--select", "id as name", "--where", "name = 1"], "can be the column of the input"),
        (["--select", "id as n", "--sort-within", "id desc"], 'renames column "id": write n'),
        (["--partition-by", "day(ts, 'Europe/Bern')"], "is no time zone"),
        (["--partition-by", "day(ts) as name"], 'the input has a column "name", too'),
        (["--partition-by", "name as n"], "only --select renames"),
        (["--where", "id like '1%'"], "like needs text"),
    ],
)
def test_mistakes_are_named(source: Path, out: Path, flags: list[str], message: str) -> None:
    assert message in run("repartition", source, "-n", 1, "--out", out, *flags, code=2)


def test_a_column_whose_name_is_the_whole_text_wins(out: Path) -> None:
    table = pa.table({"a": [1, 2, 3], "a as b": [4, 5, 6], "a desc": [1, 3, 2]})
    sluice.write_dataset(table, out, select=["a as b", "a desc", "a as c"], sort_within="a desc", n=1)
    assert pq.read_table(out).to_pydict() == {"a as b": [4, 6, 5], "a desc": [1, 2, 3], "c": [1, 3, 2]}


@pytest.fixture(scope="module")
def readings(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Six files whose times ascend and overlap, with nulls and NaN in some row groups."""
    directory = tmp_path_factory.mktemp("readings")
    for k in range(6):
        sql(f"""copy (select i as id, if(i % 25000 = 17, null, i + hash(i) % 3000)::bigint as t,
            if(i % 20000 = 5, 'nan'::double, i / 7) as f, if(i % 30000 = 9, null, repeat('k', i % 3) || i // 50) as s
            from range({k * 10000}, {k * 10000 + 10000}) r(i)) to '{directory}/{k}.parquet' (row_group_size 2048)""")
    return directory


@pytest.mark.parametrize("execution", ["fused", "staged"])
@pytest.mark.parametrize(
    ("terms", "in_sql"),
    [
        ("t desc, id", "t desc nulls last, id"),
        ("t DESC nulls first, id desc", "t desc nulls first, id desc"),
        ("s desc, id asc", "s desc nulls last, id"),
        ("s nulls last, id", "s nulls last, id"),
        ("f desc, id", "f desc, id"),
        ("id desc", "id desc"),
    ],
)
def test_rows_have_the_order_of_duckdb(readings: Path, out: Path, execution: str, terms: str, in_sql: str) -> None:
    want = [i for (i,) in sql(f"select id from {files(readings)} order by {in_sql}")]
    for layout in [["-n", "1"], ["-n", "3", "--range-by", terms.split()[0]]]:
        flags = ["--sort-within", terms, "--execution", execution, "--split-size", "256KiB", "--mode", "overwrite"]
        run("repartition", readings, "--out", out, *flags, *layout)
        assert [i for f in sorted(out.glob("*.parquet")) for i in pq.read_table(f)["id"].to_pylist()] == want


@pytest.mark.usefixtures("duckdb_program")
def test_a_descending_order_is_recorded_and_kept(source: Path, out: Path) -> None:
    def check(column: int, rows: int) -> None:
        (file,) = out.glob("*.parquet")
        values = pq.read_table(file).column(column).to_pylist()
        recorded = () if None in values else (pq.SortingColumn(column, True, False),)
        assert pq.read_metadata(file).row_group(0).sorting_columns == recorded
        assert len(values) == rows
        assert values == sorted((v for v in values if v is not None), reverse=True) + [None] * values.count(None)

    for first in (0, 96):
        sluice.write_dataset(events(first), out, n=1, sort_within="ts desc", mode="append")
    sluice.compact(out)
    check(1, 192)
    query = ["query", "select id from e where id < 3", "--input", f"e={source}", "--sort-within", "id desc"]
    run(*query, "--out", out, "--mode", "overwrite")
    check(0, 3)
    sluice.write_dataset(pa.table({"id": [1, 5]}), out, n=1, mode="append")
    sluice.compact(out, sort_within="id desc")
    check(0, 5)


@pytest.mark.parametrize(
    "where",
    [
        "name like 'a%'",
        "name not like '%b'",
        "name like '_b' or name like ''",
        "name ilike 'AP%'",
        "name like 'a!_%' escape '!'",
        "not (name like '%an%a' and id > 20)",
    ],
)
def test_like_selects_the_rows_of_duckdb(source: Path, where: str) -> None:
    want = [i for (i,) in sql(f"select id from '{source}' where {where} order by id")]
    assert want
    assert sluice.read(source, where=where)["id"].to_pylist() == want


@pytest.mark.parametrize("options", [{}, {"format": "delta"}, {"new": True, "settle": "0"}])
def test_spaces_after_commas_are_no_part_of_names(tmp_path, out, options):
    (tmp_path / "in").mkdir()
    for day in (1, 2):
        path = tmp_path / "in" / f"{day}.csv"
        path.write_text(f"id,a,b,c\n{day},1,{day},x\n")
        source = path.parent if "new" in options else path
        sluice.repartition(source, out, select="id, a, b", partition_by="a, b", mode="append", **options)
    assert duckdb.sql(f"select id, a, b from '{out}/a=*/b=*/*.parquet' order by id").fetchall() == [(1, 1, 1), (2, 1, 2)]


def test_a_name_can_begin_with_a_space(tmp_path):
    pq.write_table(pa.table({"a": [1], " b": [2], "b": [3]}), tmp_path / "in.parquet")
    assert sluice.read(tmp_path / "in.parquet", columns="a, b").to_pylist() == [{"a": 1, " b": 2}]


@pytest.mark.parametrize("partition_by", ['date("start, UTC") as dt', ["date(`start, UTC`) as dt"]])
def test_a_rerun_without_duplicates_by_a_quoted_name(out: Path, partition_by: Any) -> None:
    def write(ids: list[int], days: list[int]) -> None:
        rows = pa.table({"id": ids, "start, UTC": [dt.datetime(2024, 5, day) for day in days]})
        sluice.write_dataset(rows, out, partition_by=partition_by, mode="overwrite_partitions", unique_by=["id", "dt"])

    write([1, 2], [1, 2])
    write([1, 1, 3], [2, 2, 2])
    found = duckdb.sql(f"select id, day(dt) from '{out}/*/*.parquet' order by all").fetchall()
    assert found == [(1, 1), (1, 2), (3, 2)]
