"""The result of a dry run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from sluice._notes import receipt_of, warn_of
from sluice._receipt import Receipt


class Preview(Receipt):
    """What a job would do. You get it instead of a receipt when you pass dry_run=True.

    It is a dictionary with the same items as the result of `plan`. For a compaction, "compactions" lists the work in
    each partition, and "table" gives a table's location and the files that would be deleted.

    Properties such as `rows` and `files` can be estimates, and are 0 if Sluice cannot predict them.
    """

    def _figure(self, name: str) -> int:
        return int(self[name]["value"]) if name in self else 0

    @property
    def job(self) -> str:
        """Always empty, because no job was started."""
        return ""

    @property
    def rows(self) -> int:
        """The number of rows that would be read."""
        return self._figure("rows_in")

    @property
    def bytes(self) -> int:
        """The total size of the files that would be written."""
        return self._figure("bytes_out")

    @property
    def files(self) -> int:
        """The number of files that would be written."""
        return self._figure("files_out")

    @property
    def partitions(self) -> int:
        """The number of partitions that would be written."""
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
