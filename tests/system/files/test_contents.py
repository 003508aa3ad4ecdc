# SPDX-License-Identifier: MIT
"""Which files a transfer may contain, and what it preserves."""
import json
import os
import pathlib
import re
import sys

import pytest

from harness import BUILD, until
from installation import Client, Installation, manifest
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


def tree(path):
    """Map the files below path to their contents, and the links to their targets."""
    return {str(file.relative_to(path)): "-> " + os.readlink(file) if file.is_symlink() else file.read_text()
            for parent, directories, files in os.walk(path) for file in map(pathlib.Path(parent).joinpath,
                                                                            directories + files)
            if file.is_symlink() or file.is_file()}


def test_the_target_of_a_linked_artifact_is_stored(api, site):
    task = api.run("""mkdir -p ck/old out; printf 9 >ck/9.pt; printf 8 >ck/old/8.pt; printf x >x; printf k >out/kept
        ln -s ck/9.pt best.pt; ln -s best.pt chain.pt; ln -s $PWD/x via; ln -s via far.pt
        ln -s 8.pt ck/old/near; ln -s ../9.pt ck/old/up; ln -s .. out/parent; ln -s ../ck/old out/dir
        ln -s ./kept out/same""", artifacts=["*.pt", "out"])
    api.dtss("artifacts", task, "--to", "to")
    assert tree(site.path / "to") == {
        "best.pt": "9", "chain.pt": "-> best.pt", "far.pt": "x", "out/kept": "k", "out/same": "-> ./kept",
        "out/parent": "-> ..", "out/dir/8.pt": "8", "out/dir/near": "-> 8.pt", "out/dir/up": "9"}


def test_any_other_link_is_kept(api, site):
    (site.path / "shared").mkdir()
    (site.path / "shared/big").write_text("data")
    links = {"data": str(site.path / "shared"), "up": "../..", "none": "nowhere", "loop": "loop"}
    task = api.run("mkdir out; " + "; ".join(f"ln -s {target} out/{name}" for name, target in links.items()),
                   artifacts=["out"])
    assert api.output(api.run("cat out/data/big; readlink out/none", after=[task])) == "datanowhere\n"
    api.dtss("artifacts", task, "--to", "to")
    api.dtss("run", "-n", "--artifact", "out", "--after", task, "--", "touch", "out/new")
    assert tree(site.path / "to/out") == {name: "-> " + target for name, target in links.items()}
    assert tree(site.path / "out") == {"new": "", **tree(site.path / "to/out")}


def test_a_virtual_environment_is_an_artifact(api):
    task = api.run(f"{sys.executable} -m venv --without-pip env", artifacts=["env"])
    assert api.output(api.run("env/bin/python -c 'import sys; print(sys.prefix)'", after=[task])).endswith("/env\n")


@pytest.mark.parametrize("target", ["mkfifo a/pipe", "mkdir b; ln -s ../b a/b; ln -s ../a b/a"])
def test_a_link_whose_target_cannot_be_copied_fails_the_task(api, site, target):
    script = f"mkdir a d; {target}; ln -s a link; ln -s ../a d/link"
    for artifact in "link", "d":
        assert "is a link without its target" in api.failure(script, artifacts=[artifact])
    api.dtss("artifacts", api.run(script, artifacts=["link"], allow=["literal_value"]), "--to", "to")
    assert tree(site.path / "to") == {"link": "-> a"}


def test_an_artifact_that_is_a_link_without_its_target_fails_the_task(api, site):
    for target in site.path, "none", site.path / "none":
        view = api.wait(api.submit(f"ln -s {target} link", artifacts=["l*"]), "failed")
        assert view["exit_code"] == 73 and '"link" is a link without its target' in view["attempts"][0]["detail"]
    assert api.output(api.run("ln -s none link", artifacts=["link"], allow=["literal_value"]), "stderr") == ""
    task = api.run("touch a b; ln -s a kept; ln -s b copied", artifacts=["a", "kept", "copied"])
    assert "is a link" not in api.output(task, "stderr")


def test_a_directory_keeps_a_link_without_its_target(api, site):
    for target in site.path, "none":
        task = api.run(f"mkdir d; ln -s {target} d/link", artifacts=["d"], strict=True)
        assert 'warning: the artifact "d/link" is a link' in api.output(task, "stderr")


def test_a_checkpoint_keeps_its_links(api, site):
    task = api.run(f"""{BUILD}/dtss artifacts --previous --to .
        [ $DTSS_ATTEMPT = 2 ] || {{ mkdir state; ln -s {site.path} state/shared; false; }}
        readlink state/shared""", artifacts=["state"], retry={"attempts_max": 2, "backoff_ms_min": 1})
    assert api.output(task) == f"{site.path}\n"


@pytest.mark.parametrize("path", ["out/file", "out/new", "out/sub/new", "out"])
def test_nothing_is_written_through_a_kept_link(api, site, path):
    shared = site.path / "shared"
    shared.mkdir()
    (shared / "file").write_text("old")
    link = api.run(f"ln -s {shared / 'file' if path == 'out' else shared} out", artifacts=["out"],
                   allow=["literal_value"])
    file = api.run(f"mkdir -p $(dirname {path}); printf new >{path}", artifacts=[path])
    assert "a different file exists" in api.failure("true", after=[link, file])
    api.dtss("artifacts", link, "--to", "to")
    api.dtss("artifacts", file, "--to", "to", status=1)
    api.dtss("artifacts", file, "--to", "to", "--force")
    assert tree(site.path / "to") == {path: "new"}
    assert tree(shared) == {"file": "old"} and not (shared / "sub").exists()


@pytest.fixture
def sets(site):
    """The links sets/jan and sets/mar leave the tree, and sets/same does not."""
    outside = site.path.with_name(site.path.name + "-outside")
    for directory in site.path / "sets/feb", outside / "jan", outside / "mar", outside / "empty":
        directory.mkdir(parents=True)
        (directory / ("other" if directory.name == "empty" else "a.csv")).write_text(directory.name + "\n")
    for link, target in (("jan", outside / "jan"), ("mar", f"../../{outside.name}/mar"), ("empty", outside / "empty"),
                         ("same", "feb")):
        (site.path / "sets" / link).symlink_to(target)
    (site.path / "w.yaml").write_text("uploads: ['sets/*/*.csv']\ntasks: {t: cat sets/*/a.csv}\n")
    (site.path / "s.yaml").write_text("schedule: {on_signal: go}\n" + (site.path / "w.yaml").read_text())


UPLOAD_SETS = "--upload", "sets/*/*.csv", "--", "sh", "-c", "cat sets/*/a.csv"
SENDERS = [("submit", *UPLOAD_SETS), ("submit", "--upload", "sets/*/", *UPLOAD_SETS[2:]), ("submit", "-f", "w.yaml"),
           ("schedule", "add", "s", "--on-signal", "go", *UPLOAD_SETS), ("apply", "s.yaml")]


@pytest.mark.parametrize("command", SENDERS)
def test_a_wildcard_leads_through_links(api, sets, command):
    api.dtss(*command)
    if command[0] != "submit":
        api.post("/schedules/s/fire")
    task = until(lambda: api.get("/tasks")["tasks"], "the task exists")[0]["id"]
    assert api.output(api.wait(task)["id"]).split() == ["feb", "jan", "mar", "feb"]


def test_each_link_that_leaves_the_tree_is_named(api, sets):
    for command in ("submit", "--strict", *UPLOAD_SETS), *SENDERS[2:3], ("apply", "s.yaml"):
        assert sorted(re.findall('dtss: .* through the link "(.*)"', api.dtss(*command))) == ["sets/jan", "sets/mar"]
    assert "the link" not in api.dtss("submit", "--upload", "sets/jan/*.csv", "--upload", "sets/s*/*.csv", "true")


def test_a_link_that_a_wildcard_matches_is_not_followed_out_of_the_tree(api, site):
    for name in "outside/secret", "p/d/file":
        (site.path / name).parent.mkdir(parents=True)
        (site.path / name).write_text("data")
    for link, target in ("abs", site.path / "outside"), ("d/rel", "../../outside/secret"), ("in", site.path / "p/d"):
        (site.path / "p" / link).symlink_to(target)

    def sent(*patterns):
        workflow = {"uploads": patterns, "allow": ["literal_value"], "tasks": {"t": "find * -type f"}}
        (site.path / "p/.w.yaml").write_text(json.dumps(workflow))
        api.dtss("submit", "--wait", "-f", "p/.w.yaml")
        return sorted(api.dtss("logs", max(task["id"] for task in api.get("/tasks")["tasks"])).split())

    assert sent("*", "[a]bs", "*/rel", "**/rel", "d/*") == ["d/file", "in/file"]
    assert sent("*/*") == ["abs/secret", "d/file", "in/file"]
    assert sent("abs/*", "d/rel") == ["abs/secret", "d/rel"]


def test_an_uploaded_link_without_its_target_is_refused(api: Client, site: Installation) -> None:
    (site.path / "d/sub").mkdir(parents=True)
    for name in "raw", "d/sub/file":
        (site.path / name).write_text("data")
    for link, target in ("dir", "sub"), ("via", "dir/file"), ("lock", "host:1"), ("self", "."):
        (site.path / "d" / link).symlink_to(target)
    for target in site.path / "raw", "../raw":
        (site.path / "d/x").symlink_to(target)
        before = api.get("/tasks")
        assert 'the link "d/x" would lack its target' in api.dtss("submit", "--upload", "d", "true", status=1)
        assert len(api.get("/tasks")["tasks"]) == len(before["tasks"])
        api.dtss("submit", "--allow", "literal_value", "--upload", "d", "true")
        api.dtss("submit", "--strict", "--upload", "d", "--upload", "d/x", "true")
        (site.path / "d/x").unlink()
    assert 'the link "d/lock"' in api.dtss("submit", "--upload", "d/lock", "true", status=1)


def test_a_wildcard_matches_a_character_of_several_bytes(api: Client, site: Installation) -> None:
    (site.path / "café").touch()
    assert api.dtss("run", "-n", "--upload", "caf?", "--", "ls") == "café\n"


def test_modification_times_are_preserved_but_identify_nothing(api, site, storage):
    source, flow = site.path / "source", site.path / "w.yaml"
    source.write_text("same")
    flow.write_text("schedule: {on_signal: s}\nuploads: [source]\ntasks: {a: cat source}\n")
    tasks = set()
    for seconds, outcome in (1600000000, "added"), (1500000000, "unchanged"):
        os.utime(source, ns=(0, seconds * 10 ** 9 + 5))
        assert api.dtss("run", "-n", "--upload", "source", "--", "stat", "-c%.9Y", "source") == f"{seconds}.000000005\n"
        assert outcome in api.dtss("apply", flow)
        tasks.add(api.dtss("submit", "--key", "k", "--upload", "source", "--", "true").split()[0])
    assert len(tasks) == 1
    task = api.run("touch -d @1400000000 out", artifacts=["out"])
    api.gc()
    assert api.output(api.run("stat -c%Y out", after=[task])) == "1400000000\n"
    api.dtss("artifacts", task, "--to", "to")
    assert (site.path / "to/out").stat().st_mtime == 1400000000
    assert api.get(f"/tasks/{task}/files") == manifest("f 0 out")  # as release 0.4 expects it
    api.dtss("rm", task)
    api.gc()
    assert not storage.find("/times/task-")
    for times in "t 0", "t 0 1", "t 0" + " 0000000000000001" * 2:
        assert "a time for each entry" in api.post("/files/uploads", manifest("f 0 a", times), 400)


def test_a_chain_without_a_group_is_told_about_retention(api: Client) -> None:
    after = ["--after", api.produce(b"1")]
    for options in [], after, [*after, "--group", "g"]:
        assert ("without --group" in api.dtss("submit", *options, "--artifact", "data", "true")) == (options == after)
