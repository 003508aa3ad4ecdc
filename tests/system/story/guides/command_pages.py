# SPDX-License-Identifier: MIT
"""usage: command_pages.py [-v] [PAGE...]

Run the examples of man pages, by default of all pages in sections 1 and 8. With -v, print each command and its output.

The literal blocks under EXAMPLES are typed in order, in an empty home directory with a new "dtss up --slots 2". A
command must succeed without a warning. Output is compared as in reader.py if the page shows any. Each page has its own
network with only a loopback interface, so it can use any port and the host name sched.example.org.

The script pages/PAGE.sh, if there is one, runs in the same shell before the examples. These lines in it, whose
arguments are quoted as in the shell, configure the test:

    #: up OPTION...            more options for "dtss up"
    #: no-up                   do not start a scheduler
    #: whole-page              also run the sessions outside EXAMPLES
    #: replace TEXT OTHER      type OTHER where the page has TEXT
    #: step START FIELD...     a Step of reader.py, in the order of the page: status=3, warns, when=, then=, prints=
"""
from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

import mock_systemd
from chapters import can_isolate, isolate
from harness import SOURCE, blocks, require, source
from reader import COMMAND, FILE_NAME, Reader, Step, Terminal

SCRIPT = Path(__file__).resolve()
CONCURRENT_PAGES = 4
ENVIRONMENT = """export TZ=UTC LC_ALL=C XDG_STATE_HOME=$HOME/.local/state XDG_CONFIG_HOME=$HOME/.config \\
    XDG_CACHE_HOME=$HOME/.cache XDG_DATA_HOME=$HOME/.local/share XDG_RUNTIME_DIR=/run BROWSER=true
    unset DOCKER_HOST CONTAINER_HOST DTSS_SHARED"""


@dataclass
class Preparation:
    script: Path
    up: list[str] | None = field(default_factory=list)
    whole_page: bool = False
    local: dict[str, str] = field(default_factory=dict)
    steps: list[Step] = field(default_factory=list)


def step_of(start: str, *fields: str) -> Step:
    values = {name: value for name, _, value in (text.partition("=") for text in fields)}
    status, warns = int(values.pop("status", 0)), values.pop("warns", None) is not None
    prints = values.pop("prints", "").replace("\\n", "\n").replace("\\t", "\t")
    return Step(start, status, warns, prints=prints, **values)


def preparation_of(page: str) -> Preparation:
    result = Preparation(SCRIPT.parent / "pages" / f"{page}.sh")
    for line in re.findall(r"(?m)^#: (.*)", result.script.read_text() if result.script.exists() else ""):
        name, *arguments = shlex.split(line)
        if name == "up":
            result.up = arguments
        elif name == "no-up":
            result.up = None
        elif name == "whole-page":
            result.whole_page = True
        elif name == "replace":
            text, other = arguments
            result.local[text] = other
        else:
            require(name == "step", f"{result.script}: unknown directive: {line}")
            result.steps.append(step_of(*arguments))
    return result


def examples_of(page: str, whole_page: bool) -> list[str]:
    text = source(page)
    section = re.search(r"(?ms)^\.Sh EXAMPLES\n(.*?)(?=^\.Sh |\Z)", text)
    require(section and any(block.startswith("$ ") for block in blocks(section[1])),
            'the page needs a section EXAMPLES with a literal block that starts with "$ "')
    tested = text if whole_page else section[1]
    require(not re.search(r"(?m)^\.Dl \$ ", tested), "a command in .Dl is not tested; use a literal block")
    return blocks(tested)


def type_session(reader: Reader, block: str, verbose: bool) -> None:
    for prompt, command, shown in COMMAND.findall(block):
        # The reader returns the real output in place of output that differs.
        expected = f"{prompt}$ {command}\n{shown}"
        actual = reader.command(COMMAND.match(expected))
        if verbose:
            print(actual, end="", flush=True)
        require(not shown or actual == expected, f"the page shows:\n{expected}but the session was:\n{actual}")


def follow(page: str, verbose: bool) -> None:
    preparation = preparation_of(page)
    examples = examples_of(page, preparation.whole_page)
    require(isolate("127.0.0.1 localhost sched.example.org\n"), "the examples need namespaces of their own")
    # This hides the sockets of the machine's container engine and service manager.
    subprocess.run("mount -t tmpfs tmpfs /run && hostname laptop", shell=True, check=True)
    os.mkdir("home")
    os.chdir("home")
    with Terminal() as terminal:
        terminal.expect(mock_systemd.install())
        terminal.expect(ENVIRONMENT)
        if preparation.up is not None:
            slots = [] if "--slots" in preparation.up else ["--slots", "2"]
            terminal.expect(shlex.join(["dtss", "up", *slots, *preparation.up]))
        if preparation.script.exists():
            terminal.expect(f". {shlex.quote(str(preparation.script))}")
        reader = Reader({"": terminal}, preparation.steps, preparation.local, update=True)
        for block in examples:
            if block.startswith("$ "):
                type_session(reader, block, verbose)
            elif name := FILE_NAME.match(block):
                Path(name[1]).write_text(reader.localize(block), encoding="utf-8")
        require(not reader.steps, f"commands are missing from the page, or out of order: {reader.steps}")


def passes(page: str, options: list[str]) -> bool:
    with tempfile.TemporaryDirectory(prefix="dtss-page-") as directory:
        result = subprocess.run([sys.executable, "-B", SCRIPT, *options, page, "isolated"], cwd=directory,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if result.returncode or result.stdout:
        print(f"{page}: {'FAILED' if result.returncode else 'passed'}\n{result.stdout}", flush=True)
    return result.returncode == 0


def main(arguments: list[str]) -> int:
    options = [word for word in arguments if word == "-v"]
    pages = [Path(word).name for word in arguments if word != "-v"]
    if pages[-1:] == ["isolated"]:
        try:
            follow(pages[0], bool(options))
        except AssertionError as failure:
            print(failure)
            return 1
        return 0
    if not can_isolate():
        return 0
    pages = pages or sorted(path.name for path in (SOURCE / "man").glob("*.[18]"))
    with ThreadPoolExecutor(CONCURRENT_PAGES) as pool:
        return 0 if all(list(pool.map(lambda page: passes(page, options), pages))) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
