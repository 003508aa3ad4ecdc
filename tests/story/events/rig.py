# SPDX-License-Identifier: MIT
"""Schedulers on loopback ports of their own, and a reader of server-sent events."""

import http.client
import json
import os
import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

BUILD = Path(os.environ["DTSS_BUILD"])
WAIT_S = 60
cleanup = ExitStack()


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


class Process:
    """A program that is killed when the scenario ends."""

    count = 0

    def __init__(self, program, *arguments, stdout=None):
        Process.count += 1
        self.out, self.err = Path(f"out{Process.count}"), Path(f"err{Process.count}")
        with self.out.open("w") as out, self.err.open("w") as err:
            self.popen = subprocess.Popen([BUILD / program, *map(str, arguments)], stdin=subprocess.DEVNULL,
                                          stdout=out if stdout is None else stdout, stderr=err)
        cleanup.callback(self.kill)

    def kill(self):
        self.popen.kill()
        self.popen.wait()

    def stop(self):
        self.popen.terminate()
        same(self.popen.wait(WAIT_S), 0)

    def output(self, status=0):
        assert self.popen.wait(WAIT_S) == status, self.err.read_text()
        return (self.err if status else self.out).read_text()


class Server(Process):
    def __init__(self, store="sqlite:s.db", config="", port=0):
        Path("conf").write_text(config)
        super().__init__("dtssd", "--store", store, "--config", "conf", "--listen", f"127.0.0.1:{port}")
        eventually(lambda: self.out.read_text().endswith("\n") or self.popen.poll() is not None)
        assert self.popen.poll() is None, self.err.read_text()
        self.url = self.out.read_text().split()[-1]
        self.port = int(self.url.rpartition(":")[2])

    def request(self, path, body=None, headers=None, token=None, buffer=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.sock = socket.socket()
        connection.sock.settimeout(WAIT_S)
        if buffer:
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        connection.sock.connect(("127.0.0.1", self.port))
        headers = {"Connection": "close", **(headers or {}), **({"Authorization": f"Bearer {token}"} if token else {})}
        connection.request("GET" if body is None else "POST", path if path == "/readyz" else f"/api/v2{path}",
                           None if body is None else json.dumps(body), headers)
        return connection.getresponse()

    def call(self, path, body=None, token=None):
        response = self.request(path, body, token=token)
        text = response.read()
        assert response.status < 300, text
        return json.loads(text)

    def leads(self):
        return self.request("/readyz").status == 200

    def submit(self, count=1, token=None, **task):
        return self.call("/tasks", [{"argv": ["true"], **task}] * count, token)["tasks"][0]["id"]

    def poll(self, query="names=1", after=0, token=None):
        """All stored events after a number."""
        events = []
        while lines := self.request(f"/events?after={after}&{query}", token=token).read().splitlines():
            events += map(json.loads, lines)
            after = events[-1]["seq"]
        return events

    def dtss(self, *arguments, status=0):
        return Process("dtss", "--url", self.url, *arguments).output(status)

    def agent(self, name):
        return Process("dtss-agent", "--server", self.url, "--name", name, "--allow-root", "--work-dir", name)


class Stream:
    def __init__(self, server, query="", last_id=None, **options):
        headers = {"Accept": "text/event-stream", **({"Last-Event-ID": last_id} if last_id else {})}
        self.response = server.request(f"/events?{query}", headers=headers, **options)
        self.last_id = last_id
        if self.response.status == 200:
            self.ready = self.expect("ready")

    def next(self):
        """The name and the data of the next message, or None at the end of the stream."""
        fields, deadline = {}, time.monotonic() + WAIT_S
        while line := self.response.readline().decode():
            assert time.monotonic() < deadline, "timed out"
            if line != "\n":
                fields.update([line[:-1].split(": ", 1)])
                continue
            self.last_id = fields.get("id", self.last_id)
            if "data" in fields:
                assert "id" in fields or fields["event"] == "ready", fields
                return fields.get("event"), json.loads(fields["data"])
            fields = {}
        return None

    def expect(self, name):
        message = self.next()
        same(message[0], name)
        return message[1]

    def take(self, count):
        return [self.expect(None) for _ in range(count)]

    def rest(self, reason):
        """The remaining events of a stream that ends for that reason."""
        messages = list(iter(self.next, None))
        same([name for name, _ in messages], [None] * (len(messages) - 1) + ["end"])
        same(messages.pop()[1]["reason"], reason)
        return [data for _, data in messages]
