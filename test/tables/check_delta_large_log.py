"""Checks the peak memory of jobs on a Delta table whose log has 100,000 files, with statistics of 32 columns each.

The log is read as one commit, from a checkpoint of Sluice, and from one of deltalake. The data files are hard links.
The limit applies to reading. Jobs that write a checkpoint, which is in memory as a whole, are only measured.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

LIMIT_MIB = 256
COLUMNS = ["id", *(f"measurement_{i}" for i in range(31))]
FILES_OF_A_PARTITION = 100

# These run in processes of their own, because a child inherits the peak memory of its parent.
WRITE_ROW = """import sys, pyarrow as pa, pyarrow.parquet as pq
pq.write_table(pa.table({name: [0] for name in sys.argv[2:]}), sys.argv[1])"""
WRITE_CHECKPOINT = "import sys, deltalake; deltalake.DeltaTable(sys.argv[1]).create_checkpoint()"


def make_table(table: Path, row: Path, files: int) -> None:
    fields = [{"name": name, "type": "long", "nullable": True, "metadata": {}} for name in [*COLUMNS, "day"]]
    metadata = {
        "id": str(uuid.uuid4()),
        "format": {"provider": "parquet", "options": {}},
        "schemaString": json.dumps({"type": "struct", "fields": fields}),
        "partitionColumns": ["day"],
        "configuration": {"delta.checkpointInterval": "1"},
    }
    (table / "_delta_log").mkdir(parents=True)
    with (table / f"_delta_log/{0:020}.json").open("w") as log:
        print(json.dumps({"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}}), file=log)
        print(json.dumps({"metaData": metadata}), file=log)
        for i in range(files):
            day = i // FILES_OF_A_PARTITION
            path, original = f"day={day}/part-00000-{uuid.uuid4()}-c000.snappy.parquet", table / f"day={day}/.original"
            if i % FILES_OF_A_PARTITION == 0:
                original.parent.mkdir()
                original.write_bytes(row.read_bytes())
            os.link(original, table / path)
            bounds = {"minValues": dict.fromkeys(COLUMNS, -i), "maxValues": dict.fromkeys(COLUMNS, i)}
            stats = json.dumps({"numRecords": 1, **bounds, "nullCount": dict.fromkeys(COLUMNS, 0)}, separators=(",", ":"))
            add = {"path": path, "partitionValues": {"day": str(day)}, "size": row.stat().st_size, "stats": stats}
            print(json.dumps({"add": add | {"modificationTime": 0, "dataChange": True}}), file=log)


def measure(name: str, command: list[str | Path]) -> float:
    """Runs a command, and returns its peak memory in MiB."""
    with tempfile.TemporaryFile() as messages:
        process = subprocess.Popen(command, stdout=messages, stderr=messages)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        messages.seek(0)
        assert process.returncode == 0, f"{name}: expected the exit code 0, got {process.returncode}: {messages.read()!r}"
    mib = usage.ru_maxrss / (2**20 if sys.platform == "darwin" else 2**10)
    print(f"{name}: {mib:.0f} MiB, {usage.ru_utime + usage.ru_stime:.1f} CPU seconds", flush=True)
    return mib


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sluice")
    parser.add_argument("--files", type=int, default=100_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        table, row, out = (Path(directory, name) for name in ("table", "row.parquet", "out"))
        subprocess.run([sys.executable, "-c", WRITE_ROW, row, *COLUMNS], check=True)
        make_table(table, row, options.files)
        where = f"id >= {options.files - 10} or day = 1"
        read = [options.sluice, "repartition", table, "--where", where, "-n", "1", "--out", out, "--mode", "overwrite"]
        peaks = [measure("read from a commit", read)]
        measure("append, with a checkpoint", [options.sluice, "repartition", row, "--out", table, "--mode", "append"])
        peaks.append(measure("read from Sluice's checkpoint", read))
        (table / f"_delta_log/{2:020}.json").write_text('{"commitInfo":{}}\n')
        subprocess.run([sys.executable, "-c", WRITE_CHECKPOINT, table], check=True)
        peaks.append(measure("read from deltalake's checkpoint", read))
        measure("compact a partition, with a checkpoint", [options.sluice, "compact", table, "--where", "day = 2"])
    assert max(peaks) <= LIMIT_MIB, f"expected at most {LIMIT_MIB} MiB, got {max(peaks):.0f}"


if __name__ == "__main__":
    main()
