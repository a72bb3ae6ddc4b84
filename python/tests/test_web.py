# sluice:part guards
"""Inputs on a web server of the test."""

from __future__ import annotations

import http.server
import json
import re
import threading
import time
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
        is_first = len(self.server.paths) == 1
        asked = how not in ("whole", "cut") and re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", ""))
        if asked and how.isdigit():
            return self.send_error(int(how))
        if how == "once" and not is_first:
            asked = None
        self.send_response(429 if how == "busy" and is_first else 206 if asked else 200)
        if asked:
            start = int(asked[1])
            data = whole[start : int(asked[2]) + 1][: 100 if how == "capped" else None]
            self.send_header("Content-Range", f"bytes {start}-{start + len(data) - 1}/{len(whole)}")
        if how == "weak":
            data = data[::-1] if asked else data
            self.send_header("ETag", 'W/"0"')
        elif how != "unversioned":
            self.send_header("ETag", f'"{len(self.server.paths) if how == "changing" else 0}"')
        for header in self.server.headers.get(name, {}).items():
            self.send_header(*header)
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
        server.headers = {}
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("name", ["a.parquet", "a.csv", "a.csv/"])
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


@pytest.mark.parametrize("how", ["weak", "once", "capped", "400", "416", "500", "501"])
def test_a_file_is_downloaded_once_if_ranges_do_not_work(server, how):
    rows = pa.table({"noise": np.random.default_rng(1).random(300_000)})
    pq.write_table(rows, "large.parquet")
    run(f"convert {server.url}/{how}/large.parquet?key=hunter2 copy.parquet")
    assert pq.read_table("copy.parquet") == rows
    answers = 2 if how == "once" else 1  # two ranges are under way together, and one answer is closed unread
    assert server.sent < answers * Path("large.parquet").stat().st_size + 1000


def test_retry_after(server):
    line = f"convert {server.url}/busy/a.csv?key=hunter2 copy.parquet"
    server.headers["a.csv"] = {"Retry-After": "3600"}
    assert "1h0m0s (Retry-After)" in run(line, 1)
    server.paths, server.headers["a.csv"] = [], {"Retry-After": "1"}
    start = time.monotonic()
    run(line)
    assert time.monotonic() - start >= 1


@pytest.mark.parametrize(("name", "head", "line"), [("b.csv", "id,city\n", "1,%s\n"), ("b.json", "", '{"city":"%s"}\n')])
@pytest.mark.parametrize(
    ("encoding", "before"), [("cp1250", 1), ("cp1250", 700_000), ("utf-8", 1), ("utf-8", 700_000), ("utf-16", 1)]
)
def test_the_charset_is_the_example_of_a_refusal(server, name, head, line, encoding, before):
    Path(name).write_bytes((head + line % "Pardubice" * before + line % "Plzeň").encode(encoding))
    server.headers[name] = {"Content-Type": 'text/plain; Charset="Windows-1250"'}
    job = f"convert {server.url}/ranges/{name}?key=hunter2 copy.parquet"
    if encoding == "cp1250":
        assert "--encoding windows-1250" in run(job, 1)
        job += " --encoding windows-1250"
    run(job)
    assert pq.read_table("copy.parquet")["city"][-1].as_py() == "Plzeň"


def test_a_next_page_that_is_no_input_is_refused(server, duckdb_program):
    Path("b.csv").write_text("id,text\n1,last\n")
    server.headers["a.csv"] = {"Link": '<a.csv>; rel=first, <b.csv?key=hunter2>; rel="next last"'}
    server.headers["b.csv"] = {"Link": '<a.csv?next=1>; rel="prev"'}
    first, second = (f"{server.url}/whole/{name}?key=hunter2" for name in server.headers)
    for line in ["convert {} c.csv", "repartition {} --out o --dry-run", "query 'from t' --input t={}"]:
        said = run(line.format(first), code=2)
        assert re.search("sluice: .* only one page", said), line
        assert "hunter2" not in said
    with pytest.raises(sluice.InvalidJobError, match="only one page"):
        sluice.read(first)
    assert "only one page" not in run(f"repartition {first} {second} --out both")
    assert "row" in run(f"head {first}")


@pytest.mark.parametrize("more", [{"next": "2?key=hunter2"}, {"has_more": True}, {"paging": {"next": "hunter2"}}])
def test_json_that_names_a_next_page_is_refused_unless_few_rows_are_wanted(server, duckdb_program, more):
    Path("1").write_text(json.dumps({"results": [{"id": 1}, {"id": 2}], **more}))
    Path("2").write_text(json.dumps({"results": [{"id": 3}], "next": None}))
    first, last = (f"{server.url}/whole/{name}?key=hunter2" for name in "12")
    for line in ["convert {} c.csv", "repartition {} --out o", "query 'from t' --input t={}", "read {}"]:
        said = run(line.format(first), code=2)
        assert "only one page" in said, line
        assert "hunter2" not in said
    assert {"id", "1", "2"} <= set(run(f"head {first}").split())
    assert pa.table(sluice.read(first, limit=1)).to_pylist() == [{"id": 1}]
    for inputs, ids in [(f"{first} --limit 1", [1]), (last, [3]), (f"{first} {last}", [1, 2, 3]), ("1", [1, 2])]:
        run(f"repartition {inputs} --single-file --out c.parquet --mode overwrite")
        assert pq.read_table("c.parquet")["id"].to_pylist() == ids
