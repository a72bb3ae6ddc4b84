"""What both jobs of huge.py measure, and the bars for a job in passes."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

GB = 1e9
MOST_CPU_FACTOR = 2

# A figure's name, its value, and the lowest and the highest value that its bar allows.
Figure = tuple[str, float, float | None, float | None]


@dataclass
class Run:
    """A job that has succeeded, and whose rows are checked."""

    receipt: dict[str, Any]
    seconds: float
    cpu: float
    peak_scratch: list[int]  # of each disk
    figures: list[Figure]


def compared(one: Run, several: Run, limit: float) -> list[Figure]:
    """The figures of a job whose disks have a limit each, next to those of the same job with enough space."""
    return [
        ("passes with enough space", one.receipt.get("passes", 1), None, 1),
        ("its time, s", one.seconds, None, None),
        ("its CPU time, s", one.cpu, None, None),
        ("its peak scratch, GB", sum(one.peak_scratch) / GB, None, None),
        ("passes with less space", several.receipt.get("passes", 1), 2, None),
        ("time, s", several.seconds, None, None),
        ("CPU time, s", several.cpu, None, None),
        ("CPU time / that of one pass", several.cpu / one.cpu, None, MOST_CPU_FACTOR),
        *((f"peak scratch of disk {n}, MB", peak / 1e6, None, limit / 1e6)
          for n, peak in enumerate(several.peak_scratch, 1)),
        ("rows, all in their places", several.receipt["rows_out"], None, None),
        ("files", several.receipt["files_out"], None, None),
        ("files of one pass", one.receipt["files_out"], None, None),
        ("input, GB", several.receipt["bytes_in"] / GB, None, None),
        ("output, GB", several.receipt["bytes_out"] / GB, None, None),
        ("map outputs / input: nothing is compressed",
         several.receipt["shuffle_bytes"] / several.receipt["bytes_in"], 0.95, None),
        *several.figures,
    ]
