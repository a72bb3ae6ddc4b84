"""CPU per row of Sluice itself as the data grows."""

from __future__ import annotations

from argparse import Namespace
from dataclasses import replace

import harness
from contest import Scenario, clean, prepare, verify
from contestants import run_sluice
from datasets import Made, make
from measure import read_once

# Promised to hold with 500 partition values, and small enough that 10 M rows spill.
SPILL_LIMIT = "512MiB"

# At most so many times the CPU per row of the smallest data in memory.
IN_MEMORY_BAR, SPILLING_BAR = 1.10, 1.30


def scale(scenario: Scenario, codec: str, largest: Made, options: Namespace, report: harness.Report) -> None:
    """Rounds over all sizes, each in memory and with the limit. The largest data repeats the middle one, so its
    dictionaries are no larger; the smallest has the same number of files, each a fifth."""
    middle = scenario.data.origin
    smallest = replace(middle, rows=middle.rows // 5)
    sizes = [make(smallest, options), make(middle, options), largest]
    for made in sizes:
        read_once(made.path)
    inputs, tasks = {}, {}
    for flags in ((), ("--memory-limit", SPILL_LIMIT)):
        for made in sizes:
            name = " ".join([f"{made.rows:,} rows", *flags])
            inputs[name], tasks[name] = made, replace(scenario.task(codec, made, options), flags=flags)
    base = next(iter(tasks))
    try:
        # The outputs differ from each other, so each is only compared with its input.
        result = report.results[codec] = harness.compare(
            tasks, options.pairs, prepare=lambda name: prepare(tasks[name]), run=lambda name: run_sluice(tasks[name]),
            check=lambda name, first: replace(verify("sluice", tasks[name], inputs[name], first), rows={}))
    finally:
        clean(tasks[base])

    def cells(name: str) -> list[object]:
        cpu, rows = result.median(name, "cpu"), inputs[name].rows
        ratio = result.ratio(name, base, "cpu") * inputs[base].rows / rows
        spills = max(run.details["receipt"]["spills"] for run in result.runs[name])
        bar = SPILLING_BAR if spills else IN_MEMORY_BAR
        return [name, result.median(name, "wall"), cpu, cpu / rows * 1e6, ratio,
                f"at most {bar:g}: {harness.verdict(ratio <= bar)}", spills, round(result.median(name, "rss"))]

    titles = [codec, "wall s", "CPU s", "CPU us per row", "against the first", "bar", "spilled", "peak RSS MB"]
    report.say(harness.table(titles, map(cells, result.runs)), *harness.absences(result))
