"""Draws jobs that copy column chunks: merges, selections, filters, partitions and compactions of five writers' files."""

from __future__ import annotations

import os
import random
import shutil
import statistics
import tempfile
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import duckdb
import polars as pl
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from . import structure
from .data import ID, MILLION, PART, Dataset, generate
from .thrift import read_footer, read_struct
from .ways import NAMESPACE, Job, Options, Site, compact

PAGE_TYPE, CRC, DICTIONARY_PAGE_OFFSET, COMPRESSED_SIZE = 1, 4, 11, 7
TYPE_DATA_V2 = 3
SMALLEST_GROUP = 64 << 10
# No short text follows one that begins like this, so its page has no upper bound, whether it is copied or encoded.
WITHOUT_SHORT_BOUND = ("\U0010ffff" * 16).encode()


@dataclass(frozen=True)
class Style:
    """The options of a writer. Polars has only version 1, and in DuckDB the version selects only the encodings."""

    codec: str
    version: int
    rng: random.Random


def with_pyarrow(rows: pa.Table, path: Path, style: Style) -> None:
    flags = {name: style.rng.random() < 0.5 for name in ("write_page_index", "write_page_checksum", "write_statistics")}
    flags["write_statistics"] |= flags["write_page_index"]
    pq.write_table(
        rows,
        path,
        compression=style.codec,
        data_page_version=f"{style.version}.0",
        use_dictionary=style.rng.random() < 0.85,
        data_page_size=style.rng.choice([None, 64 << 10]),
        **flags,
    )


def other_name(codec: str) -> Any:
    return codec.replace("none", "uncompressed")


def with_duckdb(rows: pa.Table, path: Path, style: Style) -> None:
    with duckdb.connect() as connection:
        connection.register("t", rows)
        connection.execute(f"COPY t TO '{path}' (COMPRESSION {other_name(style.codec)}, PARQUET_VERSION V{style.version})")


def with_polars(rows: pa.Table, path: Path, style: Style) -> None:
    pl.DataFrame(rows).write_parquet(path, compression=other_name(style.codec))


def with_datafusion(rows: pa.Table, path: Path, style: Style) -> None:
    import datafusion  # test_copied_chunks.py does without it

    context = datafusion.SessionContext(datafusion.SessionConfig().with_target_partitions(1))
    context.from_arrow(rows, "t")
    codec = {"zstd": "zstd(1)", "gzip": "gzip(6)", "lz4": "lz4_raw"}.get(style.codec, other_name(style.codec))
    options = f"'format.compression' '{codec}', 'format.writer_version' '{style.version}.0'"
    context.sql(f"COPY t TO '{path}' STORED AS PARQUET OPTIONS ({options})").collect()


def with_spark(rows: pa.Table, path: Path, style: Style) -> None:
    from pyspark.sql import SparkSession

    session = SparkSession.active()
    session.conf.set("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MICROS")
    with tempfile.TemporaryDirectory(dir=path.parent) as work:
        pq.write_table(rows, f"{work}/rows.parquet")
        writer = session.read.parquet(f"{work}/rows.parquet").coalesce(1).write
        writer.option("parquet.writer.version", f"v{style.version}").parquet(
            f"{work}/out", compression=style.codec.replace("lz4", "lz4_raw")
        )
        (written,) = Path(work).glob("out/*.parquet")
        written.rename(path)


Writer = Callable[[pa.Table, Path, Style], None]
WITHOUT_JAVA: list[Writer] = [with_pyarrow, with_duckdb, with_polars, with_datafusion]
WRITERS = [*WITHOUT_JAVA, with_spark]


@dataclass(frozen=True)
class Written(Dataset):
    """A dataset whose files come from one of the writers."""

    writer: Writer = with_pyarrow
    version: int = 1

    def write(self, directory: Path) -> list[Path]:
        directory.mkdir(parents=True)
        paths = []
        for i, rows in enumerate(self.files()):
            paths.append(directory / f"{i:03}.parquet")
            self.writer(rows, paths[-1], Style(self.codec, self.version, random.Random(f"style {self.seed}")))
        return paths


def compacts(seed: int) -> bool:
    return seed % 4 == 0


def draw_data(seed: int, writers: list[Writer]) -> Written:
    """Most files are large and belong to one partition. One is small, and one has rows of two partitions."""
    num_bytes = (96 if compacts(seed) else 6) * MILLION  # a compaction copies only with the default size of row groups
    data, rng = generate(seed, num_bytes), random.Random(f"copies {seed}")
    ends = sorted([*((i + rng.uniform(-0.15, 0.15)) / 4 for i in (1, 2, 3)), rng.random(), 1.0])
    parts = pc.greater_equal(data.rows[ID], round(rng.choice([ends[1], 0.6]) * len(data.rows))).cast(pa.int32())
    rows = data.rows.set_column(1, data.rows.schema.field(PART), parts)
    turn, writer = divmod(seed, len(writers))
    return Written(seed, rows, data.columns, data.with_outliers, ends, data.codec, writers[writer], 1 + turn % 2)


class CopyingJob(Job):
    """A job whose row groups have about the size of those of its input."""

    def __init__(self, data: Written, site: Site, directory: Path) -> None:
        super().__init__(data, site, directory)
        self.title = f"{data.writer.__name__}, version {data.version}, {data.codec} to "
        self.table = f"{NAMESPACE}.copies_{data.seed}"
        self.codec = data.codec if self.rng.random() < 0.6 else self.rng.choice(["snappy", "zstd"])
        self.title += self.codec
        self.options = {"compression": self.codec, "threads": self.options["threads"]}
        self.writer = data.writer
        self.copied_rows = 0

    def write(self) -> None:
        if compacts(self.data.seed):
            self.title += ", compacted"
            shutil.copytree(self.input, self.out)
            compact(self, self.out)
        else:
            self.write_output()
        self.copied_rows = intact_rows(self.inputs, self.out.rglob("*.parquet"))
        self.link_files()

    def write_output(self) -> None:
        rng, source = self.rng, self.input
        options: Options = {}
        if rng.random() < 0.4:
            options["select"] = ",".join(self.select())
        if rng.random() < 0.3:
            source, options["where"] = self.with_other_rows(), f"{ID} >= 0"
        options["row_group_size"] = max(self.group_bytes() // 2, SMALLEST_GROUP)
        if rng.random() < 0.3:
            self.out.mkdir()
            self.run("convert", source, self.out / "all.parquet", **options)
        else:
            layouts: list[Options] = [{}, {"partition_by": PART}, {"partition_by": PART}, {"no_shuffle": True}]
            places: list[Options] = [{}, {"execution": "staged"}, {"coordinator": self.site.coordinator, "threads": None}]
            self.run("repartition", source, out=self.out, **rng.choice(layouts), **rng.choice(places), **options)

    def select(self) -> list[str]:
        """Leaves half of the columns for the judges, and returns their names."""
        data = self.data
        kept = self.rng.sample(list(data.columns), (len(data.columns) + 1) // 2)
        columns = {name: column for name, column in data.columns.items() if name in kept}
        self.data = replace(data, rows=data.rows.select([ID, PART, *columns]), columns=columns)
        return list(self.data.rows.column_names)

    def with_other_rows(self) -> Path:
        """Returns a directory with the input, and with rows whose ids are negative."""
        directory = self.input.with_name("unfiltered")
        directory.mkdir()
        for path in self.inputs:
            os.link(path, directory / path.name)
        rows = pq.read_table(self.inputs[0])
        rows = rows.set_column(0, rows.schema.field(ID), pc.subtract(-1, rows[ID]))
        other = directory / "001-other.parquet"
        if self.writer is with_datafusion:  # its names in lists and its decimals would need --merge-schema
            with_datafusion(rows, other, Style(self.data.codec, 1, self.rng))
        else:
            pq.write_table(rows, other, write_statistics=False)
        return directory

    def group_bytes(self) -> int:
        """Returns the median size of the selected columns in a row group."""
        names, sizes = self.data.rows.column_names, []
        for footer in map(pq.read_metadata, self.inputs):
            for group in map(footer.row_group, range(footer.num_row_groups)):
                chunks = map(group.column, range(group.num_columns))
                sizes.append(sum(c.total_compressed_size for c in chunks if c.path_in_schema.partition(".")[0] in names))
        return int(statistics.median(sizes))


def group_rows(paths: Iterable[Path]) -> list[int]:
    return [footer.row_group(i).num_rows for footer in map(pq.read_metadata, paths) for i in range(footer.num_row_groups)]


def intact_rows(inputs: Iterable[Path], outputs: Iterable[Path]) -> int:
    """Counts the rows in row groups that are as long as one of the input.

    If a job asks for another size than the input has, only a copy keeps the length.
    """
    lengths = set(group_rows(inputs))
    return sum(rows for rows in group_rows(outputs) if rows in lengths)


def page_faults(path: Path) -> Iterator[str]:
    """Each page has version 1 and a CRC, and a chunk with bounds has them in the page index, too."""
    with path.open("rb") as file:
        for i, group in enumerate(read_footer(file)[structure.ROW_GROUPS]):
            for k, chunk in enumerate(group[structure.COLUMNS]):
                meta, place = chunk[structure.META_DATA], f"{path.name}: row group {i}, leaf {k}"
                largest = meta[structure.STATISTICS].get(structure.MAX_VALUE)
                has_bounds = largest is not None and not largest.startswith(WITHOUT_SHORT_BOUND)
                if structure.OFFSET_INDEX not in chunk or (has_bounds and structure.COLUMN_INDEX not in chunk):
                    yield f"{place} lacks a part of the page index"
                offset = meta.get(DICTIONARY_PAGE_OFFSET) or meta[structure.DATA_PAGE_OFFSET]
                end = offset + meta[COMPRESSED_SIZE]
                while offset < end:
                    header = read_struct(file, offset)
                    offset = file.tell() + header[structure.PAGE_SIZE]
                    if header[PAGE_TYPE] == TYPE_DATA_V2 or CRC not in header:
                        yield f"{place} has a page of version 2, or one without a CRC"
                        break
