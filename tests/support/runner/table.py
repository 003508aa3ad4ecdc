# SPDX-License-Identifier: MIT
"""Runs suites of tests/suites.txt, each in a make of its own. It exits with 1 if any fails, and 2 for a wrong request.

Without --cpus, the suites run in turn and print their output. With it, they run side by side, longest first, while the
sum of their CPUs is within the budget. Each then prints one line. The output of those that failed follows, and a short
list of their failed tests comes last.
"""
import argparse
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

# The table has averages, so an exact budget would leave CPUs idle whenever the suites happen to wait together.
OVERBOOKING = 1.25
FAILURE_LINES = 150
# A failed test of Check, pytest or Node.js, or the last line of a Python traceback.
FAILED_TEST = re.compile(r"^(?:failed: |FAILED |ERROR | *not ok |✖ |[\w.]+Error: ).*", re.M)
LISTED_LINES = 6
LISTED_CHARACTERS = 400
# The summaries of Check, pytest and Node.js.
TEST_COUNT = re.compile(r"^\d+%: Checks: (\d+)|\b(\d+) passed\b|^[#ℹ] pass (\d+)", re.M)


class Suite(NamedTuple):
    name: str
    seconds: int
    cpus: float
    takes_tests: bool
    arguments: list[str]


class Run(NamedTuple):
    suite: Suite
    process: subprocess.Popen[bytes]
    log: Path
    start: float


def read_table(path: Path) -> dict[str, Suite]:
    rows = [line.split() for line in path.read_text().splitlines() if line and not line.startswith("#")]
    return {name: Suite(name, int(seconds), float(cpus), tests != "-", arguments)
            for name, _folder, _set, seconds, cpus, tests, _needs, *arguments in rows}


def run_in_turn(make: list[str], suites: list[Suite]) -> list[str]:
    """Returns the names of the suites that failed. The descriptors stay open for make's job server."""
    return [suite.name for suite in suites if subprocess.run(make + suite.arguments, close_fds=False).returncode != 0]


def start(make: list[str], suite: Suite, cpus: int, logs: Path) -> Run:
    log = logs / f"{suite.name}.log"
    command = make + suite.arguments
    if suite.cpus == 0:
        command = ["nice", "-n", "19", *command, f"-j{cpus}"]
    with log.open("wb") as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, close_fds=False)
    return Run(suite, process, log, time.monotonic())


def report(run: Run, cpu_s: float) -> None:
    text = run.log.read_text(errors="replace")
    count = sum(int("".join(groups)) for groups in TEST_COUNT.findall(text))
    verdict, seconds = "FAILED" if run.process.returncode else "passed", time.monotonic() - run.start
    tests = f", {count} tests" if count else ""
    print(f"{run.suite.name}: {verdict} in {seconds:.0f} s, {cpu_s:.0f} s of CPU{tests}")
    for line in sorted(set(re.findall(r"^(?:skipped|SKIPPED).*", text, re.M))):
        print(f"{run.suite.name}: {line}")


def list_failed_tests(run: Run) -> None:
    lines = dict.fromkeys(FAILED_TEST.findall(run.log.read_text(errors="replace")))
    for line in list(lines)[-LISTED_LINES:]:
        print(f"{run.suite.name}: {line[:LISTED_CHARACTERS]}")


def run_side_by_side(make: list[str], suites: list[Suite], cpus: int, logs: Path) -> list[str]:
    """Returns the names of the suites that failed. A suite that exceeds the budget by itself runs alone."""
    waiting = sorted(suites, key=lambda suite: -suite.seconds)
    running: dict[int, Run] = {}
    failed = []
    logs.mkdir(parents=True, exist_ok=True)
    while waiting or running:
        for suite in list(waiting):
            used = sum(run.suite.cpus for run in running.values())
            if suite.cpus == 0 or used == 0 or used + suite.cpus <= cpus * OVERBOOKING:
                waiting.remove(suite)
                run = start(make, suite, cpus, logs)
                running[run.process.pid] = run
        pid, status, usage = os.wait4(-1, 0)
        run = running.pop(pid)
        run.process.returncode = os.waitstatus_to_exitcode(status)
        report(run, usage.ru_utime + usage.ru_stime)
        if run.process.returncode != 0:
            failed.append(run)
    for run in failed:
        print(f"\n==== the end of {run.log} ====")
        print(*run.log.read_text(errors="replace").splitlines()[-FAILURE_LINES:], sep="\n")
    for run in failed:
        list_failed_tests(run)
    return [run.suite.name for run in failed]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--table", type=Path, required=True)
    parser.add_argument("--make", type=shlex.split, required=True, help="the command that takes a suite's arguments")
    parser.add_argument("--tests", default="", help="the value of TESTS, which every suite must accept")
    parser.add_argument("--cpus", type=int, help="the number of processors to use")
    parser.add_argument("--logs", type=Path, default=Path("logs"), help="where --cpus keeps each suite's output")
    parser.add_argument("names", nargs="*")
    given = parser.parse_args()
    table = read_table(given.table)
    suites = [table[name] for name in dict.fromkeys(given.names)]
    whole = [suite.name for suite in suites if given.tests and not suite.takes_tests]
    if whole:
        print(f"TESTS cannot select tests of these suites: {', '.join(whole)}", file=sys.stderr)
        return 2
    if given.cpus is None:
        failed = run_in_turn(given.make, suites)
    else:
        failed = run_side_by_side(given.make, suites, given.cpus, given.logs)
    if failed:
        print(f"failed suites: {' '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
