# SPDX-License-Identifier: MIT
"""One way to run each client against a scheduler that has TLS and tokens."""

import subprocess
from typing import Optional

import harness
from harness import BUILD, cleanup, start_agent

ADMIN = "an-admin-token-for-this-test"
LIBRARIES = [name for name in ("cpp", "python", "go") if (BUILD / f"wrapper-{name}").exists()]
CLIENTS = ["cli", "agent", *LIBRARIES]
Env = dict[str, str]
pairs: dict[str, list[str]] = {}  # conftest.py fills it for each test.


def pem(name: str) -> list[str]:
    """The paths of a certificate and its key."""
    return pairs[name]


class Process(harness.Process):
    """Its log has both stdout and stderr."""

    def __init__(self, command: list[str], env: Optional[Env] = None) -> None:
        super().__init__(*command, env=env or {}, merge=True, stdin=subprocess.PIPE)

    def succeeds(self) -> str:
        return self.finish()[1]


class Server(harness.Scheduler):
    def __init__(self, certificate: Optional[str], store: str = "memory", config: str = "", *options: str,
                 port: Optional[int] = None, start: bool = True) -> None:
        tls = ["--tls-cert", pem(certificate)[0], "--tls-key", pem(certificate)[1]] if certificate else []
        super().__init__(store, config, "--token-file", cleanup.secret_file("admin.token", ADMIN), *tls, *options,
                         port=port, start=start)

    def create_token(self, name: str, role: str, *options: str) -> str:
        return self.dtss("token", "create", name, "--role", role, *options).strip()


def cli(url: str, *arguments: str, env: Optional[Env] = None) -> Process:
    return Process(["dtss", "--url", url, *arguments], env)


def agent(*options: str, env: Optional[Env] = None) -> harness.Process:
    return start_agent("--grace", "1", *options, env=env or {}, merge=True)


def library(name: str, url: str, *arguments: str, env: Optional[Env] = None) -> Process:
    return Process([str(BUILD / f"wrapper-{name}"), url, *arguments], env)


def connect(client: str, url: str, env: Env) -> harness.Process:
    """Start a client that needs the scheduler at once."""
    if client == "cli":
        return cli(url, "ls", env=env)
    if client == "agent":
        return agent("--server", url, "--work-dir", cleanup.new_name("work"), env=env)
    return library(client, url, "do", "greet", "1", "1", env=env)
