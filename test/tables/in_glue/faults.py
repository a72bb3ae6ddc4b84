"""Kills jobs, fails their calls, and runs them next to other writers."""

import collections
import contextlib
import itertools
import signal
from collections.abc import Callable

import killing_relay
from delta_common import Row

from in_glue.histories import DATES, TEXTS, History
from in_glue.lake import CATALOG, Lake, Table, finish, require_equal, require_same
from in_glue.server import BATCHES, Call, GlueError, Hold, Object

CREATE, DELETE = "BatchCreatePartition", "BatchDeletePartition"


def shops(lake: Lake, numbers: range) -> Table:
    """Returns a new table that has some partitions."""
    table = Table(lake, f"events_{next(lake.ids)}", {"shop": "integer"}).create()
    table.append(rows_of(table, numbers))
    return table


def rows_of(table: Table, numbers: range) -> list[Row]:
    return table.new_rows((shop,) for shop in numbers)


def by_gc(table: Table) -> None:
    table.lake.sluice("gc", table.location)


def by_gc_of_the_name(table: Table) -> None:
    table.lake.sluice("gc", table.name, *CATALOG)


def by_the_next_job(table: Table) -> None:
    table.append(table.new_rows([(1,), (999,)]))


def kill(table: Table, hold: Hold, job: list[str], rows: list[Row], recover: Callable[[Table], None]) -> None:
    """Kills a job that has committed its rows, while it waits for Glue."""
    with table.lake.held(hold, *job):
        pass
    # As in any bucket, readers can see the replaced rows next to the new ones until the publication is finished.
    replaced, table.rows = set(table.shown(table.rows)), rows
    registered = {int(shop) for (shop,) in table.partitions()}
    whole = table.shown(row for row in rows if row["shop"] in registered)
    found = [row for row in table.read_by_trino() if row not in replaced]
    require_same(found, set(whole) - replaced, "the new rows of the registered partitions after a kill")
    recover(table)
    table.require(f"a kill at {hold.operation} {hold.number}, {'applied, ' * hold.applied}finished {recover.__name__}")


def check_kills_of_an_append(lake: Lake) -> None:
    for hold, recover in (
        (Hold(CREATE), by_gc),
        (Hold(CREATE), by_the_next_job),
        (Hold(CREATE, applied=True), by_gc_of_the_name),
        (Hold(CREATE, 2), by_the_next_job),
        (Hold(CREATE, 2, applied=True), by_gc),
    ):
        table = shops(lake, range(2))
        rows = rows_of(table, range(1, 112))
        job = table.job(table.file(rows), "--mode", "append", "--key", "monday")
        kill(table, hold, job, table.rows + rows, recover)
        lake.sluice(*job)
        table.require_in_trino("a repeated append")


def check_kills_of_an_overwrite(lake: Lake) -> None:
    """The job keeps a partition, adds two and drops thirty."""
    for hold, recover in (
        (Hold(CREATE), by_gc),
        (Hold(DELETE), by_the_next_job),
        (Hold(DELETE, applied=True), by_the_next_job),
        (Hold(DELETE, 2), by_gc),
    ):
        table = shops(lake, range(31))
        rows = rows_of(table, range(30, 33))
        kill(table, hold, table.job(table.file(rows), "--mode", "overwrite"), rows, recover)


def check_kills_of_a_delete_and_an_upsert(lake: Lake) -> None:
    table = shops(lake, range(3))
    job = ["delete", table.name, *CATALOG, "--where", "shop = 0 or person = 'bob'"]
    kill(table, Hold(DELETE), job, [row for row in table.rows if row["shop"] != 0 and row["person"] != "bob"], by_gc)
    moved = [row | {"shop": 7} for row in table.rows if row["shop"] == 2]
    job = table.job(table.file(moved), "--mode", "upsert", "--unique-by", "id")
    kill(table, Hold(CREATE), job, table.rows_outside([(2,)]) + moved, by_the_next_job)


def check_kills_of_a_feed(lake: Lake) -> None:
    """The next job has no new file to load, and must register the partitions nevertheless."""
    table, zone = Table(lake, "events", {"shop": "integer"}).create(), f"{lake.location}/landing"

    def by_the_same_job(table: Table) -> None:
        table.load(zone, "--new")

    for day, hold in enumerate([Hold(CREATE), Hold(CREATE, applied=True), Hold(CREATE)]):
        rows = rows_of(table, range(2 * day, 2 * day + 3))
        lake.put(f"{zone}/day{day}.csv", table.file(rows, "csv").read_bytes())
        kill(table, hold, table.job(zone, "--new"), table.rows + rows, by_the_same_job)


def check_kills_at_each_change_in_the_bucket(lake: Lake) -> None:
    """Most of these kills come before the commit, and some leave files in a directory that is not registered yet."""
    table, outcomes = shops(lake, range(2)), collections.Counter[str]()
    for point in itertools.count():
        rows = rows_of(table, range(point + 1, point + 3))  # keeps a partition, adds one and drops one
        job = table.job(table.file(rows), "--mode", "overwrite")
        code, messages = killing_relay.run([lake.binary, *job], lake.s3_port, point)
        assert code in (0, -signal.SIGKILL), f"point {point}: expected success or a kill, got {code}: {messages}"
        if code != 0 and point % 4 < 2:  # both ways meet kills before and after a change
            by_gc(table)
            is_undone = set(table.read_by_trino()) == set(table.shown(table.rows))
            outcomes["undone" if is_undone else "completed"] += 1
            table.rows = table.rows if is_undone else rows
            table.require_in_trino(f"a kill at point {point}, and gc")
        if code != 0:
            lake.sluice(*job)
        table.rows = rows
        table.require_in_trino(f"a kill at point {point}, and the same job")
        if code == 0:
            break
    print(f"{point} points; after gc: {dict(outcomes)}")
    require_equal(set(outcomes), {"undone", "completed"}, "the outcomes")


def check_history_with_throttling(lake: Lake) -> None:
    failed = collections.Counter[str]()
    codes = itertools.cycle(["ThrottlingException"] * 2 + ["InternalServiceException", "OperationTimeoutException"])

    def throttle(call: Call) -> Object:
        if call.number % 3 == 1:
            failed[call.operation] += 1
            raise GlueError(next(codes))
        return call.forward()

    with lake.glue.hooked(throttle):
        History(lake, TEXTS).play()
    assert {"GetTable", CREATE, DELETE} <= failed.keys(), f"expected failures of each kind of call, got {failed}"


def check_history_with_errors_inside_batches(lake: Lake) -> None:
    failed = collections.Counter[str]()

    def fail_a_part(call: Call) -> Object:
        if call.operation not in BATCHES or call.number % 2 == 0:
            return call.forward()
        failed[call.operation] += 1
        fails = itertools.cycle([True, False])
        return call.forward_except("InternalServiceException", lambda _: next(fails))

    with lake.glue.hooked(fail_a_part):
        History(lake, DATES).play()
    assert {CREATE, DELETE} <= failed.keys(), f"expected errors in each kind of batch, got {failed}"


def check_lost_answers(lake: Lake) -> None:
    """The repeated calls get AlreadyExists and EntityNotFound for the job's own changes."""

    def lose_the_first(call: Call) -> Object:
        answer = call.forward()
        if call.operation in (CREATE, DELETE) and call.number == 1:
            raise ConnectionError
        return answer

    table = shops(lake, range(3))
    table.rows = rows_of(table, range(2, 5))
    with lake.glue.hooked(lose_the_first):
        table.load(table.file(table.rows), "--mode", "overwrite")
    table.require("lost answers")


def check_a_final_error_inside_a_batch(lake: Lake) -> None:
    def refuse_one(call: Call) -> Object:
        if call.operation != CREATE:
            return call.forward()
        return call.forward_except("ResourceNumberLimitExceededException", lambda values: values == ["3"])

    for recover in by_gc, by_the_next_job:
        table = shops(lake, range(2))
        rows = rows_of(table, range(1, 5))
        with lake.glue.hooked(refuse_one):
            message = lake.sluice(*table.job(table.file(rows), "--mode", "append"), codes=(1, 2))
        assert "ResourceNumberLimitExceeded" in message, f"expected Glue's error in the message, got {message}"
        table.rows += rows
        recover(table)
        table.require(f"a refused partition, finished {recover.__name__}")


def check_two_jobs_at_once(lake: Lake) -> None:
    """The second job fills a partition that the first is about to create or to drop."""
    for hold in Hold(CREATE), Hold(DELETE):
        table = shops(lake, range(2))
        first, second = rows_of(table, range(1, 3)), rows_of(table, range(4))
        append = table.job(table.file(second), "--mode", "append")
        with lake.held(hold, *table.job(table.file(first), "--mode", "overwrite")) as holder:
            lake.sluice(*append, codes=(4,))
            with lake.started(*append, "--wait") as waiter:
                assert waiter.stdout
                assert any("wait" in line for line in waiter.stdout), "expected that the second job says that it waits"
                hold.release()
                finish(holder)
                finish(waiter)
        table.rows = first + second
        table.require(f"a second job during {hold.operation}")


def check_jobs_that_race(lake: Lake) -> None:
    """All jobs bring the same new partitions. In the first round, they also all find the table missing."""
    table = Table(lake, "events", {"shop": "integer"})
    for first in range(0, 9, 3):
        with contextlib.ExitStack() as stack:
            jobs = []
            for _ in range(3):
                rows = rows_of(table, range(first, first + 4))
                options = ["--mode", "append", "--format", "parquet", "--partition-by", "shop", "--wait"]
                jobs.append(stack.enter_context(lake.started(*table.job(table.file(rows), *options))))
                table.rows += rows
            for job in jobs:
                finish(job)
        table.require("three jobs at once")


def check_trino_registers_the_partition_first(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    rows, hold = table.new_rows([("same",), ("ours",)]), Hold(CREATE)
    with lake.held(hold, *table.job(table.file(rows), "--mode", "append")) as job:
        lake.trino(f"CALL hive.system.register_partition({table.naming('same')}, '{table.location}/city=same')")
        hold.release()
        finish(job)
    table.rows += rows
    table.require("a registration at the same location")

    rows, hold = table.new_rows([("far",)]), Hold(CREATE)
    with lake.held(hold, *table.job(table.file(rows), "--mode", "append")) as job:
        table.register_elsewhere("far")
        hold.release()
        message = finish(job, codes=(1, 2, 4, 5))  # no reader finds the job's rows, so it must not succeed
    for advice in "city=far", "drop that partition", "sluice gc":
        assert advice in message, f"expected {advice!r} in the message, got {message}"
    table.require("a registration at another location")
    table.unregister("far")
    by_gc(table)
    table.rows += rows
    table.require("the advice of the message")
