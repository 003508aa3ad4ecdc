# SPDX-License-Identifier: MIT
"""The scheduler's side of prefetching over HTTP. The TypeScript package's tests cover a real client."""

import time

import pytest

from harness import Client, DelayingProxy, Scheduler, receive, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

LONG_MS = 30000  # A request with this wait must be answered by an event.
ASKING = {"worker": "w", "handlers": ["h"], "max": 9, "slots": 1, "prefetch": 8}
HOLD_S = 1


def ask(server, **body):
    return server.call("/leases", {**ASKING, **body})


def names(leases):
    return [lease["lease"] for lease in leases]


def view(server, lease):
    return server.call(f"/tasks/{lease['id']}")


def hold(server, count=2, **task):
    """Finish short jobs until the worker gets one to run and count to hold, and return those leases."""
    def try_once():
        server.call("/tasks", [{"handler": "h"}] * 40)
        server.call("/tasks", [{"handler": "h", "args": "last", **task}] * (count + 1))
        leases = []
        while not leases or leases[0]["args"] != "last":
            done = [lease for lease in leases if lease["args"] != "last"]
            leases = leases[len(done):]
            leases += ask(server, complete=[{"lease": name} for name in names(done)])["leases"]
        if len(leases) == count + 1:
            return leases
        while leases:
            leases = ask(server, complete=[{"lease": name} for name in names(leases)])["leases"]
        return None

    running, *held = until(try_once, "the worker holds jobs")
    ask(server, max=0, started=names([running]))
    same([lease.get("prefetched") for lease in held], [True] * count)
    return running, held


def recalled(cause):
    """Return a scheduler, its leases and the result of cause(server), which must make it recall the held jobs."""
    def try_once():
        server = Scheduler("memory")
        began = time.monotonic()
        running, held = hold(server)
        result = cause(server)
        is_late = time.monotonic() > began + HOLD_S / 2  # The scheduler rightly recalls nothing after a second.
        if ask(server, wait_ms=2000 * HOLD_S).get("recall"):
            return server, running, held, result
        assert is_late, "the jobs were not recalled"
        return None

    return until(try_once, "the machine does not stall")


@scenario
def without_prefetch_nothing_is_held():
    server = Scheduler("memory")
    server.call("/tasks", [{"handler": "h"}] * 60)
    for prefetching in {"max": 2, "slots": None, "prefetch": None}, {"max": 9, "slots": 2, "prefetch": 0}:
        leases = []
        for _ in range(10):
            page = ask(server, complete=[{"lease": name} for name in names(leases)], **prefetching)
            leases = page["leases"]
            same((len(leases), set(page)), (2, {"leases", "completed"}))
            assert not any("prefetched" in lease for lease in leases)
        ask(server, max=0, complete=[{"lease": name} for name in names(leases)])


@scenario
def a_response_has_at_most_max_leases_in_order():
    server = Scheduler("memory")
    first = server.call("/tasks", [{"handler": "h"}] * 200)["tasks"][0]["id"]
    leases, seen, sizes = [], [], set()
    while len(seen) < 200:
        leases = ask(server, max=3, complete=[{"lease": name} for name in names(leases)], wait_ms=LONG_MS)["leases"]
        sizes.add(len(leases))
        seen += [(lease["id"], lease["attempt"]) for lease in leases]
    same((seen, max(sizes)), ([(first + i, 1) for i in range(200)], 3))


@scenario
def a_distant_worker_holds_the_work_of_two_round_trips():
    server = Scheduler("memory")
    server.call("/tasks", [{"handler": "h"}] * 500)
    far, leases = Client(DelayingProxy(server, 300).url), []

    def gets_its_maximum():
        complete = [{"lease": name, "duration_ms": 20} for name in names(leases)]
        leases[:] = ask(far, complete=complete)["leases"]
        return len(leases) == ASKING["max"]

    until(gets_its_maximum, "the window opens")


@scenario
def a_timeout_begins_with_the_start():
    server = Scheduler("memory")
    running, (reported, silent) = hold(server, timeout_ms=300)
    ask(server, max=0, started=names([reported]))
    for lease in running, reported:
        until(lambda: view(server, lease)["state"] == "running")
    until(lambda: server.call(f"/leases/{reported['lease']}/extend", {})["stop"], "the started job times out")
    same(view(server, silent)["state"], "leased")
    assert "waits for a free slot" in server.dtss("why", silent["id"])
    server.call(f"/leases/{silent['lease']}/complete", {})
    same(view(server, silent)["state"], "succeeded")


@scenario
def a_cancellation_takes_the_job_back():
    server = Scheduler("memory")
    _, held = hold(server)
    cancelling = server.send(f"/tasks/{held[0]['id']}/cancel", {})
    same(ask(server, wait_ms=LONG_MS), {"leases": [], "completed": [], "recall": True})
    for _ in range(2):
        same(ask(server, max=0, returned=names(held)), {"leases": [], "completed": []})
    same(receive(cancelling).status, 200)
    same([(view(server, lease)["state"], view(server, lease).get("started")) for lease in held],
         [("cancelled", None), ("ready", None)])


@scenario
def a_pause_takes_the_jobs_back():
    def pause(server):
        pausing = server.send("/queues/default/pause", {})
        until(lambda: server.call("/queues")["queues"][0]["paused"])
        return pausing

    server, running, held, pausing = recalled(pause)
    same(ask(server, complete=[{"lease": running["lease"]}], returned=names(held))["leases"], [])
    same(receive(pausing).status, 200)


@scenario
def an_idle_worker_gets_the_jobs():
    def add_worker(server):
        idle = server.send("/leases", {"worker": "idle", "handlers": ["h"], "max": 2, "wait_ms": LONG_MS})
        until(lambda: len(server.call("/workers")["workers"]) == 2)
        return idle

    server, _, held, idle = recalled(add_worker)
    ask(server, returned=names(held))
    same([(lease["id"], lease["attempt"]) for lease in receive(idle).value["leases"]],
         [(lease["id"], 1) for lease in held])


@scenario
def an_urgent_job_passes():
    server, running, held, urgent = recalled(lambda server: server.call("/tasks", {"handler": "h", "priority": 5}))
    leases = ask(server, complete=[{"lease": running["lease"]}], returned=names(held))["leases"]
    same(leases[0]["id"], urgent["id"])


@scenario
def the_loss_of_a_held_job_does_not_count():
    server = Scheduler("memory", "lease_ms = 1500\n")
    running, held = hold(server, retry={"lost_max": 2, "backoff_ms_min": 1})
    until(lambda: all(view(server, lease)["attempts"][0].get("cause") == "lost" for lease in [running, *held]))
    same([view(server, lease).get("lost_count", 0) for lease in [running, *held]], [1, 0, 0])


@scenario
def held_jobs_survive_a_restart():
    server = Scheduler()
    running, (first, second) = hold(server)
    server.kill()
    server.start()
    ask(server, max=0, complete=[{"lease": running["lease"]}], started=names([first]), returned=names([second]))
    until(lambda: view(server, first)["state"] == "running")
    same(view(server, second)["state"], "ready")
    lease, = ask(server, complete=[{"lease": first["lease"]}], wait_ms=LONG_MS)["leases"]
    same((lease["id"], lease["attempt"]), (second["id"], 1))


@scenario
def limited_jobs_are_never_held():
    for limit in {"concurrency": {"db": 5}}, {"rate": {"api": "10000/s"}}:
        server = Scheduler("memory")
        server.call("/tasks", [{"handler": "h"}] * 40 + [{"handler": "h", "args": "limited", **limit}] * 40)
        leases, seen = [], []
        while len(seen) < 80:
            leases = ask(server, complete=[{"lease": name} for name in names(leases)], wait_ms=LONG_MS)["leases"]
            seen += [(lease["args"], lease.get("prefetched")) for lease in leases]
        assert (None, True) in seen and ("limited", True) not in seen, seen


@scenario
def bad_requests_change_nothing():
    server = Scheduler("memory")
    running, held = hold(server)
    for field, body in (("slots", {"slots": None}), ("prefetch", {"slots": 993}), ("slots", {"slots": 1001}),
                        ("started", {"started": ["7"]}), ("returned", {"returned": names(held) + [""]}),
                        ("returned", {"returned": names(held) * 501})):
        status, problem = server.probe("/leases", {**ASKING, "complete": [{"lease": running["lease"]}], **body})
        same((status, problem["field"]), (400, field))
    server.wait_state(running["id"], "running")
    same([view(server, lease)["state"] for lease in held], ["leased"] * 2)
