"""Runs two contestants on one job, pair by pair, and checks what they write."""

from __future__ import annotations

import os
import shutil
import statistics
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from commits import is_commit
from contestants import CONTESTANTS, Job, Task, Unsupported
from datasets import DataSet, Made, check
from measure import BenchError, ProcessFailed, inventory

# Two that take turns: (base, other). Mostly their names.
Pair = tuple[Any, Any]


class PeerFailed(BenchError):
    """A peer ended with an error, or ran out of memory or time. This is a result, too."""


# Stands for the fastest peer: the one with the lowest median ratio of the wall time within its pairs.
FASTEST = "fastest"

METRICS = {"wall": "wall time", "cpu": "CPU time", "rss": "peak RSS", "size": "bytes out"}


@dataclass
class Run:
    """One measured run."""

    name: str
    pair: Pair
    wall: float  # seconds
    cpu: float  # seconds, user and system, all threads
    rss: float  # peak resident memory, MB (10^6 bytes)
    files: int  # data files written
    size: float  # MB (10^6 bytes) written
    receipt: dict[str, Any] = field(default_factory=dict)  # Sluice's
    order: dict[str, int] = field(default_factory=dict)  # what check.py found, where files have to be sorted


@dataclass
class Outcome:
    """All runs of one scenario with one codec."""

    codec: str
    runs: list[Run] = field(default_factory=list)
    missing: dict[Pair, str] = field(default_factory=dict)  # pair: why there is nothing to compare

    def ratios(self, pair: Pair, metric: str) -> list[float]:
        """Other over base for each pair, smallest first; above 1 the base needs less."""
        base, other = ([getattr(run, metric) for run in self.runs if run.pair == pair and run.name == name]
                       for name in pair)
        return sorted(b / a for a, b in zip(base, other, strict=True))

    def median(self, pair: Pair, metric: str) -> float:
        return statistics.median(self.ratios(pair, metric))

    def typical(self, name: str, metric: str) -> float:
        """The median over all runs of one contestant."""
        return statistics.median(getattr(run, metric) for run in self.runs if run.name == name)

    def compared(self) -> list[Pair]:
        """The pairs of which there are runs, in the order they were run."""
        return [pair for pair in dict.fromkeys(run.pair for run in self.runs) if pair not in self.missing]


@dataclass(frozen=True)
class Bar:
    """An expected result: a lower or upper limit for the median over the pairs of (other / base)."""

    metric: str
    other: str
    at_least: float = 0.0
    at_most: float = float("inf")
    base: str = "sluice"

    def pair(self, outcome: Outcome) -> Pair | None:
        """The pair that is checked, or None if it is missing."""
        pairs = [pair for pair in outcome.compared() if pair[0] == self.base and not is_commit(pair[1])]
        if self.other == FASTEST:
            return min(pairs, key=lambda pair: outcome.median(pair, "wall"), default=None)
        return (self.base, self.other) if (self.base, self.other) in pairs else None

    def measured(self, outcome: Outcome, pair: Pair) -> float:
        return outcome.median(pair, self.metric)

    def holds(self, ratio: float) -> bool:
        return self.at_least <= ratio <= self.at_most

    def __str__(self) -> str:
        other = "the fastest peer" if self.other == FASTEST else self.other
        limit = f"at least {self.at_least:g}" if self.at_least else f"at most {self.at_most:g}"
        return f"{METRICS[self.metric]}, {other} / {self.base}: {limit}"


@dataclass(frozen=True)
class Limit:
    """An expected result: the most that the median over all runs of one contestant may be."""

    metric: str
    base: str
    at_most: float
    other = ""  # not compared with any

    def pair(self, outcome: Outcome) -> Pair | None:
        """Any pair of the contestant, or None if it did not run."""
        return next((pair for pair in outcome.compared() if pair[0] == self.base), None)

    def measured(self, outcome: Outcome, _pair: Pair) -> float:
        return outcome.typical(self.base, self.metric)

    def holds(self, value: float) -> bool:
        return value <= self.at_most

    def __str__(self) -> str:
        return f"{METRICS[self.metric]} of {self.base}: at most {self.at_most:g}"


@dataclass(frozen=True)
class Scenario:
    """`run(scenario, codec, made, options)` measures it with one codec; `markdown(scenario, outcome, options)` makes
    the lines of a report of what that returns."""

    name: str
    about: str
    data: DataSet
    job: Job
    pairs: tuple[Pair, ...] = ()
    codecs: tuple[str, ...] = ("snappy",)
    bars: dict[str, tuple[Bar | Limit, ...]] = field(default_factory=dict)  # by codec
    run: Callable[..., Any] | None = None  # None: compare
    markdown: Callable[..., list[str]] | None = None  # None: report.pairs


def compare(scenario: Scenario, codec: str, made: Made, options: Namespace) -> Outcome:
    """Every pair of the scenario, `options.pairs` times."""
    outcome = Outcome(codec)
    for pair in scenario.pairs:
        try:
            for number in range(1, options.pairs + 1):
                outcome.runs += [run_one(name, pair, scenario.job, made, codec, options, number) for name in pair]
        except Unsupported as error:
            outcome.missing[pair] = f"not supported by this build: {error}"
        except PeerFailed as error:
            outcome.missing[pair] = f"failed: {error}"
        if pair in outcome.missing:
            outcome.runs = [run for run in outcome.runs if run.pair != pair]
            print(f"  {' and '.join(pair)}: {outcome.missing[pair]}", flush=True)
    return outcome


def run_one(name: str, pair: Pair, job: Job, made: Made, codec: str, options: Namespace, number: int) -> Run:
    """One contestant once; its output is checked, then removed."""
    work = Path(options.work)
    task = Task(job, made.path, work / "out", work / "scratch", codec, options)
    prepare(task)
    try:
        usage = CONTESTANTS[name].run(task)
    except ProcessFailed as error:
        if CONTESTANTS[name].package:
            raise PeerFailed(f"{name}: {error.last_line()}") from error
        raise
    order = verify(name, task, made, thorough=number == 1)
    files, size = inventory(task.out)
    run = Run(name, pair, round(usage.wall, 3), round(usage.cpu, 3), round(usage.rss, 1), files, round(size, 1),
              task.read_receipt(), order)
    clean(task)
    other = pair[1] if name == pair[0] else pair[0]
    print(f"  with {other} {number}: {name:14} {run.wall:7.2f} s wall {run.cpu:7.2f} s CPU "
          f"{run.rss:7.0f} MB {run.files:5} files", flush=True)
    return run


def prepare(task: Task) -> None:
    clean(task)
    task.scratch.mkdir(parents=True)
    # What the run before left to the kernel to write is not this run's work.
    os.sync()


def clean(task: Task) -> None:
    for directory in (task.out, task.scratch):
        shutil.rmtree(directory, ignore_errors=True)
    task.receipt.unlink(missing_ok=True)


def wrong(name: str, message: str) -> BenchError:
    """Wrong output of a peer is a result, and that of Sluice ends the scenario."""
    return PeerFailed(message) if CONTESTANTS[name].package else BenchError(message)


# The answers to queries: rows and hash, by query and table.
ANSWERS: dict[tuple[str, Path], tuple[int, str]] = {}


def verify(name: str, task: Task, made: Made, thorough: bool) -> dict[str, int]:
    """Counts the rows, always. If thorough, also compares their content with the input's and looks at their order,
    which it returns. The answer to a query is compared with the first one to the same query."""
    if task.job.sql:
        found = check("content", task.out, task.out)
        answer = (found["rows"], found["hash"])
        if ANSWERS.setdefault((task.job.sql, task.source), answer) != answer:
            raise BenchError(f"{name} has another answer to {task.job.sql}: {answer}")
        return {}
    rows = check("rows", task.out)["rows"]
    if rows != made.rows:
        raise wrong(name, f"{name} wrote {rows} rows of {made.rows}")
    if not thorough:
        return {}
    found = check("content", task.out, made.like, *([task.job.partition_by] if task.job.partition_by else []))
    if found["hash"] != made.hash:
        raise wrong(name, f"{name} wrote {rows} rows, but not those of {made.path}")
    if not task.job.sort_within:
        return {}
    order = check("order", task.out, task.job.sort_within)
    # A peer's plan need not keep the order it asks for; that is said in the report.
    if not CONTESTANTS[name].package and (order["unsorted"] or order["overlapping"]):
        raise BenchError(f"{name} wrote files that are not sorted by {task.job.sort_within}: {order}")
    return order
