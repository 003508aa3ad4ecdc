# SPDX-License-Identifier: MIT
"""Placement as a user sees it: tasks, workflows, schedules, signals and limits through the CLI."""

import importlib
import json
import re
import sqlite3
import sys
from pathlib import Path

import pytest

from cells import cell_of, deployment
from harness import cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

WORKFLOW = """\
name: build
queue: both
tasks:
  compile: {run: "true"}
  link: {run: "true", after: [compile]}
"""


@scenario
def tasks_and_workflows_run_where_they_belong():
    a, b = deployment(2, {"both": "0,1", "west": "1"})
    same([cell_of(cell.dtss("submit", "--queue", "both", "--", "true")) for cell in (a, b)], [0, 1])
    west = a.dtss("submit", "--queue", "west", "--key", "k", "--", "true").strip()
    same(b.dtss("submit", "--queue", "west", "--key", "k", "--", "true").strip(), west)
    has(a.dtss("why", west), "the task is in cell 1")
    has(b.dtss("submit", "--queue", "west", "--after", "1", "--", "true", status=1),
        'task 1 is in cell 0 and queue "west" is in cell 1')
    moved = a.submit(queue="moves")
    a.dtss("cancel", moved)
    a.dtss("queue", "set", "moves", "--cells", "1")
    has(a.dtss("retry", moved, status=1), f"task {moved}: expected a queue in the task's cell 0, but")

    a.agent("east")
    b.agent("west")
    until(lambda: len(a.call("/workers")["workers"]) == 2)
    same(cell_of(a.dtss("submit", "--queue", "both", "--on", "west", "--", "true")), 1)
    Path("build.yaml").write_text(WORKFLOW)
    homes = set()
    for key in "defg":
        group, again = (cell.dtss("submit", "--file", "build.yaml", "--key", key).strip() for cell in (a, b))
        same(again, group)
        for cell in a, b:
            until(lambda: cell.call(f"/groups/{group}")["ended"])
        tasks = a.call(f"/tasks?group={group}")["tasks"]
        same([task["state"] for task in tasks], ["succeeded"] * 2)
        homes |= {cell_of(task["id"]) for task in tasks}
    same(homes, {0, 1})


@scenario
def a_request_is_repeated_through_another_cell():
    a, b = deployment(2, {"both": "0,1"})
    token = a.dtss("token", "create", "ann", "--role", "submitter").strip()
    task = {"argv": ["true"], "queue": "both"}

    def post(cell, key, body=task):
        return cell.request("/tasks", body, {"Idempotency-Key": key}, token=token)

    first = {key: post(a, key) for key in "abcdefgh"}
    for key, response in first.items():
        again = post(b, key)
        same((again.status, again.text), (201, response.text))
        same(post(b, key, {**task, "name": "other"}).status, 422)
    a.dtss("cancel", "--queue", "both")
    a.dtss("queue", "set", "both", "--cells", "1")
    for key, response in first.items():
        same(json.loads(post(b, key).text)["id"], json.loads(response.text)["id"])
    same(len(a.call("/tasks")["tasks"]), len(first))


@scenario
def a_request_key_is_not_reused_in_another_cell():
    cells = deployment(3, {"all": "0,1,2", "west": "1", "north": "2"})

    def post(cell, request, **task):
        return cell.request("/tasks", {"argv": ["true"], **task}, {"Idempotency-Key": request}).status

    for key in "abcdef":
        same(post(cells[0], key, queue="all", key=key), 201)
        same({post(cell, key, queue="all", key=f"{key}{n}") for cell in cells for n in range(3)}, {422})
        same({post(cell, key, queue=queue) for cell in cells for queue in ("default", "west", "north")}, {422})
    same(len(cells[0].call("/tasks")["tasks"]), 6)
    cells[2].kill()
    same({post(cells[0], key, queue="west") for key in "ghijklmn"}, {201})


@scenario
def a_schedule_is_managed_through_another_cell():
    a, b = deployment(2, {"west": "1"})
    a.call("/schedules", {"name": "nightly", "cron": "0 3 * * *", "tz": "Europe/Berlin",
                          "task": {"argv": ["true"], "queue": "west"}})
    for path in "zone", "times?limit=3":
        same(a.call(f"/schedules/nightly/{path}"), b.call(f"/schedules/nightly/{path}"))
    has(a.dtss("schedule", "show", "nightly"), "Europe/Berlin")
    a.dtss("schedule", "fire", "nightly")
    same([cell_of(task["id"]) for task in a.call("/tasks")["tasks"]], [1])
    has(a.dtss("schedule", "edit", "nightly", "--queue", "default", status=1),
        'schedule "nightly" is in cell 1 and queue "default" is in cell 0')
    a.dtss("schedule", "rm", "nightly")
    same(b.request("/schedules/nightly").status, 404)


@scenario
def a_partial_signal_or_batch_says_so_and_can_be_repeated():
    a, b = deployment(2, {"west": "1"})
    for queue in "default", "west":
        a.call("/schedules", {"name": queue, "signal": "go", "task": {"argv": ["true"], "queue": queue}})
    b.kill()
    error = a.dtss("signal", "go", status=1)
    has(error, "delivered in cell 0, but not confirmed by cell 1")
    batch = [{"argv": ["true"], "queue": queue, "key": "k"} for queue in ("default", "west")]
    response = a.request("/tasks", batch)
    same(response.status, 503)
    has(json.loads(response.text)["error"], "only part of the batch was accepted, by cell 0; cell 1 is unreachable")

    b.start()
    until(lambda: a.sees(0, 1))
    a.dtss("signal", "go", "--key", re.findall(r"--key (\S+)", error)[0])
    same([cell_of(task["id"]) for task in a.call("/tasks", batch)["tasks"]], [0, 1])
    until(lambda: len(a.call("/tasks")["tasks"]) == 4)
    same([schedule["runs"] for schedule in a.call("/schedules")["schedules"]], [1, 1])


def python_task(cell, queue):
    jobs = importlib.import_module("dtss").open(cell.link)
    cleanup.callback(jobs.close)
    return jobs.task(name="echo", queue=queue)(lambda value: value)


@scenario
def python_batches_go_where_single_jobs_go():
    a, b = deployment(2, {"both": "0,1"})
    echo, calls = python_task(b, "both"), [(n,) for n in range(8)]
    same({cell_of(job.id) for _ in calls for job in echo.submit_many(calls)}, {1})

    keyed = echo.options(key=lambda value: f"k{value}")
    jobs = keyed.submit_many(calls)
    same({cell_of(job.id) for job in jobs}, {0, 1})
    same([job.id for job in keyed.submit_many(calls)], [job.id for job in jobs])
    same([keyed.submit(*call).id for call in calls], [job.id for job in jobs])

    followers = echo.submit_many((job,) for job in jobs)
    same([cell_of(job.id) for job in followers], [cell_of(job.id) for job in jobs])
    same((followers.group, followers.progress()), (None, (0, 0, 8)))

    parts = [echo.options(key=f"part{n}", group="report").submit(n) for n in range(8)]
    same(cell_of(echo.submit(parts).id), cell_of(parts[0].id))


@scenario
def a_python_transaction_fails_before_its_commit_or_not_at_all():
    a, b = deployment(2, {"both": "0,1", "west": "1"})
    db = sqlite3.connect("app.db")
    echo = python_task(b, "both").options(tx=db)
    with db:
        jobs = [echo.submit(n) for n in range(8)] + [job for _ in range(8) for job in echo.submit_many([(1,), (2,)])]
        jobs.append(echo.options(queue="west", key="k", group="g").submit(1))
    same({cell_of(job.id) for job in jobs}, {1})

    for options, text in (({"key": "k"}, "key= can choose"), ({"group": "h"}, "group= can choose"),
                          ({"debounce": 1}, "debounce= can choose"), ({"queue": "default"}, "'default' is in cell 0"),
                          ({"after": [echo.queue.job(a.submit())]}, "job 1, which is in cell 0")):
        try:
            error = f"accepted {echo.options(**options).submit(1)}"
        except sys.modules["dtss"].Error as refusal:
            error = str(refusal)
        has(error, "only in cell 1, but", text)
