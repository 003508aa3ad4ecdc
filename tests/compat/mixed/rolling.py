# SPDX-License-Identifier: MIT
"""rolling.py KIND: upgrade a cluster from the last release under load. test_rolling_upgrade.py runs this.

The workers are of the last release, because today's would wait whenever such a scheduler leads.
"""
import contextlib
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from cluster import FINAL, SETTLE_S, Cluster
from deployment import ADMIN, PrivateDeployment, protocol_of
from harness import Client, has, same, until
from ledgers import LANGUAGES, Commands, Program, runs
from releases import NEW, OLD

THREADS = 4
JOBS_PER_STEP = 3  # Each client must get at least this many jobs through after each restart.
PROGRAM_PAUSE_S, COMMAND_PAUSE_S = 0.03, 0.3


class Load:
    """Clients that submit jobs until stop(). No submission may fail. The first job of each runs until the end."""

    def __init__(self, site, clients):
        self.site, self.clients, self.stopping = site, clients, threading.Event()
        self.acknowledged = {lane: {} for lane in clients}  # the ID of each job by its name
        pool = ThreadPoolExecutor(len(clients))
        site.callback(self.stopping.set)
        self.futures = [pool.submit(self.produce, lane) for lane in clients]
        pool.shutdown(wait=False)

    def produce(self, lane):
        client, jobs = self.clients[lane], self.acknowledged[lane]
        pause = PROGRAM_PAUSE_S if lane in LANGUAGES else COMMAND_PAUSE_S
        while not self.stopping.wait(pause):
            name = f"{lane}-{len(jobs) or 'long'}"
            jobs[name] = client.submit(name)

    def advance(self):
        """Wait until some more jobs of each client have been submitted and have run."""
        wanted = {f"{lane}-{len(jobs) + JOBS_PER_STEP}" for lane, jobs in self.acknowledged.items()}
        wanted |= {f"{lane}-long" for lane in self.clients}

        def have_run():
            for future in filter(lambda future: future.done(), self.futures):
                future.result()
            return wanted <= runs(self.site).keys()

        until(have_run, lambda: f"these jobs run: {wanted - runs(self.site).keys()}")

    def stop(self):
        """Return the ID of each acknowledged job by its name."""
        self.stopping.set()
        for future in self.futures:
            future.result()
        return {name: job for jobs in self.acknowledged.values() for name, job in jobs.items()}


def start_load(site):
    urls = site.env["DTSS_URL"]
    site.enter_context(Client(urls, site, ADMIN).agent("agent", "--slots", 2 + THREADS, program=OLD / "dtss-agent",
                                                       log="agent", env=site.daemon_environment()))
    link = "dtss://" + urls.replace("http://", "")
    programs = {language: Program(site, language, OLD, link, language, THREADS) for language in LANGUAGES}
    return Load(site, {**programs, "old-dtss": Commands(site, OLD), "new-dtss": Commands(site, NEW)})


def leader_of(cluster):
    return cluster.urls.index(cluster.leader())


def pass_lead(cluster, load, build):
    """Give all standbys this release, and restart the leader with its own. One member stops at a time.

    A busy Raft cluster may hold an election of its own accord, so this continues until the release leads.
    """
    for _ in range(4 * len(cluster.members)):
        leader = leader_of(cluster)
        if cluster.builds[leader] == build:
            return
        others = [number for number, runs_build in cluster.builds.items() if number != leader and runs_build != build]
        cluster.restart(*(others[0], build) if others else (leader, cluster.builds[leader]))
        load.advance()
    raise AssertionError(f"no member of {build} leads")


def check_that_the_marker_waits(cluster):
    """Today's release leads beside an old member. Nothing announces that a marker is not written, so time must pass."""
    time.sleep(SETTLE_S + 3)
    assert FINAL not in cluster.logged()
    has(" ".join(cluster.site.get(cluster.leader(), "cluster")["warnings"]), "waits for the member")


def check_effects(site, load):
    jobs = load.stop()
    site.write("gate", "")
    commands = Commands(site, NEW)
    for queue in "default", *LANGUAGES:  # After this, no job can start again.
        commands.dtss("wait", "--queue", queue)
    counts = runs(site)
    same({name: counts[name] for name in {*jobs, *counts} if counts[name] != 1 or name not in jobs}, {})
    stored = commands.dtss("ls", "--columns", "id").split()
    same(Counter(map(int, stored)), Counter(jobs.values()))
    for lane, client in load.clients.items():
        for name in f"{lane}-long", f"{lane}-1":
            same(client.result(jobs[name]), name)
    print(f"{len(jobs)} jobs ran once each")


def main(kind):
    with PrivateDeployment(kind, "/dev/null") as site, site.server(), contextlib.closing(Cluster(site)) as cluster:
        for number in range(3):
            cluster.restart(number, OLD)
        load, has_gate = start_load(site), protocol_of(OLD) < protocol_of(NEW)
        load.advance()
        pass_lead(cluster, load, NEW)
        if has_gate:
            check_that_the_marker_waits(cluster)
        pass_lead(cluster, load, OLD)
        pass_lead(cluster, load, NEW)
        for number in [number for number, build in cluster.builds.items() if build == OLD]:
            cluster.restart(number, NEW)
            load.advance()
        if has_gate:
            cluster.check_lock_out(OLD)
            cluster.restart(2, NEW)
            load.advance()
        check_effects(site, load)


if __name__ == "__main__":
    main(*sys.argv[1:])
