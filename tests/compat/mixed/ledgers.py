# SPDX-License-Identifier: MIT
"""Clients and workers of either release, whose jobs record each of their runs in a file. See ledger.py."""
import select
import subprocess
import sys
from collections import Counter
from pathlib import Path

from harness.checks import wait_limit
from releases import NEW

LANGUAGES = ("python", "go", "c")
SCRIPT = 'echo $0 >>runs; case $0 in *long*) until [ -e gate ]; do sleep 0.1; done ;; esac; echo $0'


def runs(site):
    """Return how often each job has started."""
    return Counter(site.read("runs").split())


class Program:
    """A running ledger program that uses the library or package of a build.

    There is only one C binary. It has been linked against the last release, and gets the shared libraries of the build.
    """

    def __init__(self, site, language, build, location, queue, threads):
        command, env = {
            "python": ([sys.executable, "-B", Path(__file__).with_name("ledger.py")], {"PYTHONPATH": build / "python"}),
            "go": ([NEW / ("ledger-go" if build == NEW else "ledger-go-last")], {}),
            "c": ([NEW / "ledger-c-last"], {"LD_LIBRARY_PATH": build / "stage/lib"}),
        }[language]
        self.process = site.spawn(*command, location, queue, threads, env=env, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE)

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        is_ready = select.select([self.process.stdout], [], [], wait_limit())[0]
        response = self.process.stdout.readline() if is_ready else ""
        assert response, f"{self.process.args} does not respond to {line!r}: {self.process.log()[-2000:]}"
        return response.strip()

    def submit(self, name):
        return int(self.ask(f"submit {name}"))

    def result(self, job):
        return self.ask(f"result {job}")

    def close(self):
        self.process.stdin.close()
        assert self.process.wait() == 0, self.process.log()


class Commands:
    """The same interface for the dtss of a build. Its tasks need an agent. address is the value of --url or --path."""

    def __init__(self, site, build, *address):
        self.site, self.command = site, [build / "dtss", *address]

    def dtss(self, *arguments):
        return self.site.spawn(*self.command, *arguments).finish()[0]

    def submit(self, name, *options):
        return int(self.dtss("submit", "--cwd", self.site.path.resolve(), *options, "--", "sh", "-c", SCRIPT, name))

    def result(self, task):
        self.dtss("wait", task)
        return self.dtss("logs", task).strip()
