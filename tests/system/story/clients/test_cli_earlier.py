# SPDX-License-Identifier: MIT
"""Commands that worked under an earlier release, and must keep their result and exit status.

A scenario whose name ends in "warns" checks the warning. All others also pass with DTSS_BUILD set to a build of 0.4.
"""

import json
from pathlib import Path

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

HOLD_UNTIL_GO = ["sh", "-c", "touch busy; until [ -e go ]; do sleep 0.05; done; rm busy"]


def start(*agent_options, config=""):
    scheduler = Scheduler(config=config)
    scheduler.agent("one", *agent_options)
    return scheduler


@scenario
def age_is_the_time_since_submission():
    s = start()
    s.dtss("submit", "--hold", "true")
    s.dtss("submit", "--hold", "true")
    s.dtss("submit", "--wait", "true")

    def times():
        return [line.split("\t") for line in s.dtss("ls", "--columns", "age,runtime").splitlines()]

    held, _, finished = times()
    same((held[0] != "-", held[1]), (True, "-"))
    same(s.dtss("ls", "--sort", "age", "--columns", "id"), "3\n2\n1\n")
    until(lambda: times()[2][0] != finished[0], "a finished task grows older")
    same(times()[2][1], finished[1])


def start_with_removed_index():
    """Array 1 of group g has lost task 3, its index 1."""
    s = start()
    s.dtss("submit", "--wait", "--group", "g", "--array", "0-2", "--artifact", "part", "--",
           "sh", "-c", 'echo $DTSS_ARRAY_INDEX | tee part "$DTSS_RESULT"')
    s.dtss("rm", 3)
    return s


@scenario
def the_rest_of_an_array_is_read_after_a_removal():
    s = start_with_removed_index()
    allow = "--allow", "doubtful_dependency"
    same(s.dtss("run", *allow, "--after", 1, "--", "sh", "-c", 'cat "$DTSS_RESULTS"/1/*'), "0\n2\n")
    s.dtss("submit", *allow, "--wait", "--array", "0-2", "--after", "each:1", "true")
    for selection in ["--array", 1], ["--group", "g"], ["-f", 1]:
        same(sorted(line[-1] for line in s.spawn("logs", *selection).finish(1)[0].splitlines()), ["0", "2"])
    for operand in 1, "g":
        s.dtss("artifacts", operand, "--to", f"to-{operand}", status=1)
        same(sorted(part.read_text() for part in Path(f"to-{operand}").rglob("part")), ["0\n", "2\n"])


@scenario
def a_dependent_runs_after_all_indices_were_removed():
    s = start()
    s.dtss("submit", "--wait", "--array", "0-1", "true")
    s.dtss("rm", 2, 3)
    same(s.dtss("run", "--after", 1, "echo", "ran"), "ran\n")


@scenario
def reading_an_incomplete_array_warns():
    s = start_with_removed_index()
    for command in ["logs", "--array", 1], ["logs", "--group", "g"], ["logs", "-f", 1], ["artifacts", 1]:
        has(s.spawn(*command).finish(1 if command[0] == "logs" else 0)[1],
            "warning: the output is incomplete, because 1 of the 3 indices of array 1")
    for dependent, index in (["--after", 1], ""), (["--array", "1", "--after", "each:1"], "[1]"):
        task = s.spawn("submit", "--wait", *dependent, "true").finish(1)[0].strip()
        has(s.dtss("logs", "--stderr", task + index), "the results of array 1 are incomplete")
    task = s.dtss("submit", "--wait", "--array", "0", "--after", "each:1", "true").strip()
    same(s.call(f"/tasks/{task}").get("warnings"), None)


def check_that_a_notification_waits(s, why):
    s.dtss("submit", "--", *HOLD_UNTIL_GO)
    until(Path("busy").exists, "the first task runs")
    s.dtss("submit", "--hold", "--notify-run", "test ! -e busy", "true")
    s.dtss("cancel", 2)
    same(json.loads(s.dtss("why", "--json", 3))["why"], why)
    Path("go").touch()
    s.dtss("wait", 1, 3)


@scenario
def a_notification_respects_the_concurrency_of_its_queue():
    s = start("--slots", "2")
    s.dtss("queue", "set", "default", "--concurrency", 1)
    check_that_a_notification_waits(s, "queue_concurrency")


@scenario
def a_notification_respects_a_single_slot():
    check_that_a_notification_waits(start("--slots", "1"), "busy")


@scenario
def null_is_an_item():
    s = start()
    tasks = {"list": 'echo null >"$DTSS_RESULT"',
             "each": {"for_each": "list", "run": 'echo "$DTSS_ITEM" >item', "allow": ["literal_value"]}}
    Path("w.json").write_text(json.dumps({"tasks": tasks}))
    s.dtss("submit", "--wait", "-f", "w.json")
    same(Path("item").read_text(), "null\n")


@scenario
def a_program_may_be_named_like_a_unit_or_a_schedule():
    s = start()
    Path("bin").mkdir()
    Path("bin/hours").symlink_to("/bin/echo")
    same(s.dtss("run", "--env", f"PATH={Path('bin').resolve()}", "--timeout", 60, "hours", "ran"), "ran\n")
    for name in "nightly", "sync":
        s.dtss("schedule", "add", name, "--every", "1d", "--", "true")
    has(s.dtss("schedule", "edit", "nightly", "sync", status=1), "put -- before it")
    same(s.call("/schedules/nightly")["task"]["argv"], ["true"])
    s.dtss("schedule", "edit", "nightly", "--", "sync")
    same(s.call("/schedules/nightly")["task"]["argv"], ["sync"])
