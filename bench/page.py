"""Writes the figures of docs/benchmarks.md, and the README's with its chart, from saved results. It measures nothing."""

from __future__ import annotations

import argparse
import re
import statistics
import textwrap
from pathlib import Path
from typing import Any

import chart
import commits
import corejobs
import drawnjobs
import everyday
import harness
from everyday import SLUICE
from harness import Result
from measure import BenchError

ROOT = everyday.HERE.parent
BEGIN, END = "<!-- figures: make bench-page replaces them -->", "<!-- /figures -->"
# The peers of hashing.py that the headline names.
CLUSTERS = {"daft-flight": "Daft", "spark-hash": "Spark"}


def replace_figures(path: Path, parts: list[str]) -> None:
    before, begin, rest = path.read_text().partition(BEGIN)
    _, end, after = rest.partition(END)
    if not end:
        raise BenchError(f"{path} has no place for the figures: put {BEGIN} and {END} around it")
    wrapped = (part if part.startswith(("|", "#")) else textwrap.fill(part, 120, break_on_hyphens=False) for part in parts)
    path.write_text("\n\n".join([before + begin, *wrapped, end + after]))


def headline(cores: dict[str, Result], drawn: dict[str, Result]) -> str:
    ratios = everyday.ratios(drawn).values()
    return (f"On two cores, Sluice partitions 200 files of events **{everyday.ratios(cores)['events']:.2f} times as fast "
            f"as the faster of DuckDB and Polars**. On {len(ratios)} randomly drawn jobs it is "
            f"**{statistics.geometric_mean(ratios):.2f} times as fast** (geometric mean), with a range of "
            f"{min(ratios):.2f} to {max(ratios):.2f}, and it loses {sum(ratio < 1 for ratio in ratios)} of them.")


def on_a_cluster(hashing: Result) -> str:
    if missing := CLUSTERS.keys() - hashing.runs.keys():
        raise BenchError(f"bench-hashing has no result of {', '.join(sorted(missing))}: run it again")
    times = (f"**{hashing.ratio(peer, 'sluice', 'wall'):.1f} times as fast as {name}**" for peer, name in CLUSTERS.items())
    return f"With three executors on that machine, it hashes TPC-H's `lineitem` into 200 files {' and '.join(times)}."


def without_builds(result: Result) -> Result:
    """Other builds of Sluice may have run in the same rounds. The page is about today's."""
    return Result({name: runs for name, runs in result.runs.items() if not commits.is_build(name)}, result.left_out)


def setting(origins: list[dict[str, Any]], commit: str | None) -> str:
    for key in ("binary", "machine"):
        if len({origin[key] for origin in origins}) > 1:
            raise BenchError(f"the results are from more than one {key}: run the older benchmarks again")
    if not commit:
        named = re.search(r"\b[0-9a-f]{7,40}\b(?!-dirty)", origins[0]["version"])
        if not named:
            raise BenchError(f"{origins[0]['version']!r} names no commit: give it with --commit")
        commit = named[0][:8]
    libraries = origins[0]["libraries"]
    return (f"All figures are from commit `{commit}`, DuckDB {libraries['duckdb']} and Polars {libraries['polars']}, "
            f"on this machine: {origins[0]['machine']}.")


def section(title: str, command: str, results: dict[str, Result]) -> list[str]:
    pairs = len(next(iter(results.values())).runs[SLUICE])
    return [f"## {title}", f"`{command} BENCH_PAIRS={pairs}`", *everyday.against_peers(results)]


def bar(title: str, result: Result) -> chart.Bar:
    peer = everyday.faster_peer(result)
    return chart.Bar(title, result.ratio(peer, SLUICE, "wall"), everyday.library(peer), result.ratio(SLUICE, peer, "size"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("more", nargs="*", metavar="NAME", help="further results, such as cluster or compaction")
    parser.add_argument("--seed", type=int, required=True, help="of the drawn jobs")
    parser.add_argument("--commit", help="that was measured, if the binary does not name it")
    parser.add_argument("--work", default=everyday.HERE / "data", help="the directory that has the folder results")
    options = parser.parse_args()
    names = dict.fromkeys(("cores", f"drawn-{options.seed}", "hashing", *options.more))
    saved = [harness.load(name, options.work) for name in names]
    cores, drawn, *more = (results for _, results in saved)
    if (len(everyday.ratios(cores)), len(everyday.ratios(drawn))) != (len(corejobs.JOBS), drawnjobs.JOBS):
        raise BenchError("some jobs have no result, and a mean without them would mislead: run them all again")
    titled = {corejobs.JOBS[name].title: result for name, result in cores.items()}
    [hashing] = more[0].values()
    summary = f"{headline(cores, drawn)} {on_a_cluster(hashing)}"
    parts = [summary, setting([origin for origin, _ in saved], options.commit),
             *section("Drawn jobs", f"make bench-drawn SEED={options.seed}", drawn),
             *section("Jobs that we have tuned", "make bench-cores", titled)]
    for results in more:
        for title, result in results.items():
            command = [f"`make bench-hashing BENCH_PAIRS={len(result.runs['sluice'])}`"] if result is hashing else []
            parts += [f"## {title[0].upper()}{title[1:]}", *command, harness.tables(without_builds(result))]
    replace_figures(ROOT / "docs/benchmarks.md", parts)
    replace_figures(ROOT / "README.md", [summary])
    (ROOT / "docs/images/speed.svg").write_text(chart.draw([bar(*each) for each in titled.items()], 2))


if __name__ == "__main__":
    harness.start(main)
