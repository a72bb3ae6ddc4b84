# sluice:part python
"""--cluster-by as upkeep, next to the Z-order of deltalake."""

from __future__ import annotations

import shutil
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from commands import receipt, run
from deltalake import DeltaTable, write_deltalake

VALUES = 1 << 20
TARGET = 128 << 10
SIZE = f"--target-file-size {TARGET}"


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def batch(seed, rows):
    rng = np.random.default_rng(seed)
    keys = {name: rng.integers(0, VALUES, rows) for name in "ab"}
    return pa.table({**keys, "shop": rng.integers(0, 7, rows), "p": rng.integers(0, 2, rows), "x": rng.random(rows)})


def share_read(paths, column):
    """Returns the mean part of the rows in files whose bounds contain a value."""
    columns = [pq.ParquetFile(path).read([column])[0].to_numpy() for path in paths]
    everything = np.concatenate(columns)
    return sum(len(c) * ((c.min() <= everything) & (everything <= c.max())).mean() for c in columns) / len(everything)


@pytest.mark.parametrize("rising", [False, True])
def test_thirty_days(rising):
    keep = f"keep t --cluster-by a,b --compact-after 0s {SIZE}"
    for day in range(30):
        for part in range(3):
            rows = batch([day, part], 6000)
            if rising:
                rows = rows.set_column(0, "a", [(rows["a"].to_numpy() + day * VALUES) // 30])
            write_deltalake("t", rows, mode="append")
        run(keep)
        assert receipt(keep)["work"]["files_rewritten"] == 0
    ours = DeltaTable("t").file_uris()
    size = sum(Path(path).stat().st_size for path in ours)
    written = sum(path.stat().st_size for path in Path("t").glob("*-8c0d-*.parquet"))

    # Both get the same number of files, whatever their encodings are.
    shutil.copytree("t", "z")
    DeltaTable("z").optimize.z_order(["a", "b"], target_size=1 << 30)
    [ordered] = map(pq.read_table, DeltaTable("z").file_uris())
    pq.write_to_dataset(
        ordered, "cut", max_rows_per_file=(n := len(ordered) // len(ours) + 1), row_group_size=n, use_threads=False
    )
    ratios = [share_read(ours, column) / share_read(Path("cut").iterdir(), column) for column in "ab"]
    print(f"{len(ours)} files; queries read {ratios} times as much; written {written / size:.2f} times")
    assert len(ordered) == 30 * 3 * 6000
    assert max(ratios) <= 1.5
    assert size <= written <= 5 * size


@pytest.mark.parametrize(("columns", "execution"), [("a,shop", "fused"), ("a,b", "staged"), ("a", "fused")])
@pytest.mark.parametrize("kind", ["directory", "delta", "iceberg"])
def test_files_of_the_right_size(kind, columns, execution):
    catalog = "--catalog sqlite:///catalog.db" if kind == "iceberg" else ""
    name = "table:db.t" if catalog else "db/t"
    out = {"directory": "--out db/t", "delta": "--out db/t --format delta", "iceberg": f"--out-table db.t {catalog}"}[kind]
    compact = f"compact {name} {catalog} --cluster-by {columns} --execution {execution} {SIZE}"
    Path("in").mkdir()

    def append(seed, rows):
        pq.write_table(batch(seed, rows), f"in/{seed}.parquet")
        run(f"repartition in/{seed}.parquet {out} --partition-by p --mode append {SIZE}")

    append(1, 300_000)
    assert receipt(compact)["rows_out"] == 300_000
    paths = list(Path("db/t").rglob("*-8c0d-*.parquet"))
    assert all(share_read(paths, column) < 0.5 for column in columns.split(","))
    sizes = sorted(path.stat().st_size / TARGET for path in paths)
    assert 0.75 <= sizes[2] <= sizes[-1] <= 1.25, sizes
    assert receipt(compact)["files_out"] == 0
    append(2, 40_000)
    assert 40_000 <= receipt(compact)["rows_out"] < 60_000
    assert receipt(compact)["files_out"] == 0
    run(f"verify in {name} {catalog}")
    for wrong in ["a,typo", "a,p"] if not catalog else ["typo"]:
        assert "cluster" in run(f"compact {name} {catalog} --cluster-by {wrong}", code=2)


def test_what_repartition_has_clustered_stays():
    pq.write_table(batch(1, 200_000), "in.parquet", use_dictionary=False)
    run(f"repartition in.parquet --cluster-by a,b --out t {SIZE}")
    assert receipt(f"compact t --cluster-by a,b {SIZE}")["files_out"] == 0
    assert receipt(f"compact t --cluster-by a,x {SIZE}")["rows_out"] == 200_000
