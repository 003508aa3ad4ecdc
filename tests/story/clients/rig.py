# SPDX-License-Identifier: MIT
"""Schedulers on loopback ports of their own, and one way to run each client against them."""

import os
import resource
import socket
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Optional

BUILD = Path(os.environ["DTSS_BUILD"])
WAIT_S = 60
ADMIN = "an-admin-token-for-this-test"
LIBRARIES = [name for name in ("cpp", "python", "go") if (BUILD / f"wrapper-{name}").exists()]
CLIENTS = ["cli", "agent", *LIBRARIES]
Env = dict[str, str]

cleanup = ExitStack()
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))  # The C++ program reports errors by an uncaught exception.


def require(condition: object, message: object) -> None:
    if not condition:
        raise SystemExit(str(message)[-3000:])


def eventually(condition: Callable[[], object], what: Callable[[], str]) -> None:
    deadline = time.monotonic() + WAIT_S
    pause = 0.02
    while not condition():
        require(time.monotonic() < deadline, f"timed out waiting for {what()}")
        time.sleep(pause)
        pause = min(pause * 1.2, 0.1)  # Many conditions start a program.


def pem(name: str) -> list[str]:
    """The paths of a certificate and its key."""
    return os.environ[f"PEM_{name}"].split()


class Process:
    """A program that is killed when the scenario ends. Its stdout and stderr go to one file."""

    count = 0

    def __init__(self, command: list[str], env: Optional[Env] = None) -> None:
        Process.count += 1
        self.command, self.log = command, Path(f"log{Process.count}")
        defaults = {"DTSS_CA": pem("ca")[0], "DTSS_TOKEN": ADMIN, "PYTHONPATH": os.environ["DTSS_PYTHON"],
                    "XDG_STATE_HOME": os.getcwd(), "XDG_CONFIG_HOME": os.getcwd()}
        with self.log.open("w") as log:
            self.popen = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log,
                                          env={**os.environ, **defaults, **(env or {})})
        cleanup.callback(self.kill)

    @property
    def text(self) -> str:
        return self.log.read_text()

    def kill(self) -> None:
        self.popen.kill()
        self.popen.wait()

    def stop(self) -> None:
        self.popen.terminate()
        self.popen.wait(WAIT_S)

    def prints(self, words: str) -> None:
        eventually(lambda: words in self.text or self.popen.poll() is not None,
                   lambda: f"{words!r} from {self.command}: {self.text}")
        require(words in self.text, f"{self.command} did not print {words!r}: {self.text}")

    def succeeds(self) -> str:
        eventually(lambda: self.popen.poll() is not None, lambda: f"the end of {self.command}: {self.text}")
        require(self.popen.returncode == 0, f"{self.command} failed: {self.text}")
        return self.text

    def fails(self, words: str) -> None:
        """The time limit is half of the minute for which a client retries."""
        deadline = time.monotonic() + WAIT_S / 2
        eventually(lambda: self.popen.poll() is not None or time.monotonic() > deadline, str)
        require(self.popen.poll() and words in self.text, f"{self.command} did not fail with {words!r}: {self.text}")


def reserve_port() -> str:
    """A port that no other test gets until this process exits, even while its scheduler is down."""
    holder = socket.socket()
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    port = str(holder.getsockname()[1])
    holder.detach()
    return port


class Server(Process):
    def __init__(self, certificate: Optional[str], *options: str, port: str = "") -> None:
        token = Path("admin.token")
        token.touch(0o600)
        token.write_text(ADMIN)
        tls = ["--tls-cert", pem(certificate)[0], "--tls-key", pem(certificate)[1]] if certificate else []
        super().__init__([str(BUILD / "dtssd"), "--listen", f"127.0.0.1:{port or reserve_port()}", "--store", "memory",
                          "--token-file", str(token), *tls, *options])
        self.prints("listening on")
        self.url = self.text.split("listening on ")[1].split()[0]
        self.port = self.url.rpartition(":")[2]
        self.link = self.url.replace("https", "dtsss").replace("http", "dtss")

    def dtss(self, *arguments: str, token: str = ADMIN) -> str:
        return cli(self.url, *arguments, env={"DTSS_TOKEN": token}).succeeds()

    def token(self, name: str, role: str, *options: str) -> str:
        return next(word for word in self.dtss("token", "create", name, "--role", role, *options).split()
                    if word.startswith("dtss_"))


def cli(url: str, *arguments: str, env: Optional[Env] = None) -> Process:
    return Process([str(BUILD / "dtss"), "--url", url, *arguments], env)


def agent(*options: str, env: Optional[Env] = None) -> Process:
    return Process([str(BUILD / "dtss-agent"), "--allow-root", "--grace", "1", *options], env)


def library(name: str, url: str, *arguments: str, env: Optional[Env] = None) -> Process:
    return Process([str(BUILD / f"wrapper-{name}"), url, *arguments], env)


def connect(client: str, url: str, env: Env) -> Process:
    """Start a client that needs the scheduler at once."""
    if client == "cli":
        return cli(url, "ls", env=env)
    if client == "agent":
        return agent("--server", url, "--work-dir", f"work{Process.count}", env=env)
    return library(client, url, "do", "greet", "1", "1", env=env)
