"""Lets the threads of a process append to an output one after another. Only one job at a time can claim an output."""

from __future__ import annotations

import os
import re
import threading
import weakref
from collections.abc import Mapping
from typing import Any

from sluice._options import TABLE_PREFIX
from sluice._paths import Path, text_of

_URL = re.compile(r"([A-Za-z][A-Za-z0-9+.-]*)://(.*)", re.DOTALL)

# The schemes that name the same store as another one.
_AZURE = ("azure", "azblob", "abfs", "abfss", "wasb", "wasbs")
_STORES = {"s3a": "s3", "s3n": "s3", "gcs": "gs", **dict.fromkeys(_AZURE, "az")}


class _Locks:
    """A lock for each output that a thread appends to or waits for."""

    def __init__(self) -> None:
        self.clear()

    def clear(self) -> None:
        self._guard = threading.Lock()
        self._by_output: weakref.WeakValueDictionary[tuple[str, str], threading.RLock] = weakref.WeakValueDictionary()

    def of(self, output: tuple[str, str]) -> threading.RLock:
        with self._guard:
            return self._by_output.setdefault(output, threading.RLock())


_locks = _Locks()
os.register_at_fork(after_in_child=_locks.clear)  # the threads that hold locks do not exist in the child


def turn_at(out: Path | None, options: Mapping[str, Any]) -> threading.RLock:
    """Returns the lock of an output.

    The lock is reentrant, because the iterator of a call can append, too. That call must not wait for its own thread.
    """
    return _locks.of(_identity(TABLE_PREFIX + options["out_table"] if out is None else text_of(out), options))


def _identity(place: str, options: Mapping[str, Any]) -> tuple[str, str]:
    """Returns the store and the name of an output, which are the same for its usual spellings."""
    if place.startswith(TABLE_PREFIX):
        return str(options.get("catalog")), place
    url = _URL.fullmatch(place)
    if url is None:
        return "file", os.path.realpath(place)
    scheme, rest = url[1].lower(), url[2]
    if scheme == "file":
        return "file", os.path.realpath(rest.removeprefix("localhost"))
    return _STORES.get(scheme, scheme), rest.rstrip("/")
