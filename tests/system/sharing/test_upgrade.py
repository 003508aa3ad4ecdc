# SPDX-License-Identifier: MIT
"""A program that writes or works replaces an automatic scheduler of the last release, and no other scheduler."""
import os
import signal
import socket
import subprocess
import sys
from contextlib import ExitStack, suppress

import pytest
from conftest import LAST_BUILD, LAST_DTSSD, NAME, OLD_JOBS
from harness import BUILD, until

CLIENTS = ["python", "go", "c", "dtss"]
WORKERS = ["python", "go", "dtss-agent"]
NEW_JOB = OLD_JOBS + 2
LAST_PROGRAM = {"DTSSD": str(LAST_DTSSD), "PYTHONPATH": str(LAST_BUILD / "python")}
LAST_WORKER = f"""
    import pathlib, time
    import dtss

    q = dtss.open("{NAME}")

    @q.task(name="hold", raw=True)
    def hold(payload):
        with open("starts", "a") as starts:
            starts.write("started\\n")
        while not pathlib.Path("gate").exists():
            time.sleep(0.01)
        return b"done"

    hold.options(queue="held").submit(b"")
    q.work(queues=["held"])
"""


@pytest.fixture
def serve(store):
    """A function that starts an automatic scheduler. An open connection keeps it from exiting, but starts no other."""
    def start(program):
        store.site.spawn(program, "--for", NAME).finish()
        stack.enter_context(socket.socket(socket.AF_UNIX)).connect(f"{store.path}.sock")
        return store.automatic_pid()

    with ExitStack() as stack:
        yield start


def is_current(store):
    with suppress(FileNotFoundError):  # An old scheduler may just have exited.
        pid = store.automatic_pid()
        return pid and os.path.samefile(f"/proc/{pid}/exe", BUILD / "dtssd")


def starts(store):
    """Return how many automatic schedulers have served the file."""
    return store.site.read(f"{NAME}.log").count(f"serving {store.path}")


def spawn_submitter(store, client):
    if client == "dtss":
        return store.site.spawn("dtss", "--path", NAME, "submit", "--", "true")
    return store.spawn(client, "submit", "default")


def spawn_worker(store, worker):
    if worker == "dtss-agent":
        return store.site.spawn(worker, "--server", NAME, "--name", "agent", "--work-dir", "agent", "--allow-root")
    return store.spawn(worker, "work", 1, stdin=subprocess.PIPE)


def assert_works(store, worker):
    """Wait until the worker has replaced the scheduler, and let it run a job of the last release."""
    until(lambda: is_current(store), "the worker replaces the scheduler")
    if worker == "dtss-agent":
        store.site.spawn(LAST_BUILD / "dtss", "--path", NAME, "run", "--", "true", env=LAST_PROGRAM).finish()
    else:
        program = f"import dtss; dtss.open('{NAME}').task(name='greet', raw=True)(lambda p: p).submit(b'').result()"
        store.site.spawn(sys.executable, "-c", program, env=LAST_PROGRAM).finish()


@pytest.mark.parametrize("client", CLIENTS)
def test_a_job_in_an_old_worker_survives_and_runs_once(store, client):
    store.site.write("worker.py", LAST_WORKER)
    store.site.spawn(sys.executable, "worker.py", env=LAST_PROGRAM)
    until(lambda: store.site.read("starts"), "the job starts")
    assert not is_current(store)

    store.submit(client)
    assert is_current(store)
    store.site.write("gate", "")
    assert store.spawn("c", "result", NEW_JOB).finish()[0] == "waiting\ndone\n"
    assert store.site.read("starts") == "started\n"
    assert sorted(job for job in store.jobs() if job >= NEW_JOB) == [NEW_JOB, NEW_JOB + 1]


def test_many_clients_replace_it_once(store, serve):
    serve(LAST_DTSSD)
    for client in [spawn_submitter(store, client) for client in 2 * CLIENTS]:
        client.finish()
    assert is_current(store) and starts(store) == 2
    assert sum(job >= NEW_JOB for job in store.jobs()) == 2 * len(CLIENTS)


def test_dtssd_replaces_only_an_older_release(store, serve):
    old = serve(LAST_DTSSD)
    new = serve(BUILD / "dtssd")
    assert new != old and is_current(store)
    assert f"of an older release with process ID {old}" in store.site.read(f"{NAME}.log")
    assert serve(BUILD / "dtssd") == new and serve(LAST_DTSSD) == new
    store.site.spawn(LAST_BUILD / "dtss", "--path", NAME, "submit", "--", "true", env=LAST_PROGRAM).finish()
    assert store.automatic_pid() == new and starts(store) == 2


def test_a_read_replaces_nothing(store, serve):
    old = serve(LAST_DTSSD)
    for client in CLIENTS:
        store.read(client)
    for client in "python", "go":
        store.spawn(client, "list", 10, 0, -1).finish()
    store.dtss("submit", "--dry-run", "--", "true")
    assert store.automatic_pid() == old


@pytest.mark.parametrize("worker", WORKERS)
def test_a_worker_replaces_it_each_time_that_it_returns(store, serve, worker):
    serve(LAST_DTSSD)
    process = spawn_worker(store, worker)
    assert_works(store, worker)

    process.send_signal(signal.SIGSTOP)  # The old program must be the first to notice that the file is not served.
    store.stop_automatic()
    serve(LAST_DTSSD)
    process.send_signal(signal.SIGCONT)
    assert_works(store, worker)
    assert starts(store) == 4
    assert "too old" not in process.log()


def test_a_scheduler_that_was_started_by_hand_stays(store):
    server = store.owner(program=LAST_DTSSD)
    for client in CLIENTS:
        store.submit(client)
    for worker in [spawn_worker(store, worker) for worker in WORKERS]:
        worker.prints(f"so restart it with {BUILD / 'dtssd'}); upgrade the scheduler first")
    assert store.server_pid() == server.process.pid
    assert sum(job >= NEW_JOB for job in store.jobs()) == len(CLIENTS)


def test_an_old_dtssd_is_named(store, serve):
    old = serve(LAST_DTSSD)
    store.site.env.update(DTSSD="dtssd", PATH=f"{LAST_BUILD}:{os.environ['PATH']}")
    for client in CLIENTS:
        store.submit(client)
    workers = [spawn_worker(store, worker) for worker in ("python", "go")]
    store.site.env["DTSSD"] = str(LAST_DTSSD)
    for worker in *workers, spawn_worker(store, "dtss-agent"):
        worker.prints(f"({LAST_DTSSD} is too old to replace it, so upgrade that program); upgrade the scheduler first")
    assert store.automatic_pid() == old and starts(store) == 1


@pytest.mark.parametrize("worker", WORKERS)
def test_a_failed_replacement_is_not_repeated(store, serve, worker):
    store.site.write("broken", f"""\
        #!/bin/sh
        [ "$1" = --version ] && exec {BUILD / "dtssd"} --version
        echo "$1" >>calls
        exit 79
    """)
    (store.site.path / "broken").chmod(0o700)
    store.site.env["DTSSD"] = str(store.site.path / "broken")
    serve(LAST_DTSSD)
    process = spawn_worker(store, worker).prints("failed to replace it")

    process.send_signal(signal.SIGSTOP)
    store.stop_automatic()
    serve(LAST_DTSSD)
    process.send_signal(signal.SIGCONT)
    until(lambda: process.log().count("failed to replace it") == 2, "the worker connects again")
    assert store.site.read("calls") == "--for\n"
