# SPDX-License-Identifier: MIT
"""Groups of errors, the filters by error and argument, and a retry that changes its job."""

import base64
import json
from urllib.parse import quote

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)


def fail(server, errors, **task):
    """Submit a job for each item of errors, which maps a job's number to its error, and fail it."""
    ids = [server.call("/tasks", {"handler": "parse", "args": {"n": n}, **task})["id"] for n in errors]
    for lease in server.call("/leases", {"worker": "w", "handlers": ["parse"], "max": 1000, "wait_ms": 9000})["leases"]:
        server.call(f"/leases/{lease['lease']}/fail", {"error": errors[lease["args"]["n"]]})
    return ids


def cancelled(server, task):
    """Return the ID of a finished task, which may be given as text."""
    task = server.call("/tasks", task)["id"]
    server.call(f"/tasks/{task}/cancel", {})
    return task


def groups(server, query=""):
    return [(group["count"], group["waiting"], group["message"]) for group in server.call(f"/errors?{query}")["errors"]]


def listed(server, query):
    return [task["id"] for task in server.call(f"/tasks?{query}")["tasks"]]


def refusal(server, task, body, route="retry-with"):
    status, error = server.probe(f"/tasks/{task}/{route}", body)
    assert status in (400, 409), (status, error)
    return error["error"]


@scenario
def errors_are_grouped_and_each_group_is_selected_exactly():
    server = Scheduler()
    fail(server, {1: "bad row 1", 2: "bad row 22", 3: "bad row 3 in 'a'", 4: "KeyError: 'title'"})
    fail(server, {5: "KeyError: 'title'"}, retry={"attempts_max": 2, "backoff_ms_min": 300000})
    server.call("/tasks", {"handler": "parse", "not_before": "+1h"})
    everything = [(2, 1, "KeyError: 'title'"), (2, 0, "bad row …"), (1, 0, "bad row 3 in 'a'")]
    same((groups(server), groups(server, "since=1h"), groups(server, "until=1h")), (everything, everything, []))
    same([group["variants"] for group in server.call("/errors")["errors"]], [1, 2, 1])
    same(groups(server, "state=delayed"), [(1, 1, "KeyError: 'title'")])
    same(groups(server, "arg=n=2"), [(1, 0, "bad row 22")])
    same([server.call(f"/errors?limit={limit}")["complete"] for limit in (4, 5)], [False, True])
    same((listed(server, "error=BAD%20ROW"), listed(server, "error=keyerror&state=failed")), ([1, 2, 3], [4]))
    rows = server.call("/tasks/1")["fingerprint"]
    same(server.call(f"/tasks/retry?fingerprint={rows}", {})["done"], 2)
    same(groups(server), [everything[0], everything[2]])
    same(server.call("/tasks/cancel?error=title", {})["done"], 1)
    same(server.probe("/tasks/retry?fingerprint=12", {})[1]["field"], "fingerprint")
    same(server.probe("/tasks/retry?queue=default", {"error": "title"})[1]["field"], "error")
    same(server.call("/failures")["failures"][0]["count"], 2)


@scenario
def the_indices_of_an_array_are_grouped_and_retried_one_by_one():
    server = Scheduler()
    array = server.call("/tasks", {"handler": "parse", "array": "0-2"})["id"]
    for error in "bad row 1", "disk full", "bad row 2":
        lease, = server.call("/leases", {"worker": "w", "handlers": ["parse"], "wait_ms": 9000})["leases"]
        server.call(f"/leases/{lease['lease']}/fail", {"error": error})
    server.wait_state(array, "failed")
    same(groups(server), [(2, 0, "bad row …"), (1, 0, "disk full")])
    same(server.call("/tasks/retry?error=bad", {})["done"], 2)
    same(groups(server), [(1, 0, "disk full")])
    index, = listed(server, "error=disk")
    same(server.call(f"/tasks/{index}/retry-with", {"timeout_ms": 7000})["timeout_ms"], 7000)


@scenario
def a_value_is_found_however_it_was_escaped():
    server = Scheduler()
    for args in r'{"a":"\u00fc"}', r'{"a":"x\/y"}', r'{"a":"\u0041b"}', '{"b":"ü"}':
        cancelled(server, b'{"handler":"parse","args":%s}' % args.encode())
    for arg, ids in ("ü", [1, 4]), ("a=ü", [1]), ("x/y", [2]), ("a=Ab", [3]), ("A", []):
        same(listed(server, f"arg={quote(arg)}"), ids)
    same(server.call("/tasks?ids=1")["tasks"][0]["args_preview"], '{"a":"ü"}')
    large = {"text": "ü" * 9000}
    task = cancelled(server, {"handler": "parse", "args": large})
    same((server.call(f"/tasks/{task}/args"), server.call(f"/tasks/{task}")["args_preview"][-2:]), (large, "ü…"))


@scenario
def set_keeps_all_other_bytes():
    server = Scheduler()
    old = rb' { "big": 12345678901234567890123, "d\u006fc" : "1" , "n":1.50 ,"x":{"doc":"\u00fc,}"}} '
    task = cancelled(server, {"handler": "parse", "args_base64": base64.b64encode(old).decode()})
    has(refusal(server, task, {"set": {"docs": "2"}}), "the job's arguments are: big,doc,n,x")
    has(refusal(server, task, {"set": {"n": "abc"}}), "must be JSON")
    has(refusal(server, task, {"set": {"n": "1"}, "args": {}}), "args replaces all")
    change, once = {"set": {"doc": '2"', "n": " [1, 2.0] "}}, {"Idempotency-Key": "k"}
    retry = server.call(f"/tasks/{task}/retry-with", change, headers=once)["id"]
    same(server.request(f"/tasks/{retry}/args").data, old.replace(b'"1"', rb'"2\""').replace(b"1.50", b"[1,2.0]"))
    same(server.request(f"/tasks/{task}/args").data, old)
    same(server.call(f"/tasks/{task}/retry-with", change, headers=once)["id"], retry)
    has(refusal(server, task, change), f"you can only change its retry, task {retry}")
    same([entry["detail"] for entry in server.call("/audit?action=task.retry")["entries"]],
         [f"as task {retry}; new args doc,n"])


@scenario
def skipped_dependents_follow_and_a_default_does_not_undo_the_change():
    server = Scheduler()
    server.call("/queues/default/set", {"default_timeout_ms": 1000, "default_retries": 2, "default_memory": 5})
    task = server.call("/tasks", {"handler": "parse", "args": [1], "hold": True})["id"]
    dependent = server.submit(after=[task])
    server.call(f"/tasks/{task}/cancel", {})
    retry = server.call(f"/tasks/{task}/retry-with",
                        '{"args": [ 12345678901234567890 ], "timeout_ms": 9000, "attempts_max": 5,'
                        ' "resources": {"memory": 9}}')
    same((retry["payload"], retry["timeout_ms"], retry["retry"]["attempts_max"], retry["resources"]),
         ("[12345678901234567890]", 9000, 5, {"memory": 9}))
    follower = until(lambda: server.call(f"/tasks/{dependent}").get("retried_by"), "the dependent follows")
    same(server.call(f"/tasks/{follower}")["after"], [retry["id"]])


@scenario
def arguments_that_cannot_be_edited_are_refused():
    server = Scheduler()
    python = {"handler": "parse", "python": True, "args": {"a": 1, "b": 2}}
    has(refusal(server, cancelled(server, {"argv": ["true"]}), {"args": 1}), "the task is a command")
    has(refusal(server, cancelled(server, {"handler": "f", "args_base64": "/wA="}), {"args": 1}), "binary")
    has(refusal(server, cancelled(server, {"handler": "f", "args": [1]}), {"set": {"a": "1"}}), "have no names")
    marked = cancelled(server, {**python, "headers": {"dtss-unset": "eJw="}})
    has(refusal(server, marked, {"set": {"a": '[{"b": 1}]'}}), "unset")
    has(refusal(server, marked, {"args": {"a": 1, "b": 3}}), "unset")
    task = cancelled(server, python)
    has(refusal(server, task, {"args": {"a": 1, "c": 2}}), "must keep the names")
    same(json.loads(server.call(f"/tasks/{task}/retry-with", {"args": {"b": 3, "a": 1}})["payload"]), {"a": 1, "b": 3})


@scenario
def a_plain_retry_accepts_an_echo_but_no_other_arguments():
    server = Scheduler()
    task = cancelled(server, '{"handler":"parse","args":{"n":12345678901234567890,"m":1.0}}')
    has(refusal(server, task, {"args": {"n": 1}}, "retry"), "/retry-with")
    echo = {**server.call(f"/tasks/{task}"), "args": {"m": 1, "n": 1.2345678901234567e19}}
    same(server.call(f"/tasks/{task}/retry", echo)["retry_of"], task)
    same(server.probe(f"/tasks/{task}/retry", {"error": "why it failed"})[0], 200)
    task = cancelled(server, {"handler": "parse", "args": {"n": 1}})
    same(json.loads(server.call(f"/tasks/{task}/retry", {"args": {}})["payload"]), {"n": 1})
