# SPDX-License-Identifier: MIT
"""The routes that send messages, and that list the waits, messages and steps of a job."""
import pytest

from harness import Scheduler, has, same
from harness.durable import HISTORY, Run, record_history, start_run, value_record

NUMBERS = "[9007199254740993,123456789012345678901234567890,0.1,1.0,-0.0,1e-7]"
DAY_MS = 86400000
MIB = 1 << 20


def refusal(scheduler, path, body=None, **options):
    response = scheduler.request(path, body, **options)
    return response.status, response.value["reason"], response.value["error"]


def unread(scheduler, task, query=""):
    return scheduler.call(f"/tasks/{task}/messages?{query}")["messages"]


def pages(scheduler, task, query=""):
    result = [scheduler.call(f"/tasks/{task}/steps?{query}")]
    while "next" in result[-1]:
        result.append(scheduler.call(f"/tasks/{task}/steps?after={result[-1]['next']}&{query}"))
    return result


def names(*some_pages):
    return [step["name"] for page in some_pages for step in page["steps"]]


def test_a_message_keeps_its_text_and_acts_once():
    s = Scheduler()
    task = s.call("/tasks", {"handler": "flow", "key": "doc", "queue": "q"})["id"]
    body = '{"name":"n", "key":"k", "value": %s}' % NUMBERS.replace(",", " ,\n")
    same(s.call(f"/tasks/{task}/messages", body), {"task": task, "repeated": False})
    same(s.call(f"/tasks/{task}/messages", body), {"task": task, "repeated": True})
    for _ in range(2):
        same(s.call("/messages", {"task_key": "doc", "queue": "q", "name": "ü"}, headers={"Idempotency-Key": "a/1"}),
             {"task": task, "repeated": False})
    has(s.request(f"/tasks/{task}/messages").text, f'"value":{NUMBERS}')
    first, second = unread(s, task)
    same((first["number"], first["preview"], second["name"], second["value"]), (1, NUMBERS, "ü", None))
    short = s.call(f"/tasks/{task}/messages?limit=1&values=no")
    same((short["omitted"], [set(each) for each in short["messages"]]), (1, [{"number", "name", "sent", "preview"}]))


def test_each_refusal_of_a_send_names_its_cause():
    s = Scheduler()
    task = s.call("/tasks", {"handler": "flow", "key": "doc"})["id"]
    own = f"/tasks/{task}/messages"
    for path, body, field in [(own, {}, "name"), (own, {"name": ""}, "name"), (own, {"name": "n" * 129}, "name"),
                              (own, {"name": "n", "key": ""}, "key"), (own, {"name": "n", "key": "k" * 256}, "key"),
                              (own, {"name": "n", "task_key": "doc"}, "task_key"),
                              (own, {"name": "n", "value": "v" * 65535}, "value"),
                              ("/messages", {"name": "n", "queue": "q"}, "task_key"),
                              ("/messages", {"name": "n", "task_key": "doc", "ref": "ab"}, "ref"),
                              ("/messages", {"name": "n", "ref": "no ref"}, "ref")]:
        response = s.request(path, body)
        same((body, response.status, response.value.get("field")), (body, 400, field))
    for body in "", "[]", '{"name":"n","value":yes}':
        same(s.request(own, body).status, 400)
    same(refusal(s, "/tasks/99/messages", {"name": "n"}), (404, "NOT_FOUND", "there is no task 99"))
    same(refusal(s, "/tasks/99/messages"), (404, "NOT_FOUND", "there is no task 99"))
    same(refusal(s, "/messages", {"name": "n", "task_key": "doc", "queue": "q"}),
         (404, "NOT_FOUND", 'there is no task with key "doc" in queue q'))
    same(unread(s, task), [])

    statuses = [s.request(own, {"name": "n", "value": "v" * 65534}).status for _ in range(17)]
    same((statuses[:15], statuses[-1]), ([200] * 15, 429))
    same(refusal(s, own, {"name": "n", "value": "v" * 65534})[:2], (429, "mailbox_full"))
    s.call(f"/tasks/{task}/cancel", "")
    same(refusal(s, own, {"name": "n"}),
         (409, "task_finished", f"task {task} has already finished, so it cannot receive messages"))
    same(len(unread(s, task, "values=no")), statuses.count(200))


def test_a_step_makes_a_request_of_a_job_act_once():
    s = Scheduler()
    run = start_run(s)
    headers = {"Dtss-Lease": run.lease, "Dtss-Step": "%23submit/%C3%BC%231"}
    child = s.call("/tasks", {"handler": "child"}, headers=headers)["id"]
    same(s.call("/tasks", {"handler": "child"}, headers={**headers, "Dtss-Step": "#submit/%c3%bc#1"})["id"], child)
    assert s.call("/tasks", {"handler": "child"}, headers={**headers, "Dtss-Step": "other"})["id"] != child
    sends = [s.call(f"/tasks/{child}/messages", {"name": "n"}, headers={**headers, "Dtss-Step": "send"})
             for _ in range(2)]
    same([each["repeated"] for each in sends], [False, True])
    for wrong in ({"Dtss-Step": "alone"}, *({**headers, "Dtss-Step": text} for text in ("%", "%0", "a%00", "s" * 256)),
                  {**headers, "Content-Type": "application/x-ndjson"}):
        response = s.request("/tasks", '{"handler":"child"}', headers=wrong)
        same((wrong, response.status, response.value["field"]), (wrong, 400, "Dtss-Step"))


def test_the_history_is_worded_and_a_reader_gets_no_values():
    s = Scheduler(token="a-token-of-the-admin")
    run = start_run(s)
    record_history(run)
    s.call(f"/tasks/{run.id}/messages", {"name": "note", "value": "private"})
    assert run.wait("#sleep/remind#1", timeout_ms=DAY_MS) == "suspend"
    child = s.call("/tasks", {"handler": "child"})["id"]
    assert run.wait("#jobs/0#1", jobs=[child]) == "suspend"
    run.suspend("#receive/review#2", message_name="review")

    steps = s.call(f"/tasks/{run.id}/steps")["steps"]
    same([step["text"] for step in steps], HISTORY)
    same([step["jobs"] for step in steps if "jobs" in step], [[12, 13], [12, 13], [7]])
    same([step["preview"] for step in steps if "preview" in step], ['{"pages":2}', '{"approved":true}'])
    same([steps[4][member] for member in ("kind", "error_type", "error")], ["failed_try", "OSError", "no route"])
    sleep, jobs, message = s.call(f"/tasks/{run.id}/messages")["waits"]
    same([wait["text"] for wait in (sleep, jobs, message)],
         ["sleeping (remind)", "waiting for jobs", "waiting for message review"])
    assert sleep["deadline"] > sleep["since"] and "deadline" not in message
    same((jobs["jobs"], jobs["job_count"], message["message_name"]), ([child], 1, "review"))
    attempt = s.call(f"/tasks/{run.id}")["attempts"][-1]
    same([attempt.get(member) for member in ("control", "delay_ms", "err")], ["suspend", None, None])

    reader = s.call("/tokens", {"name": "viewer", "role": "reader"})["token"]
    same(s.call(f"/tasks/{run.id}/steps", token=reader)["steps"],
         [{member: step[member] for member in step if member != "preview"} for step in steps])
    same([set(each) for each in s.call(f"/tasks/{run.id}/messages", token=reader)["messages"]],
         [{"number", "name", "sent"}])


def test_a_key_is_looked_up_among_the_senders_tasks():
    s = Scheduler(token="a-token-of-the-admin")
    owner = s.call("/tokens", {"name": "app", "role": "submitter"})["token"]
    task = s.call("/tasks", {"handler": "flow", "key": "doc"}, token=owner)["id"]
    same(s.call("/messages", {"task_key": "doc", "name": "n"}, token=owner)["task"], task)
    has(refusal(s, "/messages", {"task_key": "doc", "name": "n"})[2], "another owner by its ID")


def test_many_and_large_steps_come_in_pages():
    s = Scheduler()
    run = start_run(s)
    expected = []
    for part in range(3):
        records = [value_record(f"large{part}", "v" * (2 * MIB - 2)),
                   *(value_record(f"small{part}/{i}", i) for i in range(5000))]
        run.record(records[0])
        run.record(*records[1:])
        expected += [record["name"] for record in records]
    same(names(*pages(s, run.id)), expected)
    limited = pages(s, run.id, "limit=1000")
    same((names(*limited), max(len(page["steps"]) for page in limited)), (expected, 1000))
    first = limited[0]["steps"][0]
    assert first["bytes"] == 2 * MIB and len(first["preview"].encode()) <= 200
    for count in 1, 1000:
        last = s.call(f"/tasks/{run.id}/steps?last={count}")
        same((names(last), last["omitted"], "next" in last), (expected[-count:], len(expected) - count, False))
    for query, field in ("last=1&limit=1", "last"), ("last=1001", "last"), ("limit=0", "limit"), ("after=99", "after"):
        response = s.request(f"/tasks/{run.id}/steps?{query}")
        same((query, response.status, response.value["field"]), (query, 400, field))


def test_a_fan_out_is_a_few_bounded_entries():
    s = Scheduler()
    run = start_run(s)
    ids = list(range(1000, 1300))
    run.record({"name": "#submit/a/b/0123456789abcdef#1", "kind": "child", "jobs": ids},
               {"name": "#jobs/0123456789abcdef#1", "kind": "wait", "verdict": "jobs_ended"},
               *(value_record(f"#result/{job}", job) for job in ids[:-1]),
               {"name": f"#result/{ids[-1]}", "kind": "error", "error": "é" * 5000})
    for query in "", "last=3", "limit=1":
        steps = [step for page in pages(s, run.id, query) for step in page["steps"]]
        same([(step["text"], step["job_count"], step["jobs"]) for step in steps],
             [("submitted a/b", 300, ids[:100]), ("waited for jobs", 299, ids[:100]),
              ("an awaited job failed", 1, ids[-1:])])
        assert 1000 < len(steps[-1]["error"].encode()) <= 1024


@pytest.mark.parametrize("order", [1, -1], ids=["verdict_first", "results_first"])
def test_each_wait_for_jobs_is_one_entry(order):
    s = Scheduler()
    run = start_run(s)
    for job in 11, 12:
        verdict = {"name": f"#jobs/{job}#1", "kind": "wait", "verdict": "jobs_ended"}
        run.record(*[verdict, value_record(f"#result/{job}", 0)][::order])
    run.record({"name": "charge", "kind": "error", "error": "declined \t\r\n"})
    for query in "", "last=3", "limit=1":
        *waits, failure = [step for page in pages(s, run.id, query) for step in page["steps"]]
        same([(step["verdict"], step["jobs"]) for step in waits], [("jobs_ended", [11]), ("jobs_ended", [12])])
        same(failure["error"], "declined")


@pytest.mark.parametrize("first", [value_record("large", "v" * MIB),
                                   {"name": "a", "kind": "error", "error": "no"}], ids=["large", "error"])
def test_any_record_makes_a_retry_with_new_arguments_ask(first):
    s = Scheduler()
    run = start_run(s, args={"a": 1})
    run.record(first)
    run.post("fail", error="no", retry=False)
    s.wait_state(run.id, "failed")
    same(refusal(s, f"/tasks/{run.id}/retry-with", {"args": {"a": 2}})[:2], (409, "task_has_steps"))
    retry = s.call(f"/tasks/{run.id}/retry-with", {"args": {"a": 2}, "steps": "keep"})["id"]
    same(s.call(f"/tasks/{run.id}/messages", {"name": "n"})["task"], retry)
    same((Run(s).id, names(*pages(s, retry))), (retry, [first["name"]]))
