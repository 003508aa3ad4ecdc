# SPDX-License-Identifier: MIT
"""Durable tasks. The tests with the fixture `flows` run inline, on a thread worker and on a process worker."""
import logging
import sqlite3
import time
from contextlib import closing
from datetime import datetime, timedelta, timezone

import dtss
import pytest
from durable_app import Review

pytest_plugins = ["dtss.testing"]


def test_a_workflow_does_each_thing_once_and_holds_no_slot(flows, tmp_path):
    jobs = [flows.publish.submit("a b"), flows.publish.submit("c")]
    for job in jobs:
        flows.waits(job)
    assert jobs[0].state == "delayed" and "review" in jobs[0].why()
    with pytest.raises(TimeoutError):
        jobs[0].result(0.01)
    for job in jobs:
        flows.q.job(job.ref).send("review", {"delay": 0.01}, key="request")
    assert [job.result(30) for job in jobs] == ["upload A B 2", "upload C 1"]
    assert sorted(flows.effects()) == ["A B", "C", "summarize a", "summarize b", "summarize c", "upload A B 2",
                                       "upload C 1"]
    assert flows.publish.submit("d", 0.02).result(30) == "expired"
    assert not list(tmp_path.glob("middleware-saw-*")) and not jobs[0].info().warnings


def test_messages_keep_their_order_and_a_key_acts_once(flows):
    job = flows.collect.options(key="basket").submit(3)
    dependent = flows.summarize.options(after=[job]).submit("after")
    job.send("other", "never read")
    job.send("item", 1, key="first")
    job.send("item", 1, key="first")
    flows.q.job(key="basket").send("item", {"two": [2]})
    assert dependent.state == "blocked"
    job.send("item")
    assert (flows.q.job(key="basket").result(30), dependent.result(30)) == ([1, {"two": [2]}, None], "AFTER")
    for recipient, reason in (job, "task_finished"), (flows.q.job(key="nobody"), "NOT_FOUND"):
        with pytest.raises(dtss.Refused) as refusal:
            recipient.send("item")
        assert refusal.value.reason == reason

    job = flows.typed.submit()
    job.send("review", "fine")
    job.send("review", Review("ann", (1, 2)))
    problem, review = job.result(30)
    assert problem.startswith("message 'review' does not match") and review == repr(Review("ann", (1, 2)))


def test_a_retry_skips_a_message_that_has_failed_the_job(flows, tmp_path):
    def failed_by(value):
        job = flows.reviewed.submit()
        job.send("review", value)
        with pytest.raises(dtss.Failed, match="message 'review' .* send a corrected one"):
            job.result(30)
        return job.retry()

    good = Review("ann", (1, 2))
    job = failed_by(True)
    job.send("review", good)
    job.send("review", "second")
    assert job.result(30) == [repr(good), "second"] and not job.info().warnings and flows.effects() == ["before"]

    job = flows.areviewed.submit()
    job.send("review", True)
    job.send("review", good)
    assert job.result(30) == repr(good)

    job = flows.reviewed.submit()
    job.send("review", {"reviewer": 1})
    with pytest.raises(dtss.Failed):
        job.result(30)
    (tmp_path / "deployed").touch()
    job = job.retry()
    job.send("review", "second")
    assert job.result(30) == ["{'reviewer': 1}", "second"] and not job.info().warnings


def test_a_message_that_the_job_has_acted_on_is_never_skipped(flows, place, tmp_path):
    retyped, compensating = flows.retyped.submit(), flows.compensating.submit()
    retyped.send("review", "fine")
    place.until(lambda: "'go'" in retyped.why().replace('"', "'"))
    (tmp_path / "deployed").touch()
    retyped.send("review", 1)
    retyped.send("go")
    compensating.send("review", True)
    for job in retyped, compensating:
        with pytest.raises(dtss.Failed):
            job.result(30)
        with pytest.raises(dtss.Failed, match="message 'review'"):
            job.retry().result(30)
    assert flows.effects() == ["'fine'", "refund"]


@pytest.mark.parametrize("is_deployed", [True, False])
def test_a_message_with_an_unknown_field_waits_for_other_code(flows, place, tmp_path, is_deployed):
    newer, good = {"reviewer": "bob", "points": [], "dry_run": True}, Review("ann", ())
    job = flows.reviewed.submit()
    job.send("review", newer)
    if flows.mode == "inline":  # There is no other code.
        with pytest.raises(dtss.Failed, match="has no field dry_run"):
            job.result(30)
    else:
        place.until(lambda: "has no field dry_run" in job.why())
        if not is_deployed:
            job.cancel()
    if is_deployed:
        (tmp_path / "deployed").touch()
    if flows.mode == "inline" or not is_deployed:
        job = job.retry()
    job.send("review", good)
    if is_deployed:
        assert job.result(30) == [repr(newer), {"reviewer": "ann", "points": []}]
    else:
        job.send("review", "second")
        assert job.result(30) == [repr(good), "second"]


def test_errors_and_warnings_show_no_internal_names(flows, place, tmp_path):
    with pytest.raises(dtss.Failed, match="the results of the awaited jobs exceed .*16 MiB.*; return less"):
        flows.greedy.submit().result(60)
    job = flows.restless.submit()
    flows.waits(job)
    (tmp_path / "deployed").touch()
    job.send("go")
    with pytest.warns(dtss.DtssWarning, match="^[^#]*sleep[^#]*$"):
        job.result(30)


def test_code_that_unwinds_or_catches_the_suspension_starts_no_step(flows):
    job = flows.stubborn.submit()
    flows.waits(job)
    assert flows.effects() == []
    job.send("go")
    assert (job.result(30), flows.effects()) == ("after", ["after", "cleanup"])


def test_a_job_sends_once_and_replays_a_refusal(flows):
    recipient = flows.collect.submit(2)
    assert (flows.tell.submit(recipient.id, 2).result(30), recipient.result()) == ("task_finished", ["same"] * 2)
    recipient = flows.collect.submit(2)
    flows.plain_tell.submit(recipient.id).result(30)
    recipient.send("item", "last")
    assert recipient.result(30) == ["once", "last"]


def test_a_step_is_retried_and_its_final_error_is_replayed(flows, tmp_path):
    def run(*arguments):
        (tmp_path / "effects").write_text("")
        return flows.saga.submit(*arguments).result(30), " ".join(flows.effects())

    assert run(2) == ("ship", "reserve charge charge charge ship")
    assert run(3) == (["charge", "ConnectionError", "the bank is down"], "reserve charge charge charge refund")
    assert run(3, False) == ("ship", "reserve charge charge charge charge ship")  # The job's retry runs the step again.
    with pytest.raises(dtss.Failed, match="step charge failed: ConnectionError: the bank is down"):
        run(9, False)
    assert flows.patient.submit().result(30) == "ready" and flows.effects().count("poll") == 3


def test_the_failure_of_a_child_is_recorded_only_if_the_parent_survives_it(flows, tmp_path):
    (tmp_path / "broken-x").touch()
    assert flows.parent.submit("x", True).result(30) == ["failed", "exit", "ValueError: cannot summarize x"]
    job = flows.parent.submit("x", False)
    with pytest.raises(dtss.Failed, match=r"cannot summarize x; retry job \d+ before this one"):
        job.result(30)
    (tmp_path / "broken-x").unlink()
    flows.q.job(flows.q.jobs(task="summarize")[0].id).retry().result(30)
    assert job.retry().result(30) == "X" and flows.effects().count("summarize x") == 3
    assert flows.q.job(flows.impatient.submit().result(30)).state == "cancelled"


@pytest.mark.parametrize("flows", ["threads"], indirect=True)
def test_a_cancelled_pipeline_continues_with_its_retry(flows):
    job = flows.delegate.submit()
    flows.waits(job, "awaiting_jobs")
    child = flows.q.job(flows.q.jobs(task="collect")[0].id)
    flows.waits(child)
    job.cancel()
    assert child.info().reason == "parent_cancelled"
    job = job.retry()
    child.send("item", 1)
    assert job.result(30) == [1]


def test_the_steps_of_other_threads_finish_before_the_suspension(flows):
    job = flows.threaded.submit()
    flows.waits(job)
    assert flows.effects() == ["a", "b", "c"]
    job.cancel()
    assert job.state == "cancelled"


def test_code_that_is_not_replay_safe_fails_even_if_it_catches_the_error(flows):
    expected = {"step": "cannot be used inside a step", "thread": "only in its own thread",
                "transaction": "cannot wait inside a database transaction", "tx": "whole transaction into a step",
                "submit": "a submit of summarize has other arguments", "send": "a send of 'item' has other arguments",
                "arguments": "completed with other arguments", "async": "works only in an async task",
                "retry": r"would repeat retry\(\)"}
    for kind, message in expected.items():
        with pytest.raises(dtss.Failed, match=message):
            flows.mistaken.submit(kind).result(30)
    assert "survived" not in flows.effects() and len(flows.q.jobs(task="summarize")) == 1
    with pytest.raises(dtss.Failed, match=r"declare not_durable with @q.task\(durable=True\)"):
        flows.not_durable.submit().result(30)


def test_a_step_that_a_deploy_has_removed_causes_a_warning(flows, place, tmp_path):
    job = flows.changed.submit()
    flows.waits(job)
    (tmp_path / "deployed").touch()
    job.send("go")
    place.until(lambda: job.state == "succeeded")
    assert [each.code for each in job.info().warnings] == ["unreplayed_steps"]


def test_bad_arguments_are_refused(memory):
    job = memory.task(name="wait", durable=True)(lambda: None).submit()
    with pytest.raises(dtss.Error, match="works only in a job"):
        dtss.sleep(1)
    with pytest.raises(dtss.Error, match="cannot have debounce="):
        memory.task(name="other", durable=True, debounce=1)(lambda: None)
    with pytest.raises(dtss.Error, match="cannot have debounce="):
        memory.tasks["wait"].options(debounce=1)
    with pytest.raises(ValueError, match="requires retries="):
        memory.step(backoff=1)(lambda: None)
    with pytest.raises(ValueError, match="1 to 128 bytes"):
        job.send("")
    with pytest.raises(dtss.Refused, match="65538 bytes; the limit is 65536"):
        job.send("big", "x" * 65536)
    with pytest.raises(dtss.Error, match="the value of message 'odd' is not a JSON value"):
        job.send("odd", object())
    with pytest.raises(TypeError, match="expected the id or the ref"):
        memory.job(1, key="both")


def test_a_suspension_is_not_logged_and_a_resumed_job_does_not_expire(memory, caplog):
    caplog.set_level(logging.INFO)
    expires = datetime.now(timezone.utc) + timedelta(seconds=1)

    @memory.task(name="nap", durable=True, expires=expires)
    def nap():
        dtss.sleep(expires + timedelta(milliseconds=20))
        return time.time()

    job = nap.submit()
    memory.work(until_idle=True)
    assert job.result() > expires.timestamp()
    assert [each.getMessage() for each in caplog.records if "fail" in each.getMessage()] == []


def test_a_worker_is_idle_while_its_jobs_wait_for_messages(any_store):
    job = any_store.task(name="wait", durable=True)(lambda: dtss.receive("go", timeout=86400)).submit()
    any_store.work(until_idle=True)
    job.send("go", 1)
    any_store.work(until_idle=True)
    assert job.result(0) == 1


def test_each_kind_of_call_is_replayed_and_checked(memory):
    ran = []
    plain = memory.step(name="plain")(lambda number, text="": ran.append(number) or [number, text])
    keyed = memory.step(name="keyed", key="number")(lambda number, text: ran.append(number) or {"text": text})

    @memory.task(name="job", durable=True)
    def job(changes):
        last = len(ran) if changes else 4
        values = [plain(1), plain(2, "é"), plain(number=3), plain(last, text=""), keyed(5, "a"), keyed(6, text="b"),
                  keyed(5, "c")]
        dtss.sleep(0.001)
        return values

    same = job.submit(False)
    memory.work(until_idle=True)
    assert same.result() == [[1, ""], [2, "é"], [3, ""], [4, ""], {"text": "a"}, {"text": "b"}, {"text": "a"}]
    assert ran == [1, 2, 3, 4, 5, 6] and not same.info().warnings
    changed = job.submit(True)
    memory.work(until_idle=True)
    assert "step plain was completed with other arguments" in changed.info().error and len(ran) == 12


@pytest.mark.parametrize("error, attempts", [(ConnectionError(), 3), (KeyError(), 1), (dtss.Fatal("no"), 1)])
def test_the_retry_rules_of_a_job_apply_to_the_error_of_its_step(memory, error, attempts):
    calls = []

    @memory.step(retries=1, backoff=0.001)
    def fail():
        calls.append(dtss.current().number)
        raise error

    job = memory.task(name="job", retries=2, backoff=0.001, retry_on=ConnectionError)(lambda: fail()).submit()
    memory.work(until_idle=True)
    assert (job.state, max(calls), calls.count(1)) == ("failed", attempts, 1 if isinstance(error, dtss.Fatal) else 2)


def test_the_steps_of_a_job_have_a_limit(memory):
    large = memory.step(name="large")(lambda number: "x" * 2_000_000)

    @memory.task(name="job", durable=True, retries=1)
    def job():
        large(0)
        dtss.sleep(0.001)
        for number in range(1, 9):
            large(number)

    handle = job.submit()
    memory.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="step large#9 has run.*limited to 16777216 bytes"):
        handle.result()


def test_a_send_in_a_transaction_counts_only_after_the_commit(place):
    from durable_app import __file__ as app, define
    with closing(dtss.open("jobs.db")) as q, closing(sqlite3.connect("app.db")) as tx:
        flows = define(q)
        place.begin(app, "threads")
        job = flows.collect.options(key="basket").submit(4, tx=tx)
        job.send("item", "same transaction", tx=tx)
        q.job(job.ref).send("item", "by ref", tx=tx)
        tx.commit()
        job.send("item", "rolled back", tx=tx)
        tx.rollback()
        q.job(job.id).send("item", "by ID", tx=tx)
        q.job(key="basket").send("item", "by key", tx=tx)
        tx.commit()
        assert job.result(30) == ["same transaction", "by ref", "by ID", "by key"]


def test_a_wait_in_a_sqlalchemy_transaction_is_refused(memory, tmp_path):
    sqlalchemy = pytest.importorskip("sqlalchemy")
    engine = sqlalchemy.create_engine(f"sqlite:///{tmp_path}/app.db", future=True)
    with engine.begin() as setup:
        setup.execute(sqlalchemy.text("CREATE TABLE t(x)"))

    @memory.task(name="job", durable=True)
    def job(statement):
        with engine.connect() as connection:
            connection.execute(sqlalchemy.text(statement))
            dtss.sleep(0.001)

    read, write = job.submit("SELECT * FROM t"), job.submit("INSERT INTO t VALUES (1)")
    memory.work(until_idle=True)
    assert read.state == "succeeded" and "cannot wait inside a SQLAlchemy transaction" in write.info().error


def reminders(q):
    sent = []
    remind = q.step(name="remind")(lambda day: sent.append(day))

    @q.task(name="remind_daily", durable=True)
    def remind_daily():
        for day in range(7):
            try:
                return dtss.receive("answer", timeout=timedelta(days=1))
            except TimeoutError:
                remind(day)
        dtss.sleep(timedelta(days=700))
        return "gave up"

    return remind_daily, sent


def test_the_fixture_lets_time_pass(memory, dtss_inline):
    task, sent = reminders(memory)
    answered, ignored = task.submit(), task.submit()
    dtss_inline.advance(timedelta(days=2, hours=23))
    assert sent == [0, 0, 1, 1]
    answered.send("answer", "yes")
    assert (answered.result(), ignored.state) == ("yes", "delayed")
    assert (ignored.result(), sent[4:]) == ("gave up", [2, 3, 4, 5, 6])

    dtss_inline.skip_sleeps = False
    job = task.submit()
    dtss_inline.advance(timedelta(days=706))
    assert job.info().reason == "sleeping"
    dtss_inline.advance(timedelta(days=1))
    assert job.state == "succeeded"


def test_the_fixture_reports_a_job_that_would_never_finish(memory, dtss_inline, monkeypatch):
    job = memory.task(name="wait", durable=True)(lambda: dtss.receive("go")).submit()
    with pytest.raises(dtss.Error, match="would never finish: it is waiting for the message 'go'"):
        job.result()

    @memory.task(name="loop", durable=True)
    def loop():
        while True:
            dtss.sleep(60)

    monkeypatch.setattr(dtss._inline, "SKIPS_MAX", 20)
    with pytest.raises(dtss.Error, match="has not finished after .* skipped sleeps"):
        loop.submit()


def test_the_fixture_kills_a_workflow_at_every_record(place, memory, dtss_inline):
    from durable_app import define, effects
    flows, dtss_inline.kill = define(memory), True
    job = flows.publish.submit("a b")
    with closing(sqlite3.connect("app.db")) as tx:
        job.send("review", {"delay": 60}, tx=tx)
        with pytest.raises(TimeoutError):
            job.result(1)
        tx.commit()
    assert job.result() == "upload A B 2"
    assert effects() == ["summarize a", "summarize b", "A B", "A B", "upload A B 2", "upload A B 2"]
