"""Checks the properties of files on which readers rely: the order of pages, bounds, and the recorded order of rows."""

from __future__ import annotations

import decimal
import struct
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any, BinaryIO

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from .data import ID, PART
from .questions import has_nan
from .thrift import Struct, read_footer, read_struct
from .ways import Job

# Bounds of a row group up to this length are exact.
EXACT_BYTES = 4096
MAX_FAULTS = 8
FORMATS = {"BOOLEAN": "<?", "INT32": "<i", "INT64": "<q", "FLOAT": "<f", "DOUBLE": "<d"}

# The numbers of fields and constants in parquet.thrift; a line for each struct or enum.
ROW_GROUPS = 4
COLUMNS = 1
META_DATA, OFFSET_INDEX, COLUMN_INDEX = 3, 4, 6
NUM_VALUES, DATA_PAGE_OFFSET, STATISTICS = 5, 9, 12
NULL_COUNT, MAX_VALUE, MIN_VALUE, IS_MAX_EXACT, IS_MIN_EXACT = 3, 5, 6, 7, 8
PAGE_SIZE, DATA_PAGE, DATA_PAGE_V2 = 3, 5, 8
PAGE_VALUES, ENCODING, ENCODING_V2 = 1, 2, 4
NULL_PAGES, MIN_VALUES, MAX_VALUES, BOUNDARY_ORDER = 1, 2, 3, 4
PAGE_LOCATIONS = 1
FIRST_ROW = 3
PLAIN_DICTIONARY, RLE_DICTIONARY = 2, 8
ASCENDING, DESCENDING = 1, 2


class Chunk:
    """A column chunk, with the rows that pyarrow has read from its row group."""

    def __init__(self, file: BinaryIO, fields: Struct, leaf: pq.ColumnSchema, rows: pa.Table) -> None:
        self.file, self.fields, self.leaf = file, fields, leaf
        self.column = rows[leaf.path.partition(".")[0]].combine_chunks()
        self.values = self.leaf_values(self.column)
        self.extremes = list(pc.min_max(self.values).as_py().values())
        self.are_long = [isinstance(value, bytes) and len(value) > EXACT_BYTES for value in self.extremes]
        self.statistics: Struct = fields[META_DATA].get(STATISTICS, {})

    def leaf_values(self, values: pa.Array) -> pa.Array:
        """Returns texts as bytes, and times as numbers."""
        for name in self.leaf.path.split(".")[1:]:
            if name != "list":
                values = pc.struct_field(values, name) if pa.types.is_struct(values.type) else values.flatten()
        if pa.types.is_temporal(values.type):
            return values.cast(self.leaf.physical_type.lower())
        return values.cast(pa.large_binary()) if self.leaf.physical_type == "BYTE_ARRAY" else values

    def decode(self, bound: bytes) -> Any:
        form = FORMATS.get(self.leaf.physical_type)
        if pa.types.is_decimal(self.values.type):
            return decimal.Decimal(int.from_bytes(bound, "little" if form else "big", signed=True)).scaleb(-self.leaf.scale)
        return struct.unpack(form, bound)[0] if form else bound

    def page_order_faults(self) -> Iterator[str]:
        """Spark looks up the earlier values of its batch in the dictionary when a page of codes begins."""
        offset, num_values, had_no_codes = self.fields[META_DATA][DATA_PAGE_OFFSET], 0, False
        while num_values < self.fields[META_DATA][NUM_VALUES]:
            header = read_struct(self.file, offset)
            offset = self.file.tell() + header[PAGE_SIZE]
            page, field = (header[DATA_PAGE], ENCODING) if DATA_PAGE in header else (header[DATA_PAGE_V2], ENCODING_V2)
            if page[field] not in (PLAIN_DICTIONARY, RLE_DICTIONARY):
                had_no_codes = True
            elif had_no_codes:
                yield f"a page of codes follows a page without codes, at value {num_values}"
                return
            num_values += page[PAGE_VALUES]

    def enclosure_faults(self, owner: str, values: pa.Array, low: bytes, high: bytes) -> Iterator[str]:
        least, most = pc.min_max(values).as_py().values()
        if least is not None and (has_nan(values) or not self.decode(low) <= least <= most <= self.decode(high)):
            yield f"the bounds of {owner}, {self.decode(low)!r:.50} and {self.decode(high)!r:.50}, leave out a value"
        if self.leaf.logical_type.type == "STRING" and any(b.decode(errors="ignore").encode() != b for b in (low, high)):
            yield f"a bound of {owner} is not UTF-8"

    def statistics_faults(self, file_has_nan: bool, file_has_long_bound: bool) -> Iterator[str]:
        stated, nulls = self.statistics, self.values.null_count
        if self.leaf.max_repetition_level == 0 and stated.get(NULL_COUNT, nulls) != nulls:
            yield f"the null count is {stated[NULL_COUNT]}, want {nulls}"
        if MIN_VALUE not in stated or MAX_VALUE not in stated:
            if nulls < len(self.values) and not file_has_nan and not file_has_long_bound:
                yield "the chunk has no bounds"
            return
        if file_has_nan:
            yield "the chunk has bounds, although the column has a NaN in this file"
        yield from self.enclosure_faults("the chunk", self.values, stated[MIN_VALUE], stated[MAX_VALUE])
        for i, (bound, is_exact) in enumerate([(MIN_VALUE, IS_MIN_EXACT), (MAX_VALUE, IS_MAX_EXACT)]):
            if self.decode(stated[bound]) != self.extremes[i] and (stated.get(is_exact, True) or not self.are_long[i]):
                yield f"the bound {self.decode(stated[bound])!r:.50} must be exact, or belong to a long text and be marked"

    def index_faults(self) -> Iterator[str]:
        if COLUMN_INDEX not in self.fields:
            return
        index = read_struct(self.file, self.fields[COLUMN_INDEX])
        starts = [page[FIRST_ROW] for page in read_struct(self.file, self.fields[OFFSET_INDEX])[PAGE_LOCATIONS]]
        for i, (start, end) in enumerate(pairwise([*starts, len(self.column)])):
            values = self.leaf_values(self.column[start:end])
            if not index[NULL_PAGES][i]:
                yield from self.enclosure_faults(f"page {i}", values, index[MIN_VALUES][i], index[MAX_VALUES][i])
            elif values.null_count < len(values):
                yield f"page {i} has values, and the index states that it has only nulls"
        if index[BOUNDARY_ORDER] in (ASCENDING, DESCENDING):
            for field in MIN_VALUES, MAX_VALUES:
                bounds = [self.decode(b) for b, is_null in zip(index[field], index[NULL_PAGES], strict=True) if not is_null]
                if bounds != sorted(bounds, reverse=index[BOUNDARY_ORDER] == DESCENDING):
                    yield "the bounds of the pages do not have the order that the index states"


def is_sorted(chunks: list[Chunk], order: list[pq.SortingColumn]) -> bool:
    ties = np.ones(len(chunks[0].column) - 1, bool)  # for each pair of neighbours: the earlier keys are equal
    for key in order:
        values = chunks[key.column_index].values
        ranks = pc.rank(values, tiebreaker="dense").to_numpy().astype(np.int64) * (-1 if key.descending else 1)
        ranks[values.is_null().to_numpy(zero_copy_only=False)] = (len(values) + 1) * (-1 if key.nulls_first else 1)
        steps = np.diff(ranks)
        if (ties & (steps < 0)).any():
            return False
        ties &= steps == 0
    return True


def file_faults(path: Path) -> Iterator[str]:
    parquet = pq.ParquetFile(path, page_checksum_verification=True)
    with path.open("rb") as file:
        groups = []
        for i, group in enumerate(read_footer(file)[ROW_GROUPS]):
            rows = parquet.read_row_group(i)
            groups.append(
                [Chunk(file, fields, leaf, rows) for fields, leaf in zip(group[COLUMNS], parquet.schema, strict=True)]
            )
        with_nan = {chunk.leaf.path for chunks in groups for chunk in chunks if has_nan(chunk.values)}
        with_long = {chunk.leaf.path for chunks in groups for chunk in chunks if any(chunk.are_long)}
        for i, chunks in enumerate(groups):
            if not is_sorted(chunks, order := parquet.metadata.row_group(i).sorting_columns):
                yield f"row group {i}: the rows do not have the recorded order {order}"
            for chunk in chunks:
                name = chunk.leaf.path
                for fault in (
                    *chunk.page_order_faults(),
                    *chunk.statistics_faults(name in with_nan, name in with_long),
                    *chunk.index_faults(),
                ):
                    yield f"row group {i}, {name}: {fault}"


def partition_faults(path: Path, rows: pa.Table) -> Iterator[str]:
    parquet = pq.ParquetFile(path)
    if PART not in parquet.schema_arrow.names:
        parts = rows[PART].take(parquet.read([ID])[ID]).unique().to_pylist()
        if [f"{PART}={part}" for part in parts] != [path.parent.name]:
            yield f"the file has rows of the partitions {parts}"


def faults(job: Job) -> list[str]:
    """Returns the first faults of an output. Those of the page order come first, because they change values."""
    found = [
        f"{path.relative_to(job.out)}: {fault}"
        for path in job.files()
        for fault in (*file_faults(path), *partition_faults(path, job.data.rows))
    ]
    found.sort(key=lambda fault: "codes" not in fault)
    return (
        found if len(found) <= MAX_FAULTS else [*found[:MAX_FAULTS], f"and {len(found) - MAX_FAULTS} more faults of files"]
    )
