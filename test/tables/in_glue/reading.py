"""Lets Sluice read the tables that Trino has created."""

from in_glue.histories import DATES, TIMES
from in_glue.lake import CATALOG, COLUMNS, Columns, Lake, Table, require_equal, require_same

# The values 007 and 1 would be numbers, and equal to 7 and 01, if a reader took their types from the directories.
CITIES = [("x/y",), ("50%",), (None,), ("007",), ("1",)]


def read_what_trino_writes(
    lake: Lake, name: str, file_format: str, properties: str = "", columns: Columns = COLUMNS
) -> None:
    table = Table(lake, name, {"city": "varchar"}, columns).create(file_format, properties)
    table.require("its creation")
    rows = table.new_rows(CITIES)
    if columns != COLUMNS:
        rows = [{name: value if name == "city" else str(value) for name, value in row.items()} for row in rows]
        rows[0]["person"] = 'Smith, "Al"'
    else:
        rows[0] |= {"person": None, "amount": None, "seen": None}
        rows[1]["person"] = ""
        rows[2]["person"] = '"quoted"'
    table.insert(rows)
    table.require("an insert")
    wanted = table.shown(row for row in table.rows if row["city"] == "x/y")
    require_same(table.read_by_sluice("--where", "city = 'x/y'"), wanted, "the rows of one partition")


def check_reading_parquet(lake: Lake) -> None:
    read_what_trino_writes(lake, "events", "PARQUET")
    for name, layout in ("dates", DATES), ("times", TIMES):
        table = Table(lake, name, layout.keys).create()
        table.insert(table.new_rows(layout.values))
        table.require("an insert")


def check_reading_textfile(lake: Lake) -> None:
    read_what_trino_writes(lake, "events", "TEXTFILE")
    read_what_trino_writes(lake, "headed", "TEXTFILE", ", textfile_field_separator = ',', skip_header_line_count = 1")


def check_reading_csv(lake: Lake) -> None:
    """Trino's format CSV is Hive's OpenCSVSerde, which has only text."""
    read_what_trino_writes(lake, "events", "CSV", columns=dict.fromkeys(COLUMNS, "varchar"))


def check_reading_json(lake: Lake) -> None:
    read_what_trino_writes(lake, "events", "JSON")


def check_reading_a_dropped_partition(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.insert(table.new_rows([("kept",), ("dropped",)] * 10))
    table.unregister("dropped")
    assert lake.data_files(f"{table.location}/city=dropped"), "expected that a dropped partition keeps its files"
    table.require("a dropped partition")
    counted = lake.sluice("query", "select count(*) as n from e", "--input", f"e=table:{table.name}", *CATALOG)
    require_equal(counted.split()[:2], ["n", "30"], "the result of a query")


def check_reading_another_location(lake: Lake) -> None:
    """The directory that the moved partition would have by default still has its former rows."""
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.insert(table.new_rows([("near",), ("far",)]))
    table.unregister("far")
    table.register_elsewhere("far")
    table.require("a partition has moved")
    wanted = table.shown(table.rows_outside([("near",)]))
    require_same(table.read_by_sluice("--where", "city = 'far'"), wanted, "the rows of the moved partition")
    copy = Table(lake, "copied", table.keys).create()
    copy.load(f"table:{table.name}", "--mode", "append")
    copy.rows = table.rows
    copy.require("a copy from table to table")
