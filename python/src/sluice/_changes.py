"""The rows that a delete, an upsert or a job with unique_by has added and removed."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Any


@dataclass(frozen=True)
class Evidence:
    """The checks that a delete ran before it committed: no matching row is left, and no other row has changed."""

    hash_before: str
    """The content hash of the rewritten files before the delete: the sum of the hashes of the kept and removed rows."""
    hash_after: str
    hash_removed: str


@dataclass(frozen=True)
class RowChanges:
    """How many rows and files a delete, an upsert or a deduplication has changed. All counts are exact."""

    inserted: int = 0
    """Input rows that were added, because their key was new."""
    replaced: int = 0
    """Input rows that replaced an existing row with the same key."""
    superseded: int = 0
    """Input rows that were dropped as duplicates, because another row with the same key was kept."""
    removed: int = 0
    """Existing rows that were deleted without a replacement."""
    ties: int = 0
    """Keys whose newest rows were tied, so that `compact` kept an arbitrary one."""
    rewritten_files: int = 0
    """Existing files that were rewritten, because they lost some of their rows."""
    rewritten_bytes: int = 0
    rewritten_rows: int = 0
    """Rows that were kept in the rewritten files."""
    dropped_files: int = 0
    """Existing files that were removed, because they lost all their rows."""
    evidence: Evidence | None = None
    deleted: int = 0
    """Input rows of delete_where that deleted an existing row. That row counts as removed."""
    unmatched: int = 0
    """Input rows of delete_where whose key had no existing row."""

    def __str__(self) -> str:
        counts = {name: getattr(self, name) for name in ("inserted", "replaced", "superseded", "removed")}
        return ", ".join(f"{n:,} {name}" for name, n in counts.items() if n) or "none"


def changes_of(item: Mapping[str, Any]) -> RowChanges:
    """Converts the item "changes" of a receipt, without the fields that a later binary may add."""
    known = {f.name: item[f.name] for f in fields(RowChanges) if f.name in item}
    if "evidence" in known:
        known["evidence"] = Evidence(**{f.name: item["evidence"][f.name] for f in fields(Evidence)})
    return RowChanges(**known)
