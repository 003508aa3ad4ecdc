# SPDX-License-Identifier: MIT
"""The Python package as a developer on macOS meets it."""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

import pytest
from harness import BUILD, SOURCE, Scheduler, Site, is_alive, until

# The lease is longer than any wait of a test, so a job that runs again shows that its worker's death was noticed.
LONG_LEASE = "lease_ms = 600000\n"
TASKS = """
    import asyncio, os, subprocess, time
    import dtss
    q = dtss.open(os.environ.get("STORE", "jobs.db") or ":memory:")

    @q.task
    def add(a, b):
        return a + b

    @q.task
    def await_gate():
        with open("starts", "a") as starts:
            print("started", file=starts)
        while not os.path.exists("gate"):
            time.sleep(0.01)
        return dtss.current().number

    @q.task
    def hang_once():
        if dtss.current().number == 1:
            child = subprocess.Popen(["sh", "-c", "while [ -e tasks.py ]; do sleep 0.1; done"])
            with child, open("pids.new", "w") as file:
                print(os.getpid(), child.pid, file=file, flush=True)
                os.rename("pids.new", "pids")
        return dtss.current().number
"""


class Project(Site):
    def python(self, text, status=0, **options):
        """Run a program that has imported tasks.py, and return its stdout and stderr."""
        program = "from tasks import *\n" + textwrap.dedent(text)
        return self.spawn(sys.executable, "-c", program, **options).finish(status)

    def worker(self, *arguments, **options):
        return self.spawn(sys.executable, "-m", "dtss", "work", "tasks:q", *arguments, **options)

    def hanging_job(self):
        """Wait for hang_once(), and return the IDs of its worker and its subprocess."""
        self.callback((self.path / "tasks.py").unlink)  # That ends the subprocess.
        return [int(pid) for pid in until(lambda: self.read("pids"), "the job runs").split()]

    def use_config(self, text):
        """Let the automatic schedulers read this configuration."""
        self.write("dtssd.conf", text)
        self.write("dtssd.sh", f'#!/bin/sh\nexec "{BUILD}/dtssd" --config "{self.path}/dtssd.conf" "$@"\n')
        (self.path / "dtssd.sh").chmod(0o700)
        self.env = {**self.env, "DTSSD": str(self.path / "dtssd.sh")}

    def schedulers(self):
        """Return the IDs of the automatic schedulers of jobs.db."""
        table = subprocess.check_output(["ps", "-A", "-ww", "-o", "pid=", "-o", "args="], text=True)
        store = os.path.realpath(self.path / "jobs.db")
        return [int(line.split()[0]) for line in table.splitlines() if line.endswith(f" --for {store}")]


@pytest.fixture(params=["short", "long"])
def project(request, tmp_path):
    """The path of a socket in the long directory does not fit into an address."""
    if request.param == "long":
        path = tmp_path / ("a long name " * 15).strip()
    else:
        path = Path(tempfile.mkdtemp(dir="/tmp"))
        request.addfinalizer(lambda: shutil.rmtree(path, ignore_errors=True))  # The scheduler removes files too.
    path.mkdir(exist_ok=True)
    with Project(path) as made:
        made.write("tasks.py", TASKS)
        yield made


one_directory = pytest.mark.parametrize("project", ["long"], indirect=True)


def test_the_example_of_the_readme(project):
    tasks, program = re.findall(r"```python\n(.*?)```", (SOURCE / "examples/python/README.md").read_text(), re.S)
    project.write("tasks.py", tasks)
    assert project.python(program) == ("6 words\n", "")


def test_the_example_of_the_main_readme(project):
    project.write("tasks.py", re.search(r"```python\n(.*?)```", (SOURCE / "README.md").read_text(), re.S)[1])
    project.worker()
    assert project.python("print(divide.submit(6, 3).result())") == ("2.0\n", "")


def test_a_job_is_submitted_with_a_transaction(project):
    assert project.python("""
        import sqlite3
        with sqlite3.connect("app.db") as connection:
            connection.execute("BEGIN")
            job = add.options(tx=connection).submit(1, 2)
        job.info()
        q.work(until_idle=True)
        print(job.result())
    """)[0] == "3\n"


@one_directory
def test_a_remote_scheduler(project):
    scheduler = Scheduler("sqlite:s.db", "", "--open-loopback", site=project)
    program = "job = add.submit(1, 2); q.work(threads=2, until_idle=True); print(job.result())"
    assert project.python(program, env={"STORE": scheduler.link}) == ("3\n", "")


def test_the_job_of_a_killed_worker_runs_again(project):
    project.use_config(LONG_LEASE)
    waiter = project.spawn(sys.executable, "-c", "from tasks import *; print(hang_once.submit().result())")
    worker = project.worker()
    project.hanging_job()
    worker.kill()
    project.worker()
    assert waiter.finish()[0] == "2\n"


def test_a_killed_scheduler_is_replaced_and_loses_no_job(project):
    client = project.spawn(sys.executable, "-uc", textwrap.dedent("""
        from tasks import *
        first = add.submit(1, 2)
        print("submitted")
        input()
        second = add.submit(3, 4)
        q.work(until_idle=True)
        print(first.result(), second.result())
    """), stdin=subprocess.PIPE)
    until(client.out.read_text, "the job is submitted")
    [scheduler] = project.schedulers()
    os.kill(scheduler, signal.SIGKILL)
    until(lambda: not is_alive(scheduler), "the scheduler is dead")
    print(file=client.stdin, flush=True)
    assert client.finish()[0] == "submitted\n3 7\n"


def test_a_second_scheduler_cannot_open_the_file(project):
    first, second = (Scheduler("sqlite:jobs.db", "", "--open-loopback", site=project, start=False) for _ in range(2))
    first.start()
    assert "in use" in second.fails()
    assert project.python("print(add.submit(1, 2).id)")[0] == "1\n"
    assert project.schedulers() == [] and first.process.poll() is None


def test_a_scheduler_takes_the_file_over_and_keeps_the_running_job(project):
    waiter = project.spawn(sys.executable, "-c", "from tasks import *; print(await_gate.submit().result())")
    project.worker()
    until(lambda: project.read("starts"), "the job runs")
    [automatic] = project.schedulers()
    owner = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=project)
    assert f"over from the automatic scheduler with process ID {automatic}" in owner.log()
    until(lambda: not is_alive(automatic), "the automatic scheduler exits")
    project.write("gate", "")
    assert waiter.finish()[0] == "1\n" and project.read("starts") == "started\n"


def test_only_a_scheduler_that_can_check_its_clients_takes_the_file_over(project):
    worker = project.worker()
    assert project.python("print(add.submit(1, 2).result())")[0] == "3\n"
    [automatic] = project.schedulers()
    owner = Scheduler("sqlite:jobs.db", "", site=project, start=False)
    assert "cannot identify the users" in owner.fails(status=2)
    assert project.schedulers() == [automatic] and worker.poll() is None
    project.spawn("dtss", "token", "create", "--path", "jobs.db", "ann", "--role", "reader").finish()
    owner.start()
    assert f"over from the automatic scheduler with process ID {automatic}" in owner.log()


def test_programs_that_start_together_share_one_scheduler(project):
    program = "from tasks import *; print(add.submit(1, 2).id)"
    clients = [project.spawn(sys.executable, "-c", program) for _ in range(4)]
    assert sorted(client.finish()[0] for client in clients) == ["1\n", "2\n", "3\n", "4\n"]


@one_directory
@pytest.mark.parametrize("option, value", [("--processes", "2"), ("--max-jobs", "5"), ("--max-memory", "1G")])
def test_the_options_for_child_processes_are_refused(project, option, value):
    error = project.worker(option, value).finish(1)[1]
    assert f"{option} need Linux" in error and "--threads N" in error


@one_directory
@pytest.mark.parametrize("option", ["timeout", "soft_timeout"])
def test_a_synchronous_task_with_a_timeout_gets_advice_that_works(project, option):
    error = project.python(f"q.task(name='slow', {option}=5)(lambda: None); q.work()", 1, env={"STORE": ""})[1]
    assert "add ignore_timeouts=True to dtss.open()" in error and "processes=" not in error.splitlines()[-1]


@one_directory
def test_with_ignore_timeouts_a_thread_runs_a_job_beyond_its_limits(project):
    assert project.python("""
        q = dtss.open("jobs.db", ignore_timeouts=True)

        @q.task(name="slow", soft_timeout=0.01, timeout=0.02)
        def slow():
            time.sleep(0.3)
            return dtss.current().stopping

        jobs = slow.submit(), slow.options(timeout=0.05, priority=1).submit()
        q.work(threads=2, until_idle=True)
        print(*(job.result() for job in jobs))
    """) == ("False False\n", "")


@one_directory
@pytest.mark.parametrize("ignores", [False, True])
def test_an_async_task_times_out(project, ignores):
    assert "timed out" in project.python(f"""
        q = dtss.open(ignore_timeouts={ignores})

        @q.task(name="slow", timeout=0.05)
        async def slow():
            await asyncio.sleep(600)

        job = slow.submit()
        q.work(until_idle=True)
        job.result()
    """, 1, env={"STORE": ""})[1].splitlines()[-1]


@one_directory
def test_a_worker_that_gives_up_on_a_job_kills_its_subprocess(project):
    project.python("hang_once.submit()")
    worker = project.worker()
    subprocess_id = project.hanging_job()[1]
    worker.terminate()
    worker.prints("waiting for 1 running job").stop(128 + signal.SIGTERM)
    until(lambda: not is_alive(subprocess_id), "the subprocess is dead")


@one_directory
def test_a_reloading_worker_dies_with_its_parent(project):
    project.python("hang_once.submit()")
    parent = project.worker("--reload")
    pids = project.hanging_job()
    parent.kill()
    until(lambda: not any(map(is_alive, pids)), "the worker and its subprocess are dead")


@one_directory
def test_the_agent_needs_linux(project):
    assert "the agent needs Linux" in project.python("from dtss.__main__ import agent; agent()", 1)[1]


@one_directory
def test_without_dtssd_only_a_file_is_refused(project):
    shutil.copytree(BUILD / "python/dtss", project.path / "dtss", ignore=shutil.ignore_patterns("dtssd"))
    project.env = {**project.env, "DTSSD": None, "PATH": str(project.path)}
    program = "job = add.submit(1, 2); q.work(until_idle=True); print(job.result())"
    assert project.python(program, env={"STORE": ""})[0] == "3\n"
    assert "built without dtssd, so install SQLite, libmicrohttpd and Jansson" in project.python(program, 1)[1]
