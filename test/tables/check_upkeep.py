"""Spark and Sluice take turns on tables with VARIANT columns, and on one with CLUSTER BY."""

import sys

import kit
from delta_common import sluice

BINARY = sys.argv[1]
VARIANTS = """SELECT id, v, array(v, NULL) AS list FROM (SELECT id, parse_json(CASE id % 4
  WHEN 0 THEN concat('{"n":', id, ',"s":"x"}') WHEN 1 THEN '{"n":"text","l":[1,null]}' WHEN 2 THEN '{"n":1}' END) AS v
  FROM range(200))"""


def values(source):
    kit.forget_delta_logs()
    return kit.sql(f"SELECT id, to_json(v) AS v, to_json(list) AS list FROM {source} ORDER BY id")


def check_variants():
    want = values(f"({VARIANTS})")
    catalog = ["--catalog", kit.CATALOG]
    delta, copy = kit.LAKE / "variants", kit.LAKE / "copy"
    kit.run(
        f"CREATE TABLE delta.`{delta}` USING delta TBLPROPERTIES ('delta.enableVariantShredding' = 'true') "
        f"AS {VARIANTS} WHERE id < 100"
    )
    kit.run(
        "CREATE TABLE ice.kit.variants USING iceberg TBLPROPERTIES ('format-version' = '3', "
        f"'write.parquet.shred-variants' = 'true') AS {VARIANTS} WHERE id < 100"
    )
    kit.run("SET spark.sql.iceberg.vectorization.enabled = false")  # that reader also fails on Spark's own files here
    kit.run("SET spark.sql.parquet.variant.annotateLogicalType.enabled = false")  # as Spark 4.0 writes them
    for name, ours, other, out in [
        (f"delta.`{delta}`", [delta], "ice.kit.copied", ["--out-table", "kit.copied", *catalog]),
        ("ice.kit.variants", ["table:kit.variants", *catalog], f"delta.`{copy}`", ["--out", copy, "--format", "delta"]),
    ]:
        kit.run(f"INSERT INTO {name} {VARIANTS} WHERE id >= 100")
        sluice(BINARY, "repartition", *ours, *out)
        assert values(other) == want, other
        assert '{"n":0,"s":"x"}' in sluice(BINARY, "convert", *ours, "-", "--format", "ndjson")
        sluice(BINARY, "delete", *ours, "--where", "id = 0")
        assert "2 in, 1 out" in sluice(BINARY, "compact", *ours, "--verify", "content")
        kit.forget_delta_logs()
        kit.run(f"DELETE FROM {name} WHERE id = 1")
        assert values(name) == want[2:], name
        print(f"{name} and {other} have the right variants")


def check_clustering():
    path = kit.LAKE / "liquid"
    name = f"delta.`{path}`"
    rows = "SELECT id, hash(id) AS a, hash(-id, 1) AS b FROM range(0, 60000, 1, 6)"
    compact = [BINARY, "compact", path, "--target-file-size", "64KiB"]
    kit.run(f"CREATE TABLE {name} USING delta CLUSTER BY (a, b) AS {rows}")
    assert "clustered by a, b" in sluice(*compact)
    kit.forget_delta_logs()
    assert kit.sql(f"OPTIMIZE {name}")[0]["metrics"]["numFilesRemoved"] > 6
    kit.run(f"INSERT INTO {name} {rows}")
    assert "60,000 in, 60,000 out" in sluice(*compact)
    kit.forget_delta_logs()
    total = "SELECT count(*) AS n, sum(hash(id, a, b)) AS h FROM "
    assert kit.sql(total + name) == kit.sql(f"{total} ({rows} UNION ALL {rows})")
    print("OPTIMIZE continues after Sluice")


check_clustering()
check_variants()
