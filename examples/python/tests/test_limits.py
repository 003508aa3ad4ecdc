# SPDX-License-Identifier: MIT
"""Limits as a Python program sees them, and the control of queues and keys."""
import time

import pytest

import dtss


def test_a_computed_key_limits_concurrency(any_store):
    running, peaks = [], []

    @any_store.task(concurrency=lambda user: {user: 1})
    def sync(user):
        running.append(user)
        peaks.append(running.count(user))
        time.sleep(0.01)
        running.remove(user)

    sync.submit_many([("ann",), ("bob",)] * 5)
    any_store.work(threads=8, until_idle=True)
    assert peaks == [1] * 10


def test_a_rate_spaces_the_starts(any_store):
    jobs = any_store.task(name="call", rate="20/s")(lambda: None).submit_many([()] * 4)
    any_store.work(threads=4, until_idle=True)
    assert (max(job.info().started for job in jobs) - jobs[0].info().created).total_seconds() >= 0.149


def test_debounce_replaces_only_an_equal_call(any_store):
    index = any_store.task(name="index", debounce=3600)(lambda page: None)
    jobs = [index.submit(page) for page in "aba"]
    assert [job.state for job in jobs] == ["cancelled", "delayed", "delayed"]
    with pytest.raises(dtss.Failed, match="^job 1 cancelled: replaced by a task with the same debounce key$"):
        jobs[0].result()


def test_waiting_for_a_job_that_needs_the_same_key_is_an_error(any_store):
    child = any_store.task(name="child", concurrency={"db": 1})(lambda: 1)
    free = any_store.task(name="free")(lambda value: value)

    @any_store.task(concurrency={"db": 1})
    def direct():
        return free.submit(1).result() + child.submit().result()

    @any_store.task(concurrency={"db": 1})
    async def indirect():
        return await free.submit(child.submit())

    @any_store.task(concurrency={"db": 1})
    def following():
        return list(child.submit_many([()]).follow())

    jobs = [direct.submit(), indirect.submit(), following.submit()]
    any_store.work(threads=2, until_idle=True)
    for job in jobs:
        with pytest.raises(dtss.Failed, match=f'task {job.id} holds key "db", which task'):
            job.result(0)


def test_waiting_for_a_job_in_the_same_full_queue_is_an_error(any_store):
    child = any_store.task(name="child")(lambda: 1)
    parent = any_store.task(name="parent")(lambda: sum(job.result() for job in [child.submit(), child.submit()]))
    for limit in 1, 2:
        any_store.set_queue("default", concurrency=limit)
        job = parent.submit()
        any_store.work(threads=2, until_idle=True)
        if limit == 1:
            with pytest.raises(dtss.Failed, match='task 1 holds the last slot of queue "default", which task 2'):
                job.result(0)
    assert job.result(0) == 2


def test_queues_are_paused_and_configured(any_store):
    q = any_store
    send = q.task(name="send", queue="mail")(lambda: "sent")
    q.pause("mail")
    q.set_queue("mail", concurrency=2, rate="60/m:5", max_waiting=1, weight=3)
    q.set_queue("mail", weight=None)
    job = send.submit()
    with pytest.raises(dtss.Refused) as full:
        send.submit()
    assert full.value.reason == "queue_full"
    assert q.queues() == [("mail", True, 2, "60/m:5", 1, None, 1, 0)]
    assert "paused" in job.why()
    q.resume("mail")
    q.work(until_idle=True)
    assert job.result(0) == "sent"
    with pytest.raises(dtss.Refused) as finished:
        job.cancel()
    assert finished.value.reason == "task_finished"
    q.pause()
    assert [(queue.name, queue.paused) for queue in q.queues()] == [("default", True), ("mail", False)]
    with pytest.raises(TypeError, match="at least one of the settings"):
        q.set_queue("mail")
    with pytest.raises(ValueError, match="concurrency=0"):
        q.set_queue(concurrency=0)


def test_limits_are_listed_and_overridden(any_store):
    q = any_store
    query = q.task(name="query", concurrency=lambda key: {key: 3})(lambda key: None)
    query.submit("db")
    q.set_limit("db", concurrency=5, rate="1/s")
    # No task names the key as a rate, so that override is not in force.
    assert q.limits() == [("db", None, False, 5, None, ["concurrency", "rate"], 1, 0)]
    q.set_limit("api", rate="1/s")
    assert q.limits("api") == [("api", None, False, None, "1/s", ["rate"], 0, 0)]
    q.set_limit("api", rate=None)
    q.set_limit("db", concurrency=None, rate=None)
    query.submit_many((f"key{number:04}",) for number in range(1100))
    assert q.limits("db") == [("db", None, False, 3, None, [], 1, 0)]
    assert [limit.key for limit in q.limits()][1:] == [f"key{number:04}" for number in range(1100)]


def test_an_oversized_payload_is_reported_with_its_size(on_file):
    task = on_file.task(name="large")(lambda text: None)
    text = "x" * (2 ** 20 + 1 - len('{"text":""}'))
    for submit in (lambda: task.submit(text), lambda: task.submit_many([("small",), (text,)])):
        with pytest.raises(dtss.Refused, match="at most 1048576 bytes; the payload has 1048577 bytes$") as caught:
            submit()
        assert caught.value.reason == "TOO_BIG"
