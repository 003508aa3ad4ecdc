# SPDX-License-Identifier: MIT
"""The tasks that a cluster has accepted, and the check that follows each step of a scenario."""
from __future__ import annotations

import json
import secrets

from harness import same
from lab import Machine


class Ledger:
    """Submits through a user's own configuration on a machine. Change machine and user when that client goes away."""

    def __init__(self, machine: Machine, user: str = "root", has_files: bool = True):
        self.machine, self.user, self.has_files = machine, user, has_files
        self.finished: dict[str, str] = {}  # by ID, the word that the task prints
        self.held: dict[str, str] = {}      # likewise, for the tasks that are still running

    def dtss(self, arguments: str) -> str:
        return self.machine.run(f"dtss {arguments}", self.user)

    def wait_for_a_leader(self) -> None:
        self.machine.wait_for("dtss stats", self.user)

    def submit(self, script: str = ":", options: str = "") -> tuple[str, str]:
        """Return the ID and the word of a new task, which runs the script and then prints the word."""
        word = secrets.token_hex(8)
        script = script.replace("WORD", word)
        if self.has_files:
            self.machine.write(f"/tmp/{word}", f"{word}\n".encode(), self.user)
            options += f" --upload {word} --artifact result"
            script += f"; tee result <{word}"
        else:
            script += f"; echo {word}"
        return self.machine.run(f"cd /tmp; dtss submit --key {word} {options} -- sh -c '{script}'", self.user), word

    def check(self, *workers: str) -> None:
        """Check that a new task runs, on each of the workers or on any, and that no accepted task is missing."""
        self.wait_for_a_leader()
        tasks = dict(self.submit(options=f"--on {name}" if name else "") for name in workers or [""])
        self.finished.update(tasks)
        self.dtss("wait " + " ".join(self.finished))
        for task, word in self.finished.items():
            same((task, self.show(task)["state"], self.dtss(f"logs {task}")), (task, "succeeded", word))
            if self.has_files:
                fetch = f'cd "$(mktemp -d)"; dtss artifacts {task} --to . >&2; cat result'
                same((task, self.machine.run(fetch, self.user)), (task, word))
        for task in self.held:
            self.show(task)

    def show(self, task: str) -> dict:
        return json.loads(self.dtss(f"show --json {task}"))

    def hold(self, worker: Machine, options: str = "") -> str:
        """Start a task on the worker that runs until release(), even if it has to start again. Return its ID."""
        task, word = self.submit("until [ -e /var/tmp/release-WORD ]; do sleep 0.1; done",
                                 f"--on {worker.name} {options}")
        self.held[task] = word
        self.machine.wait_for(f"dtss show --json {task} | grep -q '\"state\":\"running\"'", self.user)
        worker.wait_for(f"pgrep -f 'release-[{word[0]}]{word[1:]}'")
        return task

    def release(self, task: str, worker: Machine) -> int:
        """Let a held task succeed, and return its number of attempts."""
        self.finished[task] = self.held.pop(task)
        worker.write(f"/var/tmp/release-{self.finished[task]}", b"")
        self.dtss(f"wait {task}")
        return len(self.show(task)["attempts"])
