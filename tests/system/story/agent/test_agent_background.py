# SPDX-License-Identifier: MIT
"""A task lasts until the processes of its session have ended."""

import signal
from pathlib import Path
from typing import Any

import pytest

from harness import MovingClock, Scheduler, cleanup, has, is_alive, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

WAITING = "waiting for background processes: "
FOREVER = "tail -f /dev/null & echo $! >pid"


def submit(server: Scheduler, script: str, **task: Any) -> int:
    return server.submit(argv=["sh", "-c", script], cwd=str(Path.cwd()), **task)


def until_waiting(server: Scheduler, task: int, name: str) -> None:
    until(lambda: WAITING + name in server.dtss("why", task), f"task {task} waits for {name}")


@scenario
def a_task_waits_for_its_processes() -> None:
    server = Scheduler()
    worker = server.agent("w", "--slots", 2)
    cleanup.shell("mkfifo a b")
    task = submit(server, "for f in a b; do cat $f >$f.out & done")
    dependent = submit(server, "cat a.out b.out", after=[task])
    until_waiting(server, task, "")
    Path("a").write_text("1\n")
    worker.send_signal(signal.SIGUSR2)
    worker.prints("re-executed")
    until_waiting(server, task, "cat")
    Path("b").write_text("2\n")
    server.wait_state(dependent, "succeeded")
    same((server.dtss("logs", dependent), server.call(f"/tasks/{task}").get("warnings")), ("1\n2\n", None))
    same(server.dtss("run", "--", "sh", "-c", "(sleep 1; echo late) &"), "late\n")


@scenario
def other_processes_are_killed() -> None:
    server = Scheduler()
    server.agent("w")
    cleanup.shell("ln -s $(command -v tail) ssh-agent")
    for script, fields, state, warnings in (
            (FOREVER + "; false", {}, "failed", []),
            (FOREVER, {"allow": ["killed_processes"]}, "succeeded", []),
            (FOREVER, {"labels": {"slurm:user": "ann"}}, "succeeded", ["killed_processes"]),
            (f"setsid {FOREVER}", {}, "succeeded", ["killed_processes"]),
            ("sleep 600 & echo $! >pid", {}, "succeeded", []),
            ("./ssh-agent -f /dev/null & echo $! >pid", {}, "succeeded", [])):
        view = server.wait_state(submit(server, script, retry={"attempts_max": 1}, **fields), state)
        same((script, [warning["code"] for warning in view.get("warnings", [])], is_alive(cleanup.read("pid").strip())),
             (script, warnings, False))


@scenario
def a_stop_is_no_success() -> None:
    server = Scheduler()
    worker = server.agent("w", "--grace", 1)
    view = server.wait_state(submit(server, FOREVER, timeout_ms=1000, retry={"attempts_max": 1}), "failed")
    same((view["reason"], is_alive(cleanup.read("pid").strip())), ("timeout", False))
    task = submit(server, FOREVER)
    until_waiting(server, task, "tail")
    server.dtss("cancel", task)
    until(lambda: not is_alive(cleanup.read("pid").strip()), "the cancellation ends the process")
    task = submit(server, f"[ $DTSS_ATTEMPT = 2 ] || {{ {FOREVER}; }}", retry={"backoff_ms_min": 1})
    until_waiting(server, task, "tail")
    worker.stop()
    server.agent("w")
    same(len(server.wait_state(task, "succeeded")["attempts"]), 2)


@scenario
@pytest.mark.needs("faketime")
def the_wait_ends_after_an_hour() -> None:
    server = Scheduler(config="lease_ms = 36000000\nheartbeat_ms = 200\n")
    clock = MovingClock()
    server.agent("w", "--slots", 2, env={**clock.env, "FAKETIME_DONT_FAKE_MONOTONIC": "0"})
    cleanup.shell("mkfifo gate")
    patient = submit(server, "cat gate &", timeout_ms=7200000)
    task = submit(server, FOREVER, retry={"attempts_max": 3})
    until_waiting(server, patient, "")
    until_waiting(server, task, "tail")
    clock.set(61 / 1440)
    view = server.wait_state(task, "failed")
    same((len(view["attempts"]), is_alive(cleanup.read("pid").strip())), (1, False))
    has(server.dtss("why", task), "killed tail after an hour", "--timeout", "--allow killed_processes")
    Path("gate").write_text("")
    server.wait_state(patient, "succeeded")


@scenario
def a_new_schedule_waits() -> None:
    server = Scheduler()
    server.agent("w")
    server.dtss("schedule", "add", "s", "--every", "1d", "--", "sh", "-c", "(sleep 1; touch done) &")
    server.stop()
    server.start()
    server.dtss("schedule", "fire", "s")
    server.wait_state(1, "succeeded")
    same(Path("done").exists(), True)


@scenario
def a_rehearsal_waits() -> None:
    cleanup.write("flow/w.yaml", """
        tasks:
          make: (sleep 0.2; echo 1 >out) &
          use: {run: test -s out, after: [make]}
        """)
    cleanup.spawn("dtss", "rehearse", "-f", "w.yaml", cwd="flow").finish()
