"""Compares everyday jobs with the faster of DuckDB and Polars, on a number of cores.

If the machine has these cores, the wall time is measured. Otherwise span.py estimates it. The time of Sluice is that of
its whole process, and the time of a peer or a DataFrame that of the call.
"""

from __future__ import annotations

import argparse
import os
import select
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

import duckdb

import chart
import span
from corejobs import JOBS, Call, make_data, programs
from datasets import DataSet, make
from measure import read_once

HERE = Path(__file__).resolve().parent
# The goal for more than two cores: no job is slower than its peer, and this is the geometric mean of the ratios.
MEAN = 1.5
PEERS = ("DuckDB", "Polars")
# A peer that takes this many times as long as the other runs only once. The speed of a machine drifts less.
FAR_SLOWER = 1.5


class Run(NamedTuple):
    seconds: float
    cpu: float
    megabytes: float  # of the output


def measure(program: Call | list[str], cores: int, estimate: bool) -> Run:
    def pin() -> None:
        os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:cores])

    command = program if isinstance(program, list) else [sys.executable, "-u", "-c", "\n".join(
        [program.start, "import os; print(); input(); before = sum(os.times()[:4])", program.job,
         "print(sum(os.times()[:4]) - before); input()"])]
    os.sync()
    began, before = time.monotonic(), sum(os.times()[2:4])
    with open("errors", "w") as errors, subprocess.Popen(
        command, env=os.environ | {"GOMAXPROCS": str(cores), "POLARS_MAX_THREADS": str(cores)}, bufsize=0,
        preexec_fn=span.share_one_core if estimate else pin, stdin=subprocess.PIPE, stderr=errors,
        stdout=subprocess.DEVNULL if isinstance(program, list) else subprocess.PIPE,
    ) as child:
        answers = child.stdout
        if answers and child.stdin and answers.readline():
            began = time.monotonic()
            child.stdin.write(b"\n")

        def ended() -> bool:
            return bool(select.select([answers], [], [], 0)[0]) if answers else child.poll() is not None

        samples = span.sample(child.pid, cores, ended) if estimate else []
        if answers:
            cpu = float(answers.readline() or 0)
        else:
            child.wait()
            cpu = sum(os.times()[2:4]) - before
        seconds = time.monotonic() - began
        child.communicate(b"\n")
    if child.returncode:
        sys.exit(f"bench: {command} failed: {Path('errors').read_text()[-500:]}")
    size = sum(path.stat().st_size for path in Path("out").rglob("*") if path.is_file())
    return Run(span.span(samples) if estimate else seconds, cpu, size / 1e6)


def count_rows(suffix: str) -> int:
    if suffix == "parquet":
        return int(duckdb.sql("select count(*) from 'out/**/*.parquet'").fetchall()[0][0])
    with open(f"out/all.{suffix}", "rb") as text:
        return sum(block.count(b"\n") for block in iter(lambda: text.read(1 << 20), b""))


def empty_output(name: str, engine: str) -> None:
    shutil.rmtree("out", ignore_errors=True)
    os.mkdir("out")
    if (name, engine) == ("compact", "Sluice"):
        shutil.copytree(JOBS[name].folder, "out/rows", copy_function=os.link)


def compare(name: str, cores: int, estimate: bool, options: argparse.Namespace) -> chart.Bar:
    """Prints a row of the table, and returns its medians."""
    runs: dict[str, list[Run]] = {}
    counts = set()
    read_once(Path(JOBS[name].folder))
    engines = programs(name, options.sluice, cores)
    for _ in range(options.pairs):
        for engine, program in engines.items():
            empty_output(name, engine)
            runs.setdefault(engine, []).append(measure(program, cores, estimate))
            counts.add(count_rows(JOBS[name].to))
        faster, slower = sorted(PEERS, key=lambda engine: runs[engine][0].seconds)
        if runs[slower][0].seconds > FAR_SLOWER * runs[faster][0].seconds:
            engines.pop(slower, None)
    shutil.rmtree("out")
    if len(counts) > 1:
        sys.exit(f"bench: {name}: the outputs have different numbers of rows: {sorted(counts)}")
    ratio = statistics.median(min(p.seconds for p in peers) / ours.seconds
                              for ours, *peers in zip(*(runs[engine] for engine in engines), strict=True))
    medians = {engine: Run(*map(statistics.median, zip(*some, strict=True))) for engine, some in runs.items()}
    cells = [f"{m.seconds:.2f}, {m.cpu:.1f}, {m.megabytes:.0f}" for m in medians.values()]
    peer = min(PEERS, key=lambda engine: medians[engine].seconds)
    bar = JOBS[name].bar if cores == 2 else 1
    print(f"| {name} | {' | '.join(cells)} | {ratio:.2f} | {bar}: {'held' if ratio >= bar else 'missed'} |", flush=True)
    return chart.Bar(JOBS[name].title, ratio, peer, medians["Sluice"].megabytes / medians[peer].megabytes)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("jobs", nargs="*", default=list(JOBS), metavar="JOB", help=f"some of: {', '.join(JOBS)}")
    parser.add_argument("--cores", default=[2, 8, 32], type=lambda text: list(map(int, text.split(","))),
                        help="numbers of cores and threads (default 2,8,32)")
    parser.add_argument("--estimate", action="store_true", help="also if the machine has the cores")
    parser.add_argument("--pairs", type=int, default=3, help="runs of each engine")
    parser.add_argument("--chart", type=os.path.abspath, help="an SVG file for the ratios on the first number of cores")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and outputs")
    parser.set_defaults(threads=2, timeout=900)  # for making a data set
    options = parser.parse_args()
    if unknown := set(options.jobs) - set(JOBS):
        parser.error(f"no job is called {unknown.pop()!r}; there are {', '.join(JOBS)}")
    return options


def main() -> None:
    options = parse_options()
    os.environ["SLUICE_BINARY"] = options.sluice
    work = Path(options.work, "cores")
    work.mkdir(parents=True, exist_ok=True)
    for folder in {work / JOBS[name].folder for name in options.jobs}:
        if folder.name == "floats":
            folder.unlink(missing_ok=True)
            folder.symlink_to(make(DataSet("floats", 5_000_000, 8), options).path)
        elif not folder.exists():
            make_data(folder, options.sluice)
    os.chdir(work)
    for cores in options.cores:
        estimate = options.estimate or cores > len(os.sched_getaffinity(0))
        print(f"\n{cores} cores, {'estimated' if estimate else 'measured'}: wall s, CPU s, MB written\n\n"
              "| job | Sluice | DuckDB | Polars | faster peer / Sluice | bar |\n|---|---:|---:|---:|---:|---|", flush=True)
        bars = [compare(name, cores, estimate, options) for name in options.jobs]
        if options.chart and cores == options.cores[0]:
            Path(options.chart).write_text(chart.draw(bars, cores))
        mean = statistics.geometric_mean(bar.ratio for bar in bars)
        print(f"\ngeometric mean: {mean:.2f}" + f" (bar {MEAN})" * (cores > 2), flush=True)


if __name__ == "__main__":
    main()
