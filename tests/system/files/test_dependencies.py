# SPDX-License-Identifier: MIT
"""Which artifacts a task receives."""
import json

import pytest

from harness import until
from installation import Client, Installation
from storages import Bucket, Directory

SHOW = "grep -r . | sort"  # prints PATH:CONTENT for each file


@pytest.fixture(scope="module", params=["directory", "s3"])
def api(request, tmp_path_factory):
    site = Installation(tmp_path_factory.mktemp("site"))
    yield site.serve(Bucket(request.getfixturevalue("weed")) if request.param == "s3" else Directory(site.path / "f"))
    site.close()


def received(api, task):
    api.wait(task)
    return api.output(task).split()


def show(api, *after, **fields):
    return received(api, api.submit(SHOW, after=after, **fields))


def flaky(path, condition="true"):
    """Return a script that writes "old" and fails on the condition, until the path exists."""
    return f"if [ -e {path} ]; then echo new >data; else echo old >data; ! {condition}; fi"


def latest(api, name, after=0):
    return until(lambda: max((task["id"] for task in api.get(f"/tasks?name={name}")["tasks"] if task["id"] > after),
                             default=0), f"a task {name}")


@pytest.mark.on_both
def test_the_workflow_of_the_manual_on_two_agents_with_tls_and_tokens(site, storage):
    site.secure()
    admin = Client(site.scheduler(storage).start())
    for name in "one", "two":
        site.agent([admin.member], name, "--tags", name, token=admin.user(name, "worker").token)
    (site.path / "scripts").mkdir()
    for name, script in ("extract", "seq 3"), ("report", 'echo "<p>$(wc -l <"$1") rows"; pwd >&2'):
        (site.path / "scripts" / name).touch(0o755)
        (site.path / "scripts" / name).write_text(f"#!/bin/sh\n{script}\n")
    (site.path / "flow.yaml").write_text("""uploads: [scripts/]
tasks:
  extract: {run: scripts/extract >rows.csv, artifacts: [rows.csv], tags: [one]}
  report:  {run: scripts/report rows.csv >report.html, after: extract, artifacts: [report.html], tags: [two]}
""")
    site.token = admin.user("alice", "submitter").token
    admin.dtss("submit", "-f", "flow.yaml")
    admin.dtss("artifacts", admin.wait(latest(admin, "report"))["id"], "--to", ".")
    assert admin.output(latest(admin, "report"), "stderr").startswith(f"{site.path}/two/")
    assert (site.path / "report.html").read_text() == "<p>3 rows\n"


def test_only_direct_dependencies_count_and_they_must_agree(api):
    first = api.produce(b"1")
    assert show(api, api.run("echo 2 >other", after=[first], artifacts=["other"])) == ["other:2"]
    assert show(api, first, api.produce(b"1")) == ["data:1"]
    assert "data" in api.failure("true", after=[first, api.produce(b"2")])
    assert "data" in api.failure("true", after=[first], uploads=api.upload(b"2"))


def test_arrays(api):
    array = api.submit("echo $DTSS_ARRAY_INDEX >data", array="1,7", artifacts=["data"])
    each = api.submit(SHOW, array="1,7", after=[array], after_when=["each"])
    assert show(api, array) == ["1/data:1", "7/data:7"]
    api.wait(each)
    assert [received(api, each + 1 + i) for i in (1, 7)] == [["1/data:1"], ["7/data:7"]]
    assert received(api, api.run(SHOW, array="0", after=[array]) + 1) == ["1/data:1", "7/data:7"]
    assert show(api, array + 1 + 7) == ["7/data:7"]
    assert api.get(f"/tasks/{array}/artifacts")["files"] == []


def test_each_stays_paired_after_a_mark(api):
    lead = api.submit("echo 1 >data; [ $DTSS_ARRAY_INDEX != 1 ]", array="0-2", artifacts=["data"], hold=True)
    each = api.submit("cat */data >copy || :", array="0-2", after=[lead], after_when=["each"], artifacts=["copy"])
    gather = api.submit(SHOW, name="gather", after=[each])
    api.post(f"/tasks/{lead}/release")
    api.wait(gather, "skipped")
    api.wait(lead, "failed")
    api.dtss("mark", lead, "succeeded")
    done = until(lambda: api.get("/tasks?name=gather&state=succeeded")["tasks"], "the last task succeeds")
    assert received(api, done[0]["id"]) == ["0/copy:1", "2/copy:1"]


def test_each_stays_paired_when_one_index_is_retried(api, tmp_path):
    lead = api.run("echo 1 >data", array="0-1", artifacts=["data"])
    each = api.run(f"{SHOW}; [ -e {tmp_path}/fixed ]", "failed", array="0-1", after=[lead], after_when=["each"])
    (tmp_path / "fixed").touch()
    for index in 0, 1:
        assert received(api, api.post(f"/tasks/{each + 1 + index}/retry")["id"]) == [f"{index}/data:1"]


def test_each_passes_on_only_the_files_of_the_same_item(api):
    first, second = (api.submit(f"printf '%s\\n' {items} >$DTSS_RESULT", hold=True) for items in ("x y", "x z"))
    lead = api.submit("echo $DTSS_ITEM >data", array="0-9999", after=[first], after_when=["items"], artifacts=["data"])
    paired = {"array": "0-9999", "after": [second, lead], "after_when": ["items", "each"]}
    each, allowed = api.submit(SHOW, **paired), api.submit(SHOW, **paired, allow=["item_mismatch"])
    for source in first, second:
        api.post(f"/tasks/{source}/release")
    api.wait(each, "failed")
    assert received(api, each + 1) == ["0/data:x"]
    api.wait(each + 2, "failed")
    assert api.output(each + 2) == "" and "the same indices or items" in api.output(each + 2, "stderr")
    api.wait(allowed)
    assert [received(api, allowed + 1 + i) for i in (0, 1)] == [["0/data:x"], []]


def test_an_array_with_too_many_indices(api):
    array = api.submit("true", array="0-10000", artifacts=["data"], hold=True)
    api.post(f"/tasks/{array}/cancel")
    assert "at most 10000 indices" in api.failure("true", after=[array], after_when=["any"])


@pytest.mark.parametrize("items", [["a", "b"], []])
def test_for_each(api, items):
    source = api.submit(f"echo '{json.dumps(items)}' >$DTSS_RESULT; printf x >data", artifacts=["data"])
    array = api.submit("echo $DTSS_ITEM >>data", array="0-9999", after=[source], after_when=["items"],
                       artifacts=["data"])
    assert show(api, array) == [f"{i}/data:x{item}" for i, item in enumerate(items)]


@pytest.mark.parametrize("offset", [0, 2], ids=["array", "index"])
def test_a_retry_replaces_only_the_failed_index(api, tmp_path, offset):
    array = api.run(flaky(tmp_path / "fixed", "[ $DTSS_ARRAY_INDEX = 1 ]"), "failed", array="0-2", artifacts=["data"])
    assert show(api, array, after_when=["any"]) == ["0/data:old", "2/data:old"]
    (tmp_path / "fixed").touch()
    retry = api.wait(api.post(f"/tasks/{array + offset}/retry")["id"])["id"]
    api.gc()
    for task in {array, array if offset else retry}:
        assert show(api, task, after_when=["any"]) == ["0/data:old", "1/data:new", "2/data:old"]


def test_a_failed_dependency_passes_nothing_on_until_it_is_retried(api, tmp_path):
    task = api.run(flaky(tmp_path / "fixed"), "failed", artifacts=["data"])
    skipped = api.run(SHOW, "skipped", name="follower", after=[task])
    assert show(api, task, after_when=["any"]) == [] and api.artifact(task) == b"old\n"
    (tmp_path / "fixed").touch()
    api.post(f"/tasks/{task}/retry")
    assert received(api, latest(api, "follower", skipped)) == ["data:new"]


def test_a_marked_dependency_passes_nothing_on(api):
    task = api.run("echo bad >data; false", "failed", artifacts=["data"])
    skipped = api.run(SHOW, "skipped", name="after-mark", after=[task])
    api.dtss("mark", task, "succeeded")
    assert received(api, latest(api, "after-mark", skipped)) == []


def test_a_dependency_cannot_be_removed_while_it_is_needed(api):
    kept, removed = api.run("echo 1 >kept", artifacts=["kept"]), api.produce(b"2")
    task = api.submit(SHOW, after=[kept, removed], hold=True)
    assert "needs task" in api.post(f"/tasks/{removed}/remove", status=409)
    api.gc()
    api.post(f"/tasks/{task}/release")
    assert received(api, task) == ["data:2", "kept:1"]
    api.post(f"/tasks/{removed}/remove")
    assert api.call("POST", "/tasks", {"argv": ["true"], "after": [removed]})[0] in (400, 404)


def test_an_index_cannot_be_removed_while_it_is_needed(api):
    array = api.run("echo 1 >data", array="0-1", artifacts=["data"])
    task = api.submit(SHOW, after=[array], hold=True)
    api.post(f"/tasks/{array + 1}/remove", status=409)
    api.post(f"/tasks/{task}/release")
    assert received(api, task) == ["0/data:1", "1/data:1"]


def test_reruns(api, tmp_path):
    def deploy(version):
        (tmp_path / "code").write_text(version)
        api.dtss("apply", tmp_path / "nightly.yaml")

    def rerun(*options):
        before = latest(api, "use")
        until(lambda: api.get("/runs")["runs"][0]["state"] == "succeeded", "the run ends")
        api.gc()
        api.dtss("rerun", *options, api.get(f"/tasks/{before}")["labels"]["group"])
        return received(api, latest(api, "use", before))

    (tmp_path / "nightly.yaml").write_text(f"""name: nightly
schedule: {{on_signal: go}}
uploads: [code]
tasks:
  make: {{run: cat code {tmp_path}/input >data, array: 0-1, artifacts: [data]}}
  use: {{run: {SHOW}, after: make}}
""")
    (tmp_path / "input").write_text("a")
    deploy("v1")
    api.post("/schedules/nightly/fire")
    assert received(api, latest(api, "use")) == ["0/data:v1a", "1/data:v1a", "code:v1"]
    (tmp_path / "input").write_text("b")
    deploy("v2")
    assert rerun("--task", "use", "--allow", "old_definition") == ["0/data:v1a", "1/data:v1a", "code:v1"]
    assert rerun("--allow", "old_definition") == ["0/data:v1b", "1/data:v1b", "code:v1"]
    assert rerun("--latest") == ["0/data:v2b", "1/data:v2b", "code:v2"]


def test_a_dependent_waits_for_an_agent_that_can_receive_artifacts(site, directory):
    (site.path / "flow.yaml").write_text("""name: flow
schedule: {on_signal: go}
tasks:
  make: {run: echo 1 >data, artifacts: [data]}
  use: {run: cat $DTSS_FILES/data, after: make}
""")
    api = site.serve(directory)
    retired, held = api.produce(b"1\n"), api.submit("echo 1 >data", artifacts=["data"], hold=True)
    plain = api.run("true")
    api.dtss("apply", "flow.yaml")
    api.post("/schedules/flow/fire")
    first = api.wait(latest(api, "use"))
    until(lambda: api.get("/runs")["runs"][0]["state"] == "succeeded", "the run ends")
    api.agent.stop(None)
    api.post("/workers/worker1/forget")
    (site.path / "libarchive.so.13").touch()
    site.env["LD_LIBRARY_PATH"] = str(site.path)
    site.agent([api.member], "bare")
    del site.env["LD_LIBRARY_PATH"]
    api.run("true", after=[plain])
    keyed = api.submit("cat data", after=[retired], key="k")
    api.dtss("rerun", "--latest", "--task", "use", first["labels"]["group"])
    ready = [keyed, api.submit("cat data", after=[retired], array="0") + 1, latest(api, "use", first["id"])]
    later = api.submit("cat data", after=[held])
    api.member.stop()
    api.member.start()
    assert api.submit("cat data", after=[retired], key="k") == keyed
    assert "tags" not in api.post("/tasks", {"argv": ["sh", "-ec", "cat data"], "retry": {"attempts_max": 2},
                                             "after": [retired], "key": "k"}, 409)
    api.run("true")
    for task in ready:
        until(lambda task=task: "no agent can transfer files" in api.dtss("why", task), "the reason is shown")
        assert not api.get(f"/tasks/{task}").get("attempts")
    assert first["tags"] == api.get(f"/tasks/{later}")["tags"] == ["dtss:files"]
    site.agent([api.member], "complete")
    api.post(f"/tasks/{held}/release")
    for task in *ready, later:
        assert received(api, task) == ["1"] and len(api.wait(task)["attempts"]) == 1
