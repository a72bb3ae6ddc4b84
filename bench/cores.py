"""Compares everyday jobs with the fastest peer, or with other builds, on a number of cores.

If the machine has these cores, the wall time is measured. Otherwise span.py estimates it, for builds only. The time of
Sluice is that of its whole process, and the time of a peer or a DataFrame that of the call.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import everyday
import harness
from corejobs import JOBS, calls, program
from datasets import DataSet, check, make
from measure import Program, Usage, read_once


def prepare(name: str, engine: str) -> None:
    everyday.empty_output(engine)
    if name == "compact" and not everyday.is_peer(engine):
        everyday.link_input(JOBS[name].folder)


def compare(name: str, options: argparse.Namespace, run: Callable[[Program], Usage]) -> harness.Result:
    print(name, file=sys.stderr)
    folder = Path(JOBS[name].folder)
    if folder.name == "floats":
        folder.unlink(missing_ok=True)
        folder.symlink_to(make(DataSet("floats", 5_000_000, 8), options).path)
    elif not folder.exists():
        subprocess.run([sys.executable, everyday.HERE / "shapes.py", folder, options.sluice], check=True)
    read_once(folder)
    return everyday.compare(
        lambda binary: program(name, binary, options.threads), calls(name), lambda *_: check("rows", "out", JOBS[name].to),
        options, partial(prepare, name), run)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"some of: {', '.join(JOBS)}")
    everyday.add_cores(parser)
    options = everyday.parse_options(parser)
    if unknown := set(options.jobs) - set(JOBS):
        parser.error(f"no job is called {unknown.pop()!r}; there are {', '.join(JOBS)}")
    run = everyday.use_cores(options)
    report = harness.Report(everyday.report_name("cores", options, options.threads == 2 and not options.estimate),
                            options.work, options.sluice)
    work = Path(options.work, "cores")
    work.mkdir(parents=True, exist_ok=True)
    os.chdir(work)
    try:
        for name in options.jobs or JOBS:
            report.results[name] = compare(name, options, run)
    finally:
        report.say(everyday.cores(options), *everyday.against_peers(report.results),
                   *everyday.against_builds(report.results))
        for name, ratio in everyday.ratios(report.results).items():
            if ratio < (bar := JOBS[name].bar if options.threads == 2 else 1):
                report.say(f"{name} misses its bar of {bar}.")
        report.save()


if __name__ == "__main__":
    harness.start(main)
