# SPDX-License-Identifier: MIT
"""dtss.open(inline=True)"""
import asyncio
import gc
import sqlite3
import threading
from contextlib import closing
from datetime import timedelta
from decimal import Decimal
from unittest import mock

import dtss
import pytest

pytest_plugins = ["dtss.testing"]


@pytest.fixture
def q():
    with closing(dtss.open(inline=True)) as queue:
        yield queue


def test_a_job_runs_at_once_in_the_thread_and_transaction_of_its_caller(q):
    db = sqlite3.connect(":memory:")  # It refuses other threads.
    db.execute("CREATE TABLE t(n)")
    db.execute("INSERT INTO t VALUES (1)")
    count = q.task(name="count")(lambda: db.execute("SELECT count(*) FROM t").fetchone()[0])
    jobs = [count.submit(tx=db), *count.options(tx=db).submit_many([()]), asyncio.run(count.asubmit(tx=db))]
    assert db.in_transaction and [(job.state, job.result()) for job in jobs] == [("succeeded", 1)] * 3
    db.close()


def test_an_async_transaction_is_not_used(q, monkeypatch):
    monkeypatch.setattr(dtss._async_tx, "is_async", lambda tx: True)
    assert asyncio.run(q.task(name="one")(lambda: 1).asubmit(tx=object())).result() == 1


def test_middleware_runs_and_tags_and_timeouts_do_not_apply(q):
    q.around(lambda call, proceed: proceed() + 1)
    assert q.task(name="one", tags=["gpu"], timeout=0.001, debounce=60)(lambda: 1).submit().result() == 2


def test_values_go_through_json(q):
    @q.task
    def double(prices: list, price: Decimal) -> Decimal:
        prices.clear()
        return 2 * price

    prices = [1]
    assert double.submit(prices, Decimal("1.50")).result() == Decimal("3.00") and prices == [1]
    with pytest.raises(dtss.Error):
        double.submit([object()], Decimal(1))
    with pytest.raises(dtss.Error, match="has succeeded, but .* not a JSON value"):
        q.task(name="opaque")(lambda: object()).submit().result()


def test_retries_snoozes_and_delays_take_no_time_and_steps_are_replayed(q):
    numbers, charges = [], []
    charge = q.step(name="charge")(lambda: charges.append(1))

    @q.task(retries=2, backoff=3600, delay=timedelta(days=1))
    def flaky():
        charge()
        numbers.append(dtss.current().number)
        if len(numbers) < 4:
            raise [OSError(), dtss.Snooze(3600), dtss.Retry(after=3600)][len(numbers) - 1]
        return "done"

    assert flaky.submit().result() == "done" and (numbers, charges) == ([1, 2, 2, 3], [1])


def outcomes(q):
    @q.task(retries=1, backoff=0.001, retry_on=ZeroDivisionError)
    def divide(a, b):
        return a / b

    half, broken = divide.submit(1, 2), divide.submit(1, 0)
    jobs = [half, broken, divide.submit("a", 1), divide.submit(half, 2), divide.submit(broken, 1),
            divide.options(after=[broken], when="failed").submit(6, 2)]
    q.work(until_idle=True)
    for job in jobs:
        try:
            yield job.result()
        except dtss.Failed as error:
            yield str(error), vars(error), job.info().attempts


def test_results_failures_and_dependencies_are_those_of_a_worker(q, memory):
    assert list(outcomes(q)) == list(outcomes(memory))


def test_jobs_submit_jobs(q):
    @q.task
    def factorial(n):
        return n * factorial.submit(n - 1).result() if n else 1

    @q.task
    async def fetch(n):
        return factorial.submit(n).result() + (await (await fetch.asubmit(n - 1)) if n else 0)

    assert factorial.submit(5).result() == 120 and fetch.submit(3).result() == 10


def test_a_job_cannot_wait_for_itself_or_depend_on_itself(q):
    waits = q.task(name="waits")(lambda: q.job(dtss.current().job).result())
    depends = q.task(name="depends")(lambda: waits.options(after=[q.job(dtss.current().job)]).submit())
    for task, text in (waits, "cannot let job 1 wait for job 1"), (depends, "cannot depend on a job that is still"):
        with pytest.raises(dtss.Failed, match=text):
            task.submit().result()


def test_a_job_that_always_submits_itself_ends(q):
    @q.task(retries=1)
    def poll():
        poll.options(delay=60).submit()

    assert poll.submit().state == "succeeded"
    with pytest.raises(dtss.Failed, match="more than 50 levels deep"):
        q.job(50).result()


def test_another_thread_can_wait_for_a_running_job(q):
    started, may_end = threading.Event(), threading.Event()
    slow = q.task(name="slow", key="once")(lambda: started.set() or may_end.wait(60))
    thread = threading.Thread(target=slow.submit)
    thread.start()
    assert started.wait(60)
    with pytest.raises(TimeoutError):
        (job := slow.submit()).result(0.01)
    may_end.set()
    assert job.result(60) is True
    thread.join()


def test_it_needs_no_store_or_pytest_logs_once_and_survives_a_fork(place):
    program = place.begin("-c", """if True:
        import os, sys, dtss
        q = dtss.open("jobs.db", inline=True)
        one = q.task(name="one")(lambda: 1)
        print(one.submit().result(), q.close(), one.submit().result(), "pytest" in sys.modules, flush=True)
        if os.fork() == 0:
            print(one.submit().result())
        else:
            os.wait()
    """)
    assert program.communicate(timeout=60) == (
        "1 None 1 False\n1\n", "dtss: the queue is inline, so jobs run inside submit() and are not durable\n")
    assert not list(place.path.glob("jobs.db*"))


def test_only_the_newest_jobs_are_kept(q, monkeypatch):
    monkeypatch.setattr(dtss._inline, "KEPT_MAX", 3)
    child = q.task(name="child", key=lambda n: str(n))(lambda n: n)
    parent = q.task(name="parent")(lambda: [child.submit(n).id for n in range(10)]).submit()
    gc.collect()
    assert [job.id for job in q.jobs()] == [11, 10, parent.id] and parent.result()[0] == 2
    assert (len(q._hub._keys), len(q._hub._running)) == (2, 3)
    with pytest.raises(dtss.Refused, match="job 2 was not found"):
        q.job(2).result()


def test_the_fixture_keeps_every_run(monkeypatch, request):
    monkeypatch.setattr(dtss._inline, "KEPT_MAX", 3)
    inline = request.getfixturevalue("dtss_inline")
    assert dtss.open().task(name="same")(lambda n: n).submit_many(zip(range(5))).results() == [0, 1, 2, 3, 4]
    assert len(inline.runs) == 5


def test_close_runs_the_stop_hooks_and_forgets_keys(q):
    events = []
    q.on_start(lambda: events.append("start"))
    q.on_stop(lambda: events.append("stop"))
    once = q.task(name="once", key="k")(lambda: events.append("job"))
    assert once.submit().id == once.submit().id
    q.close()
    once.submit()
    assert events == ["start", "job", "stop", "start", "job"]


def test_ctrl_c_reaches_the_caller(q):
    function = mock.Mock(side_effect=KeyboardInterrupt)
    with pytest.raises(KeyboardInterrupt):
        q.task(name="interrupted", retries=3)(lambda: function()).submit()
    assert function.call_count == 1 and dtss.current() is None


def test_schedules_and_limits_are_checked_and_have_no_effect(q):
    tick = q.every("* * * * *")(q.task(name="tick")(lambda: 1))
    q.declare_schedules()
    q.pause()
    q.set_limit("db", concurrency=1)
    assert (q.prune_schedules(), q.limits(), q.jobs(), tick.submit().result()) == ([], [], [], 1)
    q.every("61 * * * *")(tick)
    with pytest.raises(dtss.Refused):
        q.declare_schedules()


def test_refusals(q):
    with pytest.raises(dtss.Error, match="a worker would get none"):
        q.work()
    with pytest.raises(dtss.Error, match="an inline queue cannot run containers"):
        q.submit_container("debian:12")
    with pytest.raises(dtss.Error, match="an inline queue cannot run the remote task"):
        q.task(name="other", remote=True)(lambda: None).submit()
    with pytest.raises(ValueError, match="inline='no': expected True or False"):
        dtss.open(inline="no")


def test_an_endless_chain_fails_its_outermost_submit(q, monkeypatch):
    monkeypatch.setattr(dtss._inline, "DEEP_JOBS_MAX", 100)
    again = q.task(name="again")(lambda: again.submit().id)
    with pytest.raises(dtss.Error, match="more than 100 jobs beyond 50 levels"):
        again.submit()
    assert len(q.jobs(state="succeeded", limit=1000)) == 150 and len(q.jobs(state="cancelled")) == 1


def test_an_async_start_hook_connects_on_the_loop_of_the_application(q):
    loops = []  # A connection works only on the loop that has opened it.

    @q.on_start
    async def connect():
        loops.append(asyncio.get_running_loop())

    @q.task
    async def query():
        return loops[-1] is asyncio.get_running_loop()

    async def view():
        return await (await query.asubmit()), await query()

    assert asyncio.run(view()) == (True, True) and len(loops) == 1
    assert query.submit().result() and query.submit().result() and len(loops) == 2


def test_the_fixture_lets_a_test_cancel_a_finished_job(dtss_inline):
    job = dtss.open().task(name="one")(lambda: 1).submit()
    job.cancel()
    assert job.result() == 1
