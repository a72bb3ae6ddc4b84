"""Kills a process at one of its requests to an S3 server on loopback."""

import contextlib
import http.client
import http.server
import itertools
import os
import subprocess
import threading

from delta_common import COMMAND_SECONDS


class Relay(http.server.ThreadingHTTPServer):
    """Passes the requests of one process to the server, and kills the process at one that changes something. Point 2n
    is before change n, and point 2n+1 after it and before its answer."""

    def __init__(self, port: int, at: int) -> None:
        super().__init__(("127.0.0.1", 0), Forward)
        self.daemon_threads = False  # server_close waits for the requests
        self.target, self.at, self.points = port, at, itertools.count(step=2)
        self.process: subprocess.Popen[str]


class Forward(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Relay

    def forward(self) -> None:
        relay, length = self.server, int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:  # the process has been killed, and the store would wait for the rest
            return self.kill()
        point = next(relay.points) if self.command not in ("GET", "HEAD") else -2
        if point == relay.at:
            return self.kill()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", relay.target)) as store:
            store.request(self.command, self.path, body, dict(self.headers))
            answer = store.getresponse()
            content = answer.read()
        if point + 1 == relay.at:
            return self.kill()
        self.send_response_only(answer.status)
        headers = {"Content-Length": str(len(content))} | dict(answer.getheaders())
        for name in headers.keys() - {"Transfer-Encoding"}:
            self.send_header(name, headers[name])
        self.end_headers()
        self.wfile.write(content)
        return None

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward

    def kill(self) -> None:
        self.server.process.kill()
        self.close_connection = True

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the process has been killed
            super().handle()


def run(command: list[str], port: int, at: int) -> tuple[int, str]:
    """Runs a command whose S3 server has a port, kills it at a point, and returns its exit code and its messages."""
    with Relay(port, at) as relay:
        env = os.environ | {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{relay.server_port}"}
        relay.process = subprocess.Popen(command, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        threading.Thread(target=relay.serve_forever, args=[0.02]).start()
        try:
            _, messages = relay.process.communicate(timeout=COMMAND_SECONDS)
        finally:
            relay.process.kill()
            relay.shutdown()
    return relay.process.returncode, messages
