"""Compacts the tables of the drawn shuffles with two builds, and compares how fast DuckDB and Polars scan the results.

A compaction is for its readers, so it must not save its own time at their cost. The script exits with 1 if a scan of
this build's files takes more than 1.25 times as long as that of the other build's.
"""

from __future__ import annotations

import argparse
import os
import shutil
from dataclasses import replace
from functools import partial
from pathlib import Path

import drawn
import everyday
import harness
import shuffles
from datasets import check
from everyday import SLUICE
from harness import Output, Result
from measure import BenchError, Call, inventory, pin_to_cores, read_once
from shufflejobs import WIDTHS, Shape, draw_shapes, draw_table, plan

MAX_RATIO = 1.25
# Every table has this text and this number.
SCANS = {"all columns": ["*"], "two columns": ["kind", "person"]}
SESSIONS = {"DuckDB": everyday.duckdb_session, "Polars": everyday.polars_call}


def query(reader: str, files: str, names: list[str]) -> str:
    """Decodes every value and then does next to nothing with it, since further work would hide a difference."""
    if reader == "DuckDB":
        sql = f"explain analyze select {', '.join(names)} from '{files}'"
        return f"c.execute({sql!r})"
    return f"pl.scan_parquet({files!r}).select({names}).select(pl.all().null_count()).collect(engine='streaming')"


def scan(reader: str, directory: Path, names: list[str]) -> Call:
    """A scan of two columns is short, so the reader first starts its threads on a file of the input."""
    call = SESSIONS[reader](query(reader, f"{directory}/**/*.parquet", names))
    return replace(call, start=f"{call.start}; {query(reader, 'in/00000.parquet', names)}")


def compact(binary: str, arguments: list[str], directory: Path) -> None:
    shutil.rmtree(directory, ignore_errors=True)
    everyday.empty_output(SLUICE)
    everyday.link_input("in")
    everyday.measure([binary, *arguments])
    everyday.OUT.rename(directory)
    read_once(directory)


def describe(directory: Path, rows: int) -> list[object]:
    found = check("chunks", directory)
    if found["rows"] != rows:
        raise BenchError(f"{directory.absolute()} has {found['rows']} rows instead of {rows}")
    files, size = inventory(directory)
    return [files, found["row groups"], round(1000 * size / found["chunks"]), round(size)]


def compare(shape: Shape, options: argparse.Namespace, report: harness.Report) -> None:
    directory = Path(options.work, f"shuffles-{shape.seed}", shape.name)
    table = draw_table(shape, options.size, partial(shuffles.weigh, directory / "sample"))
    table = replace(table, files=max(2, round(table.files * options.files)))
    drawn.enter_table(directory, table)
    outputs = {name: Path(f"compacted-{number}") for number, name in enumerate(options.builds)}
    for name, output in outputs.items():
        compact(options.builds[name], plan(shape, "compacted", table)[1].sluice, output)
    report.say(f"`{shape.name}`: {table}", harness.table(
        ["", "Files", "Row groups", "KB of a mean chunk", "MB"],
        ([name, *describe(path, table.rows)] for name, path in {"input": Path("in"), **outputs}.items())))
    for reader in SESSIONS:
        for about, names in SCANS.items():
            calls = {name: scan(reader, output, names) for name, output in outputs.items()}
            report.results[f"`{shape.name}`, {reader}, {about}"] = time_scans(calls, options.pairs)
    os.chdir(options.work)
    if not options.keep:
        shutil.rmtree(directory)


def time_scans(calls: dict[str, Call], pairs: int) -> Result:
    return harness.compare(calls, pairs, run=lambda name: everyday.measure(calls[name]), check=lambda *_: Output({}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tables", nargs="*", metavar="TABLE", help=f"some of: {', '.join(WIDTHS)}")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--size", type=float, default=1, help="a factor for the number of rows")
    parser.add_argument("--files", type=float, default=1,
                        help="a factor for the number of input files; more files have smaller chunks")
    parser.add_argument("--keep", action="store_true", help="leave the tables on the disk")
    options = everyday.parse_options(parser, peers=[], pairs=5)
    if len(options.builds) != 2:
        parser.error("name one other build, such as --peers commit:main")
    if unknown := set(options.tables) - set(WIDTHS):
        parser.error(f"no table is called {unknown.pop()!r}; there are {', '.join(WIDTHS)}")
    pin_to_cores(shuffles.CORES)
    everyday.set_threads(shuffles.CORES)
    [other] = options.peers
    report = harness.Report(f"readers-{options.seed}", options.work, options.sluice)
    for shape in draw_shapes(options.seed):
        if not options.tables or shape.name in options.tables:
            compare(shape, options, report)
    ratios = {title: result.ratio(SLUICE, other, "wall") for title, result in report.results.items()}
    titles = ["Scan", "s on Sluice's files", f"s on those of {other}", "Sluice / other: wall time", "CPU time",
              f"At most {MAX_RATIO}"]
    report.say(harness.table(titles, (
        [title, *(f"{result.median(name, 'wall'):.3f}" for name in options.builds),
         result.spread(SLUICE, other, "wall"), result.ratio(SLUICE, other, "cpu"),
         harness.verdict(ratios[title] <= MAX_RATIO)] for title, result in report.results.items())))
    report.save()
    if slow := [title for title, ratio in ratios.items() if ratio > MAX_RATIO]:
        raise BenchError(f"these scans take over {MAX_RATIO} times as long: {'; '.join(slow)}")


if __name__ == "__main__":
    harness.start(main)
