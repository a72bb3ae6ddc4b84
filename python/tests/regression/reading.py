"""What DuckDB reads from the files that a step has changed."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import duckdb

READERS = {"parquet": "parquet", "csv": "csv", "tsv": "csv", "json": "json", "jsonl": "json", "ndjson": "json"}
ENDING = re.compile(rf"\.({'|'.join(READERS)})(\.gz|\.zst)?$")
DUCKDB = duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})

# The files with their times of change, by the name at the top of a directory and by the reader.
Listing = dict[tuple[str, str], dict[str, int]]


def list_data(*directories: Path) -> Listing:
    """Lists the data files. For a table these are the files of all its snapshots."""
    found: Listing = {}
    for directory in directories:
        for path in directory.rglob("*"):
            parts, ending = path.relative_to(directory).parts, ENDING.search(path.name)
            if ending and path.is_file() and not any(p[0] in "._" or p == "metadata" for p in parts):
                key = f"{directory.name}/{parts[0]}", READERS[ending[1]]
                found.setdefault(key, {})[str(path)] = path.stat().st_mtime_ns
    return found


def read_changed(before: Listing, after: Listing, ordered: bool) -> dict[str, Any]:
    changed = [key for key in sorted(before | after) if before.get(key) != after.get(key)]
    return {f"{kind} {name}": read(kind, after.get((name, kind), {}), ordered) for name, kind in changed}


def read(kind: str, files: dict[str, int], ordered: bool) -> Any:
    """Returns the columns with their types, bounds and hashes, and a hash of the rows."""
    if not files:
        return "removed"
    try:
        oldest_first = sorted(files, key=files.__getitem__)  # names have random parts
        DUCKDB.execute(f"CREATE OR REPLACE TABLE t AS FROM read_{kind}(?, union_by_name = true)", [oldest_first])
    except duckdb.Error as error:
        return type(error).__name__
    table = DUCKDB.table("t")
    texts = ['"' + name.replace('"', '""') + '"::VARCHAR' for name in table.columns]
    row = ", ".join([*texts, "rowid"] if ordered and len(files) == 1 else texts)
    values = ", ".join(f"format('{{:.40}} to {{:.40}}, hash {{}}', min({t}), max({t}), sum(hash({t})))" for t in texts)
    [(rows, digest, *summaries)] = DUCKDB.sql(f"SELECT count(*), sum(hash({row})), {values} FROM t").fetchall()
    columns = zip(table.columns, table.types, summaries, strict=True)
    return {
        "names": ", ".join(table.columns),
        "columns": {name: {"type": str(kind), "values": summary} for name, kind, summary in columns},
        "rows": rows,
        "hash": digest,
    }
