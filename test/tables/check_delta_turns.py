"""Lets Spark and deltalake delete, update, merge, overwrite and vacuum after Sluice, in random histories of Delta tables."""

import random
from pathlib import Path

import kit
import turns
from delta_common import Row, query
from deltalake import DeltaTable, write_deltalake
from turns_engines import SCHEMA, Condition, Engine, Spark, arrow, literal, removing_files


class Deltalake(Engine):
    name = "deltalake"

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def create(self) -> None:
        DeltaTable.create(self.directory, SCHEMA, partition_by=["k"])

    def read(self, where: Condition | None) -> list[Row]:
        return query(DeltaTable(self.directory), "SELECT * FROM t" + (f" WHERE {where.sql()}" if where else ""))

    def delete(self, where: Condition) -> None:
        DeltaTable(self.directory).delete(where.sql())

    def update(self, where: Condition, text: str) -> None:
        DeltaTable(self.directory).update({"s": literal(text)}, predicate=where.sql())

    def merge(self, rows: list[Row]) -> None:
        merger = DeltaTable(self.directory).merge(arrow(rows), "t.id = u.id", source_alias="u", target_alias="t")
        merger.when_matched_update_all().when_not_matched_insert_all().execute()

    def overwrite(self, rows: list[Row], where: Condition | None) -> None:
        write_deltalake(self.directory, arrow(rows), mode="overwrite", predicate=where and where.sql())

    def vacuum(self) -> None:
        with removing_files(self.directory):
            DeltaTable(self.directory).vacuum(0, dry_run=False, enforce_retention_duration=False, full=True)


class SparkOnDelta(Spark):
    def __init__(self, directory: Path) -> None:
        super().__init__(f"delta.`{directory}`")
        self.directory = directory

    def vacuum(self) -> None:
        with removing_files(self.directory):
            self.run(f"VACUUM {self.table} RETAIN 0 HOURS")


def new_table(work: Path, seed: int, rng: random.Random) -> turns.Table:
    kit.forget_delta_logs()
    directory = work / "table"
    spark, deltalake = SparkOnDelta(directory), Deltalake(directory)
    table = turns.Table(
        as_input=[str(directory)],
        as_output=["--out", str(directory)],
        as_compacted=[str(directory)],
        creation=["--format", "delta", "--partition-by", "k"],
        reader=deltalake,
        turns=turns.two_turns(spark, seed, rng),
        characters=turns.characters_of(seed),
    )
    if seed % 6 == 3:  # a table with features, which only Spark and Sluice write
        features = {"delta.enableDeletionVectors": "true", "delta.columnMapping.mode": rng.choice(["none", "name"])}
        table.create = lambda: spark.create("delta", features)
        # Only these tables have a letter beyond ASCII. Spark logs it unescaped, and deltalake 1.7 escapes it when it
        # removes the file. The rows of the file then appear twice, also in a table that Sluice has never written.
        table.characters.append("ü")
    else:
        table.create = rng.choice([None, None, deltalake.create])
        table.turns += turns.all_turns(deltalake)
    return table


if __name__ == "__main__":
    turns.main(__doc__, new_table)
