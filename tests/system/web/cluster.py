# SPDX-License-Identifier: MIT
"""A real dtssd with agents, on loopback."""
import os
import secrets
import signal
import subprocess

from harness import BUILD, WAIT_S, Scheduler, Site, start_agent, until

SETTINGS = "heartbeat_ms = 500\n"


class Cluster(Site):
    """Its environment keeps programs away from the developer's own scheduler, engine, settings, browser and proxy."""

    def __init__(self, directory):
        directory.mkdir()
        super().__init__(directory, {"PATH": f"{BUILD}:{os.environ['PATH']}", "HOME": str(directory), "LANG": "C.UTF-8",
                                     "XDG_RUNTIME_DIR": str(directory), "DOCKER_HOST": "unix:///nonexistent"})
        self.dir, self.agents = directory, {}

    @property
    def admin(self):
        return self.scheduler.token

    def start(self, agents=("a",), tokens=False, settings="", options=(), dtssd="dtssd"):
        """With tokens, every client needs one, even on loopback. self.admin is then that string, or a new token."""
        admin = secrets.token_hex(32) if tokens is True else tokens or None
        if tokens:
            self.env["DTSS_TOKEN"] = admin
        settings = settings if "heartbeat_ms" in settings else SETTINGS + settings
        self.scheduler = Scheduler(f"sqlite:{self.dir}/store.db", settings, *options, site=self, token=admin,
                                   name="dtssd", program=dtssd)
        self.url = self.env["DTSS_URL"] = self.scheduler.url
        for name in agents:
            self.start_agent(name)
        return self

    def start_agent(self, name, *options, **how):
        """Starts an agent with four slots, and waits until it is online. Options are those of dtss-agent."""
        agent = self.agents[name] = start_agent("--name", name, "--grace", "1", "--work-dir", self.dir / "work",
                                                "--slots", "4", *options, site=self, log=name, **how)
        self.callback(agent.stop, None)  # This second signal ends its tasks at once.
        self.callback(agent.send_signal, signal.SIGINT)

        def is_online():
            assert agent.poll() is None, agent.log()
            workers = self.api("GET", "workers")["workers"]
            return (name, "online") in [(w["name"], w["status"]) for w in workers if w["max_tasks"] > 0]

        until(is_online, f"agent {name} is online")

    def api(self, method, path, body=None):
        """Calls /api/v2/PATH as an admin, and returns the JSON or the bytes of a successful response."""
        response = self.scheduler.request("/" + path, body, method=method)
        assert response.status < 300, f"{method} {path}: {response.status} {response.data}"
        return response.value

    def run_dtss(self, *arguments, input=""):
        """Runs dtss in self.dir, and returns the completed process whatever its status."""
        return subprocess.run([BUILD / "dtss", *map(str, arguments)], env=self.env, cwd=self.dir, input=input,
                              capture_output=True, text=True, timeout=WAIT_S)

    def dtss(self, *arguments, check=True, input=""):
        """Returns the output of dtss."""
        done = self.run_dtss(*arguments, input=input)
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout.strip()

    def submit(self, script="true", **fields):
        """Submits a shell script with these members of a task, and returns the task's ID."""
        return self.scheduler.submit(**{"argv": ["sh", "-c", script], **fields})

    def wait_state(self, task, state):
        return self.scheduler.wait_state(task, state)

    def token(self, name, role, **fields):
        """Creates a stored token, and returns its text."""
        return self.api("POST", "tokens", {"name": name, "role": role, **fields})["token"]
