# SPDX-License-Identifier: MIT
"""A scheduler whose clock stands still, and the commands that run against it."""
import contextlib
import datetime
import mmap
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Dict, Iterator, Optional

from compare import Result
from harness import BUILD, WAIT_S, Scheduler, Site, until

TOKEN = "the-admin-token-of-the-recording"


class Stage:
    """A directory with dtssd.conf, the store and the files that the commands read."""

    def __init__(self, site: Site, now: str) -> None:
        self.site = site
        with open(site.path / "clock", "w+b") as file:
            file.truncate(8)
            self.clock = site.enter_context(mmap.mmap(file.fileno(), 8))
        self.now_ms = 0
        self.set_time(now)
        self.fixed = {"LD_PRELOAD": str(BUILD / "fixed_clock.so"), "FIXED_CLOCK": str(site.path / "clock")}

    def advance(self, seconds: float) -> None:
        self.now_ms += round(seconds * 1000)
        with memoryview(self.clock) as view, view.cast("q") as cell:  # One store, so that no reader sees half of it.
            cell[0] = self.now_ms * 1000000

    def set_time(self, now: str) -> None:
        self.advance(datetime.datetime.fromisoformat(now + "+00:00").timestamp() - self.now_ms / 1000)

    def start(self) -> None:
        self.dtssd = Scheduler("sqlite:store.db", self.site.path / "dtssd.conf", site=self.site, token=TOKEN,
                               start=False)
        self.dtssd.env = {**self.fixed, "FIXED_CLOCK_MONOTONIC": "1"}
        until(self.dtssd.start().leads, "dtssd leads")
        self.settle()

    def settle(self) -> None:
        """Wait until the consequences of the last change, such as skipped dependents, are stored."""
        until(lambda: len({self.dtssd.call("/stats")["seq"] for _ in range(3)}) == 1, "the scheduler is idle")

    def start_agent(self) -> None:
        """Start a real agent for the tasks with the tag real. Its clock runs."""
        self.dtssd.agent("real", "--tags", "real", "--slots", "1", "--path", f"{self.site.build}:/usr/bin:/bin",
                         "--container-engine", "none")
        until(lambda: any(one["name"] == "real" and one["max_tasks"] for one in self.dtssd.call("/workers")["workers"]),
              "the agent")

    def portable(self, text: str) -> str:
        text = text.replace(f"{self.dtssd.host}:{self.dtssd.port}", "<address>").replace(str(self.site.path), "<dir>")
        text = re.sub(r'"here_(boot|host|env)":(\d+|"[^"]*"),', "", text)  # These identify the machine.
        return re.sub(r'("holder":[^{}]*"release":)\d+', r'\1"<release>"', text)  # It grows with each release.

    def shell(self, command: str) -> "subprocess.CompletedProcess[str]":
        build = self.site.build
        env = {**self.site.env, **self.fixed, "PATH": f"{build}:{build}/slurm:/usr/bin:/bin",
               "DTSS_URL": self.dtssd.url, "DTSS_TOKEN": TOKEN}
        return subprocess.run(["/bin/sh", "-c", command], cwd=self.site.path, env=env, stdin=subprocess.DEVNULL,
                              capture_output=True, encoding="utf-8", timeout=WAIT_S)

    def play(self, step: Dict[str, Any]) -> Optional[Result]:
        """Do one step of a recording. Only a command has a result."""
        if "agent" in step:
            self.start_agent()
        elif "advance" in step:
            self.advance(step["advance"])
        elif "post" in step:
            reply = self.dtssd.request(step["post"], step["body"])
            assert reply.status < 300, f"{step}: {reply.text}"
            self.settle()
        else:
            done = self.shell(step["command"])
            if step["writes"]:
                self.settle()
            return {**step, "status": done.returncode, "stdout": self.portable(done.stdout),
                    "has_message": bool(done.returncode and done.stderr), "stderr": done.stderr}
        return None


@contextlib.contextmanager
def new_stage(build: Path, now: str) -> Iterator[Stage]:
    """Nothing of the caller's environment reaches the programs, except the options of the allocator."""
    with tempfile.TemporaryDirectory() as tmp:
        path = Path(tmp).resolve()
        env = {name: os.environ[name] for name in ("MALLOC_PERTURB_", "GLIBC_TUNABLES") if name in os.environ}
        with Site(path, {**env, "HOME": str(path), "TZ": "UTC", "LC_ALL": "C.UTF-8"}, build) as site:
            yield Stage(site, now)
