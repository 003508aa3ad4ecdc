# SPDX-License-Identifier: MIT
"""A day of Python and Go jobs on PostgreSQL causes no warning.

The application is in store/. The day has tokens, transactions, cancellations, a rolling deploy and a restart of dtssd.
"""
import os
import re
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

from harness import BUILD, SOURCE, Postgres, Process, Scheduler, cleanup, require, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

APPLICATION = Path(__file__).resolve().parent / "store"
WARNING = re.compile(r"warning|\berror\b|traceback", re.I)
# These are the jobs' own failures, and true reports about the machine that runs the test.
EXPECTED = re.compile("the bank is busy|stalled or was suspended|the limit on open files")
NEW_JOBS = """
from store import Address, q, refund, verify
refund.submit(1, dry_run=True), verify.submit(Address("High Street", floor=3))
q.run_schedule("store.purge"), q.run_schedule("store.report-2")
"""


def build_go_program() -> None:
    """Debian installs the driver for GOPATH mode."""
    shutil.copytree(SOURCE / "examples/go", "src/dtss")
    environment = {"GO111MODULE": "off", "GOFLAGS": "", "GOPATH": f"{Path.cwd()}:/usr/share/gocode",
                   "GOCACHE": f"{BUILD}/go/cache"}
    cleanup.spawn("go", "build", "-o", "parcels", APPLICATION / "parcels.go", env=environment).finish()


class Day:
    def __init__(self, conninfo: str) -> None:
        self.server = Scheduler(f"postgres:{conninfo}", name="dtssd", token="the-token-of-the-admin")
        self.tokens = {"web": self.create_token("web", "submitter"),
                       "python": self.create_token("python", "worker", "--queue", "store", "--queue", "mail"),
                       "go": self.create_token("go", "worker", "--queue", "parcels", "--queue", "labels")}
        self.environment = {"QUEUE": self.server.link, "DATABASE": conninfo, "PYTHONDONTWRITEBYTECODE": "1",
                            "PYTHONPATH": f"{os.environ['DTSS_PYTHON']}:{APPLICATION}"}

    def create_token(self, name: str, role: str, *options: str) -> str:
        return self.server.dtss("token", "create", name, "--role", role, *options).strip()

    def start(self, log: str, token: str, version: int, *command: str) -> Process:
        environment = {**self.environment, "DTSS_TOKEN": self.tokens[token], "VERSION": str(version)}
        return cleanup.spawn(*command, env=environment, log=log)

    def python(self, token: str, version: int, *arguments: str) -> Process:
        return self.start("python", token, version, sys.executable, *arguments)

    def go(self, token: str, version: int, argument: str) -> Process:
        return self.start("go", token, version, "./parcels", argument)

    def declare_schedules(self, version: int) -> None:
        self.python("web", version, "-m", "dtss", "declare", "store:q").finish()

    def start_workers(self, version: int, option: str) -> list[Process]:
        count = len(self.online_workers())
        workers = [self.python("python", version, "-m", "dtss", "work", "store:q", option, "2"),
                   self.go("go", version, "work")]
        until(lambda: len(self.online_workers()) == count + 2, "the workers are online")
        return workers

    def online_workers(self) -> list[str]:
        return [worker["name"] for worker in self.server.call("/workers")["workers"] if worker["status"] == "online"]

    def tasks(self, query: str = "") -> list[dict[str, Any]]:
        return list(self.server.call(f"/tasks?limit=1000{query}")["tasks"])

    def take_orders(self, version: int, number: int) -> None:
        python = self.python("web", version, f"{APPLICATION}/client.py", str(number))
        self.go("web", version, str(number)).finish()
        python.finish()
        until(Path(f"label-{number}").exists, "the job of Go's transaction has run")

    def deploy_producers(self) -> None:
        """Only the old workers are running, so they see the jobs of the new code, and decline two of them."""
        self.declare_schedules(2)
        self.python("web", 2, "-c", NEW_JOBS).finish()
        self.go("web", 2, "express").finish()
        for name in "store.verify", "weigh":
            task = self.tasks(f"&name={name}")[0]["id"]
            until(lambda: "field" in self.server.dtss("show", task), f"an old worker has declined {name}")


@scenario
@pytest.mark.needs("psycopg", "go", "lib/pq")
def nothing_warns(database: Postgres) -> None:
    build_go_program()
    day = Day(database.conninfo)
    day.declare_schedules(1)
    old = day.start_workers(1, "--threads")
    day.take_orders(1, 1)
    day.deploy_producers()
    new = day.start_workers(2, "--processes")
    day.take_orders(2, 2)
    for worker in old:
        worker.stop()
    day.server.stop()
    day.server.start()
    day.take_orders(2, 3)
    until(lambda: {task["state"] for task in day.tasks()} == {"succeeded", "cancelled"}, "all jobs have finished")
    for worker in new:
        worker.stop()

    same(day.server.dtss("ls", "--warnings"), "")
    day.server.stop()
    lines = [line for name in ("dtssd.log", "python.log") for line in Path(name).read_text().splitlines()]
    warnings = [line for line in lines if WARNING.search(line) and not EXPECTED.search(line)]
    require(not warnings, "\n".join(warnings))
    same(Path("go.log").read_text(), "")
    same(Path("python.log").read_text().count("(store.export) was cancelled"), 3)
