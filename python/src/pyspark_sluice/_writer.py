"""The write of a DataFrame: tasks stage their rows as Arrow files, and one job of Sluice publishes them."""

from __future__ import annotations

import itertools
import json
import os
import tempfile
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from pyspark.sql.datasource import DataSourceArrowWriter, WriterCommitMessage

from pyspark_sluice._options import Job
from pyspark_sluice._schema import arrow_schema, with_spark_schema
from pyspark_sluice._staging import Staging
from sluice._notes import receipt_of
from sluice._options import flags
from sluice._process import run

if TYPE_CHECKING:
    import pyarrow as pa
    from pyspark.sql.types import StructType


@dataclass
class Staged(WriterCommitMessage):
    """The file of a task. path is None if the task had no rows."""

    path: str | None


class Writer(DataSourceArrowWriter):
    """Spark creates the writer on the driver, and sends copies to the tasks and to the process that commits.

    Only the files that successful tasks report are published. Files of failed and repeated tasks have other names.
    """

    def __init__(self, job: Job, schema: StructType) -> None:
        self._job = job
        self._spark_schema = schema.json()
        columns = arrow_schema(schema)
        self._staging = Staging(job.out)
        try:
            # Wrong options and columns are reported before the first task runs.
            self._empty = self._staging.write("schema", columns, [])
            self._call(["plan", "--output=json"], [self._empty], without=("receipt", "history", "history_keep"))
        except BaseException:
            self._staging.remove()
            raise

    def write(self, iterator: Iterator[pa.RecordBatch]) -> WriterCommitMessage:
        first = next((b for b in iterator if b.num_rows > 0), None)
        if first is None:
            return Staged(None)
        schema = with_spark_schema(first.schema, self._spark_schema)
        return Staged(self._staging.write(uuid.uuid4().hex, schema, itertools.chain([first], iterator)))

    def commit(self, messages: list[WriterCommitMessage | None]) -> None:
        try:
            staged = [m.path for m in messages if isinstance(m, Staged) and m.path]
            command = ["run", "--output=json", "--progress=none"]
            if self._job.coordinator:
                command = ["submit", "--wait", "--output=json", "--progress=none", f"--coordinator={self._job.coordinator}"]
                command += [f"--token-file={self._job.token_file}"] if self._job.token_file else []
            receipt_of(self._call(command, staged or [self._empty]))  # for its warnings
        finally:
            self._staging.remove()

    def abort(self, messages: list[WriterCommitMessage | None]) -> None:
        self._staging.remove()

    def _call(self, command: list[str], inputs: list[str], without: tuple[str, ...] = ()) -> Any:
        """Runs the job. A job file names the inputs, because a command line has a limited length."""
        with tempfile.TemporaryDirectory(prefix="sluice-") as directory:
            file = os.path.join(directory, "job.yaml")
            with open(file, "w", encoding="utf-8") as f:
                json.dump({"input": inputs, "out": self._job.out}, f)
            options = {name: value for name, value in self._job.options.items() if name not in without}
            return run([*command, f"--file={file}", *flags(options)])
