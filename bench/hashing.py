"""The job that distributed engines publish: lineitem of TPC-H, by a hash of l_orderkey into 200 files.

Sluice, Daft's Flight shuffle, Ray Data and Spark each get three executors on loopback, with one thread and 2 GiB each.
Ray limits only the object stores of its nodes. The start of a cluster is not measured. DuckDB checks that each result
has the rows of the input, and all rows of an order in one file.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import duckdb

import commits
import harness
from bars import FASTEST, Bar, judge
from cluster import EXECUTORS, Cluster
from measure import Span, Usage, inventory, read_once, run_prepared, run_process

HERE = Path(__file__).resolve().parent
KEY = "l_orderkey"
FILES = 200
BAR = Bar("wall", FASTEST, 2)
# The plans of peers.py, and their environments.
PEERS = {"daft-flight": ".venv-daft", "ray-data": ".venv-daft", "ray-data-disk": ".venv-daft", "spark-hash": ".venv"}


def make_lineitem(directory: Path, scale: str) -> Path:
    if not directory.exists():
        fresh = directory.with_name(directory.name + ".tmp")
        shutil.rmtree(fresh, ignore_errors=True)
        subprocess.run([Path(sys.executable).with_name("tpchgen-cli"), "parquet", "-s", scale, "--tables=lineitem",
                        "--parts=24", f"--output-dir={fresh}"], check=True, capture_output=True)
        # Ray Data cannot shuffle the string views that the generator's Arrow schema declares. DuckDB stores none.
        for path in list(fresh.rglob("*.parquet")):
            duckdb.read_parquet(str(path)).write_parquet(str(fresh / "plain"), compression="snappy")
            (fresh / "plain").replace(path)
        fresh.rename(directory)
    return directory / "lineitem"


def digest(directory: Path) -> object:
    """The rows, a hash of their values, and the orders of all files. The generator does not divide an order either."""
    files = f"read_parquet('{directory}/**/*.parquet', hive_partitioning = false)"
    figures = f"count(*), sum(hash(*columns(*))), count(distinct hash({KEY}, filename))"
    return duckdb.sql(f"select {figures} from {files}").fetchall()


def run_sluice(sluice: str, options: argparse.Namespace, source: Path, run: Path) -> Usage:
    with Cluster(sluice, run / "cluster", EXECUTORS, ["--remote-blocks"]) as cluster, Span(cluster.pids) as span:
        client = run_process([sluice, "repartition", str(source), "--by", KEY, "-n", str(FILES), "--compression",
                              "snappy", "--out", str(run / "out"), "--coordinator", cluster.address],
                             run / "log", options.timeout)
    # The client's peak is left out: it would be reported as at least that of this process.
    return Usage(client.wall, client.cpu + span.usage.cpu, span.usage.rss)


def run_peer(name: str, options: argparse.Namespace, source: Path, run: Path) -> Usage:
    job = {"source": str(source), "out": str(run / "out"), "scratch": str(run), "codec": "snappy", "key": KEY,
           "buckets": FILES}
    return run_prepared([str(HERE / PEERS[name] / "bin" / "python"), str(HERE / "peers.py"), name, json.dumps(job)],
                        run / "log", options.timeout)


def compare(builds: dict[str, str], peers: list[str], source: Path, options: argparse.Namespace) -> harness.Result:
    work = Path(options.work, f"hashing-{os.getpid()}")

    def prepare(_name: str) -> None:
        shutil.rmtree(work, ignore_errors=True)
        work.mkdir()
        read_once(source)

    def run(name: str) -> Usage:
        return run_sluice(builds[name], options, source, work) if name in builds else run_peer(name, options, source, work)

    def check(_name: str, _first: bool) -> harness.Output:
        return harness.Output({"digest": digest(work / "out")}, *inventory(work / "out"))

    try:
        return harness.compare([*builds, *peers], options.pairs, prepare=prepare, run=run, check=check,
                               expected={"digest": digest(source)}, peers=peers)
    finally:
        shutil.rmtree(work, ignore_errors=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--scale", default="10")
    parser.add_argument("--pairs", type=int, default=3, help="runs of each engine")
    parser.add_argument("--peers", default=list(PEERS), type=lambda text: list(filter(None, text.split(","))),
                        help=f"separated by commas; default {','.join(PEERS)}; {commits.HELP}")
    parser.add_argument("--timeout", type=float, default=900, help="seconds after which a run has failed")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), type=os.path.abspath)
    parser.add_argument("--work", default=str(HERE / "data"), type=os.path.abspath, help="directory for data and outputs")
    options = parser.parse_args()
    builds = {"sluice": options.sluice, **commits.builds(options.peers, PEERS)}
    peers = [peer for peer in options.peers if peer in PEERS]
    report = harness.Report("hashing", options.work, options.sluice)
    source = make_lineitem(Path(options.work, f"lineitem-scale-{options.scale}"), options.scale)
    result = compare(builds, peers, source, options)
    report.add(f"a cluster hashes `lineitem` of scale {options.scale} into {FILES} files", result)
    report.say(judge([BAR], result, [("sluice", peer) for peer in peers]))
    report.save()


if __name__ == "__main__":
    harness.start(main)
