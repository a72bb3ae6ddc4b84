"""Checks that Spark and deltalake read each kind of checkpoint that Sluice writes, and skip files by its statistics rightly.

The commits before the checkpoint are removed, so a reader has nothing else. Spark then writes the next checkpoint from it.
"""

import argparse
import json
from pathlib import Path

import kit
from delta_common import query, sluice
from deltalake import DeltaTable

STRUCT = {"delta.checkpoint.writeStatsAsStruct": "true"}
ONLY_STRUCT = {**STRUCT, "delta.checkpoint.writeStatsAsJson": "false"}
KINDS = {
    "both": STRUCT,
    "struct": ONLY_STRUCT,
    "mapped": {**ONLY_STRUCT, "delta.columnMapping.mode": "name"},
    "v2": {"delta.checkpointPolicy": "v2"},
    "v2_struct": {**ONLY_STRUCT, "delta.checkpointPolicy": "v2", "delta.enableDeletionVectors": "true"},
}
# Each expression of the id grows with it, so a bound that is too narrow loses a row.
COLUMNS = {
    "small": "CAST({} AS SMALLINT)",
    "ratio": "CAST({} AS DOUBLE) / 3",
    "price": "CAST({} + 0.01 AS DECIMAL(20, 2))",
    "name": "concat(repeat('x', 40), 100 + {})",
    "born": "date_add(DATE '2024-01-01', CAST({} AS INT))",
    "seen": "timestamp_micros(1700000000000000 + {} * 1001)",
}
INTERVAL = 4


def rows_of(first: int) -> str:
    values = ", ".join(f"{value.format('id')} AS {name}" for name, value in COLUMNS.items())
    others = "id % 4 = 0 AS rare, named_struct('n', id) AS nested, DATE '2024-05-01' + CAST(id % 2 AS INT) AS day"
    return f"SELECT id, {values}, {others} FROM range({first}, {first + 4})"


def check_rows(path: Path, rows: int, by_deltalake: bool) -> None:
    kit.forget_delta_logs()
    conditions = {"day = DATE '2024-05-02'": rows // 2, "rare": rows // 4}
    for i in (0, rows - 1):
        conditions |= {f"{name} = {value.format(i)}": 1 for name, value in {**COLUMNS, "nested.n": "{}"}.items()}
    selects = (f"SELECT {i} AS i, count(*) AS n FROM delta.`{path}` WHERE {c}" for i, c in enumerate(conditions))
    counts = " UNION ALL ".join(selects)
    got = [row["n"] for row in sorted(kit.sql(counts), key=lambda row: row["i"])]
    assert got == list(conditions.values()), f"{path}: Spark counts {dict(zip(conditions, got, strict=True))}"
    if by_deltalake:
        found = query(DeltaTable(path), f"SELECT id FROM t WHERE id = 0 OR small = {rows - 1} ORDER BY id")
        assert found == [{"id": 0}, {"id": rows - 1}], f"{path}: deltalake finds {found}"


def keep_only_from(path: Path, version: int) -> list[str]:
    """Removes the log before a version, and all checksum files. Returns the names of the checkpoints that are left."""
    log = path / "_delta_log"
    for file in log.glob("0*"):
        if int(file.name[:20]) < version or file.suffix == ".crc":
            file.unlink()
    assert json.loads((log / "_last_checkpoint").read_text())["version"] == version
    return [file.name for file in log.glob("0*.checkpoint*")]


def check(binary: str, name: str, properties: dict[str, str]) -> None:
    path, source = kit.WORK / f"checkpoints-{name}", kit.WORK / "source"
    listed = ", ".join(f"'{k}' = '{v}'" for k, v in {**properties, "delta.checkpointInterval": INTERVAL}.items())
    kit.run(f"CREATE TABLE delta.`{path}` USING delta PARTITIONED BY (day) TBLPROPERTIES ({listed}) AS {rows_of(0)}")
    for version in range(1, INTERVAL):
        sluice(binary, "repartition", f"{source}-{version}", "--out", path, "--mode", "append")
    printed = sluice(binary, "repartition", f"{source}-{INTERVAL}", "--out", path, "--mode", "append")
    assert keep_only_from(path, INTERVAL), f"{name}: no checkpoint: {printed}"
    by_deltalake = name in ("both", "struct")
    check_rows(path, 4 * (INTERVAL + 1), by_deltalake)

    for version in range(INTERVAL + 1, 2 * INTERVAL):
        sluice(binary, "repartition", f"{source}-{version}", "--out", path, "--mode", "append")
    kit.run(f"INSERT INTO delta.`{path}` {rows_of(8 * INTERVAL)}")
    assert keep_only_from(path, 2 * INTERVAL), f"{name}: Spark has written no checkpoint"
    sluice(binary, "compact", path)
    check_rows(path, 4 * (2 * INTERVAL + 1), by_deltalake)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    binary = parser.parse_args().binary
    for version in range(1, 2 * INTERVAL):
        kit.run(f"INSERT OVERWRITE DIRECTORY '{kit.WORK}/source-{version}' USING parquet {rows_of(4 * version)}")
    for name, properties in KINDS.items():
        check(binary, name, properties)


if __name__ == "__main__":
    main()
