# SPDX-License-Identifier: MIT
"""Only the store that owns the files removes or replaces them. A copy has to be told to take them over."""
import contextlib
import shutil
import sqlite3

import pytest

from harness import until
from installation import Client
from rig import STEADY
from storages import Directory

ADVICE = "dtss store gc --take-over"


def copy_store(site, source="store.db", target="copy.db"):
    """The copy has the same pages, so nothing in it says that it is one. An existing target keeps its inode."""
    with contextlib.closing(sqlite3.connect(site.path / source)) as original:
        with contextlib.closing(sqlite3.connect(site.path / target)) as copy:
            original.backup(copy)


def stop(api):
    api.agent.stop(None)
    api.member.stop()


@pytest.mark.on_both
def test_a_copy_beside_production_removes_nothing(api, site, storage):
    before = api.produce(b"before")
    copy_store(site)
    after = api.produce(b"after")
    copy = Client(site.scheduler(storage, store="copy.db").start())
    assert copy.artifact(before) == b"before"
    copy.post(f"/tasks/{before}/remove")
    assert ADVICE in copy.gc(409) and ADVICE in copy.member.log()
    assert (api.artifact(before), api.artifact(after)) == (b"before", b"after")
    api.post(f"/tasks/{after}/remove")
    assert api.gc()["removed"] == 2


def test_a_copy_of_an_idle_store_removes_nothing(api, site, storage):
    task = api.produce(b"data")
    stop(api)
    shutil.copy(site.path / "store.db", site.path / "copy.db")
    copy = Client(site.scheduler(storage, store="copy.db").start())
    copy.post(f"/tasks/{task}/remove")
    assert ADVICE in copy.gc(409)
    api.member.start()
    assert api.gc()["removed"] == 0 and api.artifact(task) == b"data"


def test_both_stores_keep_their_own_artifacts_of_one_attempt(api, site, storage):
    task = api.submit(f"cp {site.path}/source data", artifacts=["data"], hold=True)
    copy_store(site)
    copy = site.serve(storage, store="copy.db")
    for client, data in (api, b"production"), (copy, b"copy"):
        (site.path / "source").write_bytes(data)
        client.post(f"/tasks/{task}/release")
        client.wait(task)
    api.gc()
    assert (api.artifact(task), copy.artifact(task)) == (b"production", b"copy")
    stop(api)
    copy.dtss("store", "gc", "--take-over", "--older-than", "0")
    assert copy.artifact(task) == b"copy" and not storage.copies(b"production")


def test_a_backup_in_place_of_the_original_removes_nothing(api, site, storage):
    copy_store(site)
    api.produce(b"after")
    api.member.stop()
    copy_store(site, "copy.db", "store.db")
    api.member.start()
    assert ADVICE in api.gc(409)
    api.run("true"), api.run("true")  # The store catches up with the history that it has lost.
    api.member.stop()
    api.member.start()
    assert ADVICE in api.gc(409) and storage.copies(b"after")
    api.dtss("store", "gc", "--take-over")
    assert not storage.copies(b"after")
    api.gc()


@pytest.mark.on_both
def test_after_a_takeover_the_source_removes_nothing(api, site, storage):
    before = api.produce(b"before")
    stop(api)
    assert ADVICE in site.dtss([], "store", "copy", "store.db", "copy.db")[0]
    copy = site.serve(storage, store="copy.db")
    assert ADVICE in copy.dtss("store", "gc", status=1)
    copy.dtss("store", "gc", "--take-over", "--older-than", "0")
    after = copy.produce(b"after")
    site.dtss([], "store", "reopen", "store.db")
    for _ in range(2):  # The second time, the source has the later epoch.
        api.member.start()
        assert ADVICE in api.gc(409)
        api.member.stop()
    assert (copy.artifact(before), copy.artifact(after)) == (b"before", b"after")
    copy.post(f"/tasks/{before}/remove")
    assert copy.gc()["removed"] == 2


def test_an_outdated_copy_does_not_claim_a_storage_of_release_0_4(api, site, storage):
    copy_store(site)
    task = api.produce(b"after")
    stop(api)
    storage.remove(*storage.find("/owner$"))
    assert ADVICE in Client(site.scheduler(storage, store="copy.db").start()).gc(409)
    api.member.start()
    assert api.gc()["removed"] == 0 and api.artifact(task) == b"after"


def test_a_store_moves_with_its_default_directory(site):
    api = Client(site.scheduler(None).start())
    api.upload(b"unused")
    api.member.stop()
    shutil.copy(site.path / "store.db", site.path / "moved.db")
    shutil.copytree(site.path / "store.db.files", site.path / "moved.db.files")
    assert Client(site.scheduler(None, store="moved.db").start()).gc()["removed"] == 2
    storage = Directory(site.path / "store.db.files")
    assert Client(site.scheduler(storage).start()).gc()["removed"] == 2


def test_every_member_of_a_cluster_is_an_owner(site, directory):
    members = site.raft([directory] * 3, STEADY)
    record = directory.location / until(lambda: directory.find("/owner$"), "the owner is recorded").pop()
    until(lambda: len(record.read_text().split()) == 1 + len(members), "the members are recorded")
    first = site.leader(members)
    first.stop()
    assert Client(site.leader(members)).gc()["removed"] == 0
