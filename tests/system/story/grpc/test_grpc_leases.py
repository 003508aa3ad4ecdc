# SPDX-License-Identifier: MIT
"""Workers that use the lease API, over HTTP and gRPC."""

import base64
import json
import os
import sys
import time
from urllib.parse import unquote_to_bytes

import pytest

from harness import Client, cleanup, has, receive, same, scenario, until
from stubs import Server, fails

pytestmark = pytest.mark.time_limit(540)

LONG_MS = 30000  # A request with this wait must be answered by an event.
SHORT_LEASE = "lease_ms = 1500\n"
LONG_JOBS = SHORT_LEASE + "long_job_ms = 1\nheartbeat_ms = 100\nsuspicious_ms = 300\noffline_ms = 600\n"
PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def submit(server, token=None, **task):
    return server.call("/tasks", {"handler": "h", **task}, token=token)["id"]


def asking(**body):
    return {"worker": "w", "handlers": ["h"], **body}


def take(server, token=None, **body):
    return server.call("/leases", asking(**body), token=token)["leases"]


def one(server, **body):
    lease, = take(server, wait_ms=LONG_MS, **body)
    return lease


def act(server, lease, verb, token=None, **body):
    """Returns the response if its status is 200, and otherwise the status and the reason."""
    status, value = server.probe(f"/leases/{lease['lease']}/{verb}", body, token=token)
    return value if status == 200 else (status, value.get("reason"))


def ended(lease):
    return {"id": lease["id"], "attempt": lease["attempt"]}


def view(server, task):
    return server.call(f"/tasks/{task}")


def causes(server, task):
    return [attempt.get("cause") for attempt in view(server, task)["attempts"]]


def worker(server, name="w"):
    return next((each for each in server.call("/workers")["workers"] if each["name"] == name), {})


def waiting(server, slots, **body):
    """Sends a request, and returns its connection once the worker has that many slots."""
    connection = server.send("/leases", asking(wait_ms=LONG_MS, **body))
    until(lambda: worker(server, body.get("worker", "w")).get("max_tasks") == slots, "the request waits")
    return connection


def commits(server):
    lines = server.request("metrics").text.splitlines()
    return next(int(line.split()[1]) for line in lines if "commit" in line and line.split()[0].endswith("_count"))


@scenario
def a_job_is_leased_and_completed():
    server = Server()
    same(server.call("/leases", asking()), {"leases": [], "completed": []})
    connection = waiting(server, 4, max=4)
    task = submit(server, args={"to": "ü", "n": 1 << 70}, env={"A": "b"}, headers={"traceparent": PARENT})
    lease, = receive(connection).value["leases"]
    same(lease, {"lease": lease["lease"], "id": task, "attempt": 1, "handler": "h", "queue": "default",
                 "args": {"to": "ü", "n": 1 << 70}, "expires_in_ms": 30000, "dependencies": [], "env": {"A": "b"},
                 "traceparent": PARENT, "fence": view(server, task)["attempts"][0]["fence"]})
    server.wait_state(task, "running")
    same([worker(server)[key] for key in ("status", "used", "max_tasks")], ["online", 1, 4])
    progress = {"done": 1, "total": 2, "message": "rows"}
    same(act(server, lease, "extend", progress=progress), {"stop": False, "expires_in_ms": 30000})
    same(view(server, task)["progress"], progress)
    for result in "[0.1, 123456789012345678901234567890]", '"other"':
        same(server.call(f"/leases/{lease['lease']}/complete", f'{{"result": {result}}}'), ended(lease))
        same(server.request(f"/tasks/{task}/result").text, "[0.1,123456789012345678901234567890]")
    for verb in "extend", "fail", "release":
        same(act(server, lease, verb), (409, "succeeded"))
    for data in b"\xff", b"\0{}", b"1 2":
        encoded = base64.b64encode(data).decode()
        task, lease = submit(server, args_base64=encoded), one(server)
        same((lease["args_base64"], "args" in lease), (encoded, False))
        same(act(server, lease, "complete", result_base64=encoded), ended(lease))
        same(server.request(f"/tasks/{task}/result").data, data)
    submit(server, array="7")
    same([(lease["args"], lease["index"]) for lease in [one(server)]], [(None, 7)])


@scenario
def failures_use_retries_but_releases_do_not():
    server = Server("memory")
    task = submit(server, retry={"attempts_max": 2, "backoff_ms_min": 600000, "backoff_ms_max": 600000})
    for verb, body in ("release", {}), ("release", {"delay_ms": 1}), ("fail", {"retry_after_ms": 0}):
        lease = one(server)
        same([act(server, lease, verb, **body) for _ in range(2)], [ended(lease)] * 2)
    lease, error = one(server), "é" * 200 + "\n  at line 2"
    same([act(server, lease, "fail", error=error) for _ in range(2)], [ended(lease)] * 2)
    same(act(server, lease, "complete"), (409, "exit"))
    same((view(server, task)["state"], causes(server, task)), ("failed", ["released"] * 2 + ["exit"] * 2))
    has(view(server, task)["attempts"][-1]["detail"], "éé…")
    same(server.request(f"/tasks/{task}/log?stream=stderr").text, error + "\n")
    for body, state in ({"retry": False}, "failed"), ({"retry": True, "retry_after_ms": 600000}, "delayed"):
        task = submit(server, retry={"attempts_max": 5})
        act(server, one(server), "fail", **body)
        same(view(server, task)["state"], state)


@scenario
def a_backlog_takes_one_commit_for_each_call():
    server = Server()
    first = server.call("/tasks", [{"handler": "h", "args": n} for n in range(160)])["tasks"][0]["id"]
    leases, counts = take(server, max=16), []
    while leases:
        same(len(leases), 16)
        server.wait_state(leases[-1]["id"], "running")
        counts.append(commits(server))
        complete = [{"lease": lease["lease"], "result": lease["args"]} for lease in leases]
        page = server.call("/leases", asking(max=16, complete=complete))
        same(page["completed"], [{"lease": lease["lease"]} for lease in leases])
        leases = page["leases"]
    # The second commit stores the starts, for which this test waits.
    same(min(after - before for before, after in zip(counts, counts[1:])), 2)
    same([causes(server, first + n) for n in (0, 159)], [["exit"]] * 2)
    same((server.request(f"/tasks/{first + 159}/result").text, worker(server)["max_tasks"]), ("159", 16))
    page = server.call("/leases", {"max": 0, "complete": [complete[0], {"lease": "x"}]})
    same([each.get("code") for each in page["completed"]], [None, "NOT_FOUND"])


@scenario
def only_waiting_requests_get_jobs():
    server = Server()
    connection = waiting(server, 8, max=8)
    connections = [server.send("/tasks", {"handler": "h"}) for _ in range(30)]
    tasks, leases = [receive(each).value["id"] for each in connections], receive(connection).value["leases"]
    same(len(server.call("/tasks?state=ready")["tasks"]), 30 - len(leases))
    leases += take(server, max=100)
    same(sorted((lease["id"], lease["attempt"]) for lease in leases), [(task, 1) for task in sorted(tasks)])
    waiting(server, 1, worker="gone").close()
    for _ in range(2):  # The scheduler notices the closed connection in the round that answers the first request.
        worker(server, "gone")
    task = submit(server, retry={"attempts_max": 1, "lost_max": 1})
    same(one(server)["id"], task)
    same(causes(server, task), [None])
    other = waiting(server, 1, worker="v")
    same(server.probe("/leases", asking(worker="v", queues=["q"]))[1]["code"], "CONFLICT")
    server.stop()
    same(receive(other).value["leases"], [])


@scenario
def each_lease_expires_by_itself():
    server = Server("memory", SHORT_LEASE)
    tasks = [submit(server, retry={"attempts_max": 1}) for _ in range(3)]
    kept, late, stale = take(server, max=3)

    def two_have_expired():
        same(act(server, kept, "extend"), {"stop": False, "expires_in_ms": 1500})
        return [causes(server, task) for task in tasks] == [[None], ["lost"], ["lost"]]

    until(two_have_expired)
    same(act(server, kept, "complete"), ended(kept))
    same([act(server, late, verb) for verb in ("extend", "fail", "release")], [(409, "lost")] * 3)
    same(act(server, late, "complete", result=1), ended(late))
    fresh = one(server)
    same((fresh["id"], fresh["attempt"]), (stale["id"], 2))
    same(act(server, stale, "complete", result="stale"), (409, "lost"))
    same(act(server, fresh, "complete", result="fresh"), ended(fresh))
    same([server.request(f"/tasks/{task}/result").text for task in tasks[1:]], ["1", '"fresh"'])


@scenario
def a_late_success_precedes_new_leases():
    server = Server("memory", SHORT_LEASE)
    task = submit(server)
    late = one(server)
    # The report follows the loss without a pause, so that it usually arrives before the proxy has noticed the loss.
    until(lambda: any(causes(server, task) == ["lost"] for _ in range(1000)))
    same(server.call("/leases", asking(complete=[{"lease": late["lease"], "result": 1}])),
         {"leases": [], "completed": [{"lease": late["lease"]}]})
    same(server.request(f"/tasks/{task}/result").text, "1")


@scenario
def a_worker_may_stop_asking():
    server = Server("memory", "heartbeat_ms = 100\nsuspicious_ms = 300\noffline_ms = 600\n")
    same(take(server), [])
    until(lambda: "stopped asking for jobs" in server.log())
    same([line for line in server.log().splitlines() if "warning" in line and "offline" in line], [])


@scenario
def a_poison_job_runs_alone():
    server = Server("memory", SHORT_LEASE)
    poison, *healthy = [submit(server, retry={"lost_max": 2}) for _ in range(3)]
    same(len(take(server, max=3)), 3)  # The worker crashes, and is restarted with the same name.
    for task in poison, *healthy:
        until(lambda: causes(server, task) == ["lost"])
    for _ in range(3):
        lease = one(server, max=3)
        if lease["id"] != poison:
            act(server, lease, "complete")
    server.wait_state(poison, "quarantined")
    same([view(server, task)["state"] for task in healthy], ["succeeded"] * 2)


def survive(server, replace):
    """replace() kills the scheduler, and returns the one that continues."""
    tasks = [submit(server, retry={"attempts_max": 1, "lost_max": 1}) for _ in range(5)]
    done, failed, cancelled, running = take(server, max=4)
    act(server, done, "complete", result=1), act(server, failed, "fail"), act(server, running, "extend")
    server.call(f"/tasks/{cancelled['id']}/cancel", "")
    unstarted = one(server)
    server = replace()
    same(take(server, max=5), [])
    same([act(server, done, "complete", result=2), act(server, failed, "fail")], [ended(done), ended(failed)])
    same([act(server, lease, "extend")["stop"] for lease in (cancelled, running, unstarted)], [True, False, False])
    same(act(server, cancelled, "fail"), (409, "cancel"))
    for lease in running, unstarted:
        same(act(server, lease, "complete", result=3), ended(lease))
    same([causes(server, task) for task in tasks], [["exit"], ["exit"], ["cancel"], ["exit"], ["exit"]])
    same([server.request(f"/tasks/{lease['id']}/result").text for lease in (done, unstarted)], ["1", "3"])
    task = submit(server)
    same(one(server)["id"], task)
    return server


@scenario
def leases_survive_a_restart():
    server = Server()
    survive(server, lambda: server.kill() or server.start())
    survive(server, lambda: server.stop() or server.start())
    submit(server)
    lease, other = one(server), Server("memory")
    for _ in range(lease["id"]):
        submit(other)
    take(other, max=100)
    same(act(other, lease, "complete"), (409, "lost"))


@scenario
def leases_survive_a_failover(database):
    leader = Server(database.url, "lead_ms = 2000\n")
    until(leader.leads)
    standby = Server(database.url, "lead_ms = 2000\n")
    until(lambda: standby.probe("/leases", asking())[0] == 307)

    def fail_over():
        leader.kill()
        until(standby.leads)
        return standby

    survive(leader, fail_over)
    tasks = [submit(standby) for _ in range(2)]
    lease = one(standby)
    page = standby.call("/leases", asking(complete=[{"lease": lease["lease"], "result": 1}]))
    same(([each["id"] for each in page["leases"]], page["completed"]), (tasks[1:], [{"lease": lease["lease"]}]))


def extended(server, lease):
    """Renews the lease until it is an extended one, and returns the time until which the scheduler will wait."""
    def promise():
        sent, length_ms = time.monotonic(), act(server, lease, "extend").get("extended_lease_ms")
        return length_ms and sent + length_ms / 1000

    return until(promise, "the lease is extended")


@scenario
def an_extended_lease_bridges_a_silence():
    server = Server(config=LONG_JOBS)
    submit(server, timeout_ms=3000)
    lease, timeout = one(server, extended_leases=True), time.monotonic() + 3
    assert extended(server, lease) > time.monotonic() + 600
    other, plain = submit(server), one(server, worker="plain")
    for _ in range(10):
        same(act(server, plain, "extend"), {"stop": False, "expires_in_ms": 1500})
    until(lambda: causes(server, other) == ["lost"] and time.monotonic() > timeout)
    same(worker(server)["status"], "offline")
    same(one(server, extended_leases=True)["id"], other)  # The silent job's slot is not offered instead.
    same(act(server, lease, "extend")["stop"], False)
    same(act(server, lease, "complete"), ended(lease))


@scenario
def an_extended_lease_ends_after_its_promise():
    server = Server(config=LONG_JOBS + "away_ms = 900\n")
    api, task = server.stub(), submit(server)
    lease, = api.Lease(worker="w", handlers=["h"], wait_ms=LONG_MS, extended_leases=True).leases
    assert until(lambda: api.ExtendLease(lease=lease.lease).extended_lease_ms) <= 2500
    promised = extended(server, {"lease": lease.lease})
    until(lambda: causes(server, task) == ["lost"])
    assert time.monotonic() >= promised
    submit(server, queue="q", timeout_ms=1000)
    lease = one(server, queues=["q"], extended_leases=True)
    until(lambda: act(server, lease, "extend") == {"stop": True, "reason": "timeout", "expires_in_ms": 1500})


@scenario
def a_new_leader_extends_the_leases_of_live_workers():
    server = Server(config="lease_ms = 3000\n")
    tasks = [submit(server) for _ in range(2)]
    live, _ = take(server, max=2, extended_leases=True)
    until(lambda: view(server, tasks[1])["state"] == "running")
    server.kill()
    server.config.write_text(LONG_JOBS.replace(SHORT_LEASE, "lease_ms = 3000\n"))
    server.start()
    extended(server, live)
    until(lambda: causes(server, tasks[1]) == ["lost"] and worker(server)["status"] == "offline")
    same(causes(server, tasks[0]), [None])
    server.call("/workers/w/forget", "")
    until(lambda: causes(server, tasks[0]) == ["lost"])
    take(server, worker="other", queues=["empty"], wait_ms=500)  # This spans several heartbeat intervals.
    same((act(server, live, "extend"), worker(server)), ((409, "lost"), {}))


@scenario
def releasing_an_expired_lease_excuses_its_loss():
    server = Server(config=SHORT_LEASE)
    tasks = [submit(server, retry={"lost_max": most, "backoff_ms_min": 1}) for most in (3, 3, 1)]
    leases = take(server, max=3)
    until(lambda: all(causes(server, task) == ["lost"] for task in tasks))
    same([act(server, leases[1], verb) for verb in ("extend", "fail")], [(409, "lost")] * 2)
    until(lambda: view(server, tasks[0])["state"] == "ready")
    fresh = one(server, worker="other")
    same(fresh["id"], tasks[0])
    same([act(server, leases[i], "release") for i in (0, 0, 2)], [(409, "lost")] * 3)
    same([view(server, task).get("lost_count", 0) for task in tasks], [0, 1, 1])
    same((act(server, fresh, "complete"), view(server, tasks[2])["state"]), (ended(fresh), "quarantined"))


@scenario
def cancels_and_timeouts_stop_a_job():
    server = Server("memory")
    task, lease = submit(server), one(server)
    server.call(f"/tasks/{task}/cancel", "")
    same(act(server, lease, "extend"), {"stop": True, "reason": "cancel", "expires_in_ms": 30000})
    same([act(server, lease, "complete", result=1) for _ in range(2)], [(409, "cancel")] * 2)
    task, lease = submit(server, timeout_ms=50, retry={"attempts_max": 1}), one(server)
    same((lease["timeout_ms"], until(lambda: act(server, lease, "extend").get("reason"))), (50, "timeout"))
    same([act(server, lease, "fail") for _ in range(2)], [(409, "timeout")] * 2)
    same((view(server, task)["state"], causes(server, task)), ("failed", ["timeout"]))


@scenario
def queues_tags_limits_and_drains_apply():
    server = Server("memory")
    server.submit()
    elsewhere, tagged = submit(server, queue="q"), submit(server, tags=["gpu"])
    limited = [submit(server, concurrency={"k": 1}) for _ in range(2)]
    first, = take(server, max=9, queues=["default"])
    same([lease["id"] for lease in (first, *take(server, max=9, tags=["gpu"]))], [limited[0], elsewhere, tagged])
    server.call("/workers/w/drain", "")
    same((act(server, first, "complete"), take(server)), (ended(first), []))
    connection = server.send("/leases", asking(wait_ms=LONG_MS))
    server.call("/workers/w/uncordon", "")
    same(receive(connection).value["leases"][0]["id"], limited[1])
    server.call("/workers/agent/poll", {"name": "agent", "incarnation": 5})
    same(server.probe("/leases", asking(worker="agent"))[1]["code"], "CONFLICT")


@scenario
def unknown_handlers_are_declined():
    server = Server("memory")
    foreign, own = [submit(server, handler="other", retry={"attempts_max": 1}) for _ in range(5)], submit(server)
    same(one(server)["id"], own)
    same(causes(server, foreign[0])[0], "released")
    until(lambda: take(server) or "declined it, which uses no retry: the worker has no handler" in
          server.request(f"/tasks/{foreign[0]}/explain").text)
    same(sorted(one(server, worker="v", handlers=["other"])["id"] for _ in foreign), foreign)


@scenario
def python_calls_reach_a_signature():
    server = Server("memory")
    cleanup.write("call.py", """
        import sys, dtss
        q = dtss.Queue(sys.argv[1])
        postage = q.task(name="postage")(lambda grams: None)
        print(postage.submit(postage.submit(20)).result())
        """)
    caller = cleanup.spawn(sys.executable, "-B", "call.py", server.link, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})
    until(lambda: server.probe("/tasks/2")[0] == 200)
    same(take(server, handlers=["postage"]), [])
    for grams in 20, 21:
        lease = one(server, handlers=["postage(grams)"])
        same((lease["handler"], lease["args"]), ("postage", {"grams": grams}))
        act(server, lease, "complete", result=grams + 1)
    same(caller.finish()[0], "22\n")
    name = "é" * 40
    submit(server, handler=name, python=True, args={"a": 1}, headers={"dtss-defaults": '{"b":2}'})
    same(one(server, handlers=[f"{name}(a)"])["args"], {"a": 1, "b": 2})


@scenario
def a_lease_has_the_results_of_its_dependencies():
    server = Server()
    tasks = [submit(server, retry={"attempts_max": 1}) for _ in range(4)]
    *succeeding, failing = take(server, max=4)
    for lease, body in zip(succeeding, ({"result": {"a": 1}}, {"result_base64": "/w=="}, {})):
        act(server, lease, "complete", **body)
    act(server, failing, "fail")
    submit(server, after=[*tasks[:3], f"any:{tasks[3]}"], args={"$job": 1})
    lease = one(server)
    same(lease["args"], {"$job": 1})
    same(lease["dependencies"],
         [{"id": 1, "result": {"a": 1}}, {"id": 2, "result_base64": "/w=="}, {"id": 3}, {"id": 4}])
    foreign = submit(server, after=[3], args=[{"$job": 1}], tags=["dtss:inputs"])
    submit(server, after=[1, 3], args=[{"$job": 1}, {"$job": 3}], tags=["dtss:inputs"])
    same(one(server, max=2)["args"], [{"a": 1}, None])
    has(server.wait_state(foreign, "failed")["attempts"][0]["detail"], "not a succeeded dependency")
    retry = server.call("/tasks/4/retry", "")["id"]
    act(server, one(server), "complete", result=5)
    submit(server, after=[retry], args=[{"$job": 4}], tags=["dtss:inputs"])
    same(one(server)["args"], [5])


@scenario
def a_result_fills_exactly_one_value():
    with open(os.path.join(os.path.dirname(__file__), "../../../../examples/go/testdata/splice.txt")) as file:
        vectors = [[b"" if field == "%" else unquote_to_bytes(field) for field in line.split()]
                   for line in file if not line.startswith("#")]
    deep = b"[" * 5000 + b"]" * 5000
    vectors += [(b'[{"$job":1}]', deep, b"[%s]" % deep), (b'[{"$job":1}]', deep + b",1", b'["%s,1"]' % deep),
                (b'[%s,{"$job":1}]' % deep, b"1,2", b'[%s,"1,2"]' % deep), (b'[{"$job":1}]', b"NaN", b'["NaN"]')]
    server = Server()
    for payload, result, expected in vectors:
        source = submit(server)
        act(server, one(server), "complete", result_base64=base64.b64encode(result).decode())
        payload = payload.replace(b'"$job":1', b'"$job":%d' % source)
        submit(server, args_base64=base64.b64encode(payload).decode(), after=[source], tags=["dtss:inputs"])
        lease = one(server)
        if "args" in lease:
            same(lease["args"], json.loads(expected))
        else:
            same(base64.b64decode(lease["args_base64"]), expected)
        act(server, lease, "complete")
    source = submit(server)
    act(server, one(server), "complete", result_base64=base64.b64encode(b"\xffit cannot be restored\t \t").decode())
    reader = submit(server, args=[{"$job": source}], after=[source], tags=["dtss:inputs"])
    follower = submit(server, after=[source])
    same(one(server, max=2)["id"], follower)
    has(server.wait_state(reader, "failed")["attempts"][0]["detail"], "cannot be restored")
    time = "2027-03-27T09:00:00+01:00"
    own, added = time + "[Europe/Berlin]", time + "[Europe/Berlin][_dtss=1]"
    source = submit(server)
    act(server, one(server), "complete", result={added: [added, own]})
    submit(server, args=[{"$job": source}], after=[source], tags=["dtss:inputs"])
    same(one(server)["args"], [{time: [time, own]}])


@scenario
def a_lease_belongs_to_its_token():
    server = Server(token="root-secret-of-some-length")
    tokens = {name: server.call("/tokens", {"name": name, "role": role, **more})["token"] for name, role, more in (
        ("w", "worker", {"queues": ["q"]}), ("v", "worker", {}), ("boss", "admin", {}), ("app", "submitter", {}))}
    submit(server)
    task = submit(server, token=tokens["app"], queue="q")
    for name, body in ("app", {}), ("v", {}), ("w", {"queues": ["default"]}):
        same(server.probe("/leases", asking(**body), token=tokens[name])[0], 403)
    lease, = take(server, token=tokens["w"], worker="w~1", max=2)
    same(lease["id"], task)
    same(Client(server.url).call("/whoami", token=lease["token"])["name"], "app")
    server.kill(), server.start()
    for token in tokens["v"], tokens["boss"], tokens["app"], lease["token"]:
        for verb in "extend", "complete", "fail", "release":
            same(act(server, lease, verb, token=token), (403, "DENIED"))
    other, = take(server, token=tokens["v"], worker="v")
    checked = lease["lease"][:-16]
    digest = 14695981039346656037
    for byte in (checked + "v").encode():  # The right checksum gives no access to another worker's attempt.
        digest = (digest ^ byte) * 1099511628211 % 2 ** 64
    same(act(server, {"lease": f"{checked}{digest:016x}"}, "complete", token=tokens["v"]), (409, "lost"))
    same(act(server, lease, "complete", token=tokens["w"]), ended(lease))
    same(act(server, other, "complete", token=tokens["v"]), ended(other))


@scenario
def a_reader_gets_no_log_and_no_values():
    server = Server(token="root-secret-of-some-length")
    reader, operator = (server.call("/tokens", {"name": role, "role": role})["token"]
                        for role in ("reader", "operator"))
    task, lease = submit(server), one(server)
    act(server, lease, "log", log="private line", offset=0)
    act(server, lease, "log", values=["private value"], offset=0)
    act(server, lease, "fail", log="private end", error="broken", retry=False)
    http = Client(server.url)
    for path in "log?stream=stderr", "log?stream=stderr&follow=1", "tail?stream=stderr", "values":
        has(http.request(f"/tasks/{task}/{path}", token=operator).text, "private")
        status, error = http.probe(f"/tasks/{task}/{path}", token=reader)
        same(status, 403)
        has(json.dumps(error), "payload")
    for follow in False, True:
        fails("PERMISSION_DENIED", "payload", server.stub(token=reader).Logs, id=task, stream="STREAM_STDERR",
              follow=follow)
    has(next(server.stub(token=operator).Logs(id=task, stream="STREAM_STDERR")).data.decode(), "private line")
    for path in "/tasks", f"/tasks/{task}", f"/tasks/{task}/explain", "/failures", "/errors", "/events?after=0":
        response = http.request(path, token=reader)
        same((path, response.status, "private" in response.text), (path, 200, False))


@scenario
def bad_requests_change_nothing():
    server = Server("memory")
    task, lease = submit(server), one(server)
    good = {"lease": lease["lease"]}
    for field, body in (("worker", {"handlers": ["h"]}), ("worker", asking(worker="w" * 256)),
                        ("max", asking(max=1001)), ("tags", asking(tags=["dtss:takes:commands"])),
                        ("handlers", {"worker": "w"}), ("handlers", asking(handlers=["(a)"])),
                        ("handlers", asking(handlers=["f(a, b)"])), ("wait_ms", asking(wait_ms=60001)),
                        ("tags", asking(tags=list(map(str, range(249))))),
                        ("queues", asking(queues=[""])), ("handler", asking(handler="h")),
                        ("complete", asking(complete=[good] * 1001)), ("worker", {"complete": [good]}),
                        ("complete[1].result_base64", asking(complete=[good, {**good, "result_base64": "x"}]))):
        status, error = server.probe("/leases", body)
        same((status, error["field"]), (400, field))
    for verb, body in (("complete", {"result": 1, "result_base64": ""}), ("complete", {"result": "x" * (2 << 20)}),
                       ("fail", {"retry": False, "retry_after_ms": 1}), ("fail", {"error": "x" * 1000001}),
                       ("extend", {"progress": {"done": 2, "total": 1}}), ("release", {"result": 1})):
        same(act(server, lease, verb, **body)[0], 400)
    same([server.probe(f"/leases/{lease['lease']}/complete", body)[0] for body in ("[]", "{", "\0")], [400] * 3)
    same(act(server, {"lease": lease["lease"] + "0"}, "complete"), (404, "NOT_FOUND"))
    same(act(server, {"lease": str(1 << 40) + lease["lease"]}, "complete"), (503, "NOT_LEADER"))
    same(causes(server, task), [None])
    same(server.call(f"/leases/{lease['lease']}/complete", ""), ended(lease))


@scenario
def sizes_and_workers_are_limited():
    server = Server("memory", "workers_max = 1\n")
    big = submit(server)
    act(server, one(server), "complete", result="x" * ((2 << 20) - 2))
    too_big = submit(server, after=[big], args=[{"$job": big}] * 32, tags=["dtss:inputs"], retry={"attempts_max": 5})
    same(take(server), [])
    has(server.wait_state(too_big, "failed")["attempts"][0]["detail"], "exceed 64 MiB")
    server.call("/tasks", [{"handler": "h"}] * 1001)
    leases = take(server, max=1000)
    while len(leases) < 1000:
        leases += take(server, max=1000, wait_ms=LONG_MS)
    same((len(leases), take(server)), (1000, []))
    page = server.call("/leases", asking(wait_ms=LONG_MS, complete=[{"lease": each["lease"]} for each in leases]))
    same((len(page["leases"]), [each for each in page["completed"] if "error" in each]), (1, []))
    status, error = server.probe("/leases", asking(worker="v"))
    same((status, error["reason"]), (429, "too_many_workers"))


@scenario
def the_json_poll_delivers_a_payload():
    server = Server("memory")
    submit(server, args="some arguments")
    beat = {"name": "a", "incarnation": 1, "max_tasks": 1}
    assignment, = until(lambda: server.call("/workers/a/poll?wait_ms=1000", beat).get("assign"))
    assert b'"some arguments"' in bytes.fromhex(assignment["spec_bytes"])


@scenario
def a_worker_gets_only_the_jobs_of_its_release():
    server = Server()
    version = json.loads(server.request("healthz").text)["version"]
    release = int(version.split(".")[1])
    newer, ordinary = submit(server, tags=[f"dtss:{release}"]), submit(server, tags=["dtss:9"])
    lease = one(server, max=2)
    same(lease["id"], ordinary)
    same(take(server, release=9), [])

    status, error = server.probe("/leases", asking(release=release + 1, complete=[{"lease": lease["lease"]}]))
    same((status, error["field"]), (400, "release"))
    has(error["error"], f"runs release 0.{release}, which is too old for this worker; upgrade the scheduler first")
    assert view(server, ordinary)["state"] != "succeeded"
    fails("INVALID_ARGUMENT", "release", server.stub().Lease, worker="w", handlers=["h"], release=8)
    taken, = server.stub().Lease(worker="w", handlers=["h"], release=release, wait_ms=LONG_MS).leases
    same(taken.id, newer)


@scenario
def grpc_has_the_process_and_the_verdict():
    server = Server()
    api = server.stub()
    submit(server, retry={"attempts_max": 2, "backoff_ms_min": 1})
    process = {"host": "h1", "pid": 7, "started_at": "2026-01-31T08:00:00.000Z"}
    for will_retry in (True, False):
        lease, = api.Lease(worker="w", handlers=["h"], wait_ms=LONG_MS, **process).leases
        for _ in range(2):
            reply = api.FailLease(lease=lease.lease, report_retry=True)
            same((reply.HasField("will_retry"), reply.will_retry), (True, will_retry))
    same({name: worker(server, "w")[name] for name in process}, process)
    for wrong in ({"pid": 7}, {"host": "h" * 256}):
        fails("INVALID_ARGUMENT", "host", api.Lease, worker="w", handlers=["h"], **wrong)


@scenario
def grpc_has_the_same_methods():
    server = Server()
    api = server.stub()
    future = api.Lease.future(worker="w", handlers=["h"], wait_ms=LONG_MS)
    first = submit(server, args={"a": 'x "y"\n', "n": 0.1})
    lease, = future.result().leases
    same((lease.id, lease.handler, json.loads(lease.args)), (first, "h", {"a": 'x "y"\n', "n": 0.1}))
    same(lease.fence, view(server, first)["attempts"][0]["fence"])
    same(api.ExtendLease(lease=lease.lease, progress={"done": 1}).expires_in_ms, 30000)
    second = submit(server, after=[first], args_base64="/w==", retry={"attempts_max": 5})
    page = api.Lease(worker="w", handlers=["h"], complete=[{"lease": lease.lease, "result": "[1, 2]"}], wait_ms=LONG_MS)
    same([(each.lease, each.error) for each in page.completed], [(lease.lease, "")])
    same(api.CompleteLease(lease=lease.lease).id, first)
    fails("FAILED_PRECONDITION", "the lease has ended", api.FailLease, lease=lease.lease)
    fails("NOT_FOUND", "no such lease", api.ReleaseLease)
    lease, = page.leases
    same((lease.args_base64, [(each.id, each.result) for each in lease.dependencies]), ("/w==", [(first, "[1,2]")]))
    same(api.ReleaseLease(lease=lease.lease).attempt, 1)
    api.FailLease(lease=one(server)["lease"], error="no", retry=False)
    same(view(server, second)["state"], "failed")
    future = api.Lease.future(worker="gone", handlers=["h"], wait_ms=LONG_MS)
    until(lambda: worker(server, "gone"))
    future.cancel()
    until(lambda: worker(server, "gone")["status"] == "suspicious", seconds=8)  # Silence takes 10 seconds.
    same(submit(server), one(server)["id"])


@scenario
def a_cancelled_job_submits_only_its_cleanup():
    server = Server()
    api, parent = server.stub(), submit(server)
    lease = one(server)["lease"]
    server.call(f"/tasks/{parent}/cancel", {})
    for body in ({"handler": "child"}, [{"handler": "child"}]):
        status, error = server.probe("/tasks", body, headers={"Dtss-Lease": lease})
        same((status, error["code"], error["reason"]), (409, "FENCED", "submitter_cancelled"))
    for headers in ({"Dtss-Lease": "1"}, {"Dtss-Submitter": "task=1"}, {"Dtss-Detach": "yes"}):
        status, error = server.probe("/tasks", {"handler": "child"}, headers=headers)
        same((status, error["field"]), (400, *headers))
    tasks = [{"argv": ["true"]}]
    fails("FAILED_PRECONDITION", "was cancelled", api.Submit, tasks=tasks, metadata={"dtss-lease": lease})
    cleanup, = api.Submit(tasks=tasks, metadata={"dtss-lease": lease, "dtss-detach": "1"}).tasks
    same(cleanup.id, parent + 1)
    other = Server("sqlite:other.db")
    namesake = submit(other)
    one(other)
    other.call(f"/tasks/{namesake}/cancel", {})
    other.call("/tasks", {"handler": "child"}, headers={"Dtss-Lease": lease})


@scenario
def grpc_can_prefetch():
    server = Server()
    api, leases, asking = server.stub(), [], {"worker": "w", "handlers": ["h"], "max": 3, "slots": 1, "prefetch": 2}

    def holds_two():
        server.call("/tasks", [{"handler": "h"}] * 3)
        leases[:] = api.Lease(complete=[{"lease": each.lease} for each in leases], **asking).leases
        return [each.prefetched for each in leases] == [False, True, True]

    until(holds_two)
    cancelling = server.send(f"/tasks/{leases[2].id}/cancel", {})
    assert api.Lease(wait_ms=LONG_MS, **asking).recall
    api.Lease(max=0, started=[leases[1].lease], returned=[leases[2].lease])
    same(receive(cancelling).status, 200)
    server.wait_state(leases[1].id, "running")
    assert not view(server, leases[2].id).get("stopping")
