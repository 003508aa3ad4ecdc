# SPDX-License-Identifier: MIT
"""Container tasks are measured, and continue when their agent re-executes itself."""
import signal
import sys

from harness import BUILD, until
from tasks import attempts_when, start_task, wait_output, wait_removed

MIB = 1 << 20
DAMAGE = """#!{python}
import json, os, sys
if "DTSS_AGENT_STATE" in os.environ:
    fd, offset = map(int, os.environ["DTSS_AGENT_STATE"].split(":"))
    start, length = json.loads(os.pread(fd, 1 << 20, offset))["attempts"][0]["container"].get("spec", [0, 0])
    os.pwrite(fd, bytes(length), start)
os.execv({agent!r}, sys.argv)
"""


def reexecute(cluster, running):
    """Returns when the agent has restored that number of tasks."""
    text = f"running tasks: {running}"
    before = cluster.log("a").count(text)
    cluster.agents["a"].send_signal(signal.SIGUSR2)
    until(lambda: (log := cluster.log("a")).count(text) > before or "cannot restore" in log, "the re-execution")
    assert "cannot restore" not in cluster.log("a")


def test_a_container_survives_a_reexecution(cluster, engine):
    task = start_task(cluster, "trap 'echo bye; exit 0' TERM; echo ready; sleep 600 & wait")
    wait_output(cluster, task, "ready")
    reexecute(cluster, 1)
    reexecute(cluster, 1)  # The agent now saves the state that it has restored.
    attempts_when(cluster, start_task(cluster), "succeeded")
    cluster.dtss("cancel", task)
    assert wait_output(cluster, task, "bye") == "ready\nbye"
    wait_removed(engine)
    assert len(attempts_when(cluster, task, "cancelled")) == 1
    assert "leftover" not in cluster.log("a") and "cannot be read" not in cluster.log("a")


def test_the_specification_survives_whatever_its_length(cluster, engine):
    script = "trap 'exec dd if=/dev/zero of=/dev/null bs=200M count=1' USR1; echo ready; sleep 600 & wait #"
    tasks = [start_task(cluster, "for i in 1; do echo ready; sleep 600; done"),
             start_task(cluster, script + "x" * 2000, resources={"memory": 32 * MIB})]
    for task in tasks:
        wait_output(cluster, task, "ready")
    reexecute(cluster, 2)
    reexecute(cluster, 2)
    assert "specification" not in cluster.log("a")
    hog, = (c for c in engine.containers() if c["Labels"]["dtss.task"] == str(tasks[1]))
    engine.api("POST", f"/containers/{hog['Id']}/kill?signal=USR1")
    attempt, = attempts_when(cluster, tasks[1], "failed")
    assert "the limit is 32M" in attempt["detail"]
    assert len(attempts_when(cluster, tasks[0], "running")) == 1


def test_a_damaged_specification_costs_no_task(new_cluster, engine):
    """Release 0.3 could save one. Here the agent's program is replaced by a script that damages the state."""
    cluster = new_cluster()
    program = cluster.dir / "dtss-agent"
    program.symlink_to(BUILD / "dtss-agent")
    cluster.start_agent("a", "--container-engine", engine.url, program=program)
    task = start_task(cluster, "echo ready; sleep 600")
    wait_output(cluster, task, "ready")
    program.unlink()
    program.write_text(DAMAGE.format(python=sys.executable, agent=str(BUILD / "dtss-agent")))
    program.chmod(0o755)
    reexecute(cluster, 1)
    assert f"task {task} keeps running, but its saved specification cannot be read" in cluster.log("a")
    reexecute(cluster, 1)
    assert len(attempts_when(cluster, task, "running")) == 1


def test_a_container_is_measured(cluster):
    task = start_task(cluster, "dd if=/dev/zero of=/dev/null bs=100M count=4")
    attempt, = attempts_when(cluster, task, "succeeded")
    assert 100 * MIB <= attempt["peak_memory"] <= 120 * MIB
    assert attempt["cpu_ms"] > 0
