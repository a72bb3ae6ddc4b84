"""Makes more tables as make_tables.py does. Each has a property that a reader can get wrong without an error."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
from make_tables import LINEAGE, MERGE_ON_READ, main, table

NESTED = (
    "id bigint, who struct<first: string, last: string, age: int, home: struct<zip: int>>, "
    "items array<struct<sku: string, n: int>>, marks map<string, struct<score: float, note: string>>"
)
NESTED_VALUES = (
    "id, if(id % 5 = 0, null, named_struct('first', 'f' || id, 'last', 'l' || id, 'age', int(id), "
    "'home', if(id % 3 = 0, null, named_struct('zip', int(id))))), "
    "if(id % 4 = 0, null, slice(array(named_struct('sku', 's' || id, 'n', int(id)), null), 1, int(id % 3))), "
    "if(id % 6 = 0, map(), map('a', named_struct('score', float(id / 10), 'note', 'old'), 'b', null))"
)
NESTED_CHANGES = (
    "RENAME COLUMN who.first TO swap",
    "RENAME COLUMN who.last TO first",
    "RENAME COLUMN who.swap TO last",
    "ALTER COLUMN who.age TYPE bigint",
    "ADD COLUMN who.home.city string",
    "DROP COLUMN who.home.zip",
    "RENAME COLUMN items.element.sku TO article",
    "ADD COLUMN items.element.sku string",
    "ALTER COLUMN items.element.n TYPE bigint",
    "ALTER COLUMN marks.value.score TYPE double",
    "DROP COLUMN marks.value.note",
    "ADD COLUMN marks.value.note string",
)


@table("who.first = 'l3'", "who.home is null")
def reading_nested(t: Any) -> None:
    """Fields of structs, lists and maps were swapped, widened, dropped and added, and rows deleted by position."""
    t.create(NESTED, properties=MERGE_ON_READ)
    t.insert(NESTED_VALUES, 0, 15, 30, 45)
    t.alter(*NESTED_CHANGES)
    t.run("DELETE FROM {t} WHERE id in (1, 2, 17, 44)")


@table("id = 3", "shop is null")
def reading_keys(t: Any) -> None:
    """Several sets of keys, with null, a date and a decimal; two were widened since; deletes for all partitions."""
    t.create("id bigint, n int, shop string, day date, price decimal(8,2), code string")
    t.insert("id, int(id), if(id % 3 = 0, null, 's' || id % 3), date '1969-12-30' + int(id % 4), id / 4, 'c' || id", 0, 20)
    t.alter("ADD PARTITION FIELD shop")
    t.insert(
        "id, int(id), if(id % 3 = 0, null, 's' || id % 3), date '1969-12-30' + int(id % 4), id / 4, 'c' || id", 20, 40, 60
    )
    t.change(keys=["n"], deletes=[{"n": 1}, {"n": 22}], everywhere=True)
    t.change(keys=["shop", "day"], deletes=[{"shop": None, "day": "1969-12-31"}, {"shop": "s1", "day": "1970-01-01"}])
    t.change(keys=["price"], deletes=[{"price": "1.25"}, {"price": "10.00"}], everywhere=True)
    t.alter("ALTER COLUMN n TYPE bigint", "ALTER COLUMN price TYPE decimal(20,2)", "RENAME COLUMN day TO since")
    t.change(keys=["n"], deletes=[{"n": 2}, {"n": 2**32 + 3}], everywhere=True)


@table("id < 10", columns=LINEAGE)
def reading_upgraded(t: Any) -> None:
    """Version 2 with position deletes became version 3, where a vector replaces them for one file."""
    t.create("id bigint, state string", properties=MERGE_ON_READ)
    t.insert("id, 'old'", 0, 20, 40, 60)
    t.run("DELETE FROM {t} WHERE id in (1, 21)")
    t.alter("SET TBLPROPERTIES ('format-version' = '3')")
    t.run("UPDATE {t} SET state = 'new' WHERE id in (2, 41)")


@table("id = 3")
def reading_imported(t: Any) -> None:
    """Imported files have nested columns without ids, and narrow integers."""
    (t.home / "plain").mkdir()
    for k in range(3):
        ids = range(k * 10, k * 10 + 10)
        rows = {
            "id": pa.array(ids, pa.int32()),
            "tiny": pa.array(ids, pa.int8()),
            "at": pa.array(ids, pa.timestamp("us", "UTC")),
            "who": [{"name": f"n{i}", "tags": ["a"] * (i % 3)} for i in ids],
        }
        pq.write_table(pa.table(rows), t.home / f"plain/{k}.parquet", store_schema=False)
    t.create("id bigint, tiny int, at timestamp, who struct<name: string, tags: array<string>>")
    t.call("add_files", f"source_table => '`parquet`.`{t.home}/plain`'")
    t.alter("RENAME COLUMN who.name TO called")


@table("who.first = 'l3'", columns=["_metadata.row_id", "_metadata.row_commit_version"])
def delta_reading_nested(t: Any) -> None:
    """The changes of reading_nested with columns by id, and vectors in a table that tracks its rows."""
    features = {f"delta.enable{feature}": "true" for feature in ("TypeWidening", "DeletionVectors", "RowTracking")}
    t.create(NESTED, properties={"delta.columnMapping.mode": "id", **features})
    t.insert(NESTED_VALUES, 0, 15, 30, 45)
    t.run("UPDATE {t} SET id = 100 WHERE id = 16")
    t.alter(*NESTED_CHANGES)
    t.run("DELETE FROM {t} WHERE id in (1, 2, 17, 44)")


@table("small > 10", "day < timestamp_ntz '1970-01-01 00:00:00'")
def delta_reading_widened(t: Any) -> None:
    """All kinds of widening, also of a partition column."""
    columns = "id bigint, small tinyint, whole int, exact int, price decimal(6,2), day date, part smallint"
    t.create(columns, "part", {"delta.enableTypeWidening": "true", "delta.feature.timestampNtz": "supported"})
    t.insert("id, tinyint(id - 5), int(id), int(-id), id / 4, date '1969-12-29' + int(id), smallint(id % 2)", 0, 10, 20, 30)
    types = {
        "small": "bigint",
        "whole": "double",
        "exact": "decimal(14,2)",
        "price": "decimal(22,4)",
        "day": "timestamp_ntz",
    }
    t.alter(*(f"ALTER COLUMN {name} TYPE {wider}" for name, wider in {**types, "part": "int"}.items()))


if __name__ == "__main__":
    main(dict(globals()))
