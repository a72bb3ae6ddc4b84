"""For each call of the page: its input, the script and the command around it, and what must be the same."""

import json
import shlex
import sys
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

import pyarrow.parquet as pq
from manual import CODE

from . import session


@dataclass(frozen=True)
class Case:
    # In script and command, CALL and OPTIONS stand for the code of the page.
    script: str
    command: str
    # files and the PySpark in before make the inputs, and any old output. Without both, "in" has the events.
    files: dict[str, str] = field(default_factory=dict)
    before: str = ""
    # output reads what either program has written.
    output: str = 'spark.read.parquet("out")'
    # read_sluice takes its place for the output of Sluice, if that needs other options.
    read_sluice: str = ""
    # same is what must be equal, besides the columns and their types: a key of Output.seen_as.
    same: str = "rows"
    # between runs after Spark's output was read, and before the command.
    between: str = ""
    # check gets the directories of Spark and of Sluice.
    check: Callable[[Path, Path], None] | None = None

    # says has the words in which the page states a difference. Sluice then writes other types, or the rows of Spark's
    # output with the calls in changed, or it fails with the text in refusal.
    says: str = ""
    types: dict[str, str] = field(default_factory=dict)
    changed: str = ""
    refusal: str = ""


def write_events(directory: Path) -> None:
    """Writes 24 events in two files. Their times have no order, and cross midnight both in UTC and in Tokyo.

    The last ones have awkward values: NaN, infinity, -0.0, white space that is no blank, quotes and backslashes.
    """
    session.spark().range(0, 24, 1, 2).selectExpr(
        "id",
        "concat('d', id % 7) AS device_id",
        r"""CASE id WHEN 22 THEN ' \u00a0Köln\t ' WHEN 18 THEN 'say "a\\b", twice'
            ELSE array('view', 'buy', ' Open ', null)[id % 4] END AS type""",
        "timestamp_seconds(1714435200 + id * 7 % 24 * 9000) AS ts",
        "CASE WHEN id % 5 = 0 THEN null WHEN id = 21 THEN double('NaN') WHEN id = 22 THEN double('-0.0') "
        "WHEN id = 23 THEN double('Infinity') ELSE id * 0.75D - 3 END AS amount",
        "if(id = 3, null, concat('5/', 1 + id, '/2024')) AS sold",
        "1714435200123 + id * 1000 AS sent",
        "named_struct('city', concat('c', id % 3), 'age', id) AS user",
        "slice(array('a', 'b', null), 1, id % 4) AS tags",
    ).write.parquet(str(directory))


def codecs(directory: Path) -> set[str]:
    return {pq.read_metadata(file).row_group(0).column(0).compression for file in directory.glob("out/*.parquet")}


def have_codecs(of_spark: str, of_sluice: str) -> Callable[[Path, Path], None]:
    def check(spark: Path, sluice: Path) -> None:
        assert (codecs(spark), codecs(sluice)) == ({of_spark}, {of_sluice})

    return check


def only_sluice_writes_nulls(spark: Path, sluice: Path) -> None:
    def values(directory: Path) -> list[object]:
        lines = [line for file in directory.glob("out/part-*json") for line in file.read_text().splitlines()]
        return [value for line in lines for value in json.loads(line).values()]

    assert None not in values(spark)
    assert None in values(sluice)


def spark_needs_escape(_: Path, sluice: Path) -> None:
    def types(**options: str) -> set[str]:
        return {row.type for row in session.spark().read.csv(str(sluice / "out"), header=True, **options).collect()}

    assert 'say "a\\b", twice' in types(escape='"') - types()


def have_four_ranges(*directories: Path) -> None:
    for directory in directories:
        ids = [pq.read_table(file)["id"].to_pylist() for file in sorted(directory.glob("out/*.parquet"))]
        assert len(ids) == 4, ids
        assert [i for of_file in ids for i in sorted(of_file)] == list(range(24)), ids


def register_buckets(_: Path, sluice: Path) -> None:
    printed = (sluice / "printed").read_text()
    for statement in printed[printed.index("CREATE TABLE") :].split(";")[:-1]:
        session.spark().sql(statement)
    plan = session.spark().sql("EXPLAIN SELECT id, count(*) FROM t GROUP BY id").first()[0]
    assert "Exchange" not in plan, plan


def program_for_orc() -> str:
    page = Path(__file__).parents[3] / "docs" / "guides" / "convert.md"
    (program,) = (code for _, code in CODE.findall(page.read_text()) if 'format="orc"' in code)
    return program


SCRIPT = Case("CALL", "OPTIONS", output="")
READ = Case('spark.readCALL.write.parquet("out")', "sluice repartition OPTIONS --out out")
IN = 'df = spark.read.parquet("in")\n'
CHANGE = Case(IN + 'dfCALL.write.parquet("out")', "sluice repartition in OPTIONS --out out")
LAY_OUT = replace(CHANGE, script=IN + 'dfCALL.parquet("out")')
WRITE = replace(CHANGE, script=IN + 'df.coalesce(1).writeCALL.save("out")')
QUERY = replace(CHANGE, command='sluice query "OPTIONS" --input t=in --out out')
EXPRESSION = Case(
    IN + 'df.select("id", (CALL).alias("x")).write.parquet("out")',
    'sluice query "select id, OPTIONS as x from t" --input t=in --out out',
)

SCHEMA = {"s.sql": "id int, shop string"}
DELTA = 'spark.read.load("out", "delta")'
FLAT = 'events.drop("user", "tags").replace({" Open ": "a,b", " \\u00a0Köln\\t ": "Köln"}).write.parquet("in")'
ESCAPED = """escape='"'"""
QUOTES = "Spark reads them with `escape='\"'`"
TWICE = 'events = events.withColumn("amount", col("amount") + 0); events.union(events.limit(5)).write.parquet("in")'
BY_DAY = 'df.withColumn("dt", to_date("ts")).write.partitionBy("dt").parquet("out")'
MONTHS = 'for m in "2023-12", "2024-04", "2024-05": events.withColumn("m", lit(m)).write.parquet(f"in/{m}")'
NEW_COLUMN = 'events.drop("amount").write.parquet("in/k=1"); events.write.parquet("in/k=2")'


def csv(text: str, **more: object) -> Case:
    """Returns the case of an option for reading CSV."""
    script = 'spark.read.csv("in", "id int, shop string", header=True, CALL).write.parquet("out")'
    command = "sluice repartition in --csv-header --schema s.sql OPTIONS --out out"
    return replace(Case(script, command, {"in/a.csv": text, **SCHEMA}), **more)


def over_old(kind: str = "parquet", old: str = "events", new: str = "events", **more: object) -> Case:
    """Returns the case of a write to partitions that Spark has written. The new rows are only for one of them."""
    case = Case(
        IN + f'df.write.format("{kind}").partitionBy("type")CALL.save("out")',
        "sluice repartition in --partition-by type OPTIONS --out out",
        before=f'{old}.where("id < 12 and type in (\'buy\', \'view\')").write.save("out", "{kind}", partitionBy="type")\n'
        f'{new}.where("id >= 8 and type = \'buy\'").write.parquet("in")',
        output=f'spark.read.load("out", "{kind}")',
    )
    return replace(case, **more)


def rerun(kind: str) -> Case:
    """Returns over_old for an input with duplicates. One of its ids is also in a partition that stays."""
    case = over_old(kind, new='events.union(events).withColumn("id", when(col("id") == 9, 8).otherwise(col("id")))')
    script = case.script.replace("df.write", 'df.dropDuplicates(["id"]).write')
    return replace(case, script=script, command=case.command + " --unique-by id")


def stream(second: str, **more: object) -> Case:
    """Returns the case of three runs, the last of which finds nothing new. A second file arrives after the first run."""
    start = 'CALL.option("checkpointLocation", f"{here}/state").start(f"{here}/out").awaitTermination()\n'
    script = 'df = spark.readStream.schema("id int, shop string").csv(f"{here}/in", header=True)\n' + start
    load = "sluice repartition in --schema s.sql OPTIONS --settle 0s --out out\n"
    case = Case(
        script + '(here / "b.csv").rename(here / "in/b.csv")\n' + 2 * start,
        load + "mv b.csv in\n" + 2 * load,
        {"in/a.csv": "id,shop\n1,north\n", "b.csv": second, **SCHEMA},
        output='spark.read.parquet(f"{here}/out")',  # Spark finds no files in the log of a stream under a relative path
    )
    return replace(case, **more)


def stream_with_lookup() -> Case:
    case = stream("id,shop\n2,south\n3,north\n")
    steps = '.join(spark.read.csv(f"{here}/shops.csv", header=True), "shop", "left").withColumn("source", lit("web"))'
    query = "query \"select shop, id::int as id, city, 'web' as source from t left join shops using (shop)\""
    return replace(
        case,
        script=case.script.replace("header=True)\n", f"header=True){steps}\n"),
        command=case.command.replace("repartition in --schema s.sql", query + " --input t=in --input shops=shops.csv"),
        files=case.files | {"shops.csv": "shop,city\nnorth,Oslo\n"},
    )


def without_options(case: Case, **more: object) -> Case:
    return replace(case, command=case.command.replace("OPTIONS", ""), **more)


BAD = "id,shop\n1,north\nmany,south\n3,east,surplus\n4\n"
MERGE = Case('spark.read.parquet("in", CALL).write.parquet("out")', CHANGE.command, before=NEW_COLUMN)
ORC = Case(
    'spark.readCALL.write.partitionBy("month").parquet("out")',
    f"mv in hive\n{shlex.join([sys.executable, '-c', program_for_orc()])}\nmv from-orc out",
    before='events.withColumn("month", date_format("ts", "MMM")).write.partitionBy("month").orc("in")',
)
BUCKETS = Case(
    IN + 'spark.sql("DROP TABLE IF EXISTS t")\ndf.coalesce(1)CALL',
    CHANGE.command,
    output='spark.table("t")',
    same="sorted files",
    between='spark.sql("DROP TABLE t")',
    check=register_buckets,
    says="You run the `CREATE TABLE` that Sluice prints.",
)
SOME_FIELDS = Case(
    'spark.read.schema("id int, shop string")CALL.write.parquet("out")',
    READ.command + " --schema s.sql",
    {"in/a.json": '{"id": 1, "shop": "north", "note": "gift"}\n', **SCHEMA},
)
APPEND_UNIQUE = replace(
    CHANGE,
    script=IN + 'dfCALL.write.mode("append").parquet("out")',
    command="sluice repartition in OPTIONS --mode append --out out",
    before=TWICE + '; events.limit(3).write.parquet("out")',
)

CASES: dict[str, list[Case]] = {
    "Replace a Spark job": [
        replace(SCRIPT, output='spark.read.parquet("mart")'),
        replace(SCRIPT, output='spark.read.parquet("mart")', command="OPTIONS -n 16", same="files"),
    ],
    "Translate a script": [
        replace(SCRIPT, output='spark.read.parquet("orders")', says="Integers become `bigint`", types={"id": "bigint"})
    ],
    "Compute columns with a query": [replace(SCRIPT, output='spark.read.parquet("sales")')],
    # Read
    '.parquet("in")': [READ, replace(READ, before='events.write.partitionBy("type").parquet("in")')],
    '.json("in")': [
        replace(
            READ,
            files={
                "in/a.json": '{"n": 1, "day": "2024-05-01", "at": "2024-05-01T10:00:00Z", "l": [{"a": 1.5}]}\n{"n": 2}\n'
            },
            says="Columns keep their order, and dates and times in strings get their type.",
            changed='.select("n", to_date("day").alias("day"), to_timestamp("at").alias("at"), "l")',
        ),
        replace(SOME_FIELDS, command=SOME_FIELDS.command + " --on-bad-record null"),
        replace(SOME_FIELDS, says="Sluice won't drop them unasked", refusal="the schema does not have"),
    ],
    '.csv("in", header=True, inferSchema=True)': [
        replace(
            READ,
            files={"in/a.csv": "id,ts,day,x,ok,code\n1,2024-05-01 10:00:00,2024-05-01,2.5,true,007\n2,,,,,010\n"},
            says="Integers become `bigint`, and times without a zone `timestamp_ntz`. Codes such as `007` stay text.",
            types={"id": "bigint", "ts": "timestamp_ntz"},
            changed='.withColumn("code", lpad("code", 3, "0"))',
        ),
        replace(
            READ,
            files={"in/a.csv": 'shop,note\nnorth,""\nsouth,\neast,gift\n'},
            says='`""` is an empty text, not null.',
            changed='.withColumn("note", when(col("shop") == "north", "").otherwise(col("note")))',
        ),
        replace(
            READ,
            files={"in/a.csv": "shop,long,exact\nnorth,12345678901234567890123,0.12345678901234567890123\n"},
            says="So do numbers with more digits than `bigint` or `double` hold.",
            changed='.withColumns({"long": col("long").cast("string"), "exact": lit("0.12345678901234567890123")})',
        ),
    ],
    '.csv("in", header=True)': [
        replace(READ, files={"in/a.csv": "id,shop\n1,a\n"}, says="Sluice still infers types.", types={"id": "bigint"}),
        replace(READ, files={"in/a.csv": "id,shop\n1.50,a\n"}, command=READ.command + " --type id=string"),
    ],
    '.csv("in", schema="id int, shop string")': [
        replace(READ, files={"in/a.csv": "1,north\n2,\n", **SCHEMA}),
        replace(
            READ,
            script=READ.script.replace("CALL", '.option("header", True)CALL'),
            command=READ.command + " --csv-skip-lines 1",
            files={"in/a.csv": "No,Store\n1,north\n", **SCHEMA},
        ),
    ],
    '.csv("in", schema="id int, shop string", header=True)': [
        replace(READ, files={"in/a.csv": "id,shop\n1,north\n", **SCHEMA}),
        replace(
            READ,
            files={"in/a.csv": "No,Store\n1,north\n", **SCHEMA},
            says="The header must have these names.",
            refusal="its header lacks",
        ),
    ],
    'sep=";"': [csv("id;shop\n1;a,b\n")],
    'nullValue="NA"': [
        csv("id,shop\nNA,NA\n2,\n3,a\n"),
        csv('id,shop\n1,"NA"\n', says='A quoted `"NA"` stays text.', changed='.fillna({"shop": "NA"})'),
    ],
    'encoding="ISO-8859-1"': [csv("id,shop\n1,Köln\n")],
    "multiLine=True": [
        csv('id,shop\n1,"two\nlines"\n'),
        Case('spark.read.json("in", CALL).write.parquet("out")', CHANGE.command, {"in/a.json": '[{\n"a": 1},\n{"a": 2}]'}),
    ],
    "recursiveFileLookup=True": [replace(MERGE, before=MONTHS)],
    'mode="PERMISSIVE"': [
        csv(BAD),
        without_options(csv(BAD), says="By default, Sluice stops at a bad record.", refusal='"many" is not a number'),
    ],
    'mode="DROPMALFORMED"': [csv(BAD)],
    "mergeSchema=True": [
        MERGE,
        without_options(MERGE, says="Without it, Sluice refuses files whose columns differ", refusal="--merge-schema"),
    ],
    '.parquet("in/2024-*/*.parquet")': [
        replace(READ, before=MONTHS),
        Case(
            'spark.read.parquet("in/2024-{04,05}").write.parquet("out")',
            "sluice repartition 'in/2024-{04,05}' --out out",
            before=MONTHS,
            says="For `{04,05}`, name each path.",
            refusal="{04,05}",
        ),
    ],
    '.option("basePath", "in").parquet("in/type=buy")': [
        replace(READ, before='events.write.partitionBy("type").parquet("in")')
    ],
    '.parquet("a").unionByName(spark.read.parquet("b"))': [
        replace(READ, before='events.write.parquet("a"); events.select(events.columns[::-1]).write.parquet("b")')
    ],
    '.orc("in")': [
        replace(ORC, command="sluice repartition in --out out", says="Sluice itself can't read ORC.", refusal="ORC"),
        replace(ORC, says="The program writes `timestamp_ntz`.", types={"ts": "timestamp_ntz"}),
    ],
    '.load("in", "delta", versionAsOf=0)': [
        replace(READ, before='for n in 5, 9: events.limit(n).write.save("in", "delta", "overwrite")')
    ],
    # Change rows and columns
    '.select("id", "user.city")': [CHANGE],
    '.drop("user", "tags")': [CHANGE],
    '.withColumnRenamed("ts", "time")': [CHANGE],
    '.withColumn("id", col("id").cast("int"))': [
        CHANGE,
        replace(CHANGE, script='spark.read.json("in")CALL.write.parquet("out")', files={"in/a.json": '{"id": "12"}'}),
        replace(CHANGE, before='events.withColumn("id", col("id").cast("string")).write.parquet("in")'),
        replace(
            CHANGE,
            before='events.withColumn("id", lit(2.5)).write.parquet("in")',
            says="You need a query to cut 2.5 to 2",
            refusal="2.5",
        ),
    ],
    '.withColumn("sold", to_date("sold", "M/d/yyyy"))': [CHANGE],
    '.withColumn("sent", timestamp_millis("sent"))': [CHANGE],
    '.withColumn("file", input_file_name())': [
        replace(
            CHANGE,
            says="A local path has no `file://`.",
            changed='.withColumn("file", regexp_replace("file", "^file://(.*)/spark/in/", "$1/sluice/in/"))',
        )
    ],
    '.filter(col("type").isin("view", "buy"))': [CHANGE],
    '.dropna(subset=["amount"])': [
        replace(CHANGE, says="Spark also drops NaN."),
        replace(
            CHANGE,
            before='events.withColumn("amount", nullif("id", lit(3))).write.parquet("in")',
            command="sluice repartition in --where 'amount is not null' --out out",
        ),
    ],
    ".dropDuplicates()": [
        replace(CHANGE, before=TWICE),
        replace(CHANGE, says="-0.0 keeps its sign.", changed='.withColumn("amount", expr("if(id = 22, -amount, amount)"))'),
        replace(APPEND_UNIQUE, says="To append, use a query with `select distinct`.", refusal="--unique-by"),
        replace(APPEND_UNIQUE, command="sluice query 'select distinct * from t' --input t=in --mode append --out out"),
    ],
    '.dropDuplicates(["id"])': [
        replace(CHANGE, before=TWICE),
        replace(
            CHANGE,
            before='spark.range(0, 4, 1, 1).selectExpr("id % 2 AS id", "id AS n").write.parquet("in")',
            says="Sluice keeps the last row",
            changed='.withColumn("n", col("n") + 2)',
        ),
        replace(
            CHANGE,
            before='events.withColumn("id", nullif("id", lit(3))).write.parquet("in")',
            says="stops at a null id",
            refusal="null",
        ),
        replace(APPEND_UNIQUE, says="An append also skips the ids that the output has.", changed=".dropDuplicates()"),
        Case(
            IN + 'df.withColumn("n", row_number().over(Window.partitionBy("id").orderBy(desc("ts"))))'
            '.where("n = 1").drop("n").write.parquet("out")',
            CHANGE.command + " --newest-by ts",
            before='events.withColumn("id", col("id") % 5).write.parquet("in")',
        ),
    ],
    # Partition and sort
    '.repartition("type").write.partitionBy("type")': [replace(LAY_OUT, same="files")],
    '.withColumn("dt", to_date("ts")).write.partitionBy("dt")': [
        LAY_OUT,
        Case(
            IN + 'df.withColumns({"y": year("ts"), "m": month("ts"), "d": dayofmonth("ts"), "h": hour("ts")})'
            '.write.partitionBy(*"ymdh").parquet("out")',
            "sluice repartition in --partition-by 'year(ts) as y, month(ts) as m, dayofmonth(ts) as d, hour(ts) as h' "
            "--out out",
        ),
    ],
    'spark.conf.set("spark.sql.session.timeZone", "Asia/Tokyo")': [
        replace(CHANGE, script="CALL\n" + IN + BY_DAY),
        Case(
            'CALL\nspark.read.csv("in", "ts timestamp", header=True).write.parquet("out")',
            "sluice repartition in --type ts=timestamp --out out",
            {"in/a.csv": "ts\n2024-05-01 10:00:00\n"},
            says="Everything else stays in UTC, also text without a zone.",
            changed='.selectExpr("ts + interval 9 hours AS ts")',
        ),
    ],
    ".repartition(4)": [replace(CHANGE, same="number of files", says="Rows can land in other files.")],
    ".coalesce(1)": [replace(CHANGE, same="files")],
    '.repartition(4, "device_id")': [replace(CHANGE, same="files")],
    '.repartitionByRange(4, "id")': [replace(CHANGE, check=have_four_ranges, says="The ranges can end at other values.")],
    '.sortWithinPartitions(desc("ts"), "id")': [
        Case(
            IN + 'df.repartition(4, "device_id")CALL.write.parquet("out")',
            CHANGE.command + " --by device_id -n 4",
            before='events.withColumn("ts", when(col("id") > 3, date_trunc("day", "ts"))).write.parquet("in")',
            same="sorted files",
        )
    ],
    '.orderBy("ts")': [replace(CHANGE, same="order")],
    '.write.bucketBy(4, "id").sortBy("ts").saveAsTable("t")': [
        BUCKETS,
        replace(
            BUCKETS,
            # The call begins with .write, and partitionBy has to follow that.
            script=BUCKETS.script.replace(
                "df.coalesce(1)",
                'class by_day: write = df.withColumn("dt", to_date("ts")).coalesce(1).write.partitionBy("dt")\nby_day',
            ),
            command=CHANGE.command + " --partition-by 'date(ts) as dt'",
        ),
    ],
    # Write
    '.csv("out", header=True)': [
        replace(
            CHANGE,
            script=IN + "df.writeCALL",
            before=FLAT,
            output='spark.read.csv("out", header=True, inferSchema=True)',
            read_sluice=f'spark.read.csv("out", header=True, inferSchema=True, {ESCAPED})',
            says=QUOTES,
            check=spark_needs_escape,
        )
    ],
    '.csv("out")': [
        replace(
            CHANGE,
            script=IN + "df.writeCALL",
            before=FLAT,
            output='spark.read.csv("out", inferSchema=True)',
            read_sluice=f'spark.read.csv("out", inferSchema=True, {ESCAPED})',
        ),
        Case(
            'spark.read.csv("in", header=True).writeCALL',
            CHANGE.command,
            {"in/a.csv": "shop\nnorth\n"},
            output='spark.read.csv("out").groupBy().count()',
            says="`--csv-no-header` also applies to CSV input.",
            changed='.selectExpr("count + 1 AS count")',
        ),
    ],
    '.json("out")': [
        replace(
            CHANGE,
            script=IN + "df.writeCALL",
            before='events.where("id not in (21, 23)").write.parquet("in")',
            output='spark.read.option("inferTimestamp", True).json("out")',
            says="Null fields are written, too.",
            check=only_sluice_writes_nulls,
        ),
        replace(
            CHANGE,
            script=IN + "df.writeCALL",
            output='spark.read.json("out").select("id", "amount")',
            says="NaN and infinity have no quotes",
            changed='.withColumn("amount", col("amount").cast("double"))',
        ),
    ],
    '.option("compression", "gzip")': [
        replace(WRITE, check=have_codecs("GZIP", "GZIP")),
        Case(
            IN + 'df.write.parquet("out")',
            "sluice repartition in --out out",
            before='events.write.parquet("in", compression="zstd")',
            says="By default, Parquet keeps the codec of the input.",
            check=have_codecs("SNAPPY", "ZSTD"),
        ),
    ],
    '.option("maxRecordsPerFile", 10)': [replace(WRITE, same="sizes of files")],
    '.mode("append")': [over_old()],
    '.mode("overwrite")': [over_old()],
    '.mode("ignore")': [over_old()],
    '.mode("overwrite").option("partitionOverwriteMode", "dynamic")': [over_old(), over_old("delta"), rerun("parquet")],
    '.format("delta")': [replace(WRITE, output=DELTA)],
    """.mode("overwrite").option("replaceWhere", "type = 'buy'")""": [
        over_old("delta"),
        rerun("delta"),
        Case(
            IN + 'df.write.format("delta")CALL.save("out")',
            CHANGE.command,
            before='events.write.save("out", "delta"); events.where("type = \'buy\'").write.parquet("in")',
            output=DELTA,
            says="You can name only partition columns.",
            refusal="partition",
        ),
    ],
    '.mode("append").option("mergeSchema", True)': [over_old("delta", old='events.drop("tags")')],
    'df.writeTo("prod.db.t").partitionedBy(days("ts")).create()': [
        Case(
            IN + "CALL",
            "sluice repartition in OPTIONS",
            output='spark.table("prod.db.t")',
            between='spark.sql("DROP TABLE prod.db.t")',
        )
    ],
    "df.writeStream.trigger(availableNow=True)": [
        stream("id,shop\n2,south\n"),
        stream_with_lookup(),
        stream("id,shop\n1,north\n", says="Sluice skips a file whose content it has loaded before.", changed=".distinct()"),
    ],
    # Compute columns with a query
    '.withColumn("type", upper(trim("type")))': [
        QUERY,
        replace(
            QUERY,
            before='events.withColumn("type", lit("Straße \\ufb01x")).write.parquet("in")',
            says="`upper` never makes several letters of one, so `ß` becomes `ẞ` instead of `SS`",
            changed='.withColumn("type", lit("STRA\\u1e9eE \\ufb01X"))',
        ),
    ],
    '.fillna({"amount": 0})': [
        QUERY,
        replace(QUERY, before='events.withColumn("amount", nullif("id", lit(3))).write.parquet("in")'),
    ],
    '.groupBy("type").agg(sum("id").alias("n"))': [
        QUERY,
        replace(
            QUERY,
            command="sluice query 'select type, sum(id) as n from t group by type' --input t=in --out out",
            says="A sum of integers becomes `decimal(38,0)`",
            types={"n": "decimal(38,0)"},
        ),
    ],
    '.select("id", explode("tags").alias("tag"))': [QUERY],
    '.select("id", "user.*")': [QUERY],
    '.dropDuplicates(["type"])': [
        replace(QUERY, before='events.select("type", length("type").alias("n")).write.parquet("in")')
    ],
    "current_timestamp()": [replace(EXPRESSION, output='spark.read.parquet("out").select(typeof("x"), year("x") > 2025)')],
    'when(col("id") > 9, "a").otherwise("b")': [EXPRESSION],
    'to_timestamp("sold", "M/d/yyyy")': [EXPRESSION],
    'timestamp_seconds(col("sent") / 1000)': [EXPRESSION],
    'to_date("ts")': [EXPRESSION],
    'year("ts")': [EXPRESSION],
    'dayofweek("ts")': [EXPRESSION],
    # Both refuse NaN and infinity.
    'col("amount").cast("int")': [replace(EXPRESSION, before='events.where("id not in (21, 23)").write.parquet("in")')],
    'concat("type", "sold")': [EXPRESSION],
    'split("sold", "/")[0]': [EXPRESSION],
    'regexp_replace("sold", "/", "-")': [EXPRESSION],
}
