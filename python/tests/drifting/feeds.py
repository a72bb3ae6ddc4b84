"""The files of a feed, with what each value means."""

from __future__ import annotations

import datetime as dt
import json
from dataclasses import dataclass, field
from decimal import Decimal
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

DATE_FORMATS = ("d/M/yyyy", "dd/MM/yyyy", "%d/%m/%Y")


def date_of(day: int) -> str:
    return f"2026-03-{day:02}"


@dataclass(frozen=True)
class Column:
    """The values of one file. The type says what they are in Parquet and JSON, and the texts how CSV spells them."""

    type: pa.DataType
    texts: list[str]

    def meanings(self) -> list[Any]:
        return [self.meaning(text) if text else None for text in self.texts]

    def meaning(self, text: str) -> Any:
        if pa.types.is_timestamp(self.type):
            return dt.datetime.fromisoformat(text.replace("Z", "+00:00"))
        if pa.types.is_date(self.type):
            return dt.datetime.strptime(text, DATE_FORMATS[-1]).date()
        if pa.types.is_duration(self.type):
            return dt.timedelta(microseconds=int(Decimal(text) * 10**6))
        return text if pa.types.is_string(self.type) else Decimal(text)

    def array(self) -> pa.Array:
        if self.type in (pa.int64(), pa.float64()):
            return pa.array([text or None for text in self.texts], pa.string()).cast(self.type)
        return pa.array(self.meanings(), self.type)

    def json(self, row: int) -> str:
        text = self.texts[row]
        return text if text and isinstance(self.meaning(text), Decimal) else json.dumps(text or None)


def column(kind: pa.DataType, *texts: str) -> Column:
    return Column(kind, list(texts))


@dataclass
class File:
    """A file of a feed. Its ids are unique in the feed."""

    ids: list[int]
    columns: dict[str, Column]
    # The earlier name of each column that the source has renamed.
    renamed: dict[str, str] = field(default_factory=dict)

    def write(self, directory: Path, ending: str) -> Path:
        directory.mkdir(parents=True, exist_ok=True)
        path = directory / f"orders-{self.ids[0]:03}.{ending}"
        columns = {"id": column(pa.int64(), *map(str, self.ids)), **self.columns}
        rows = range(len(self.ids))
        if ending == "parquet":
            pq.write_table(pa.table({name: c.array() for name, c in columns.items()}), path)
        elif ending == "csv":
            lines = [list(columns), *([c.texts[row] for c in columns.values()] for row in rows)]
            path.write_text("".join(",".join(line) + "\n" for line in lines))
        else:
            lines = [[f'"{name}":{c.json(row)}' for name, c in columns.items()] for row in rows]
            path.write_text("".join("{" + ",".join(line) + "}\n" for line in lines))
        return path


@dataclass
class Feed:
    ending: str
    days: list[list[File]]
    # The jobs keep only the rows whose status is "paid".
    filtered: bool = False
    # The jobs are upserts, in which a row whose status is "open" is a delete.
    marked: bool = False
    # The columns that the query or --select lists after id; without any the jobs keep all.
    listed: list[str] = field(default_factory=list)
    # An append uses --new, and not --mode append.
    new: bool = True
    # Each day has a directory, and the jobs exclude the next day, whose first file is there already.
    closes_days: bool = False
    # A query compares and adds the durations took and allowed.
    computes: bool = False
    drifts: list[str] = field(default_factory=list)

    def named(self) -> list[str]:
        """Returns the columns that the options or the SQL name."""
        return self.listed + ["status"] * (self.filtered or self.marked)

    def keeps(self, status: str | None) -> bool:
        return status == "paid" if self.filtered else not (self.marked and status == "open")

    def conditions(self, day: int, status: str = "status") -> list[str]:
        """Returns what the job of a day demands of its rows."""
        return [f"{status} = 'paid'"] * self.filtered + [f"dt < '{date_of(day + 1)}'"] * self.closes_days

    def renames(self, file: File) -> dict[str, str]:
        """Returns the new names that the user has to undo. Any other one simply is a new column."""
        return {new: old for new, old in file.renamed.items() if old in self.named()}

    def as_meant(self, file: File) -> File:
        """Returns a file with the names that the jobs expect."""
        renames = self.renames(file)
        return File(file.ids, {renames.get(name, name): c for name, c in file.columns.items()})
