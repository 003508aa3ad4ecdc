# SPDX-License-Identifier: MIT
"""Run the commands of a man page in one persistent shell."""

import json
import os
import signal
import subprocess
import tempfile
from collections import namedtuple

from harness import require

Result = namedtuple("Result", "status out err")
COMMAND_TIMEOUT_SECONDS = 60


def write(name, text):
    with open(name, "w", encoding="utf-8") as file:
        file.write(text)


class Shell:
    """A shell that keeps its variables, its directory and $? between commands, as a terminal does."""

    program = ["sh"]

    def __enter__(self):
        env = {name: value for name, value in os.environ.items() if name not in ("DTSS_URL", "DTSS_PATH", "DTSS_TOKEN")}
        env.update(PATH=env["DTSS_BUILD"] + ":" + env["PATH"], HOME=os.getcwd(),
                   XDG_STATE_HOME=os.path.abspath("state"))
        self.files = tempfile.mkdtemp(dir=os.getcwd())
        self.status = 0
        self.process = subprocess.Popen(self.program, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env, text=True,
                                        start_new_session=True)
        return self

    def __exit__(self, *error):
        # A scheduler from "dtss up" outlives the shell, so it must be stopped even if a check has failed.
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        for directory, _, names in os.walk("."):
            if "up.options" in names:
                env = dict(os.environ, XDG_STATE_HOME=os.path.abspath(os.path.dirname(directory)),
                           XDG_CONFIG_HOME=self.files)  # There are no units, so the real systemctl is not called.
                subprocess.run([env["DTSS_BUILD"] + "/dtss", "down"], env=env, capture_output=True, check=False)

    def run(self, command):
        def expire(*_):
            logs = subprocess.run("tail -n 5 -- *.log", shell=True, capture_output=True, text=True, check=False)
            raise SystemExit(f"{command}: timed out\n{logs.stdout}")

        signal.signal(signal.SIGALRM, expire)
        signal.alarm(COMMAND_TIMEOUT_SECONDS)
        self.process.stdin.write(f"(exit {self.status}); {{ {command}\n}} "
                                 f"</dev/null >{self.files}/out 2>{self.files}/err\necho $?\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        signal.alarm(0)
        require(line, f"{command}: the shell exited")
        self.status = int(line)
        with open(self.files + "/out", encoding="utf-8") as out, open(self.files + "/err", encoding="utf-8") as err:
            return Result(self.status, out.read(), err.read())

    def expect(self, command, out=None, status=0):
        """Run a command, check its exit status and, unless out is None, its standard output. It must not warn."""
        result = self.run(command)
        require(result.status == status and out in (None, result.out),
                f"{command}\nexpected status {status} and output {out!r}, got {result}")
        require("warning" not in result.err.lower(), f"{command}\n{result.err}")
        return result

    def expect_no_stored_warning(self, options=""):
        tasks = json.loads(self.expect(f"dtss ls --indices --json {options}").out)["tasks"]
        warned = [(task.get("argv"), task["warnings"]) for task in tasks if "warnings" in task]
        require(tasks and not warned, f"{len(tasks)} tasks, with these warnings: {warned}")
