"""Directories and buckets, to which pyarrow and DuckDB add files."""

import collections
import os
import random
import urllib.parse
import uuid
from pathlib import Path

import duckdb
import pyarrow as pa
import pyarrow.fs
import pyarrow.parquet as pq

from . import data
from .data import Row
from .outputs import Output, Site, State, Writer

NULL = "__HIVE_DEFAULT_PARTITION__"


class Directory(Output):
    is_table = False
    num_changes = 72

    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        super().__init__(site, work, rng)
        self.name_by(work / "lake" / "mart", str(work / "lake" / "mart"))
        self.directory.parent.mkdir()
        self.writers = [Files(self)]

    def name_by(self, directory: Path, location: str) -> None:
        self.directory, self.as_output, self.in_place, self.as_input = (
            directory,
            ["--out", location],
            [location],
            [location],
        )

    def partition_of(self, row: Row) -> str:
        """Returns the directory of a stored row, below the output."""
        if self.partition_by is None:
            return ""
        if self.partition_by == "day(ts)":
            return "ts_day=" + (NULL if row.ts is None else data.time_text(row.ts)[:10])
        value = getattr(row, self.partition_by)
        return f"{self.partition_by}={NULL if value is None else value}"

    def read(self) -> State:
        state = State()
        for file in sorted(self.directory.rglob("*.parquet")):
            *directories, _ = parts = file.relative_to(self.directory).parts
            if any(part.startswith(("_", ".")) for part in parts):
                continue
            with pq.ParquetFile(file) as parquet:
                table = parquet.read(use_threads=False)
            if file.name.startswith("empty-"):
                assert not len(table), f"expected no rows in {file}"
                columns = {*table.column_names, *(directory.partition("=")[0] for directory in directories)}
                assert set(Row._fields) <= columns, f"expected all columns in {file}"
                state.empty_files.append(file)
                continue
            partition = urllib.parse.unquote("/".join(directories))
            name, _, value = partition.partition("=")
            if name in Row._fields:
                table = table.append_column(
                    name, pa.array([None if value == NULL else value] * len(table), pa.string())
                )
            rows = data.rows_of(table)
            assert {self.partition_of(row) for row in rows} <= {partition}, f"{file} has rows of another partition"
            state.rows += rows
            state.files[file] = [row.serial for row in rows]
        return state

    def put(self, path: str, content: bytes) -> None:
        (self.directory / path).parent.mkdir(parents=True, exist_ok=True)
        (self.directory / path).write_bytes(content)


class Bucket(Directory):
    """The server stores each object as a file, so the rows are read without requests."""

    num_changes = 70

    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        super().__init__(site, work, rng)
        self.prefix = f"lake/{work.name}/mart"
        self.name_by(site.bucket / work.name / "mart", f"s3://{self.prefix}")
        self.endpoint = os.environ["AWS_ENDPOINT_URL"]

    def put(self, path: str, content: bytes) -> None:
        store = pyarrow.fs.S3FileSystem(
            endpoint_override=self.endpoint,
            region=os.environ["AWS_REGION"],
            access_key=os.environ["AWS_ACCESS_KEY_ID"],
            secret_key=os.environ["AWS_SECRET_ACCESS_KEY"],
            allow_delayed_open=True,
        )
        with store.open_output_stream(f"{self.prefix}/{path}") as stream:
            stream.write(content)

    def run_killed(self, arguments: list[str], at: int) -> tuple[int, str]:
        import killing_relay  # it imports deltalake

        return killing_relay.run([self.site.sluice, *arguments], int(self.endpoint.rpartition(":")[2]), at)


class Files(Writer):
    name = "pyarrow or DuckDB"
    operations = ("append",)

    def __init__(self, output: Directory) -> None:
        self.output = output

    def append(self, rows: list[Row]) -> None:
        output, partitions = self.output, collections.defaultdict(list)
        for row in rows:
            partitions[output.partition_of(row)].append(row)
        for partition, own in partitions.items():
            table = data.arrow(own).select([name for name in Row._fields if name != output.partition_by])
            file = output.work / "other.parquet"
            if output.rng.random() < 0.6:
                data.write_parquet(output.rng, table, file)
            else:
                duckdb.from_arrow(table).write_parquet(str(file))
            directory = partition.replace("/", "%2F")
            name = uuid.uuid5(uuid.NAMESPACE_OID, str(own[0].serial))  # numbers with gaps would be data
            output.put(os.path.join(directory, f"other-{name}.parquet"), file.read_bytes())
