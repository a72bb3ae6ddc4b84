"""Checks a directory of data files, in a process that is not measured.

    check.py rows DIR [SUFFIX]
    check.py values DIR SUFFIX TYPES ORDER TOGETHER
    check.py content DIR LIKE [KEY]
    check.py order DIR COLUMN
    check.py describe DIR
    check.py chunks DIR

Each prints one JSON document.

`rows` counts by the footers, or the lines of text. `content` adds a hash of the rows as a multiset: DuckDB's
hash of all columns of a row, summed over the rows, so neither order nor files count. The
columns, their order and their types are those of the files in LIKE, whatever a writer
made of them; KEY is the column that may be in the directory names only. `order` counts
the files that are not sorted by COLUMN (nulls first), and the pairs of neighbouring files
of one directory, in order of name, that overlap on it. `describe` prints what the scan
scenario filters by: see there. `values` is `content` for any format, with the columns and
their types as JSON. If ORDER names columns, it also hashes the sequence of their values, through the
files in order of name. If TOGETHER names a column, it counts the values that are in several
partitions: directories if the files have any, or else files. `chunks` counts rows, row groups and column chunks.
"""

from __future__ import annotations

import gzip
import json
import sys
from collections.abc import Callable
from itertools import groupby, pairwise
from pathlib import Path
from typing import Any

Answer = dict[str, Any]


def connect() -> Any:
    import duckdb

    # Small enough to leave the input in the page cache.
    connection = duckdb.connect(config={"memory_limit": "4GB", "preserve_insertion_order": "false"})
    return connection.execute("SET enable_progress_bar = false")


def quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def lines(path: Path) -> int:
    with gzip.open(path) if path.suffix == ".gz" else open(path, "rb") as text:
        return sum(block.count(b"\n") for block in iter(lambda: text.read(1 << 20), b""))


def rows(directory: str, suffix: str = "parquet") -> Answer:
    if suffix != "parquet":
        headers = int(suffix.startswith("csv"))
        return {"rows": sum(lines(path) - headers for path in Path(directory).rglob(f"*.{suffix}"))}
    # hive_partitioning off: the rows are in the files, whatever the directories say.
    (count,) = connect().execute(
        f"SELECT count(*) FROM read_parquet('{directory}/**/*.parquet', hive_partitioning = false)"
    ).fetchone()
    return {"rows": count}


def content(directory: str, like: str, key: str | None = None) -> Answer:
    connection = connect()
    columns = [(name, kind) for name, kind, *_ in connection.execute(
        f"DESCRIBE SELECT * FROM read_parquet('{like}/**/*.parquet', hive_partitioning = false)").fetchall()]
    types = dict(columns)
    hive = f"hive_partitioning = true, hive_types = {{'{key}': {types[key]}}}" if key else "hive_partitioning = false"
    cells = ", ".join(f"CAST({quoted(name)} AS {kind})" for name, kind in columns)
    # The sum of unsigned 64-bit numbers is exact: DuckDB makes it 128 bits wide.
    count, total = connection.execute(
        f"SELECT count(*), sum(hash({cells}))::VARCHAR FROM read_parquet('{directory}/**/*.parquet', {hive})"
    ).fetchone()
    return {"rows": count, "hash": total}


def values(directory: str, suffix: str, types: str, ordered_by: str = "", together: str = "") -> Answer:
    files, columns = f"'{directory}/**/*.{suffix}'", json.loads(types)
    if suffix == "parquet":
        source = f"read_parquet({files})"
    elif suffix == "ndjson":
        source = f"read_ndjson({files}, columns = {columns})"
    else:
        source = f"""read_csv({files}, header = true, all_varchar = true, delim = ',', quote = '"', escape = '"',
                              sample_size = 1)"""
    cells = ", ".join(f"CAST({quoted(name)} AS {kind})" for name, kind in columns.items())
    connection = connect()
    count, total = connection.execute(f"SELECT count(*), sum(hash({cells}))::VARCHAR FROM {source}").fetchone()
    answer = {"rows": count, "hash": total}
    if ordered_by:
        answer["order"] = str(sequence(connection, directory, ordered_by))
    if together:
        partition = "parse_dirpath(filename)" if any(Path(directory).rglob("*=*")) else "filename"
        (answer["divided"],) = connection.execute(
            f"SELECT count(value) - count(DISTINCT value) FROM (SELECT DISTINCT {together} AS value, {partition} "
            f"FROM {source})").fetchone()
    return answer


def sequence(connection: Any, directory: str, columns: str) -> int:
    """A hash of the values and their positions, wherever the Parquet files end."""
    start = total = 0
    for path in sorted(Path(directory).rglob("*.parquet")):
        count, part = connection.execute(
            f"SELECT count(*), coalesce(sum(hash({start} + file_row_number, {columns})), 0) FROM '{path}'").fetchone()
        start, total = start + count, total + part
    return total


def order(directory: str, column: str) -> Answer:
    import pyarrow.compute as pc
    import pyarrow.parquet as pq

    unsorted = overlapping = files = 0
    for _, paths in groupby(sorted(Path(directory).rglob("*.parquet")), key=lambda path: path.parent):
        ends = []
        for path in paths:
            files += 1
            # partitioning=None: a directory name that looks like a key is no column here.
            cells = pq.read_table(path, columns=[column], partitioning=None).column(column).combine_chunks()
            # Nulls first and nowhere else: behind the leading ones no cell is null.
            values = cells.drop_null()
            nulls_first = cells[cells.null_count:].null_count == 0
            rises = len(values) < 2 or not pc.any(pc.less(values[1:], values[:-1])).as_py()
            unsorted += not (nulls_first and rises)
            if len(values):
                ends.append(pc.min_max(values))
        overlapping += sum(pc.less(after["min"], before["max"]).as_py() for before, after in pairwise(ends))
    return {"files": files, "unsorted": unsorted, "overlapping": overlapping}


def describe(directory: str) -> Answer:
    """Returns an interval of one per cent of the time, and the median device, of event data."""
    start, end, device = connect().execute(
        "SELECT epoch_us(quantile_disc(ts, 0.5)), epoch_us(quantile_disc(ts, 0.51)), quantile_disc(device_id, 0.5) "
        f"FROM read_parquet('{directory}/**/*.parquet', hive_partitioning = false)"
    ).fetchone()
    return {"start": start, "end": end, "device": device}


def chunks(directory: str) -> Answer:
    groups, count = connect().execute(
        f"SELECT count(DISTINCT (file_name, row_group_id)), count(*) FROM parquet_metadata('{directory}/**/*.parquet')"
    ).fetchone()
    return rows(directory) | {"row groups": groups, "chunks": count}


if __name__ == "__main__":
    verb, *arguments = sys.argv[1:]
    verbs: dict[str, Callable[..., Answer]] = {
        "rows": rows, "content": content, "values": values, "order": order, "describe": describe, "chunks": chunks}
    print(json.dumps(verbs[verb](*arguments)))
