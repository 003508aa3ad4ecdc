# SPDX-License-Identifier: MIT
"""Stored warnings are shown wherever a user looks, with one cell and with several."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from cells import deployment
from harness import BUILD, Scheduler, has, same, scenario, scripted, start_scripted, until

pytestmark = pytest.mark.time_limit(720)

CLEAN, LEFT, KILLED = {}, {"detail": "warn=left_files(model.pt)"}, {"detail": "warn=killed_processes(2)"}


def left(task):
    return f"task {task} left model.pt in its temporary directory"


def warned(scheduler, *arguments, status=0):
    """Returns the warnings that the command prints."""
    lines = scheduler.spawn(*arguments).finish(status)[1].splitlines()
    return [line.removeprefix("dtss: warning: ") for line in lines if line.startswith("dtss: warning: ")]


def one_warning(scheduler, arguments, *parts, status=0):
    [line] = warned(scheduler, *arguments, status=status)
    has(line, *parts)
    same("more like it" in line, any("more like it" in part for part in parts))


def options(*ends):
    return "--tag", "scripted", "--env", f"ENDS={json.dumps(ends)}"


def listed(scheduler, *arguments, **how):
    return [int(id) for id in scheduler.dtss("ls", "--warnings", "--columns", "id", *arguments, **how).split()]


def wait_for_many(scheduler, submit):
    """The tasks are too many to be polled, and they end only after the command has seen them."""
    ids = [submit(i, **scripted(LEFT if i % 5 == 2 else CLEAN, hold=True, queue="many")) for i in range(20)]
    first = submit(0, **scripted(CLEAN))
    scheduler.wait_state(first, "succeeded")
    wait = scheduler.spawn("wait", "--json", first, *ids)
    until(wait.out.read_text, "the command has looked at all tasks")
    scheduler.dtss("release", "--queue", "many")
    [line] = wait.finish()[1].splitlines()
    has(line, "dtss: warning: task", "left model.pt", "(and 3 more like it)")
    return ids[2::5]


def single_tasks(s):
    one_warning(s, ["run", *options(LEFT), "--", "true"], left(1), "--artifact model.pt")
    one_warning(s, ["submit", "--wait", *options(KILLED), "--", "true"], "task 2 exited before 2")
    one_warning(s, ["run", "--strict", *options(LEFT), "--", "true"], left(3), status=65)
    same(warned(s, "run", "--strict", "--allow", "left_files", *options(LEFT), "--", "true"), [])
    one_warning(s, ["wait", 1, 4], left(1))
    same(listed(s), [1, 2, 3])
    same([task["id"] for task in s.call("/tasks?warnings=yes&ids=1,4")["tasks"]], [1])
    has(s.dtss("show", 1), f"\nwarning           left_files: {left(1)}")
    has(s.dtss("why", 1), f"\n  warning left_files: {left(1)}")
    rows = [line.split("\t") for line in s.dtss("ls").splitlines()]
    same([(len(row), row[8], row[13]) for row in (rows[0], rows[3])],
         [(14, "exit 0", "warning: left_files"), (14, "exit 0", "-")])
    has(subprocess.check_output(["script", "-qec", f"stty cols 200; {BUILD}/dtss --url {s.url} ls", os.devnull],
                                stdin=subprocess.DEVNULL, text=True), "exit 0; warning: killed_processes")
    has(s.request("metrics").text, 'dtss_warnings_total{code="left_files"} 2\n')


def arrays(s):
    array = s.submit(**scripted(LEFT, CLEAN, KILLED, {**LEFT, "exit_code": 1}, LEFT, array="1-5", max_active=1))
    lines = warned(s, "wait", array, status=1)
    same(len(lines), 2)
    has(lines[0], left(f"{array}[1]"), "(and 2 more like it)")
    has(lines[1], f"task {array}[3] exited")
    same(warned(s, "wait", "--array", array, status=1), lines)
    same(s.dtss("ls", "--warnings", "--limit", 1, "--columns", "id,warnings"),
         f"{array}\tleft_files,killed_processes\n")
    has(s.dtss("why", array), "warning killed_processes: an index of task")
    s.dtss("retry", f"{array}[4]")
    continuation = s.call(f"/tasks/{array}")["retried_by"]
    same([w["code"] for w in s.call(f"/tasks/{continuation}")["warnings"]], ["left_files", "killed_processes"])
    has(warned(s, "wait", continuation, status=1)[0], "(and 2 more like it)")


def runs(s):
    for name, end, more in ("warned", LEFT, {}), ("clean", CLEAN, {}), ("muted", LEFT, {"allow": ["task_warnings"]}):
        task = {"run": "true", "tags": ["scripted"], "env": {"ENDS": json.dumps([end])}, **more}
        Path("flow.json").write_text(json.dumps({"name": name, "tasks": {"a": task, "b": {**task, "array": "1-2"}}}))
        lines = warned(s, "submit", "--wait", "-f", "flow.json")
        same([line.endswith("(and 2 more like it)") for line in lines], [True] * bool(end))
    rows = [line.split("\t") for line in s.dtss("runs").splitlines()]
    same([row[7] for row in rows], ["warnings", "-", "-"])
    run = rows[0][0]
    has(s.dtss("runs", run), "task_warnings", f"dtss ls --warnings --group {run}")
    same(len(listed(s, "--group", run)), 2)
    same([node["warning_codes"] for node in s.call(f"/groups/{run}/graph")["nodes"]], [["left_files"]] * 2)
    one_warning(s, ["wait", "--group", run], "left model.pt", "(and 2 more like it)")
    one_warning(s, ["rerun", "--wait", run], "left model.pt", "(and 2 more like it)")
    s.dtss("rm", "--group", run)
    same([(w["code"], w["subject"]) for w in s.call(f"/runs/{run}")["warnings"]], [("task_warnings", "run")])


def replaced_tries(s):
    def check(run, is_warned):
        s.spawn("wait", "--group", run).finish(0)
        [row] = [line.split("\t") for line in s.dtss("runs").splitlines() if line.startswith(f"{run}\t")]
        same((row[7], "task_warnings" in s.dtss("runs", run)), ("warnings" if is_warned else "-", is_warned))

    def start(name, **more):
        """Each task, or each index, leaves a process behind in its first try only."""
        script = f"if mkdir {Path.cwd()}/{name}$N$DTSS_ARRAY_INDEX; then setsid tail -f /dev/null & fi"
        tasks = {key: {"run": script, "tags": ["real"], "env": {"N": key}, **more} for key in "ab"}
        Path("flow.json").write_text(json.dumps({"name": name, "tasks": tasks}))
        warned(s, "submit", "--wait", "-f", "flow.json")
        [run] = [line.split("\t")[0] for line in s.dtss("runs").splitlines() if line.startswith(name)]
        return run

    run = start("single")
    first, second = listed(s, "--group", run)
    s.dtss("retry", first)
    check(run, True)
    s.dtss("retry", second)
    check(run, False)
    run = start("indices", array="1-2")
    s.dtss("rerun", run, "--task", "a")
    check(run, True)
    s.dtss("rerun", run, "--task", "b[1]")
    check(run, True)
    s.dtss("rerun", run, "--task", "b")
    check(run, False)


@scenario
def commands_show_warnings():
    s = Scheduler()
    start_scripted(s)
    single_tasks(s)
    arrays(s)
    runs(s)
    wait_for_many(s, lambda _, **task: s.submit(**task))
    s.agent("real", "--tags", "real")
    replaced_tries(s)


@scenario
def warnings_follow_the_access_rules():
    s = Scheduler(token="a" * 32)
    start_scripted(s)

    def token(name, role, **members):
        return s.call("/tokens", {"name": name, "role": role, **members})["token"]

    owner = token("owner", "submitter")
    task = s.submit(token=owner, **scripted(LEFT, queue="q"))
    s.wait_state(task, "succeeded")
    for reader, may_read in ((owner, True), (token("r", "reader"), True), (token("w", "worker", queues=["x"]), False),
                             (token("other", "reader", queues=["x"]), False),
                             (token("neighbour", "submitter", queues=["x"]), False)):
        for path in f"/tasks/{task}", "/tasks?warnings=yes", f"/tasks?warnings=yes&ids={task}":
            text = s.request(path, token=reader).text
            same((path, "left_files" in text, "model.pt" in text), (path, may_read, may_read))


@scenario
def warnings_are_found_in_all_cells():
    cells = deployment(2, {"default": "0,1", "many": "0,1"})
    for number, cell in enumerate(cells):
        start_scripted(cell, f"w{number}")
    ids = wait_for_many(cells[0], lambda i, **task: cells[i % 2].submit(**task))
    same({id >> 40 for id in ids}, {0, 1})
    same(sorted(listed(cells[1])), sorted(ids))
    for id in ids:
        has(cells[0].call(f"/tasks/{id}")["warnings"][0]["message"], left(id))
