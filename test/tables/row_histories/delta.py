"""Delta tables, which deltalake reads and changes."""

import json
import random
import urllib.parse
from pathlib import Path

import pyarrow as pa
from deltalake import DeltaTable, QueryBuilder, write_deltalake

from . import data
from .data import Row
from .outputs import Output, Site, State, Writer, serials_in


class Delta(Output):
    num_changes = 56

    def __init__(self, site: Site, work: Path, rng: random.Random) -> None:
        super().__init__(site, work, rng)
        self.directory = work / "lake" / "mart"
        self.directory.parent.mkdir()
        self.in_place = self.as_input = [str(self.directory)]
        self.as_output = ["--out", str(self.directory)]
        self.last = State()
        # Other writers would have to compute the column ts_day.
        self.writers = [] if self.partition_by == "day(ts)" else [Deltalake(self.directory)]

    def create(self) -> None:
        if self.writers and self.rng.random() < 0.3:
            settings = {"delta.checkpointInterval": self.rng.choice(["2", "100"])}
            DeltaTable.create(self.directory, data.SCHEMA, partition_by=self.partition_by, configuration=settings)

    def layout(self, state: State) -> list[str]:
        return super().layout(state) + (["--format", "delta"] if state.version is None else [])

    def log(self, version: int) -> Path:
        return self.directory / "_delta_log" / f"{version:020}.json"

    def read(self) -> State:
        if not self.log(0).exists():
            return State()
        if self.last.version is not None and not self.log(self.last.version + 1).exists():
            return self.last
        self.last = self.read_last_version()
        return self.last

    def read_last_version(self) -> State:
        table = DeltaTable(self.directory)
        rows = pa.table(QueryBuilder().register("t", table).execute("SELECT * FROM t").read_all())
        paths = pa.table(table.get_add_actions())["path"].to_pylist()
        files = [self.directory / urllib.parse.unquote(path) for path in paths]
        return State(data.rows_of(rows), {file: serials_in(file) for file in files}, table.version())

    def check_commit(self, before: State, after: State) -> None:
        expected = 0 if before.version is None else before.version + 1
        assert after.version == expected, f"expected one commit, with the version {expected}, got {after.version}"
        for action in map(json.loads, self.log(expected).read_text().splitlines()):
            file = action.get("add") or action.get("remove")
            assert file is None or file["dataChange"], f"expected a change of data, got {action}"


class Deltalake(Writer):
    name = "deltalake"

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def append(self, rows: list[Row]) -> None:
        write_deltalake(self.directory, data.arrow(rows), mode="append")

    def delete(self, rows: list[Row]) -> None:
        DeltaTable(self.directory).delete(f"serial IN ({', '.join(str(row.serial) for row in rows)})")

    def merge(self, old: list[Row], new: list[Row]) -> None:
        values = {name: f"u.{name}" for name in Row._fields}
        merger = DeltaTable(self.directory).merge(data.replacing(old, new), "t.serial = u.replaces", "u", "t")
        merger.when_matched_update(values).when_not_matched_insert(values).execute()

    def compact(self) -> None:
        DeltaTable(self.directory).optimize.compact()
