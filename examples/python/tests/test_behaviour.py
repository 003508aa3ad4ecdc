# SPDX-License-Identifier: MIT
"""Each test runs inline, on an in-memory queue and on a worker process, and expects the same from all three."""
import asyncio
import contextvars
from contextlib import closing

import behaviour_app
import dtss
import pytest
from dtss import _declared as c

FINISHED = ("succeeded", "failed", "cancelled", "skipped")


@pytest.fixture(params=["inline", "memory", "process"])
def app(request, place):
    mode = request.param
    with closing(dtss.open("jobs.db" if mode == "process" else ":memory:", inline=mode == "inline")) as q:
        made = behaviour_app.define(q)
        if mode == "process":
            place.begin(behaviour_app.__file__)

        def settle():
            if mode == "memory":
                contextvars.Context().run(q.work, until_idle=True)
            place.until(lambda: all(job.state in FINISHED for job in q.jobs(limit=1000)))

        made.settle, made.mode = settle, mode
        yield made


@pytest.mark.parametrize("name", ["swap_tenant", "set_tenant"])
def test_a_job_does_not_share_the_context_of_its_submitter(app, name):
    token = behaviour_app.tenant.set("submitter")
    job = getattr(app, name).submit()
    app.settle()
    assert (job.result(), behaviour_app.tenant.get()) == ("nobody", "submitter")
    behaviour_app.tenant.reset(token)


def test_a_retry_runs_the_skipped_dependents(app, place):
    first = app.needs.submit("file")
    last = app.needs.submit("file", app.needs.submit("file", first))
    app.settle()
    assert last.state == "skipped"
    place.write("file", "")
    first.retry()
    app.settle()
    assert last.result() == 3


def test_a_job_is_replaced_only_once(app):
    job = app.flaky.submit(0)
    app.settle()
    new = job.retry()
    app.settle()
    assert job.retry().id == new.id == job.info().retried_by and len(app.q.jobs()) == 2


def test_a_finished_job_cannot_be_cancelled(app, caplog):
    job = app.flaky.submit(0)
    app.settle()
    if app.mode == "inline":  # This is one of the documented differences.
        job.cancel()
        assert f"job {job.id} cannot be cancelled" in caplog.text
    else:
        with pytest.raises(dtss.Refused, match="has already finished"):
            job.cancel()
    assert job.state == "succeeded"


def test_cancelling_a_delayed_job_is_not_an_error(app):
    job = app.flaky.options(delay=3600).submit(0)
    job.cancel()
    assert job.info().finished


def test_a_running_job_is_cancelled_and_not_retried(app):
    job = app.cancel_itself.submit()
    app.settle()
    info = job.info()
    assert (info.state, info.reason, info.attempts) == ("cancelled", "cancel", 1)


def test_info_has_the_times_and_the_running_attempt(app):
    job = app.own_info.submit()
    app.settle()
    info = job.info()
    assert job.result() == [1, None] and info.created <= info.started <= info.finished


def test_a_job_submits_the_next_page(app, place):
    app.page.submit(1, 120, "last")
    app.settle()
    assert (place.path / "last").read_text() == "120"
    assert [job.state for job in app.q.jobs(task="page", limit=1000)] == ["succeeded"] * 120


def refusal(call):
    with pytest.raises(dtss.Refused) as caught:
        call()
    return c.ERRORS[caught.value.code]


def test_a_removed_job_is_gone_but_keeps_its_key(app):
    keyed = app.flaky.options(key="k")
    job, other = keyed.submit(0), app.flaky.submit(0)
    app.settle()
    job.remove()
    assert refusal(job.info) == refusal(job.remove) == c.ERRORS[c.DTSS_E_NOT_FOUND]
    assert keyed.submit(0).id == job.id and app.q.find_job("k") is None
    assert [each.id for each in app.q.jobs()] == [other.id]
    asyncio.run(other.aremove())
    assert app.q.jobs() == []


def test_a_running_job_cannot_be_removed(app):
    job = app.remove_itself.submit()
    app.settle()
    assert job.result() == "task_unfinished"


def test_removing_a_job_keeps_its_retries(app):
    failed, succeeded = app.needs.submit("file"), app.flaky.submit(0)
    retries = []
    for job in failed, failed, succeeded:
        app.settle()
        retries.insert(0, job.retry().id)
    app.settle()
    failed.remove()
    succeeded.remove()
    assert [each.id for each in app.q.jobs()] == retries


def test_a_job_stays_while_its_dependent_can_be_retried(app):
    first = app.flaky.submit(0)
    last = app.needs.submit("file", first)
    app.settle()
    with pytest.raises(dtss.Refused, match=f"remove (job|task) {last.id} first"):
        first.remove()
    last.remove()
    first.remove()
    assert app.q.jobs() == []


def test_find_job_returns_the_newest_job_with_the_key(app):
    jobs = []
    for task in app.flaky.options(unique=True), app.flaky.options(unique=True), app.needs.options(queue="other"):
        jobs.append(task.options(key="k").submit(0 if task.name == "flaky" else "file"))
        app.settle()
    app.flaky.options(key="k2").submit(0)
    assert app.q.find_job("k").id == jobs[2].id
    assert app.q.find_job("k", queue="default").id == app.q.find_job("k", task=app.flaky).id == jobs[1].id
    assert app.q.find_job("k", task="flaky").result() == 1
    assert app.q.find_job("K") is None
    with pytest.raises((TypeError, ValueError), match="key=None"):
        app.q.find_job(None)
