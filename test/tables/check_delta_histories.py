"""Makes random histories of Delta tables with Spark, deltalake and Sluice, and compares all three readers with a model.

Odd seeds make tables without features, which all three write. Even seeds make tables with random features, which Spark
and Sluice write.
"""

import argparse
import collections
import copy
import functools
import json
import random
import re
import shutil
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import kit
import pyarrow.parquet as pq
from delta_common import Row, query, sluice
from delta_model import COLUMNS, EPOCH, Model, expect_rows
from deltalake import DeltaTable, write_deltalake

CHECKPOINT_INTERVAL = 3
RETENTION = "delta.deletedFileRetentionDuration"
# Each feature has the values of its property.
FEATURES = {
    "delta.columnMapping.mode": ["name", "id"],
    "delta.enableDeletionVectors": ["true"],
    "delta.enableRowTracking": ["true"],
    "delta.enableInCommitTimestamps": ["true"],
    "delta.enableTypeWidening": ["true"],
    "delta.dataSkippingNumIndexedCols": ["3", "-1"],
}


@functools.cache
def spark() -> Any:
    """A session that lists no files in its checksums. Spark compares such a list with a checkpoint in 10,000 tasks."""
    session = kit.spark().newSession()
    session.conf().set("spark.databricks.delta.allFilesInCrc.enabled", "false")
    return session


def sql(statement: str) -> list[Row]:
    return [json.loads(row) for row in spark().sql(statement).toJSON().collectAsList()]


class History:
    """A table, and its model. A method whose name begins with that of a writer is a step."""

    def __init__(self, binary: str, work: Path, seed: int) -> None:
        self.binary, self.work, self.rng = binary, work, random.Random(seed)
        self.dir = work / "table"
        self.featured = seed % 2 == 0
        self.partitioned = self.rng.random() < 0.6
        self.properties = {"delta.checkpointInterval": str(CHECKPOINT_INTERVAL), "delta.enableChangeDataFeed": "true"}
        if self.featured:
            self.properties |= {key: self.rng.choice(values) for key, values in FEATURES.items() if self.rng.random() < 0.6}
            if self.rng.random() < 0.25:
                self.properties["delta.checkpointPolicy"] = "v2"
        self.model = Model()
        self.versions: dict[int, Model] = {}  # those whose files no expiry has removed
        self.keys: list[str] = []
        self.last_number = 0
        self.steps: list[str] = []

    @property
    def ref(self) -> str:
        return f"delta.`{self.dir}`"

    def number(self) -> int:
        self.last_number += 1
        return self.last_number

    def version(self) -> int:
        return max(int(p.stem) for p in (self.dir / "_delta_log").glob("?" * 20 + ".json"))

    def new_rows(self) -> tuple[dict[int, Row], Path]:
        """Returns random rows, and a file that has them."""
        rows = [self.model.random_row(self.rng, self.number(), self.featured) for _ in range(self.rng.randint(1, 9))]
        file = self.work / f"rows-{self.number()}.parquet"
        pq.write_table(self.model.arrow(rows), file)
        return {row["id"]: row for row in rows}, file

    def some_ids(self) -> tuple[list[int], str]:
        ids = self.rng.sample(sorted(self.model.rows), min(len(self.model.rows), self.rng.randint(1, 4)))
        return ids, f"id in ({', '.join(map(str, [-1, *ids]))})"

    def forget(self, ids: list[int]) -> None:
        for row_id in ids:
            del self.model.rows[row_id]

    def add_column(self) -> None:
        role = f"added{self.number()}"
        self.model.names[role], self.model.types[role] = role, self.model.types["s"]

    def spark_create(self) -> None:
        columns = ", ".join(f"{name} {types[0]}" for name, types in COLUMNS.items())
        properties = ", ".join(f"'{key}' = '{value}'" for key, value in self.properties.items())
        by = "PARTITIONED BY (k)" if self.partitioned else ""
        spark().sql(f"CREATE TABLE {self.ref} ({columns}) USING delta {by} TBLPROPERTIES ({properties})")

    def spark_append(self) -> None:
        rows, file = self.new_rows()
        spark().sql(f"INSERT INTO {self.ref} BY NAME SELECT * FROM parquet.`{file}`")
        self.model.rows |= rows

    def spark_delete(self) -> None:
        ids, condition = self.some_ids()
        spark().sql(f"DELETE FROM {self.ref} WHERE {condition}")
        self.forget(ids)

    def spark_update(self) -> None:
        ids, condition = self.some_ids()
        spark().sql(f"UPDATE {self.ref} SET {self.model.names['s']} = 'updated' WHERE {condition}")
        for row_id in ids:
            self.model.rows[row_id]["s"] = "updated"

    def spark_alter(self) -> None:
        """Makes one of the changes of the schema that the table permits."""
        names, changes = self.model.names, ["add"]
        if "delta.columnMapping.mode" in self.properties:
            changes += ["rename", "replace"]
        if "delta.enableTypeWidening" in self.properties and self.model.types["n"].bit_width == 32:
            changes += ["widen"] * 2
        change = self.rng.choice(changes)
        if change == "add":
            self.add_column()
            spark().sql(f"ALTER TABLE {self.ref} ADD COLUMN {list(names)[-1]} string")
        elif change == "rename":
            role, name = self.rng.choice(["k", "s", "place"]), f"renamed{self.number()}"
            spark().sql(f"ALTER TABLE {self.ref} RENAME COLUMN {names[role]} TO {name}")
            names[role] = name
        elif change == "replace":
            spark().sql(f"ALTER TABLE {self.ref} DROP COLUMN {names['s']}")
            spark().sql(f"ALTER TABLE {self.ref} ADD COLUMN {names['s']} string")
            for row in self.model.rows.values():
                row["s"] = None
        else:
            spark().sql(f"ALTER TABLE {self.ref} ALTER COLUMN n TYPE bigint")
            self.model.types["n"] = self.model.types["id"]

    def spark_restore(self) -> None:
        same_schema = [v for v, m in self.versions.items() if (m.names, m.types) == (self.model.names, self.model.types)]
        version = self.rng.choice(same_schema)
        spark().sql(f"RESTORE TABLE {self.ref} TO VERSION AS OF {version}")
        self.model = copy.deepcopy(self.versions[version])
        self.keys.clear()  # Sluice refuses those after that version

    def deltalake_append(self) -> None:
        rows, file = self.new_rows()
        write_deltalake(self.dir, pq.read_table(file), mode="append")
        self.model.rows |= rows

    def deltalake_delete(self) -> None:
        ids, condition = self.some_ids()
        DeltaTable(self.dir).delete(condition)
        self.forget(ids)

    def deltalake_checkpoint(self) -> None:
        DeltaTable(self.dir).create_checkpoint()

    def write(self, *options: str) -> dict[int, Row]:
        rows, file = self.new_rows()
        sluice(self.binary, "repartition", file, "--out", self.dir, *options)
        return rows

    def sluice_append(self) -> None:
        self.keys.append(f"key-{self.number()}")
        self.model.rows |= self.write("--mode", "append", "--key", self.keys[-1])

    def sluice_repeat(self) -> None:
        """An append with a known key adds nothing."""
        if self.keys:
            self.write("--mode", "append", "--key", self.rng.choice(self.keys))

    def sluice_add_column(self) -> None:
        self.add_column()
        self.model.rows |= self.write("--mode", "append", "--merge-schema")

    def sluice_overwrite(self) -> None:
        if not self.partitioned or self.rng.random() < 0.2:
            self.model.rows = self.write("--mode", "overwrite")
            self.keys.clear()
            return
        rows = self.write("--mode", "overwrite_partitions")
        self.forget([i for i, old in self.model.rows.items() if any(old["k"] == new["k"] for new in rows.values())])
        self.model.rows |= rows

    def sluice_expire(self) -> None:
        """Spark reads no earlier version while the retention is 0, so the table has it only during this step."""
        self.versions.clear()
        spark().sql(f"ALTER TABLE {self.ref} SET TBLPROPERTIES ('{RETENTION}' = 'interval 0 seconds')")
        sluice(self.binary, "compact", self.dir, "--expire-snapshots", "0s")
        spark().sql(f"ALTER TABLE {self.ref} UNSET TBLPROPERTIES ('{RETENTION}')")

    def sluice_compact(self) -> None:
        lineage, before, options = self.lineage(), self.version(), []
        if self.partitioned and self.rng.random() < 0.2:
            options += ["--where", f"{self.model.names['k']} >= 'a+b'"]
        sluice(self.binary, "compact", self.dir, *options)
        assert self.lineage() == lineage, f"expected the row ids and versions {lineage}, got {self.lineage()}"
        if self.version() > before:
            feed = self.by_spark(f"SELECT id FROM table_changes('{self.ref}', {before + 1})")
            assert not feed, f"expected no changes by a compaction, got {feed}"

    def step(self, action: Callable[[], None]) -> None:
        self.steps.append(action.__name__)
        action()
        self.versions[self.version()] = copy.deepcopy(self.model)

    def random_step(self) -> None:
        steps = [self.spark_append, self.spark_delete, self.spark_update, self.spark_alter, self.spark_restore]
        steps += [self.sluice_append, self.sluice_repeat, self.sluice_add_column, self.sluice_overwrite]
        steps += [self.sluice_append, self.sluice_compact, self.sluice_compact, self.sluice_expire]
        if self.featured:
            steps += [self.spark_append, self.spark_delete, self.spark_alter]
        else:
            steps += [self.deltalake_append, self.deltalake_delete] * 2 + [self.deltalake_checkpoint]
        self.step(self.rng.choice(steps))
        self.check_sluice()

    def by_spark(self, statement: str) -> list[Row]:
        out = self.work / f"spark-{self.number()}"
        spark().sql(statement).write().parquet(str(out))
        rows: list[Row] = pq.read_table(out, coerce_int96_timestamp_unit="us").to_pylist()
        return [row | {"ts": row["ts"].replace(tzinfo=EPOCH.tzinfo)} if "ts" in row else row for row in rows]

    def by_sluice(self, *options: str) -> list[Row]:
        out = self.work / f"sluice-{self.number()}"
        sluice(self.binary, "repartition", self.dir, "--out", out, "-n", "1", "--no-fsync", *options)
        return [row for file in out.glob("*.parquet") for row in pq.read_table(file).to_pylist()]

    def lineage(self) -> dict[int, tuple[int, int]]:
        """Returns the row id and the commit version of each row, if the table tracks them."""
        if "delta.enableRowTracking" not in self.properties:
            return {}
        rows = sql(f"SELECT id, _metadata.row_id AS r, _metadata.row_commit_version AS v FROM {self.ref}")
        assert len({row["r"] for row in rows}) == len(rows), f"expected different row ids, got {rows}"
        return {row["id"]: (row["r"], row["v"]) for row in rows}

    def check_sluice(self) -> None:
        expect_rows("Sluice", self.by_sluice(), self.model.expected())
        where = self.model.random_filter(self.rng, ["id", "k", "n", "x", "s", "ts", "price"])
        ids = sorted(row["id"] for row in self.by_sluice("--where", where.text))
        assert ids == where.ids, f"Sluice, where {where.text}: expected {where.ids}, got {ids}"

    def check_past(self) -> None:
        version = self.rng.choice(list(self.versions))
        expect_rows(f"Sluice as of {version}", self.by_sluice("--as-of", str(version)), self.versions[version].expected())

    def check_others(self) -> None:
        """Spark and deltalake find the rows of the model, also with filters."""
        expect_rows("Spark", self.by_spark(f"SELECT * FROM {self.ref}"), self.model.expected())
        readers: dict[str, Callable[[str], list[Row]]] = {"Spark": lambda w: sql(f"SELECT id FROM {self.ref} {w}")}
        if "delta.enableTypeWidening" not in self.properties:  # deltalake refuses the feature
            table = DeltaTable(self.dir)
            expect_rows("deltalake", query(table, "SELECT * FROM t"), self.model.expected())
            readers["deltalake"] = lambda w: query(table, f"SELECT id FROM t {w}")
        for role in self.rng.sample(["k", "n", "x", "s", "ts", "price"], 3):
            where = self.model.random_filter(self.rng, [role])
            exact = re.sub(r"(?<== )-?\d+\.\d{3}$", rf"CAST('\g<0>' AS {COLUMNS['price'][0]})", where.text)  # not a double
            for name, read in readers.items():
                ids = sorted(row["id"] for row in read(f"WHERE {exact}"))
                assert ids == where.ids, f"{name}, where {where.text}: expected {where.ids}, got {ids}"

    def check_stream(self) -> None:
        """A stream and the change feed get the rows of appends, and none from the compaction between them."""
        first, old = self.version() + 1, set(self.model.rows)
        for action in self.sluice_append, self.sluice_append, self.sluice_compact, self.sluice_append:
            self.step(action)
        expected, out = sorted(self.model.rows.keys() - old), self.work / "stream"
        rows = spark().readStream().format("delta").option("startingVersion", first).load(str(self.dir))
        writer = rows.writeStream().format("parquet").option("checkpointLocation", str(self.work / "offsets"))
        trigger = kit.gateway().jvm.org.apache.spark.sql.streaming.Trigger.AvailableNow()
        writer.trigger(trigger).start(str(out)).awaitTermination()
        streamed = sorted(pq.read_table(out, columns=["id"])["id"].to_pylist())
        assert streamed == expected, f"expected the stream {expected}, got {streamed}"
        feed = sql(f"SELECT id, _change_type AS kind FROM table_changes('{self.ref}', {first}) ORDER BY id")
        assert feed == [{"id": i, "kind": "insert"} for i in expected], f"expected the inserts {expected}, got {feed}"

    def keep_only_checkpoint(self) -> None:
        """Appends until Sluice has written a checkpoint, and removes the log before it."""
        self.step(self.sluice_append)
        while self.version() % CHECKPOINT_INTERVAL:
            self.step(self.sluice_append)
        log, version = self.dir / "_delta_log", self.version()
        assert (log / f"{version:020}.checkpoint.parquet").exists(), f"expected a checkpoint of version {version}"
        assert json.loads((log / "_last_checkpoint").read_text())["version"] == version, "expected a hint for the checkpoint"
        for file in log.iterdir():
            if file.is_file() and not file.name.startswith((f"{version:020}", "_last_checkpoint")):
                file.unlink()
        self.versions = {version: self.versions[version]}
        kit.forget_delta_logs()

    def run(self, steps: int) -> None:
        self.step(self.spark_create)
        self.step(self.spark_append)
        for _ in range(steps):
            self.random_step()
        self.check_past()
        self.check_others()
        self.check_stream()
        if "delta.checkpointPolicy" not in self.properties:
            self.keep_only_checkpoint()
        for action in self.sluice_repeat, self.spark_append, self.spark_delete if self.featured else self.deltalake_delete:
            self.step(action)
        self.lineage()
        self.check_others()
        self.check_sluice()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sluice")
    parser.add_argument("--seed", type=int, default=1, help="of the first history")
    parser.add_argument("--histories", type=int, default=10)
    parser.add_argument("--steps", type=int, default=16, help="the random steps of a history")
    options = parser.parse_args()
    counts: collections.Counter[str] = collections.Counter()
    for seed in range(options.seed, options.seed + options.histories):
        history = History(options.sluice, Path(tempfile.mkdtemp(prefix="history-", dir=kit.WORK)), seed)
        try:
            history.run(options.steps)
        except BaseException:
            print(f"seed {seed} has failed with {history.properties}, after {history.steps}")
            raise
        shutil.rmtree(history.work)
        counts.update(history.steps)
        print(f"seed {seed}: {len(history.steps)} steps, {len(history.model.rows)} rows", flush=True)
    print(", ".join(f"{count} {name}" for name, count in sorted(counts.items())))


if __name__ == "__main__":
    main()
