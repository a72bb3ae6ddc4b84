"""Writes an Arrow file with a column of every type, lays it out with Sluice in several ways, and compares schema and rows.

usage: arrow_types.py SLUICE DIRECTORY
"""

import datetime
import decimal
import glob
import subprocess
import sys

import pyarrow as pa
import pyarrow.parquet as pq

sluice, top = sys.argv[1:]
I32, TEXTS, BYTES, NUMBERS = pa.int32(), ["a", "b" * 30, None, ""], [b"a", b"b" * 30, None, b""], [1, 2, None, 3]
PRICES = [decimal.Decimal("1.50"), None, decimal.Decimal("-99.99"), decimal.Decimal(0)]
LISTS, PAIRS = [[1, None], [], None, [3]], [[1, None], None, [3, 4], [5, 6]]


def extension(dt, values):
    return pa.ExtensionArray.from_storage(dt, pa.array(values, dt.storage_type))


COLUMNS = {
    "float16": pa.array(NUMBERS, pa.float16()),
    "date64": pa.array([datetime.date(2024, 1, 1), datetime.date(1960, 1, 1), None, datetime.date(2000, 1, 1)], pa.date64()),
    "list": pa.array(LISTS, pa.list_(pa.field("elem", I32, metadata={"k": "v"}))),
    "large_list": pa.array(LISTS, pa.large_list(I32)),
    "list_view": pa.array(LISTS, pa.list_view(I32)),
    "large_list_view": pa.array(LISTS, pa.large_list_view(I32)),
    "fixed_size_list": pa.array(PAIRS, pa.list_(I32, 2)),
    "fixed_size_lists": pa.array([[[1, 2], None], None, [[3, 4], [5, 6]], [None, None]], pa.list_(pa.list_(I32, 2), 2)),
    "struct": pa.array(
        [{"a": 1, "b": "x"}, None, {"a": None, "b": "y"}, {"a": 1, "b": None}],
        pa.struct([pa.field("a", I32, metadata={"m": "1"}), ("b", pa.large_string())]),
    ),
    "map": pa.array([[("a", 1)], [], None, [("b", None)]], pa.map_(pa.string(), I32, keys_sorted=True)),
    "interval": pa.array([pa.MonthDayNano([1, -2, 3]), None, pa.MonthDayNano([0, 0, 0]), pa.MonthDayNano([1, 2, -3])]),
    "dictionary": pa.DictionaryArray.from_arrays(
        pa.array([1, 0, None, 1], pa.int8()), pa.array(["small", "medium", "large"]), ordered=True
    ),
    "run_end_encoded": pa.RunEndEncodedArray.from_arrays(pa.array([3, 4], I32), pa.array(["a", "b"])),
    "uuid": pa.array([bytes(16), None, bytes(range(16)), bytes(16)], pa.uuid()),
    "json": extension(pa.json_(), ['{"a":1}', None, "1", "2"]),
    "bool8": extension(pa.bool8(), [1, None, 0, 1]),
    "tensor": extension(pa.fixed_shape_tensor(I32, [2]), [[1, 2], [3, 4], [5, 6], [7, 8]]),
    "dense_union": pa.UnionArray.from_dense(
        pa.array([0, 1, 0, 1], pa.int8()),
        pa.array([0, 0, 1, 1], I32),
        [pa.array([1, None]), pa.array(["a", "b"])],
        ["i", "s"],
    ),
    "sparse_union": pa.UnionArray.from_sparse(
        pa.array([5, 7, 5, 7], pa.int8()), [pa.array([1, 2, None, 4]), pa.array(["a", "b", "c", None])], ["i", "s"], [5, 7]
    ),
}
COLUMNS |= {str(dt): pa.array(TEXTS, dt) for dt in (pa.string(), pa.large_string(), pa.string_view())}
COLUMNS |= {str(dt): pa.array(BYTES, dt) for dt in (pa.binary(), pa.large_binary(), pa.binary_view())}
COLUMNS |= {
    str(dt): pa.array(PRICES, dt)
    for dt in (pa.decimal32(9, 2), pa.decimal64(18, 2), pa.decimal128(38, 2), pa.decimal256(76, 2), pa.decimal256(5, 2))
}
COLUMNS |= {str(dt): pa.array(NUMBERS, dt) for dt in (pa.time32("s"), pa.time32("ms"), pa.time64("us"), pa.time64("ns"))}
for unit in ("s", "ms", "us", "ns"):
    COLUMNS[f"duration {unit}"] = pa.array(NUMBERS, pa.duration(unit))
    for zone in (None, "UTC", "Europe/Berlin", "+02:00"):
        COLUMNS[f"timestamp {unit} {zone}"] = pa.array(NUMBERS, pa.timestamp(unit, zone))


def table(names):
    fields = [pa.field(n, COLUMNS[n].type, metadata={"note": n}) for n in names] + [
        pa.field("id", pa.int64(), nullable=False)
    ]
    return pa.Table.from_arrays(
        [COLUMNS[n] for n in names] + [pa.array([0, 1, 2, 3])], schema=pa.schema(fields, metadata={"owner": "me"})
    )


def rows(t):
    t = t.combine_chunks()
    return [[str(c[i]) for c in t.columns] for i in sorted(range(t.num_rows), key=lambda i: t["id"][i].as_py())]


def lay_out(t, name, *flags):
    with pa.ipc.new_file(f"{top}/{name}.arrow", t.schema, options=pa.ipc.IpcWriteOptions(compression="zstd")) as w:
        w.write_table(t)
    subprocess.run(
        [sluice, "repartition", f"{top}/{name}.arrow", "--out", f"{top}/{name}", *flags],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    return glob.glob(f"{top}/{name}/**/part-*", recursive=True)


def compare(what, want, got):
    if not got.schema.equals(want.schema, check_metadata=True):
        sys.exit(f"{what}: the schema became\n{got.schema}\nfrom\n{want.schema}")
    if rows(got) != rows(want):
        sys.exit(f"{what}: {rows(want)} became {rows(got)}")


every = table(list(COLUMNS))
for i, way in enumerate(
    (
        ["--no-shuffle"],
        ["--by", "id", "-n", "3"],
        ["-n", "2", "--execution", "staged", "--compression", "lz4"],
        ["--no-shuffle", "--sort-within", "string"],
    )
):
    files = lay_out(every, f"way{i}", *way, "--format", "arrow")
    compare(" ".join(way), every, pa.concat_tables([pa.ipc.open_file(f).read_all() for f in files]))

# What pyarrow reads from Parquet files that it wrote itself.
names = [
    "duration us",
    "duration ns",
    "timestamp us Europe/Berlin",
    "large_string",
    "dictionary",
    "uuid",
    "bool8",
    "string_view",
]
files = lay_out(table(names), "parquet", "-n", "1")
compare("Parquet", table(names), pq.ParquetFile(files[0]).read())
