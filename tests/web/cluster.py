# SPDX-License-Identifier: MIT
"""A real dtssd with agents, on loopback."""
import json
import os
import secrets
import socket
import subprocess
import time
import urllib.error
import urllib.request
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("DTSS_BUILD", SOURCE / "build")).resolve()
DEADLINE_S = 60  # generous, for a loaded machine
SETTINGS = "heartbeat_ms = 500\n"


def wait_for(condition, what="", ignore=(), deadline_s=DEADLINE_S):
    """Returns the first true value of condition(). The exceptions in ignore count as false."""
    end = time.monotonic() + deadline_s
    while True:
        try:
            last = condition()
            if last:
                return last
        except ignore as error:
            last = error
        assert time.monotonic() < end, f"timed out waiting for {what or condition}; last result: {last!r}"
        time.sleep(0.05)


def clean_environment(home):
    """Keeps the programs away from the developer's own scheduler, container engine, settings, browser and proxy."""
    return {"PATH": f"{BUILD}:{os.environ['PATH']}", "HOME": str(home), "XDG_RUNTIME_DIR": str(home), "LANG": "C.UTF-8",
            "DOCKER_HOST": "unix:///nonexistent"}


def http(method, url, body=None, headers=None):
    """Returns the response, whatever its status, with the body in .data. A body that is not bytes is sent as JSON."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    opener = urllib.request.OpenerDirector()  # It follows no redirects and uses no proxy.
    opener.add_handler(urllib.request.HTTPHandler())
    with opener.open(urllib.request.Request(url, data, headers or {}, method=method), timeout=DEADLINE_S) as response:
        response.data = response.read()
    return response


def stop(process):
    process.terminate()
    try:
        process.wait(DEADLINE_S)
    finally:
        process.kill()


class Cluster:
    def __init__(self, directory):
        directory.mkdir()
        self.dir = directory
        self.env = clean_environment(directory)
        self.url = self.admin = self.scheduler = None
        self.agents = {}
        self.reservation = socket.socket()  # It keeps the port from other tests while the scheduler is down.
        self.reservation.bind(("127.0.0.1", 0))
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)

    def start(self, agents=("a",), tokens=False, settings="", options=(), dtssd=BUILD / "dtssd"):
        """With tokens, every client needs one, even on loopback. self.admin is then that string, or a new token."""
        (self.dir / "dtssd.conf").write_text(settings if "heartbeat_ms" in settings else SETTINGS + settings)
        self.command = [dtssd, "--config", self.dir / "dtssd.conf", *options]
        if "--store" not in options:
            self.command += ["--store", f"sqlite:{self.dir}/store.db"]
        if tokens:
            self.admin = self.env["DTSS_TOKEN"] = secrets.token_hex(32) if tokens is True else tokens
            (self.dir / "token").touch(0o600)
            (self.dir / "token").write_text(self.admin)
            self.command += ["--token-file", self.dir / "token"]
        self.start_scheduler()
        for name in agents:
            self.start_agent(name)
        return self

    def spawn(self, name, command, **options):
        with open(self.dir / f"{name}.log", "a") as log:
            return subprocess.Popen(command, env=self.env, stdin=subprocess.DEVNULL, stderr=log, text=True, **options)

    def start_scheduler(self):
        """After stop_scheduler(), it uses the same port and store."""
        address = self.url.split("//")[1] if self.url else "%s:%d" % self.reservation.getsockname()
        self.scheduler = self.spawn("dtssd", [*self.command, "--listen", address], stdout=subprocess.PIPE)
        line = self.scheduler.stdout.readline()
        assert line.startswith("listening on "), (self.dir / "dtssd.log").read_text()
        self.url = self.env["DTSS_URL"] = line.split()[-1]

    def stop_scheduler(self):
        """Kills it, as a crash would."""
        self.scheduler.kill()
        self.scheduler.communicate()

    def start_agent(self, name, *options, program=BUILD / "dtss-agent"):
        """Starts an agent with four slots, and waits until it is online. Options are those of dtss-agent."""
        command = [program, "--name", name, "--grace", "1", "--work-dir", self.dir / "work", *options]
        command += [] if "--slots" in options else ["--slots", "4"]
        self.agents[name] = self.spawn(name, command + (["--allow-root"] if os.geteuid() == 0 else []))

        def is_online():
            assert self.agents[name].poll() is None, (self.dir / f"{name}.log").read_text()
            return (name, "online") in [(w["name"], w["status"]) for w in self.api("GET", "workers")["workers"]]

        wait_for(is_online, f"agent {name}")

    def stop_agent(self, name):
        """The second signal ends its tasks at once."""
        agent = self.agents.pop(name)
        agent.send_signal(2)
        stop(agent)

    def api(self, method, path, body=None):
        """Calls /api/v2/PATH as an admin, and returns the JSON or the bytes of a successful response."""
        headers = {"Authorization": f"Bearer {self.admin}"} if self.admin else {}
        response = http(method, f"{self.url}/api/v2/{path}", body, headers)
        assert response.status < 300, f"{method} {path}: {response.status} {response.data}"
        return json.loads(response.data) if response.headers["Content-Type"] == "application/json" else response.data

    def dtss(self, *arguments, check=True, input=""):
        """Runs dtss as an admin in self.dir, and returns its output."""
        done = subprocess.run([BUILD / "dtss", *map(str, arguments)], env=self.env, cwd=self.dir, input=input,
                              capture_output=True, text=True, timeout=DEADLINE_S)
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout.strip()

    def shell(self, script):
        """Runs a shell script, which must succeed, as an admin in self.dir."""
        subprocess.run(["sh", "-c", script], env=self.env, cwd=self.dir, check=True, timeout=DEADLINE_S)

    def submit(self, script="true", **fields):
        """Submits a shell script with these members of a task, and returns the task's ID."""
        return self.api("POST", "tasks", {"argv": ["sh", "-c", script], **fields})["id"]

    def wait_state(self, task, state):
        """Returns the task once it has this state."""
        wait_for(lambda: self.api("GET", f"tasks/{task}")["state"] == state, f"task {task} to be {state}")
        return self.api("GET", f"tasks/{task}")

    def token(self, name, role, **fields):
        """Creates a stored token, and returns its text."""
        return self.api("POST", "tokens", {"name": name, "role": role, **fields})["token"]

    def close(self):
        for name in list(self.agents):
            self.stop_agent(name)
        if self.scheduler and self.scheduler.returncode is None:
            self.stop_scheduler()
        self.reservation.close()
