"""The verbs of the binary that work on files."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

from sluice._keys import CompactOptions, ConvertOptions, JobOptions, KeepOptions, State, Storage
from sluice._notes import warn_of
from sluice._options import check, cluster, flags, names_of, output
from sluice._paths import Path, text_of, texts_of
from sluice._preview import result_of
from sluice._process import run as call
from sluice._progress import Progress
from sluice._query import find_duckdb
from sluice._receipt import Receipt

if TYPE_CHECKING:
    from typing_extensions import Unpack


def repartition(
    data: Path | Iterable[Path],
    out: Path | None = None,
    *,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[JobOptions],
) -> Receipt:
    """Reads files and publishes them in another layout. With coordinator (HOST:PORT) a cluster does it.

    Without a layout the rows keep their order, and an append takes the partition columns from the output. With
    dry_run=True nothing is changed, and the result is a `Preview`.

    With new=True it reads only the files that earlier jobs with this output have not read, and appends their rows.

    unique_by keeps one row of each key, and with mode="upsert" new rows replace stored ones; see `write_dataset`.

    The input and the output can be Delta tables. With catalog, "table:db.events" is an Iceberg table as the input, and
    out_table="db.events" is one as the output."""
    check("repartition", options, [*names_of(JobOptions), "coordinator", "token_file", "progress", "out"])
    args = ["repartition", *output("repartition", out, options), "--output=json", "--progress=json"]
    args += [*cluster(coordinator, token_file), *flags(options), "--", *texts_of(data)]
    return result_of(call(args, progress=progress, storage=options.get("storage_options")))


def convert(
    data: Path | Iterable[Path], out: Path, *, progress: Progress = None, **options: Unpack[ConvertOptions]
) -> Receipt:
    """Writes the rows of files to one file, in their order. The ending of out selects the format, as in "sales.csv.gz".

    An existing file is replaced only with mode="overwrite"."""
    check("convert", options, [*names_of(ConvertOptions), "progress", "out"])
    args = ["convert", f"--out={text_of(out)}", "--output=json", "--progress=json"]
    args += [*flags(options), "--", *texts_of(data)]
    return result_of(call(args, progress=progress, storage=options.get("storage_options")))


def _result(printed: Any, out: str) -> Receipt:
    """Returns the result of a job that may be a compaction, whose dry run prints a list."""
    if isinstance(printed, Mapping):
        return result_of(printed)
    preview: dict[str, Any] = {"out": out, "compactions": printed or []}
    if printed and (table := printed[0].pop("table", None)):
        preview.update(note_details=table.pop("note_details", []), table=table)
    return result_of(preview)


def plan(
    data: Path | Iterable[Path], out: Path | None = None, *, exact: bool = False, **options: Unpack[JobOptions]
) -> Mapping[str, Any]:
    """Returns the number of tasks, files and bytes that `repartition` would make, and changes nothing."""
    check("plan", options, [*names_of(JobOptions), "exact", "out"])
    options.pop("dry_run", None)
    args = ["plan", *output("plan", out, options), "--output=json", f"--exact={str(exact).lower()}"]
    result: Mapping[str, Any] = call([*args, *flags(options), "--", *texts_of(data)], storage=options.get("storage_options"))
    return result


def compact(
    path: Path,
    *,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[CompactOptions],
) -> Receipt:
    """Writes the small files of each partition of a data set into fewer ones, in place.

    With unique_by it merges no files, and removes all rows of a key but the greatest in the columns newest_by.

    path can be a Delta table. With catalog it is the name of an Iceberg table, such as "db.events"."""
    check("compact", options, [*names_of(CompactOptions), "coordinator", "token_file", "progress"])
    args = ["compact", "--output=json", "--progress=json", *cluster(coordinator, token_file)]
    args += [*flags(options), "--", text_of(path)]
    return _result(call(args, progress=progress, storage=options.get("storage_options")), text_of(path))


def keep(
    *targets: Path, coordinator: str | None = None, token_file: Path | None = None, **options: Unpack[KeepOptions]
) -> Mapping[str, Any]:
    """Runs one round of `sluice keep` on directories and patterns such as "table:sales.*", and returns its report.

    A table that is damaged, refused or fails raises no error, so that the report of the others is not lost: "faults"
    counts these tables, and each has a "state" and a "reason". With dry_run=True nothing is changed."""
    check("keep", options, [*names_of(KeepOptions), "coordinator", "token_file"])
    args = ["keep", "--output=json", *cluster(coordinator, token_file), *flags(options), "--", *texts_of(targets)]
    report: Mapping[str, Any] = call(args, reports_failures=True, storage=options.get("storage_options"))
    warn_of(note for part in (report, *(report.get("tables") or [])) for note in part.get("note_details", []))
    return report


def run(file: Path, *, progress: Progress = None, **options: Unpack[JobOptions]) -> Receipt:
    """Runs the job that a YAML file describes. Options are stronger than the file."""
    check("run", options, [*names_of(JobOptions), "progress"])
    if "duckdb" not in options:
        options["duckdb"] = find_duckdb()
    args = ["run", f"--file={text_of(file)}", "--output=json", "--progress=json", *flags(options)]
    return _result(call(args, progress=progress, storage=options.get("storage_options")), "")


def verify(
    a: Path,
    b: Path,
    *,
    threads: int | None = None,
    catalog: str | None = None,
    as_of: State | None = None,
    writer_time_zone: str | None = None,
    storage_options: Storage | None = None,
) -> bool:
    """Reports whether two data sets or tables have the same rows, whatever their order and their files.

    as_of selects the state of the tables. If a and b are the same table, b is its current state."""
    options = flags({"threads": threads, "catalog": catalog, "as_of": as_of, "writer_time_zone": writer_time_zone})
    args = ["verify", "--output=json", "--progress=none", *options, "--", text_of(a), text_of(b)]
    result = call(args, codes=(0, 3), storage=storage_options)
    return bool(result["equal"])


def status(
    path: Path,
    *,
    file: Path | None = None,
    read_list: Path | None = None,
    target_file_size: int | str | None = None,
    storage_options: Storage | None = None,
) -> Mapping[str, Any]:
    """Returns what the jobs with new=True have read into an output, what is set aside, and which partitions to compact.

    With file, it returns only whether and when that input file was read.
    """
    options = {
        "file": None if file is None else text_of(file),
        "read_list": read_list,
        "target_file_size": target_file_size,
    }
    result: Mapping[str, Any] = call(
        ["status", "--output=json", *flags(options), "--", text_of(path)], storage=storage_options
    )
    return result


def gc(
    path: Path,
    *,
    dry_run: bool = False,
    older_than: str | None = None,
    catalog: str | None = None,
    storage_options: Storage | None = None,
) -> list[Mapping[str, Any]]:
    """Removes what dead jobs left in an output and below it, and returns what it found. For catalog see `compact`."""
    args = ["gc", "--output=json", *flags({"dry_run": dry_run, "older_than": older_than, "catalog": catalog})]
    return list(call([*args, "--", text_of(path)], storage=storage_options) or [])
