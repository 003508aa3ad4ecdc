# SPDX-License-Identifier: MIT
"""The jobs that a durable job and its descendants submit in a transaction, through each kind of outbox."""
import os
import sys

import pytest

from harness import Process, has, same, until
from test_outbox_send import HELD, KINDS, open_outbox, refusals, task_of

WORKER = """if True:
    import sqlite3, sys, dtss
    q = dtss.Queue(sys.argv[1])

    @q.task(name="leaf")
    def leaf():
        pass

    @q.task(name="middle")
    def middle(writes):
        if writes:
            write()

    def write():
        with sqlite3.connect("app.db", timeout=30) as db:
            for detach in False, True:
                leaf.options(delay=3600, detach=detach).submit(tx=db)

    write_once = q.step(name="write")(write)

    @q.task(name="root", durable=True)
    def root(writes):
        if writes:
            write_once()
        middle.submit(writes).result()
        dtss.receive("never")

    writes = sys.argv[2] == "writes"
    root.submit(writes)
    if writes:
        middle.submit(True)
    q.work()
"""


def start_pipeline(server, mode):
    """Return the root, once it waits for a message, and its finished child."""
    Process(sys.executable, "-c", WORKER, server.link, mode, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})
    root = until(lambda: server.call("/tasks?name=root")["tasks"], "the root exists")[0]["id"]
    until(lambda: server.call(f"/tasks/{root}").get("reason") == "awaiting_message", "the root waits")
    return root, next(task["id"] for task in server.call("/tasks?name=middle")["tasks"] if task.get("parent"))


@KINDS
def test_a_row_below_a_cancelled_job_never_starts(kind):
    outbox = open_outbox(kind)
    server = outbox.server
    root, middle = start_pipeline(server, "only waits")
    debounced = {"name": "flow", "debounce": "key", "debounce_ms": 3600000}
    early, other = outbox.write(({**HELD, "parent": middle}, "{}"), (debounced, "{}"))
    same(server.call(f"/tasks/{task_of(outbox, early)}")["parent"], middle)
    task_of(outbox, other)
    server.dtss("cancel", root)
    *late, free = outbox.write(({"name": "leaf", "parent": middle}, "{}"), ({"name": "leaf", "parent": root}, "{}"),
                               ({**debounced, "parent": middle}, "{}"), (HELD, "{}"))
    for ref in early, *late:
        task = server.call(f"/tasks/{task_of(outbox, ref)}")
        same((task["state"], task["reason"], task.get("attempts", [])), ("cancelled", "parent_cancelled", []))
    same([server.call(f"/tasks/{task_of(outbox, ref)}")["state"] for ref in (other, free)], ["delayed", "held"])


@pytest.mark.parametrize("parent", [0, -1, 1.5, "1", None])
def test_sqlite_rejects_an_invalid_parent(parent):
    outbox = open_outbox("sql")
    outbox.write(({**HELD, "parent": parent}, "{}"))
    has(until(lambda: refusals(outbox.server), "the row is rejected")[0], "parent: expected the ID of a task")


def test_postgresql_rejects_an_invalid_parent_at_once():
    outbox = open_outbox("postgres")
    for parent in "0", "-1", "1.5", '"1"', "null":
        same(outbox.sql(f"""
            CREATE FUNCTION pg_temp.problem() RETURNS text LANGUAGE plpgsql AS $$ BEGIN
                RETURN dtss.submit('{{"argv": ["true"], "parent": {parent}}}');
            EXCEPTION WHEN invalid_parameter_value THEN RETURN SQLERRM; END $$;
            SELECT pg_temp.problem()"""), "parent: expected the ID of a task")


def test_python_attaches_only_the_rows_of_durable_jobs_and_their_descendants():
    server = open_outbox("read_only_sql").server
    root, middle = start_pipeline(server, "writes")
    leaves = until(lambda: len(found := server.call("/tasks?name=leaf")["tasks"]) == 6 and found, "the rows are read")
    same(sorted(task.get("parent", 0) for task in leaves), [0, 0, 0, 0, root, middle])
    server.dtss("cancel", root)
    for task in leaves:
        server.wait_state(task["id"], "cancelled" if task.get("parent") else "delayed")
