# SPDX-License-Identifier: MIT
"""The parts of a store that stores.py pins from release 0.8 on.

A program has created schedules at run time, for the queue "tenants". An HTTP worker holds prefetched jobs of the queue
"short", and has returned another one. The release's queued.py adds a schedule of q.schedule().
"""
import json
from pathlib import Path
from typing import Any, Dict, List

from deployment import ADMIN, Deployment
from harness import Client, same, until

LOOKS = ["schedules/tenant-flow/workflow"]
FILES = ["prefetched.json", "short.token"]

Lease = Dict[str, Any]
NEVER = {"cron": "@daily", "tz": "UTC", "begin": "2100-01-01T00:00:00Z"}
COMMAND = {"name": "greet", "argv": ["echo", "hello"], "queue": "tenants", "cwd": "/"}
SCHEDULES = [
    {**NEVER, "name": "tenant-task", "dynamic": True, "task": COMMAND},
    {**NEVER, "name": "tenant-flow", "dynamic": True, "project": "tenants", "tasks": [COMMAND]},
    {**NEVER, "name": "tenant-declared", "project": "tenants", "tasks": [COMMAND]},
]
# Neither an edit nor pruning affects a dynamic schedule. Pruning removes the other one.
RESUME = """
    dtss schedule edit tenant-task --retries 1 && dtss schedule show --json tenant-task | grep -q '"dynamic":true'
    echo '{name: tenant-kept, schedule: {on_signal: never}, tasks: {a: {run: "true"}}}' >kept.yaml
    dtss apply --project tenants --prune kept.yaml
    test "$(dtss schedule ls | cut -f1 | grep ^tenant- | xargs)" = "tenant-flow tenant-kept tenant-task"
    for name in tenant-task tenant-flow; do dtss schedule fire $name && dtss wait $name || exit; done
    test "$(dtss logs tenant-task)" = hello
"""

JOB = {"handler": "ping", "queue": "short"}
WINDOW = 4  # one job for the slot, and three beyond it
TAKE = {"worker": "short", "handlers": ["ping"], "queues": ["short"], "slots": 1, "prefetch": WINDOW - 1}


def take(admin: Client, complete: List[Lease], **members: Any) -> List[Lease]:
    """Complete these jobs as the worker, and return its new leases."""
    token = admin.site.read("short.token").strip()
    done = [{"lease": one["lease"], "duration_ms": 1} for one in complete]
    response = admin.call("/leases", {**TAKE, "max": WINDOW, "complete": done, **members}, token=token)
    assert not any("error" in one for one in response["completed"]), response
    return response["leases"]


def fill_window(admin: Client) -> List[Lease]:
    """Finish jobs until the scheduler knows that they are short. Return the leases of the only unfinished ones."""
    def try_once() -> List[Lease]:
        admin.call("/tasks", [JOB] * WINDOW)
        leases = take(admin, [], wait_ms=60000)
        if len(leases) == WINDOW:
            return leases
        while leases:
            leases = take(admin, leases)
        return []

    return until(try_once, "the worker holds prefetched jobs")


def create(site: Deployment, build: Path, url: str) -> None:
    admin = Client(url, site, ADMIN)
    site.run(build, "dtss token create short --role worker >short.token")
    for schedule in SCHEDULES:
        admin.call("/schedules", schedule)


def hold_jobs(site: Deployment, url: str) -> None:
    """No queue with a weight may have work, or nothing is prefetched. A leader takes the jobs back after a minute."""
    admin = Client(url, site, ADMIN)
    running, *held, returned = fill_window(admin)
    same([one.get("prefetched") for one in (*held, returned)], [True] * (WINDOW - 1))
    take(admin, [], max=0, started=[running["lease"]], returned=[returned["lease"]])
    admin.wait_state(running["id"], "running")
    admin.wait_state(returned["id"], "ready")
    site.write("prefetched.json", json.dumps([running, *held, returned]))


def resume_leases(site: Deployment, url: str) -> None:
    """The worker starts one held job and returns the other. A restored store starts no task until it has reported."""
    admin = Client(url, site, ADMIN)
    running, started, held, _ = json.loads(site.read("prefetched.json"))
    same([admin.call(f"/tasks/{one['id']}")["state"] for one in (running, started, held)],
         ["running", "leased", "leased"])
    take(admin, [running], max=0, started=[started["lease"]], returned=[held["lease"]])
    admin.wait_state(started["id"], "running")
    take(admin, [started], max=0)


def resume(site: Deployment, build: Path, url: str) -> None:
    """An agent must be running. No job has used an attempt by being returned."""
    admin, jobs = Client(url, site, ADMIN), json.loads(site.read("prefetched.json"))
    site.run(build, RESUME)

    def work_off() -> bool:
        take(admin, take(admin, []), max=0)
        return all(admin.call(f"/tasks/{one['id']}")["state"] == "succeeded" for one in jobs)

    until(work_off, "the returned jobs succeed")
    same([len(admin.call(f"/tasks/{one['id']}")["attempts"]) for one in jobs], [1] * WINDOW)


def use_dynamic_schedules(site: Deployment, url: str, step: int) -> None:
    """For upgrade.py: add a schedule that needs the gate of 0.8, and find those of the earlier steps."""
    admin = Client(url, site, ADMIN)
    admin.call("/schedules", {**SCHEDULES[0], "name": f"tenant{step}"})
    same(sum(one.get("dynamic", False) for one in admin.call("/schedules?limit=1000")["schedules"]), step)
