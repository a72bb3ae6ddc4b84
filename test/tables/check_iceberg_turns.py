"""Lets Spark and pyiceberg change and clean Iceberg tables after Sluice, in random histories.

Spark deletes, updates, merges and overwrites, by rewriting files or with delete files. It expires snapshots and removes
orphan files. pyiceberg deletes, upserts, overwrites and expires snapshots.
"""

import functools
import random
import time
import warnings
from pathlib import Path

import kit
import pyiceberg.table
import turns
from delta_common import Row
from pyiceberg.catalog import Catalog, load_catalog
from pyiceberg.expressions import AlwaysTrue, BooleanExpression, GreaterThanOrEqual, In, LessThanOrEqual
from turns_engines import Condition, Engine, Spark, arrow, removing_files

MERGE_ON_READ = {f"write.{operation}.mode": "merge-on-read" for operation in ("delete", "update", "merge")}


@functools.cache
def catalog() -> Catalog:
    return load_catalog("kit", uri=kit.CATALOG)


def expression(where: Condition | None) -> BooleanExpression:
    if where is None:
        return AlwaysTrue()
    if where.sign == "in":
        return In(where.column, where.values)
    return (LessThanOrEqual if where.sign == "<=" else GreaterThanOrEqual)(where.column, where.values[0])


class Pyiceberg(Engine):
    name = "pyiceberg"
    operations = ("delete", "merge", "overwrite", "vacuum")

    def __init__(self, table: str) -> None:
        self.table = table

    def load(self) -> pyiceberg.table.Table:
        return catalog().load_table((kit.NAMESPACE, self.table))

    def read(self, where: Condition | None) -> list[Row]:
        return self.load().scan(expression(where)).to_arrow().to_pylist()

    def delete(self, where: Condition) -> None:
        self.load().delete(expression(where))

    def merge(self, rows: list[Row]) -> None:
        self.load().upsert(arrow(rows), ["id"])

    def overwrite(self, rows: list[Row], where: Condition | None) -> None:
        self.load().overwrite(arrow(rows), expression(where))

    def vacuum(self) -> None:
        """pyiceberg removes no files, so the files of the expired snapshots become orphans."""
        table = self.load()
        earlier = [snapshot.snapshot_id for snapshot in table.snapshots() if snapshot != table.current_snapshot()]
        table.maintenance.expire_snapshots().by_ids(earlier).commit()
        assert len(self.load().snapshots()) == 1, f"expected one snapshot, got {self.load().snapshots()}"


class SparkOnIceberg(Spark):
    def __init__(self, name: str) -> None:
        super().__init__(f"ice.{kit.NAMESPACE}.{name}")
        self.short_name = name

    def vacuum(self) -> None:
        """Calls the Java API, because the procedure for orphans refuses an age below one day."""
        table, now = kit.java_table(self.short_name), time.time_ns() // 10**6 + 1
        actions = kit.gateway().jvm.org.apache.iceberg.spark.actions.SparkActions.get(kit.spark())
        with removing_files(Path(table.location().removeprefix("file:"))):
            table.expireSnapshots().expireOlderThan(now).commit()
            actions.deleteOrphanFiles(table).olderThan(now).execute()


def new_table(work: Path, seed: int, rng: random.Random) -> turns.Table:
    name, in_catalog = f"{kit.NAMESPACE}.{work.name}", ["--catalog", kit.CATALOG]
    spark, python = SparkOnIceberg(work.name), Pyiceberg(work.name)
    table = turns.Table(
        as_input=[f"table:{name}", *in_catalog],
        as_output=["--out-table", name, *in_catalog],
        as_compacted=[name, *in_catalog],
        creation=["--partition-by", "k"],
        reader=python,
        turns=[turns.turn_of(engine, n) for engine, n in [(spark, seed), (python, seed), (python, seed + 1)]],
        characters=[*turns.characters_of(seed), "ü"],
    )
    if seed % 6 == 3:  # deletion vectors and row ids, which only Spark and Sluice write
        table.create = lambda: spark.create("iceberg", {"format-version": "3", **MERGE_ON_READ})
        table.turns = turns.two_turns(spark, seed, rng)
    else:
        properties = rng.choice([None, None, {"format-version": "1"}, MERGE_ON_READ, MERGE_ON_READ])
        if properties:
            table.create = lambda: spark.create("iceberg", properties)
    return table


if __name__ == "__main__":
    warnings.filterwarnings("ignore", "Merge on read is not yet supported")  # pyiceberg rewrites the files instead
    turns.main(__doc__, new_table)
