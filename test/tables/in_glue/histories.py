"""Changes a table with each kind of job, and lets Trino read it after each."""

import dataclasses
import datetime

from in_glue.lake import CATALOG, NULL, Columns, Key, Lake, Table, require_equal, require_same


@dataclasses.dataclass
class Layout:
    keys: Columns
    # Nine partitions. Trino 434 writes only ASCII values, and the history lets it write the first two and the last.
    values: list[Key]
    second_and_third: str  # a condition that selects these two partitions


def day(number: int) -> datetime.date:
    return datetime.date(2024, 5, number)


TEXTS = Layout(
    {"city": "varchar"},
    [(city,) for city in ("x/y", "50%", None, "Zürich", "a b+c", "k=v", "007", "a%2Fb", "12:30")],
    "city = '50%' or city is null",
)
DATES = Layout(
    {"day": "date", "shop": "integer"},
    [
        (day(1), 1),
        (day(2), None),
        (day(2), -2),
        (None, 1),
        (day(1), 2),
        (None, None),
        (day(3), 1),
        (day(4), 0),
        (day(5), 1),
    ],
    "day = '2024-05-02'",
)
TIMES = Layout(
    {"at_time": "timestamp(3)"},
    [
        (time and datetime.datetime.fromisoformat(time),)
        for time in (
            *(
                "2024-05-01 10:00:00",
                "2024-05-01 10:00:00.500",
                None,
                "2024-05-02 00:00:00",
                "2024-05-01 10:00:00.123",
            ),
            *("1969-12-31 23:59:59", "2024-03-31 02:30:00", "2024-12-31 23:59:59.999", "2025-01-01 00:00:00"),
        )
    ],
    "at_time = '2024-05-01 10:00:00.5' or at_time is null",
)


class History:
    def __init__(self, lake: Lake, layout: Layout) -> None:
        self.lake, self.layout = lake, layout
        self.table = Table(lake, "events", layout.keys).create()
        self.zone = f"{lake.location}/landing"

    def keys(self, *positions: int) -> list[Key]:
        return [self.layout.values[position] for position in positions]

    def play(self) -> None:
        version = self.table.in_glue()["VersionId"]
        self.feed()
        self.append()
        self.overwrite_partitions()
        self.compact()
        self.take_turns()
        self.upsert()
        self.replace_where()
        self.delete()
        self.overwrite()
        require_equal(
            self.table.in_glue()["VersionId"], version, "the version of a table whose columns have not changed"
        )

    def feed(self) -> None:
        table = self.table
        for number, positions in enumerate([(0, 1, 2), (2, 3), (0, 3, 4, 5)], 1):
            rows = table.new_rows(self.keys(*positions))
            self.lake.put(f"{self.zone}/day{number}.csv", table.file(rows, "csv").read_bytes())
            table.load(self.zone, "--new")
            table.rows += rows
            table.require(f"day {number} of a feed")
        table.load(self.zone, "--new")
        at_once = Table(self.lake, "at_once", table.keys).create()
        at_once.load(self.zone, "--mode", "append")
        require_same(table.read_by_trino(), at_once.read_by_trino(), "the feed's rows next to one job over all files")
        require_same(table.partitions(), at_once.partitions(), "the feed's partitions next to one job over all files")

    def append(self) -> None:
        self.table.append(self.table.new_rows(self.keys(1, 2, 6)))
        self.table.require("an append")

    def overwrite_partitions(self) -> None:
        table, keys = self.table, self.keys(3, 7)
        rows = table.new_rows(keys)
        table.load(table.file(rows), "--mode", "overwrite_partitions")
        table.rows = table.rows_outside(keys) + rows
        table.require("an overwrite of partitions")

    def take_turns(self) -> None:
        """Each program must find the other's partition, however that spells the value."""
        table = self.table
        table.insert(table.new_rows(self.keys(0, 1, 8)))
        table.require("an insert by Trino")
        table.append(table.new_rows(self.keys(8)))
        table.require("an append to Trino's partition")

    def compact(self) -> None:
        table = self.table
        self.lake.sluice("compact", table.name, *CATALOG)
        table.require("a compaction")
        require_equal(table.count_files(), len(table.partitions()), "the files after a compaction")

    def upsert(self) -> None:
        """Changes a row in place, moves all rows of one partition into another, and inserts rows."""
        table, (emptied, target) = self.table, self.keys(4, 3)
        changed = [table.rows[0] | {"person": "changed"}]
        changed += [
            row | dict(zip(table.keys, target, strict=True)) for row in table.rows if table.key_of(row) == emptied
        ]
        changed += table.new_rows(self.keys(2))
        table.load(table.file(changed), "--mode", "upsert", "--unique-by", "id")
        table.rows = list({row["id"]: row for row in table.rows + changed}.values())
        table.require("an upsert")

    def replace_where(self) -> None:
        """One of the two replaced partitions gets no rows."""
        table = self.table
        rows = table.new_rows(self.keys(1))
        table.load(table.file(rows), "--mode", "overwrite", "--replace-where", self.layout.second_and_third)
        table.rows = table.rows_outside(self.keys(1, 2)) + rows
        table.require("an overwrite with --replace-where")

    def delete(self) -> None:
        """Removes one person from all partitions, and all rows of two partitions."""
        table, emptied = self.table, self.keys(0, 5)
        ids = ", ".join(str(row["id"]) for row in table.rows if table.key_of(row) in emptied)
        self.lake.sluice("delete", table.name, *CATALOG, "--where", f"person = 'bob' or id in ({ids})")
        table.rows = [row for row in table.rows_outside(emptied) if row["person"] != "bob"]
        table.require("a delete")

    def overwrite(self) -> None:
        """Two of its partitions have been dropped before."""
        table = self.table
        table.rows = table.new_rows(self.keys(0, 1, 2, 3))
        table.load(table.file(table.rows), "--mode", "overwrite")
        table.require("an overwrite")


def check_history_with_texts(lake: Lake) -> None:
    history = History(lake, TEXTS)
    history.play()
    directories = {"x/y": "x%2Fy", "50%": "50%25", NULL: NULL, "Zürich": "Zürich"}
    expected = {(value,): f"{history.table.location}/city={name}" for value, name in directories.items()}
    require_equal(
        {key: url.rstrip("/") for key, url in history.table.partitions().items()}, expected, "Glue's partitions"
    )


def check_history_with_dates(lake: Lake) -> None:
    History(lake, DATES).play()


def check_history_with_timestamps(lake: Lake) -> None:
    History(lake, TIMES).play()


def check_history_of_the_files_of_trino(lake: Lake) -> None:
    """Trino's files have no suffix, and store timestamps in a way that does not say whether they have a zone."""
    history = History(lake, TEXTS)
    table = history.table
    for _ in range(2):
        table.insert(table.new_rows(history.keys(0, 1, 2, 4, 5)))
    history.compact()
    table.insert(table.new_rows(history.keys(0, 1, 4)))
    rows = table.new_rows(history.keys(0, 3))
    table.load(table.file(rows, "csv"), "--mode", "append")
    table.rows += rows
    table.require("an append of CSV")
    history.upsert()
    history.delete()


def check_history_without_partitions(lake: Lake) -> None:
    table = Table(lake, "plain", {}).create()
    table.append(table.new_rows([()]))
    table.insert(table.new_rows([()]))
    table.require("an append and an insert by Trino")
    lake.sluice("compact", table.name, *CATALOG)
    table.require("a compaction")
    lake.sluice("delete", table.name, *CATALOG, "--where", "person = 'bob'")
    table.rows = [row for row in table.rows if row["person"] != "bob"]
    table.require("a delete")
    table.rows = table.new_rows([()])
    table.load(table.file(table.rows), "--mode", "overwrite")
    table.require("an overwrite")


def check_files_of_any_name_are_data(lake: Lake) -> None:
    """Hive's readers take each file whose name does not begin with a dot or an underscore."""
    table = Table(lake, "plain", {}).create()
    for name in "rows.dat", "000000_0.snappy":
        rows = table.new_rows([()])
        lake.put(f"{table.location}/{name}", table.file(rows).read_bytes())
        table.rows += rows
    table.require("two uploads")
    lake.sluice("delete", table.name, *CATALOG, "--where", "person = 'bob'")
    table.rows = [row for row in table.rows if row["person"] != "bob"]
    table.require("a delete")
    table.rows = table.new_rows([()])
    table.load(table.file(table.rows), "--mode", "overwrite")
    table.require("an overwrite")


def check_new_partitions_are_counted(lake: Lake) -> None:
    """More partitions than one batch can create, and then more than one can drop."""
    table = Table(lake, "events", {"shop": "integer"}).create()
    table.append(table.new_rows((shop,) for shop in range(110)))
    table.require("an append to 110 new partitions")
    lake.sluice("delete", table.name, *CATALOG, "--where", "shop >= 50")
    table.rows = [row for row in table.rows if row["shop"] < 50]
    table.require("a delete of 60 partitions")
