# sluice:part python
"""A column that a query passes on keeps its logical type, and no value gets another meaning."""

from __future__ import annotations

import json
import re
import shlex
import uuid
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import geopandas as gpd
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pyproj
import pytest
import shapely
from commands import run

import sluice

pytestmark = pytest.mark.usefixtures("duckdb_program", "_in_lake")


@pytest.fixture
def _in_lake(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


class Named(pa.ExtensionType):
    """An extension type that no reader knows."""

    def __init__(self, storage: pa.DataType, name: str, parameters: bytes) -> None:
        self.parameters = parameters
        super().__init__(storage, name)

    def __arrow_ext_serialize__(self) -> bytes:
        return self.parameters

    @classmethod
    def __arrow_ext_deserialize__(cls, storage: pa.DataType, parameters: bytes) -> Named:
        return cls(storage, "unknown", parameters)


def named(name: str, values: pa.Array, parameters: object) -> pa.Array:
    return pa.ExtensionArray.from_storage(Named(values.type, name, json.dumps(parameters).encode()), values)


def points(**parameters: object) -> pa.Array:
    return named("geoarrow.wkb", pa.array([shapely.Point(8, 47).wkb, None]), parameters)


def sizes(*values: str) -> pa.Array:
    return pa.array(pd.Categorical(values, ["low", "mid", "high"], ordered=True))


def write(path: str, store_schema: bool = True, **columns: Any) -> None:
    Path(path).parent.mkdir(exist_ok=True)
    rows = len(next(iter(columns.values())))
    pq.write_table(pa.table({"id": range(rows), **columns}), path, store_schema=store_schema)


def query(sql: str, options: str = "--input t=t.parquet --out out", code: int = 0) -> str:
    return run(f"query {shlex.quote(sql)} {options}", code)


def read(directory: str = "out") -> pa.Table:
    return pa.concat_tables(pq.read_table(f) for f in sorted(Path(directory).glob("*.parquet")))


def first_file(directory: str = "out") -> pq.ParquetFile:
    return pq.ParquetFile(min(Path(directory).glob("*.parquet")))


def logical_types(file: pq.ParquetFile) -> list[str]:
    """Returns the types of the leaves. That INT32 and INT64 are signed goes without saying."""
    signed = re.compile(r"Int\(bitWidth=(32|64), isSigned=true\)")
    return [f"{leaf.name} {signed.sub('None', str(leaf.logical_type))}" for leaf in file.schema]


def extension_of(field: pa.Field) -> tuple[object, object]:
    """Returns the name and the parameters of an extension type that pyarrow does not know."""
    metadata = field.metadata or {}
    return metadata.get(b"ARROW:extension:name"), json.loads(metadata.get(b"ARROW:extension:metadata", "{}")).get("crs")


MERCATOR = pyproj.CRS(3857).to_json_dict()
UNITS = ["s", "ms", "us", "ns"]
NESTED = pa.struct(
    {"laps": pa.list_(pa.duration("ms")), "at": pa.timestamp("ms", "Asia/Tokyo"), "code": pa.binary(3), "n": pa.int8()}
)
COLUMNS = {
    **{t: pa.array([1, None], t) for t in ["int8", "int16", "int32", "int64", "uint8", "uint16", "uint32", "uint64"]},
    **{f"local_{u}": pa.array([1234567891, None], pa.timestamp(u)) for u in UNITS},
    **{f"utc_{u}": pa.array([1234567891, None], pa.timestamp(u, "UTC")) for u in UNITS},
    **{f"berlin_{u}": pa.array([1234567891, None], pa.timestamp(u, "Europe/Berlin")) for u in UNITS},
    **{f"duration_{u}": pa.array([1234567891, None], pa.duration(u)) for u in UNITS},
    **{f"time_{u}": pa.array([1234, None], (pa.time32 if u in UNITS[:2] else pa.time64)(u)) for u in UNITS},
    **{f"float{bits}": pa.array(np.array([1.5, np.inf], f"float{bits}")) for bits in (16, 32, 64)},
    **{f"decimal{n}": pa.array([Decimal("-1.5"), None], pa.decimal128(n, 2)) for n in (9, 18, 38)},
    "nothing": pa.array([None, None]),
    "bool": pa.array([True, None]),
    "date": pa.array([-1, None], pa.date32()),
    "text": pa.array(["", None]),
    "bytes": pa.array([b"\xff", None]),
    "fixed": pa.array([b"abc", None], pa.binary(3)),
    "uuid": pa.array([uuid.UUID(int=5).bytes, None], pa.uuid()),
    "json": pa.array(['{"a":  1}', None], pa.json_()),
    "bool8": pa.array([1, None], pa.int8()).cast(pa.bool8()),
    "category": pa.array(["b", "a"]).dictionary_encode(),
    "ordered": sizes("high", "low"),
    "list": pa.array([[1, None], None]),
    "map": pa.array([[("a", 1)], None], pa.map_(pa.string(), pa.duration("s"))),
    "embedding": pa.array([[1, 2], [3, 4]], pa.list_(pa.float32(), 2)),
    "tensor": pa.FixedShapeTensorArray.from_numpy_ndarray(np.ones((2, 2, 2))),
    "nested": pa.array([{"laps": [5], "at": 9, "code": b"abc"}, None], NESTED),
    "weight": named("shop.weight", pa.array([1, None]), {"unit": "kg"}),
    "period": pa.array(pd.Series(pd.period_range("2024-03", periods=2, freq="M"))),
    "range": pa.array(pd.Series(pd.interval_range(0, 2))),
    "point": named("geoarrow.point", pa.array([{"x": 1.0, "y": 2.0}] * 2), {"crs": MERCATOR}),
}
# Without an Arrow schema, pyarrow writes these with the types GEOMETRY and GEOGRAPHY.
GEOMETRIES = {
    "default": points(crs="OGC:CRS84"),
    "by_name": points(crs="EPSG:3857"),
    "defined": points(crs=MERCATOR),
    "round": points(crs="OGC:CRS84", edges="spherical"),
    "inner": pa.StructArray.from_arrays([points(crs="EPSG:3857"), points(crs="EPSG:2056")], ["a", "b"]),
}
PASSING = {
    "whole": ("select * from t", ""),
    "divided": ("select * from t", "-n 2"),
    "shuffled": ("select * from t qualify row_number() over (partition by id) = 1", "-n 2"),
    "in stages": ("select a.* from (from t qualify count(*) over (partition by id % 2) > 0) a join t using (id)", "-n 2"),
    "staged": ("select * from t", "--unique-by id"),
    "correlated": ("select t.* from t, unnest([id]) where (select count(*) from t u where u.id < t.id) < 9", ""),
}


@pytest.mark.parametrize("way", PASSING)
@pytest.mark.parametrize("has_schema", [True, False])
def test_every_type_is_passed_on(way: str, has_schema: bool) -> None:
    write("t.parquet", has_schema, **(COLUMNS if has_schema else GEOMETRIES))
    sql, options = PASSING[way]
    printed = query(sql, f"--input t=t.parquet --out out {options}")
    assert "the query reads" not in printed
    assert logical_types(first_file()) == logical_types(pq.ParquetFile("t.parquet"))
    want, got = pq.read_table("t.parquet"), read()
    got = got.take(np.argsort(got["id"].to_numpy()))
    for field in want.schema:
        own = got.schema.field(field.name)
        assert (own.type, extension_of(own)) == (field.type, extension_of(field)), field.name
        assert got[field.name].to_pylist() == want[field.name].to_pylist(), field.name
    if has_schema:
        assert got["ordered"].chunk(0).dictionary.to_pylist() == ["low", "mid", "high"]


@pytest.mark.parametrize("options", ["", "-n 2"])
def test_arrow_files_keep_their_types(options: str) -> None:
    table = pa.table({"id": [0, 1], **{name: COLUMNS[name] for name in COLUMNS if not name.endswith("_s")}})
    with pa.ipc.new_file("t.arrow", table.schema) as file:
        file.write_table(table)
    query("from t", f"--input t=t.arrow --out out.arrow --single-file {options}")
    want, got = (pa.ipc.open_file(name).read_all() for name in ("t.arrow", "out.arrow"))
    for name in want.column_names:
        assert got[name].to_pylist() == want[name].to_pylist(), name
        assert got[name].type == want[name].type or name == "category", name


@pytest.mark.parametrize("has_schema", [True, False])
def test_an_update_keeps_every_type(has_schema: bool) -> None:
    write("out/t.parquet", has_schema, **(COLUMNS if has_schema else GEOMETRIES), state=["new", "new"])
    before, types = read(), logical_types(first_file())
    query("select * replace ('packed' as state) from t where id = 0", "--input t=out --out out --mode upsert --unique-by id")
    for file in Path("out").glob("*.parquet"):
        assert logical_types(pq.ParquetFile(file)) == types
        assert pq.read_schema(file).types == before.schema.types
    rows = sorted((r for f in Path("out").glob("*.parquet") for r in pq.read_table(f).to_pylist()), key=lambda r: r["id"])
    assert rows == [row | {"state": state} for row, state in zip(before.to_pylist(), ["packed", "new"], strict=True)]


def test_only_copies_get_the_type() -> None:
    write(
        "t.parquet", talk=pa.array([1, 2], pa.duration("ms")), at=pa.array([1, 2], pa.timestamp("ms")), s=COLUMNS["nested"]
    )
    copies = ["talk", "max(talk) over ()", "lag(talk) over ()", "if(id = 0, talk, null)", "s.laps[1]", "nullif(talk, 1)"]
    others = ["talk * 2", "coalesce(talk, id)", "if(id = 0, talk, 5)", "lag(talk, 1, 7) over ()"]
    columns = ", ".join(f"{e} as c{i}" for i, e in enumerate(copies + others))
    printed = query(f'select {columns}, coalesce(null, "at" + interval 1 microsecond, "at") as late from t')
    assert read().schema.types == [pa.duration("ms")] * len(copies) + [pa.int64()] * len(others) + [pa.timestamp("us")]
    assert "reads them as numbers of milliseconds" in printed


def test_a_list_that_a_join_makes_null_has_no_fixed_size() -> None:
    write("t.parquet", embedding=COLUMNS["embedding"])
    query("select a.embedding as a, b.embedding as b from t a left join t b on a.id = b.id + 1")
    assert read().schema.types == [pa.list_(pa.float32(), 2), pa.list_(pa.float32())]


def test_intervals_of_spark_stay_intervals() -> None:
    fields = [{"name": "age", "type": "interval year to month", "nullable": True, "metadata": {}}]
    key = b"org.apache.spark.sql.parquet.row.metadata"
    table = pa.table({"age": pa.array([14], pa.int32())})
    pq.write_table(table.replace_schema_metadata({key: json.dumps({"type": "struct", "fields": fields})}), "t.parquet")
    query("select age as old, [age + 1] as next from t")
    assert [f["type"] for f in json.loads(first_file().metadata.metadata[key])["fields"]] == [
        "interval year to month",
        {"type": "array", "elementType": "integer", "containsNull": True},
    ]


@pytest.mark.parametrize("out", ["out --mode append", "out/day=DAY", "out --mode append --range-by id"])
def test_an_output_keeps_its_unit(out: str) -> None:
    for day, (unit, value) in enumerate([("us", 30_000_000), ("s", 30)]):
        write("t.parquet", talk=pa.array([value], pa.duration(unit)))
        query("from t", f"--input t=t.parquet --out {out.replace('DAY', str(day))}")
    files = list(Path("out").rglob("*.parquet"))
    assert [pq.read_table(f)["talk"].to_pylist() for f in files] == [[timedelta(seconds=30)]] * 2


@pytest.mark.parametrize("out", ["out --mode append", "out/day=DAY", "out --mode append --range-by id"])
def test_an_output_with_plain_types_keeps_them(out: str) -> None:
    write("t.parquet", **{name: COLUMNS[name] for name in ("duration_ms", "period", "fixed", "local_ms")})
    plain = "select id, duration_ms + 0 as duration_ms, period + 0 as period, fixed || ''::blob as fixed, "
    for day, sql in enumerate([plain + "local_ms + interval 0 day as local_ms from t", "from t"]):
        query(sql, f"--input t=t.parquet --out {out.replace('DAY', str(day))}")
    first, second = (pq.ParquetFile(f).read() for f in Path("out").rglob("*.parquet"))
    assert first.equals(second)


def test_text_has_periods_as_they_are_written() -> None:
    write("t.parquet", period=COLUMNS["period"])
    assert "id,period\n0,2024-03\n1,2024-04\n" in query("from t", "--input t=t.parquet")
    query("select id, period + 0 as period from t", "--input t=t.parquet --out out --format csv")
    query("from t", "--input t=t.parquet --out out --format csv --mode append")
    assert [f.read_text() for f in Path("out").glob("*.csv")] == ["id,period\n0,650\n1,651\n"] * 2


def test_a_feed_keeps_the_types_of_its_first_day() -> None:
    load = "--input t=zone --out out --new --settle 0s"
    names = ["period", "embedding", "berlin_ms", "ordered"]
    write("zone/1.parquet", **{name: COLUMNS[name] for name in names})
    query("from t", load)
    write("zone/2.parquet", ordered=sizes("mid"))
    query("from t", load)
    write("zone/3.parquet", period=pa.array(pd.Series(pd.period_range("2024-03-01", periods=1, freq="D"))))
    assert "3.parquet" in query("from t", load, 5)
    for file in Path("out").glob("*.parquet"):
        table = pq.read_table(file)
        assert [table[name].type for name in ("period", "berlin_ms")] == [COLUMNS[n].type for n in ("period", "berlin_ms")]
        assert table["ordered"].chunk(0).dictionary.to_pylist() == ["low", "mid", "high"]


@pytest.mark.parametrize(
    ("a", "b", "message"),
    [
        (COLUMNS["duration_s"], COLUMNS["duration_ms"], "a duration in seconds from column a of t, and a duration in milli"),
        (COLUMNS["period"], COLUMNS["weight"], "pandas.period"),
        (GEOMETRIES["by_name"], GEOMETRIES["default"], "EPSG:3857 from column a of t, and in OGC:CRS84 from column b"),
        (GEOMETRIES["round"], GEOMETRIES["default"], "with spherical edges"),
    ],
)
def test_two_meanings_in_one_column_are_refused(a: pa.Array, b: pa.Array, message: str) -> None:
    write("t.parquet", not pa.types.is_binary(getattr(a.type, "storage_type", a.type)), a=a, b=b)
    for sql in ("select a from t union all select b from t", "select if(id = 0, a, b) as c from t"):
        assert message in query(sql, code=2)
    query("select a, b from t")


def test_geometries_that_a_query_builds_keep_their_system() -> None:
    write("t.parquet", False, g=GEOMETRIES["by_name"], other=GEOMETRIES["default"])
    query(
        "select [g] as a, st_geomfromwkb(st_aswkb(g)) as b, 'POINT(1 2)'::geometry as c, st_setcrs(g, 'OGC:CRS84') d from t"
    )
    assert logical_types(first_file()) == [
        "element Geometry(crs=EPSG:3857)",
        "b Geometry(crs=EPSG:3857)",
        "c None",
        "d None",
    ]
    assert gpd.read_parquet("out", columns=["c"]).crs == "OGC:CRS84"


@pytest.mark.parametrize("out", ["out --mode append", "out/day=DAY", "out --mode append --shuffle-rows 1"])
def test_an_output_keeps_its_system(out: str) -> None:
    write("t.parquet", False, **GEOMETRIES, swiss=points(crs="EPSG:2056"))
    accepted = 2 if "shuffle" in out else 3  # like any file, a staged result must spell its system as the output does
    for day, column in enumerate(["by_name", "by_name", "defined", "swiss", "default", "round", "st_aswkb(swiss)"]):
        sql = "select " + (column if "(" in column else f'"{column}"') + " as g from t"
        query(sql, f"--input t=t.parquet --out {out.replace('DAY', str(day))}", 0 if day < accepted else 2)


def test_an_output_of_plain_bytes_does_not_take_the_system_away() -> None:
    write("t.parquet", False, g=GEOMETRIES["by_name"])
    query("select st_aswkb(g) as g from t")
    assert "EPSG:3857" in query("select g from t", "--input t=t.parquet --out out --mode append", 2)


def test_geoparquet_stays_geoparquet() -> None:
    frame = gpd.GeoDataFrame({"id": [0]}, geometry=[shapely.Point(1e6, 2e6)], crs=3857)
    frame.to_parquet("t.parquet")
    for day in range(2):
        query(f"select {day} as day, geometry as place from t", "--input t=t.parquet --out out --mode append")
    assert gpd.read_parquet("out").crs == frame.crs
    frame.to_crs(2056).to_parquet("t.parquet")
    refusal = query("select 2 as day, geometry as place from t", "--input t=t.parquet --out out --mode append", 2)
    assert "in the result: equal values do not mean the same" in refusal


ORDERING = [
    "from t order by size",
    "from t where size > 'low'",
    "from t where size between 'low' and 'mid'",
    "select max(size) from t",
    "select arg_min(id, size) from t",
    "select list(id order by size) from t",
    "select rank() over (order by size) from t",
    "select greatest(size, 'low') from t",
    "select id from (select id, coalesce(size, 'low') as s from t) order by (s, id) limit 1",
    "select list_max(list(size)) from t",
    "select a.id from t a join t b on a.size < b.size",
    "select a.id from t a left join t b on a.size < b.size or a.id = b.id",
    "select case when size >= 'mid' then 1 end from t",
    "select id from t where id = (select min(id) from t u where u.size > t.size)",
]


@pytest.mark.parametrize("sql", ORDERING)
def test_ordered_categories_are_not_ordered_as_text(sql: str) -> None:
    write("t.parquet", size=sizes("high", "low", "mid"))
    assert "column size of t has ordered categories" in query(sql, code=2)


@pytest.mark.filterwarnings("ignore::pandas.errors.Pandas4Warning")
@pytest.mark.parametrize("writer", ["pyarrow", "fastparquet", "polars"])
def test_the_advice_for_ordered_categories_works(writer: str) -> None:
    values = ["high", "low", "mid"]
    if writer == "polars":
        pl.DataFrame({"size": pl.Series(values, dtype=pl.Enum(["low", "mid", "high"]))}).write_parquet("t.parquet")
    else:
        pd.DataFrame({"size": sizes(*values).to_pandas()}).to_parquet("t.parquet", engine=writer)
    advice = re.search("use (.*) for theirs, or add (.*) for the alphabet", query("from t order by size", code=2))
    assert advice
    assert "size\nlow\nmid\nhigh\n" in query(f"from t order by {advice[1]}", "--input t=t.parquet")
    assert "size\nhigh\nlow\nmid\n" in query("from t order by size", f"--input t=t.parquet {advice[2]}")


def test_other_uses_of_ordered_categories_run() -> None:
    write("t.parquet", size=sizes("high", "low"), grade=pa.array(pd.Categorical(["b", "a"], ordered=True)))
    sql = "select size, max(grade) as grade from t where size <> 'mid' group by size order by grade"
    assert "size,grade\nlow,a\nhigh,b\n" in query(sql, "--input t=t.parquet")


def wide(*values: str) -> pa.Array:
    return pa.array(map(Decimal, values), pa.decimal256(76, 38))


@pytest.mark.parametrize("options", ["", "-n 2", "--new --settle 0s"])
def test_wide_decimals_keep_every_digit(options: str) -> None:
    exact = "12345678901234567890.123456789012345678"
    write("zone/1.parquet", v=wide(exact), l=pa.ListArray.from_arrays([0, 1], wide("1.5")), unread=wide("1e-30"))
    query("select v, l from t", f"--input t=zone --out out {options}")
    assert read().schema.types == [pa.decimal128(38, 18), pa.list_(pa.decimal128(38, 18))]
    assert read().to_pylist() == [{"v": Decimal(exact), "l": [Decimal("1.5")]}]


@pytest.mark.parametrize("value", ["1e-19", "1e20"])
def test_a_wide_decimal_that_would_change_stops_the_query(value: str) -> None:
    pq.write_table(pa.table({"v": wide(value), "id": [1]}), "t.parquet")
    advice = re.search(r"--type \S+", query("select v from t", code=1))
    assert advice
    assert not Path("out").exists()
    query("select v from t", f"--input t=t.parquet --out out {advice[0]}")
    assert Decimal(read()["v"][0].as_py()) == Decimal(value)
    assert "n\n1\n" in query("select count(*) as n from t", "--input t=t.parquet")


def test_a_later_wide_decimal_that_would_change_is_set_aside() -> None:
    load = "--input t=zone --out out --new --settle 0s"
    for day, (value, code) in enumerate([("1.5", 0), ("2.5", 0), ("1e-19", 5)]):
        write(f"zone/{day}.parquet", v=wide(value))
        printed = query("select v from t", load, code)
    assert "--type" in printed
    assert sorted(read()["v"].to_pylist()) == [Decimal("1.5"), Decimal("2.5")]


SHOPS = "--input o=orders --input s=shops.csv --out out"
JOIN = "select zip, city from o join s using (shop)"


@pytest.mark.parametrize("options", ["", "-n 2", "--new --settle 0s"])
def test_a_schema_applies_to_the_input_that_it_names(options: str) -> None:
    Path("orders").mkdir()
    Path("orders/1.csv").write_text("1,80331\n")
    Path("shops.csv").write_text("shop,city\n1,Oslo\n")
    Path("o,1.sql").write_text("shop int, zip string")
    assert "unless you name one: --schema NAME=FILE" in query(JOIN, f"{SHOPS} --schema o,1.sql --csv-header", 1)
    query(JOIN, f"{SHOPS} --schema o=o,1.sql {options}")
    assert read().to_pylist() == [{"zip": "80331", "city": "Oslo"}]


def test_each_input_can_have_its_schema() -> None:
    for name, text in {"orders": "1,80331\n", "shops.csv": "1,7\n", "o.sql": "shop int, zip string"}.items():
        Path(name).write_text(text)
    Path("x=1").mkdir()
    Path("x=1/s.sql").write_text("shop int, city string")
    inputs = {"o": "orders", "s": "shops.csv"}
    rows = sluice.query(JOIN, inputs, input_format="csv", csv_no_header=True, schema="o=o.sql,s=x=1/s.sql")
    assert rows.to_pylist() == [{"zip": "80331", "city": "7"}]
    assert "city\n7\n" in query("select city from s", "--input s=shops.csv --schema x=1/s.sql")
    assert "exactly one file" in query(JOIN, f"{SHOPS} --schema o=o.sql --schema o=x=1/s.sql", 2)
    assert "name the input of each value" in query(JOIN, f"{SHOPS} --schema o.sql --schema s=x=1/s.sql", 2)


def test_a_late_value_widens_only_the_input_without_a_schema() -> None:
    Path("orders").mkdir()
    Path("orders/1.csv").write_text("1,2\n")
    Path("o.sql").write_text("shop int, n int")
    Path("shops.csv").write_text("shop,n\n" + "2,1\n" * 2_000_000 + "1,2.5\n" + "2,1\n" * 2_000_000)
    query("select o.n as a, s.n as b from o join s using (shop)", f"{SHOPS} --schema o=o.sql")
    assert read().schema.types == [pa.int32(), pa.float64()]
