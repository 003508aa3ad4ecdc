# SPDX-License-Identifier: MIT
"""Durable jobs during a rolling upgrade."""
import sys

from harness import Postgres, Scheduler, has, until
from releases import NEW, OLD

CONFIG = "heartbeat_ms = 100\n"
JOBS = """
    import os, dtss
    q = dtss.open(os.environ["LINK"])

    def note(text):
        with open("effects", "a") as effects:
            print(text, file=effects)
"""
NEW_JOBS = JOBS + """
    @q.step
    def prepare():
        note("prepared")

    @q.task(name="review", durable=True)
    def review():
        prepare()
        note("waits")
        return dtss.receive("verdict")
"""
OLD_JOBS = JOBS + """
    @q.task(name="review")
    def review():
        note("old")
"""


def start_worker(server, build, module):
    env = {"PYTHONPATH": str(build / "python"), "LINK": server.link}
    return server.site.spawn(sys.executable, "-m", "dtss", "work", f"{module}:q", "--threads", 1, env=env)


def submit_review(server):
    return server.call("/tasks", {"handler": "review", "args": {}, "python": True})["id"]


def await_suspension(server, task):
    def is_suspended():
        assert server.call(f"/tasks/{task}")["state"] != "failed", server.dtss("show", task)
        return server.call(f"/tasks/{task}/messages")["waits"]

    until(is_suspended, "the job waits")
    server.wait_state(task, "delayed")


def test_a_wait_is_postponed_until_the_last_old_member_has_left(site):
    site.write("new_jobs.py", NEW_JOBS)
    store = Postgres(site).start()
    old = Scheduler(store, CONFIG, "--open-loopback", site=site, program=OLD / "dtssd")
    until(old.leads, "the old scheduler leads")
    new = Scheduler(store, CONFIG, "--open-loopback", site=site)
    old.stop()
    until(new.leads, "the new scheduler leads")
    old.start()

    task = submit_review(new)
    start_worker(new, NEW, "new_jobs")
    until(lambda: "waits" in site.read("effects"), "the job reaches its wait")
    has(new.dtss("send", task, "verdict", '"early"', status=1), "finish upgrading the cluster")
    assert new.call(f"/tasks/{task}/messages") == {"waits": [], "messages": []}

    old.stop()
    await_suspension(new, task)
    new.dtss("send", task, "verdict", '"approved"')
    assert new.wait_state(task, "succeeded")["failed_count"] == 0
    assert new.call(f"/tasks/{task}/result") == "approved"
    assert site.read("effects").count("prepared") == 1


def test_an_old_worker_never_gets_a_job_that_has_waited(site):
    site.write("new_jobs.py", NEW_JOBS)
    site.write("old_jobs.py", OLD_JOBS)
    server = Scheduler("sqlite:jobs.db", CONFIG, "--open-loopback", site=site)
    waited = submit_review(server)
    with start_worker(server, NEW, "new_jobs"):
        await_suspension(server, waited)
    server.dtss("send", waited, "verdict", '"approved"')

    # The old worker passes the earlier job over, also after a restart of the scheduler.
    start_worker(server, OLD, "old_jobs")
    server.wait_state(submit_review(server), "succeeded")
    server.stop()
    server.start()
    server.wait_state(submit_review(server), "succeeded")
    assert site.read("effects").split() == ["prepared", "waits", "old", "old"]

    start_worker(server, NEW, "new_jobs")
    server.wait_state(waited, "succeeded")
    assert server.call(f"/tasks/{waited}/result") == "approved"
    assert site.read("effects").split() == ["prepared", "waits", "old", "old", "waits"]
