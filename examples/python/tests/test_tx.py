# SPDX-License-Identifier: MIT
"""Jobs that are submitted in the application's own transaction."""
import sqlite3
import sys
import time
from contextlib import closing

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


def test_submit_many_stores_its_jobs_in_the_transaction(shop):
    q, echo, db = shop
    echo.options(tx=db).submit_many([("lost",)])
    db.rollback()
    with db:
        jobs = echo.options(tx=db).submit_many([(1,), (2,)])
    q.work(until_idle=True)
    assert [job.id for job in jobs] == jobs.results(0) == [1, 2] and jobs.progress() == (2, 0, 2)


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


@pytest.mark.parametrize("mode", ["wal", "delete"])
def test_a_transaction_that_reads_before_it_writes_is_never_locked_out(shop, mode):
    q, echo, db = shop
    db.executescript(f"PRAGMA journal_mode = {mode}; PRAGMA synchronous = OFF; CREATE TABLE orders(id)")
    jobs = []
    for number in range(1000):
        db.execute("BEGIN")
        db.execute("SELECT count(*) FROM orders").fetchall()
        time.sleep(0.0005)  # This gives another writer the chance to get in between.
        db.execute("INSERT INTO orders VALUES (?)", (number,))
        jobs.append(echo.submit(number, tx=db))
        db.commit()
    assert [job.id for job in jobs[::111]] == list(range(1, 1001, 111))


def test_inserts_prune_processed_rows_and_their_jobs_keep_their_ids(shop):
    q, echo, db = shop
    with db:
        jobs = [echo.submit(number, tx=db) for number in range(50)]
    q.work(until_idle=True)
    with db:
        for number in range(100):
            echo.submit(number, tx=db)
    assert db.execute("SELECT min(id), max(id) FROM dtss_outbox").fetchall() == [(50, 150)]
    assert [job.result(timeout=0) for job in jobs] == list(range(50))


def test_a_table_of_release_0_2_keeps_its_write_back(shop):
    q, echo, db = shop
    db.execute("CREATE TABLE dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, payload BLOB, "
               "ref BLOB NOT NULL DEFAULT (randomblob(16)), task_id INTEGER, error TEXT)")
    with db:
        job = echo.submit("old", tx=db)
    q.work(until_idle=True)
    assert job.result(timeout=0) == "old"
    assert db.execute("SELECT task_id FROM dtss_outbox").fetchall() == [(job.id,)]


def test_a_key_with_a_delay_names_the_same_job(shop):
    q, echo, db = shop
    with db:
        first, same, other = (echo.options(key="k", delay=delay, tx=db).submit(1) for delay in (3600, 3600, 7200))
    assert first.id == same.id
    with pytest.raises(dtss.Error, match=f"belongs to task {first.id}"):
        other.result()


@pytest.mark.parametrize("is_finished", [False, True])
def test_a_committed_key_matches_after_a_deploy_has_changed_the_policy(on_file, is_finished):
    task = on_file.task(name="task")(lambda value: value)
    old = task.options(key="k").submit(1)
    if is_finished:
        on_file.work(until_idle=True)
    new, db = task.options(key="k", retries=3, priority=1), sqlite3.connect("shop.db")
    same, other = new.submit(1, tx=db), new.submit(2, tx=db)
    dependent = task.submit(same, tx=db)
    db.commit()
    assert same.id == old.id < dependent.id
    with pytest.raises(dtss.Error, match="key"):
        other.id
    db.close()


@pytest.mark.parametrize("options", [{}, dict(autocommit=False)] if sys.version_info >= (3, 12) else [{}])
@pytest.mark.parametrize("commits", [True, False])
def test_a_step_that_leaves_its_job_uncommitted_raises(shop, commits, options):
    q, echo, _ = shop

    @q.step
    def receipt(db):
        echo.submit(1, tx=db)
        if commits:
            db.commit()
            db.execute("SELECT * FROM sqlite_master").fetchall()

    @q.task
    def bill():
        with closing(sqlite3.connect("shop.db", **options)) as db:
            receipt(db)

    job = bill.submit()
    q.work(until_idle=True)
    assert job.state == ("succeeded" if commits else "failed")
    assert commits or "commit inside the step" in job.info().error


def test_a_chain_on_a_unique_job_is_refused(shop):
    _, echo, db = shop
    unique = echo.options(unique=True).submit(1, tx=db)
    with pytest.raises(dtss.Refused, match="may be running already"):
        echo.submit(unique, tx=db)
    echo.options(allow=["doubtful_dependency"]).submit(unique, tx=db)
