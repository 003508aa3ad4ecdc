# SPDX-License-Identifier: MIT
"""A request on many objects never acts on more than its caller has selected."""

import re
import subprocess

import pytest

from harness import BUILD, Scheduler, has, same, scenario

pytestmark = pytest.mark.time_limit(1800)

JSON = {"Content-Type": "application/json"}
TASK_OPERATIONS = "cancel", "retry", "hold", "release", "promote", "priority", "remove"
UNREADABLE = ["[7]", "[[]]", "[] [7]", ' [{"id":7}]', '{"dry_run":true,}', '{"reason":"x"',
              '\ufeff{"ids":[7],}'.encode(), '{"a":1,"a":2}', "'{ids:[7]}'", '"{\\"ids\\":[7]}"', "7", "7,8",
              '{"ids":[7]}'.encode("utf-16")]
MEMBERS = [("error", "Timeout"), ("arg", "n=1"), ("fingerprint", "0123456789ab"), ("ids", [7]), ("id", 7), ("id", "7"),
           ("task_ids", [7]), ("states", ["failed"]), ("status", "failed"), ("Queue", "other"), ("dependsOn", 7),
           ("since", "1h"), ("from", "2026-01-01T00:00:00Z"), ("retried", False), ("filter", {"name": "a"}),
           ("ids", []), ("key", ""), ("array", 0), ("filter", {}), ("limit", 1), ("limit", 0), ("max", 1),
           ("finished_before", "2020-01-01"), ("preview", True), ("dry_run", True),
           ("dryRun", True), ("dry-run", "yes"), ("args", {"n": 2})]
PART = '--b\r\nContent-Disposition: form-data; name="%s"\r\n\r\n7\r\n'
NOTES = ["null", "a note", "reason=see+[1]", PART % "reason"]
NOTE_MEMBERS = [("dryRun", False), ("args", []), ("id", "req-1"), ("from", "the dashboard"),
                ("requested_by", {"name": "ops", "id": 3}), ("options", {})]
HARMLESS = ["", " \r\n", "{}", "[]", " [ ]\n", "\ufeff{}".encode(), {"dry_run": False}, {"ids": None}, {"reason": "r"}]


def populated(*settings):
    """Return a scheduler on which each bulk route has something to change."""
    server = Scheduler("memory", *settings)
    server.call(f"/tasks/{server.submit(queue='q')}/hold", {})
    server.submit(queue="q")
    server.submit(queue="q", not_before="+1h")
    server.call("/tasks", {"handler": "parse", "queue": "q"})
    for lease in server.call("/leases", {"worker": "w", "handlers": ["parse"], "wait_ms": 9000})["leases"]:
        server.call(f"/leases/{lease['lease']}/fail", {"error": "KeyError"})
    server.call("/schedules", {"name": "s", "cron": "0 0 1 1 *", "tasks": [{"name": "a", "argv": ["true"]}]})
    return server


def task_url(operation, query="queue=q"):
    return f"/tasks/{operation}?{query}" + ("&priority=5" if operation == "priority" else "")


def snapshot(server):
    return [(task["id"], task["state"], task.get("priority")) for task in server.call("/tasks")["tasks"]]


def refusal(server, url, body, **options):
    status, error = server.probe(url, body, **options)
    same((url, body, status), (url, body, 400))
    return error.get("field")


@scenario
def every_bulk_route_refuses_what_it_would_ignore():
    server = populated("files = files\n")
    before = snapshot(server)
    offered = [match[1] for path in server.call("/openapi.json")["paths"]
               if (match := re.fullmatch(r"/api/v2/tasks/(\w+)", path))]
    same(sorted(offered), sorted(TASK_OPERATIONS))
    urls = [*map(task_url, TASK_OPERATIONS), "/schedules/s/backfill/cancel", "/files/gc"]
    for url in urls:
        for body in UNREADABLE + NOTES:
            refusal(server, url, body)
        refusal(server, url, "dry_run: true", headers=JSON)
        refusal(server, url, "reason=x&dryRun=1")
        refusal(server, url, PART % "reason" + PART % "ids" + "--b--\r\n")
        same(refusal(server, url, {"params": {"dry_run": True}}), "params")
        for name, value in MEMBERS + NOTE_MEMBERS:
            same(refusal(server, url, {"reason": "x", name: value}), name)
    same(refusal(server, task_url("retry"), {"set": {"n": "2"}}), "set")
    for operation in TASK_OPERATIONS:
        for query in "array=0", "array=00", "array=", "name=", "name", "ids", "label", "dry_run", "dry_run=":
            for others in "", "&queue=q", "&all=yes":
                same(refusal(server, task_url(operation, query + others), ""), query.split("=")[0])
    for operation in "retry", "remove":
        same(refusal(server, task_url(operation, "until=1970-01-01T00:00:00Z"), ""), "until")
    same(snapshot(server), before)

    for url in urls:
        for body in HARMLESS:
            server.call(url.replace("queue=q", "queue=none"), body)
    for operation in "release", "hold", "release", "promote", "priority", "retry", "cancel", "remove":
        if operation == "promote":
            server.submit(queue="q", not_before="+1h")
        assert server.call(task_url(operation), {"reason": "x", "dry_run": False})["done"] > 0, operation


@scenario
def a_body_may_repeat_the_url():
    server = populated()
    same(server.call("/tasks/cancel?ids=2", "[]", headers=JSON)["done"], 1)
    same([task for task, state, _ in snapshot(server) if state == "cancelled"], [2])
    body = {"queue": "q", "error": "KeyError", "dry_run": True}
    same(server.call("/tasks/remove?queue=q&error=KeyError&dry_run=yes", body)["found"], 1)
    same(server.call("/tasks/remove?ids=4&retried=no&dry_run=yes", {"ids": 4, "retried": False})["found"], 1)
    server.call("/schedules/s/backfill/cancel", {"name": "s"})
    same(len(snapshot(server)), 4)


@scenario
def listings_and_the_routes_for_one_task_stay_lenient():
    server = populated()
    for query in "array=0", "until=1970-01-01T00:00:00Z":
        same(len(server.call(f"/tasks?{query}")["tasks"]), 4)
    before = snapshot(server)
    for body in ("x=1&dry_run=yes", '{"dry_run":true,}', PART % "dry_run", '{"dry_run":true}'.encode("utf-16")):
        same(refusal(server, "/tasks/2/cancel", body), "dry_run")
    for body in "priority=5", {"priority": 4}:
        same(refusal(server, "/tasks/4/retry", body), "priority")
    same(snapshot(server), before)
    for body in "a note", "[7]", '{"a":1,}', {"error": "a note", "limit": 1, "ids": []}:
        same(server.call(f"/tasks/{server.submit()}/cancel", body)["state"], "cancelled")
    same(server.call("/tasks/4/retry", {"error": "KeyError", "arg": "x"})["retry_of"], 4)


@scenario
def an_empty_filter_lists_nothing():
    server = populated()
    for query, field in ("key=", "key"), ("name", "name"), ("queue=q&label=", "label"), ("state=ready&state=", "state"):
        for route in "/tasks", "/errors":
            same(refusal(server, f"{route}?{query}", None), field)


@scenario
def commands_refuse_a_filter_that_selects_everything():
    server = populated()
    before = snapshot(server)
    for command in ("cancel", "hold", "release", "promote", "retry", "rm", "priority 5", "retry --timeout 1h"):
        done = subprocess.run([f"{BUILD}/dtss", *command.split(), "--array", "0", "--server", server.url],
                              capture_output=True, text=True)
        same((command, done.returncode, done.stdout), (command, 1, ""))
        has(done.stderr, "array")
    same(snapshot(server), before)
