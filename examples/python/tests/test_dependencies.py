# SPDX-License-Identifier: MIT
"""Failure handlers, fan-ins with failed parts, and dependencies inside one SQLite transaction."""
import asyncio
import sqlite3
import uuid
from typing import List, Union

import pytest

import dtss
from dtss.testing import dtss_inline  # noqa: F401


def tasks_of(q):
    @q.task(name="invert", retries=1, backoff=0.001)
    def invert(n):
        return 1 / n

    @q.task(name="show")
    def show(value=None):
        return [f"{part.job_id} {part.state}" if isinstance(part, dtss.Failed) else part
                for part in (value if isinstance(value, list) else [value])]

    return invert, show


def check_conditions(q):
    invert, show = tasks_of(q)
    good, bad = invert.submit(2), invert.submit(0)
    skipped = invert.submit(bad)
    handlers = [show.options(when="failed").submit(job) for job in (good, bad)]
    after = show.options(when="failed", after=[bad]).submit(1)
    fan_in, empty = (show.options(when="finished").submit(parts) for parts in ([good, bad, skipped], []))
    q.work(until_idle=True)
    assert (handlers[0].state, handlers[1].result(), after.result()) == ("skipped", [f"{bad.id} failed"], [1])
    assert (fan_in.result(), empty.result()) == ([0.5, f"{bad.id} failed", f"{skipped.id} skipped"], [])
    assert (bad.info().attempts, handlers[1].info().attempts) == (2, 1)


def test_conditions(any_store):
    check_conditions(any_store)


def test_conditions_inline(dtss_inline):  # noqa: F811
    check_conditions(dtss.open())


def test_a_handler_runs_after_the_workers_of_a_job_have_died(place):
    place.write("app.py", """
        import os, dtss
        q = dtss.open("jobs.db")
        crash = q.task(name="crash")(lambda: os.kill(os.getpid(), 9))
        alert = q.task(name="alert")(lambda failure: failure.state)
    """)
    assert place.run("""
        import subprocess, sys
        handler = alert.options(when="failed").submit(crash.submit())
        while handler.state != "succeeded":
            subprocess.run([sys.executable, "-c", "import app; app.q.work(until_idle=True)"])
        print(handler.result(), handler.info().attempts)
    """) == "quarantined 1\n"


def test_after_a_manual_retry_a_fan_in_gets_the_result_and_a_handler_the_failure(memory):
    outcomes = [0, 1]
    flaky, show = memory.task(name="flaky")(lambda: 1 / outcomes.pop(0)), tasks_of(memory)[1]
    job = flaky.submit()
    waiting = [show.options(when=when, queue="later").submit(job) for when in ("finished", "failed")]
    memory.work(until_idle=True, queues=["default"])
    job.retry()
    memory.work(until_idle=True, queues=["default"])
    memory.work(until_idle=True)
    assert [each.result() for each in waiting] == [[1], [f"{job.id} failed"]]


def test_failures_among_converted_results(memory):
    @memory.task
    def parse(text) -> uuid.UUID:
        return uuid.UUID(text)

    @memory.task
    def kinds(parts: List[Union[uuid.UUID, dtss.Failed]]):
        return [type(part).__name__ for part in parts]

    job = kinds.options(when="finished").submit(parse.submit_many([("1" * 32,), ("",)]))
    memory.work(until_idle=True)
    assert job.result() == ["UUID", "Failed"]


def test_bad_conditions(memory):
    invert, show = tasks_of(memory)
    with pytest.raises(ValueError, match="when='always': expected one of succeeded, finished, failed"):
        show.options(when="always")
    for parts in [], [invert.submit(1), invert.submit(2)]:
        with pytest.raises(ValueError, match="needs exactly one job"):
            show.options(when="failed").submit(parts)
    with pytest.raises(dtss.Error, match="a raw task cannot receive a failure"):
        memory.task(name="raw", raw=True, when="failed")(lambda data: data).submit(invert.submit(1))


def test_async_info_and_cancel(memory):
    async def main():
        job = await tasks_of(memory)[0].asubmit(1)
        await job.acancel()
        return (await job.ainfo()).state

    assert asyncio.run(main()) == "cancelled"


@pytest.fixture(params=["read_only_sql", "sql"])
def db(request, on_file):
    """An application's database with each kind of outbox table."""
    connection = sqlite3.connect("app.db")
    connection.execute("CREATE TABLE orders(id)")
    on_file.jobs()
    path = connection.execute("PRAGMA database_list").fetchone()[2]
    connection.executescript(on_file._outboxes._request("POST", "/outboxes", path.encode())[request.param])
    yield connection
    connection.close()


def check_transaction(q, db):
    invert, show = tasks_of(q)
    with db:
        first, bad = invert.submit(2, tx=db), invert.submit(0, tx=db)
        parts = invert.options(tx=db).submit_many([(first,), (4,)])
        twins = [invert.options(key="once").submit(8, tx=db) for _ in range(2)]
        last = show.submit([*parts, invert.submit(1), first, *twins, '{"$row":1}'], tx=db)
        plain = show.options(after=[last]).submit({"$row": 1}, tx=db)
        handler = show.options(when="failed").submit(bad, tx=db)
    q.work(until_idle=True)
    assert last.result(0) == [2, 0.25, 1, 0.5, 0.125, 0.125, '{"$row":1}']
    assert (plain.result(0), handler.result(0)) == ([{"$row": 1}], [f"{bad.id} failed"])


def test_a_chain_and_a_fan_in_in_one_transaction(on_file, db):
    check_transaction(on_file, db)


def test_a_chain_in_one_transaction_inline(dtss_inline):  # noqa: F811
    check_transaction(dtss.open(), sqlite3.connect(":memory:"))


def test_a_row_waits_for_a_row_of_a_full_queue(on_file, db):
    invert, show = tasks_of(on_file)
    on_file.set_queue("full", max_waiting=1)
    blocker = invert.options(queue="full", delay=3600).submit(1)
    with db:
        child = show.submit(invert.options(queue="full").submit(2, tx=db), tx=db)
        other = invert.submit(1, tx=db)
    assert other.id == blocker.id + 1
    blocker.cancel()
    on_file.work(until_idle=True)
    assert child.result(0) == [0.5]


def test_a_row_needs_the_rows_that_it_depends_on(on_file, db):
    invert, show = tasks_of(on_file)
    lost = invert.submit(1, tx=db)
    db.rollback()
    invert.options(key="taken").submit(1)
    with pytest.raises(dtss.Uncommitted, match="a job that it depends on has no ID"):
        show.submit(lost, tx=db)
    with db:
        db.execute("""INSERT INTO dtss_outbox(task, payload) VALUES ('{"after_refs": ["unknown"]}', '')""")
        child = show.submit(invert.options(key="taken").submit(2, tx=db), tx=db)
    with pytest.raises(dtss.Error, match="a row that this one depends on was rejected"):
        child.id
    assert [job.state for job in on_file.jobs()] == ["failed", "failed", "failed", "ready"]
