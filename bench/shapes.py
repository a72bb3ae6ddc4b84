"""Makes everyday data of many shapes for the jobs of cores.py: shapes.py FOLDER SLUICE.

Flights are the table of nycflights13 (CC0, from the US Bureau of Transportation Statistics), repeated for thirty years.
Orders and lineitem are TPC-H's, documents and words are from the source files of Go, and the rest is generated.
"""

from __future__ import annotations

import importlib.metadata
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

import duckdb
import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

ROWS = ("select i as id, (hash(i) % 50)::int as k, (hash(i, 1) % 100000) / 100 as amount, "
        "'user' || hash(i, 2) % 500000 as name from range({}, {}) t(i)")
# folder: the suffix, the files, the rows of each
FOUR_COLUMNS = {"narrow": ("parquet", 40, 500_000), "csv": ("csv", 1, 10**7), "gzip": ("csv.gz", 16, 500_000),
                "ndjson": ("ndjson", 1, 6 * 10**6)}
NESTED = """
    select i as id, 'kind' || hash(i) % 12 as kind,
        {'id': hash(i, 1) % 90000, 'login': 'user' || hash(i, 1) % 90000,
         'geo': {'lat': (hash(i, 2) % 90000) / 1000, 'lon': (hash(i, 3) % 90000) / 1000}} as actor,
        [{'sku': 'sku-' || hash(i, j) % 4000, 'n': (1 + hash(j, i) % 4)::int, 'price': (hash(i, j) % 4000) / 4}
         for j in range((hash(i, 4) % 6)::int)] as items,
        ['tag' || hash(i, j, 9) % 60 for j in range((hash(i, 5) % 4)::int)] as tags"""


def flights(folder: Path, years: int, suffix: str) -> None:
    archive = importlib.metadata.distribution("nycflights13").locate_file("nycflights13/data/flights.csv.zip")
    with tempfile.TemporaryDirectory() as scratch, zipfile.ZipFile(str(archive)) as packed:
        duckdb.sql(f"create or replace table f as from read_csv('{packed.extract('flights.csv', scratch)}', nullstr='NA')")
    for y in range(years):
        rows = f"select * replace (year - {y} as year, (time_hour - interval {y} year)::timestamp as time_hour) from f"
        if suffix == "parquet":
            pq.write_table(duckdb.sql(rows).to_arrow_table(), folder / f"{y:02}.parquet")
        else:
            duckdb.sql(f"copy ({rows}) to '{folder}/{y:02}.{suffix}'")
    duckdb.sql("drop table f")


def tpch(folder: Path, table: str, suffix: str) -> None:
    generator = Path(sys.executable).with_name("tpchgen-cli")
    subprocess.run([generator, "parquet", "-s", "1", "--tables", table, "--output-dir", folder], check=True,
                   capture_output=True)
    if suffix != "parquet":
        duckdb.sql(f"copy (from '{folder}/{table}.parquet') to '{folder}/{table}.{suffix}'")
        (folder / f"{table}.parquet").unlink()


def nested(folder: Path, files: int, suffix: str, times: int = 1) -> None:
    for n in range(files * times):
        duckdb.sql(f"copy ({NESTED} from range({n * 100_000}, {(n + 1) * 100_000}) t(i)) "
                   f"to '{folder}/{n:02}.{suffix}' (format {suffix.removeprefix('nd')})")


def vectors(folder: Path, times: int = 1) -> None:
    rng = np.random.default_rng(7)
    for n in range(20 * times):
        embeddings = pa.FixedSizeListArray.from_arrays(rng.standard_normal(5000 * 768, dtype=np.float32), 768)
        rows = pa.table({"id": np.arange(5000) + n * 5000, "shard": rng.integers(0, 16, 5000), "vector": embeddings})
        pq.write_table(rows, folder / f"{n:02}.parquet")


def documents(folder: Path, times: int = 1) -> None:
    root = Path(subprocess.check_output(["go", "env", "GOROOT"], text=True).strip())
    paths = sorted((p for p in root.glob("src/**/*.go") if p.is_file()), key=str)
    for n in range(20 * times):
        version, part = divmod(n, 20)
        some = paths[part * len(paths) // 20:(part + 1) * len(paths) // 20]
        # There are no more source files, so later versions differ by a prefix.
        prefix = f"v{version}/" if version else ""
        rows = pa.table({"path": [prefix + str(p.relative_to(root)) for p in some],
                         "kind": ["test" if p.name.endswith("_test.go") else "code" for p in some],
                         "text": [prefix + p.read_text(errors="ignore") for p in some]})
        pq.write_table(rows, folder / f"{n:02}.parquet")


def words(folder: Path) -> None:
    with tempfile.TemporaryDirectory() as texts:
        documents(Path(texts))
        lines = f"select hash(path) % 10 as part, unnest(string_split(text, chr(10))) as line from '{texts}/*.parquet'"
        duckdb.sql(f"copy (select part, regexp_extract_all(line, '[[:alnum:]_]+') as words from ({lines})) "
                   f"to '{folder}/words.parquet'")


def decimals(folder: Path, times: int = 1) -> None:
    amounts = ", ".join(f"(hash(i, {k}) % 10000000 / 100)::decimal(38, 2) as amount{k}" for k in range(6))
    for month in range(12 * times):
        duckdb.sql(f"copy (select {month} as month, hash(i) % 1000000000 as account, {amounts} from range(200000) t(i)) "
                   f"to '{folder}/{month:02}.parquet'")


def trades(folder: Path, times: int = 1) -> None:
    rng, rows = np.random.default_rng(7), 600_000
    for venue in range(10 * times):
        micros = 1_790_000_000_000_000 + np.cumsum(rng.exponential(300_000, rows).astype("int64"))
        table = pa.table({"venue": np.full(rows, venue), "traded": pa.array(micros, pa.timestamp("us")),
                          "price": np.round(500 + np.cumsum(rng.standard_normal(rows)) / 9, 4),
                          "shares": rng.integers(1, 900, rows)})
        pq.write_table(table, folder / f"{venue}.parquet")


# The functions that fill a folder, and can write a number of `times` as many rows.
SCALABLE: dict[str, Callable[..., None]] = {
    "nested": partial(nested, files=20, suffix="parquet"),
    "nestedjson": partial(nested, files=8, suffix="ndjson"),
    "vectors": vectors,
    "documents": documents,
    "decimals": decimals,
    "trades": trades,
}

# The function that fills each folder.
SHAPES: dict[str, Callable[[Path], None]] = {
    "flights": partial(flights, years=30, suffix="parquet"),
    "flights10": partial(flights, years=10, suffix="parquet"),
    "flightscsv": partial(flights, years=10, suffix="csv"),
    "lineitem": partial(tpch, table="lineitem", suffix="parquet"),
    "orderscsv": partial(tpch, table="orders", suffix="csv"),
    "words": words,
    **SCALABLE,
}


def is_scalable(folder: str) -> bool:
    return folder in ("events", *SCALABLE, *FOUR_COLUMNS)


def make_data(folder: Path, sluice: str, times: int = 1) -> None:
    """Makes the events, or a folder of SHAPES or FOUR_COLUMNS. A scalable one gets a number of times its files."""
    if folder.name == "events":
        size = ["--rows", str(2_000_000 * times), "--files", str(200 * times)]
        subprocess.run([sluice, "gen", "events", "--out", folder, *size], check=True, capture_output=True)
        return
    fresh = folder.with_suffix(".partial")
    fresh.mkdir(exist_ok=True)
    duckdb.sql("set enable_progress_bar = false")
    if folder.name in SCALABLE:
        SCALABLE[folder.name](fresh, times=times)
    elif folder.name in SHAPES:
        SHAPES[folder.name](fresh)
    else:
        suffix, files, rows = FOUR_COLUMNS[folder.name]
        for i in range(files * times):
            duckdb.sql(f"copy ({ROWS.format(i * rows, (i + 1) * rows)}) to '{fresh}/{i:02}.{suffix}'"
                       + " (format json)" * (suffix == "ndjson"))
    fresh.rename(folder)


if __name__ == "__main__":
    make_data(Path(sys.argv[1]), sys.argv[2])
