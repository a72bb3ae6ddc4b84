"""Runs the program as a user does."""

from __future__ import annotations

import json
import os
import shlex
import subprocess


def run(line, code=0):
    """Returns all that a command prints. It must end with an exit code."""
    done = subprocess.run([os.environ["SLUICE_BINARY"], *shlex.split(line)], capture_output=True, text=True)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def receipt(line):
    return json.JSONDecoder().raw_decode(run(line + " --output json"))[0]
