"""Errors about chunks that do not fit the schema of their dataset."""

from __future__ import annotations

from sluice._errors import InvalidJobError


def misfit(number: int, column: str, got: object, want: object, fixed: bool = True) -> InvalidJobError:
    """Returns the error for a column. fixed is whether the user gave the schema, and not the first chunk."""
    message = f"chunk {number}: column {column!r} is {got}, and the schema has {want}; nothing is published"
    if not fixed:
        message += (
            f": the first chunk decides the types, unless schema= fixes that of a column, as schema={{{column!r}: '{got}'}}"
        )
    return InvalidJobError(message)


def check_names(number: int, got: list[str], want: list[str]) -> None:
    for name in got:
        if name not in want:
            raise InvalidJobError(f"chunk {number}: column {name!r} is not in the schema; nothing is published")
    for name in want:
        if name not in got:
            raise InvalidJobError(f"chunk {number}: column {name!r} of the schema is missing; nothing is published")
