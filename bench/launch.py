"""How much longer a command takes with `--launch env` than on a warm cluster with the same three executors.

The job is small, so that its own noise hides little. The exit code is 1 if the median difference exceeds the goal.
"""

from __future__ import annotations

import argparse
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from cluster import Cluster
from measure import machine

GOAL_SECONDS = 1.5


def seconds_of(command: list[str], out: Path) -> float:
    """Times a whole command, so that the start and the end of its executors count."""
    shutil.rmtree(out, ignore_errors=True)
    began = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sluice", help="the binary")
    parser.add_argument("--rows", type=int, default=200_000)
    parser.add_argument("--pairs", type=int, default=9)
    arguments = parser.parse_args()
    sluice = str(Path(arguments.sluice).resolve())
    with tempfile.TemporaryDirectory(prefix="sluice-launch-", dir="/var/tmp") as directory:
        work = Path(directory)
        out = work / "out"
        subprocess.run([sluice, "gen", "events", "--rows", str(arguments.rows), "--files", "20", "--types", "20",
                        "--out", str(work / "in")], check=True)
        job = [sluice, "repartition", str(work / "in"), "--partition-by", "type", "--out", str(out), "--progress=none"]
        with Cluster(sluice, work / "cluster", threads=1) as cluster:
            warm = [*job, "--coordinator", cluster.address]
            launched = [*job, *["--launch", "env"] * cluster.executors, "--threads", str(cluster.threads),
                        "--memory-limit", cluster.memory, "--temp-dir", str(work / "scratch")]
            seconds_of(warm, out)
            pairs = [(seconds_of(warm, out), seconds_of(launched, out)) for _ in range(arguments.pairs)]
    more = sorted(second - first for first, second in pairs)
    print(machine())
    print(f"warm cluster  {statistics.median(p[0] for p in pairs):.2f} s")
    print(f"--launch env  {statistics.median(p[1] for p in pairs):.2f} s")
    print(f"difference    {statistics.median(more):.2f} s, the median of {len(more)} pairs from {more[0]:.2f} to "
          f"{more[-1]:.2f} s; the goal is at most {GOAL_SECONDS} s")
    return int(statistics.median(more) > GOAL_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
