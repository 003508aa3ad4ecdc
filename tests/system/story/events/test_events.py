# SPDX-License-Identifier: MIT
"""Event streams, dtss events and dtss top."""

import json
import os
import pty
import re
import resource
import signal
import time

import pytest

from harness import Process, Scheduler, Stream, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

HOSTILE = "a\n\nevent: end\x1b[31m"


def visible(events):
    return [event for event in events if event["type"] != "value"]


@scenario
def filters_select_the_same_events_in_both_forms():
    server = Scheduler()
    filters = {"task=1": {1}, "task=3": {3, 4, 5}, "group=g": {1}, "queue=q%201": {1, 2}, "queue=q%201&task=2": {2},
               "schedule=s": {6}, "worker=w": {None, 1, 2, 4, 5, 6}}
    live = {query: Stream(server, query) for query in filters}
    server.agent("w")
    server.submit(name=HOSTILE, queue="q 1", labels={"group": "g"})
    server.submit(queue="q 1")
    server.submit(array="0-1")
    server.dtss("schedule", "add", "s", "--cron", "0 3 1 1 *", "--", "true")
    server.dtss("schedule", "fire", "s")
    server.dtss("wait", 1, 2, 3, 6)
    for query, tasks in filters.items():
        events = visible(server.events(query))
        same({event.get("task") for event in events}, tasks)
        same(visible(server.events(f"{query}&limit=3"))[:len(events)], events)
        same(live[query].take(len(events)), events)
        same(Stream(server, f"{query}&after=0").take(len(events)), events)
    last = next(event for event in server.events("task=1") if event.get("to") == "succeeded")
    same([last[key] for key in ("name", "queue", "group", "worker_name")], [HOSTILE, "q 1", "g", "w"])
    assert not any("queue" in event for event in server.events(""))
    same(live["task=1"].response.getheader("X-Accel-Buffering"), "no")
    same(live["task=1"].response.getheader("Content-Type"), "text/event-stream")


@scenario
def a_stream_resumes_after_a_restart():
    """The 600 finished tasks are more than one page of lookups in the store."""
    server = Scheduler()
    stream = Stream(server, "after=0")
    server.submit_many(600, name="first")
    server.call("/tasks/cancel?all=yes", {})
    events = stream.take(10)
    server.kill()
    server = Scheduler()
    stream = Stream(server, "after=0", stream.last_id)
    events += stream.take(1500)
    server.stop()
    events += stream.rest("shutdown")
    server = Scheduler()
    server.submit(name="last")
    stored = server.events()
    same(events + Stream(server, "", stream.last_id).take(len(stored) - len(events)), stored)
    same([event["seq"] for event in stored], list(range(1, len(stored) + 1)))
    same({event["name"] for event in stored if "task" in event}, {"first", "last"})


def evict(server):
    """Evicts every event that is stored now, and the next."""
    seq = server.call("/stats")["seq"]
    until(lambda: server.submit_many(1000) and server.request(f"/events?after={seq}&limit=1").status == 410)


@scenario
def a_gap_is_reported():
    server = Scheduler("memory", "event_bytes_max = 65536\n")
    old_id = Stream(server).last_id
    same(Stream(server, "after=1000000").expect("reset")["reason"], "replaced")
    evict(server)
    stream = Stream(server, "", old_id)
    same(stream.expect("reset")["reason"], "evicted")
    task = server.submit()
    same(stream.expect()["task"], task)


@scenario
def a_restored_store_is_reported():
    server = Scheduler()
    Process("dtss", "store", "backup", "--path", "s.db", "backup.db").finish()
    server.submit()
    old_id = Stream(server).last_id
    server.stop()
    Process("dtss", "store", "restore", "--path", "s.db", "backup.db").finish()
    server = Scheduler()
    server.submit_many(10)
    stream = Stream(server, "", old_id)
    same(stream.last_id, old_id)
    same(stream.expect("reset")["reason"], "replaced")
    task = server.submit()
    same(Stream(server, "", stream.last_id).expect()["task"], task)


@scenario
def bad_requests_are_rejected():
    server = Scheduler("memory")
    good = Stream(server).last_id
    responses = [("Last-Event-ID", Stream(server, "", bad).response)
                 for bad in ("17", good + "x", good + "-1", good[1:], good + "9" * 20, good[:17] + "-1")]
    responses += [(query.split("=")[0], Stream(server, query).response)
                  for query in ("limit=5", "task=x", "task=0", "coalesce=2", "after=-1")]
    responses += [("coalesce", server.send("/events?coalesce=1").getresponse()),
                  ("Last-Event-ID", server.send("/events", headers={"Last-Event-ID": good}).getresponse())]
    for field, response in responses:
        same((response.status, json.load(response)["field"]), (400, field))


@scenario
def changes_are_coalesced():
    server = Scheduler("memory")
    everything, filtered = Stream(server, "coalesce=1"), Stream(server, "coalesce=1&queue=q")
    start = time.monotonic()
    server.submit()
    same(everything.expect("changed"), {"seq": 2, "tasks": True, "workers": False, "other": False})
    for _ in range(50):
        server.submit()
    server.submit(queue="q")
    count = 1
    while everything.expect("changed")["seq"] < 53:
        count += 1
    assert count <= (time.monotonic() - start) * 2, count
    same(filtered.expect("changed"), {"seq": 53, "tasks": True, "workers": False, "other": False})
    server.submit_many(5000)
    assert filtered.expect("changed")["tasks"], "a stream that is far behind reports a possible change"
    assert Stream(server, "coalesce=1", everything.last_id).expect("changed")["tasks"]


@scenario
def a_slow_reader_is_told_and_delays_nobody():
    server = Scheduler("memory", "http_write_ms = 1000\n")
    slow = Stream(server, buffer=4096)
    server.submit_many(3000, name="n" * 200)
    server.submit(queue="q")
    same(Stream(server, "queue=q&after=0").expect()["task"], 3001)
    # Each of these messages takes 500 ms of the scheduler's own time, so the write timeout has passed afterwards.
    clock = Stream(server, "coalesce=1")
    for _ in range(5):
        server.submit()
        clock.expect("changed")
    events = slow.rest("slow")
    stored = server.events(after=slow.ready["seq"])
    assert len(events) < 3000
    same(events + Stream(server, "", slow.last_id, buffer=1 << 20).take(len(stored) - len(events)), stored)


@scenario
def the_number_of_streams_is_limited():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    server = Scheduler("memory")
    streams = [Stream(server) for _ in range(1000)]
    response = Stream(server).response
    same(response.status, 429)
    assert "1000 event streams" in json.load(response)["error"]
    server.submit()
    same([stream.expect()["task"] for stream in streams], [1] * 1000)
    streams.pop().response.close()
    until(lambda: Stream(server).response.status == 200)


@scenario
@pytest.mark.needs("tls")
def a_principal_gets_only_its_events():
    server = Scheduler()
    before = Stream(server)
    roles = {"alice": ["submitter"], "bob": ["submitter"], "q": ["reader", "--queue", "q"], "all": ["reader"],
             "w": ["worker"], "idle": ["worker"]}
    tokens = {name: server.dtss("token", "create", name, "--role", *role).strip() for name, role in roles.items()}
    streams = {name: Stream(server, "after=0", token=token) for name, token in tokens.items()}
    quiet = Stream(server, "coalesce=1", token=tokens["idle"])
    os.environ["DTSS_TOKEN"] = tokens["w"]
    server.agent("w")
    del os.environ["DTSS_TOKEN"]
    server.submit(token=tokens["alice"], queue="q")
    server.submit(token=tokens["bob"])
    server.dtss("wait", 1, 2)
    for name, tasks in {"alice": {1}, "bob": {2}, "q": {1}, "all": {None, 1, 2}, "w": {None, 1, 2}}.items():
        events = visible(server.events(token=tokens[name]))
        same({event.get("task") for event in events}, tasks)
        same([event["seq"] for event in visible(server.events("", token=tokens[name]))][:len(events)],
             [event["seq"] for event in events])
        received = []
        while events[-1] not in received:
            received += streams[name].take(1)
        same(visible(received) if name == "all" else received, events)
    same(visible(server.events("task=2", token=tokens["alice"])), [])
    server.dtss("token", "revoke", "alice", "idle")
    server.submit(token=tokens["bob"])
    same({event["task"] for event in streams["alice"].rest("revoked")} - {1}, set())
    same(streams["idle"].rest("revoked") + quiet.rest("revoked"), [])
    same(Stream(server, token=tokens["alice"]).response.status, 401)
    same([event for event in before.rest("revoked") if "task" in event], [])  # It was opened without a token.


def printed(follower, count):
    until(lambda: follower.out.read_text().count("\n") >= count)
    return [json.loads(line) for line in follower.out.read_text().splitlines()]


@scenario
def readers_resume_after_a_failover(database):
    leader = Scheduler(database.url, "lead_ms = 2000\n")
    until(leader.leads)
    standby = Scheduler(database.url, "lead_ms = 2000\n")
    same(Stream(standby).response.status, 307)
    stream = Stream(leader, "queue=q")
    leader.submit(queue="q", name="one")
    follower = Process("dtss", "--url", f"{leader.url},{standby.url}", "events", "-f", "--json", "--queue", "q")
    events = stream.take(1)
    store = {"store": printed(follower, 1)[0]["store"]}
    same(printed(follower, 1), [{**event, **store} for event in events])
    leader.call("/tasks/1/cancel", {})
    leader.freeze()
    until(standby.leads)
    standby.submit(queue="q", name="two")
    leader.thaw()
    events += stream.rest("standby")
    stored = visible(standby.events("queue=q"))
    same(stored[-1]["name"], "two")
    same(events + Stream(standby, "queue=q", stream.last_id).take(len(stored) - len(events)), stored)
    same(printed(follower, 3), [{**event, **store} for event in stored if event["type"] == "task"])


def sentences(text):
    return [line.split("  ", 2)[2] for line in text.splitlines()]


@scenario
def dtss_events_prints_the_latest_events():
    server = Scheduler()
    agent = server.agent("w")
    server.submit(name=HOSTILE, argv=["false"])
    server.dtss("wait", 1, status=1)
    agent.stop()
    name = r"task 1 a\x0a\x0aevent: end\x1b[31m: "
    lines = sentences(server.dtss("events", "--task", 1))
    same([lines[0], lines[1]], [name + "submitted, ready, by 127.0.0.1", name + "ready -> leased, attempt 1 on w"])
    assert lines[-1].endswith("-> failed (exit), attempt 1 on w"), lines
    assert "worker w: registered, online" in sentences(server.dtss("events", "--worker", "w"))
    server.submit_many(3000, queue="q")
    same(sentences(server.dtss("events", "--task", 1)), lines)
    same(len(server.dtss("events").splitlines()), 20)
    same([json.loads(line)["task"] for line in server.dtss("events", "--json", "--tail", 2, "--queue", "q").splitlines()],
         [3000, 3001])
    same(len(server.dtss("events", "--after", 0, "--queue", "q").splitlines()), 3000)
    same(server.dtss("events", "--group", "none"), "")
    store = json.loads(server.dtss("events", "--json", "--tail", 1))["store"]
    assert "latest event" in server.dtss("events", "--after", f"999999:{store}", status=1)
    assert "--after" in server.dtss("events", "--after", "x", status=2)
    assert "--tail" in server.dtss("events", "--after", 1, "--tail", 1, status=2)


@scenario
def dtss_events_follows_across_a_restart():
    server = Scheduler()
    server.submit(queue="q")
    follower = server.spawn("events", "-f", "--json", "--queue", "q")
    printed(follower, 1)
    server.submit(queue="q")
    server.kill()
    server = Scheduler(port=server.port)
    server.submit(queue="q")
    same([event["task"] for event in printed(follower, 3)], [1, 2, 3])


@scenario
def dtss_events_reports_a_gap():
    server = Scheduler("memory", "event_bytes_max = 65536\n")
    server.submit(queue="q")
    follower = server.spawn("events", "-f", "--json", "--queue", "q")
    printed(follower, 1)
    follower.send_signal(signal.SIGSTOP)
    evict(server)
    follower.send_signal(signal.SIGCONT)
    until(lambda: "no longer stored" in follower.log())
    task = server.submit(queue="q")
    same(printed(follower, 2)[1]["task"], task)
    same(len(server.dtss("events", "--queue", "q").splitlines()), 1)


@scenario
def dtss_events_skips_nothing_after_a_restore():
    server = Scheduler()
    Process("dtss", "store", "backup", "--path", "s.db", "backup").finish()
    server.submit_many(3)
    first, *rest = server.dtss("events", "--tail", 3).splitlines()
    position = first.split()[1]
    same(server.dtss("events", "--after", position).splitlines(), rest)
    server.kill()
    Process("dtss", "store", "restore", "--path", "s.db", "backup").finish()
    server = Scheduler()
    server.submit_many(20)
    for follow in (), ("--follow",):
        assert "was restored" in server.dtss("events", "--after", position, *follow, status=1)
    number, store = position.split(":")[0], server.dtss("events", "--tail", 1).split()[1].split(":")[1]
    assert f"write {number}:{store}" in server.dtss("events", "--after", number, status=1)


@scenario
def dtss_top_shows_queues_and_workers():
    server = Scheduler()
    assert "No worker" in server.dtss("top", "--interval", "100ms")
    server.agent("w")
    server.submit(queue="done")
    server.dtss("wait", 1)
    server.submit_many(3, queue="x\x1b[31m", tags=["absent"])
    text = server.dtss("top", "--interval", "100ms")
    assert "\x1b" not in text, text
    assert re.search(r"^x\\x1b\[31m +3 +0 +0 +0 +0\ndone +0 +0 +0 +1 +0$", text, re.M), text
    assert re.search(r"^w +online +0 +\d+$", text, re.M), text
    server.dtss("queue", "pause", "done")
    assert "--interval" in server.dtss("top", "--interval", "1ms", status=2)
    screen, terminal = pty.openpty()
    server.spawn("top", "--interval", "100ms", stdout=terminal)
    output = b""
    while not re.search(rb"Per second: [1-9][0-9.]* submitted", output):
        server.submit_many(10, tags=["absent"])
        output += os.read(screen, 65536)
    assert output.count(b"\x1b[H") >= 2 and b"x\x1b[31m" not in output, output
    assert re.search(rb"done +0 +0 +0 +1 +0 +paused", output), output
