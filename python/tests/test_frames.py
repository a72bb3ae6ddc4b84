# sluice:part python
"""What a frame means survives the write: its index and its geometries."""

import json
from pathlib import Path

import geopandas
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from shapely.geometry import LineString, Point

import sluice


@pytest.mark.parametrize("index", [[2001, 2007, 2009], range(2001, 2004)])
@pytest.mark.parametrize("mode", ["append", "overwrite_partitions"])
def test_added_rows_have_the_index_that_the_data_set_has(index, mode, out: Path) -> None:
    old = pd.DataFrame({"day": 1, "score": [1, 2, 3]}, index=[1001, 1007, 1009])
    sluice.write_dataset(old, out, partition_by="day", index=True)
    new = pd.DataFrame({"day": 0, "score": [4, 5, 6]}, index=index)
    receipt = sluice.write_dataset(iter([new[:1], new[1:]]), out, partition_by="day", mode=mode)
    assert pd.read_parquet(out).sort_values("score").index.tolist() == [1001, 1007, 1009, *index]
    assert not [n for n in receipt.notes if "index" in n]


def test_an_append_with_a_new_column_keeps_the_index(out: Path) -> None:
    sluice.write_dataset(pd.DataFrame({"id": [7], "v": [1]}).set_index("id"), out)
    sluice.write_dataset(pd.DataFrame({"id": [8], "v": [2], "more": [3]}), out, mode="append", merge_schema=True)
    sluice.write_dataset(pa.table({"id": [9], "other": [3]}), out, mode="append")
    assert sorted(pd.read_parquet(f).index.tolist() for f in out.glob("*.parquet")) == [[7], [8], [9]]


@pytest.mark.parametrize("seed", [0, 42])
def test_shuffled_rows_need_no_other_option(seed: int, out: Path) -> None:
    sluice.write_dataset(pd.DataFrame({"id": range(100)}), out, shuffle_rows=seed)
    got = pd.read_parquet(out)["id"].tolist()
    assert sorted(got) == list(range(100)) != got


def test_each_directory_is_shuffled(out: Path) -> None:
    frame = pd.DataFrame({"id": range(100), "split": ["train"] * 80 + ["test"] * 20})
    sluice.write_dataset(frame, out, partition_by=["split"], shuffle_rows=1, n=2)
    for split, ids in (("train", range(80)), ("test", range(80, 100))):
        shards = [pd.read_parquet(f)["id"].tolist() for f in sorted(out.glob(f"split={split}/*.parquet"))]
        assert [len(shard) for shard in shards] == [len(ids) // 2] * 2
        assert sorted(shards[0] + shards[1]) == list(ids) != shards[0] + shards[1]


ROUTES = geopandas.GeoDataFrame({"id": [1]}, geometry=[LineString([(1, 2), (3, 4)])], crs="EPSG:3857")


@pytest.mark.parametrize("how", [{"geometry_encoding": "WKB"}, {"geometry_encoding": "geoarrow", "interleaved": False}])
def test_a_table_of_geoarrow_becomes_geoparquet(how, out: Path, tmp_path: Path) -> None:
    table = pa.table(ROUTES.to_arrow(**how))
    pq.write_table(table, tmp_path / "routes.parquet")
    sluice.repartition(tmp_path / "routes.parquet", out=out, no_shuffle=True)
    sluice.write_dataset(table, out, mode="append")
    sluice.write_dataset(ROUTES.to_arrow(**how), tmp_path / "new")
    sluice.compact(out)
    for path, rows in ((out, 2), (tmp_path / "new", 1)):
        got = geopandas.read_parquet(path)
        assert got.crs == ROUTES.crs
        assert got.geometry.tolist() == ROUTES.geometry.tolist() * rows
    with pytest.raises(sluice.InvalidJobError, match='column "geometry"'):
        sluice.write_dataset(pa.table(ROUTES.to_crs("EPSG:4326").to_arrow(**how)), out, mode="append")


def points(**parameters: str) -> pa.Table:
    label = {"ARROW:extension:name": "geoarrow.wkb", "ARROW:extension:metadata": json.dumps(parameters)}
    return pa.table([[Point(1, 2).wkb]], pa.schema([pa.field("geometry", pa.binary(), metadata=label)]))


def test_edges_and_the_default_reference_system_are_kept(out: Path) -> None:
    sluice.write_dataset(points(crs="OGC:CRS84", edges="spherical"), out)
    geo = json.loads(pq.read_metadata(next(out.glob("*.parquet"))).metadata[b"geo"])
    assert geo["columns"] == {"geometry": {"encoding": "WKB", "edges": "spherical", "geometry_types": []}}


def test_a_note_names_geometries_that_geoparquet_cannot_describe(out: Path) -> None:
    interleaved = pa.table(ROUTES.to_arrow(geometry_encoding="geoarrow"))
    for table, why in (
        (interleaved, "interleaved"),
        (points(crs="EPSG:3857"), "PROJJSON"),
        (points(edges="karney"), "karney"),
    ):
        notes = sluice.write_dataset(table, out, mode="overwrite").notes
        assert [n for n in notes if 'column "geometry"' in n and why in n], notes
