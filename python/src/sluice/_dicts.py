"""Converts lists of dicts to Arrow tables."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import date, datetime
from typing import Any

from sluice._errors import InvalidJobError


def is_dicts(data: object) -> bool:
    """Reports whether an object is a list of rows, rather than a list of chunks."""
    return isinstance(data, (list, tuple)) and len(data) > 0 and isinstance(data[0], Mapping)


def table_of_dicts(pyarrow: Any, rows: Sequence[Any], number: int, known: Iterable[str]) -> Any:
    """Returns a table with the keys of all rows, and the known columns. pyarrow would take only the keys of the first."""
    for i, row in enumerate(rows):
        if not isinstance(row, Mapping):
            raise TypeError(f"chunk {number}: row {i} is a {type(row).__name__}, and the first row is a dict")
    columns = {}
    for name in {**dict.fromkeys(key for row in rows for key in row), **dict.fromkeys(known)}:
        if not isinstance(name, str):
            raise InvalidJobError(f"chunk {number}: the key {name!r} is no text, so it cannot name a column")
        values = [row.get(name) for row in rows]
        try:
            _check_times(values)
            columns[name] = pyarrow.array(values)
        except (pyarrow.ArrowException, OverflowError, TypeError, ValueError) as e:
            raise InvalidJobError(f"chunk {number}: column {name!r}: {e}: convert its values to one type") from e
    return pyarrow.table(columns)


def _check_times(values: list[object]) -> None:
    """Refuses times that pyarrow would silently convert to the kind of the first one."""
    kinds = {_kind_of(value) for value in values if isinstance(value, date)}
    if len(kinds) > 1:
        raise ValueError(f"it has {' and '.join(sorted(kinds))}")


def _kind_of(time: date) -> str:
    if not isinstance(time, datetime):
        return "dates"
    return "times without a zone" if time.tzinfo is None else "times with a zone"
