"""Converts pandas and GeoPandas DataFrames to Arrow tables."""

from __future__ import annotations

import functools
import json
from collections.abc import Callable, Mapping
from typing import Any

from sluice._errors import InvalidJobError
from sluice._misfits import check_names

UNNAMED_INDEX = "__index_level_0__"
"""The name that pyarrow gives the column of an index without a name."""


class IndexRule:
    """Decides whether the index of a DataFrame becomes a column. `given` is the user's choice, if any.

    By default, only an unnamed integer index is left out, because it merely numbers the rows. It is written after all
    if the existing dataset stores such an index. `in_output` reports whether it does, and is called at most once.
    """

    def __init__(self, given: bool | None = None, in_output: Callable[[], bool] = lambda: False) -> None:
        self.notes: list[str] = []
        self._given = given
        self._in_output = functools.cache(in_output)

    def preserve(self, index: Any) -> bool | None:
        """Returns pyarrow's argument preserve_index. None leaves out a RangeIndex, and notes its range in the metadata."""
        import pandas

        if self._given is not None:
            return self._given
        positions = index.nlevels == 1 and index.name is None and pandas.api.types.is_integer_dtype(index.dtype)
        if not positions or self._in_output():
            return True
        if isinstance(index, pandas.RangeIndex):
            return None
        self.notes = [
            "the index of the DataFrame is not written, as it has no name and only whole numbers: index=True writes it"
        ]
        return False


class PandasFrames:
    """Converts the frames of one dataset, and names the value of a column that does not fit."""

    def __init__(self, pyarrow: Any, index: IndexRule) -> None:
        self._pa = pyarrow
        self._index = index
        self._geo: str | None = None
        self._unnamed = False
        self._first = True
        self._errors = (
            pyarrow.ArrowInvalid,
            pyarrow.ArrowTypeError,
            pyarrow.ArrowNotImplementedError,
            OverflowError,
            UnicodeError,
        )

    def table(self, frame: Any, number: int, schema: Any, types: Mapping[str, Any]) -> Any:
        """Returns a frame as a table: with the names and types of the schema, or else with the types of single columns."""
        if not frame.columns.is_unique:
            twice = frame.columns[frame.columns.duplicated()][0]
            raise InvalidJobError(f"chunk {number}: column {twice!r} is there twice")
        for name, dtype in frame.dtypes.items():
            if str(dtype).startswith("Sparse["):
                raise InvalidJobError(f"chunk {number}: column {name!r} is sparse: convert it with .sparse.to_dense()")
        frame, geo = with_wkb(frame)
        if not self._first and geo != self._geo:
            raise InvalidJobError(
                f"chunk {number}: its geometry columns or their reference systems differ from those of the first chunk: "
                "convert them with to_crs(); nothing is published"
            )
        if schema is None and types:
            schema = self._schema_with(frame, number, types)
        table = self._convert(frame, number, schema)
        unnamed = UNNAMED_INDEX in table.column_names
        if not self._first and unnamed != self._unnamed:
            raise InvalidJobError(
                f"chunk {number}: only some chunks have an index that is no position: give it a name if it is data, "
                "or else leave it out with index=False; nothing is published"
            )
        self._geo, self._unnamed, self._first = geo, unnamed, False
        if geo is None:
            return table
        return table.replace_schema_metadata({**(table.schema.metadata or {}), b"geo": geo.encode()})

    def _schema_with(self, frame: Any, number: int, types: Mapping[str, Any]) -> Any:
        """Returns the schema of a frame whose columns in `types` have these types. Their values may have no common type."""
        others = self._convert(frame.drop(columns=[name for name in types if name in frame.columns]), number, None).schema
        names = [str(name) for name in frame.columns]
        names += [name for name in [*types, *others.names] if name not in names]
        return self._pa.schema([self._pa.field(n, types[n]) if n in types else others.field(n) for n in names])

    def _convert(self, frame: Any, number: int, schema: Any) -> Any:
        index: list[Any] = []
        if schema is not None:
            index = [name for name in frame.index.names if name in schema.names and name not in frame.columns]
            unnamed = [name for name in schema.names if name.startswith("__index_level_")]
            check_names(number, [*(str(c) for c in [*frame.columns, *index]), *unnamed], schema.names)
        try:
            if schema is not None:
                return self._pa.Table.from_pandas(frame.reset_index() if index else frame, schema=schema)
            return self._pa.Table.from_pandas(frame, preserve_index=self._index.preserve(frame.index))
        except self._errors as e:
            for name in frame.columns:
                want = schema.field(str(name)).type if schema is not None else None
                found = self._first_misfit(frame[name], want)
                if found is not None:
                    raise InvalidJobError(f"chunk {number}: column {name!r}: {found}; nothing is published") from e
            raise InvalidJobError(f"chunk {number}: {e}") from e

    def _first_misfit(self, column: Any, want: Any) -> str | None:
        """Finds the first value whose type differs from the earlier values, or from the schema."""

        def fits(end: int) -> bool:
            try:
                self._pa.array(column.iloc[:end], type=want, from_pandas=True)
            except self._errors:
                return False
            return True

        if fits(len(column)):
            return None
        low, high = 0, len(column)  # the first `low` values fit, the first `high` do not
        while high - low > 1:
            middle = (low + high) // 2
            if fits(middle):
                low = middle
            else:
                high = middle
        value = column.iloc[low]
        found = f"row {low} (index {column.index[low]!r}) has {shortened(value)} ({type(value).__name__}), which "
        if isinstance(value, str) and not is_unicode(value):
            return found + "has half of a surrogate pair, which no file can store: remove it or replace it"
        if type(value) is int and not -(1 << 63) <= value < 1 << 64:
            return found + "has more than 64 bits: convert the column to texts, or to Decimal"
        before = want
        if want is None:
            before = self._pa.array(column.iloc[:low], from_pandas=True).type if low > 0 else self._pa.null()
            if self._pa.types.is_null(before):
                return found + "has no type in Arrow: convert it"
        return found + f"does not fit {before}"


def shortened(value: object) -> str:
    text = repr(value)
    return text if len(text) <= 80 else f"{text[:77]}..."


def is_unicode(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True


def with_wkb(frame: Any) -> tuple[Any, str | None]:
    """Returns the frame with its geometries as WKB, and the GeoParquet metadata that describes them."""
    shapes = [name for name, dtype in frame.dtypes.items() if str(dtype) == "geometry"]
    if not shapes:
        return frame, None
    import geopandas

    frame = geopandas.GeoDataFrame(frame)
    columns: dict[str, object] = {}
    for name in shapes:
        system = frame[name].crs
        columns[str(name)] = {
            "encoding": "WKB",
            "geometry_types": [],
            "crs": None if system is None else json.loads(system.to_json()),
        }
    main = frame.active_geometry_name
    geo = {"version": "1.0.0", "primary_column": str(shapes[0] if main is None else main), "columns": columns}
    return frame.to_wkb(), json.dumps(geo)
