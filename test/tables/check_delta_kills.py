"""Kills jobs of Sluice at each change of a Delta table, on a disk and on MinIO, while deltalake appends and deletes rows.

After each kill and `sluice gc`, the table has all rows that a writer has committed and none that it has deleted, the
rows of the job once or not at all, and no file of Sluice that the log does not name.
"""

import argparse
import collections
import contextlib
import http.client
import itertools
import json
import os
import random
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Protocol

import boto3
import killing_relay
import pyarrow as pa
import pyarrow.parquet as pq
from delta_common import COMMAND_SECONDS, query, sluice
from deltalake import DeltaTable, write_deltalake
from deltalake.exceptions import CommitFailedError

MODES = ["compact", "append", "overwrite_partitions", "create"]
BUCKET = "lake"
# deltalake has the partitions 0 and 1. The rows of the jobs have this one, and negative ids.
OWN_PARTITION = 2
# The pause after each commit of deltalake, in seconds. Without it Sluice seldom gets a version on a small machine.
PAUSE = 0.05


class Place(Protocol):
    """A disk or a bucket."""

    root: str

    def run_killed(self, arguments: list[str], table: str, at: int) -> tuple[int, str]:
        """Runs Sluice, kills it at a change of the table, and returns its exit code and its messages."""

    def files(self, table: str) -> dict[str, Callable[[], bytes]]:
        """Returns the paths in the directory of a table, each with a function that reads the file."""


class Disk:
    def __init__(self, killable: str, work: Path) -> None:
        self.killable, self.root = killable, str(work / "disk")

    def run_killed(self, arguments: list[str], table: str, at: int) -> tuple[int, str]:
        env = os.environ | {"SLUICE_CRASH_AT": str(at), "SLUICE_CRASH_UNDER": table}
        done = subprocess.run([self.killable, *arguments], env=env, capture_output=True, text=True, timeout=COMMAND_SECONDS)
        return done.returncode, done.stderr

    def files(self, table: str) -> dict[str, Callable[[], bytes]]:
        return {str(p.relative_to(table)): p.read_bytes for p in Path(table).rglob("*") if p.is_file()}


class Bucket:
    def __init__(self, binary: str, port: int) -> None:
        self.binary, self.port, self.root = binary, port, f"s3://{BUCKET}"
        self.s3 = boto3.client("s3")
        self.s3.create_bucket(Bucket=BUCKET)

    def run_killed(self, arguments: list[str], table: str, at: int) -> tuple[int, str]:
        return killing_relay.run([self.binary, *arguments], self.port, at)

    def files(self, table: str) -> dict[str, Callable[[], bytes]]:
        def reader(key: str) -> Callable[[], bytes]:
            return lambda: self.s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()

        uploads = self.s3.list_multipart_uploads(Bucket=BUCKET).get("Uploads", [])
        assert not uploads, f"expected no open upload, got {uploads}"
        prefix = table.removeprefix(self.root + "/") + "/"
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
        return {o["Key"].removeprefix(prefix): reader(o["Key"]) for page in pages for o in page.get("Contents", [])}


@contextlib.contextmanager
def minio(program: str, work: Path) -> Iterator[int]:
    """Runs MinIO, and makes it the only S3 endpoint of this process and its children. Yields its port."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}", AWS_EC2_METADATA_DISABLED="true", AWS_ALLOW_HTTP="true")
    os.environ.update(AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test-secret", AWS_REGION="us-east-1")
    os.environ.update(AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
    env = {"MINIO_ROOT_USER": "test", "MINIO_ROOT_PASSWORD": "test-secret", "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}
    command = [program, "server", "--quiet", "--address", f"127.0.0.1:{port}", str(work / "minio")]
    with subprocess.Popen(command, env=env | {"HOME": str(work), "PATH": os.defpath}, stdout=subprocess.DEVNULL) as server:
        try:
            while not is_ready(port):
                assert server.poll() is None, f"expected that MinIO runs, got the exit code {server.returncode}"
                time.sleep(0.1)
            yield port
        finally:
            server.kill()


def is_ready(port: int) -> bool:
    with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", "/minio/health/cluster")
        return connection.getresponse().status == http.HTTPStatus.OK
    return False


def rows_of(ids: list[int]) -> pa.Table:
    return pa.table({"id": ids, "part": [OWN_PARTITION if i < 0 else i % 2 for i in ids]})


class Writers:
    """Appends and deletes by deltalake. live has the ids that the commits have left."""

    def __init__(self, table: str, counts: collections.Counter[str]) -> None:
        self.table, self.counts = table, counts
        self.live: list[int] = []
        self.ids = itertools.count(1)
        self.contested = 2  # the deletes that are left for partition 0

    def append(self) -> None:
        ids = list(itertools.islice(self.ids, 4))
        write_deltalake(self.table, rows_of(ids), mode="append", partition_by="part")
        self.live += ids

    def delete(self) -> None:
        """Deletes a row. Only a few are in the partition that is compacted, or every compaction would end in a conflict."""
        part = 0 if self.contested and random.random() < 0.3 else 1
        if ids := [i for i in self.live if i % 2 == part]:
            row_id = random.choice(ids)
            self.contested -= part == 0
            DeltaTable(self.table).delete(f"id = {row_id} and part = {part}")
            self.live.remove(row_id)

    def loop(self, action: Callable[[], None], stop: threading.Event) -> None:
        while not stop.wait(PAUSE):
            try:
                action()
                self.counts[f"{action.__name__}s by deltalake"] += 1
            except CommitFailedError:
                self.counts["conflicts of deltalake"] += 1

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        stop = threading.Event()
        with ThreadPoolExecutor() as pool:
            loops = [pool.submit(self.loop, action, stop) for action in (self.append, self.delete)]
            try:
                yield
            finally:
                stop.set()
        for loop in loops:
            loop.result()


class Sweep:
    """The kills of one mode in one place. Each has a table of its own, so that the logs stay short."""

    def __init__(self, binary: str, place: Place, mode: str, work: Path) -> None:
        self.binary, self.place, self.mode = binary, place, mode
        self.counts: collections.Counter[str] = collections.Counter()
        self.input = work / "rows.parquet"
        self.old, self.new = [-1, -2], [-3, -4, -5]
        pq.write_table(rows_of(self.new), self.input)

    def job(self, table: str) -> tuple[list[str], list[int], list[int]]:
        """Returns the arguments of the job, and the ids in its partition before and after it."""
        write = ["repartition", str(self.input), "--out", table, "--assume-safe-writers"]
        return {
            "compact": (["compact", table, "--where", "part <> 1", "--assume-safe-writers"], self.old, self.old),
            "append": ([*write, "--mode", "append", "--key", "once"], self.old, self.old + self.new),
            "overwrite_partitions": ([*write, "--mode", "overwrite_partitions"], self.old, self.new),
            "create": ([*write, "--format", "delta", "--partition-by", "part", "--mode", "ignore"], [], self.new),
        }[self.mode]

    def kill(self, table: str, at: int) -> int:
        """Kills a job at one point, checks the table, and returns the exit code."""
        arguments, before, after = self.job(table)
        writers = Writers(table, self.counts)
        for row_id in before:
            write_deltalake(table, rows_of([row_id]), mode="append", partition_by="part")
        if before:
            writers.append()
            DeltaTable(table).alter.set_table_properties({"delta.checkpointInterval": "1"})  # more changes to be killed at
        with writers.running() if before else contextlib.nullcontext():
            code, messages = self.place.run_killed(arguments, table, at)
            sluice(self.binary, "gc", table, "--older-than", "0", codes=(0,) if before else (0, 2))
        assert code in (0, -signal.SIGKILL), f"{table}: expected success or a kill, got the exit code {code}: {messages}"
        self.check(table, writers.live, [after] if code == 0 else [before, after])
        sluice(self.binary, *arguments)
        self.check(table, writers.live, [after])
        return code

    def check(self, table: str, others: list[int], outcomes: list[list[int]]) -> None:
        files, named = self.place.files(table), set()
        commits = [name for name in files if name.startswith("_delta_log/0") and name.endswith(".json")]
        for line in b"\n".join(files[name]() for name in commits).splitlines():
            if b'"add"' in line:
                named.add(urllib.parse.unquote(json.loads(line)["add"]["path"]))
        ids = sorted(row["id"] for row in query(DeltaTable(table), "SELECT id FROM t")) if commits else []
        expected = [sorted(own + others) for own in outcomes]
        assert ids in expected, f"{table}: expected one of {expected}, got {ids}"
        assert named <= files.keys(), f"{table}: expected the files {named - files.keys()}"
        for name in files.keys() - named:
            in_log = name.startswith(("_delta_log/0", "_delta_log/_last_checkpoint"))
            assert in_log or is_of_deltalake(name, files[name]()), f"{table}: expected no file {name}"

    def run(self, stride: int) -> None:
        """The number of changes varies with the other writers. The sweep ends when two jobs in a row have fewer."""
        completed = 0
        for at in itertools.count(step=stride):
            code = self.kill(f"{self.place.root}/{self.mode}-{at}", at)
            self.counts["kills" if code else "completed jobs"] += 1
            completed = 0 if code else completed + 1
            if completed == 2:
                break
        assert self.counts["kills"], "expected a kill: the program needs the build tag crashpoints"
        print(f"{type(self.place).__name__}, {self.mode}:", ", ".join(f"{n} {what}" for what, n in self.counts.items()))


def is_of_deltalake(name: str, content: bytes) -> bool:
    """deltalake leaves the data files of a commit that has failed."""
    return name.endswith(".parquet") and pq.read_metadata(pa.BufferReader(content)).created_by.startswith("delta-rs")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sluice")
    parser.add_argument("killable", help="the program with the build tag crashpoints")
    parser.add_argument("minio")
    parser.add_argument("--stride", type=int, default=1, help="the distance between the points that are tested")
    parser.add_argument("--places", nargs="+", default=["disk", "minio"], choices=["disk", "minio"])
    parser.add_argument("--modes", nargs="+", default=MODES, choices=MODES)
    options = parser.parse_args()
    binary, killable, server = options.sluice, options.killable, options.minio
    for name in options.places:
        with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as servers:
            work = Path(directory)
            os.environ["SLUICE_TEMP_DIR"] = directory
            place = Disk(killable, work) if name == "disk" else Bucket(binary, servers.enter_context(minio(server, work)))
            for mode in options.modes:
                Sweep(binary, place, mode, work).run(options.stride)


if __name__ == "__main__":
    main()
