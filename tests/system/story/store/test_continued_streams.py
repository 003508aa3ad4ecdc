# SPDX-License-Identifier: MIT
"""The steps and the output of jobs that resume, with a real worker on each store."""

import importlib
import os
import signal
import sqlite3
import sys
from contextlib import closing

import pytest

from harness import WAIT_S, Postgres, Scheduler, cleanup, redis, until

APP = """
    import os, sys
    import dtss

    q = dtss.Queue(os.environ["QUEUE"])

    @q.step
    def part(i):
        with open("effects", "a") as effects:
            effects.write(f"{i}\\n")
        return str(i) * 2_000_000

    @q.step
    def small(i):
        return i

    @q.task(durable=True, retries=1, backoff=0.01)
    def large():
        total = sum(len(part(i)) for i in range(7))
        dtss.receive("go")
        if not os.path.exists("failed"):
            open("failed", "w").close()
            raise RuntimeError("once")
        small(0)
        dtss.sleep(0.01)
        return total + len(part(7))

    @q.task(durable=True)
    def chatty(fails):
        with open("runs", "a") as runs:
            runs.write("x")
        print("run", os.path.getsize("runs"))
        dtss.receive("go")
        for number in range(5):
            print("sleep", number)
            dtss.sleep(0.05)
        if fails:
            raise dtss.Fatal("the end")

    @q.task(durable=True)
    def polls():
        with open("runs", "a") as runs:
            runs.write("x")
        print("run", os.path.getsize("runs"))
        if os.path.getsize("runs") < 10:
            raise dtss.Snooze(0.01)
"""
CHATTY = "run 1\n" + "".join(f"sleep {number}\n" for number in range(5))  # A replay prints nothing again.


def start(kind, monkeypatch):
    options = ()
    if kind == "postgres":
        store = Postgres().start()
    elif kind == "redis":
        port = cleanup.reserve_port()
        redis(cleanup, "redis", "127.0.0.1", port, "--appendonly", "yes", "--appendfsync", "always")
        store, options = f"redis://127.0.0.1:{port}", ("--state-dir", "state")
    else:
        store = {"sqlite": "sqlite:s.db", "raft": "raft:raft"}[kind]
    server = Scheduler(store, "", *options)
    until(server.leads, "the scheduler leads")
    cleanup.write("streams_app.py", APP)
    monkeypatch.setenv("QUEUE", server.link)
    monkeypatch.syspath_prepend(".")
    cleanup.spawn(sys.executable, "-m", "dtss", "work", "streams_app:q", "--processes", "1",
                  env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})
    return server, importlib.import_module("streams_app")


def await_suspension(server, job):
    until(lambda: server.call(f"/tasks/{job.id}").get("reason") == "awaiting_message", "the job waits")


def all_runs():
    return "".join(f"run {i + 1}\n" for i in range(len(cleanup.read("runs"))))


@pytest.mark.parametrize("kind", ["sqlite", *(pytest.param(kind, marks=pytest.mark.needs(kind))
                                              for kind in ("postgres", "redis", "raft"))])
def test_sixteen_megabytes_of_steps_survive_a_crash_and_a_failure(kind, monkeypatch):
    server, app = start(kind, monkeypatch)
    job = app.large.submit()
    await_suspension(server, job)
    server.process.send_signal(signal.SIGKILL)
    server.process.wait()
    until(server.start().leads, "the scheduler leads again")
    job.send("go")
    assert job.result(timeout=WAIT_S) == 16_000_000
    assert cleanup.read("effects").split() == [str(i) for i in range(8)]
    attempts = server.call(f"/tasks/{job.id}")["attempts"]
    assert [attempt.get("continued", False) for attempt in attempts] == [True, False, True, False]


def test_dtss_logs_follows_all_runs_and_repeats_nothing(monkeypatch):
    server, app = start("sqlite", monkeypatch)
    job = app.chatty.submit(fails=True)
    await_suspension(server, job)
    follower = server.spawn("logs", "--follow", job.id)
    until(lambda: follower.out.read_text() == "run 1\n", "the first run is printed")
    job.send("go")
    assert follower.finish()[0] == CHATTY == server.dtss("logs", job.id)
    assert len(cleanup.read("runs")) > 2
    assert "Fatal: the end" in server.dtss("logs", "--stderr", job.id)
    assert len(server.call(f"/tasks/{job.id}")["attempts"]) == 2


def test_a_copy_of_the_store_has_the_streams_and_a_removal_frees_them(monkeypatch):
    server, app = start("sqlite", monkeypatch)
    job = app.chatty.submit(fails=False)
    job.send("go")
    job.result(timeout=WAIT_S)
    steps = server.call(f"/tasks/{job.id}/steps")["steps"]
    server.process.stop()
    cleanup.spawn("dtss", "store", "copy", "sqlite:s.db", "sqlite:copy.db").finish()
    copy = Scheduler("sqlite:copy.db")
    until(copy.leads, "the scheduler leads")
    assert copy.dtss("logs", job.id) == CHATTY
    assert copy.call(f"/tasks/{job.id}/steps")["steps"] == steps and len(steps) == 6
    copy.dtss("rm", job.id)
    copy.process.stop()
    with closing(sqlite3.connect("copy.db")) as db:
        assert db.execute("SELECT count(*) FROM log").fetchone() == (0,)


def test_a_durable_job_keeps_the_output_of_every_snooze(monkeypatch):
    server, app = start("sqlite", monkeypatch)
    job = app.polls.submit()
    job.result(timeout=WAIT_S)
    assert len(server.call(f"/tasks/{job.id}")["attempts"]) == 2
    assert server.dtss("logs", job.id) == all_runs()
