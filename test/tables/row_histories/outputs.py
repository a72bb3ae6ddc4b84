"""What a history requires of an output, and of the other programs that write to it."""

import dataclasses
import functools
import os
import random
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pyarrow.parquet as pq

from .data import Row

COMMAND_SECONDS = 300


@dataclasses.dataclass
class Site:
    """The programs and servers of a run."""

    sluice: str
    # The program with the build tag crashpoints.
    killable: str
    coordinator: str
    catalog: str
    # The directories with the histories, the bucket `lake`, and the tables of the catalog.
    work: Path
    bucket: Path
    warehouse: Path


@dataclasses.dataclass
class State:
    """What a reader finds in an output."""

    rows: list[Row] = dataclasses.field(default_factory=list)
    # The serial numbers in each data file, in their order. They include those of rows that a table marks as deleted.
    files: dict[Path, list[int]] = dataclasses.field(default_factory=dict)
    # The files without rows that show the columns of a plain output after a delete of its last rows.
    empty_files: list[Path] = dataclasses.field(default_factory=list, kw_only=True)
    # The version or the snapshot of a table.
    version: int | None = None
    # By serial number, if the table has row ids.
    row_ids: dict[int, int] = dataclasses.field(default_factory=dict)


class Writer:
    """Another program. It has a method for each of its operations:

    append(rows)
    delete(rows)
    merge(old, new)  replaces the rows of `old` by the first of `new`, and adds the others
    compact()
    """

    name: str
    operations: tuple[str, ...] = ("append", "delete", "merge", "compact")


class Output:
    """An output that does not exist yet, unless `create` makes it."""

    # The arguments that name the output in `repartition`, in a command without an input, and as an input.
    as_output: list[str]
    in_place: list[str]
    as_input: list[str]
    # The directory with the files.
    directory: Path
    # About the number of changes that a small job makes. A kill comes before one of them.
    num_changes: int
    keeps_empty_partition = False
    is_table = True
    # A cluster stores the rows from standard input next to the output, which a table in a catalog does not permit.
    takes_stdin_on_cluster = True
    writers: Sequence[Writer] = ()

    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        self.site, self.work, self.rng = site, work, rng
        self.partition_by = rng.choice([None, "p", "p", "p", "p", "v", "day(ts)"])

    def create(self) -> None:
        """May let another program create a table without rows."""

    def layout(self, state: State) -> list[str]:
        """Returns the options of a job that adds rows."""
        if self.null_if():
            return self.null_if()
        exists = self.is_table and state.version is not None
        return ["--partition-by", self.partition_by] if self.partition_by and not exists else []

    def null_if(self) -> list[str]:
        """Returns the options with which a job stores an empty text as null, if the output cannot keep it."""
        return ["--partition-by", "nullif(p, '')"] if self.partition_by == "p" and not self.keeps_empty_partition else []

    def as_stored(self, rows: list[Row]) -> list[Row]:
        if not self.null_if():
            return rows
        return [row._replace(p=row.p or None) for row in rows]

    def read(self) -> State:
        raise NotImplementedError

    def top(self) -> Path:
        """Returns the directory in which jobs change files. Plain outputs have staged files and a list next to them."""
        return self.directory if self.is_table else self.directory.parent

    def tree(self) -> dict[str, tuple[int, int]]:
        """Returns the size and the time of each file."""
        paths = [os.path.join(parent, name) for parent, _, names in os.walk(self.top()) for name in names]
        return {path: (stat.st_size, stat.st_mtime_ns) for path in paths for stat in [os.stat(path)]}

    def read_otherwise(self) -> list[Row] | None:
        """Returns the rows that a second program finds, if there is one."""
        return None

    def check_commit(self, before: State, after: State) -> None:
        """Checks how a table describes the commit of a job that has searched for rows, and has changed some."""

    def run_killed(self, arguments: list[str], at: int) -> tuple[int, str]:
        """Runs Sluice, kills it before one of its changes, and returns its exit code and its messages."""
        env = os.environ | {"SLUICE_CRASH_AT": str(at), "SLUICE_CRASH_UNDER": str(self.top())}
        command = [self.site.killable, *arguments]
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=COMMAND_SECONDS)
        return done.returncode, done.stderr


@functools.lru_cache(1000)
def serials_in(file: Path) -> list[int]:
    """Reads a file of a table, which never changes. Delta's column mapping gives the column another name."""
    with pq.ParquetFile(file) as parquet:
        return parquet.read(parquet.schema_arrow.names[:1], use_threads=False).column(0).to_pylist()
