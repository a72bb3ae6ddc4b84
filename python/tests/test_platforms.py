# sluice:part python
"""What the packages do on a system that is not Linux."""

from __future__ import annotations

import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pyarrow as pa
import pytest

import sluice

# The module is loaded by its path, because its package needs pyspark.
PROCESSES = runpy.run_path(str(Path(__file__).parents[1] / "src" / "pyspark_sluice" / "_processes.py"))


def test_pipes_of_a_fixed_size(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("fcntl.F_SETPIPE_SZ", raising=False)
    assert sluice.write_dataset(pa.table({"id": range(100_000)}), tmp_path / "mart").rows == 100_000


@pytest.mark.skipif(sys.platform != "linux" or not shutil.which("ps"), reason="compares ps with /proc")
def test_ps_describes_a_process_as_proc_does() -> None:
    with subprocess.Popen(["cat", "-u"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as cat:
        assert cat.stdin is not None
        assert cat.stdout is not None
        cat.stdin.write(b"1")
        assert cat.stdout.read(1) == b"1"  # the program has its command line
        found = PROCESSES["by_ps"](cat.pid)
        assert found == PROCESSES["by_proc"](cat.pid)
        assert (found.name, found.words) == ("cat", ["cat", "-u"])
    assert PROCESSES["describe"](cat.pid) is None
