# SPDX-License-Identifier: MIT
"""The requests and commands that record.py runs against a release. Extend them when a release adds a feature.

A request is (METHOD, PATH, BODY) or (METHOD, PATH, BODY, IDEMPOTENCY_KEY). ("UNTIL", PATH, STATE) repeats a GET until
the task is in that state. $LEASE in a path stands for the last lease that a response has granted.
"""
import hashlib

TASKS = "/api/v2/tasks"
FULL = {
    "name": "full", "key": "order-1", "queue": "nightly", "argv": ["sh", "-c", "echo \u00e9; exit 7"],
    "env": {"A": "1"}, "cwd": "/tmp", "tags": ["gpu"], "resources": {"memory_mb": 512}, "priority": 5,
    "not_before": "2026-01-01T00:00:00Z", "timeout_ms": 60000, "start_deadline_ms": 86400000,
    "labels": {"team": "x", "empty": ""}, "hold": False,
    "retry": {"attempts_max": 3, "backoff_ms_min": 300000, "backoff_ms_max": 300000, "multiplier": 1.5,
              "jitter": False, "lost_max": 2,
              "rules": [{"on": ["exit"], "exit_min": 1, "exit_max": 3, "action": "fail"}]},
}


def beat(agent, number, held=(), reports=(), **more):
    """Return the request for one heartbeat of a simulated agent."""
    body = {"name": agent, "incarnation": 1, "number": number, "epoch": 1 if number > 1 else 0, "fence_seen": 0,
            "max_tasks": 8, "used": len(held), "address": "10.0.0.1:9000", "tags": [agent, "gpu"],
            "resources": {"memory_mb": 2048}, "stopping": False, "held": list(held),
            "sent_wall_ns": 1765000100000000000, "reports": list(reports), **more}
    return ("POST", f"/api/v2/workers/{agent}/poll?wait_ms=0", body)


def held(*tasks, state="running"):
    return [{"task": t, "fence": t, "attempt": 1, "state": state} for t in tasks]


def report(task, kind, **outcome):
    return {"task": task, "fence": task, "attempt": 1, "kind": kind, **outcome}


def submit(**task):
    return ("POST", TASKS, {"argv": ["true"], **task})


def plain(number):
    """The task's ID equals its fencing token as long as each task is assigned once, in order."""
    return submit(name=f"n{number}", tags=["a"])


# Tasks 1 to 8 are assigned to agent a. Together they cover each outcome of an attempt.
GIVEN = [
    ("POST", TASKS, FULL), ("POST", TASKS, FULL), submit(key="order-1", queue="nightly"),
    submit(name="quarantined", key="once", tags=["a"], retry={"rules": [{"on": ["exit"], "action": "quarantine"}]}),
    *[plain(n) for n in range(3, 9)],
    beat("a", 1),
    beat("a", 2, held(*range(1, 8)), [report(n, "started") for n in range(1, 8)]),
    ("POST", "/api/v2/workers/a/log?task=3&fence=3&stream=stdout&offset=0", "hello\n"),
    ("POST", "/api/v2/workers/a/log?task=3&fence=3&stream=stderr&offset=0", "oops\n"),
    ("POST", "/api/v2/workers/a/log?task=3&fence=3&stream=stdout&offset=99", "a gap"),
    beat("a", 3, held(*range(1, 6), state="ended") + held(6, 7), [
        report(1, "ended", cause="exit", exit_code=7), report(2, "ended", cause="exit", exit_code=1),
        report(3, "ended", cause="exit", exit_code=0), report(4, "ended", cause="signal", signal=9),
        report(5, "ended", cause="timeout", signal=15)]),
    beat("a", 4, held(6, 7), [report(3, "ended", cause="exit", exit_code=0)]),
    ("POST", TASKS + "/1/hold", None),  # Otherwise its state would depend on when the store is opened.
    ("POST", TASKS + "/7/cancel", None),
    beat("a", 5, held(6, 7)),
]
# Each state that needs no agent, and each operation on a single task.
WAITING = [
    submit(name="blocked", after=[6]), submit(name="skipped", after=[4]), submit(name="held", hold=True),
    submit(name="delayed", not_before="2100-01-01T00:00:00Z"), submit(name="ready", tags=["nobody"]),
    submit(name="cancelled", hold=True), ("POST", TASKS + "/14/cancel", None), ("POST", TASKS + "/14/cancel", None),
    submit(name="expired", tags=["nobody"], start_deadline_ms=1), ("GET", TASKS + "/15/result?wait_ms=15000", None),
    ("POST", TASKS + "/4/retry", None), ("UNTIL", TASKS + "/17", "blocked"),
    ("POST", TASKS + "/13/hold", None), ("POST", TASKS + "/13/release", None),
    ("POST", TASKS, [{"argv": ["true"], "hold": True}, {"argv": ["true"], "hold": True}]),
    ("POST", TASKS, '{"argv":["true"],"hold":true}\n{"argv":[]}\n'),
    submit(retry={"attempts_max": 0}), submit(nonsense=1), ("GET", TASKS + "/4711", None),
    ("POST", "/api/v1/heartbeat", {"worker_id": "v1", "address": "10.0.0.2:80", "current_tasks": 1, "max_tasks": 2,
                                   "resource_tags": ["old"]}),
    ("POST", "/api/v1/schedule", {"task_id": "t", "required_tags": ["old"]}), ("GET", "/api/v1/workers", None),
    ("POST", "/api/v1/schedule", {"task_id": "t", "required_tags": ["nobody"]}), ("POST", "/api/v1/heartbeat", "?"),
    ("POST", "/api/v1/heartbeat", {}), ("POST", "/api/v1/schedule", "?"), ("GET", "/api/v1/schedule", None),
    beat("b", 1, tags=["b"]), ("POST", "/api/v2/workers/b/drain", None), ("POST", "/api/v2/workers/b/uncordon", None),
    ("POST", "/api/v2/workers/b/cordon", None),
]

NIGHTLY = {"name": "nightly", "cron": "30 2 * * Mon-Fri", "tz": "UTC", "except": "2100-01-04", "dst_gap": "skip",
           "dst_fold": "both", "missed": "run_all", "missed_max": 5, "missed_ms": 3600000, "overlap": "queue_one",
           "splay_ms": 1000, "begin": "2100-01-01T00:00:00Z", "end": "2101-01-01T00:00:00Z",
           "task": {"argv": ["backup"], "queue": "cron", "tags": ["nobody"]}}
ONCE = submit(name="once", hold=True) + ("client/1",)
DEPLOYED = ("POST", "/api/v2/signals/deployed", "v2", "client/2")
KEYED = submit(name="producer", key="report-1", tags=["c"], labels={"group": "done"}, input=7)


def beat_c(number, running=(), ended=()):
    """A heartbeat of agent c, which supports the features of 0.2. Attempts are (task, fence[, exit code])."""
    attempts = [{"task": a[0], "fence": a[1], "attempt": 1} for a in (*running, *ended)]
    reports = [{**a, "kind": "started"} for a in attempts]
    reports += [{"task": t, "fence": f, "attempt": 1, "kind": "ended", "cause": "exit", "exit_code": code}
                for t, f, code in ended]
    states = [{**a, "state": "running" if i < len(running) else "ended"} for i, a in enumerate(attempts)]
    return beat("c", number, states, reports, tags=["c", "steps", "dtss:2"])


def agent_c(route, task, fence, body=None, query=""):
    return ("POST", f"/api/v2/workers/c/{route}?task={task}&fence={fence}{query}", body)


def post(path, body=None):
    return ("POST", "/api/v2/" + path, body)


def get(*paths):
    return [("GET", path if path.startswith("/") else "/api/v2/" + path, None) for path in paths]


def added_in_0_2(encode_step):
    """Results, input, steps, arrays, groups, schedules, signals, idempotency keys and bulk operations."""
    return [
        beat_c(1), KEYED,  # task 21
        submit(name="stepper", tags=["steps"], argv=["sh", "-c", "dtss step --keep fetch -- echo again"]),  # 22
        beat_c(2), beat_c(3, [(21, 10), (22, 11)]),
        post("tasks/21/input?offset=0&end=1", "in\n"), post("tasks/21/input?offset=9", "a gap"),
        agent_c("input", 21, 10, query="&offset=0"), agent_c("input", 21, 10, query="&offset=3"),
        agent_c("log", 21, 10, "42\n", "&stream=result&offset=0"),
        agent_c("log", 22, 11, encode_step(b"fetch", b"recorded\n"), "&stream=steps&offset=0"),
        *get("tasks/21/result"), beat_c(4, ended=[(21, 10, 0), (22, 11, 1)]),
        agent_c("log", 21, 10, "late", "&stream=stdout&offset=0"), post("groups/done/close"),
        submit(labels={"group": "done"}),
        submit(name="array", array="1-3", max_active=1, max_failed=2, tags=["c"], after=[21],
               labels={"group": "open"}),  # 23, with the indices 25 to 27
        ("UNTIL", TASKS + "/25", "leased"), beat_c(5), agent_c("result", 25, 12, query="&of=21"),
        agent_c("steps", 25, 12), agent_c("log", 25, 12, "1\n", "&stream=result&offset=0"),
        beat_c(6, ended=[(25, 12, 0)]), ("UNTIL", TASKS + "/26", "leased"), beat_c(7), beat_c(8, [(26, 13)]),
        submit(name="last", after_group="open", labels={"group": "open"}, tags=["nobody"]),  # 28
        post("tasks", [{"name": "first", "argv": ["true"], "awaits": "later", "tags": ["nobody"], "singleton": True},
                       {"name": "alarm", "argv": ["true"], "after": ["notok:first"], "user": "alice",
                        "output_max": 4096, "notify_run": "true", "notify_on": ["failed"]}]),  # 29 and 30
        ONCE, ONCE, submit(name="other") + ("client/1",),  # 31
        post("schedules", NIGHTLY), post("schedules?new=1", NIGHTLY), post("schedules", {**NIGHTLY, "cron": "?"}),
        post("schedules/nightly/fire?slot=2026-01-01T02:30:00Z"),  # 32
        post("schedules/nightly/pause"), post("schedules/nightly/resume"), post("schedules/nightly/pause"),
        post("schedules", {"name": "deploy", "signal": "deployed", "task": {"argv": ["deploy"], "tags": ["nobody"]}}),
        DEPLOYED, ("UNTIL", TASKS + "/33", "ready"), DEPLOYED,
        post("schedules", {"name": "files", "signal": "file:c:/in/*.csv",
                           "task": {"argv": ["import", "{}"], "tags": ["nobody"]}}),
        post("schedules/files/file", "/in/a.csv"), ("UNTIL", TASKS + "/34", "ready"), post("schedules/files/remove"),
        post("tasks", [{"argv": ["true"], "queue": "bulk", "tags": ["nobody"]}] * 2),  # 35 and 36
        *[post(f"tasks/{operation}?queue=bulk") for operation in ("hold", "release", "cancel")],
        post("tasks/retry?queue=bulk&state=cancelled&dry_run=yes"), post("tasks/35/remove"), post("tasks/31/remove"),
        post("tasks/remove?queue=bulk"), post("tasks/cancel"),
    ]


# Every field that 0.3 added to a task. The scheduler stores a delay as a time, so a second task has the debounce key.
FULL_0_3 = {
    "name": "container", "key": "order-3", "queue": "mail", "image": "busybox:1", "entrypoint": "/bin/sh",
    "argv": ["-c", "true"], "pull": "never", "network": "none", "volumes": ["/in:/data:ro"], "secrets": ["PASSWORD"],
    "headers": {"traceparent": "00-1"}, "concurrency": {"db": 2}, "rate": {"crm": "100/m:5"}, "fair_key": "acme",
    "prefer_tags": ["ssd"], "avoid_tags": ["spot"], "hold": True,
}
FLOW = {"name": "flow", "cron": "@daily", "begin": "2100-01-01T00:00:00Z", "tasks": [
    {"name": "extract", "argv": ["true"], "tags": ["x"]},
    {"name": "load", "argv": ["echo", "loaded"], "tags": ["x"], "after": ["extract"]}]}
# Containers, limits and scheduled workflows. stores.py covers tokens and cells, which change every later request, so
# their routes get only requests that are rejected here.
ADDED_IN_0_3 = [
    post("tasks", FULL_0_3),  # 37
    submit(name="debounced", debounce="d", debounce_ms=600000, debounce_max_ms=900000, tags=["nobody"]),  # 38
    post("tasks/38/cancel"),
    post("queues/mail/set", {"concurrency": 2, "rate": "10/s", "max_waiting": 50, "weight": 3}),
    post("queues/mail/pause"), post("queues/mail/resume"), post("queues/mail/pause"),
    post("limits/db/set", {"concurrency": 5, "shared": True}), post("schedules", FLOW),
    post("tokens", {"name": "ci", "role": "nonsense"}), post("tokens/none/rotate", {}), post("tokens/none/revoke"),
    post("invitations", {"expires_ms": -1}), post("join", {}), post("session", {}), post("session/code"),
    post("signout"), post("cells", {}), post("cells/9/remove", {}), post("queues/mail/cells", {"cells": [9]}),
    post("cluster/members", {}), post("cluster/members/1/remove"), post("outboxes/remove", "/nonexistent.db"),
    post("what-if", {"add_workers": -1}),
    *get("cluster/peer", "outboxes/rows/00", "stats/series?range=nonsense", "failures?since=nonsense", "session"),
]


def beat_d(number, *ended):
    """A heartbeat of agent d, which supports the features of 0.4. Attempts are (task, fence, exit code)."""
    body = beat_c(number, ended=ended)[2]
    return beat("d", number, body["held"], body["reports"], tags=["d", "dtss:2", "dtss:3", "dtss:4"])


def in_run(name, **task):
    return {"name": name, "argv": ["true"], "queue": "lab", "tags": ["d"], "env": {"REGION": "eu"},
            "labels": {"group": "sales-1"}, **task}


# The list of groups is sorted only after a restart, so this group's name follows those of the earlier groups.
RUN = {"workflow": "sales", "parameters": [{"name": "REGION", "value": "eu"}], "tasks": [
    in_run("optional", allow_failure=True), in_run("branch", run_if="false"),
    in_run("fallback", after=["else:optional"], tags=["nobody"]),
    in_run("publish", after=["join:branch", "join:fallback"], tags=["nobody"])]}
YEAR = {"from": "2026-01-01T00:00:00Z", "to": "2027-01-01T00:00:00Z"}
# Queue policies, runs, control flow and unique keys.
ADDED_IN_0_4 = [
    post("queues/lab/set", {"fair_by": "owner", "default_timeout_ms": 60000, "max_priority": 0, "max_gpu": 0}),
    submit(queue="lab", priority=1), post("runs", RUN), post("runs", RUN),  # 39 to 42
    beat_d(1), ("UNTIL", TASKS + "/40", "leased"), beat_d(2), beat_d(3, (39, 14, 1), (40, 15, 1)),
    ("UNTIL", TASKS + "/41", "ready"), post("tasks/42/cancel"),
    post("tasks/41/mark", {"state": "succeeded", "reason": "by hand"}),  # 43
    ("UNTIL", "/api/v2/runs/sales-1", "cancelled"), post("runs/sales-1/rerun", {"failed": True, "dry_run": True}),
    submit(name="unique", key="u", unique=True, hold=True, check_every_ms=1000, give_up_ms=5000),  # 44
    submit(name="unique", key="u", unique=True),
    submit(name="waiter", after_run="flow", after_run_offset_ms=-86400000, hold=True),  # 45
    post("schedules?dry_run=1", {**FLOW, "name": "dry"}), post("schedules/flow/backfill/cancel"),
    post("schedules/flow/rerun", {**YEAR, "dry_run": True}),
    post("workers/d/drain", {"reason": "fan"}), post("workers/d/forget"),
]
NEVER = {"cron": "0 0 29 2 *", "tz": "UTC", "begin": "2100-01-01T00:00:00Z"}
# Warnings, strict tasks, items, priorities and skipped signals. NEXT is the first ID that these requests do not use.
ADDED_IN_0_5 = [
    post("queues/care/set", {"default_retries": 2}),
    submit(name="strict", queue="care", hold=True, strict=True, allow=["no_worker"], concurrency={"api": 1}),  # 46
    *[submit(name="warned", queue="care", hold=True, concurrency={"api": 2}, strict=strict)
      for strict in (True, False)],  # 47
    post("tasks/46/priority", {"priority": -3}), post("tasks/3/priority", {"priority": 1}),
    post("tasks", {"argv": ["echo", "{}"], "queue": "care", "hold": True, "array": "0-1", "items": "a\nb\n"}),
    post("schedules", {**FLOW, **NEVER, "name": "watched", "signal": "wake", "expect_ms": 30000000000,
                       "max_active_runs": 2}),
    post("schedules/watched/pause"), post("signals/wake"), post("cluster/resume"),
]
NEXT = 51
BLOCK = hashlib.sha256(b"data").hexdigest()
# files.py covers the stored files, which are not part of store.db.
FILES = [
    *get(f"files/blocks/{BLOCK}"), post(f"files/blocks/{BLOCK}", b"data"), *get(f"files/blocks/{BLOCK}"),
    post("files/uploads", f"dtss-files 1\0f 4 a.txt\0b 4 {BLOCK}\0".encode()), post("files/uploads", b"nonsense"),
    *get("files?bytes=999999999999999", "tasks/3/artifacts", "tasks/3/files"), post("files/gc?age_ms=nonsense"),
    *get("workers/c/files?task=26&fence=13&of=21"), agent_c("files", 26, 13, b"dtss-files 1\0"),
]

# These responses depend on the store alone, so they must be the same, timestamps included, after a restart.
LOOKS = [
    *get("tasks?limit=1000", "tasks/3", "tasks/23", "tasks/35", "tasks?state=skipped,expired",
         "tasks?queue=nightly&label=team=x", "tasks?name=ready&after=2&limit=5", "tasks?array=23&order=newest&limit=1",
         "tasks?group=open&indices=no", "tasks?worker=a&cause=timeout", "tasks?retried=yes&state=failed",
         "tasks/3/log", "tasks/3/log?stream=stderr&attempt=1&offset=1", "tasks/21/result", "tasks/25/result",
         "tasks/3/result", "tasks/22/result", "schedules", "schedules/nightly", "schedules/files",
         "schedules?signal=dep&limit=1", "groups", "groups/done", "groups/none", "events?after=0&limit=4"),
    *get(*[f"tasks/{n}/explain" for n in (1, 4, 8, 9, 10, 11, 12, 13, 23, 29)]),
    *get("tasks/3/tail?bytes=3", "tasks/22/steps", "tasks/3/eta", "tasks/3/wait-check?waiter=26&fence=13",
         "schedules/nightly/runs", "schedules/deploy/zone", "groups/open/graph", "queues", "limits", "tokens",
         "schedules/flow/times?from=2100-01-01T00:00:00Z&to=2100-01-03T00:00:00Z", "queues/mail/cells",
         "audit?action=queue.set", "tasks?search=CONT", "tasks?key=order-3", "tasks?depends_on=21", "tasks?ids=3,37"),
    *get("runs?tasks=1", "runs/sales-1", "runs/none", "schedules/flow/workflow", "tasks?label=team=x&label=empty="),
    *get("tasks?warnings=yes", "runs?stale=1", "schedules/watched", "tasks/48"),
    ("POST", TASKS, FULL), KEYED, ONCE, DEPLOYED, post("tasks", FULL_0_3),
]
# These describe the running process.
NUMBERS = [*get("workers", "stats", "openapi.json", "link", "none", "/metrics", "/healthz", "/readyz"),
           *get("whoami", "outboxes", "cells", "cluster", "usage?by=queue"), post("outboxes", "$DIR/empty.db"), *FILES]
# After a restart on the recorded store, the work continues.
RESUME = [
    beat_c(9, [(26, 13)]), beat_c(10, ended=[(26, 13, 0)]), ("UNTIL", TASKS + "/27", "leased"), beat_c(11),
    beat_c(12, ended=[(27, 16, 0)]), ("UNTIL", TASKS + "/23", "succeeded"), ("UNTIL", TASKS + "/28", "ready"),
    post("tasks/22/retry"), ("UNTIL", f"{TASKS}/{NEXT}", "leased"), beat_c(13), agent_c("steps", NEXT, 17),
    post("signals/later"), ("UNTIL", TASKS + "/29", "ready"), post("signals/deployed", "v3"),
    ("UNTIL", f"{TASKS}/{NEXT + 1}", "ready"), post("schedules/nightly/fire?slot=2026-01-01T02:30:00Z"),
    post("schedules/nightly/resume"), *get("groups"),
]
JOB = NEXT + 2
TAKE = post("leases", {"worker": "h", "handlers": ["email"], "tags": ["h"], "wait_ms": 15000})
# Promotions and leases. These follow RESUME, so that the IDs in the recorded store stay as they are.
ADDED_IN_0_6 = [
    post("tasks", {"handler": "email", "args": {"to": "ann"}, "queue": "jobs", "not_before": "2100-01-01T00:00:00Z",
                   "tags": ["h"], "retry": {"attempts_max": 2}}),
    post("tasks/promote?queue=jobs&dry_run=yes"), post("tasks/priority?queue=jobs&priority=1"),
    post(f"tasks/{JOB}/promote"), post("tasks/3/promote"),
    TAKE, post("leases/$LEASE/extend", {"progress": {"done": 1, "total": 2}}),
    post("leases/$LEASE/release", {"delay_ms": 600000}), post("tasks/promote?queue=jobs"),
    TAKE, post("leases/$LEASE/fail", {"error": "down", "retry_after_ms": 600000}), post("leases/$LEASE/complete", {}),
    post("tasks/promote?queue=jobs"),
    TAKE, *[post("leases/$LEASE/complete", {"result": "sent"})] * 2, *get(f"tasks/{JOB}/result"),
    post("leases/none/extend", {}),
]
BROKEN = JOB + 1
# Errors, retries with changes, and time limits. stores_0_7.py covers the terms of running attempts.
ADDED_IN_0_7 = [
    post("tasks", {"handler": "email", "args": {"to": "bob", "copies": 1}, "queue": "jobs", "tags": ["h"]}),
    post("leases", {**TAKE[2], "extended_leases": True}), post("leases/$LEASE/fail", {"error": "KeyError: 'bob' 42"}),
    post("queues/jobs/pause"),
    *get("errors?queue=jobs", "tasks?error=keyerror&fields=id,error_message,fingerprint", "tasks?fields=payload",
         "tasks?arg=to%3Dbob&fields=id,args_preview", "tasks?fingerprint=000000000001", f"tasks/{BROKEN}/args"),
    post(f"tasks/{BROKEN}/retry", {"args": {"to": "cy"}}), post(f"tasks/{BROKEN}/retry-with", {"set": {"none": "1"}}),
    *[post(f"tasks/{BROKEN}/retry-with", {"set": {"to": "cy", "copies": "2"}, "steps": "repeat", "timeout_ms": 300000,
                                          "attempts_max": 3, "resources": {"cpu": 2000}})] * 2,
    *get(f"tasks/{BROKEN + 1}/args"), post(f"tasks/{BROKEN + 1}/timeout", {"timeout_ms": 3600000}),
    post("tasks/3/timeout", {"timeout_ms": 1000}),
    post("schedules", {**NEVER, "name": "digest", "task": {"handler": "email", "args": {"to": "all"}}}),
]
SHORT_JOB = post("tasks", {"handler": "email", "queue": "short", "tags": ["h"]})
PREFETCHING = {**TAKE[2], "worker": "p", "queues": ["short"], "slots": 1, "prefetch": 8, "max": 9}
# Dynamic schedules, the members for prefetching, and bulk requests with a body. stores_0_8.py covers prefetched jobs.
ADDED_IN_0_8 = [
    *[post("schedules", {**NEVER, "name": "tenant", "task": {"handler": "email"}, **members})
      for members in ({"dynamic": True}, {"missed": "skip"}, {"dynamic": False}, {"dynamic": 2})],
    SHORT_JOB, post("leases", PREFETCHING), post("leases/$LEASE/complete", {"duration_ms": 5}),
    *[post("leases", {**PREFETCHING, "max": 0, **members})
      for members in ({"started": [], "returned": []}, {"slots": None}, {"slots": 993}, {"started": ["7"]})],
    post("queues/short/pause"), SHORT_JOB,
    *[post("tasks/cancel?queue=short", body) for body in ({"ids": [1]}, {"dryRun": True}, [1], {"reason": "late"})],
    post("tasks/remove?queue=short&name="),
]
DESCRIBED = {**TAKE[2], "worker": "described", "tags": ["described"],
             "host": "box", "pid": 7, "started_at": "2026-01-01T00:00:00Z"}
# The descriptions of workers, which a scheduler does not store, will_retry, and the repair of upstream runs.
ADDED_IN_0_9 = [
    post("tasks", {"handler": "email", "queue": "described", "tags": ["described"],
                   "retry": {"attempts_max": 2, "backoff_ms_min": 1}}),
    post("leases", DESCRIBED), post("leases/$LEASE/release", {"report_retry": True}),
    *[post("leases", DESCRIBED), post("leases/$LEASE/fail", {"error": "down", "report_retry": True})] * 2,
    post("leases", {**DESCRIBED, "host": "x" * 256}),
    *[post("schedules/flow/rerun", {**YEAR, "dry_run": True, "upstream": True, "stale": stale})
      for stale in (True, False)],
    post("tasks/cancel?queue=described", []),
]

AFTER_COUNT = r"(?<=\d ).+"
# Shell commands, run in order against the recorded store and a real agent named w. Their exit status and stdout are
# recorded. In a tuple, the second member is a regular expression for the parts of the output that may differ.
COMMANDS = [
    "dtss ls | cut -f1-6,9", ("dtss ls --name n3", r"(?<=\ta\t1\t)[^\t]+"),
    "dtss ls --indices --group open --columns id,index,state,indices,labels,tags",
    "dtss ls --sort -priority,id --limit 2 --columns id,key,priority,cause,retry_of,retried_by,command",
    "dtss ls --state failed --retried --columns id,end,retried_by", "dtss ls --json --name n3",
    "dtss ls --jsonl --group done", "dtss show --json 23", "dtss show 3", "dtss why --json 29", "dtss logs 3",
    "dtss logs --stderr 3", "dtss result 21", "dtss result '23[1]'", "dtss result 22", "dtss wait 3", "dtss wait 5",
    "dtss wait --json 21", "dtss show 4711", "dtss ls --no-such-option", "dtss no-such-command",
    "dtss group ls", "dtss group ls --json", "dtss schedule ls", "dtss schedule show --json deploy",
    "dtss cron next -n 2 --tz UTC --from 2027-01-01T00:00:00Z '30 2 * * Mon-Fri'", "dtss cron next '?'",
    "dtss states", "dtss retry 22", f"dtss wait 22 && dtss logs {NEXT}",
    "dtss run --tag x --after 21 -- sh -c 'cat \"$DTSS_RESULTS/producer\"; exit 7'",
    ("dtss workers | grep '^w'", r"[\d.]+m?s(?=\t)|\d+ cpu[^\t]*"),
    "dtss cordon w", "dtss drain w", "dtss uncordon w",
    "echo in | dtss run --tag x -- cat", "dtss run --tag x -- no-such-program", "dtss run --no-such-option",
    "dtss run --tag x -- sh -c 'kill -9 $$'",
    "dtss run --tag x --env A=b -- sh -c 'echo $A $DTSS_TASK $DTSS_ATTEMPT $DTSS_FENCE'",
    "dtss submit --hold --key k --tag x -- true", "dtss submit --json --hold --key k --tag x -- true",
    "dtss submit --key k -- false", *[f"dtss {command} {NEXT + 6}" for command in ("release", "wait", "rm")],
    "dtss submit --wait --tag x --array 1-2 -- sh -c 'echo $DTSS_ARRAY_INDEX'",
    f"dtss logs --array {NEXT + 7}",
    "printf 'true\\nfalse\\n' | dtss submit --queue lines --tag nobody --lines -",
    ("dtss hold --queue lines", AFTER_COUNT), ("dtss cancel --dry-run --queue lines", AFTER_COUNT),
    "dtss cancel --json --queue lines", ("dtss retry --queue lines --state cancelled", AFTER_COUNT),
    "dtss schedule add --name s --cron @daily --tz UTC --begin 2100-01-01T00:00:00Z --tag x -- echo fired",
    "dtss schedule edit s --retries 1", "dtss schedule pause s", "dtss schedule resume s", "dtss schedule fire s",
    "dtss wait s && dtss logs s",
    "dtss schedule backfill --dry-run --from 2026-01-01T00:00:00Z --to 2026-01-03T00:00:00Z s", "dtss schedule rm s",
    "dtss signal --json nobody-waits", "dtss group close open",
    'dtss submit --key k -f "$LAST/workflow.yaml" --set day=monday', "dtss wait --group etl-k",
    "dtss ls --group etl-k --columns id,name,state,tags,labels,command", "dtss logs --group etl-k",
    'dtss submit -f "$LAST/workflow.yaml"',
    ("dtss stats | grep -E '^(totals|grants|epoch) '", r"(?<=grants {12})\d+"),  # Prefetching can add grants.
    "python3 -c 'import sqlite3, sys; sqlite3.connect(\"app.db\").executescript(sys.stdin.read())' "
    '<"$DATA/outbox.sql" && dtss outbox app.db',
    'while found=$(dtss ls --name mail) && [ -z "$found" ]; do :; done; dtss wait --name mail && dtss logs --name mail',
    "dtss queue ls --json", "dtss queue set mail --rate none", "dtss queue resume mail",
    "dtss limit set crm --rate 5/s", "dtss limit ls", 'run=$(dtss schedule fire flow) && dtss wait --group "$run"',
    "dtss ls --name load --columns name,state", "dtss token ls", "dtss eta --json 3",
    "dtss submit --dry-run --image busybox --volume /in:/data --secret A --concurrency db=1 --fair-key t -- true >&2",
    'dtss apply --project shop --set day=sunday "$LAST/workflow.yaml" >&2',
    'run=$(dtss schedule fire etl) && dtss wait --group "$run" && dtss logs --group "$run" --name full',
    'run=$(dtss runs etl | cut -f1) && dtss rerun --set day=monday "$run" && dtss wait --group "$run"',
    "dtss runs etl | cut -f1,3-5", "dtss runs --json sales-1", "dtss rerun --dry-run --failed sales-1 >&2",
    "dtss mark --reason late 45 succeeded", "dtss mark 3 succeeded", "dtss usage --by queue --queue default | cut -f1",
    "dtss queue set lab --max-mem 1G --fair-by none", "dtss queue ls | grep ^lab",
    "dtss submit --queue lab --mem 2G true", "dtss cordon --reason fan w && dtss uncordon w",
    "dtss priority 47 4 >&2 && dtss ls --queue care --columns id,priority,reason_code,warnings",
    "dtss queue set care --default-retries none", "dtss runs --skipped watched | cut -f1,4-6", "dtss runs --stale",
    "dtss rerun --schedule etl --stale", "dtss cluster resume",
    "dtss submit --wait --tag x --name each --each a.txt b.txt -- echo {.} >&2 && dtss logs --name each",
    *[f"dtss run --tag x --name careless {option} -- sh -c 'ls \"$DTSS_RESULTS\"/* >/dev/null'"
      for option in ("--after 21", "--after 21 --strict", "--after 21 --strict --allow duplicate_results")],
    "dtss ls --warnings --name careless --columns state,reason_code,warnings",
    "dtss schedule edit flow --expect 26h --max-active-runs 2",
    "dtss schedule edit nightly --notify-on skipped --notify-run true",
    "dtss submit --queue later --tag nobody --in 24h -- true >&2 && dtss promote --json --queue later",
    ("dtss priority --queue later 3", AFTER_COUNT), "dtss ls --queue later --columns state,priority",
    "A=b dtss run --tag x --shared --no-requeue -- printenv A",
    'id=$(dtss submit --hold --tag x --name late -- sleep 600) && dtss timeout "$id" 50ms >&2 && dtss release "$id"',
    "dtss wait --name late", "dtss errors --name late | cut -f1,2,6,7", "dtss retry --json --name late --timeout 10ms",
    "dtss rerun --schedule etl --stale --upstream", "dtss rerun --schedule etl --upstream",
]
