"""The commands that work on files, as functions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

from sluice._keys import CompactOptions, ConvertOptions, JobOptions, KeepOptions, Storage, VerifyOptions
from sluice._notes import warn_of
from sluice._options import CLUSTER, Launch, check, cluster, flags, names_of, output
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
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[JobOptions],
) -> Receipt:
    """Reads files, and writes their rows as a partitioned dataset with files of the target size.

        sluice.repartition("landing", "mart", partition_by=["day"], sort_within=["user_id"])
        sluice.repartition("landing", "mart", new=True)  # appends only the files not loaded before
        sluice.repartition("changes", "mart", mode="upsert", unique_by="id")

    If you choose no partitioning, the rows keep their order, and an append follows the existing partitions.

    Args:
        data: A file, a directory, a glob, a URL or a list of them, or a Delta table. With catalog, write an Iceberg
            table as "table:db.events".
        out: A directory, a URL or a Delta table. For Iceberg or Glue, pass out_table="db.events" and catalog instead.
        launch: A command that starts executors for this job, such as "srun -N 8 --no-kill", or a list of them.
        coordinator: The "HOST:PORT" of a cluster to run the job on. By default it runs on this machine.
        options: The flags of `sluice repartition`. With dry_run=True, nothing changes and you get a `Preview`.
    """
    check("repartition", options, [*names_of(JobOptions), *CLUSTER, "progress", "out"])
    args = ["repartition", *output("repartition", out, options), "--output=json", "--progress=json"]
    args += [*cluster(launch, coordinator, token_file), *flags(options), "--", *texts_of(data)]
    return result_of(call(args, progress=progress, storage=options.get("storage_options")))


def convert(
    data: Path | Iterable[Path], out: Path, *, progress: Progress = None, **options: Unpack[ConvertOptions]
) -> Receipt:
    """Converts one or more files into a single file, and keeps the order of the rows.

        sluice.convert("sales.csv", "sales.parquet")

    The extension of out picks the format, such as .parquet, .jsonl or .csv.gz. To replace an existing file, pass
    mode="overwrite". The options are the flags of `sluice convert`.
    """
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
    """Predicts how many tasks `repartition` would run, and how many files and bytes it would write. Changes nothing.

    With exact=True, it scans the partition columns to get the exact row count of every partition.
    """
    check("plan", options, [*names_of(JobOptions), "exact", "out"])
    options.pop("dry_run", None)
    args = ["plan", *output("plan", out, options), "--output=json", f"--exact={str(exact).lower()}"]
    result: Mapping[str, Any] = call([*args, *flags(options), "--", *texts_of(data)], storage=options.get("storage_options"))
    return result


def compact(
    path: Path,
    *,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[CompactOptions],
) -> Receipt:
    """Merges the small Parquet files of each partition into larger ones, in place.

        sluice.compact("mart", target_file_size="256MiB")

    path is a directory or a Delta table. With catalog, it is the name of a table in it, such as "db.events". The
    options are the flags of `sluice compact`.

    If you pass unique_by="id", it removes duplicate rows instead of merging files. Add newest_by="ts" to keep the row
    with the highest ts for each id.
    """
    check("compact", options, [*names_of(CompactOptions), *CLUSTER, "progress"])
    args = ["compact", "--output=json", "--progress=json", *cluster(launch, coordinator, token_file)]
    args += [*flags(options), "--", text_of(path)]
    return _result(call(args, progress=progress, storage=options.get("storage_options")), text_of(path))


def keep(
    *targets: Path,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    **options: Unpack[KeepOptions],
) -> Mapping[str, Any]:
    """Checks several tables and directories, compacts those that need it, and returns a report.

        sluice.keep("lake/events", "table:sales.*", catalog="prod")

    This is one round of `sluice keep`, and takes its flags. With dry_run=True, you only get the report.

    It raises no exception if a table is damaged, unsupported or fails to compact. Check report["faults"], which counts
    such tables, and the "state" and "reason" of each entry in report["tables"].
    """
    check("keep", options, [*names_of(KeepOptions), *CLUSTER])
    args = ["keep", "--output=json", *cluster(launch, coordinator, token_file), *flags(options), "--", *texts_of(targets)]
    report: Mapping[str, Any] = call(args, reports_failures=True, storage=options.get("storage_options"))
    warn_of(note for part in (report, *(report.get("tables") or [])) for note in part.get("note_details", []))
    return report


def run(file: Path, *, launch: Launch = None, progress: Progress = None, **options: Unpack[JobOptions]) -> Receipt:
    """Runs the job in a YAML file. Keyword arguments override the settings in the file."""
    check("run", options, [*names_of(JobOptions), "launch", "progress"])
    if "duckdb" not in options:
        options["duckdb"] = find_duckdb()
    args = ["run", f"--file={text_of(file)}", "--output=json", "--progress=json", *cluster(launch), *flags(options)]
    return _result(call(args, progress=progress, storage=options.get("storage_options")), "")


def verify(a: Path, b: Path, **options: Unpack[VerifyOptions]) -> bool:
    """Reports whether two datasets or tables contain the same rows, in any order and in any files.

    To check a job, pass its input as a, and repeat the options with which it read the input:

        sluice.verify("sales.csv", "sales.parquet", decimal=",", where="amount > 0")

    as_of selects an earlier state of a table. If a and b are the same table, b is its current state."""
    check("verify", options, names_of(VerifyOptions))
    args = ["verify", "--output=json", "--progress=none", *flags(options), "--", text_of(a), text_of(b)]
    result = call(args, codes=(0, 3), storage=options.get("storage_options"))
    return bool(result["equal"])


def status(
    path: Path,
    *,
    file: Path | None = None,
    read_list: Path | None = None,
    target_file_size: int | str | None = None,
    storage_options: Storage | None = None,
) -> Mapping[str, Any]:
    """Returns a summary of a directory or a table, as a dictionary. Changes nothing.

    The summary shows problems such as conflicting types, the partitions that need compacting, and the files that jobs
    with new=True have loaded or skipped. Pass file to ask only whether and when that input file was loaded.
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
    """Cleans up after jobs that crashed or were killed while writing to path or below it, and lists what it found.

    It completes or rolls back interrupted commits, and deletes temporary files that are older than older_than ("24h" by
    default). With catalog, path is the name of a table in it, such as "db.events".
    """
    args = ["gc", "--output=json", *flags({"dry_run": dry_run, "older_than": older_than, "catalog": catalog})]
    return list(call([*args, "--", text_of(path)], storage=storage_options) or [])
