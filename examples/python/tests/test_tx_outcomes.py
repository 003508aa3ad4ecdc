# SPDX-License-Identifier: MIT
"""What becomes of a committed job: its rejection, its deadline and its ref."""
import sqlite3
import time
from contextlib import closing

import dtss
import pytest
from dtss.testing import dtss_inline  # noqa: F401

WRITE_BACK = ("CREATE TABLE dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, payload BLOB, "
              "ref BLOB NOT NULL DEFAULT (randomblob(16)), task_id INTEGER, error TEXT)")


@pytest.fixture
def db(place):
    with closing(sqlite3.connect("shop.db")) as connection:
        yield connection


@pytest.mark.parametrize("is_inline", [False, True])
def test_a_rejected_job_and_its_dependent_fail_with_their_arguments(request, on_file, db, is_inline):
    if is_inline:
        request.getfixturevalue("dtss_inline")
    paid = []
    pay = on_file.task(name="pay")(lambda person: paid.append(person))
    first = pay.options(key="k").submit("ann")
    with db:
        rejected = pay.options(key="k", labels={"order": "7"}).submit("bob", tx=db)
        dependent = pay.options(after=[rejected]).submit("cy", tx=db)
    on_file.work(until_idle=True)
    last, conflict = on_file.jobs(state="failed")
    assert paid == ["ann"] and on_file.find_job("k").id == first.id
    assert (conflict.name, conflict.labels["order"], conflict.payload) == ("pay", "7", b'{"person":"bob"}')
    assert "key" in conflict.error and "was rejected" in last.error
    with pytest.raises(dtss.Failed, match="failed: could not start: .*key"):
        on_file.job(conflict.id).result()
    with pytest.raises(dtss.Refused, match="rejected submission"):
        on_file.job(conflict.id).retry()
    for job in rejected, dependent, on_file.job(rejected.ref):
        with pytest.raises(dtss.Error, match="the scheduler rejected the job"):
            job.id


@pytest.mark.parametrize("options", [{}, {"key": "k"}, {"unique": True}])
def test_a_duration_of_expiry_counts_from_the_submission(place, on_file, db, options):
    runs = []
    task = on_file.task(name="t")(lambda value: runs.append(value))
    with db:
        late, expired_at = task.options(expires=0.5, **options).submit("late", tx=db), time.monotonic() + 0.5
        timely = task.options(expires=3600, **{**options, "key": "other"}).submit("timely", tx=db)
        place.until(lambda: time.monotonic() > expired_at)
    on_file.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="expired"):
        late.result(30)
    assert runs == ["timely"] and timely.state == "succeeded"


def test_a_key_with_a_deadline_still_matches_outside_the_transaction(on_file, db):
    task = on_file.task(name="t", key="k", expires=60)(lambda: None)
    with db:
        job = task.submit(tx=db)
    assert job.id == task.submit().id


def test_a_container_job_cannot_have_a_key_and_a_deadline(on_file, db):
    with pytest.raises(ValueError, match="both key= and expires="):
        on_file.submit_container("debian", key="k", expires=60, tx=db)


@pytest.mark.parametrize("writes_back", [False, True])
def test_a_ref_works_as_long_as_its_job_exists(place, on_file, db, writes_back):
    if writes_back:
        db.execute(WRITE_BACK)
    task = on_file.task(name="t", delay=3600)(lambda value: None)
    with db:
        waiting, removed = (task.submit(number, tx=db) for number in range(2))
    removed.cancel()
    place.until(lambda: removed.state == "cancelled")
    place.dtss("rm", str(removed.id))
    with db:  # The application has pruned its table, and 200,000 more rows have passed.
        db.execute("DELETE FROM dtss_outbox")
        db.execute("UPDATE sqlite_sequence SET seq = 200000")
        newer = task.submit(3, tx=db)
    assert newer.id
    with db:
        newest = task.submit(4, tx=db)
    assert newest.id  # The scheduler has finished with the row before it, and so has pruned its records.
    assert on_file.job(waiting.ref).id == waiting.id == 1
    with pytest.raises(dtss.Uncommitted, match="has been removed"):
        on_file.job(removed.ref).id
