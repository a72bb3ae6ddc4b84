"""Iceberg tables, which pyiceberg reads and changes."""

import functools
import random
import warnings
from pathlib import Path

import pyiceberg.table
from pyiceberg.catalog import Catalog, load_catalog
from pyiceberg.exceptions import NoSuchTableError
from pyiceberg.expressions import In
from pyiceberg.manifest import ManifestContent

from . import data
from .data import Row
from .outputs import Output, Site, State, Writer, serials_in

warnings.filterwarnings("ignore", "Merge on read is not yet supported")  # pyiceberg rewrites the files instead


@functools.cache
def catalog(uri_or_name: str) -> Catalog:
    return load_catalog("kit", uri=uri_or_name) if ":" in uri_or_name else load_catalog(uri_or_name)


class Iceberg(Output):
    num_changes = 56
    keeps_empty_partition = True
    takes_stdin_on_cluster = False

    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        super().__init__(site, work, rng)
        self.name, in_catalog = f"kit.{work.name}", ["--catalog", site.catalog]
        self.directory = site.warehouse / self.name
        self.as_output = ["--out-table", self.name, *in_catalog]
        self.in_place = [self.name, *in_catalog]
        self.as_input = [f"table:{self.name}", *in_catalog]
        self.last = State()
        # For days pyiceberg needs a further package.
        self.writers = [] if self.partition_by == "day(ts)" else [Pyiceberg(self)]

    def load(self) -> pyiceberg.table.Table:
        return catalog(self.site.catalog).load_table(self.name)

    def read(self) -> State:
        try:
            table = self.load()
        except NoSuchTableError:
            return State()
        if self.last.version != (table.metadata.current_snapshot_id or 0):
            self.last = self.read_snapshot(table)
        return self.last

    def read_snapshot(self, table: pyiceberg.table.Table) -> State:
        state = self.files_of(table)
        state.rows = data.rows_of(table.scan().to_arrow())
        return state

    def files_of(self, table: pyiceberg.table.Table) -> State:
        """Returns the state without its rows."""
        snapshot = table.current_snapshot()
        if snapshot is None:
            return State(version=0)
        manifests = [m for m in snapshot.manifests(table.io) if m.content == ManifestContent.DATA]
        locations = [entry.data_file.file_path for m in manifests for entry in m.fetch_manifest_entry(table.io)]
        files = [Path(location.removeprefix("file:")) for location in locations]
        return State(files={file: serials_in(file) for file in files}, version=snapshot.snapshot_id)

    def check_commit(self, before: State, after: State) -> None:
        snapshot = self.load().current_snapshot()
        parent = snapshot.parent_snapshot_id
        assert parent == (before.version or None), f"expected one commit after {before.version}, got one after {parent}"
        adds, removes = after.files.keys() - before.files.keys(), before.files.keys() - after.files.keys()
        expected = "overwrite" if adds and removes else "append" if adds else "delete"
        assert snapshot.summary.operation.value == expected, (
            f"expected the operation {expected}, got {snapshot.summary}"
        )


class Pyiceberg(Writer):
    name = "pyiceberg"
    operations = ("append", "delete", "merge")

    def __init__(self, output: Iceberg) -> None:
        self.output = output

    def append(self, rows: list[Row]) -> None:
        self.output.load().append(data.arrow(rows))

    def delete(self, rows: list[Row]) -> None:
        self.output.load().delete(In("serial", [row.serial for row in rows]))

    def merge(self, old: list[Row], new: list[Row]) -> None:
        self.output.load().overwrite(data.arrow(new), In("serial", [row.serial for row in old]))
