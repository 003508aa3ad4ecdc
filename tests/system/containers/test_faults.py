# SPDX-License-Identifier: MIT
"""No failure of the engine or the agent loses a task or leaves a container."""
import os
import signal
from pathlib import Path

import pytest

from engine import IMAGE
from harness import until
from proxy import Proxy
from tasks import attempts_when, only_container, start_task, start_waiting_task, wait_output, wait_removed

NO_ENGINE = "cannot use the container engine"
WAITS_ONCE = "trap 'exit 0' TERM; echo ready; [ $DTSS_ATTEMPT != 1 ] || { sleep 600 & wait; }"


@pytest.fixture
def proxy(engine):
    started = Proxy(engine.dir / "proxy.sock", engine)
    yield started
    started.close()


def is_dead(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


def test_a_task_waits_until_an_agent_has_a_working_engine(new_cluster, engine):
    cluster = new_cluster(agents=["plain"])
    socket = cluster.dir / "late.sock"
    cluster.start_agent("a", "--container-engine", f"unix://{socket}")
    until(lambda: f"{NO_ENGINE} at unix://{socket}: No such file" in cluster.log("a"), "the warning")
    task = start_task(cluster)
    assert cluster.run("--on", "a", "--", "echo", "host").stdout == "host\n"
    assert "container engine" in cluster.dtss("why", task, check=False)
    socket.symlink_to(engine.socket)
    assert [a["worker"] for a in attempts_when(cluster, task, "succeeded")] == ["a"]


def test_running_tasks_do_not_need_the_engine(new_cluster, engine):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url, "--grace", "600")
    finishes = start_task(cluster, "trap 'echo done >$DTSS_RESULT; exit 0' USR1; echo ready; sleep 600 & wait")
    wait_output(cluster, finishes, "ready")
    first = only_container(engine)["State"]["Pid"]
    cancelled = start_task(cluster, "trap 'echo stopping; exit' TERM; echo ready; sleep 600 & wait")
    wait_output(cluster, cancelled, "ready")
    engine.suspend()
    os.kill(first, signal.SIGUSR1)
    cluster.dtss("cancel", cancelled)
    wait_output(cluster, cancelled, "stopping")
    assert len(attempts_when(cluster, finishes, "succeeded")) == 1 and cluster.dtss("result", finishes) == "done"
    engine.resume()
    wait_removed(engine)


def test_a_restart_of_the_engine_loses_no_task(cluster, engine):
    task = start_task(cluster, "trap 'exit 0' USR1; " + WAITS_ONCE)
    wait_output(cluster, task, "ready")
    pid = only_container(engine)["State"]["Pid"]
    engine.process.stop(None)  # Docker stops its containers, and Podman does not.
    queued = start_task(cluster)
    engine.start()
    if engine.kind == "podman":
        os.kill(pid, signal.SIGUSR1)
    causes = [a["cause"] for a in attempts_when(cluster, task, "succeeded") if a["cause"] != "rejected"]
    assert causes == (["exit"] if engine.kind == "podman" else ["released", "exit"])
    cluster.wait_state(queued, "succeeded")
    wait_removed(engine)


def test_a_paused_container_can_be_cancelled(cluster, engine):
    task = start_waiting_task(cluster)
    engine.api("POST", f"/containers/{only_container(engine)['Id']}/pause")
    cluster.dtss("cancel", task)
    wait_removed(engine)


@pytest.mark.parametrize("operation", ["stop", "kill"])
def test_a_task_runs_again_if_the_engine_stops_its_container(cluster, engine, operation):
    task = start_task(cluster, WAITS_ONCE)
    wait_output(cluster, task, "ready")
    engine.request("POST", f"/containers/{only_container(engine)['Id']}/{operation}")
    first, _ = attempts_when(cluster, task, "succeeded")
    assert first["cause"] == "released" and "by something other than the agent" in first["detail"]


@pytest.mark.parametrize("path", ["/images/", "/containers/create", "/start"])
def test_a_broken_connection_during_the_start_does_not_count(new_cluster, engine, proxy, path):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", proxy.url)
    proxy.lose_response(path)
    attempts = attempts_when(cluster, start_task(cluster), "succeeded")
    # The container can reach the agent before the response to the start request would have.
    assert [a["cause"] for a in attempts] == ["rejected", "exit"] or (path == "/start" and len(attempts) == 1)
    wait_removed(engine)


def test_only_a_repeated_error_of_the_engine_fails_the_task(new_cluster, engine, proxy):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", proxy.url)
    proxy.refuse("/start", "shutting down")
    assert len(attempts_when(cluster, start_task(cluster), "succeeded")) == 1
    proxy.refuse("/containers/create", "disk full")
    proxy.refuse("/containers/create", "disk full")
    attempt, = attempts_when(cluster, start_task(cluster), "failed")
    assert (attempt["cause"], attempt["detail"]) == ("start_failed", "cannot create the container: disk full")
    wait_removed(engine)


@pytest.mark.parametrize("status, message, count", [(503, "starting", 1), (500, "transport is closing", 2)])
def test_an_engine_that_is_restarting_fails_no_task(new_cluster, engine, proxy, status, message, count):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", proxy.url)
    for _ in range(count):
        proxy.respond("/containers/create", status, {"message": message})
    first, _ = attempts_when(cluster, start_task(cluster), "succeeded")
    assert first["cause"] == "rejected" and message in first["detail"]
    wait_removed(engine)


def test_the_engine_is_asked_whether_a_failed_task_ran_out_of_memory(new_cluster, proxy):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", proxy.url)
    task = start_task(cluster, "trap 'exit 137' USR1; echo ready; sleep 600 & wait")
    wait_output(cluster, task, "ready")
    container = only_container(proxy.engine)
    for state in {"Status": "stopping"}, {"Status": "exited", "OOMKilled": True}:
        proxy.respond(f"{container['Name']}/json", 200, {"State": {"Running": False, **state}})
    os.kill(container["State"]["Pid"], signal.SIGUSR1)
    assert [a["cause"] for a in attempts_when(cluster, task, "failed")] == ["out_of_memory"]


def test_a_task_that_is_cancelled_while_the_engine_hangs_never_runs(new_cluster, engine, proxy):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", proxy.url, "--allow-volume", cluster.dir, "--slots", "1")
    arrived, release = proxy.hold("/start")
    task = start_task(cluster, "touch /v/ran", volumes=[f"{cluster.dir}:/v"])
    until(arrived.is_set, "the start request")
    cluster.dtss("cancel", task)
    assert cluster.run("--", "echo", "the slot is free").returncode == 0
    release.set()
    wait_removed(engine)
    assert not (cluster.dir / "ran").exists()


def test_a_volume_source_that_is_replaced_after_the_check_is_not_used(new_cluster, proxy):
    cluster = new_cluster()
    source, other = cluster.dir / "data/source", cluster.dir / "other"
    source.mkdir(parents=True)
    other.mkdir()
    cluster.start_agent("a", "--container-engine", proxy.url, "--allow-volume", source.parent)

    def replace():
        source.rename(source.with_name("old"))
        source.symlink_to(other)

    proxy.before("/containers/create", replace)
    attempt, = attempts_when(cluster, start_task(cluster, "touch /v/written", volumes=[f"{source}:/v"]), "failed")
    assert attempt["cause"] == "start_failed" and "has been replaced" in attempt["detail"]
    assert list(other.iterdir()) == []


def test_the_containers_of_a_crashed_agent_stop_and_only_they_are_removed(new_cluster, cluster, engine):
    task = start_task(cluster, WAITS_ONCE)
    wait_output(cluster, task, "ready")
    own = only_container(engine)
    labels = own["Config"]["Labels"]
    foreign = {"users-own": labels, "dtss-1-1-0": {**labels, "dtss.agent": "b"}, "dtss-2-1-0": {}}
    others = [engine.api("POST", f"/containers/create?name={name}", {"Image": IMAGE, "Labels": foreign[name]})["Id"]
              for name in foreign]
    twin = new_cluster()  # Its agent, task and fencing token have the same name and numbers.
    twin.start_agent("a", "--container-engine", engine.url)
    twin_task = start_waiting_task(twin)

    engine.suspend()
    cluster.kill_agent("a")
    until(lambda: is_dead(own["State"]["Pid"]), "the end of the container")
    engine.resume()
    cluster.start_agent("a", "--container-engine", engine.url)
    assert len(attempts_when(cluster, task, "succeeded")) == 2
    until(lambda: len(engine.containers()) == len(others) + 1, "the removal of the leftover")
    assert set(others) < {c["Id"] for c in engine.containers()}
    assert len(attempts_when(twin, twin_task, "running")) == 1


def test_an_agent_that_shuts_down_returns_its_tasks_and_removes_their_containers(cluster, engine):
    task = start_waiting_task(cluster)
    cluster.agents.pop("a").stop(None)
    wait_removed(engine)
    assert [a["cause"] for a in cluster.api("GET", f"tasks/{task}")["attempts"]] == ["released"]


def test_a_task_that_a_shutdown_reaches_before_its_agent_is_returned(cluster, engine):
    task = start_waiting_task(cluster)
    init = only_container(engine)["State"]["Pid"]
    command = int(Path(f"/proc/{init}/task/{init}/children").read_text())
    os.kill(command, signal.SIGTERM)
    until(lambda: not Path(f"/proc/{command}").exists(), "the exit of the command")
    cluster.agents.pop("a").stop(None)
    assert [a["cause"] for a in cluster.api("GET", f"tasks/{task}")["attempts"]] == ["released"]


def test_the_grace_period_covers_all_processes_of_a_container(new_cluster, engine):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url, "--grace", "600")
    task = start_task(cluster, """sh -c 'trap "sleep 1; echo saved; exit" TERM; echo ready; sleep 600 & wait'; true""")
    wait_output(cluster, task, "ready")
    cluster.dtss("cancel", task)
    wait_output(cluster, task, "saved")
    wait_removed(engine)
