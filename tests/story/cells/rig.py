# SPDX-License-Identifier: MIT
"""Cells of real daemons on loopback ports. A scenario runs in an empty directory; see tests/support/cell_story.h."""

import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import time
from collections import namedtuple
from contextlib import ExitStack
from pathlib import Path

BUILD = Path(os.environ["DTSS_BUILD"])
WAIT_S = 60
cleanup = ExitStack()
Response = namedtuple("Response", "status headers text")


def eventually(condition):
    deadline = time.monotonic() + WAIT_S
    pause = 0.02
    while not (value := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(pause)
        pause = min(pause * 1.2, 0.1)  # Many conditions start a program.
    return value


def same(actual, expected):
    assert actual == expected, f"got {str(actual)[:1200]}, expected {str(expected)[:1200]}"


def has(text, *parts):
    assert all(part in text for part in parts), f"got {text[:1200]!r}, expected {parts}"


def cell_of(task):
    return int(task) >> 40


def reserve_port():
    """A port that refuses connections, and that no other test is given, while its daemon is down."""
    holder = cleanup.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder.getsockname()[1]


def secret_file(name, text):
    Path(name).touch(0o600)
    Path(name).write_text(text)
    return name


class Process:
    """A program of this build. It is killed when the scenario ends."""

    count = 0

    def __init__(self, program, *arguments, env=None):
        Process.count += 1
        self.out, self.err = Path(f"out{Process.count}"), Path(f"err{Process.count}")
        with self.out.open("w") as out, self.err.open("w") as err:
            self.popen = subprocess.Popen([BUILD / program, *map(str, arguments)], stdin=subprocess.DEVNULL,
                                          stdout=out, stderr=err, env={**os.environ, **(env or {})})
        cleanup.callback(self.kill)

    def kill(self):
        self.popen.kill()
        self.popen.wait()

    def finish(self, status=0):
        """Waits for that exit status, and returns stdout and stderr."""
        actual = self.popen.wait(WAIT_S)
        assert actual == status, f"{self.popen.args[1:]} exited with {actual}: {self.err.read_text()}"
        return self.out.read_text(), self.err.read_text()


class Cell:
    """One scheduler. A replicated cell is several of these with the same number and store."""

    def __init__(self, number, *options, store=None, config="", token=None):
        self.number, self.port, self.token = number, reserve_port(), token
        self.url = f"http://127.0.0.1:{self.port}"
        self.store = store or f"sqlite:cell{self.port}.db"
        Path(f"conf{self.port}").write_text(config)
        self.options = ["--config", f"conf{self.port}", *options]
        if token:
            self.options += ["--token-file", secret_file(f"token{self.port}", token)]
        self.start()

    def start(self):
        """Also after kill(), with the same store and port."""
        self.process = process = Process("dtssd", "--cell", self.number, "--store", self.store, "--listen",
                                         f"127.0.0.1:{self.port}", *self.options)
        eventually(lambda: process.out.read_text().endswith("\n") or process.popen.poll() is not None)
        assert process.popen.poll() is None, process.err.read_text()

    def kill(self):
        self.process.kill()

    def freeze(self):
        """Its connections stay open but silent, as behind a cut network."""
        self.process.popen.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.process.popen.send_signal(signal.SIGCONT)

    def request(self, path, body=None, headers=None, token=None, method=None):
        """A path without a leading slash is not under /api/v2."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_S)
        token = token or self.token
        connection.request(method or ("GET" if body is None else "POST"),
                           f"/api/v2{path}" if path[0] == "/" else f"/{path}",
                           None if body is None else json.dumps(body),
                           {**(headers or {}), **({"Authorization": f"Bearer {token}"} if token else {})})
        response = connection.getresponse()
        result = Response(response.status, response.headers, response.read().decode())
        connection.close()
        return result

    def call(self, path, body=None, **options):
        response = self.request(path, body, **options)
        assert response.status < 300, f"{path}: {response.status} {response.text}"
        return json.loads(response.text)

    def leads(self):
        return self.request("readyz").status == 200

    def submit(self, token=None, **task):
        return self.call("/tasks", {"argv": ["true"], **task}, token=token)["id"]

    def spawn(self, *arguments, token=None):
        token = token or self.token
        return Process("dtss", "--url", self.url, *arguments, env={"DTSS_TOKEN": token} if token else {})

    def dtss(self, *arguments, status=0, token=None):
        """Returns stdout, or stderr if the status is not 0. Use spawn().finish() for both."""
        return self.spawn(*arguments, token=token).finish(status)[status != 0]

    def agent(self, name, *options, token=None):
        token = token or self.token
        if token:
            options += ("--token-file", secret_file(f"{name}.token", token))
        return Process("dtss-agent", "--server", self.url, "--name", name, "--allow-root", "--work-dir", name, *options)

    def add(self, cell, *options, **how):
        options += ("--cell-token-file", f"token{cell.port}") if cell.token else ()
        return self.dtss("cell", "add", cell.url, *options, **how)

    def sees(self, *numbers):
        """True if this cell reaches all those cells, and they have its version of the map."""
        response = self.request("/cells", headers={"Dtss-Partial": "1"})
        report = json.loads(response.text) if response.status == 200 else {"cells": []}
        return set(numbers) <= {cell["number"] for cell in report["cells"] if cell.get("version") == report["version"]}


def deployment(count, queues=None, **options):
    """Cells 0 to count - 1, joined. queues maps a name to its cells, such as {"default": "0,1"}."""
    cells = [Cell(number, **options) for number in range(count)]
    for cell in cells[1:]:
        cells[0].add(cell)
    for queue, numbers in (queues or {}).items():
        cells[0].dtss("queue", "set", queue, "--cells", numbers)
    for cell in cells:
        eventually(lambda: cell.sees(*range(count)))
    return cells


def main(scenarios):
    """Runs the function that the command line names. Pass globals()."""
    with cleanup:
        scenarios[sys.argv[1]]()
