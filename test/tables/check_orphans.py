"""Removes orphans while Spark writes, and compares them with those of remove_orphan_files and VACUUM. Then a second
table shares the files, and Spark reads all retained snapshots of both after rounds of expiry and removal.

The arguments are the binary, the first seed, and the number of histories of each format.
"""

import copy
import os
import random
import re
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import unquote

import kit
import pyarrow.parquet as pq
from delta_common import sluice

BINARY = sys.argv[1]
LONG_AGO = time.time() - 10 * 86400
KEEP = ["keep", "--compact-after", "0s"]
VALUES = ["a b", "50%", "x/y", None]
ROWS = "SELECT id, element_at(array('a b', '50%', 'x/y', NULL), int(id % 4) + 1) AS p FROM range({}, {})"


class Iceberg:
    expiry, verbs = "0s", (["compact"], KEEP)

    def __init__(self, seed, rng):
        self.short = f"orphans{seed}"
        self.name, self.dir = f"ice.kit.{self.short}", kit.LAKE / "kit" / self.short
        self.ours = [f"table:kit.{self.short}", "--catalog", kit.CATALOG]
        self.properties = {
            "format-version": rng.choice("23"),
            "write.delete.mode": rng.choice(["merge-on-read", "copy-on-write"]),
            "write.object-storage.enabled": rng.choice(["true", "false"]),
            "write.metadata.previous-versions-max": "2",
        }

    def forget(self, rng):
        """Expires snapshots without their files, as pyiceberg does."""
        kit.run(f"ALTER TABLE {self.name} CREATE {rng.choice(['TAG', 'BRANCH'])} r AS OF VERSION {rng.choice(self.kept())}")
        expiry = kit.java_table(self.short).expireSnapshots().expireOlderThan(int(time.time() * 1000))
        expiry.retainLast(rng.randint(1, 2)).cleanExpiredFiles(False).commit()

    def kept(self):
        return [s["snapshot-id"] for s in kit.load(self.short)["metadata"]["snapshots"]]

    def current(self):
        return kit.load(self.short)["metadata"]["current-snapshot-id"]

    def orphans(self):
        rows = kit.sql(f"CALL ice.system.remove_orphan_files(table => 'kit.{self.short}', dry_run => true)")
        return [row["orphan_file_location"] for row in rows]

    def grow_old(self, rng):
        """All snapshots are old enough already."""

    def second(self, seed, rng):
        """Returns a registered copy that has continued, or a table that has borrowed the files."""
        if seed % 3 == 0:
            listed = kit.sql(f"SELECT file_path FROM {self.name}.data_files")
            return borrower(self, seed, rng, [Path(row["file_path"].removeprefix("file:")) for row in listed])
        other = copy.copy(self)
        other.short, other.name = f"{self.short}_moved", f"{self.name}_moved"
        location = kit.load(self.short)["metadata-location"]
        kit.rest("POST", "/kit/register", {"name": other.short, "metadata-location": location})
        for step in range(5, 7):
            change(other, [], step, rng)
        return other


class Delta:
    expiry, verbs = "5d", (["compact"], KEEP)

    def __init__(self, seed, rng):
        self.dir = kit.LAKE / f"orphans{seed}"
        self.name, self.ours = f"delta.`{self.dir}`", [self.dir]
        self.properties = {
            "delta.enableDeletionVectors": rng.choice(["true", "false"]),
            # Spark creates no table with both.
            **rng.choice([{"delta.enableChangeDataFeed": "true"}, {"delta.columnMapping.mode": "name"}, {}]),
            "delta.deletedFileRetentionDuration": "interval 3 days",
        }
        self.first = 0

    def forget(self, rng):
        """Moves the first commits into the past, so that their tombstones have ended."""
        self.first = rng.choice(self.kept())
        self.backdate(slice(self.first + 1), LONG_AGO)

    def grow_old(self, rng):
        """Leaves versions that only the age of the expiry protects."""
        self.forget(rng)
        self.backdate(slice(self.first + 1, None), time.time() - 4 * 86400)

    def second(self, seed, rng):
        """Returns a shallow clone, or an Iceberg table in the same directory."""
        if seed % 2 == 0:
            other = Delta(f"{seed}_clone", rng)
            kit.run(f"CREATE TABLE {other.name} SHALLOW CLONE {self.name}")
            self.verbs = [[*KEEP, "--exclude", other.dir]]
            return other
        listed = kit.spark().table(self.name).inputFiles()
        other = borrower(self, seed, rng, [local(name) for name in listed])
        # Sluice now changes the directory only as the Iceberg table.
        sluice(BINARY, "compact", *self.ours, "--expire-snapshots", self.expiry, codes=(2,))
        self.verbs, self.ours = [["keep", "--compact-after", "1000h"]], other.ours
        return other

    def backdate(self, versions, to):
        for commit in sorted(self.dir.glob("_delta_log/*.json"))[versions]:
            commit.write_text(re.sub(r'(imestamp":)\d+', rf"\g<1>{int(to * 1000)}", commit.read_text()))
            commit.with_name(f".{commit.name}.crc").unlink(missing_ok=True)
        kit.forget_delta_logs()

    def kept(self):
        return range(self.first, len(list(self.dir.glob("_delta_log/*.json"))))

    def current(self):
        return self.kept()[-1]

    def orphans(self):
        return [row["path"] for row in kit.sql(f"VACUUM {self.name} DRY RUN")]


def borrower(table, seed, rng, paths):
    """Returns a new Iceberg table in the directory of a table, which lists some of its files and has its own, too."""
    other = Iceberg(f"{seed}_in_{type(table).__name__.lower()}", rng)
    kit.run(f"CREATE TABLE {other.name} (id bigint, p string) USING iceberg LOCATION '{table.dir}'")
    java = kit.java_table(other.short)
    append = java.newAppend()
    for path in paths:
        file = kit.gateway().jvm.org.apache.iceberg.DataFiles.builder(java.spec()).withPath(str(path))
        file.withFileSizeInBytes(path.stat().st_size).withRecordCount(pq.read_metadata(path).num_rows)
        append.appendFile(file.build())
    append.commit()
    kit.run(f"INSERT {rng.choice(['INTO', 'OVERWRITE'])} {other.name} {ROWS.format(2000, 2040)}")
    return other


def local(name):
    """Returns the file that Spark names. It escapes only some of its paths."""
    path = Path(name.removeprefix("file:"))
    return path if path.exists() else Path(unquote(str(path)))


def files(table):
    return {path for path in table.dir.rglob("[!.]*") if path.is_file() and "_delta_log" not in path.parts}


def contents(table, versions):
    each = (f"SELECT {v} AS v, id, p FROM {table.name} VERSION AS OF {v}" for v in versions)
    return sorted((row["v"], row["id"], row.get("p")) for row in kit.sql(" UNION ALL ".join(each)))


def change(table, ids, step, rng):
    """Makes a commit, and returns the ids that the table has afterwards."""
    mode, new = rng.choice(["INTO", "OVERWRITE"]), range(40 * step, 40 * step + 40)
    if rng.choice([False, True]):
        kit.run(f"DELETE FROM {table.name} WHERE id % 7 = {step}")
        return [i for i in ids if i % 7 != step]
    kit.run(f"INSERT {mode} {table.name} {ROWS.format(new.start, new.stop)}")
    return [*ids, *new] if mode == "INTO" else new


def play(kind, seed):
    rng = random.Random(seed)
    table = kind(seed, rng)
    properties = ", ".join(f"'{key}' = '{value}'" for key, value in table.properties.items())
    layout = rng.choice(["", "PARTITIONED BY (p)"])
    kit.run(f"CREATE TABLE {table.name} USING {kind.__name__} {layout} TBLPROPERTIES ({properties}) AS {ROWS.format(0, 40)}")
    ids = range(40)
    ids_of = {table.current(): ids}
    for step in range(1, 4):
        ids = change(table, ids, step, rng)
        ids_of[table.current()] = ids
    table.forget(rng)
    example = rng.choice(sorted(path for path in files(table) if path.suffix == ".parquet"))
    shutil.copy(example, example.with_name("failed.parquet"))
    for path in files(table):
        if "_change_data" not in path.parts:  # for VACUUM, only their own time protects these
            os.utime(path, (LONG_AGO, LONG_AGO))
    shutil.copy(example, example.with_name("young.parquet"))

    before, versions = files(table), table.kept()
    theirs = {local(name) for name in table.orphans()} & before
    with ThreadPoolExecutor() as pool:
        removal = pool.submit(sluice, BINARY, "keep", *table.ours, "--remove-orphans", "3d", "--compact-after", "1000h")
        kit.run(f"INSERT INTO {table.name} {ROWS.format(1000, 1040)}")
        removal.result()
    gone = before - files(table)
    # The writer's commit moves one more metadata file out of the log.
    assert gone >= theirs, (seed, theirs - gone)
    assert [path.suffix for path in gone - theirs] in ([], [".json"]), (seed, gone - theirs)
    versions = [*versions, table.current()]
    ids_of[versions[-1]] = [*ids, *range(1000, 1040)]
    assert contents(table, versions) == sorted((v, i, VALUES[i % 4]) for v in versions for i in ids_of[v]), seed
    print(f"{kind.__name__} {seed}: {len(gone)} of {len(before)} files were orphans")
    share(table, ids_of, seed, rng)


def maintain(table, ids_of, ids, rng):
    """Overwrites a table, expires it, removes its orphans, and returns the number of files that went."""
    kit.run(f"INSERT OVERWRITE {table.name} {ROWS.format(ids.start, ids.stop)}")
    ids_of[table.current()] = ids
    table.grow_old(rng)
    failed = table.dir / "failed.parquet"
    failed.touch()
    before = files(table)
    for path in before:
        os.utime(path, (LONG_AGO, LONG_AGO))
    sluice(BINARY, *rng.choice(table.verbs), *table.ours, "--expire-snapshots", table.expiry, "--remove-orphans", "3d")
    assert not failed.exists(), table.name
    kit.forget_delta_logs()
    ids_of[table.current()] = ids  # a compaction may have committed
    versions = table.kept()
    assert contents(table, versions) == sorted((v, i, VALUES[i % 4]) for v in versions for i in ids_of[v]), table.name
    return len(before - files(table))


def share(table, ids_of, seed, rng):
    """Continues a history with one round alone, and two next to a second table."""
    alone = maintain(table, ids_of, range(3000, 3040), rng)
    other = table.second(seed, rng)
    versions = other.kept()
    theirs = contents(other, versions)
    assert theirs, seed
    shared = [maintain(table, ids_of, range(start, start + 40), rng) for start in [4000, 5000]]
    assert contents(other, versions) == theirs, seed
    print(f"then {alone} files went, and {shared} next to {other.name}")


kit.run("SET spark.sql.sources.parallelPartitionDiscovery.parallelism = 1")  # VACUUM would run 10,000 tasks
# These save CPU time on tiny tables.
kit.run("SET spark.sql.codegen.factoryMode = NO_CODEGEN")
kit.run("SET spark.sql.constraintPropagation.enabled = false")
for number in range(int(sys.argv[3])):
    play(Iceberg, int(sys.argv[2]) + number)
    play(Delta, int(sys.argv[2]) + number)
