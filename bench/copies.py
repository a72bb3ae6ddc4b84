"""Compares the CPU time of jobs that copy column chunks with that of Polars. Exits with 1 if a job misses its bar.

The input is eight days of 100,000 events in time order, each a file with pyarrow's defaults. Both write Snappy, as the
input has it.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
from pathlib import Path

import everyday
import harness
from datasets import check
from measure import BenchError, pin_to_cores, read_once

DAYS, ROWS = 8, 100_000
THREADS = 2
MAX_CPU_SHARE = 0.35
HALF = ["event_id", "type", "user_id", "seq", "amount", "is_new", "platform", "campaign", "user_agent", "tags"]
FILE = "'out/all.parquet'"
# The arguments of Sluice, and the steps and the target of Polars.
JOBS = {
    "merge": (["convert", "in", "out/all.parquet"], "", FILE),
    "select": (["convert", "in", "out/all.parquet", "--select", ",".join(HALF)], f".select({HALF})", FILE),
    "by-day": (["repartition", "in", "--partition-by", "date(ts) as dt", "--out", "out/rows"],
               ".with_columns(dt=pl.col('ts').dt.date())",
               "pl.PartitionBy('out/rows', key='dt', include_key=False), mkdir=True"),
}
# Runs in a process of its own, whose memory does not count for the jobs. The generated events take eight minutes.
SPREAD = f"""
import datetime, pyarrow as pa, pyarrow.compute as pc, pyarrow.parquet as pq
events = pq.read_table('generated').sort_by('ts')
for day in range({DAYS}):
    rows = events.slice(day * {ROWS}, {ROWS})
    for name in 'ts', 'received_at':
        later = pc.add(rows[name], pa.scalar(datetime.timedelta(days=day, hours=1)))
        rows = rows.set_column(rows.schema.get_field_index(name), rows.schema.field(name), later)
    pq.write_table(rows, f'days/{{day}}.parquet')
"""


def make_input(sluice: str) -> None:
    for directory in "generated", "days":
        shutil.rmtree(directory, ignore_errors=True)
    Path("days").mkdir()
    subprocess.run([sluice, "gen", "events", "--out", "generated", "--rows", str(DAYS * ROWS), "--files", str(DAYS)],
                   check=True, capture_output=True)
    subprocess.run([sys.executable, "-c", SPREAD], check=True)
    shutil.rmtree("generated")
    Path("days").rename("in")


def compare(name: str, options: argparse.Namespace) -> harness.Result:
    arguments, steps, target = JOBS[name]
    polars = everyday.polars_call(f"pl.scan_parquet('in/*.parquet'){steps}.sink_parquet({target}, compression='snappy')")
    return everyday.compare(lambda binary: [binary, *arguments], {"Polars": polars},
                            lambda *_: check("rows", "out", "parquet"), options)


def main() -> None:
    options = everyday.parse_options(argparse.ArgumentParser(description=__doc__.splitlines()[0]))
    pin_to_cores(THREADS)
    everyday.set_threads(THREADS)
    report = harness.Report("copies", options.work, options.sluice)
    work = Path(options.work, "copies")
    work.mkdir(parents=True, exist_ok=True)
    os.chdir(work)
    if not Path("in").exists():
        make_input(options.sluice)
    read_once(Path("in"))
    rows, missed = [], []
    for name in JOBS:
        result = report.results[name] = compare(name, options)
        if "Polars" not in result.runs:
            raise BenchError(f"{name}: Polars has no result: {result.left_out or 'add it to --peers'}")
        share = result.ratio(everyday.SLUICE, "Polars", "cpu")
        figures = [result.median(engine, metric) for metric in ("cpu", "size") for engine in (everyday.SLUICE, "Polars")]
        rows.append([name, *figures, share, harness.verdict(share <= MAX_CPU_SHARE)])
        missed += [name] * (share > MAX_CPU_SHARE)
    titles = ["job", "CPU s", "of Polars", "MB out", "of Polars", "CPU time / Polars", f"at most {MAX_CPU_SHARE}"]
    report.say(harness.table(titles, rows))
    report.save()
    if missed:
        raise BenchError(f"these jobs miss their bar: {', '.join(missed)}")


if __name__ == "__main__":
    harness.start(main)
