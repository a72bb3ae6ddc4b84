"""Writes DataFrames as datasets."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Mapping, Sequence
from types import TracebackType
from typing import TYPE_CHECKING, Any

from sluice._errors import SluiceError
from sluice._keys import LayoutOptions, Names, Storage
from sluice._options import CLUSTER, TABLE_PREFIX, Launch, Mode, check, cluster, flags, names_of, output
from sluice._pandas import UNNAMED_INDEX, IndexRule
from sluice._paths import Path, text_of
from sluice._preview import Preview, result_of
from sluice._process import Process, run
from sluice._progress import Progress
from sluice._receipt import Receipt
from sluice._rows import Rows, chunks_of, rows_of
from sluice._turns import turn_at

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack


_ARGUMENTS = ("partition_by", "mode", "schema", "index", *CLUSTER, "progress", "out")


def write_dataset(
    data: object,
    out: Path | None = None,
    *,
    partition_by: Names | None = None,
    mode: Mode = "error",
    schema: object = None,
    index: bool | None = None,
    launch: Launch = None,
    coordinator: str | None = None,
    token_file: Path | None = None,
    progress: Progress = None,
    **options: Unpack[LayoutOptions],
) -> Receipt:
    """Writes a DataFrame as a partitioned dataset with files of the target size, in one commit.

        sluice.write_dataset(df, "sales", partition_by=["day"], mode="append")
        sluice.write_dataset(df, "orders", mode="upsert", unique_by="id", newest_by="updated_at")

    If you choose no partitioning, the rows keep their order, and an append follows the existing partitions. If several
    of your threads append or upsert to the same output, they take turns.

    Args:
        data: A pandas or Polars DataFrame, a pyarrow table, a DuckDB relation, a list of dicts, or anything else with
            `__arrow_c_stream__`. You can also pass an iterator of these, which does not have to fit in memory.
        out: A directory, a URL or a Delta table. Pass format="delta" to create a Delta table, or single_file=True to
            write one file. For Iceberg or Glue, pass out_table="db.events" and catalog instead.
        partition_by: The columns whose values become directories, such as day=2024-05-01.
        mode: What to do if the output already has data: "error", "append", "upsert", "overwrite", "ignore", or
            "overwrite_partitions", which replaces every partition that gets a new row.
        schema: A pyarrow or Polars schema, or a dict with the types of some columns. By default, the first chunk
            decides the types. The job fails if a chunk does not fit them.
        index: Whether to write a pandas index as a column. By default it is written, except for an unnamed integer
            index. That one is written only if you add rows to a dataset that already stores such an index.
        launch: A command that starts executors for this job, such as "srun -N 8 --no-kill", or a list of them.
        coordinator: The "HOST:PORT" of a cluster to run the job on. Your rows are stored next to the output until the
            job ends, so both you and the executors must be able to reach it.
        options: The flags of `sluice repartition`. For example, unique_by="id" keeps one row for each id: the one with
            the highest newest_by, or else the last. An append then skips ids that the output already has, while an
            upsert replaces their rows. With delete_where="Op = 'D'", an upsert applies the deletes of a change feed.
    """
    check("write_dataset", options, [*names_of(LayoutOptions), *_ARGUMENTS, "data"])
    output("write_dataset", out, options)
    chunks = chunks_of(data)
    # A cluster orders the jobs that wait, and lists them with the reason.
    takes_turns = mode in ("append", "upsert") and not (coordinator and options.get("wait"))
    with (
        turn_at(out, options) if takes_turns else contextlib.nullcontext(),
        Writer(
            out,
            schema,
            partition_by=partition_by,
            mode=mode,
            index=index,
            launch=launch,
            coordinator=coordinator,
            token_file=token_file,
            progress=progress,
            **options,
        ) as w,
    ):
        w.expect(rows_of(data))
        for chunk in chunks:
            w.write(chunk)
    return w.receipt


def _has_index(out: Path | None, options: Mapping[str, Any]) -> bool:
    """Reports whether the job adds rows to a dataset that stores an unnamed pandas index as a column."""
    if options["mode"] not in ("append", "upsert", "overwrite_partitions") and not options.get("replace_where"):
        return False
    place = TABLE_PREFIX + options["out_table"] if out is None else text_of(out)
    try:
        args = ["output-columns", *flags({k: options.get(k) for k in ("format", "catalog")}), "--", place]
        return UNNAMED_INDEX in run(args, storage=options.get("storage_options"))
    except SluiceError:  # the job reads the same files: it reports the cause, or a column that its rows lack
        return False


class Writer:
    """Writes a dataset chunk by chunk, and commits it when the `with` block ends.

        with sluice.Writer("visits", partition_by=["shop"]) as writer:
            for chunk in chunks:
                writer.write(chunk)
        print(writer.receipt.rows)

    If the block raises an exception, the rows are discarded. You can call `write` from several threads. The arguments
    are the same as for `write_dataset`.
    """

    receipt: Receipt

    def __init__(
        self,
        out: Path | None = None,
        schema: object = None,
        *,
        partition_by: Names | None = None,
        mode: Mode = "error",
        index: bool | None = None,
        launch: Launch = None,
        coordinator: str | None = None,
        token_file: Path | None = None,
        progress: Progress = None,
        **options: Unpack[LayoutOptions],
    ) -> None:
        check("Writer", options, [*names_of(LayoutOptions), *_ARGUMENTS])
        given: dict[str, Any] = {"partition_by": partition_by, "mode": mode, **options}
        command = ["repartition", "-", *output("Writer", out, given), "--output=json", "--progress=json"]
        command += [*cluster(launch, coordinator, token_file), *flags(given)]
        rule = IndexRule(index, lambda: _has_index(out, given))
        self._start(command, schema, rule, progress, options.get("storage_options"))

    def _start(
        self, command: Sequence[str], schema: object, index: IndexRule, progress: Progress, storage: Storage | None
    ) -> None:
        self._process = Process(command, rows=True, progress=progress, storage=storage)
        self._rows = Rows(self._process.stdin, schema, index)
        self._lock = threading.Lock()
        self._ended = False

    def __enter__(self) -> Self:
        return self

    def expect(self, rows: int | None) -> None:
        """Tells the progress bar how many rows to expect. Without this, it shows a count and no percentage."""
        self._process.expected_rows = rows

    def write(self, chunk: object) -> None:
        """Adds a DataFrame, an Arrow table or batch, or a list of dicts. If this raises, the whole write is discarded."""
        if self._ended:
            raise ValueError("the writer is closed")
        self._guard(lambda: self._rows.write(chunk))

    def _guard(self, step: Callable[[], None]) -> None:
        """Runs a step, and ends the job if it fails. If the binary failed first, its message is raised."""
        try:
            step()
            return
        except BrokenPipeError as e:
            broken = e
        except BaseException:
            self.abort()
            raise
        self._end(self._process.finish)  # outside of the handler, whose exception would become a part of the traceback
        raise broken

    def _end(self, how: Callable[[], Any]) -> Any:
        with self._lock:
            if self._ended:
                raise ValueError("the writer is closed")
            self._ended = True
        return how()

    def commit(self) -> Receipt:
        """Commits the rows, and returns the receipt. A `with` block calls this for you when it ends."""
        self._guard(self._rows.close)
        self._process.confirm(self._rows.rows)
        self.receipt = result_of(self._end(self._process.finish))
        self._add_to_receipt()
        return self.receipt

    def _add_to_receipt(self) -> None:
        """Adds the facts about the rows that the binary does not have."""
        if isinstance(self.receipt, Preview) and "rows_in" in self.receipt:  # the plan estimates them by their size
            self.receipt["rows_in"] = {"value": self._rows.rows, "kind": "exact"}
        if self._rows.notes:
            self.receipt["notes"] = [*self.receipt.get("notes", []), *self._rows.notes]
            details = ({"code": "meaning_lost", "severity": "note", "text": text} for text in self._rows.notes)
            self.receipt["note_details"] = [*self.receipt.get("note_details", []), *details]

    def abort(self) -> None:
        """Discards the rows, and leaves the output unchanged. Does nothing if the writer has already ended."""
        with self._lock:
            ended, self._ended = self._ended, True
        if not ended:
            self._process.stop()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        if error is not None:
            self.abort()
        elif not self._ended:
            self.commit()
