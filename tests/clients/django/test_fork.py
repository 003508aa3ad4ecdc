# SPDX-License-Identifier: MIT
"""The children of a worker share no connection that a common library has opened at import."""
import sys

import pytest

from harness import until

# Each program defines session(), which returns the server's ID for the connection that it has used.
PROGRAMS = {
    "sqlalchemy": """
        import psycopg, sqlalchemy
        engine = sqlalchemy.create_engine("postgresql+psycopg://", creator=lambda: psycopg.connect(CONNINFO))
        def session():
            with engine.connect() as db:
                return db.exec_driver_sql("SELECT pg_backend_pid()").scalar()
    """,
    "psycopg_pool": """
        import psycopg_pool
        pool = psycopg_pool.ConnectionPool(CONNINFO, min_size=2, open=True)
        __import__("atexit").register(pool.close)
        def session():
            with pool.connection() as db:
                return db.execute("SELECT pg_backend_pid()").fetchone()[0]
    """,
    "django": """
        import django, django.db
        os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
        django.setup()
        def session():
            with django.db.connection.cursor() as cursor:
                return cursor.execute("SELECT pg_backend_pid()").fetchone()[0]
    """,
    "redis": """
        import redis
        session = redis.Redis(unix_socket_path="redis.sock").client_id
    """}


@pytest.mark.parametrize("library", PROGRAMS)
def test_each_child_has_its_own_connection(project, postgres, library):
    postgres.hold_application(project)
    if library == "redis":
        project.spawn("redis-server", "--port", "0", "--unixsocket", "redis.sock", "--save", "")
        until((project.path / "redis.sock").is_socket)
    project.write("app.py", f"""
        import os, dtss
        q, CONNINFO = dtss.open("jobs.db"), {postgres.conninfo!r}
        {PROGRAMS[library]}
        parent = session()
        jobs = q.task(name="ask")(lambda: session()).submit_many([()] * 3)
        q.work(processes=1, max_jobs=1, until_idle=True)
        print(len({{parent, *jobs.results()}}), session() not in jobs.results())
    """)
    assert tuple(project.spawn(sys.executable, "app.py").finish()) == ("4 True\n", "")
