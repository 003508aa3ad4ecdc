# SPDX-License-Identifier: MIT
"""The options for placement and limits, and the listing of jobs."""
import json
import sqlite3

import pytest

import dtss

OPTIONS = dict(queue="mail", tags=["gpu"], prefer_tags=["ssd"], avoid_tags=["spot"], labels={"team": "a"},
               headers={"request": "7"}, concurrency={"db": 3}, rate={"api": "100/5m:20"}, debounce={"site": 30},
               debounce_max=60, fair_key="tenant")
STORED = dict(queue="mail", tags=["gpu", "send()"], prefer_tags=["ssd"], avoid_tags=["spot"], labels={"team": "a"},
              headers={"request": "7"}, concurrency={"db": 3}, rate={"api": "100/5m:20"}, debounce="site",
              debounce_ms=30000, debounce_max_ms=60000, fair_key="tenant")


def shown(place, job, *members):
    task = json.loads(place.dtss("show", str(job.id), "--json"))
    return {name: task.get(name) for name in members}


def test_every_option_is_stored_with_and_without_a_transaction(place, on_file):
    send = on_file.task(name="send", **OPTIONS)(lambda: None)
    assert shown(place, send.submit(), *STORED) == STORED
    with sqlite3.connect("app.db") as db:
        job = send.submit(tx=db)
    assert shown(place, job, *STORED) == STORED


def test_a_limit_without_a_key_belongs_to_the_task(place, on_file):
    send = on_file.task(name="send", concurrency=2, rate="10/s", debounce=30)(lambda to: None)
    first, same, other = [send.submit("a"), *send.submit_many([("b",), ("b",)])][::-1]
    assert shown(place, first, "concurrency", "rate") == {"concurrency": {"send": 2}, "rate": {"send": "10/s"}}
    assert shown(place, first, "debounce") == shown(place, same, "debounce") != shown(place, other, "debounce")


def test_submit_many_with_keys_can_be_repeated(on_file):
    invert = on_file.task(name="invert", key=lambda n: None if n == 4 else f"n{n}")(lambda n: 1 / n)
    jobs = invert.submit_many([(0,), (1,), (2,), (1,)])
    assert [job.id for job in invert.submit_many([(0,), (1,), (2,), (1,)])] == [job.id for job in jobs]
    assert invert.submit(2).id == jobs[2].id
    assert (jobs.group, jobs.progress()) == (None, (0, 0, 4))
    later = invert.options(delay=3600)
    assert later.submit_many([(4,), (5,)])[1].id == later.submit(5).id
    jobs[0].cancel()
    assert jobs.progress() == (1, 1, 4)


def test_a_unique_job_matches_only_while_it_is_unfinished(on_file):
    index = on_file.task(name="index", unique=True)(lambda shop: None)
    first = index.submit(1)
    assert index.options(priority=5).submit(1).id == first.id != index.submit(2).id
    assert [job.id for job in index.submit_many([(1,), (3,), (3,)])] == [first.id, 3, 3]
    assert index.options(key="all").submit(4).id == index.options(key="all").submit(5).id
    first.cancel()
    assert index.submit(1).id != first.id
    with pytest.raises(ValueError, match="needs key="):
        index.submit(first)


def test_unique_ignores_key_order_and_explicit_defaults(memory):
    task = memory.task(name="t", unique=True)(lambda x, y=1, z=object(), **more: None)
    x = {"a": 1, "b": 2}
    assert task.submit(x).id == task.submit({"b": 2, "a": 1}).id == task.submit(x, 1).id == task.submit(y=1, x=x).id
    assert task.submit(x, a=1, b=2).id == task.submit(x, b=2, a=1).id
    assert len({task.submit(x, *rest).id for rest in [(), (2,), (True,), (1, None)]}) == 4
    raw = memory.task(name="raw", raw=True, unique=True)(lambda payload: None)
    assert raw.submit(b"a").id == raw.submit(b"a").id != raw.submit(b"b").id


def test_progress_counts_only_its_own_jobs_of_a_group(memory):
    echo = memory.task(name="echo", group="report")(lambda value: value)
    first, jobs = echo.submit(0), echo.submit_many([(1,), (2,)])
    memory.work(until_idle=True)
    assert [job.info().labels for job in (first, *jobs)] == [{"group": "report"}] * 3
    assert list(jobs.follow()) == [jobs.progress()] == [(2, 0, 2)]
    with pytest.raises(ValueError, match="another group"):
        echo.options(labels={"group": "other"}).submit(3)


def test_options_are_computed_from_the_arguments(place, on_file):
    @on_file.task(name="sync", concurrency=lambda user: {f"user:{user}": 1}, fair_key=lambda user, **rest: user,
                  key=lambda path, user: f"{user}{path}", queue=lambda full: "slow" if full else "fast")
    def sync(user, path, full=False):
        pass

    jobs = [sync.submit("ann", path="/a"), *sync.submit_many([("bob", "/b", True), ("ann", "/c")]),
            sync.options(key=None, queue="own").submit("ann", "/a")]
    assert [list(shown(place, job, "concurrency", "fair_key", "key", "queue").values()) for job in jobs] == [
        [{"user:ann": 1}, "ann", "ann/a", "fast"], [{"user:bob": 1}, "bob", "bob/b", "slow"],
        [{"user:ann": 1}, "ann", "ann/c", "fast"], [{"user:ann": 1}, "ann", None, "own"]]
    with pytest.raises(TypeError, match=r"key: cannot pass 'name' .* \(user, path, full\)"):
        sync.options(key=lambda name: name)
    with pytest.raises(ValueError, match="fair_key=7: expected a string"):
        sync.submit(7, "/a")


@pytest.mark.parametrize("option", [
    {"queue": 1}, {"queue": ""}, {"tags": "gpu"}, {"labels": {"a": 1}}, {"headers": ["a"]}, {"headers": {"a": "\0"}},
    {"concurrency": 0}, {"concurrency": {"db": 2 ** 64 + 1}}, {"concurrency": "db"}, {"concurrency": 10 ** 7},
    {"rate": 10}, {"rate": "0/s"}, {"rate": "10/fortnight"}, {"rate": {"api": "1/0s"}}, {"debounce": 0},
    {"debounce": {"a": 1, "b": 1}}, {"debounce_max": 5}, {"fair_key": 1}, {"after": [1]}, {"retries": lambda: 1}],
    ids=lambda option: next(iter(option)))
def test_a_bad_option_is_rejected_by_name(memory, option):
    with pytest.raises((TypeError, ValueError, dtss.Refused), match=next(iter(option))):
        memory.task(name="send", **option)(lambda: None).submit()


def test_a_worker_needs_the_tags_of_a_job(any_store):
    render = any_store.task(name="render", tags=["gpu", "x"])(lambda: "done")
    job = render.submit()
    any_store.work(until_idle=True, tags=["gpu"])
    assert job.state == "ready"
    any_store.work(until_idle=True, tags=["x", "gpu"])
    assert job.result(0) == "done"


def test_jobs_are_listed_fetched_cancelled_and_retried(any_store):
    q = any_store
    divide = q.task(name="divide")(lambda x: 1 / x)
    later = q.task(name="later", delay=3600, queue="night", labels={"a": "1", "b": "2"}, priority=4)(lambda: None)
    divide.submit(1), divide.submit(0), later.options(key="k").submit(), later.options(labels={"b": "2"}).submit()
    q.work(until_idle=True)

    def ids(**filters):
        return [job.id for job in q.jobs(**filters)]

    assert (ids(), ids(limit=2), ids(before=3), ids(task=divide), ids(task="later"), ids(queue="night")) == (
        [4, 3, 2, 1], [4, 3], [2, 1], [2, 1], [4, 3], [4, 3])
    assert (ids(state="failed"), ids(state=["succeeded", "delayed"])) == ([2], [4, 3, 1])
    assert (ids(labels={"b": "2"}), ids(labels={"a": "1", "b": "2"}, limit=1)) == ([4, 3], [3])
    failed, delayed = q.job(2).info(), q.job(3).info()
    assert (failed.name, failed.payload, failed.error) == ("divide", b'{"x":0}', "ZeroDivisionError: division by zero")
    assert failed.created <= failed.started <= failed.finished
    assert (delayed.queue, delayed.key, delayed.priority, delayed.started) == ("night", "k", 4, None)
    assert 3599 < (delayed.not_before - delayed.created).total_seconds() < 3601
    with pytest.raises(dtss.Refused, match="job 3 is delayed; only a finished job"):
        q.job(3).retry()
    q.job(3).cancel()
    assert ids(state="cancelled") == [3]
    assert q.job(2).retry().id == 5 == q.jobs(state="failed")[0].retried_by
    with pytest.raises(ValueError, match="state='done': expected one or more of blocked"):
        q.jobs(state="done")
    with pytest.raises(dtss.Refused):
        q.job(99).info()


def test_a_list_spans_pages(memory):
    memory.task(name="nothing")(lambda: None).submit_many([()] * 1500)
    assert [job.id for job in memory.jobs(limit=1200)] == list(range(1500, 300, -1))


def test_each_listed_job_has_its_own_data(any_store):
    task = any_store.task(lambda customer: None, name="bill")
    for customer in "abc":
        task.options(key=f"key-{customer}", labels={"customer": customer, "kind": "bill"}).submit(customer)
    assert [(job.key, job.labels["customer"], customer.encode() in job.payload[-5:])
            for job, customer in zip(any_store.jobs(), "cba")] == [(f"key-{each}", each, True) for each in "cba"]
    assert [job.id for job in any_store.jobs(labels={"customer": "b", "kind": "bill"})] == [2]


def test_the_limit_on_retries_is_reported_in_its_own_terms(memory):
    task = memory.task(name="f", retries=1000)(lambda: None)
    with pytest.raises(dtss.Refused, match="retries=1000: expected int from 0 to 999"):
        task.submit()
    with pytest.raises(ValueError, match="retries=-1: expected int from 0 to 999"):
        task.options(retries=-1)
    assert task.options(retries=999).submit().state == "ready"
