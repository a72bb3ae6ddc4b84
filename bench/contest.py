"""Runs the contestants of a scenario, and checks what they write."""

from __future__ import annotations

import shutil
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import harness
from bars import Bar, Limit, judge
from contestants import CONTESTANTS, Job, Task, version
from datasets import DataSet, Made, check
from harness import Output, Report
from measure import BenchError, inventory

# Two contestants that are compared: (base, other).
Pair = tuple[str, str]


@dataclass(frozen=True)
class Scenario:
    name: str
    about: str
    data: DataSet
    job: Job
    pairs: tuple[Pair, ...] = ()
    codecs: tuple[str, ...] = ("snappy",)
    bars: dict[str, tuple[Bar | Limit, ...]] = field(default_factory=dict)  # by codec
    run: Callable[[Scenario, str, Made, Namespace, Report], None] | None = None  # with one codec; None is `compare`

    def task(self, codec: str, made: Made, options: Namespace, out: str = "out") -> Task:
        return Task(self.job, made.path, Path(options.work, out), Path(options.work, "scratch"), codec, options)


def compare(scenario: Scenario, codec: str, made: Made, options: Namespace, report: Report) -> None:
    task = scenario.task(codec, made, options)
    names = dict.fromkeys(name for pair in scenario.pairs for name in pair)
    peers = [name for name in names if CONTESTANTS[name].package]
    try:
        result = harness.compare(
            names, options.pairs, prepare=lambda _: prepare(task), run=lambda name: CONTESTANTS[name].run(task),
            check=lambda name, first: verify(name, task, made, first), peers=peers,
            expected=None if scenario.job.sql else {"rows": made.rows})
    finally:
        clean(task)
    report.add(f"{scenario.about}: {made.rows:,} rows, {codec}", result, scenario.pairs)
    report.say(harness.table(["", "version", "plan", "durability"], (
        [name, version(name, options), CONTESTANTS[name].plan, CONTESTANTS[name].durability] for name in result.runs), 4))
    for name, runs in result.runs.items():
        if order := runs[0].details.get("order"):
            report.say(f"{name}: {order['unsorted']} of {order['files']} files are unsorted, {order['overlapping']} overlap")
    if codec in scenario.bars:
        report.say(judge(scenario.bars[codec], result, [pair for pair in scenario.pairs if pair[1] in peers]))


def prepare(task: Task) -> None:
    clean(task)
    task.scratch.mkdir(parents=True)


def clean(task: Task) -> None:
    for directory in (task.out, task.scratch):
        shutil.rmtree(directory, ignore_errors=True)
    task.receipt.unlink(missing_ok=True)


def verify(name: str, task: Task, made: Made, thorough: bool) -> Output:
    """Compares the number of rows with the input's, and if thorough, also their content and order. The answer to a query
    can only be compared with other answers."""
    output = Output({}, *inventory(task.out), {"receipt": task.read_receipt()})
    if task.job.sql:
        output.rows = check("content", task.out, task.out)
        return output
    output.rows = check("rows", task.out)
    if output.rows["rows"] != made.rows:
        raise BenchError(f"{name} wrote {output.rows['rows']} rows of {made.rows}")
    if not thorough:
        return output
    found = check("content", task.out, made.like, *([task.job.partition_by] if task.job.partition_by else []))
    if found["hash"] != made.hash:
        raise BenchError(f"{name} wrote {made.rows} rows, but not those of {made.path}")
    if task.job.sort_within:
        order = output.details["order"] = check("order", task.out, task.job.sort_within)
        # A peer's plan need not keep the order it asks for; that is said in the report.
        if not CONTESTANTS[name].package and (order["unsorted"] or order["overlapping"]):
            raise BenchError(f"{name} wrote files that are not sorted by {task.job.sort_within}: {order}")
    return output
