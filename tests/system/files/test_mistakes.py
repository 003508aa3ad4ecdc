# SPDX-License-Identifier: MIT
"""Mistakes and lost files are reported clearly, or repaired."""
import os

import pytest

SCHEDULE = "schedule: {on_signal: s}\nuploads: [%s]\ntasks: {a: cat data/x.yaml}\n"


@pytest.fixture
def flows(site):
    (site.path / "flows/data").mkdir(parents=True)
    (site.path / "flows/data/x.yaml").write_text("a: 1\n---\na: 2\n")
    (site.path / "flows/w.yaml").write_text(SCHEDULE % "data/")
    return site.path / "flows"


def test_a_step_fails_a_task_with_artifacts_even_if_the_script_continues(api):
    dtss = os.environ["DTSS_BUILD"] + "/dtss"
    task = api.run(f"{dtss} step one -- echo ran || touch data", "failed", artifacts=["data"])
    assert "task with artifacts" in api.dtss("wait", task, status=1) and api.output(task) == ""
    api.run(f"{dtss} progress 1 2; touch data", artifacts=["data"])
    api.run(f"{dtss} step one -- true", uploads=api.upload(b"data"))


def test_transfer_errors_are_printed_once(api):
    def check(task, reason):
        for text in api.dtss("wait", task, status=1), api.dtss("why", task):
            assert text.count(reason) == 1 and "deleting" not in text
        assert "last words" not in api.get(f"/tasks/{task}")["attempts"][-1]["detail"]

    for script in "touch other", "echo done >&2":
        check(api.run(script, "failed", artifacts=["data"]), "no file matches")
    check(api.run("true", "failed", uploads=api.upload(b"a"), after=[api.produce(b"b")]), "cannot receive")
    assert "deleting" not in api.dtss("wait", api.run("touch other; false", "failed"), status=1)


def test_only_tasks_that_ran_have_incomplete_artifacts(api):
    for fields in {}, {"array": "0-1"}:
        failed = api.run("touch data; false", "failed", artifacts=["data"], **fields)
        assert "incomplete" in api.dtss("artifacts", failed)
        skipped = api.run("true", "skipped", artifacts=["data"], after=[failed], **fields)
        assert "incomplete" not in api.dtss("artifacts", skipped)


def test_absolute_links_within_the_directory_become_relative(site, api):
    task = api.run("mkdir d; echo $PWD; ln -s $PWD/d a; ln -s $DTSS_FILES//a d/b; ln -s $PWD c; ln -s ${PWD}0/x e",
                   artifacts=["*"], allow=["literal_value"])
    api.dtss("artifacts", task, "--to", "out")
    assert [os.readlink(site.path / "out" / name) for name in ("a", "d/b", "c", "e")] == [
        "d", "../a", ".", api.output(task).strip() + "0/x"]


def test_apply_takes_uploaded_files_as_data(api, flows):
    (flows / "data/y.json").write_text('{"tasks": [1]}')
    (flows / "data/inner.yaml").write_text(SCHEDULE % "x.yaml")
    text = api.dtss("apply", "--project", "p", "./flows/")
    assert text.count("added") == 2 and "skipped" not in text
    (flows / "data/inner.yaml").write_text("schedule: {on_signal: go}\ntasks: {a: [}\n")
    assert "inner.yaml" in api.dtss("apply", "--project", "p", flows, status=1)
    (flows / "data/inner.yaml").write_text("{")
    assert "cannot prune schedule inner" in api.dtss("apply", "--project", "p", "--prune", flows, status=1)
    (flows / "w.yaml").write_text(SCHEDULE % "., data")
    (flows / "damaged.yaml").write_text("{")
    assert "damaged.yaml" in api.dtss("apply", "--project", "p", flows, status=1)


def test_apply_sends_lost_uploads_again(api, storage, flows):
    api.dtss("apply", flows / "w.yaml")
    before = storage.find()
    for key in before | storage.find("stores/"):
        storage.remove(key)
    assert "missing from the file storage: 1;" in api.gc(500)
    assert "unchanged" in api.dtss("apply", flows / "w.yaml")
    assert api.gc()["removed"] == 0 and storage.find() == before


def test_a_cleanup_stops_at_missing_artifacts_and_counts_missing_blocks(api, storage):
    tasks = [api.produce(data) for data in (b"no ref", b"no block", b"no block")]
    api.wait(api.submit("true", artifacts=["data"], run_if="false"), "skipped")
    api.run("touch data", artifacts=["data"], run_if="true")
    api.run("touch data", artifacts=["data"], array="0-1")
    api.upload(b"unused")
    storage.remove(*storage.find(f"/refs/task-{tasks[0]}-"))
    storage.remove(*storage.copies(b"no block"))
    # Without the list of a task's blocks, no block is proven to be unused.
    assert f"task-{tasks[0]}-" in api.dtss("store", "gc", "--older-than", 0, status=1)
    assert storage.copies(b"unused") and storage.copies(b"no ref")
    api.dtss("rm", tasks[0])
    assert "missing from the file storage: 1;" in api.dtss("store", "gc", "--older-than", 0, status=1)
    assert not storage.copies(b"unused") and not storage.copies(b"no ref")
    api.dtss("rm", *tasks[1:])
    api.gc()
