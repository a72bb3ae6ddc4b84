"""Runs the 99 queries of TPC-DS with `sluice query`, whole and divided, and checks the answers against DuckDB alone.

usage: python bench/tpcds.py SLUICE DUCKDB DIR [SCALE [QUERY...]]

DUCKDB is a checkout of duckdb/duckdb, which contains the queries. The data is made in DIR, at scale factor 0.01 by
default, by the generator io.trino.tpcds, for which Maven and Java are needed.
"""

import re
import subprocess
import sys
from pathlib import Path

import duckdb

from queries import Refused, run_duckdb, run_sluice, same

POM = """<project><modelVersion>4.0.0</modelVersion>
<groupId>none</groupId><artifactId>none</artifactId><version>1</version><dependencies>
<dependency><groupId>io.trino.tpcds</groupId><artifactId>tpcds</artifactId><version>1.4</version></dependency>
<dependency><groupId>io.airlift</groupId><artifactId>airline</artifactId><version>0.9</version></dependency>
</dependencies></project>"""


def make(directory: Path, checkout: Path, scale: str) -> dict[str, Path]:
    """Generates the tables, unless they are there, and returns their directories by name."""
    if not directory.exists():
        fresh = directory.with_name(directory.name + ".tmp")
        texts = fresh / "texts"
        texts.mkdir(parents=True, exist_ok=True)
        (fresh / "pom.xml").write_text(POM)
        subprocess.run(
            ["mvn", "-q", "-f", fresh / "pom.xml", "dependency:build-classpath", "-Dmdep.outputFile=classpath"], check=True
        )
        subprocess.run(
            [
                "java",
                "-cp",
                (fresh / "classpath").read_text().strip(),
                "io.trino.tpcds.Driver",
                "--scale",
                scale,
                "--directory",
                texts,
                "--overwrite",
                "--do-not-terminate",
            ],
            check=True,
        )
        for schema in sorted((checkout / "extension/tpcds/dsdgen/schema").glob("*.sql")):
            connection = duckdb.connect()
            connection.execute(schema.read_text())
            name = schema.stem
            (fresh / name).mkdir()
            connection.execute(
                f"COPY {name} FROM '{texts / name}.dat' "
                "(DELIMITER '|', HEADER false, QUOTE '', ESCAPE '', NULL '', ENCODING 'latin-1')"
            )
            connection.execute(f"COPY {name} TO '{fresh / name}/0.parquet'")
            (texts / f"{name}.dat").unlink()
        fresh.rename(directory)
    return {path.parent.name: path.parent for path in sorted(directory.glob("*/0.parquet"))}


def table_names(sql: str) -> set[str]:
    """Asks the parser, since a query can have aliases with the names of other tables."""
    [(tree,)] = duckdb.execute("SELECT json_serialize_sql(?)", [sql]).fetchall()
    return {name.lower() for name in re.findall(r'"table_name":"(\w+)"', tree)}


def main() -> None:
    sluice, checkout, directory, *rest = sys.argv[1:]
    scale, only = (rest or ["0.01"])[0], rest[1:]
    root = Path(directory).resolve()
    tables = make(root / f"tpcds-{scale}", Path(checkout), scale)
    connection = duckdb.connect(config={"threads": 2})
    for name, path in tables.items():
        connection.execute(f"CREATE VIEW {name} AS FROM read_parquet('{path}/*.parquet')")
    equal, wrong = 0, []
    print(f"scale factor {scale}\n\n| query | tasks | rows | answer |\n|---:|---:|---:|---|")
    for file in sorted((Path(checkout) / "extension/tpcds/dsdgen/queries").glob("*.sql")):
        if only and file.stem not in only:
            continue
        sql = file.read_text().strip().rstrip(";")
        used = {name: tables[name] for name in sorted(table_names(sql)) if name in tables}
        want = run_duckdb(connection, sql, root / "want.parquet")
        try:
            for divide in (False, True):
                got = run_sluice(sluice, sql, used, root / "out", divide=divide)
                result = "equal" if same(got.rows, want) else f"other rows: {got.rows[:2]}, want {want[:2]}"
                tasks = got.tasks
                if result != "equal":
                    break
        except Refused as e:
            result, tasks = str(e).replace("\n", " "), 0
        print(f"| {file.stem} | {tasks} | {len(want)} | {result} |", flush=True)
        if result == "equal":
            equal += 1
        else:
            wrong.append(file.stem)
    print(f"\n{equal} of {equal + len(wrong)} answers are equal to DuckDB's")
    if wrong:
        sys.exit(f"others: {', '.join(wrong)}")


if __name__ == "__main__":
    main()
