# SPDX-License-Identifier: MIT
"""A row counts from its commit, although the scheduler reads it later, and as the owner dtss:outbox."""
import json
import os
import sys
import time

import pytest

from harness import Process, has, same, until
from harness.needs import need
from test_outbox_send import KINDS, Postgresql, note, open_outbox, refusals, values

HELD = {"name": "flow", "hold": True}
TIMEOUT_S = 3
APPROVAL = f"""if True:
    import json, sys, dtss
    q = dtss.Queue(sys.argv[1])

    @q.task(name="approval", durable=True)
    def approval():
        try:
            return dtss.receive("note", timeout={TIMEOUT_S})
        except TimeoutError:
            return "expired"

    print(*(approval.options(key=key).submit().id for key in ("early", "late")), flush=True)
    q.work()
"""
SENDER = """if True:
    import sys, psycopg, dtss
    q, db = dtss.Queue(sys.argv[1], token=sys.argv[2]), psycopg.connect(sys.argv[3])

    @q.task(name="flow", durable=True)
    def flow():
        pass

    def attempt(job, tx=db):
        try:
            job.send("note", 1, tx=tx)
            db.commit()
            print("sent")
        except dtss.Refused as error:
            print(error)
"""


def python(script, *arguments):
    return Process(sys.executable, "-c", script, *arguments, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})


@KINDS
def test_a_key_works_as_soon_as_its_submit_has_committed(kind):
    outbox = open_outbox(kind)
    server = outbox.server
    for number in range(5):
        outbox.write(({**HELD, "key": f"job-{number}"}, "{}"))
        sent = server.call("/messages", {"task_key": f"job-{number}", "name": "note", "value": number})
        same(values(server, sent["task"]), [number])
    same(server.request("/messages", {"task_key": "mistyped", "name": "note"}).status, 404)


@KINDS
def test_a_message_that_is_committed_before_the_deadline_wins_after_an_outage(kind):
    outbox = open_outbox(kind)
    server = outbox.server
    worker = python(APPROVAL, server.link)
    until(lambda: len(server.call("/tasks?state=delayed")["tasks"]) == 2, "both jobs wait")
    server.kill()
    outbox.write(note('"approved"', task_key="early"))
    time.sleep(TIMEOUT_S)  # The deadline must pass while no scheduler runs.
    outbox.write(note('"approved"', task_key="late"))
    server.start()
    until(server.leads)
    until(lambda: len(server.call("/tasks?state=succeeded")["tasks"]) == 2, "both jobs have ended")
    late = "approved" if kind == "sql" else "expired"  # A write-back table has no times.
    same([json.loads(server.dtss("result", job)) for job in (1, 2)], ["approved", late])
    worker.kill()


def test_a_timeout_waits_for_an_outbox_that_is_locked():
    outbox = open_outbox("read_only_sql")
    server = outbox.server
    outbox.db.execute("PRAGMA journal_mode = DELETE")
    worker = python(APPROVAL, server.link)
    until(lambda: len(server.call("/tasks?state=delayed")["tasks"]) == 2, "both jobs wait")
    outbox.db.execute("PRAGMA locking_mode = EXCLUSIVE")
    outbox.write(note('"approved"', task_key="early"))
    time.sleep(TIMEOUT_S + 6)  # The lock must outlast the deadline, and the 5 seconds for which one request waits.
    outbox.db.close()
    until(lambda: len(server.call("/tasks?state=succeeded")["tasks"]) == 2, "both jobs have ended")
    same([json.loads(server.dtss("result", job)) for job in (1, 2)], ["approved", "expired"])
    worker.kill()


def test_a_transaction_refuses_a_recipient_of_another_owner():
    need("psycopg")
    outbox = Postgresql()
    server = outbox.server
    server.token = server.dtss("token", "create", "root", "--role", "admin").strip()
    tokens = {name: server.dtss("token", "create", name, "--role", "submitter").strip()
              for name in ("ann", "dtss:outbox")}
    anns, shared = (server.call("/tasks", {"handler": "flow", "hold": True, "key": "doc"}, token=token)["id"]
                    for token in tokens.values())

    def attempts(token, *jobs):
        calls = "".join(f"    attempt({job})\n" for job in jobs)
        return python(SENDER + calls, server.link, token, server.store.removeprefix("postgres:")).finish()[0].splitlines()

    by_key, by_id = attempts(tokens["ann"], "q.job(key='doc')", f"q.job({anns})")
    has(by_key, "would name a job of the owner dtss:outbox, and not one of ann", "send outside the transaction")
    has(by_id, f"job {anns} belongs to ann", "send outside the transaction")
    foreign, *own = attempts(tokens["dtss:outbox"], f"q.job({anns})", "q.job(key='doc')", f"q.job({shared})")
    has(foreign, "is not visible to dtss:outbox")
    same(own, ["sent", "sent"])
    by_ref, direct = attempts(server.token, "flow.options(key='new', tx=db).submit()", "q.job(key='new'), None")
    same(by_ref, "sent")
    has(direct, "a transaction belongs to dtss:outbox")
    has(attempts(tokens["ann"], f"q.job({shared}), None")[0], "belongs to the token dtss:outbox")
    ref, = outbox.write((HELD, "{}"))
    has(server.request("/messages", {"ref": ref, "name": "note"}, token=tokens["ann"]).text, "the token dtss:outbox")
    until(lambda: values(server, shared + 1) == [1], "the last row is processed")
    same((values(server, anns), values(server, shared), refusals(server)), ([], [1, 1], []))


def test_the_sql_function_takes_a_recipient_without_a_type():
    outbox = Postgresql()
    ref, = outbox.write(({**HELD, "key": "job"}, "{}"))
    outbox.sql(f"""SELECT dtss.send('{{"task_key": "job"}}', 'note', '1'); SELECT dtss.send('{ref}', 'note', '2')""")
    job = until(lambda: outbox.server.call(f"/outboxes/rows/{ref}")["task_id"])
    outbox.sql(f"SELECT dtss.send('{job}', 'note', '3')")
    until(lambda: values(outbox.server, job) == [1, 2, 3])
    with pytest.raises(AssertionError, match="recipient: expected an ID, a ref, or an object"):
        outbox.sql("SELECT dtss.send('job', 'note')")
