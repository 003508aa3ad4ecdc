# SPDX-License-Identifier: MIT
"""Warnings reach Python's warnings module, at the caller's line, and correct use causes none."""
import asyncio
import pickle
import sqlite3
import time
import warnings
from contextlib import closing, contextmanager

import dtss
import pytest
from dtss import _declared as c
from dtss import _native


@contextmanager
def codes(*expected):
    with warnings.catch_warnings(record=True) as found:
        warnings.simplefilter("always", dtss.DtssWarning)
        yield found
    assert [(each.message.code, each.filename) for each in found] == [(code, __file__) for code in expected]


@contextmanager
def refused(code):
    with pytest.raises(dtss.Refused, match="strict: ") as error:
        yield
    assert error.value.reason == code


@pytest.fixture
def zone(monkeypatch):
    def choose(name):
        monkeypatch.setenv("TZ", name)
        time.tzset()
    yield choose
    monkeypatch.undo()
    time.tzset()


def test_an_old_job_with_a_lower_limit(any_store):
    q = any_store
    task = q.task(name="f", rate="100/s", delay=3600)(lambda: None)
    old = task.options(rate="1/h").submit()

    async def submit():
        await task.asubmit()

    with codes(*["lower_limit"] * 3) as found:
        task.submit()
        task.submit_many([(), ()])
        asyncio.run(submit())
    assert f'task {old.id} limits key "f" to a rate of 1 per ' in str(found[0].message)
    assert pickle.loads(pickle.dumps(found[0].message)).code == "lower_limit"
    with refused("lower_limit"):
        task.options(strict=True).submit()
    assert len(q.jobs()) == 5
    with codes():
        task.options(allow=["lower_limit"], strict=True, key="k").submit()
        task.options(strict=True, key="k").submit()  # The job exists already.
        task.options(rate="2/2h:2").submit()
        q.set_limit("f", rate="100/s")
        task.submit()
        task.options(concurrency=2).submit_many([(), ()])
        task.options(concurrency=1).submit()
    with codes("lower_limit"):
        task.options(concurrency=2).submit()
    with pytest.raises(ValueError, match="'typo' is not the code of a warning"):
        task.options(allow=["typo"])


def test_a_schedule_without_a_zone(memory, zone):
    def declare(when, allow=(), strict=False, **options):
        memory._schedules.clear()
        memory.every(when, name=str(time.monotonic()), **options)(task.options(allow=allow, strict=strict))
        memory.declare_schedules()

    task = memory.task(name="f")(lambda: None)
    zone("GMT0BST,M3.5.0/1,M10.5.0")  # It differs from UTC only in summer.
    for when in "0 3 * * *", "0 0 3 * * *", "* * * * Mon", "0 * 1 * *", "@daily", "@weekdays", "@at 2099-01-05 03:00":
        with codes("schedule_utc"):
            declare(when)
    with refused("schedule_utc"):
        declare("0 3 * * *", strict=True)
    with codes():
        for when in "*/5 * * * *", " 7 */2 * * *", "0 30 * * * *", "@hourly", "@every 1d", "@at 2099-01-05 03:00Z":
            declare(when)
        declare("0 3 * * *", tz="UTC")
        declare("0 3 * * *", allow=["schedule_utc"])
        zone("UTC0")
        declare("0 3 * * *")


def test_the_stored_warnings_of_a_job(on_file):
    task = on_file.task(name="f", remote=True)(lambda: None)
    with closing(_native.Hub(on_file.path, None, "worker")) as worker:
        def run(job):
            worker.slots(1, job.info().tags, 0)
            work = worker.take(30000)
            outcome = c.dtss_typed_outcome(c.sizeof(c.dtss_typed_outcome), c.DTSS_CAUSE_EXIT, warning_count=1)
            outcome.warnings[0].reason = next(value for value, code in c.WARNINGS.items() if code == "repeated_step")
            assert _native._lib.hub_fail(worker._hub, work.task, work.fence, outcome, None, 0) == 0
            worker.flush(30000)
            return job

        job, allowed, strict = (run(task.options(**each).submit())
                                for each in ({}, {"allow": ["repeated_step"]}, {"strict": True}))

    async def wait():
        await job

    with codes(*["repeated_step"] * 3) as found:
        job.result(30)
        asyncio.run(wait())
        allowed.result(30)
        with pytest.raises(dtss.Failed) as failure:
            strict.result(30)
    assert failure.value.reason == "strict"
    assert [(each.subject, str(each)) for each in job.info().warnings] == [("attempt", str(found[0].message))]
    assert job.info().error is None
    assert [len(each.warnings) for each in on_file.jobs()] == [1, 0, 1]


def test_a_dependency_on_a_debounced_job_causes_no_warning(on_file):
    task = on_file.task(name="task")(lambda value: None)
    with closing(sqlite3.connect("shop.db")) as db:
        for tx in None, db:
            first = task.options(debounce=60).submit(1, tx=tx)
            with codes():
                task.options(strict=True, after=[first]).submit(2, tx=tx)


def test_a_dependency_on_a_unique_job_of_the_transaction_is_refused(on_file):
    task = on_file.task(name="task")(lambda value: None)
    with closing(sqlite3.connect("shop.db")) as db:
        first = task.options(unique=True).submit(1, tx=db)
        with pytest.raises(dtss.Refused, match="unique=False") as error:
            task.submit(first, tx=db)
        assert error.value.reason == "doubtful_dependency"
        task.options(allow=["doubtful_dependency"]).submit(first, tx=db)
