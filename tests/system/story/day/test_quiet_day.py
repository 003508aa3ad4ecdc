# SPDX-License-Identifier: MIT
"""An ordinary day causes no warning.

The commands are in the .txt files beside this script. Each must succeed and print the lines that follow it.
"""
import os
import re
import shutil
import sys
from pathlib import Path

import pytest

from harness import BUILD, Scheduler, cleanup, require, same, scenario, session, until

pytestmark = [pytest.mark.needs("files"), pytest.mark.time_limit(1200)]

HERE = Path(__file__).resolve().parent
WARNING = re.compile(r"warning|\berror\b", re.I)
# These are true reports about the machine that runs the test.
MACHINE = re.compile("stalled or was suspended|the limit on open files|nvidia-smi failed")


class Day:
    def __init__(self):
        self.home, self.warnings = Path.cwd(), []
        self.home.chmod(0o711)
        shutil.copytree(HERE / "project", "project")
        cleanup.env = {"HOME": str(self.home), "XDG_STATE_HOME": f"{self.home}/state", "TZ": "UTC", "LC_ALL": "C",
                       "PATH": f"{BUILD}:{Path(sys.executable).parent}:/usr/bin:/bin",
                       "PYTHONPATH": os.environ["DTSS_PYTHON"], "PYTHONDONTWRITEBYTECODE": "1"}

    def note(self, source, text):
        self.warnings += [f"{source}: {line}" for line in text.splitlines()
                          if WARNING.search(line) and not MACHINE.search(line)]

    def spawn(self, command, **how):
        return cleanup.spawn("bash", "-eo", "pipefail", "-c", command, cwd="project", **how)

    def run(self, command):
        out, err = self.spawn(command).finish()
        self.note(command[:60], err)
        return out

    def type(self, name):
        text = re.sub(r"(?m)^(## .*)?\n", "", (HERE / name).read_text())
        for command, expected in session(text):
            same((command, self.run(command)), (command, expected))

    def end(self, *logs):
        for log in logs:
            self.note(log, Path(log).read_text())
        require(not self.warnings, "\n".join(self.warnings))


@scenario
def laptop():
    """One person with dtss up: commands, schedules, workflows, and Python jobs on a store file."""
    day = Day()
    cleanup.callback(day.run, "dtss down")
    day.run(f"dtss up --slots 4 --container-engine none --listen 127.0.0.1:{cleanup.reserve_port()}")
    for name in "commands.txt", "schedules.txt", "workflows.txt", "restart.txt":
        day.type(name)
    same(day.run("dtss ls --warnings"), "")
    day.run("dtss down")

    cleanup.env["QUEUE"] = f"{day.home}/jobs.db"
    run_python_jobs(day)
    day.end("state/dtss/dtssd.log", "state/dtss/dtss-agent.log", "worker.log")


def run_python_jobs(day, env=(), midday=lambda: None):
    """The deploy stops a worker in the middle of a job."""
    def start_worker(options):
        return day.spawn(f"exec python3 -m dtss work shop:q {options}", log="worker", env=env)

    old = start_worker("--threads 2")
    day.run("python3 orders.py morning")
    midday()
    until(Path("project/export.started").exists, "the export starts")
    old.terminate()
    old.prints("waiting for 1 running job")
    Path("project/export.go").touch()
    old.finish()
    new = start_worker("--processes 2")
    day.run("python3 orders.py afternoon")
    new.stop()


@scenario
def team():
    """A scheduler with tokens, two agents, and Python workers. Each of them stops, and the scheduler restarts."""
    day = Day()
    server = Scheduler("sqlite:s.db", "heartbeat_ms = 500\nsuspicious_ms = 5000\noffline_ms = 5000\n",
                       name="dtssd", token="the-token-of-the-admin")

    def token(name, role):
        return server.dtss("token", "create", name, "--role", role).strip()

    def start_agent(name, *options):
        user = ["--user", "nobody"] if os.geteuid() == 0 else []
        return server.agent(name, "--slots", 2, *user, *options, token=tokens[name], log=name, allow_root=False)

    def restart_scheduler():
        server.stop()
        agents[0].prints("cannot reach the scheduler")
        server.start()
        agents[0].prints("reconnected")

    tokens = {name: token(name, "worker") for name in ("node1", "node2", "node3", "shop")}
    cleanup.env.update(DTSS_URL=server.url, DTSS_TOKEN=token("ann", "submitter"), QUEUE=server.link)
    agents = [start_agent("node1", "--tags", "gpu", "--grace", 1), start_agent("node2", "--poll"), start_agent("node3")]
    for agent in agents:
        agent.prints("registered").prints("if you have @reboot")
    day.type("team.txt")
    agents.pop().stop()  # The restarted scheduler never hears from this agent.
    run_python_jobs(day, {"DTSS_TOKEN": tokens["shop"]}, restart_scheduler)
    task = int(day.run("dtss submit --tag gpu -- sh -c 'test $DTSS_ATTEMPT -gt 1 || exec sleep 600'"))
    server.wait_state(task, "running")
    agents[0].stop()
    agents[0] = start_agent("node1", "--tags", "gpu")
    same(day.run(f"dtss wait {task}; dtss run --on node2 -- echo here; dtss ls --warnings"), "here\n")
    for agent in agents:
        agent.stop()
    workers = [worker["name"] for worker in server.call("/workers")["workers"]]
    until(lambda: all(f"worker {name} is offline" in server.log() for name in workers), f"{workers} are offline")
    server.stop()
    logs = ["node1.log", "node2.log", "node3.log"]
    if os.geteuid() != 0:  # Only root can keep the tasks from the agent's token, so this warning is true.
        for log in map(Path, logs):
            log.write_text(re.sub(".*tasks run as the agent's own user.*\n", "", log.read_text()))
    day.end("dtssd.log", "worker.log", *logs)
