"""Ports for the servers of tests, by the rule of internal/loopback."""

from __future__ import annotations

import random
import socket

FIRST_PORT = 10_000
PORTS = 11_000

_reservations: list[socket.socket] = []


def free_port() -> int:
    """Returns a free port, and reserves it until the process ends."""
    for port in random.SystemRandom().sample(range(FIRST_PORT, FIRST_PORT + PORTS), 1000):
        try:
            _reservations.append(socket.create_server(("127.0.0.1", port + PORTS)))
            socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return port
    raise OSError("no port is free")
