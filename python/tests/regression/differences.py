"""Decides whether the facts of two runs agree."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

# Prose may come and go. The codes of warnings are a fact of their own.
PROSE = re.compile(r"json\..*\b(notes|note_details|warnings)$")
# These fields must keep only their type: messages, and what depends on chance, the machine or the sizes of files.
UNSTEADY = re.compile(
    r"json\..*\b(message|text|why|nothing_to_do|\w*(bytes|seconds|memory|scratch)\w*|size|file_sizes|hot_keys|store"
    r"|snapshot_(before|after))$"
)
# These messages must keep their file, line, column and value. The explanation that follows may be reworded.
BAD_RECORD = re.compile(r"json\..*\bbad_records\.first\.\d+$")
IDS_AND_TIMES = re.compile(
    r"\d{8}-\d{6}-[0-9a-f]{8}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?"
)


def differences(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Describes each value that has changed or is gone. New fields are no difference."""
    if PROSE.match(path) or (UNSTEADY.match(path) and kind_of(old) is kind_of(new)):
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from differences(value, new.get(key, ...), f"{path}.{key}".lstrip("."))
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, value in enumerate(old):
            yield from differences(value, new[i], f"{path}.{i}")
    elif new is ...:
        yield f"{path}: {old!r:.200} is gone"
    elif comparable(old, path) != comparable(new, path):
        yield f"{path}: {old!r:.200} became {new!r:.200}"


def kind_of(value: Any) -> type:
    return float if type(value) is int else type(value)


def comparable(value: Any, path: str) -> Any:
    if isinstance(value, str) and BAD_RECORD.match(path):
        value = value.partition('" is ')[0]
    return IDS_AND_TIMES.sub("#", value) if isinstance(value, str) and path.startswith("json.") else value
