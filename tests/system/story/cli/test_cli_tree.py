# SPDX-License-Identifier: MIT
"""The tree of attached jobs in lists, dtss show, dtss graph and dry runs, and the logs of function jobs."""
import json
import re

import pytest

from harness import BUILD, Scheduler, has, same, until
from harness.durable import Run, start_run
from harness.tree import Pipeline, submit_children, write_log


def listed(client, query, **options):
    return [task["id"] for task in client.call(f"/tasks?{query}", **options)["tasks"]]


def labelled(text, label):
    return re.findall(rf"(?m)^{label} +(.*)$", text)


def retry(client, run, handler):
    """Fail a run, retry its job by hand, and return the run of the retry."""
    run.post("fail", error="oops")
    client.wait_state(run.id, "failed")
    client.call(f"/tasks/{run.id}/retry", {})
    return Run(client, handler)


@pytest.mark.parametrize("store", ["memory", "sqlite", "postgres"])
def test_lists_find_finished_and_unfinished_relatives(store, request):
    urls = {"memory": "memory", "sqlite": "sqlite:s.db"}
    s = Scheduler(urls.get(store) or request.getfixturevalue("database").url)
    p = Pipeline(s)
    root, middle = p.root.id, p.middle.id
    s.call(f"/tasks/{p.leaves[0]}/cancel", {})
    s.call(f"/tasks/{s.submit(fair_key=str(root))}/cancel", {})  # Its encoding ends like a list of ancestors.
    for _ in range(2):
        same(listed(s, f"parent={root}"), [p.done, p.waiting, middle])
        same(listed(s, f"ancestor={root}&order=newest"), [*reversed(p.leaves), middle, p.waiting, p.done])
        same(listed(s, f"ancestor={root}&since=1h"), [p.done, p.leaves[0]])
        same(listed(s, f"ancestor={root}&parent={middle}&state=cancelled&name=translate"), p.leaves[:1])
        same(listed(s, f"parent={p.done}") + listed(s, "ancestor=999"), [])
        if store != "memory":
            s.stop()
            until(s.start().leads)
    same([s.call(f"/tasks/{task}").get("parent") for task in (root, middle, p.leaves[0])], [None, root, middle])
    same([s.probe(f"/tasks?parent={value}")[0] for value in ("", "0", "x")], [400] * 3)


def test_the_index_has_children_that_finish_before_and_after_a_restart():
    s = Scheduler()
    root = start_run(s)
    early = submit_children(root, "early", 40)
    s.submit_many(1100, hold=True, name="other")
    late = submit_children(root, "late", 40, labels={"team": "a"})
    s.dtss("cancel", "--name", "early")
    s.stop()
    until(s.start().leads)
    s.dtss("cancel", "--all")
    s.stop()
    until(s.start().leads)
    same(listed(s, f"parent={root.id}&state=cancelled"), early + late)
    same(listed(s, f"ancestor={root.id}&label=team=a"), late)


def test_any_try_stands_for_its_job():
    s = Scheduler()
    first = start_run(s, "publish")
    early = submit_children(first, "review")
    third = retry(s, retry(s, first, "publish"), "publish")
    late = s.call("/tasks", {"handler": "review", "tags": ["review"]},
                  headers={"Dtss-Lease": third.lease, "Dtss-Step": "late"})["id"]
    for task in first.id, third.id:
        same(listed(s, f"parent={task}"), [*early, late])
        same([line.split()[0] for line in s.dtss("graph", task).splitlines()], list(map(str, [third.id, *early, late])))
    same(s.call(f"/tasks/{third.id}/cancel?dry_run=yes", {})["descendants"], 2)
    same(s.call("/tasks/cancel?name=publish&dry_run=yes", {})["descendants"], 2)
    for options in ("--dry-run",), ():  # The children belong to the unfinished retry.
        has(s.dtss("cancel", *options, first.id, status=1), "failed")
    third.post("complete")
    s.wait_state(third.id, "succeeded")
    has(s.dtss("cancel", "--dry-run", first.id), "2 unfinished descendants")
    s.dtss("cancel", first.id)
    s.wait_state(late, "cancelled")


def test_a_submitter_sees_only_its_own_relatives():
    s = Scheduler(token="a-token-of-the-admin")
    ann, reader = (s.call("/tokens", {"name": name, "role": role})["token"]
                   for name, role in (("ann", "submitter"), ("viewer", "reader")))
    p = Pipeline(s)
    same(listed(s, f"ancestor={p.root.id}", token=ann), [])
    same(len(listed(s, f"ancestor={p.root.id}", token=reader)), 5)
    dry_run = f"/tasks/{p.root.id}/cancel?dry_run=yes"
    same([s.probe(dry_run, {}, token=token)[0] for token in (ann, reader)], [404, 403])
    same(s.call("/tasks/cancel?all=yes&dry_run=yes", {}, token=ann)["descendants"], 0)


def test_show_and_graph_connect_a_job_with_its_children():
    s = Scheduler()
    p = Pipeline(s)
    root, middle = p.root.id, p.middle.id
    same(labelled(s.dtss("show", root), "children"),
         [f"3: 1 ready, 1 running, 1 succeeded; see dtss ls --parent {root}"])
    same(labelled(s.dtss("show", middle), "(?:parent|children)"),
         [str(root), f"2: 2 ready; see dtss ls --parent {middle}"])
    same(labelled(s.dtss("show", p.done), "children"), [])
    same(s.dtss("ls", "--parent", middle, "--columns", "id").split(), list(map(str, p.leaves)))
    lines = [f"{root} publish running", f"  {p.done} fetch succeeded", f"  {p.waiting} review ready",
             f"  {middle} summarize running", *(f"    {leaf} translate ready" for leaf in p.leaves)]
    for task in root, p.leaves[1]:
        same([re.sub(r"(\d+ \w+) +(\w+).*", r"\1 \2", line) for line in s.dtss("graph", task).splitlines()], lines)
    same([json.loads(line).get("parent") for line in s.dtss("graph", "--json", root).splitlines()],
         [None, root, root, root, middle, middle])
    same(re.findall(r"n(\d) -> n(\d)", s.dtss("graph", "--dot", root)),
         [("0", "1"), ("0", "2"), ("0", "3"), ("3", "4"), ("3", "5")])
    has(s.dtss("graph", s.call("/tasks", {"handler": "alone"})["id"], status=1), "has no parent or children")


def test_a_large_tree_is_cut_and_says_so():
    s = Scheduler("memory")
    root = start_run(s)
    for _ in range(11):
        submit_children(root, "leaf", 1000)
    has(s.dtss("show", root.id), "at least 10000: 10000 ready")
    out, err = s.spawn("graph", root.id).finish()
    same(len(out.splitlines()), 5000)
    has(err, "cut after 5000 jobs")
    same(s.call(f"/tasks/{root.id}/cancel?dry_run=yes", {})["descendants"], 11000)


def test_a_dry_run_counts_each_unfinished_descendant_once():
    s = Scheduler()
    plain = s.submit()
    same(s.dtss("cancel", "--dry-run", "--all"), "1 task would be cancelled\n")
    p = Pipeline(s)
    root, middle = p.root.id, p.middle.id
    before = s.call("/tasks?fields=id,state")
    too = "unfinished descendants would be cancelled too\n"
    same(s.dtss("cancel", "--dry-run", root), f"4 {too}")
    same(s.dtss("cancel", "--dry-run", root, middle, root), f"3 {too}")
    same(s.dtss("cancel", "--dry-run", plain, p.waiting), "")
    has(s.dtss("cancel", "--dry-run", p.done, status=1), "in state succeeded")
    same(json.loads(s.dtss("cancel", "--dry-run", "--json", middle))["descendants"], 2)
    same(s.dtss("cancel", "--dry-run", "--state", "running"), f"2 tasks would be cancelled\n3 {too}")
    same(s.dtss("cancel", "--dry-run", "--all"), "6 tasks would be cancelled\n")
    same(json.loads(s.dtss("cancel", "--dry-run", "--json", "--parent", root)),
         {"found": 2, "done": 0, "left": 0, "descendants": 2})
    same([s.call(f"/tasks/{task}/cancel?dry_run=yes", {})["descendants"] for task in (root, middle, plain)], [4, 2, 0])
    same(s.probe(f"/tasks/{p.done}/cancel?dry_run=yes", {})[1]["reason"], "task_finished")
    same(s.call("/tasks?fields=id,state"), before)


def test_a_misspelt_dry_run_cancels_nothing():
    s = Scheduler()
    task = s.submit()
    bodies = [{name: True} for name in ("dry_run", "dryRun", "DryRun", "dry-run", "dryrun", "DRY_RUN")]
    for body in *bodies, b"dryRun=true", b"dry-run=1":
        same((body, s.probe(f"/tasks/{task}/cancel", body)[0]), (body, 400))
    for query in "dry_run", "dry_run=", "dry_run=1", "dry_run=true", "dryRun=yes":
        same((query, s.probe(f"/tasks/{task}/cancel?{query}", {})[0]), (query, 400))
    same(s.call(f"/tasks/{task}")["state"], "ready")
    same(s.call(f"/tasks/{task}/cancel?dry_run=no", {"dryRun": False, "reason": "done"})["state"], "cancelled")


def test_the_descendants_of_a_finished_job_can_be_cancelled():
    s = Scheduler()
    p = Pipeline(s)
    p.root.post("complete")
    s.wait_state(p.root.id, "succeeded")
    has(s.dtss("cancel", "--dry-run", p.root.id), "4 unfinished descendants")
    has(s.spawn("cancel", p.root.id).finish()[1], "had already finished (state: succeeded)")
    for task in p.waiting, *p.leaves:
        s.wait_state(task, "cancelled")


def test_logs_prints_both_streams_of_a_function_job_across_suspensions():
    s = Scheduler()
    run = start_run(s)
    write_log(run, "stdout", "printed\n")
    write_log(run, "stderr", "run 0\n")
    same(tuple(s.spawn("logs", run.id).finish()), ("printed\n", "run 0\n"))
    followers = [s.spawn("logs", "--follow", *options, run.id) for options in ((), ("--tail", 5))]
    for number in 1, 2, 3:
        until(lambda: all(f"run {number - 1}" in follower.log() for follower in followers))
        run.suspend(f"#receive/go#{number}", message_name="go")
        s.dtss("send", run.id, "go")
        run = Run(s)
        same(run.wait(f"#receive/go#{number}", message_name="go"), "message")
        write_log(run, "stderr", f"run {number}\n")
    run.post("complete")
    for follower in *followers, s.spawn("logs", run.id):
        out, err = follower.finish()
        same((out, re.findall("run .", err)), ("printed\n", ["run 0", "run 1", "run 2", "run 3"]))
    same(tuple(s.spawn("logs", "--tail", 1, run.id, run.id).finish())[1], "run 3\n" * 2)
    same(s.dtss("logs", "--stderr", "--tail", 1, run.id), "run 3\n")


def test_a_reader_is_told_why_it_gets_no_log_and_sees_the_rest():
    s = Scheduler(token="a-token-of-the-admin")
    reader = s.call("/tokens", {"name": "viewer", "role": "reader"})["token"]
    run = start_run(s)
    write_log(run, "stderr", "key=private\n")
    run.post("fail", error="KeyError: 7")
    s.wait_state(run.id, "failed")
    for options in (), ("--follow",), ("--json",), ("--follow", "--json"):
        out, err = s.spawn("logs", *options, run.id, token=reader).finish(1)
        same(out, "")
        same(err.count("permission denied"), 1)
    for command in ("show", run.id), ("why", run.id), ("errors",), ("ls", "--state", "failed"):
        out, err = s.spawn(*command, token=reader).finish()
        assert out and "private" not in out and "denied" not in err, (command, out, err)
    same(s.call("/failures", token=reader)["count"], 1)


def test_a_cancellation_reaches_what_a_command_has_submitted():
    s = Scheduler()
    s.agent("a")
    root = start_run(s, "publish", tags=["by-hand"])
    script = " && ".join(f"{BUILD}/dtss submit --hold --name {name} {option} -- true"
                         for name, option in (("attached", ""), ("detached", "--detach")))
    command = s.call("/tasks", {"argv": ["sh", "-c", script], "env": {"DTSS_URL": s.url}},
                     headers={"Dtss-Lease": root.lease, "Dtss-Durable": "1"})["id"]
    s.wait_state(command, "succeeded")
    root.post("complete")
    s.wait_state(root.id, "succeeded")
    [attached], [detached] = listed(s, "name=attached"), listed(s, "name=detached")
    s.dtss("cancel", root.id)
    same([s.call(f"/tasks/{task}")["reason"] for task in (root.id, attached, detached)],
         ["succeeded", "parent_cancelled", "held"])
    has(s.dtss("why", attached), f"together with job {root.id}")
    has(s.dtss("cancel", root.id, status=1), "succeeded")
    s.dtss("retry", "--ancestor", root.id, "--state", "cancelled")
    same(len(listed(s, f"ancestor={root.id}&state=held")), 1)
    same([s.probe("/tasks", {"argv": ["true"]}, headers=headers)[0]
          for headers in ({"Dtss-Durable": "1"}, {"Dtss-Lease": root.lease, "Dtss-Durable": "yes"})], [400, 400])
