# SPDX-License-Identifier: MIT
"""The parts of a store that stores.py pins from release 0.7 on. Their tasks are in the queue "long".

Running attempts have extended leases, changed time limits and a stop deadline. Waiting tasks have changed time limits,
and retries have other arguments or repeat their steps.
"""
import itertools
import json
import time
from pathlib import Path
from typing import Any, Dict, List

from deployment import ADMIN, Deployment
from harness import Client, same, until
from stores_0_6 import run_slurm

LOOKS = ["errors?queue=long", "tasks?queue=long&arg=doc%3Db&fields=id,retry_of,timeout_ms,args_preview"]
FILES = ["terms.json"]

# A scheduler with the default away_ms grants a shorter lease, so a lease of this length can only come from the store.
GRANTING = {"long_job_ms": 1, "away_ms": 900000}
EXTENDED_MS, DEFAULT_EXTENDED_MS = 1600000, 1266666  # lease_ms, and ten ninths of away_ms
IMPATIENT = {"lease_ms": 1000, "heartbeat_ms": 100, "long_job_ms": 0, "away_ms": 0}
# The submitted time limit of each running command, and the one that replaces it.
LIMITS_MS = [(3600000, 7200000), (7200000, 3600000), (3600000, None)]
TAKE = {"worker": "long-http", "handlers": ["parse"], "queues": ["long"], "extended_leases": True, "wait_ms": 60000}
PARSE = {"handler": "parse", "queue": "long"}
BROKEN = {**PARSE, "args": {"doc": "a", "pages": 1}, "key": "broken"}

SHORTENED = "dtss submit --cwd / --queue long --name shortened --key shortened --timeout 1h --hold -- sleep 600"
STEPPER = """--cwd "$PWD" --env "PATH=$PATH" --queue long -- sh -c 'dtss step one -- echo ran && test -e fixed'"""
CREATE = f"""
    dtss timeout "$({SHORTENED})" 50ms
    dtss timeout "$(dtss submit --cwd / --queue long --name prolonged --array 1-2 --timeout 1ms --hold sleep 0.1)" 1h
    ! dtss submit --wait --name keep {STEPPER}
    ! dtss submit --wait --name repeat {STEPPER}
    dtss queue pause long
    for steps in keep repeat; do dtss retry --steps $steps "$(dtss ls --name $steps --columns id)" || exit; done
    id=$(sbatch --parsable -p long -J ranks -t 10 -o ranks.out --wrap 'srun -O -n 2 -l printenv SLURM_PROCID') && \
        scontrol update JobId=$id TimeLimit=+5
    sbatch -p long -J signalled -t 10 --signal USR1@60 -o /dev/null --wrap true
"""
RESUME = f"""
    test "$({SHORTENED})" = "$(dtss ls --name shortened --columns id)"
    test "$(squeue -h -p long -S i -o '%j %l' | xargs)" = "ranks 15:00 signalled 10:00"
    ! scontrol update JobId="$(squeue -h -n signalled -o %i)" TimeLimit=20
    touch fixed && dtss release --queue long && dtss queue resume long
    ! dtss wait --name shortened && dtss retry --name shortened --cause timeout && ! dtss wait --name shortened
    test "$(dtss ls --name shortened --columns cause | xargs)" = "timeout timeout"
    for name in prolonged keep repeat ranks signalled; do dtss wait --name $name || exit; done
    test "$(dtss logs --name keep --state succeeded)/$(dtss logs --name repeat --state succeeded)" = /ran
    test "$(sort ranks.out | xargs)" = "0: 0 1: 1"
"""
heartbeat_numbers = itertools.count(int(time.time()))


def config_with(site: Deployment, config: Path, settings: Dict[str, int]) -> Path:
    """Return a copy of a configuration file in which these settings replace its own."""
    lines = [line for line in config.read_text().splitlines() if line.split(" ")[0] not in settings]
    copy = site.dir / f"{site.new_name('changed')}.conf"
    copy.write_text("".join(f"{line}\n" for line in lines + [f"{name} = {value}" for name, value in settings.items()]))
    return copy


class Agent:
    """A simulated agent. It has no free slot, so it gets no other task."""

    def __init__(self, admin: Client, attempts: List[Dict[str, int]]) -> None:
        self.admin, self.attempts, self.epoch = admin, attempts, 0

    def poll(self, report: str = "", **members: Any) -> Dict[str, Any]:
        outcome = {"cause": "exit"} if report == "ended" else {}
        response = self.admin.call("/workers/long/poll?wait_ms=0", {
            "name": "long", "incarnation": 1, "number": next(heartbeat_numbers), "epoch": self.epoch,
            "tags": ["long", "dtss:takes:commands", "dtss:7:timeouts", *(f"dtss:{release}" for release in range(2, 8))],
            "max_tasks": len(LIMITS_MS), "used": len(self.attempts),
            "fence_seen": max((one["fence"] for one in self.attempts), default=0),
            "held": [{**one, "state": "ended" if outcome else "running"} for one in self.attempts],
            "reports": [{**one, "kind": report, **outcome} for one in self.attempts if report], **members})
        self.epoch = response.get("answer", {}).get("epoch", self.epoch)
        return response

    def take_all(self) -> bool:
        for one in self.poll().get("assign", []):
            attempt = {name: one[name] for name in ("task", "fence", "attempt")}
            if attempt not in self.attempts:
                self.attempts.append(attempt)
        return len(self.attempts) == len(LIMITS_MS)

    def terms(self) -> List[Any]:
        """Return the extended lease and the changed time limit of each attempt."""
        found = {one["fence"]: one for one in self.poll()["answer"].get("terms", [])}
        return [(terms.get("lease_ms"), terms.get("timeout_ms") or None)
                for terms in (found.get(one["fence"], {}) for one in self.attempts)]


def create(site: Deployment, build: Path, url: str) -> None:
    """An agent must be running, and the scheduler must have the settings GRANTING."""
    admin = Client(url, site, ADMIN)
    tasks = [admin.submit(queue="long", name="running", tags=["long"], timeout_ms=ms) for ms, _ in LIMITS_MS]
    agent = Agent(admin, [])
    until(agent.take_all, "the agent gets its tasks")
    agent.attempts.sort(key=lambda one: one["task"])
    same([one["task"] for one in agent.attempts], tasks)
    agent.poll("started")
    for task, (_, ms) in zip(tasks, LIMITS_MS):
        if ms:
            admin.call(f"/tasks/{task}/timeout", {"timeout_ms": ms})
    until(lambda: agent.terms() == [(EXTENDED_MS, ms) for _, ms in LIMITS_MS], "the agent has its terms")
    agent.poll(stop_ms=600000)

    broken = admin.call("/tasks", BROKEN)["id"]
    admin.call(f"/leases/{admin.call('/leases', TAKE)['leases'][0]['lease']}/fail", {"error": "KeyError: 'title'"})
    admin.call("/tasks", {**PARSE, "args": {"doc": "large"}, "no_requeue": True})
    (job,) = admin.call("/leases", TAKE)["leases"]
    until(lambda: admin.call(f"/leases/{job['lease']}/extend", {}).get("extended_lease_ms"), "the lease is extended")

    run_slurm(site, build, CREATE)
    retry = admin.call(f"/tasks/{broken}/retry-with", {"set": {"doc": "b", "pages": "12"}, "timeout_ms": 300000})["id"]
    site.write("terms.json", json.dumps({"attempts": agent.attempts, "job": job, "retry": retry}))


def check_terms(site: Deployment, url: str) -> None:
    """Both workers get the stored terms. A restored store starts no task until they have reported."""
    admin, stored = Client(url, site, ADMIN), json.loads(site.read("terms.json"))
    agent = Agent(admin, stored["attempts"])
    agent.poll()  # Only the second heartbeat can acknowledge the leader.
    same(agent.terms(), [(EXTENDED_MS, ms) for _, ms in LIMITS_MS])
    extend = f"/leases/{stored['job']['lease']}/extend"
    left_ms = until(lambda: admin.call(extend, {}).get("extended_lease_ms"), "the lease is confirmed")
    assert DEFAULT_EXTENDED_MS < left_ms <= EXTENDED_MS, left_ms


def resume(site: Deployment, build: Path, url: str) -> None:
    """An agent must be running."""
    admin, stored = Client(url, site, ADMIN), json.loads(site.read("terms.json"))
    run_slurm(site, build, RESUME)
    same(admin.call("/tasks", BROKEN)["id"], stored["retry"])
    (job,) = admin.call("/leases", TAKE)["leases"]
    same((job["id"], job["args"], job["timeout_ms"]), (stored["retry"], {"doc": "b", "pages": 12}, 300000))
    admin.call(f"/leases/{job['lease']}/complete", {})


def check_silence(site: Deployment, url: str) -> None:
    """The extended leases outlast a silence in which an ordinary one expires. The settings must be IMPATIENT."""
    admin, stored = Client(url, site, ADMIN), json.loads(site.read("terms.json"))
    agent, lease = Agent(admin, stored["attempts"]), f"/leases/{stored['job']['lease']}"
    until(lambda: admin.probe(f"{lease}/extend", {})[1].get("expires_in_ms") == IMPATIENT["lease_ms"],
          "the settings are in effect")
    agent.poll()
    # This heartbeat acknowledges the leader, which ends the grace period of the last shutdown.
    agent.poll(max_tasks=len(LIMITS_MS) + 1)
    ordinary = admin.submit(queue="long", tags=["long"])
    until(lambda: any(one.get("cause") == "lost" for one in admin.call(f"/tasks/{ordinary}")["attempts"]),
          "the ordinary lease expires")
    tasks = [stored["job"]["id"], *(one["task"] for one in agent.attempts)]
    for task in tasks:
        same([one["state"] for one in admin.call(f"/tasks/{task}")["attempts"]], ["running"])
    agent.poll("ended")
    admin.call(f"{lease}/complete", {})
    for task in tasks:
        same(len(admin.wait_state(task, "succeeded")["attempts"]), 1)
