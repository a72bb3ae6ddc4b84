"""Runs Sluice and its peers on the same jobs, pair by pair, and prints the ratios.

scenarios.py holds what is run, contestants.py by whom, and datasets.py on which data.
bench/README.md says what is and is not compared.
"""

from __future__ import annotations

import argparse
import fcntl
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import commits
from contest import Scenario, compare
from contestants import CONTESTANTS, add_commit
from datasets import make
from harness import Report
from measure import BenchError, own_rss, pin_to_cores, read_once
from scenarios import SCENARIOS

HERE = Path(__file__).resolve().parent
# This scenario has no data set and no pairs. It runs in another process, because its libraries take much memory.
ROUND_TRIPS = "round-trips"
NAMES = (*SCENARIOS, ROUND_TRIPS)


def main() -> None:
    # Ends as Ctrl-C does, so that the processes of a cluster or a peer do not stay behind.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("bench: terminated"))
    options = parse_options()
    pin_to_cores(options.threads)
    Path(options.work).mkdir(parents=True, exist_ok=True)
    with open(Path(options.work, "lock"), "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"bench: another benchmark writes to {options.work}: wait for its end, or choose another --work")
        run_scenarios(options)


def run_scenarios(options: argparse.Namespace) -> None:
    failed = []
    for name in options.scenarios:
        try:
            if name == ROUND_TRIPS:
                subprocess.run([sys.executable, HERE / "trips.py", "--sluice", options.sluice, "--work", options.work,
                                "--timeout", str(options.timeout)], check=True)
            else:
                run_scenario(adapted(SCENARIOS[name], options), options)
        except (BenchError, subprocess.SubprocessError) as error:
            failed.append(name)
            print(f"bench: {name}: {error}", file=sys.stderr, flush=True)
    if failed:
        sys.exit(f"bench: failed: {', '.join(failed)}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("scenarios", nargs="*", default=["events-s"], metavar="SCENARIO",
                        help=f"all, or some of: {', '.join(NAMES)} (default events-s)")
    parser.add_argument("--sluice", default=str(HERE.parent / "bin" / "sluice"), help="the binary to measure")
    parser.add_argument("--rows", type=int, help="rows of the data set, instead of the scenario's")
    parser.add_argument("--files", type=int, help="files of the data set, instead of the scenario's")
    parser.add_argument("--pairs", type=int, default=5, help="pairs per peer, or rounds")
    parser.add_argument("--codec", help="codec of every output, instead of the scenario's")
    parser.add_argument("--threads", type=int, default=2, help="threads, and cores, for everyone")
    parser.add_argument("--peers", type=lambda text: text.split(","),
                        help=f"only these, of: {', '.join(list(CONTESTANTS)[1:])}; {commits.HELP}")
    parser.add_argument("--work", default=str(HERE / "data"), help="directory for data, outputs and results")
    parser.add_argument("--timeout", type=float, default=900, help="seconds that one run may take")
    options = parser.parse_args()
    options.work = str(Path(options.work).resolve())
    if options.scenarios == ["all"]:
        options.scenarios = list(NAMES)
    engines = [peer for peer in options.peers or () if not commits.is_build(peer)]
    for kind, names, known in (("scenario", options.scenarios, NAMES), ("peer", engines, CONTESTANTS)):
        for name in names:
            if name not in known or (kind == "peer" and name == "sluice"):
                parser.error(f"no {kind} is called {name!r}; there are {', '.join(known)}")
    if min(options.pairs, options.threads, options.rows or 1, options.files or 1) < 1:
        parser.error("--pairs, --threads, --rows and --files must be at least 1")
    return options


def adapted(scenario: Scenario, options: argparse.Namespace) -> Scenario:
    """The scenario with what the command line says instead of its own data, codecs and peers."""
    if options.rows or options.files:
        scenario = replace(scenario, data=scenario.data.resized(options.rows, options.files))
    if options.codec:
        scenario = replace(scenario, codecs=(options.codec,))
    if options.peers and scenario.pairs:
        chosen = tuple(pair for pair in scenario.pairs if pair[1] in options.peers)
        ours = dict.fromkeys(name for pair in scenario.pairs for name in pair if not CONTESTANTS[name].package)
        chosen += tuple((base, add_commit(base, peer)) for peer in filter(commits.is_build, options.peers) for base in ours)
        if not chosen:
            raise BenchError(f"none of {', '.join(options.peers)} is in this scenario")
        scenario = replace(scenario, pairs=chosen)
    return scenario


def run_scenario(scenario: Scenario, options: argparse.Namespace) -> None:
    made = make(scenario.data, options)
    report = Report(scenario.name, options.work, options.sluice)
    report.say(f"{scenario.name}: {made.rows:,} rows in {made.files} files ({made.size:,.0f} MB), {scenario.job}; "
               f"{options.threads} threads, medians of {options.pairs} pairs.")
    for codec in scenario.codecs:
        # The outputs of the codec before may have pushed it out of the page cache.
        read_once(made.path)
        (scenario.run or compare)(scenario, codec, made, options, report)
    report.say(f"Peak RSS cannot read below {own_rss():.0f} MB, the benchmark's own.")
    report.save()


if __name__ == "__main__":
    main()
