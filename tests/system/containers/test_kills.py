# SPDX-License-Identifier: MIT
"""Container tasks run while the agent and the engine are killed again and again.

TASKS sets the number of tasks, and SEED chooses the faults. "make proof PART=containers" runs 200 tasks.
"""
import collections
import os
import random
import time

from engine import IMAGE
from harness import until
from tasks import only_container, start_waiting_task, wait_removed

TASKS = int(os.environ.get("TASKS") or 10)
SEED = int(os.environ.get("SEED") or 1)
FAULTS = ["agent", "engine", "both"]
UNFINISHED = "ready,delayed,leased,running"

# The script, further members of the task, and the expected state, cause and exit code.
KINDS = [
    ('echo $DTSS_TASK; sleep 0.3; echo $DTSS_TASK >"$DTSS_RESULT"', {}, ("succeeded", "exit", 0)),
    ("echo $DTSS_TASK; sleep 0.3; exit 3", {}, ("failed", "exit", 3)),
    ('echo $DTSS_TASK; echo $DTSS_TASK >"$DTSS_RESULT"', {}, ("succeeded", "exit", 0)),
    ("echo $DTSS_TASK; exit 137", {}, ("failed", "exit", 137)),
    ("sleep 1000", {"timeout_ms": 500}, ("failed", "timeout", None)),
]


def unfinished(cluster):
    return len(cluster.api("GET", f"tasks?state={UNFINISHED}&limit=1000")["tasks"])


def inject(fault, cluster, engine):
    if fault != "engine":
        cluster.kill_agent("a")
    if fault != "agent":
        engine.kill()
    # After a crash of both, the agent comes back first and has to wait for the engine.
    if fault != "engine":
        cluster.start_agent("a", "--container-engine", engine.url)
    if fault != "agent":
        engine.start()


def check_outcome(cluster, number, expected):
    task = cluster.api("GET", f"tasks/{number}")
    state, cause, exit_code = expected
    assert (task["state"], task["cause"]) == (state, cause), task
    assert [attempt["cause"] for attempt in task["attempts"]].count(cause) == 1, task
    if cause == "exit":
        assert task["exit_code"] == exit_code, task
        assert cluster.api("GET", f"tasks/{number}/log") == f"{number}\n".encode(), task
    if state == "succeeded":
        assert cluster.dtss("result", number) == str(number), task
    return len(task["attempts"])


def test_every_task_ends_correctly_and_no_container_is_left(cluster, engine):
    rng, faults, tasks = random.Random(SEED), collections.Counter(), {}
    foreign = engine.api("POST", "/containers/create?name=dtss-foreign", {"Image": IMAGE})["Id"]

    # Each round adds a few tasks and kills something while they are being created, run or removed.
    while len(tasks) < TASKS:
        for _ in range(min(rng.randint(3, 4), TASKS - len(tasks))):
            script, fields, expected = KINDS[len(tasks) % len(KINDS)]
            tasks[cluster.submit(script, image=IMAGE, network="none", retry={"lost_max": 1000}, **fields)] = expected
        until(lambda: engine.containers()[1:] or not unfinished(cluster), "a container")
        time.sleep(rng.uniform(0, 1))  # This chooses the moment of the fault, and waits for nothing.
        fault = FAULTS[faults.total() % len(FAULTS)]
        faults[fault] += 1
        inject(fault, cluster, engine)
        until(lambda: unfinished(cluster) <= 3, "progress after the fault")

    until(lambda: not unfinished(cluster), "the last tasks")
    attempts = sum(check_outcome(cluster, number, expected) for number, expected in tasks.items())
    until(lambda: [c["Id"] for c in engine.containers()] == [foreign], "the removal of the agent's containers")
    print(f"\ncontainers: {TASKS} tasks in {attempts} attempts on {engine.kind}, seed {SEED}; killed the agent "
          f"{faults['agent']} times, the engine {faults['engine']} and both {faults['both']}; "
          "every outcome is right, and no container is left")


def test_a_container_that_the_engine_had_half_removed_is_not_left(cluster, engine):
    task = start_waiting_task(cluster)
    container = only_container(engine)["Id"]
    cluster.kill_agent("a")
    cluster.dtss("cancel", task)
    engine.api("POST", f"/containers/{container}/wait")
    engine.kill()
    if engine.kind == "podman":  # It deletes the container's storage first, and its record last.
        (engine.dir / "root/vfs-containers/containers.json").write_text("[]")
    engine.start()
    cluster.start_agent("a", "--container-engine", engine.url)
    wait_removed(engine)
