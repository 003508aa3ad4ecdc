# SPDX-License-Identifier: MIT
"""A script for which dtss chooses the shell fails at its first failure."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest

from harness import Scheduler, cleanup, has, require, same, scenario
from scripts import DOUBTFUL, FAILING, PROGRAMS, SUCCEEDING, UNCHANGED
from terminal import connect

pytestmark = pytest.mark.time_limit(360)

BACKUP = "sh -c 'exit 3' | gzip >dump.gz; touch rotated"


def write_flow(tasks: dict[str, Any], **settings: Any) -> None:
    cleanup.write("flow.json", json.dumps({"cwd": os.getcwd(), **settings, "tasks": tasks}))


def run(server: Scheduler, scripts: list[str]) -> list[tuple[int | None, str, str]]:
    """Run the scripts as a workflow. Return the exit status, the words of the output, and standard error of each."""
    for name, text in PROGRAMS.items():
        cleanup.write(name, f"#!/bin/sh\n{text}\n")
        os.chmod(name, 0o755)
    write_flow({f"t{i}": script for i, script in enumerate(scripts)}, env={"PATH": f"{Path.cwd()}:/usr/bin:/bin"})
    cleanup.shell("dtss submit --wait -f flow.json || true")
    tasks = {task["name"]: task["id"] for task in server.call("/tasks?limit=100")["tasks"]}
    results = []
    for task in (tasks[f"t{i}"] for i in range(len(scripts))):
        output, errors = server.dtss("logs", task), server.dtss("logs", "--stderr", task)
        attempt = server.call(f"/tasks/{task}")["attempts"][-1]
        results.append((attempt.get("exit_code"), " ".join(output.split()), errors))
    return results


@scenario
def correct_scripts_succeed() -> None:
    cases = SUCCEEDING + [(script, " ".join(subprocess.check_output(script, shell=True, text=True).split()))
                          for script in UNCHANGED]
    for (script, output), result in zip(cases, run(connect(), [script for script, _ in cases])):
        same((script, result), (script, (0, output, "")))


@scenario
def no_failure_is_hidden() -> None:
    results = run(connect(), [script for script, _ in FAILING] + DOUBTFUL)
    for (script, status), result in zip(FAILING, results):
        same((script, result[:2]), (script, (status, "")))
    for script, (code, output, errors) in zip(DOUBTFUL, results[len(FAILING):]):
        require(code != 0 and not output and "SIGPIPE" in errors, f"{script}: {code}, {output}, {errors}")


@scenario
def a_trace_shows_only_the_script() -> None:
    (_, _, trace), (_, _, error) = run(connect(), ['set -x; many | head -1; echo "$(echo a)"', "true | cat\nmissing"])
    same(sorted(line.lstrip("+ ") for line in trace.splitlines()), ["echo a", "echo a", "head -1", "many"])
    has(error, " 2: missing")


@scenario
def each_way_to_submit_checks() -> None:
    server = connect()
    write_flow({"backup": BACKUP})
    cleanup.write("lines", BACKUP + "\n")
    for command in ("dtss submit --wait -f flow.json", "dtss submit --wait --lines lines", "dtss rehearse -f flow.json",
                    "dtss schedule add daily --every 1d -f flow.json && dtss schedule fire daily; dtss wait daily"):
        cleanup.shell(f"! {{ {command}; }} && rm dump.gz && test ! -e rotated")
    has(cleanup.shell("dtss show 1").stdout, "| gzip >dump.gz; touch rotated")
    server.wait_state(server.submit(argv=["sh", "-c", BACKUP], cwd=os.getcwd(), checked_shell=True), "failed")
    cleanup.shell("rm dump.gz && test ! -e rotated")
    cleanup.write("wrong.json", json.dumps({"argv": ["bash", "-c", "a"], "checked_shell": True}))
    has(cleanup.shell("dtss submit -f wrong.json", status=1).stderr, "checked_shell", "sh, -c and a script")


@scenario
def other_scripts_keep_their_shell() -> None:
    connect()
    script = "false | cat; false; touch {}.out"
    write_flow({"a": {"shell": "sh", "run": script.format("a")},
                "b": ["sh", "-c", script.format("b")],
                "c": "#!/bin/sh\n" + script.format("c"),
                "d": {"if": script.format("d"), "run": "true"},
                "e": {"until": script.format("e")}}, allow=["unchecked_command"])
    cleanup.shell(f"dtss submit --wait -f flow.json && dtss run -- sh -c '{script.format('f')}'")
    same(sorted(path.stem for path in Path().glob("*.out")), list("abcdef"))
