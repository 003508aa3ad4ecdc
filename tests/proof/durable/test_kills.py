# SPDX-License-Identifier: MIT
"""
Durable workflows finish with the right effects while their workers and schedulers are killed at random.

Each worker.* runs the same workflow: a step, a sleep, three children, two messages, a timeout, and a saga. WORKFLOWS
sets their number, SEED chooses the kills, and PAIRS=all runs every language on every store.
"""
import collections
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from cluster import Cluster
from deployment import ADMIN, KINDS, PrivateDeployment
from harness import BUILD, Client, until
from harness.checks import wait_limit
from harness.needs import need

HERE = Path(__file__).resolve().parent
WORKFLOWS = int(os.environ.get("WORKFLOWS") or 60)
SEED = int(os.environ.get("SEED") or 1)
WORKERS, SLOTS = 2, 8
WAVE = 20  # One process is killed during each wave of this many submissions.
CONFIG = "lease_ms = 4000\nsuspicious_ms = 2000\noffline_ms = 3000\nheartbeat_ms = 500\n"
COMMANDS = {
    "python": ["python3", "-B", HERE / "worker.py"],
    "go": [BUILD / "durable-go"],
    "typescript": ["node", HERE / "worker.mjs"],
    "c": [BUILD / "durable-c"],
    "cpp": [BUILD / "durable-cpp"],
}
SAMPLE = [("python", "postgres"), ("go", "raft"), ("typescript", "redis"), ("c", "sqlite"), ("cpp", "sqlite")]
PAIRS = [(language, kind) for language in COMMANDS for kind in KINDS] if os.environ.get("PAIRS") == "all" else SAMPLE


class Schedulers:
    """One scheduler on SQLite, and three on a shared store."""

    def __init__(self, site):
        self.members = []
        cluster = Cluster(site)
        for number in range(1 if site.kind == "sqlite" else 3):
            self.members.append(site.member(BUILD, number, None, *cluster.options(number)))
            self.members[-1].env = site.daemon_environment()
            cluster.members[number] = self.members[-1].start()
            until(self.leader if site.kind == "sqlite" else cluster.settled, "the scheduler is ready")
        self.clients = [Client(member.url, site, ADMIN) for member in self.members]

    def leader(self):
        return next((member for member in self.members if member.leads()), None)

    def call(self, path, body=None):
        """Repeat a request until a scheduler has decided it. Return the status and the response."""
        def decide():
            for client in self.clients:
                status, response = client.probe(path, body)
                if 0 < status < 500 and status != 307:
                    return status, response
        return until(decide, f"a response to {path}")


class Trial:
    def __init__(self, site, language):
        self.site, self.language, self.random = site, language, random.Random(SEED)
        self.schedulers = Schedulers(site)
        self.workers = [self.start_worker(index) for index in range(WORKERS)]
        self.ids, self.unsent, self.kills, self.lost_runs = [], {}, collections.Counter(), 0

    def start_worker(self, index):
        clients = self.schedulers.clients
        address = ",".join(client.url for client in clients) if self.language == "typescript" else \
            "dtss://" + ",".join(client.url.removeprefix("http://") for client in clients)
        env = {"PYTHONPATH": os.environ["DTSS_PYTHON"], "DTSS_TYPESCRIPT": str(BUILD / "typescript")}
        worker = self.site.spawn(*COMMANDS[self.language], address, f"effects{index}", env=env, merge=True)
        return worker.prints("ready")

    def count_effects(self):
        return [self.site.read(f"effects{index}").count("\n") for index in range(WORKERS)]

    def await_effects(self, total):
        """Return the worker with the most new effects, as soon as there are that many in all. It is probably busy."""
        give_up, before = time.monotonic() + wait_limit(), self.count_effects()
        while sum(counts := self.count_effects()) < total:
            assert time.monotonic() < give_up, "the workflows make no progress"
            before = counts
            time.sleep(0.001)  # The pauses of until() are longer than a run.
        return max(range(WORKERS), key=lambda index: counts[index] - before[index])

    def kill(self, wave, effects):
        """Kill a process once there are that many effects. Every third kill is that of the leader."""
        leader = until(self.schedulers.leader, "a scheduler leads")
        index = self.await_effects(effects)
        if wave % 3 == 1:
            self.kills["schedulers"] += 1
            leader.kill()
            leader.start()
            return
        self.kills["workers"] += 1
        assert self.workers[index].poll() is None, self.workers[index].log()
        self.workers[index].kill()
        self.workers[index] = self.start_worker(index)

    def submit(self, n):
        task = {"handler": "order", "key": f"order{n}", "args": {"n": n}, "retry": {"lost_max": 1000},
                "python": self.language == "python"}
        status, response = self.schedulers.call("/tasks", task)
        assert status < 300, response
        self.ids.append(response["id"])
        self.unsent[n] = [n + 1, n + 2]

    def send_one(self):
        """Send the next message of a random workflow, sometimes twice. It may arrive before or during its wait."""
        n = self.random.choice(list(self.unsent))
        value = self.unsent[n].pop(0)
        message = {"task_key": f"order{n}", "name": "add", "value": value, "key": f"add{value}"}
        for _ in range(self.random.choice([1, 2])):
            status, response = self.schedulers.call("/messages", message)
            assert status < 300, response
        if not self.unsent[n]:
            del self.unsent[n]

    def feed(self, numbers):
        for n in numbers:
            self.submit(n)
            for _ in range(self.random.randrange(5)):
                if self.unsent:
                    self.send_one()

    def run(self):
        """Another thread kills, so that a kill can also interrupt a submission or a send."""
        with ThreadPoolExecutor(1) as killer:
            for wave, first in enumerate(range(0, WORKFLOWS, WAVE)):
                numbers = range(first, min(first + WAVE, WORKFLOWS))
                # Each workflow has four effects before it needs a message.
                effects = sum(self.count_effects()) + self.random.randint(1, 4 * len(numbers))
                kill = killer.submit(self.kill, wave, effects)
                self.feed(numbers)
                kill.result()
        while self.unsent:
            self.send_one()

    def result(self, n):
        def finished():
            task = self.schedulers.call(f"/tasks/{self.ids[n]}")[1]
            return task["state"] in ("succeeded", "failed", "quarantined") and task
        task = until(finished, lambda: self.schedulers.call(f"/tasks/{self.ids[n]}/explain"))
        assert task["state"] == "succeeded", task
        self.lost_runs += task.get("lost_count", 0)
        return self.schedulers.call(f"/tasks/{self.ids[n]}/result")[1]


def check_workflow(n, result, effects):
    """Return how many steps were repeated. effects has the values of each kind of line."""
    token, outcome = str(result[0]), "refund" if n % 4 == 0 else "ship"
    assert result[1:] == [30 * n + 3, n + 1, n + 2, int(outcome == "ship")]
    assert set(effects) == {"reserve", "part", "charge", outcome}
    assert (token,) in effects["reserve"] and set(effects[outcome]) == {(token,)}
    assert sorted(index for index, _ in set(effects["part"])) == ["0", "1", "2"], "each part is exactly one job"
    tries = 2 if outcome == "refund" else 1
    assert len(effects["charge"]) >= tries
    return len(effects["reserve"]) + len(effects["charge"]) + len(effects[outcome]) - tries - 2


@pytest.mark.parametrize("language, kind", PAIRS)
def test_workflows_survive_kills(language, kind, tmp_path):
    need(*[kind] * (kind != "sqlite"))
    (tmp_path / "dtssd.conf").write_text(CONFIG)
    with PrivateDeployment(kind, tmp_path / "dtssd.conf") as site, site.server():
        trial = Trial(site, language)
        trial.run()
        results = [trial.result(n) for n in range(WORKFLOWS)]
        effects = collections.defaultdict(lambda: collections.defaultdict(list))
        for line in "".join(site.read(f"effects{index}") for index in range(WORKERS)).splitlines():
            name, n, *values = line.split()
            effects[int(n)][name].append(tuple(values))
        repeated = sum(check_workflow(n, results[n], effects[n]) for n in range(WORKFLOWS))
        # Only a step that was running at a kill may repeat. A dead scheduler can cost every worker its leases.
        assert repeated <= SLOTS * (trial.kills["workers"] + WORKERS * trial.kills["schedulers"])
        assert trial.lost_runs >= trial.kills["workers"] // 10, "the kills must hit running workflows"
        print(f"durable: {language} on {kind}: {WORKFLOWS} workflows were right after kills of "
              f"{trial.kills['workers']} workers and {trial.kills['schedulers']} schedulers, "
              f"which ended {trial.lost_runs} of their runs and repeated {repeated} steps")
        site.close()
