# SPDX-License-Identifier: MIT
"""asubmit() with async connections. ASYNC_DRIVERS selects SQLAlchemy's drivers; "plain" is psycopg on its own."""
import asyncio
import os
from contextlib import AsyncExitStack, closing

import dtss
import pytest
import sqlalchemy
from dtss.testing import dtss_inline  # noqa: F401
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

from harness import Scheduler, Site

DRIVERS = os.environ.get("ASYNC_DRIVERS", "aiosqlite psycopg plain").split()


@pytest.fixture(scope="module")
def link(postgres, tmp_path_factory):
    with Site(tmp_path_factory.mktemp("scheduler")) as site:
        yield Scheduler(f"postgres:{postgres.conninfo}", "", "--open-loopback", site=site, name="dtssd",
                        program=os.environ["DTSSD"]).link


@pytest.fixture(params=DRIVERS)
def driver(request):
    return request.param


@pytest.fixture
def echo(driver, link, tmp_path):
    with closing(dtss.open(tmp_path / "jobs.db" if driver == "aiosqlite" else link)) as q:
        yield q.task(name="echo")(lambda value: value)


@pytest.fixture
def with_tx(driver, postgres, tmp_path):
    """Return a function that runs `await body(tx)` with a new session or connection."""
    given = dict(pair.split("=") for pair in postgres.conninfo.split())
    url = f"sqlite+aiosqlite:///{tmp_path}/shop.db" if driver == "aiosqlite" else sqlalchemy.URL.create(
        f"postgresql+{driver}", given["user"], database=given["dbname"],
        query={"host": given["host"], "port": given["port"]})

    async def run(body, autocommit):
        async with AsyncExitStack() as stack:
            if driver == "plain":
                import psycopg
                tx = await psycopg.AsyncConnection.connect(postgres.conninfo, autocommit=autocommit)
            else:
                engine = create_async_engine(url, **{"isolation_level": "AUTOCOMMIT"} if autocommit else {})
                stack.push_async_callback(engine.dispose)
                tx = AsyncSession(engine)
            stack.push_async_callback(tx.close)
            return await body(tx)
    return lambda body, autocommit=False: asyncio.run(run(body, autocommit))


@pytest.mark.parametrize("inline", [False, True])
def test_jobs_commit_and_roll_back_with_the_transaction(echo, with_tx, request, inline):
    if inline:
        request.getfixturevalue("dtss_inline")

    async def body(tx):
        lost = await echo.asubmit("lost", tx=tx)
        await tx.rollback()
        first = await echo.asubmit("é%s$1", tx=tx)
        last = await echo.options(tx=tx).asubmit([first])
        with pytest.raises(dtss.Uncommitted):
            first.id
        await tx.commit()
        return lost, last

    lost, last = with_tx(body)
    echo.queue.work(until_idle=True)
    assert echo.queue.job(last.ref).id == last.id and last.result(0) == ["é%s$1"]
    with pytest.raises(dtss.Uncommitted):
        lost.id


def test_submit_names_asubmit(echo, with_tx):
    async def body(tx):
        echo.submit(1, tx=tx)

    with pytest.raises(TypeError, match="await task.asubmit"):
        with_tx(body)


@pytest.mark.parametrize("driver", [each for each in DRIVERS if each != "aiosqlite"])
def test_postgresql_needs_a_transaction_and_a_store(echo, with_tx, link):
    with pytest.raises(dtss.Error, match="autocommit mode"):
        with_tx(lambda tx: echo.asubmit(1, tx=tx), autocommit=True)
    elsewhere = dtss.open(link, schema="other").task(name="echo")(echo.function)
    with pytest.raises(dtss.Error, match="has no store in schema other"):
        with_tx(lambda tx: elsewhere.asubmit(1, tx=tx))


@pytest.mark.parametrize("commits", [True, False])
def test_a_step_must_commit_the_job_that_it_submits(echo, with_tx, commits):
    @echo.queue.step
    async def receipt(tx):
        await echo.asubmit(1, tx=tx)
        if commits:
            await tx.commit()
            await tx.execute("SELECT 1" if hasattr(tx, "pgconn") else sqlalchemy.text("SELECT 1"))

    job = echo.queue.task(name="bill")(lambda: with_tx(receipt)).submit()
    echo.queue.work(until_idle=True)
    assert job.state == ("succeeded" if commits else "failed")
    assert commits or "commit inside the step" in job.info().error
