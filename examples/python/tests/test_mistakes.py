# SPDX-License-Identifier: MIT
"""A missing setting or an empty variable is an error, and a call acts only on the job that it names."""
import os
from contextlib import closing
from pathlib import Path

import pytest

import dtss


@pytest.fixture(params=["memory", "file", "inline"])
def queue(request, place):
    path = "jobs.db" if request.param == "file" else ":memory:"
    with closing(dtss.open(path, inline=request.param == "inline")) as q:
        yield q


@pytest.mark.parametrize("path, advice", [(None, '":memory:"'), ("", '":memory:"'), ("jobs:8080", "dtss://jobs:8080"),
                                          ("a:1,b:2", "dtss://a:1,b:2"), ("[::1]:8080/", "no scheme")])
def test_a_mistaken_location_is_refused(path, advice):
    for opener in dtss.open, dtss.Queue:
        with pytest.raises(dtss.Error, match=advice):
            opener(path)


def test_a_queue_in_memory_is_asked_for_by_name_or_without_an_argument(place):
    before = os.listdir()
    for q in dtss.open(), dtss.open(":memory:"), dtss.open(None, inline=True):
        with closing(q):
            job = q.task(name="one")(lambda: 1).submit()
            q.work(until_idle=True)
            assert job.result() == 1 and q.path is None
    assert os.listdir() == before
    assert dtss.open("./jobs:8080").path == os.path.realpath("jobs:8080")


def test_the_command_refuses_a_mistaken_path(place, server):
    for path, advice in ("", "expected a store file"), ("jobs:8080", "dtss://jobs:8080"), (":memory:", "cannot reach"):
        place.spawn("dtss", "submit", "--path", path, "--", "true", env={"DTSS_URL": server.url}).fails(advice)
    assert server.call("/tasks")["tasks"] == [] and not list(Path().glob("*:*"))


def test_an_empty_filter_is_refused(queue):
    queue.task(name="one", key="k")(lambda: 1).submit()
    for call in (lambda: queue.find_job(""), lambda: queue.find_job("k", queue=""), lambda: queue.jobs(queue=""),
                 lambda: queue.jobs(task=""), lambda: queue.jobs(labels={"": "x"}), lambda: queue.limits("")):
        with pytest.raises(ValueError, match="not empty"):
            call()


def test_calls_on_each_failed_job_spare_a_succeeded_retry(queue):
    results = iter([None, "done"])
    job = queue.task(name="flaky")(lambda: next(results).upper()).submit()
    queue.work(until_idle=True)
    retry = job.retry()
    queue.work(until_idle=True)
    failed, = queue.jobs(state="failed")
    with pytest.raises(dtss.Refused, match=f"has succeeded as job {retry.id}"):
        queue.job(failed.id).retry()
    queue.job(failed.id).remove()
    assert [each.id for each in queue.jobs()] == [retry.id] and retry.result() == "DONE"


def test_calls_on_a_finished_job_say_that_it_has_finished(on_file):
    job = on_file.task(name="one")(lambda: 1).submit()
    on_file.work(until_idle=True)
    for call in job.cancel, job.promote:
        with pytest.raises(dtss.Refused, match="job 1 has already finished") as caught:
            call()
        assert caught.value.reason == "task_finished"


@pytest.mark.parametrize("when, expected", [
    ("* * *", "5 fields (minute, hour, day, month, weekday), or 6 with seconds first"),
    ("61 * * * *", "a minute from 0 to 59"), ("0 0 30 2 *", "a date that exists")])
def test_the_error_about_a_cron_expression_is_a_sentence(memory, when, expected):
    with pytest.raises(dtss.Refused) as caught:
        memory.schedule("s", when, memory.task(name="one")(lambda: 1))
    assert str(caught.value) == f"when: expected {expected}"
