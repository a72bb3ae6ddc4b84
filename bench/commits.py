"""Builds another commit of Sluice, which is the peer `commit:REVISION`."""

from __future__ import annotations

import functools
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from measure import BenchError

ROOT = Path(__file__).resolve().parent.parent
PREFIX = "commit:"
HELP = f"{PREFIX}REVISION is another commit of Sluice"


def is_commit(peer: str) -> bool:
    return peer.startswith(PREFIX)


@functools.cache
def program(peer: str) -> str:
    """Returns the binary of a peer. It is built once, by the Makefile of its commit, and stored in bin/commits."""
    revision = peer.removeprefix(PREFIX)
    found = subprocess.run(["git", "rev-parse", "--verify", "--quiet", "--end-of-options", f"{revision}^{{commit}}"],
                           cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if found.returncode != 0:
        raise BenchError(f"this repository has no commit {revision!r}: check the name, or run git fetch --unshallow")
    commit = found.stdout.strip()
    built = ROOT / "bin" / "commits" / f"sluice-{commit}"
    if not built.exists():
        built.parent.mkdir(parents=True, exist_ok=True)
        # The options of the calling make must not change the build.
        env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "GOFLAGS", "VERSION")}
        with tempfile.TemporaryDirectory(dir=built.parent, prefix=".") as source:
            for command in (["git", "-C", str(ROOT), "archive", "-o", f"{source}/source.tar", commit],
                            ["tar", "-xf", "source.tar"], ["make", "build", f"COMMIT={commit}"]):
                if subprocess.run(command, cwd=source, env=env, stdout=sys.stderr).returncode != 0:
                    raise BenchError(f"{peer} cannot be built: {' '.join(command)} has failed")
            Path(source, "bin", "sluice").replace(built)
    return str(built)
