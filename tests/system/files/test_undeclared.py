# SPDX-License-Identifier: MIT
"""The files that a task leaves in its temporary directory are stored, or else kept on the worker."""
import os
import re
import time
from pathlib import Path
from typing import Dict, List

import pytest

from harness import BUILD, until
from installation import MIB, Client, Installation, manifest
from storages import Directory, Storage
from test_access import attempt_path
from test_contents import replace_manifest, tree

DAY_S = 86400


def stored(api: Client, task: int) -> List[str]:
    return [entry["path"] for entry in api.get(f"/tasks/{task}/artifacts")["files"]]


def kept_path(api: Client, task: int) -> Path:
    """Return the place on the worker that dtss show names."""
    path, = set(re.findall(r"the worker keeps files for 7 days in ([^\s;:]+)", api.dtss("show", task)))
    return Path(path)


def assert_kept(api: Client, task: int, expected: Dict[str, str]) -> None:
    """The files that have a copy in the storage disappear in the background."""
    path = kept_path(api, task)
    until(lambda: not path.with_suffix(".received").exists(), "the cleanup of the kept directory")
    assert tree(path) == expected and path.stat().st_mode & 0o077 == 0


@pytest.mark.on_both
def test_new_and_changed_files_are_stored(api: Client, site: Installation) -> None:
    for name in "same", "changed":
        (site.path / name).write_text("in\n")
    source = api.run("echo 1 >rows", artifacts=["rows"])
    script = "echo more >>changed; mkdir -p a/b empty; cat rows >'a/b/[x]*'; ln -s changed link; mkfifo pipe"
    task = int(api.dtss("submit", "--strict", "--after", source, "--upload", "same", "--upload", "changed", "--",
                        "sh", "-ec", script))
    view = api.wait(task)
    assert "warnings" not in view and view["attempts"][0]["detail"] == f"stored 3 files, see dtss artifacts {task}"
    api.gc()
    api.dtss("artifacts", task, "--to", "to")
    assert tree(site.path / "to") == {"changed": "in\nmore\n", "a/b/[x]*": "1\n", "link": "-> changed"}
    assert stored(api, api.run("touch partial; false", "failed")) == ["partial"]
    assert not list(site.path.glob("*/kept"))


def test_the_files_of_an_applied_workflow_are_stored(api: Client, site: Installation) -> None:
    (site.path / "nightly.yaml").write_text("""schedule: {on_signal: go}
tasks:
  report: echo 1 >report.csv
  parts: {array: 1-2, run: echo $DTSS_ARRAY_INDEX >part}
  quiet: {after: [report, parts], run: 'test -z "$(ls -A)"'}
""")
    api.dtss("apply", "nightly.yaml")
    api.dtss("schedule", "fire", "nightly")
    api.dtss("wait", "nightly")
    api.dtss("artifacts", "nightly", "--to", "to")
    assert tree(site.path / "to") == {"report/report.csv": "1\n", "parts/1/part": "1\n", "parts/2/part": "2\n"}


def test_they_reach_neither_a_dependent_nor_a_retry(api: Client) -> None:
    scratch, declared = api.run("touch scratch"), api.run("touch out", artifacts=["out"])
    assert stored(api, scratch) == ["scratch"]
    assert api.output(api.run("ls -A", after=[scratch, declared])) == "out\n"
    retry = api.run(f"{BUILD}/dtss artifacts --previous --to .; ls -A; touch first; [ $DTSS_ATTEMPT = 2 ]",
                    env={"DTSS_URL": api.member.url}, retry={"attempts_max": 2, "backoff_ms_min": 1})
    assert api.output(retry) == ""


def test_only_the_owner_can_fetch_them(site: Installation, storage: Storage) -> None:
    site.secure()
    admin = Client(site.scheduler(storage).start())
    worker, alice = admin.user("worker", "worker"), admin.user("alice", "submitter")
    site.agent([admin.member], token=worker.token)
    task = alice.run("printf private >data")
    assert stored(alice, task) == ["data"] and alice.artifact(task) == b"private"
    for other in admin, worker, admin.user("operator", "operator"), admin.user("reader", "reader"):
        assert stored(other, task) == []
        statuses = [other.call("GET", f"/tasks/{task}/files{query}")[0] for query in ("", "?block=1", "?path=data")]
        assert statuses == [204, 404, 404]
    admin.user("bob", "submitter").artifact(task, 404)


def test_dot_files_are_refused_by_the_scheduler_and_the_client(api: Client, site: Installation,
                                                               storage: Storage) -> None:
    done = api.run("touch out")
    replace_manifest(storage, "task-", manifest("x 0 .git/hooks/pre-commit", "f 0 out"))
    assert "dot file" in api.dtss("artifacts", done, "--to", ".", status=1) and not (site.path / ".git").exists()
    running = api.submit("echo; sleep 600")
    assert "dot file" in api.post(attempt_path(api, running), manifest("f 0 a/.profile"), 400)
    api.post(f"/tasks/{running}/cancel")


def test_other_files_stay_on_the_worker(api: Client) -> None:
    upload = api.upload(b"input")
    hidden = api.run("mkdir .c d; echo 1 >.c/a; echo 2 >d/.b; echo 3 >d/out", uploads=upload)
    assert stored(api, hidden) == ["d/out"]
    assert_kept(api, hidden, {".c/a": "1\n", "d/.b": "2\n"})

    declared = api.run("echo 1 >out; echo 2 >forgotten", uploads=upload, artifacts=["out"], strict=True)
    assert stored(api, declared) == ["out"]
    assert_kept(api, declared, {"forgotten": "2\n"})
    assert_kept(api, api.run("echo 1 >model.pt", "failed", artifacts=["modle.pt"]), {"model.pt": "1\n"})
    elsewhere = api.run("echo 1 >result", uploads=upload, artifacts=["d*"], strict=True)
    assert_kept(api, elsewhere, {"result": "1\n"})

    large = api.run(f"truncate -s {64 * MIB} large; printf 1 >small")
    assert stored(api, large) == []
    assert sorted(file.stat().st_size for file in kept_path(api, large).iterdir()) == [1, 64 * MIB]
    assert str(kept_path(api, large)) in api.dtss("artifacts", large, "--to", "to", status=1)
    array = api.run("[ $DTSS_ARRAY_INDEX = 1 ] && touch small || truncate -s 65M large", array="1-2")
    assert "the worker keeps files" in api.dtss("artifacts", array)


def test_the_files_of_a_task_with_secrets_do_not_leave_the_worker(site: Installation, storage: Storage) -> None:
    secrets = site.path / "secrets"
    secrets.mkdir(0o700)
    (secrets / "dtss.default.KEY").touch(0o600)
    (secrets / "dtss.default.KEY").write_text("hunter2")
    api = Client(site.scheduler(storage).start())
    site.agent([api.member], "worker", "--secrets-dir", secrets)
    task = api.run("echo $KEY >config", secrets=["KEY"])
    assert stored(api, task) == [] and not storage.copies(b"hunter2\n")
    assert_kept(api, task, {"config": "hunter2\n"})
    running = api.submit("echo; sleep 600", secrets=["KEY"])
    api.post(attempt_path(api, running), manifest("f 0 config"), 409)
    api.post(f"/tasks/{running}/cancel")


def test_a_task_does_not_wait_for_the_storage(site: Installation, directory: Directory) -> None:
    api = site.serve(directory, f"files_bytes_max = {MIB}\n")
    assert_kept(api, api.run("printf %800000s >wide"), {"wide": " " * 800000})
    api.produce(b"x")
    os.rename(directory.location, site.path / "unmounted")
    task = api.run("echo 1 >out")
    os.rename(site.path / "unmounted", directory.location)
    assert_kept(api, task, {"out": "1\n"})


@pytest.mark.on_both
def test_they_are_evicted_first_and_the_oldest_first(site: Installation, storage: Storage) -> None:
    api = site.serve(storage, f"files_bytes_max = {MIB}\n")
    declared = api.produce(b"declared")
    oldest, newest = [api.run(f"head -c {size} /dev/urandom >data") for size in (500000, 200000)]
    api.gc()
    assert stored(api, oldest) == ["data"]
    needs_room = os.urandom(500000)
    assert api.artifact(api.produce(needs_room)) == needs_room
    assert "undeclared files were removed" in api.dtss("artifacts", oldest, status=1)
    assert len(api.artifact(newest)) == 200000 and api.artifact(declared) == b"declared"


def test_the_worker_keeps_them_for_a_week_within_its_limit(site: Installation, storage: Storage) -> None:
    api = Client(site.scheduler(storage).start())
    site.agent([api.member], "worker", "--kept-size", "1M")

    def leave(size: int) -> Path:
        return kept_path(api, api.run(f"head -c {size} /dev/urandom >.data; sync .data"))

    first = leave(400000)
    now = int(time.time())
    expired, recent, foreign = [first.with_name(f"task-9-attempt-1-{suffix}") for suffix in (
        now - 7 * DAY_S - 1, now - 6 * DAY_S, f"{now - 8 * DAY_S}-mine")]
    for path in expired, recent, foreign:
        (path / "data").mkdir(parents=True)
    second = leave(400000)
    until(lambda: not expired.exists(), "the old directory has expired")
    assert recent.exists() and first.exists()
    third = leave(400000)
    until(lambda: set(first.parent.iterdir()) == {foreign, second, third}, "the oldest directories are removed")
    newest = leave(2 * MIB)
    until(lambda: set(first.parent.iterdir()) == {foreign, newest}, "only the newest directory is left")


def test_a_command_is_not_moved_to_a_temporary_directory_unasked(api: Client, site: Installation) -> None:
    here = site.path / os.fsdecode(b"\xff")
    here.mkdir()
    _, error = site.spawn("dtss", "--url", api.member.url, "submit", "--", "touch", "out", cwd=here).finish(1)
    assert "use --cwd DIR" in error and api.get("/tasks")["tasks"] == []
