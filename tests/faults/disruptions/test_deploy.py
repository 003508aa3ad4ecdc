# SPDX-License-Identifier: MIT
"""Old and new workers run side by side, and every job runs once with the values that were submitted.

The new version adds the handler sms. In Python and Go it also adds a field to charge and renames one of refund. Each
handler appends its values to a ledger. sms waits for a gate, which keeps the new worker busy and its backlog in place.
"""
import collections
import os
import pathlib
import sys

import pytest

from harness import BUILD, Scheduler, Site, until

HERE = pathlib.Path(__file__).resolve().parent
PROGRAMS = {"python": [sys.executable, "-B", HERE / "deploy.py"], "go": [f"{BUILD}/deploy-go"],
            "typescript": ["node", f"{BUILD}/typescript/tests/faults/disruptions/deploy.js"]}
BACKLOG, BATCH, ROUNDS = 2000, 20, 3


class Deploy:
    def __init__(self, site, language):
        self.site, self.program, self.ledger = site, PROGRAMS[language], site.path / "ledger"
        self.scheduler, self.expected = Scheduler(site=site), []
        self.ledger.touch()

    def spawn(self, *arguments):
        env = {"LEDGER": str(self.ledger), "LOCATION": self.scheduler.link, "PYTHONPATH": os.environ["DTSS_PYTHON"]}
        return self.site.spawn(*self.program, *arguments, env=env)

    def start_workers(self, *versions):
        def count():
            return sum(worker["max_tasks"] > 0 for worker in self.scheduler.call("/workers")["workers"])

        wanted = count() + len(versions)
        for version in versions:
            self.spawn(version, "work")
        until(lambda: count() == wanted, "the workers are online")

    def submit(self, version, name, count=BATCH):
        """Return the effects that the jobs must have."""
        first = len(self.expected) + 1
        self.spawn(version, name, first, count).finish()
        value = {"charge": " dry" if version == "new" else " real", "refund": " {0}"}.get(name, "")
        self.expected += [f"{name} {{0}}{value}".format(number) for number in range(first, first + count)]
        return self.expected[-count:]

    def effects(self):
        return self.ledger.read_text().splitlines()

    def run_old_handler(self):
        pings = set(self.submit("old", "ping"))
        until(lambda: pings <= set(self.effects()), "jobs of an old handler run behind the backlog")

    def finish(self):
        (self.site.path / "ledger.gate").touch()
        until(lambda: len(self.effects()) >= len(self.expected), "all jobs have run")
        until(lambda: self.scheduler.dtss("ls", "--state", "ready,delayed,leased,running") == "", "all jobs finish")
        assert collections.Counter(self.effects()) == collections.Counter(self.expected)
        assert self.scheduler.dtss("ls", "--warnings") == ""


@pytest.mark.parametrize("language", PROGRAMS)
def test_old_and_new_workers_side_by_side(tmp_path, language):
    with Site(tmp_path) as site:
        deploy = Deploy(site, language)
        deploy.start_workers("old", "old", "new")
        deploy.submit("new", "sms", BACKLOG)
        for _ in range(ROUNDS):
            deploy.run_old_handler()
        changed = [] if language == "typescript" else [(version, name) for version in ("new", "old")
                                                       for name in ("charge", "refund")]
        # Only old workers have room for these jobs. They have seen them once the next batch has run.
        for version, name in changed:
            deploy.submit(version, name)
        deploy.run_old_handler()
        assert not any(effect.startswith("sms") for effect in deploy.effects())

        (tmp_path / "ledger.gate").touch()
        for version, name in changed:
            deploy.submit(version, name, 5 * BATCH)
        deploy.finish()


def test_producers_deployed_before_any_worker(tmp_path):
    with Site(tmp_path) as site:
        deploy = Deploy(site, "typescript")
        deploy.start_workers("old")
        deploy.submit("new", "sms", BACKLOG)
        for _ in range(ROUNDS):
            deploy.run_old_handler()
        deploy.start_workers("new")
        deploy.finish()
