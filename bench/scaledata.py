"""The inputs of scale.py: a few different files, to which hard links give any size without taking room."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from measure import BenchError, data_files

# A map task reads neighbouring files, which must differ: repeated rows would fit into its dictionaries. With twenty,
# a million links also stay below the 65,000 that ext4 allows for a file.
DIFFERENT_FILES = 20
FILES_PER_DIRECTORY = 1000
# The approximate size of an event.
ROW_BYTES = {"parquet": 210, "ndjson": 850}


def run(*command: object) -> str:
    """Returns what a command prints."""
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if done.returncode != 0:
        raise BenchError(f"{' '.join(done.args)} has failed:\n{done.stderr[-2000:]}")
    return done.stdout


def make_events(sluice: str, directory: Path, form: str, rows: int) -> list[Path]:
    """Writes the different files, with a number of rows each. Each has a later time than the one before it."""
    run(sluice, "gen", "events", "--out", directory, "--rows", rows * DIFFERENT_FILES, "--files", DIFFERENT_FILES)
    if form != "parquet":
        for file in data_files(directory):
            run(sluice, "convert", file, file.with_suffix("." + form))
            file.unlink()
    return sorted(data_files(directory))


def pad_to_one_size(files: list[Path]) -> None:
    """A plan orders files by size, and would otherwise give a map task only links to the same file."""
    largest = max(file.stat().st_size for file in files)
    for file in files:
        padding = b" " * (largest - file.stat().st_size)
        with open(file, "r+b") as content:
            content.seek(-8, os.SEEK_END)
            # Readers skip what stands before the footer, or before the last line break.
            tail = 8 + int.from_bytes(content.read(4), "little") if file.suffix == ".parquet" else 1
            start = content.seek(-tail, os.SEEK_END)
            end = content.read()
            content.seek(start)
            content.write(padding + end)


@dataclass
class Links:
    """A directory that grows by links to the same files."""

    directory: Path
    originals: list[Path]
    files: int = 0
    size: int = 0

    def grow(self, *, files: float = 0, size: float = 0) -> None:
        if self.files == 0:
            pad_to_one_size(self.originals)
        each = self.originals[0].stat().st_size
        while self.files < files or self.size < size:
            parent = f"{self.directory}/{self.files // FILES_PER_DIRECTORY:04}"
            if self.files % FILES_PER_DIRECTORY == 0:
                os.makedirs(parent)
            turn = self.files % len(self.originals)
            os.link(self.originals[turn], f"{parent}/part-{self.files:07}{self.originals[turn].suffix}")
            self.files += 1
            self.size += each
