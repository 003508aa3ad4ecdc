#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""extended_leases.py OLD_BUILD NEW_BUILD: beside release 0.6, two attempts of a command never overlap.

The command holds a lock file. The lock must be free as soon as a scheduler has given up an attempt.
"""
import contextlib
import fcntl
import pathlib
import sys
import threading
import time
import types

from deployment import Deployment
from harness import Client, Proxy, has, same, until
from upgrade import SETTLE_S

LEASE_S = 12
OLD_CONFIG = f"lease_ms = {LEASE_S * 1000}\nheartbeat_ms = 500\n"
NEW_CONFIG = OLD_CONFIG + "long_job_ms = 1000\n"
COMMAND = """exec 9>>lock; flock -n 9 || echo overlap >>runs
echo start >>runs; until [ -e go ]; do sleep 0.1; done"""


class Cable(Proxy):
    """The only way from the agent to one scheduler. While it is unplugged, it is silent."""

    def __init__(self, site, number):
        host, port = site.address(number).split(":")
        self.plugged = threading.Event()
        self.plugged.set()
        super().__init__(types.SimpleNamespace(host=host, port=int(port)), site)

    def choose_target(self):
        self.plugged.wait()
        return self.target

    def allows(self, data, client, is_request):
        return self.plugged.wait()


class Lab:
    def __init__(self, site, old, new):
        self.site, self.members = site, {}
        self.cables = [Cable(site, number) for number in range(1 if site.kind == "sqlite" else 2)]
        self.configs = {old: site.dir / "old.conf", new: site.dir / "new.conf"}
        self.configs[old].write_text(OLD_CONFIG)
        self.configs[new].write_text(NEW_CONFIG)

    def member(self, number, build):
        """Stop that member, and return one of this build that has not been started."""
        if number in self.members:
            self.members.pop(number).stop()
        self.site.config = self.configs[build]
        options = [] if self.site.kind == "sqlite" else ["--advertise", self.cables[number].url]
        return self.site.member(build, number, None, *options)

    def start(self, number, build):
        self.members[number] = self.member(number, build).start()
        return self.members[number]

    def leader(self):
        return until(lambda: next(filter(Client.leads, self.members.values()), None), "a member leads")

    def attempts(self):
        view = self.leader().call("/tasks/1")
        return view["state"], len(view["attempts"])

    def run_command(self, agent_build):
        self.site.agent(agent_build, ",".join(cable.url for cable in self.cables))
        self.leader().submit(argv=["sh", "-c", COMMAND], cwd=str(self.site.dir))
        self.await_attempt(1)

    def await_attempt(self, number):
        """An attempt that lasts for a lease has been renewed at an age of more than long_job_ms."""
        until(lambda: self.attempts() == ("running", number), f"attempt {number} runs")
        time.sleep(LEASE_S)
        same((self.attempts(), self.is_locked()), (("running", number), True))

    def is_locked(self):
        with open("lock") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False

    @contextlib.contextmanager
    def outage(self):
        for cable in self.cables:
            cable.plugged.clear()
        yield
        for cable in self.cables:
            cable.plugged.set()

    def expect_loss(self):
        until(lambda: self.attempts()[0] != "running", "the attempt is lost", seconds=4 * LEASE_S)
        assert not self.is_locked(), "the command still runs, and its next attempt may start"

    def finish(self, attempts):
        pathlib.Path("go").touch()
        until(lambda: self.attempts() == ("succeeded", attempts), "the command succeeds")
        same(self.site.read("runs"), "start\n" * attempts)


def rolling_upgrade(lab, old, new):
    """Nothing is granted while an old member can take over. The grants begin once the upgrade is complete."""
    lab.start(0, old)
    upgraded = lab.start(1, new)
    successor = lab.member(0, old)
    until(upgraded.leads, "the new member leads")
    lab.members[0] = successor.start()
    assert "is final" not in upgraded.log()
    lab.run_command(new)
    time.sleep(SETTLE_S)
    with lab.outage():
        same(lab.leader(), upgraded)
        lab.members.pop(1).kill()
        lab.expect_loss()

    lab.start(1, new)
    lab.start(0, new)
    until(lambda: any("is final" in member.log() for member in lab.members.values()), "the upgrade is complete")
    lab.await_attempt(2)
    with lab.outage():
        time.sleep(2 * LEASE_S)
        same((lab.attempts(), lab.is_locked()), (("running", 2), True))
    has(lab.member(0, old).fails(), "newer")
    lab.finish(2)


def old_agent(lab, old, new):
    """It gets no extended lease: its attempt is lost after a lease, and does not prevent a rollback."""
    lab.start(0, new)
    lab.run_command(old)
    with lab.outage():
        lab.expect_loss()
    lab.await_attempt(2)
    lab.start(0, old)
    lab.finish(2)


def rollback(lab, old, new):
    lab.start(0, new)
    lab.run_command(new)
    with lab.outage():
        lab.members.pop(0).kill()
        has(lab.member(0, old).fails(), "newer")
        time.sleep(LEASE_S)
        assert lab.is_locked()
    lab.start(0, new)
    lab.finish(1)
    lab.start(0, old)
    same(lab.attempts(), ("succeeded", 1))
    lab.leader().wait_state(lab.leader().submit(), "succeeded")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    builds = [pathlib.Path(build).resolve() for build in sys.argv[1:]]
    for kind, scenario in ("postgres", rolling_upgrade), ("sqlite", old_agent), ("sqlite", rollback):
        with Deployment(kind, "/dev/null") as site, site.server():
            scenario(Lab(site, *builds), *builds)
