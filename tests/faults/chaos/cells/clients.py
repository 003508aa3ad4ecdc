# SPDX-License-Identifier: MIT
"""Clients that use random entry points during the outages. After a failure, they repeat a submission elsewhere."""
import collections
import itertools
import json
import random
import threading

from harness import until
from hosts import Violation
from outages import named_cells
from sites import SPREAD, cell_of

STAGES = {"first": [], "left": ["first"], "right": ["first"], "last": ["left", "right"]}
TICK_S = 2  # of each schedule


class Clients:
    def __init__(self, deployment, seed):
        self.deployment = deployment
        self.keyed = {}  # key: (task ID, queue)
        self.workflows = []
        self.errors = []
        self.counts = collections.Counter(keys=0, workflows=0, repeated=0, complete=0, partial=0)
        self.over = threading.Event()
        self.queues = [SPREAD, *(site.queue for site in deployment.sites)]
        for queue, site in zip(self.queues, itertools.cycle(deployment.sites)):
            deployment.dtss(site, "schedule", "add", "tick-" + queue, "--queue", queue, "--every", f"{TICK_S}s",
                            "--missed", "run_all", "--missed-max", "1000", "--overlap", "allow", "--",
                            *deployment.job(f"tick-{queue}@$DTSS_SLOT"))
        actions = [self.submit_keyed] * 4 + [self.submit_workflow] * 2 + [self.list_with_cli, self.list_with_http]
        self.threads = [threading.Thread(target=self.client, args=(i, action, random.Random(f"{seed} {i}")))
                        for i, action in enumerate(actions)]
        for thread in self.threads:
            thread.start()

    def client(self, number, action, rng):
        for count in itertools.count():
            if self.over.wait(rng.uniform(0.1, 0.9)):
                return
            try:
                action(f"c{number}n{count}", rng)
            except Exception as error:
                self.errors.append(f"{action.__name__}: {error!r}")

    def stop(self):
        self.over.set()
        for thread in self.threads:
            thread.join()

    # ---- submissions ----

    def insist(self, rng, *arguments):
        """Impatient clients leave more requests with an unknown outcome."""
        def acknowledged():
            done = self.deployment.attempt(rng.choice(self.deployment.sites), *arguments, seconds=rng.choice([1, 8]))
            if done and done.returncode == 0:
                return done.stdout.strip()
            self.counts["repeated"] += 1
            return None
        return until(acknowledged, f"dtss {' '.join(arguments)} succeeds")

    def submit_twice(self, key, rng, *arguments):
        first, second = (self.insist(rng, "submit", "--key", key, "--no-env", *arguments) for _ in range(2))
        if first != second:
            raise Violation(f"the key {key} was acknowledged as {first} and as {second}")
        return first

    def submit_keyed(self, key, rng):
        queue = rng.choice([SPREAD, *self.queues])
        job = self.deployment.job(key, rng.choice([0, 0, 0, 50, 300, 1500, 6000]))
        self.keyed[key] = int(self.submit_twice(key, rng, "--queue", queue, "--", *job)), queue
        self.counts["keys"] += 1

    def submit_workflow(self, key, rng):
        tasks = {name: {"run": self.deployment.job(f"{key}/{name}", rng.choice([0, 300])), "after": parents}
                 for name, parents in STAGES.items()}
        with open(self.deployment.path(key + ".yaml"), "w") as file:
            json.dump({"queue": rng.choice([SPREAD, *self.queues]), "tasks": tasks}, file)
        self.submit_twice(key, rng, "--file", key + ".yaml")
        self.workflows.append(key)
        self.counts["workflows"] += 1

    # ---- lists: every task that was acknowledged before is listed, or its cell is named ----

    def acknowledged(self):
        return {task for task, _ in list(self.keyed.values())}

    def check_list(self, expected, tasks, named):
        listed = [task["id"] for task in tasks]
        lacking = sorted(task for task in expected - set(listed) if cell_of(task) not in named)
        if lacking or len(listed) != len(set(listed)):
            raise Violation(f"a list that names the cells {sorted(named)} repeats a task or lacks {lacking[:5]}")
        self.counts["partial" if named else "complete"] += 1

    def list_with_cli(self, _, rng):
        expected = self.acknowledged()
        done = self.deployment.attempt(rng.choice(self.deployment.sites), "ls", "--json")
        if done and (done.returncode == 0 or named_cells(done.stderr) and done.stdout):
            self.check_list(expected, json.loads(done.stdout)["tasks"],
                            named_cells(done.stderr) if done.returncode else set())

    def list_with_http(self, _, rng):
        """Each page comes from another entry point."""
        expected, tasks, after = self.acknowledged(), [], 0
        while after is not None:
            scheduler = rng.choice(rng.choice(self.deployment.sites).schedulers)
            page = self.deployment.get(scheduler, f"/api/v2/tasks?limit=500&after={after}", seconds=15)
            if page is None:
                return
            tasks += page["tasks"]
            after = page["next"]
        self.check_list(expected, tasks, set())
