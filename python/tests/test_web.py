# sluice:part gate
"""Inputs on a web server of the test."""

from __future__ import annotations

import http.server
import re
import threading
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from commands import run

import sluice

ROWS = pa.table({"id": range(3000), "text": ["row"] * 3000})


class Handler(http.server.BaseHTTPRequestHandler):
    """The first name of a path selects how the server behaves."""

    def do_GET(self):
        how, name, query = re.fullmatch(r"/(\w+)/([^?]*)\??(.*)", self.path).groups()
        self.server.paths.append(self.path)
        if query != "key=hunter2":
            return self.send_error(403, explain=self.path)
        data = whole = Path(name).read_bytes()
        asked = how not in ("whole", "cut") and re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", ""))
        self.send_response(206 if asked else 200)
        if asked:
            data = whole[int(asked[1]) : int(asked[2]) + 1]
            self.send_header("Content-Range", f"bytes {asked[1]}-{asked[2]}/{len(whole)}")
        if how != "unversioned":
            self.send_header("ETag", f'"{len(self.server.paths) if how == "changing" else 0}"')
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.server.sent += len(data)
        return self.wfile.write(data[: len(data) // 2] if how == "cut" else data)


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pq.write_table(ROWS, "a.parquet")
    ROWS.to_pandas().to_csv("a.csv", index=False)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.paths, server.sent, server.url = [], 0, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("name", ["a.parquet", "a.csv"])
@pytest.mark.parametrize("how", ["ranges", "whole", "unversioned"])
def test_the_rows_arrive_and_the_signature_stays_secret(server, how, name):
    url = f"{server.url}/{how}/{name}?key=hunter2"
    said = run(f"repartition {url} --out out --file-name-column source --receipt receipt.json --history history")
    assert server.sent <= 2 * Path(name).stat().st_size + 2
    for line in ["convert {} copy.parquet", "head {}", "plan {} -n 2", "verify {} copy.parquet"]:
        said += run(line.format(url))
    assert pq.read_table("out", columns=ROWS.column_names) == pq.read_table("copy.parquet") == ROWS
    assert sluice.read(url).num_rows == 3000
    assert "hunter2" not in said
    assert not [path for path in Path().rglob("*") if path.is_file() and b"hunter2" in path.read_bytes()]
    assert len(set(server.paths)) == 1


def test_one_column_takes_only_its_ranges(server):
    noise = np.random.default_rng(1).random(5_000_000)
    pq.write_table(pa.table({"flag": noise < 2, "noise": noise}), "large.parquet", use_dictionary=False)
    run(f"convert {server.url}/ranges/large.parquet?key=hunter2 flags.parquet --select flag")
    assert server.sent < noise.nbytes / 4


@pytest.mark.parametrize(
    ("line", "code", "expected"),
    [
        ("{}/changing/a.parquet?key=hunter2 --out out", 1, "changed"),
        ("{}/cut/a.csv?key=hunter2 --out out", 1, "ends early"),
        ("{}/ranges/a.csv?expired=hunter2 --out out", 2, "403"),
        ("{}/ranges/a.csv?key=hunter2 --out out --new", 2, "web server"),
        ("a.csv --out out -n {}/a.csv?key=hunter2", 2, "REDACTED"),
        ("a.csv --out {}/ranges/out?key=hunter2", 2, "can only read"),
    ],
)
def test_failures(server, line, code, expected):
    said = run("repartition " + line.format(server.url), code)
    assert expected in said
    assert "hunter2" not in said
    assert not Path("out").exists()
