# SPDX-License-Identifier: MIT
"""dtss send, and how the other commands show a durable job."""
import contextlib
import json
import os
import re
import sqlite3
import termios
import uuid

from harness import BUILD, Client, Proxy, Scheduler, cleanup, has, same
from harness.durable import Run, record_history, start_run, value_record

LARGE = "123456789012345678901234567890"
DAY_MS = 86400000


def previews(scheduler, task):
    return [each["preview"] for each in scheduler.call(f"/tasks/{task}/messages")["messages"]]


def on_terminal(scheduler, *arguments):
    """Return what dtss prints on a wide terminal, to stdout and to stderr."""
    screen, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (50, 200))
    process = scheduler.spawn(*arguments, stdout=terminal, stderr=terminal)
    os.close(terminal)
    printed = b""
    with contextlib.suppress(OSError), open(screen, "rb", 0) as reader:  # Linux ends the output with EIO.
        while data := reader.read(4096):
            printed += data
    same(process.wait(), 0)
    return printed.decode()


def labelled(text, label):
    return re.findall(rf"(?m)^{label} +(.*)$", text)


def test_each_form_of_recipient_and_value():
    s = Scheduler()
    task = s.call("/tasks", {"handler": "flow", "key": "doc", "queue": "q"})["id"]
    cleanup.write("value.json", '\ufeff{\r\n  "a": "ü"\r\n}\r\n')
    same(s.dtss("send", task, "n", LARGE), f"sent n to task {task}\n")
    s.dtss("send", task, "n", "-5")
    s.dtss("send", task, "n")
    s.dtss("send", "--task-key", "doc", "--queue", "q", "n", "--file", "value.json")
    cleanup.shell(f"echo '[1, 2]' | {BUILD}/dtss --url {s.url} send {task} n -f -")
    same(json.loads(s.dtss("send", "--json", "--key", "k", task, "n", "true")), {"task": task, "repeated": False})
    same(s.dtss("send", "--key", "k", task, "n", "true"), f"task {task} already has a message with key k\n")
    same(previews(s, task), [LARGE, "-5", "null", '{"a":"ü"}', "[1,2]", "true"])
    same([line.partition(";")[0] for line in labelled(s.dtss("show", task), "unread")],
         [f"n: {preview}" for preview in previews(s, task)])


def test_a_ref_addresses_the_job_of_an_outbox_row():
    s = Scheduler()
    sqlite3.connect("app.db").close()
    schema = s.dtss("outbox", "app.db")
    with contextlib.closing(sqlite3.connect("app.db", timeout=60)) as database, database:
        database.executescript(schema)
        database.execute("INSERT INTO dtss_outbox(task, payload) VALUES (?, '{}')", [json.dumps({"name": "flow"})])
        [ref] = database.execute("SELECT lower(hex(ref)) FROM dtss_outbox").fetchone()
    same(s.dtss("send", ref, "n", "1"), "sent n to task 1\n")
    same(s.dtss("send", uuid.UUID(ref), "n", "2"), "sent n to task 1\n")
    same(previews(s, 1), ["1", "2"])


def test_mistakes_send_nothing_and_name_the_fix():
    s = Scheduler()
    task = s.call("/tasks", {"handler": "flow"})["id"]
    cleanup.write("two.json", "1 2")
    for arguments, hint in [((task, "n", "yes"), """'"yes"'"""), ((task, "n", "{ok:true}"), """'{"ok":true}'"""),
                            ((task, "n", '1,"name":"m"'), "is not JSON"), ((task, "n", ""), "is not JSON"),
                            ((task, "n", "-"), "--file -"), ((task, "n", "-f", "two.json"), "one JSON value"),
                            ((task, "n", "1", "-f", "two.json"), "not both"), ((task,), "ID NAME"),
                            (("--task-key", "k", task, "n", "1"), "replaces the ID"),
                            (("--queue", "q", task, "n"), "--queue needs --task-key")]:
        has(s.dtss("send", *arguments, status=2), hint)
    cleanup.shell(f"{BUILD}/dtss --url {s.url} send {task} n <two.json 2>error", status=2)
    has(cleanup.read("error"), "send it with --file -")
    for arguments, error in [((99, "n"), "there is no task 99"), (("doc", "n"), "invalid task ID"),
                             ((task, "n", "-f", "absent"), "absent"), ((task, "n", json.dumps("v" * 65535)), "64 KiB"),
                             (("--task-key", "doc", "n"), 'no task with key "doc" in queue default')]:
        has(s.dtss("send", *arguments, status=1), error)
    same(previews(s, task), [])
    s.dtss("cancel", task)
    has(s.dtss("send", task, "n", status=1), "has already finished")


class Forgetful(Proxy):
    """Loses the first response to a send."""

    has_lost = False

    def allows(self, data, client, is_request):
        if is_request or self.has_lost or b'"repeated"' not in data:
            return True
        self.has_lost = True
        return False


def test_a_lost_response_adds_no_second_message():
    s = Scheduler(token="a-token-of-the-admin")
    task = s.call("/tasks", {"handler": "flow"})["id"]
    proxy = Forgetful(s)
    same(Client(proxy.url, token=s.token).dtss("send", task, "n", "1"), f"sent n to task {task}\n")
    same((proxy.has_lost, previews(s, task)), (True, ["1"]))


def test_show_lists_the_history():
    s = Scheduler()
    run = start_run(s)
    record_history(run)
    s.dtss("send", run.id, "note\u202e", json.dumps("v" * 5000))
    run.suspend("#receive/review#2", message_name="review", timeout_ms=DAY_MS)
    shown = s.dtss("show", run.id)
    same(labelled(shown, "step"),
         ['completed fetch: {"pages":2}', "slept", "submitted summarize: 12, 13", "waited for jobs: 12, 13",
          "charge failed, try 2: OSError: no route", "slept before retrying charge",
          "charge failed: Declined: card <b>\\x1b[31m", "sent done to job: 7", 'received review: {"approved":true}',
          "timed out waiting for message extra"])
    [wait] = s.call(f"/tasks/{run.id}/messages")["waits"]
    same(labelled(shown, "pending"), [f"waiting for message review; since {wait['since']}; until {wait['deadline']}"])
    [message] = labelled(shown, "unread")
    assert message.startswith('note\\xe2\\x80\\xae: "vvv') and len(message) < 300
    same(shown.splitlines()[-1].split("\t")[3], "suspended")
    same(labelled(s.dtss("show", run.id, run.id), "step"), 2 * labelled(shown, "step"))


def test_show_bounds_a_long_history():
    s = Scheduler()
    run = start_run(s)
    run.record(*(value_record(f"s{i}", i) for i in range(200)),
               {"name": "#submit/part/0123456789abcdef#1", "kind": "child", "jobs": list(range(1, 501))})
    for i in range(22):
        s.call(f"/tasks/{run.id}/messages", {"name": "n", "value": i})
    shown = s.dtss("show", run.id)
    steps, messages = labelled(shown, "step"), labelled(shown, "unread")
    same((len(steps), steps[1], steps[-1]),
         (51, "completed s151: 151", "submitted part: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 490 more"))
    has(steps[0], "151 more")
    same(len(messages), 21)
    has(messages[-1], "2 more")


def test_lists_and_explanations_say_what_a_job_waits_for():
    s = Scheduler()
    child = s.submit(hold=True)
    sleeper, receiver, parent = runs = [start_run(s) for _ in range(3)]
    sleeper.suspend("#sleep#1", timeout_ms=DAY_MS)
    receiver.suspend("#receive/review#1", message_name="review")
    parent.suspend("#jobs/0#1", jobs=[child])
    due = s.call(f"/tasks/{sleeper.id}")["due_at"]
    same(s.dtss("ls", "--state", "delayed", "--columns", "reason_code,end,waits").splitlines(),
         [f"sleeping\tsleeping\t{due}", "awaiting_message\twaiting for a message\tmessage",
          "awaiting_jobs\twaiting for other jobs\tjobs"])
    explanations = [on_terminal(s, "why", run.id) for run in runs]
    has(explanations[1], "review", f"dtss send {receiver.id} review JSON")
    same([s.call(f"/tasks/{run.id}/eta")["status"] == "stuck" for run in runs], [False, True, True])
    assert not any("promote" in text for text in explanations)

    follower = s.spawn("logs", "--follow", receiver.id)
    waiter = s.spawn("wait", receiver.id)
    s.dtss("send", receiver.id, "review")
    resumed = Run(s)
    same(resumed.wait("#receive/review#1", message_name="review"), "message")
    resumed.post("complete")
    same(waiter.finish(), ("", ""))
    same(follower.finish(), ("", ""))
