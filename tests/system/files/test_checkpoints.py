# SPDX-License-Identifier: MIT
"""A task resumes from its last checkpoint, and superseded checkpoints make room in a full storage."""
import subprocess

import pytest

from harness import BUILD, until
from installation import MIB, Client, Installation
from storages import Directory, Mount

FETCH = f"{BUILD}/dtss artifacts --previous --to"
COUNT = f"{FETCH} .; printf + >>data; [ $DTSS_ATTEMPT != 1 ]"


def attempts(count: int) -> dict:
    return {"attempts_max": count, "backoff_ms_min": 1}


def overfill(api: Client) -> None:
    """Have a block refused, and wait for the cleanup that this starts."""
    api.send(bytes(MIB), 507)
    api.gc()


@pytest.mark.parametrize("has_upload", [False, True])
def test_an_attempt_that_did_not_fetch_hides_no_checkpoint(api: Client, has_upload: bool) -> None:
    fields = {"uploads": api.upload(b"0")} if has_upload else {}
    task = api.run(f"echo $DTSS_ATTEMPT >log; [ $DTSS_ATTEMPT != 2 ]; {COUNT}", artifacts=["data", "log"],
                   retry=attempts(3), **fields)
    assert api.artifact(task) == b"0" * has_upload + b"++"
    assert "ignoring the artifacts of attempt 2" in api.output(task, "stderr")
    api.gc()
    assert api.get(f"/tasks/{task}/files?attempt=2&path=log") == b"2\n"


def test_a_full_disk_uses_no_retry(site: Installation, directory: Directory) -> None:
    api, disk = Client(site.scheduler(directory).start()), site.path / "disk"
    disk.mkdir()
    prefix = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=4m none "$0" && exec "$@"', disk]
    if subprocess.run([*prefix, "true"]).returncode != 0:
        pytest.skip("needs user namespaces")
    site.agent([api.member], "small", "--work-dir", disk / "w", prefix=prefix)
    task = api.waits(f"[ $DTSS_ATTEMPT != 1 ] || truncate -s 5M data; {COUNT}", "No space left",
                     artifacts=["data"], retry=attempts(2))
    site.agent([api.member], "large")
    assert api.wait(task)["attempts"][1]["cause"] == "rejected"
    assert api.artifact(task) == bytes(5 * MIB) + b"++"


def test_a_task_waits_for_its_owners_next_token(site: Installation, directory: Directory) -> None:
    site.secure()
    admin = Client(site.scheduler(directory).start())
    ann = admin.user("ann", "submitter")
    task = ann.submit(COUNT, artifacts=["data"], retry=attempts(2))
    admin.dtss("token", "revoke", "ann")
    site.agent([admin.member])
    until(lambda: "was revoked" in admin.dtss("why", task), "the attempt's token is refused")
    ann.artifact(task, 401, attempt=1)
    admin.user("ann", "submitter").wait(task)
    assert admin.artifact(task) == b"++"


def test_a_timeout_during_an_outage_uses_no_retry(site: Installation) -> None:
    storage = Mount(site.path / "files")
    api = site.serve(storage)
    task = api.submit(f"[ $DTSS_ATTEMPT != 1 ] || {BUILD}/dtss queue pause q; {COUNT}", queue="q",
                      artifacts=["data"], retry=attempts(2), timeout_ms=4000)
    until(lambda: api.get(f"/tasks/{task}").get("failed_count"), "the first attempt ends")
    with storage.unmounted():
        api.dtss("queue", "resume", "q")
        until(lambda: "did not finish" in str(api.get(f"/tasks/{task}")), "the second attempt ends")
    assert api.artifact(api.wait(task)["id"]) == b"++"


@pytest.mark.on_both
def test_superseded_checkpoints_make_room(site: Installation, storage: Directory) -> None:
    api = site.serve(storage, f"files_bytes_max = {MIB}\n")
    task = api.run(f"{FETCH} .; head -c 300000 /dev/urandom >data; [ $DTSS_ATTEMPT = 5 ] || sleep 600",
                   artifacts=["data"], retry=attempts(5), timeout_ms=2000)
    assert api.gc()["bytes"] // 300000 == 3  # There is room again, so nothing more is removed.
    overfill(api)
    assert api.gc()["bytes"] // 300000 == 2 and api.artifact(task, attempt=4) != api.artifact(task)
    assert "were removed" in api.dtss("artifacts", task, "--attempt", 1, status=1)
    api.dtss("rm", task)
    assert api.gc()["bytes"] == 0 and not storage.find("/previous/")


@pytest.mark.parametrize("later, state", [("false", "succeeded"), ("printf + >>data; false", "succeeded"),
                                          ("sleep 600", "succeeded"), ("printf + >>data; sleep 600", "failed")])
def test_a_damaged_checkpoint_supersedes_nothing(site: Installation, directory: Directory, later: str,
                                                 state: str) -> None:
    api = site.serve(directory, f"files_bytes_max = {MIB}\n")
    task = api.run(f"{FETCH} .; case $DTSS_ATTEMPT in 1) printf good >data; false;; "
                   f"2) : >data; false;; 3|4) {later};; esac", state,
                   artifacts=["data"], retry=attempts(4 if state == "failed" else 5), timeout_ms=2000)
    overfill(api)
    assert api.artifact(task, attempt=1) == b"good"


@pytest.mark.parametrize("later", ["echo $$ >data", f"{FETCH} other; echo $$ >data", f"{FETCH} .; rm data"],
                         ids=["not fetched", "fetched elsewhere", "nothing stored"])
def test_a_checkpoint_without_successors_is_kept(site: Installation, directory: Directory, later: str) -> None:
    api = site.serve(directory, f"files_bytes_max = {MIB}\n")
    task = api.run(f"case $DTSS_ATTEMPT in 1) {COUNT};; 4) exec touch data;; esac; {later}; sleep 600",
                   artifacts=["data"], retry=attempts(4), timeout_ms=2000)
    api.run(f"{COUNT}; false", "failed", artifacts=["data"], retry=attempts(3), uploads=api.upload(b"other"))
    overfill(api)
    assert api.artifact(task, attempt=1) == b"+"


def test_an_earlier_attempt_with_artifacts_is_named(api: Client) -> None:
    task = api.run("[ $DTSS_ATTEMPT = 1 ]; echo >data; false", "failed", artifacts=["data"], retry=attempts(3))
    text = api.dtss("artifacts", task, "--to", "out", status=1)
    assert f"dtss artifacts {task} --attempt 1" in text and "no artifacts" not in text


def test_deleted_files_do_not_come_back(api: Client, site: Installation) -> None:
    for name in "input", "st/done/a", "st/todo", "st/edited":
        (site.path / name).parent.mkdir(parents=True, exist_ok=True)
        (site.path / name).write_text("1")
    first = api.run("mkdir st; touch st/inherited", artifacts=["st"])
    api.dtss("submit", "--wait", "--retries", 1, "--after", first, "--upload", "input", "--upload", "st",
             "--artifact", "*/", "--", "sh", "-ec", f"""echo | tee st/new >>st/edited; {FETCH} .
             [ $DTSS_ATTEMPT = 1 ] || exec find *; rm -r input st/[dein]*; false""")
    assert sorted(api.output(first + 1).split()) == ["input", "st", "st/edited", "st/new", "st/todo"]
