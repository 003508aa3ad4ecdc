# SPDX-License-Identifier: MIT
"""at=, expires=, timedelta values, and the removal of schedules."""
import os
import sqlite3
import subprocess
from datetime import datetime, timedelta, timezone

import pytest

import dtss

HOUR, MS = timedelta(hours=1), timedelta(milliseconds=1)
NOON = datetime(2190, 1, 31, 12, 0, 0, 250000, timezone(-HOUR))


def now():
    return datetime.now(timezone.utc)


def test_at_and_delay_replace_each_other(on_file):
    task = on_file.task(name="t", delay=HOUR)(lambda: None)
    with sqlite3.connect("app.db") as db:
        keyed = task.options(at=NOON, key="noon")
        jobs = keyed.submit(), keyed.submit(), keyed.submit(tx=db)
    assert {(job.id, job.info().not_before) for job in jobs} == {(1, NOON)}
    info = task.options(at=NOON).options(delay=2 * HOUR).submit().info()
    assert abs(info.not_before - info.created - 2 * HOUR) < 10 * MS
    assert task.options(at=lambda: now() - HOUR).submit().state == "ready"


@pytest.mark.parametrize("tx", [False, True])
def test_a_job_that_expires_does_not_run(place, on_file, tx):
    task = on_file.task(name="t")(lambda: dict(dtss.current().headers))
    with sqlite3.connect("app.db") as db:
        late, timely = ([task.options(expires=end).submit(tx=db if tx else None) for end in (left, now() + left)]
                        for left in (MS, HOUR))
    for job in late:
        with pytest.raises(dtss.Failed, match="expired: it did not start before"):
            job.result(30 * 1000 * MS)
    on_file.work(until_idle=True)
    assert [job.result() for job in timely] == [{}, {}]


@pytest.mark.parametrize("options", [{}, {"at": now() - 2 * HOUR}, {"unique": True}, {"debounce": MS}])
def test_a_job_that_has_already_expired_reaches_no_worker(place, on_file, options):
    add = on_file.task(name="app.add", remote=True)(lambda a: None)
    place.begin("-m", "dtss", "work", "app:q")
    assert add.submit(1).result(30) == 2
    late = add.options(expires=now() - HOUR, **options)
    with sqlite3.connect("app.db") as db:
        jobs = [late.submit(number, tx=db if number % 2 else None) for number in range(6)]
    for job in jobs:
        with pytest.raises(dtss.Failed, match="expired: it did not start before"):
            job.result(30)


def test_a_time_of_expiry_holds_although_the_commit_is_late(place, on_file):
    runs, expires = [], now() + 1000 * MS
    with sqlite3.connect("app.db") as db:
        job = on_file.task(name="t", retries=3)(runs.append).options(expires=expires).submit(1, tx=db)
        place.until(lambda: now() > expires)
    on_file.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="expired"):
        job.result()
    assert not runs


@pytest.mark.parametrize("options, message", [
    ({"at": datetime(2030, 1, 1)}, "expected a datetime with a time zone"),
    ({"at": 1900000000}, "expected a datetime"),
    ({"expires": datetime(2030, 1, 1)}, "expected a datetime with a time zone"),
    ({"expires": -HOUR}, "expected a timedelta or a number of seconds from 0.001"),
    ({"at": NOON, "delay": 1}, "pass only one"),
    ({"expires": HOUR, "delay": 2 * HOUR}, "would expire before its start time"),
    ({"expires": NOON - HOUR, "at": NOON}, "would expire before its start time"),
    ({"expires": NOON, "key": "k"}, "needs a duration"),
    ({"retries": HOUR}, "expected int")])
def test_bad_times_are_rejected(memory, options, message):
    with pytest.raises(ValueError, match=message):
        memory.task(name="t")(lambda: None).options(**options).submit()
    assert not memory.jobs()


def test_every_duration_can_be_a_timedelta(memory):
    errors = [dtss.Snooze(MS), dtss.Retry(after=MS), ValueError()]

    @memory.task(retries=2, backoff=MS)
    def task():
        if errors:
            raise errors.pop(0)

    memory.every("0 0 1 1 *", splay=HOUR, missed_within=HOUR)(task)
    jobs = task.options(debounce=MS, debounce_max=HOUR).submit_many([()])
    with pytest.raises(TimeoutError):
        jobs.results(MS)
    while jobs[0].state != "succeeded":
        memory.work(until_idle=True)
    assert not errors and list(jobs.follow(MS)) == [(1, 0, 1)]


def test_prune_removes_only_the_undeclared_schedules_of_this_code(place, on_file):
    for name in "app.old", "app.kept", "shop.gone.clean", "shopping.clean":
        on_file.every("0 0 1 1 *")(on_file.task(name=name)(lambda: None))
    on_file.declare_schedules()
    subprocess.run([os.environ["DTSS_BUILD"] + "/dtss", "--path", "jobs.db", "schedule", "add", "app.command",
                    "--cron", "0 0 1 1 *", "--", "true"], check=True)
    place.write("app.py", 'import dtss\nq = dtss.open("jobs.db")\n@q.every("0 0 1 1 *")\ndef kept(): pass')

    def declare(*options):
        return place.begin("-m", "dtss", "declare", "app:q", *options).communicate(timeout=60)[0].splitlines()[1:]

    assert [declare(), declare("--prune"), declare("--prune", "shop", "app")] == [
        [], ["app.old\tremoved"], ["shop.gone.clean\tremoved"]]
    assert list(on_file._hub.schedules()) == ["app.command", "app.kept", "shopping.clean"]
