# SPDX-License-Identifier: MIT
"""The log and the values of a lease, and the server-sent events of those values."""

import json

import pytest

from harness import Scheduler, has, same, scenario, until

ASKING = {"worker": "w", "handlers": ["h"], "release": 10, "wait_ms": 30000}


class Lease:
    def __init__(self, server):
        self.server = server
        (self.view,) = server.call("/leases", ASKING)["leases"]
        self.path = f"/leases/{self.view['lease']}"

    def post(self, action, **body):
        return self.server.call(f"{self.path}/{action}", body)

    def refusal(self, action, **body):
        status, error = self.server.probe(f"{self.path}/{action}", body)
        return status, error.get("field") or error["reason"]


class Values:
    """Iterating yields (event, data) until the response ends, and keeps the last ID as a browser does."""

    def __init__(self, server, task, query="", last_id=None, **options):
        headers = {"Last-Event-ID": last_id} if last_id else {}
        self.response = server.send(f"/tasks/{task}/values{query}", headers=headers, **options).getresponse()
        self.last_id = last_id

    def __iter__(self):
        return self

    def __next__(self):
        fields = {}
        while line := self.response.readline().decode():
            if line != "\n":
                fields.update([line[:-1].split(": ", 1)])
            elif "data" in fields:
                self.last_id = fields["id"]
                return fields["event"], json.loads(fields["data"])
        raise StopIteration


def start(*arguments, **options):
    server = Scheduler(*arguments, **options)
    task = server.call("/tasks", {"handler": "h", "retry": {"attempts_max": 3}})["id"]
    return server, task, Lease(server)


def log_of(server, task, query=""):
    return server.request(f"/tasks/{task}/log?stream=stderr{query}").text


@scenario
def repeated_requests_store_once_across_a_restart():
    server, task, lease = start()
    for _ in range(2):
        same(lease.post("log", log="né", offset=0), {"offset": 4})
        same(lease.post("log", values=[{"n": 2**70}, None], offset=0), {"offset": 34})
        server.kill()
        server.start()
    same(lease.post("log", log="two\n", offset=4), {"offset": 8})
    completion = {"lease": lease.view["lease"], "log": "three", "log_offset": 8, "result": 1}
    for _ in range(2):
        same(server.call("/leases", {"max": 0, "complete": [completion]})["completed"], [{"lease": lease.view["lease"]}])
    same(log_of(server, task), "né\ntwo\nthree\n")
    same([*Values(server, task)], [("value", {"n": 2**70}), ("value", None), ("end", {"state": "succeeded"})])
    same(lease.refusal("log", log="late", offset=14), (409, "lost"))


@scenario
def an_error_follows_the_log_of_all_runs():
    server, task, lease = start()
    lease.post("release", delay_ms=1, log="first")
    for _ in range(3):
        Lease(server).post("release", delay_ms=1, log="again")
    lease = Lease(server)
    lease.post("log", log="stored", offset=0)
    lease.post("fail", log="last", error="broken", retry_after_ms=0)
    same(log_of(server, task, "&attempt=2"), "first\n" + "again\n" * 3 + "stored\nlast\nbroken\n")
    lease = Lease(server)
    same(lease.view["attempt"], 3)
    lease.post("log", log="anew", offset=0)
    lease.post("fail", error="broken", retry=False)
    same(log_of(server, task), "anew\nbroken\n")


@scenario
def only_a_lease_after_a_suspension_is_resumed():
    server, _, lease = start()
    resumed = [lease.view.get("resumed")]
    lease.post("wait", step="sleep", timeout_ms=1)
    for action, body in ("suspend", {}), ("release", {}), ("fail", {"retry_after_ms": 0}):
        lease.post(action, **body)
        lease = Lease(server)
        resumed.append(lease.view.get("resumed"))
    same(resumed, [None, True, None, None])


@scenario
def bad_requests_are_rejected():
    server, task, lease = start()
    same(lease.refusal("log", log="a"), (400, "offset"))
    same(lease.refusal("log", log="a", offset=1), (409, "offset"))
    same(lease.refusal("log", log="a" * 2**20, offset=0), (400, "log"))
    for body in {}, {"values": 1}, {"values": [], "log": "a"}, {"values": ["a" * (2**16 - 1)]}:
        same(lease.refusal("log", offset=0, **body), (400, "values"))
    same(lease.refusal("complete", log="a" * (2**15 + 1)), (400, "log"))
    same(lease.post("log", values=[], offset=0), {"offset": 0})
    same(lease.post("log", values=["a" * (2**16 - 2)], offset=0), {"offset": 2**16 + 1})
    for cursor in "1", "1:", "-1:0", "1:0x", "1:1":
        status, error = server.probe(f"/tasks/{task}/values?cursor={cursor}")
        same((status, error["field"]), (400, "cursor"))
    same(server.probe(f"/tasks/{task + 1}/values")[0], 404)


@scenario
def refused_values_become_a_warning():
    server, task, lease = start("memory")
    values = ["a" * (2**16 - 3)] * 16
    for offset in range(0, 2**24, 2**20):
        lease.post("log", values=values, offset=offset)
    same(lease.refusal("log", values=[1], offset=2**24)[0], 400)
    lease.post("complete")
    same([warning["code"] for warning in server.call(f"/tasks/{task}")["warnings"]], ["lost_values"])


@scenario
def a_browser_follows_resumes_and_stops_after_the_end():
    server, task, lease = start()
    live = Values(server, task)
    same(live.response.headers["Content-Type"], "text/event-stream")
    lease.post("log", values=["a\nb"], offset=0)
    same(next(live), ("value", "a\nb"))
    first = live.last_id
    lease.post("fail", retry_after_ms=0)
    lease = Lease(server)
    lease.post("log", values=[2], offset=0)
    same(next(live), ("restart", {}))
    restart = live.last_id
    same(next(live), ("value", 2))
    last = live.last_id
    lease.post("fail", retry=False)
    rest = [("restart", {}), ("value", 2), ("end", {"state": "failed"})]
    same([*live], rest[2:])
    same([*Values(server, task, f"?cursor={first}")], rest)
    same([*Values(server, task, f"?cursor={first}", restart)], rest[1:])
    same([*Values(server, task, last_id=last)], rest[2:])
    same(Values(server, task, last_id=live.last_id).response.status, 204)


@scenario
def a_reader_that_does_not_read_delays_nobody():
    server, task, lease = start("memory")
    slow, count = Values(server, task, buffer=4096), 150000
    lease.post("log", values=[0] * count, offset=0)
    lease.post("complete")
    same(next(Values(server, task, f"?cursor=1:{2 * count}")), ("end", {"state": "succeeded"}))
    same(slow.response.read().count(b"event: value\ndata: 0\n\n"), count)


@scenario
def a_revocation_and_a_shutdown_end_a_stream():
    server = Scheduler(token="a-secret-of-the-admin")
    token = server.call("/tokens", {"name": "ann", "role": "submitter"})["token"]
    task = server.call("/tasks", {"handler": "h"}, token=token)["id"]
    revoked, other = Values(server, task, token=token), Values(server, task)
    same((revoked.response.status, other.response.status), (200, 200))
    server.call("/tokens/ann/revoke", method="POST")
    same([*revoked], [])
    server.stop()
    same([*other], [])


@pytest.mark.needs("raft")
def test_a_store_full_of_history_keeps_the_logs_of_new_jobs():
    server = Scheduler("raft:raft", "store_bytes_max = 4194304\n")
    until(server.leads, "the scheduler leads")

    def run(log):
        task = server.call("/tasks", {"handler": "h"})["id"]
        Lease(server).post("complete", log=log, result="r" * 50000)
        return task

    first = run("first")
    for _ in range(120):
        run("line")
    until(lambda: server.request(f"/tasks/{first}").status == 404, "the oldest job is removed")
    until(lambda: log_of(server, run("recent")) == "recent\n", "a new job has its log")
    has(log_of(server, run("x" * 5000)), "dropped_logs")
