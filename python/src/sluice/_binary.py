"""Finds the sluice executable, which does the work."""

from __future__ import annotations

import os
from pathlib import Path


def binary() -> str:
    """Returns the path of the sluice executable in this package. Set SLUICE_BINARY to use another one."""
    path = os.environ.get("SLUICE_BINARY") or str(Path(__file__).parent / "_bin" / "sluice")
    if not os.access(path, os.X_OK):
        raise FileNotFoundError(
            f"there is no sluice binary at {path}: install a wheel of sluice-engine for this platform, "
            "or name a binary with the variable SLUICE_BINARY"
        )
    return path
