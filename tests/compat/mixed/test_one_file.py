# SPDX-License-Identifier: MIT
"""Programs of the two releases take turns on one SQLite file. Each runs the job that the one before has queued."""
import os
import signal
import socket
import struct
from collections import Counter

import pytest
from harness import Scheduler, has, is_alive, until
from ledgers import LANGUAGES, Commands, Program, runs
from releases import NEW, OLD

TURNS = [OLD, NEW, OLD, NEW, OLD]


def stop_automatic_scheduler(site):
    """It would outlive its clients for a while. A C program has its scheduler in its own process."""
    with socket.socket(socket.AF_UNIX) as connection:
        if connection.connect_ex(str(site.path / "jobs.db.sock")) != 0:
            return
        pid = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    os.kill(pid, signal.SIGTERM)
    until(lambda: not is_alive(pid), "the automatic scheduler exits")


def test_schedulers_and_agents_take_turns(site):
    tasks = {}
    for turn, build in enumerate(TURNS):
        site.build = build
        server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site)
        commands = Commands(site, build, "--url", server.url)
        with server.agent("agent"):
            assert [commands.result(task) for task in tasks.values()] == list(tasks)
        assert runs(site) == Counter(list(tasks))
        tasks[f"turn{turn}"] = commands.submit(f"turn{turn}")
        server.stop()


def test_the_last_release_refuses_a_marked_file_and_leaves_it_unchanged(site):
    """A new cluster has today's marker from its start, and a copy of its store keeps the marker."""
    cluster = Scheduler(f"raft:{site.path}/raft", "", "--open-loopback", site=site)
    task = Commands(site, NEW, "--url", cluster.url).submit("queued")
    cluster.stop()
    site.spawn(NEW / "dtss", "store", "copy", f"raft:{site.path}/raft", "jobs.db").finish()
    before = (site.path / "jobs.db").read_bytes()

    has(Scheduler("sqlite:jobs.db", site=site, program=OLD / "dtssd", start=False).fails(), "format 6")
    assert (site.path / "jobs.db").read_bytes() == before

    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site)
    with server.agent("agent"):
        assert Commands(site, NEW, "--url", server.url).result(task) == "queued"


@pytest.mark.parametrize("language", LANGUAGES)
def test_programs_take_turns(site, language):
    site.callback(stop_automatic_scheduler, site)
    jobs = {}
    for turn, build in enumerate(TURNS):
        site.env = {**os.environ, "DTSSD": str(build / "dtssd")}
        worker = Program(site, language, build, "jobs.db", "default", threads=1)
        assert [worker.result(job) for job in jobs.values()] == list(jobs)
        worker.close()
        assert runs(site) == Counter(list(jobs))
        client = Program(site, language, build, "jobs.db", "default", threads=0)
        jobs[f"turn{turn}"] = client.submit(f"turn{turn}")
        client.close()
        stop_automatic_scheduler(site)
