"""A client of Trino."""

import json
import urllib.request
from typing import Any

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
REQUEST_SECONDS = 300


def run(url: str, statement: str, session: str = "") -> list[Any]:
    """Follows the answers of Trino's client protocol until the statement has ended, and returns its rows."""
    headers, rows = {"X-Trino-User": "test", "X-Trino-Session": session}, []
    request = urllib.request.Request(f"{url}/v1/statement", statement.encode(), headers)
    while True:
        with OPENER.open(request, timeout=REQUEST_SECONDS) as response:
            answer = json.load(response)
        assert "error" not in answer, f"expected success, got {answer['error']['message']}: {statement}"
        rows += answer.get("data", [])
        if "nextUri" not in answer:
            return rows
        request = urllib.request.Request(answer["nextUri"], headers=headers)
