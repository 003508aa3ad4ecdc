# SPDX-License-Identifier: MIT
"""S71: a command with --no-requeue that may have started does not start again."""

import signal
from pathlib import Path

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

# Like a rule of a pipeline, it takes an existing output for a complete one.
RULE = 'echo >>"$1.starts"; test -e "$1" && exit 0; seq 4 >"$1"; exec sleep 600'


def interrupt(how, cause, wording):
    s = Scheduler()
    agent = s.agent("w", "--slots", 2, "--grace", 1)
    command = "--cwd", Path.cwd(), "--", "sh", "-c", RULE, "sh"
    plain = int(s.dtss("submit", *command, "plain"))
    run = s.spawn("run", "--no-input", "--no-requeue", "--retries", 2, *command, "guarded")
    until(lambda: Path("plain").exists() and Path("guarded").exists())
    guarded = plain + 1
    s.wait_state(guarded, "running")
    how(agent)
    s.agent("w", "--slots", 2)
    s.wait_state(plain, "succeeded")  # with a partial output
    task = s.wait_state(guarded, "failed")
    same((task["cause"], task["reason"], len(task["attempts"])), (cause, cause, 1))
    has(run.finish(125 if cause == "lost" else 143)[1], wording)
    has(s.dtss("why", guarded), cause, "no_requeue")
    has(s.dtss("show", guarded), cause, "no_requeue")
    same(Path("guarded.starts").read_text(), "\n")
    same(s.wait_state(int(s.dtss("retry", guarded)), "succeeded")["no_requeue"], True)


@scenario
def a_killed_agent():
    interrupt(lambda agent: agent.kill(), "lost", "lost with its worker")


@scenario
def a_shutdown():
    interrupt(lambda agent: (agent.send_signal(signal.SIGTERM), agent.finish()), "released", "released by the worker")


@scenario
def own_failures_are_retried():
    s = Scheduler()
    s.agent("w")
    rule = {"on": ["exit"], "exit_min": 7, "exit_max": 7, "action": "ignore"}
    task = s.submit(argv=["sh", "-c", "case $DTSS_ATTEMPT in 1) exit 7;; 2) exit 1;; esac"], no_requeue=True,
                    retry={"attempts_max": 2, "backoff_ms_min": 1, "rules": [rule]})
    same(len(s.wait_state(task, "succeeded")["attempts"]), 3)
