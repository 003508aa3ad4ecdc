# SPDX-License-Identifier: MIT
"""A store file with old jobs, and the ways to open it."""
import contextlib
import os
import select
import shutil
import signal
import socket
import sqlite3
import struct
from pathlib import Path

import pytest
from harness import BUILD, WAIT_S, Scheduler, Site, fake_clock

LAST_BUILD = Path(os.environ["DTSS_LAST"]).resolve() / "build"
LAST_DTSSD = LAST_BUILD / "dtssd"
BOTH_SCHEDULERS = [pytest.param(BUILD / "dtssd", id="today"), pytest.param(LAST_DTSSD, id="last")]
NAME = "jobs.db"
OLD_JOBS = 3  # They have the IDs 1 to 3. Job 4 has finished yesterday.
COMMANDS = {
    "python": [BUILD / "wrapper-python", NAME],
    "go": [BUILD / "wrapper-go", NAME],
    "c": [BUILD / "sharing-client", f"shared:{NAME}"],
}


class Store:
    """The file jobs.db in a site."""

    def __init__(self, site):
        self.site, self.path = site, site.path / NAME

    def query(self, sql):
        with contextlib.closing(sqlite3.connect(self.path, timeout=WAIT_S)) as db, db:
            return db.execute(sql).fetchall()

    def mark(self):
        return self.query("SELECT coalesce(max(value), 0) FROM meta WHERE key = 'kept'")[0][0]

    def dtss(self, *arguments):
        return self.site.spawn("dtss", "--path", NAME, *arguments).finish()[0]

    def jobs(self):
        """List the IDs through whichever scheduler serves the file."""
        return [int(task) for task in self.dtss("ls", "--columns", "id").split()]

    def old_jobs(self):
        return sum(task <= OLD_JOBS for task in self.jobs())

    def spawn(self, client, *arguments, **options):
        return self.site.spawn(*COMMANDS[client], *arguments, **options)

    def read(self, client):
        if client == "dtss":
            self.dtss("ls")
        else:
            assert self.spawn(client, "get", OLD_JOBS + 1).finish() == ("", "")

    def submit(self, client):
        if client == "dtss":
            self.dtss("submit", "--", "true")
        else:
            assert self.spawn(client, "submit", "default").finish() == ("", "")

    def owner(self, config="", *options, **how):
        return Scheduler(f"sqlite:{NAME}", config, *options, site=self.site, **how)

    def server_pid(self):
        """Return the process that listens on the file's socket, or None."""
        with socket.socket(socket.AF_UNIX) as connection:
            try:
                connection.connect(f"{self.path}.sock")
            except (FileNotFoundError, ConnectionRefusedError):
                return None
            return struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]

    def automatic_pid(self):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            pid = self.server_pid()
            return pid if pid and b"\0--for\0" in Path(f"/proc/{pid}/cmdline").read_bytes() else None

    def stop_automatic(self):
        if not (pid := self.automatic_pid()):
            return
        with contextlib.suppress(ProcessLookupError):  # It may just have exited for lack of clients.
            process = os.pidfd_open(pid)
            signal.pidfd_send_signal(process, signal.SIGTERM)
            assert select.select([process], [], [], WAIT_S)[0], "the automatic scheduler does not exit"
            os.close(process)


def environment():
    return {**os.environ, "DTSSD": str(BUILD / "dtssd")}


@pytest.fixture(scope="session")
def aged_file(tmp_path_factory):
    """A scheduler that has just started measures ages up to the newest job that is an hour old, so job 4 is needed."""
    with Site(tmp_path_factory.mktemp("aged"), environment()) as site:
        for days, count in (40, OLD_JOBS), (1, 1):
            server = Store(site).owner(start=False)
            server.env = fake_clock(f"-{days}d")
            server.start()
            for _ in range(count):
                server.call(f"/tasks/{server.submit()}/cancel", {})
            server.stop()
        return site.path / NAME


@pytest.fixture
def store(tmp_path_factory, aged_file):
    """The directory has a short name, because the socket's path is limited."""
    site = Site(tmp_path_factory.mktemp("s"), environment())
    shutil.copy(aged_file, site.path)
    with site:
        yield Store(site)
    Store(site).stop_automatic()
