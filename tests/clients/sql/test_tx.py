# SPDX-License-Identifier: MIT
"""tx= with psycopg, through PgBouncer."""
import importlib
import os
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any, Iterator
from unittest import mock

import dtss
import pytest
from dtss import _outbox
from dtss.testing import dtss_inline  # noqa: F401

from harness import Scheduler, Site
from harness.needs import need

need("psycopg")
import psycopg  # noqa: E402

SCHEMA = "jobs"


def connect(driver: Any = psycopg, **options: Any) -> Any:
    return driver.connect(os.environ["TX_POOLED_DATABASE"], **options)


def open_queue(**options: Any) -> dtss.Queue:
    return dtss.open(os.environ["TX_SCHEDULER"], **options)


def echo_on(queue: dtss.Queue) -> Any:
    return queue.task(name="echo")(lambda value: value)


@pytest.fixture
def echo() -> Iterator[Any]:
    with closing(open_queue(schema=SCHEMA)) as queue:
        yield echo_on(queue)


@pytest.fixture(params=["psycopg", "psycopg2"])
def db(request: Any) -> Iterator[Any]:
    driver = (importlib.import_module if os.environ.get("CI") else pytest.importorskip)(request.param)
    with closing(connect(driver)) as connection:
        yield connection


def test_a_job_exists_only_after_the_commit(echo: Any, db: Any) -> None:
    lost = echo.submit("lost", tx=db)
    db.rollback()
    jobs = [echo.submit(f"é%s{n}", tx=db) for n in range(8)]  # psycopg would prepare the sixth statement.
    with pytest.raises(dtss.Uncommitted):
        jobs[0].id
    db.commit()
    db.close()
    echo.queue.work(until_idle=True)
    assert [job.result(timeout=30) for job in jobs] == [f"é%s{n}" for n in range(8)]
    with pytest.raises(dtss.Uncommitted):
        lost.id
    with pytest.raises(dtss.Uncommitted):
        echo.queue.job(lost.ref).id


@pytest.mark.parametrize("commits", [True, False])
def test_a_step_must_commit_the_job_that_it_submits(echo: Any, db: Any, commits: bool) -> None:
    def receipt() -> None:
        echo.submit(1, tx=db)
        if commits:
            db.commit()
            db.cursor().execute("SELECT 1")

    job = echo.queue.task(name="bill")(echo.queue.step(receipt)).submit()
    echo.queue.work(until_idle=True)
    db.rollback()
    assert job.state == ("succeeded" if commits else "failed")
    assert commits or "commit inside the step" in job.info().error


def test_options_and_jobs_as_arguments(echo: Any, db: Any) -> None:
    limited = echo.options(queue="other", headers={"a": "b"}, labels={"c": "d"}, concurrency=1, rate="100/s:5",
                           fair_key="tenant", prefer_tags=["ssd"])
    job = limited.submit([echo.submit(1), 2], tx=db)
    db.commit()
    echo.queue.work(until_idle=True)
    assert job.result(0) == [1, 2]
    assert (job.info().queue, job.info().headers, job.info().labels) == ("other", {"a": "b"}, {"c": "d"})


def test_keys_delays_and_rejections(echo: Any, db: Any) -> None:
    keyed = echo.options(key=type(db).__module__, delay=3600)
    first = keyed.submit(1)
    same, other = keyed.submit(1, tx=db), keyed.submit(2, tx=db)
    db.commit()
    assert (same.id, same.state) == (first.id, "delayed")
    with pytest.raises(dtss.Error, match=f"rejected the job: key: already used for task {first.id}"):
        other.id
    with closing(open_queue()) as elsewhere:
        assert elsewhere.job(same.ref).id == first.id
        with pytest.raises(dtss.Error, match="rejected the job: key"):
            elsewhere.job(other.ref).id
    first.cancel()


def test_sql_rejects_a_debounced_dependent(db: Any) -> None:
    with pytest.raises(Exception, match="debounce: expected"):
        db.cursor().execute(f"SELECT {SCHEMA}.submit(%s::jsonb)",
                            ['{"argv": ["true"], "debounce": "d", "debounce_ms": 1, "after": [1]}'])


def test_a_chain_and_a_fan_in_in_one_transaction(echo: Any, db: Any) -> None:
    tx, data = echo.options(tx=db), 'é\\ {"$row":1}'
    first = tx.submit(data)
    last = tx.submit([tx.submit(first), *tx.submit_many([(1,), (2,)]), echo.submit(3), first])
    plain = tx.options(after=[last]).submit({"$row": 1})
    handler = tx.options(when="failed", after=[plain]).submit(0)
    db.commit()
    echo.queue.work(until_idle=True)
    assert (last.result(30), plain.result(30)) == ([data, 1, 2, 3, data], {"$row": 1})
    assert handler.state == "skipped"


def test_a_row_can_depend_on_a_waiting_row_of_a_later_transaction(echo: Any, db: Any) -> None:
    queue = "full-" + type(db).__module__
    echo.queue.set_queue(queue, max_waiting=1)
    blocker = echo.options(queue=queue, delay=3600).submit(0)
    echo.submit(0, tx=db)
    with connect() as later:
        parent = echo.options(queue=queue).submit(1, tx=later)
    child, other = echo.submit([parent], tx=db), echo.submit(2, tx=db)
    db.commit()
    assert other.id
    blocker.cancel()
    assert child.id > parent.id > other.id
    echo.queue.work(until_idle=True)
    assert child.result(30) == [1]


def test_a_row_needs_the_rows_that_it_depends_on(echo: Any, db: Any) -> None:
    lost = echo.submit(1, tx=db)
    db.rollback()
    with pytest.raises(dtss.Uncommitted, match="a job that it depends on has no ID"):
        echo.submit(lost, tx=db)
    keyed = echo.options(key="taken")
    keyed.submit(1)
    child = echo.submit(keyed.submit(2, tx=db), tx=db)
    db.commit()
    with pytest.raises(dtss.Error, match="a row that this one depends on was rejected"):
        child.id
    with pytest.raises(Exception, match="after_refs: .* is not a submission of role"):
        db.cursor().execute(f"SELECT {SCHEMA}.submit(jsonb_build_object('after_refs', ARRAY[gen_random_uuid()]), '')")


def test_the_manual_s_recipe_submits_a_python_job(echo: Any, caplog: Any) -> None:
    calls = []
    echo.queue.task(name="tasks.resize")(lambda path, width, sharp=True: calls.append((path, width)))
    long = echo.queue.task(name="tasks." + "x" * 70)(lambda path, width: calls.append((path, width)))
    page = Path(os.environ["DTSS_SOURCE"], "man/dtss_sql.7").read_text().split(".Ss Submitting Python jobs")[1]
    recipe = page.split("indent\n")[1].split("\n.Ed")[0].replace("dtss.", f"{SCHEMA}.")
    with connect() as db:
        echo.submit(0, tx=db)  # This makes until_idle wait for the rows.
        db.execute(recipe)
        db.execute(recipe.replace("tasks.resize(path,width)", long.name[:64]).replace("tasks.resize", long.name))
        db.execute(f"""SELECT {SCHEMA}.submit('{{"name": "tasks.resize"}}', '{{}}')""")
    echo.queue.work(until_idle=True)
    assert calls == [("a.png", 200)] * 2
    assert "it has no tag that lists the arguments, but the function needs one" in caplog.text
    assert "'tasks.resize(path,width,sharp)'" in caplog.text


def test_a_sqlite_outbox_notices_a_move_to_postgresql(echo: Any, tmp_path: Any) -> None:
    table = _outbox._Table({"read_only_sql": ""})  # as if the file had been registered before the move
    table.pruned_at -= _outbox.PRUNE_S
    echo.queue._outboxes._tables[str(tmp_path / "app.db")] = table
    with closing(sqlite3.connect(tmp_path / "app.db")) as lite, mock.patch.object(_outbox, "PRUNE_WAIT_S", 30):
        for _ in range(2):
            with pytest.raises(dtss.Error, match="needs a SQLite store"):
                echo.submit(1, tx=lite)


def test_autocommit_needs_a_transaction(echo: Any, db: Any) -> None:
    db.autocommit = True
    with pytest.raises(dtss.Error, match="autocommit"):
        echo.submit(1, tx=db)
    with db.transaction() if isinstance(db, psycopg.Connection) else db:
        job = echo.submit(2, tx=db)
    job.cancel()
    assert job.state == "cancelled"


def test_a_sqlalchemy_session(echo: Any) -> None:
    sqlalchemy, psycopg2 = ((importlib.import_module if os.environ.get("CI") else pytest.importorskip)(name)
                            for name in ("sqlalchemy", "psycopg2"))
    engine = sqlalchemy.create_engine("postgresql+psycopg2://", creator=lambda: connect(psycopg2))
    with importlib.import_module("sqlalchemy.orm").Session(engine) as session:
        lost = echo.submit("lost", tx=session)
        session.rollback()
        job = echo.submit("kept", tx=session)
        session.commit()
    job.cancel()
    with pytest.raises(dtss.Uncommitted):
        lost.id


def test_the_row_factory_does_not_matter(echo: Any) -> None:
    with connect(row_factory=psycopg.rows.dict_row) as db:
        job = echo.submit(1, tx=db)
    job.cancel()
    assert job.state == "cancelled"


def test_another_store_or_database(echo: Any, db: Any) -> None:
    with closing(open_queue(schema=os.environ["TX_OTHER_SCHEMA"])) as queue:
        with pytest.raises(dtss.Error, match="but the scheduler uses store"):
            echo_on(queue).submit(1, tx=db)
    driver = importlib.import_module(type(db).__module__.split(".")[0])
    with closing(driver.connect(os.environ["TX_OTHER_DATABASE"])) as elsewhere:
        with pytest.raises(dtss.Error, match=f"has no store in schema {SCHEMA}"):
            echo.submit(1, tx=elsewhere)


def test_sqlite_and_postgresql_do_not_mix(echo: Any, tmp_path: Any) -> None:
    with closing(sqlite3.connect(tmp_path / "app.db")) as lite, pytest.raises(dtss.Error, match="SQLite store"):
        echo.submit(1, tx=lite)
    with Site(tmp_path) as site, connect() as db:
        server = Scheduler(site=site, program=os.environ["DTSSD"])
        for store, message in (server.link, "does not use one"), (tmp_path / "s.db", "is a SQLite store"):
            with closing(dtss.open(store, schema=SCHEMA)) as queue, pytest.raises(dtss.Error, match=message):
                echo_on(queue).submit(1, tx=db)


def test_a_cursor_is_not_a_connection(echo: Any, db: Any) -> None:
    with pytest.raises(TypeError, match="psycopg connection"):
        echo.submit(1, tx=db.cursor())


def test_the_inline_fixture(dtss_inline: Any) -> None:  # noqa: F811
    echo = echo_on(dtss.open())
    with psycopg.connect(os.environ["TX_OTHER_DATABASE"]) as db:
        lost = echo.submit(1, tx=db)
        db.rollback()
        job = echo.submit(2, tx=db)
        with pytest.raises(dtss.Uncommitted):
            job.result()
        db.commit()
        assert job.result() == 2
        with pytest.raises(dtss.Uncommitted):
            lost.result()
