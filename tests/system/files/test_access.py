# SPDX-License-Identifier: MIT
"""Who may read and write which files."""
import pytest

from harness import until
from installation import Client, manifest, manifest_of
from storages import sha256


@pytest.fixture
def admin(site, storage):
    site.secure()
    admin = Client(site.scheduler(storage).start())
    admin.worker = admin.user("worker", "worker")
    site.agent([admin.member], token=admin.worker.token)
    return admin


def attempt_path(api, task, number=1):
    """Wait for the command of an attempt to print something, and return the agent's route for its files."""
    until(lambda: len(api.get(f"/tasks/{task}").get("attempts", [])) == number and api.output(task), "the attempt")
    attempt = api.get(f"/tasks/{task}")["attempts"][-1]
    return f"/workers/{attempt['worker']}/files?task={task}&fence={attempt['fence']}"


@pytest.mark.on_both
def test_a_hash_gives_no_access(admin, storage):
    alice, bob = admin.user("alice", "submitter"), admin.user("bob", "submitter")
    block = f"/files/blocks/{sha256(b'private')}"
    unknown = bob.get(block, 404)
    upload = alice.upload(b"private")
    assert alice.get(block) == {"id": sha256(b"private")}
    assert bob.get(block, 404) == unknown
    bob.post("/files/uploads", manifest_of(b"private"), 410)
    for name in upload, upload[:64]:
        assert "own uploads" in bob.post("/tasks", {"argv": ["true"], "uploads": name}, 403)
        bob.post("/schedules", {"name": "s", "signal": "go", "task": {"argv": ["true"], "uploads": name}}, 403)
    assert alice.output(alice.run("cat data", uploads=upload)) == "private"  # The agent has now cached it.
    task = bob.waits("cat data", "not in the scheduler's file storage", uploads=upload[:64] + ":bob")
    assert bob.output(task) == ""
    assert bob.upload(b"private") == upload[:64] + ":bob"
    assert len(storage.copies(b"private")) == 1


def test_artifacts_have_the_access_rules_of_the_output(admin):
    alice, bob = admin.user("alice", "submitter"), admin.user("bob", "submitter")
    reader, stranger = admin.user("reader", "reader"), Client(admin.member, "wrong" * 8)
    worker = admin.user("other", "worker")
    task, statuses = alice.produce(b"private"), {}
    for user in (alice, bob, reader, stranger, worker, admin.worker, admin.user("operator", "operator"),
                 admin.user("narrow", "reader", "--queue", "other")):
        statuses[user] = user.call("GET", f"/tasks/{task}/log")[0]
        for route in "artifacts", "files", "files?block=1", "files?path=data":
            assert user.call("GET", f"/tasks/{task}/{route}")[0] == statuses[user]
        user.gc(401 if user is stranger else 403)
    assert [statuses[user] for user in (alice, reader, bob, stranger)] == [200, 200, 404, 401]
    assert statuses[worker] in (403, 404)
    assert bob.call("POST", "/tasks", {"argv": ["cat", "data"], "after": [task]})[0] in (403, 404)
    for user, status in (reader, 403), (stranger, 401):
        user.send(b"x", status)
        user.post("/files/uploads", manifest(), status)


def test_a_worker_reads_only_for_its_running_attempts(admin):
    worker, other = admin.worker, admin.user("other", "worker")
    array = admin.run("printf index >data", array="0", artifacts=["data"])
    unrelated = admin.produce(b"unrelated")
    task = admin.submit("echo; sleep 600", after=[array], uploads=admin.upload(b"upload"))
    path = attempt_path(admin, task)
    assert worker.get(path + "&block=1") == b"upload"
    assert worker.get(f"{path}&of={array}&index=0&block=1") == b"index"
    assert worker.call("GET", f"{path}&of={array}&index={unrelated - array - 1}") == (204, b"")
    worker.get(f"{path}&of={unrelated}", 409)
    worker.post(path, manifest("f 0 .profile"), 400)  # The task declares no artifacts.
    other.get(path, 403)
    other.get(path.replace("/worker/", "/other/"), 409)
    admin.post(f"/tasks/{task}/cancel")
    until(lambda: worker.call("GET", path)[0] == 409, "the access ends")


def test_a_superseded_attempt_cannot_replace_artifacts(api, site):
    task = api.submit(f"echo; until [ -e {site.path}/go$DTSS_ATTEMPT ]; do sleep 0.05; done; "
                      "printf $DTSS_ATTEMPT >data; [ $DTSS_ATTEMPT = 2 ]",
                      artifacts=["data"], retry={"attempts_max": 2, "backoff_ms_min": 1})
    api.send(b"late")
    first = attempt_path(api, task)
    (site.path / "go1").touch()
    second = attempt_path(api, task, 2)
    api.post(first, manifest_of(b"late"), 409)
    api.post(second.replace("/worker1/", "/other/"), manifest_of(b"late"), 409)
    (site.path / "go2").touch()
    api.wait(task)
    for path in first, second:
        api.post(path, manifest_of(b"late"), 409)
    api.gc()
    assert [api.artifact(task, attempt=number) for number in (0, 1, 2)] == [b"2", b"1", b"2"]
    assert api.output(api.run("cat data", after=[task])) == "2"


def test_a_running_attempt_can_store_its_artifacts_again(api):
    task = api.submit("echo; sleep 600", artifacts=["data"])
    path = attempt_path(api, task)
    for data in b"first", b"second":
        api.upload(data, path)
        api.gc()
        assert {api.get(f"/tasks/{task}/files?block=1") for _ in range(12)} == {data}  # Each thread has a cache.
    api.upload(b"third", path)
    assert api.get(f"/tasks/{task}/files?block=1") == b"third"


def test_links_do_not_lead_out_of_the_directory(api, site, storage):
    outside = site.path / "outside"
    outside.mkdir()
    (outside / "private").write_text("private")
    api.failure(f"ln -s {outside} link", artifacts=["link/private"])
    api.run(f"ln -s {outside} link; ln -s {outside}/private file", artifacts=["**"], allow=["literal_value"])
    api.run(f"ln -s {outside} link; ln -s {outside}/private file")
    assert not storage.copies(b"private")
    api.failure("true", uploads=api.post("/files/uploads", manifest("l 0 a", str(outside), "f 0 a/new"))["id"])
    (site.path / "to").mkdir()
    (site.path / "to/a").symlink_to(outside)
    api.dtss("artifacts", api.run("mkdir a; echo >a/new", artifacts=["a/new"]), "--to", "to", status=1)
    assert [path.name for path in outside.iterdir()] == ["private"]
