"""The objects of the jobs whose round trips are counted, by their keys. Each file has ten rows."""

from __future__ import annotations

import functools
import io
import json
import tempfile
from pathlib import Path

import deltalake
import fastavro
import pyarrow as pa
import pyarrow.parquet as pq

ROWS, VALUES = 10, 200

Objects = dict[str, bytes]


@functools.cache
def tiny(number: int, form: str = "parquet", names: tuple[str, ...] = ("id", "k")) -> bytes:
    """A file with the next ids, and ten of the 200 values of k."""
    rows = [dict(zip(names, (row, row % VALUES), strict=False)) for row in range(ROWS * number, ROWS * (number + 1))]
    if form == "csv":
        return "".join(",".join(map(str, line)) + "\n" for line in [names, *(row.values() for row in rows)]).encode()
    if form == "json":
        return "".join(json.dumps(row) + "\n" for row in rows).encode()
    out = io.BytesIO()
    if form == "avro":
        fields = [{"name": name, "type": "long"} for name in names]
        fastavro.writer(out, {"type": "record", "name": "row", "fields": fields}, rows)
    else:
        pq.write_table(pa.Table.from_pylist(rows), out)
    return out.getvalue()


def landing(first: int, end: int, form: str = "parquet") -> Objects:
    """Some of the files in the directory in."""
    return {f"in/{number:05}.{form}": tiny(number, form) for number in range(first, end)}


def partitions(files: int, count: int) -> Objects:
    """The dataset t."""
    return {f"t/k={number % count}/{number:05}.parquet": tiny(number, names=("id",)) for number in range(files)}


def delta(files: int, commits: int) -> Objects:
    """The Delta table t with 20 partitions: some files in its checkpoint, and then commits of one file each."""
    data = partitions(files + commits, 20)
    adds = [add_action(key.removeprefix("t/"), len(body)) for key, body in data.items()]
    with tempfile.TemporaryDirectory() as top:
        log = Path(top, "_delta_log")
        deltalake.DeltaTable.create(top, pa.schema({"id": pa.int64(), "k": pa.int64()}), partition_by=["k"])
        for version, commit in enumerate(["".join(adds[:files]), *adds[files:]], 1):
            (log / f"{version:020}.json").write_text(commit)
            if version == 1:
                deltalake.DeltaTable(top).create_checkpoint()
        return data | {f"t/_delta_log/{file.name}": file.read_bytes() for file in log.iterdir()}


def add_action(path: str, size: int) -> str:
    value = path.partition("/")[0].removeprefix("k=")
    add = {"path": path, "partitionValues": {"k": value}, "size": size, "modificationTime": 0, "dataChange": True,
           "stats": json.dumps({"numRecords": ROWS})}
    return json.dumps({"add": add}) + "\n"
