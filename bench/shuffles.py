"""Draws four tables of about 1 GB from a seed, and partitions each by value and by hash, sorts it and compacts it.

Each job is compared with the faster of DuckDB and Polars, or with other builds: in real time on two cores, and by an
estimate for 32 cores. Only one table is on the disk at a time.
"""

from __future__ import annotations

import argparse
import os
import shlex
import shutil
import statistics
import subprocess
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path

import drawn
import everyday
import harness
import span
from drawnjobs import Plan
from drawntables import Table
from everyday import SLUICE
from harness import Result
from measure import BenchError, inventory, pin_to_cores
from shufflejobs import OPERATIONS, WIDTHS, Shape, draw_shapes, draw_table, plan

CORES, MANY_CORES = 2, 32
# Ends the title of an estimate among the results.
ESTIMATED = f", on {MANY_CORES} cores"


def weigh(directory: Path, sample: Table) -> tuple[float, float]:
    decoded = drawn.enter_table(directory, sample)
    return inventory(Path("in"))[1] * 1e6, decoded


def estimate(job: Plan, measured: Result, options: argparse.Namespace) -> Result:
    """Runs the fastest call of each peer, because the slower peer on two cores can be the faster one on many."""
    slowest_first = sorted(filter(everyday.is_peer, measured.runs), key=lambda name: -measured.runs[name][0].wall)
    fastest = {everyday.library(name): name for name in slowest_first}.values()
    everyday.set_threads(MANY_CORES)
    try:
        return drawn.compare(replace(job, calls={name: job.calls[name] for name in fastest}),
                             argparse.Namespace(**vars(options) | {"pairs": options.estimates}),
                             partial(span.estimate, MANY_CORES), thorough=False)
    finally:
        everyday.set_threads(CORES)


def run_jobs(shape: Shape, operations: list[str], options: argparse.Namespace, report: harness.Report) -> list[str]:
    """Makes a table, runs jobs on it, and returns the titles of those that have failed."""
    directory, failed = Path(options.work, f"shuffles-{shape.seed}", shape.name), []
    table = draw_table(shape, options.size, partial(weigh, directory / "sample"))
    about = str(table)
    if not options.list:
        drawn.enter_table(directory, table)
        about += f", {inventory(Path('in'))[1]:,.0f} MB"
    for operation in operations:
        name, job = plan(shape, operation, table)
        title = f"{name}: {about}"
        report.say(f"{title}\n\n    cd {shlex.quote(str(directory))} && {shlex.join([options.sluice, *job.sluice])}")
        if options.list:
            report.say(drawn.describe(table, job))
            continue
        try:
            measured = report.results[title] = drawn.compare(job, options)
            if options.estimates:
                report.results[title + ESTIMATED] = estimate(job, measured, options)
        except (BenchError, subprocess.CalledProcessError) as error:
            failed.append(name)
            report.say(f"{name} has failed: {error}")
    os.chdir(options.work)
    shutil.rmtree(directory / "sample" if options.keep or options.list else directory)
    return failed


def divide(results: Mapping[str, Result]) -> tuple[dict[str, Result], dict[str, Result]]:
    """The measured and the estimated results, both by the title of the job."""
    return ({title: result for title, result in results.items() if not title.endswith(ESTIMATED)},
            {title.removesuffix(ESTIMATED): result for title, result in results.items() if title.endswith(ESTIMATED)})


def sizes(results: Mapping[str, Result]) -> str:
    found = {job: result.ratio(SLUICE, peer, "size")
             for job, result in results.items() if (peer := everyday.faster_peer(result))}
    largest = max(found, key=found.__getitem__)
    return (f"Sluice's files have {statistics.geometric_mean(found.values()):.0%} of the size of the faster peer's, "
            f"and at most {found[largest]:.0%}, in {everyday.short(largest)}.")


def by_operation(results: Mapping[str, Result], estimated: Mapping[str, Result]) -> str:
    def mean(some: Mapping[str, Result], operation: str) -> object:
        found = [ratio for job, ratio in everyday.ratios(some).items() if f"-{operation}`" in job]
        return statistics.geometric_mean(found) if found else ""

    return harness.table(["Geometric mean", f"{CORES} cores", f"{MANY_CORES} cores, estimated"],
                         ([each, mean(results, each), mean(estimated, each)] for each in OPERATIONS))


def against_peers(results: Mapping[str, Result]) -> list[str]:
    measured, estimated = divide(results)
    parts = everyday.against_peers(measured)
    if everyday.ratios(measured):
        parts += [sizes(measured), by_operation(measured, estimated)]
    if estimated and (table := everyday.against_peers({everyday.short(job): each for job, each in estimated.items()})):
        parts += [f"The estimates for {MANY_CORES} cores, which have no RSS:", *table]
    return parts


def by_kind(results: Mapping[str, Result]) -> list[str]:
    """A compaction can copy its input and keeps its size, so it has other goals than the jobs that move rows."""
    compactions = {job: result for job, result in results.items() if "-compacted`" in job}
    others = {job: result for job, result in results.items() if job not in compactions}
    return [part for build in everyday.other_builds(results) if compactions and others
            for title, some in (("The compactions, which keep their codec:", compactions), ("The others:", others))
            for part in (title, everyday.costs(some, build))]


def against_builds(results: Mapping[str, Result]) -> list[str]:
    measured, estimated = map(everyday.against_builds, divide(results))
    measured += by_kind(divide(results)[0])
    return measured + ([f"The estimates for {MANY_CORES} cores:", *estimated] if estimated else [])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"tables ({', '.join(WIDTHS)}), operations "
                        f"({', '.join(OPERATIONS)}), or single jobs such as narrow-sorted")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=float, default=1, help="a factor for the number of rows")
    parser.add_argument("--estimates", type=int, default=0, help=f"pairs for {MANY_CORES} cores; 0 leaves them out")
    parser.add_argument("--keep", action="store_true", help="leave the tables on the disk, for a profile")
    parser.add_argument("--list", action="store_true", help="only print the columns and the programs of each job")
    options = everyday.parse_options(parser, pairs=2)
    shapes = draw_shapes(options.seed)
    if unknown := set(options.jobs).difference(*(shape.names(each) for shape in shapes for each in OPERATIONS)):
        parser.error(f"no job is called {unknown.pop()!r}; --help lists them")
    pin_to_cores(CORES)
    everyday.set_threads(CORES)
    name = everyday.report_name(f"shuffles-{options.seed}", options, options.size == 1 and options.estimates > 0)
    report, failed = harness.Report(name, options.work, options.sluice), []
    try:
        for shape in shapes:
            if chosen := [each for each in OPERATIONS if not options.jobs or shape.names(each) & set(options.jobs)]:
                failed += run_jobs(shape, chosen, options, report)
    finally:
        if report.results:
            report.say(*against_peers(report.results), *against_builds(report.results))
            report.save()
    if failed:
        raise BenchError(f"these jobs have failed: {', '.join(failed)}")


if __name__ == "__main__":
    harness.start(main)
