# SPDX-License-Identifier: MIT
"""Send, GetMailbox and ListSteps."""
from harness import same
from harness.durable import HISTORY, record_history, start_run, value_record
from methods import invalid, plain, plain_json
from stubs import Server, fails

NUMBERS = '{"a":[9007199254740993,123456789012345678901234567890,1.0],"b":"\\"ü"}'


def test_send_and_read_messages():
    server = Server("memory")
    api = server.stub()
    run = start_run(server, key="doc")
    same(plain(api.Send(id=run.id, name="n", value=NUMBERS, key="k")), {"task": run.id})
    assert api.Send(task_key="doc", name="n", value=NUMBERS, key="k").repeated
    step = [("dtss-lease", run.lease), ("dtss-step", "%23send")]
    same([api.Send(id=run.id, name="own", metadata=step).repeated for _ in range(2)], [False, True])
    run.suspend("#receive/review#1", message_name="review", timeout_ms=86400000)
    mailbox = api.GetMailbox(id=run.id)
    same([message.value for message in mailbox.messages], [NUMBERS, "null"])
    same(mailbox.waits[0].deadline.seconds - mailbox.waits[0].since.seconds, 86400)
    same(plain(api.GetMailbox(id=run.id, limit=1, values="VALUES_NO")),
         plain_json(server.call(f"/tasks/{run.id}/messages?limit=1&values=no")))
    same(plain(api.Get(id=run.id))["attempts"][-1]["control"], "suspend")

    invalid("value", "JSON", api.Send, id=run.id, name="n", value="yes")
    invalid("name", "string", api.Send, id=run.id)
    invalid("id", "exactly one", api.Send, name="n")
    invalid("id", "exactly one", api.Send, id=run.id, task_key="doc", name="n")
    fails("NOT_FOUND", "no task 99", api.Send, id=99, name="n")
    large = '"%s"' % ("v" * 65534)
    fails("RESOURCE_EXHAUSTED", "unread", lambda: [api.Send(id=run.id, name="n", value=large) for _ in range(17)])
    api.Cancel(id=run.id)
    fails("FAILED_PRECONDITION", "finished", api.Send, id=run.id, name="n")


def test_steps_are_those_of_the_http_api():
    server = Server("memory")
    api = server.stub()
    run = start_run(server)
    record_history(run)
    same(plain(api.ListSteps(id=run.id)), plain_json(server.call(f"/tasks/{run.id}/steps")))
    run.record(*(value_record(f"s{i}", i) for i in range(1000)))
    first = api.ListSteps(id=run.id)
    second = api.ListSteps(id=run.id, after=first.next)
    same((len(first.steps), len(second.steps), second.next), (1000, len(HISTORY), 0))
    last = api.ListSteps(id=run.id, last=1)
    same(([step.text for step in last.steps], last.omitted), (["completed s999"], 999 + len(HISTORY)))
