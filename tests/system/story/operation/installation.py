# SPDX-License-Identifier: MIT
"""Run a scheduler, agents and nginx on loopback ports of their own, in the current directory."""

import functools
import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path

import harness
from harness import BUILD, Client, Process, Scheduler, Site, cleanup

TIMEOUT_SECONDS = 20
TOKEN = "a-token-for-this-test-only"
AWAIT_GO = "until [ -e go ]; do sleep 0.02; done"
until = functools.partial(harness.until, seconds=10)
read = cleanup.read


class Script(Process):
    """It runs in a process group of its own."""

    def stop(self, status=None):
        """Stop the whole group, and wait until its programs have cleaned up."""
        with suppress(ProcessLookupError):
            os.killpg(self.pid, signal.SIGTERM)
        self.wait()
        self.stdout.read()


class Installation(Site):
    run = Site.shell

    def __init__(self) -> None:
        super().__init__(env={name: value for name, value in os.environ.items()
                              if name not in ("DTSS_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_BUNDLE")})
        self.port = self.reserve_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.env.update(PATH=f"{BUILD}:{self.env['PATH']}", HOME=os.getcwd(), DTSS_URL=self.url,
                        XDG_STATE_HOME=os.path.abspath("state"), DTSS_TOKEN=TOKEN, no_proxy="*")
        self.secret_file("token", TOKEN + "\n")
        self.callback(Path("go").touch)

    def start(self, script: str) -> Process:
        process = Script("sh", "-ec", script, site=self, stdout=subprocess.PIPE, stderr=None, start_new_session=True)
        self.callback(process.stop)
        return process

    def until(self, command: str) -> None:
        until(lambda: self.run(f"if {command}; then echo yes; fi").stdout.endswith("yes\n"), command)

    def scheduler(self, *options: str) -> Process:
        Path("dtssd.log").write_text("")
        server = Scheduler("sqlite:tasks.db", "", "--token-file", "token", "--trace", "off", *options, site=self,
                           name="dtssd", port=self.port, start=False)
        server.prefix = ["setsid"]  # Linux shares the CPU by session, and some tests race with a handshake deadline.
        self.callback(server.start().process.stop, None)
        server.process.prints("leading")
        return server.process

    def agent(self, name: str = "one", options: str = "") -> Process:
        process = Client(self.env["DTSS_URL"], self, TOKEN).agent(
            name, "--slots", 4, "--grace", 1, "--work-dir", f"work-{name}", *options.split(), log=name)
        self.callback(process.stop, None)
        self.until(f"dtss workers | grep -q '^{name}.online'")
        return process
