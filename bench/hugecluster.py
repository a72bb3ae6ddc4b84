"""The job of huge.py that hashes rows on three executors, and loses an executor and its coordinator."""

from __future__ import annotations

import argparse
import collections
import http.client
import os
import time
from collections.abc import Sequence
from pathlib import Path

from cluster import free_port
from filestore import FileServer
from hugefigures import GB, Figure, Run, compared
from hugerows import FILE_ROWS, KEY, PAYLOAD_BYTES, CheckingBucket, write_originals
from largejobs import INPUT, OUTPUT
from measure import BenchError, cpu_seconds
from scalecluster import COORDINATOR_MIB, ScaleCluster, Status
from scaledata import DIFFERENT_FILES
from size import disk_bytes

EXECUTORS, LIMIT_MIB, PEAK_MIB = 3, 256, 300
SCRATCH_SHARE = 0.25
# The shares of the rows that are written before the executor is killed, and before the coordinator is.
EXECUTOR_KILL, COORDINATOR_KILL = 0.25, 0.6
# The disk holds the map outputs of one pass, and some bands.
DISK_FACTOR = 1.1


class WatchedCluster(ScaleCluster):
    """Also records the scratch and the traffic of its executors."""

    def __init__(self, sluice: str, directory: Path, limit: float) -> None:
        super().__init__(sluice, directory, executors=EXECUTORS, threads=1, mib=LIMIT_MIB, scratch=limit)
        self.ports = [free_port() for _ in range(1 + EXECUTORS)]
        self.counters: dict[int, collections.Counter[str]] = {}
        self.peak_scratch = [0] * EXECUTORS
        self.cpu_of_killed = 0.0
        self.restarts = 0
        self.lost_scratch = 0

    def _command(self, arguments: Sequence[str]) -> list[str]:
        metrics = ["--http", f"127.0.0.1:{self.ports[len(self.processes)]}"] if arguments[0] == "executor" else []
        return super()._command([*arguments, *metrics])

    def _kill(self, number: int) -> None:
        self.record_counters()
        self.cpu_of_killed += cpu_seconds([self.pids[number]])
        super()._kill(number)

    def look_at_scratch(self) -> None:
        self.peak_scratch = [max(peak, disk_bytes(self.scratch(n))) for n, peak in enumerate(self.peak_scratch)]

    def record_counters(self) -> None:
        """Those of the kernel and the metrics of each living executor."""
        for number, process in enumerate(self.processes):
            if number not in (0, self.killed):
                connection = http.client.HTTPConnection("127.0.0.1", self.ports[number], timeout=60)
                connection.request("GET", "/metrics")
                lines = (connection.getresponse().read().decode() + Path(f"/proc/{process.pid}/io").read_text()).splitlines()
                connection.close()
                pairs = (line.rsplit(" ", 1) for line in lines if "bytes" in line and not line.startswith("#"))
                self.counters[number] = collections.Counter({name.rstrip(":"): int(float(value)) for name, value in pairs})

    def total(self, prefix: str) -> int:
        return sum(value for each in self.counters.values() for name, value in each.items() if name.startswith(prefix))

    def cpu(self) -> float:
        return self.cpu_of_killed + cpu_seconds([pid for number, pid in enumerate(self.pids) if number != self.killed])

    def kill_when_due(self, job: Status, all_rows: int) -> None:
        """Kills a process while reduce tasks are still to come, which then need the map outputs of their pass."""
        reducing = [stage for stage in job["stages"] or [] if stage["kind"] == "reduce"]
        if not reducing or reducing[-1]["done"] + reducing[-1]["running"] >= reducing[-1]["tasks"]:
            return
        written = sum(stage["rows"] for stage in reducing) / all_rows
        if self.killed is None and written >= EXECUTOR_KILL:
            self.lost_scratch = disk_bytes(self.scratch(0))
            self.kill_an_executor()
            print(f"killed an executor after {written:.0%} of the rows", flush=True)
        elif not self.restarts and written >= COORDINATOR_KILL:
            self.restart_coordinator()
            self.restarts += 1
            print(f"killed the coordinator after {written:.0%} of the rows", flush=True)


def wait_for_job(cluster: WatchedCluster, bucket: CheckingBucket, timeout: float, *, kills: bool) -> Status:
    began = said = time.monotonic()

    def has_succeeded(job: Status) -> bool:
        nonlocal said
        cluster.look_at_scratch()
        stages = job["stages"] or []
        if kills:
            cluster.kill_when_due(job, bucket.expected[0])
        if checks.done():
            checks.result()
        if time.monotonic() > began + timeout:
            raise BenchError(f"the job has not ended after {timeout:g} s: {stages[-2:]}")
        if time.monotonic() > said + 30:
            said = time.monotonic()
            tasks = ", ".join(f"{s.get('name') or s['kind']} {s['done']}/{s['tasks']}" for s in stages[-2:])
            print(f"{said - began:4.0f} s: {job['state']}, {tasks}; {len(bucket.checked):,} files checked", flush=True)
        return job["state"] == "succeeded"

    with bucket.checking() as checks:
        return cluster.until(has_succeeded, pause=min(0.5, bucket.size / (20 * GB)))


def run_job(directory: Path, originals: list[Path], options: argparse.Namespace, limit: float, *, kills: bool) -> Run:
    """Runs the job on executors that have a limit of scratch space each."""
    bucket = CheckingBucket(directory / "bucket", originals, options.gigabytes * GB, options.partitions)
    keys = {"input": [f"s3://lake/{INPUT}"], "out": f"s3://lake/{OUTPUT}", "file_name_column": KEY[0], "by": KEY,
            "n": options.partitions}
    with FileServer(bucket, 0) as server:
        os.environ.clear()
        os.environ.update(server.environment)
        with WatchedCluster(options.sluice, directory / "cluster", limit) as cluster:
            began = time.monotonic()
            cluster.submit(keys)
            job = wait_for_job(cluster, bucket, options.timeout, kills=kills)
            seconds, cpu = time.monotonic() - began, cluster.cpu()
            cluster.record_counters()
    partitions = bucket.check_hashed()
    log = server.found.log
    spilled = sum(stage.get("spilled_bytes", 0) for stage in job["stages"] if stage["kind"] == "reduce")
    sizes = {
        "scratch written, by the kernel's count": cluster.total("write_bytes"),
        "of these, removed before they reached the disk": cluster.total("cancelled_write_bytes"),
        "spilled by reduce tasks": spilled,
        "map outputs and spills read": cluster.total("sluice_shuffle_read_bytes_total") + spilled,
        "read from the disk, not from the page cache": cluster.total("read_bytes"),
        "network: from the bucket": sum(each.size for each in log if each.kind == "get"),
        "network: to the bucket": sum(each.size for each in log if each.kind in ("part", "put")),
        "network: between executors": cluster.total('sluice_shuffle_read_bytes_total{from="network"}'),
    }
    return Run(job["receipt"], seconds, cpu, cluster.peak_scratch, [
        ("partitions", len(partitions), options.partitions, None),
        *((f"{name}, GB", value / GB, None, None) for name, value in sizes.items()),
        ("requests to the bucket", len(log), None, None),
        ("uploads that stay open", len(bucket.uploads), None, 0),
        ("scratch lost with the executor, MB", cluster.lost_scratch / 1e6, 1, None),
        ("kills of the coordinator", cluster.restarts, 1, None),
        ("peak RSS of the coordinator, MiB", cluster.peak_mib[0], None, COORDINATOR_MIB),
        *((f"peak RSS of executor {n}, MiB", cluster.peak_mib[n], None, PEAK_MIB) for n in range(1, 1 + EXECUTORS)),
    ])


def measure(directory: Path, options: argparse.Namespace) -> list[Figure]:
    size = options.gigabytes * GB
    rows = min(FILE_ROWS, int(size / 4 / DIFFERENT_FILES / PAYLOAD_BYTES))
    originals = write_originals(directory / "originals", DIFFERENT_FILES, rows)
    one = run_job(directory / "one", originals, options, size + GB, kills=False)
    print(f"the job in one pass has taken {one.seconds:.0f} s", flush=True)
    limit = int(SCRATCH_SHARE * size / EXECUTORS)
    return compared(one, run_job(directory / "several", originals, options, limit, kills=True), limit)
