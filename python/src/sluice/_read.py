"""Reads datasets."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from sluice._keys import Names, ReadOptions
from sluice._options import check, flags, names_of
from sluice._paths import Path, texts_of
from sluice._stream import Rows

if TYPE_CHECKING:
    from typing_extensions import Unpack


def read(
    data: Path | Iterable[Path],
    *,
    columns: Names | None = None,
    where: str | None = None,
    limit: int | None = None,
    batches: bool = False,
    **options: Unpack[ReadOptions],
) -> Any:
    """Reads files, a dataset or a table, and returns the rows as a pyarrow table.

        df = sluice.read("sales", columns=["day", "amount"], where="day >= '2024-05-01'").to_pandas()

    Directories such as day=2024-05-01 become columns, with the types that Sluice wrote them with. If a file lacks a
    column, its rows get nulls there.

    Args:
        data: A file, a directory, a URL or a list of them, or a Delta table. With catalog, write an Iceberg table as
            "table:db.events".
        columns: The columns to read. By default you get all.
        where: A SQL condition that the rows must match.
        limit: The maximum number of rows to read.
        batches: If True, you get a pyarrow RecordBatchReader instead, so the data does not have to fit in memory.
        options: The flags of `sluice read`, such as as_of=3 for an earlier version of a table.
    """
    check("read", options, [*names_of(ReadOptions), "columns", "where", "limit", "batches", "data"])
    args = ["read", *flags({"select": columns, "where": where, "limit": limit, **options}), "--", *texts_of(data)]
    reader = Rows(args, storage=options.get("storage_options")).reader()
    return reader if batches else reader.read_all()
