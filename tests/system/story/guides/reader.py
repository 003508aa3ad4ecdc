# SPDX-License-Identifier: MIT
"""Follow a chapter of the guide as its reader would: save the listings, and type the commands on a terminal.

A listing is saved if it starts with a comment that is a file name. The commands of a "console" block are typed, and
must print what the block shows, apart from spacing and VARIABLE text. In the shown output, "..." matches anything.
"""
from __future__ import annotations

import fcntl
import os
import re
import socket
import struct
import termios
import tty
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from guide import Shell
from harness import SOURCE, require

BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.M | re.S)
FILE_NAME = re.compile(r"(?:#!.*\n)?(?:#|//|/\*) ([\w./]+)(?: \*/)?\n")
COMMAND = re.compile(r"^([][\w]*)\$ (.*<<'EOF'\n(?:.*\n)*?EOF|(?:.*\\\n)*.*)\n((?:(?![][\w]*\$ ).*\n)*)", re.M)
VARIABLE = re.compile(r"""
    ^done\ .*\(waited\ .*\)                                     # printed only if a wait has had to wait
  | (\b[A-Z][a-z]{2}\ )?(?<!\S)\d\d:\d\d(:\d\d)?(?!\S)          # times
  | \b(\d+(\.\d+)?(ms|s|m|h|d))+\b | (?<=\ )0\.\d{3}\b          # durations
  | (?<=\w-)[a-z0-9]{6}\b | (\d+:)?\b[0-9a-f]{8,}\b             # generated names, hashes and event positions
""", re.X | re.M)
COLUMNS = 120


class Terminal(Shell):
    program = ["bash"]

    def type(self, command: str) -> tuple[int, str]:
        """Return the exit status of a command, and the text that it leaves on the screen."""
        master, slave = os.openpty()
        tty.setraw(slave)
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 50, COLUMNS, 0, 0))

        def read() -> str:
            data = b""
            while b"\0" not in data:
                data += os.read(master, 4096)
            return data.partition(b"\0")[0].decode()

        with ThreadPoolExecutor(1) as pool:
            screen = pool.submit(read)
            try:
                status = self.run(f"{{ {command}\n}} >{os.ttyname(slave)} 2>&1").status
            finally:
                os.write(slave, b"\0")
        os.close(master)
        os.close(slave)
        return status, re.sub(r"(?m)^.*\r|\x1b\[[\d;?]*[A-Za-z]", "", screen.result())


def replace(text: str, table: dict[str, str]) -> str:
    """Replace in one pass, because one port number can contain another."""
    return re.sub("|".join(map(re.escape, table)), lambda match: table[match[0]], text) if table else text


def matches(shown: str, screen: str) -> bool:
    shown, screen = (" ".join(VARIABLE.sub("", text).split()) for text in (shown, screen))
    return bool(re.fullmatch(".*".join(re.escape(part.strip()) for part in shown.split("...")), screen))


@dataclass
class Step:
    """What the page does not show about the next command that starts with "start"."""
    start: str
    status: int = 0
    warns: bool = False
    when: str = ""    # A condition to wait for, which holds by the time that a person has typed the command.
    then: str = ""    # A script that checks a claim of the prose afterwards.
    prints: str = ""  # The output of that script.
    race: dict[str, str] = field(default_factory=dict)  # How the shown output differs if another task finishes last.


@dataclass
class Reader:
    terminals: dict[str, Terminal]                       # by the name in the prompt
    steps: list[Step]                                    # in the order of the page
    local: dict[str, str] = field(default_factory=dict)  # text of the page, and its replacement in this test
    update: bool = False                                 # rewrite output that differs, instead of failing
    is_fresh: bool = True                                # False: task IDs and lists differ, so output is not compared

    def follow(self, chapter: str, omit: tuple[str, ...] = (), only: str = "") -> None:
        """Run the sections whose headings start with only, except those in omit. Both include their subsections."""
        page = SOURCE / "man/guide" / f"{chapter}.md"
        text = ""
        for section in re.split(r"(?m)(?<=^## )", page.read_text(encoding="utf-8")):
            for part in re.split(r"(?m)(?<=^### )", section):
                is_omitted = section.startswith(omit) or part.startswith(omit)
                is_selected = section.startswith(only) or part.startswith(only)
                text += BLOCK.sub(self.block, part) if is_selected and not is_omitted else part
        if self.update:
            page.write_text(text, encoding="utf-8")
        require(not self.steps, f"commands are missing from the page, or out of order: {self.steps}")

    def localize(self, text: str) -> str:
        return replace(text, self.local)

    def block(self, block: re.Match[str]) -> str:
        language, text = block.groups()
        if language == "console":
            require(COMMAND.match(text), f"this block is not a shell session:\n{text}")
            return f"```console\n{COMMAND.sub(self.command, text)}```"
        name = FILE_NAME.match(text)
        if name:
            Path(name[1]).write_text(self.localize(text), encoding="utf-8")
        return block[0]

    def command(self, match: re.Match[str]) -> str:
        prompt, command, shown = match.groups()
        terminal = self.terminals[prompt.strip("[]")]
        step = self.steps.pop(0) if self.steps and command.startswith(self.steps[0].start) else Step(command)
        if step.when:
            terminal.run(f"until {self.localize(step.when)}; do sleep 0.05; done")
        status, screen = terminal.type(self.localize(command))
        screen = replace(screen, {real: text for text, real in self.local.items()})
        screen = re.sub(rf"\b{re.escape(socket.gethostname())}\b", "laptop", screen.replace(os.getcwd(), "/home/you"))
        require(status == step.status, f"{command}\nexited with status {status}:\n{screen}")
        require(step.warns or "warning" not in screen.lower(), f"{command}\n{screen}")
        is_as_shown = matches(shown, screen) or matches(replace(shown, step.race), screen)
        if self.is_fresh and not is_as_shown:
            require(self.update, f"{command}\nthe page shows:\n{shown}but it printed:\n{screen}"
                                 "To accept the new output, run this test with DTSS_UPDATE_GUIDE=1.")
            shown = screen.expandtabs()
        if step.then:
            terminal.expect(self.localize(step.then), self.localize(step.prints))
        return f"{prompt}$ {command}\n{shown}"
