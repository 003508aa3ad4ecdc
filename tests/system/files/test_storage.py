# SPDX-License-Identifier: MIT
"""The choice of a storage, its limits, and its failures."""
import os
import subprocess

import pytest

from harness import until
from installation import BLOCK, MIB, Client, Installation, manifest_of
from storages import Directory, Mount, sha256


def test_the_default_is_a_directory_beside_the_store(site):
    api, storage, data = site.serve(None), Directory(site.path / "store.db.files"), os.urandom(100)
    api.run("true")
    assert not storage.location.exists()
    assert api.artifact(api.run("true", uploads=api.upload(data), artifacts=["data"])) == data
    assert storage.copies(data) and storage.location.stat().st_mode & 0o077 == 0
    assert not any(data in path.read_bytes() for path in site.path.glob("store.db*") if path.is_file())
    assert api.get("/files")["bytes_max"] == 100 << 30


def test_bad_settings_are_refused(site, s3):
    for location, reason in ("s3://", "BUCKET"), ("s3://bucket/a b", "BUCKET"), ("ftp://files", "a directory or"):
        assert reason in site.scheduler(s3).fails("--files", location, status=2)
    member = site.scheduler(s3)
    del member.env["AWS_SECRET_ACCESS_KEY"]
    assert "AWS_SECRET_ACCESS_KEY" in member.fails(status=2)


def test_wrong_credentials_are_reported(site, s3):
    assert s3.server.call("GET", "/ready", is_signed=False)[0] == 403
    s3.env["AWS_SECRET_ACCESS_KEY"] = "not-the-secret"
    api = Client(site.scheduler(s3).start())
    assert "AWS credentials" in api.send(b"x", 500)
    until(lambda: api.call("GET", "/files?upload=1")[0] == 400, "uploads are refused")
    assert "403" in api.post("/tasks", {"argv": ["true"], "artifacts": ["x"]}, 400)
    assert "not-the-secret" not in api.member.log()
    api.submit("true")


def test_a_missing_mount_is_not_created(site):
    api = Client(site.scheduler(Directory(site.path / "mount/files")).start())
    assert "No such file" in api.send(b"x", 500)
    assert not (site.path / "mount").exists()


def test_nothing_is_written_to_a_bare_mount_point(site: Installation) -> None:
    storage = Mount(site.path / "files")
    api = site.serve(storage)
    failed = api.run("printf old >data; false", "failed", artifacts=["data"])
    with storage.unmounted():
        task = api.waits("printf new >data", "not mounted", artifacts=["data"])
        assert "not mounted" in api.get(f"/tasks/{failed}/artifacts", 503) and "not mounted" in api.gc(503)
        until(lambda: "not mounted" in api.dtss("cluster", "status"), "the status has a warning")
        assert not list(storage.location.iterdir())
    assert len(api.wait(task)["attempts"]) == 1 and api.artifact(task) == b"new"
    api.member.stop()
    with storage.unmounted():
        api.member.start()
        until(lambda: "missing from the file storage" in api.member.log(), "the scheduler warns at its start")
        task = api.waits("printf later >data", "mount it", artifacts=["data"])
        assert "mount it" in api.dtss("cluster", "status")
    assert len(api.wait(task)["attempts"]) == 1 and api.artifact(task) == b"later"
    api.gc()
    assert "mount it" not in api.dtss("cluster", "status")


@pytest.mark.parametrize("user", ["task", "schedule"])
def test_an_upload_alone_reveals_a_bare_mount_point(site, user):
    storage = Mount(site.path / "files")
    api = site.serve(storage)
    spec = {"argv": ["true"], "uploads": api.upload(b"input")}
    if user == "task":
        api.wait(api.post("/tasks", spec)["id"])
    else:
        api.post("/schedules", {"name": "s", "cron": "0 0 29 2 *", "task": spec})
    api.member.stop()
    with storage.unmounted():
        api.member.start()
        until(lambda: "mount it" in api.dtss("cluster", "status"), "the status has a warning")
        assert "mount it" in api.dtss("store", "gc", status=1)
        task = api.waits("printf later >data", "mount it", artifacts=["data"])
    assert len(api.wait(task)["attempts"]) == 1 and api.artifact(task) == b"later"


def test_a_lost_directory_is_replaced_on_request(site: Installation) -> None:
    storage = Mount(site.path / "files")
    api = site.serve(storage)
    api.produce(b"lost")
    api.member.stop()
    storage.show("new")
    api.member.start()
    until(lambda: "--take-over" in api.dtss("cluster", "status"), "the status has a warning")
    assert "remove that task" in api.dtss("store", "gc", "--take-over", status=1)
    assert api.artifact(api.produce(b"new")) == b"new"


def test_a_large_file_is_stored_once_under_any_name(api, storage):
    data = os.urandom(256 * 1024)
    api.run("cp data b; echo 1 >a; echo 2 >c", uploads=api.upload(data), artifacts=["*"])
    assert len(storage.copies(data)) == 1 and len(data) < api.get("/files")["bytes"] < len(data) + 1000
    before = storage.find("/blocks/")
    api.run("for i in $(seq 50); do echo $i >$i; done", artifacts=["*"])
    assert len(storage.find("/blocks/") - before) == 2  # one block and the manifest


@pytest.mark.on_both
def test_the_quota_survives_a_restart_and_a_cleanup_frees_it(site, storage):
    api, data = site.serve(storage, f"files_bytes_max = {MIB}\n"), os.urandom(700000)
    assert "files_bytes_max" in api.get(f"/files?bytes={MIB + 1}", 507)
    api.upload(data)
    api.upload(data)
    used = len(data) + len(manifest_of(data))
    api.dtss("cancel", api.waits("head -c 700000 /dev/zero >data", "files_bytes_max", artifacts=["data"]))
    assert api.get("/files")["bytes"] == used
    api.member.stop()
    api.member.start()
    until(lambda: api.get("/files")["bytes"] == used, "the files are counted")
    assert "files_bytes_max" in api.send(data[1:], 507)
    assert api.gc() == {"removed": 2, "removed_bytes": used, "bytes": 0}
    api.send(data[1:])


def test_a_full_disk_is_reported(site, directory):
    directory.location.mkdir()
    member = site.scheduler(directory)
    member.prefix = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=3m none "$0" && exec "$@"',
                     directory.location]
    if subprocess.run([*member.prefix, "true"]).returncode != 0:
        pytest.skip("needs user namespaces")
    api = Client(member.start())
    site.agent([member])
    api.send(bytes(BLOCK))
    assert "No space left" in api.send(bytes(2000000), 507)
    api.send(bytes(MIB - 100000))  # The partial block has been removed.
    assert "No space left" in api.send(b"less than 5% is free", 507)
    assert api.gc()["bytes"] == 0
    assert api.artifact(api.produce(b"room")) == b"room"


@pytest.mark.parametrize("damage", [b"dana", b"da", None])
@pytest.mark.on_both
def test_a_damaged_block_is_never_delivered_and_can_be_sent_again(api, storage, damage):
    upload, task = api.upload(b"data"), api.produce(b"data")
    key, = storage.copies(b"data")
    storage.put(key, damage) if damage else storage.remove(key)
    reason = "damaged" if damage else "missing"
    assert reason in api.artifact(task, 500)
    api.site.agent([api.member], "uncached", "--tags", "uncached")
    waiting = api.waits("true", reason, uploads=upload, tags=["uncached"])
    assert reason in api.dtss("artifacts", task, "--to", "out", status=1)
    assert not list(api.site.path.glob("out/*"))
    api.get(f"/files/blocks/{sha256(b'data')}", 404)
    api.send(b"data")
    assert api.artifact(task) == b"data"
    api.wait(waiting)


def test_lost_artifacts_are_an_error(api, storage):
    task = api.produce(b"data")
    storage.remove(*storage.find("/refs/"))
    assert "not in the scheduler's file storage" in api.get(f"/tasks/{task}/artifacts", 500)
    api.waits("true", "not in the scheduler's file storage", after=[task])
