# SPDX-License-Identifier: MIT
"""Today's workers wait at a scheduler of the last release, and agents switch between the programs of both."""
import signal
import sys

import pytest
from harness import Scheduler, until
from releases import NEW, OLD

TOO_OLD = ", which is too old for this worker; upgrade the scheduler first"
RESUMED = "re-executed as version"
CONFIG = "heartbeat_ms = 100\n"
JOB = "echo $0 >>{0}/started; until [ -e {0}/go ]; do sleep 0.02; done"
APP = """
    import os, subprocess, dtss
    q = dtss.open(os.environ["LINK"])

    @q.task(name="job")
    def job(name):
        subprocess.run(["sh", "-c", os.environ["JOB"], name], check=True)
"""


class Agent:
    def __init__(self, server, *options, program=NEW / "dtss-agent"):
        self.server, self.options, self.program = server, options, program

    def start(self):
        return self.server.agent("worker", "--slots", 2, *self.options, program=self.program)

    def submit(self, name, **members):
        return self.server.submit(argv=["sh", "-c", JOB.format(self.server.site.path), name], **members)


class PythonWorker:
    def __init__(self, server):
        self.server, self.site = server, server.site
        self.env = {"PYTHONPATH": str(NEW / "python"), "LINK": server.link, "JOB": JOB.format(self.site.path)}
        self.site.write("app.py", APP)

    def start(self):
        return self.site.spawn(sys.executable, "-m", "dtss", "work", "app:q", "--threads", 2, env=self.env)

    def submit(self, name):
        code = f"import app; print(app.job.submit({name!r}).id)"
        return int(self.site.spawn(sys.executable, "-c", code, env=self.env).finish()[0])


EACH_WORKER = pytest.mark.parametrize("kind", [Agent, lambda server: Agent(server, "--poll"), PythonWorker],
                                      ids=["agent", "polling_agent", "python"])


def start_scheduler(site, build):
    return Scheduler("sqlite:jobs.db", CONFIG, "--open-loopback", site=site, program=build / "dtssd")


def switch_scheduler(server, build):
    server.stop()
    server.program = build / "dtssd"
    server.start()


def attempts(server, task):
    return [attempt.get("cause") for attempt in server.call(f"/tasks/{task}").get("attempts", [])]


def await_heartbeats(server):
    """Wait for three more heartbeats of the only worker, each of which must offer no slot."""
    seen = set()

    def has_seen_enough():
        worker, = server.call("/workers")["workers"]
        assert worker["max_tasks"] == 0
        seen.add(worker["last_seen_at"])
        return len(seen) > 3

    until(has_seen_enough, "the worker sends heartbeats")


def await_warning(server, process):
    process.prints(TOO_OLD)
    until(lambda: server.call("/workers")["workers"][0]["max_tasks"] == 0, "the worker has withdrawn its slots")


@EACH_WORKER
def test_a_worker_waits_until_the_scheduler_is_upgraded(site, kind):
    server = start_scheduler(site, OLD)
    worker = kind(server)
    task = worker.submit("first")
    process = worker.start()
    await_warning(server, process)
    await_heartbeats(server)
    assert process.log().count(TOO_OLD) == 1
    assert attempts(server, task) == [] and site.read("started") == ""
    site.write("go", "")
    switch_scheduler(server, NEW)
    server.wait_state(task, "succeeded")
    assert attempts(server, task) == ["exit"] and process.log().count(TOO_OLD) == 1


@EACH_WORKER
def test_a_running_job_survives_a_switch_to_the_last_release(site, kind):
    server = start_scheduler(site, NEW)
    worker = kind(server)
    running = worker.submit("running")
    process = worker.start()
    until(lambda: site.read("started"), "the job runs")
    switch_scheduler(server, OLD)
    await_warning(server, process)
    waiting = worker.submit("waiting")
    site.write("go", "")
    server.wait_state(running, "succeeded")
    await_heartbeats(server)
    assert attempts(server, running) == ["exit"]
    assert attempts(server, waiting) == [] and site.read("started") == "running\n"


@EACH_WORKER
def test_a_worker_warns_again_on_a_new_connection(site, kind):
    server = start_scheduler(site, OLD)
    process = kind(server).start().prints(TOO_OLD)
    switch_scheduler(server, OLD)
    until(lambda: process.log().count(TOO_OLD) == 2, "the second warning")


def test_an_assignment_that_precedes_the_check_does_not_fail_its_task(site):
    """The frozen agent cannot withdraw its slots, so the old scheduler assigns the task with its first response."""
    server = start_scheduler(site, NEW)
    agent = Agent(server)
    process = agent.start()
    until(lambda: [each for each in server.call("/workers")["workers"] if each["max_tasks"]], "the agent has slots")
    process.send_signal(signal.SIGSTOP)
    switch_scheduler(server, OLD)
    task = agent.submit("once", no_requeue=True, start_deadline_ms=3600000)
    process.send_signal(signal.SIGCONT)
    until(lambda: attempts(server, task) == ["released"], "the agent returns the task")
    assert site.read("started") == ""
    site.write("go", "")
    switch_scheduler(server, NEW)
    server.wait_state(task, "succeeded")
    assert site.read("started") == "once\n"


@pytest.mark.parametrize("members", [{}, {"artifacts": ["out"]}, {"no_requeue": True}],
                         ids=["plain", "artifacts", "extended_lease"])
def test_an_agent_keeps_its_task_when_it_switches_programs(site, members):
    """The last release checks its next program with another option for each of these tasks."""
    server, program = start_scheduler(site, NEW), site.path / "dtss-agent"
    program.symlink_to(OLD / "dtss-agent")
    agent = Agent(server, program=program)
    task = server.submit(argv=["sh", "-c", JOB.format(site.path) + "; echo done | tee out", "once"], **members)
    process = agent.start()
    until(lambda: site.read("started"), "the task runs")
    for _ in range(2):  # These tasks take heartbeats, whose responses bring the extended lease.
        server.wait_state(server.submit(), "succeeded")
    for count, build in enumerate([NEW, OLD, NEW], 1):
        program.unlink()
        program.symlink_to(build / "dtss-agent")
        process.send_signal(signal.SIGUSR2)
        until(lambda: process.log().count(RESUMED) == count, process.log)
        server.wait_state(server.submit(), "succeeded")
    site.write("go", "")
    server.wait_state(task, "succeeded")
    assert attempts(server, task) == ["exit"] and server.dtss("logs", task) == "done\n"
