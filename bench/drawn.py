"""Draws 40 jobs from a seed, and compares each with the faster of DuckDB and Polars.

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
from dataclasses import asdict
from pathlib import Path
from typing import Any

import everyday
import harness
from datasets import check
from drawnjobs import Job, draw
from measure import BenchError, pin_to_cores, read_once

MAKER = everyday.HERE / "drawndata.py"


def make_table(job: Job) -> None:
    """Writes the directory `in`, unless the same generator has written the same table there."""
    description = json.dumps(asdict(job.table))
    stamp, made = hashlib.sha256(description.encode() + MAKER.read_bytes()).hexdigest(), Path("made")
    if not made.exists() or made.read_text() != stamp:
        made.unlink(missing_ok=True)
        shutil.rmtree("in", ignore_errors=True)
        subprocess.run([sys.executable, MAKER], input=description, text=True, check=True)
        made.write_text(stamp)
    read_once(Path("in"))


def compare(job: Job, directory: Path, options: argparse.Namespace) -> harness.Result:
    found: dict[str, object] = {}

    def rows(engine: str, first: bool) -> Any:
        # Reading all values can take as long as the job, so one peer that confirms Sluice's is enough.
        if not first or any(found[peer] == found[everyday.SLUICE] for peer in filter(everyday.is_peer, found)):
            return check("rows", "out", job.plan.suffix)
        found[engine] = check("values", "out", job.plan.suffix, json.dumps(job.plan.types), job.plan.order)
        return found[engine]

    directory.mkdir(parents=True, exist_ok=True)
    os.chdir(directory)
    make_table(job)
    return everyday.compare(lambda binary: [binary, *job.plan.sluice], job.plan.calls, rows, options)


def describe(job: Job) -> str:
    return "\n".join([*(f"  {column}" for column in job.table.columns),
                      *(f"  {engine}: {call.job}" for engine, call in job.plan.calls.items())])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help="numbers such as 7, or operations such as filter")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=float, default=1, help="a factor for the number of rows")
    parser.add_argument("--threads", type=int, default=2, help="threads, and cores, for everyone")
    parser.add_argument("--list", action="store_true", help="only print the columns and the programs of each job")
    options = everyday.parse_options(parser)
    jobs = draw(options.seed, options.size)
    if unknown := set(options.jobs).difference(*(job.names for job in jobs)):
        parser.error(f"seed {options.seed} has no job {unknown.pop()!r}; --list shows its jobs")
    pin_to_cores(options.threads)
    everyday.set_threads(options.threads)
    name = f"drawn-{options.seed}"
    report = harness.Report(everyday.report_name(name, options, options.size == 1 and options.threads == 2),
                            options.work, options.sluice)
    failed = []
    for job in jobs:
        if options.jobs and job.names.isdisjoint(options.jobs):
            continue
        directory = Path(options.work, name, str(job.number))
        report.say(f"{job}\n\n    cd {shlex.quote(str(directory))} && {shlex.join([options.sluice, *job.plan.sluice])}")
        if options.list:
            report.say(describe(job))
            continue
        try:
            report.results[str(job)] = compare(job, directory, options)
        except (BenchError, subprocess.CalledProcessError) as error:
            failed.append(str(job.number))
            report.say(f"Job {job.number} has failed, and its table stays: {error}")
            continue
        if not options.jobs:
            os.chdir(options.work)
            shutil.rmtree(directory)
    if not options.list:
        report.say(*everyday.against_peers(report.results), *everyday.against_builds(report.results))
        report.save()
    if failed:
        raise BenchError(f"these jobs have failed, and are not in the mean: {', '.join(failed)}")


if __name__ == "__main__":
    harness.start(main)
