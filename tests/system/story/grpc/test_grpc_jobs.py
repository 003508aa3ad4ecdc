# SPDX-License-Identifier: MIT
"""Jobs that are submitted over HTTP and gRPC, and run by handlers in Python, Go and C."""

import base64
import json
import os
import sys

import pytest

from harness import BUILD, SOURCE, cleanup, has, same, scenario
from methods import invalid
from stubs import Server

pytestmark = pytest.mark.time_limit(540)

PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
NDJSON = {"Content-Type": "application/x-ndjson"}
NUMBERS = "[9007199254740993,123456789012345678901234567890,0.1,1.0,-0.0,1e-7]"
LONG = "é" * 40  # Its tag is cut within a character.

PYTHON = f"""
    import sys, dtss
    q = dtss.Queue(sys.argv[1])
    q.task(name="pair")(lambda a, b=2: [a, b])
    q.task(name="nothing")(lambda: 0)
    q.task(name="{LONG}")(lambda a: a)
    @q.task(name="typed")
    def typed(a: float) -> tuple:
        return a, "ü"
    q.work()
    """
GO = """
    package main
    import ("context"; "dtss"; "os")
    type In struct{ A, B uint64 }
    func main() {
        ctx := context.Background()
        jobs, err := dtss.Open(ctx, os.Args[1])
        if err != nil { panic(err) }
        add := func(_ context.Context, in In) (uint64, error) { return in.A + in.B, nil }
        panic(jobs.Work(ctx, 2, dtss.Names{"add": dtss.Func(add)}.Handle))
    }
    """
C = """
    #include <dtss/app.h>
    #include <unistd.h>
    static int echo(struct dtss_job *job, void *ctx)
    {
        size_t len;
        void *input;
        const void *data = dtss_job_payload(job, &len);
        if (len == 0 && dtss_job_input(job, 0, &input, &len) == 1)
            data = input;
        return dtss_job_set_result(job, data, len);
    }
    int main(int argc, char **argv)
    {
        struct dtss_app *app;
        return dtss_app_open(&app, argv[1], 0) || dtss_app_handle(app, "echo", echo, 0) || dtss_app_start(app, 2) ||
               pause();
    }
    """


def result(server, task, **options):
    """Submits a task over HTTP, and waits for its result."""
    response = server.request(f"/tasks/{server.call('/tasks', task, **options)['id']}/result?wait_ms=20000")
    assert response.status == 200, response.text
    return response.data


def grpc_result(server, **task):
    api = server.stub()
    task = api.Submit(tasks=[task]).tasks[0].id
    api.Wait(id=task)
    return api.GetResult(id=task).data


@scenario
def python_handlers_are_called():
    server = Server("memory")
    cleanup.write("worker.py", PYTHON)
    cleanup.spawn(sys.executable, "-B", "worker.py", server.link, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})

    def call(handler, **task):
        return json.loads(result(server, {"handler": handler, "python": True, **task}))

    same(call("pair", args={"a": 1}), [1, 2])
    same(server.call("/tasks/1")["tags"], ["pair(a)"])
    same(repr(call("pair", args={"b": json.loads(NUMBERS), "a": "ü\0"})), repr(["ü\0", json.loads(NUMBERS)]))
    same(call("pair", args={"a": {"$job": 1}, "b": 1 << 70}, after=[1], tags=["dtss:inputs"]), [[1, 2], 1 << 70])
    same([call("nothing"), call(LONG, args={"a": 3}), call("typed", args={"a": 1.5})], [0, 3, [1.5, "ü"]])
    same(json.loads(grpc_result(server, handler="pair", python=True, args='{"a": 5}')), [5, 2])
    server.call("/schedules", {"name": "s", "cron": "@yearly",
                               "task": {"handler": "pair", "python": True, "args": {"a": 6}}})
    fired = server.call("/schedules/s/fire", b"")["last_task"]
    same(json.loads(server.request(f"/tasks/{fired}/result?wait_ms=20000").data), [6, 2])


@scenario
def go_handlers_are_called():
    if cleanup.shell("command -v go || true").stdout == "":
        return
    cleanup.write("main.go", GO)
    cleanup.shell(f"""export GOFLAGS= GOPROXY=off GOCACHE={BUILD}/go/cache; go mod init jobs
                      go mod edit -require dtss@v0.0.0 -replace dtss={SOURCE}/examples/go; go build -o worker .""")
    server = Server("memory")
    cleanup.spawn("./worker", server.link)
    same(result(server, {"handler": "add", "args": {"a": 1 << 63, "b": 1}}), b"9223372036854775809")
    same(grpc_result(server, handler="add", args='{"a": {"$job": 1}, "b": 2}', after=["1"], tags=["dtss:inputs"]),
         b"9223372036854775811")


@scenario
def c_handlers_get_the_exact_payload():
    cleanup.write("worker.c", C)
    cleanup.shell(f"cc -I{SOURCE}/include worker.c -L{BUILD} -Wl,-rpath-link,{BUILD} -ldtss-app -o worker")
    server = Server("memory")
    cleanup.spawn("./worker", server.link, env={"LD_LIBRARY_PATH": str(BUILD)})
    text = f'{{"labels":{{"args":"]}},"}}, "\\u0061rgs" : {{ "x y\\\\" :\n\t{NUMBERS} }} ,"handler":"echo"}}'
    same(result(server, text).decode(), f'{{"x y\\\\":{NUMBERS}}}')
    same(result(server, {"handler": "echo", "args": None}), b"null")
    for data in b"\0", b"\xff\xfe", b" \0\n", bytes(range(256)):
        encoded = base64.b64encode(data).decode()
        same(result(server, {"handler": "echo", "args_base64": encoded}), data)
        same(grpc_result(server, handler="echo", args_base64=encoded), data)
    same(grpc_result(server, handler="echo", args=NUMBERS).decode(), NUMBERS)
    same(result(server, {"handler": "echo", "after": [2]}), b"null")


@scenario
def every_form_of_submission_takes_jobs():
    server = Server("memory")

    def payloads(tasks):
        return [server.call(f"/tasks/{task['id']}").get("payload") for task in tasks]

    tasks = [{"handler": "a", "args": [{}, "]"]}, {"argv": ["x"], "name": "x"},
             {"args": 7, "handler": "b", "after": ["a"], "priority": 3}]
    expected = ['[{},"]"]', None, "7"]
    stored = server.call("/tasks", tasks)["tasks"]
    same((payloads(stored), stored[2]["after"], stored[2]["priority"], "argv" in stored[2]), (expected, [1], 3, False))
    run = {"parameters": None, "workflow": "w", "tasks": [{**task, "labels": {"group": "g"}} for task in tasks]}
    same(payloads(server.call("/runs", run)["tasks"]), expected)
    lines = server.request("/tasks", '{"handler":"a","args":1}\n[]\n{"args":2}\n{"args":3,"handler":"a"}', NDJSON)
    first, array, bad, last = map(json.loads, lines.data.splitlines())
    same((payloads([first, last]), array["code"], bad["field"]), (["1", "3"], "INVALID", "handler"))
    keyed = server.call("/tasks", '{"handler":"a","key":"k","args":[1,2]}')["id"]
    same(server.call("/tasks", {"handler": "a", "key": "k", "args": [1, 2]})["id"], keyed)
    has(server.request("/tasks", {"handler": "a", "key": "k", "args": [1]}).text, "payload differs")


@scenario
def a_schedule_takes_jobs_and_keeps_their_arguments():
    server = Server("memory")
    yearly = {"cron": "@yearly", "overlap": "allow"}

    def fire(name, count=1):
        server.call(f"/schedules/{name}/fire", b"")
        tasks = sorted(server.call("/tasks")["tasks"], key=lambda task: task["id"])[-count:]
        return [(task["name"], task.get("argv"), server.request(f"/tasks/{task['id']}/args").data or None)
                for task in tasks]

    def check(name, expected):
        same(fire(name, len(expected)), expected)
        view = server.call(f"/schedules/{name}")
        server.call("/schedules", {key: view[key] for key in ("name", "task", "tasks", *yearly) if key in view})
        same(fire(name, len(expected)), expected)
        server.dtss("schedule", "edit", name, "--splay", "1ms")
        same(fire(name, len(expected)), expected)

    server.call("/schedules", f'{{"tasks":null,"name":"s","cron":"@yearly","task":{{"args":{NUMBERS},"handler":"h"}}}}')
    server.dtss("schedule", "edit", "s", "--overlap", "allow", "--retries", "2")
    check("s", [("h", None, NUMBERS.encode())])
    for task, payload in ({"args_base64": "AP8="}, b"\0\xff"), ({}, None), ({"python": True}, b"{}"):
        server.call("/schedules", {"name": "s", **yearly, "task": {"handler": "h", **task}})
        check("s", [("h", None, payload)])
    server.call("/schedules?new=1", {"name": "w", **yearly, "tasks": [
        {"handler": "a", "args": [{}, "]"]}, {"handler": "b", "args": 7, "after": ["a"]}]})
    check("w", [("a", None, b'[{},"]"]'), ("b", None, b"7")])
    for field, part in [("task.handler", {"task": {"args": 1}}), ("task.cwd", {"task": {"handler": "h", "cwd": 1}}),
                        ("tasks[1].name", {"tasks": [{"handler": "a"}, {"handler": "b", "name": "c"}]}),
                        ("task", {"task": [{"handler": "h"}]}), ("tasks", {"tasks": {"handler": "h"}}),
                        ("tasks", {"tasks": []}), ("task", {})]:
        status, error = server.probe("/schedules", {"name": "s", **yearly, **part})
        same((status, error["field"]), (400, field))


@scenario
def an_agent_takes_no_job():
    server = Server("memory")
    server.agent("w")
    jobs = server.call("/tasks", [{"handler": "true", "priority": 9, **args}
                                  for args in ({}, {"args_base64": ""}, {"args": {}}, {"python": True})])["tasks"]
    server.wait_state(server.submit(), "succeeded")
    views = [server.call(f"/tasks/{job['id']}") for job in jobs]
    same([(view["state"], view.get("attempts", [])) for view in views], [("ready", [])] * 4)


@scenario
def conflicts_name_the_field():
    server = Server("memory")
    for field, task in [("handler", {"args": 1, "argv": ["a"]}), ("handler", {"args_base64": ""}),
                        ("handler", {"python": True}), ("handler", {"handler": ""}), ("handler", {"handler": 1}),
                        ("handler", {"handler": "x" * 256}), *((name, {"handler": "h", **more}) for name, more in [
                            ("argv", {"argv": ["a"]}), ("name", {"name": "h"}), ("image", {"image": "i"}),
                            ("args_base64", {"args": 1, "args_base64": ""}), ("args_base64", {"args_base64": "A"}),
                            ("args_base64", {"args_base64": "AA=A"}), ("args", {"args": "x" * (1 << 20)}),
                            ("args", {"python": True, "args": [1]}), ("args", {"python": True, "args": {"a,b": 1}}),
                            ("tags", {"python": True, "tags": 1}), ("args", {"after_run": "s"})])]:
        for body, prefix in (task, ""), ([{"handler": "h"}, task], "[1]."):
            status, error = server.probe("/tasks", body)
            same((status, error["field"]), (400, prefix + field))
    has(server.request("/tasks", {"handler": "h", "args": "x" * (1 << 20)}).text, "at most 1 MiB, not 1048578 bytes")
    submit = server.stub().Submit
    invalid("tasks[0].args", "one JSON value", submit, tasks=[{"handler": "h", "args": '1,"hold":true'}])
    invalid("tasks[0].argv", "handler", submit, tasks=[{"handler": "h", "argv": ["a"]}])
    same(server.call("/tasks")["tasks"], [])


@scenario
def a_traceparent_is_copied_but_not_compared():
    server, other = Server("memory"), PARENT[:-1] + "0"

    def submit(parent, headers=(), **task):
        view = server.call("/tasks", {"handler": "h", **task}, headers={"traceparent": parent, **dict(headers)})
        return view["id"], view.get("headers", {}).get("traceparent")

    same([submit(parent, key="k") for parent in (PARENT, other)], [(1, PARENT)] * 2)
    same([submit(parent, {"Idempotency-Key": "k"}) for parent in (PARENT, other)], [(2, PARENT)] * 2)
    for bad in ("x", PARENT + "0", PARENT[:-1], PARENT.upper(), "ff" + PARENT[2:], f"00-{'0' * 32}{PARENT[35:]}",
                f"{PARENT[:36]}{'0' * 16}-01"):
        same(submit(bad)[1], None)
    full = {f"h{i}": "" for i in range(32)}
    tasks = [{"argv": ["a"], "headers": headers} for headers in ({"a": "b"}, {"traceparent": other}, full)]
    same([task["headers"] for task in server.call("/tasks", tasks, headers={"traceparent": PARENT})["tasks"]],
         [{"a": "b", "traceparent": PARENT}, {"traceparent": other}, full])
    has(server.request("/tasks", '{"handler":"h"}', {"traceparent": PARENT, **NDJSON}).text, PARENT)
    api = server.stub()
    task = api.Submit(tasks=[{"handler": "h"}], metadata={"traceparent": PARENT}).tasks[0].id
    same(dict(api.Get(id=task).spec.headers), {"traceparent": PARENT})
