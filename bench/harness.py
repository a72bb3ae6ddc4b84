"""Runs programs in turns on one job, checks their rows, and writes the tables. Every comparison in pairs uses it.

In a round, each program runs once. A pair is two runs of the same round: what changes on the machine meanwhile (clock,
neighbours, disk) affects both, so each ratio is computed within a pair.
"""

from __future__ import annotations

import hashlib
import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import asdict, dataclass, field
from importlib import metadata
from pathlib import Path
from typing import Any

from measure import BenchError, ProcessFailed, Unsupported, Usage, disk_rate, machine

METRICS = {"wall": "wall time", "cpu": "CPU time", "rss": "peak RSS", "size": "bytes out"}
# A rival that takes this many times as long as another runs only once. The speed of a machine drifts less.
FAR_SLOWER = 1.5
LIBRARIES = ("duckdb", "polars", "chdb", "deltalake", "pyspark")


@dataclass
class Output:
    """What a run has written."""

    rows: Mapping[str, object]  # facts on which all runs must agree, such as a count and a hash; a run may skip some
    files: int = 0
    size: float = 0  # MB (10^6 bytes)
    details: dict[str, Any] = field(default_factory=dict)


@dataclass
class Run(Usage):
    files: int
    size: float
    details: dict[str, Any]

    def figure(self, metric: str) -> float:
        return self.details[metric] if metric in self.details else getattr(self, metric)


@dataclass
class Result:
    """The runs of each program, round by round."""

    runs: dict[str, list[Run]] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)  # with the reason

    def median(self, name: str, metric: str) -> float:
        return statistics.median(run.figure(metric) for run in self.runs[name])

    def ratios(self, name: str, base: str, metric: str) -> list[float]:
        """name / base for each pair, smallest first. Above 1, the base needs less."""
        pairs = zip(self.runs[name], self.runs[base], strict=False)
        return sorted(theirs.figure(metric) / ours.figure(metric) for theirs, ours in pairs)

    def ratio(self, name: str, base: str, metric: str) -> float:
        return statistics.median(self.ratios(name, base, metric))

    def spread(self, name: str, base: str, metric: str) -> str:
        ratios = self.ratios(name, base, metric)
        return f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} - {ratios[-1]:.2f})"

    def fastest(self, names: Iterable[str], base: str) -> str | None:
        """The one with the lowest ratio of wall times, among those that ran in every round."""
        whole = [name for name in names if len(self.runs.get(name, ())) == len(self.runs[base])]
        return min(whole, key=lambda name: self.ratio(name, base, "wall"), default=None)


def compare(names: Iterable[str], rounds: int, *, run: Callable[[str], Usage], check: Callable[[str, bool], Output],
            prepare: Callable[[str], object] = lambda _: None, expected: Mapping[str, object] | None = None,
            peers: Collection[str] = (), rivals: bool = False) -> Result:
    """Calls prepare, run and check with each name in each round. check also learns whether it is the first round.

    A fact about the rows must equal the expected one, or else the one that was found first. One of the `peers` that
    fails or has other rows is left out, since that is a result, too. For any other program, BenchError is raised. With
    `rivals`, only the fastest peer matters, so far slower ones stop after the first round.
    """
    result, known, playing = Result(), dict(expected or {}), list(names)
    for number in range(rounds):
        # The order alternates, because a short run feels what ran before it.
        for name in playing[::-1 if number % 2 else 1]:
            try:
                prepare(name)
                os.sync()  # what earlier runs have left for the kernel to write is not this run's work
                used = run(name)
                found = check(name, number == 0)
                if any(known.get(fact, value) != value for fact, value in found.rows.items()):
                    raise BenchError(f"{name} has written {found.rows} instead of {known}")
            except BenchError as error:
                if name not in peers and not isinstance(error, Unsupported):
                    raise
                print(f"  {name} is left out: {error}", file=sys.stderr)
                result.left_out[name] = error.reason() if isinstance(error, ProcessFailed) else str(error)
                result.runs.pop(name, None)
                playing.remove(name)
                continue
            known.update(found.rows)
            measured = Run(used.wall, used.cpu, used.rss, found.files, found.size, found.details)
            result.runs.setdefault(name, []).append(measured)
            print(f"  {number + 1}: {name:18} {used.wall:7.2f} s wall {used.cpu:7.2f} s CPU", file=sys.stderr)
        times = {name: result.runs[name][0].wall for name in peers if name in result.runs}
        if peers and not times and not expected:
            raise BenchError(f"no peer confirms the rows: {'; '.join(result.left_out.values())}")
        if rivals and times:
            playing = [name for name in playing if times.get(name, 0) <= FAR_SLOWER * min(times.values())]
    return result


def row(*cells: object) -> str:
    return "| " + " | ".join(f"{cell:.2f}" if isinstance(cell, float) else str(cell) for cell in cells) + " |"


def table(titles: Iterable[str], rows: Iterable[Iterable[object]], texts: int = 1) -> str:
    """A table in Markdown. The columns after the first `texts` are aligned to the right."""
    titles = list(titles)
    rule = "|" + "---|" * texts + "---:|" * (len(titles) - texts)
    return "\n".join([row(*titles), rule, *(row(*cells) for cells in rows)])


def verdict(held: bool) -> str:
    return "held" if held else "**missed**"


def tables(result: Result, pairs: Iterable[tuple[str, str]] | None = None) -> str:
    """The medians of each program, and the ratios of the pairs (base, other). By default, the first is the base of all."""
    names = list(result.runs)
    parts = [table(["", "wall s", "CPU s", "peak RSS MB", "files", "MB out"], (
        [name, result.median(name, "wall"), result.median(name, "cpu"),
         *(round(result.median(name, metric)) for metric in ("rss", "files", "size"))] for name in names))]
    ratios = [[f"{other} / {base}", *(result.spread(other, base, metric) for metric in METRICS)]
              for base, other in pairs or ((names[0], name) for name in names[1:]) if base in names and other in names]
    if ratios:
        parts.append(table(["median of the pairs (range)", *METRICS.values()], ratios))
    return "\n\n".join([*parts, *absences(result)])


def absences(result: Result) -> list[str]:
    return [f"{name} is left out: {reason}" for name, reason in result.left_out.items()]


class Report:
    """Prints text, and saves it with the results as NAME.md and NAME.json in WORK/results."""

    def __init__(self, name: str, work: str | Path, sluice: str) -> None:
        self.stem = Path(work, "results", name).absolute()
        self.parts: list[str] = []
        self.results: dict[str, Result] = {}
        digest = hashlib.sha256()
        with open(sluice, "rb") as binary:
            while block := binary.read(1 << 20):
                digest.update(block)
        self.origin = {
            "machine": machine(),
            "disk": disk_rate(Path(work)),  # only Sluice waits for it, so it decides a part of each ratio
            "binary": digest.hexdigest(),
            "version": subprocess.check_output([sluice, "version"], text=True).strip(),
            "libraries": {each: found.version for each in LIBRARIES for found in metadata.distributions(name=each)},
            "arguments": sys.argv[1:],
        }
        self.say(f"{self.origin['version']} on {machine()}; the disk writes and syncs {self.origin['disk']:,} MB/s")

    def say(self, *parts: str) -> None:
        self.parts += parts
        for part in parts:
            print(f"\n{part}", flush=True)

    def add(self, title: str, result: Result, pairs: Iterable[tuple[str, str]] | None = None) -> None:
        self.results[title] = result
        self.say(f"## {title}", tables(result, pairs))

    def save(self) -> None:
        self.stem.parent.mkdir(parents=True, exist_ok=True)
        results = {title: asdict(result) for title, result in self.results.items()}
        Path(f"{self.stem}.json").write_text(json.dumps({"origin": self.origin, "results": results}, indent=1) + "\n")
        Path(f"{self.stem}.md").write_text("\n\n".join(self.parts) + "\n")
        print(f"\nwritten to {self.stem}.md and .json", flush=True)


def load(name: str, work: str | Path) -> tuple[dict[str, Any], dict[str, Result]]:
    """The origin and the results of a saved report."""
    path = Path(work, "results", f"{name}.json")
    saved = json.loads(path.read_text()) if path.exists() else {}
    if "origin" not in saved:
        raise BenchError(f"there are no results in {path}: run the whole benchmark first")
    return saved["origin"], {
        title: Result({each: [Run(**run) for run in runs] for each, runs in result["runs"].items()}, result["left_out"])
        for title, result in saved["results"].items()}


def start(main: Callable[[], None]) -> None:
    try:
        main()
    except BenchError as error:
        sys.exit(f"bench: {error}")
