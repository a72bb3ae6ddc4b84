"""Compares the compaction of Iceberg and Delta tables with that of Spark, iceberg-go and deltalake.

Each table is made once. After each run its rows are checked and the new files are removed, which restores it.
"""

from __future__ import annotations

import argparse
import json
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

import commits
import harness
from bars import FASTEST, Bar, Limit, judge
from measure import BenchError, Usage, pin_to_cores, read_once, run_prepared, run_process

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Shape:
    """The history of a table: appends, and then commits with equality deletes. Each has a file for each partition."""

    rows: int
    files: int
    partitions: int
    codec: str
    changes: int = 0  # keys that the later commits delete
    commits: int = 0
    upserts: bool = False  # they add a new row for each key
    delta: bool = False

    @property
    def appends(self) -> int:
        return self.files // self.partitions


@dataclass(frozen=True)
class Scenario:
    shape: Shape
    peers: tuple[str, ...]
    bars: tuple[Bar | Limit, ...]
    flags: tuple[str, ...] = ()  # for Sluice


def scenarios(rows: int, files: int, codec: str | None) -> dict[str, Scenario]:
    """Each format has the codec that its writers use by default."""
    appends = Shape(rows, files, 10, codec or "zstd")
    bars = (Bar("wall", FASTEST, at_least=2), Bar("rss", FASTEST, at_least=2))
    iceberg = Scenario(appends, ("iceberg-go", "spark"), (*bars, Bar("wall", "spark", at_least=6)))
    keys = Shape(rows * 5 // 2, 20, 1, appends.codec, changes=2 * rows, commits=20)
    return {
        "iceberg": iceberg,
        "upserts": replace(iceberg, shape=replace(appends, changes=rows // 5, commits=appends.appends, upserts=True)),
        "delta": Scenario(replace(appends, codec=codec or "snappy", delta=True), ("deltalake",), bars),
        "keys": Scenario(keys, (), (Limit("rss", "sluice", round(256 * 2**20 / 1e6, 1)),), ("--memory-limit", "256MiB")),
    }


def script(name: str, *arguments: object) -> list[str]:
    return [sys.executable, str(HERE / name), *map(str, arguments)]


def printed(command: list[str]) -> dict[str, Any]:
    found: dict[str, Any] = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)
    return found


@contextmanager
def serve(directory: Path) -> Iterator[str]:
    """Runs the catalog of the tables in a directory, and returns its URI."""
    with subprocess.Popen(script("tablecatalog.py", directory), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as catalog:
        assert catalog.stdout
        yield catalog.stdout.readline().strip()


class Table:
    """The table of a scenario, and the programs that compact it."""

    def __init__(self, scenario: Scenario, options: argparse.Namespace, catalog: str) -> None:
        self.scenario, self.options, self.catalog = scenario, options, catalog
        shape = asdict(scenario.shape)
        self.dir = options.work / "_".join(["t", *(str(value).lower() for value in shape.values())])
        self.name, self.log = f"bench.{self.dir.name}", options.work / "process.log"
        record = self.dir.with_suffix(".json")
        if not record.exists():
            shutil.rmtree(self.dir, ignore_errors=True)
            content = printed(script("tabledata.py", "make", self.dir, json.dumps(shape)))
            record.write_text(json.dumps({"content": content, "paths": list(map(str, self.dir.rglob("*")))}))
        made = json.loads(record.read_text())
        self.content, self.paths = made["content"], set(made["paths"])
        self.restore()
        read_once(self.dir)

    def restore(self) -> None:
        for path in sorted(self.dir.rglob("*"), reverse=True):
            if str(path) not in self.paths:
                path.rmdir() if path.is_dir() else path.unlink()
        # It may name a checkpoint of the last run.
        (self.dir / "_delta_log/_last_checkpoint").unlink(missing_ok=True)

    def process(self, command: list[str]) -> Usage:
        return run_process(command, self.log, self.options.timeout)

    def sluice(self, program: str = "") -> Usage:
        shape = self.scenario.shape
        table = [str(self.dir), "--compression", shape.codec] if shape.delta else [self.name, "--catalog", self.catalog]
        program = program or self.options.sluice
        return self.process([program, "compact", *table, "--threads", str(self.options.threads), "--temp-dir",
                             str(self.options.work / "scratch"), "--progress", "none", *self.scenario.flags])

    def iceberg_go(self) -> Usage:
        program = self.options.work / "icebergo"
        if not program.exists():
            subprocess.run(["go", "build", "-o", str(program), "./icebergo"], cwd=HERE, check=True)
        return self.process([str(program), self.catalog, self.name])

    def spark(self) -> Usage:
        command = script("tablepeers.py", "spark", self.options.threads, self.options.work, self.catalog, self.name)
        return run_prepared(command, self.log, self.options.timeout)

    def deltalake(self) -> Usage:
        command = script("tablepeers.py", "deltalake", self.options.threads, self.dir, self.scenario.shape.codec)
        return run_prepared(command, self.log, self.options.timeout)

    def run(self, name: str) -> Usage:
        plans: dict[str, Callable[[], Usage]] = {
            "sluice": self.sluice, "iceberg-go": self.iceberg_go, "spark": self.spark, "deltalake": self.deltalake}
        return self.sluice(commits.program(name)) if commits.is_build(name) else plans[name]()

    def check(self, name: str, _first: bool) -> harness.Output:
        found = printed(script("tabledata.py", "content", self.dir))
        if found["files"] >= self.scenario.shape.files:
            raise BenchError(f"{name} has not reduced the number of files")
        return harness.Output({fact: found.get(fact) for fact in self.content}, found["files"], found["bytes"] / 1e6)


def compare(name: str, table: Table, peers: list[str], builds: list[str], report: harness.Report) -> None:
    try:
        result = harness.compare(["sluice", *builds, *peers], table.options.pairs, prepare=lambda _: table.restore(),
                                 run=table.run, check=table.check, expected=table.content, peers=peers + builds)
    finally:
        table.restore()
    shape = table.scenario.shape
    changes = f", then {shape.changes:,} keys in {shape.commits} commits" if shape.commits else ""
    report.add(f"compaction, {name}: {shape.rows:,} rows in {shape.files:,} files{changes}, {shape.codec}", result)
    report.say(judge(table.scenario.bars, result, [("sluice", peer) for peer in peers]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenarios", nargs="*", help="iceberg, upserts, delta or keys; default all")
    parser.add_argument("--sluice", default="bin/sluice")
    parser.add_argument("--work", type=Path, default=Path("bench/data"), help="the directory for the tables")
    parser.add_argument("--rows", type=int, default=10_000_000, help="a fifth as many upserts, twice as many keys")
    parser.add_argument("--files", type=int, default=2000, help="a tenth as many commits of upserts")
    parser.add_argument("--codec", choices=["zstd", "snappy"], help="default zstd for Iceberg, snappy for Delta")
    parser.add_argument("--peers", help=f"only these, separated by commas; {commits.HELP}")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--threads", type=int, default=2)
    parser.add_argument("--timeout", type=float, default=3600, help="seconds for a run")
    options = parser.parse_args()
    if options.files < 50 or options.files % 10 or options.rows % (5 * options.files) or options.rows % 40:
        parser.error("want 50 files or more, in tens, and rows that are a multiple of 40 and of five times the files")
    known = scenarios(options.rows, options.files, options.codec)
    if unknown := set(options.scenarios) - known.keys():
        parser.error(f"no scenario {min(unknown)}: choose among {', '.join(known)}")
    options.work = options.work.absolute() / "tables"
    options.work.mkdir(parents=True, exist_ok=True)
    others = list(filter(commits.is_build, (options.peers or "").split(",")))
    for peer in others:
        commits.program(peer)
    pin_to_cores(options.threads)
    report = harness.Report("tables", options.work.parent, options.sluice)
    with serve(options.work) as catalog:
        for name in options.scenarios or known:
            scenario = known[name]
            peers = [peer for peer in scenario.peers if options.peers is None or peer in options.peers.split(",")]
            compare(name, Table(scenario, options, catalog), peers, others, report)
    report.save()


if __name__ == "__main__":
    harness.start(main)
