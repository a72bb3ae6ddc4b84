"""Paths as users write them."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from os import PathLike
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from typing import TypeAlias

Path: TypeAlias = "str | PathLike[str]"

# pathlib removes one of the slashes of a URL.
_SHORT_URL = re.compile(r"^(s3[an]?|gc?s|az|azure|azblob|abfss?|wasbs?|https?):/(?!/)", re.IGNORECASE)


def text_of(path: Path) -> str:
    """Returns a path or URL for the binary. `~` is the home directory, as in pandas and Polars."""
    text = os.fspath(path)
    if text == "~" or text.startswith("~/"):
        return os.path.expanduser(text)
    return _SHORT_URL.sub(r"\1://", text)


def texts_of(paths: Path | Iterable[Path]) -> list[str]:
    """Returns the paths of an argument that is one path or several."""
    return [text_of(p) for p in ([paths] if isinstance(paths, (str, PathLike)) else paths)]
