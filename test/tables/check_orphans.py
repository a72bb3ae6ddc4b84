"""Removes orphans while Spark writes, and compares them with those of remove_orphan_files and VACUUM.

The arguments are the binary, the first seed, and the number of histories of each format.
"""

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
from delta_common import sluice

BINARY = sys.argv[1]
LONG_AGO = time.time() - 10 * 86400
VALUES = ["a b", "50%", "x/y", None]
ROWS = "SELECT id, element_at(array('a b', '50%', 'x/y', NULL), int(id % 4) + 1) AS p FROM range({}, {})"


class Iceberg:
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


class Delta:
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
        for commit in sorted(self.dir.glob("_delta_log/*.json"))[: self.first + 1]:
            commit.write_text(re.sub(r'(imestamp":)\d+', rf"\g<1>{int(LONG_AGO * 1000)}", commit.read_text()))
            commit.with_name(f".{commit.name}.crc").unlink(missing_ok=True)
        kit.forget_delta_logs()

    def kept(self):
        return range(self.first, len(list(self.dir.glob("_delta_log/*.json"))))

    def current(self):
        return self.kept()[-1]

    def orphans(self):
        return [row["path"] for row in kit.sql(f"VACUUM {self.name} DRY RUN")]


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
    named = [Path(name.removeprefix("file:")) for name in table.orphans()]
    theirs = {path if path.exists() else Path(unquote(str(path))) for path in named} & before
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


kit.run("SET spark.sql.sources.parallelPartitionDiscovery.parallelism = 1")  # VACUUM would run 10,000 tasks
# These save CPU time on tiny tables.
kit.run("SET spark.sql.codegen.factoryMode = NO_CODEGEN")
kit.run("SET spark.sql.constraintPropagation.enabled = false")
for number in range(int(sys.argv[3])):
    play(Iceberg, int(sys.argv[2]) + number)
    play(Delta, int(sys.argv[2]) + number)
