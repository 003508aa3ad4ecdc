# SPDX-License-Identifier: MIT
"""Type the commands of the guide on the machines that its prompts name, and compare their output with the page.

"[sched]$" is the user "you" on the machine sched, and "[ann]$" is Ann on her own machine. A machine boots when it is
first named. Two commands are not typed: scp, whose copy is made here, and "make deb", which has already run.
The option --enforce is omitted.
"""
from __future__ import annotations

import fcntl
import os
import re
import select
import shlex
import struct
import subprocess
import termios
import time
import tty
from dataclasses import dataclass
from typing import Callable

from harness import SOURCE, require, until
from lab import DOMAIN, WAIT_S, Lab, Machine
from reader import BLOCK, COLUMNS, COMMAND, matches, replace

PEOPLE = ("ann", "bob", "cho")
INVITATION = re.compile(r"--join '([^']+)'")
Hooks = dict[str, Callable[[], object]]


@dataclass
class Step:
    prompt: str
    command: str
    shown: str


def steps_of(chapter: str, heading: str) -> list[Step]:
    """Return the commands between a heading and the next one, of any level."""
    page = (SOURCE / "man/guide" / f"{chapter}.md").read_text(encoding="utf-8")
    sections = [text for text in re.split(r"(?m)^##+ ", page) if text.startswith(heading + "\n")]
    require(len(sections) == 1, f'{chapter}.md has {len(sections)} sections "{heading}"')
    steps = [Step(prompt.strip("[]"), command, shown)
             for language, text in BLOCK.findall(sections[0]) if language == "console"
             for prompt, command, shown in COMMAND.findall(text)]
    require(steps and all(step.prompt for step in steps), f'"{heading}" needs commands whose prompts name a machine')
    return steps


class Terminal:
    """A user's shell on a machine. It keeps its variables and jobs between commands, and its output is a terminal."""

    def __init__(self, machine: Machine, user: str):
        self.screen, slave = os.openpty()
        tty.setraw(slave)
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 50, COLUMNS, 0, 0))
        self.shell = subprocess.Popen(machine.enter(user, "bash", "-l"), stdin=subprocess.PIPE, stdout=slave,
                                      stderr=slave, start_new_session=True)
        os.close(slave)

    def type(self, command: str) -> tuple[int, str]:
        """Return the exit status of a command, and the text that it leaves on the screen."""
        self.shell.stdin.write(f"eval {shlex.quote(command)} </dev/null; printf '\\0%d\\0' $?\n".encode())
        self.shell.stdin.flush()
        data, deadline = b"", time.monotonic() + WAIT_S
        while not (end := re.search(rb"\0(\d+)\0", data)):
            is_readable = select.select([self.screen], [], [], max(0, deadline - time.monotonic()))[0]
            require(is_readable, f"{command}\nhas not ended after {WAIT_S} s:\n{data.decode()}")
            data += os.read(self.screen, 65536)
        screen = data[:end.start()].decode().replace("\r\n", "\n")
        return int(end[1]), re.sub(r"(?m)^.*\r|\x1b\[[\d;?]*[A-Za-z]", "", screen)


class Runbook:
    def __init__(self, lab: Lab):
        self.lab = lab
        self.supplied: dict[str, str] = {}  # the addresses and secrets of the page, and their replacements
        self.invitation = ""  # the one that was printed last
        self.differences: list[str] = []  # Unexpected output fails the scenario only at its end.
        self.terminals: dict[tuple[str, str], Terminal] = {}
        self.start = time.monotonic()

    def log(self, text: str) -> None:
        print(f"{time.monotonic() - self.start:6.1f} {text}", flush=True)

    def machine(self, name: str) -> Machine:
        """Return the machine of this name, and boot it if it is new."""
        if name not in [machine.name for machine in self.lab.machines()]:
            self.lab.add(name, self.user_of(name))
        return Machine(self.lab, name)

    @staticmethod
    def user_of(name: str) -> str:
        return name if name in PEOPLE else "you"

    def terminal(self, name: str) -> Terminal:
        """Return the shell behind a prompt. After a reboot, it is a new one."""
        key = name, self.user_of(name)
        if key not in self.terminals or self.terminals[key].shell.poll() is not None:
            self.terminals[key] = Terminal(self.machine(name), self.user_of(name))
        return self.terminals[key]

    def follow(self, chapter: str, heading: str, rename: dict[str, str] | None = None,
               before: Hooks | None = None) -> None:
        """Run a section. rename replaces text in its prompts, commands and output, as in {"node1": "node2"}.

        Each function of before is called once, before the first command that contains its key.
        """
        self.log(f"{chapter}.md: {heading}")
        hooks = dict(before or {})
        for step in steps_of(chapter, heading):
            for text in [text for text in hooks if text in step.command]:
                hooks.pop(text)()
            self.type(step, rename)
        require(not hooks, f'"{heading}" has no command with {list(hooks)}')

    def type(self, step: Step, rename: dict[str, str] | None = None) -> str:
        """Run a command, and return its output. It must fail exactly if the page shows an error as its only output."""
        prompt, command, shown = (replace(text, rename or {}) for text in (step.prompt, step.command, step.shown))
        self.log(f"  [{prompt}]$ {command.splitlines()[0]}")
        if prompt == "build" and command.startswith("make deb"):
            return ""
        if command.startswith("scp "):
            self.scp(prompt, command)
            return ""
        command = INVITATION.sub(lambda _: f"--join '{self.invitation}'", replace(command, self.supplied))
        if " --enforce" in command:
            self.log("  skipped: --enforce, because the machines' control groups have no controllers")
            command = command.replace(" --enforce", "")
        if "cluster status" in command:  # A scheduler that has just started is loading for a moment.
            terminal = self.terminal(prompt)
            until(lambda: "loading" not in terminal.type(command)[1].split(), "every member has loaded", WAIT_S)
        status, screen = self.terminal(prompt).type(command)
        shows_error = re.fullmatch(r"dtss: .*\n", shown)
        require(bool(status) == bool(shows_error), f"[{prompt}]$ {command}\nexited with {status}:\n{screen}")
        if not matches(shown, screen):
            self.differences.append(f"[{prompt}]$ {command}\nthe page shows:\n{shown}but it printed:\n{screen}")
        if "cluster invite" in command:
            self.invitation = INVITATION.search(screen)[1]
        return screen

    def scp(self, prompt: str, command: str) -> None:
        *sources, destination = shlex.split(command)[1:]
        user, name, target = re.fullmatch(rf"(?:(\w+)@)?([\w-]+)\.{DOMAIN}:(.*)", destination).groups()
        to, user = self.machine(name), user or self.user_of(name)
        for source in sources:
            if prompt == "build":
                path, = self.lab.debs.glob(source.removeprefix("build/deb/").replace("*", os.environ["VERSION"] + "_*"))
                to.write(target or path.name, path.read_bytes(), user)
            else:
                machine = self.machine(prompt)
                path = machine.run(f"test -r {source}; realpath {source}", self.user_of(prompt))
                machine.copy(path, to, target or os.path.basename(path), user)

    def install_package(self, *names: str) -> None:
        for name in names:
            self.follow("cluster", "Install the package", {"sched": name})
