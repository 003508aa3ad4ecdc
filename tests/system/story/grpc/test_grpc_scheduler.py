# SPDX-License-Identifier: MIT
"""The methods of dtss.v1.Scheduler, called with grpcio and compared with the HTTP API."""

import os
import re
import subprocess
import sys
import uuid
from datetime import datetime, timedelta, timezone
from itertools import islice
from pathlib import Path

import pytest

from frames import Connection, framed
from harness import WAIT_S, same, scenario, until
from methods import EVENT_MEMBERS, invalid, is_map, plain, plain_json, rest, state, until_exists, word
from stubs import Server, fails, message, pool

pytestmark = pytest.mark.time_limit(540)

SOURCE = Path(os.environ["DTSS_SOURCE"])
AWKWARD = 'quote " backslash \\ newline \n tab \t control \x01\x1f brackets ]},: ü € 😀'
MIB = 1 << 20


def start(store="memory", config="", agent=False):
    server = Server(store, config)
    if agent:
        server.agent("w")
    return server, server.stub()


def submit(api, count=1, **spec):
    return api.Submit(tasks=[{"argv": ["true"], **spec}] * count).tasks[0].id


def shell(api, command, **spec):
    return submit(api, argv=["sh", "-c", command], **spec)


def same_task(server, task):
    """Get encodes a task directly, and List translates its JSON."""
    api, expected = server.stub(), plain_json(server.call(f"/tasks/{task.id}"))
    for each in task, api.Get(id=task.id), api.List(ids=[task.id]).tasks[0]:
        same(plain(each), expected)


def pages(method, **request):
    result = [method(**request)]
    while result[-1].next:
        result.append(method(after=result[-1].next, **request))
    return result


def ids(api, **request):
    return [task.id for page in pages(api.List, **request) for task in page.tasks]


# ---- the .proto file ----

def compare_schema(document, schema, fields, where, without=()):
    members = {name: value for name, value in schema["properties"].items() if name not in without}
    fields = {EVENT_MEMBERS.get(field.name, field.name): field for field in fields}
    same((where, set(members) - set(fields), set(fields) - set(members)), (where, set(), set()))
    for name, field in fields.items():
        member = members[name]
        same((name, member.get("type") == "array"), (name, field.label == field.LABEL_REPEATED and not is_map(field)))
        member = member.get("items", member)
        if "$ref" in member:
            nested = document["components"]["schemas"][member["$ref"].rpartition("/")[2]]
            compare_schema(document, nested, field.message_type.fields, name)
        elif "enum" in member and name not in ("allow", "subject"):  # Like reasons, these are open sets of strings.
            words = {word(field.enum_type, value.number) for value in field.enum_type.values[1:]}
            absent = {"none", "default"} - words  # The value 0 stands for these.
            same((name, set(member["enum"]) - absent - words), (name, set()))
        elif member.get("format") == "date-time" and name != "not_before":
            same((name, field.message_type.name), (name, "Timestamp"))
        elif member.get("type") in ("string", "boolean", "number"):
            kinds = {field.TYPE_STRING: "string", field.TYPE_BOOL: "boolean", field.TYPE_DOUBLE: "number"}
            same((name, kinds.get(field.type)), (name, member["type"]))


@scenario
def the_messages_have_every_member_of_the_http_api():
    """After you add a member or a word to the HTTP API, add it to scheduler.proto."""
    document = Server("memory").call("/openapi.json")
    schemas = document["components"]["schemas"]

    def fields(name, *without):
        return [field for field in pool.FindMessageTypeByName(f"dtss.v1.{name}").fields if field.name not in without]

    for_the_cli = "here", "here_boot", "here_host", "here_env", "input", "input_min", "shared_env", "checked_shell"
    stored = fields("TaskSpec", "handler", "args", "args_base64", "python")
    for_dry_runs = "descendants", "descendants_partial"  # Only HTTP has dry runs.
    compare_schema(document, schemas["Task"], fields("Task", "spec") + stored, "Task", for_the_cli + for_dry_runs)
    compare_schema(document, schemas["Spec"], fields("TaskSpec"), "Spec", for_the_cli)
    compare_schema(document, schemas["Worker"], fields("Worker"), "Worker")
    for_null = [field.name for field in fields("QueueSettings") if field.name.startswith("remove_")]
    for name in "Queue", "QueueSettings", "Limit", "LimitSettings":
        compare_schema(document, schemas[name], fields(name, "overridden", *for_null), name, ("overridden",))
    for_pages = ("store",)  # gRPC has only event streams, whose cursor contains the store.
    compare_schema(document, schemas["Event"], fields("Event"), "Event", for_pages)
    for name in "Eta", "WhatIfRequest", "WhatIfResponse", "CellMap":
        compare_schema(document, schemas[name], fields(name), name)
    for schema, name in ("Mailbox", "Mailbox"), ("StepList", "ListStepsResponse"), ("MessageSent", "SendResponse"):
        compare_schema(document, schemas[schema], fields(name), name)
    compare_schema(document, schemas["AddressedMessage"], fields("SendRequest", "id"), "SendRequest")
    for_json = {"fields"}  # It shortens the JSON of each task, and selects no tasks.
    same({parameter["name"] for parameter in document["paths"]["/api/v2/tasks"]["get"]["parameters"]
          if parameter["in"] == "query"}, {field.name for field in fields("ListRequest")} | for_json)


@scenario
def the_python_example_of_the_manual_works():
    server, _ = start(agent=True)
    blocks = re.findall(r"^\.Bd -literal.*?\n(.*?)^\.Ed$", (SOURCE / "man/dtss_grpc.7").read_text(), re.M | re.S)
    generate, = (block for block in blocks if "--python_out" in block)
    program, = (block for block in blocks if "import grpc" in block and "SchedulerStub(" in block and "Logs" in block)
    generate = generate[len("$ "):].replace("\\e", "\\").replace("python3", sys.executable)
    subprocess.run(generate.replace("/usr/local/include", str(SOURCE / "examples/dtssd/proto")), shell=True, check=True)
    same(program.count("localhost:8080"), 1)
    Path("client.py").write_text(program.replace("localhost:8080", f"127.0.0.1:{server.port}"))
    env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    same(subprocess.check_output([sys.executable, "-B", "client.py"], env=env, timeout=WAIT_S), b"hello\n")


# ---- Submit ----

@scenario
def a_specification_means_the_same_as_over_http():
    """The scheduler returns the same ID for a key only if the specification is identical."""
    server, api = start(config="files = files\n")
    first = submit(api, hold=True)
    common = {
        "argv": ["echo", AWKWARD, "", "x" * 200, "y" * 20000], "name": "ü", "key": "k", "queue": "q", "cwd": "/a",
        "labels": {"group": "g", "empty": ""}, "env": {"A": AWKWARD, "B": ""}, "secrets": ["S"], "user": "nobody",
        "tags": ["a", "b"], "resources": {"cpu": 500, "memory": 1 << 40}, "priority": -7, "hold": True,
        "not_before": "2100-01-02T03:04:05Z", "timeout_ms": 1 << 33, "output_max": 4096,
        "one_output": True, "after_group": "g", "on_failure": True, "notify_run": "true",
    }
    retry = {"attempts_max": 3, "lost_max": 2, "backoff_ms_min": 5, "backoff_ms_max": 50, "multiplier": 1.1,
             "jitter": False}
    rule = {"exit_min": -2, "exit_max": 3}
    pairs = [
        ({**common, "notify_on": ["TASK_STATE_FAILED"],
          "retry": {**retry, "rules": [{**rule, "on": ["CAUSE_EXIT"], "action": "ACTION_FAIL"}]}},
         {**common, "notify_on": ["failed"],
          "retry": {**retry, "rules": [{**rule, "on": ["exit"], "action": "fail"}]}}),
        ({"argv": ["a"], "key": "2", "after": [str(first)], "after_when": ["CONDITION_NOTOK"]},
         {"argv": ["a"], "key": "2", "after": [f"notok:{first}"]}),
        ({"image": "alpine:3", "key": "3", "pull": "PULL_NEVER", "network": "NETWORK_NONE", "volumes": ["/a:/b:ro"]},
         {"image": "alpine:3", "key": "3", "pull": "never", "network": "none", "volumes": ["/a:/b:ro"]}),
        ({"image": "alpine:3", "key": "3a", "entrypoint": "tini"},) * 2,
        ({"image": "alpine:3", "key": "3b", "entrypoint": "", "argv": ["a"]},) * 2,
        ({"argv": ["a"], "key": "3c", "concurrency": {"db": 3}, "rate": {"api": "10/s", "mail": "5/90s:2"},
          "debounce": "d", "debounce_ms": 60000, "debounce_max_ms": 90000, "fair_key": "f", "prefer_tags": ["p"],
          "avoid_tags": ["v"], "headers": {"h": "1"}},) * 2,
        ({"argv": ["a"], "key": "3d", "run_if": "b", "allow_failure": True, "check_every_ms": 5, "give_up_ms": 9},) * 2,
        ({"argv": ["a"], "key": "3e", "after": [str(first)], "after_when": ["CONDITION_ITEMS"]},
         {"argv": ["a"], "key": "3e", "after": [f"items:{first}"]}),
        ({"argv": ["a"], "key": "3r", "no_requeue": True},) * 2,
        ({"argv": ["a"], "key": "3f", "uploads": "0" * 64, "artifacts": ["b/*", "a"]},) * 2,
        ({"argv": ["a"], "key": "4", "array": "1-5", "max_active": 2, "max_failed": 1},) * 2,
        ({"argv": ["a", "{}"], "key": "4a", "array": "0-1", "items": "x\ny\n"},) * 2,
        ({"argv": ["a"], "key": "5", "name": "n", "singleton": True, "awaits": "s", "not_before": "+1h",
          "start_deadline_ms": 1 << 34},) * 2,
    ]
    for ours, theirs in pairs:
        task = api.Get(id=api.Submit(tasks=[ours]).tasks[0].id)
        same(server.call("/tasks", theirs)["id"], task.id)
        same_task(server, task)
        same(api.Submit(tasks=[task.spec] if "not_before" not in ours else [ours]).tasks[0].id, task.id)


@scenario
def a_batch_is_stored_whole_or_not_at_all():
    _, api = start()
    good = {"argv": ["true"]}
    invalid("tasks[2].retry.attempts_max", "1..1000, not 1001", api.Submit,
            tasks=[good, good, {**good, "retry": {"attempts_max": 1001}}])
    same(ids(api), [])
    load, extract = api.Submit(tasks=[{**good, "after": ["extract"]}, {**good, "name": "extract"}]).tasks
    same((state(load), state(extract), api.Get(id=load.id).spec.after), ("blocked", "ready", [str(extract.id)]))
    tasks = api.Submit(tasks=[{"argv": ["x" * 500]}] * 10000).tasks  # Whole tasks would exceed 4 MiB.
    same([task.id for task in tasks], list(range(3, 10003)))


@scenario
def idempotency_keys_survive_a_restart():
    server, api = start("sqlite:s.db")
    same([submit(api, key="a"), submit(api, key="b"), submit(api, key="a")], [1, 2, 1])
    fails("ALREADY_EXISTS", "tasks[0].key: already used for task 1", submit, api, key="a", name="other")
    once = {"idempotency-key": "batch"}
    same(api.Submit(tasks=[{"argv": ["a"], "env": {"A": "1", "B": "2"}}], metadata=once).tasks[0].id, 3)
    same(state(api.Cancel(id=3, metadata={"idempotency-key": "cancel"})), "cancelled")
    same(api.Retry(id=3, metadata={"idempotency-key": "retry"}).id, 4)
    server.kill()
    server, api = start("sqlite:s.db")
    spec, channel = message("dtss.v1.TaskSpec"), server.channel()
    parts = [spec(argv=["a"]), spec(env={"A": "1"}), spec(env={"B": "2"})]
    for order in parts, parts[::-1]:  # Clients such as Go's encode a map in a random order.
        task = b"".join(part.SerializeToString() for part in order)
        response = channel.unary_unary("/dtss.v1.Scheduler/Submit")(bytes([0x0A, len(task)]) + task, WAIT_S,
                                                                    list(once.items()))
        same(message("dtss.v1.SubmitResponse").FromString(response).tasks[0].id, 3)
    same(state(api.Cancel(id=3, metadata={"idempotency-key": "cancel"})), "cancelled")
    same(api.Retry(id=3, metadata={"idempotency-key": "retry"}).id, 4)
    fails("ALREADY_EXISTS", "idempotency-key: expected a key that has not been used for a different request",
          api.Submit, tasks=[{"argv": ["b"]}], metadata=once)
    same((submit(api, key="a"), ids(api)), (1, [1, 2, 3, 4]))


@scenario
def a_random_idempotency_key_outlasts_thousands_of_others():
    _, api = start()
    keys = [{"idempotency-key": str(uuid.uuid4())} for _ in range(2001)]
    tasks = [{"argv": ["true"]}]
    first = api.Submit(tasks=tasks, metadata=keys[0]).tasks[0].id
    for at in range(1, len(keys), 100):
        for call in [api.Submit.future(tasks=tasks, metadata=key) for key in keys[at:at + 100]]:
            call.result()
    same(api.Submit(tasks=tasks, metadata=keys[0]).tasks[0].id, first)


@scenario
def a_task_key_compares_dependencies_by_their_keys():
    _, api = start()

    def batch(command, deploy_key, **build):
        return api.Submit(tasks=[{"argv": [command], "name": "build", **build},
                                 {"argv": ["deploy"], "key": deploy_key, "after": ["build"]}]).tasks

    same([task.id for command in ("v1", "v1") for task in batch(command, "loose")], [1, 2, 3, 2])
    fails("ALREADY_EXISTS", "(after differs); a dependency has changed", batch, "v2", "loose")
    deploy = batch("v1", "strict", key="v1")[1].id
    fails("ALREADY_EXISTS", "(after differs)", batch, "v2", "strict", key="v2")
    fails("ALREADY_EXISTS", "(after differs); a dependency has changed, or was given once by name and once by ID",
          api.Submit, tasks=[api.Get(id=deploy).spec])


@scenario
def the_key_of_a_removed_task_has_a_state():
    server, api = start("sqlite:s.db")
    task = api.Cancel(id=submit(api, key="k")).id
    same(server.request(f"/tasks/{task}/remove", method="POST").status, 200)
    again, = api.Submit(tasks=[{"argv": ["true"], "key": "k"}]).tasks
    same((again.id, state(again)), (task, "removed"))


@scenario
def errors_name_the_field():
    _, api = start(config="tasks_max = 2\n")
    invalid("tasks", "1 to 10000 tasks, not 0", api.Submit)
    invalid("tasks", "1 to 10000 tasks, not 10001", api.Submit, tasks=[{}] * 10001)
    invalid("tasks", "8388608 bytes when written as JSON", submit, api, 20, argv=["\x01" * 100000])
    invalid("tasks[0].argv", "expected", api.Submit, tasks=[{}])
    for field, text, spec in [
        ("name", "255", {"name": "x" * 256}),
        ("timeout_ms", "an integer", {"timeout_ms": (1 << 64) - 1}),
        ("not_before", "tomorrow", {"not_before": "tomorrow"}),
        ("after[0]", '"absent"', {"after": ["absent"]}),
        ("after_when", "one condition for each", {"after_when": ["CONDITION_OK"]}),
        ("notify_on[1]", "dtss.v1.TaskState from 1 to 13, not 99", {"notify_on": [8, 99]}),
        ("notify_on[0]", "not 0", {"notify_on": [0]}),
        ("retry.multiplier", "from 1 to 1000", {"retry": {"multiplier": float("nan")}}),
        ("retry.rules[0].action", "retry, fail", {"retry": {"rules": [{}]}}),
        ("retry.rules[0].action", "not -1", {"retry": {"rules": [{"action": -1}]}}),
    ]:
        invalid(f"tasks[0].{field}", text, submit, api, **spec)
    for method in api.Get, api.Cancel, api.Retry, api.Wait, api.GetResult, api.Logs:
        invalid("id", "a task ID", method)
        for task in 99, (1 << 64) - 1:
            fails("NOT_FOUND", f"there is no task {task}", method, id=task)
    invalid("limit", "1..1000, not 1001", api.List, limit=1001)
    invalid("state", "not 0", api.List, state=[0])
    invalid("ids", "at most 500", api.List, ids=range(1, 502))
    invalid("since", "such as", api.List, since="yesterday")
    invalid("wait_ms", "a year", api.Wait, id=1, wait_ms=1 << 62)
    invalid("wait_ms", "0..20000", api.GetResult, id=1, wait_ms=20001)
    invalid("stream", "not 3", api.Logs, id=1, stream=3)
    invalid("cursor", "the cursor of a WatchResponse", api.Watch, cursor="17")
    same(ids(api), [])
    submit(api, 2)
    error = fails("RESOURCE_EXHAUSTED", "tasks_max", submit, api)
    same((error.details().split(": ")[0], dict(error.trailing_metadata())["dtss-field"]), ("tasks", "tasks"))


# ---- one task ----

@scenario
def tasks_are_awaited_cancelled_and_retried():
    server, api = start(agent=True)
    task = api.Wait(id=shell(api, "[ $DTSS_ATTEMPT = 2 ] || { echo 'a \"b\"' >&2; exit 3; }",
                             retry={"attempts_max": 2, "backoff_ms_min": 1}))
    same((state(task), task.HasField("exit_code"), [each.exit_code for each in task.attempts]),
         ("succeeded", True, [3, 0]))
    same_task(server, task)
    for spec, cause in ({"argv": ["sh", "-c", "kill -9 $$"]}, "signal"), ({"argv": ["/absent"]}, "start_failed"):
        task = api.Wait(id=submit(api, **spec))
        same((state(task), plain(task)["cause"], task.HasField("exit_code")), ("failed", cause, False))
        same_task(server, task)
    skipped = api.Wait(id=submit(api, after=[str(task.id)]))
    same((state(skipped), skipped.culprit), ("skipped", task.id))
    array = api.Wait(id=submit(api, array="1-2"))
    same(array.indices.succeeded, 2)
    same_task(server, array)

    held = submit(api, hold=True)
    waiting = api.Wait.future(id=held)
    same(state(api.Wait(id=held, wait_ms=30)), "held")
    fails("DEADLINE_EXCEEDED", "", api.Wait, id=held, timeout=0.05)
    fails("FAILED_PRECONDITION", f"task {held} has not finished", api.Retry, id=held)
    assert not waiting.done()
    same((state(api.Cancel(id=held)), state(waiting.result())), ("cancelled", "cancelled"))
    fails("FAILED_PRECONDITION", f"task {held} has already finished", api.Cancel, id=held)
    again = api.Retry(id=held)
    same((again.retry_of, api.Get(id=held).retried_by), (held, again.id))

    later = submit(api, not_before="+1h")
    for _ in range(2):
        same(api.Promote(id=later, metadata={"idempotency-key": "promote"}).id, later)
    same(state(api.Wait(id=later)), "succeeded")
    fails("FAILED_PRECONDITION", f"task {later} has already finished", api.Promote, id=later)


@scenario
def times_are_right_on_any_date():
    _, api = start()
    dates = [datetime(year, month, 1, tzinfo=timezone.utc) - timedelta(hours=hours)
             for year in (2096, 2100) for month in range(1, 13) for hours in (0, 1.5)]
    entries = api.Submit(tasks=[{"argv": ["true"], "not_before": date.isoformat()} for date in dates]).tasks
    for tasks in api.List().tasks, [api.Get(id=task.id) for task in entries]:
        same([round(task.due_at.seconds / 60) for task in tasks], [date.timestamp() / 60 for date in dates])


@scenario
def results_are_bytes():
    _, api = start(agent=True)
    gate = Path("gate")
    task = shell(api, f"{until_exists(gate)}; printf 'a\\0\\377' >$DTSS_RESULT")
    fails("FAILED_PRECONDITION", f"task {task} has not finished", api.GetResult, id=task)
    waiting = api.GetResult.future(id=task, wait_ms=20000)
    gate.touch()
    same(waiting.result().data, b"a\0\xff")
    fails("NOT_FOUND", "did not produce a result", api.GetResult, id=api.Wait(id=submit(api)).id)
    failed = api.Wait(id=shell(api, f"cat '{Path('input').resolve()}' >$DTSS_RESULT")).id
    fails("FAILED_PRECONDITION", "did not succeed", api.GetResult, id=failed)
    Path("input").write_text("second")
    api.Wait(id=api.Retry(id=failed).id)
    same(api.GetResult(id=failed).data, b"second")
    Path("input").write_bytes(largest := bytes(range(256)) * 8192)
    assert api.GetResult(id=api.Retry(id=api.Get(id=failed + 1).id).id, wait_ms=20000).data == largest


@scenario
def a_shutdown_makes_a_waiting_result_unavailable():
    server, api = start()
    task = submit(api)
    connection = Connection(server)
    request = message("dtss.v1.GetResultRequest")(id=task, wait_ms=20000)
    waiting = connection.start("/dtss.v1.Scheduler/GetResult", framed(request.SerializeToString()))
    connection.ping()
    api.Get(id=task)
    server.process.terminate()
    same(connection.status(waiting), ("UNAVAILABLE", "the scheduler is shutting down; repeat the call"))


@scenario
def calls_wait_for_an_index_of_an_array():
    _, api = start("sqlite:s.db", agent=True)
    gate = Path("gate")
    array = shell(api, f"{until_exists(gate)}; echo $DTSS_ARRAY_INDEX | tee $DTSS_RESULT", array="1,4-8:2",
                  max_active=1)
    last, held = array + 1 + 8, submit(api, array="0-1", hold=True)
    wait, result = api.Wait.future(id=last), api.GetResult.future(id=last, wait_ms=20000)
    logs, never = api.Logs(id=last, follow=True), api.Wait.future(id=held + 2)
    until(lambda: api.Get(id=array).indices.begun)
    for method, options in (api.Wait, {"wait_ms": 1}), (api.GetResult, {}), (api.Logs, {}):
        fails("FAILED_PRECONDITION", f"task {last} has not started (index 8 of array {array})", method, id=last,
              **options)
    for absent in array + 1, last - 1, held + 3:
        fails("NOT_FOUND", f"there is no task {absent}", api.Wait, id=absent)
        assert next(api.Watch(task=absent)).cursor
    watch = api.Watch(task=last)
    assert next(watch).cursor
    hint = f"index 0 would be task {array + 1}, index 1 task {array + 2},"
    for follow in False, True:
        fails("FAILED_PRECONDITION", hint, api.Logs, id=array, follow=follow)
    gate.touch()
    same((state(wait.result()), result.result().data, output(logs)), ("succeeded", b"8\n", b"8\n"))
    same(next(each.event.task for each in watch if each.event.new_state == "succeeded"), last)
    fails("NOT_FOUND", hint, api.GetResult, id=api.Wait(id=array).id)
    assert not never.done()
    api.Cancel(id=held)
    fails("NOT_FOUND", f"there is no task {held + 2}", never.result)


# ---- lists ----

@scenario
def a_running_task_shows_its_progress():
    server, api = start(agent=True)
    task = shell(api, os.environ["DTSS_BUILD"] + "/dtss progress 3 4 rows && exec sleep 600")
    until(lambda: api.Get(id=task).HasField("progress"))
    same(plain(api.Get(id=task))["progress"], {"done": 3, "total": 4, "message": "rows"})
    same_task(server, api.Get(id=task))
    api.Cancel(id=task)


@scenario
def tasks_are_filtered_and_paged():
    server, api = start("sqlite:s.db")
    submit(api, 120, name="Nightly & co", queue="q 1")
    submit(api, key="k", labels={"a": "b=c", "group": "g"}, hold=True)
    submit(api, after=["121"])
    api.Cancel(id=2)
    api.Cancel(id=1)
    api.Retry(id=1)
    same([len(page.tasks) for page in pages(api.List)], [100, 23])
    same([plain(task) for task in api.List(limit=5).tasks],
         list(map(plain_json, server.call("/tasks?limit=5")["tasks"])))
    same(ids(api, limit=50, order="ORDER_NEWEST"), list(range(123, 0, -1)))
    for filters, expected in [
        ({"state": ["TASK_STATE_HELD", "TASK_STATE_BLOCKED"]}, [121, 122]), ({"cause": ["CAUSE_CANCEL"]}, [1, 2]),
        ({"ids": [7, 3]}, [3, 7]), ({"queue": "default"}, [121, 122]), ({"key": "k"}, [121]), ({"group": "g"}, [121]),
        ({"label": "a=b=c"}, [121]), ({"depends_on": 121}, [122]), ({"retried": "RETRIED_YES"}, [1]),
        ({"search": "LY & c", "ids": [5, 121]}, [5]), ({"name": "17"}, []), ({"until": "1h"}, []),
    ]:
        same((filters, ids(api, **filters)), (filters, expected))
    until(lambda: sorted(ids(api, since="1h", limit=1)) == [1, 2])


@scenario
def a_page_of_large_tasks_fits_the_limit_of_clients():
    _, api = start()
    submit(api, 30, argv=["x" * 200000])
    for order, expected in ("ORDER_OLDEST", range(1, 31)), ("ORDER_NEWEST", range(30, 0, -1)):
        result = pages(api.List, order=order)
        same([[task.id for task in page.tasks] for page in result], [list(expected[:15]), list(expected[15:])])


@scenario
def workers_are_paged():
    server, api = start()
    same(api.ListWorkers(), message("dtss.v1.ListWorkersResponse")())
    server.agent("a")
    worker, = until(lambda: [each for each in api.ListWorkers().workers if each.max_tasks])  # It has no slots at first.
    ours, theirs = plain(worker), plain_json(server.call("/workers")["workers"][0])
    for changing in "last_seen_at", "skew_ms":
        ours[changing] = theirs[changing] = None
    same(ours, theirs)
    names, tags = [f"b{i:03}" for i in range(330)], [f"{i:064}" for i in range(200)]
    for name in names:
        same(server.call("api/v1/heartbeat", {"worker_id": name, "resource_tags": tags}), {"status": "ok"})
    for limit, count in (0, 2), (200, 2), (110, 4):
        result = pages(api.ListWorkers, limit=limit)
        same((len(result), [worker.name for page in result for worker in page.workers]), (count, ["a", *names]))
        assert max(page.ByteSize() for page in result) <= 3 * MIB + 10


# ---- streams ----

def output(stream, offset=0):
    data = b""
    for part in stream:
        same(part.offset, offset + len(data))
        data += part.data
    return data


@scenario
def logs_are_live_separate_and_exact():
    server, api = start("sqlite:s.db", agent=True)
    gate, data = Path("gate"), os.urandom(5 * MIB)
    Path("data").write_bytes(data)
    task = shell(api, f"printf first; printf error >&2; {until_exists(gate)}; cat '{Path('data').resolve()}'",
                 hold=True)
    same(output(api.Logs(id=task)), b"")
    live, errors = (api.Logs(id=task, follow=True, stream=stream) for stream in ("STREAM_STDOUT", "STREAM_STDERR"))
    same(api.Release(id=task).id, task)
    same((next(live).data, next(errors).data, output(api.Logs(id=task))), (b"first", b"error", b"first"))
    gate.touch()
    same(state(api.Wait(id=task)), "succeeded")  # Nobody has read the followed stream meanwhile.
    same((output(live, 5) == data, output(errors, 5)), (True, b""))
    same(output(api.Logs(id=task, offset=len(data)), len(data)), data[-5:])
    same(output(api.Logs(id=task, offset=6 * MIB)), b"")

    twice = api.Wait(id=shell(api, "echo $DTSS_ATTEMPT; false", retry={"attempts_max": 2, "backoff_ms_min": 1})).id
    same([output(api.Logs(id=twice, attempt=attempt)) for attempt in (0, 1, 2)], [b"2\n", b"1\n", b"2\n"])
    same([next(api.Logs(id=twice, attempt=attempt)).attempt for attempt in (0, 1)], [2, 1])
    fails("NOT_FOUND", f"there is no attempt 3 of task {twice}", api.Logs, id=twice, attempt=3)
    cut = shell(api, "seq 100000", output_max=1000)
    followed = output(api.Logs(id=cut, follow=True))
    same((followed[:4], followed[-7:], followed), (b"1\n2\n", b"100000\n", server.request(f"/tasks/{cut}/log").data))


def events(stream, count):
    """Returns the next events and the cursor of the last one."""
    messages = list(islice((each for each in stream if each.WhichOneof("content")), count))
    return [plain(each.event) for each in messages], messages[-1].cursor


def stored(server, query="names=1"):
    return [plain_json(event) for event in server.events(query) if query == "names=1" or event["type"] != "value"]


@scenario
def watch_filters_and_resumes():
    server, api = start("sqlite:s.db")
    submit(api, queue="early")
    filters = {"queue": "q", "group": "g", "task": 3, "worker": "w"}
    now = server.events("")[-1]["seq"]  # Only a stream with a position may name a task that does not exist.
    streams = {name: api.Watch(**{name: value}, after=now if name == "task" else None)
               for name, value in filters.items()}
    for stream in streams.values():
        first = next(stream)
        assert first.cursor and not first.WhichOneof("content")
    submit(api, queue="q", name='a "b" ü')
    submit(api, labels={"group": "g"})
    agent = server.agent("w")
    same([state(api.Wait(id=task)) for task in (1, 2, 3)], ["succeeded"] * 3)
    for name, value in filters.items():
        expected = stored(server, f"{name}={value}")
        same(events(streams[name], len(expected))[0], expected)
    agent.stop()

    submit(api, 2000)  # Their events take several reads, which end in the middle of a message.
    seen, cursor = events(api.Watch(after=0), 1500)
    server.kill()
    server, api = start("sqlite:s.db")
    stream = api.Watch(cursor=cursor)
    more, cursor = events(stream, 10)
    seen += more
    server.stop()
    last = rest(stream, "UNAVAILABLE")
    seen += [plain(each.event) for each in last if each.HasField("event")]
    server, api = start("sqlite:s.db")
    submit(api, name="last")
    expected = stored(server)
    same(seen + events(api.Watch(cursor=last[-1].cursor if last else cursor), len(expected) - len(seen))[0], expected)


@scenario
def an_idle_watch_advances_its_cursor():
    """Otherwise a client with a narrow filter would resume from events that are no longer stored."""
    server, api = start()
    stream = api.Watch(queue="other")
    first = next(stream).cursor
    submit(api)
    progress = next(each for each in stream if each.cursor != first)
    same((progress.WhichOneof("content"), int(progress.cursor.split("-")[2])), (None, server.call("/stats")["seq"]))


@scenario
def watch_reports_a_gap():
    server, api = start(config="event_bytes_max = 65536\n")
    old = next(api.Watch()).cursor
    same(next(api.Watch(cursor="0" * 16 + old[16:])).gap.reason, "replaced")
    invalid("after", "(the latest event), not 99999", api.Watch, after=99999)
    seq = server.call("/stats")["seq"]
    until(lambda: submit(api, 1000) and server.request(f"/events?after={seq}&limit=1").status == 410)
    stream = api.Watch(cursor=old)
    same(next(each for each in stream if each.WhichOneof("content")).gap.reason, "evicted")
    task = submit(api)
    same(events(stream, 1)[0][0]["task"], task)


@scenario
def tasks_are_estimated_and_replayed():
    server, api = start(agent=True)
    for _ in range(3):
        api.Wait(id=submit(api, name="n"))
    task = submit(api, name="n", not_before="+1h")
    eta = api.GetEta(id=task)
    same((eta.status, eta.samples), (eta.STATUS_ESTIMATED, 3))
    same(3500 < eta.start.likely.seconds - eta.now.seconds <= 3600, True)
    result = api.WhatIf(add_workers=2, weights={"default": 2}, policy="POLICY_PACK")
    same((result.before.workers, result.after.workers, result.after.waits.started, result.left_out), (1, 3, 3, 1))
    same(api.WhatIf().after.workers, 1)
    fails("NOT_FOUND", "there is no task 99", api.GetEta, id=99)
    fails("INVALID_ARGUMENT", "nobody", api.WhatIf, without=["nobody"])
    usage = api.GetUsage(by="queue", since="2d")
    same(([(row.queue, row.tasks) for row in usage.rows], usage.total.attempts), ([("default", 3)], 3))
    fails("INVALID_ARGUMENT", "a date", api.GetUsage, until="May")


@scenario
def the_methods_work_on_postgresql(database):
    server = Server(database.url)
    until(server.leads)
    server.agent("w")
    api, titan = server.stub(), server.stub("titan.ManagerService")
    watch = api.Watch(after=0, task=1)
    task = shell(api, "echo out; printf result >$DTSS_RESULT", key="k")
    same(output(api.Logs(id=task, follow=True)), b"out\n")
    same_task(server, api.Wait(id=task))
    same((api.GetResult(id=task).data, ids(api), [each.name for each in api.ListWorkers().workers]),
         (b"result", [task], ["w"]))
    same(next(each.event.task for each in watch if each.event.new_state == "succeeded"), task)
    job = titan.SubmitJob(command="echo job").job_id
    api.Wait(id=int(job))
    same([(each.status, each.output) for each in titan.ListJobs().jobs],
         [("COMPLETED", "job\n"), ("COMPLETED", "out\n")])


# ---- Queues and limits ----

@scenario
def queues_and_limits_are_set_and_listed():
    _, api = start()
    queue = api.SetQueue(queue="a/b", settings={"paused": True, "concurrency": 2, "rate": "6/60s", "weight": 3})
    same((queue.name, queue.paused, queue.concurrency, queue.rate, queue.weight), ("a/b", True, 2, "6/m", 3))
    for name in "concurrency", "max_waiting", "weight":
        invalid(f"settings.{name}", f"set remove_{name}", api.SetQueue, queue="a/b", settings={name: 0})
    invalid("settings.concurrency", "set remove_concurrency", api.SetLimit, key="db", settings={"concurrency": 0})
    queue = api.SetQueue(queue="a/b", settings={"remove_concurrency": False, "remove_weight": True})
    same((queue.concurrency, queue.weight), (2, 0))
    queue = api.SetQueue(queue="a/b", settings={"paused": False, "remove_concurrency": True})
    same((queue.paused, queue.concurrency, queue.rate), (False, 0, "6/m"))
    queue = api.SetQueue(queue="a/b", settings={"max_gpu": 0, "max_priority": -1, "fair_by": "owner"})
    same((queue.HasField("max_gpu"), queue.max_priority, queue.fair_by), (True, -1, "owner"))
    fails("INVALID_ARGUMENT", "at most -1 (the queue's cap)", lambda: submit(api, queue="a/b", priority=1))
    same(api.SetQueue(queue="a/b", settings={"default_retries": 2}).default_retries, 2)
    once, unset = (api.Get(id=submit(api, queue="a/b", retry={"attempts_max": count})).spec for count in (1, 0))
    same((once.retry.attempts_max, unset.retry.attempts_max, unset.priority), (1, 3, -1))
    same(api.SetQueue(queue="a/b", settings={"remove_default_retries": True}).default_retries, 0)
    queue = api.SetQueue(queue="a/b", settings={"remove_max_gpu": True, "fair_by": "none"})
    same((queue.HasField("max_gpu"), queue.max_priority, queue.fair_by), (False, -1, ""))
    submit(api, concurrency={"db": 3, "api": 1})
    same([(each.name, each.waiting, each.tasks["all"]) for page in pages(api.ListQueues, limit=1)
          for each in page.queues], [("a/b", 2, 2), ("default", 1, 1)])
    limit, = api.SetLimit(key="db", settings={"concurrency": 5, "shared": True}).limits
    same((limit.concurrency, limit.shared, list(limit.overridden), limit.waiting), (5, True, ["concurrency"], 1))
    same([each.key for page in pages(api.ListLimits, limit=1) for each in page.limits], ["api", "db"])
    invalid("queue", "a name", api.SetQueue, settings={"weight": 1})
    invalid("settings", "at least one setting", api.SetQueue, queue="q")
    invalid("rate", "such as 10/s", api.SetLimit, key="db", settings={"rate": "fast"})


@scenario
def cells_are_added_listed_and_removed():
    _, api = start()
    other = Server("memory", "cell = 1\n")
    same(api.AddCell(url=f"http://127.0.0.1:{other.port}").cell, 1)
    same([(each.name, list(each.cells)) for each in api.SetQueueCells(queue="a/b", cells=[1, 0]).queues],
         [("a/b", [0, 1])])
    same([(each.number, each.state) for each in api.ListCells().cells], [(0, 1), (1, 1)])
    api.SetQueueCells(queue="a/b", cells=[0])
    same(len(api.RemoveCell(cell=1, force=True).cells), 1)
    invalid("cells", "cell numbers", api.SetQueueCells, queue="q")
