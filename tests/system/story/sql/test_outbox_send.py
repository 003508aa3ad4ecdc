# SPDX-License-Identifier: MIT
"""Messages that are sent in a database transaction, through each kind of outbox."""
import json
import os
import sqlite3
import sys
import uuid
from pathlib import Path

import pytest

from harness import Postgres, Process, Scheduler, has, same, until
from harness.needs import need

HELD = {"name": "flow", "hold": True}
LARGE = json.dumps("x" * 65000)
READER = """if True:
    import json, sys, dtss
    q = dtss.Queue(sys.argv[1])

    @q.task(name="reader", durable=True)
    def reader():
        return [len(dtss.receive("note")) for _ in range(20)]

    job = reader.options(key="job").submit()
    print(job.id, flush=True)
    if sys.argv[2:]:
        while job.state != "succeeded":  # The worker is idle whenever the job waits for a row that was held up.
            q.work(until_idle=True)
        print(json.dumps(job.result()))
"""


class Sqlite:
    """A row is (ref, JSON, payload). The statements of a transaction are run together, as with PostgreSQL."""

    def __init__(self, kind, *options):
        self.server = Scheduler("sqlite:jobs.db", "", *options)
        self.db = sqlite3.connect("app.db", isolation_level=None, timeout=30)
        self.db.execute("PRAGMA journal_mode = WAL")
        made = self.server.call("/outboxes", str(Path("app.db").resolve()).encode())
        assert made["sends"]
        self.db.executescript(made[kind])

    def write(self, *rows, end="COMMIT"):
        """Return the ref of each row. In a row, the ref "first" stands for that of the first row."""
        refs = [uuid.uuid4().hex for _ in rows]
        self.db.execute("BEGIN IMMEDIATE")
        for ref, (task, value) in zip(refs, rows):
            self.db.execute("INSERT INTO dtss_outbox(ref, task, payload) VALUES (?, ?, ?)",
                            (bytes.fromhex(ref), json.dumps(task).replace("first", refs[0]), value and value.encode()))
        self.db.execute(end)
        return refs


class Postgresql:
    def __init__(self, *options):
        need("postgres")
        self.database = Postgres()
        self.server = Scheduler(self.database.start(), "", *options)
        until(self.server.leads)

    def sql(self, script):
        return self.database.control("psql", "-Atq", "-v", "ON_ERROR_STOP=1", input=script).strip()

    def write(self, *rows, end="COMMIT"):
        calls = [f"SELECT dtss.submit(replace('{json.dumps(task)}', 'first', :'first')::jsonb, "
                 + (f"'{value}')" if value else "NULL)") for task, value in rows]
        script = f"\\set first ''\nBEGIN; {calls[0]} AS first \\gset\n\\echo :first\n"
        return self.sql(script + "".join(f"{call};\n" for call in calls[1:]) + end).replace("-", "").split()


def open_outbox(kind, *options):
    return Postgresql(*options) if kind == "postgres" else Sqlite(kind, *options)


KINDS = pytest.mark.parametrize("kind", ["sql", "read_only_sql", "postgres"])


def note(value, **address):
    return {"send": {"name": "note", **address}}, str(value)


def submit_held(server, **task):
    return server.call("/tasks", {"handler": "flow", "hold": True, **task})["id"]


def values(server, task):
    return [message["value"] for message in server.call(f"/tasks/{task}/messages")["messages"]]


def task_of(outbox, ref):
    return until(lambda: outbox.server.call(f"/outboxes/rows/{ref}")["task_id"], "the row is processed")


def refusals(server):
    return [task["labels"]["dtss:refused"] for task in server.call("/tasks?label=dtss:refused")["tasks"]]


@KINDS
def test_messages_follow_their_transaction_in_order(kind):
    outbox = open_outbox(kind)
    refs = outbox.write(({**HELD, "key": "job"}, "{}"), note(1, ref="first"), note(2, task_key="job"),
                        (HELD, "{}"), note(3, ref="first"))
    job = task_of(outbox, refs[0])
    outbox.write(note(0, task=job), end="ROLLBACK")
    refs += outbox.write(note(4, task=job, key="k"), note(0, task=job, key="k"), note(5, ref=refs[0]))
    same(task_of(outbox, refs[-1]), job)
    same(values(outbox.server, job), [1, 2, 3, 4, 5])
    ref, = outbox.write((HELD, "{}"))
    sent = outbox.server.call("/messages", {"ref": ref, "name": "note", "value": 6})
    same(values(outbox.server, sent["task"]), [6])
    same(refusals(outbox.server), [])


@KINDS
def test_a_ref_works_for_as_long_as_its_job_exists(kind):
    outbox = open_outbox(kind)
    refs = outbox.write((HELD, "{}"), (HELD, "{}"))
    job, removed = task_of(outbox, refs[0]), task_of(outbox, refs[1])
    outbox.server.dtss("cancel", removed)
    until(lambda: outbox.server.request(f"/tasks/{removed}/remove", b"").status < 300)
    if kind == "postgres":
        outbox.sql("UPDATE dtss.outbox SET processed_at = now() - interval '90 days'")
        until(lambda: outbox.sql("SELECT dtss.outbox_prune(epoch) FROM dtss.head; SELECT count(*) FROM dtss.outbox")
              .endswith("\n1"), "the row of the removed task is deleted")
    else:
        outbox.db.execute("DELETE FROM dtss_outbox")
    task_of(outbox, outbox.write(note(1, ref=refs[0]))[0])
    outbox.server.call("/messages", {"ref": refs[0], "name": "note", "value": 2})
    same(values(outbox.server, job), [1, 2])


@KINDS
def test_a_refused_message_becomes_a_failed_task(kind):
    outbox = open_outbox(kind)
    server = outbox.server
    ended, job = submit_held(server), submit_held(server)
    server.dtss("cancel", ended)
    refs = outbox.write(({**HELD, "after": [999]}, "{}"), note(1, ref="first"), note(2, task=ended), note(3, task=999),
                        note(4, task_key="nobody"), note(5, task=job))
    task_of(outbox, refs[-1])
    same(values(server, job), [5])
    reasons = "\n".join(until(lambda: len(found := refusals(server)) == 5 and found))
    has(reasons, f"to the ref {refs[0]}: the row with that ref was rejected", f'cannot send "note" to task {ended}:',
        "to task 999: there is no such job", 'to the key "nobody" in queue "default":')
    if kind == "sql":  # A write-back outbox has the reason in the row.
        has(outbox.db.execute("SELECT error FROM dtss_outbox WHERE id = 3").fetchone()[0], f"to task {ended}")
    else:
        has(until(lambda: server.call(f"/outboxes/rows/{refs[2]}")["rejected"]), f"to task {ended}")
    has(server.request("/messages", {"ref": refs[0], "name": "note"}).value["error"], "was rejected", "999")
    same([task["state"] for task in server.call("/tasks?name=dtss_send&queue=dtss:outbox")["tasks"]], ["failed"] * 4)


@KINDS
def test_messages_wait_for_a_recipient_whose_queue_is_full(kind):
    outbox = open_outbox(kind)
    server = outbox.server
    server.dtss("queue", "set", "small", "--max-waiting", 1)
    filler, other = submit_held(server, queue="small"), submit_held(server)
    refs = outbox.write(({**HELD, "key": "job", "queue": "small"}, "{}"), note(1, task_key="job", queue="small"),
                        note(2, ref="first"), note(3, task=other))
    task_of(outbox, refs[3])
    server.dtss("cancel", filler)
    same(values(server, task_of(outbox, refs[2])), [1, 2])
    same(refusals(server), [])


@KINDS
def test_a_full_mailbox_holds_up_only_its_own_messages(kind):
    outbox = open_outbox(kind)
    server, env = outbox.server, {"PYTHONPATH": os.environ["DTSS_PYTHON"]}
    job, other = int(Process(sys.executable, "-c", READER, server.link, env=env).finish()[0]), submit_held(server)
    refs = outbox.write(*[note(LARGE, task=job)] * 18, note('"a"', task_key="job"), note('"bc"', task=job),
                        note(1, task=other), (HELD, "{}"))
    task_of(outbox, refs[-1])
    server.stop()
    server.start()
    until(server.leads)
    task_of(outbox, outbox.write(note(2, task=other))[0])
    same(values(server, other), [1, 2])
    same(len(values(server, job)), 16)
    has(server.log(), "an outbox row is waiting", "at most 1 MiB of unread messages")
    output = Process(sys.executable, "-c", READER, server.link, "work", env=env).finish()[0]
    same(json.loads(output.splitlines()[1]), [65000] * 18 + [1, 2])
    same(refusals(server), [])


@KINDS
def test_each_message_arrives_once_although_the_scheduler_is_killed(kind):
    outbox, count = open_outbox(kind), 900
    server = outbox.server
    job = submit_held(server)
    refs = outbox.write(*[note(number, task=job) for number in range(count)])
    until(lambda: values(server, job))
    server.kill()
    server.start()
    until(server.leads)
    task_of(outbox, refs[-1])
    same(values(server, job), list(range(count)))


@pytest.mark.parametrize("kind", ["read_only_sql", "postgres"])
def test_a_message_reaches_another_cell_after_its_outage(kind):
    outbox, far = open_outbox(kind, "--cell", 0), Scheduler("sqlite:far.db", "", "--cell", 1)
    server = outbox.server
    server.dtss("cell", "add", far.url)
    server.dtss("queue", "set", "far", "--cells", 1)
    job, near = submit_held(server, queue="far", key="job"), submit_held(server)
    task_of(outbox, outbox.write(note(1, task=job), note(2, task_key="job", queue="far"))[1])
    far.kill()
    refs = outbox.write(note(3, task=job), note(4, task=job), note(5, task=near))
    task_of(outbox, refs[2])
    far.start()
    task_of(outbox, refs[1])
    same(values(far, job), [1, 2, 3, 4])
    same(refusals(server), [])


def test_the_sql_function_checks_its_arguments_and_the_role():
    outbox = Postgresql()
    server = outbox.server
    job, foreign = submit_held(server, queue="mail", key="job"), submit_held(server)
    outbox.sql("CREATE ROLE shop; GRANT shop TO dtss; SELECT dtss.allow_submit('shop', 'mail')")
    for call, message in {f"{foreign}, 'note'": "only to the tasks in its queues",
                          """'{"task_key": "job"}'::jsonb, 'note'""": "only to the tasks in its queues",
                          "gen_random_uuid(), 'note'": "is not the ref of a submitted task",
                          """'{"task": 1, "task_key": "job"}'::jsonb, 'note'""": "exactly one of",
                          """'{"id": 1}'::jsonb, 'note'""": "send.id: unknown field",
                          f"{job}, ''": "send.name: expected 1 to 128 bytes",
                          f"{job}, 'note', to_jsonb(repeat('x', 65536))": "at most 65536 bytes"}.items():
        with pytest.raises(AssertionError, match=message):
            outbox.sql(f"SET ROLE shop; SELECT dtss.send({call})")
    outbox.sql(f"""SET ROLE shop; SELECT dtss.send({job}, 'note', '{{"a": 1}}');
                   SELECT dtss.send('{{"task_key": "job", "queue": "mail"}}'::jsonb, 'note');
                   SELECT dtss.send(dtss.submit('{{"name": "flow", "queue": "mail"}}', '{{}}'), 'note', '7', key => 'k')""")
    until(lambda: outbox.sql("SELECT count(*) FROM dtss.submissions WHERE state = 'accepted'") == "4")
    same(values(server, job), [{"a": 1}, None])
    same(values(server, foreign + 1), [7])


def test_a_reader_that_knows_no_messages_gets_none():
    """This is the call of release 0.9, which would reject such a row."""
    outbox = Postgresql()
    outbox.server.stop()
    outbox.write(note(1, task=1), (HELD, "{}"))
    same(outbox.sql("SELECT row_id FROM dtss.head, dtss.outbox_read(epoch, '0', 0, '{}') WHERE row_id > 0"), "2")
