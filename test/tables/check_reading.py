"""Requires that every table of the kit has Spark's rows when Sluice reads it.

    check_reading.py BINARY [NAME-PATTERN...]

The rows are those of `read`, `repartition` and `verify`, also with conditions on each column, and in earlier states.
"""

from __future__ import annotations

import fnmatch
import json
import operator
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import judge
import kit
import pyarrow as pa
import pyarrow.parquet as pq

COMPARISONS = {"=": operator.eq, "<": operator.lt, ">=": operator.ge}
Rows = list[dict[str, Any]]


class WrongRows(Exception):
    """Sluice has failed, or has other rows than Spark."""


def sluice(*arguments: object) -> bytes:
    done = subprocess.run([sys.argv[1], *map(str, arguments)], capture_output=True, check=False)
    if done.returncode:
        raise WrongRows(f"{arguments}: exit code {done.returncode}: {done.stderr.decode().strip()}")
    return done.stdout


def require(what: object, got: Rows, want: Rows) -> None:
    have, need = Counter(map(repr, got)), Counter(map(repr, want))
    if have != need:
        raise WrongRows(f"{what}: {list(have - need)[:2]} are too many, and {list(need - have)[:2]} are missing")


def rows_of(table: pa.Table) -> Rows:
    """Programs spell the zone UTC differently."""
    fields = [f.with_type(pa.timestamp("us", "+00:00")) if getattr(f.type, "tz", None) else f for f in table.schema]
    rows: Rows = table.cast(pa.schema(fields)).to_pylist()
    return rows


def literal(value: object) -> str:
    value = value.replace(tzinfo=None) if isinstance(value, datetime) else value
    return str(value) if isinstance(value, (int, float)) else "'" + str(value).replace("'", "''") + "'"


def conditions(rows: Rows) -> Iterator[tuple[str, Rows]]:
    """Conditions on the flat columns, each with its rows."""
    for name in rows[0]:
        values = [row[name] for row in rows if row[name] is not None]
        if any(isinstance(v, (dict, list)) or v != v for v in values):  # NaN has its own tests
            continue
        yield f'"{name}" is null', [row for row in rows if row[name] is None]
        for sign, holds in COMPARISONS.items() if values else ():
            middle = sorted(values)[len(values) // 2]
            yield f'"{name}" {sign} {literal(middle)}', [r for r in rows if r[name] is not None and holds(r[name], middle)]


class Table:
    def __init__(self, described: dict[str, Any], scratch: Path) -> None:
        judge.restore(described)
        kit.forget_delta_logs()
        self.name, self.ref, self.scratch = described["name"], described["ref"], scratch
        self.log = kit.LAKE / self.name / "table/_delta_log"
        self.input = [self.log.parent] if described["delta"] else [f"table:kit.{self.name}", "--catalog", kit.CATALOG]

    def states(self) -> list[str]:
        """An early and a late state, and all tags and branches."""
        if self.log.exists():
            history, refs = [str(int(path.stem)) for path in sorted(self.log.glob("?" * 20 + ".json"))], []
        else:
            metadata = kit.load(self.name)["metadata"]
            history = [str(entry["snapshot-id"]) for entry in metadata["snapshot-log"]]
            refs = [name for name in metadata["refs"] if name != "main"]
        return list(dict.fromkeys(history[1:2] + history[-2:-1] + refs))

    def check(self, state: str) -> Rows:
        """Compares the rows of a state, or the current ones, and returns them."""
        theirs, ours = self.scratch / f"spark{state}", self.scratch / f"sluice{state}"
        version = state and f"VERSION AS OF {state if state.isdigit() else repr(state)}"
        kit.spark().sql(f"SELECT * FROM {self.ref} {version}").write().parquet(str(theirs))
        want = rows_of(pq.read_table(theirs, coerce_int96_timestamp_unit="us").cast(self.types(theirs)))
        given = [*self.input, *(["--as-of", state] if state else [])]
        require(given, rows_of(pa.ipc.open_stream(sluice("read", *given)).read_all()), want)
        sluice("repartition", *given, "--range-by", "id", "-n", 2, "--out", ours)
        require(["repartition", *given], rows_of(pq.read_table(ours)), want)
        sluice("verify", ours, *given)
        return want

    @staticmethod
    def types(directory: Path) -> pa.Schema:
        """Spark writes timestamps with a zone as INT96, which pyarrow reads without one."""
        fields = pq.read_table(directory).schema
        return pa.schema(f.with_type(pa.timestamp("us", "UTC")) if f.type == pa.timestamp("ns") else f for f in fields)

    def check_all(self) -> str:
        chosen = list(conditions(self.check("")))
        for where, want in chosen:
            require(where, rows_of(pa.ipc.open_stream(sluice("read", *self.input, "--where", where)).read_all()), want)
        states = self.states()
        for state in states:
            self.check(state)
        return f"right, with {len(chosen)} conditions and {len(states)} earlier states"


def main() -> None:
    failed = False
    for path in sorted(kit.SAVED.glob("*/table.json")):
        if not any(fnmatch.fnmatch(path.parent.name, pattern) for pattern in sys.argv[2:] or ["*"]):
            continue
        with tempfile.TemporaryDirectory() as scratch:
            try:
                verdict = Table(json.loads(path.read_text()), Path(scratch)).check_all()
            except WrongRows as error:
                failed, verdict = True, f"WRONG: {error}"
        print(f"{path.parent.name:23} {verdict}", flush=True)
    sys.exit(failed)


if __name__ == "__main__":
    main()
