"""Progress of a job in a terminal or a notebook."""

from __future__ import annotations

import html
import sys
from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

State: TypeAlias = Mapping[str, Any]
"""One state of a job, as `sluice --progress json` prints it."""

Progress: TypeAlias = "bool | Callable[[State], None] | None"
"""True or False shows or hides the progress bar, and None shows it only in notebooks and terminals. If you pass a
function, it is called with each new state of the job.
"""


def display(wish: Progress) -> Display:
    if callable(wish):
        return Forward(wish)
    notebook = _notebook()
    if wish is False or (wish is None and notebook is None and not sys.stderr.isatty()):
        return Display()
    return Notebook(notebook) if notebook is not None else Terminal()


def _notebook() -> Any:
    """Returns IPython's display function in a notebook, else None."""
    if "IPython" not in sys.modules:
        return None
    from IPython import get_ipython
    from IPython.display import display

    shell = get_ipython()
    return display if shell is not None and shell.has_trait("kernel") else None


class Display:
    """Shows nothing."""

    def update(self, state: State) -> None:
        pass

    def close(self) -> None:
        pass


class Forward(Display):
    def __init__(self, to: Callable[[State], None]) -> None:
        self._to = to

    def update(self, state: State) -> None:
        self._to(state)


def describe(state: State) -> tuple[str, float | None]:
    """Returns the text for a state, and the fraction of the job that is done if its size is known."""
    text = str(state["state"])
    job = state.get("progress", {})
    if "pass" in job:
        text += f", pass {job['pass']} of {'' if job['pass'] == job['passes'] else 'about '}{job['passes']}"
    if job.get("syncing"):
        text += ", writing and syncing files"
    if state.get("detail"):
        text += f" ({state['detail']})"
    for stage in state["stages"]:
        if stage["running"] and stage["rows_goal"]:
            text += f" {stage['rows']:,} rows"
    return text, job.get("fraction") or None


class Terminal(Display):
    """A progress line that is redrawn in place."""

    WIDTH = 30

    def update(self, state: State) -> None:
        text, done = describe(state)
        filled = round((done or 0) * self.WIDTH)
        bar = f"[{'#' * filled}{'.' * (self.WIDTH - filled)}] " if done is not None else ""
        sys.stderr.write(f"\r\x1b[Ksluice: {bar}{text}")
        sys.stderr.flush()

    def close(self) -> None:
        sys.stderr.write("\r\x1b[K")
        sys.stderr.flush()


class Notebook(Display):
    """A bar in the output of a cell, which disappears at the end."""

    def __init__(self, show: Callable[..., Any]) -> None:
        self._show = show
        self._handle: Any = None

    def update(self, state: State) -> None:
        text, done = describe(state)
        bar = f"<progress value='{done}' max='1'></progress> " if done is not None else ""
        self._put(f"{bar}{html.escape(text)}")

    def _put(self, text: str) -> None:
        data = {"text/html": text, "text/plain": text}
        if self._handle is None:
            self._handle = self._show(data, raw=True, display_id=True)
        else:
            self._handle.update(data, raw=True)

    def close(self) -> None:
        if self._handle is not None:
            self._put("")
