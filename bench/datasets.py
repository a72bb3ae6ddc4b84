"""The data sets, made once each under the work directory.

A data set is a directory NAME-ROWSxFILES of Parquet files, and beside it a manifest
NAME-ROWSxFILES.json with its rows, files, bytes and the hash of its content. It is made
under another name (.partial) until it is complete, so what has the name is whole.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from measure import BenchError, data_files, inventory

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class DataSet:
    """What a scenario reads. `recipe` is one of RECIPES; `source` what the recipe starts from."""

    recipe: str
    rows: int
    files: int
    source: DataSet | None = None

    @property
    def origin(self) -> DataSet:
        """The source of a recipe that has one."""
        assert self.source is not None
        return self.source

    @property
    def name(self) -> str:
        return f"{self.recipe}-{self.rows}x{self.files}"

    def resized(self, rows: int | None, files: int | None) -> DataSet:
        """The same kind of data with another number of rows or files; None leaves a number as it is."""
        if self.recipe == "repeated":
            # As many times its source as before.
            times = self.rows // self.origin.rows
            source = self.origin.resized(rows and rows // times, files)
            return replace(self, rows=source.rows * times, files=source.files * times, source=source)
        made_from = self.source and self.source.resized(rows, files)
        # Pure data has a file per type, whatever it was made from.
        files = files if self.recipe != "pure" else None
        return replace(self, rows=rows or self.rows, files=files or self.files, source=made_from)


@dataclass(frozen=True)
class Made:
    """A data set on disk."""

    path: Path
    rows: int
    files: int
    size: float  # MB (10^6 bytes)
    hash: str  # as check.py makes it
    like: Path  # Parquet files with the same columns: the data set itself, or the source of other formats


def make(dataset: DataSet, options: Namespace) -> Made:
    """Returns the data set, which is made first if it is not there yet."""
    work = Path(options.work)
    path, manifest = work / dataset.name, work / f"{dataset.name}.json"
    if not path.is_dir():
        print(f"making {path}", flush=True)
        partial = path.with_suffix(".partial")
        shutil.rmtree(partial, ignore_errors=True)
        work.mkdir(parents=True, exist_ok=True)
        source = make(dataset.source, options) if dataset.source else None
        RECIPES[dataset.recipe](dataset, source, partial, options)
        partial.rename(path)
        manifest.unlink(missing_ok=True)
    if not manifest.exists():
        describe(dataset, path, manifest, options)
    like = make(dataset.origin, options).path if dataset.recipe in CONVERTED else path
    made = Made(path, like=like, **json.loads(manifest.read_text()))
    if made.rows != dataset.rows:
        raise BenchError(f"{path} holds {made.rows} rows, not {dataset.rows}; remove it")
    return made


def describe(dataset: DataSet, path: Path, manifest: Path, options: Namespace) -> None:
    if dataset.recipe in CONVERTED:
        source = make(dataset.origin, options)
        found: dict[str, Any] = {"rows": source.rows, "hash": source.hash}
    else:
        found = check("content", path, path)
    if dataset.source:
        # The hash is a sum over the rows, so repeated rows multiply it.
        source = make(dataset.source, options)
        if int(found["hash"]) != int(source.hash) * (dataset.rows // source.rows):
            raise BenchError(f"{path} does not hold the rows of {source.path}; remove it")
    files, size = inventory(path)
    partial = manifest.with_suffix(".partial")
    partial.write_text(json.dumps({**found, "files": files, "size": size}) + "\n")
    partial.rename(manifest)


def check(verb: str, *arguments: object) -> Any:
    """What check.py answers."""
    answer = subprocess.run([sys.executable, str(HERE / "check.py"), verb, *map(str, arguments)],
                            capture_output=True, text=True)
    if answer.returncode:
        raise BenchError(f"{arguments[0]} cannot be checked: {answer.stderr[-1000:]}")
    return json.loads(answer.stdout)


def sluice_events(dataset: DataSet, _source: Made | None, out: Path, options: Namespace) -> None:
    subprocess.run([options.sluice, "gen", "events", "--out", str(out), "--rows", str(dataset.rows),
                    "--files", str(dataset.files)], check=True)


def generated(dataset: DataSet, source: Made | None, out: Path, options: Namespace) -> None:
    subprocess.run([sys.executable, str(HERE / "generate.py"), dataset.recipe, str(out), str(dataset.rows),
                    str(dataset.files), *([str(source.path)] if source else [])], check=True)


def repeated(dataset: DataSet, source: Made, out: Path, options: Namespace) -> None:
    """The files of the source again and again, as hard links: many rows on little disk."""
    out.mkdir()
    times, rest = divmod(dataset.rows, source.rows)
    if rest:
        raise BenchError(f"{dataset.rows} rows are no multiple of the {source.rows} in {source.path}")
    for number in range(times):
        for path in data_files(source.path):
            os.link(path, out / f"copy-{number}-{path.name}")


RECIPES: dict[str, Callable[[DataSet, Any, Path, Namespace], None]] = {
    "events": sluice_events,
    "repeated": repeated,
    "shuffled": generated,
    "pure": generated,
    "lineitem": generated,
    "wide": generated,
    "json": generated,
    "narrow": generated,
    "readings": generated,
    "scores": generated,
    "floats": generated,
    "keyed": generated,
    "distinct": generated,
    "keys": generated,
    "noise": generated,
    "csv": generated,
    "csv-gz": generated,
    "ndjson": generated,
    "avro": generated,
}
# The recipes that write the rows of their source in another format than Parquet.
CONVERTED = ("csv", "csv-gz", "ndjson", "avro")
