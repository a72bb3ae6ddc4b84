"""Short random histories in which Sluice and other engines take turns on one table.

In each turn Sluice writes files, and another engine then changes the rows in these files, or removes old files. After
both halves of a turn, readers must find the rows of a model.
"""

import argparse
import collections
import dataclasses
import json
import random
import shutil
import subprocess
import tempfile
import traceback
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import kit
import pyarrow as pa
import pyarrow.parquet as pq
from delta_common import COMMAND_SECONDS, Row, sluice
from delta_model import TEXTS, comparable, expect_rows
from turns_engines import SCHEMA, Condition, Engine, arrow

PRINTABLE = [chr(code) for code in range(0x20, 0x7F)]
# Any five consecutive seeds have each operation of each engine, and each printable character in partition values.
CYCLE = 5
CHARACTERS_IN_A_VALUE = 13
# Values that a program can take for an escape, a step in a path, or a null.
AWKWARD_VALUES = ["a%2Fb", "%7E", "%", "..", " a ", "a+b c", "~", "null", "_a"]


@dataclasses.dataclass
class Table:
    """A table that does not exist yet, and the programs that use it."""

    # The arguments of Sluice that name the table as an input, as an output, and for `compact`.
    as_input: list[str]
    as_output: list[str]
    as_compacted: list[str]
    # Reads after each half of a turn. Another engine reads once, after its last turn.
    reader: Engine
    # The history has these turns in a random order.
    turns: list[tuple[Engine, str]]
    # The characters of the partition values.
    characters: list[str]
    # Creates the table without rows. Without this function Sluice creates it, with the further arguments `creation`.
    create: Callable[[], None] | None = None
    creation: list[str] = dataclasses.field(default_factory=list)
    # Sluice adds no rows to a bucketed table. The reader adds them, and Sluice compacts its files.
    bucketed: bool = False


@dataclasses.dataclass
class Coverage:
    """What each engine has done with files of Sluice."""

    operations: collections.Counter[tuple[str, str]] = dataclasses.field(default_factory=collections.Counter)
    characters: dict[str, set[str]] = dataclasses.field(default_factory=lambda: collections.defaultdict(set))
    engines: dict[str, Engine] = dataclasses.field(default_factory=dict)

    def require_all(self) -> None:
        for name, engine in self.engines.items():
            missing = [operation for operation in engine.operations if not self.operations[name, operation]]
            assert not missing, f"expected each operation of {name} after Sluice, got none of {missing}"
            missing = sorted(set(PRINTABLE) - self.characters[name])
            assert not missing, f"expected that {name} changes partitions with each character, got none with {missing}"

    def __str__(self) -> str:
        counts = (f"{count} {name} {operation}" for (name, operation), count in sorted(self.operations.items()))
        return "after Sluice: " + ", ".join(counts)


def characters_of(seed: int) -> list[str]:
    """Returns two fifths of the printable characters, so one history of a cycle may lack a change by an engine."""
    return PRINTABLE[seed % CYCLE :: CYCLE] + PRINTABLE[(seed + 1) % CYCLE :: CYCLE]


def turn_of(engine: Engine, seed: int) -> tuple[Engine, str]:
    """Returns a turn such that a cycle of seeds has each operation."""
    return engine, engine.operations[seed % CYCLE % len(engine.operations)]


def two_turns(engine: Engine, seed: int, rng: random.Random) -> list[tuple[Engine, str]]:
    """Returns the turns of a slow engine. At least one of them changes rows."""
    return [turn_of(engine, seed), (engine, rng.choice([name for name in engine.operations if name != "vacuum"]))]


def all_turns(engine: Engine) -> list[tuple[Engine, str]]:
    return [(engine, operation) for operation in engine.operations]


class History:
    """A table, and its model. Each operation of an engine has a method that changes both."""

    def __init__(self, binary: str, work: Path, table: Table, rng: random.Random, coverage: Coverage) -> None:
        self.binary, self.work, self.table, self.rng, self.coverage = binary, work, table, rng, coverage
        text = "".join(rng.sample(table.characters, len(table.characters)))
        values = [text[i : i + CHARACTERS_IN_A_VALUE] for i in range(0, len(text), CHARACTERS_IN_A_VALUE)]
        # The values in whose partitions an engine has not yet changed a file of Sluice.
        self.untouched: dict[str, set[str]] = collections.defaultdict(lambda: set(values))
        self.values: list[str | None] = [*values, rng.choice([None, rng.choice(AWKWARD_VALUES)])]
        self.rows: dict[int, Row] = {}
        self.last_id = 0
        self.steps: list[str] = []

    def random_row(self, row_id: int, value: str | None) -> Row:
        return {"id": row_id, "k": value, "s": self.rng.choice(TEXTS), "n": self.rng.choice([None, -1, 0, 2**40])}

    def new_rows(self, values: Iterable[str | None]) -> list[Row]:
        """Returns two rows for each value, so that a change of one row leaves another in its file."""
        rows = []
        for value in values:
            rows += [self.random_row(self.last_id + i, value) for i in (1, 2)]
            self.last_id += 2
        return rows

    def add(self, rows: list[Row]) -> None:
        self.rows |= {row["id"]: row for row in rows}

    def remove(self, is_removed: Callable[[Row], bool]) -> None:
        self.rows = {row_id: row for row_id, row in self.rows.items() if not is_removed(row)}

    def sluice_write(self, mode: str, values: list[str | None], *options: str) -> list[Row]:
        self.steps.append(f"sluice {mode}")
        rows, file = self.new_rows(values), self.work / "rows.parquet"
        if self.table.bucketed:
            self.table.reader.append(rows)
        else:
            pq.write_table(arrow(rows), file)
            sluice(self.binary, "repartition", file, *self.table.as_output, "--mode", mode, *options)
        if mode != "append":
            self.remove(lambda row: mode == "overwrite" or row["k"] in values)
        self.add(rows)
        return rows

    def sluice_compact(self) -> dict[str, Any]:
        """Returns the receipt."""
        self.steps.append("sluice compact")
        printed = sluice(self.binary, "compact", *self.table.as_compacted, "-o", "json")
        return json.JSONDecoder().raw_decode(printed)[0]

    def sluice_replaces_all_files(self) -> list[Row]:
        """Adds two files to each partition, and compacts the table."""
        rows = self.sluice_write("append", self.values) + self.sluice_write("append", self.values)
        receipt = self.sluice_compact()
        assert receipt["files_out"] < receipt["files_in"], f"expected that files are merged, got {receipt}"
        if not self.table.bucketed:  # a bucket may have only one file
            assert receipt["rows_out"] == len(self.rows), f"expected a compaction of {len(self.rows)} rows, got {receipt}"
        return rows

    def sluice_turn(self, engine: Engine, operation: str) -> list[Row]:
        """Returns new rows, which are in files of Sluice. Before a vacuum it also replaces files."""
        if self.table.bucketed:
            return self.sluice_replaces_all_files()
        if operation == "vacuum":
            if engine.vacuums_own_files and self.rng.random() < 0.6:  # the other partitions keep their files
                values = self.rng.sample(self.values, 2)
                self.sluice_write("append", values)
                return self.sluice_write("overwrite_partitions", values)
            return self.sluice_replaces_all_files()
        needed = self.untouched[engine.name] | {self.rng.choice(self.values[:-1])}
        values = [value for value in self.values if value in needed or self.rng.random() < 0.5]
        mode = self.rng.choice(["append"] * 5 + ["overwrite_partitions"] * 2 + ["overwrite"])
        rows = self.sluice_write(mode, values)
        if mode != "overwrite" and self.rng.random() < 0.4:
            self.sluice_compact()
        return rows

    def some_ids(self, fresh: list[Row]) -> Condition:
        """Selects a new row of each partition, and two others."""
        ids = {row["id"] for row in [*fresh[::2], *self.rng.sample(list(self.rows.values()), 2)]}
        return Condition("id", "in", sorted(ids))

    def condition(self, engine: Engine, fresh: list[Row]) -> Condition:
        """Selects at least one new row. An engine skips files by the partition values and the statistics of Sluice."""
        column = self.rng.choice(SCHEMA.names)
        value = self.rng.choice(fresh)[column]
        if self.untouched[engine.name] or value is None:
            return self.some_ids(fresh)
        return Condition(column, "in" if column == "k" else self.rng.choice(["in", "<=", ">="]), [value])

    # Each operation gets the rows that Sluice has just written, and returns those in the partitions that it has changed.

    def append(self, engine: Engine, fresh: list[Row]) -> list[Row]:
        rows = self.new_rows(dict.fromkeys(row["k"] for row in fresh))
        engine.append(rows)
        self.add(rows)
        return fresh

    def delete(self, engine: Engine, fresh: list[Row]) -> list[Row]:
        where = self.condition(engine, fresh)
        engine.delete(where)
        self.remove(where.selects)
        return list(filter(where.selects, fresh))

    def update(self, engine: Engine, fresh: list[Row]) -> list[Row]:
        where, text = self.condition(engine, fresh), f"updated in step {len(self.steps)}"
        engine.update(where, text)
        self.add([row | {"s": text} for row in self.rows.values() if where.selects(row)])
        return list(filter(where.selects, fresh))

    def merge(self, engine: Engine, fresh: list[Row]) -> list[Row]:
        """Replaces some rows, of which one may move to another partition, and adds two."""
        where, text = self.some_ids(fresh), f"merged in step {len(self.steps)}"
        rows = [self.rows[row_id] | {"s": text} for row_id in where.values]
        rows[0]["k"] = self.rng.choice(self.values)
        rows += self.new_rows([self.rng.choice(self.values)])
        engine.merge(rows)
        self.add(rows)
        return list(filter(where.selects, fresh))

    def overwrite(self, engine: Engine, fresh: list[Row]) -> list[Row]:
        """Replaces the table, or some partitions. Each replaced partition gets rows."""
        if self.rng.random() < 0.3:
            rows = self.new_rows(self.values)
            engine.overwrite(rows, None)
            self.rows.clear()
        else:
            where = Condition("k", "in", sorted({row["k"] for row in fresh} - {None}))
            rows = self.new_rows(where.values)
            engine.overwrite(rows, where)
            self.remove(where.selects)
        self.add(rows)
        return fresh

    def vacuum(self, engine: Engine, _: list[Row]) -> list[Row]:
        engine.vacuum()
        return []

    def check(self, engine: Engine, where: Condition | None = None) -> None:
        expected = comparable(row for row in self.rows.values() if where is None or where.selects(row))
        expect_rows(f"{engine.name}, where {where}" if where else engine.name, engine.read(where), expected)

    def check_sluice(self) -> None:
        done = subprocess.run([self.binary, "read", *self.table.as_input], capture_output=True, timeout=COMMAND_SECONDS)
        assert done.returncode == 0, f"sluice read: expected success, got {done.returncode}: {done.stderr.decode()}"
        expect_rows("Sluice", pa.ipc.open_stream(done.stdout).read_all().to_pylist(), comparable(self.rows.values()))

    def turn(self, engine: Engine, operation: str) -> None:
        fresh = self.sluice_turn(engine, operation)
        self.check(self.table.reader, self.some_ids(fresh) if self.rng.random() < 0.5 or self.table.bucketed else None)
        self.steps.append(f"{engine.name} {operation}")
        changed = {row["k"] for row in getattr(self, operation)(engine, fresh)} - {None}
        self.check(self.table.reader)
        self.check_sluice()
        self.untouched[engine.name] -= changed
        self.coverage.engines[engine.name] = engine
        self.coverage.operations[engine.name, operation] += 1
        self.coverage.characters[engine.name].update(*changed)

    def play(self) -> None:
        if self.table.create:
            self.table.create()
        self.sluice_write("append", self.values, *([] if self.table.create else self.table.creation))
        self.check(self.table.reader)
        turns = self.rng.sample(self.table.turns, len(self.table.turns))
        while turns:
            engine, operation = turns.pop()
            self.turn(engine, operation)
            if engine is not self.table.reader and all(later is not engine for later, _ in turns):
                self.check(engine)
        self.sluice_compact()
        self.check(self.table.reader)


# Returns the table for a seed. The directory is empty, and is removed after the history.
NewTable = Callable[[Path, int, random.Random], Table]


def play(binary: str, new_table: NewTable, seed: int, coverage: Coverage) -> None:
    work, rng = Path(tempfile.mkdtemp(prefix="turns", dir=kit.WORK)), random.Random(seed)
    history = History(binary, work, new_table(work, seed, rng), rng, coverage)
    try:
        history.play()
    except BaseException:
        print(f"seed {seed} has failed with the partitions {history.values}, after: {', '.join(history.steps)}")
        raise
    shutil.rmtree(work)
    print(f"seed {seed}: {len(history.steps)} steps, {len(history.rows)} rows")


def main(description: str | None, new_table: NewTable) -> None:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("sluice")
    parser.add_argument("--seed", type=int, default=1, help="of the first history")
    parser.add_argument("--histories", type=int, default=CYCLE)
    options, coverage = parser.parse_args(), Coverage()
    failed = []
    for seed in range(options.seed, options.seed + options.histories):
        try:
            play(options.sluice, new_table, seed, coverage)
        except Exception:  # a long run reports all its failures
            traceback.print_exc()
            failed.append(seed)
    assert not failed, f"{len(failed)} of {options.histories} histories have failed, with the seeds {failed}"
    print(f"{options.histories} histories agree with the model; {coverage}")
    if options.histories >= CYCLE:
        coverage.require_all()
