# SPDX-License-Identifier: MIT
"""The OpenTelemetry and Sentry recipes of dtss_python_handlers(7), with the real SDKs and local exporters."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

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


@pytest.fixture(params=["threads", "processes"])
def run(request, tmp_path):
    """Run a recipe with one more job, which snoozes once. Return the JSON values that it prints."""
    def run(title):
        recipe = re.search(rf"\.Ss {title}\n.*?\.Bd -literal.*?\n(.*?)\.Ed", PAGE, re.S)[1]
        recipe = "import os\n" + recipe.replace("q.work(", SNOOZES_ONCE + "q.work(")
        if request.param == "processes":
            recipe = recipe.replace("dtss.open()", "dtss.open('jobs.db')").replace("q.work(", "q.work(processes=1, ")
        (tmp_path / "recipe.py").write_text(recipe)
        env = {name: value for name, value in os.environ.items() if not name.startswith(("SENTRY_", "OTEL_"))}
        output = subprocess.run([sys.executable, "recipe.py"], cwd=tmp_path, env=env, stdout=subprocess.PIPE, text=True,
                                check=True, timeout=120).stdout
        return json.loads("[" + output.replace("}\n{", "},{") + "]")
    return run


def test_a_job_continues_the_trace_of_its_submitter(run):
    request, resize, *polls = run("OpenTelemetry")
    assert (request["name"], resize["name"], resize["kind"]) == ("request", "resize", "SpanKind.CONSUMER")
    assert resize["context"]["trace_id"] == request["context"]["trace_id"]
    assert resize["parent_id"] == request["context"]["span_id"]
    assert resize["attributes"]["messaging.message.id"] == "1"
    assert [(span["parent_id"], span["status"]["status_code"]) for span in polls] == [(None, "UNSET")] * 2


def test_sentry_gets_one_event_for_a_failure_and_none_for_a_snooze(run):
    event, = run("Sentry")
    assert event["exception"]["values"][-1]["type"] == "ZeroDivisionError"
    assert event["tags"] == {"task": "divide", "job": 1}
