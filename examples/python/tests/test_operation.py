# SPDX-License-Identifier: MIT
"""Periodic jobs, jobs that submit jobs, and what a worker reports about them."""
import sqlite3
import sys
import threading
import time

import dtss
import pytest


@pytest.fixture
def q(place):
    queue = dtss.open("jobs.db")
    yield queue
    queue.close()


@pytest.mark.parametrize("how", ["--threads=1", "--processes=1"])
def test_a_periodic_job_knows_its_scheduled_time_also_in_a_retry(place, how):
    place.write("app.py", """
        import os, dtss
        q = dtss.open("jobs.db")
        @q.every("30 0 1 1 *", tz="Europe/Berlin")
        def yearly():
            print(dtss.current().scheduled)
            assert os.path.exists("fixed")
    """)

    def work():
        return place.begin("-m", "dtss", "work", "app:q", "--until-idle", how).communicate(timeout=60)[0]

    work()
    place.dtss("schedule", "backfill", "app.yearly", "--from", "2019-06-01T00:00:00Z", "--to", "2020-06-01T00:00:00Z")
    expected = "2020-01-01 00:30:00+01:00\n" if sys.version_info >= (3, 9) else "2019-12-31 23:30:00+00:00\n"
    assert work() == expected
    place.write("fixed", "")
    place.dtss("retry", "1")
    place.run("yearly.submit()")
    assert work() == expected + "None\n"


@pytest.mark.parametrize("task, advice", [
    ("app.tock", " and `dtss cancel 1`\n"), ("app.tick", "\n"), ("other.x", None)])
def test_a_schedule_that_the_code_no_longer_declares_is_reported(place, q, caplog, task, advice):
    q.every("0 0 1 1 *")(q.task(lambda: None, name="app.tick"))
    q.work(until_idle=True)
    place.dtss("schedule", "fire", "app.tick")
    newer = dtss.open("jobs.db")
    newer.task(lambda: None, name=task)
    newer.work(until_idle=True)
    newer.close()
    assert caplog.text.count(f"`dtss schedule rm app.tick`{advice or ''}") == bool(advice)


def test_a_retry_that_submits_without_a_key_is_reported(memory, caplog):
    plain, keyed, stepped, awaited = (memory.task(lambda: None, name=name) for name in ("a", "b", "c", "d"))
    step = memory.step(lambda: stepped.submit().id)

    @memory.task(retries=1, backoff=0.001)
    async def parent():
        plain.submit(), plain.submit(), keyed.options(key="k").submit(), await awaited.asubmit()
        assert dtss.current().number == 2
        step()

    parent.submit()
    memory.work(until_idle=True)
    assert [caplog.text.count(f"attempt 2 submits {name} without a key") for name in "abcd"] == [1, 0, 0, 1]
    assert "attempt 1 submits" not in caplog.text


def test_the_failure_of_a_keyed_child_says_how_to_retry_it(place, q):
    fixed = []
    child = q.task(lambda: fixed[0], name="child")
    job = q.task(lambda: child.options(key="c").submit().result(), name="parent").submit()
    q.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="job 2 failed: IndexError.*run `dtss retry 2` first"):
        job.result()
    fixed.append("done")
    place.dtss("retry", "2"), place.dtss("retry", "1")
    q.work(until_idle=True)
    assert job.result() == "done"


def test_a_stopping_worker_says_what_it_waits_for(place):
    place.write("family.py", """
        from app import q, add
        from dtss import _worker
        _worker.STUCK_S = 0.02
        @q.task
        def parent():
            job = add.options(delay=3600).submit(1)
            open("begun", "w").close()
            job.result()
        parent.submit()
    """)
    worker = place.begin("-m", "dtss", "work", "family:q", "--processes=1")
    place.until((place.path / "begun").exists)
    worker.terminate()
    said = sorted(worker.stderr.readline() for _ in range(2))
    assert said[0].startswith("dtss: job 1 (family.parent) is waiting for job 2: ")
    assert said[1] == "dtss: waiting for 1 running job(s); send SIGTERM again to stop immediately\n"
    worker.terminate()
    assert worker.wait(30) == 143


def test_cancelling_a_job_in_a_thread_ends_its_wait(memory, monkeypatch):
    never, cleanup = memory.task(lambda: None, name="never", delay=3600), memory.task(lambda: "clean", name="cleanup")
    waiting, seen, real = threading.Event(), [], dtss._native.Hub.task
    monkeypatch.setattr(dtss._native.Hub, "task", lambda hub, id, ms=0: (ms and waiting.set(), real(hub, id, ms))[1])

    @memory.task
    def parent():
        try:
            never.submit().result(timeout=30)
        except dtss.Stopped:
            seen.append(cleanup.options(detach=True).submit().result(timeout=30))

    job = parent.submit()
    threading.Thread(target=lambda: waiting.wait(30) and job.cancel()).start()
    memory.work(until_idle=True)
    assert seen == ["clean"]


def test_a_handle_keeps_the_result_of_a_job_that_succeeded(place, q):
    job = q.task(lambda: dtss.current().job, name="own_id").submit()
    q.work(until_idle=True)
    place.dtss("retry", "1")
    assert (job.state, job.result(0)) == ("succeeded", 1)


def test_a_handle_follows_a_skipped_job_when_its_dependency_is_retried(place, q):
    fixed = []
    first = q.task(lambda: fixed[0], name="first").submit()
    then = q.task(lambda: "done", name="then")
    second = then.options(after=[first]).submit()
    q.work(until_idle=True)
    assert second.state == "skipped"
    fixed.append(1)
    place.dtss("retry", "1")
    assert second.state == "blocked"
    third = then.options(after=[first]).submit()
    q.work(until_idle=True)
    assert second.result(0) == third.result(0) == "done"


def test_a_delay_does_not_depend_on_the_clock_of_the_client(memory, monkeypatch):
    monkeypatch.setattr(time, "time_ns", lambda: 10 ** 18)
    assert memory.task(lambda: None, delay=3600).submit().state == "delayed"


def test_a_key_compares_delays_exactly(q):
    task = q.task(lambda: None, name="later").options(key="k", delay=30)
    assert task.submit().id == task.submit().id
    with pytest.raises(dtss.Refused, match="job 1 has this key"):
        task.options(delay=31).submit()


def test_a_key_with_a_delay_returns_the_same_job_in_a_transaction(q):
    task, db, ids = q.task(lambda: None, name="later").options(key="k", delay=30), sqlite3.connect("app.db"), []
    for _ in range(2):
        with db:
            job = task.submit(tx=db)
        ids.append(job.id)
    assert ids == [task.submit().id] * 2 and job.state == "delayed"
    db.close()


def test_an_argument_that_json_would_change_is_explained(memory):
    task = memory.task(lambda x: None)
    for value, reason in ({"a": [{7: 1}]}, "the key 7 becomes a string"), ([1, (2,)], "a tuple becomes a list"):
        with pytest.raises(dtss.Error, match=f"argument x is not a JSON value: {reason}"):
            task.submit(value)
