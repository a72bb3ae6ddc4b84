"""Real clusters with ten terabytes or a million files. Prints each figure next to its bar, and exits with 1 after a miss.

These scenarios plan a job, run some of its map tasks, kill the coordinator, start it again, and cancel the job:
  hash, values, sort, random, json   0.1, 1 and 10 TB
  files-hash, files-values, ...      the same jobs on a million tiny files
These run to their end on three executors of 1 GiB, and DuckDB checks their rows:
  partitions   12 GB into 200 and into 10,000 partitions, and again while an executor is killed
  reduce       one reduce task of 10 GB
  delete       every tenth of a billion narrow rows
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from measure import BenchError, cpu_seconds, machine
from scalecluster import COORDINATOR_MIB, ScaleCluster, Status, done
from scaledata import DIFFERENT_FILES, ROW_BYTES, Links, make_events, run
from size import disk_bytes

GB = 1e9
TB = 1e12
KEY = "event_id"
JOBS: dict[str, dict[str, object]] = {
    "hash": {"by": [KEY]},
    "values": {"partition_by": ["type"]},
    "sort": {"range_by": ["ts"], "sort_within": ["ts"]},
    "random": {"shuffle_rows": 1},
    "json": {"by": [KEY]},
}
TINY_ROWS = 10
PARTITIONS = 10_000
# Of 64 row groups or more, the plan looks at no more rows of each than these.
SAMPLED_ROWS = 65_536
# One executor runs the map tasks one after another, so that its CPU time and its scratch belong to whole tasks.
MAP_MIB = 1536
MAP_SCRATCH = 20 * GB
WHOLE_MIB = 1024

# The bars.
SCENARIO_SECONDS = 1800
RESTART_SECONDS = 30
READ_PERCENT = 0.1
MAP_GROWTH = 1.3
PARTITIONS_GROWTH = 1.6


@dataclass
class Scenario:
    name: str
    options: argparse.Namespace
    directory: Path
    missed: list[str] = field(default_factory=list)

    def show(self, figure: str, value: float, bar: float | None = None) -> None:
        """Prints a figure, which must not exceed its bar."""
        verdict = ""
        if bar is not None:
            verdict = f"{bar:,g}: {'held' if value <= bar else 'MISSED'}"
            if value > bar:
                self.missed.append(figure)
        print(f"| {self.name} | {figure} | {value:{',.0f' if value >= 100 else '.3g'}} | {verdict} |", flush=True)

    def show_memory(self, title: str, cluster: ScaleCluster, executor_mib: int) -> None:
        self.show(f"{title}: coordinator, peak MiB", cluster.peak_mib[0], COORDINATOR_MIB)
        self.show(f"{title}: executor, peak MiB", max(cluster.peak_mib[1:]), executor_mib)

    def events(self, job: str = "", rows: int = 0) -> Links:
        form = "ndjson" if job == "json" else "parquet"
        rows = rows or int(self.options.file_megabytes * 1e6 / ROW_BYTES[form])
        return Links(self.directory / "input", make_events(self.options.sluice, self.directory / "events", form, rows))

    def sql(self, query: str) -> str:
        settings = f"set temp_directory = '{self.directory}/duckdb'; set memory_limit = '4GB';"
        return run(self.options.duckdb, "-csv", "-noheader", "-c", settings + query).strip()

    @property
    def out(self) -> Path:
        return self.directory / "out"


@dataclass
class MapCost:
    """What map tasks take for each GB of their input."""

    cpu: float
    scratch: float


def begin_job(s: Scenario, title: str, job: str, links: Links, tasks: int, read_bar: float | None = None) -> MapCost:
    """Plans a job, measures some map tasks after the first one, restarts the coordinator, and cancels."""
    with ScaleCluster(s.options.sluice, s.directory / "cluster", executors=1, threads=2, mib=MAP_MIB,
                      scratch=MAP_SCRATCH) as cluster:
        began = time.monotonic()
        cluster.submit({"input": [links.directory], "out": s.out, **JOBS[job], **s.options.keys})
        status = cluster.until(lambda j: j["stages"])
        s.show(f"{title}: plan of {links.files:,} files and {status['stages'][0]['tasks']:,} map tasks, s",
               time.monotonic() - began)
        s.show(f"{title}: plan, CPU s of the coordinator", cpu_seconds(cluster.pids[:1]))
        s.show(f"{title}: coordinator reads, % of the input", 100 * cluster.coordinator_reads() / links.size, read_bar)

        first = cluster.until(lambda j: done(j, 0) > done(status, 0), pause=0.2)
        cpu, scratch = cluster.executor_cpu(), disk_bytes(cluster.scratch(0))
        last = cluster.until(lambda j: done(j, 0) >= done(first, 0) + tasks, pause=0.2)
        size = links.size * (last["stages"][0]["rows"] - first["stages"][0]["rows"]) / last["rows_total"]
        cost = MapCost((cluster.executor_cpu() - cpu) / size * GB, (disk_bytes(cluster.scratch(0)) - scratch) / size)
        s.show(f"{title}: map tasks, CPU s for each GB", cost.cpu)
        s.show(f"{title}: map tasks, GB of scratch for each GB", cost.scratch)

        cluster.restart_coordinator()
        began = time.monotonic()
        again = cluster.until(lambda j: done(j, 0) >= done(last, 0) and j["stages"][0]["running"], pause=0.2)
        s.show(f"{title}: restart until tasks run, s", time.monotonic() - began, RESTART_SECONDS)
        cluster.until(lambda j: done(j, 0) > done(again, 0))
        cluster.cancel()
    s.show_memory(title, cluster, MAP_MIB)
    return cost


def terabytes(job: str, s: Scenario) -> None:
    links, costs = s.events(job), []
    for size in sorted(t * s.options.size for t in s.options.terabytes):
        links.grow(size=size * TB)
        costs.append(begin_job(s, f"{size:g} TB", job, links, s.options.tasks, READ_PERCENT if size >= 10 else None))
    if len(costs) > 1:
        s.show("CPU time of map tasks, largest to smallest size", costs[-1].cpu / costs[0].cpu, MAP_GROWTH)
        s.show("scratch of map tasks, largest to smallest size", costs[-1].scratch / costs[0].scratch, MAP_GROWTH)


def million_files(job: str, s: Scenario) -> None:
    links = s.events(job, TINY_ROWS)
    links.grow(files=1e6 * s.options.size)
    begin_job(s, "tiny files", job, links, tasks=1)


def whole_job(s: Scenario, title: str, keys: dict[str, object], size: int, kill: bool = False) -> tuple[Status, float]:
    """Returns the last status of a job on `size` bytes, and its CPU time. The kill follows the first reduce task."""
    with ScaleCluster(s.options.sluice, s.directory / "cluster", executors=3, threads=1, mib=WHOLE_MIB,
                      scratch=1.5 * size + GB) as cluster:
        began = time.monotonic()
        cluster.submit({"out": s.out, **keys, **s.options.keys})
        if kill:
            cluster.until(lambda j: done(j, 1), pause=0.2)
            cluster.kill_an_executor()
        job = cluster.until(lambda j: j["state"] == "succeeded")
        cpu = cpu_seconds(cluster.pids)
        s.show(f"{title}: {size / GB:.1f} GB, s", time.monotonic() - began)
    if not kill:
        s.show(f"{title}: CPU s", cpu)
    elif not job["receipt"]["retries"]:
        raise BenchError("the kill came too late to repeat a task: use a larger --size")
    s.show(f"{title}: GB of map outputs", job["receipt"]["shuffle_bytes"] / GB)
    s.show_memory(title, cluster, WHOLE_MIB)
    return job, cpu


def rows_of(directory: Path) -> str:
    return f"read_parquet('{directory}/**/*.parquet', hive_partitioning = false)"


def digest(s: Scenario, directory: Path, where: str = "true") -> str:
    return s.sql(f"select count(*), sum(hash(*columns(*))) from {rows_of(directory)} where {where}")


def check_rows(s: Scenario, expected: str) -> None:
    if (found := digest(s, s.out)) != expected:
        raise BenchError(f"the number and the hash of the rows are {found} instead of {expected}")


def check_partitions(s: Scenario, key: str, expected: str) -> None:
    check_rows(s, expected)
    partition = "regexp_extract(parse_filename(filename), '^part-([0-9]+)', 1)::int"
    divided = f"select 1 from {rows_of(s.out)} group by {key} having min({partition}) < max({partition})"
    s.show("keys in several partitions", int(s.sql(f"select count(*) from ({divided})")), 0)


def partitions(s: Scenario) -> None:
    links, cpu = s.events(), []
    links.grow(size=12 * GB * s.options.size)
    expected = digest(s, links.directory)
    for n, kill in (200, False), (PARTITIONS, False), (PARTITIONS, True):
        title = f"{n:,} partitions{', one executor killed' if kill else ''}"
        cpu.append(whole_job(s, title, {"input": [links.directory], "by": [KEY], "n": n}, links.size, kill)[1])
        check_partitions(s, KEY, expected)
        shutil.rmtree(s.out)
    s.show("CPU time, 10,000 to 200 partitions", cpu[1] / cpu[0], PARTITIONS_GROWTH)


def keys_of_one_band(s: Scenario) -> str:
    """Returns numbers that the hash assigns to the first ten partitions, as a list in SQL."""
    numbers, hashed = s.directory / "numbers.parquet", s.directory / "hashed"
    s.sql(f"copy (select range as k from range({10 * PARTITIONS})) to '{numbers}'")
    run(s.options.sluice, "repartition", numbers, "--by", "k", "-n", PARTITIONS, "--out", hashed)
    return s.sql(f"select list(k order by k) from '{hashed}/part-0000*.parquet'").strip('"')


def reduce(s: Scenario) -> None:
    """At 10 TB, a reduce task separates ten partitions of 1 GB. The plan never makes such a band of a small input, unless
    its sample misses the skew. So the rows that it reads have even keys, and all others belong to one band."""
    links, keys = s.events(), keys_of_one_band(s)
    k = f"if(file_row_number < {SAMPLED_ROWS}, file_row_number, {keys}[1 + file_row_number % len({keys})])"
    for file in links.originals:
        s.sql(f"copy (select *, {k} as k from '{file}') to '{file}.new' (format parquet, row_group_size 10_000_000)")
        os.replace(f"{file}.new", file)
    links.grow(size=11.3 * GB * s.options.size)
    job, _ = whole_job(s, "one large band", {"input": [links.directory], "by": ["k"], "n": PARTITIONS}, links.size)
    largest = links.size * job["slowest_tasks"][0]["rows"] / job["rows_total"]
    s.show("the slowest task, GB of input", largest / GB)
    s.show("GB that reduce tasks have spilled", job["stages"][1].get("spilled_bytes", 0) / GB)
    check_partitions(s, "k", digest(s, links.directory))
    if largest < 10 * GB * s.options.size:
        raise BenchError("no reduce task has got the large band")


def delete(s: Scenario) -> None:
    rows = int(1e9 * s.options.size / DIFFERENT_FILES)
    s.out.mkdir()
    for file in range(DIFFERENT_FILES):
        values = f"select range as id, (range % 10)::int as tenth from range({file * rows}, {(file + 1) * rows})"
        s.sql(f"copy ({values}) to '{s.out}/part-{file:02}.parquet'")
    expected = digest(s, s.out, "tenth <> 3")
    keys: dict[str, object] = {"input": [s.out], "mode": "delete", "where": "tenth = 3"}
    whole_job(s, f"{rows * DIFFERENT_FILES:,} rows", keys, disk_bytes(s.out))
    check_rows(s, expected)


SCENARIOS: dict[str, Callable[[Scenario], None]] = {
    **{job: partial(terabytes, job) for job in JOBS},
    **{f"files-{job}": partial(million_files, job) for job in JOBS},
    "partitions": partitions, "reduce": reduce, "delete": delete,
}


def give_up(*_: object) -> None:
    raise BenchError(f"it has not ended after {SCENARIO_SECONDS} s")


def measure(name: str, options: argparse.Namespace) -> list[str]:
    """Runs a scenario, removes its data, and returns what it has missed."""
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="scale-", dir=options.work) as directory:
        s = Scenario(name, options, Path(directory))
        signal.alarm(SCENARIO_SECONDS)
        try:
            SCENARIOS[name](s)
        except BenchError as error:
            s.missed.append(str(error))
            print(f"| {name} | FAILED: {error} | | |", flush=True)
        finally:
            signal.alarm(0)
    s.show("the whole scenario, s", time.monotonic() - began, SCENARIO_SECONDS)
    return [f"missed: {name}: {miss}" for miss in s.missed]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sluice", help="the program")
    parser.add_argument("work", type=os.path.abspath, help="a directory with room for 50 GB")
    parser.add_argument("scenarios", nargs="*", help="default all")
    parser.add_argument("--size", type=float, default=1, help="a factor for the bytes, files and rows of all scenarios")
    parser.add_argument("--terabytes", type=lambda text: [float(t) for t in text.split(",")], default="0.1,1,10",
                        help="the sizes of the linked inputs (default 0.1,1,10)")
    parser.add_argument("--file-megabytes", type=float, default=125, help="the size of each linked file (default 125)")
    parser.add_argument("--tasks", type=int, default=6, help="the map tasks that are measured (default 6)")
    parser.add_argument("--keys", type=json.loads, default={}, help='more keys for each job file, such as {"n": 2000}')
    parser.add_argument("--duckdb", default=Path(__file__).resolve().parent.parent / "bin" / "duckdb", help="the program")
    options = parser.parse_intermixed_args()
    if unknown := [name for name in options.scenarios if name not in SCENARIOS]:
        parser.error(f"there is no scenario {unknown[0]}: choose among {', '.join(SCENARIOS)}")
    os.makedirs(options.work, exist_ok=True)
    # The processes of a cluster have sessions of their own, so only an exception stops them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGALRM, give_up)
    print(f"{machine()}\n\n| scenario | figure | value | at most |\n|---|---|---:|---|", flush=True)
    missed = [miss for name in options.scenarios or SCENARIOS for miss in measure(name, options)]
    if missed:
        sys.exit("\n".join(missed))


if __name__ == "__main__":
    main()
