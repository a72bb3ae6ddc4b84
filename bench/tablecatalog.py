"""An Iceberg REST catalog with the two requests that a compaction needs, for the tables of tabledata.py.

    tablecatalog.py DIR

It prints its URI and serves each directory in DIR as a table of any namespace, until its standard input ends. The
metadata file with the highest number is the current one, so removing the new files of a table restores it.
"""

from __future__ import annotations

import json
import sys
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from pyiceberg.exceptions import CommitFailedException
from pyiceberg.table import CommitTableRequest
from pyiceberg.table.metadata import TableMetadata, TableMetadataUtil
from pyiceberg.table.update import update_table_metadata


def versions(table: Path) -> list[Path]:
    return sorted(table.glob("metadata/*.metadata.json"))


def load(table: Path) -> TableMetadata:
    return TableMetadataUtil.parse_raw(versions(table)[-1].read_text())


def store(table: Path, metadata: TableMetadata) -> None:
    (table / f"metadata/{len(versions(table)):05}.metadata.json").write_text(metadata.model_dump_json())


class Catalog(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    lock = threading.Lock()  # guards the metadata files

    def table(self) -> Path:
        return Path(sys.argv[1], self.path.partition("?")[0].rpartition("/tables/")[2].strip("/"))

    def do_GET(self) -> None:
        if self.path.startswith("/v1/config"):
            self.answer(HTTPStatus.OK, json.dumps({"defaults": {}, "overrides": {}}))
            return
        with self.lock:
            self.answer_table()

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if not versions(self.table()):  # reports of metrics, too
            self.refuse(HTTPStatus.NOT_FOUND, "no such table")
            return
        unused = {"namespace": ["any"], "name": "any"}
        request = CommitTableRequest.model_validate({**json.loads(body), "identifier": unused})
        with self.lock:
            metadata = load(self.table())
            try:
                for requirement in request.requirements:
                    requirement.validate(metadata)
            except CommitFailedException as error:
                self.refuse(HTTPStatus.CONFLICT, str(error))
                return
            store(self.table(), update_table_metadata(metadata, request.updates))
            self.answer_table()

    def answer_table(self) -> None:
        if found := versions(self.table()):
            last = found[-1]
            self.answer(HTTPStatus.OK, f'{{"metadata-location": "{last.as_uri()}", "metadata": {last.read_text()}}}')
        else:
            self.refuse(HTTPStatus.NOT_FOUND, "no such table")

    def refuse(self, status: HTTPStatus, message: str) -> None:
        self.answer(status, json.dumps({"error": {"message": message, "type": status.phrase, "code": status.value}}))

    def answer(self, status: HTTPStatus, text: str) -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Logs no requests."""


def main() -> None:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Catalog)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(f"http://127.0.0.1:{server.server_port}", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
