# SPDX-License-Identifier: MIT
"""The OpenTelemetry and Sentry examples of dtss_python_handlers(7), with the real SDKs and local exporters."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import dtss
import pytest

PAGE = (Path(__file__).parents[3] / "man/dtss_python_handlers.7").read_text()
SNOOZES_ONCE = '''
@q.task(name="poll")
def poll():
    if not os.path.exists("polled"):
        open("polled", "w").close()
        raise dtss.Snooze(0)

poll.submit()
'''
WORKFLOW = '''
leaf = q.task(name="leaf")(lambda: None)

@q.task(name="child")
async def child():
    leaf.submit()

@q.task(name="flow", durable=True)
def flow():
    dtss.sleep(0.05)
    child.submit().result()
'''
WITH_A_TRACE = "flow.submit()\n"
WITHOUT_A_TRACE = '''
hooks, q._hooks.on_submit = q._hooks.on_submit, []
flow.submit()
q._hooks.on_submit = hooks
'''
FAILS_IN_ANOTHER_TRACE = '''
broken = q.task(name="broken")(lambda: 1 / 0)
with trace.get_tracer("shop").start_as_current_span("other"):
    broken.options(headers={"traceparent": f"00-{'a' * 32}-{'b' * 16}-01"}).submit()
'''
PRINTS_TRANSACTIONS = '''
def print_transaction(self, envelope):
    if event := envelope.get_transaction_event():
        print(json.dumps(event))

Console.capture_envelope = print_transaction
'''
BUFFERS_A_MESSAGE = '''
buffered, send = [], Console.capture_envelope
Console.capture_envelope = lambda self, envelope: buffered.append(envelope)
Console.flush = lambda self, *arguments, **options: [send(self, buffered.pop()) for _ in list(buffered)]
q.task(name="note")(lambda: sentry_sdk.capture_message("buffered")).submit()
'''
FAILS_IN_EVERY_WAY = '''
import asyncio, ctypes, resource, time

@q.task(name="exception", retries=1, backoff=0.001)
def exception():
    raise KeyError()

@q.task(name="retry", retries=1)
def retry():
    raise dtss.Retry(after=0)

@q.task(name="fatal", retries=1)
def fatal():
    raise dtss.Fatal()

@q.task(name="unlisted", retries=1, retry_on=OSError)
def unlisted():
    raise KeyError()

@q.task(name="async_timeout", retries=1, backoff=0.001, timeout=0.1)
async def async_timeout():
    await asyncio.sleep(60)

if q.path:
    @q.task(name="timeout", retries=1, backoff=0.001, timeout=0.1)
    def timeout():
        try:
            time.sleep(60)
        finally:
            raise OSError("the cleanup fails too")

    @q.task(name="crash", retries=1, backoff=0.001)
    def crash():
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        ctypes.string_at(0)

for task in list(q.tasks.values())[1:]:
    task.submit()
'''


@pytest.fixture(params=["threads", "processes"])
def run(request, tmp_path):
    """Run a recipe with more jobs, by default one that snoozes once. Return the JSON values that it prints."""
    def run(title, more=SNOOZES_ONCE, replace=("", "")):
        recipe = re.search(rf"\.Ss {title}\n.*?\.Bd -literal.*?\n(.*?)\.Ed", PAGE, re.S)[1]
        recipe = "import os\n" + recipe.replace(*replace).replace("q.work(", more + "q.work(")
        if request.param == "processes":
            recipe = recipe.replace("dtss.open()", "dtss.open('jobs.db')").replace("q.work(", "q.work(processes=1, ")
        (tmp_path / "recipe.py").write_text(recipe)
        env = {name: value for name, value in os.environ.items() if not name.startswith(("SENTRY_", "OTEL_"))}
        output = subprocess.run([sys.executable, "-u", "recipe.py"], cwd=tmp_path, env=env, stdout=subprocess.PIPE,
                                text=True, check=True, timeout=120).stdout
        return json.loads("[" + output.replace("}\n{", "},{") + "]")
    return run


def test_a_job_continues_the_trace_of_its_submitter(run):
    request, submit, resize, *polls = run("OpenTelemetry")
    assert (request["name"], resize["name"], resize["kind"]) == ("request", "resize", "SpanKind.CONSUMER")
    assert resize["context"]["trace_id"] == request["context"]["trace_id"]
    assert resize["parent_id"] == request["context"]["span_id"]
    assert resize["attributes"]["messaging.message.id"] == "1"
    assert (submit["name"], submit["parent_id"]) == ("submit poll", None)
    expected = submit["context"]["span_id"], "UNSET"
    assert [(span["parent_id"], span["status"]["status_code"]) for span in polls] == [expected] * 2


@pytest.mark.parametrize("submit", [WITH_A_TRACE, WITHOUT_A_TRACE], ids=["traced", "untraced"])
def test_a_trace_follows_a_workflow_through_its_waits_and_children(run, submit):
    spans = [span for span in run("OpenTelemetry", WORKFLOW + submit) if span["name"] in ("flow", "child", "leaf")]
    runs = [span for span in spans if span["name"] == "flow"]
    child, leaf = (next(span for span in spans if span["name"] == name) for name in ("child", "leaf"))
    assert len(spans) == len(runs) + 2 and len({span["context"]["trace_id"] for span in spans}) == 1
    assert [span["attributes"].get("dtss.paused") for span in runs] == [True] * (len(runs) - 1) + [None]
    assert len(runs) > 1 and {span["status"]["status_code"] for span in spans} == {"UNSET"}
    assert child["parent_id"] in [span["context"]["span_id"] for span in runs]
    assert leaf["parent_id"] == child["context"]["span_id"]


def test_a_failure_marks_its_span_and_a_header_chooses_the_parent(run):
    span, = [span for span in run("OpenTelemetry", FAILS_IN_ANOTHER_TRACE) if span["name"] == "broken"]
    assert span["status"]["status_code"] == "ERROR"
    assert (span["context"]["trace_id"], span["parent_id"]) == ("0x" + "a" * 32, "0x" + "b" * 16)


@pytest.mark.parametrize("submit", [WITH_A_TRACE, WITHOUT_A_TRACE], ids=["traced", "untraced"])
def test_a_sentry_trace_follows_a_workflow_and_a_wait_is_no_error(run, submit):
    events = run("Sentry", PRINTS_TRANSACTIONS + WORKFLOW + submit, ("Console())", "Console(), traces_sample_rate=1)"))
    events = [event for event in events if event["transaction"] != "divide"]
    names = [event["transaction"] for event in events]
    assert names.count("flow") > 1 and names.count("child") == names.count("leaf") == 1
    assert len({event["contexts"]["trace"]["trace_id"] for event in events}) == 1
    assert {event["contexts"]["trace"].get("status", "ok") for event in events} == {"ok"}


def test_a_second_call_is_refused():
    q = dtss.open()
    for use in q.use_opentelemetry, q.use_sentry:
        use()
        with pytest.raises(dtss.Error, match="already called"):
            use()


def test_spans_that_wait_in_a_batch_are_exported_once(run):
    spans = run("OpenTelemetry", replace=("SimpleSpanProcessor", "BatchSpanProcessor"))
    assert sorted(span["name"] for span in spans) == ["poll", "poll", "request", "resize", "submit poll"]


def test_sentry_sends_a_message_that_waits_in_its_transport(run):
    events = run("Sentry", BUFFERS_A_MESSAGE)
    assert [event["message"] for event in events if "message" in event] == ["buffered"]


def test_sentry_gets_one_event_for_a_failure_and_none_for_a_snooze(run):
    event, = run("Sentry")
    assert event["exception"]["values"][-1]["type"] == "ZeroDivisionError"
    assert event["tags"] == {"task": "divide", "job": 1}


def test_sentry_gets_one_event_for_each_job_that_fails_for_good(run, request):
    names = [event.get("tags", {}).get("task") or re.search(r"\((\w+)\)", event["logentry"]["formatted"])[1]
             for event in run("Sentry", FAILS_IN_EVERY_WAY)]
    more = ["timeout", "crash"] if request.node.callspec.params["run"] == "processes" else []
    assert sorted(names) == sorted(["divide", "exception", "retry", "fatal", "unlisted", "async_timeout", *more])
