# SPDX-License-Identifier: MIT
"""Which files a transfer may contain, and what it preserves."""
import pytest

from installation import manifest
from storages import sha256
from test_access import attempt_path


@pytest.fixture
def storage(directory):
    return directory


def replace_manifest(storage, ref, text):
    """Store a manifest without the scheduler's checks, as release 0.4 did."""
    key, = storage.find(f"/refs/{ref}[^.]*$")
    storage.put(f"{key.split('/')[0]}/blocks/{sha256(text)}", text)
    storage.put(key, sha256(text).encode())


def test_the_scheduler_rejects_artifacts_that_match_no_pattern(api):
    task = api.submit("echo; sleep 600", artifacts=["out.csv", "./logs/", "d/**/*.txt", "**/" * 300 + "z"])
    path = attempt_path(api, task)
    for records in (["x 0 .git/hooks/pre-commit", "f 0 out.csv"], ["f 0 out.csv2"], ["l 0 d", "/etc"],
                    ["f 0 d/.git/a.txt"], ["f 0 d/.a.txt"], ["f 0 " + "a/" * 300 + "b"]):
        assert "none of the task's artifact patterns" in api.post(path, manifest(*records), 400)
    assert api.get(f"/tasks/{task}/artifacts")["files"] == []
    api.post(path, manifest("f 0 a/b/z", "f 0 d/a.txt", "f 0 d/e/f/a.txt", "d 0 logs", "f 0 logs/.a", "f 0 out.csv"))
    api.post(f"/tasks/{task}/cancel")


def test_the_client_rejects_artifacts_that_match_no_pattern(api, site, storage):
    run = "run", "-n", "--key", "k", "--artifact", "out.csv", "--", "touch", "out.csv"
    api.dtss(*run)
    (site.path / "out.csv").unlink()
    replace_manifest(storage, "task-", manifest("x 0 .git/hooks/pre-commit", "f 0 out.csv"))
    assert '".git/hooks/pre-commit", which matches none' in api.dtss(*run, status=125)
    assert "matches none" in api.dtss("artifacts", 1, "--to", ".", "--force", status=1)
    assert not (site.path / ".git").exists() and not (site.path / "out.csv").exists()


def test_a_name_that_no_worker_can_create_is_refused(api, storage):
    for path in "a" * 256, "a" * 300 + "/b":
        assert "at most 255 bytes" in api.post("/files/uploads", manifest("f 0 " + path), 400)
    upload = api.post("/files/uploads", manifest("f 0 d/" + "a" * 255))["id"]
    api.run("test -e d/a*", uploads=upload)
    replace_manifest(storage, "upload-", manifest("f 0 " + "a" * 300))
    assert "at most 255 bytes" in api.failure("true", uploads=upload)
    api.gc()
