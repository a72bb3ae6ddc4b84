"""Compares what pandas and Polars read before and after a job. It answers one line of JSON with another one."""

import json
import os
import random
import sys
import tempfile
import traceback
import warnings
from pathlib import Path

import fastparquet
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

warnings.simplefilter("ignore")

CATEGORIES = ["unordered", "ordered"]


def add_categories(files, seed):
    """Adds two columns to the files as pandas writes them. The files have the same categories, or each a part of them."""
    chance = random.Random(seed)
    tables = [pq.read_table(file) for file in files]
    columns = [{} for _ in files]
    for name in CATEGORIES:
        size, same = chance.choice([1, 4, 100, 300]), chance.random() < 0.5
        everything = chance.sample([f"value {i}" for i in range(size * 2)], size * 2)
        for table, own in zip(tables, columns, strict=True):
            start = 0 if same else chance.randint(0, size)
            categories = everything[start : start + size]
            used = [None, *chance.sample(categories, chance.randint(0, size))]
            own[name] = pd.Categorical(chance.choices(used, k=len(table)), categories, ordered=name == "ordered")
    for file, table, own in zip(files, tables, columns, strict=True):
        added = pa.Table.from_pandas(pd.DataFrame(own))
        for field in added.schema:
            table = table.append_column(field, added[field.name])
        pq.write_table(table.replace_schema_metadata(added.schema.metadata), file, row_group_size=chance.randint(20, 400))


def with_pyarrow(directory, column):
    # With NumPy's types, the dtype of nested values depends on whether their row group has a null.
    nested = pa.types.is_nested(pq.read_schema(f"{directory}/00000.parquet").field(column).type)
    options = {"dtype_backend": "pyarrow"} if nested else {}
    return pd.read_parquet(directory, columns=["id", column], **options).sort_values("id")[column]


def with_fastparquet(directory, column):
    # With strings of Arrow, fastparquet returns nulls for the PLAIN pages of a column that also has pages of codes, in
    # the files of all writers. Categories must not depend on this switch.
    for module in (fastparquet.api, fastparquet.core, fastparquet.encoding):
        module._USE_ARROW_STRINGS = column in CATEGORIES
    return pd.read_parquet(directory, engine="fastparquet", columns=["id", column]).sort_values("id")[column]


READERS = {
    "pandas with pyarrow": with_pyarrow,
    "pandas with fastparquet": with_fastparquet,
    "Polars": lambda directory, column: pl.read_parquet(f"{directory}/*.parquet", columns=["id", column]).sort("id")[column],
}


def view(series):
    """Returns the type, the values and the ordered categories of a column."""
    if isinstance(series, pl.Series):
        return str(series.dtype), [repr(v) for v in series.to_list()], None
    if isinstance(series.dtype, pd.ArrowDtype):
        return str(series.dtype), [repr(v) for v in pa.array(series).to_pylist()], None
    order = list(series.cat.categories) if getattr(series.dtype, "ordered", False) else None
    values = [repr(v.tolist() if hasattr(v, "tolist") else v) for v in series.astype(object).where(series.notna(), None)]
    return str(series.dtype), values, order


def read(files, only=None):
    """Returns the view of each reader on each column, or its error. Partition columns are left out."""
    views = {}
    with tempfile.TemporaryDirectory() as directory:
        for i, file in enumerate(files):
            os.link(file, f"{directory}/{i:05}.parquet")
        for field in pq.read_schema(files[0]):
            for reader, function in READERS.items():
                nested = reader.endswith("fastparquet") and pa.types.is_nested(field.type)  # it reads few of them
                if field.name in ("id", "kind", "region") or nested or (only and field.name not in only):
                    continue
                try:
                    views[reader, field.name] = view(function(directory, field.name))
                except BaseException as e:  # a panic of Polars is no Exception
                    views[reader, field.name] = e
    return views


def difference(got, before):
    """Describes the first difference between two views."""
    if isinstance(got, BaseException):
        return repr(got)
    pairs = [(got[0], before[0]), (len(got[1]), len(before[1])), *zip(got[1], before[1], strict=False)]
    return next(f"{a!s:.300}, was {b!s:.300}" for a, b in pairs if a != b)


class Session:
    def prepare(self, files, seed):
        add_categories(files, seed)
        self.before = read(files)
        frames = [pd.read_parquet(file, columns=CATEGORIES) for file in files]
        self.differ = {name: len({tuple(frame[name].cat.categories) for frame in frames}) > 1 for name in CATEGORIES}
        self.each = [read([file], CATEGORIES) for file in files]
        return []

    def compare(self, out, notes):
        after = read(sorted(Path(out).rglob("*.parquet")))
        return [
            f"{key[0]}, column {key[1]}: {problem}" for key in self.before if (problem := self.judge(key, after[key], notes))
        ]

    def judge(self, key, got, notes):
        reader, column = key
        before = self.before[key]
        if column not in CATEGORIES:  # a reader may lack support for the type
            return None if isinstance(before, BaseException) or got == before else difference(got, before)
        # The input as a whole can be unreadable, or have a wrong order. Each file of it is right.
        files = [views[key] for views in self.each]
        if isinstance(files[0], BaseException) and reader.endswith("fastparquet"):
            return None  # it cannot open files with some nested types
        if isinstance(got, BaseException):
            return repr(got)
        kind, values, order = got
        if values != [v for _, own, _ in files for v in own]:
            return f"other values: {values!r:.500}"
        if kind != files[0][0] and not (reader.endswith("fastparquet") and order is None and self.differ[column]):
            return f"the type is {kind}, and was {files[0][0]}"
        orders = [own for _, _, own in files if own is not None]
        if order is not None and (not orders or any([v for v in order if v in set(own)] != own for own in orders)):
            return f"another order: {order!r:.500}"
        noted = any(f"column {column} has ordered" in note for note in notes or [])
        if order is None and orders and not (noted and self.differ[column]):
            return "the order is lost"
        return None


session = Session()
for line in sys.stdin:
    request = json.loads(line)
    try:
        problems = getattr(session, request.pop("do"))(**request)
    except Exception:
        problems = [traceback.format_exc()]
    print(json.dumps(problems), flush=True)
