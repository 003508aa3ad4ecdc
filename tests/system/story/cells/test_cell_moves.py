# SPDX-License-Identifier: MIT
"""Workflows whose queue moves to another cell, and waits between the workflows of several cells."""

import json
import time
from pathlib import Path

import pytest

from cells import cell_of, deployment
from harness import has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

NOW = time.time()
HOUR = (time.gmtime(NOW).tm_hour + 12) % 24  # No regular run starts during a test.


def day(age):
    return time.strftime("%Y-%m-%d", time.gmtime(NOW - age * 86400))


def days(first, last=None):
    return "--from", day(first), "--to", day((last or first) - 1)


def workflow(name, queue, **tasks):
    Path(f"{name}.yml").write_text(f"name: {name}\nqueue: {queue}\nschedule: {{cron: '0 {HOUR} * * *', tz: UTC}}\n"
                                   f"tasks: {json.dumps(tasks)}\n")
    return f"{name}.yml"


def runs(cell, query):
    """The oldest first, once all have finished."""
    def listed():
        found = cell.call(f"/runs?{query}")["runs"]
        return all(run["state"] not in ("queued", "running") for run in found) and [found]
    return sorted(until(listed)[0], key=lambda run: run["created"])


def states(cell, schedule):
    return [run["state"] for run in runs(cell, f"schedule={schedule}")]


def pipeline():
    """etl has succeeded 5 days ago, and has failed on the next two days. Its queue is in cell 1."""
    a, b = deployment(2, {"q": "1"})
    a.agent("east")
    b.agent("west")
    a.dtss("apply", workflow("etl", "q", get={"run": f"test ! -e {Path.cwd()}/broken"},
                             load={"run": "true", "after": ["get"]}),
           workflow("report", "q", send={"run": "true", "after_run": "etl"}))
    a.dtss("schedule", "backfill", "etl", *days(5))
    same(states(a, "etl"), ["succeeded"])
    Path("broken").touch()
    a.dtss("schedule", "backfill", "etl", *days(4, 3))
    same(states(a, "etl"), ["succeeded", "failed", "failed"])
    Path("broken").unlink()
    return a, b


def move(cell):
    for name in "report", "etl":
        cell.dtss("schedule", "rm", name)
    cell.dtss("queue", "set", "q", "--cells", "0")
    cell.dtss("apply", "etl.yml", "report.yml")


def task(cell, run, name):
    return max(task["id"] for task in cell.call(f"/tasks?group={run}&name={name}")["tasks"])


@scenario
def a_day_from_before_a_move_is_repaired():
    a, b = pipeline()
    move(a)
    failed = runs(a, "schedule=etl")[1]["name"]
    has(a.spawn("schedule", "backfill", "etl", *days(4, 3)).finish()[1], "skipped 2 of 2", "dtss rerun")
    get = task(a, failed, "get")
    for refused in ("rerun", failed), ("rerun", failed, "--failed", "--latest"), ("retry", get), ("mark", get, "succeeded"):
        has(a.dtss(*refused, status=1), "as a whole, with --latest")
    has(b.dtss("rerun", failed, "--latest", "--dry-run"), failed, "get", "load")
    same(cell_of(b.dtss("rerun", failed, "--latest").split("@")[1]), 0)
    same(states(a, "etl")[3:], ["succeeded"])
    has(a.dtss("rerun", failed, "--latest", "--dry-run", status=1), "has been replaced")
    a.dtss("rerun", "--schedule", "etl", *days(5, 3), "--state", "failed", "--latest", "--wait")
    same(states(a, "etl")[3:], ["succeeded"] * 2)


@scenario
def a_wait_sees_the_days_from_before_a_move():
    a, b = pipeline()
    move(a)
    a.dtss("schedule", "backfill", "report", *days(5))
    same(states(a, "report"), ["succeeded"])
    waiting = a.dtss("schedule", "backfill", "report", *days(4)).split()[-1]
    failed = runs(a, "schedule=etl")[1]["name"]
    for cell in a, b:
        has(cell.dtss("why", task(a, waiting, "send")), f"run {failed} has failed")
    a.dtss("rerun", failed, "--latest")
    same(states(a, "report"), ["succeeded"] * 2)


@scenario
def a_move_neither_invents_nor_hides_stale_tasks():
    def stale(*expected):
        for cell in a, b:
            same([run["name"] for run in runs(cell, "stale=1")], list(expected))

    def repeat(schedule, first, last=None):
        b.dtss("rerun", "--schedule", schedule, *days(first, last), "--latest", "--wait")

    def backfill(age):
        a.dtss("schedule", "backfill", "report", *days(age))
        return runs(a, "schedule=report")[-1]["name"]

    def repair(cell, run):
        has(cell.dtss("runs", "--stale"), run)
        has(cell.dtss("why", task(cell, run, "send")), "stale")
        has(cell.dtss("rerun", "--schedule", "report", "--stale", "--dry-run", "--json"), run,
            "stale because of run etl@")
        cell.dtss("rerun", "--schedule", "report", "--stale", "--wait")
        stale()

    a, b = pipeline()
    repeat("etl", 4, 3)
    first, second = backfill(5), backfill(4)
    repeat("etl", 5)
    repair(a, first)
    repeat("etl", 5)
    move(a)
    third = backfill(3)
    stale(first)
    repeat("etl", 4, 3)
    stale(first, second, third)
    repeat("report", 5, 4)
    stale(third)
    repair(b, third)


@scenario
def a_name_that_cannot_be_checked_gets_a_warning():
    a, b, c = deployment(3, {"default": "1"})
    c.kill()
    until(lambda: 'dtss_cell_reachable{cell="2"} 0' in b.request("metrics").text)
    has(a.spawn("schedule", "add", "s", "--cron", "@yearly", "--", "true").finish()[1], "both will run")
    has(b.spawn("schedule", "add", "t", "--cron", "@yearly", "--", "true").finish()[1], "both will run")
    for entry, name in (a, "s"), (b, "t"):
        for command in "pause", "resume", "rm":
            has(entry.spawn("schedule", command, name).finish()[1], "may be unaffected")
    has(b.spawn("cluster", "status").finish()[1], "cell 2 is unreachable")


@scenario
def a_backfill_does_not_silently_repeat_the_days_of_a_missing_cell():
    a, b = pipeline()
    move(a)
    b.kill()
    until(lambda: 'dtss_cell_reachable{cell="1"} 0' in a.request("metrics").text)
    backfill = "schedule", "backfill", "etl", *days(5)
    has(a.dtss(*backfill, status=1), "a cell is unreachable", "--force")
    has(a.spawn("cell", "rm", "1", "--force").finish()[1], "--force repeats them")
    has(a.dtss(*backfill, status=1), "refused 1 ", "--force")
    same(states(a, "etl"), [])
    waiting = a.dtss("schedule", "backfill", "report", *days(5), "--force").split()[-1]
    has(a.dtss("why", task(a, waiting, "send")), "a cell that was removed")
    a.dtss(*backfill, "--force")
    same(len(states(a, "etl")), 1)


@scenario
def an_absent_standby_does_not_hide_the_missing_cell():
    a, b = deployment(2, {"q": "1"})
    b.kill()
    submit = a.spawn("--url", f"{a.url},{b.url}", "submit", "--queue", "q", "true")
    submit.prints("cell 1 is unreachable")


@scenario
def a_queue_stays_until_its_cancelled_task_has_stopped() -> None:
    a, b = deployment(2, {"q": "1"})
    b.agent("west", "--grace", 60)
    script = f"trap '' TERM; cd {Path.cwd()}; touch started; while test -e started; do sleep 0.05; done"
    task = a.submit(queue="q", argv=["sh", "-c", script])
    until(Path("started").exists)
    a.dtss("cancel", task)
    has(a.dtss("queue", "set", "q", "--cells", 0, status=1), "unfinished tasks in cell 1: 1", "have stopped")
    Path("started").unlink()
    until(lambda: a.call("/cells")["cells"][1].get("unfinished", 0) == 0)
    a.dtss("queue", "set", "q", "--cells", 0)


@scenario
def a_renamed_workflow_stays_in_its_cell():
    def renamed(queue):
        file = Path(workflow("load", queue, get={"run": "true"}))
        file.write_text(file.read_text() + "renamed_from: etl\n")
        return file

    a, b = deployment(2, {"west": "1", "all": "0,1"})
    a.dtss("apply", workflow("etl", "west", get={"run": "true"}))
    has(a.dtss("apply", renamed("default"), "--dry-run", status=1), 'schedule "etl" is in cell 1')
    a.dtss("apply", renamed("all"))
    same([schedule["name"] for schedule in b.call("/schedules")["schedules"]], ["load"])
    same(cell_of(a.submit(queue="all", after_run="etl")), 1)


@scenario
def apply_refuses_a_wait_across_cells():
    a, b = deployment(2, {"west": "1"})
    etl, other = workflow("etl", "west", get={"run": "true"}), workflow("other", "west", get={"run": "true"})
    report = workflow("report", "default", send={"run": "true", "after_run": "etl"})
    for stored, first in enumerate((etl, other)):
        for cell, options in (a, ["--dry-run"]), (b, []):
            has(cell.dtss("apply", first, report, *options, status=1), "schedule etl is in cell 1", "nothing was changed")
        same(len(a.call("/schedules")["schedules"]), stored)
        a.dtss("apply", etl)
    a.dtss("apply", workflow("report", "west", send={"run": "true", "after_run": "etl"}))


@scenario
def a_wait_in_a_spread_queue_goes_to_its_schedule():
    cells = deployment(3, {"west": "1", "all": "0,1,2"})
    cells[0].dtss("apply", workflow("etl", "west", get={"run": "true"}))
    Path("once.yml").write_text("queue: all\ntasks: {first: {run: echo}, send: {run: echo, after_run: etl}}\n")
    for cell in cells * 4:
        cell.dtss("submit", "-f", "once.yml")
        cell.submit(queue="all", after_run="etl")
    same([cell_of(task["id"]) for task in cells[0].call("/tasks")["tasks"]], [1] * 36)
