# SPDX-License-Identifier: MIT
"""Clients that submit during the faults, and the checks of what became of their tasks.

The checks compare three sources: what the clients were told, what the jobs wrote, and what the store holds.
"""
import collections
import datetime
import json
import os
import random
import threading
import time

from harness import until

FINAL = ("succeeded", "failed", "cancelled", "skipped", "expired", "quarantined")


class Workload:
    def __init__(self, cluster, seed):
        self.cluster = cluster
        self.acknowledged = {}  # task name: ID, or None if it was submitted in SQL
        self.not_stored = set()  # names of tasks that were rolled back or refused
        self.errors = []
        self.over = threading.Event()
        self.slots = os.path.join(cluster.directory, "slots")
        cluster.dtss("schedule", "add", "tick", "--every", "1s", "--missed", "run_all", "--missed-max", "1000",
                     "--overlap", "allow", "--", "sh", "-c", 'echo "$DTSS_SLOT $DTSS_TASK" >>"$0"', self.slots)
        third = self.by_sql if hasattr(cluster.store, "sql") else self.by_cli
        self.threads = [threading.Thread(target=self.client, args=(name, submit, random.Random(f"{seed}{name}")))
                        for name, submit in [("a", self.by_cli), ("b", self.by_cli), ("s", third)]]
        for thread in self.threads:
            thread.start()

    def by_cli(self, name, argv, rng):
        """No --key is given: the CLI must make its own repetitions safe."""
        self.acknowledged[name] = int(self.cluster.dtss("submit", "--name", name, "--no-env", "--", *argv))

    def by_sql(self, name, argv, rng):
        end = "ROLLBACK" if rng.random() < 0.3 else "COMMIT"
        self.cluster.store.sql(f"BEGIN; SELECT dtss.submit('{json.dumps(dict(name=name, argv=argv))}'); {end}")
        if end == "COMMIT":
            self.acknowledged[name] = None
        else:
            self.not_stored.add(name)

    def client(self, prefix, submit, rng):
        count = 0
        while not self.over.wait(rng.uniform(0.1, 0.5)):
            count += 1
            ms = rng.choice([0, 0, 0, 0, 50, 300, 300, 1500, 6000])
            begin = time.monotonic()
            try:
                submit(f"{prefix}{count}", self.cluster.job(ms), rng)
            except Exception as error:
                if self.found_no_listener(begin, error):
                    self.not_stored.add(f"{prefix}{count}")
                else:
                    self.errors.append(f"the client of {prefix}{count} saw more than a pause: {error}")

    def found_no_listener(self, begin, error):
        """dtss(1) fails at once if no address accepts a connection when it starts. It must then have had no effect."""
        return "cannot reach the scheduler" in str(error) and any(
            begin <= up and down <= time.monotonic() for down, up in self.cluster.all_down)

    def stop(self):
        self.over.set()
        for thread in self.threads:
            thread.join()

    def check(self, may_restart):
        """Return the number of tasks and the violations. may_restart: the monotonic intervals, in ms, in which
        agents were cut off for longer than a lease."""
        cluster = self.cluster
        cluster.dtss("schedule", "pause", "tick")
        until(lambda: set(self.acknowledged) <= {t["name"] for t in cluster.tasks()}, "every acknowledged task exists")
        until(lambda: all(t["state"] in FINAL for t in cluster.tasks()), "every task finishes")
        tasks = cluster.tasks()
        return len(tasks), [*self.errors, *self.check_tasks(tasks), *check_runs(cluster, tasks, may_restart),
                            *check_events(cluster, tasks), *self.check_slots()]

    def check_tasks(self, tasks):
        by_name = collections.defaultdict(list)
        for task in tasks:
            by_name[task["name"]].append(task["id"])
            if task["state"] != "succeeded":
                yield f"task {task['id']} is {task['state']}"
        for name, told in self.acknowledged.items():
            if len(by_name[name]) != 1 or told not in (None, by_name[name][0]):
                yield f"{name} was acknowledged as {told} and is stored as {by_name[name]}"
        for name in self.not_stored:
            if by_name[name]:
                yield f"{name} was rolled back or refused and is stored as {by_name[name]}"

    def check_slots(self):
        tasks = collections.defaultdict(set)
        with open(self.slots) as lines:
            for slot, task in map(str.split, lines):
                tasks[datetime.datetime.fromisoformat(slot.replace("Z", "+00:00"))].add(task)
        for slot, ids in tasks.items():
            if len(ids) > 1:
                yield f"the scheduled time {slot} ran as the tasks {sorted(ids)}"
        missing = int((max(tasks) - min(tasks)).total_seconds()) + 1 - len(tasks)
        if missing:
            yield f"{missing} scheduled times did not run"


def check_runs(cluster, tasks, may_restart):
    starts = collections.defaultdict(list)
    ended = set()
    fences = set()
    for what, task, fence, ms in cluster.runs():
        if what == "O":
            yield f"task {task} ran twice at once"
        elif what == "E":
            ended.add(task)
        else:
            starts[task].append(ms)
            if fence in fences:
                yield f"the fencing token {fence} was used twice"
            fences.add(fence)
    for task in tasks:
        if task["name"] != "tick" and task["id"] not in ended:
            yield f"task {task['id']} is {task['state']}, but never ran to its end"
    for task, times in starts.items():
        for first, second in zip(times, times[1:]):
            if not any(first <= end and begin <= second for begin, end in may_restart):
                yield f"task {task} was restarted, although its agent kept its lease"


def check_events(cluster, tasks):
    outcomes = collections.Counter()
    for seq, event in enumerate(cluster.events(), 1):
        if event["seq"] != seq:
            yield f"event {event['seq']} follows event {seq - 1}"
            return
        if event["type"] == "task" and event.get("to") in FINAL:
            outcomes[event["task"]] += 1
    for task in tasks:
        if outcomes[task["id"]] != 1:
            yield f"task {task['id']} has {outcomes[task['id']]} recorded outcomes"
