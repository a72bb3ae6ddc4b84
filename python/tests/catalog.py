"""An Iceberg REST catalog for one writer, with the updates that create a table and add snapshots to it."""

from __future__ import annotations

import json
import threading
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Json = dict[str, Any]


def staged(request: Json, location: Path) -> Json:
    """Returns the metadata of a new table with flat columns."""
    spec, order = request["partition-spec"], request.get("write-order") or {"order-id": 0, "fields": []}
    return {
        "format-version": 2,
        "table-uuid": str(uuid.uuid4()),
        "location": location.as_uri(),
        "last-sequence-number": 0,
        "last-updated-ms": time.time_ns() // 10**6,
        "last-column-id": len(request["schema"]["fields"]),
        "schemas": [request["schema"]],
        "current-schema-id": 0,
        "partition-specs": [spec],
        "default-spec-id": 0,
        "last-partition-id": 999 + len(spec["fields"]),
        "sort-orders": [order],
        "default-sort-order-id": order["order-id"],
        "properties": request.get("properties") or {},
        "snapshots": [],
        "snapshot-log": [],
    }


def apply(table: Json, update: Json) -> None:
    """Ignores the updates that repeat what `staged` has set."""
    if update["action"] == "add-snapshot":
        snapshot = update["snapshot"]
        table["snapshots"].append(snapshot)
        table["snapshot-log"].append({key: snapshot[key] for key in ("snapshot-id", "timestamp-ms")})
        table["last-sequence-number"], table["last-updated-ms"] = snapshot["sequence-number"], snapshot["timestamp-ms"]
    elif update["action"] == "set-snapshot-ref":
        table["current-snapshot-id"] = update["snapshot-id"]
        table["refs"] = {"main": {"snapshot-id": update["snapshot-id"], "type": "branch"}}
    elif update["action"] == "set-properties":
        table["properties"] |= update["updates"]


@contextmanager
def serve(warehouse: Path) -> Iterator[str]:
    """Runs a catalog, and returns its URI."""
    tables: dict[str, Json] = {}

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            table = tables.get(self.path.rpartition("/")[2].partition("?")[0])
            if self.path.startswith("/v1/config"):
                self.answer(200, {"defaults": {}, "overrides": {}})
            elif table and table["snapshots"]:
                self.answer_table(table)
            else:
                self.answer(404, {"error": {"message": "no such table", "type": "NoSuchTableException", "code": 404}})

        def do_POST(self) -> None:
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            name = request.get("name") or self.path.rpartition("/")[2]
            if request.get("stage-create"):
                tables[name] = staged(request, warehouse / name)
            for update in request.get("updates", []):
                apply(tables[name], update)
            self.answer_table(tables[name])

        def answer_table(self, table: Json) -> None:
            self.answer(200, {"metadata-location": table["location"] + "/metadata/v.json", "metadata": table})

        def answer(self, status: int, body: Json) -> None:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_: object) -> None:
            """Logs no requests."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
