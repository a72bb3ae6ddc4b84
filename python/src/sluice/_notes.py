"""Shows the notes of the binary as warnings of Python."""

from __future__ import annotations

import warnings
from collections.abc import Iterable, Mapping
from typing import Any

from sluice._errors import SluiceWarning, callers
from sluice._options import as_arguments
from sluice._receipt import Receipt

Note = Mapping[str, str]
"""A note of the binary, with "code", "severity" and "text". One that only repeats the arguments has "quiet"."""


def warn_of(notes: Iterable[Note], *, all_severities: bool = False) -> None:
    """Issues each different warning once. A call that returns rows has no receipt, so it shows its other notes, too."""
    shown = (note for note in notes if note["severity"] == "warning" or (all_severities and not note.get("quiet")))
    for code, text in dict.fromkeys((note["code"], note["text"]) for note in shown):
        warning = SluiceWarning(as_arguments(text))
        warning.code = code
        warnings.warn(warning, stacklevel=callers())


def receipt_of(fields: Any) -> Receipt:
    """Returns the receipt of a job that has ended, and issues its warnings."""
    receipt = Receipt(fields)
    warn_of(receipt.get("note_details", []))
    return receipt
