"""Runs the days of a feed, follows the advice of refusals, and judges what the readers find."""

from __future__ import annotations

import datetime as dt
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from decimal import Decimal
from pathlib import Path
from typing import Any

import polars as pl
import pyarrow as pa

from . import advice
from .draw import Draw
from .feeds import Feed, File, date_of
from .outputs import Directory, Query, Rows, Whole, output_of

# The exit codes of a job that is refused, that fails at a value, and that sets a file aside.
REFUSED = (1, 2, 5)
# A message may name one column only, and a day has up to three drifts.
MAX_REFUSALS = 6
DURATION_UNITS = [Decimal(10) ** digits for digits in (0, 3, 6, 9)]

Table = dict[int, dict[str, Any]]


class Fault(AssertionError):
    """What Sluice has done wrong. The kind has few words, so that faults can be counted."""

    def __init__(self, kind: str, detail: str) -> None:
        super().__init__(f"{kind}: {detail}")
        self.kind = kind


class Play:
    def __init__(self, feed: Feed, output: type[Directory], work: Path) -> None:
        self.feed = feed
        self.work = work
        self.output = output(work, feed)
        self.day = 0
        self.loaded: list[File] = []
        # What the user has typed and read, and the advice that the daily jobs have followed.
        self.script: list[str] = []
        self.followed: list[list[str]] = []
        self.notes: list[str] = []

    def run(self) -> None:
        """Loads all days. Each one must give the true values, and the same ones as one job over the files so far."""
        for day, files in enumerate(self.feed.days, 1):
            got = self.load_day(day, files)
            for file in files:
                self.feed.as_meant(file).write(self.work / "all", self.feed.ending)
            if day > 1:
                whole = Whole(self.work, self.feed)
                types = [word for name in self.made_text() for word in ("--type", f"{self.spelled(name)}=string")]
                select = ["--select", ",".join(map(self.spelled, ["id", *self.feed.listed]))] * bool(self.feed.listed)
                self.load(whole, [*whole.job(day, []), *select, *types], [])
                self.compare(got, self.read(whole, self.loaded))

    def spelled(self, name: str) -> str:
        """Returns a spelling of a name in lower case that some file has, if possible the name itself."""
        names = (own for file in self.loaded for own in self.feed.as_meant(file).columns)
        return max((own for own in names if own.lower() == name), default=name)

    def made_text(self) -> list[str]:
        """Returns the columns that the user was advised to make text. The one job gets the same option."""
        words = (word.lower() for way in self.followed for word in way)
        names = {name.lower() for file in self.loaded for name in self.feed.as_meant(file).columns}
        return sorted(names & {word.removesuffix("=string") for word in words if word.endswith("=string")})

    def load_day(self, day: int, files: list[File]) -> Table:
        """Returns the rows after a day. The options that a refusal asks for are given on that day only."""
        self.day = day
        paths = [self.deliver(day, file) for file in files]
        if self.feed.closes_days and day < len(self.feed.days):
            self.deliver(day + 1, self.feed.days[day][0])
        before = len(self.followed)
        self.load(self.output, self.output.job(day, paths), files)
        # A missing column stops only a file that "has a header or a schema". Without a refusal JSON has a new column.
        if self.feed.ending == "jsonl" and not any(way[0] in ("--select", "query") for way in self.followed[before:]):
            for file in files:
                file.renamed.clear()
        self.loaded += files
        return self.read(self.output, self.loaded)

    def deliver(self, day: int, file: File) -> str:
        directory = f"landing/dt={date_of(day)}" if self.feed.closes_days else "landing"
        path = file.write(self.work / directory, self.feed.ending)
        name = f"{directory}/{path.name}"
        if self.feed.ending == "parquet":
            self.script.append(f"# {name}: " + "; ".join(f"{n} {c.type} {c.texts}" for n, c in file.columns.items()))
        else:
            self.script.append(f"printf {shlex.quote(path.read_text())} > {name}".replace("\n", r"\n"))
        return name

    def sluice(self, args: list[str]) -> tuple[int, str]:
        done = subprocess.run(
            [os.environ["SLUICE_BINARY"], *args], cwd=self.work, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        notes = re.findall(r"^(?:note|warning): .*", done.stdout, re.MULTILINE)
        self.notes += notes
        self.script.append(shlex.join(["sluice", *args]) + f"  # exit code {done.returncode}" * bool(done.returncode))
        self.script += [f"#   {line}" for line in [*notes, *advice.refusal(done.stdout).splitlines()]]
        return done.returncode, done.stdout

    def load(self, output: Directory, job: list[str], files: list[File]) -> None:
        """Runs a job until it succeeds."""
        tried: list[list[str]] = []
        while True:
            code, printed = self.sluice(job)
            if code == 0:
                return
            if code not in REFUSED:
                raise Fault("crash", printed)
            if not self.feed.drifts:
                raise Fault("steady feed refused", printed)
            if output is self.output:
                self.read(output, self.loaded, waiting=files)
            way = self.way_on(output, advice.refusal(printed), files, tried)
            tried.append(way)
            if output is self.output:
                self.followed.append(way)
            if way[0] == "sluice":
                self.run_advised(way)
            elif way[0] == "query":
                job = [*way, *job[len(way) :]]
            elif way[0] == "--select" and self.feed.listed:
                job = advice.with_term(job, way[1])
            else:
                job = [*job, *way]

    def run_advised(self, command: list[str]) -> None:
        """Only the conversion of a table finds an old value that needs text. It then names the command for that."""
        code, printed = self.sluice(command[1:])
        better = next(advice.ways_on(advice.refusal(printed), {}), command)
        if code in REFUSED and better != command and better[0] == "sluice":
            self.followed.append(better)
            code, _ = self.sluice(better[1:])
        if code != 0:
            raise Fault("advised command fails", shlex.join(command))

    def way_on(self, output: Directory, message: str, files: list[File], tried: list[list[str]]) -> list[str]:
        renames = {new: old for file in files for new, old in self.feed.renames(file).items()}
        ways = list(advice.ways_on(message, renames))
        erased = advice.columns_to_erase(message)
        if isinstance(output, Query) and (erased or advice.asks_for_other_sql(message, renames)):
            ways.append(["query", output.corrected_sql(self.day, files, erased)])
        if isinstance(output, Query) and (factors := advice.units_to_convert(message)):
            output.factors = factors
            ways.insert(0, output.job(self.day, [])[:2])
        if not ways:
            raise Fault(f"no advice{' for one job' * (output is not self.output)}", message)
        if ways[0] in tried or len(tried) == MAX_REFUSALS:
            raise Fault("advice does not help", message)
        return ways[0]

    def read(self, output: Directory, files: list[File], waiting: list[File] | None = None) -> Table:
        """Checks that each reader finds the true rows of some files. A waiting file may be there, but only as a whole."""
        names = {frozenset(map(str.lower, self.feed.as_meant(file).columns)) for file in files + (waiting or [])}
        differ = len(names) > 1 or (self.feed.ending == "jsonl" and any(file.renamed for file in waiting or []))
        by_name = output is self.output and differ and any("--merge-schema" in way for way in self.followed)
        tables: list[Table] = []
        for reader, rows in (output.readers(by_name) or {"the output": list}).items():
            who = f"{reader} on {output.name}"
            try:
                found = rows()
            except (Exception, pl.exceptions.PanicException) as error:
                raise Fault("unreadable", f"{who}: {error}") from None
            table = by_id(who, found)
            there = files + [file for file in waiting or [] if file.ids[0] in table]
            self.check(who, table, self.true_rows(there, computes=self.feed.computes and output is self.output))
            tables.append(table)
        for other in tables[1:]:
            if other != tables[0]:
                raise Fault("readers disagree", f"{tables[0]} and {other}")
        return tables[0]

    def check(self, who: str, table: Table, want: Table) -> None:
        if sorted(table) != sorted(want):
            raise Fault("other rows", f"{who} finds the ids {sorted(table)}, want {sorted(want)}")
        for name in {name for row in want.values() for name in row}:
            to_durations(table, want, name)
        for key, row in want.items():
            for name in sorted({*row, *table[key]}):
                meaning, text = row.get(name, (None, ""))
                # A double has no spelling to keep. The manual says so of a column that the user has made text later.
                if table[key].get(name) == f"{text}.0" and self.was_double(name):
                    table[key][name] = text
                if not self.is_true(got := table[key].get(name), meaning, text):
                    kind = (
                        "value lost"
                        if got is None
                        else "time as text"
                        if isinstance(got, str) and name == "seen"
                        else "other value"
                    )
                    raise Fault(kind, f"{who} finds {got!r} for {text!r} in {name} of row {key}")

    def was_double(self, name: str) -> bool:
        """Reports whether a column that had fractions has been converted to text."""
        columns = (c for day in self.feed.days for file in day for n, c in file.columns.items() if n.lower() == name)
        return name in self.made_text() and any(c.type == pa.float64() for c in columns)

    def true_rows(self, files: list[File], computes: bool) -> Table:
        """Returns the meaning and the text of each value that the jobs keep."""
        rows: Table = {}
        for file in map(self.feed.as_meant, files):
            columns = {name.lower(): list(zip(c.meanings(), c.texts, strict=True)) for name, c in file.columns.items()}
            for i, key in enumerate(file.ids):
                row = {name: cells[i] for name, cells in columns.items() if name in (self.feed.listed or columns)}
                if computes and (took := row["took"][0]) and (allowed := row["allowed"][0]):
                    row |= {
                        "late": (took > allowed, f"{took} > {allowed}"),
                        "total": (took + allowed, f"{took} + {allowed}"),
                    }
                if self.feed.keeps(row.get("status", (None, ""))[0]):
                    rows[key] = row
        return rows

    def is_true(self, got: Any, meaning: Any, text: str) -> bool:
        """Text keeps a number or a date as it was spelled. Whether it should be text is up to the one job."""
        if isinstance(got, str) and isinstance(meaning, Decimal | dt.date) and not isinstance(meaning, dt.datetime):
            return got == text
        if isinstance(got, Decimal) and isinstance(meaning, str):
            return str(got) == meaning
        return bool(got == meaning)

    def compare(self, got: Table, want: Table) -> None:
        for key, row in want.items():
            for name, value in row.items():
                if got[key][name] != value and not (isinstance(got[key][name], str) and self.began_as_text(name)):
                    raise Fault("not as one job", f"{name} of row {key} is {got[key][name]!r}, and {value!r} in one job")

    def began_as_text(self, name: str) -> bool:
        """Reports whether a note has said that a column without values is stored as text.

        The rules permit that: "Where a table or a neighbour has to store some type, say which in a note."
        """
        said = (re.search(rf"(?i)no value.*\b{name}\b.*\bstring\b|\b{name}\b.*no value.*\bstring\b", n) for n in self.notes)
        return not self.output.waits_for_types and any(said)

    def began_as_void(self, name: str) -> bool:
        """Reports whether a note has said that a neighbour, which no job rewrites unasked, stores a column of nulls."""
        return not self.output.waits_for_types and any(re.search(rf"no value.*\b{name}\b.*\bvoid\b", n) for n in self.notes)


def play_seed(work: Path, keep: bool, seed: int) -> tuple[int, str, str, int]:
    """Returns the seed, the kind of its fault and a report if it has one, and the number of refusals."""
    output = output_of(seed)
    feed = Draw(seed, output).feed
    play = Play(feed, output, Path(tempfile.mkdtemp(prefix=f"{seed}-", dir=work)))
    kind = report = ""
    try:
        play.run()
    except Fault as fault:
        kind = f"{output.name}, {fault.kind}"
        lines = [f"FAIL seed {seed}, {output.name}, {feed.ending}, {' '.join(feed.drifts)}: {fault}", *play.script]
        report = "\n     ".join(lines)
    if not (kind and keep):
        shutil.rmtree(play.work)
    return seed, kind, report, len(play.followed)


def by_id(who: str, rows: Rows) -> Table:
    """Returns the values that are not null, with names in lower case and with numbers of one type."""
    table: Table = {}
    for row in rows:
        values = {name.lower(): value for name, value in row.items()}
        if len(values) < len(row):
            raise Fault("one column twice", f"{who} finds the columns {list(row)}")
        key = values.pop("id")
        if key in table:
            raise Fault("other rows", f"{who} finds the id {key} twice")
        for of_directory in "day", "dt":
            values.pop(of_directory, None)
        table[key] = {n: Decimal(repr(v)) if type(v) in (int, float) else v for n, v in values.items() if v is not None}
    return table


def to_durations(table: Table, want: Table, name: str) -> None:
    """Converts the numbers that stand for durations in tables, queries and DuckDB. A column may have any unit, but one."""
    cells = [
        (table[key], meaning)
        for key, row in want.items()
        if isinstance(meaning := row.get(name, (None, ""))[0], dt.timedelta) and isinstance(table[key].get(name), Decimal)
    ]
    if cells:
        row, meaning = cells[0]
        unit = min(DURATION_UNITS, key=lambda unit: abs(row[name] / unit - Decimal(meaning.total_seconds())))
        for row, _ in cells:
            row[name] = dt.timedelta(microseconds=float(row[name] * 10**6 / unit))
