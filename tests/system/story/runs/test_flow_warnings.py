# SPDX-License-Identifier: MIT
"""S66: warnings about graphs, workflow files, deployments and reruns, and the correct uses that must cause none."""

import functools
import json
import os
import re
from pathlib import Path

import pytest

from harness import SOURCE, Scheduler, blocks, cleanup, has, same, scenario, source

pytestmark = pytest.mark.time_limit(1800)


def dtss(client, *arguments, status=0):
    """Return stdout and stderr."""
    return client.spawn(*arguments).finish(status)


def offline(*arguments, status=0):
    """Return stderr of a command that needs no scheduler. Nothing listens at its address."""
    return cleanup.spawn("dtss", *arguments, env={"DTSS_URL": f"http://127.0.0.1:{unused_port()}"}).finish(status)[1]


@functools.cache
def unused_port():
    return cleanup.reserve_port("127.0.0.1")


def write(workflow, name="w.json"):
    Path(name).write_text(json.dumps(workflow, indent=1))
    return name


def codes(view):
    return [w["code"] for each in [view, *view.get("tasks", [])] for w in each.get("warnings", [])]


def prints_once(text, part):
    """An empty part stands for no output at all."""
    same((text.count(part), text.count("\n")) if part else text, (1, 1) if part else "")


# ---- graphs ----

IF, UNLESS = {"run_if": "c"}, {"run_unless": "c"}
CHAIN = {"a": {}, "b": {"after": ["a"]}}
GRAPHS = [
    ({"a": IF, "b": UNLESS, "c": {"after": ["a", "b"]}}, "never_runs", "c can never run, because b and"),
    ({"a": IF, "b": UNLESS, "x": {"after": ["b"]}, "c": {"after": ["x", "a"]}, "d": {"after": ["c", "a"]}},
     "never_runs", "c can never run, because a and"),
    ({**CHAIN, "x": {"after": ["else:a"]}, "c": {"after": ["b", "x"]}}, "never_runs", "c can never run"),
    ({**CHAIN, "c": {"after": ["notok:b"]}}, "missed_failure", "c does not run if a fails, because b is then skipped"),
    ({"a": {}, "b": {}, "c": {"after": ["notok:a", "notok:b"]}}, "missed_failure", "c runs only if both a and b fail"),
    ({"a": IF, "b": UNLESS, "c": {"after": ["join:a", "join:b"]}, "d": {"after": ["c", "a"]}}, None, ""),
    ({"a": IF, "b": UNLESS, "c": {"after": ["any:a", "any:b"]}}, None, ""),
    ({"a": IF, "b": {"run_unless": "other"}, "c": {"after": ["a", "b"]}}, None, ""),
    ({"a": {**IF, "env": {"V": "1"}}, "b": {**UNLESS, "env": {"V": "2"}}, "c": {"after": ["a", "b"]}}, None, ""),
    ({"a": UNLESS, "b": {**IF, "after": ["a"]}, "c": {"after": ["a", "b"]}}, None, ""),
    ({"a": {"allow_failure": True}, "b": {"after": ["a"]}, "c": {"after": ["notok:b"]},
      "d": {"after": ["a", "notok:a"]}}, None, ""),
    ({**CHAIN, "c": {"after": ["else:b"]}}, None, ""),
    ({**CHAIN, "c": {"after": ["a", "notok:b"]}}, None, ""),
    ({**CHAIN, "c": {"after": ["notok:b"]}, "d": {"after": ["notok:a"]}}, None, ""),
    ({"a": {}, "b": {}, "c": {"after": ["else:a", "else:b"]}}, None, ""),
    ({"a": {}, "b": {"after": ["notok:a"]}, "c": {"after": ["notok:a", "notok:b"]}}, None, ""),
    ({"a": {**IF, "tags": ["x"]}, "b": {**UNLESS, "tags": ["y"]}, "c": {"after": ["a", "b"]}}, None, ""),
    ({"a": {**IF, "cwd": "/x"}, "b": {**UNLESS, "cwd": "/y"}, "c": {"after": ["a", "b"]}}, None, ""),
]
# A file rejects these, or corrects them.
NOT_IN_FILES = [
    ({"a": {"array": "1-2"}, "c": {"after": ["items:a"]}}, "c: expected no array as the source of items, found a"),
    ({"a": IF, "c": {"after": ["started:a"]}}, "c: expected started: only on a task without a condition"),
    ({"a": {}, "c": {"after": ["except:a"]}, "d": {"after": ["join:c"]}}, "c: expected no except: in a branch"),
    ({"a": {}, "c": {"after": ["notok:a"]}, "d": {"after": ["join:a", "join:c"]}}, "c leads to a join"),
]


def as_json(graph, **more):
    return [{"name": name, "argv": ["x"], **task, **more} for name, task in graph.items()]


def as_file(graph):
    keys = {"run_if": "if", "run_unless": "unless"}
    return {"tasks": {name: {"run": "x", **{keys.get(key, key): value for key, value in task.items()}}
                      for name, task in graph.items()}}


@scenario
def graphs_are_refused_on_every_interface():
    server = Scheduler("memory")
    for number, (graph, code, text) in enumerate(GRAPHS + [(g, "doubtful_dependency", t) for g, t in NOT_IN_FILES]):
        def requests(group, **more):
            yield "/tasks", as_json(graph, **more)
            yield "/runs", {"workflow": "w", "tasks": as_json(graph, labels={"group": f"{group}{number}"}, **more)}
            yield "/schedules", {"name": f"{group}{number}", "cron": "0 0 29 2 *", "tasks": as_json(graph, **more)}

        for path, body in requests("refused") if code else ():
            status, response = server.probe(path, body)
            same((graph, status, response.get("reason")), (graph, 400, code))
            has(response["error"], text, f"allow {code}")
        for path, body in requests("accepted", strict=True, allow=[code] if code else []):
            same(codes(server.call(path, body)), [])
        prints_once(offline("submit", "--dry-run", "-f", write(as_json(graph)), status=int(bool(code))), text)
        if number < len(GRAPHS):
            file = write({**as_file(graph), "allow": ["no_worker"]})
            prints_once(dtss(server, "submit", "-f", file, status=int(bool(code)))[1], text)

    prints_once(dtss(server, "submit", "-f", write(as_file(NOT_IN_FILES[-1][0])))[1], "")
    prints_once(dtss(server, "submit", "-f", write({**as_file(GRAPHS[3][0]), "on_failure": "x"}))[1], "")
    final = {"tasks": {"a": "x"}, "finally": {"run": "x", "after": "a"}}
    prints_once(dtss(server, "submit", "-f", write(final), status=1)[1], "finally may not run")
    graph, code, text = GRAPHS[0]
    has(offline("graph", write(as_file(graph)), status=1), "w.json:13: " + text)
    for tasks in as_json(graph), as_file(graph):
        for options in [], ["--dry-run"]:
            has(server.dtss("submit", "-f", write(tasks), *options, status=1), text)
            prints_once(dtss(server, "submit", "-f", "w.json", "--allow", code, *options)[1], "")
    for options in [], ["--dry-run"]:
        prints_once(dtss(server, "submit", *options, "--after", "notok:1", "--after", "notok:2", "true", status=1)[1],
                    "the task runs only if both 1 and 2 fail")

    reads = ["sh", "-c", 'cat "$DTSS_RESULTS"/a/*']
    for indices, argv, is_refused in ("1-10001", reads, True), ("1-10000", reads, False), ("1-10001", ["x"], False):
        together = as_json({"a": {"array": indices}, "b": {"argv": argv, "after": ["a"]}})
        for body in together, {"argv": argv, "after": [server.submit(array=indices)]}:
            same(server.probe("/tasks", body)[1].get("reason") == "doubtful_dependency", is_refused)

    unique = {"argv": ["x"], "key": "u", "unique": True}
    server.submit(**unique, after=[1])
    same(server.probe("/tasks", {**unique, "after": [2]})[1]["reason"], "doubtful_dependency")


# ---- files ----


@scenario
def files_warn_with_codes():
    def check(workflow, *options, status=0):
        return offline("submit", "--dry-run", "-f", write(workflow), *options, status=status)

    has(check({"tasks": {"a": "echo {{item}}"}}, status=1), "read $DTSS_ITEM")
    has(check({"tasks": {"a": "ls 'logs/{{ds}}'"}}, status=1), "{{ ds }} stays literal")
    has(check({"expect": "26h", "tasks": {"a": "x"}}, status=1), '"expect"; move it under the top-level "schedule:"')
    same(check({"tasks": {"a": "a | b\nc"}}, "--strict"), "")
    same(check({"allow": ["unchecked_command"], "tasks": {"a": "a"}}), "")

    hidden = {"run": "x", "env": {"db": "test"}}
    for code, task in [("literal_value", {"run": "echo {{ ds }}"}),
                       ("unset_variable", {"run": "echo $DTSS_SLOT"}), ("lost_parameter", hidden)]:
        def variant(top, own, *options, status=0):
            workflow = {"set": {"db": "dev"}, **top, "tasks": {"ok": "x", "a": {**task, **own}}}
            return check(workflow, "--set", "db=prod", *options, status=status)

        prints_once(variant({}, {}, status=1), f"allow: [{code}]")
        same(variant({"allow": [code]}, {}, "--strict") + variant({"strict": True}, {"allow": [code]}), "")
    same(check({"set": {"db": "dev"}, "tasks": {"a": hidden}}), "")
    same(check({"set": {"db": "dev"}, "env": {"db": "${{ db }}_test"}, "tasks": {"a": "x"}}, "--set", "db=prod"), "")


# ---- at run time ----

def run(server, workflow, *options, status=0):
    """Return the tasks by name."""
    group = dtss(server, "submit", "--wait", "-f", write(workflow), *options, status=status)[0].strip()
    return {task["name"]: task for task in server.call(f"/tasks?group={group}&indices=no")["tasks"]}


def outcome(task):
    return task["state"], task["reason"], codes(task)


@scenario
def ordinary_control_flow_causes_no_warning():
    server = Scheduler("memory")
    server.agent("a", "--slots", "4")
    listed = server.submit(array="0-0", items="null\n")
    same(codes(server.wait_state(listed, "succeeded")), [])
    sources = {"object": 'printf \'{\\n"a": 1\\n}\' >"$DTSS_RESULT"', "empty": ':>"$DTSS_RESULT"'}
    loops = {f"of_{name}": {"run": "true", "for_each": name} for name in sources}
    tasks = run(server, {"tasks": {**sources, **loops}}, status=1)
    same([outcome(tasks[name]) for name in loops], [("failed", "invalid_items", []), ("succeeded", "no_items", [])])

    array = server.submit(array="0-1", argv=["false"])
    server.wait_state(array, "failed")
    marked = int(server.dtss("mark", array, "succeeded", "--reason", "by hand"))
    server.wait_state(marked, "succeeded")
    same(server.dtss("why", marked), "succeeded; marked as succeeded: by hand\n")
    tasks = run(server, {"tasks": {"a": "false"}, "on_failure": "true", "finally": "true"}, "--strict", status=1)
    same([outcome(tasks[name]) for name in ("on_failure", "finally")], [("succeeded", "succeeded", [])] * 2)


# ---- deployments ----

@scenario
def apply_and_rerun_warn():
    server = Scheduler("memory")
    server.agent("a")

    def apply(*options, status=0, name="w", **more):
        workflow = {"schedule": "0 0 29 2 *", "set": {"db": "dev"}, "tasks": {"a": "true"}, **more}
        return dtss(server, "apply", write(workflow, name + ".json"), *options, status=status)[1]

    def value():
        return server.call("/schedules/w/workflow")["parameters"][0]["value"]

    same(apply("--set", "db=s3cret") + apply("--set", "db=s3cret"), "")
    refusal = apply(status=1)
    has(refusal, "schedule w was deployed with --set db", "nothing was changed")
    same(("s3cret" in refusal, value()), (False, "s3cret"))
    same((apply("--set", ""), value(), apply()), ("", "dev", ""))
    same(apply("--set", "db=prod") + apply("--set", "db=dev") + apply(), "")

    doubtful = as_file(GRAPHS[0][0])
    has(apply("w.json", name="other", status=1, **doubtful), "can never run")
    same(len(server.call("/schedules")["schedules"]), 1)

    group = server.dtss("schedule", "fire", "w").strip()
    server.dtss("wait", group)
    same(dtss(server, "rerun", "--wait", group)[1].count("warning"), 0)
    apply(tasks={"a": "echo new"})
    has(server.dtss("rerun", "--strict", group, status=1), "add --latest")
    same(dtss(server, "rerun", "--wait", "--allow", "old_definition,left_files", group)[1].count("warning"), 0)
    same(server.call(f"/tasks?group={group}&order=newest")["tasks"][0]["allow"], ["left_files"])
    for options in ["--dry-run"], ["--wait"]:
        has(server.dtss("rerun", group, *options, status=1), "the definition has changed")
    same(dtss(server, "rerun", "--wait", "--latest", "--strict", group)[1].count("warning"), 0)
    same(server.call(f"/tasks?group={group}&order=newest")["tasks"][0]["strict"], True)

    server.dtss("schedule", "add", "daily", "--cron", "0 0 * * *", "--tz", "UTC", "--end", "2200-01-01T00:00:00Z",
                "--begin", "2199-01-01T00:00:00Z", "--", "true")
    backfill = "schedule", "backfill", "daily", "--from", "2020-01-01", "--to", "2020-01-02", "--strict"
    task = server.dtss(*backfill).split()[1]
    server.dtss("wait", task)
    server.dtss("rm", task)
    has(server.dtss(*backfill, status=1), "add --force")


@scenario
def backfills_follow_the_history():
    server = Scheduler("memory")

    def backfill(name, first, end, *options, status=0):
        return dtss(server, "schedule", "backfill", name, "--from", f"2020-01-0{first}", "--to", f"2020-01-0{end}",
                    *options, status=status)

    for hour, zone in (22, "Asia/Tokyo"), (2, "America/New_York"):
        for name, work in (f"w{hour}", ["-f", write({"tasks": {"a": "true"}})]), (f"c{hour}", ["--", "true"]):
            server.dtss("schedule", "add", name, "--cron", f"0 {hour} * * *", "--tz", "UTC", *work)
            backfill(name, 1, 4)
            server.dtss("schedule", "edit", name, "--tz", zone)
            same([time[8:10] for time in backfill(name, 1, 6, "--dry-run")[0].split()], ["04", "05"])
            times, errors = backfill(name, 1, 4, "--dry-run")
            same(times, "")
            has(errors, "3 of the skipped times had a run only at another time", "add --force")
            same(len(backfill(name, 1, 4, "--force")[0].splitlines()), 3)
            times, errors = backfill(name, 1, 4, "--dry-run")
            same((times, "--force" in errors), ("", False))

    total = {"tasks": {"sum": {"run": "true", "after_run": {"schedule": "t", "offset": "-1d"}}}}
    server.dtss("schedule", "add", "t", "--cron", "0 2 * * *", "--overlap", "allow", "-f", write(total))
    same(backfill("t", 2, 3)[1] + backfill("t", 3, 4)[1], "")
    prints_once(backfill("t", 5, 7, status=1)[1], "sum would not wait for the missing run of 2020-01-04")
    same(backfill("t", 5, 7, "--allow", "doubtful_dependency")[1], "")
    same(backfill("t", 4, 5)[1] + backfill("t", 1, 2)[1], "")


# ---- correct workflows ----

# The tasks that do not succeed.
PIPELINES = {"airflow_branches": {"true_1", "false_2"}, "argo_exit_handler": {"fail"}, "gitlab_cleanup": {"test"},
             "tekton_guards": {"missing"}}


@scenario
def ported_pipelines_cause_no_warning():
    os.mkdir("bin")
    for program in "work mail docker psql bwa samtools bcftools".split():
        Path("bin", program).write_text("#!/bin/sh\ncat >/dev/null\n")
        Path("bin", program).chmod(0o755)
    cleanup.env["PATH"] = f"{Path('bin').resolve()}:{os.environ['PATH']}"
    server = Scheduler()
    server.agent("a", "--slots", "4")
    files = sorted(Path(__file__).with_name("pipelines").glob("*.yaml"))
    same(len(files) >= 10, True)
    for file, process in [(file, server.spawn("submit", "--strict", "--wait", "-f", file)) for file in files]:
        group, errors = process.finish(int(file.stem in ("argo_exit_handler", "gitlab_cleanup")))
        tasks = server.call(f"/tasks?group={group.strip()}")["tasks"]
        same((file.stem, "warning" in errors, codes({"tasks": tasks})), (file.stem, False, []))
        same({task["name"] for task in tasks if task["state"] != "succeeded"}, PIPELINES.get(file.stem, set()))


@scenario
def documented_workflows_cause_no_warning():
    pages = [source(page.name) for page in SOURCE.glob("man/*.[1578]")]
    pages += [chapter.read_text() for chapter in SOURCE.glob("man/guide/*.md")]
    # The guide deploys its files in flows/, and its own test rejects their warnings.
    examples = [block for page in pages for block in blocks(page) if not block.startswith("# flows/")]
    examples += re.findall(r"^```\w*\n(.*?)^```", (SOURCE / "README.md").read_text(), re.M | re.S)
    examples += [(SOURCE / "examples/demo/nightly.yaml").read_text()]
    workflows = [re.sub(r"(?s).*?<<'?EOF'?\n(.*?)\nEOF\n.*", r"\1", text) for text in examples
                 if re.search(r"^tasks:|^\[\{\"name\"", text, re.M)]
    same(len(workflows) >= 15, True)
    for text in workflows:
        Path("w.yaml").write_text(text)
        command = ["submit", "--dry-run", "-f"] if text[0] == "[" else ["graph"]
        errors = offline(*command, "w.yaml", status=None)
        if "this parameter has no default" in errors:
            errors = offline("submit", "--dry-run", "-f", "w.yaml", "--set", errors.split()[-1])
        same((text, errors), (text, ""))
