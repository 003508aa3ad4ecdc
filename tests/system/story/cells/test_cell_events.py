# SPDX-License-Identifier: MIT
"""Events, waiting and output across cells. The queue "far" lives in cell 1, and clients use cell 0."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

import harness
from cells import CLIENTS, LANGUAGES, Cell, cell_of, converse, deployment, wrapper
from harness import BUILD, SOURCE, WAIT_S, Process, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

PARTIAL = {"Dtss-Partial": "1"}


def two_cells(**options):
    return deployment(2, {"far": "1"}, **options)


def page(cell, query, **options):
    response = cell.request(f"/events?{query}", **options)
    same(response.status, 200)
    return [json.loads(line) for line in response.text.splitlines()]


def cursor_after(events):
    return ",".join({event["cell"]: "{cell}:{seq}:{store}".format(**event) for event in events}.values())


def submitted(events):
    return [event["task"] for event in events if event["type"] == "task" and "from" not in event]


class Stream(harness.Stream):
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        same(self.response.status, 200)

    def submitted(self, count):
        """The next new tasks, sorted, because the cells send independently."""
        tasks = []
        while len(tasks) < count:
            event = self.expect()
            for task in submitted([event]):
                same(event["cell"], cell_of(task))
                tasks.append(task)
        return sorted(tasks)


@scenario
def no_reader_skips_the_events_of_a_restored_cell():
    a, b = two_cells()
    file = b.store.removeprefix("sqlite:")
    Process("dtss", "store", "backup", "--path", file, "backup").finish()
    lost = [a.submit(queue="far") for _ in range(3)]
    cursor, after = cursor_after(page(a, "cursor=latest")), a.call("/stats")["seq"]
    followers = [a.spawn("events", "-f"), a.spawn("events", "-f", "--task", lost[-1])]
    until(lambda: all(f"task {lost[-1]}" in follower.out.read_text() for follower in followers))
    both, one = (follower.out.read_text().splitlines()[-1].split()[1] for follower in followers)
    b.kill()
    Process("dtss", "store", "restore", "--path", file, "backup").finish()
    b.start()
    b.call("/tasks", [{"argv": ["true"], "queue": "far"}] * 20)
    until(lambda: a.request("/cells", {"url": b.url, "force": True}).status == 200)
    until(lambda: a.sees(0, 1))
    same(Stream(a, f"after={after}").until("reset")["cell"], 1)
    same(a.request(f"/events?after={after}").status, 410)
    for entry in a, b:
        response = entry.request(f"/events?cursor={cursor}")
        same(response.status, 410)
        has(response.text, "cell 1 was restored")
        has(entry.dtss("events", "--after", both, status=1), "cell 1 was restored")
        has(entry.dtss("events", "--after", one, "--task", lost[-1], status=1), "cell 1 was restored")
    for follower in followers:
        has(follower.finish(1)[1], "cell 1 was restored")


@scenario
def only_cells_that_have_existed_can_be_named():
    alone, (a, b, _) = Cell(0), deployment(3)
    tasks = [a.submit(), a.submit()]
    cursor, last_id = cursor_after(page(a, "cursor=latest")), Stream(a).last_id
    number = a.call("/stats")["seq"]
    a.dtss("cell", "rm", 2)
    same(a.request(f"/events?after={number}").status, 410)
    task = a.submit()
    for entry in a, b:
        same(submitted(page(entry, f"cursor={cursor}")), [task])
        same(entry.request(f"/events?cursor={cursor}").headers["Dtss-Missing-Cells"], "2")
        stream = Stream(entry, last_id=last_id)
        same(stream.until("reset")["cell"], 2)
        same(Stream(entry, last_id=stream.last_id).submitted(1), [task])
        same(stream.submitted(1), [task])
        out, err = entry.spawn("events", "--after", cursor).finish()
        has(out, f"task {task}")
        has(err, "warning: cell 2")
        same([each["id"] for each in entry.call("/tasks?cursor=0-1__1")["tasks"]], [tasks[1], task])
    for entry in alone, a:
        for response in (entry.request("/events?cursor=9:0"), entry.request("/events?cursor=0:0,9:latest"),
                         entry.request("/events", headers={"Accept": "text/event-stream", "Last-Event-ID": "0:0,9:0"})):
            same(response.status, 400)
            has(response.text, "cell 9")
        has(entry.dtss("events", "--after", "9:0", status=1), "cell 9")
        for path in "/tasks?cursor=9-1", "/audit?cursor=9-1":
            same(entry.request(path).status, 400)
        same(entry.request("/tasks/hold?all=yes&after=9-1", {}).status, 400)
        for path, item in entry.call("/openapi.json")["paths"].items():
            for method, operation in item.items():
                names = [parameter["name"] for parameter in operation["parameters"]]
                if "Dtss-Cell" in names and path != "/api/v2/join":  # That route first needs an invitation.
                    response = entry.request(re.sub("{.*}", "1", path[1:]), headers={"Dtss-Cell": "9"},
                                             method=method.upper())
                    same((path, response.status, "cell 9" in response.text), (path, 404, True))
        for command in "ls", "stats", "workers", "top", "audit", "queue ls", "limit ls", "group ls", "schedule ls", \
                "cancel --all", "wait --queue q", "drain w", "what-if":
            has(entry.dtss(*command.split(), "--cell", 9, status=1), "cell 9")


@scenario
def pages_merge_all_cells():
    a, b = two_cells()
    latest = page(a, "cursor=latest")
    same([(event["cell"], event["type"]) for event in latest], [(0, "value"), (1, "value")])
    tasks = [a.submit(queue=queue, name=f"t{i}") for i, queue in enumerate(["default", "far"] * 4)]
    for entry in a, b:
        events = []
        while found := page(entry, f"limit=4&names=1&cursor={cursor_after(latest + events)}"):
            assert len(found) <= 4
            events += found
        same(sorted(submitted(events)), sorted(tasks))
        same([event["time"] for event in events], sorted(event["time"] for event in events))
        same({event["name"] for event in events if "task" in event}, {f"t{i}" for i in range(8)})
    same(submitted(page(a, "cursor=0:0&queue=far")), tasks[1::2])
    same(submitted(page(a, "after=0", headers={"Dtss-Cell": "1"})), tasks[1::2])
    for query, status, text in [("after=99999", 410, "/stats"), ("cursor=1:0,1:0", 400, "CELL:SEQ:STORE"),
                                ("cursor=7", 400, "cursor"), ("cursor=0:0&after=1", 400, "not both"),
                                ("cursor=", 400, "cursor"), ("cursor=1:1", 400, "STORE"),
                                (f"cursor=1:99999:{latest[1]['store']}", 410, "for cell 1"),
                                (f"cursor=1:99999:{latest[1]['store']}", 410, '"reason":"events_evicted"'),
                                (f"cursor=1:99999:{latest[1]['store']}", 410, '"cell":1}')]:
        response = a.request(f"/events?{query}")
        same(response.status, status)
        has(response.text, text)

    lines = a.dtss("events", "-n", "8").splitlines()
    same(sorted(int(line.split()[3]) for line in lines), sorted(tasks))
    same(lines, sorted(lines, key=lambda line: line.split()[0]))
    same(sorted(b.dtss("events", "--after", cursor_after(latest)).splitlines()), sorted(lines))
    assert re.search(rf" 1:\d+:{latest[1]['store']}  task {tasks[1]} t1: submitted", "\n".join(lines))
    has(a.dtss("events", "--task", tasks[1]), f"task {tasks[1]} t1: submitted")
    has(a.dtss("events", "--after", "5", status=1), "CELL:NUMBER:STORE")
    has(a.dtss("events", "--after", "7:5:9f2c41d0", status=1), "cell 7")
    has(a.dtss("events", "--after", "0:0,1:5", status=1), "restore", f"1:5:{latest[1]['store']}")
    for after in "0:x", "0:1:abc", "0:1:", "0:0,0:0", "0:0,", "1:9f2c41d0,1:0":
        has(a.dtss("events", "--after", after, status=2), "0:1041:9f2c41d0,1:77:5be07a13")


def follow(cell, after, query="", **options):
    """Reads as a script of release 0.2 does, and returns the events."""
    events = []
    while found := page(cell, f"after={events[-1]['seq'] if events else after}&{query}", **options):
        events += found
    return events


@scenario
def one_number_follows_all_cells():
    a, b = Cell(0), Cell(1)
    seen, alone, unseen = a.submit(), a.call("/stats")["seq"], a.submit()
    a.add(b)
    a.dtss("queue", "set", "far", "--cells", "1")
    tasks, starts = [], []
    for queue in ["far", "default", "far", "far", "default"]:
        starts.append(a.call("/stats")["seq"])
        tasks.append(a.submit(queue=queue))
    events = follow(a, alone, "limit=3")
    same(submitted(events), [unseen, *tasks])
    same([event["seq"] - events[0]["seq"] for event in events], list(range(len(events))))
    same(follow(a, alone)[:len(events)], events)
    same(submitted(follow(a, 0)), [seen, unseen, *tasks])
    same(submitted(follow(a, 0, "limit=5&queue=far")), [task for task in tasks if cell_of(task) == 1])
    same(Stream(a, f"after={alone}").submitted(6), sorted([unseen, *tasks]))
    for i, start in enumerate(starts):
        same(submitted(follow(a, start)), tasks[i:])
        same(Stream(a, f"after={start}").submitted(5 - i), sorted(tasks[i:]))

    b.kill()
    same(a.request(f"/events?after={starts[0]}").status, 503)
    same(a.request(f"/events?after={starts[0]}", headers=PARTIAL).status, 503)  # It must not skip events.
    b.start()
    until(lambda: a.sees(0, 1) and b.sees(0, 1))
    same(submitted(follow(a, starts[0])), tasks)

    a.kill()
    a.start()
    until(lambda: a.sees(0, 1) and b.sees(0, 1))
    for entry, number in (a, starts[2]), (b, starts[2]), (b, 1):
        same(entry.request(f"/events?after={number}").status, 410)
        same(Stream(entry, f"after={number}").until("reset")["reason"], "replaced")
        start, task = entry.call("/stats")["seq"], a.submit(queue="far")
        same(submitted(follow(entry, start)), [task])


@scenario
def streams_merge_all_cells_and_resume():
    a, b = two_cells()
    stream, only_far, changes = Stream(a), Stream(a, "queue=far"), Stream(a, "coalesce=1")
    only_one = Stream(a, headers={"Dtss-Cell": "1"})
    far = a.submit(queue="far")
    changed = changes.next()
    same((changed.event, changed.data["cell"], changed.data["tasks"]), ("changed", 1, True))
    near = a.submit()
    same(stream.submitted(2), [near, far])
    same(only_far.submitted(1), [far])
    same(only_one.submitted(1), [far])

    later = [a.submit(), a.submit(queue="far")]
    same(Stream(b, last_id=stream.last_id).submitted(2), later)
    same(Stream(b, "after=0").submitted(4), sorted([near, far, *later]))
    same(stream.submitted(2), later)

    b.kill()
    b.start()
    after_restart = b.submit(queue="far")
    while not (message := stream.next()).data.get("task"):
        assert message.event in ("", "missing", "resumed"), message
    same(message.data["task"], after_restart)
    a.process.terminate()
    same(stream.until("end")["reason"], "shutdown")
    a.process.finish()


@scenario
def a_stream_follows_changes_of_the_map():
    a, b = Cell(0), Cell(1)
    stream = Stream(a)
    a.add(b)
    same(stream.until("end")["reason"], "cells")
    a.dtss("queue", "set", "far", "--cells", "1")
    tasks = [a.submit(), a.submit(queue="far")]
    stream = Stream(a, last_id=stream.last_id)
    same(stream.submitted(2), tasks)
    a.add(Cell(2))
    same(stream.until("end")["reason"], "cells")


@scenario
@pytest.mark.needs("tls")
def each_cell_applies_the_rights_of_the_caller():
    a, b = two_cells(token="a-secret-of-the-admin")
    token = a.call("/tokens", {"name": "ann", "role": "submitter"})["token"]
    stream = Stream(a, token=token)
    other, own = a.submit(queue="far"), a.submit(queue="far", token=token)
    same(stream.submitted(1), [own])
    same(submitted(page(a, "cursor=0:0", token=token)), [own])
    same(submitted(follow(a, 0, "limit=3", token=token)), [own])
    for route in "log", "tail", "values", "result?wait_ms=1":
        direct = b.request(f"/tasks/{other}/{route}", token=token)
        assert direct.status in (403, 404), direct
        same(a.request(f"/tasks/{other}/{route}", token=token)[::2], direct[::2])
    same(a.request(f"/tasks/{own}/explain?at=1", token=token).status, 403)
    a.call("/tokens/ann/revoke", method="POST")
    same(stream.until("end")["reason"], "revoked")


@scenario
def output_results_and_the_past_come_from_the_cell_of_the_task():
    a, b = Cell(0), Cell(1, "--trace", "trace")
    a.add(b)
    a.dtss("queue", "set", "far", "--cells", "1")
    held = a.submit(queue="far", hold=True)
    at = page(a, f"cursor=0:0&task={held}", headers={"Dtss-Cell": "1"})[0]["seq"]
    a.dtss("cancel", held)
    has(a.dtss("why", held, "--at", at), "on hold")
    position = a.dtss("events", "--task", held).split()[1]
    has(a.dtss("why", held, "--at", position), "on hold")
    has(a.dtss("why", held, "--at", "0" + position[1:], status=1), "is in cell 1")
    has(a.dtss("why", held, "--at", position[:-8] + "0123abcd", status=1), "from another store")
    has(a.dtss("why", held, "--at", "0", status=2), "expected an event number of 1 or more")
    end = page(b, "cursor=1:latest", headers={"Dtss-Cell": "1"})[0]["seq"]
    has(a.dtss("why", held + 5, "--at", end, status=1), "did not exist")
    b.agent("w")

    # Only the memory of the task's own scheduler ever holds this output.
    same(a.dtss("run", "--queue", "far", "--output-max", "1000", "--", "seq", "200000"),
         "".join(f"{i}\n" for i in range(1, 200001)))

    here = Path.cwd()
    task = a.submit(queue="far", argv=["sh", "-c", f"echo one; until [ -e '{here}/go' ]; do sleep 0.02; done; "
                                       f"echo two; '{BUILD}/dtss' step first -- true; printf 42 >\"$DTSS_RESULT\""])
    follower, result = a.spawn("logs", "-f", task), a.spawn("result", "--wait", task)
    until(lambda: follower.out.read_text() == "one\n")
    same(a.request(f"/tasks/{task}/result?wait_ms=1").status, 409)
    Path("go").touch()
    same(follower.finish()[0], "one\ntwo\n")
    same(result.finish()[0].strip(), "42")
    has(a.request(f"/tasks/{task}/steps").text, "first")
    for path in f"{task}/tail?bytes=4", f"{task}/log?offset=4", f"{task}/log?attempt=9", f"{task + 9}/log":
        remote, direct = (cell.request(f"/tasks/{path}") for cell in (a, b))
        same(remote[::2], direct[::2])
        same(*(sorted(item for item in each.headers.items() if item[0] != "Date") for each in (remote, direct)))
    same(subprocess.run([BUILD / "dtss", "--url", a.url, "run", "--queue", "far", "--", "cat"], input="typed",
                        capture_output=True, text=True, timeout=WAIT_S, check=True).stdout, "typed")


@scenario
def emitted_values_stream_from_the_cell_of_the_task():
    a, b = two_cells()
    task = a.call("/tasks", {"handler": "h", "queue": "far"})["id"]
    (lease,) = b.call("/leases", {"worker": "w", "handlers": ["h"], "wait_ms": 30000})["leases"]
    b.call(f"/leases/{lease['lease']}/log", {"values": [1], "offset": 0})
    response = a.send(f"/tasks/{task}/values", headers={"Last-Event-ID": "1:2"}).getresponse()
    same(response.headers["Content-Type"], "text/event-stream")
    b.call(f"/leases/{lease['lease']}/log", {"values": [2], "offset": 2})
    same(next(line for line in response if line.startswith(b"data")), b"data: 2\n")
    b.call(f"/leases/{lease['lease']}/complete", {})
    has(response.read().decode(), 'event: end\ndata: {"state":"succeeded"}')


@scenario
def a_dead_cell_is_named_and_holds_up_nothing_else():
    a, b, c = deployment(3, {"far": "1", "dead": "2"})
    a.agent("a"), b.agent("b")
    done = a.submit()
    a.dtss("wait", done)
    tasks = [a.submit(queue=queue, hold=True) for queue in ["default", "far"] * 6]
    lost = a.submit(queue="dead", hold=True)
    stream, follower, patient = Stream(a), a.spawn("events", "-f"), a.spawn("wait", "--json", done, lost)
    until(lambda: f"task {lost}" in follower.out.read_text())
    until(patient.out.read_text)  # It has seen both tasks. A cell that is down from the start is not waited for.
    c.kill()
    missing = stream.until("missing")
    same(missing["cell"], 2)
    has(missing["message"], "cell 2 is unreachable")
    late = Stream(a, "queue=dead")
    same(late.until("missing")["cell"], 2)

    same(a.request("/events?cursor=0:0").status, 503)
    response = a.request("/events?cursor=0:0", headers=PARTIAL)
    same((response.status, response.headers["Dtss-Missing-Cells"]), (200, "2"))
    has(a.request(f"/tasks/{lost}/log").text, "cell 2 is unreachable")
    out, err = a.spawn("events").finish(1)
    has(out, f"task {tasks[1]}")
    has(err, "cell 2 is unreachable")
    healthy, mixed = a.spawn("wait", *tasks), a.spawn("wait", lost, *tasks)
    for task in tasks:
        assert healthy.poll() is None and mixed.poll() is None
        a.call(f"/tasks/{task}/release", method="POST")
    same(healthy.finish(), ("", ""))
    has(mixed.finish(1)[1], "cell 2 is unreachable")
    until(lambda: "cell 2 is unreachable" in follower.err.read_text() and "cell 2" in patient.err.read_text())

    c.start()
    c.agent("c")
    c.call(f"/tasks/{lost}/release", method="POST")
    same(stream.until("resumed")["cell"], 2)
    while (event := stream.next().data).get("task") != lost:
        pass
    same((event["from"], event["to"]), ("held", "ready"))
    same(late.until("resumed")["cell"], 2)
    same(late.until("reset")["reason"], "unreachable")
    patient.finish()
    until(lambda: f"task {lost}: held -> ready" in follower.out.read_text())


@scenario
def the_api_description_has_the_headers():
    a, b = two_cells()
    b.agent("w")
    task = a.submit(queue="far", argv=["seq", "1000"], output_max=100)
    a.dtss("wait", task)
    paths, seen = a.call("/openapi.json")["paths"], set()

    def get(path, query="", **headers):
        response = a.request(path[1:].replace("{id}", str(task)) + query, headers=headers)
        responses = paths[path]["get"]["responses"]
        names = {name for name in response.headers if name.startswith("Dtss-")}
        same(names - set(responses.get(str(response.status), responses["default"]).get("headers", ())), set())
        seen.update(names)
        return response.status

    for path in "tasks", "stats", "stats/series", "tasks/{id}/log", "tasks/{id}/tail", "cluster":
        described = {parameter["name"] for parameter in paths[f"/api/v2/{path}"]["get"]["parameters"]}
        same(get(f"/api/v2/{path}", **{"Dtss-Cell": "1"}), 200 if {"Dtss-Cell", "Dtss-Partial"} <= described else 400)
    get("/api/v2/tasks/{id}/log", "?whole=1", **{"Dtss-Store": "*"})
    b.kill()
    same((get("/api/v2/tasks"), get("/api/v2/tasks", **PARTIAL)), (503, 200))
    same({"Dtss-Attempt", "Dtss-Left-Out", "Dtss-Missing-Cells"} - seen, set())


@scenario
def the_placement_api_works_in_each_cell():
    for cell in two_cells():
        worker = {"worker_id": f"w{cell.number}", "address": "h:1"}
        same(cell.call("api/v1/heartbeat", {**worker, "max_tasks": 9}), {"status": "ok"})
        same(cell.call("api/v1/schedule", {"task_id": "t"}), worker)
        same([each["WorkerID"] for each in cell.call("api/v1/workers")], [worker["worker_id"]])


@scenario
def streams_and_waits_survive_a_failover(database):
    a, members = Cell(0), [Cell(1, store=database.url) for _ in range(2)]
    leader = until(lambda: next((member for member in members if member.leads()), None))
    a.dtss("cell", "add", ",".join(member.url for member in members))
    a.dtss("queue", "set", "far", "--cells", "1")
    stream = Stream(a, "queue=far")
    task = a.submit(queue="far", hold=True, argv=["echo", "done"])
    waiter, follower = a.spawn("wait", task), a.spawn("logs", "-f", task)
    same(stream.submitted(1), [task])
    leader.stop()
    members.remove(leader)
    until(members[0].leads)
    members[0].agent("w")
    members[0].call(f"/tasks/{task}/release", method="POST")
    states = []
    while "succeeded" not in states:
        states += [message.data.get("to")] if not (message := stream.next()).event else []
    same(states, ["ready", "leased", "running", "succeeded"])
    waiter.finish()
    same(follower.finish()[0], "done\n")


def each_wrapper(cell, *arguments):
    return [wrapper(language, cell, *arguments) for language in LANGUAGES]


def outputs(clients):
    return [client.communicate(timeout=WAIT_S)[0] for client in clients]


@scenario
def wrappers_list_the_newest_tasks_of_all_cells():
    a, b = two_cells()
    tasks = [a.submit(queue=queue) for queue in ["far", "default", "default", "far", "far", "default"]][::-1]
    for arguments, expected in [((3, 0, -1), tasks[:3]), ((9, tasks[2], -1), tasks[3:]),
                                ((9, 0, 1), [task for task in tasks if cell_of(task) == 1])]:
        for output in outputs(each_wrapper(a, "list", *arguments)):
            same(output.split(), [str(task) for task in expected])


@scenario
def wrappers_list_the_rest_while_a_cell_is_down():
    a, b, c = deployment(3, {"far": "1", "dead": "2"})
    tasks = [a.submit(queue=queue) for queue in ["far", "default", "dead", "far", "default"]][::-1]
    c.kill()
    for before, expected in (0, tasks[:2] + tasks[3:]), (tasks[1], tasks[3:]), (tasks[2], None):
        for output in outputs(each_wrapper(a, "list", 9, before, -1)):
            *lines, error = output.splitlines()
            same(lines, [*map(str, expected), "without 2"] if expected else [])
            has(error, "cell 2 is unreachable")


@scenario
def python_lists_the_queues_and_limits_of_the_reachable_cells():
    a, b = deployment(2, {"near": "0,1", "far": "1"})
    a.dtss("limit", "set", "db", "--concurrency", 2)
    b.kill()
    script = """import dtss, sys
q = dtss.open(sys.argv[1])
for method in q.queues, q.limits:
    try:
        method()
    except dtss.Incomplete as error:
        print(error.missing_cells, error.jobs, [each[0] for each in error.queues], [each[0] for each in error.limits])
"""
    if "python" in LANGUAGES:
        client = converse(sys.executable, "-c", script, a.link)
        same((outputs([client]), client.returncode), (["[1] [] ['near'] []\n[1] [] [] ['db']\n"], 0))


@scenario
def wrappers_name_an_unreachable_cell_and_wait_for_it():
    a, b = two_cells()
    near, far = a.submit(), a.submit(queue="far")
    script = "import asyncio, dtss, sys; job = dtss.open(sys.argv[1]).job(int(sys.argv[2]), raw=True)\n"

    def python(code):
        return converse(sys.executable, "-uc", script + code, a.link, far)

    b.freeze()
    # The reason starts with the cell's address once an attempt to reconnect has failed.
    unreachable = rf"cell 1 is unreachable: (dtss://127\.0\.0\.1:{b.port}: )?[^:;]*"
    submits, states = each_wrapper(a, "submit", "far"), each_wrapper(a, "get", far)
    timed = "try: job.result(0.1)\nexcept TimeoutError as error: print(error)"
    early = [python(timed)] if "python" in LANGUAGES else []
    for output in outputs(submits):  # A client that starts slowly finds the link broken already.
        assert re.fullmatch(rf"{unreachable}(; the outcome is unknown; .*)?\n", output), output
    for output in outputs(states):
        assert re.fullmatch(rf"{unreachable}\n", output), output
    for output in outputs(each_wrapper(a, "list", 9, 0, -1)):
        assert re.fullmatch(rf"{near}\nwithout 1\n{unreachable}\n", output), output
    for output in outputs(each_wrapper(a, "list", 9, 0, 1)):
        assert re.fullmatch(rf"{unreachable}\n", output), output
    for output in outputs(each_wrapper(a, "list", 9, 0, 0)):
        same(output, f"{near}\n")

    waiting = each_wrapper(a, "result", far)
    if early:
        has(outputs(early)[0], "did not finish within 0.1 s", "cell")
        waiting.append(python("async def wait(): print('waiting'); await job; print('done')\nasyncio.run(wait())"))
    for client in waiting:
        same(client.stdout.readline(), "waiting\n")
    if early:
        has(outputs([python(timed)])[0], "did not finish within 0.1 s: cell 1 is unreachable")
    b.thaw()
    b.agent("w")
    same(outputs(waiting), ["done\n"] * len(waiting))


@scenario
def wrappers_wait_for_tasks_of_another_cell():
    """Go never polls, so it finishes only if the events arrive. They have to survive a restart of either cell."""
    a, b, c = deployment(3, {"default": "1"})
    c.kill()
    clients = each_wrapper(a, "do", "greet", 1, 1)
    until(lambda: len(b.call("/tasks", headers={"Dtss-Cell": "1"})["tasks"]) == len(clients))
    for cell in a, b:
        cell.kill()
        cell.start()
        until(lambda: a.sees(0, 1))
    wrapper("cpp", b, "work", "2")
    clients += each_wrapper(a, "do", "greet", 20, 1)
    for client, count in zip(clients, [1] * len(LANGUAGES) + [20] * len(LANGUAGES)):
        same(client.communicate(timeout=WAIT_S)[0], "".join(f"hello, {i}\n" for i in range(count)))


@scenario
def the_cli_waits_for_many_tasks_of_several_cells():
    """With more than 8 tasks it reads events. If those lacked a cell, it would notice only after a minute."""
    a, b = two_cells()
    a.agent("a"), b.agent("b")
    tasks = [a.submit(queue=queue, hold=True, labels={"set": "1"}) for queue in ["default", *["far"] * 12]]
    client = [CLIENTS / "dtss", "--url", a.url]
    waiter = Process(*client, "wait", "--label", "set=1", stdout=None, stderr=None)
    same(Process(*client, "run", "--queue", "far", "--", "echo", "far away").finish()[0], "far away\n")
    for task in tasks:
        a.call(f"/tasks/{task}/release", method="POST")
    same(waiter.wait(WAIT_S / 2), 0)


@scenario
@pytest.mark.needs("grpc")
def grpc_waits_and_watches_across_cells():
    sys.path.append(str(SOURCE / "tests/system/story/grpc"))
    import stubs  # Only this scenario needs grpcio.
    a, b = two_cells()
    api = stubs.stub(stubs.channel(a), "dtss.v1.Scheduler")
    watch = api.Watch(queue="far")
    cursor = next(watch).cursor
    task = a.submit(queue="far", argv=["echo", "far away"])
    event = next(watch).event
    same((event.cell, event.task), (1, task))
    same(next(message for message in api.Watch(cursor=cursor) if message.event.task).event.task, task)
    wait, logs = api.Wait.future(id=task), api.Logs(id=task, follow=True)
    b.agent("w")
    same(wait.result().state, stubs.enum("dtss.v1.TaskState").TASK_STATE_SUCCEEDED)
    same(b"".join(chunk.data for chunk in logs), b"far away\n")
    watch_from = api.Watch(after=a.call("/stats")["seq"])
    later = a.submit(queue="far", hold=True)
    next(message for message in watch_from if message.event.task == later)
    b.kill()
    same(next(message for message in watch if message.HasField("missing")).missing.cell, 1)
