"""The result of a dry run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from sluice._notes import warn_of
from sluice._receipt import Receipt, receipt_of


class Preview(Receipt):
    """What a job with dry_run=True would do. Its items are those of `plan`; a compaction of small files has
    the item "compactions", and for a table also "table", with its location and the files that would go.

    The properties of a receipt have the figures of the plan, which can be estimates, and 0 where it has none."""

    def _figure(self, name: str) -> int:
        return int(self[name]["value"]) if name in self else 0

    @property
    def job(self) -> str:
        """No job was started, so the id is empty."""
        return ""

    @property
    def rows(self) -> int:
        """The rows that would be read."""
        return self._figure("rows_in")

    @property
    def bytes(self) -> int:
        """The size of the files that would be written."""
        return self._figure("bytes_out")

    @property
    def files(self) -> int:
        """The number of files that would be written."""
        return self._figure("files_out")

    @property
    def partitions(self) -> int:
        """The number of different partitions that would be written."""
        return self._figure("partitions")

    def __repr__(self) -> str:
        return f"Preview({dict(self)!r})"

    def _repr_html_(self) -> Any:
        """Lets a notebook show the text."""
        return None


def result_of(printed: Mapping[str, Any]) -> Receipt:
    """Returns the receipt of a job, or the preview if it has printed a plan. A job file can ask for that, too."""
    if "state" in printed:
        return receipt_of(printed)
    warn_of(printed.get("note_details", []))
    return Preview(printed)
