# sluice:part guards
"""A compaction copies the compressed pages of other writers. All readers must find the same rows, and true metadata.

SLUICE_TEST_SEEDS=100 runs each test with that many seeds.
"""

from __future__ import annotations

import json
import os
import random
import shutil
from pathlib import Path
from typing import Any

import deltalake
import duckdb
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
import pytest
from pyiceberg.catalog.sql import SqlCatalog
from small_files import READERS, WRITERS, batches, check_metadata, comparable, copied_share, pages, read_with, write_files
from sql_catalog import serve

import sluice

seeds = pytest.mark.parametrize("seed", range(int(os.environ.get("SLUICE_TEST_SEEDS", "1"))))
codecs = pytest.mark.parametrize("codec", ["snappy", "zstd"])


def files_in(directory: Path) -> list[Path]:
    return sorted(directory.glob("*.parquet"))


def some_options(r: random.Random) -> dict[str, Any]:
    return {"execution": r.choice(["fused", "fused", "staged"]), "threads": r.choice([1, 3])} | r.choice(
        [{}, {"row_group_size": "1MiB"}, {"bloom_filter": ["url"]}, {"verify": "content"}]
    )


def check_files(files: list[Path], want: pa.Table) -> None:
    for reader in READERS:
        assert read_with(reader, files) == want, reader
    for file in files:
        check_metadata(file)
    urls = want["url"].drop_null()
    for url in urls[len(urls) // 2], urls[-1]:  # DuckDB skips by bounds and Bloom filters
        assert duckdb.execute("FROM read_parquet(?) WHERE url = ?", [list(map(str, files)), url.as_py()]).fetchall()


@seeds
@codecs
@pytest.mark.parametrize("writer", WRITERS)
def test_a_directory_with_and_without_copied_pages(writer: str, codec: str, seed: int, out: Path) -> None:
    r = random.Random(f"{writer} {codec} {seed}")
    write_files(r, writer, out, codec)
    want, before = read_with("pyarrow", files_in(out)), [file.read_bytes() for file in files_in(out)]
    encoded = shutil.copytree(out, out.with_name("encoded"))
    options = some_options(r)

    sluice.compact(out, compression=codec, **options)
    sluice.compact(encoded, compression="zstd", compression_level=2, **options)
    assert copied_share(before, files_in(out)) > 0.1
    assert copied_share(before, files_in(encoded), "uuid") == 0
    for directory in out, encoded:
        assert len(files_in(directory)) == 1
        check_files(files_in(directory), want)


@seeds
@codecs
def test_a_delta_table_has_true_statistics(codec: Any, seed: int, out: Path) -> None:
    r = random.Random(f"{codec} {seed}")
    properties = deltalake.WriterProperties(compression=codec.upper())
    for rows in batches(r, 12):
        deltalake.write_deltalake(out, rows, mode="append", writer_properties=properties)
    want, before = read_with("pyarrow", files_in(out)), [file.read_bytes() for file in files_in(out)]

    sluice.compact(out, compression=codec, **some_options(r))
    table = deltalake.DeltaTable(out)
    files = [Path(uri.removeprefix("file://")) for uri in table.file_uris()]
    assert copied_share(before, files) > 0.1
    check_files(files, want)
    assert comparable(table.to_pyarrow_table()) == want
    actions = map(json.loads, (out / f"_delta_log/{table.version():020}.json").read_text().splitlines())
    (stats,) = (json.loads(action["add"]["stats"]) for action in actions if "add" in action)
    for name in "id", "url", "body", "small":
        check_metrics(want[name], stats["nullCount"][name], stats["minValues"][name], stats["maxValues"][name], 32)


def check_metrics(values: pa.ChunkedArray, nulls: int, lower: Any, upper: Any, length: int) -> None:
    """A table shortens the bounds of texts to a length."""
    least, greatest = pc.min(values).as_py(), pc.max(values).as_py()
    assert nulls == values.null_count
    if isinstance(least, str):
        assert (lower, upper[: length - 1]) == (least[:length], greatest[: length - 1])
        assert upper >= greatest
    else:
        assert (lower, upper) == (least, greatest)


@seeds
def test_an_iceberg_table_has_true_metrics(seed: int, out: Path) -> None:
    r = random.Random(seed)
    out.mkdir()
    catalog = SqlCatalog("test", uri=f"sqlite:///{out}/catalog.db", warehouse=out.as_uri())
    catalog.create_namespace("db")
    appends = list(batches(r, 12))
    # The bounds of body differ only after the shortened bounds of pages.
    properties = {"write.metadata.metrics.column.body": "truncate(110)"}
    table = catalog.create_table("db.events", appends[0].schema, properties=properties)
    for rows in appends:
        table.append(rows)
    want, before = comparable(pa.concat_tables(appends)), [file.read_bytes() for file in out.rglob("*.parquet")]

    with serve(catalog) as uri:
        sluice.compact("db.events", catalog=uri, **some_options(r))
    (file,) = (task.file for task in table.refresh().scan().plan_files())
    files = [Path(file.file_path.removeprefix("file:"))]
    assert copied_share(before, files) > 0.1
    check_files(files, want)
    assert comparable(table.scan().to_arrow()) == want
    ids = {field.name: field.field_id for field in table.schema().fields}
    for name, length in ("url", 16), ("body", 110):
        lower, upper = file.lower_bounds[ids[name]].decode(), file.upper_bounds[ids[name]].decode()
        check_metrics(want[name], file.null_value_counts[ids[name]], lower, upper, length)
    assert file.nan_value_counts[ids["ratio"]] == pc.sum(pc.is_nan(pa.concat_tables(appends)["ratio"])).as_py()


@codecs
def test_a_damaged_page_is_not_copied(codec: str, out: Path) -> None:
    out.mkdir()
    for number, rows in enumerate(batches(random.Random(1), 8)):
        pq.write_table(rows, out / f"part-{number}.parquet", compression=codec)
    last = files_in(out)[-1]
    data = last.read_bytes()
    dictionary = next(pages(data, b"url"))
    last.write_bytes(data.replace(dictionary, dictionary[:-2000] + bytes(2000)))  # the page has no CRC
    before = {file: file.read_bytes() for file in files_in(out)}
    with pytest.raises(sluice.FilesWaitError, match=last.name):
        sluice.compact(out)
    assert {file: file.read_bytes() for file in files_in(out)} == before
