"""Draws a feed: a steady one, to which a few drifts then happen."""

from __future__ import annotations

import datetime as dt
import random
from collections.abc import Callable
from functools import partial

import pyarrow as pa

from .feeds import Column, Feed, File
from .outputs import Directory, Query

NUMBERS = ["amount", "zip"]
START = dt.datetime(2026, 3, 2, tzinfo=dt.timezone.utc)


class Draw:
    def __init__(self, seed: int, output: type[Directory]) -> None:
        self.random = r = random.Random(seed)
        self.feed = feed = Feed(r.choice(["csv", "csv", "jsonl", "parquet", "parquet"]), [])
        feed.filtered, feed.new = r.random() < 0.4, r.random() < 0.5
        self.has_durations = feed.ending == "parquet" and output.stores_durations
        self.files: list[File] = []
        for _ in range(r.choice([2, 2, 2, 3, 3, 4])):
            feed.days.append([self.steady_file() for _ in range(r.choice([1, 1, 1, 2]))])
        if output is Query and r.random() < 0.5:
            feed.listed = list(self.files[0].columns)
        # The drifts that matter most for the job.
        self.extra: list[Callable[[], None]] = []
        self.choose_job(output)
        feed.computes = output is Query and self.mixed_units in self.extra
        of_values = [self.fractions, self.zeros, self.long_numbers, self.offsets, self.empty]
        of_values += [self.units, self.units] if feed.ending == "parquet" else [self.open_dates]
        # Values come first, because they find their columns by name.
        drifts = [*of_values, self.added, self.dropped, self.renamed, self.letter_case]
        chosen = [drifts[i] for i in r.sample(range(len(drifts)), r.choice([0, 1, 1, 1, 1, 2, 2, 2, 3, 3]))]
        ruled_out = [] if output.is_one_dataset else [self.added, self.dropped, self.renamed]
        for drift in dict.fromkeys([self.mixed_units, *drifts]):
            if drift in chosen + self.extra and drift not in ruled_out:
                feed.drifts.append(drift.__name__)
                drift()
        if feed.computes and set(feed.drifts) <= {"mixed_units", "units"} and not feed.closes_days:
            feed.new = r.random() < 0.5  # without a read list, only the output knows the earlier units

    def choose_job(self, output: type[Directory]) -> None:
        r, feed = self.random, self.feed
        feed.new = output.adds_files and (feed.new or output is Query)
        feed.closes_days = feed.new and r.random() < 0.4
        feed.marked = output.adds_files and not feed.filtered and r.random() < 0.3
        if output is not Query and output.adds_files and r.random() < 0.3:
            feed.listed = list(self.files[0].columns)
        if feed.named() and r.random() < 0.3:
            self.extra.append(self.renamed)
        if self.has_durations and r.random() < 0.5:
            self.extra.append(self.mixed_units)

    def steady_file(self) -> File:
        r, first = self.random, 10 * len(self.files) + 1
        file = File(list(range(first, first + r.randint(2, 3))), {})
        self.files.append(file)
        file.columns["status"] = Column(pa.string(), ["paid", *(r.choice(["paid", "open"]) for _ in file.ids[1:])])
        self.fill(file, "email", pa.string(), lambda: f"{r.choice(['ada', 'bo', 'cy'])}@example.com")
        self.fill(file, "amount", pa.int64(), lambda: str(r.randint(1, 99)))
        self.fill(file, "zip", pa.int64(), lambda: str(r.randint(10000, 99999)))
        self.fill(file, "seen", pa.timestamp("us", "UTC"), lambda: self.instant(0))
        self.fill(file, "sold", pa.date32(), lambda: f"{r.randint(13, 28)}/{r.randint(1, 12):02}/2026")
        if self.has_durations:
            self.fill(file, "took", pa.duration("us"), lambda: str(r.randint(1, 90)))
        return file

    def fill(self, file: File, name: str, kind: pa.DataType, text: Callable[[], str]) -> None:
        """Sets a column. The first row always has a value, and passes the condition."""
        file.columns[name] = Column(
            kind, [text() if i == 0 or self.random.random() < 0.8 else "" for i in range(len(file.ids))]
        )

    def instant(self, offset_hours: int, microseconds: int = 0) -> str:
        moment = START + dt.timedelta(seconds=self.random.randrange(86400), microseconds=microseconds)
        return moment.astimezone(dt.timezone(dt.timedelta(hours=offset_hours))).isoformat().replace("+00:00", "Z")

    def seconds(self, microseconds: int) -> str:
        return f"{self.random.randint(1, 90)}.{microseconds:06}"

    def some_files(self) -> list[File]:
        """Returns some files but not all, so that a drift may also end, or be there from the start."""
        return self.random.sample(self.files, self.random.randint(1, len(self.files) - 1))

    def later_files(self) -> list[File]:
        """Returns all files from some day on, after the first."""
        return [file for day in self.feed.days[self.random.randrange(1, len(self.feed.days)) :] for file in day]

    def change_numbers(self, kind: pa.DataType, text: Callable[[], str]) -> None:
        name = self.random.choice(NUMBERS)
        for file in self.some_files():
            self.fill(file, name, kind, text)

    def fractions(self) -> None:
        self.change_numbers(pa.float64(), lambda: f"{self.random.randint(1, 99)}.{self.random.choice([5, 25, 75])}")

    def zeros(self) -> None:
        self.change_numbers(pa.string(), lambda: f"0{self.random.randint(1000, 9999)}")

    def long_numbers(self) -> None:
        """A double holds none of these numbers, and a bigint only the shorter ones."""
        kind, low = self.random.choice([(pa.int64(), 10**18), (pa.decimal128(38, 0), 10**21)])
        self.change_numbers(kind, lambda: str(self.random.randrange(low + 1, 9 * low, 2)))

    def empty(self) -> None:
        self.change_numbers(pa.null(), lambda: "")

    def offsets(self) -> None:
        for file in self.some_files():
            zone = self.random.choice(["Europe/Berlin", "+02:00"])
            self.fill(file, "seen", pa.timestamp("us", zone), lambda: self.instant(self.random.choice([2, -5])))

    def units(self) -> None:
        """No value has nanoseconds, since a table could not store them."""
        r = self.random
        of_durations = self.has_durations and self.mixed_units not in self.extra and r.random() < 0.5
        for file in self.files:
            unit = r.choice(["ms", "us", "ns"])
            fraction = r.choice([0, 250_000] if unit == "ms" else [0, 250_000, 123_456])
            if of_durations and file is not self.files[0] and self.files[0].columns["took"].type == pa.duration("ms"):
                # No option makes the unit of stored durations finer.
                fraction -= fraction % 1000
            if of_durations:
                self.fill(file, "took", pa.duration(unit), partial(self.seconds, fraction))
            else:
                self.fill(file, "seen", pa.timestamp(unit, "UTC"), partial(self.instant, 0, fraction))

    def mixed_units(self) -> None:
        """Each file has two durations, whose units differ from each other and from day to day."""
        for file in self.files:
            for name in "took", "allowed":
                self.fill(file, name, pa.duration(self.random.choice(["s", "ms", "us", "ns"])), partial(self.seconds, 0))
        if self.feed.listed:
            self.feed.listed.append("allowed")

    def open_dates(self) -> None:
        """Only the earlier days show that the day comes first."""
        for file in self.later_files():
            self.fill(file, "sold", pa.date32(), lambda: f"0{self.random.randint(1, 4)}/0{self.random.randint(5, 9)}/2026")

    def added(self) -> None:
        for file in self.later_files():
            self.fill(file, "coupon", pa.string(), lambda: self.random.choice(["spring", "friend"]))

    def dropped(self) -> None:
        name = self.random.choice(["status"] * (not self.feed.marked) + ["email", "amount", "seen"])
        for file in self.later_files() if name in self.feed.named() else self.some_files():
            del file.columns[name]

    def renamed(self) -> None:
        old = self.random.choice(["status", "status", "email"])
        files = self.later_files()
        if all(old in file.columns for file in self.files):
            for file in files:
                self.rename(file, old, f"order_{old}")
                file.renamed[f"order_{old}"] = old

    def letter_case(self) -> None:
        name = self.random.choice(["status", "email", "amount"])
        for file in self.some_files():
            # The user has taken the names in the options from the first file.
            if file is not self.files[0] or name not in self.feed.named():
                self.rename(file, name, self.random.choice([name.title(), name.upper()]))

    def rename(self, file: File, old: str, new: str) -> None:
        file.columns = {new if name == old else name: c for name, c in file.columns.items()}
