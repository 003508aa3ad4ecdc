# SPDX-License-Identifier: MIT
"""A day of Python and Go jobs on PostgreSQL causes no warning. Usage: quiet_jobs.py CONNINFO

The application is in store/. The day has tokens, transactions, cancellations, a rolling deploy and a restart of dtssd.
"""
import os
import re
import shutil
import sys
import time
from pathlib import Path

from harness import BUILD, SOURCE, Process, Scheduler, cleanup, require, same, until

APPLICATION = Path(__file__).resolve().parent / "store"
WARNING = re.compile(r"warning|\berror\b|traceback", re.I)
# These are the jobs' own failures, and true reports about the machine that runs the test.
EXPECTED = re.compile("the bank is busy|stalled or was suspended|the limit on open files")
WATCH_S = 5  # An old worker looks at the ready jobs every second, and reports one that is stuck after three.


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

    def python(self, token: str, version: int, *arguments: str) -> Process:
        environment = {**self.environment, "DTSS_TOKEN": self.tokens[token], "VERSION": str(version)}
        return cleanup.spawn(sys.executable, *arguments, env=environment, log="python")

    def go(self, token: str, argument: str) -> Process:
        return cleanup.spawn("./parcels", argument, env={**self.environment, "DTSS_TOKEN": self.tokens[token]}, log="go")

    def start_workers(self, version: int, option: str) -> list[Process]:
        self.python("web", version, "-m", "dtss", "declare", "store:q").finish()
        count = len(self.online_workers())
        workers = [self.python("python", version, "-m", "dtss", "work", "store:q", option, "2"), self.go("go", "work")]
        until(lambda: len(self.online_workers()) == count + 2, "the workers are online")
        return workers

    def online_workers(self) -> list[str]:
        return [worker["name"] for worker in self.server.call("/workers")["workers"] if worker["status"] == "online"]

    def take_orders(self, version: int, number: int) -> None:
        for client in self.python("web", version, f"{APPLICATION}/client.py", str(number)), self.go("web", str(number)):
            client.finish()
        until(Path(f"label-{number}").exists, "the job of Go's transaction has run")

    def let_old_workers_see_new_jobs(self) -> None:
        """The jobs of the new code stay ready, as they do behind a backlog."""
        self.server.dtss("queue", "pause", "store")
        submit = "from store import *; refund.submit(1, dry_run=True); q.run_schedule('store.purge')"
        self.python("web", 2, "-c", submit).finish()
        time.sleep(WATCH_S)
        self.server.dtss("queue", "resume", "store")


def main() -> None:
    build_go_program()
    day = Day(sys.argv[1])
    old = day.start_workers(1, "--threads")
    day.take_orders(1, 1)
    new = day.start_workers(2, "--processes")
    day.let_old_workers_see_new_jobs()
    day.take_orders(2, 2)
    for worker in old:
        worker.stop()
    day.server.stop()
    day.server.start()
    day.take_orders(2, 3)
    for worker in new:
        worker.stop()

    same(day.server.dtss("ls", "--warnings"), "")
    same({task["state"] for task in day.server.call("/tasks?limit=1000")["tasks"]}, {"succeeded", "cancelled"})
    day.server.stop()
    lines = [line for name in ("dtssd.log", "python.log") for line in Path(name).read_text().splitlines()]
    warnings = [line for line in lines if WARNING.search(line) and not EXPECTED.search(line)]
    require(not warnings, "\n".join(warnings))
    same(Path("go.log").read_text(), "")
    same(Path("python.log").read_text().count("(store.export) was cancelled"), 3)


with cleanup:
    main()
