# SPDX-License-Identifier: MIT
"""Retry control, progress and log records."""
import json
import logging
import pickle
import time

import pytest

import dtss


def test_fatal_fails_without_further_attempts(any_store):
    @any_store.task(retries=5)
    def charge():
        raise dtss.Fatal("the card was declined")

    job = charge.submit()
    any_store.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="^job 1 failed: the card was declined$"):
        job.result()
    assert job.info().attempts == 1


def test_promote_ends_a_delay(any_store):
    @any_store.task
    def remind():
        return "done"

    job = remind.options(delay=3600).submit()
    with pytest.raises(dtss.Refused, match=r"promote\(\) ends its delay"):
        job.retry()
    job.promote()
    with pytest.raises(dtss.Refused):
        job.promote()
    any_store.work(until_idle=True)
    assert job.result() == "done"


def test_retry_replaces_the_backoff_and_counts_as_an_attempt(any_store):
    starts = []

    @any_store.task(retries=2, backoff=3600, retry_on=KeyError)
    def poll():
        starts.append((dtss.current().number, time.monotonic()))
        raise dtss.Retry("not yet", after=0.05)

    job = poll.submit()
    any_store.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="failed: not yet, but it has no retries left"):
        job.result()
    assert [number for number, _ in starts] == [1, 2, 3]
    assert starts[2][1] - starts[0][1] >= 0.1


def test_retry_without_retries_explains_the_failure(memory):
    @memory.task
    def poll():
        raise dtss.Retry(after=1)

    job = poll.submit()
    memory.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="it has no retries left; increase retries="):
        job.result()


def test_a_snooze_uses_no_retry_and_leaves_no_attempt(any_store):
    numbers = []

    @any_store.task(retries=1, backoff=0.001)
    def poll():
        numbers.append(dtss.current().number)
        if len(numbers) == 3:
            raise OSError("a real failure")
        if len(numbers) < 6:
            raise dtss.Snooze(0.001)
        return "done"

    job = poll.submit()
    any_store.work(until_idle=True)
    assert job.result(0) == "done"
    assert numbers == [1, 1, 1, 2, 2, 2]
    assert (job.info().attempts, job.info().snoozes) == (2, 4)


def test_snoozes_beyond_the_attempt_limit_leave_one_attempt(memory):
    left = iter(range(1_100))

    @memory.task
    def poll():
        for _ in left:
            raise dtss.Snooze(0)

    job = poll.submit()
    memory.work(until_idle=True)
    assert (job.state, job.info().attempts, job.info().snoozes) == ("succeeded", 1, 1_100)


def test_retry_on_selects_exception_types(memory):
    @memory.task(retries=2, backoff=0.001, retry_on=(OSError, KeyError))
    def fail(kind):
        raise {"subclass": ConnectionError, "other": ValueError}[kind]("no")

    jobs = [fail.submit("subclass"), fail.options(priority=1).submit("other")]
    memory.work(until_idle=True)
    assert [(job.state, job.info().attempts) for job in jobs] == [("failed", 3), ("failed", 1)]
    with pytest.raises(TypeError, match="pass it to @q.task"):
        fail.options(retry_on=OSError)
    with pytest.raises(TypeError, match="expected an exception class"):
        memory.task(name="other", retry_on="OSError")(print)


@pytest.mark.parametrize("make", [lambda: dtss.Snooze(-1), lambda: dtss.Snooze("5"), lambda: dtss.Snooze(float("nan")),
                                  lambda: dtss.Retry(after=10 ** 9), lambda: dtss.Retry(5)])
def test_bad_delays_are_rejected(make):
    with pytest.raises((ValueError, TypeError), match="seconds|SECONDS"):
        make()


def test_the_exceptions_can_be_pickled():
    assert pickle.loads(pickle.dumps(dtss.Retry("why", after=2))).after == 2
    assert pickle.loads(pickle.dumps(dtss.Snooze(3))).seconds == 3


def test_progress_and_snoozes_of_a_child_process(place):
    place.write("app.py", """
        import os, time, dtss
        q = dtss.open("jobs.db")

        @q.task
        def export():
            if not os.path.exists("snoozed"):
                open("snoozed", "w").close()
                raise dtss.Snooze(0)
            for done in range(1, 41):
                dtss.current().progress(done, 50, "é" * 200)
            while not os.path.exists("seen"):
                time.sleep(0.01)
    """)
    place.run("export.submit()")
    worker = place.begin("-m", "dtss", "work", "app:q", "--processes", "1", "--until-idle")
    q = dtss.open("jobs.db")
    place.until(lambda: q.job(1).info().progress == (40, 50, "é" * 127))
    assert json.loads(place.dtss("show", "1", "--json"))["progress"]["done"] == 40
    place.write("seen", "")
    assert worker.communicate(timeout=60) == ("", "")
    assert (q.job(1).state, q.job(1).info().snoozes, q.job(1).info().progress) == ("succeeded", 1, None)
    q.close()


@pytest.mark.parametrize("values, shown", [
    ((128, 100), (128, 128, "")), ((0.5, 1), (50, 100, "")), ((700.5, 1e3, 7), (700, 1000, "7")),
    ((1, 2, None), (1, 2, "")), ((2 ** 64, 1), (2 ** 53 - 1, 2 ** 53 - 1, ""))])
def test_unusual_progress_is_reported(memory, caplog, values, shown):
    @memory.task
    def report():
        dtss.progress(*values)
        while not (progress := memory.job(dtss.current().job).info().progress):
            pass
        return list(progress)

    job = report.submit()
    memory.work(until_idle=True)
    assert tuple(job.result()) == shown and not caplog.records


def test_bad_progress_warns_once(memory, caplog):
    calls = [(-1,), (1, -1), ("1",), (None,), (float("nan"), 3), (float("inf"),)]
    job = memory.task(name="report")(lambda: len([dtss.progress(*values) for values in calls])).submit()
    memory.work(until_idle=True)
    assert job.result() == len(calls) and caplog.text.count("progress() has ignored a call") == 1


def test_log_records_carry_the_job(memory, caplog):
    @memory.task(name="plain")
    def plain():
        logging.getLogger("app").warning("inside")

    @memory.task(name="coroutine")
    async def coroutine():
        logging.getLogger("app").warning("inside")

    plain.submit(), coroutine.submit()
    memory.work(until_idle=True)
    logging.getLogger("app").warning("outside")
    assert [(record.dtss_job, record.dtss_task, record.dtss_attempt) for record in caplog.records] == [
        (1, "plain", 1), (2, "coroutine", 1), (None, None, None)]


@pytest.mark.parametrize("runner", ["threads=1", "processes=1"])
def test_a_step_is_not_repeated_after_a_snooze(place, runner):
    place.write("app.py", """
        import dtss
        q = dtss.open("jobs.db")

        @q.step
        def charge():
            with open("charges", "a") as file:
                file.write("x")

        @q.task
        def pay():
            charge()
            if q.job(dtss.current().job).info().snoozes < 2:
                raise dtss.Snooze(0.001)
    """)
    assert place.run(f"""
        job = pay.submit()
        q.work({runner}, until_idle=True)
        print(job.state, job.info().snoozes, open("charges").read())
    """) == "succeeded 2 x\n"
