# SPDX-License-Identifier: MIT
"""The fixture for the tests of those who use the package."""
import asyncio
import sqlite3

import dtss
import pytest

pytest_plugins = ["dtss.testing"]  # an installed package is found by itself
q = dtss.open("never.db")
seen = []


@q.step
def part(n):
    seen.append(n)
    return [n]


@q.task(retries=1)
def parts(count, fail=0):
    total = sum((part(i) for i in range(count)), [])
    seen.append("!")
    if seen.count("!") <= fail:
        raise ValueError("no luck")
    return {"total": total}


@pytest.fixture(autouse=True)
def nothing_seen():
    seen.clear()


def test_it_runs_while_it_is_submitted(dtss_inline):
    job = parts.submit(2)
    assert seen == [0, 1, "!"] and job.state == "succeeded"
    assert job.result() == {"total": [0, 1]}
    assert asyncio.run(wait(job)) == {"total": [0, 1]}
    assert parts.options(key="k").submit(1).id == parts.options(key="k").submit(1).id
    q.work()


async def wait(job):
    return await job


def test_a_failure_is_tried_again_at_once_and_steps_are_not(dtss_inline):
    assert parts.submit(2, fail=1).result() == {"total": [0, 1]}
    assert seen == [0, 1, "!", "!"]
    seen.clear()
    job = parts.submit(0, fail=9)
    with pytest.raises(dtss.Failed, match="ValueError: no luck"):
        job.result()
    with pytest.raises(dtss.Failed, match="skipped"):
        parts.options(after=[job]).submit(1).result()


def test_it_is_killed_at_each_step(dtss_inline):
    dtss_inline.kill = True
    assert parts.submit(3).result() == {"total": [0, 1, 2]}
    assert seen == [0, 0, 1, 1, 2, 2, "!"]


def test_types_are_those_of_earnest(dtss_inline):
    with pytest.raises(dtss.Error, match="count is not a JSON value"):
        parts.submit((1,))
    jobs = parts.submit_many([(1,), (2,)])
    assert jobs.progress() == (2, 0, 2) and jobs.results() == [{"total": [0]}, {"total": [0, 1]}]


def test_a_job_with_a_transaction_runs_only_after_its_commit(dtss_inline):
    db = sqlite3.connect(":memory:")
    undone = parts.submit(2, tx=db)
    with pytest.raises(dtss.Uncommitted):
        undone.result()
    db.rollback()
    with db:
        job = parts.submit(1, tx=db)
    q.work()
    assert seen == [0, "!"] and job.result() == {"total": [0]} and seen == [0, "!"]


def test_changed_values_and_stored_warnings_act_as_in_production(dtss_inline):
    other = dtss.open("never.db")
    ratio = other.task(name="ratio")(lambda: float("nan"))
    raw = other.task(name="raw", raw=True)(lambda payload: dtss.current().warn("ignored_field", "dry_run"))
    job = ratio.submit()
    assert job.state == "succeeded" and not job.info().warnings
    with pytest.raises(dtss.Error, match="annotate the return type"):
        job.result()
    assert [warning.code for warning in raw.submit(b"").info().warnings] == ["ignored_field"]
    assert raw.options(strict=True).submit(b"").info().reason == "strict"


def test_a_retry_can_submit_a_job(dtss_inline):
    other = dtss.open("never.db")

    @other.task(name="parent", retries=1)
    def parent():
        assert dtss.current().number == 2
        return parts.submit(1).result()

    assert parent.submit().result() == {"total": [0]}


def test_jobs_are_selected_by_whether_they_were_retried(dtss_inline):
    parts.submit(1, fail=2).retry()
    assert [[job.id for job in q.jobs(retried=each)] for each in (None, True, False)] == [[2, 1], [1], [2]]
