"""Compares the compaction of many small files with `optimize` of deltalake, and with another commit of Sluice.

Each table is made once. Every run compacts a copy of hard links, whose rows are then checked.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import commits
import harness
from bars import Bar, judge
from datasets import DataSet, make
from measure import BenchError, Usage, pin_to_cores, read_once, run_prepared, run_process
from tables import printed, script

LOG = "_delta_log"
# The least ratio of wall times, deltalake / Sluice, for the tables of events.
BARS = {"snappy": 2.2, "zstd": 1.7}


@dataclass(frozen=True)
class Scenario:
    """Each file of the source becomes a file in each of 10 partitions."""

    source: DataSet
    writer: str  # of the small files; see compactiondata.py
    plain: bool = False  # Sluice gets the files without the log
    has_bar: bool = False


EVENTS = DataSet("events", 2_000_000, 100)
SCENARIOS = {
    "delta": Scenario(EVENTS, "deltalake", has_bar=True),
    "directory": Scenario(EVENTS, "deltalake", plain=True, has_bar=True),
    "spark": Scenario(EVENTS, "spark"),
    "lineitem": Scenario(DataSet("lineitem", 6_000_000, 100), "duckdb"),
}


class Table:
    """The table of a scenario in one codec."""

    def __init__(self, scenario: Scenario, codec: str, options: argparse.Namespace) -> None:
        self.scenario, self.codec, self.options = scenario, codec, options
        source = scenario.source.resized(options.rows, options.files)
        work = options.work / "compaction"
        self.dir = work / f"{source.name}-{scenario.writer}-{codec}"
        self.copy, self.scratch, self.log = work / "copy", work / "scratch", work / "process.log"
        if not self.dir.exists():
            partial = self.dir.with_suffix(".partial")
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir(parents=True)
            subprocess.run(script("compactiondata.py", scenario.writer, partial, make(source, options).path, codec),
                           check=True)
            partial.rename(self.dir)
        self.before = printed(script("compactiondata.py", "content", self.dir, options.threads, 1))
        read_once(self.dir)

    def compact(self, name: str) -> Usage:
        options = self.options
        if name == "deltalake":
            command = script("tablepeers.py", "deltalake", options.threads, self.copy, self.codec)
            return run_prepared(command, self.log, options.timeout)
        return run_process([options.sluice if name == "sluice" else commits.program(name), "compact", str(self.copy),
                            "--compression", self.codec, "--threads", str(options.threads), "--temp-dir",
                            str(self.scratch), "--progress", "none"], self.log, options.timeout)

    def prepare(self, name: str) -> None:
        shutil.rmtree(self.copy, ignore_errors=True)
        # Writers change _last_checkpoint in place, which would change the original through the link.
        left_out = LOG if self.scenario.plain and name != "deltalake" else "_last_checkpoint"
        shutil.copytree(self.dir, self.copy, copy_function=os.link, ignore=shutil.ignore_patterns(left_out))

    def check(self, name: str, _first: bool) -> harness.Output:
        found = printed(script("compactiondata.py", "content", self.copy, self.options.threads, self.options.scans))
        shutil.rmtree(self.copy)
        if found["files"] >= self.before["files"]:
            raise BenchError(f"{name} has not reduced the number of files")
        return harness.Output({"content": found["content"]}, found["files"], found["bytes"] / 1e6,
                              {"scan": found["seconds"]})


def compare(name: str, table: Table, peers: list[str], report: harness.Report) -> None:
    before = table.before
    result = harness.compare(["sluice", *peers], table.options.pairs, prepare=table.prepare, run=table.compact,
                             check=table.check, expected={"content": before["content"]})
    report.add(f"compaction, {name}: {before['files']:,} files of {table.scenario.writer}, "
               f"{before['bytes'] / 1e6:.0f} MB, {table.codec}", result)
    report.say(harness.table(["", "DuckDB's scan s"], ([each, result.median(each, "scan")] for each in result.runs)))
    if table.scenario.has_bar:
        report.say(judge([Bar("wall", "deltalake", BARS[table.codec])], result, ()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenarios", nargs="*", help=f"{', '.join(SCENARIOS)}; default all")
    parser.add_argument("--sluice", default="bin/sluice")
    parser.add_argument("--peers", default="deltalake", help=f"separated by commas; default deltalake; {commits.HELP}")
    parser.add_argument("--work", type=Path, default=Path("bench/data"), help="the directory for the tables")
    parser.add_argument("--rows", type=int, help="default 2,000,000 events, or 6,000,000 of lineitem")
    parser.add_argument("--files", type=int, help="in each of the 10 partitions; default 100")
    parser.add_argument("--codec", choices=list(BARS), help="default both")
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--scans", type=int, default=3, help="how often DuckDB reads each result; the fastest counts")
    parser.add_argument("--threads", type=int, default=2)
    parser.add_argument("--timeout", type=float, default=3600, help="seconds for a run")
    options = parser.parse_args()
    if unknown := set(options.scenarios) - SCENARIOS.keys():
        parser.error(f"no scenario {min(unknown)}: choose among {', '.join(SCENARIOS)}")
    peers = options.peers.split(",")
    commits.builds(peers, ["deltalake"])
    options.work = options.work.absolute()
    pin_to_cores(options.threads)
    report = harness.Report("compaction", options.work, options.sluice)
    for name in options.scenarios or SCENARIOS:
        for codec in [options.codec] if options.codec else BARS:
            compare(name, Table(SCENARIOS[name], codec, options), peers, report)
    report.save()


if __name__ == "__main__":
    harness.start(main)
