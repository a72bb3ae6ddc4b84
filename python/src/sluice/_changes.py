"""The rows that a delete, an upsert or a job with unique_by has added and removed."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Any


@dataclass(frozen=True)
class Evidence:
    """What a delete has found in its new files before the commit: no row matches, and the content hashes add up."""

    hash_before: str
    """The hash of the files that were written again. It is the sum of the other two."""
    hash_after: str
    hash_removed: str


@dataclass(frozen=True)
class RowChanges:
    """Exact numbers of rows and files."""

    inserted: int = 0
    """Rows of the input whose keys the output lacked."""
    replaced: int = 0
    """Rows of the input that took the place of a stored row."""
    superseded: int = 0
    """Rows of the input that were not written, because another row of their key wins."""
    removed: int = 0
    """Stored rows that were removed, and not replaced."""
    ties: int = 0
    """Keys of which a compaction has kept any one of several equally new rows."""
    rewritten_files: int = 0
    """Stored files that lost some of their rows."""
    rewritten_bytes: int = 0
    rewritten_rows: int = 0
    """The rows that these files have kept."""
    dropped_files: int = 0
    """Stored files that lost all rows."""
    evidence: Evidence | None = None

    def __str__(self) -> str:
        counts = {name: getattr(self, name) for name in ("inserted", "replaced", "superseded", "removed")}
        return ", ".join(f"{n:,} {name}" for name, n in counts.items() if n) or "none"


def changes_of(item: Mapping[str, Any]) -> RowChanges:
    """Converts the item "changes" of a receipt, without the fields that a later binary may add."""
    known = {f.name: item[f.name] for f in fields(RowChanges) if f.name in item}
    if "evidence" in known:
        known["evidence"] = Evidence(**{f.name: item["evidence"][f.name] for f in fields(Evidence)})
    return RowChanges(**known)
