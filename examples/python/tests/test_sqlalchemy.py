# SPDX-License-Identifier: MIT
"""tx= with SQLAlchemy on SQLite. make check has release 1.4, and make check-django has release 2."""
import importlib
import os

import dtss
import pytest
from dtss.testing import dtss_inline  # noqa: F401

sqlalchemy = (importlib.import_module if os.environ.get("CI") else pytest.importorskip)("sqlalchemy")
orm = importlib.import_module("sqlalchemy.orm")


@pytest.fixture
def echo(place):
    q = dtss.open("jobs.db")
    yield q.task(name="echo")(lambda value: value)
    q.close()


@pytest.mark.parametrize("kind", ["connection", "session", "scoped session"])
def test_a_job_commits_and_rolls_back_with_the_transaction(echo, kind):
    engine = sqlalchemy.create_engine("sqlite:///shop.db", future=True)
    sessions = orm.sessionmaker(engine, future=True)
    tx = engine.connect() if kind == "connection" else sessions() if kind == "session" else orm.scoped_session(sessions)
    lost = echo.submit("lost", tx=tx)
    tx.rollback()
    kept = echo.options(tx=tx).submit("kept")
    with pytest.raises(dtss.Uncommitted):
        kept.id
    tx.commit()
    tx.close()
    echo.queue.work(until_idle=True)
    assert (kept.id, kept.result(0)) == (1, "kept")
    with pytest.raises(dtss.Uncommitted):
        lost.id


def test_an_engine_is_not_a_transaction(echo):
    with pytest.raises(TypeError, match="SQLAlchemy session or connection.*not Engine"):
        echo.submit(1, tx=sqlalchemy.create_engine("sqlite:///shop.db"))


@pytest.fixture
def shop(place):
    """An engine whose table has one row, and the table's class."""
    class Order(orm.declarative_base()):
        __tablename__ = "orders"
        id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True)
        email = sqlalchemy.Column(sqlalchemy.Text)

    engine = sqlalchemy.create_engine("sqlite:///shop.db", future=True)
    Order.metadata.create_all(engine)
    with orm.Session(engine) as session, session.begin():
        session.add(Order(id=1))
    return engine, Order


CHANGES = {"add": lambda session, order: session.add(type(order)()),
           "assign": lambda session, order: setattr(order, "email", "new"),
           "delete": lambda session, order: session.delete(order),
           "execute": lambda session, order: session.connection().exec_driver_sql("INSERT INTO orders VALUES (2, '')")}


def run_step(q, shop, function):
    """Call a step in a transaction that is then rolled back, in two attempts. Return the job and the number of runs."""
    runs = []

    @q.step(key=lambda session, order: 1)  # A retry does not find an order that the step has deleted.
    def step(session, order):
        runs.append(function(session, order))

    @q.task(retries=1, backoff=0.001)
    def task():
        with orm.Session(shop[0]) as session:
            step(session, session.get(shop[1], 1))
        if dtss.current().number == 1:
            raise OSError("try again")

    job = task.submit()
    q.work(until_idle=True)
    return job.info(), len(runs)


@pytest.mark.parametrize("change", CHANGES)
def test_a_step_with_uncommitted_changes_is_rejected(memory, shop, change):
    job, runs = run_step(memory, shop, CHANGES[change])
    assert (job.state, runs) == ("failed", 1)
    assert "its changes are in an open SQLAlchemy transaction" in job.error


@pytest.mark.parametrize("change", CHANGES)
def test_a_step_that_commits_and_then_reads_is_recorded(memory, shop, change):
    def commit(session, order):
        CHANGES[change](session, order)
        session.commit()
        session.query(shop[1]).all()

    job, runs = run_step(memory, shop, commit)
    assert (job.state, job.attempts, runs) == ("succeeded", 2, 1)


def run_step_after(q, shop, pending, function):
    """Call a step while its caller has an unflushed change, and commit afterwards. Return the job."""
    step = q.step(name="step", key=lambda session, order: 1)(lambda session, order: function(session, order) and None)

    @q.task
    def task():
        with orm.Session(shop[0]) as session:
            order = session.get(shop[1], 1)
            pending(session, order)
            step(session, order)
            session.commit()

    job = task.submit()
    q.work(until_idle=True)
    return job.info()


def read(session, order):
    return session.query(type(order)).all()


@pytest.mark.parametrize("pending", ["add", "assign", "delete"])
def test_a_step_may_flush_the_changes_of_its_caller(memory, shop, pending):
    job = run_step_after(memory, shop, CHANGES[pending], read)
    assert (job.state, job.error) == ("succeeded", None)


@pytest.mark.parametrize("order_of_calls", ["change", "change, read", "read, change"])
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_of_the_caller_does_not_hide_one_of_the_step(memory, shop, change, order_of_calls):
    def write(session, order):
        for call in order_of_calls.split(", "):
            (read if call == "read" else CHANGES[change])(session, order)

    job = run_step_after(memory, shop, lambda session, order: setattr(order, "email", "the caller's"), write)
    assert "its changes are in an open SQLAlchemy transaction" in job.error


def test_the_fixture_sees_a_commit_whose_connection_is_closed(place, dtss_inline):  # noqa: F811
    echo = dtss.open().task(name="echo")(lambda value: value)
    with orm.Session(sqlalchemy.create_engine("sqlite:///shop.db", poolclass=sqlalchemy.pool.NullPool)) as session:
        lost = echo.submit("lost", tx=session)
        session.rollback()
        kept = echo.submit("kept", tx=session)
        with pytest.raises(dtss.Uncommitted):
            kept.result()
        session.commit()
    assert kept.result() == "kept"
    with pytest.raises(dtss.Uncommitted):
        lost.result()
