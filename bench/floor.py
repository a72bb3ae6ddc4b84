"""Compares a job with its floor: the work that every plan needs to write the same pages with the same codec."""

from __future__ import annotations

import json
import subprocess
from argparse import Namespace
from pathlib import Path

import harness
from contest import Scenario, clean, prepare, verify
from contestants import CONTESTANTS
from datasets import Made
from harness import Output, Report
from measure import Usage

HERE = Path(__file__).resolve().parent
STEPS = ("decompress", "copy", "compress", "write")
PEERS = ("duckdb", "polars")


def compare(scenario: Scenario, codec: str, made: Made, options: Namespace, report: Report) -> None:
    task, pages = (scenario.task(codec, made, options, out) for out in ("out", "floor-pages"))
    program = Path(options.work) / "floor"
    subprocess.run(["go", "build", "-o", str(program), "./floor"], cwd=HERE, check=True, timeout=options.timeout)
    times: dict[str, float] = {}

    def run(name: str) -> Usage:
        if name != "floor":
            return CONTESTANTS[name].run(task)
        command: list[str | Path] = [program, "-input", task.source, "-output", pages.out, "-scratch", task.scratch]
        times.update(json.loads(subprocess.check_output(command, timeout=options.timeout)))
        return Usage(times["wall"], times["cpu"], 0)

    def check(name: str, first: bool) -> Output:
        return Output({}, details=dict(times)) if name == "floor" else verify(name, task, made, first)

    try:
        # The floor writes the same pages as Sluice.
        prepare(pages)
        CONTESTANTS["sluice"].run(pages)
        result = report.results[codec] = harness.compare(
            ["floor", "sluice", *(options.peers or PEERS)], options.pairs, prepare=lambda _: prepare(task), run=run,
            check=check)
    finally:
        clean(task)
        clean(pages)
        program.unlink(missing_ok=True)
    steps = ", ".join(f"{step} {result.median('floor', step):.2f} s" for step in STEPS)
    rows = ([name, result.median(name, "wall"), result.median(name, "cpu"), result.ratio(name, "floor", "wall"),
             result.ratio(name, "floor", "cpu")] for name in result.runs)
    report.say(f"With {codec}, the floor's threads took: {steps}.",
               harness.table(["", "wall s", "CPU s", "wall time / floor", "CPU time / floor"], rows))
