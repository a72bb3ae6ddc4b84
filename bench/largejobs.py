"""The jobs of large.py, their inputs, and the check of their rows."""

from __future__ import annotations

import shutil
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from measure import data_files
from scaledata import run

# Each of the two inputs has 2.07 GB.
EVENTS, EVENT_FILES, CSV_FILES = 10_000_000, 500, 165
INPUT, OUTPUT = "landing/", "mart/"


@dataclass(frozen=True)
class Job:
    folder: str
    arguments: str
    output: str = OUTPUT


REPARTITION = f"repartition s3://lake/{INPUT} --out s3://lake/{OUTPUT}"
JOBS = {
    "events": Job("events", f"{REPARTITION} --partition-by type"),
    "sort": Job("events", f"{REPARTITION} --range-by device_id --sort-within device_id"),
    "merge": Job("events", f"{REPARTITION} -n 1"),
    "compact": Job("events", f"compact s3://lake/{INPUT}", INPUT),
    "csv": Job("csv", f"{REPARTITION} --partition-by type"),
}


@dataclass(frozen=True)
class Input:
    files: list[Path]
    rows: str  # as rows_of returns them


def prepare(folder: str, work: Path, share: float, sluice: str, duckdb: str) -> Input:
    """A share of the files of an input. All its files are made once, and stay in the work directory."""
    events = generated(work / "events", sluice, "gen", "events", "--rows", EVENTS, "--files", EVENT_FILES)
    files = events
    if folder == "csv":
        files = generated(work / "csv", sluice, "repartition", *events[:CSV_FILES], "--file-name", "{input}.csv")
    count = max(2, round(share * len(files)))
    return Input(files[:count], rows_of(events[:count], duckdb))


def generated(directory: Path, *command: object) -> list[Path]:
    if not directory.exists():
        unfinished = directory.with_suffix(".unfinished")
        shutil.rmtree(unfinished, ignore_errors=True)
        run(*command, "--out", unfinished)
        unfinished.rename(directory)
    return sorted(data_files(directory))


def rows_of(files: Iterable[Path], duckdb: str) -> str:
    """The number of rows in some Parquet files, and a hash of three narrow columns, which is cheap to compute."""
    return run(duckdb, "-no-init", "-csv", "-noheader", "-c",
               "select count(*), sum(hash(user_id::bigint, session_id::bigint, seq::bigint)) "
               f"from read_parquet({sql_list(files)})").strip()


def sql_list(files: Iterable[Path]) -> str:
    return "[" + ", ".join("'" + str(file).replace("'", "''") + "'" for file in files) + "]"
