# SPDX-License-Identifier: MIT
"""Find the parts of a release's command line that a recording misses, or cannot tell apart."""
import itertools
import re
import subprocess
from pathlib import Path
from typing import Any, Dict, Iterator, List

import script
from compare import Result

COMMON_OPTIONS = {"--url", "--server", "--path", "--token-file", "--ca", "--client-cert", "--client-key", "--help",
                  "--version"}
Interface = Dict[str, Any]  # "commands" maps each command to the options that must be recorded; "columns" is a list.


def interface_of(build: Path) -> Interface:
    """Ask the release's own dtss for its commands, options and columns."""
    def output(*arguments: str) -> str:
        return subprocess.run([build / "dtss", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True).stdout

    exempt = [name for group in script.NOT_RECORDED for name in script.names(group)]
    commands = {}
    for command in re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+)?)  +[A-Z]", output("help", "--all"), re.M):
        options = set(re.findall(r"^  (?:-\w, )?(--[a-z-]+)", output("help", *command.split()), re.M)) - COMMON_OPTIONS
        if command in script.names(script.WRITING):
            commands[command] = []
        elif command not in exempt:
            commands[command] = sorted(option for option in options if f"{command} {option}" not in exempt)
    assert set(script.names(script.WRITING)) <= set(commands), "dtss help --all lacks a command of script.WRITING"
    [columns] = re.findall(r"\bid, state(?:, \w+)+", output("ls", "--columns", "none"))
    return {"commands": commands, "columns": columns.split(", ")}


def missing_commands(interface: Interface, results: List[Result]) -> Iterator[str]:
    for command, options in interface["commands"].items():
        uses = [use.split() for one in results
                for use in re.findall(rf"dtss {command}(?![\w-])[^|&()]*", one["command"]) if one["status"] != 2]
        if not uses:
            yield f"dtss {command} is not recorded"
        for option in options:
            if not any(option in use for use in uses):
                yield f"dtss {command} {option} is not recorded"


def weak_columns(interface: Interface, results: List[Result]) -> Iterator[str]:
    outputs = {one["command"]: one["stdout"] for one in results if one["status"] == 0}
    for kind, command in (("column", "dtss ls --indices --columns id,{}"),
                          ("sort key", "dtss ls --indices --columns id --sort {}"),
                          ("descending sort key", "dtss ls --indices --columns id --sort -{}")):
        found = {}
        for name in interface["columns"]:
            if command.format(name) not in outputs:
                yield f"the {kind} {name} is not recorded"
                continue
            found[name] = [line.split("\t")[-1] for line in outputs[command.format(name)].splitlines()]
            if len(set(found[name]) - {"-"}) < 2:
                yield f"the {kind} {name} has fewer than two values"
        for one, other in itertools.combinations(found, 2):
            if found[one] == found[other]:
                yield f"the {kind}s {one} and {other} give the same output"


def gaps(interface: Interface, results: List[Result]) -> List[str]:
    return [*missing_commands(interface, results), *weak_columns(interface, results)]
