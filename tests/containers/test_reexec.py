# SPDX-License-Identifier: MIT
"""Container tasks are measured, and continue when their agent re-executes itself."""
import signal

from cluster import wait_for
from tasks import attempts_when, start_task, wait_output, wait_removed

MIB = 1 << 20


def test_a_container_survives_a_reexecution(cluster, engine):
    task = start_task(cluster, "trap 'echo bye; exit 0' TERM; echo ready; sleep 600 & wait")
    wait_output(cluster, task, "ready")
    (name, agent), = cluster.agents.items()
    log = cluster.dir / f"{name}.log"
    agent.send_signal(signal.SIGUSR2)
    wait_for(lambda: "running tasks: 1" in log.read_text(), "the re-execution")
    attempts_when(cluster, start_task(cluster), "succeeded")
    cluster.dtss("cancel", task)
    assert wait_output(cluster, task, "bye") == "ready\nbye"
    wait_removed(engine)
    assert len(attempts_when(cluster, task, "cancelled")) == 1
    assert "leftover" not in log.read_text()


def test_a_container_is_measured(cluster):
    task = start_task(cluster, "dd if=/dev/zero of=/dev/null bs=100M count=4")
    attempt, = attempts_when(cluster, task, "succeeded")
    assert 100 * MIB <= attempt["peak_memory"] <= 120 * MIB
    assert attempt["cpu_ms"] > 0
