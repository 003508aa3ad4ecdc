# SPDX-License-Identifier: MIT
"""The steps and waits of a lease, as a worker in any language uses them. The TypeScript package's tests cover a real client."""

from concurrent.futures import ThreadPoolExecutor

from harness import Scheduler, has, same, scenario

LONG_MS = 30000  # A request with this wait must be answered by an event.
ASKING = {"worker": "w", "handlers": ["h"], "release": 10, "steps": True, "wait_ms": LONG_MS}


class Lease:
    def __init__(self, server, **asking):
        self.server = server
        (self.view,) = server.call("/leases", {**ASKING, **asking})["leases"]
        self.path = f"/leases/{self.view['lease']}"

    def post(self, action, **body):
        return self.server.call(f"{self.path}/{action}", body)

    def refusal(self, action, **body):
        status, error = self.server.probe(f"{self.path}/{action}", body)
        return status, error.get("field") or error["reason"]

    def records(self):
        records, page = [], {"next": 0}
        while "next" in page:
            page = self.server.call(f"{self.path}/steps?from={page['next']}")
            records += page["steps"]
        return records


def start(store="sqlite:s.db", **asking):
    server = Scheduler(store)
    task = server.call("/tasks", {"handler": "h", "retry": {"attempts_max": 3}})["id"]
    return server, task, Lease(server, **asking)


def send(server, task, value):
    server.call(f"/tasks/{task}/messages", {"name": "m", "value": value})


@scenario
def records_come_back_after_a_suspension_and_a_failure():
    server, task, lease = start()
    records = [
        {"name": "json", "kind": "value", "value": {"n": 2**62 + 1}},
        {"name": "null", "kind": "value", "value": None},
        {"name": "none", "kind": "value"},
        {"name": "bytes", "kind": "value", "value_base64": "/wA="},
        {"name": "bad", "kind": "error", "error": "no", "error_type": "E"},
        {"name": "#submit", "kind": "child", "jobs": [7, 2**40]},
        {"name": "#send", "kind": "send", "message_name": "m", "jobs": [7]},
        {"name": "#jobs", "kind": "wait", "verdict": "jobs_ended"},
    ]
    same(lease.view["steps"], [])
    same(lease.post("steps", steps=records), {"stop": False})
    same(lease.post("wait", step="#r", message_name="m")["verdict"], "suspend")
    same(lease.post("suspend"), lease.post("suspend"))
    same(server.call(f"/tasks/{task}")["reason"], "awaiting_message")
    same(lease.refusal("steps", steps=[{"name": "late"}]), (409, "lost"))

    send(server, task, [1])
    lease = Lease(server)
    same(lease.view["steps"], records)
    records.append(lease.post("wait", step="#r", message_name="m"))
    same(records[-1], {"name": "#r", "kind": "wait", "verdict": "message", "value": [1], "message_name": "m"})
    lease.post("fail", retry_after_ms=0)

    lease = Lease(server, steps=False)
    assert "steps" not in lease.view
    lease.post("steps", steps=[{"name": "last"}])
    same(lease.records(), [*records, {"name": "last", "kind": "value"}])


@scenario
def repeated_and_concurrent_requests_act_once_across_a_restart():
    server, task, lease = start()
    for value in range(9):
        send(server, task, value)

    def act(number):
        server.send(f"{lease.path}/steps", {"steps": [{"name": f"s{number}", "value": number}]}).close()  # Its client leaves.
        lease.post("steps", steps=[{"name": f"s{number}", "value": number}] * 2)
        return number, lease.post("wait", step=f"#r{number}", message_name="m")["value"]

    with ThreadPoolExecutor(16) as pool:
        received = set(pool.map(act, [*range(8)] * 4))
    same(sorted(value for _, value in received), [*range(8)])
    server.kill()
    server.start()
    same({act(number) for number in range(8)}, received)
    same(act(8), (8, 8))
    same(len(lease.records()), 18)


@scenario
def large_records_are_paged_and_limited():
    server, _, lease = start()
    records = [{"name": f"s{i}", "kind": "value", "value": "x" * size} for i, size in enumerate([1, 2**21 - 2, 700000, 700000, 1])]
    same(lease.refusal("steps", steps=records), (400, "steps"))
    same(lease.refusal("steps", steps=[{"name": "s", "value": "x" * 2**21}]), (400, "steps[0].value"))
    for record in records:
        lease.post("steps", steps=[record])
    lease.post("release")
    lease = Lease(server)
    assert "steps" not in lease.view
    lease.post("steps", steps=records[2:])
    assert lease.records() == records
    same(server.probe(f"{lease.path}/steps?from=1")[0], 400)


@scenario
def wrong_requests_store_nothing():
    server, task, lease = start("memory")
    for record, field in [
        ({}, "name"),
        ({"name": "n" * 256}, "name"),
        ({"name": "a", "kind": "wait", "verdict": "message"}, "verdict"),
        ({"name": "a", "kind": "error", "value": 1}, "value"),
        ({"name": "a", "value": 1, "value_base64": "/w=="}, "value_base64"),
        ({"name": "a", "error": "e"}, "error"),
        ({"name": "a", "message_name": "m"}, "message_name"),
        ({"name": "a", "jobs": [1]}, "jobs"),
        ({"name": "a", "kind": "child", "jobs": [0]}, "jobs"),
    ]:
        same(lease.refusal("steps", steps=[{"name": "good"}, record]), (400, f"steps[1].{field}"))
    same(lease.refusal("wait", step="#forever")[0], 400)
    same(lease.records(), [])
    lease.post("steps", steps=[{"name": "good"}])
    same(lease.refusal("wait", step="good", timeout_ms=0), (400, "step"))
    server.call(f"/tasks/{task}/cancel", {})
    same(lease.post("steps", steps=[{"name": "next"}]), {"stop": True, "reason": "cancel"})


@scenario
def a_worker_of_the_last_release_gets_no_job_that_has_waited():
    server, task, lease = start("memory")
    lease.post("wait", step="#r", message_name="m")
    lease.post("suspend")
    send(server, task, 1)
    plain = server.call("/tasks", {"handler": "h"})["id"]
    old = Lease(server, worker="old", release=None, steps=None, max=2)
    same(old.view["id"], plain)
    has(server.probe(f"{old.path}/steps")[1]["error"], '"release": 10')
    same(Lease(server).view["id"], task)
