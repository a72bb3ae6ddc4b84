"""The bucket of slowstore.py for gigabytes: large bodies are files, and one server answers all processes of a cluster.

The kernel moves these bodies between sockets and files, so the server needs little CPU time and memory. Needs Linux.
"""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import os
import resource
import socket
import threading
import urllib.parse
import uuid
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from s3memory import Body, Bucket, Extent, Request
from slowstore import CONTINUE, Logged, Server, environment, head_of, parse

PIPE_BYTES = 1 << 20


class FileBucket(Bucket):
    """Stores new data files in a directory. Other files are only served, and never changed or removed."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        self.directory = directory
        directory.mkdir(parents=True)

    def link(self, key: str, file: Path) -> None:
        self.put(key, Extent(file, 0, file.stat().st_size))

    def new_file(self) -> Path:
        return self.directory / uuid.uuid4().hex

    def join(self, parts: Sequence[Body]) -> Extent:
        first, *others = (part for part in parts if isinstance(part, Extent))
        with open(first.path, "r+b", buffering=0) as whole:
            whole.seek(0, os.SEEK_END)
            for part in others:
                with open(part.path, "rb") as file:
                    while os.sendfile(whole.fileno(), file.fileno(), None, part.size):
                        pass
                part.path.unlink()
        return Extent(first.path, 0, sum(map(len, parts)))

    def data_files(self, prefix: str) -> dict[str, Extent]:
        """The Parquet files that a reader finds below a prefix."""
        return {key: found.body for key, found in self.objects.items()
                if key.startswith(prefix) and is_data(key) and isinstance(found.body, Extent)}


def is_data(key: str) -> bool:
    return key.endswith((".parquet", ".csv")) and "/_" not in key and "/." not in key


class FileServer(Server):
    """Serves a bucket from a thread for the time of a `with` block. With a latency of 0, no answer is held back.

    Without a latency, round trips are counted, and `pids` must have all processes that use the bucket.
    """

    bucket: FileBucket

    def __init__(self, bucket: FileBucket, latency: float | None) -> None:
        super().__init__(bucket, latency)
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # each request in progress has a connection
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=2048)
        self.listener.setblocking(False)
        self.environment = environment(self.listener.getsockname()[1])
        self.pids: list[int] = []
        self.closed = False
        self.thread = threading.Thread(target=lambda: asyncio.run(self.serve_until_closed()))
        # One pipe serves all connections, since it is emptied before the next one has its turn.
        self.pipe_out, self.pipe_in = os.pipe()
        fcntl.fcntl(self.pipe_in, fcntl.F_SETPIPE_SZ, PIPE_BYTES)

    def __enter__(self) -> FileServer:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.closed = True
        self.thread.join()
        self.listener.close()
        os.close(self.pipe_out)
        os.close(self.pipe_in)

    async def serve_until_closed(self) -> None:
        accepting = asyncio.create_task(self.accept())
        if self.latency is None:
            await self.count_trips(self.pids, lambda: not self.closed)
        while not self.closed:
            await asyncio.sleep(0.1)
        accepting.cancel()

    async def accept(self) -> None:
        tasks = set()  # the loop itself has only weak references
        while True:
            connection, _ = await asyncio.get_running_loop().sock_accept(self.listener)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            task = asyncio.create_task(self.converse(connection))
            tasks.add(task)
            task.add_done_callback(tasks.discard)

    async def converse(self, connection: socket.socket) -> None:
        with connection, contextlib.suppress(ConnectionError):
            while True:
                target, request = await self.receive(connection)
                answer = self.bucket.answer(request)
                body = b"" if request.method == "HEAD" else answer.body
                size = len(request.body) + len(body)
                self.found.log.append(Logged(self.found.trips, answer.kind, urllib.parse.unquote(target), size))
                if self.latency != 0:
                    await self.hold_back(size)
                await self.send(connection, head_of(answer), body)

    async def read(self, connection: socket.socket, most: int) -> bytes:
        found = await asyncio.get_running_loop().sock_recv(connection, most)
        if not found:
            raise ConnectionResetError
        self.steps += 1
        return found

    async def receive(self, connection: socket.socket) -> tuple[str, Request]:
        start = b""
        while b"\r\n\r\n" not in start:
            start += await self.read(connection, 4096)
        head, _, start = start.partition(b"\r\n\r\n")
        target, request = parse(head)
        if "expect" in request.headers:
            await asyncio.get_running_loop().sock_sendall(connection, CONTINUE)
        size = int(request.headers.get("content-length", 0))
        if request.method == "PUT" and ("partNumber" in request.query or is_data(request.key)):
            return target, replace(request, body=await self.receive_file(connection, start, size))
        body = bytearray(start)
        while len(body) < size:
            body += await self.read(connection, min(size - len(body), PIPE_BYTES))
        return target, replace(request, body=bytes(body))

    async def receive_file(self, connection: socket.socket, start: bytes, size: int) -> Extent:
        path = self.bucket.new_file()
        with open(path, "wb", buffering=0) as file:
            left = size - file.write(start)
            while left:
                try:
                    moved = os.splice(connection.fileno(), self.pipe_in, min(left, PIPE_BYTES))
                except BlockingIOError:
                    await ready(connection, writable=False)
                    continue
                if not moved:
                    raise ConnectionResetError
                self.steps += 1
                left -= moved
                while moved:
                    moved -= os.splice(self.pipe_out, file.fileno(), moved)
        return Extent(path, 0, size)

    async def send(self, connection: socket.socket, head: bytes, body: Body) -> None:
        loop = asyncio.get_running_loop()
        if isinstance(body, bytes):
            await loop.sock_sendall(connection, head + body)
            return
        await loop.sock_sendall(connection, head)
        with open(body.path, "rb", buffering=0) as file:
            while len(body):
                try:
                    body = body[os.sendfile(connection.fileno(), file.fileno(), body.start, body.size):]
                except BlockingIOError:
                    await ready(connection, writable=True)
                self.steps += 1


async def ready(connection: socket.socket, *, writable: bool) -> None:
    loop, event = asyncio.get_running_loop(), asyncio.Event()
    add, remove = (loop.add_writer, loop.remove_writer) if writable else (loop.add_reader, loop.remove_reader)
    add(connection, event.set)
    try:
        await event.wait()
    finally:
        remove(connection)
