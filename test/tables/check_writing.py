"""Writes awkward rows to Iceberg and Delta tables. Spark must find them all, also with filters.

    check_writing.py BINARY [CHECK...]

Each check also compares what the metadata claims about the new files with their content.
"""

import datetime as dt
import json
import os
import shutil
import subprocess
import sys
import traceback
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path

import audit
import kit
import pyarrow as pa
import pyarrow.parquet as pq

BINARY = str(Path(sys.argv[1]).resolve())
HOME = kit.WORK / "check_writing"
ROWS = 24
LONG = "x" * 15 + "\U0010ffff" + "y" * 70
UTC = dt.timezone.utc

# The name of each column with its type in Spark and in Arrow, and the values that repeat in it.
COLUMNS: dict[str, tuple[str, pa.DataType, list]] = {
    "k": ("string", pa.string(), ["", None, "a/b", "ü %2F", "null"]),
    "n": ("int", pa.int16(), [-7, 0, 300, None]),
    "score": ("double", pa.float64(), [float("nan"), -0.0, float("inf"), 1.5, None, -2.0, 0.0]),
    "text": ("string", pa.string(), [LONG, "é" * 40, "a", None]),
    "price": ("decimal(9,2)", pa.decimal128(9, 2), [Decimal("-1.28"), Decimal("1.28"), None]),
    "large": ("decimal(30,4)", pa.decimal128(30, 4), [Decimal("-12345678901234567890.0001"), Decimal(0)]),
    "ts": (
        "timestamp",
        pa.timestamp("ns", "UTC"),
        [dt.datetime(1969, 12, 31, 23, 59, 59, 999_999, UTC), dt.datetime(2026, 3, 1, 0, 0, 0, 1, UTC), None],
    ),
    "local": ("timestamp_ntz", pa.timestamp("ms"), [dt.datetime(1901, 1, 1), dt.datetime(2026, 1, 1, 0, 0, 1, 5000)]),
    "born": ("date", pa.date32(), [dt.date(1900, 1, 1), dt.date(2000, 2, 29), None]),
    "raw": ("binary", pa.binary(), [b"", b"\xff" * 20, b"\x00\x80", None]),
    "ok": ("boolean", pa.bool_(), [True, False, None]),
    "place": (
        "struct<x: float, name: string>",
        pa.struct([("x", pa.float32()), ("name", pa.string())]),
        [{"x": 0.5, "name": "n"}, None, {"x": None, "name": ""}],
    ),
    "tags": ("array<bigint>", pa.list_(pa.int32()), [[1, None], [], None]),
    "attrs": ("map<string, double>", pa.map_(pa.string(), pa.float64()), [[("a", 1.0)], [], None]),
}
DECLARED = "id bigint NOT NULL, " + ", ".join(f"{name} {kind}" for name, (kind, _, _) in COLUMNS.items())
FILTERS = [
    "k = ''",
    "k = 'null'",
    "k = 'ü %2F'",
    "k IS NULL",
    "n = -7",
    "n > 299",
    "isnan(score)",
    "score < 0",
    "score = double('inf')",
    f"text = '{LONG}'",
    "text > 'é'",
    "price = -1.28",
    "large < -1",
    "ts < timestamp '1970-01-01'",
    "ts > timestamp '2026-03-01'",
    "local > timestamp_ntz '2026-01-01 00:00:01'",
    "born = date '1900-01-01'",
    "raw = x'0080'",
    "raw > x'ffffffffffffffffffffffffffffffffff'",
    "NOT ok",
    "place.x = 0.5",
    "place.name = ''",
    "place IS NULL",
    "id = 17",
]


class Table:
    """A table of a check. The statements of Spark call it {t}."""

    def __init__(self, name: str, delta: bool) -> None:
        self.name, self.delta, self.dir = f"written_{name}", delta, HOME / name
        self.ref = f"delta.`{self.dir}`" if delta else f"ice.{kit.NAMESPACE}.{self.name}"
        self.out = ["--out", str(self.dir)]
        if not delta:
            self.out = ["--out-table", f"{kit.NAMESPACE}.{self.name}", "--catalog", kit.CATALOG]
            kit.rest("DELETE", f"/{kit.NAMESPACE}/tables/{self.name}?purgeRequested=true", also=[404])

    def sql(self, statement: str) -> list[dict]:
        return kit.sql(statement.replace("{t}", self.ref))

    def create(self, columns: str, rest: str = "") -> None:
        using = "delta" if self.delta else f"iceberg LOCATION '{self.dir.as_uri()}'"
        self.sql(f"CREATE TABLE {{t}} ({columns}) USING {using} {rest}")

    def write(self, *arguments: object) -> None:
        """Runs a job, and checks the files that it has added."""
        done = subprocess.run([BINARY, *map(str, arguments), *self.out], capture_output=True, text=True)
        assert done.returncode == 0, f"{arguments}: {done.stderr}"
        faults: list[str] = []
        if self.delta:
            commit = max((self.dir / "_delta_log").glob("*.json"))
            for action in map(json.loads, commit.read_text().splitlines()):
                if "add" in action:
                    audit.delta_file(self.dir, action["add"], faults.append, faults.append)
        else:
            metadata = kit.load(self.name)["metadata"]
            for file in audit.current_files(metadata):
                if file["sequence"] == metadata["last-sequence-number"]:
                    audit.iceberg_file(file, metadata, faults.append, faults.append)
        assert not faults, f"{arguments}: {sorted(set(faults))}"

    def has(self, source: str, filters: list[str]) -> None:
        """Requires the rows of a query, and that the filters find as many rows as they select."""
        got, want = (self.sql(f"SELECT * FROM {rows} ORDER BY id") for rows in ("{t}", f"({source})"))
        assert len(got) == len(want), f"{len(got)} rows, want {len(want)}"
        assert got == want, f"got and want: {next(p for p in zip(got, want, strict=True) if p[0] != p[1])}"
        if filters:
            counts = ", ".join(f"count_if({f}) AS n{i}" for i, f in enumerate(filters))
            (selected,) = self.sql(f"SELECT {counts} FROM {{t}}")
            queries = (f"SELECT {i} AS f, id FROM {{t}} WHERE {f}" for i, f in enumerate(filters))
            found = self.sql(" UNION ALL ".join(queries))
            lost = [f for i, f in enumerate(filters) if sum(row["f"] == i for row in found) != selected[f"n{i}"]]
            assert not lost, f"filters lose rows: {lost}"


def rows(name: str, low: int) -> Path:
    """Writes a file with awkward values, some in other types than those of tables."""
    ids = range(low, low + ROWS)
    columns = {
        column: pa.array([values[i % len(values)] for i in ids], kind) for column, (_, kind, values) in COLUMNS.items()
    }
    pq.write_table(pa.table({"id": ids, **columns}), HOME / name, row_group_size=10, coerce_timestamps="us")
    return HOME / name


def as_table(*files: Path, empty_is_null: bool = False) -> str:
    """The query for the rows that a table must have after it has got some files."""
    cells = {name: f"cast({name} AS {kind})" for name, (kind, _, _) in COLUMNS.items()}
    if empty_is_null:
        cells["k"] = "nullif(k, '')"
    columns = ", ".join(f"{cell} AS {name}" for name, cell in cells.items())
    return " UNION ALL ".join(f"SELECT id, {columns} FROM parquet.`{file}`" for file in files)


def iceberg_is_created() -> None:
    t, a, b = Table("new", False), rows("a.parquet", 0), rows("b.parquet", ROWS)
    t.write("repartition", a, "--partition-by", "k,day(ts),truncate[50](price)", "--sort-within", "n")
    t.write("query", "from b", "--input", f"b={b}", "--mode", "append")
    t.has(as_table(a, b), FILTERS)


def iceberg_of_spark() -> None:
    t, a, b = Table("spark", False), rows("a.parquet", 0), rows("b.parquet", ROWS)
    t.create(DECLARED, "PARTITIONED BY (k, bucket(2, price), years(born)) TBLPROPERTIES ('format-version' = 3)")
    t.sql("ALTER TABLE {t} WRITE ORDERED BY n DESC NULLS LAST, text")
    t.sql(f"INSERT INTO {{t}} {as_table(a)}")
    t.write("repartition", b, "--mode", "append")
    t.has(as_table(a, b), FILTERS)
    t.write("repartition", a, "--mode", "overwrite_partitions", "--where", "k = ''")
    t.has(f"SELECT * FROM ({as_table(a, b)}) WHERE id < {ROWS} OR NOT k <=> ''", ["k = ''"])


def delta_is_created() -> None:
    t, a, b = Table("delta_new", True), rows("a.parquet", 0), rows("b.parquet", ROWS)
    t.write("repartition", a, "--format", "delta", "--partition-by", "nullif(k, ''),ts,price")
    t.write("query", "from b", "--input", f"b={b}", "--mode", "append")
    t.has(as_table(a, b, empty_is_null=True), [*FILTERS, "score > 1e300"])


def delta_of_spark() -> None:
    t, a, b = Table("delta_spark", True), rows("a.parquet", 0), rows("b.parquet", ROWS)
    t.create(DECLARED, "PARTITIONED BY (born, ok) TBLPROPERTIES ('delta.columnMapping.mode' = 'id')")
    t.write("repartition", a, "--mode", "append")
    t.write("query", "select *, id as more from b", "--input", f"b={b}", "--mode", "append", "--merge-schema")
    t.has(f"SELECT *, if(id < {ROWS}, NULL, id) AS more FROM ({as_table(a, b)})", [*FILTERS, "more IS NULL"])


def delta_in_local_time() -> None:
    """Spark logs hours in the zone of its session, and writes early days in both calendars."""
    t, new = Table("delta_local", True), HOME / "hour.parquet"
    settings = {
        "spark.sql.session.timeZone": "Europe/Berlin",
        "spark.databricks.delta.write.utcTimestampPartitionValues": "false",
        "spark.sql.parquet.datetimeRebaseModeInRead": "EXCEPTION",  # as in Spark 3
    }
    calendar = "spark.sql.parquet.datetimeRebaseModeInWrite"
    row = "SELECT {}L AS id, DATE '0001-01-01' AS born, TIMESTAMP '2024-01-01 0{}:00:00Z' AS hour".format
    try:
        for key, value in settings.items():
            kit.run(f"SET {key} = {value}")
        layout = "PARTITIONED BY (hour) TBLPROPERTIES ('delta.checkpointInterval' = 1)"
        t.create("id bigint, born date, hour timestamp", layout)
        for n, (mode, hour) in enumerate([("LEGACY", 8), ("CORRECTED", 8), ("CORRECTED", 9)]):
            kit.run(f"SET {calendar} = {mode}")
            t.sql(f"INSERT INTO {{t}} {row(n, hour)}")
        subprocess.run([BINARY, "compact", t.dir], check=True, capture_output=True)
        kit.run(f"INSERT OVERWRITE DIRECTORY '{new}' USING parquet {row(3, 9)}")
        job = ["repartition", str(new), "--mode", "overwrite_partitions"]
        t.write(*job, "--writer-time-zone", "Europe/Berlin")
        t.has(" UNION ALL ".join([row(0, 8), row(1, 8), row(3, 9)]), ["born = '0001-01-01'"])
        t.sql("ALTER TABLE {t} SET TBLPROPERTIES ('x' = 'y')")  # a checkpoint of Spark, with the compacted file
        done = subprocess.run([BINARY, *job, *t.out], capture_output=True, text=True)
        assert (done.returncode, "--writer-time-zone" in done.stderr) == (2, True), f"without the zone: {done.stderr}"
    finally:
        for key in [*settings, calendar]:
            kit.run(f"RESET {key}")
        kit.run("SET spark.sql.session.timeZone = UTC")


def new_files(t: Table, options: list[str], cleanup: str, rollback: Callable[[], str]) -> None:
    """The read list of --new outlasts Spark's maintenance, and a job notices a rollback."""
    landing = HOME / f"landing_{t.name}"
    landing.mkdir()
    job = ["repartition", landing, "--new", "--settle", "0", *options]
    for n in range(3):
        (landing / f"{n}.csv").write_text(f"id,name\n{n},x\n")
        t.write(*job)
        if n == 1:
            for file in t.dir.glob("_sluice.read-list/*"):
                os.utime(file, (0, 0))
            t.sql(cleanup)
    t.has("SELECT id, 'x' AS name FROM range(3)", [])
    t.sql(rollback())
    done = subprocess.run([BINARY, *map(str, job), *t.out], capture_output=True, text=True)
    assert (done.returncode, "lacks rows" in done.stderr) == (2, True), f"after a rollback: {done.stderr}"
    t.write("repartition", landing / "1.csv", landing / "2.csv", "--mode", "append")
    t.write(*job, "--from-now")
    (landing / "3.csv").write_text("id,name\n3,x\n")
    t.write(*job)
    t.has("SELECT id, 'x' AS name FROM range(4)", [])


def iceberg_new_files() -> None:
    t = Table("landing", False)
    t.create("id bigint, name string")
    table = f"table => '{kit.NAMESPACE}.{t.name}'"

    def rollback() -> str:
        first = kit.load(t.name)["metadata"]["snapshot-log"][0]["snapshot-id"]
        return f"CALL ice.system.rollback_to_snapshot({table}, snapshot_id => {first})"

    new_files(t, [], f"CALL ice.system.remove_orphan_files({table})", rollback)


def delta_new_files() -> None:
    new_files(Table("delta_landing", True), ["--format", "delta"], "OPTIMIZE {t}", lambda: "RESTORE {t} VERSION AS OF 0")


def main(checks: list[Callable[[], None]]) -> int:
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir(parents=True)
    kit.forget_delta_logs()
    failed = 0
    for check in checks:
        if sys.argv[2:] and check.__name__ not in sys.argv[2:]:
            continue
        try:
            check()
            print(f"{check.__name__:24}right", flush=True)
        except Exception as error:
            failed += 1
            print(f"{check.__name__:24}WRONG    {kit.reason(error)}", flush=True)
            traceback.print_tb(error.__traceback__, limit=2)
    return failed


if __name__ == "__main__":
    of_delta = [delta_is_created, delta_of_spark, delta_in_local_time, delta_new_files]
    sys.exit(main([iceberg_is_created, iceberg_of_spark, iceberg_new_files, *of_delta]))
