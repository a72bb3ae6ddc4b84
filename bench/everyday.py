"""Compares a list of jobs with the fastest of DuckDB, Polars and, for sorts, chDB, or with other builds.

The programs of a job run in the current directory, and write to its subdirectory `out`.
"""

from __future__ import annotations

import argparse
import os
import shutil
import statistics
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

import commits
import harness
import span
from harness import Output, Result
from measure import BenchError, Call, Program, Usage, inventory, pin_to_cores, run_program

HERE = Path(__file__).resolve().parent
PACKAGE = HERE.parent / "python" / "src"
SLUICE = "Sluice"
PEERS = ["duckdb", "polars", "chdb"]
OUT = Path("out")
# The most CPU time of a job, relative to another build.
MAX_CPU_GROWTH = 1.05
TIMEOUT = 900


def duckdb_session(job: str, start: str = "") -> Call:
    """The job finds its connection in `c`."""
    return Call(f"{start}import duckdb, os; c = duckdb.connect(config={{'threads': os.environ['DUCKDB_THREADS']}}); "
                "c.execute('set enable_progress_bar = false')", job)


def duckdb_call(copy: str, start: str = "") -> Call:
    return duckdb_session(f"c.execute({'copy ' + copy!r})", start)


def sluice_call(binary: str, job: str, start: str = "") -> Call:
    """Calls the Python package of the working tree."""
    return Call(f"{start}import os, sys; os.environ['SLUICE_BINARY'] = {binary!r}; "
                f"sys.path.insert(0, {str(PACKAGE)!r}); import sluice", job)


def polars_call(job: str, start: str = "") -> Call:
    return Call(f"{start}import polars as pl", job)


def chdb_sort(files: str, order: str, target: str, codec: str) -> Call:
    """Sorts Parquet files into one."""
    sql = (f"insert into function file('{target}', Parquet) select * from file('{files}', Parquet) order by {order} "
           f"settings output_format_parquet_compression_method = '{codec}'")
    return Call("import chdb, os; c = chdb.connect(':memory:'); "
                "c.query('set max_threads = {0}, max_parsing_threads = {0}'.format(os.environ['CHDB_THREADS']))",
                f"c.query({sql!r})")


def set_threads(threads: int) -> None:
    os.environ.update(dict.fromkeys(("GOMAXPROCS", "POLARS_MAX_THREADS", "DUCKDB_THREADS", "CHDB_THREADS"), str(threads)))


def add_cores(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--threads", "--cores", type=int, default=2, help="threads, and cores, for everyone")
    parser.add_argument("--estimate", action="store_true", help="against other builds, also if the machine has the cores")


def check_estimate(options: argparse.Namespace) -> None:
    """An estimate takes the disk for free, and counts threads that spin as busy. Both differ between engines."""
    if len(options.builds) < 2 or any(map(is_peer, options.peers)):
        raise BenchError("an estimate of many cores compares only builds of Sluice: give --peers commit:REVISION")


def use_cores(options: argparse.Namespace) -> Callable[[Program], Usage]:
    """Returns what runs a program on that many cores. If the machine has fewer, the time is an estimate."""
    options.estimate |= options.threads > len(os.sched_getaffinity(0))
    set_threads(options.threads)
    if options.estimate:
        check_estimate(options)
        return partial(span.estimate, options.threads)
    pin_to_cores(options.threads)
    return measure


def cores(options: argparse.Namespace) -> str:
    return f"{options.threads} cores, {'estimated, without RSS' if options.estimate else 'measured'}:"


def parse_options(parser: argparse.ArgumentParser, peers: list[str] = PEERS, pairs: int = 3) -> argparse.Namespace:
    """Adds the shared options. `builds` has the binary of each Sluice."""
    parser.add_argument("--peers", default=peers, type=lambda text: text.split(","),
                        help=f"separated by commas; default {','.join(peers)}; {commits.HELP}")
    parser.add_argument("--pairs", type=int, default=pairs, help=f"runs of each engine; default {pairs}")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and results")
    options = parser.parse_args()
    if options.pairs < 1:
        parser.error("--pairs must be at least 1")
    options.builds = {SLUICE: options.sluice, **commits.builds(options.peers, peers)}
    return options


def report_name(name: str, options: argparse.Namespace, usual: bool) -> str:
    """The page is written from runs with the usual settings, whole or in parts. A trial must not replace them."""
    if not usual or not set(PEERS) <= set(options.peers):
        return f"{name}-trial"
    return "-".join([name, "part", *options.jobs]) if options.jobs else name


def empty_output(_engine: str) -> None:
    shutil.rmtree(OUT, ignore_errors=True)
    OUT.mkdir()


def measure(program: Program) -> Usage:
    return run_program(program, Path("log"), TIMEOUT)


def library(engine: str) -> str:
    """A peer can have further calls, with names such as "Polars, in memory"."""
    return engine.partition(",")[0]


def is_peer(engine: str) -> bool:
    return engine != SLUICE and not commits.is_build(engine)


def chosen(calls: Mapping[str, Call], options: argparse.Namespace) -> dict[str, Call]:
    return {engine: call for engine, call in calls.items() if library(engine).lower() in options.peers}


def link_input(source: str) -> None:
    """Gives a job that changes its input a copy in out/rows."""
    # Writers of a Delta table change this hint in place, which would change the original through the link.
    shutil.copytree(source, OUT / "rows", copy_function=os.link, ignore=shutil.ignore_patterns("_last_checkpoint"))


def compare(ours: Callable[[str], Program], calls: Mapping[str, Call], rows: Callable[[str, bool], Mapping[str, object]],
            options: argparse.Namespace, prepare: Callable[[str], None] = empty_output,
            run: Callable[[Program], Usage] = measure) -> Result:
    """Runs one job. `ours` makes its program for a binary, and `rows` describes the output."""
    peers = chosen(calls, options)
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


def contested(results: Mapping[str, Result]) -> dict[str, Result]:
    """The jobs that count for a mean. If the fastest peer fails, a job is compared with one that can be far slower."""
    return {job: result for job, result in results.items() if not result.left_out}


def short(title: str) -> str:
    """The title of a job without the description of its table."""
    return title.partition(":")[0]


def summary(values: Mapping[str, float]) -> str:
    some, worst = values.values(), min(values, key=values.__getitem__)
    return (f"The geometric mean of {len(some)} job{'s' * (len(some) > 1)} is {statistics.geometric_mean(some):.2f}, "
            f"and they range from {min(some):.2f} to {max(some):.2f}, with {sum(value < 1 for value in some)} below "
            f"1.0. The worst is {short(worst)}.")


def against_peers(results: Mapping[str, Result]) -> list[str]:
    def figures(job: str, engine: str) -> str:
        return "{:.2f}, {:.1f}, {:.0f}, {:.0f}".format(*(results[job].median(engine, m) for m in harness.METRICS))

    found = ratios(results)
    rows = [[job, faster_peer(results[job]), figures(job, SLUICE), figures(job, faster_peer(results[job])), ratio]
            for job, ratio in found.items()]
    titles = ["Job", "Fastest peer", "Sluice: wall s, CPU s, RSS MB, MB written", "Peer: the same", "Ratio"]
    absent = [f"{short(job)} is not in the mean. {text}"
              for job, result in results.items() for text in harness.absences(result)]
    counted = ratios(contested(results))
    return [*([harness.table(titles, rows, 2)] if found else []), *absent, *([summary(counted)] if counted else [])]


def costs(results: Mapping[str, Result], build: str) -> str:
    """How much Sluice needs, relative to another build."""
    def cells(metric: str) -> list[object]:
        found = {job: result.ratio(SLUICE, build, metric) for job, result in results.items()}
        highest = max(found, key=found.__getitem__)
        return [harness.METRICS[metric], short(highest), f"{found[highest]:.3f}",
                f"{statistics.geometric_mean(found.values()):.3f}"]

    return harness.table([f"Sluice / {build}", "Highest in", "Highest", f"Geometric mean of {len(results)}"],
                         map(cells, ("cpu", "wall", "size")), 2)


def other_builds(results: Mapping[str, Result]) -> list[str]:
    return list(dict.fromkeys(name for result in results.values() for name in result.runs if commits.is_build(name)))


def against_builds(results: Mapping[str, Result]) -> list[str]:
    parts = []
    for build in other_builds(results):
        found = {job: result.ratio(build, SLUICE, "cpu") for job, result in results.items()}
        rows = ([job, result.median(SLUICE, "cpu"), result.median(build, "cpu"), result.spread(build, SLUICE, "cpu"),
                 result.ratio(build, SLUICE, "wall"), f"{result.ratio(build, SLUICE, 'size'):.3f}",
                 harness.verdict(found[job] * MAX_CPU_GROWTH >= 1)] for job, result in results.items())
        titles = ["Job", "Sluice: CPU s", f"{build}: CPU s", "Other / Sluice: CPU time", "Wall time", "Size",
                  f"At most {MAX_CPU_GROWTH} times its CPU time"]
        parts += [harness.table(titles, rows), costs(results, build)]
    return parts
