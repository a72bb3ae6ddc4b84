# sluice:part gate
"""The verbs that work on files."""

from __future__ import annotations

import pickle
import re
import shlex
import subprocess
import sys
from pathlib import Path

import polars as pl
import pytest

import sluice
from sluice._keys import CompactOptions, JobOptions, TLSOptions
from sluice._options import QueryOptions, flags, names_of

DUCKDB = Path(__file__).parents[2] / "bin" / "duckdb"
"""`make tool-duckdb` installs it."""


def test_verbs(tmp_path: Path, out: Path) -> None:
    landing, job = tmp_path / "landing", tmp_path / "job.yaml"
    frame = pl.DataFrame({"id": range(1000), "a,b": [i % 3 for i in range(1000)]})
    for i, part in enumerate(frame.iter_slices(100)):
        sluice.write_dataset(part, landing, mode="append", name=f"part {i}")
    assert sluice.plan(landing, out, partition_by=["a,b"], exact=True)
    receipt = sluice.repartition(landing, out, partition_by=["a,b"])
    assert (receipt.rows, receipt.partitions) == (1000, 3)
    assert sluice.verify(landing, out)
    assert sluice.verify(landing, out, select=["id"])
    assert not sluice.verify(landing, out, where="id > 0")
    assert not sluice.verify(next(landing.glob("*.parquet")), out)
    assert sluice.compact(landing, target_file_size="1MiB").files == 1
    assert "nothing to do" in repr(sluice.compact(landing))
    job.write_text(f"input: [{landing}]\nout: {out}\npartition_by: ['a,b']\nmode: error\n")
    with pytest.raises(sluice.ConflictError, match="is not empty"):
        sluice.run(job)
    assert sluice.run(job, mode="overwrite", partition_by=["a,b"]).rows == 1000
    assert sluice.gc(tmp_path) == []


def test_compact_merges_the_files_of_all_schemas(out: Path) -> None:
    out.mkdir()
    for i in range(12):
        pl.DataFrame({"id": [i], f"c{i % 3}": [i]}).write_parquet(out / f"{i}.parquet")
    receipt = sluice.compact(out)
    assert (receipt.rows, receipt.files) == (12, 3)
    assert len(list(out.glob("*.parquet"))) == 3


def test_history(tmp_path: Path, out: Path) -> None:
    history = tmp_path / "history"
    receipt = sluice.write_dataset(pl.DataFrame({"id": range(10)}), out, history=history, history_keep="7d")
    sluice.compact(out, history=history)
    jobs = pl.read_ndjson(history / "*" / "index.ndjson")
    assert sorted(jobs["kind"]) == ["compact", "repartition"]
    assert jobs.filter(id=receipt["job"])["rows_out"].item() == 10


def test_every_key_of_a_job_file_is_an_argument(tmp_path: Path) -> None:
    job = tmp_path / "job.yaml"
    job.write_text("no_such_key: 1\n")
    with pytest.raises(sluice.InvalidJobError) as e:
        sluice.run(job)
    keys = str(e.value).partition("the keys are ")[2].split(", ")
    options = set(names_of(JobOptions)) - set(names_of(TLSOptions))  # those are about the connection
    # A call returns one receipt, so it has no schedule. Only `delete` has `matching`, and `compact` the last key.
    others = {"input", "out", "inputs", "new_input", "stages", "every", "matching", "remove_orphans"}
    assert set(keys) - others == options


def test_columns_from_paths(tmp_path: Path, out: Path) -> None:
    paths = [tmp_path / "landing" / str(year) / "a.csv" for year in (2023, 2024)]
    for i, path in enumerate(paths):
        path.parent.mkdir(parents=True)
        path.write_text(f"id,v\n{i},x\n")
    sluice.repartition(tmp_path / "landing/{year}/*.csv", out, partition_by="year", file_name_column="source")
    rows = pl.read_parquet(out / "**/*.parquet", hive_partitioning=True).sort("id").select("year", "source").rows()
    assert rows == [(2023, str(paths[0])), (2024, str(paths[1]))]


@pytest.mark.parametrize(
    ("verb", "options"), [("repartition", JobOptions), ("compact", CompactOptions), ("query", QueryOptions)]
)
def test_every_argument_is_a_flag(verb: str, options: type) -> None:
    text = subprocess.run([sluice.binary(), verb, "--help"], capture_output=True, text=True, check=True).stdout
    flags = {f.replace("-", "_") for f in re.findall(r"--?([a-z][a-z-]*)\b", text)}
    assert [name for name in names_of(options) if name not in flags] == ["storage_options"]


def test_a_pattern_with_a_comma_is_one_pattern() -> None:
    assert flags({"exclude": ["a,b*", "c"], "select": ["a,b"]}) == ["--exclude=a,b*", "--exclude=c", '--select="a,b"']


def test_queries(tmp_path: Path, out: Path) -> None:
    orders, cities = tmp_path / "orders", tmp_path / "cities"
    sluice.write_dataset(pl.DataFrame({"id": range(900), "city": [i % 3 for i in range(900)]}), orders)
    sluice.write_dataset(pl.DataFrame({"city": [0, 1, 2], "name": ["Oslo", "Bern", "Rome"]}), cities)
    sql = "select name, count(*) as n from orders join cities using (city) group by name order by name"
    receipt = sluice.query(sql, {"orders": orders, "cities": [cities]}, out, duckdb=DUCKDB, n=2)
    assert receipt.rows == 3
    assert "files of the target size, mode error" in repr(receipt)
    assert pl.read_parquet(out).rows() == [("Bern", 300), ("Oslo", 300), ("Rome", 300)]
    names = pl.DataFrame({"city": [1, 2], "name": ["Bern", "Rome"]})
    sluice.query(sql, {"orders": [orders], "cities": names}, out, duckdb=DUCKDB, mode="overwrite", temp_dir=tmp_path)
    assert pl.read_parquet(out).rows() == [("Bern", 300), ("Rome", 300)]
    assert list(tmp_path.glob("sluice-*")) == []  # the rows of the DataFrame
    with pytest.raises(sluice.InvalidJobError, match="'cities' is a DataFrame, which a cluster cannot read"):
        sluice.query(sql, {"orders": orders, "cities": names}, out, coordinator="127.0.0.1:1")
    with pytest.raises(TypeError, match="'orders' is a int: want a path, a list of paths or a DataFrame"):
        sluice.query(sql, {"orders": 1}, out)
    with pytest.raises(sluice.InvalidJobError, match="nme"):
        sluice.query("select nme from cities", {"cities": cities}, tmp_path / "other", duckdb=DUCKDB)
    with pytest.raises(TypeError, match="the inputs are a str: want the path of each table"):
        sluice.query(sql, str(orders), out)  # type: ignore[arg-type]
    with pytest.raises(TypeError, match=r"query\(\) has no argument 'partition': did you mean 'partition_by'"):
        sluice.query(sql, {}, out, partition="name")  # type: ignore[call-arg]


def test_the_command_line() -> None:
    done = subprocess.run([sys.executable, "-m", "sluice", "version"], capture_output=True, text=True, check=True)
    assert done.stdout.startswith("sluice ")


def test_only_new_files_are_read(tmp_path: Path, out: Path) -> None:
    landing = tmp_path / "landing"
    landing.mkdir()

    def collect(**options) -> sluice.Receipt:
        return sluice.repartition(landing, out, partition_by="kind", new=True, settle="0", **options)

    (landing / "a.csv").write_text("id,kind\n1,x\n2,y\n")
    assert collect().rows == 2
    assert "no new files" in collect()["nothing_to_do"]
    (landing / "b.csv").write_text("id,kind\n3,x\n")
    (landing / "c.csv").write_text("id,kind\nfour,x\n")
    with pytest.raises(sluice.FilesWaitError, match=r"(?s)c\.csv is set aside.*on_bad_file") as waiting:
        collect()
    receipt = pickle.loads(pickle.dumps(waiting.value)).receipt  # as from the worker of a scheduler
    assert (receipt.rows, list(receipt.set_aside)) == (1, [str(landing / "c.csv")])
    assert sorted(pl.read_parquet(out)["id"]) == [1, 2, 3]
    status = sluice.status(out)
    assert (status["rows"], status["totals"]["files_read"], status["files_set_aside"]) == (3, 2, 1)
    (landing / "a.csv").rename(landing / "moved.csv")
    assert list(collect(on_bad_file="skip").duplicates) == [str(landing / "moved.csv")]
    assert [sluice.status(out, file=landing / name)["state"] for name in ("a.csv", "moved.csv")] == ["read", "duplicate"]
    assert collect(duplicates="read", on_bad_file="skip").rows == 2
    with pytest.raises(TypeError, match="no argument 'new'"):
        sluice.write_dataset(pl.DataFrame({"id": [1]}), out, new=True)  # type: ignore[call-arg]


def test_a_command_in_a_message_keeps_its_flags(tmp_path: Path, out: Path) -> None:
    landing = tmp_path / "landing"
    landing.mkdir()
    for name, row, where in [("a.csv", "1,a", None), ("b.csv", "6,a", "id > 5")]:
        (landing / name).write_text(f"id,shop\n{row}\n")
        sluice.repartition(landing, out, partition_by="shop", new=True, settle="0s", where=where)
    with pytest.raises(sluice.InvalidJobError, match=r"add allow_loss; .*: sluice .* --again --keep-options") as refusal:
        sluice.repartition(landing, out, partition_by="shop", again=True, where="shop = 'a'")
    command = shlex.split(str(refusal.value).rpartition(": sluice ")[2])
    subprocess.run([sys.executable, "-m", "sluice", *command], check=True)
    assert sorted(pl.read_parquet(out / "*" / "*.parquet")["id"]) == [1, 6]


def test_a_query_loads_the_new_files_of_its_first_input(tmp_path: Path) -> None:
    landing, out = tmp_path / "landing", tmp_path / "out"
    landing.mkdir()
    shops = pl.DataFrame({"shop": ["north"], "city": ["Oslo"]})
    sql = "select id, city from t join shops using (shop)"
    for day in (1, 2):
        (landing / f"{day}.csv").write_text(f"id,shop\n{day},north\n")
        assert sluice.query(sql, {"t": landing, "shops": shops}, out, new=True, settle="0s", duckdb=DUCKDB).rows == 1
    assert sorted(pl.read_parquet(out)["id"]) == [1, 2]
    with pytest.raises(sluice.InvalidJobError, match="put a path first"):
        sluice.query(sql, {"shops": shops, "t": landing}, out, new=True)
