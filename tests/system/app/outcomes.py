# SPDX-License-Identifier: MIT
"""
Gives the same facts to a real worker of each kind, and expects the same outcomes. Usage: outcomes.py KIND

A payload such as "shutdown-fatal" says when the handler of "end" returns, and how. The handler first creates a file
with that name. A worker shuts down when its standard input ends; the agent does so on SIGTERM.
"""
import os
import subprocess
import sys
from pathlib import Path

from harness import BUILD, Scheduler, same, until

sys.path.append(os.environ["DTSS_PYTHON"])
import dtss  # noqa: E402

HOUR = 3600000
# The cause, control and delay of the first attempt, and the retries that it has used.
EXPECTED = {
    "now-succeed": ("exit", None, 0, 0),
    "now-fail": ("exit", None, 0, 1),
    "now-fatal": ("exit", "fatal", 0, 1),
    "now-retry": ("exit", "retry", HOUR, 1),
    "now-snooze": ("released", "snooze", HOUR, 0),
    "timeout-succeed": ("timeout", None, 0, 1),
    "timeout-fail": ("timeout", None, 0, 1),
    "timeout-fatal": ("timeout", None, 0, 1),
    "timeout-snooze": ("timeout", None, 0, 1),
    "cancel-fail": ("cancel", None, 0, 0),
    "shutdown-succeed": ("released", "snooze", 0, 0),
    "shutdown-fail": ("released", "snooze", 0, 0),
    "shutdown-fatal": ("exit", "fatal", 0, 1),
    "shutdown-retry": ("exit", "retry", HOUR, 1),
    "shutdown-snooze": ("released", "snooze", HOUR, 0),
}
SCRIPT = 'case $0 in *fail) s=1;; *) s=0;; esac; trap "exit $s" TERM; touch "$1/$0"; ' \
         'case $0 in now*) exit $s;; esac; sleep 600 & wait'
kind = sys.argv[1]
scheduler = Scheduler("memory", "heartbeat_ms = 100\n", "--open-loopback")
same(scheduler.submit(tags=["nobody"]), 1)  # A C++ handler notices a shutdown only while it waits for a task.
if kind == "agent":  # A command has no retry control, and cannot snooze.
    cases = {case: ends for case, ends in EXPECTED.items() if case.endswith(("succeed", "fail"))}
    cases["shutdown-fail"] = cases["shutdown-succeed"] = ("released", None, 0, 0)
    worker = scheduler.agent("w", "--slots", 16, "--grace", 1)
else:
    cases = dict(EXPECTED)
    if kind != "c":  # A handler that gets the shutdown as an error may take it for a failure, so its control is void.
        cases.update({case: EXPECTED["shutdown-fail"] for case in cases if case.startswith("shutdown")})
    queue = dtss.open(scheduler.link)
    end = queue.task(name="end", raw=True, retries=1, backoff=3600, timeout=3600)(lambda payload: None)
    program = BUILD / ("app-outcomes" if kind == "c" else "wrapper-" + kind.partition("-")[0])
    worker = scheduler.site.spawn(program, scheduler.link, "outcomes", *kind.split("-")[1:], stdin=subprocess.PIPE)


def submit(case):
    has_timeout = case.startswith("timeout")
    if kind != "agent":  # HTTP has no field for a payload.
        return end.options(timeout=0.3 if has_timeout else 3600).submit(case.encode()).id
    return scheduler.submit(argv=["sh", "-c", SCRIPT, case, os.getcwd()], timeout_ms=300 * has_timeout,
                            retry={"attempts_max": 2, "backoff_ms_min": HOUR, "backoff_ms_max": HOUR})


def outcome(case):
    """Return None until the first attempt has ended."""
    task = scheduler.call(f"/tasks/{ids[case]}")
    for first in task["attempts"][:1]:
        if first["state"] == "ended":
            return first["cause"], first.get("control"), first.get("delay_ms", 0), task.get("failed_count", 0)


ids = {case: submit(case) for case in cases}
until(lambda: all(Path(case).exists() for case in cases if not case.startswith("timeout")), "the handlers begin")
scheduler.dtss("cancel", ids["cancel-fail"])
until(lambda: all(outcome(case) for case in cases if not case.startswith("shutdown")), "the other attempts have ended")
if kind == "agent":
    worker.terminate()
else:
    worker.stdin.close()
worker.finish()
for case, expected in cases.items():
    same((case, until(lambda: outcome(case), f"{case} has ended")), (case, expected))
