"""How fast readers scan what Sluice wrote, compared with what DuckDB wrote from the same rows."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from argparse import Namespace
from typing import Any

import harness
import readers
from contest import Scenario, clean, prepare, verify
from contestants import CONTESTANTS, Task
from datasets import Made, check
from measure import BenchError, Usage, read_once

QUERIES = {"count": "count of the rows", "sum": "sum over every column", "range": "count and sum of 1 % of the time",
           "point": "count and sum of one device"}
# The writers whose output is read; the second is what readers are used to.
WRITERS = ("sluice", "duckdb")
# DuckDB's files over Sluice's, in time: nobody shall wait longer for ours, but for noise, which is five per
# cent or, in short queries, 10 ms.
BAR, NOISE_SECONDS = 0.95, 0.010


def compare(scenario: Scenario, codec: str, made: Made, options: Namespace, report: harness.Report) -> None:
    tasks = {writer: scenario.task(codec, made, options, f"scan-{writer}") for writer in WRITERS}
    rows = []
    try:
        for writer, task in tasks.items():
            prepare(task)
            CONTESTANTS[writer].run(task)
            written = verify(writer, task, made, thorough=True)
            report.say(f"With {codec}, {writer} wrote {written.files} files, {written.size:,.0f} MB.")
            read_once(task.out)
        filters = [str(value) for value in check("describe", made.path).values()]
        for reader in readers.READERS:
            for query, about in QUERIES.items():
                result = report.results[f"{codec}, {reader}, {query}"] = read(reader, query, tasks, filters, options)
                ours, theirs = (result.median(writer, "wall") for writer in WRITERS)
                held = result.ratio("duckdb", "sluice", "wall") >= BAR or ours - theirs < NOISE_SECONDS
                rows.append([reader, about, f"{ours:.3f}", f"{theirs:.3f}", result.spread("duckdb", "sluice", "wall"),
                             result.ratio("duckdb", "sluice", "cpu"), harness.verdict(held)])
    finally:
        for task in tasks.values():
            clean(task)
    titles = ["reader", "query", "s on Sluice's", "s on DuckDB's", "wall ratio", "CPU ratio", "bar"]
    report.say(f"Above 1, Sluice's files are read faster. The bar is {BAR:g} or {NOISE_SECONDS * 1000:g} ms.",
               harness.table(titles, rows, 2))


def read(reader: str, query: str, tasks: dict[str, Task], filters: list[str], options: Namespace) -> harness.Result:
    answers = []

    def run(writer: str) -> Usage:
        command = [sys.executable, readers.__file__, reader, query, str(tasks[writer].out), *filters]
        printed = json.loads(subprocess.check_output(command, env={**os.environ, "SCAN_THREADS": str(options.threads)},
                                                     timeout=options.timeout))
        answers.append(printed["answer"])
        return Usage(printed["wall"], printed["cpu"], 0)

    def agree(_writer: str, _first: bool) -> harness.Output:
        if not same(answers[0], answers[-1]):
            raise BenchError(f"{reader} answers {query} differently on Sluice's and DuckDB's files: {answers}")
        return harness.Output({})

    return harness.compare(WRITERS, options.pairs, run=run, check=agree)


def same(a: Any, b: Any) -> bool:
    """Sums of floating point numbers depend on the order of rows, so they may differ a little."""
    return len(a) == len(b) and all(abs(x - y) <= 1e-9 * max(abs(x), abs(y)) for x, y in zip(a, b, strict=False))
