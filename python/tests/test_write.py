# sluice:part gate
"""Rows of every library and every type, in chunks and with schemas."""

from __future__ import annotations

import datetime as dt
import decimal
import io
import json
import pickle
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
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
from sluice._paths import text_of
from sluice._rows import BATCH_ROWS, Rows

ROWS = 200_000
FRAME = pl.DataFrame({"id": range(ROWS), "day": [f"2024-05-{i % 30 + 1:02d}" for i in range(ROWS)]})


def rows_of(out: Path) -> pa.Table:
    return ds.dataset(out, partitioning="hive").to_table().sort_by("id")


@pytest.mark.parametrize(
    "data",
    [
        lambda: FRAME,
        lambda: FRAME.lazy(),
        lambda: FRAME.to_pandas(),
        lambda: FRAME.to_arrow(),
        lambda: FRAME.to_arrow().to_batches()[0],
        lambda: FRAME.to_arrow().to_reader(),
        lambda: duckdb.sql(f"select range id, format('2024-05-{{:02d}}', range % 30 + 1) as day from range({ROWS})"),
        lambda: FRAME.iter_slices(70_001),
        lambda: (s.to_pandas() for s in FRAME.iter_slices(70_001)),
        lambda: [FRAME[:10].to_arrow(), FRAME[10:].to_pandas()],
    ],
    ids=[
        "polars",
        "lazy",
        "pandas",
        "table",
        "batch",
        "reader",
        "duckdb",
        "polars chunks",
        "pandas chunks",
        "mixed chunks",
    ],
)
def test_every_library(data: Any, out: Path) -> None:
    receipt = sluice.write_dataset(data(), out, partition_by=["day"], target_file_size="128MB", threads=2)
    assert (receipt.rows, receipt.files, receipt.partitions) == (ROWS, 30, 30)
    got = rows_of(out)
    assert got["id"].to_pylist() == FRAME["id"].to_list()
    assert [str(d) for d in got["day"].to_pylist()[:40]] == FRAME["day"].to_list()[:40]


TYPES = pa.table(
    {
        "id": pa.array([0, 1, 2], pa.int64()),
        "int8": pa.array([1, None, -3], pa.int8()),
        "uint64": pa.array([1, None, 2**64 - 1], pa.uint64()),
        "float32": pa.array([1.5, None, float("inf")], pa.float32()),
        "bool": pa.array([True, None, False]),
        "text": pa.array(["a", None, ""]),
        "bytes": pa.array([b"a", None, b"\0"]),
        "date": pa.array([dt.date(2024, 5, 1), None, dt.date(1600, 1, 1)]),
        "naive": pa.array([dt.datetime(2024, 5, 1, 12), None, dt.datetime(1970, 1, 1)], pa.timestamp("us")),
        "zoned": pa.array([dt.datetime(2024, 5, 1, 12), None, dt.datetime(1970, 1, 1)], pa.timestamp("us", "Europe/Berlin")),
        "duration": pa.array([dt.timedelta(seconds=5), None, dt.timedelta(-1)], pa.duration("us")),
        "time": pa.array([dt.time(1, 2, 3), None, dt.time(0)], pa.time64("us")),
        "decimal": pa.array([decimal.Decimal("1.50"), None, decimal.Decimal("-2.25")], pa.decimal128(10, 2)),
        "category": pa.array(["x", None, "y"]).dictionary_encode(),
        "list": pa.array([[1, 2], None, []], pa.list_(pa.int64())),
        "struct": pa.array([{"a": 1, "b": "x"}, None, {"a": None, "b": None}]),
    }
)


@pytest.mark.parametrize("convert", [lambda t: t, pl.from_arrow], ids=["pyarrow", "polars"])
def test_every_type(convert: Any, out: Path) -> None:
    sluice.write_dataset(convert(TYPES), out)
    got = rows_of(out)
    for name in TYPES.column_names:
        want = TYPES[name].to_pylist()
        assert got[name].to_pylist() == want, name
    assert got.schema.field("zoned").type.tz == "Europe/Berlin"
    assert pa.types.is_duration(got.schema.field("duration").type)


def test_pandas_types_survive(out: Path) -> None:
    frame = pd.DataFrame(
        {
            "id": pd.array([1, 2, None], dtype="Int64"),
            "took": pd.to_timedelta([1, 2, None], unit="s"),
            "kind": pd.Categorical(["b", "a", None], categories=["b", "a"], ordered=True),
            "at": pd.to_datetime(["2024-05-01", "2024-05-02", None]).tz_localize("Europe/Berlin"),
        }
    )
    sluice.write_dataset(frame, out)
    back = pq.read_table(out).to_pandas()
    assert back.dtypes.astype(str).to_dict() == frame.dtypes.astype(str).to_dict()
    assert back["id"].isna().tolist() == [False, False, True]


def test_an_index_is_never_lost(out: Path) -> None:
    frame = pd.DataFrame({"id": range(9), "v": range(9)})  # set_index makes a RangeIndex of these values
    sluice.write_dataset((f.set_index("id") for f in (frame, frame[frame.v % 2 == 1])), out)
    assert sorted(rows_of(out)["id"].to_pylist()) == sorted([*range(9), 1, 3, 5, 7])
    named = pd.DataFrame({"v": [1, 2]}, index=["x", "y"])
    for chunks in ([frame[["v"]], named], [named, frame[["v"]]]):
        with pytest.raises(sluice.InvalidJobError, match=r"chunk 2: only some chunks .* index=False"):
            sluice.write_dataset(iter(chunks), out, mode="overwrite")
    sluice.write_dataset(named, out, mode="overwrite")
    assert pq.read_table(out)["__index_level_0__"].to_pylist() == ["x", "y"]
    sluice.write_dataset(frame.set_index("id"), out, schema=pa.schema({"id": pa.int8(), "v": pa.int8()}), mode="overwrite")
    assert rows_of(out)["id"].to_pylist() == list(range(9))


def test_positions_of_rows_are_no_column(out: Path) -> None:
    frame = pd.DataFrame({"id": [1.0, None, 3.0, 4.0]})
    sluice.write_dataset(frame, out)
    receipt = sluice.write_dataset(iter([frame.dropna(), frame.sample(2), frame]), out, mode="append")
    assert rows_of(out).column_names == ["id"]
    assert [n for n in receipt.notes if "index=True writes it" in n] == receipt.notes != []

    sluice.write_dataset(frame.dropna(), out, mode="overwrite", index=True)
    assert rows_of(out)["__index_level_0__"].to_pylist() == [0, 2, 3]
    assert sluice.write_dataset(frame.rename_axis("row"), out, mode="overwrite", index=False).notes == []
    assert rows_of(out).column_names == ["id"]


def test_chunks_of_a_csv_file_have_the_types_of_the_first_one(out: Path) -> None:
    def chunks(*values: object) -> Any:
        text = "id,v\n" + "".join(f"{i},{v}\n" for i, v in enumerate(values))
        return pd.read_csv(io.StringIO(text), chunksize=2)

    for values, want in (
        ((1, "", 3, 4), [1.0, None, 3.0, 4.0]),  # float64, int64
        ((1, 2, 3, ""), [1, 2, 3, None]),  # int64, float64
        (("a", "b", "", ""), ["a", "b", None, None]),  # text, float64
    ):
        sluice.write_dataset(chunks(*values), out, mode="overwrite")
        assert rows_of(out)["v"].to_pylist() == want
    for values, wrong in (((1, 2, 3.5, 4), "truncated"), (("", "", "a", "b"), r"schema=\{'v': '(large_)?string'\}")):
        with pytest.raises(sluice.InvalidJobError, match=f"chunk 2: column 'v'.*{wrong}"):
            sluice.write_dataset(chunks(*values), out, mode="overwrite")
    sluice.write_dataset(chunks("", "", "a", "b"), out, schema={"v": "string"}, mode="overwrite")
    assert rows_of(out).to_pydict() == {"id": [0, 1, 2, 3], "v": [None, None, "a", "b"]}
    sluice.write_dataset(chunks(1, 2, 3.5, 4), out, schema={"v": "float64"}, mode="overwrite")
    assert rows_of(out)["v"].to_pylist() == [1.0, 2.0, 3.5, 4.0]


def test_the_home_directory_and_urls_of_pathlib(out: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    sluice.write_dataset(FRAME, "~/mart", receipt="~/receipt.json")
    sluice.repartition(Path("~/mart"), "~/again", partition_by="day")
    assert {"again", "mart", "receipt.json"} <= {p.name for p in tmp_path.iterdir()}
    assert not Path("~").exists()
    assert text_of(Path("s3://lake/mart")) == text_of("s3://lake/mart") == "s3://lake/mart"
    assert text_of("notes/s3:/x") == "notes/s3:/x"


def test_values_that_no_file_can_store(out: Path) -> None:
    for value, wrong in ((2**70, "has more than 64 bits"), ("smile \ud83d", "half of a surrogate pair")):
        frame = pd.DataFrame({"total": pd.Series([None, value], dtype=object)})
        with pytest.raises(sluice.InvalidJobError, match=f"column 'total': row 1 .* {wrong}"):
            sluice.write_dataset(frame, out)


def test_the_traceback_has_one_exception(out: Path) -> None:
    sluice.write_dataset(FRAME, out)
    many = pd.DataFrame({"id": np.arange(1_000_000)})
    with pytest.raises(sluice.ConflictError) as e:
        sluice.write_dataset(many, out)
    assert e.value.__context__ is None


def test_the_progress_ends_at_the_number_of_rows(out: Path) -> None:
    frame = pd.DataFrame({"id": np.arange(300_000), "day": np.arange(300_000) % 3})
    states: list[Any] = []
    sluice.write_dataset(frame, out, partition_by="day", progress=states.append)
    sluice.write_dataset(iter([frame]), out, mode="overwrite", progress=states.append)
    assert {s["rows_goal"] for state in states for s in state["stages"]} <= {0, 300_000}
    assert states[-1]["stages"][0]["rows_goal"] == 300_000
    assert states[-1]["progress"] == {"fraction": 1}


def test_a_writer_shows_no_percentage_of_rows_that_it_cannot_know(out: Path) -> None:
    states: list[Any] = []
    deadline = time.monotonic() + 60
    with sluice.Writer(out, partition_by="day", progress=states.append) as w:
        while not any(stage["rows"] for state in states for stage in state["stages"]):
            assert time.monotonic() < deadline, "no state has rows"
            w.write(pa.table({"id": np.arange(100_000), "day": np.arange(100_000) % 3}))
        assert [state["progress"] for state in states if state["stages"]][-1] == {"fraction": 0}


def test_frames_of_dask(out: Path) -> None:
    dask = pytest.importorskip("dask.dataframe")
    assert sluice.write_dataset(dask.from_pandas(pd.DataFrame({"id": range(10)}), npartitions=3), out).rows == 10
    assert sorted(rows_of(out)["id"].to_pylist()) == list(range(10))


def test_shapes_of_geopandas(out: Path) -> None:
    geopandas = pytest.importorskip("geopandas")
    from shapely.geometry import Point

    frame = geopandas.GeoDataFrame({"land": ["a", "b"]}, geometry=[Point(1, 2), Point(3, 4)], crs="EPSG:3857")
    sluice.write_dataset(frame, out, partition_by="land")
    got = geopandas.read_parquet(out).sort_values("land")
    assert got.crs == frame.crs
    assert list(got.geometry) == list(frame.geometry)
    with pytest.raises(sluice.InvalidJobError, match=r"chunk 2: .* reference systems"):
        sluice.write_dataset(iter([frame, frame.to_crs("EPSG:4326")]), out, mode="overwrite")


def test_readers_of_pandas_return_chunks(tmp_path: Path, out: Path) -> None:
    (tmp_path / "rows.csv").write_text("id,v\n" + "".join(f"{i},{i}\n" for i in range(50)))
    assert sluice.write_dataset(pd.read_csv(tmp_path / "rows.csv", chunksize=20), out).rows == 50
    assert rows_of(out).column_names == ["id", "v"]


def test_categories_that_differ_between_chunks(out: Path) -> None:
    chunks = [
        pl.DataFrame({"id": [i], "kind": [k]}, schema_overrides={"kind": pl.Categorical}) for i, k in enumerate("abcab")
    ]
    sluice.write_dataset(iter(chunks), out)
    assert rows_of(out)["kind"].to_pylist() == list("abcab")


def test_record_batches_of_polars_are_small() -> None:
    """The binary holds several of them in memory."""
    frame = pl.concat([FRAME, FRAME], rechunk=True)
    pipe = io.BytesIO()
    Rows(pipe).write(frame)
    sizes = []
    pipe.seek(0)
    while pipe.tell() < len(pipe.getvalue()):
        sizes += [len(batch) for batch in pa.ipc.open_stream(pipe)]
    assert sum(sizes) == len(frame)
    assert max(sizes) <= BATCH_ROWS


def test_an_empty_frame_has_its_schema(out: Path) -> None:
    sluice.write_dataset(FRAME.head(0), out)
    assert pq.read_table(out).schema.names == ["id", "day"]
    sluice.write_dataset([], out, schema=TYPES.schema, mode="overwrite")
    assert pq.read_table(out).schema.names == TYPES.schema.names


def test_an_empty_frame_with_partitions_is_readable(out: Path) -> None:
    frame = pl.DataFrame(schema={"id": pl.Int64, "day": pl.Date})
    sluice.write_dataset(frame, out, partition_by="day")
    (file,) = out.glob("*/*.parquet")
    assert pl.read_parquet(out).schema == frame.schema
    assert pq.read_table(out).schema.names == ["id", "day"]
    assert duckdb.sql(f"FROM read_parquet('{out}/**/*.parquet')").columns == ["id", "day"]
    full = pl.DataFrame({"id": [1], "day": [dt.date(2024, 5, 1)]})
    sluice.write_dataset(full, out, partition_by="day", mode="append")
    assert not file.exists()
    assert pl.read_parquet(out).rows() == full.rows()
    sluice.write_dataset(frame, out, partition_by="day", mode="append")
    assert pl.read_parquet(out).rows() == full.rows()


@pytest.mark.parametrize("values", [("anna", "ben"), (0, 7), ("2024-05-01", "2024-05-02"), (1.5, 2.5)])
def test_pandas_continues_an_emptied_dataset(out: Path, values: tuple[object, object]) -> None:
    pd.DataFrame({"id": [1], "by": values[:1]}).to_parquet(out, partition_cols=["by"])
    query = f"FROM '{out}/**/*.parquet'"
    types = duckdb.sql(query).types, pl.read_parquet(out).schema
    sluice.delete(out, where="id = 1")
    assert not (out / f"by={values[0]}").exists()
    assert list(pd.read_parquet(out)) == ["id", "by"]
    pd.DataFrame({"id": [2], "by": values[1:]}).to_parquet(out, partition_cols=["by"])
    assert (duckdb.sql(query).types, pl.read_parquet(out).schema) == types
    for rows in duckdb.sql(query).fetchall(), pl.read_parquet(out).rows(), pd.read_parquet(out).values:
        assert [(number, str(by)) for number, by in rows] == [(2, str(values[1]))]


def test_an_empty_frame_that_replaces_rows_warns(out: Path) -> None:
    sluice.write_dataset(FRAME, out)
    with pytest.warns(sluice.SluiceWarning, match="less than a tenth"):
        sluice.write_dataset(FRAME.head(0), out, mode="overwrite")


def test_an_empty_frame_with_days_has_their_column(out: Path) -> None:
    frame = pl.DataFrame(schema={"id": pl.Int64, "ts": pl.Datetime})
    sluice.write_dataset(frame, out, partition_by="day(ts)")
    assert pq.read_table(out).schema.names == ["id", "ts", "ts_day"]


def test_a_schema_fixes_names_and_types(out: Path) -> None:
    schema = pa.schema({"id": "int64", "score": "float32"})
    chunks = [
        pd.DataFrame({"id": [1], "score": [None]}),
        pd.DataFrame({"id": [2.0], "score": [0.5]}),
        pa.table({"score": pa.array([1.0]), "id": [3]}),
    ]
    sluice.write_dataset(chunks, out, schema=schema)
    got = rows_of(out)
    assert got.to_pydict() == {"id": [1, 2, 3], "score": [None, 0.5, 1.0]}
    assert got.schema.field("score").type == pa.float32()


@pytest.mark.parametrize(
    ("chunks", "schema", "wrong"),
    [
        (
            [pl.DataFrame({"id": [1]}), pl.DataFrame({"id": ["x"]})],
            None,
            "chunk 2: column 'id' is String, and the schema has Int64",
        ),
        (
            [pa.table({"id": [1]}), pa.table({"id": ["x"]})],
            None,
            "chunk 2: column 'id' is string, and the schema has int64",
        ),
        (
            [pa.table({"id": [1]}), pa.table({"id": [1], "more": [1]})],
            None,
            "chunk 2: column 'more' is not in the schema",
        ),
        ([pd.DataFrame({"id": [1]}), pd.DataFrame({"no": [1]})], None, "chunk 2: column 'no' is not in the schema"),
        ([pd.DataFrame({"id": [1, 2.5]})], {"id": pa.int64()}, "column 'id': row 1 (index 1) has np.float64(2.5)"),
        ([pl.DataFrame({"id": [1]})], {"id": pl.Int8}, "chunk 1: column 'id' is Int64, and the schema has Int8"),
        (
            [pl.DataFrame({"id": [300]})],
            pa.schema({"id": pa.int8()}),
            "chunk 1: column 'id' is int64, and the schema has int8",
        ),
        (
            [pd.DataFrame({"id": [1, "x"]})],
            None,
            "column 'id': row 1 (index 1) has 'x' (str), which does not fit int64",
        ),
        (
            [pd.DataFrame({"id": [1 + 2j]})],
            None,
            "column 'id': row 0 (index 0) has np.complex128(1+2j) (complex128), which has no type in Arrow",
        ),
        ([pd.DataFrame({"id": pd.arrays.SparseArray([0, 1])})], None, "column 'id' is sparse: convert it with .sparse"),
        ([], None, "there was no chunk"),
    ],
)
def test_chunks_that_do_not_fit(chunks: Any, schema: Any, wrong: str, out: Path) -> None:
    if isinstance(schema, dict) and schema["id"] == pl.Int8:
        schema = pl.Schema(schema)
    elif isinstance(schema, dict):
        schema = pa.schema(schema)
    with pytest.raises(sluice.InvalidJobError) as e:
        sluice.write_dataset(iter(chunks), out, schema=schema)
    assert wrong in str(e.value)
    assert not out.exists()


def test_mistakes_are_named(out: Path) -> None:
    with pytest.raises(TypeError, match=r"no argument 'partition_cols': did you mean 'partition_by'"):
        sluice.write_dataset(FRAME, out, partition_cols=["day"])  # type: ignore[call-arg]
    with pytest.raises(TypeError, match="the rows are a dict"):
        sluice.write_dataset({"id": [1]}, out)
    with pytest.raises(TypeError, match=r"call repartition\('lake/events', ...\)"):
        sluice.write_dataset("lake/events", out)
    for column in (pd.Series([1]), pl.Series([1]), np.arange(3)):
        with pytest.raises(TypeError, match=r"the rows are a (Series|ndarray): want a DataFrame"):
            sluice.write_dataset(column, out)
    for array in (pa.array([1]), pa.chunked_array([[1]])):
        with pytest.raises(TypeError, match=r"chunk 1 is a (Int64|Chunked)Array, not a DataFrame"):
            sluice.write_dataset(array, out)
    with pytest.raises(sluice.InvalidJobError, match="column 'id' has the type Int128"):
        sluice.write_dataset(pl.DataFrame({"id": [1]}, schema={"id": pl.Int128}), out)
    with pytest.raises(sluice.InvalidJobError, match="the input has no columns"):
        sluice.write_dataset(pd.DataFrame(index=range(3)), out)
    with pytest.raises(TypeError, match="chunk 1 is a int"):
        sluice.write_dataset([1], out)
    with pytest.raises(sluice.InvalidJobError, match='no column "dya": did you mean "day"'):
        sluice.write_dataset(FRAME, out, partition_by="dya")
    with pytest.raises(sluice.InvalidJobError, match=r"^target_file_size: "):
        sluice.write_dataset(FRAME, out, target_file_size="12XB")
    assert not out.exists()


def test_modes(out: Path) -> None:
    one, two = FRAME[:10], FRAME[10:20]
    sluice.write_dataset(one, out)
    with pytest.raises(sluice.ConflictError, match="is not empty"):
        sluice.write_dataset(two, out)
    sluice.write_dataset(two, out, mode="append")
    assert rows_of(out).num_rows == 20
    sluice.write_dataset(two, out, mode="overwrite")
    assert rows_of(out)["id"].to_pylist() == two["id"].to_list()


def test_partitions_by_time(out: Path) -> None:
    start = dt.datetime(2024, 5, 1)
    frame = pl.DataFrame({"id": range(72), "ts": [start + dt.timedelta(hours=i) for i in range(72)]})
    sluice.write_dataset(frame, out, partition_by=["day(ts)"])
    assert sorted(d.name for d in out.glob("ts_day=*")) == [f"ts_day=2024-05-0{i}" for i in (1, 2, 3)]
    assert rows_of(out)["ts"].to_pylist() == frame["ts"].to_list()


def test_waiting_for_another_writer(out: Path) -> None:
    states: list[Any] = []
    first = sluice.Writer(out, partition_by=["day"], progress=lambda s: states.append(s["state"]))
    first.write(FRAME[:10])
    end = time.monotonic() + 60
    while "running" not in states:  # then the job has claimed the output
        assert time.monotonic() < end
        time.sleep(0.01)
    with pytest.raises(sluice.ConflictError, match="is being written by job"):
        sluice.write_dataset(FRAME[10:20], out, partition_by=["day"], mode="append")
    second = sluice.Writer(out, partition_by=["day"], mode="append", wait=True)
    second.write(FRAME[10:20])
    first.commit()
    second.commit()
    assert rows_of(out).num_rows == 20


def test_appends_of_threads_take_turns(out: Path) -> None:
    link = out.parent / "link"
    link.symlink_to(out.parent)
    spellings = [str(out), f"{out}/", f"file://{out}", str(link / out.name)]
    ready = threading.Barrier(len(spellings))

    def append(i: int) -> int:
        ready.wait()
        return sluice.write_dataset(FRAME[10 * i : 10 * i + 10], spellings[i], partition_by=["day"], mode="append").rows

    with ThreadPoolExecutor(len(spellings)) as pool:
        assert list(pool.map(append, range(len(spellings)))) == [10] * len(spellings)
    assert sorted(rows_of(out)["id"].to_pylist()) == sorted(FRAME[:40]["id"].to_list())


def test_an_append_does_not_wait_for_its_own_thread(out: Path) -> None:
    def chunks() -> Iterator[pl.DataFrame]:
        sluice.write_dataset(FRAME[:10], out, mode="append")  # the outer job claims the output after its first rows
        yield FRAME[10:20]

    sluice.write_dataset(chunks(), out, mode="append")
    assert rows_of(out).num_rows == 20


def test_the_receipt(out: Path) -> None:
    states: list[Any] = []
    receipt = sluice.write_dataset(FRAME, out, partition_by="day", progress=states.append)
    assert receipt["rows_in"] == ROWS
    assert json.loads(json.dumps(receipt))["state"] == "succeeded"  # as schedulers store it
    assert pickle.loads(pickle.dumps(receipt)).rows == ROWS
    assert "200,000" in repr(receipt)
    assert "<table>" in receipt._repr_html_()
    assert states[-1]["state"] in {"publishing", "succeeded"}
