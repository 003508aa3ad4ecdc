# SPDX-License-Identifier: MIT
"""Starts and controls the processes of scenarios.py; see member.c for their commands."""
import os
import queue
import socket
import subprocess
import tempfile
import threading
import time

BUILD = os.environ["DTSS_BUILD"]
SOURCE = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
WAIT_S = 150
TOKEN = "a-token-of-the-test"
processes = []
ports = []


def eventually(test):
    deadline = time.monotonic() + WAIT_S
    while not (value := test()):
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.02)
    return value


def spawn(arguments, **options):
    process = subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True, **options)
    processes.append(process)
    return process


def kill_all():
    for process in processes:
        process.kill()
        process.wait()


def reserve_address():
    """Returns a HOST:PORT that refuses connections until a process of this test listens on it."""
    reservation = socket.socket()
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    ports.append(reservation)
    return "%s:%d" % reservation.getsockname()


def postgres(*arguments):
    return subprocess.check_output(["bash", SOURCE + "/examples/demo/postgres.sh", *arguments], text=True).strip()


class Member:
    """One app-member process. Its first response is that of dtss_app_open()."""

    def __init__(self, location, program=BUILD + "/app-member", env=None, prepare=None, **options):
        self.options = options
        self.notes = []
        self.responses = queue.Queue()
        self.stderr = tempfile.TemporaryFile("w+")
        self.process = spawn([program, location] + [f"{k}={v}" for k, v in options.items() if v is not None],
                             stdin=subprocess.PIPE, stderr=self.stderr, env={**os.environ, **(env or {})},
                             preexec_fn=prepare)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            if line.startswith("= "):
                self.responses.put(tuple(line[2:-1].split(" ", 1)))
            else:
                self.notes.append(line.split())
        self.responses.put(("exit", ""))

    def errors(self):
        self.stderr.seek(0)
        return self.stderr.read()

    def send(self, *commands):
        self.process.stdin.write("".join(command + "\n" for command in commands))
        self.process.stdin.flush()

    def expect(self, wanted="0"):
        result, text = self.responses.get(timeout=WAIT_S)
        assert result == wanted, f"{result} instead of {wanted}: {text} {self.errors()}"
        return text

    def call(self, command, wanted="0"):
        self.send(command)
        return self.expect(wanted)

    def opened(self, threads=0):
        self.expect()
        if threads:
            self.call(f"start {threads}")
        return self

    def noted(self, kind):
        """Returns the other words of each note of this kind."""
        return [note[1:] for note in self.notes[:] if note[0] == kind]

    def ended(self, status=0):
        self.reader.join(WAIT_S)
        assert self.process.wait(WAIT_S) == status, f"exit status {self.process.returncode}: {self.errors()}"
        assert self.errors() == "", self.errors()

    def refused(self, error):
        """Returns the message of a failed dtss_app_open()."""
        message = self.expect(error)
        self.ended()
        return message

    def close(self):
        self.process.stdin.close()
        self.expect()
        self.ended()


class Cluster:
    """The database in CONNINFO, with the tables in SCHEMA or in the default schema."""

    def __init__(self, **options):
        self.schema = os.environ.get("SCHEMA")
        self.options = {"token": TOKEN, "schema": self.schema, **options}
        self.location = "postgres:" + os.environ["CONNINFO"]

    def member(self, location=None, **options):
        return Member(location or self.location, **{"listen": reserve_address(), **self.options, **options})

    def sql(self, query):
        return postgres("psql", os.environ["POSTGRES_DIR"], "-d", os.environ["CONNINFO"], "-Atc",
                        query.replace("@", self.schema or "dtss")).split()

    def leader(self, members):
        """Waits until the database has a lease for one of the members."""
        def find():
            urls = self.sql("SELECT url FROM @.member JOIN @.lease USING (holder) WHERE expires > now()")
            return [m for m in members if ["http://" + m.options["listen"]] == urls]
        return eventually(find)[0]
