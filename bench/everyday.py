"""Compares a list of jobs with the faster of DuckDB and Polars, or with other builds, for cores.py and drawn.py.

The programs of a job run in the current directory, and write to its subdirectory `out`.
"""

from __future__ import annotations

import argparse
import os
import shutil
import statistics
from collections.abc import Callable, Mapping
from pathlib import Path

import commits
import harness
from harness import Output, Result
from measure import Call, Program, Usage, inventory, run_program

HERE = Path(__file__).resolve().parent
SLUICE = "Sluice"
PEERS = ["duckdb", "polars"]
OUT = Path("out")
# The most CPU time of a job, relative to another build.
MAX_CPU_GROWTH = 1.05
TIMEOUT = 900


def duckdb_call(copy: str, start: str = "") -> Call:
    return Call(f"{start}import duckdb, os; c = duckdb.connect(config={{'threads': os.environ['DUCKDB_THREADS']}}); "
                "c.execute('set enable_progress_bar = false')", f"c.execute({'copy ' + copy!r})")


def polars_call(job: str, start: str = "") -> Call:
    return Call(f"{start}import polars as pl", job)


def set_threads(threads: int) -> None:
    os.environ.update(dict.fromkeys(("GOMAXPROCS", "POLARS_MAX_THREADS", "DUCKDB_THREADS"), str(threads)))


def parse_options(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Adds the shared options. `builds` has the binary of each Sluice."""
    parser.add_argument("--peers", default=PEERS, type=lambda text: text.split(","),
                        help=f"separated by commas; default {','.join(PEERS)}; {commits.HELP}")
    parser.add_argument("--pairs", type=int, default=3, help="runs of each engine")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and results")
    options = parser.parse_args()
    if options.pairs < 1:
        parser.error("--pairs must be at least 1")
    options.builds = {SLUICE: options.sluice, **commits.builds(options.peers, PEERS)}
    return options


def report_name(name: str, options: argparse.Namespace, whole: bool) -> str:
    """A trial must not replace the results of a whole run, from which the page is written."""
    return name if whole and not options.jobs and set(PEERS) <= set(options.peers) else f"{name}-trial"


def empty_output(_engine: str) -> None:
    shutil.rmtree(OUT, ignore_errors=True)
    OUT.mkdir()


def measure(program: Program) -> Usage:
    return run_program(program, Path("log"), TIMEOUT)


def library(engine: str) -> str:
    """A peer can have further calls, with names such as "Polars, in memory"."""
    return engine.partition(",")[0]


def is_peer(engine: str) -> bool:
    return library(engine).lower() in PEERS


def compare(ours: Callable[[str], Program], calls: Mapping[str, Call], rows: Callable[[str, bool], Mapping[str, object]],
            options: argparse.Namespace, prepare: Callable[[str], None] = empty_output,
            run: Callable[[Program], Usage] = measure) -> Result:
    """Runs one job. `ours` makes its program for a binary, and `rows` describes the output."""
    peers = {engine: call for engine, call in calls.items() if library(engine).lower() in options.peers}
    programs: dict[str, Program] = {**{name: ours(binary) for name, binary in options.builds.items()}, **peers}
    try:
        return harness.compare(programs, options.pairs, prepare=prepare, run=lambda engine: run(programs[engine]),
                               check=lambda engine, first: Output(rows(engine, first), *inventory(OUT)),
                               peers=peers, rivals=True)
    finally:
        empty_output(SLUICE)


def faster_peer(result: Result) -> str:
    return result.fastest(filter(is_peer, result.runs), SLUICE) or ""


def ratios(results: Mapping[str, Result]) -> dict[str, float]:
    """The faster peer's time divided by Sluice's, for each job that has a peer."""
    return {job: result.ratio(peer, SLUICE, "wall") for job, result in results.items() if (peer := faster_peer(result))}


def summary(values: Mapping[str, float]) -> str:
    some = values.values()
    return (f"The geometric mean of {len(some)} jobs is {statistics.geometric_mean(some):.2f}, and they range from "
            f"{min(some):.2f} to {max(some):.2f}, with {sum(value < 1 for value in some)} below 1.0.")


def against_peers(results: Mapping[str, Result]) -> list[str]:
    def figures(job: str, engine: str) -> str:
        return "{:.2f}, {:.1f}, {:.0f}, {:.0f}".format(*(results[job].median(engine, m) for m in harness.METRICS))

    found = ratios(results)
    rows = [[job, faster_peer(results[job]), figures(job, SLUICE), figures(job, faster_peer(results[job])), ratio]
            for job, ratio in found.items()]
    titles = ["Job", "Faster peer", "Sluice: wall s, CPU s, RSS MB, MB written", "Peer: the same", "Ratio"]
    absent = [f"{job}: {text}" for job, result in results.items() for text in harness.absences(result)]
    return [harness.table(titles, rows, 2), *absent, summary(found)] if found else absent


def against_builds(results: Mapping[str, Result]) -> list[str]:
    parts = []
    for build in dict.fromkeys(name for result in results.values() for name in result.runs if commits.is_build(name)):
        found = {job: result.ratio(build, SLUICE, "cpu") for job, result in results.items()}
        rows = ([job, result.median(SLUICE, "cpu"), result.median(build, "cpu"), result.spread(build, SLUICE, "cpu"),
                 result.ratio(build, SLUICE, "wall"), f"{result.ratio(build, SLUICE, 'size'):.3f}",
                 harness.verdict(found[job] * MAX_CPU_GROWTH >= 1)] for job, result in results.items())
        titles = ["Job", "Sluice: CPU s", f"{build}: CPU s", "Other / Sluice: CPU time", "Wall time", "Size",
                  f"At most {MAX_CPU_GROWTH} times its CPU time"]
        parts += [harness.table(titles, rows), f"CPU time, {build} / Sluice: {summary(found)}"]
    return parts
