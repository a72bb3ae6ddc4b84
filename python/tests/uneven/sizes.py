"""Compares the size of an output with that of the same files and row groups, written by pyarrow."""

from __future__ import annotations

import math
import statistics
from collections import defaultdict
from dataclasses import dataclass, field

import pyarrow as pa
import pyarrow.parquet as pq

from .data import ID, PADDING
from .ways import Job, way_of

MIN_BYTES = 1_000_000
MAX_MEDIAN, MAX_OF_MOST, NEVER = 1.02, 1.25, 2
# The median and the 95th percentile of fewer outputs mean little.
MIN_OUTPUTS = 20
DEFAULT_LEVELS = {"zstd": 1, "gzip": 6}


@dataclass
class Chunks:
    """The chunks of a column in all files."""

    count: int = 0
    with_dictionary: int = 0
    compressed: int = 0
    encoded: int = 0
    encodings: set[str] = field(default_factory=set)

    def __str__(self) -> str:
        return (
            f"{self.compressed:,} bytes, {self.encoded:,} before compression, "
            f"a dictionary in {self.with_dictionary} of {self.count} chunks, {' '.join(sorted(self.encodings))}"
        )


@dataclass
class Files:
    size: int = 0
    columns: dict[str, Chunks] = field(default_factory=lambda: defaultdict(Chunks))

    def add(self, size: int, footer: pq.FileMetaData) -> None:
        self.size += size
        for group in map(footer.row_group, range(footer.num_row_groups)):
            for chunk in map(group.column, range(group.num_columns)):
                chunks = self.columns[chunk.path_in_schema.partition(".")[0]]
                chunks.count += 1
                chunks.with_dictionary += chunk.has_dictionary_page
                chunks.compressed += chunk.total_compressed_size
                chunks.encoded += chunk.total_uncompressed_size
                chunks.encodings.update(chunk.encodings)

    def metadata_size(self) -> int:
        return self.size - sum(chunks.compressed for chunks in self.columns.values())


@dataclass(frozen=True)
class Comparison:
    way: str
    size: int
    ratio: float
    # pyarrow begins each chunk with a dictionary, which makes the unique ids larger. That dominates narrow datasets.
    ratio_without_id: float
    details: str


def compare(job: Job) -> Comparison:
    ours, theirs = Files(), Files()
    level = job.level or DEFAULT_LEVELS.get(job.codec)
    for path in job.files():
        file, sink = pq.ParquetFile(path), pa.BufferOutputStream()
        as_integer = any(c.logical_type.type == "DECIMAL" and c.physical_type.startswith("INT") for c in file.schema)
        with pq.ParquetWriter(
            sink, file.schema_arrow, compression=job.codec, compression_level=level, store_decimal_as_integer=as_integer
        ) as writer:
            for rows in map(file.read_row_group, range(file.num_row_groups)):
                writer.write_table(rows, row_group_size=max(len(rows), 1))
        written = sink.getvalue()
        ours.add(path.stat().st_size, file.metadata)
        theirs.add(written.size, pq.read_metadata(pa.BufferReader(written)))
    for files in ours, theirs:  # the padding would bring every ratio close to 1
        files.size -= files.columns.pop(PADDING, Chunks()).compressed

    way, ratio = way_of(job.data.seed).__name__, ours.size / theirs.size
    lines = [
        f"{ratio:.3f}: seed {job.data.seed}, {way}, {job.codec}, {len(job.data.rows):,} rows, {ours.size:,} bytes; "
        f"footers and indexes {ours.metadata_size():,}, pyarrow's {theirs.metadata_size():,}",
        *job.commands,
    ]
    for name in sorted(ours.columns, key=lambda name: theirs.columns[name].compressed - ours.columns[name].compressed)[:3]:
        our, their = ours.columns[name], theirs.columns[name]
        if our.compressed > their.compressed:
            lines.append(f"{name} {our.compressed / their.compressed:.2f}  {job.data.columns.get(name, '')}")
            lines += [f"  Sluice   {our}", f"  pyarrow  {their}"]
    without_id = (ours.size - ours.columns[ID].compressed) / (theirs.size - theirs.columns[ID].compressed)
    return Comparison(way, ours.size, ratio, without_id, "\n  ".join(lines))


def report(comparisons: list[Comparison], num_worst: int) -> list[str]:
    """Prints the ratios, and returns the limits that they exceed."""
    large = sorted((c for c in comparisons if c.size > MIN_BYTES), key=lambda c: c.ratio)
    print(f"\nsize relative to pyarrow's: {len(large)} of {len(comparisons)} outputs have more than 1 MB")
    if not large:
        return []
    for comparison in large[::-1][:num_worst]:
        print(comparison.details)
    for way in sorted({c.way for c in large}):
        ratios = [c.ratio for c in large if c.way == way]
        print(f"{way:18} {len(ratios):3} outputs, median {statistics.median(ratios):.3f}, largest {ratios[-1]:.3f}")
    ratios = [c.ratio for c in large]
    median, of_most = statistics.median(ratios), ratios[math.ceil(0.95 * len(ratios)) - 1]
    print(f"all: median {median:.3f}, 95th percentile {of_most:.3f}, largest {ratios[-1]:.3f}")
    print(f"without the column {ID}: median {statistics.median(c.ratio_without_id for c in large):.3f}")
    faults = [f"an output has {ratios[-1]:.3f} times pyarrow's size, want less than {NEVER}"] if ratios[-1] >= NEVER else []
    if len(ratios) < MIN_OUTPUTS:
        print(f"the median and the percentile are checked only with {MIN_OUTPUTS} outputs or more")
        return faults
    limits = [("median", median, MAX_MEDIAN), ("95th percentile", of_most, MAX_OF_MOST)]
    return faults + [
        f"the {name} of the sizes is {got:.3f}, want at most {limit}" for name, got, limit in limits if got > limit
    ]
