# SPDX-License-Identifier: MIT
"""The concurrency and rate keys of a decorator apply to every new job of its task."""
import json
import sqlite3
from contextlib import closing

import dtss
import pytest


def limits_of(q, job):
    from dtss._spec import as_json
    task = q._hub.describe(job.id, lambda entry: json.loads(as_json(entry.spec[0])))
    return task.get("concurrency", {}), sorted(task.get("rate", {}))


@pytest.mark.parametrize("declared, changes, concurrency, rates", [
    ({"concurrency": {"db": 1}}, [{"concurrency": {"api": 2}}], {"db": 1, "api": 2}, []),
    ({"concurrency": 1}, [{"concurrency": {"api": 1}}, {"priority": 1}], {"f": 1, "api": 1}, []),
    ({"concurrency": {"db": 1}}, [{"concurrency": {"db": 2}}, {"concurrency": {"a": 1}}], {"db": 2, "a": 1}, []),
    ({"concurrency": 1}, [{"concurrency": {"f": 2}}, {"concurrency": 3}], {"f": 3}, []),
    ({"concurrency": {"db": 1}}, [{"concurrency": {}}], {"db": 1}, []),
    ({"concurrency": {"db": 1}}, [{"concurrency": lambda user: None}], {"db": 1}, []),
    ({"concurrency": {"db": 1}}, [{"concurrency": {"api": 1}, "allow": ["lost_options"]}], {"db": 1, "api": 1}, []),
    ({"concurrency": {"db": 1}}, [{"concurrency": None}, {"concurrency": {"api": 1}}], {"api": 1}, []),
    ({"rate": lambda user: {user: "1/s"}}, [{"rate": "1/s"}, {"concurrency": 1}], {"f": 1}, ["ann", "f"]),
    ({"rate": "1/s"}, [{"rate": lambda user: {user: "1/s"}}, {"rate": {"db": "1/s"}}], {}, ["ann", "db", "f"])])
def test_options_add_to_the_keys_of_the_decorator(memory, declared, changes, concurrency, rates):
    task = memory.task(name="f", **declared)(lambda user: None)
    for each in changes:
        task = task.options(**each)
    assert limits_of(memory, task.submit("ann")) == (concurrency, rates)


def test_a_job_with_keys_of_its_own_waits_for_the_decorators_key(memory):
    @memory.task(concurrency={"ledger": 1})
    def book(other):
        return other and memory.job(other).why()

    first = book.options(concurrency={"user:a": 1}).submit(2)
    book.options(concurrency={"user:b": 1}).submit(0)
    memory.work(threads=2, until_idle=True)
    assert "ledger" in str(first.result(0))


def test_a_key_matches_a_job_that_was_stored_without_the_merged_keys(on_file):
    task = on_file.task(name="f", concurrency={"ledger": 1}, rate="5/s")(lambda x: None)
    own = {"concurrency": {"user:a": 1}, "key": "k"}
    earlier = task.options(concurrency=None).options(**own).submit(1)
    assert task.options(**own).submit(1).id == earlier.id
    with pytest.raises(dtss.Refused):
        task.options(**own).submit(2)


@pytest.fixture
def served(server):
    with closing(dtss.open(server.address)) as q:
        yield q


def over_http(server, **fields):
    return server.call("/tasks", {"handler": "book", "python": True, "args": {"user": "ann"}, **fields})["id"]


@pytest.mark.parametrize("declared, field", [
    ({"concurrency": {"ledger": 1}}, {"concurrency": {"ledger": 1}}),
    ({"concurrency": lambda user: {user: 2}}, {"concurrency": {"ann": 2}}),
    ({"rate": "100/s"}, {"rate": {"book": "100/s"}})])
def test_a_new_job_from_http_does_not_run_outside_the_limit(server, served, declared, field):
    ran = []
    earlier = over_http(server)
    served.task(name="book", **declared)(lambda user: ran.append(dtss.current().job))
    server.call(f"/tasks/{earlier}")  # The scheduler reads its clock once in a round, and this ends the current round.
    lacking, limited = over_http(server, retry={"attempts_max": 3}), over_http(server, **field)
    served.work(until_idle=True)
    assert sorted(ran) == [earlier, limited]
    failed = served.job(lacking).info()
    assert (failed.state, failed.attempts, json.loads(failed.payload)) == ("failed", 1, {"user": "ann"})
    assert f"submit it with {json.dumps(field)[1:-1]}" in failed.error


def test_a_retry_has_the_age_of_its_first_try(server, served):
    earlier = over_http(server)
    served.job(earlier).cancel()
    served.task(name="book", concurrency=1)(lambda user: "done")
    retry = served.job(earlier).retry()
    served.work(until_idle=True)
    assert retry.result(0) == "done"


def test_a_python_program_with_older_code_can_still_submit(server, served):
    served.task(name="book", concurrency=1)(lambda user: "done")
    with closing(dtss.open(server.address)) as old:
        job = old.task(name="book")(lambda user: None).submit("ann")
        served.work(until_idle=True)
        assert job.result(0) == "done"


def test_a_new_row_from_sql_does_not_run_outside_the_limit(on_file):
    task = on_file.task(name="book", concurrency=1)(lambda user: "done")
    with closing(sqlite3.connect("app.db")) as db:
        with db:
            task.submit("ann", tx=db)
            db.execute("INSERT INTO dtss_outbox (task, payload) VALUES (?, ?)",
                       (json.dumps({"name": "book", "tags": ["book(user)"]}), b'{"user": "bob"}'))
        on_file.work(until_idle=True)
    assert {json.loads(job.payload)["user"]: job.state for job in on_file.jobs()} == \
        {"ann": "succeeded", "bob": "failed"}


@pytest.mark.parametrize("limit, state", [(None, "failed"), (1, "succeeded")])
def test_a_new_job_from_go_does_not_run_outside_the_limit(on_file, limit, state):
    on_file.task(name="seat", concurrency=1)(lambda: None)
    with closing(dtss.open("jobs.db")) as go:
        call = go.task(name="seat", raw=True, remote=True, tags=["seat()"])(lambda data: b"")
        job = call.options(headers={"dtss-nil": "empty"}, concurrency=limit).submit(b"{}").id
    on_file.work(until_idle=True)
    assert on_file.job(job).info().state == state
