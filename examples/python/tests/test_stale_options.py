# SPDX-License-Identifier: MIT
"""A worker reports queued jobs whose options are older than their function's decorator."""
from contextlib import closing
from datetime import datetime, timedelta, timezone
from typing import NamedTuple

import dtss
import pytest
from dtss import _declared, _native


def reports(caplog):
    return [message for message in caplog.messages if "fixed at submission" in message]


@pytest.fixture
def requests(monkeypatch):
    jobs, describe = [], _native.Hub.describe
    monkeypatch.setattr(_native.Hub, "describe", lambda hub, job, read: jobs.append(job) or describe(hub, job, read))
    return jobs


@pytest.mark.parametrize("old, new, names", [
    ({}, {"rate": "1000/s", "retries": 3}, "retries, rate"), ({"concurrency": 4}, {"concurrency": 2}, "concurrency"),
    ({"retries": 1}, {"retries": 1, "backoff": 5}, "backoff")])
def test_each_function_is_reported_once(on_file, caplog, requests, old, new, names):
    with closing(dtss.open(on_file.path)) as earlier:
        for name in "a", "b":
            earlier.task(name=name, **old)(lambda: None).submit_many([()] * 20)
            on_file.task(name=name, **new)(lambda: None)
    on_file.work(4, until_idle=True)
    assert len(reports(caplog)) == len(requests) == 2 and all(f"now: {names};" in each for each in reports(caplog))


def test_current_and_per_call_options_are_not_reported(on_file, caplog, requests):
    seen = []
    task = on_file.task(name="f", retries=2, backoff=0.5, rate="1000/s:10", concurrency=3)(
        lambda user="": seen.append(dtss.current().headers))
    for options in {"retries": 0}, {"rate": None, "priority": 1}, {"concurrency": lambda user: 3}, {}:
        task.options(**options).options(labels={"a": "b"}).submit_many([()] * 5)
    on_file.task(name="bare")(lambda: None).options(retries=5).submit()
    on_file.task(name="computed", rate=lambda: "5/s")(lambda: None).submit()
    on_file.work(until_idle=True)
    assert not reports(caplog) and seen == [{}] * 20 and len(requests) == 4


def test_a_per_call_option_does_not_hide_a_stale_job(on_file, caplog):
    with closing(dtss.open(on_file.path)) as earlier:
        task = earlier.task(name="f", retries=1)(lambda: None)
        task.options(retries=9).submit()
        job = task.submit()
    on_file.task(name="f", retries=2)(lambda: None)
    on_file.work(until_idle=True)
    assert len(reports(caplog)) == 1 and f"job {job.id} (f)" in reports(caplog)[0]


class Point(NamedTuple):
    x: int


def test_the_header_gives_way_to_those_that_the_job_needs(on_file):
    @on_file.task(retries=2)
    def count(point: Point):
        return len(dtss.current().headers)

    headers = {f"h{i}": "v" for i in range(_declared.DTSS_HEADERS_MAX - 3)}  # Conversion needs two, and expiry one.
    job = count.options(retries=1, headers=headers, expires=datetime.now(timezone.utc) + timedelta(1)).submit(Point(1))
    on_file.work(until_idle=True)
    assert job.result() == len(headers)


def test_a_schedule_with_old_options_is_reported_once(place, on_file, caplog):
    task = on_file.task(name="f", retries=2)(lambda: None)
    on_file.schedule("current", "@yearly", task)
    on_file.schedule("own", "@yearly", task.options(retries=7))
    with closing(dtss.open(on_file.path)) as earlier:
        old = earlier.task(name="f", retries=1)(lambda: None)
        old.submit()  # The warning about this job must not hide the one about the schedule.
        for name in "old", "older":
            earlier.schedule(name, "@yearly", old)
    for name in "current", "own", "old", "older":
        place.dtss("schedule", "fire", name)
    on_file.work(until_idle=True)
    report, = [message for message in caplog.messages if "q.schedule()" in message]
    assert "schedule old submitted" in report and "now: retries;" in report and len(reports(caplog)) == 1
