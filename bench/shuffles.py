"""Draws four tables of about 1 GB from a seed, and partitions each by value and by hash, sorts it and compacts it.

Each job is compared on two cores with the fastest peer, or with other builds. Builds can also be compared by an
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


def estimate(job: Plan, options: argparse.Namespace) -> Result:
    everyday.set_threads(MANY_CORES)
    try:
        return drawn.compare(job, argparse.Namespace(**vars(options) | {"pairs": options.estimates}),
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
            report.results[title] = drawn.compare(job, options)
            if options.estimates:
                report.results[title + ESTIMATED] = estimate(job, options)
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
    return (f"Sluice's files have {statistics.geometric_mean(found.values()):.0%} of the size of the fastest peer's, "
            f"and at most {found[largest]:.0%}, in {everyday.short(largest)}.")


def by_operation(results: Mapping[str, Result]) -> str:
    ratios = everyday.ratios(results)
    found = {each: [ratio for job, ratio in ratios.items() if f"-{each}`" in job] for each in OPERATIONS}
    return harness.table(["", "Jobs", "Geometric mean", "Worst"], (
        [each, len(some), statistics.geometric_mean(some), min(some)] for each, some in found.items() if some))


def overview(results: Mapping[str, Result]) -> list[str]:
    counted = everyday.contested(results)
    return [by_operation(counted), sizes(counted)] if everyday.ratios(counted) else []


def by_kind(results: Mapping[str, Result]) -> list[str]:
    """A compaction can copy its input and keeps its size, so it has other goals than the jobs that move rows."""
    compactions = {job: result for job, result in results.items() if "-compacted`" in job}
    others = {job: result for job, result in results.items() if job not in compactions}
    return [part for build in everyday.other_builds(results) if compactions and others
            for title, some in (("The compactions, which keep their codec:", compactions), ("The others:", others))
            for part in (title, everyday.costs(some, build))]


def against_builds(results: Mapping[str, Result]) -> list[str]:
    measured, estimated = divide(results)
    parts = everyday.against_builds(measured) + by_kind(measured)
    return parts + ([f"The estimates for {MANY_CORES} cores:", *everyday.against_builds(estimated)] if estimated else [])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"tables ({', '.join(WIDTHS)}), operations "
                        f"({', '.join(OPERATIONS)}), or single jobs such as narrow-sorted")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=float, default=1, help="a factor for the number of rows")
    parser.add_argument("--estimates", type=int, default=0, help=f"further pairs of builds, for {MANY_CORES} cores")
    parser.add_argument("--keep", action="store_true", help="leave the tables on the disk, for a profile")
    parser.add_argument("--list", action="store_true", help="only print the columns and the programs of each job")
    options = everyday.parse_options(parser, pairs=2)
    shapes = draw_shapes(options.seed)
    if unknown := set(options.jobs).difference(*(shape.names(each) for shape in shapes for each in OPERATIONS)):
        parser.error(f"no job is called {unknown.pop()!r}; --help lists them")
    if options.estimates:
        everyday.check_estimate(options)
    pin_to_cores(CORES)
    everyday.set_threads(CORES)
    name = everyday.report_name(f"shuffles-{options.seed}", options, options.size == 1)
    report, failed = harness.Report(name, options.work, options.sluice), []
    try:
        for shape in shapes:
            if chosen := [each for each in OPERATIONS if not options.jobs or shape.names(each) & set(options.jobs)]:
                failed += run_jobs(shape, chosen, options, report)
    finally:
        if report.results:
            report.say(*everyday.against_peers(report.results), *overview(report.results), *against_builds(report.results))
            report.save()
    if failed:
        raise BenchError(f"these jobs have failed: {', '.join(failed)}")


if __name__ == "__main__":
    harness.start(main)
