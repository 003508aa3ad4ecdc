# SPDX-License-Identifier: MIT
"""A task outlasts the transfer errors that are not its own."""
import contextlib
import os
import pathlib
import signal
import subprocess

import pytest

from harness import until
from installation import MIB, Client


@pytest.fixture
def storage(directory):
    return directory


def transfers(agent):
    """Return the process IDs of the agent's transfers."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            pid, name, state, parent = path.read_bytes().split()[:4]
            if name == b"(dtss-transfer)" and state != b"Z" and int(parent) == agent.pid:
                found.append(int(pid))
    return found


def test_artifacts_wait_for_a_full_storage_and_outlast_their_process(site, storage):
    api = site.serve(storage, f"files_bytes_max = {MIB}\n")
    api.upload(os.urandom(700000))
    task = api.waits(f"echo ran >>{site.path}/runs; head -c 700000 /dev/zero >data", "storage is full",
                     artifacts=["data"])
    assert "storage is full" in api.member.log()
    until(lambda: api.get(f"/tasks/{task}")["reason"] == "waiting_for_storage", "the reason names the storage")
    first, = transfers(api.agent)
    os.kill(first, signal.SIGKILL)
    until(lambda: set(transfers(api.agent)) - {first}, "another process continues")
    api.gc()
    assert len(api.wait(task)["attempts"]) == 1
    assert api.artifact(task) == bytes(700000) and (site.path / "runs").read_text() == "ran\n"


def test_the_checkpoint_of_an_attempt_that_timed_out_waits_like_any_artifact(site, storage):
    api = site.serve(storage, f"files_bytes_max = {MIB}\n")
    api.upload(os.urandom(700000))
    task = api.waits("head -c 700000 /dev/zero >data; exec sleep 600", "storage is full",
                     artifacts=["data"], timeout_ms=1000)
    first, = transfers(api.agent)
    os.kill(first, signal.SIGKILL)
    until(lambda: set(transfers(api.agent)) - {first}, "another process continues")
    api.gc()
    assert api.wait(task, "failed")["cause"] == "timeout"
    assert api.artifact(task) == bytes(700000)


def test_a_task_that_waits_to_store_its_artifacts_lends_its_slot(site, storage):
    def worker():
        return api.get("/workers")["workers"][0]

    def waits():
        return api.waits("head -c 700000 /dev/zero >data", "storage is full", artifacts=["data"])

    api = Client(site.scheduler(storage, f"files_bytes_max = {MIB}\n").start())
    api.upload(os.urandom(700000))
    site.agent([api.member], "worker", "--slots", 1)
    stored = [waits()]
    api.run("true")
    # The agent lends each slot only once, so this attempt keeps the one that it has got.
    stored.append(waits())
    lock = site.path / "lock"
    others = [api.submit(f"mkdir {lock}; sleep 0.1; rmdir {lock}") for _ in range(4)]
    until(lambda: "no free slot" in api.dtss("why", others[0]), "the next task waits")
    assert worker()["max_tasks"] == 2
    api.gc()
    for task in stored + others:
        assert len(api.wait(task)["attempts"]) == 1
    assert worker()["max_tasks"] == 1 and api.artifact(stored[0]) == bytes(700000)


def test_a_task_that_cannot_receive_gives_up_its_slot(site, storage):
    api = Client(site.scheduler(storage).start())
    upload = api.upload(b"data")
    key, = storage.copies(b"data")
    storage.remove(key)
    site.agent([api.member], "worker", "--slots", 1)
    task = api.waits("cat data", "missing in the file storage", uploads=upload)
    api.run("true")
    attempt = api.get(f"/tasks/{task}")["attempts"][0]
    assert (attempt["cause"], attempt["reason"]) == ("released", "waiting_for_storage")
    storage.put(key, b"data")
    assert api.output(api.wait(task)["id"]) == "data"


def test_tasks_wait_while_the_leader_has_no_storage(site, storage):
    member = site.scheduler(storage, store=None).start()
    api, config = Client(member), member.config.read_text()
    until(lambda: api.call("GET", "/files?upload=1")[0] == 200, "the storage is verified")
    tasks = (api.submit("cat data", uploads=api.upload(b"data"), hold=True),
             api.submit("printf made >data", artifacts=["data"], hold=True))
    member.stop()
    member.config.write_text("")
    member.start()
    api.dtss("release", *tasks)
    site.agent([member])
    for task in tasks:
        until(lambda task=task: "file storage" in api.dtss("why", task), "the reason is shown")
    member.stop()
    member.config.write_text(config)
    member.start()
    api.dtss("wait", *tasks)
    assert (api.output(tasks[0]), api.artifact(tasks[1])) == ("data", b"made")


def test_errors_do_not_show_the_location_of_the_storage(site, api, storage):
    task = api.produce(b"data")
    storage.remove(*storage.find("/refs/task-[^.]*$"))
    assert str(site.path) not in api.get(f"/tasks/{task}/artifacts", 500)
    assert f"(files = {storage.location})" in api.member.log()


def test_a_task_continues_from_the_state_that_it_saved_when_its_agent_stopped(site, api):
    task = api.submit(f"""[ $DTSS_ATTEMPT != 2 ] || exit 1
        [ "$DTSS_URL" = {api.member.url} ]
        {os.environ["DTSS_BUILD"]}/dtss artifacts --previous --to .
        [ ! -e data ] || exec cat data
        trap 'printf saved >data; exit 1' TERM; echo up; sleep 600 & wait""",
                      artifacts=["data"], retry={"attempts_max": 2, "backoff_ms_min": 1})
    until(lambda: api.output(task), "the task runs")
    api.agent.stop(None)
    assert api.get(f"/tasks/{task}")["attempts"][0]["cause"] == "released"
    assert api.artifact(task, attempt=1) == b"saved"
    site.agent([api.member])
    assert len(api.wait(task)["attempts"]) == 3 and api.output(task) == "saved"
    assert "only inside a task" in api.dtss("artifacts", "--previous", status=2)
    assert "cannot be combined" in api.dtss("artifacts", "--previous", task, status=2)


@pytest.mark.parametrize("pattern", ["c*", "."])
@pytest.mark.parametrize("reaction", ["exit 1", "exit 0"])
def test_a_partial_download_does_not_hide_the_last_checkpoint(api, pattern, reaction):
    task = api.run(f"""[ $DTSS_ATTEMPT != 2 ] || ulimit -f 8
        {os.environ["DTSS_BUILD"]}/dtss artifacts --previous --to . || {{ cat c1; {reaction}; }}
        [ $DTSS_ATTEMPT != 3 ] || exec wc -c <c2
        echo step >c1; head -c 100000 /dev/zero >c2; exit 1""",
                   artifacts=[pattern], retry={"attempts_max": 3, "backoff_ms_min": 1})
    assert api.output(task) == "100000\n"
    assert api.dtss("logs", "--attempt", 2, task) == "step\n"
    assert "did not finish" in api.dtss("logs", "--stderr", "--attempt", 2, task)
    assert [file["path"] for file in api.get(f"/tasks/{task}/artifacts")["files"]] == ["c1", "c2"]


def test_the_last_checkpoint_replaces_an_uploaded_one(api):
    task = api.run(f"""{os.environ["DTSS_BUILD"]}/dtss artifacts --previous --to .
        printf +$DTSS_ATTEMPT >>data; [ $DTSS_ATTEMPT = 2 ]""",
                   uploads=api.upload(b"seed"), artifacts=["data"], retry={"attempts_max": 2, "backoff_ms_min": 1})
    assert api.artifact(task) == b"seed+1+2"


def test_the_cache_leaves_most_of_a_small_disk_free(site, storage):
    api, disk = Client(site.scheduler(storage).start()), site.path / "disk"
    disk.mkdir()
    prefix = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=8m none "$0" && exec "$@"', disk]
    if subprocess.run([*prefix, "true"]).returncode != 0:
        pytest.skip("needs user namespaces")
    site.agent([api.member], "w", "--work-dir", disk / "w", prefix=prefix)
    for _ in range(6):
        api.run("rm data", uploads=api.upload(os.urandom(800000)))
    api.run(f"head -c {5 * MIB} /dev/zero >big; test -n \"$(ls ../cache)\"")
