"""The receipt of a job."""

from __future__ import annotations

import html
from typing import Any

from sluice._changes import RowChanges, changes_of


class Receipt(dict[str, Any]):
    """The final report of a job: what it read and what it wrote.

    It is also a dictionary with all fields of the JSON report, such as `receipt["shuffle_bytes"]`, so an Airflow or
    Dagster task can return it.
    """

    @property
    def job(self) -> str:
        """The id of the job."""
        return str(self["job"])

    @property
    def out(self) -> str:
        """The directory or URL of the output."""
        return str(self["out"])

    @property
    def rows(self) -> int:
        """The number of rows that were written."""
        return int(self["rows_out"])

    @property
    def bytes(self) -> int:
        """The total size of the files that were written."""
        return int(self["bytes_out"])

    @property
    def files(self) -> int:
        """The number of files that were written."""
        return int(self["files_out"])

    @property
    def partitions(self) -> int:
        """The number of partitions that were written."""
        return int(self["partitions"])

    @property
    def removed_rows(self) -> int:
        """The number of existing rows that the job removed. `receipt["removed"]` says whether it is an estimate."""
        if "removed" in self:
            return int(self["removed"]["rows"]["value"])
        return self.changes.replaced + self.changes.removed

    @property
    def changes(self) -> RowChanges:
        """The rows that a delete, an upsert or a deduplication added and removed. For other jobs, all counts are 0."""
        return changes_of(self.get("changes") or {})

    @property
    def notes(self) -> list[str]:
        """Messages about things that you may not expect, such as a column that was added or changed its type."""
        notes = list(self.get("notes") or [])
        empty = int(self.get("empty_text_as_null") or 0)
        if empty:
            rows = "1 row has" if empty == 1 else f"{empty:,} rows have"
            notes.append(f"{rows} an empty text as partition value, which readers see as null")
        return notes

    @property
    def set_aside(self) -> dict[str, str]:
        """With new=True: the files that could not be loaded, each with the reason. Lists at most 100."""
        return {f["path"]: f["why"] for f in (self.get("landing") or {}).get("set_aside") or []}

    @property
    def duplicates(self) -> dict[str, str]:
        """With new=True: the files that were skipped as copies of files loaded earlier. Lists at most 100."""
        return {f["path"]: f["why"] for f in (self.get("landing") or {}).get("duplicates") or []}

    def _lines(self) -> list[tuple[str, str]]:
        aside = [("set aside", f"{path}: {why}") for path, why in self.set_aside.items()]
        aside += [("duplicate", f"{path}: {why}") for path, why in self.duplicates.items()]
        if self.get("nothing_to_do"):
            table = self.get("table") or {}
            removed = {name: table.get(name) for name in ("snapshots_expired", "expired_files", "orphan_files")}
            removed["removed_rows"] = self.removed_rows
            aside += [(name.replace("_", " "), f"{n:,}") for name, n in removed.items() if n]
            label = "nothing written" if any(removed.values()) else "nothing to do"
            return [("output", self.out), (label, str(self["nothing_to_do"])), *aside]
        quiet = {note["text"] for note in self.get("note_details") or [] if note.get("quiet")}
        notes = [("note", text) for text in self.notes if text not in quiet]
        changes = [("changes", str(self.changes))] if "changes" in self else []
        if changes and self["mode"] in ("delete", "compact"):
            return [("output", self.out), *changes, *notes]
        size = self.bytes / max(self.files, 1)
        partitions = "1 partition" if self.partitions == 1 else f"{self.partitions:,} partitions"
        lines = [
            ("output", self.out),
            ("rows", f"{self.rows:,}"),
            ("files", f"{self.files:,} in {partitions}, {readable(size)} on average"),
            ("bytes", f"{readable(self.bytes)} ({self['codec']})"),
            ("layout", f"{self['partitioning'] or 'files of the target size'}, mode {self['mode']}"),
            *changes,
        ]
        if self.removed_rows and self["mode"] != "upsert":
            about = {"exact": "", "estimate": "about "}.get(self["removed"]["rows"]["kind"], "at most ")
            lines.append(("removed", f"{about}{self.removed_rows:,} of the old rows"))
        return lines + aside + notes

    def __repr__(self) -> str:
        return "\n".join([f"job {self.job} {self['state']}"] + [f"  {name:<8} {value}" for name, value in self._lines()])

    def _repr_html_(self) -> str:
        rows = "".join(
            f"<tr><th style='text-align:left'>{html.escape(n)}</th><td style='text-align:left'>{html.escape(v)}</td></tr>"
            for n, v in self._lines()
        )
        return f"<table><caption>job {html.escape(self.job)} {html.escape(str(self['state']))}</caption>{rows}</table>"


def readable(size: float) -> str:
    """Returns a size in the units of the binary."""
    for unit in ("B", "KiB", "MiB"):
        if size < 1024:
            return f"{size:.0f} {unit}"
        size /= 1024
    return f"{size:,.1f} GiB"
