# SPDX-License-Identifier: MIT
"""tx= with SQLAlchemy on SQLite. make check has release 1.4, and make check-django has release 2."""
import importlib
import os

import dtss
import pytest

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
