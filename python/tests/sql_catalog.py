"""An Iceberg REST front for pyiceberg's SQL catalog, so that pyiceberg checks and applies the commits of Sluice."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from pyiceberg.catalog import Catalog
from pyiceberg.exceptions import CommitFailedException
from pyiceberg.table import CommitTableRequest, CommitTableResponse, Table


@contextmanager
def serve(catalog: Catalog) -> Iterator[str]:
    """Runs a server that loads and changes the existing tables of a catalog, and returns its URI."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith("/v1/config"):
                self.answer(200, {"defaults": {}, "overrides": {}})
            else:
                self.answer_table(self.table())

        def do_POST(self) -> None:
            table = self.table()
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            *namespace, name = table.name()
            request = CommitTableRequest.model_validate({"identifier": {"namespace": namespace, "name": name}} | body)
            try:
                self.answer_table(catalog.commit_table(table, request.requirements, request.updates))
            except CommitFailedException as error:
                self.answer(409, {"error": {"message": str(error), "type": "CommitFailedException", "code": 409}})

        def table(self) -> Table:
            namespace, _, name = self.path.partition("?")[0].split("/")[-3:]
            return catalog.load_table((namespace, name))

        def answer_table(self, table: Table | CommitTableResponse) -> None:
            metadata = json.loads(table.metadata.model_dump_json())
            self.answer(200, {"metadata-location": table.metadata_location, "metadata": metadata})

        def answer(self, status: int, body: dict[str, Any]) -> None:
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
