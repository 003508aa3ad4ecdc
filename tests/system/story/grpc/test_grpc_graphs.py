# SPDX-License-Identifier: MIT
"""Gives the same task graphs to workflow files, HTTP, gRPC and the link of the wrappers."""

import ctypes
import json
from contextlib import closing
from pathlib import Path

import grpc
import pytest
from harness import has, same, scenario
from stubs import Server
import dtss
from dtss import _declared as c, _native, _spec

pytestmark = pytest.mark.time_limit(540)

ARRAY = {"array": "1-2"}
SIBLING = 1 << 62  # DTSS_TASK_SIBLING
WHENS = ["ok", "any", "notok", "except", "started", "each", "join", "else", "items"]
# The tasks, the one that is at fault, and the expected text. The task "finally" is a final task.
INVALID = [
    ({"x": {}, "a": {"after": ["x", "b"]}, "b": {"after": ["any:a"]}}, "a", "no cycle, found a -> b -> a"),
    ({"x": {}, "a": {"after": ["a"]}}, "a", "no cycle, found a -> a"),
    ({"x": {}, "a": {"after": ["finally"]}, "finally": {}}, "a", "no dependency on a final task, found finally"),
    ({"a": {}, "b": {**ARRAY, "after": ["each:a"]}}, "b", "an array as the dependency of each:, found a"),
    ({"a": ARRAY, "b": {"after": ["each:a"]}}, "b", "each: only in an array"),
    ({"a": {}, "b": {**ARRAY, "run_if": "x"}}, "b", "no condition on an array"),
]
# These can run, but are probably mistakes.
DOUBTFUL = [
    ({"a": ARRAY, "b": {"after": ["items:a"]}}, "b", "no array as the source of items, found a"),
    ({"a": {"run_if": "x"}, "b": {"after": ["started:a"]}}, "b", "started: only on a task without a condition"),
    ({"a": {}, "b": {"after": ["except:a"]}, "c": {"after": ["join:b"]}}, "b", "no except: in a branch"),
]


# Each interface returns its error message, or None. It checks that the message locates the task at that position.

def as_json(graph, group, labelled=True):
    return [{"name": name, "argv": ["x"], **task, **({"labels": {"group": group}} if labelled else {}),
             **({"after_group": group} if name == "finally" else {})} for name, task in graph.items()]


def file(server, graph, group, at):
    lines = [f"{'  ' * (name != 'finally')}{name}: {json.dumps({'run': 'x', **task}).replace('run_if', 'if')}\n"
             for name, task in graph.items()]
    Path("w").write_text("tasks:\n" + "".join(lines))
    error = server.dtss("submit", "-f", "w", status=1)
    has(error, f"w:{at + 2}: {list(graph)[at]}: ")
    return error


def post(server, path, body, place):
    status, response = server.probe(path, body)
    if status not in (200, 201):
        same(status, 400)
        has(response["field"], place)
        return response["error"]


def tasks(server, graph, group, at):
    return post(server, "/tasks", as_json(graph, group), f"[{at}].")


def run(server, graph, group, at):
    return post(server, "/runs", {"workflow": "w", "tasks": as_json(graph, group)}, f"[{at}].")


def schedule(server, graph, group, at):
    return post(server, "/schedules", {"name": group, "cron": "0 0 29 2 *", "tasks": as_json(graph, group, False)}, "")


def rpc(server, graph, group, at):
    try:
        server.stub().Submit(tasks=as_json(graph, group))
    except grpc.RpcError as error:
        same(error.code().name, "INVALID_ARGUMENT")
        has(error.details(), f"tasks[{at}].")
        return error.details()


def link(server, graph, group, at):
    """Every wrapper sends this request. Python's own methods cannot form a graph, so this builds its structs."""
    specs = (c.dtss_task_spec * len(graph))()
    for spec, task in zip(specs, as_json(graph, group)):
        after = [each.rpartition(":") for each in task.get("after", [])]
        whens = [WHENS.index(when or "ok") for when, _, _ in after]
        spec.size, spec.argv, spec.argc = ctypes.sizeof(spec), _native.strings(task["argv"]), 1
        spec.labels, spec.label_count = _spec._pairs(task["labels"])
        spec.after, spec.after_count = _spec._array(
            c.dtss_after, [(SIBLING + list(graph).index(name),) for _, _, name in after])
        spec.after_when = (ctypes.c_uint8 * len(whens))(*whens)
        spec.array = b"0-9999" if WHENS.index("items") in whens else None
        for member in task.keys() & {"name", "array", "run_if", "after_group"}:
            setattr(spec, member, task[member].encode())
    try:
        with closing(dtss.open(server.link)) as queue:
            queue._hub.submit(specs, len(specs))
    except dtss.Error as error:
        return str(error)


@scenario
def every_interface_applies_the_same_rules_to_a_graph():
    server = Server("memory")
    for number, (graph, culprit, text) in enumerate(INVALID + DOUBTFUL):
        for interface in file, tasks, run, schedule, rpc, link:
            error = interface(server, graph, f"{interface.__name__}{number}", list(graph).index(culprit))
            if number >= len(INVALID) and interface is not file:
                has(error or f"{interface.__name__} accepted it", text, "allow doubtful_dependency")
            else:  # The problem of a schedule has a static text.
                has(error or f"{interface.__name__} accepted it",
                    "expected " + (text.partition(", found")[0] if interface is schedule else text))
