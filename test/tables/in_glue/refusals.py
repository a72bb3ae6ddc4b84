"""Checks the jobs that would be wrong for the readers of Glue, each next to a job that must pass."""

from collections.abc import Sequence
from pathlib import Path

from in_glue.lake import CATALOG, Lake, Table, require_equal


def require_refusal(table: Table, arguments: Sequence[str | Path], naming: str) -> None:
    lake = table.lake
    before = lake.data_files(lake.location), table.partitions(), table.in_glue()
    message = lake.sluice(*arguments, codes=(2,))
    assert naming in message, f"{arguments}: expected a refusal that names {naming}, got {message}"
    require_equal(
        (lake.data_files(lake.location), table.partitions(), table.in_glue()), before, "the lake after a refusal"
    )


def check_a_partition_at_another_location_is_not_changed(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.insert(table.new_rows([("near",)]))
    location = table.register_elsewhere("far")
    delete = ["delete", table.name, *CATALOG, "--where"]
    require_refusal(table, [*delete, "person = 'bob'"], location)
    for mode in "append", "overwrite_partitions":
        require_refusal(table, table.job(table.file(table.new_rows([("far",), ("new",)])), "--mode", mode), location)
    require_refusal(table, table.job(table.file(table.new_rows([("near",)])), "--mode", "overwrite"), location)
    moved = table.file([table.rows[-1] | {"city": "near"}])
    require_refusal(table, table.job(moved, "--mode", "upsert", "--unique-by", "id"), location)
    table.require("refused jobs")

    table.append(table.new_rows([("near",), ("new",)]))
    lake.sluice(*delete, "person = 'bob' and city = 'near'")
    table.rows = [row for row in table.rows if (row["person"], row["city"]) != ("bob", "near")]
    table.require("jobs on the other partitions")


def check_the_rows_of_a_dropped_partition_do_not_return(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.append(table.new_rows([("kept",), ("dropped",)]))
    table.append(table.new_rows([("kept",), ("dropped",)]))
    table.unregister("dropped")
    directory = f"{table.location}/city=dropped"
    files = lake.data_files(directory)
    for mode in "append", "overwrite_partitions":
        require_refusal(table, table.job(table.file(table.new_rows([("dropped",)])), "--mode", mode), "city=dropped")

    table.append(table.new_rows([("kept",), ("new",)]))
    lake.sluice("compact", table.name, *CATALOG)
    table.require("an append and a compaction")
    message = lake.sluice("delete", table.name, *CATALOG, "--where", "person = 'bob'", codes=(5,))
    assert "city=dropped" in message, f"expected that a delete names the unregistered directory, got {message}"
    table.rows = [row for row in table.rows if row["person"] != "bob"]
    table.require("a delete")
    table.rows = table.new_rows([("other",)])
    table.load(table.file(table.rows), "--mode", "overwrite")
    table.require("an overwrite")
    require_equal(lake.data_files(directory), files, "the files of the dropped partition")
