"""Random commands, each with its meaning."""

import dataclasses
import itertools
import math
import random
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from . import data, model
from .data import Row
from .model import Change
from .outputs import Output, State

NEWEST = [[], ["v"], ["v"], ["ts"], ["v", "ts"], ["x"], ["code"]]
LAYOUTS = [
    [],
    [],
    ["--row-group-rows", "5"],
    ["--max-rows-per-file", "25"],
    ["--sort-within", "id"],
    ["--sort-within", "code,ts desc", "--row-group-rows", "9"],
    ["--bloom-filter", "id,code"],
]


@dataclasses.dataclass
class Job:
    name: str
    arguments: list[str]
    # Gets the stored rows, and the serial numbers after the job, which decide only where the manual permits any row.
    decide: Callable[[list[Row], Collection[int]], Change]
    # The job stores a key or a read list, so a repetition adds nothing.
    runs_once: bool = False
    # After a kill, the same command gives the new state.
    is_repeatable: bool = True
    # The job may replace files that lose no rows.
    rewrites: bool = False
    stdin: Path | None = None

    def repeated(self, *options: str) -> "Job":
        """Returns the same command for an output in which it has committed."""
        if not self.runs_once:
            return self
        return Job("repetition", [*self.arguments, *options], lambda *_: Change(), stdin=self.stdin)


@dataclasses.dataclass
class Feed:
    """The deletes among the rows of an upsert."""

    # Their serial numbers.
    deletes: Collection[int]
    # The columns that a file of deletes must have.
    needed: Sequence[str]
    # Only the first rows of an output may lack the column that marks deletes.
    is_first: bool


class Jobs:
    """Makes the jobs of a history, and writes their input."""

    def __init__(self, output: Output, source: data.Source, work: Path, rng: random.Random) -> None:
        self.output, self.source, self.work, self.rng = output, source, work, rng
        self.key = source.key
        self.numbers = itertools.count(100)
        self.zone_format = rng.choice(data.FORMATS)

    def newest(self) -> list[str]:
        return [name for name in self.rng.choice(NEWEST) if name not in self.key]

    def unique_by(self, newest: list[str]) -> list[str]:
        return ["--unique-by", ",".join(self.key), *(["--newest-by", ",".join(newest)] if newest else [])]

    def feed(self, state: State, rows: list[Row], newest: list[str], deletes: Collection[int] | None = None) -> Feed:
        """Chooses the deletes unless they are given. The first rows of an output have to show all columns."""
        if deletes is None:
            share = self.rng.choice([0.1, 0.5, 1])
            # A delete is refused without a version, and with null in its key unless it finds a row.
            needed, stored = [*self.key, *newest], self.output.as_stored(rows)
            complete = [row for row in stored if all(getattr(row, name) is not None for name in needed)]
            deletes = {row.serial for row in complete if self.rng.random() < share}
        return Feed(deletes, [*self.key, *newest] if state.rows else Row._fields, not state.rows)

    def write_part(self, rows: list[Row], file: Path, feed: Feed | None) -> None:
        if feed is None:
            return data.write(self.rng, rows, file)
        are_deletes, columns = [row.serial in feed.deletes for row in rows], [*Row._fields, "op"]
        if all(are_deletes):
            columns = self.rng.choice([columns, [*feed.needed, "op"]])
        elif not any(are_deletes):  # as a first load
            columns = self.rng.choice([columns, list(Row._fields) if feed.is_first else columns])
        return data.write(self.rng, rows, file, columns, feed.deletes)

    def write_input(self, rows: list[Row], is_new: bool, feed: Feed | None) -> tuple[list[str], Path | None, list[Row]]:
        """Returns the arguments for some rows, the standard input, and the rows in the order in which they count."""
        rng, number = self.rng, next(self.numbers)
        directory = self.work / ("zone" if is_new else f"batch-{number}")
        ending = self.zone_format if is_new else rng.choice(data.FORMATS)
        rows = self.source.arrange(rows)
        parts = data.divide(rng, rows, 3)
        files = {directory / f"{number}-{i}.{ending}": part for i, part in enumerate(parts)}
        for file, part in files.items():
            self.write_part(part, file, feed)
        if is_new:
            return [str(directory), "--new", "--settle", "0"], None, rows
        if len(files) == 1 and ending != "parquet" and rng.random() < 0.4:
            return ["-", "--input-format", ending], next(iter(files)), rows
        if rng.random() < 0.5:
            return [str(directory)], None, rows
        named = rng.sample(list(files), len(files))
        return list(map(str, named)), None, [row for file in named for row in files[file]]

    def add(
        self,
        state: State,
        rows: list[Row],
        mode: str,
        newest: list[str] | None,
        once: str | None = None,
        feed: Feed | None = None,
    ) -> Job:
        """Returns a job with an input. `newest` is None without --unique-by, and `once` can be "--new" or "--key"."""
        inputs, stdin, rows = self.write_input(rows, once == "--new", feed)
        arguments = ["repartition", *inputs, *self.output.as_output, *self.output.layout(state)]
        if (mode, once) != ("append", "--new"):
            arguments += ["--mode", mode]
        if once == "--key":
            arguments += ["--key", f"batch-{next(self.numbers)}"]
        if newest is not None:
            arguments += self.unique_by(newest)
        if feed is not None:
            arguments += ["--delete-where", "op = 'D'", "--select", "* exclude (op)"]
        if not state.rows or mode == "overwrite":  # otherwise text gets the types of the output
            arguments += [f"--type={name}={kind}" for name, kind in data.TYPES.items()]
        if len(rows) < 100:
            arguments += self.rng.choice(LAYOUTS)
        new = self.output.as_stored(rows)

        def decide(stored: list[Row], kept: Collection[int]) -> Change:
            others = [] if mode == "overwrite" else stored
            change = Change(added=new)
            if newest is not None:
                deletes = feed.deletes if feed else ()
                change = model.add_unique(others, new, self.key, newest, mode == "upsert", kept, deletes)
            if mode == "overwrite":
                change.lost = {row.serial for row in stored}
            return change

        is_unique = newest is not None and mode != "upsert"
        name = " ".join(filter(None, [mode, is_unique and "--unique-by", feed and "--delete-where", once]))
        is_repeatable = mode != "error" and (mode != "append" or once is not None or newest is not None)
        return Job(name, arguments, decide, once is not None, is_repeatable, mode == "overwrite", stdin)

    def comparison(self, stored: list[Row]) -> str:
        """Returns a condition that Sluice and DuckDB both accept, mostly with values of stored rows."""
        rng = self.rng
        name = rng.choice(["id", "id", "code", "x", "v", "ts", "ts", "p"])
        found = [getattr(row, name) for row in rng.choices(stored, k=2)] if stored else []
        values = [value for value in [*found, *rng.sample(data.VALUES[name], 6)] if value is not None]
        if name == "x":
            values = [value for value in values if math.isfinite(value)] + [0.0, 1.5]
        if name == "ts":
            values = [data.time_text(value) for value in values]
        a, b = ("'" + v.replace("'", "''") + "'" if isinstance(v, str) else repr(v) for v in values[:2])
        tests = [f"= {a}", f"= {a}", f"<> {a}", f"in ({a}, {b})", f"not in ({a}, {b})", "is null"]
        if name != "p":  # Sluice refuses to order partition values that look like numbers
            tests += [f"< {a}", f"<= {a}", f"> {a}", f">= {a}", f"between {a} and {b}"]
        if name == "code":
            tests += ["like '0%'", f"like '{data.LONG}%'"]
        return f"{name} {rng.choice(tests)}"

    def delete_where(self, state: State) -> Job:
        a, b = self.comparison(state.rows), self.comparison(state.rows)
        where = self.rng.choice([a, a, a, f"{a} and {b}", f"{a} and {b}", f"{a} or {b}", f"not ({a} or {b})"])
        arguments = ["delete", *self.output.in_place, "--where", where]
        return Job("delete --where", arguments, lambda stored, _: model.delete_where(stored, where))

    def delete_matching(self, state: State) -> Job:
        rng = self.rng
        key = rng.choice([self.key, self.key, rng.choice(data.KEYS), ["p"]])
        rows = rng.sample(state.rows, min(len(state.rows), rng.choice([0, 1, 3, 20]))) + self.source.batch()[:2]
        listed = [row for row in rows if data.has_key(row, key)] or [Row(0, 1, "7", 0.0, 1, data.START, "a")]
        file = self.work / f"keys-{next(self.numbers)}.{rng.choice(data.FORMATS)}"
        listed = self.output.as_stored(listed)  # only an output that has had nullif takes an empty key for null
        data.write(rng, listed, file, rng.sample(key, len(key)))
        arguments = ["delete", *self.output.in_place, "--matching", str(file)]
        return Job("delete --matching", arguments, lambda stored, _: model.delete_matching(stored, listed, key))

    def deduplicate(self, newest: list[str], whole: bool = False) -> Job:
        arguments, where = ["compact", *self.output.in_place, *self.unique_by(newest)], "true"
        if self.output.partition_by == "p" and not whole and self.rng.random() < 0.3:
            where = self.rng.choice(["p = 'a'", "p <> 'a'", "p is null or p = 'b'"])
            arguments += ["--where", where]
        return Job(
            "compact --unique-by",
            arguments,
            lambda stored, kept: model.deduplicate(stored, self.key, newest, where, kept),
        )

    def compact(self) -> Job:
        return Job("compact", ["compact", *self.output.in_place], lambda *_: Change(), rewrites=True)
