"""Kills jobs on a table in a SQL catalog while pyiceberg commits to it."""

import collections
import contextlib
import itertools
import logging
import random
import shlex
import shutil
import signal
import time
from concurrent.futures import Future, ThreadPoolExecutor

from pyiceberg.exceptions import CommitFailedException

from . import checks, data
from .data import Row
from .history import History
from .model import Change
from .outputs import Site
from .sql import SqlIceberg

VERBS = ["append", "upsert", "delete", "compact"]

logging.getLogger("pyiceberg").setLevel(logging.ERROR)  # it warns of each commit that it repeats


def new_rows(history: History, n: int) -> list[Row]:
    return [history.source.row(history.source.values) for _ in range(n)]


def job_of(history: History, verb: str) -> tuple[list[str], Change]:
    """Returns a command whose result stays the same if it is repeated, and before or after any append."""
    output, old = history.output, history.state.rows[:1]
    lost = {row.serial for row in old}
    if verb == "compact":
        return ["compact", *output.in_place], Change()
    if verb == "delete":
        return ["delete", *output.in_place, "--where", f"serial = {min(lost, default=0)}"], Change(lost)
    change, options = Change(added=new_rows(history, 2)), ["--key", f"race-{history.source.last_serial}"]
    if verb == "upsert":
        change = Change(lost, change.added + [row._replace(code="replaced") for row in old])
        options = ["--unique-by", "serial"]
    file = history.work / f"race-{history.source.last_serial}.parquet"
    data.write(history.rng, change.added, file)
    return ["repartition", str(file), *output.as_output, *output.null_if(), "--mode", verb, *options], change


def append_during(job: Future, history: History) -> list[Row]:
    """Appends as soon as the job, which has loaded the table by then, changes a file."""
    output, rows = history.output, new_rows(history, 2)
    names = set(output.directory.iterdir())
    while not job.done() and set(output.directory.iterdir()) == names:
        time.sleep(0.002)
    history.coverage["appends that began during a job"] += not job.done()
    while True:
        with contextlib.suppress(CommitFailedException):
            output.load().append(data.arrow(rows))
            return rows


def race(history: History, verb: str, at: int) -> str:
    """Kills a job before one of its changes, and repeats it. Returns when the kill came."""
    output, (arguments, change) = history.output, job_of(history, verb)
    arguments += history.scratch()
    num_snapshots = len(output.load().snapshots())
    history.log.append(f"killed at change {at}, next to pyiceberg: {shlex.join(['sluice', *arguments])}")
    with ThreadPoolExecutor() as pool:
        job = pool.submit(output.run_killed, arguments, at)
        old = history.state.rows + append_during(job, history)
    code, messages = job.result()
    assert code in (0, -signal.SIGKILL), f"expected success or a kill, got the exit code {code}: {messages}"
    has_committed = len(output.load().snapshots()) > num_snapshots + 1
    when = "after the end" if code == 0 else "after the commit" if has_committed else "before the commit"
    new = change.applied_to(old)
    checks.same_rows(f"pyiceberg {when}", history.read().rows, old if when == "before the commit" else new)
    history.sluice(arguments)
    history.state = history.read()
    checks.same_rows("pyiceberg after the repetition", history.state.rows, new)
    history.coverage[f"races with a kill {when}"] += 1
    return when


def finish(history: History) -> None:
    """Ends a history with a race. Then Spark reads the table and changes it, and Sluice reads that."""
    output, rng = history.output, history.rng
    race(history, rng.choice(VERBS), rng.randrange(2 * output.num_changes))
    checks.same_rows("Spark", output.read_otherwise(), history.state.rows)
    output.writers = [output.spark]
    history.let_another_write()
    checks.same_rows("sluice read after Spark", history.read_by_sluice(), history.state.rows)


def sweep(site: Site, verb: str, coverage: collections.Counter[str]) -> None:
    """Kills a job before each of its changes, each time in a new table."""
    seen: collections.Counter[str] = collections.Counter()
    for at in itertools.count():
        work, rng = site.work / f"{site.catalog}_{verb}_{at}", random.Random(verb)
        work.mkdir()
        output = SqlIceberg(site, work, rng)
        history = History(output, work, rng, coverage)
        output.create_by_pyiceberg()
        for _ in range(2):
            history.state.rows += new_rows(history, 2)
            output.load().append(data.arrow(history.state.rows[-2:]))
        try:
            seen[race(history, verb, at)] += 1
        except Exception:
            print(*history.log, sep="\n")
            raise
        shutil.rmtree(work)
        if seen["after the end"]:
            break
    assert len(seen) == 3, f"expected kills before and after the commit of {verb}, got {seen}"
    print(f"{site.catalog}: kills of {verb}: {dict(seen)}")
