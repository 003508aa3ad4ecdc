# SPDX-License-Identifier: MIT
"""A transaction and dtss_inline reject what the scheduler rejects, and a job has a ref before it has an ID."""
import sqlite3
from contextlib import closing

import dtss
import pytest

pytest_plugins = ["dtss.testing"]


@pytest.fixture(params=["scheduler", "inline"])
def echo(request, on_file):
    if request.param == "inline":
        request.getfixturevalue("dtss_inline")
    return on_file.task(name="echo")(lambda value: value)


@pytest.fixture
def db(place):
    with closing(sqlite3.connect("shop.db")) as connection:
        yield connection


def test_invalid_jobs_are_rejected_at_once(echo, db):
    for tx in None, db:
        task = echo.options(tx=tx)
        first = task.submit(1)
        for options, value, field in (({"debounce": 1}, first, "debounce"),
                                      ({"debounce": 1, "after": [first], "when": "finished"}, 1, "debounce"),
                                      ({"debounce": 1, "unique": True}, 1, "unique"),
                                      ({"tags": ["a"], "avoid_tags": ["a"]}, 1, "avoid_tags"),
                                      ({"labels": {"a": "x" * 256}}, 1, "labels")):
            with pytest.raises(dtss.Refused, match=field):
                task.options(**options).submit(value)
    last = task.options(when="finished").submit(first)
    db.commit()
    assert last.id > first.id


def test_a_key_conflicts(echo):
    keyed = echo.options(key="k", delay=5)
    first = keyed.submit(1)
    assert keyed.options(headers={"a": "b"}).submit(1).id == first.id
    for task, value in (keyed, 2), (keyed.options(priority=1), 1), (keyed.options(after=[first]), 1):
        with pytest.raises(dtss.Refused, match=f"job {first.id} has this key"):
            task.submit(value)
    assert keyed.options(unique=True).submit(1).id != first.id


def test_a_ref_is_valid_before_the_commit(echo, db):
    q, keyed = echo.queue, echo.options(key="k")
    lost = echo.submit(0, tx=db).ref
    db.rollback()
    known, job = keyed.submit(2), echo.submit(1, tx=db)
    refs = job.ref, keyed.submit(2, tx=db).ref, known.ref
    for ref in lost, job.ref:
        with pytest.raises(dtss.Uncommitted):
            q.job(ref).state
    db.commit()
    assert [q.job(ref).id for ref in refs] == [job.id, known.id, known.id]
    assert job.ref == q.job(job.ref).ref == refs[0]
    with pytest.raises(ValueError, match="the id or the ref"):
        q.job("row-../x")


@pytest.mark.parametrize("write_back", [False, True])
def test_another_process_uses_the_ref_of_a_waiting_row(place, on_file, db, write_back):
    add = on_file.task(name="app.add", remote=True)(lambda a: None)
    on_file.set_queue(max_waiting=1)
    add.submit(0)
    if write_back:
        db.executescript(on_file._outboxes._request("POST", "/outboxes", bytes(place.path / "shop.db"))["sql"])
    ref = add.submit(1, tx=db).ref
    db.commit()
    assert place.run(f"""
        job = q.job({ref!r})
        try:
            job.result(0.1)
        except TimeoutError as error:
            print("outbox" in str(error))
        q.work(until_idle=True)
        print(job.result(30))
    """) == "True\n2\n"
