# SPDX-License-Identifier: MIT
"""Each test runs inline, on an in-memory queue and on a worker process, and expects the same from all three."""
import contextvars
from contextlib import closing

import behaviour_app
import dtss
import pytest

FINISHED = ("succeeded", "failed", "cancelled", "skipped")


@pytest.fixture(params=["inline", "memory", "process"])
def app(request, place):
    mode = request.param
    with closing(dtss.open("jobs.db" if mode == "process" else None, inline=mode == "inline")) as q:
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
