"""Writes the table whose description, as JSON, is on the standard input into the directory `in`.

A column is a pool of values, from which each row takes one. Nothing loops over rows in Python, so a table takes seconds.
"""

from __future__ import annotations

import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from drawntables import UNIQUE, Column, Table

Random = np.random.Generator
LETTERS = b"abcdefghijklmnopqrstuvwxyz"
VOCABULARY = 5000
DAY = 86_400_000_000
FIRST_DAY = 19_000


def offsets(random: Random, count: int, shortest: int, longest: int) -> Any:
    return np.concatenate([[0], np.cumsum(random.integers(shortest, longest + 1, count))]).astype(np.int32)


def skewed(random: Random, count: int, values: int) -> Any:
    """Zipf's law: the frequency of a number is about inverse to its rank."""
    return np.minimum(np.exp(random.random(count, np.float32) * np.log1p(values)).astype(np.int32), values) - 1


def rising(random: Random, count: int, step: int) -> Any:
    return np.cumsum(random.integers(1, 2 * step, count))


def texts(random: Random, count: int, shortest: int, longest: int, alphabet: bytes, initials: bytes) -> Any:
    """The initials keep readers of CSV from taking a text for a number, a boolean or a null."""
    ends = offsets(random, count, shortest, longest)
    letters = np.frombuffer(bytearray(random.bytes(int(ends[-1])).translate((alphabet * 256)[:256])), np.uint8)
    letters[ends[:-1]] = random.choice(np.frombuffer(initials, np.uint8), count)
    return pa.StringArray.from_buffers(count, pa.py_buffer(ends), pa.py_buffer(letters))


def names(random: Random, count: int, length: int) -> Any:
    return texts(random, count, length - 3, length + 3, LETTERS, b"abcdeghklmprsuvw")


def word_lists(random: Random, count: int, shortest: int, longest: int) -> Any:
    words = names(random, VOCABULARY, 6).to_pylist()
    # A few words need quotes, escapes or several bytes for a letter.
    for first, form in ((40, "{},"), (70, "{}é"), (400, '"{}"')):
        words[first::first] = map(form.format, words[first::first])
    ends = offsets(random, count, shortest, longest)
    return pa.ListArray.from_arrays(ends, pa.array(words).take(skewed(random, int(ends[-1]), VOCABULARY)))


def pool(random: Random, column: Column, count: int) -> Any:
    """Numbers and times ascend."""
    match column.kind:
        case "int32":
            return pa.array(rising(random, count, min(column.step, 2**30 // count)).astype(np.int32))
        case "int64":
            return pa.array(rising(random, count, column.step**2))
        case "double" | "float":
            return pa.array((np.cumsum(random.random(count)) * (column.step / count)).astype(column.kind[0]))
        case "price":
            return pa.array(rising(random, count, column.step) / 100)
        case "decimal":
            halves = np.column_stack([rising(random, count, column.step), np.zeros(count, np.int64)])
            return pa.Array.from_buffers(pa.decimal128(18, 2), count, [None, pa.py_buffer(halves)])
        case "boolean":
            return pa.array([False, True])
        case "date":
            return pa.array(np.arange(FIRST_DAY - count, FIRST_DAY, dtype=np.int32), pa.date32())
        case "timestamp":
            return pa.array(FIRST_DAY * DAY + rising(random, count, column.step * DAY // count), pa.timestamp("us"))
        case "name":
            return names(random, count, column.length)
        case "hex":
            return texts(random, count, column.length, column.length, b"0123456789abcdef", b"abcd")
        case "words":
            return pc.binary_join(word_lists(random, count, 1, 2 * column.length), " ")
        case "tags":
            return word_lists(random, count, 1, 2 * column.length - 1)
        case "numbers":
            ends = offsets(random, count, 1, 2 * column.length - 1)
            return pa.ListArray.from_arrays(ends, random.integers(0, 10 * column.step**2, ends[-1]))
    fields = [rising(random, count, column.step), random.random(count), names(random, count, 10)]
    return pa.StructArray.from_arrays(fields, ["id", "score", "name"])


def make_column(random: Random, column: Column, rows: int) -> Any:
    count = min(column.values or rows, rows)
    picks: Any
    if column.order == "sorted":
        picks = np.arange(rows) * count // rows
    elif column.values == UNIQUE:
        picks = random.permutation(rows)
    elif column.order == "skewed":
        picks = random.permutation(count)[skewed(random, rows, count)]
    elif column.order == "runs":
        runs = np.cumsum(random.random(rows, np.float32) < 1 / random.integers(2, 50))
        picks = random.integers(0, count, runs[-1] + 1)[runs]
    else:
        picks = random.integers(0, count, rows, np.int32)
    nulls = random.random(rows, np.float32) < column.nulls if column.nulls else None
    return pool(random, column, count).take(pa.array(picks, mask=nulls))


def write(rows: Any, path: str, table: Table) -> None:
    """Each writer keeps its defaults for pages, dictionaries and row groups. Text is written by the fastest."""
    group = len(rows) if table.one_row_group else None
    if table.suffix == "parquet" and table.writer == "pyarrow":
        pq.write_table(rows, path, compression=table.codec.replace("uncompressed", "none"), row_group_size=group)
    elif table.suffix == "parquet" and table.writer == "DuckDB":
        import duckdb

        with duckdb.connect(config={"threads": 1}) as connection:
            connection.execute("set enable_progress_bar = false")
            connection.from_arrow(rows).write_parquet(path, compression=table.codec, row_group_size=group)
    else:
        import polars

        frame = polars.from_arrow(rows)
        if table.suffix == "parquet":
            frame.write_parquet(path, compression=table.codec, row_group_size=group)
        elif table.suffix == "ndjson":
            frame.write_ndjson(path)
        elif table.suffix == "csv":
            frame.write_csv(path)
        else:
            frame.write_csv(path, compression="gzip", compression_level=2)


def make(table: Table) -> None:
    repeated = int(table.rows * table.duplicates)

    def column(number: int) -> Any:
        return make_column(np.random.default_rng([table.seed, number]), table.columns[number], table.rows - repeated)

    def file(number: int) -> None:
        first, *links = (f"in/{copy * table.files + number:05}.{table.suffix}" for copy in range(table.copies))
        write(rows[number * len(rows) // table.files:(number + 1) * len(rows) // table.files], first, table)
        for link in links:
            os.link(first, link)

    Path("in").mkdir()
    with ThreadPoolExecutor(os.cpu_count()) as threads:
        rows = pa.table(list(threads.map(column, range(len(table.columns)))), [each.name for each in table.columns])
        if repeated:
            rows = pa.concat_tables([rows, rows[:repeated]])
        list(threads.map(file, range(table.files)))


if __name__ == "__main__":
    described = json.load(sys.stdin)
    make(Table(**described | {"columns": [Column(**each) for each in described["columns"]]}))
