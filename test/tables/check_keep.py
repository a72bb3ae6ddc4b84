"""Lets other engines change 30 tables while `sluice keep` runs on them, and is killed again and again.

Further tables are created and dropped, and one is damaged. In the end Spark must find the rows of the model in each
table, and in each version that was to be retained. After two more rounds only the damaged table is due.
"""

import argparse
import glob
import json
import logging
import os
import random
import re
import shutil
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

import kit
from keep_writers import RETENTION, SCHEMA, ByDeltalake, ByJava, ByPyiceberg, BySpark, Plain, Table, as_arrow
from pyiceberg.catalog import load_catalog

QUIET = 5  # seconds of --compact-after
# The names of Sluice's data files, manifests and records.
OF_SLUICE = re.compile(r"^part-\d{5}-.*-[0-9a-f]{8}-\d+.*\.parquet$|^table-|^expiry-|^stage-")


def make_tables() -> list[Table]:
    return [
        *(ByPyiceberg(f"python{i}") for i in range(6)),
        *(ByJava(f"java{i}", version=2 + i % 2) for i in range(4)),
        *(ByDeltalake(f"deltalake{i}", **{"delta.enableChangeDataFeed": str(i % 2 == 1).lower()}) for i in range(8)),
        *(BySpark(f"spark{i}") for i in range(2)),
        *(Plain(f"plain{i}") for i in range(10)),
    ]


class Keep:
    def __init__(self, binary: str, tables: list[Table]) -> None:
        directories = [t.target for t in tables if not t.target.startswith("table:")]
        self.command = [binary, "keep", "table:kit.*", *directories, "--catalog", kit.CATALOG, "--older-than", "0"]
        self.command += ["--compact-after", f"{QUIET}s", "--temp-dir", str(kit.WORK / "scratch")]
        self.expiry = ["--expire-snapshots", f"{RETENTION}s"]
        self.log = kit.WORK / "keep.log"
        self.kills = 0

    def run_and_kill(self, seconds: float, kills: int, rng: random.Random) -> None:
        """Runs keep for some time. Most kills come while a job has a record, and during some of the time two keeps run."""
        end = time.monotonic() + seconds
        with self.log.open("a") as log:
            while self.kills < kills:
                command = [*self.command, *self.expiry, "--every", "1s"]
                running = [subprocess.Popen(command, stdout=log, stderr=log) for _ in range(2 if self.kills % 5 == 4 else 1)]
                time.sleep(max(end - time.monotonic(), 0) / (kills - self.kills) * rng.uniform(0.5, 1))
                self.await_job(rng)
                ended = [p.returncode for p in running if p.poll() is not None]
                for p in running:
                    p.kill()
                    p.wait()
                assert not ended, f"keep has ended with {ended}:\n{self.log.read_text()[-3000:]}"
                self.kills += 1

    @staticmethod
    def await_job(rng: random.Random) -> None:
        pattern = rng.choice(["*_plan", "*_files", "*_try-1", "*_done", "expiry-*", "*"])
        deadline = time.monotonic() + 2
        # Path.glob fails if a job removes a directory during the search.
        while time.monotonic() < deadline and not glob.glob(f"*/_sluice/{pattern}", root_dir=kit.LAKE):
            time.sleep(0.002)

    def round(self, *flags: str) -> dict[str, Any]:
        done = subprocess.run([*self.command, *flags, "-o", "json"], capture_output=True, text=True, timeout=600)
        assert done.returncode == 1, f"want the exit code 1 for the damaged table, got {done.returncode}: {done.stderr}"
        return dict(json.loads(done.stdout))

    def expect_only(self, damaged: Table, *flags: str) -> None:
        due = [t for t in self.round("--dry-run", *flags)["tables"] if t["due"] or t["state"] != "good"]
        assert [(t["name"], t["state"]) for t in due] == [(damaged.target, "damaged")], f"due: {due}"


class PassingTables:
    """Tables in a nested namespace that are created, get rows, and are dropped with their files."""

    def __init__(self) -> None:
        self.catalog, self.names, self.created = load_catalog("kit", uri=kit.CATALOG), list[str](), 0
        self.catalog.create_namespace("kit.passing")

    def step(self) -> None:
        self.created += 1
        self.names.append(f"kit.passing.t{self.created}")
        table = self.catalog.create_table(self.names[-1], SCHEMA)
        for i in range(2):
            self.catalog.load_table(table.name()).append(as_arrow({i: "new"}))
        if len(self.names) > 2:
            location = self.catalog.load_table(self.names[0]).location()
            self.catalog.drop_table(self.names.pop(0))
            shutil.rmtree(location.removeprefix("file://").removeprefix("file:"), ignore_errors=True)


def damage(table: Table, rng: random.Random) -> None:
    table.step(rng, "append")
    before = set(table.directory.glob("part=*/*.parquet"))  # an expiry can remove any of these meanwhile
    table.step(rng, "append")
    added = set(table.directory.glob("part=*/*.parquet")) - before
    os.truncate(min(p for p in added if not OF_SLUICE.match(p.name)), 20)


def write(tables: list[Table], damaged: Table, until: threading.Thread, seconds: float, rng: random.Random) -> int:
    """Changes the tables while a thread runs, and returns the number of changes. One table of each format is busy."""
    weights = [8 if t.target.endswith(("python0", "deltalake0", "plain0")) else 1 for t in tables]
    passing, began, steps = PassingTables(), time.monotonic(), 0
    while until.is_alive() or time.monotonic() < began + seconds:
        steps += 1
        rng.choices(tables, weights)[0].step(rng)
        if steps % 40 == 0:
            passing.step()
        if weights[tables.index(damaged)] and time.monotonic() > began + seconds / 2:
            damage(damaged, rng)
            weights[tables.index(damaged)] = 0
    return steps


def age_empty_records() -> None:
    """Makes the records two days old that an expiry had created and not yet written when it was killed.

    Such a record stays for a day, because a running expiry has one, too. Few kills leave one, so one is added.
    """
    added = kit.LAKE / "python1" / "_sluice" / "expiry-empty"
    added.parent.mkdir(exist_ok=True)
    added.touch()
    earlier = time.time() - 2 * 24 * 3600
    for record in kit.LAKE.glob("*/_sluice/expiry-*"):
        if record.stat().st_size == 0:
            os.utime(record, (earlier, earlier))


def check_leftovers(table: Table) -> None:
    """Requires that no file of a killed job is left, after all earlier versions have expired."""
    named = table.named_files()
    left = list(table.directory.rglob("_sluice/*"))
    if named is not None:
        left += [p for p in table.directory.rglob("*.parquet") if OF_SLUICE.match(p.name) and p.name not in named]
    assert not left, f"{table.target}: left: {left}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("--kills", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    rng = random.Random(options.seed)
    tables = make_tables()
    logging.getLogger("pyiceberg").setLevel(logging.ERROR)  # it warns of each metadata file that the catalog has removed
    # The checks take longer than the retention.
    kit.run("SET spark.databricks.delta.vacuum.enforceTimeTravelWithinDeletedFileRetentionDuration = false")
    kit.run("CREATE VIEW ice.kit.view AS SELECT 1 AS one")
    for table in tables:
        table.step(rng)
    damaged = next(t for t in tables if t.target.endswith("deltalake7"))
    keep = Keep(options.binary, tables)
    killer = threading.Thread(target=keep.run_and_kill, args=(options.seconds, options.kills, random.Random(options.seed)))
    killer.start()
    steps = write(tables, damaged, killer, options.seconds, rng)
    assert keep.kills == options.kills, f"keep was killed {keep.kills} times"

    time.sleep(QUIET)
    for _ in range(2):
        keep.round(*keep.expiry)
    since = time.time() - RETENTION
    keep.expect_only(damaged)
    kit.forget_delta_logs()
    intact = [t for t in tables if t is not damaged]
    versions = 0
    for table in intact:
        table.check()
        for version in table.retained(since):
            table.check(version)
            versions += 1

    time.sleep(max(since + 2 * RETENTION + QUIET - time.time(), 0))  # all but the current versions have expired then
    age_empty_records()
    for _ in range(2):
        keep.round(*keep.expiry)
    keep.expect_only(damaged, *keep.expiry)
    kit.forget_delta_logs()
    for table in intact:
        table.check()
        check_leftovers(table)
    log = keep.log.read_text()
    counts = {word: log.count(word) for word in ("rewrote", "expired", "had died", "still due", "not kept", "refused")}
    print(f"{steps} changes, {keep.kills} kills, {versions} retained versions; lines of keep: {counts}")
    print(*(line for line in log.splitlines() if "not kept" in line or "refused" in line or "not ended" in line), sep="\n")
    assert Path(damaged.target).name in log, log
    assert min(counts["rewrote"], counts["expired"], counts["had died"]) > 0, log


if __name__ == "__main__":
    main()
