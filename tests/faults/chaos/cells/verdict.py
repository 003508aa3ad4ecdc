# SPDX-License-Identifier: MIT
"""Compares what the clients were told, what the tasks wrote, and what the cells hold."""
import collections
import datetime
import json

from clients import STAGES, TICK_S
from harness import until
from sites import SPREAD, cell_of
from workload import FINAL


def violations_of(deployment, clients):
    def finished():
        tasks = json.loads(deployment.dtss(deployment.sites[0], "ls", "--json"))["tasks"]
        return all(task["state"] in FINAL for task in tasks) and tasks

    for queue in clients.queues:
        deployment.dtss(deployment.sites[2], "schedule", "pause", "tick-" + queue)
    tasks = until(finished, "every task finishes")
    effects = collections.defaultdict(list)
    for effect, task in deployment.effects():
        effects[effect].append(task)
    times = {(what, task): ms for what, task, ms in deployment.runs()}
    return [*clients.errors, *check_effects(effects, tasks, times), *check_keys(clients, effects),
            *check_workflows(clients, effects, times), *check_schedules(clients, effects),
            *deployment.store.violations()]


def check_effects(effects, tasks, times):
    """No outage separates an agent from its cell for as long as a lease, so every task must run exactly once."""
    for effect, ids in effects.items():
        if len(ids) > 1:
            yield f"{effect} ran {len(ids)} times, as the tasks {ids}"
    for task in tasks:
        if task["state"] != "succeeded" or ("E", task["id"]) not in times:
            yield f"task {task['id']} did not run to its end; it is {task['state']}"
    for task in {ids[0] for ids in effects.values()} - {task["id"] for task in tasks}:
        yield f"task {task} ran, but is not listed"


def check_keys(clients, effects):
    for key, (task, queue) in clients.keyed.items():
        if effects.get(key) != [task]:
            yield f"{key} was acknowledged as task {task}, and ran as {effects.get(key)}"
        if queue not in (SPREAD, f"site{cell_of(task)}"):
            yield f"task {task} of the queue {queue} is in cell {cell_of(task)}"


def check_workflows(clients, effects, times):
    for key in clients.workflows:
        ids = {name: effects[f"{key}/{name}"][0] for name in STAGES if f"{key}/{name}" in effects}
        if len(ids) < len(STAGES) or len(set(map(cell_of, ids.values()))) > 1:
            yield f"the workflow {key} ran as {ids}"
            continue
        for name, parents in STAGES.items():
            if any(times.get(("S", ids[name]), 0) < times.get(("E", ids[parent]), 0) for parent in parents):
                yield f"{key}/{name} started before its dependencies had finished"


def check_schedules(clients, effects):
    for queue in clients.queues:
        slots = [datetime.datetime.fromisoformat(effect.split("@")[1].replace("Z", "+00:00"))
                 for effect in effects if effect.startswith(f"tick-{queue}@")]
        if not slots or (max(slots) - min(slots)).total_seconds() != (len(slots) - 1) * TICK_S:
            yield f"scheduled times of the queue {queue} did not run"
