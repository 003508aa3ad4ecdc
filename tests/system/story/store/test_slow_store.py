# SPDX-License-Identifier: MIT
"""Agents and the dtss command, when the scheduler responds slowly."""

import json
import re
import threading
import time
from types import SimpleNamespace

import pytest

from harness import Client, Postgres, Proxy, Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

FETCH, PROBE = b"/result?", b"GET /healthz"
RESULT = "slow-result-" * 500  # too long for the store's cache
INDICES = 14


class Gate(Proxy, Client):
    """Records requests. on_request(data, client) may block; if it returns True, the request is not forwarded."""

    def __init__(self, server):
        self.seen, self.on_request, self.muted = [], lambda data, client: False, set()
        Proxy.__init__(self, server)
        Client.__init__(self, self.url)

    def allows(self, data, client, is_request):
        if is_request:
            self.seen.append(data)
            return not self.on_request(data, client)
        until(lambda: client not in self.muted)
        return True

    def count(self, text):
        return sum(text in data for data in self.seen)


class SlowReads(Proxy):
    """Delays each result that PostgreSQL returns, so that a page of INDICES takes at least seven seconds."""

    def allows(self, data, client, is_request):
        if not is_request and RESULT[:100].encode() in data:
            time.sleep(0.5)
        return True


def refuse(client, status):
    client.sendall(b"HTTP/1.1 %d No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)
    return True


def slow_array():
    """Returns a scheduler, a gate with an agent behind it, and a finished array whose results are slow to read."""
    store = Postgres().start()
    slow = SlowReads(SimpleNamespace(host="127.0.0.1", port=int(re.search(r"port=(\d+)", store)[1])))
    s = Scheduler(f"{store} port={slow.port}")
    until(s.leads)
    gate = Gate(s)
    gate.agent("w", "--slots", 4)
    array = s.submit(argv=["sh", "-c", 'printf "slow-result-%.0s" $(seq 500) >"$DTSS_RESULT"'], array=f"0-{INDICES - 1}")
    s.wait_state(array, "succeeded")
    return s, gate, array


@scenario
@pytest.mark.needs("postgres")
def a_slow_page_ends_early_and_is_continued():
    s, gate, array = slow_array()
    task = s.submit(argv=["sh", "-c", f'cat "$DTSS_RESULTS"/{array}/* | wc -c'], after=[array])
    same(len(s.wait_state(task, "succeeded")["attempts"]), 1)
    same(int(s.dtss("logs", task)), INDICES * len(RESULT))
    assert gate.count(b"&skip=") > 0


@scenario
@pytest.mark.needs("postgres")
def an_agent_that_cannot_continue_a_page_gets_all_of_it():
    s, _, array = slow_array()
    task = s.submit(after=[array], tags=["old"])
    beat = {"name": "old", "incarnation": 1, "number": 0, "max_tasks": 1, "tags": ["old", "dtss:2", "dtss:3"]}

    def poll():
        beat["number"] += 1
        response = s.call("/workers/old/poll?wait_ms=100", beat)
        beat.update({key: response["answer"][key] for key in ("epoch", "identity") if "answer" in response})
        return response.get("assign")

    page = s.request(f"/workers/old/result?task={task}&fence={until(poll)[0]['fence']}&of={array}", "").text
    same((page.count(RESULT), "skip" in page), (INDICES, False))


def gated_agent(dependencies):
    s = Scheduler()
    gate = Gate(s)
    agent = gate.agent("w", "--slots", 4)
    after = [s.submit() for _ in range(dependencies)]
    for task in after:
        s.wait_state(task, "succeeded")
    return s, gate, agent, after


@scenario
def after_failed_fetches_the_agent_tries_a_single_one():
    s, gate, agent, after = gated_agent(20)
    together, lock, arrivals, overlaps = threading.Barrier(16), threading.Lock(), [], []

    def on_request(data, client):
        if FETCH not in data:
            return False
        with lock:
            arrivals.append(data)
            number = len(arrivals)
        if number <= together.parties:
            together.wait()
            return refuse(client, 504)
        if number == together.parties + 1:
            time.sleep(0.5)  # No other request may arrive while this one is open.
            overlaps.append(len(arrivals) - number)
        return False

    gate.on_request = on_request
    task = s.submit(after=after)
    same(len(s.wait_state(task, "succeeded")["attempts"]), 1)
    same(overlaps, [0])
    same(len(re.findall(rf"task {task}: cannot fetch the result of task \d+: HTTP 504; retrying", agent.log())), 1)


@scenario
def a_fetch_that_ends_without_results_is_logged():
    s, gate, agent, after = gated_agent(1)
    gate.on_request = lambda data, client: FETCH in data and refuse(client, 503)
    task = s.submit(after=after)
    until(lambda: gate.count(FETCH))
    s.dtss("cancel", task)
    agent.prints(f"task {task}: stopped while fetching the results of its dependencies")
    gate.on_request = lambda data, client: FETCH in data and refuse(client, 410)
    task = s.submit(after=after)
    agent.prints(f"task {task}: cannot provide the results of the task's dependencies: HTTP 410")


def cluster(**options):
    store = Postgres().start()
    leader = Scheduler(store, **options)
    until(leader.leads)
    leader.submit_many(5, token=leader.token)
    return leader, Scheduler(store, **options)


@scenario
@pytest.mark.needs("postgres")
def a_slow_request_without_a_key_is_sent_once():
    leader, _ = cluster(token="0123456789abcdef" * 2)
    gate, down = Gate(leader), f"http://127.0.0.1:{leader.site.reserve_port()}"

    def slowly(path, *command, url=gate.url):
        """The response is held until a second probe shows that the command has acted on the first."""
        request = f"POST /api/v2{path}".encode()
        gate.seen, gate.on_request = [], lambda data, client: request in data and gate.muted.add(client)
        process = Client(url, token=leader.token).spawn(*command)
        until(lambda: gate.count(request))
        probes = gate.count(PROBE)
        until(lambda: gate.count(PROBE) >= probes + 2)
        gate.muted.clear()
        out = process.finish()[0]
        same(gate.count(request), 1)
        return out

    same(slowly("/tasks/cancel", "cancel", "--all"), "5 tasks cancelled\n")
    same(slowly("/tasks/remove", "rm", "--state", "cancelled", url=f"{down},{gate.url}"), "5 tasks removed\n")
    has(slowly("/tokens", "token", "create", "viewer", "--role", "reader"), "dtss")


def fail_over_at(request):
    leader, standby = cluster()
    gate = Gate(leader)

    def on_request(data, client):
        if request in data and gate.target is leader:
            leader.freeze()
            gate.target = standby

    gate.on_request = on_request
    out, err = gate.spawn("cancel", "--json", "--all").finish()
    same((json.loads(out)["done"], "timed out" in err, gate.target), (5, False, standby))


@scenario
@pytest.mark.needs("postgres")
def a_bulk_command_follows_a_balancer_from_its_first_request():
    fail_over_at(b" /api/v2/")


@scenario
@pytest.mark.needs("postgres")
def a_bulk_request_follows_a_balancer():
    fail_over_at(b"POST /api/v2/tasks/cancel")
