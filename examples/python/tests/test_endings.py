# SPDX-License-Identifier: MIT
"""What a job knows about its last attempt and its stop, and what the worker logs about it."""
import json
import logging
import re
import sqlite3
from datetime import timedelta

import pytest

import dtss

pytest_plugins = ["dtss.testing"]


def test_retries_left_and_the_log_levels_ignore_lost_attempts(place):
    assert place.run("""
        import logging, signal
        logging.basicConfig(stream=sys.stdout, format="%(levelname)s")
        logging.Formatter.formatException = lambda *_: ""

        @q.task(retries=2, backoff=0.001, name="count")
        def count():
            print(dtss.current().retries_left, flush=True)
            if dtss.current().number == 1:
                os.kill(os.getpid(), signal.SIGKILL)
            raise ValueError()

        count.submit()
        q.work(processes=1, until_idle=True)
    """).split() == ["2", "WARNING", "2", "WARNING", "1", "WARNING", "0", "ERROR"]


def test_a_worker_token_can_read_retries_left(place, on_file):
    @on_file.task(retries=2, backoff=0.001, name="count")
    def count():
        pass

    job, token = count.submit(), place.dtss("token", "create", "w", "--role", "worker").strip()
    place.run(f"""
        q = dtss.open("jobs.db", token={token!r})

        @q.task(name="count")
        def count():
            if dtss.current().retries_left:
                raise dtss.Retry()
            return dtss.current().number

        q.work(processes=1, until_idle=True)
    """)
    assert job.result(60) == 3


def test_retries_left_in_the_fixture(memory, dtss_inline):
    seen = []

    @memory.task(retries=2, soft_timeout=60, backoff_max=5)
    def count():
        seen.append(dtss.current().retries_left)
        raise dtss.Snooze(1) if len(seen) == 2 else dtss.Retry()

    assert count.submit().state == "failed" and seen == [2, 1, 1, 0]


def test_a_soft_timeout_is_an_ordinary_exception_and_a_stop_has_a_reason(place):
    assert place.run("""
        import signal

        @q.task(soft_timeout=0.05, name="soft")
        def soft(catch):
            try:
                time.sleep(60)
            except Exception as error:
                if not catch:
                    raise
                time.sleep(0.2)  # The exception does not come again.
                return type(error).__name__

        @q.task(timeout=60, name="stop")
        def stop(how):
            try:
                if how == "cancel":
                    q.job(dtss.current().job).cancel()
                if how == "shutdown":
                    os.kill(os.getppid(), signal.SIGTERM)
                time.sleep(60)
            except dtss.Stopped as stopped:
                print(stopped.reason, flush=True)
                raise

        caught, uncaught = soft.submit(True), soft.submit(False)
        stop.options(timeout=1).submit("timeout"), stop.submit("cancel"), stop.submit("shutdown")
        q.work(processes=1, stop_timeout=0)
        print(caught.result(), uncaught.info().error)
    """).splitlines() == ["timeout", "cancel", "shutdown",
                          "SoftTimeout dtss._control.SoftTimeout: the job has exceeded its soft_timeout"]


def test_wrong_uses_of_soft_timeout(memory):
    async def coroutine():
        pass

    with pytest.raises(TypeError, match="asyncio.wait_for"):
        memory.task(soft_timeout=1)(coroutine)
    with pytest.raises(ValueError, match="less than the timeout of 1 s"):
        memory.task(soft_timeout=1, timeout=1, name="late")(lambda: None)
    task = memory.task(soft_timeout=timedelta(seconds=1), name="soft")(lambda: None)
    with pytest.raises(TypeError, match="pass it to @q.task"):
        task.options(soft_timeout=2)
    with pytest.raises(dtss.Error, match="processes"):
        memory.work(until_idle=True)


def test_the_backoff_options_reach_the_scheduler(place, on_file):
    task = on_file.task(retries=9, backoff_max=timedelta(hours=1), backoff_factor=1.5, name="f")(lambda: None)
    direct = task.submit()
    with sqlite3.connect("app.db") as tx:
        in_transaction = task.options(tx=tx).submit()
    for job in direct, in_transaction:
        retry = json.loads(place.dtss("show", "--json", str(job.id)))["retry"]
        assert (retry["backoff_ms_max"], retry["multiplier"]) == (3600000, 1.5)
    with pytest.raises(ValueError, match="from 1 to 1000"):
        task.options(backoff_factor=0.5)
    with pytest.raises(dtss.Refused, match="backoff"):
        task.options(backoff=10, backoff_max=5).submit()


def test_retry_on_without_retries_warns_when_a_job_is_not_retried(memory, caplog):
    def fail(kind):
        raise {"listed": OSError, "other": KeyError, "fatal": dtss.Fatal}[kind]()

    def warnings_after(*jobs):
        memory.work(until_idle=True)
        assert all(job.state == "failed" for job in jobs)
        return [message for message in caplog.messages if "retry_on=" in message]

    task = memory.task(retry_on=(OSError, dtss.Fatal), backoff=0.001, name="a")(fail)
    never = memory.task(retry_on=OSError, retries=0, name="b")(fail)
    assert not caplog.messages
    assert not warnings_after(task.options(retries=1).submit("listed"), task.submit("other"), task.submit("fatal"),
                              never.submit("listed"))
    assert warnings_after(task.submit("listed"), task.submit("listed")) == [
        "dtss: a: retry_on= has no effect without retries=, whose default is 0, so job 5 is not retried; set retries="]


def test_a_strict_job_that_fails_after_returning_is_an_error(memory, caplog):
    job = memory.task(strict=True, retries=1, name="f")(lambda: dtss.current().warn("ignored_field")).submit()
    memory.work(until_idle=True)
    assert job.state == "failed" and [record.levelno for record in caplog.records] == [logging.ERROR]


@pytest.mark.parametrize("how", ["--threads", "--processes"])
def test_log_level_info_adds_the_start_and_each_job(place, how):
    def output(*options):
        place.run("add.submit(1)")
        return place.begin("-m", "dtss", "work", "app:q", "--until-idle", how, "1", *options).communicate(timeout=60)

    assert output() == ("", "")
    assert re.fullmatch(r".* INFO dtss: starting a worker with 1 .* for 2 task\(s\) in all queues\n"
                        r".* INFO job 2 \(app.add\) succeeded in [0-9.]+ s\n", output("--log-level", "INFO")[1])


def test_a_retry_with_another_argument_keeps_the_unset_fields(place, on_file, pydantic):
    class Patch(pydantic.BaseModel):
        name: str = ""
        mail: str = ""

    def update(ids, patch):
        return [ids[1], list(getattr(patch, "model_fields_set", None) or patch.__fields_set__)]

    update.__annotations__ = {"patch": Patch}
    job = on_file.task(update).submit([1], Patch(mail="m"))
    on_file.work(until_idle=True)
    place.dtss("retry", str(job.id), "--set", "ids=[1, 2]")
    on_file.work(until_idle=True)
    assert job.result() == [2, ["mail"]]
