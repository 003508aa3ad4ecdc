# SPDX-License-Identifier: MIT
"""The faults. Each function injects one, waits until the cluster has dealt with it, and repairs it."""
import itertools
import math
import signal
import time

from harness import until
from hosts import Violation


def kill(cluster, leader, rng):
    leader.stop(signal.SIGKILL)
    cluster.leader(without=leader)
    leader.start()


def terminate(cluster, leader, rng):
    status = leader.stop(signal.SIGTERM)
    if status != 0:
        raise Violation(f"{leader.name} exited with status {status} after SIGTERM")
    cluster.leader(without=leader)
    leader.start()


def freeze(cluster, leader, rng):
    leader.process.send_signal(signal.SIGSTOP)
    cluster.leader(without=leader)
    time.sleep(rng.uniform(0, 4))  # It wakes at a random point of its successor's term.
    leader.process.send_signal(signal.SIGCONT)


def partition(pairs, wait):
    for source, target in pairs:
        source.cut(target)
    wait()
    for source, target in pairs:
        source.heal(target)


def directions(leader, others, outgoing, incoming):
    return [(leader, o) for o in others if outgoing] + [(o, leader) for o in others if incoming]


def cut_from_store(outgoing, incoming):
    def fault(cluster, leader, rng):
        partition(directions(leader, cluster.store.hosts(leader), outgoing, incoming),
                  lambda: cluster.leader(without=leader))
    return fault


def cut_from_agents(outgoing, incoming, leases):
    """The leader keeps its lease. Agents must stop their tasks if, and only if, the cut outlasts the task lease."""
    def fault(cluster, leader, rng):
        begin = time.monotonic()
        partition(directions(leader, cluster.agents[:rng.randint(3, 5)], outgoing, incoming),
                  lambda: time.sleep(leases * cluster.lease_s))
        if leases > 1:
            cluster.may_restart.append((begin * 1000, time.monotonic() * 1000))
    return fault


def isolate(cluster, leader, rng):
    partition(directions(leader, [*cluster.store.hosts(leader), *cluster.agents], True, True),
              lambda: cluster.leader(without=leader))


# In this order, so that a short run has the most different ones.
LEADER_FAULTS = {
    "kill": kill,
    "freeze": freeze,
    "cut from the store": cut_from_store(True, True),
    "terminate": terminate,
    "cut from the agents": cut_from_agents(True, True, 0.15),
    "isolate": isolate,
    "cut towards the store": cut_from_store(True, False),
    "cut back from the store": cut_from_store(False, True),
    "cut towards the agents": cut_from_agents(True, False, 0.15),
    "cut back from the agents": cut_from_agents(False, True, 0.15),
    "cut from the agents past the lease": cut_from_agents(True, True, 1.3),
}


def no_leader(cluster):
    return all(cluster.get(s, "/readyz") is None for s in cluster.schedulers)


def kill_all(cluster, leader, rng):
    period = [time.monotonic(), math.inf]
    cluster.all_down.append(period)
    for scheduler in cluster.schedulers:
        scheduler.process.send_signal(signal.SIGKILL)
    for scheduler in rng.sample(cluster.schedulers, len(cluster.schedulers)):
        scheduler.stop(signal.SIGKILL)
        scheduler.start()
    until(lambda: any(cluster.get(s, "/healthz") for s in cluster.schedulers), "a scheduler listens again")
    period[1] = time.monotonic()


def cut_everybody(cluster, leader, rng):
    """No majority is left. Every member still responds to the agents, so no task may restart."""
    def wait():
        until(lambda: no_leader(cluster), "the leader steps down without a majority")
        deadline = time.monotonic() + 5
        while time.monotonic() < deadline:
            if not no_leader(cluster):
                raise Violation("a scheduler leads without a majority")
            time.sleep(0.1)
    partition(list(itertools.permutations(cluster.schedulers, 2)), wait)


def cut_standby(outgoing, incoming, from_both):
    """A minority must not disturb the leader, neither while it is cut off nor when it returns."""
    def fault(cluster, leader, rng):
        def view():
            return until(lambda: cluster.get(leader, "/api/v2/cluster"), f"{leader.name} responds")

        epoch = view()["epoch"]
        standby = rng.choice(cluster.store.hosts(leader))
        partition(directions(standby, cluster.store.hosts(standby) if from_both else [leader], outgoing, incoming),
                  lambda: time.sleep(8))
        until(lambda: all(m["online"] and m["behind"] < 10 for m in view()["raft_members"]), "the standby catches up")
        if view()["epoch"] != epoch:
            raise Violation(f"cutting off {standby.name} ended epoch {epoch}")
    return fault


# On Raft, "cut from the store" leaves the leader in the minority.
RAFT_FAULTS = {
    "kill all": kill_all,
    "cut a standby": cut_standby(True, True, True),
    "cut everybody": cut_everybody,
    "cut a standby from the leader": cut_standby(True, True, False),
    "cut from a standby": cut_standby(True, False, True),
    "cut towards a standby": cut_standby(False, True, True),
}


def database_outage(cluster, seconds):
    """Tasks that run across the outage, or end during it, finish in their first attempt."""
    ids = [int(cluster.dtss("submit", "--no-env", "--", *cluster.job(ms))) for ms in
           (seconds * 500, seconds * 1000 + 5000) * 3]
    until(lambda: set(ids) <= {task for _, task, _, _ in cluster.runs()}, "the tasks start")
    cluster.store.stop()
    time.sleep(seconds)
    for scheduler in cluster.schedulers:
        until(lambda: cluster.get(scheduler, "/healthz"), f"{scheduler.name} is healthy without its database")
        if cluster.get(scheduler, "/readyz") is not None:
            raise Violation(f"{scheduler.name} must not be ready without its database")
    cluster.store.start()
    cluster.dtss("wait", *map(str, ids))
    starts = [task for what, task, _, _ in cluster.runs() if what == "S" and task in ids]
    if sorted(starts) != ids:
        raise Violation(f"of the tasks {ids}, the outage made these start: {starts}")


def lagging_replica(cluster):
    """The replica lacks acknowledged tasks. The loss is reported, and their IDs and fencing tokens stay unused."""
    def run_tasks():
        return [int(cluster.dtss("submit", "--wait", "--no-env", "--", *cluster.job(0)).split()[0]) for _ in range(5)]

    cluster.store.copy()
    lost = run_tasks()
    last_fence = max(fence for _, _, fence, _ in cluster.runs())
    cluster.store.promote_copy()
    until(lambda: (cluster.get(cluster.leader(), "/api/v2/cluster") or {}).get("lost"), "the loss is reported")
    if cluster.store.pauses_after_loss:
        until(lambda: (cluster.get(cluster.leader(), "/api/v2/cluster") or {}).get("paused"), "the cluster pauses")
        cluster.dtss("cluster", "resume")
    new = run_tasks()
    fences = [fence for _, task, fence, _ in cluster.runs() if task in new]
    if min(new) <= max(lost) or min(fences) <= last_fence:
        raise Violation(f"after the IDs {lost} and the fencing token {last_fence} came {new} and {fences}")
