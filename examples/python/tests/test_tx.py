# SPDX-License-Identifier: MIT
"""Jobs that are submitted in the application's own transaction."""
import sqlite3

import dtss
import pytest

ORDER = """
from app import *
import sqlite3
db = sqlite3.connect("shop.db")
db.executescript("PRAGMA journal_mode = {mode}; CREATE TABLE IF NOT EXISTS orders(id)")
db.execute("INSERT INTO orders VALUES ({id})")
add.submit({id}, b=0, tx=db)
{end}
os.kill(os.getpid(), 9)
"""


@pytest.fixture
def shop(place):
    q, db = dtss.open("jobs.db"), sqlite3.connect("shop.db")
    yield q, q.task(name="echo")(lambda value: value), db
    db.close()
    q.close()


@pytest.mark.parametrize("mode", ["wal", "delete"])
def test_an_application_is_killed_before_and_after_its_commit(place, mode):
    for id, end in (1, ""), (2, "db.commit()"), (3, ""):
        assert place.begin("-c", ORDER.format(mode=mode, id=id, end=end)).wait(60) == -9
    assert place.run("q.work(until_idle=True); print(q.job(1).result(0), add.submit(0).id)") == "2 2\n"
    assert sqlite3.connect("shop.db").execute("SELECT id FROM orders").fetchall() == [(2,)]


def test_a_result_is_refused_before_the_commit_and_after_a_rollback(shop):
    q, echo, db = shop
    db.execute("BEGIN")
    undone = echo.submit("undone", tx=db)
    with pytest.raises(dtss.Uncommitted, match="has not been committed yet"):
        undone.result()
    db.rollback()
    with db:
        job = echo.submit("done", tx=db)
    db.close()
    q.work(until_idle=True)
    assert job.result(timeout=0) == "done"
    with pytest.raises(dtss.Uncommitted):
        undone.result()


def test_options_mean_the_same(shop):
    """A key refuses a task that differs in any field."""
    q, echo, db = shop
    task = q.task(echo.function, key="k", retries=2, backoff=3, timeout=4, priority=-5, after=[echo.submit(0)])
    db.row_factory = lambda cursor, row: {}
    with db:
        same, other = task.submit(1, tx=db), task.submit(2, tx=db)
        late = echo.options(delay=3600, tx=db).submit(3)
    assert same.id == task.submit(1).id and late.state == "delayed"
    with pytest.raises(dtss.Error, match="rejected the job: key"):
        other.result()


def test_what_cannot_work_is_refused_before_the_commit(shop):
    q, echo, db = shop
    with pytest.raises(dtss.Refused, match="attempts_max"):
        echo.options(retries=5000).submit(1, tx=db)
    with pytest.raises(TypeError, match="sqlite3.Connection, not Cursor"):
        echo.submit(1, tx=db.cursor())
    with pytest.raises(dtss.Error, match="in-memory database"):
        echo.submit(1, tx=sqlite3.connect(":memory:"))
    with pytest.raises(dtss.Error, match="^tx: /.*application's SQLite file"):
        echo.submit(1, tx=sqlite3.connect("jobs.db"))
    with pytest.raises(dtss.Error, match="pass a file path"):
        dtss.open().task(lambda: 1).submit(tx=db)
    with pytest.raises(dtss.Error, match="rename the parameter"):
        q.task(lambda tx: 1)
    assert not db.in_transaction


def test_a_dtssd_on_this_machine_has_outboxes_too(place, server):
    q = dtss.open(server.address)
    with sqlite3.connect("shop.db") as db:
        job = q.task(name="one")(lambda: 1).submit(tx=db)
    q.work(until_idle=True)
    assert job.result(timeout=0) == 1
    q.close()
