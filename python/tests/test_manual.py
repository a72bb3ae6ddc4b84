# sluice:part python
"""The examples of the README and of the pages for users work as they are written."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from test_cluster import S3_SERVER, s3  # noqa: F401

from sluice._binary import binary

ROOT = Path(__file__).parents[2]
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))]

# The examples of these pages need a catalog, Docker, Kubernetes or the peers of the benchmarks.
WITHOUT_EXAMPLES = {"benchmarks.md", "catalogs.md", "containers.md", "iceberg.md", "kubernetes.md"}
WITHOUT_EXAMPLES |= {"recipes.md", "tutorial.md"}  # test_tutorial.py runs all of these pages

CODE = re.compile(r"^```(\w*)\n(.*?)^```", re.MULTILINE | re.DOTALL)
INTERPRETERS = {"sh": ["sh", "-ec"], "python": [sys.executable, "-c"]}


def examples(page: Path) -> list[tuple[str, str]]:
    """Returns language and text of the examples to run: all of the README, of other pages those before section 2."""
    text = page.read_text()
    if page.name != "README.md":
        text = "\n## ".join(text.split("\n## ")[:2])
    return [(language, code) for language, code in CODE.findall(text) if language in INTERPRETERS]


@pytest.mark.usefixtures("duckdb_program")
@pytest.mark.parametrize("page", [p for p in PAGES if p.name not in WITHOUT_EXAMPLES], ids=lambda p: p.name)
def test_first_examples_run(page: Path, tmp_path: Path, s3: dict[str, str]) -> None:  # noqa: F811
    blocks = examples(page)
    assert blocks, "the page begins without an example in sh or python"
    if any("s3://" in code for _, code in blocks) and not S3_SERVER.exists():
        pytest.skip("bin/versitygw is missing: make tool-versitygw")
    programs, work = tmp_path / "bin", tmp_path / "work"
    programs.mkdir()
    work.mkdir()
    (programs / "sluice").symlink_to(Path(binary()).resolve())
    env = {**os.environ, **s3}
    env["PATH"] = f"{programs}{os.pathsep}{env['PATH']}"
    env["PYTHONPATH"] = str(ROOT / "python" / "src")
    # Old times of modification let --new read the files at once.
    landing = "sluice gen events --rows 200 --files 2 --types 3 --out landing && touch -t 202001010000 landing/*"
    for language, code in [("sh", landing), *blocks]:
        command = [*INTERPRETERS[language], code]
        done = subprocess.run(command, cwd=work, env=env, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"the example failed:\n{code}\n{done.stderr}"


@pytest.mark.parametrize("page", PAGES, ids=lambda p: p.name)
def test_all_examples_have_known_commands_and_flags(page: Path) -> None:
    for _, code in CODE.findall(page.read_text()):
        for line in re.findall(r"^(?:\$ )?sluice (.*)", code.replace("\\\n", " "), re.MULTILINE):
            command = [binary(), *shlex.split(line, comments=True), "--help"]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            assert done.returncode == 0, f"sluice {line}\n{done.stderr}"
