"""Deletes rows from a dataset."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from os import PathLike
from typing import TYPE_CHECKING, Any

from sluice._keys import DeleteOptions, Storage
from sluice._options import CLUSTER, Launch, check, cluster, flags, names_of
from sluice._pandas import IndexRule
from sluice._paths import Path, text_of
from sluice._preview import result_of
from sluice._process import run
from sluice._progress import Progress
from sluice._receipt import Receipt
from sluice._rows import chunks_of, import_pyarrow, is_frame
from sluice._write import Writer

if TYPE_CHECKING:
    from typing_extensions import Unpack


def delete(
    path: Path,
    where: str | None = None,
    *,
    matching: object = None,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[DeleteOptions],
) -> Receipt:
    """Deletes the rows that match a condition, or whose keys you list. In a plain directory, you cannot undo this.

        sluice.delete("orders", where="ts < '2025-01-01'")
        sluice.delete("orders", matching={"user_id": [1, 2]})

    Args:
        path: A directory of Parquet files or a Delta table. With catalog, the name of a table in it, such as
            "db.events".
        where: A SQL condition. As in SQL, a row stays if the condition is null.
        matching: The keys to delete, as a file, a DataFrame, a named Series, a dict of lists or a list of dicts. A row
            is deleted if it matches in all of these columns. The named index of a pandas DataFrame counts as a column,
            but the index of a Series does not.
        options: The flags of `sluice delete`, such as dry_run=True.

    `receipt.changes.removed` counts the deleted rows, and `receipt.notes` tells you where copies can remain, such as in
    a table's earlier snapshots.
    """
    check("delete", options, [*names_of(DeleteOptions), "where", "matching", *CLUSTER, "progress"])
    args = ["delete", "--output=json", "--progress=json", *cluster(launch, coordinator, token_file)]
    args += flags({"where": where, **options})
    dataset = ["--", text_of(path)]
    storage = options.get("storage_options")
    if matching is None or isinstance(matching, (str, PathLike)):
        return result_of(run([*args, *flags({"matching": matching}), *dataset], progress=progress, storage=storage))
    chunks = chunks_of(_as_rows(matching))
    with _Keys([*args, "--matching=-", *dataset], progress, storage) as keys:
        for chunk in chunks:
            keys.write(chunk)
    return keys.receipt


def _as_rows(keys: Any) -> object:
    """Returns a Series, lists by the names of columns, or a list of dicts as a table, and other keys as they are."""
    if isinstance(keys, Mapping):
        return import_pyarrow("keys in lists").table({name: _listed(name, values) for name, values in keys.items()})
    if isinstance(keys, (list, tuple, set)) and not all(is_frame(key) or hasattr(key, "collect") for key in keys):
        if not all(isinstance(key, Mapping) for key in keys):
            raise TypeError('matching is a list that names no column: name the key, as in matching={"id": [1, 2]}')
        names = list(next(iter(keys)))
        if any(set(key) != set(names) for key in keys):
            raise TypeError(f"matching has dicts with different keys: give each of them {names}")
        return _as_rows({name: [key[name] for key in keys] for name in names})
    if type(keys).__name__ != "Series":
        return keys
    if not keys.name:
        raise TypeError('matching is a Series without a name: name it like the column of the key, as with rename("id")')
    if hasattr(keys, "reset_index"):  # pandas would add a named index to the key
        keys = keys.reset_index(drop=True)
    return keys.to_frame()


def _listed(name: str, values: object) -> list[object]:
    if isinstance(values, (str, bytes, Mapping)) or not isinstance(values, Iterable):  # "ab" is not ["a", "b"]
        raise TypeError(f"matching has a {type(values).__name__} for {name!r}: put the values of the key into a list")
    return list(values)


class _Keys(Writer):
    """Sends the keys of a delete as a writer sends rows, so that the job begins only after all have arrived."""

    def __init__(self, command: Sequence[str], progress: Progress, storage: Storage | None) -> None:
        self._start(command, None, IndexRule(), progress, storage)

    def _add_to_receipt(self) -> None:
        """The keys are not written, so that their number and their notes do not describe the output."""
