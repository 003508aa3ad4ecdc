# SPDX-License-Identifier: MIT
"""Shorthands for container tasks. Without a network, a container starts faster."""
from engine import IMAGE
from harness import until


def run_script(cluster, script, **options):
    return cluster.run("--image", IMAGE, "--network", "none", "--", "sh", "-c", script, **options)


def start_task(cluster, script="true", **fields):
    return cluster.submit(script, **{"image": IMAGE, "network": "none", **fields})


def start_waiting_task(cluster, **fields):
    """Returns a task that is running, and keeps running."""
    task = start_task(cluster, "sleep 600", **fields)
    cluster.wait_state(task, "running")
    return task


def attempts_when(cluster, task, state):
    """Returns the attempts of the task once it has this state."""
    return cluster.wait_state(task, state)["attempts"]


def wait_output(cluster, task, text):
    """Returns the task's stdout once it contains the text."""
    return until(lambda: text in (output := cluster.dtss("logs", task, check=False)) and output, repr(text))


def only_container(engine):
    """Inspects the engine's only container, once the engine knows that it runs."""
    container, = engine.containers()
    path = f"/containers/{container['Id']}/json"
    return until(lambda: (found := engine.api("GET", path))["State"]["Running"] and found)


def wait_removed(engine):
    until(lambda: engine.containers() == [], "the removal of all containers")
