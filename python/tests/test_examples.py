# sluice:part python
"""The examples run, and write the same rows."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import sluice

EXAMPLES = Path(__file__).parents[1] / "examples"


def test_examples(tmp_path: Path) -> None:
    for name in ("write_dataset", "write_with_threads"):
        subprocess.run([sys.executable, EXAMPLES / f"{name}.py", tmp_path / name, "50000"], check=True, capture_output=True)
    assert sluice.verify(tmp_path / "write_dataset", tmp_path / "write_with_threads")
    assert len(list((tmp_path / "write_dataset").glob("*/*.parquet"))) == 30
    assert len(list((tmp_path / "write_with_threads").glob("*/*.parquet"))) == 240
