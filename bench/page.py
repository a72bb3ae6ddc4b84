"""Writes saved results into the README, its chart, docs/benchmarks.md and bench/RESULTS.md. It measures nothing.

Each benchmark has its own blocks in these files. If it has no saved results, they stay as they are.
"""

from __future__ import annotations

import argparse
import re
import statistics
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import chart
import commits
import corejobs
import drawn
import drawnjobs
import everyday
import harness
import shufflejobs
import shuffles
from everyday import SLUICE
from harness import Result
from measure import BenchError

ROOT = everyday.HERE.parent
README, PAGE, TABLES, CHART = "README.md", "docs/benchmarks.md", "bench/RESULTS.md", "docs/images/speed.svg"
BEGIN, END = "<!-- figures of {}: make bench-page replaces them -->", "<!-- /figures -->"
# The peers of hashing.py that the headline names.
CLUSTERS = {"daft-flight": "Daft", "spark-hash": "Spark"}
PEERS = {"duckdb": "DuckDB", "polars": "Polars", "chdb": "chDB"}


class Block(NamedTuple):
    file: str
    name: str  # empty for the whole file
    parts: list[str]


@dataclass
class Saved:
    results: dict[str, Result]
    commit: str
    origins: list[dict[str, Any]]  # of the parts of the run

    @property
    def disk(self) -> str:
        rates = sorted(origin["disk"] for origin in self.origins)
        return " to ".join(dict.fromkeys(f"{rate:,}" for rate in (rates[0], rates[-1]))) + " MB/s"

    @property
    def setting(self) -> str:
        """The commit, the peers that have run, and the machine."""
        ran = {everyday.library(name).lower() for result in self.results.values() for name in result.runs}
        peers = [f"{name} {self.origins[0]['libraries'][key]}" for key, name in PEERS.items() if key in ran]
        versions = f"with {', '.join(peers)}, " if peers else ""
        return (f"at commit `{self.commit}`, {versions}on this machine: {self.origins[0]['machine']}. "
                f"Its disk wrote and synced {self.disk}.")

    @property
    def pairs(self) -> str:
        runs = next(iter(self.results.values())).runs
        return f"BENCH_PAIRS={len(next(iter(runs.values())))}"


def replace_figures(text: str, block: Block) -> str:
    if not block.name:
        return "".join(block.parts)
    before, begin, rest = text.partition(BEGIN.format(block.name))
    _, end, after = rest.partition(END)
    if not end:
        raise BenchError(f"{block.file} has no place for the figures: put {BEGIN.format(block.name)} and {END} there")
    wrapped = (part if part.startswith(("|", "#", "!")) else textwrap.fill(part, 119, break_on_hyphens=False)
               for part in block.parts)
    return "\n\n".join([before + begin, *wrapped, end + after])


def commit_of(origin: dict[str, Any], options: argparse.Namespace) -> str:
    if options.commit:
        return options.commit
    if not (named := re.search(r"\b[0-9a-f]{7,40}\b(?!-dirty)", origin["version"])):
        raise BenchError(f"{origin['version']!r} names no commit: give it with --commit")
    return named[0][:8]


def gather(name: str, options: argparse.Namespace, jobs: int = 0) -> Saved | None:
    """Joins a run and its parts, until that many jobs have a peer's time. The first result of a job counts, so that
    nobody can repeat it until it looks good."""
    directory = Path(options.work, "results")
    parts = sorted(directory.glob(f"{name}-part-*.json"), key=lambda path: path.stat().st_mtime)
    results: dict[str, Result] = {}
    origins = {}
    for path in [*directory.glob(f"{name}.json"), *parts]:
        origins[path.name], found = harness.load(path.stem, options.work)
        results |= {title: result for title, result in found.items() if title not in results}
        if not jobs or len(everyday.ratios(results)) == jobs:
            break
    else:
        if not origins:
            print(f"{name} has no results in {directory}")
            return None
        raise BenchError(f"{name} has {len(everyday.ratios(results))} of {jobs} results, and a mean without the "
                         "others would mislead: run the missing jobs")
    for key in ("binary", "machine", "libraries"):
        if len({str(origin[key]) for origin in origins.values()}) > 1:
            raise BenchError(f"{', '.join(origins)} differ in their {key}: remove the older ones, and run them again")
    print(f"{name} is from {', '.join(origins)}")
    return Saved(results, commit_of(next(iter(origins.values())), options), list(origins.values()))


def counted(results: Mapping[str, Result]) -> list[float]:
    return list(everyday.ratios(everyday.contested(results)).values())


def mean(results: Mapping[str, Result]) -> str:
    return f"{statistics.geometric_mean(counted(results)):.2f}"


def losses(results: Mapping[str, Result]) -> str:
    return str(sum(ratio < 1 for ratio in counted(results)) or "none")


def summary(results: Mapping[str, Result]) -> str:
    """The manual has this in place of the table of the jobs."""
    contested = everyday.contested(results)
    failed = ", ".join(everyday.short(job) for job in results if job not in contested)
    return everyday.summary(everyday.ratios(contested)) + f" A peer fails at {failed}, which we leave out." * bool(failed)


def bar(title: str, result: Result) -> chart.Bar:
    peer = everyday.faster_peer(result)
    return chart.Bar(everyday.short(title).replace("`", ""), result.ratio(peer, SLUICE, "wall"),
                     everyday.library(peer), result.ratio(SLUICE, peer, "size"))


def of_shuffles(options: argparse.Namespace) -> Iterator[Block]:
    if not (saved := gather(f"shuffles-{options.seed}", options, shufflejobs.JOBS)):
        return
    results, ratios = saved.results, counted(saved.results)
    yield Block(README, "shuffles", [
        f"On two cores, Sluice partitions, sorts and compacts tables of about 1 GB **{mean(results)} times as fast as the "
        f"fastest of DuckDB, Polars and, for sorts, chDB**. That is the geometric mean of {len(ratios)} jobs on randomly "
        f"drawn tables, which range from {min(ratios):.2f} to {max(ratios):.2f}, with a disk that writes {saved.disk}.",
        f"![How many times as fast as the fastest peer Sluice is in each drawn shuffle]({CHART})"])
    yield Block(CHART, "", [chart.draw([bar(*each) for each in everyday.contested(results).items()], shuffles.CORES)])
    head = ["## Drawn shuffles", f"`make bench-shuffles SEED={options.seed} {saved.pairs}` {saved.setting}"]
    yield Block(PAGE, "shuffles", [*head, summary(results), *shuffles.overview(results)])
    yield Block(TABLES, "shuffles", [*head, *everyday.against_peers(results)])


def of_drawn_jobs(options: argparse.Namespace) -> Iterator[Block]:
    sentences, sections, tables = [], [], []
    for size in drawn.SIZES:
        if not (saved := gather(drawn.name_of(options.seed, size), options, drawnjobs.JOBS)):
            break
        results = dict(sorted(saved.results.items(), key=lambda each: int(each[0].split()[0])))
        jobs, queries = drawn.divide(results)
        if size == 1:
            title, flags = "Drawn jobs", ""
            sentences.append(f"On {len(counted(jobs))} small jobs, such as filters and conversions of about a second, "
                             f"Sluice is **{mean(jobs)} times as fast**, and loses {losses(jobs)} of them (disk: "
                             f"{saved.disk}).")
        else:
            title, flags = f"Drawn jobs with {size} times the rows", f' ARGS="--size {size}"'
        of_queries = f"Queries with a group-by have a ratio of {mean(queries)}." if counted(queries) else ""
        sentences += [of_queries] * (size == 1)
        head = [f"## {title}", f"`make bench-drawn SEED={options.seed} {saved.pairs}{flags}` {saved.setting}"]
        sections += [*head, f"{summary(jobs)} {of_queries}"]
        tables += [*head, *drawn.against_peers(results)]
    if sections:
        yield Block(README, "drawn jobs", [" ".join(sentences)])
        yield Block(PAGE, "drawn jobs", sections)
        yield Block(TABLES, "drawn jobs", tables)


def of_tuned_jobs(options: argparse.Namespace) -> Iterator[Block]:
    if saved := gather("cores", options, len(corejobs.JOBS)):
        titled = {job.title: saved.results[name] for name, job in corejobs.JOBS.items()}
        head = ["## Jobs that we have tuned", f"`make bench-cores {saved.pairs}` {saved.setting}"]
        yield Block(TABLES, "tuned jobs", [*head, *everyday.against_peers(titled)])


def sections_of(saved: Saved, source: str) -> list[str]:
    """Other builds of Sluice may have run in the same rounds. The page is about today's."""
    parts = []
    for title, result in saved.results.items():
        runs = {name: runs for name, runs in result.runs.items() if not commits.is_build(name)}
        parts += [f"## {title[0].upper()}{title[1:]}", f"{source} {saved.setting}",
                  harness.tables(Result(runs, result.left_out))]
    return parts


def of_the_cluster(options: argparse.Namespace) -> Iterator[Block]:
    if not (saved := gather("hashing", options)):
        return
    [result] = saved.results.values()
    if missing := CLUSTERS.keys() - result.runs.keys():
        raise BenchError(f"bench-hashing has no result of {', '.join(sorted(missing))}: run it again")
    times = (f"**{result.ratio(peer, 'sluice', 'wall'):.1f} times as fast as {name}**"
             for peer, name in CLUSTERS.items())
    sentence = f"With three executors on two cores, Sluice hashes TPC-H's `lineitem` into 200 files {' and '.join(times)}"
    command = f"`make bench-hashing {saved.pairs}`"
    yield Block(README, "the cluster", [f"{sentence} (disk: {saved.disk})."])
    yield Block(PAGE, "the cluster", ["## A cluster", f"{command} {saved.setting}", f"{sentence}."])
    yield Block(TABLES, "the cluster", sections_of(saved, command))


def of_further_results(options: argparse.Namespace) -> Iterator[Block]:
    parts = []
    for name in options.more:
        origin, results = harness.load(name, options.work)
        parts += sections_of(Saved(results, commit_of(origin, options), [origin]), "Measured")
    if parts:
        yield Block(TABLES, "further results", parts)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("more", nargs="*", metavar="NAME", help="further results, such as cluster or compaction")
    parser.add_argument("--seed", type=int, required=True, help="of the drawn shuffles and jobs")
    parser.add_argument("--commit", help="that was measured, if the binary does not name it")
    parser.add_argument("--work", default=everyday.HERE / "data", help="the directory that has the folder results")
    options = parser.parse_args()
    # Nothing is written before all results have been accepted.
    texts: dict[str, str] = {}
    for blocks in of_shuffles, of_drawn_jobs, of_tuned_jobs, of_the_cluster, of_further_results:
        for block in blocks(options):
            texts[block.file] = replace_figures(texts.get(block.file) or (ROOT / block.file).read_text(), block)
    if not texts:
        raise BenchError("there are no results: run a benchmark first, or check SEED and BENCH_WORK")
    for file, text in texts.items():
        (ROOT / file).write_text(text)


if __name__ == "__main__":
    harness.start(main)
