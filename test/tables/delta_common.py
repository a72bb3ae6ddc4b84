"""What the tests of Delta tables share: commands of Sluice, and queries by deltalake."""

import subprocess
from pathlib import Path
from typing import Any

import pyarrow as pa
from deltalake import DeltaTable, QueryBuilder

Row = dict[str, Any]

COMMAND_SECONDS = 600


def sluice(binary: str, *arguments: str | Path, codes: tuple[int, ...] = (0,)) -> str:
    """Runs a command that must end with one of the exit codes, and returns all that it has printed."""
    command = [binary, *map(str, arguments)]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS)
    assert done.returncode in codes, f"{command}: expected the exit codes {codes}, got {done.returncode}: {done.stderr}"
    return done.stdout + done.stderr


def query(table: DeltaTable, statement: str) -> list[Row]:
    """Returns the result of a statement on the table t. Unlike to_pyarrow_table, it applies deletion vectors."""
    rows: list[Row] = pa.table(QueryBuilder().register("t", table).execute(statement).read_all()).to_pylist()
    return rows
