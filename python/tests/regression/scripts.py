"""The jobs that both programs run."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from manual import CODE, commands_in, pages_in


@dataclass(frozen=True)
class Step:
    code: str
    is_python: bool = False
    must_succeed: bool = False  # otherwise a broken environment would make both programs agree


@dataclass(frozen=True)
class Script:
    """Steps that share a directory. It begins with a copy of the inputs."""

    name: str
    steps: list[Step]
    inputs: Path | None = None


def of_manual(checkout: Path) -> Iterator[Script]:
    for page in pages_in(checkout):
        steps = []
        for language, code in CODE.findall(page.read_text()):
            if language == "python":
                steps.append(Step(code, is_python=True, must_succeed=True))
            else:
                steps += [Step(line, must_succeed=not shown.startswith("sluice: ")) for line, shown in commands_in(code)]
        yield Script(str(page.relative_to(checkout)), steps)


def of_seeds(directory: Path) -> Iterator[Script]:
    for seed in sorted(directory.iterdir()):
        yield Script(seed.name, [Step(line) for line in (seed / "jobs").read_text().splitlines()], seed / "in")
