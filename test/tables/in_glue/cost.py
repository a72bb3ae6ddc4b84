"""Counts the calls of a day's load in a small and in a large table."""

import datetime
import os

from in_glue.lake import Lake, Table, require_same
from in_glue.server import BATCHES

YESTERDAY = datetime.date(2024, 5, 1)


def add_past_days(table: Table, count: int) -> None:
    """Links the table's only file into the days before it, which is much faster than uploads."""
    lake = table.lake
    days = [YESTERDAY - datetime.timedelta(days=number) for number in range(1, count + 1)]
    (name,) = lake.data_files(table.location)
    directory = lake.bucket / lake.key_of(table.location)
    descriptor, partitions = table.in_glue()["StorageDescriptor"], []
    for day in days:
        (directory / f"day={day}").mkdir()
        os.link(directory / name, directory / f"day={day}" / "part-0.parquet")
        partitions.append(
            {"Values": [str(day)], "StorageDescriptor": descriptor | {"Location": f"{table.location}/day={day}"}}
        )
    field, size = BATCHES["BatchCreatePartition"]
    for first in range(0, len(partitions), size):
        batch = {field: partitions[first : first + size]}
        lake.glue.call("BatchCreatePartition", DatabaseName="db", TableName=table.short_name, **batch)


def calls_of_loads(lake: Lake, size: int) -> dict[str, int]:
    """Each load has a new day, and late rows for the day before it."""
    table, zone = Table(lake, f"of_{size}", {"day": "date"}).create(), f"{lake.location}/landing_{size}"
    table.rows = table.new_rows([(YESTERDAY,)])
    lake.put(f"{zone}/day0.csv", table.file(table.rows, "csv").read_bytes())
    table.load(zone, "--new")
    add_past_days(table, size - 1)
    loads = {"a day of a feed": ["--new"], "an overwrite of partitions": ["--mode", "overwrite_partitions"]}
    totals = {}
    for number, (load, options) in enumerate(loads.items(), 1):
        keys = [(YESTERDAY + datetime.timedelta(days=number - late),) for late in (0, 1)]
        rows = table.new_rows(keys)
        source = table.file(rows, "csv")
        if "--new" in options:
            lake.put(f"{zone}/day{number}.csv", source.read_bytes())
        with lake.glue.hooked() as counts:
            table.load(zone if "--new" in options else source, *options)
        table.rows = (table.rows_outside(keys) if "overwrite_partitions" in options else table.rows) + rows
        totals[load] = counts.total()
        print(f"{size} partitions, {load}: {counts.total()} calls: {dict(counts)}")
    recent = table.read_by_trino(f"day >= DATE '{YESTERDAY}'")
    require_same(recent, table.shown(table.rows), "Trino's rows of the loaded days")
    return totals


def check_calls_do_not_grow_with_the_table(lake: Lake) -> None:
    small, large = calls_of_loads(lake, 20), calls_of_loads(lake, 20_000)
    for load, calls in small.items():
        assert 0 < large[load] <= calls + 2, (
            f"{load}: expected about {calls} calls in the large table, got {large[load]}"
        )
