# SPDX-License-Identifier: MIT
"""What hand-written HTTP clients and web pages send."""

import json
import signal

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

TOKEN = "a-token-of-sufficient-length-0123456789"
APP = "https://app.example.org"


@scenario
def a_body_that_would_be_ignored_is_rejected():
    server = Scheduler("memory")
    task = server.submit(queue="mail")
    for path, body, field in [("/tasks/cancel?queue=mail", {"key": "r1", "dry_run": True}, "key"),
                              ("/tasks/cancel?queue=mail", {"queue": "other"}, "queue"),
                              ("/tasks/cancel?queue=mail", {"user": "a"}, "user"),
                              ("/tasks/cancel?queue=mail", "x=1&dry_run=yes", None),
                              ("/tasks/1/retry", {"priority": 5}, "priority"), ("/files/gc", "dry_run", None)]:
        status, error = server.probe(path, body)
        same((status, error.get("field")), (400, field))
    checked = 0
    for path, operations in server.call("/openapi.json")["paths"].items():
        if "post" in operations and "requestBody" not in operations["post"]:
            url = path[1:].replace("{id}", "1").replace("{name}", "mail")
            status, error = server.probe(url, {"dry_run": True})
            same((path, status, error.get("field")), (path, 400, "dry_run"))
            checked += 1
    assert checked > 25, checked
    same(server.call(f"/tasks/{task}")["state"], "ready")


@scenario
def other_bodies_are_accepted():
    server = Scheduler("memory")
    server.submit(queue="mail")
    for body in "", "{}", {"reason": "r"}, {"key": None, "dry_run": False}:
        same(server.call("/tasks/cancel?queue=none", body)["found"], 0)
    same(server.call("/tasks/priority?queue=mail&priority=2&dry_run=yes",
                     {"queue": "mail", "priority": 2, "dry_run": True})["found"], 1)
    server.submit(labels={"group": "g"})
    server.call("/groups/g/close", {"group": "g"})
    server.call("/signals/s", {"dry_run": True})
    server.call("/groups/g/close", {"state": "closed"})
    server.call("/tasks/1/cancel", {"queue": "mail", "name": "welcome"})
    retry = server.call("/tasks/1/retry", server.call("/tasks/1"))["id"]
    server.call(f"/tasks/{retry}/cancel", {})
    same(server.call(f"/tasks/{retry}/retry", {"reason": "x", "user": "a"}).get("user"), None)


@scenario
def a_listed_origin_passes_the_preflight():
    server = Scheduler("memory", f"origins = http://localhost:3000, {APP}\n", token=TOKEN)

    def preflight(origin):
        return server.request("/tasks", method="OPTIONS", token="", headers={
            "Origin": origin, "Sec-Fetch-Site": "cross-site", "Access-Control-Request-Method": "POST",
            "Access-Control-Request-Headers": "authorization,content-type"})

    def allowed(response):
        same(response.headers["Access-Control-Allow-Credentials"], None)
        return response.status, response.headers["Access-Control-Allow-Origin"]

    same(allowed(preflight(APP)), (204, APP))
    same(preflight(APP).headers["Access-Control-Allow-Headers"], "authorization,content-type")
    for origin in APP + ".test", APP[:-1], "http://app.example.org", "null":
        same(allowed(preflight(origin)), (403, None))
        same(allowed(server.request("/tasks", headers={"Origin": origin})), (200, None))
    has(preflight("null").value["error"], '"origins"')
    same(allowed(server.request("/tasks", {"argv": ["a"]}, {"Origin": APP})), (201, APP))
    same(allowed(server.request("/tasks", {"argv": ["a"]}, {"Origin": APP}, token="")), (401, APP))
    server.config.write_text("")
    server.process.send_signal(signal.SIGHUP)
    until(lambda: preflight(APP).status == 403, "the origin is removed")
    same(Scheduler("memory", f"origins = {APP}\n").request("/tasks", {"argv": ["a"]}, {"Origin": APP}).status, 403)
    for bad in "*", APP + "/", "app.example.org", "https://*.example.org":
        has(Scheduler("memory", f"origins = {bad}\n", start=False).fails(status=None), "expected origins such as")


@scenario
def null_and_a_delay_of_zero_are_accepted():
    server = Scheduler("memory")
    nulls = dict.fromkeys(server.call("/openapi.json")["components"]["schemas"]["Spec"]["properties"])
    for task in {"argv": ["a"]}, {"image": "i"}, {"handler": "h", "python": True}:
        same(server.call("/tasks", {**nulls, **task, "retry": {"attempts_max": None}})["state"], "ready")
    for delay in "+0", "+0s", "+0ms":
        same(server.call("/tasks", {"argv": ["a"], "not_before": delay})["state"], "ready")
    for field, value in ("bogus", None), ("not_before", "+0x"), ("not_before", "+"):
        same(server.probe("/tasks", {"argv": ["a"], field: value})[1]["field"], field)
    same(server.probe("/tasks/1/priority", {"priority": None})[1]["field"], "priority")
    server.call("/schedules", {"name": "s", "cron": "@daily", "task": {"argv": ["a"]}, "tasks": None, "source": None})
    same(server.call("/queues/q/set", {"concurrency": 2})["concurrency"], 2)
    assert not server.call("/queues/q/set", {"concurrency": None, "paused": None}).get("concurrency")


@scenario
def a_wrong_worker_name_is_told_the_rule():
    server = Scheduler("memory", token=TOKEN)
    token = server.call("/tokens", {"name": "w", "role": "worker"})["token"]
    status, error = server.probe("/workers/w-2/poll", {}, token=token)
    same(status, 403)
    has(error["error"], "TOKEN~suffix")


@scenario
def json_logs_have_task_and_worker():
    server = Scheduler("memory", "log-format = json\n")
    task = server.submit(argv=["sleep", "600"])
    agent = server.agent("w")
    server.wait_state(task, "running")
    agent.kill()
    server.agent("w")
    server.process.prints("was lost")
    lines = [json.loads(line) for line in server.log().splitlines()]
    same([(line["task"], line["worker"]) for line in lines if "was lost" in line["message"]], [(task, "w")])
    same(set(lines[0]), {"time", "program", "level", "message"})
