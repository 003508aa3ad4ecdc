# SPDX-License-Identifier: MIT
"""Suspended jobs in copies of the store, in a full store, and beside other scheduling options."""

import pytest

from harness import Scheduler, cleanup, same, until
from harness.durable import Run, start_run, value_record

LARGE = "m" * 65000


def leader(*arguments):
    server = Scheduler(*arguments)
    until(server.leads, "the scheduler leads")
    return server


def store_command(*arguments):
    cleanup.spawn("dtss", "store", *arguments).finish()


def send(server, task, value=None, **message):
    return server.request(f"/tasks/{task}/messages", {"name": "go", "value": value, **message})


@pytest.mark.parametrize("way", ["backup", "sqlite:copy.db", pytest.param("raft:copy", marks=pytest.mark.needs("raft"))])
def test_a_copy_of_the_store_resumes_a_suspended_job(way):
    server = leader()
    child = server.submit(hold=True)
    run = start_run(server)
    run.record(value_record("large", "v" * 1500000))
    run.suspend("#receive/go#1", message_name="go")
    send(server, run.id, 1, key="first")
    run = Run(server)
    same(run.wait("#receive/go#1", message_name="go"), "message")
    send(server, run.id, 2, name="later")
    same(run.wait("#sleep#1", timeout_ms=86400000), "suspend")
    run.suspend("#jobs/0#1", jobs=[child])
    paths = [f"/tasks/{run.id}/steps", f"/tasks/{run.id}/messages"]
    before = [server.call(path) for path in paths]
    server.process.stop()
    if way == "backup":
        store_command("backup", "--path", "s.db", "backup.db")
        store_command("check", "backup.db")
        store_command("restore", "--path", "restored.db", "backup.db")
    else:
        store_command("copy", "sqlite:s.db", way)
    copy = leader("sqlite:restored.db" if way == "backup" else way)
    same([copy.call(path) for path in paths], before)
    assert send(copy, run.id, 1, key="first").value["repeated"]
    copy.dtss("cancel", child)
    run = Run(copy)
    same(run.wait("#receive/later#1", message_name="later"), "message")
    same(len(copy.call(paths[0])["steps"]), 3)


@pytest.mark.needs("raft")
def test_messages_leave_a_full_store_the_room_to_receive_them():
    server = leader("raft:raft", "store_bytes_max = 4194304\n")
    waiting = start_run(server, "waiting")
    waiting.record(value_record("first", "v" * 1000))
    waiting.suspend("#receive/go#1", message_name="go")
    jobs = [server.call("/tasks", {"handler": "flow"})["id"] for _ in range(10)]
    refusal = next(reply for job in jobs for _ in range(16) if (reply := send(server, job, LARGE)).status >= 300)
    same(refusal.value["reason"], "store_full")

    assert send(server, waiting.id, LARGE).status < 300
    waiting = Run(server, "waiting")
    same(waiting.wait("#receive/go#1", message_name="go"), "message")
    waiting.post("complete")
    same(Run(server).wait("#receive/go#1", message_name="go"), "message")


def test_a_suspended_job_still_counts_as_unfinished():
    server = leader()
    unique = {"singleton": True, "key": "k", "unique": True}
    run = start_run(server, **unique)
    run.suspend("#receive/go#1", message_name="go")
    same(server.call("/tasks", {"handler": "flow", **unique})["id"], run.id)
    others = [server.call("/tasks", {"handler": "flow", "singleton": True})["id"], server.submit(after=[run.id])]
    server.dtss("hold", run.id)
    server.process.stop()
    until(server.start().leads, "the scheduler leads again")
    send(server, run.id)
    same([server.call(f"/tasks/{task}")["state"] for task in [run.id, *others]], ["held", "blocked", "blocked"])
    server.dtss("release", run.id)
    resumed = Run(server)
    same((resumed.id, resumed.wait("#receive/go#1", message_name="go")), (run.id, "message"))
    resumed.post("complete")
    for task in others:
        server.wait_state(task, "ready")
