"""Converts the rows of any DataFrame library to Arrow IPC streams."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Iterable, Iterator, Mapping, Sized
from typing import IO, Any

from sluice._ahead import in_order
from sluice._dicts import is_dicts, table_of_dicts
from sluice._errors import InvalidJobError
from sluice._misfits import check_names, misfit
from sluice._pandas import IndexRule, PandasFrames
from sluice._pipe import Pipe

BATCH_ROWS = 32_768
"""The maximum number of rows in a record batch. The binary holds several batches in memory at once."""

CONVERTERS = 4
"""The maximum number of threads that convert Polars strings. More would only wait for the pipe."""

IMPORT_BYTES = 64 << 20
"""The size above which a Polars frame is worth the time that it takes to import pyarrow."""

PYARROW = "pip install 'sluice-engine[arrow]'"
OLDEST_PYARROW = 16
"""The oldest major version that has all functions used here. pyproject.toml requires it, too."""


def library(data: object) -> str:
    """Returns the name of the package that an object's class comes from."""
    return type(data).__module__.partition(".")[0]


def is_pandas(data: object) -> bool:
    """Reports whether an object is a pandas or GeoPandas DataFrame, rather than one of their readers or tables."""
    return library(data) in ("pandas", "geopandas") and hasattr(data, "columns")


def is_frame(data: object) -> bool:
    """Reports whether an object is one table of rows, rather than an iterable of chunks or a single column."""
    if is_pandas(data):
        return True
    if type(data).__name__ in ("Series", "GeoSeries", "GeoArrowArray"):
        return False
    return hasattr(data, "__arrow_c_stream__") or hasattr(data, "__arrow_c_array__")


def chunks_of(data: object) -> Iterator[object]:
    """Returns the parts of an argument that are written one after the other."""
    if is_frame(data) or is_dicts(data):
        return iter((data,))
    if library(data) == "polars" and hasattr(data, "collect"):  # a LazyFrame
        return iter(data.collect_batches() if hasattr(data, "collect_batches") else (data.collect(),))
    if library(data) == "dask" and hasattr(data, "columns"):
        partitions: Any = data
        return (partitions.partitions[i].compute() for i in range(partitions.npartitions))
    if isinstance(data, Iterable) and not isinstance(data, (str, bytes, Mapping)) and not hasattr(data, "dtype"):
        return iter(data)
    if isinstance(data, (str, os.PathLike)):
        raise TypeError(
            f"the rows are a {type(data).__name__}: to write the rows of files, call repartition({str(data)!r}, ...)"
        )
    raise TypeError(
        f"the rows are a {type(data).__name__}: want a DataFrame of Polars or pandas, a table of pyarrow, "
        "a relation of DuckDB, a DataFrame of Dask, a list of dicts, or an iterator of them"
    )


def rows_of(data: object) -> int | None:
    """Returns the number of rows of a DataFrame or table, None if it is unknown before the rows are produced."""
    if not is_frame(data):
        return None
    for name in ("num_rows", "height"):
        if isinstance(rows := getattr(data, name, None), int):
            return rows
    return len(data) if is_pandas(data) and isinstance(data, Sized) else None


def import_pyarrow(why: str) -> Any:
    try:
        import pyarrow
        import pyarrow.ipc
    except ImportError as e:
        raise ImportError(f"pyarrow is needed for {why}: {PYARROW}") from e
    if int(pyarrow.__version__.partition(".")[0]) < OLDEST_PYARROW:
        raise ImportError(
            f"pyarrow {pyarrow.__version__} is too old, at least {OLDEST_PYARROW} is needed for {why}: {PYARROW}"
        )
    return pyarrow


class Rows:
    """Writes chunks of one schema to a pipe. Several threads may call `write`.

    The first chunk decides which library writes them, and also the schema unless the user gave one.
    """

    def __init__(self, to: IO[bytes], schema: object = None, index: IndexRule | None = None) -> None:
        self.rows = 0
        self.chunks = 0
        self._index = index or IndexRule()
        self._to = Pipe(to)
        self._schema = schema
        self._form: PolarsForm | ArrowForm | None = None
        self._lock = threading.Lock()

    def write(self, chunk: object) -> None:
        if not is_frame(chunk) and not is_dicts(chunk):
            hint = ": put dicts that are rows into a list" if isinstance(chunk, Mapping) else ""
            raise TypeError(f"chunk {self.chunks + 1} is a {type(chunk).__name__}, not a DataFrame or an Arrow table{hint}")
        with self._lock:
            self.chunks += 1
            if self._form is None:
                polars = library(chunk) == "polars" and (self._schema is None or library(self._schema) == "polars")
                self._form = PolarsForm(self._schema) if polars else ArrowForm(self._to, self._schema, self._index)
            if isinstance(self._form, PolarsForm) and library(chunk) != "polars":
                raise InvalidJobError(
                    f"chunk {self.chunks} is of {library(chunk)}, and those before it are of Polars: "
                    "use one library, or give a schema of pyarrow"
                )
            self.rows += self._form.write(self._to, chunk, self.chunks)

    @property
    def notes(self) -> list[str]:
        """What the receipt adds to the notes of the binary."""
        return self._index.notes

    def close(self) -> None:
        """Ends the last stream. Without any chunk the schema makes an empty dataset."""
        if self._form is None:
            if self._schema is None:
                raise InvalidJobError(
                    "there was no chunk, so that the columns are unknown: give their names and types with schema="
                )
            if library(self._schema) == "polars":
                import polars

                self.write(polars.DataFrame(schema=self._schema))
            else:
                self._form = ArrowForm(self._to, self._schema, self._index)
        if self._form is not None:
            self._form.close()
        self._to.flush()


class PolarsForm:
    """Frames of Polars, with the types that all Arrow readers have: texts are arrays, and not views.

    Polars can write Arrow IPC itself, a stream for each part of a chunk, but copies all values to do so. pyarrow passes
    their memory to the pipe. The first chunk decides which of the two writes.
    """

    def __init__(self, schema: Any) -> None:
        self._schema = schema
        self._writer: Any = None  # of pyarrow

    def write(self, to: Pipe, frame: Any, number: int) -> int:
        import polars

        if self._schema is None:
            self._schema = frame.schema
        if frame.schema != self._schema:
            check_names(number, frame.columns, list(self._schema))
            for name, want in self._schema.items():
                got = frame.schema[name]
                if got != want and frame[name].null_count() < frame.height:
                    raise misfit(number, name, got, want)
            frame = frame.select(polars.col(name).cast(dtype) for name, dtype in self._schema.items())
        for name, dtype in frame.schema.items():
            if dtype == polars.Object:
                raise InvalidJobError(f"column {name!r} holds Python objects, which have no type in a file: convert them")
            if str(dtype) in ("Int128", "UInt128"):
                raise InvalidJobError(
                    f"column {name!r} has the type {dtype}, which files do not have: cast it, for example to Decimal(38, 0)"
                )
        level = polars.CompatLevel.oldest()
        if number == 1 and (pyarrow := pyarrow_for(frame)):
            self._writer = pyarrow.ipc.new_stream(to, frame.clear().to_arrow(compat_level=level).schema)
        if self._writer is not None:
            threads = min(polars.thread_pool_size() // 2, CONVERTERS, frame.height // BATCH_ROWS)
            in_order(
                frame.iter_slices(BATCH_ROWS),
                lambda part: part.to_arrow(compat_level=level),
                self._writer.write_table,
                threads,
            )
            to.flush()
            return int(frame.height)
        try:
            for part in self._parts(frame):
                part.write_ipc_stream(to.file, compat_level=level)
        except Exception as e:
            if "roken pipe" in str(e):
                raise BrokenPipeError(str(e)) from e
            raise
        return int(frame.height)

    def _parts(self, frame: Any) -> list[Any]:
        """Returns the frames that become a stream each.

        They are slices, which share the memory of the frame: Polars converts a whole stream before it writes a batch, and
        chooses the size of the batches itself. Categories are an exception, since every stream repeats them.
        """
        import polars

        slices = list(frame.iter_slices(BATCH_ROWS))
        if len(slices) > 1 and any(dtype in (polars.Categorical, polars.Enum) for dtype in frame.dtypes):
            return [polars.concat(slices, rechunk=False)]
        return slices or [frame]

    def close(self) -> None:
        if self._writer is not None:
            self._writer.close()


def pyarrow_for(frame: Any) -> Any:
    """Returns pyarrow if it is installed, and is the faster writer for frames of Polars like this one. Otherwise None.

    Only Polars writes categories and nested columns, whose forms differ between the versions of the two libraries.
    """
    import polars

    others = (polars.String, polars.Binary, polars.Boolean)
    flat = all(t.is_numeric() or t.is_temporal() or t in others for t in frame.dtypes)
    if not flat or frame.is_empty() or ("pyarrow" not in sys.modules and frame.estimated_size() < IMPORT_BYTES):
        return None
    try:
        return import_pyarrow("speed")
    except ImportError:
        return None


class ArrowForm:
    """Writes everything but Polars frames with pyarrow, as one stream for all chunks.

    If the schema is a mapping, it gives the types of some or all columns. The first chunk decides the rest.
    """

    def __init__(self, to: Pipe, schema: Any, index: IndexRule) -> None:
        self._pa = import_pyarrow("a schema" if schema is not None else "this kind of rows")
        self._frames = PandasFrames(self._pa, index)
        self._to = to
        self._schema: Any = None
        self._types: dict[str, Any] = {}
        self._fixed = schema is not None
        self._writer: Any = None
        if isinstance(schema, Mapping) and not hasattr(schema, "__arrow_c_schema__"):
            self._types = {name: self._type(name, t) for name, t in schema.items()}
        elif schema is not None:
            self._begin(self._pa.schema(schema))

    def _type(self, column: str, wanted: Any) -> Any:
        try:
            return self._pa.schema({column: wanted}).field(0).type
        except (TypeError, ValueError) as e:
            raise InvalidJobError(f"schema: column {column!r}: {e}: want a type of pyarrow or its name, as 'float64'") from e

    def _begin(self, schema: Any) -> None:
        self._schema = schema
        self._writer = self._pa.ipc.new_stream(self._to, schema)

    def write(self, to: Pipe, chunk: Any, number: int) -> int:
        if is_dicts(chunk):
            chunk = table_of_dicts(self._pa, chunk, number, self._types if self._schema is None else self._schema.names)
        # Any other producer may fill the memory of a batch with the rows of the next one.
        complete = is_pandas(chunk) or isinstance(chunk, self._pa.Table)
        rows = 0
        for batch in self._batches(chunk, number):
            for start in range(0, batch.num_rows, BATCH_ROWS):
                self._writer.write_batch(batch.slice(start, BATCH_ROWS))
            rows += batch.num_rows
            if not complete:
                to.flush()
        to.flush()
        return rows

    def _batches(self, chunk: Any, number: int) -> Iterator[Any]:
        """Returns the record batches of a chunk, as far as possible while they are produced."""
        if is_pandas(chunk):
            source = self._frames.table(chunk, number, self._schema if self._fixed else None, self._types)
            schema, batches = source.schema, source.to_batches(max_chunksize=BATCH_ROWS)
        else:
            try:
                if hasattr(chunk, "__arrow_c_stream__"):
                    batches = self._pa.RecordBatchReader.from_stream(chunk)
                    schema = batches.schema
                else:
                    batch = self._pa.record_batch(chunk)
                    schema, batches = batch.schema, [batch]
            except self._pa.ArrowInvalid as e:
                if "non-struct" not in str(e):
                    raise  # an error of the producer
                raise TypeError(f"chunk {number} is a {type(chunk).__name__}, not a DataFrame or an Arrow table") from e
        if self._schema is None:
            self._begin(self._with_types(schema, number))
        same = schema.equals(self._schema)
        if not same:
            check_names(number, schema.names, self._schema.names)
        for batch in batches:
            yield batch if same else self._conform(batch, number)

    def _with_types(self, schema: Any, number: int) -> Any:
        """Returns the schema of the first chunk with the types that the user gave."""
        for name, wanted in self._types.items():
            if name not in schema.names:
                raise InvalidJobError(f"chunk {number}: column {name!r} of the schema is missing; nothing is published")
            place = schema.get_field_index(name)
            schema = schema.set(place, schema.field(place).with_type(wanted))
        return schema

    def _conform(self, batch: Any, number: int) -> Any:
        """Casts a batch to the types of the schema, provided that no value changes."""
        columns = []
        for field in self._schema:
            column = batch.column(field.name)
            if column.null_count == len(column):
                column = self._pa.nulls(len(column), field.type)
            elif column.type != field.type:
                if not self._convertible(column.type, field.type):
                    raise misfit(number, field.name, column.type, field.type, self._fixed)
                try:
                    column = column.cast(field.type, safe=True)
                except self._pa.ArrowInvalid as e:
                    raise misfit(number, field.name, column.type, f"{field.type} ({e})", self._fixed) from e
            columns.append(column)
        return self._pa.record_batch(columns, schema=self._schema)

    def _convertible(self, got: Any, want: Any) -> bool:
        """Reports whether two types mean the same. Values that do not fit are found by the conversion."""
        t = self._pa.types
        if t.is_dictionary(got) or t.is_dictionary(want):
            return self._convertible(
                got.value_type if t.is_dictionary(got) else got, want.value_type if t.is_dictionary(want) else want
            )
        if t.is_timestamp(got) and t.is_timestamp(want):
            return bool((got.tz is None) == (want.tz is None))
        if t.is_floating(got) and t.is_floating(want):  # the conversion rounds without an error
            return self._fixed or bool(got.bit_width <= want.bit_width)

        def text(x: Any) -> bool:
            return bool(t.is_string(x) or t.is_large_string(x) or t.is_string_view(x))

        def binary(x: Any) -> bool:
            return bool(t.is_binary(x) or t.is_large_binary(x) or t.is_binary_view(x))

        def number(x: Any) -> bool:
            return bool(t.is_integer(x) or t.is_floating(x))

        kinds = (text, binary, number, t.is_decimal, t.is_time, t.is_duration, t.is_date)
        return bool(t.is_null(got) or got == want or any(k(got) and k(want) for k in kinds))

    def close(self) -> None:
        if self._writer is None:  # no chunk
            self._begin(self._pa.schema(self._types))
        self._writer.close()
