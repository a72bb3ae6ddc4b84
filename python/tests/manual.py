"""Finds the examples in the pages of the manual."""

from __future__ import annotations

import re
from pathlib import Path

CODE = re.compile(r"^```(console|python)\n(.*?)^```", re.MULTILINE | re.DOTALL)
# A command continues after a backslash, and to the end of a here-document.
STEP = re.compile(r"([^\n]*<<'EOF'.*?\nEOF|(?:\\\n|[^\n])*)\n?(.*)", re.DOTALL)


def pages_in(checkout: Path) -> list[Path]:
    return [checkout / "README.md", *sorted(p for p in (checkout / "docs").rglob("*.md") if "adr" not in p.parts)]


def commands_in(console: str) -> list[tuple[str, str]]:
    """Returns each command of a block with the output that the page shows."""
    return [STEP.findall(step)[0] for step in ("\n" + console).split("\n$ ")[1:]]
