"""Serves a bucket to one program on a loopback address, and counts its sequential round trips. Needs Linux.

All answers are held back until every thread of the program sleeps, and are then sent together: that is one round trip.
So the count hardly depends on the load of the machine. With a latency each answer takes that time instead.
"""

from __future__ import annotations

import asyncio
import os
import subprocess
import tempfile
import time
import urllib.parse
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path

from measure import BenchError
from s3memory import NAME, Answer, Bucket, Request

# A connection transfers 80 MB in a second, which are 4 MB in a round trip of 50 ms.
BYTES_PER_SECOND, BYTES_PER_TRIP = 80e6, 4_000_000
# The program waits if it has neither run nor sent a request at this many looks in a row.
QUIET_LOOKS, LOOK_SECONDS = 5, 0.002
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"


@dataclass(frozen=True)
class Logged:
    """One request."""

    trip: int  # the number of round trips before it
    kind: str
    target: str
    size: int  # of both bodies


@dataclass
class Visit:
    """What one program has done."""

    log: list[Logged] = field(default_factory=list)
    trips: int = 0
    peak: int = 0  # the most requests at a time
    seconds: float = 0


def visit(bucket: Bucket, command: list[str], variables: dict[str, str], latency: float | None, timeout: float) -> Visit:
    """Runs a program with some more variables. Its URL of the bucket is s3://lake."""
    return asyncio.run(Server(bucket, latency).run(command, variables, timeout))


def is_busy(pid: int | str) -> bool:
    """Whether a thread of a process or of its children runs, or waits for a processor or a disk."""
    try:
        for task in Path(f"/proc/{pid}/task").iterdir():
            if (task / "stat").read_text().rpartition(") ")[2][0] in "RD":
                return True
            children = task / "children"
            if children.exists() and any(map(is_busy, children.read_text().split())):
                return True
    except (OSError, IndexError):  # a thread has just ended
        return True
    return False


def environment(port: int) -> dict[str, str]:
    """That of this process, in which no other store and no real credentials can be found."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return {**kept, "AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}", "AWS_REGION": "us-east-1", "AWS_ALLOW_HTTP": "true",
            "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true"}


class Server:
    def __init__(self, bucket: Bucket, latency: float | None) -> None:
        self.bucket, self.latency = bucket, latency
        self.found = Visit()
        self.waiting = 0
        self.steps = 0  # grows whenever something arrives
        self.trip_ends = asyncio.Event()

    async def run(self, command: list[str], variables: dict[str, str], timeout: float) -> Visit:
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=2048)
        variables = {**environment(server.sockets[0].getsockname()[1]), **variables}
        began = time.monotonic()
        with tempfile.TemporaryFile("w+", errors="replace") as output:
            program = subprocess.Popen(command, env=variables, stdout=output, stderr=output)
            try:
                await self.count_trips([program.pid], lambda: program.poll() is None and time.monotonic() < began + timeout)
            finally:
                program.kill()
                program.wait()
                server.close()
            self.found.seconds = time.monotonic() - began
            if program.returncode:
                output.seek(0)
                raise BenchError(f"{' '.join(command)} ended with {program.returncode}: {output.read()[-400:]}")
        return self.found

    async def count_trips(self, pids: Iterable[int], goes_on: Callable[[], bool]) -> None:
        quiet = 0
        while goes_on():
            seen = self.steps
            await asyncio.sleep(LOOK_SECONDS)
            waits = self.latency is None and self.waiting and seen == self.steps and not any(map(is_busy, pids))
            quiet = quiet + 1 if waits else 0
            if quiet == QUIET_LOOKS:
                self.trip_ends.set()
                self.trip_ends, quiet = asyncio.Event(), 0
                self.found.trips += 1

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                target, request = await receive(reader, writer)
                answer = self.bucket.answer(request)
                body = b"" if request.method == "HEAD" else answer.body
                size = len(request.body) + len(body)
                self.found.log.append(Logged(self.found.trips, answer.kind, urllib.parse.unquote(target), size))
                await self.hold_back(size)
                writer.write(head_of(answer) + bytes(body))
        except (asyncio.IncompleteReadError, ConnectionError, asyncio.CancelledError):
            writer.close()

    async def hold_back(self, size: int) -> None:
        self.steps += 1
        self.waiting += 1
        self.found.peak = max(self.found.peak, self.waiting)
        if self.latency is None:
            for _ in range(1 + size // BYTES_PER_TRIP):
                await self.trip_ends.wait()
        else:
            await asyncio.sleep(self.latency + size / BYTES_PER_SECOND)
        self.waiting -= 1


async def receive(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[str, Request]:
    """The next request of a connection, and its path with the query."""
    target, request = parse(await reader.readuntil(b"\r\n\r\n"))
    if "expect" in request.headers:
        writer.write(CONTINUE)
    return target, replace(request, body=await reader.readexactly(int(request.headers.get("content-length", 0))))


def parse(head: bytes) -> tuple[str, Request]:
    """The path with the query, and the request without its body."""
    first, *lines = head.decode().strip().split("\r\n")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
    method, target, _ = first.split()
    path, _, query = target.partition("?")
    key = urllib.parse.unquote(path)[len(f"/{NAME}/"):]
    return target, Request(method, key, dict(urllib.parse.parse_qsl(query, keep_blank_values=True)), headers, b"")


def head_of(answer: Answer) -> bytes:
    headers = {"Content-Length": str(len(answer.body)), **answer.headers}
    lines = [f"HTTP/1.1 {answer.status} -", *(f"{name}: {value}" for name, value in headers.items())]
    return "\r\n".join(lines).encode() + b"\r\n\r\n"
