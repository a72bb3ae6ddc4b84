"""Checks that Glue's columns are the stored types, and the jobs that create or extend them."""

import decimal

from in_glue.histories import TEXTS, day
from in_glue.lake import CATALOG, COLUMNS, Lake, Table, require_equal
from in_glue.server import Call, Object


def columns_in_glue(table: Table) -> list[str]:
    fields = table.in_glue()
    return [
        f"{column['Name']} {column['Type']}"
        for column in fields["StorageDescriptor"]["Columns"] + fields["PartitionKeys"]
    ]


def check_csv_gets_the_types_of_an_empty_table(lake: Lake) -> None:
    """By their values alone, the two columns would be a bigint and a double."""
    table = Table(lake, "sales", {"day": "date"}, {"zip": "varchar", "amount": "decimal(10,2)"}).create()
    path = lake.work / "sales.csv"
    path.write_text("zip,amount,day\n10115,9.5,2024-05-01\n80331,20,2024-05-02\n")
    table.load(path, "--mode", "append")
    table.rows = [
        {"zip": "10115", "amount": decimal.Decimal("9.50"), "day": day(1)},
        {"zip": "80331", "amount": decimal.Decimal("20.00"), "day": day(2)},
    ]
    table.require("a load of CSV")
    path.write_text("zip,amount,day\n10115,9.555,2024-05-03\n")
    assert "amount" in lake.sluice(*table.job(path, "--mode", "append"), codes=(1, 2))
    table.require("a refused value")


def check_a_timestamp_has_one_type(lake: Lake) -> None:
    """A column keeps its type, whoever has written the newest file."""
    table, types = Table(lake, "events", {"city": "varchar"}).create(), {}

    def note(after: str) -> None:
        types[after] = table.as_arrow().schema.field("seen").type

    note("its creation")
    for _ in range(2):
        table.insert(table.new_rows([("a",)]))
    note("inserts by Trino")
    lake.sluice("compact", table.name, *CATALOG)
    note("a compaction")
    table.append(table.new_rows([("b",)]))
    note("an append")
    table.insert(table.new_rows([("c",)]))
    note("another insert by Trino")
    lake.sluice("delete", table.name, *CATALOG, "--where", "person = 'bob' and city = 'c'")
    note("a delete")
    assert len(set(types.values())) == 1, f"expected one type for Glue's timestamp, got {types}"


def check_a_missing_table_is_created(lake: Lake) -> None:
    table = Table(lake, "events", TEXTS.keys)
    table.rows = table.new_rows(TEXTS.values)
    table.load(table.file(table.rows), "--format", "parquet", "--partition-by", "city")
    require_equal(table.in_glue()["StorageDescriptor"]["Location"].rstrip("/"), table.location, "the location")
    expected = ["id bigint", "person string", "amount decimal(10,2)", "seen timestamp", "city string"]
    require_equal(columns_in_glue(table), expected, "the columns")
    table.require("its creation")
    table.insert(table.new_rows([("x/y",), ("new",)]))
    table.append(table.new_rows([("new",), ("newer",)]))
    table.require("an insert by Trino and an append")

    placed = Table(lake, "placed", {})
    placed.location, placed.rows = f"{lake.location}/somewhere/else", placed.new_rows([()])
    placed.load(placed.file(placed.rows), "--format", "parquet", "--out", placed.location)
    require_equal(placed.in_glue()["StorageDescriptor"]["Location"].rstrip("/"), placed.location, "the given location")
    placed.require("its creation with --out")


def check_merge_schema_adds_a_column(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.insert(table.new_rows([("old",), ("both",)]))
    before = table.in_glue()
    wider = Table(lake, "events", table.keys, COLUMNS | {"note": "varchar"})
    rows = [row | {"note": "added"} for row in wider.new_rows([("both",), ("new",)])]
    assert "--merge-schema" in lake.sluice(*table.job(wider.file(rows), "--mode", "append"), codes=(2,))
    require_equal(table.in_glue(), before, "the table after a refusal")

    wider.load(wider.file(rows), "--mode", "append", "--merge-schema")
    wider.rows = table.rows + rows
    wider.require("--merge-schema")
    before["StorageDescriptor"]["Columns"].append({"Name": "note", "Type": "string"})
    after = wider.in_glue()
    for field in before.keys() - {"VersionId", "UpdateTime"}:
        require_equal(after.get(field), before[field], f"the table's {field}")
    wider.insert([row | {"note": "by Trino"} for row in wider.new_rows([("new",)])])
    wider.require("an insert by Trino")


def check_merge_schema_keeps_a_concurrent_change(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}, {"id": "bigint"}).create()
    table.insert([{"id": 1, "city": "old"}])

    def add_a_column_first(call: Call) -> Object:
        if (call.operation, call.number) == ("UpdateTable", 1):
            lake.trino(f"ALTER TABLE hive.{table.name} ADD COLUMN theirs date")
        return call.forward()

    rows = [{"id": 2, "ours": "added", "city": "new"}]
    source = Table(lake, "events", table.keys, {"id": "bigint", "ours": "varchar"}).file(rows)
    with lake.glue.hooked(add_a_column_first):
        table.load(source, "--mode", "append", "--merge-schema")
    both = Table(lake, "events", table.keys, {"id": "bigint", "theirs": "date", "ours": "varchar"})
    both.rows = table.rows + rows
    both.require("two new columns at once")
