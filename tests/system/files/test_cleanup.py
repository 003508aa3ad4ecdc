# SPDX-License-Identifier: MIT
"""A cleanup removes all unused files, and no others."""
import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import until
from installation import Client, manifest_of


@pytest.mark.on_both
def test_artifacts_last_as_long_as_their_task(api, storage):
    first, second = api.produce(b"shared"), api.produce(b"shared")
    api.post(f"/tasks/{first}/remove")
    api.member.stop()
    api.member.start()  # The other task is now only in the store.
    assert api.gc()["removed"] == 0 and api.artifact(second) == b"shared"
    api.post(f"/tasks/{second}/remove")
    api.dtss("store", "gc")
    assert not storage.find() and api.get("/files")["bytes"] == 0


@pytest.mark.on_both
def test_recent_transfers_are_kept(site, storage):
    api = Client(site.scheduler(storage).start())
    api.upload(b"unused")
    api.send(b"abandoned")
    before = storage.find()
    assert api.post("/files/gc")["removed"] == 0 and storage.find() == before
    assert api.gc()["removed"] == 3 and not storage.find()
    api.post("/files/uploads", manifest_of(b"abandoned"), 410)


def test_a_new_leader_removes_transfers_after_a_day(site, directory):
    def age(hours):
        for key in directory.find():
            os.utime(directory.location / key, (time.time() - hours * 3600,) * 2)

    api = Client(site.scheduler(directory).start())
    api.upload(b"unused")
    api.upload(b"renewed")
    api.send(b"abandoned")
    directory.put(directory.copies(b"abandoned").pop() + ".Ab12Cd", b"aban")
    age(23)
    assert api.post("/files/gc")["removed"] == 0
    age(25)
    api.post("/files/uploads", manifest_of(b"renewed"))
    api.member.stop()
    api.member.start()
    until(lambda: "bytes of unused files" in api.member.log(), "a cleanup")
    assert directory.find("/blocks/") == {*directory.copies(b"renewed"), *directory.copies(manifest_of(b"renewed"))}
    assert len(directory.find()) == 4


def test_schedules_retries_and_arrays_keep_their_uploads(api, storage):
    def schedule(name, **fields):
        api.post("/schedules", {"name": name, "signal": name, "task": {"argv": ["cat", "data"], **fields}})

    api.post("/tasks", [{"argv": ["true"], "hold": True}] * 101)  # The cleanup reads pages of 100.
    for i in range(101):
        schedule(f"a{i}")
    schedule("z", uploads=api.upload(b"old"))
    schedule("z", uploads=api.upload(b"new"), queue="fired")
    failed = api.run("false", "failed", uploads=api.upload(b"retried"))
    retry = api.post(f"/tasks/{failed}/retry")["id"]
    api.wait(retry, "failed")
    api.post(f"/tasks/{failed}/remove")
    array = api.submit("printf $DTSS_ARRAY_INDEX >>data", array="0-1", uploads=api.upload(b"index"),
                       artifacts=["data"], hold=True)
    api.gc()
    assert not storage.copies(b"old") and storage.copies(b"retried")
    api.post(f"/tasks/{array}/release")
    api.post("/schedules/z/fire")
    fired, = until(lambda: api.get("/tasks?queue=fired")["tasks"], "the schedule fires")
    api.wait(array)
    api.wait(fired["id"])
    api.post("/schedules/z/remove")
    api.gc()
    assert api.output(fired["id"]) == "new" and storage.copies(b"new")
    assert [api.artifact(array + 1 + i) for i in (0, 1)] == [b"index0", b"index1"]
    api.dtss("rm", "--all")
    assert api.gc()["bytes"] == 0 and not storage.find()


@pytest.mark.on_both
def test_more_than_1000_keys(api, storage):
    task = api.produce(b"kept")
    before, parent = storage.find(), os.path.dirname(*storage.copies(b"kept"))
    api.post(f"/tasks/{api.produce(b'removed')}/remove")
    fillers = {f"{parent}/{i:064}" for i in range(1000)}  # They are recent, and sort before the other blocks.
    for key in fillers:
        storage.put(key, b"")
    assert api.post("/files/gc")["bytes"] == 4 + len(manifest_of(b"kept"))
    assert storage.find() == before | fillers and api.artifact(task) == b"kept"


def test_a_damaged_manifest_does_not_free_its_blocks(api, storage):
    task = api.produce(b"data")
    storage.put(*storage.copies(manifest_of(b"data")), b"damaged")
    assert f"task-{task}-" in api.gc(500) and storage.copies(b"data")
    api.post(f"/tasks/{task}/remove")
    assert api.gc()["bytes"] == 0 and not storage.find()


@pytest.mark.parametrize("is_upload", [False, True])
def test_a_missing_directory_of_refs_frees_no_blocks(site, directory, is_upload):
    api = site.serve(directory)
    api.run("true", uploads=api.upload(b"data")) if is_upload else api.produce(b"data")
    refs = (directory.location / directory.find("/refs/").pop()).parent
    refs.rename(site.path / "unmounted")
    assert "missing" in api.gc(500)
    (site.path / "unmounted").rename(refs)
    assert directory.copies(b"data") and api.gc()["removed"] == 0


def test_a_block_that_is_being_removed_can_be_used_again(api):
    def produce():
        for _ in range(8):
            task = api.produce(bytes(70000))  # The agent skips a block of this size if it has sent it before.
            api.post("/files/gc")
            assert api.artifact(task) == bytes(70000)
            api.post(f"/tasks/{task}/remove")

    with ThreadPoolExecutor() as pool:
        producer = pool.submit(produce)
        while not producer.done():
            api.post("/files/gc")
            time.sleep(0.02)
        producer.result()
