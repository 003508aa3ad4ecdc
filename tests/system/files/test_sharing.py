# SPDX-License-Identifier: MIT
"""Clusters, cells and copies of a store that use one location."""

import pytest

from harness import until
from installation import Client, manifest_of
from rig import STEADY
from storages import Directory

TASK = {"argv": ["true"], "artifacts": ["data"]}

BRIEF = "heartbeat_ms = 200\nlease_ms = 5000\n"  # A restored store waits this long for a missing agent.


def back_up(site):
    """Make restored.db from store.db."""
    for command, store in ("backup", "store.db"), ("restore", "restored.db"):
        site.spawn("dtss", "store", command, "--path", store, "backup").finish()


@pytest.mark.on_both
def test_a_restored_copy_deletes_nothing_and_copies_its_files(api, site, storage):
    task, held = api.produce(b"before"), api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
    back_up(site)
    api.produce(b"after")
    original = storage.find()
    restored = site.serve(storage, BRIEF, store="restored.db")
    assert restored.artifact(task) == b"before"
    restored.gc()
    assert original <= storage.find() and len(storage.copies(b"after")) == 1
    assert "also in the subdirectory" in restored.dtss("cluster", "status")
    assert "also in the subdirectory" not in api.dtss("cluster", "status")
    for key in original:
        storage.remove(key)
    restored.gc()
    assert "also in the subdirectory" not in restored.dtss("cluster", "status")
    restored.post(f"/tasks/{held}/release")
    restored.wait(held)
    assert restored.artifact(task) == b"before" and restored.output(held) == "upload"


def test_a_restored_copy_needs_no_space_for_its_blocks(api, site, storage):
    api.produce(b"before")
    back_up(site)
    site.serve(storage, BRIEF, store="restored.db").gc()
    first, second = [storage.location / key for key in storage.copies(b"before")]
    assert first.samefile(second)


def test_a_file_that_cannot_be_copied_is_not_called_missing(api, site, storage):
    task = api.produce(b"x" * 2_000_000)
    back_up(site)
    restored = Client(site.scheduler(storage, BRIEF + "files_bytes_max = 1048576\n", store="restored.db").start())
    error = restored.dtss("store", "gc", status=1)
    assert "files_bytes_max" in error and "missing" not in error
    assert restored.artifact(task) == b"x" * 2_000_000


def test_damaged_files_do_not_keep_the_others_from_being_copied(api, site, storage):
    contents = [b"%d" % i for i in range(8)]
    for data in contents:
        api.submit("true", uploads=api.upload(data), hold=True)
    for data in contents[::2]:
        storage.remove(*storage.copies(data))
    back_up(site)
    assert "missing" in Client(site.scheduler(storage, BRIEF, store="restored.db").start()).gc(500)
    assert [len(storage.copies(manifest_of(data))) for data in contents] == [1, 2] * 4


def test_two_cells(site, storage):
    near, far = [site.serve(storage, "", "--cell", cell, store=f"{cell}.db") for cell in (0, 1)]
    near.dtss("cell", "add", far.member.url)
    near.dtss("queue", "set", "far", "--cells", "1")
    own = near.produce(b"near")
    task = near.run("printf ed >>data", queue="far", uploads=near.upload(b"upload"), artifacts=["data"])
    assert task >> 40 == 1
    far.gc()
    near.gc()
    assert near.artifact(task) == b"uploaded" and far.artifact(own) == b"near"
    assert len(storage.copies(b"upload")) == len(storage.copies(b"near")) == 1
    near.post(f"/tasks/{task}/remove")
    assert far.gc()["bytes"] == 0 and near.artifact(own) == b"near"


def test_a_cell_keeps_the_uploads_that_another_cell_uses(site, storage):
    near, far = [Client(site.scheduler(storage, "", "--cell", cell, store=f"{cell}.db").start()) for cell in (0, 1)]
    near.dtss("cell", "add", far.member.url)
    near.dtss("queue", "set", "far", "--cells", "1")
    task = near.submit("cat data", queue="far", uploads=near.upload(b"task"))
    near.post("/schedules", {"name": "s", "signal": "s",
                             "task": {"argv": ["true"], "queue": "far", "uploads": near.upload(b"schedule")}})
    near.upload(b"unused")
    assert near.gc()["removed"] == 2 and storage.copies(b"task") and storage.copies(b"schedule")
    far.member.stop()
    assert near.gc()["removed"] == 0 and "cell 1 cannot be listed" in near.member.log()
    far.member.start()
    site.agent([far.member])
    far.wait(task)
    assert far.output(task) == "task"


def test_the_uploads_of_a_removed_cell_are_kept_until_a_take_over(site, storage):
    near, far = [Client(site.scheduler(storage, "", "--cell", cell, store=f"{cell}.db").start()) for cell in (0, 1)]
    for data in b"first", b"second":
        near.dtss("cell", "add", far.member.url)
        until(lambda: not storage.find("removed-1"), "cell 0 has seen the cell return")
        near.upload(data)
        near.dtss("cell", "rm", "1")
        assert near.gc()["removed"] == 0
        near.upload(b"later")
        near.gc()
        assert storage.copies(data) and not storage.copies(b"later")
    near.post("/files/gc?age_ms=0&take_over=1")
    assert not storage.copies(b"second")


def test_another_cell_can_be_cleaned_up(site, directory):
    near, far = [Client(site.scheduler(directory, "", "--cell", cell, store=f"{cell}.db").start()) for cell in (0, 1)]
    near.dtss("cell", "add", far.member.url)
    near.upload(b"near"), far.upload(b"far")
    until(lambda: far.call("GET", "/tasks")[0] == 200, "the cells are linked")
    near.dtss("store", "gc", "--cell", "1", "--older-than", "0")
    assert directory.copies(b"near") and not directory.copies(b"far")


def test_cells_without_shared_storage_warn_and_accept_files(site, directory):
    near = site.serve(directory, "", "--cell", 0, store="0.db")
    far = site.scheduler(Directory(site.path / "private"), "", "--cell", 1, store="1.db").start()
    near.dtss("cell", "add", far.url)
    near.dtss("queue", "set", "default", "--cells", "0")
    until(lambda: "cell 1 does not share it" in near.member.log(), "the scheduler warns")
    near.get("/files?upload=1")
    assert near.artifact(near.run("printf + >>data", uploads=near.upload(b"in"), artifacts=["data"])) == b"in+"


def test_a_cluster_with_shared_storage(site, storage):
    members = site.raft([storage] * 3, STEADY)
    api = Client(site.leader(members))
    site.agent(members)
    until(lambda: api.call("GET", "/files?upload=1")[0] == 200, "the storage is verified")
    task = api.produce(b"data")
    api.member.stop()
    api = Client(site.leader(members))
    assert api.gc()["removed"] == 0
    assert api.artifact(api.run("printf 2 >>data", after=[task], artifacts=["data"])) == b"data2"


def test_a_cluster_without_shared_storage_refuses_files(site, directory):
    members = site.raft([directory, directory, Directory(site.path / "private")], STEADY)
    api = Client(site.leader(members))
    until(lambda: api.call("GET", "/files?upload=1")[0] == 400, "uploads are refused")
    for path, body in ("/tasks", TASK), ("/schedules", {"name": "s", "signal": "s", "task": TASK}):
        assert f"{members[2].url} does not share it" in api.post(path, body, 400)
    api.submit("true")
    members[2].stop()
    members[2].start("--files", directory.location)
    until(lambda: api.call("POST", "/tasks", TASK)[0] == 201, "files are accepted")


def test_a_cluster_has_no_default_storage(site):
    api = Client(*site.raft([None], STEADY))
    assert "--files" in api.post("/tasks", TASK, 400) and "--files" in api.send(b"x", 400)


def test_a_member_without_storage_lets_the_others_lead(site, directory):
    members = site.raft([None, directory, directory])
    lacking, *others = members
    leader = site.leader(others)  # The founder has handed over.
    for member in members:
        until(lambda: f"{lacking.url} has no file storage" in str(member.view().get("warnings")), "the status warns")
    assert "--files" in Client(leader).dtss("cluster", "status")
    for _ in range(3):
        leader.stop()
        successor = site.leader([member for member in members if member is not leader])
        assert successor is not lacking
        leader.start()
        leader = site.settle(members)


def test_tasks_wait_for_a_leader_with_storage(site, directory):
    api = Client(*site.raft([directory], STEADY))
    until(lambda: api.call("GET", "/files?upload=1")[0] == 200, "the storage is verified")
    task = api.submit(f"touch {site.path}/ran; printf data >data", artifacts=["data"], hold=True)
    api.member.stop()
    config = api.member.config.read_text()
    api.member.config.write_text(STEADY)
    site.leader([api.member.start()])
    site.agent([api.member])
    api.post(f"/tasks/{task}/release")
    until((site.path / "ran").exists, "the task has run")
    assert "--files" in api.get("/files", 503)
    api.member.stop()
    api.member.config.write_text(config)
    site.leader([api.member.start()])
    api.wait(task)
    assert api.artifact(task) == b"data"
