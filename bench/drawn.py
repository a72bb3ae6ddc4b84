"""Draws 40 jobs from a seed, and compares each with the fastest peer.

Each job has a table of its own, which is removed afterwards. If you name jobs, their tables stay for a profile.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import os
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

import everyday
import harness
from datasets import check
from drawnjobs import QUERIES, Plan, draw
from drawntables import Table
from harness import Result
from measure import BenchError, Program, Usage, inventory, read_once

MAKER = everyday.HERE / "drawndata.py"
# The sizes whose results are published.
SIZES = (1, 6)


def enter_table(directory: Path, table: Table) -> int:
    """Changes to a directory, and writes the table to `in` unless it is there. Returns its decoded bytes."""
    directory.mkdir(parents=True, exist_ok=True)
    os.chdir(directory)
    description = json.dumps(asdict(table))
    stamp, made = hashlib.sha256(description.encode() + MAKER.read_bytes()).hexdigest(), Path("made")
    if not made.exists() or not made.read_text().startswith(stamp):
        made.unlink(missing_ok=True)
        shutil.rmtree("in", ignore_errors=True)
        decoded = subprocess.check_output([sys.executable, MAKER], input=description, text=True)
        made.write_text(f"{stamp} {decoded}")
    read_once(Path("in"))
    return int(made.read_text().split()[1])


def compare(plan: Plan, options: argparse.Namespace, run: Callable[[Program], Usage] = everyday.measure,
            thorough: bool = True) -> Result:
    """Runs a job on the table in `in`. If not thorough, the rows are only counted."""
    found: dict[str, Any] = {}

    def prepare(engine: str) -> None:
        everyday.empty_output(engine)
        if plan.compacts and not everyday.is_peer(engine):
            everyday.link_input("in")

    def rows(engine: str, first: bool) -> Any:
        if plan.compacts and inventory(everyday.OUT)[0] >= inventory(Path("in"))[0]:
            raise BenchError(f"{engine} has not reduced the number of files")
        # Reading all values can take as long as the job, so one peer that confirms Sluice's is enough.
        confirmed = any(found[peer] == found[everyday.SLUICE] for peer in filter(everyday.is_peer, found))
        if not thorough or not first or confirmed:
            return check("rows", "out", plan.suffix)
        found[engine] = check("values", "out", plan.suffix, json.dumps(plan.types), plan.order, plan.together)
        if found[engine].get("divided"):
            raise BenchError(f"{engine} has written rows with the same {plan.together} to several partitions")
        return found[engine]

    return everyday.compare(lambda binary: [binary, *plan.sluice], plan.calls, rows, options, prepare, run)


def describe(table: Table, plan: Plan) -> str:
    return "\n".join([*(f"  {column}" for column in table.columns),
                      *(f"  {engine}: {call.job}" for engine, call in plan.calls.items())])


def name_of(seed: int, size: float) -> str:
    return f"drawn-{seed}" + f"-size-{size:g}" * (size != 1)


def divide(results: Mapping[str, Result]) -> tuple[dict[str, Result], dict[str, Result]]:
    """The results of the jobs that count for the mean, and those of the queries."""
    queries = {title: result for title, result in results.items() if any(f"`{name}`" in title for name in QUERIES)}
    return {title: result for title, result in results.items() if title not in queries}, queries


def against_peers(results: Mapping[str, Result]) -> list[str]:
    jobs, queries = map(everyday.against_peers, divide(results))
    apart = "Queries are not part of that mean, because DuckDB runs them for Sluice:"
    return jobs + ([apart, *queries] if queries else [])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help="numbers such as 7, or operations such as filter")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=float, default=1, help="a factor for the number of rows")
    everyday.add_cores(parser)
    parser.add_argument("--remove", action="store_true", help="also remove the tables of the jobs that you name")
    parser.add_argument("--list", action="store_true", help="only print the columns and the programs of each job")
    options = everyday.parse_options(parser)
    jobs = draw(options.seed, options.size)
    if unknown := set(options.jobs).difference(*(job.names for job in jobs)):
        parser.error(f"seed {options.seed} has no job {unknown.pop()!r}; --list shows its jobs")
    run = everyday.use_cores(options)
    name = name_of(options.seed, options.size)
    usual = options.size in SIZES and options.threads == 2 and not options.estimate
    report = harness.Report(everyday.report_name(name, options, usual), options.work, options.sluice)
    failed = []
    for job in jobs:
        if options.jobs and job.names.isdisjoint(options.jobs):
            continue
        directory = Path(options.work, name, str(job.number))
        report.say(f"{job}\n\n    cd {shlex.quote(str(directory))} && {shlex.join([options.sluice, *job.plan.sluice])}")
        if options.list:
            report.say(describe(job.table, job.plan))
            continue
        try:
            enter_table(directory, job.table)
            report.results[str(job)] = compare(job.plan, options, run)
        except (BenchError, subprocess.CalledProcessError) as error:
            failed.append(str(job.number))
            report.say(f"Job {job.number} has failed, and its table stays: {error}")
            continue
        if not options.jobs or options.remove:
            os.chdir(options.work)
            shutil.rmtree(directory)
    if not options.list:
        report.say(everyday.cores(options), *against_peers(report.results), *everyday.against_builds(report.results))
        report.save()
    if failed:
        raise BenchError(f"these jobs have failed, and are not in the mean: {', '.join(failed)}")


if __name__ == "__main__":
    harness.start(main)
