"""Runs SQL queries on datasets and DataFrames."""

from __future__ import annotations

import os
import shutil
import sysconfig
from collections.abc import Iterable, Mapping
from contextlib import ExitStack
from os import PathLike
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any, overload

from sluice._errors import InvalidJobError
from sluice._options import CLUSTER, Launch, QueryOptions, check, cluster, flags, names_of, output
from sluice._paths import Path, texts_of
from sluice._preview import result_of
from sluice._process import run as call
from sluice._progress import Progress
from sluice._receipt import Receipt
from sluice._rows import is_frame, library
from sluice._stream import table
from sluice._write import write_dataset

if TYPE_CHECKING:
    from typing_extensions import Unpack


def find_duckdb() -> str | None:
    """Returns the DuckDB of this Python environment if PATH has none, as is common in notebooks."""
    if os.environ.get("SLUICE_DUCKDB") or shutil.which("duckdb"):
        return None
    return shutil.which("duckdb", path=sysconfig.get_path("scripts"))


def _is_data(table: object) -> bool:
    return is_frame(table) or library(table) in ("pandas", "polars")


class Tables:
    """Gives each table of a query a path. A DataFrame is saved in a temporary directory until the block ends."""

    def __init__(self, temp_dir: str | None) -> None:
        self._stack = ExitStack()
        self._temp_dir = temp_dir

    def __enter__(self) -> Tables:
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def flags(self, name: str, data: object, coordinator: str | None) -> list[str]:
        if _is_data(data):
            data = self._store(name, data, coordinator)
        elif not isinstance(data, (str, PathLike, Iterable)):
            raise TypeError(f"the table {name!r} is a {type(data).__name__}: want a path, a list of paths or a DataFrame")
        return [f"--input={name}={path}" for path in texts_of(data)]

    def _store(self, name: str, data: object, coordinator: str | None) -> str:
        if coordinator is not None:
            raise InvalidJobError(
                f"the table {name!r} is a DataFrame, which a cluster cannot read: "
                "store it with write_dataset, and give its path"
            )
        directory = self._stack.enter_context(TemporaryDirectory(prefix="sluice-", dir=self._temp_dir))
        write_dataset(data, f"{directory}/{name}", compression="snappy", progress=False)
        return f"{directory}/{name}"


@overload
def query(
    sql: str,
    inputs: Mapping[str, object],
    out: None = None,
    *,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[QueryOptions],
) -> Any: ...


@overload
def query(
    sql: str,
    inputs: Mapping[str, object],
    out: Path,
    *,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[QueryOptions],
) -> Receipt: ...


def query(
    sql: str,
    inputs: Mapping[str, object],
    out: Path | None = None,
    *,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[QueryOptions],
) -> Any:
    """Runs a SQL query on datasets or DataFrames, and returns the result as a pyarrow table.

        sluice.query("select city, count(*) from orders group by city", {"orders": "lake/orders"})

    DuckDB runs the SQL, so install it first: `pip install 'sluice-engine[query]'`.

    Args:
        sql: A single SELECT statement.
        inputs: Maps each table name in the query to a path, a list of paths or a DataFrame. With catalog, write an
            Iceberg table as "table:db.events".
        out: A directory or URL to save the result in. With out or out_table, the function returns a `Receipt` instead
            of the rows.
        launch: A command that starts executors for this job, such as "srun -N 8 --no-kill", or a list of them.
        coordinator: The "HOST:PORT" of a cluster to run the query on. This needs an output, and paths as inputs.
        options: The flags of `sluice query`, such as partition_by=["city"]. With new=True, the query reads only the new
            files of the first input, and appends its result to out. With mode="upsert" and unique_by, the result
            replaces stored rows, and out may also be an input.
    """
    check("query", options, [*names_of(QueryOptions), *CLUSTER, "progress", "out"])
    if not isinstance(inputs, Mapping):
        raise TypeError(
            f"the inputs are a {type(inputs).__name__}: want the path of each table, such as {{'orders': 'lake/orders'}}"
        )
    first = next(iter(inputs.values()), None)
    if (options.get("new") or options.get("from_now")) and _is_data(first):
        raise InvalidJobError("new reads the new files of the first table, which is a DataFrame: put a path first")
    if "duckdb" not in options and coordinator is None:
        options["duckdb"] = find_duckdb()
    args = ["query", "--progress=json", *cluster(launch, coordinator, token_file)]
    has_output = out is not None or bool(options.get("out_table"))
    returns_rows = not has_output and not options.get("dry_run")
    if returns_rows:
        if options.get("format"):
            raise InvalidJobError("format is that of files: name their directory with out, or leave it out for a table")
        args += ["--out=-", "--format=arrow"]
    else:
        args += [*(output("query", out, options) if has_output else []), "--output=json"]
    options["temp_dir"] = temp_dirs = texts_of(options.get("temp_dir") or ())
    with Tables(temp_dirs[0] if temp_dirs else None) as tables:
        for name, data in inputs.items():
            args.extend(tables.flags(name, data, coordinator))
        args += [*flags(options), "--", sql]
        storage = options.get("storage_options")
        if returns_rows:
            return table(args, progress=progress, storage=storage)
        return result_of(call(args, progress=progress, storage=storage))
