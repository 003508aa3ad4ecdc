# SPDX-License-Identifier: MIT
"""Restore drills: a copy beside production does no harm, and a real restore breaks no concurrency limit."""
import concurrent.futures
import contextlib
import json

import pytest

from backups import METHODS, SqliteBackup
from installation import Client, Installation
from rig import until
from storages import Directory

CONFIG = "heartbeat_ms = 200\n"
LIMIT = {"db": 1}


def start(site, member, options, *more):
    member.store, *member.options = options
    site.leader([member.start(*more)])
    api = Client(member)
    until(lambda: api.call("GET", "/files?upload=1")[0] == 200, "the storage is verified")
    return api


def drill(site, storage, method, api, before):
    after = api.produce(b"after")
    held = api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
    garbage = api.produce(b"garbage")
    files = storage.find()

    copy = start(site, site.scheduler(storage, CONFIG), method.restore("drill"))
    assert copy.artifact(before) == b"before"
    copy.get(f"/tasks/{after}", 404)
    assert copy.call("POST", "/files/gc?age_ms=0")[0] in (200, 409)

    assert files <= storage.find(), "the copy has deleted files of production"
    assert (api.artifact(before), api.artifact(after)) == (b"before", b"after")
    api.post(f"/tasks/{held}/release")
    api.wait(held)
    assert api.output(held) == "upload"
    api.post(f"/tasks/{garbage}/remove")
    api.gc()
    assert not storage.copies(b"garbage"), "the cleanup of production has stopped"
    copy.member.stop()


def restore(site, method, api, before, second):
    """The backup does not know that the first task holds the limit. That task needs a second to clean up."""
    lock, clean = site.path / "lock", site.path / "clean"
    api.submit(f"trap 'sleep 1; touch {clean}; rmdir {lock}; exit' TERM; mkdir {lock}; while :; do sleep 1 || :; done",
               concurrency=LIMIT)
    until(lock.exists, "the first task runs")
    api.member.stop()
    site.agent([api.member], "spare", "--tag", "spare")
    start(site, api.member, method.restore(None))
    api.wait(second)
    assert clean.exists(), "the first task was killed without its grace period"
    api.post("/files/gc?age_ms=0&take_over=1")
    assert api.artifact(before) == b"before"


def rehearse(path, method_type):
    site, storage = Installation(path), Directory(path / "files")
    with method_type(site) as method, contextlib.closing(site):
        api = start(site, site.scheduler(storage, CONFIG), method.create())
        site.agent([api.member], "worker", "--grace", 25)
        before = api.produce(b"before")
        second = api.submit(f"mkdir {site.path}/lock", concurrency=LIMIT, tags=["spare"])
        method.back_up(api.member)
        drill(site, storage, method, api, before)
        restore(site, method, api, before, second)


@pytest.fixture(scope="module")
def rehearsals(request, tmp_path_factory):
    """Much of a rehearsal is spent waiting for leases, so the selected ones run three at a time."""
    methods = [item.callspec.params["method"] for item in request.session.items
               if item.originalname == "test_drill_and_restore"]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        yield {method: pool.submit(rehearse, tmp_path_factory.mktemp(method.__name__), method) for method in methods}


@pytest.mark.parametrize("method", METHODS, ids=lambda method: method.__name__)
def test_drill_and_restore(rehearsals, method):
    rehearsals[method].result()


def test_a_paused_scheduler_changes_nothing_until_it_is_resumed(site, directory):
    method, member = SqliteBackup(site), site.scheduler(directory, CONFIG)
    api = start(site, member, method.create())
    site.agent([member])
    old = api.produce(b"old")
    api.run("true")
    api.post(f"/tasks/{api.produce(b'garbage')}/remove")
    member.stop()
    member.config.write_text(member.config.read_text() + "keep = succeeded 1\n")
    member.start("--paused")
    task = api.submit("false")
    api.post("/schedules", {"name": "tick", "cron": "@every 1s", "task": {"argv": ["false"]}})
    timer = int(site.dtss([member], "submit", "--no-env", "--in", "3s", "--", "false")[0])
    api.wait(timer, "ready")

    member.kill()
    member.start()  # The pause is in the store.
    assert "dtss cluster resume" in api.dtss("cluster", "status") and api.get("/cluster")["paused"]
    assert "dtss cluster resume" in api.dtss("why", task)
    assert "paused" in api.gc(409)
    assert api.get(f"/tasks/{task}")["state"] == "ready" and api.get("/schedules/tick")["runs"] == 0
    assert api.artifact(old) == b"old" and directory.copies(b"garbage")

    assert api.dtss("cluster", "resume") == "resumed\n"
    assert api.dtss("cluster", "resume") == "resumed\n"
    api.wait(task, "failed")
    until(lambda: api.get("/schedules/tick")["runs"], "the schedule runs")
    until(lambda: api.call("GET", f"/tasks/{old}")[0] == 404, "retention removes the task")
    until(lambda: not directory.copies(b"garbage"), "the cleanup runs")
    assert json.dumps(api.get("/audit")).count("cluster.resume") == 1


def test_a_failover_keeps_a_pause_and_does_not_repeat_it(site, directory):
    members = site.raft([directory] * 3)
    for member in members:
        member.stop()
    for member in members:
        member.spawn("--paused")
    leader = site.settle(members)
    until(lambda: all(member.view().get("paused") for member in members), "every member has seen the pause")
    for is_paused in True, False:
        leader.stop()
        successor = site.leader([member for member in members if member is not leader])
        assert successor.view()["paused"] == is_paused
        site.dtss([successor], "cluster", "resume")
        leader.start()
        leader = site.settle(members)
