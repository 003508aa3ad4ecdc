# SPDX-License-Identifier: MIT
"""Controls the app-member processes of scenarios.py; see member.c for their commands."""
import os
import queue
import subprocess
import threading

from harness import BUILD, cleanup, postgres, set_wait_limit, until

WAIT_S = 150
TOKEN = "a-token-of-the-test"
set_wait_limit(WAIT_S)


def reserve_address():
    return f"127.0.0.1:{cleanup.reserve_port()}"


class Member:
    """One app-member process. Its first response is that of dtss_app_open()."""

    def __init__(self, location, program=BUILD / "app-member", env=(), prepare=None, **options):
        self.options = options
        self.notes = []
        self.responses = queue.Queue()
        self.process = cleanup.spawn(program, location, *(f"{k}={v}" for k, v in options.items() if v is not None),
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env, preexec_fn=prepare)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            if line.startswith("= "):
                self.responses.put(tuple(line[2:-1].split(" ", 1)))
            else:
                self.notes.append(line.split())
        self.responses.put(("exit", ""))

    def send(self, *commands):
        self.process.stdin.write("".join(command + "\n" for command in commands))
        self.process.stdin.flush()

    def expect(self, wanted="0"):
        result, text = self.responses.get(timeout=WAIT_S)
        assert result == wanted, f"{result} instead of {wanted}: {text} {self.process.log()}"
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
        assert self.process.finish(status)[1] == "", self.process.log()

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
        return until(find)[0]
