# SPDX-License-Identifier: MIT
"""The outages of one cell. Each function starts one, checks the other cells meanwhile, and repairs it."""
import re
import signal
import time

from faults import directions, partition
from hosts import Violation


def named_cells(message):
    """Return the numbers in phrases such as "cell 1" and "cells 0, 1 and 2"."""
    phrases = re.findall(r"\bcells? ((?:\d+(?:, ?| and )?)+)", message)
    return {int(number) for phrase in phrases for number in re.findall(r"\d+", phrase)}


def check_works(deployment, site):
    """A task of the site's own queue runs, and the client can wait for it."""
    job = deployment.job(f"local{time.monotonic_ns()}")
    task = deployment.dtss(site, "submit", "--queue", site.queue, "--no-env", "--", *job)
    deployment.dtss(site, "wait", task.strip())


def check_missing(deployment, site, missing):
    for command in "ls", "stats":
        done = deployment.attempt(site, command, seconds=60)
        if not done or done.returncode == 0 or not done.stdout or not missing <= named_cells(done.stderr):
            raise Violation(f"dtss {command} through cell {site.number} must show the rest and name the cells "
                            f"{sorted(missing)}: " + (f"{done.returncode}: {done.stderr}" if done else "timed out"))


def check_others(deployment, victim, rng):
    others = [site for site in deployment.sites if site is not victim]
    for site in others:
        check_works(deployment, site)
    check_missing(deployment, rng.choice(others), {victim.number})


def kill(deployment, victim, rng):
    for s in victim.schedulers:
        s.stop(signal.SIGKILL)
    check_others(deployment, victim, rng)
    for s in victim.schedulers:
        s.start()


def kill_leader(deployment, victim, rng):
    """The replicated cell fails over. Any other cell restarts at once, with requests in flight."""
    leader = deployment.leader(victim)
    leader.stop(signal.SIGKILL)
    if len(victim.schedulers) > 1:
        deployment.leader(victim)
    leader.start()


def freeze(deployment, victim, rng):
    """It is short enough for the agents to keep their leases."""
    leader = deployment.leader(victim)
    leader.process.send_signal(signal.SIGSTOP)
    time.sleep(rng.uniform(2, 9))
    leader.process.send_signal(signal.SIGCONT)


def cut(outgoing, incoming):
    def outage(deployment, victim, rng):
        others = [site for site in deployment.sites if site is not victim]

        def check():
            check_others(deployment, victim, rng)
            check_works(deployment, victim)
            check_missing(deployment, victim, {site.number for site in others})
        remote = [s for site in others for s in site.schedulers]
        partition([pair for s in victim.schedulers for pair in directions(s, remote, outgoing, incoming)], check)
    return outage


OUTAGES = {
    "kill": kill,
    "kill the leader": kill_leader,
    "cut off": cut(True, True),
    "freeze": freeze,
    "cut off what it sends": cut(True, False),
}
