# sluice:part gate
"""The tutorial and the recipes print what their pages show.

In a block of the language `console`, a line that begins with `$` is a command, and the next lines are its output. A line `…`
stands for any lines, and `…` in a line for any text. Blocks of the language `python` are run; others need a further service.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from sluice._binary import binary

ROOT = Path(__file__).parents[2]
CODE = re.compile(r"^```(console|python)\n(.*?)^```", re.MULTILINE | re.DOTALL)
# Ids, times and rates differ in each run, and sizes with the versions of the codecs.
VARYING = re.compile(r"\d{8}-\d{6}-[0-9a-f]{8}|[\d.,]+ (?:[KM]?i?B|m?s|rows/s)\b")

INTRODUCTION, *RECIPES = (ROOT / "docs" / "recipes.md").read_text().split("\n## ")


def comparable(text: str) -> str:
    return "".join(" ".join(VARYING.sub("#", line).split()) + "\n" for line in text.splitlines())


def follow(text: str, tmp_path: Path) -> None:
    programs, work = tmp_path / "bin", tmp_path.resolve() / "lake"
    programs.mkdir()
    work.mkdir()
    (programs / "sluice").symlink_to(Path(binary()).resolve())
    env = {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}", "PYTHONPATH": str(ROOT / "python" / "src")}

    def run(*command: str) -> str:
        done = subprocess.run(command, cwd=work, env=env | {"LC_ALL": "C"}, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command[-1]}\n{done.stderr}"
        return done.stdout.replace(str(work), "/lake")

    for language, code in CODE.findall(text):
        if language == "python":
            run(sys.executable, "-c", code)
            continue
        for step in ("\n" + code).split("\n$ ")[1:]:
            command, _, shown = step.partition("\n")
            pattern = re.sub(r"(?m)^…\\\n", r"(?:.*\\n)*", re.escape(comparable(shown))).replace("…", ".*")
            printed = run("sh", "-ec", command)
            assert re.fullmatch(pattern, comparable(printed)), f"{command} prints\n{printed}\nand the page shows\n{shown}"


def test_the_tutorial(tmp_path: Path) -> None:
    follow((ROOT / "docs" / "tutorial.md").read_text(), tmp_path)


@pytest.mark.usefixtures("duckdb_program")
@pytest.mark.parametrize("recipe", [r for r in RECIPES if CODE.search(r)], ids=lambda r: r.partition("\n")[0])
def test_a_recipe(recipe: str, tmp_path: Path) -> None:
    follow(INTRODUCTION + recipe, tmp_path)
