# sluice:part guards
"""Uneven data goes through each way that writes Parquet. `make uneven` has more seeds, and adds Spark and Trino."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from pathlib import Path

import catalog
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from uneven import cluster, data, structure, ways
from uneven.judges import LIBRARIES
from uneven.jury import Jury

# Seed 5 has 200 columns, and seed 35 has documents.
SEEDS = [1, 2, 3, 56, 5, 6, 7, 8, 35, 49, 11, 12, 39]
# DataFusion is wrong on these days if their files record an order despite their nulls.
SORTED_DAYS = 70


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ways.Site]:
    work = tmp_path_factory.mktemp("uneven")
    with cluster.serve(work / "cluster") as coordinator, catalog.serve(work / "iceberg") as uri:
        yield ways.Site(coordinator, uri, work / "iceberg")


@pytest.fixture(scope="module")
def jury() -> Iterator[Jury]:
    jury = Jury(LIBRARIES)
    yield jury
    assert jury.report() == []


@pytest.mark.usefixtures("duckdb_program")
@pytest.mark.parametrize("seed", [*SEEDS, SORTED_DAYS], ids=lambda seed: f"{ways.way_of(seed).__name__}-{seed}")
def test_readers_find_the_rows_of_the_input(seed: int, site: ways.Site, jury: Jury, tmp_path: Path) -> None:
    job = ways.prepare(seed, site, tmp_path)
    ways.write(job)
    faults = structure.faults(job) + jury.faults(job)
    assert not faults, "\n".join(job.commands + faults)


def test_each_way_has_a_seed() -> None:
    assert [ways.way_of(seed) for seed in SEEDS] == ways.WAYS


def test_a_seed_determines_the_files(tmp_path: Path) -> None:
    first, second = ([path.read_bytes() for path in data.generate(3, 100_000).write(tmp_path / name)] for name in "ab")
    assert first == second


def test_each_judge_finds_values_in_the_wrong_rows(site: ways.Site, tmp_path: Path) -> None:
    job = ways.Job(data.generate(1, 100_000), site, tmp_path)
    rows = job.data.rows
    job.out = job.flat
    job.out.mkdir()
    pq.write_table(rows.set_column(0, data.ID, rows[data.ID][::-1]), job.out / "0.parquet")
    faults = "\n".join(Jury(LIBRARIES).faults(job))
    for judge in LIBRARIES:
        assert f"{judge.name}: other values in {', '.join(rows.column_names[1:])}" in faults
        assert f"{judge.name}: count and sum" in faults


@pytest.mark.parametrize(("descending", "nulls_first"), [(False, True), (False, False), (True, True)])
def test_a_wrong_order_is_found(descending: bool, nulls_first: bool, tmp_path: Path) -> None:
    order = [pq.SortingColumn(0), pq.SortingColumn(1, descending, nulls_first)]
    pq.write_table(pa.table({"a": [1, 1, 1, 2], "b": [None, "x", "y", "a"]}), tmp_path / "f", sorting_columns=order)
    assert bool(list(structure.file_faults(tmp_path / "f"))) == (descending or not nulls_first)


def test_wrong_bounds_are_found(tmp_path: Path) -> None:
    path = tmp_path / "f"
    pq.write_table(pa.table({"a": [1, 1000]}), path, compression="none", write_page_index=True)
    path.write_bytes(path.read_bytes().replace(struct.pack("<q", 1000), struct.pack("<q", 1001), 1))
    faults = "\n".join(structure.file_faults(path))
    assert "the bounds of the chunk, 1 and 1000, leave out a value" in faults
    assert "the bounds of page 0, 1 and 1000, leave out a value" in faults
