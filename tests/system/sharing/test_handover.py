# SPDX-License-Identifier: MIT
"""A dtssd that is started by hand takes its file over from an automatic one, and from nobody else."""
import os
import subprocess
import sys

import pytest
from conftest import BOTH_SCHEDULERS, NAME, OLD_JOBS
from harness import BUILD, until

RESTARTS = 5
IN_USE = "the store is in use by another process"
WORKER = f"""
    import pathlib, time
    import dtss

    q = dtss.open("{NAME}")

    @q.task(name="greet", raw=True)
    def greet(payload):
        with open("starts", "a") as starts:
            starts.write("started\\n")
        while not pathlib.Path("gate").exists():
            time.sleep(0.01)
        return b"hello"
"""


def start_job(store):
    """Start a worker, and a job that runs until the file "gate" exists. Return the job's ID."""
    store.site.write("tasks.py", WORKER)
    store.site.spawn(sys.executable, "-m", "dtss", "work", "tasks:q", env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})
    store.submit("c")
    until(lambda: store.site.read("starts"), "the job starts")
    return OLD_JOBS + 2


@pytest.mark.parametrize("automatic", BOTH_SCHEDULERS)
@pytest.mark.parametrize("how", ["stop", "kill"])
def test_a_restart_keeps_the_running_job_the_clients_and_the_old_jobs(store, automatic, how):
    store.site.env["DTSSD"] = str(automatic)
    server = store.owner("keep = forever\n")
    job = start_job(store)
    clients = [store.spawn(client, "result", job) for client in ("python", "go", "c")]
    until(lambda: all(client.out.read_text() == "waiting\n" for client in clients), "the clients wait")

    for _ in range(RESTARTS):
        getattr(server, how)()
        pid = until(store.automatic_pid, "a client starts an automatic scheduler")
        store.submit("dtss")
        server.start()
        assert store.server_pid() == server.process.pid
        assert f"over from the automatic scheduler with process ID {pid}" in server.log()

    store.site.write("gate", "")
    assert [client.finish()[0] for client in clients] == ["waiting\ndone\n"] * 3
    assert store.site.read("starts") == "started\n"
    assert store.old_jobs() == OLD_JOBS


def test_a_restart_without_a_pause_races_with_the_clients(store):
    server = store.owner("keep = forever\n")
    job = start_job(store)
    clients = [store.spawn(client, "result", job) for client in ("python", "go", "c")]
    until(lambda: all(client.out.read_text() == "waiting\n" for client in clients), "the clients wait")
    for _ in range(4 * RESTARTS):
        server.stop()
        assert server.start().process.pid == store.server_pid()
    store.site.write("gate", "")
    assert [client.finish()[0] for client in clients] == ["waiting\ndone\n"] * 3
    assert store.site.read("starts") == "started\n"


def test_a_symbolic_link_names_the_same_file(store):
    job = start_job(store)
    (store.site.path / "link.db").symlink_to(NAME)
    server = store.owner(start=False)
    server.store = "sqlite:link.db"
    assert server.start().process.pid == store.server_pid()
    # The worker starts another scheduler when this one is killed, and a running job would keep that one alive.
    store.site.write("gate", "")
    server.wait_state(job, "succeeded")


@pytest.mark.parametrize("config", ["keep = sometimes\n", "token-file = missing\n"])
def test_invalid_settings_leave_the_automatic_scheduler_alone(store, config):
    start_job(store)
    pid = store.automatic_pid()
    store.owner(config, start=False).fails(status=2)
    assert pid and store.automatic_pid() == pid


@pytest.mark.parametrize("program", BOTH_SCHEDULERS)
def test_a_scheduler_that_was_started_by_hand_keeps_the_file(store, program):
    first = store.owner(program=program)
    assert IN_USE in store.owner(start=False).fails()
    assert first.leads()


def test_a_program_in_its_own_process_keeps_the_file(store):
    program = store.site.spawn(BUILD / "sharing-client", NAME, "get", 0, env={"KEEP_ALL": "1"}, stdin=subprocess.PIPE)
    until(lambda: store.mark() == 2, "the program has opened the file")
    assert IN_USE in store.owner(start=False).fails()
    program.stdin.close()
    program.finish()
