# SPDX-License-Identifier: MIT
"""S13: a worker whose connection has closed gets no new task, and keeps its leases."""
import os
import sys
from typing import Any, Callable, Dict

import pytest

from harness import Client, Proxy, Scheduler, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

# Silence alone changes nothing during a test.
PATIENT = "heartbeat_ms = 200\nsuspicious_ms = 600000\noffline_ms = 600000\nlease_ms = 600000\n"
PROGRAM = """
import dtss, sys, time
q = dtss.open(sys.argv[1])
q.task(name="h", raw=True)(lambda payload: time.sleep(600) if payload else None)
q.work(threads=2, name="w")
"""
LONG_COMMAND, COMMAND = {"argv": ["sleep", "600"]}, {"argv": ["true"]}
LONG_JOB, JOB = {"handler": "h", "args": "long"}, {"handler": "h"}


class NoLinks(Proxy):
    """Like many load balancers, it forwards only plain HTTP requests."""

    def __init__(self, target: Scheduler) -> None:
        self.unanswered: Dict[Any, bytes] = {}  # the last part of each connection's request
        super().__init__(target)

    def allows(self, data: bytes, client: Any, is_request: bool) -> bool:
        self.unanswered[client] = data if is_request else b""
        return not is_request or (b"\0" not in data and b"upgrade:" not in data.lower())


def start(config: str = PATIENT) -> Scheduler:
    return Scheduler("memory", config, "--open-loopback")


def start_program(client: Client) -> Any:
    return cleanup.spawn(sys.executable, "-c", PROGRAM, client.link, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})


def submit(scheduler: Scheduler, task: Dict[str, Any]) -> int:
    return int(scheduler.call("/tasks", task)["id"])


def await_status(scheduler: Scheduler, status: str) -> None:
    until(lambda: [each["status"] for each in scheduler.call("/workers")["workers"]] == [status], f"it is {status}")


def check_closed(scheduler: Scheduler, running: int, close: Callable[[], None], task: Dict[str, Any]) -> int:
    """Return the ID of a task that was submitted after the connection had closed."""
    scheduler.wait_state(running, "running")
    close()
    await_status(scheduler, "suspicious")
    waiting = submit(scheduler, task)
    has(scheduler.dtss("why", waiting), "all matching workers are unavailable", "is not responding")
    same(scheduler.call(f"/tasks/{waiting}").get("attempts", []), [])
    same(scheduler.call(f"/tasks/{running}")["state"], "running")
    return waiting


@scenario
def an_agent_loses_its_link() -> None:
    """The proxy stands for a killed container. After a kill of the agent alone, its guard would report that."""
    scheduler = start()
    proxy = Proxy(scheduler)
    agent = Client(proxy.url).agent("w", "--slots", 2)
    until(lambda: "link to the scheduler established" in agent.log())
    check_closed(scheduler, submit(scheduler, LONG_COMMAND), proxy.close, COMMAND)


@scenario
def an_agent_loses_its_poll() -> None:
    scheduler = start(PATIENT.replace("= 200", "= 60000"))
    proxy = NoLinks(scheduler)
    Client(proxy.url).agent("w", "--slots", 2)

    def is_waiting(request: bytes) -> bool:
        """A poll that reports the start gets its response at once."""
        return b'"running"' in request and b'"started"' not in request

    def close_during_a_poll() -> None:
        until(lambda: any(map(is_waiting, list(proxy.unanswered.values()))), "a poll waits")
        proxy.close()

    check_closed(scheduler, submit(scheduler, LONG_COMMAND), close_during_a_poll, COMMAND)


@scenario
def a_killed_program() -> None:
    scheduler = start()
    check_closed(scheduler, submit(scheduler, LONG_JOB), start_program(scheduler).kill, JOB)


@scenario
def a_closed_request_for_leases() -> None:
    scheduler = start()
    asking = {"worker": "w", "handlers": ["h"], "wait_ms": 30000}
    running = submit(scheduler, LONG_JOB)
    first, = scheduler.call("/leases", asking)["leases"]
    scheduler.wait_state(running, "running")
    same(scheduler.call("/workers")["workers"][0]["status"], "online")  # It is between two requests.
    request = scheduler.send("/leases", asking)
    until(lambda: scheduler.call("/workers")["workers"][0]["max_tasks"] == 2, "the request waits")
    waiting = check_closed(scheduler, running, request.close, JOB)
    same([lease["id"] for lease in scheduler.call("/leases", asking)["leases"]], [waiting])
    await_status(scheduler, "online")
    scheduler.call(f"/leases/{first['lease']}/complete", {})
    same(len(scheduler.wait_state(running, "succeeded")["attempts"]), 1)


@scenario
def workers_that_reconnect_or_stop() -> None:
    scheduler = start()
    link, polls = Proxy(scheduler), NoLinks(scheduler)
    workers = [Client(link.url).agent("linked", "--slots", 1, "--tag", "linked"),
               Client(polls.url).agent("polling", "--slots", 1, "--tag", "polling"), start_program(Client(link.url))]
    tasks = [{**COMMAND, "tags": ["linked"]}, {**COMMAND, "tags": ["polling"]}, JOB]
    for _ in range(2):
        link.cut()
        polls.cut()
        for task in [submit(scheduler, each) for each in tasks]:
            same(len(scheduler.wait_state(task, "succeeded")["attempts"]), 1)
    logged = len(scheduler.log())
    for worker in workers:
        worker.terminate()
    for worker in workers:
        worker.wait()
    assert "suspicious" not in [each["status"] for each in scheduler.call("/workers")["workers"]]
    assert "warning" not in scheduler.log()[logged:], scheduler.log()
