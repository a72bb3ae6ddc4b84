"""Serves moto's Glue on loopback, with the limits that moto lacks, and lets a check interfere with each call."""

import collections
import contextlib
import dataclasses
import http.server
import json
import threading
from collections.abc import Callable, Iterator
from typing import Any

from moto.core.request import Request
from moto.glue.responses import GlueResponse

Object = dict[str, Any]

CONTENT_TYPE = "application/x-amz-json-1.1"
# The field that has the partitions of a batch, and the most that Glue accepts.
BATCHES = {
    "BatchCreatePartition": ("PartitionInputList", 100),
    "BatchDeletePartition": ("PartitionsToDelete", 25),
    "BatchGetPartition": ("PartitionsToGet", 1000),
}
PAGE_SIZE = 1000
MAX_VALUE_LENGTH = 1024


class GlueError(Exception):
    """Fails a call with one of Glue's codes."""

    def __init__(self, code: str, message: str = "The check has failed this call.") -> None:
        super().__init__(f"{code}: {message}")
        self.code, self.message = code, message


@dataclasses.dataclass
class Call:
    operation: str
    number: int  # counts the calls of this operation from 1, since the hook was set
    request: Object
    glue: "Glue"

    def forward(self) -> Object:
        return self.glue.call(self.operation, **self.request)

    def forward_except(self, code: str, fails: Callable[[list[str]], bool]) -> Object:
        """Skips some partitions of a batch, and reports them as Errors or UnprocessedKeys of a successful answer."""
        field, _ = BATCHES[self.operation]
        check_limits(self.operation, self.request)
        failed = [item for item in self.request[field] if fails(item["Values"])]
        others = [item for item in self.request[field] if item not in failed]
        answer = self.glue.call(self.operation, **self.request | {field: others})
        if self.operation == "BatchGetPartition":
            return answer | {"UnprocessedKeys": failed}
        detail = {"ErrorCode": code, "ErrorMessage": "The check has failed this partition."}
        errors = [{"PartitionValues": item["Values"], "ErrorDetail": detail} for item in failed]
        return answer | {"Errors": answer.get("Errors", []) + errors}


# A hook answers a call. It can raise GlueError, or ConnectionError to close the connection without an answer.
Hook = Callable[[Call], Object]


def check_limits(operation: str, request: Object) -> None:
    if operation not in BATCHES:
        return
    field, limit = BATCHES[operation]
    if len(request[field]) > limit:
        raise GlueError("ValidationException", f"{field} may have at most {limit} members.")
    if not all(1 <= len(value) <= MAX_VALUE_LENGTH for item in request[field] for value in item["Values"]):
        raise GlueError("ValidationException", f"A value must have 1 to {MAX_VALUE_LENGTH} characters.")


def call_moto(operation: str, request: Object) -> Object:
    headers = {"X-Amz-Target": f"AWSGlue.{operation}", "Content-Type": CONTENT_TYPE}
    message = Request.from_primitives("POST", "http://127.0.0.1/", headers, json.dumps(request).encode())
    status, _, body = GlueResponse.dispatch(message)
    answer: Object = json.loads(body or "{}")
    if status != 200:
        raise GlueError(answer["__type"].rpartition("#")[2], answer.get("Message") or answer.get("message", ""))
    return answer


def add_bucket_counts(request: Object) -> None:
    """Glue returns 0 for a missing number of buckets. moto returns nothing, with which Trino cannot read the files."""
    inputs = [request.get("TableInput", {}), request.get("PartitionInput", {}), *request.get("PartitionInputList", [])]
    for item in inputs + [entry["PartitionInput"] for entry in request.get("Entries", [])]:
        item.get("StorageDescriptor", {}).setdefault("NumberOfBuckets", 0)


class Glue(http.server.ThreadingHTTPServer):
    """Trino's calls pass no hook and are not counted, so that a check can ask Trino while it holds a call."""

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.lock = threading.RLock()  # guards moto's state and the counts, and is not held in a hook
        self.hook: Hook = Call.forward
        self.counts: collections.Counter[str] = collections.Counter()
        self.crashes: list[BaseException] = []

    @contextlib.contextmanager
    def serving(self) -> Iterator["Glue"]:
        threading.Thread(target=self.serve_forever, args=[0.02]).start()
        try:
            yield self
        finally:
            self.shutdown()
            self.server_close()
        assert not self.crashes, f"the server or a hook has failed: {self.crashes}"

    @contextlib.contextmanager
    def hooked(self, hook: Hook = Call.forward) -> Iterator[collections.Counter[str]]:
        """Passes calls to a hook, and yields their numbers by operation."""
        self.hook, self.counts = hook, collections.Counter()
        try:
            yield self.counts
        finally:
            self.hook, self.counts = Call.forward, collections.Counter()

    def receive(self, operation: str, request: Object) -> Object:
        with self.lock:
            self.counts[operation] += 1
            call = Call(operation, self.counts[operation], request, self)
        return self.hook(call)

    def call(self, operation: str, **request: Any) -> Object:
        """Carries a call out as Glue would."""
        check_limits(operation, request)
        add_bucket_counts(request)
        if operation.startswith(("GetColumnStatistics", "UpdateColumnStatistics", "DeleteColumnStatistics")):
            return {"ColumnStatisticsList": [], "Errors": []}
        if operation == "GetPartitions":
            request["MaxResults"] = min(request.get("MaxResults", PAGE_SIZE), PAGE_SIZE)
        with self.lock:
            if operation == "UpdateTable" and "VersionId" in request:
                name = {"DatabaseName": request["DatabaseName"], "Name": request["TableInput"]["Name"]}
                if call_moto("GetTable", name)["Table"]["VersionId"] != request["VersionId"]:
                    raise GlueError("ConcurrentModificationException", "The table has a newer version.")
            answer = call_moto(operation, request)
        return {"UnprocessedKeys": []} | answer if operation == "BatchGetPartition" else answer


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Glue

    def do_POST(self) -> None:
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionError
        operation, request = self.headers["X-Amz-Target"].removeprefix("AWSGlue."), json.loads(body)
        status, is_trino = 200, "aws-sdk-java" in self.headers.get("User-Agent", "")
        try:
            answer = self.server.call(operation, **request) if is_trino else self.server.receive(operation, request)
        except GlueError as error:
            status = 500 if error.code == "InternalServiceException" else 400
            answer = {"__type": error.code, "Message": error.message}
        content = json.dumps(answer).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", CONTENT_TYPE)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def handle(self) -> None:
        try:
            super().handle()
        except ConnectionError:
            pass  # the client has been killed, or a hook has closed the connection
        except Exception as error:  # a client would repeat the call, and hide this
            self.server.crashes.append(error)
            raise


class Hold:
    """A hook that stops one call until the check releases it."""

    def __init__(self, operation: str, number: int = 1, *, applied: bool = False) -> None:
        """With applied, the call is carried out before it waits."""
        self.operation, self.number, self.applied = operation, number, applied
        self.arrived, self.released = threading.Event(), threading.Event()
        self.dropped = False

    def __call__(self, call: Call) -> Object:
        if (call.operation, call.number) != (self.operation, self.number):
            return call.forward()
        answer = call.forward() if self.applied else None
        self.arrived.set()
        self.released.wait()
        if self.dropped:
            raise ConnectionError
        return call.forward() if answer is None else answer

    def release(self) -> None:
        self.released.set()

    def drop(self) -> None:
        """Ends the call without an answer, and without carrying it out."""
        self.dropped = True
        self.release()
