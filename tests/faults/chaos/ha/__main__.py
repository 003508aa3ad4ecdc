# SPDX-License-Identifier: MIT
"""Kill, freeze and partition the leader of three schedulers, with five agents and a shared store.

Run it as root in a new network namespace: unshare --net python3 tests/faults/chaos/ha
"""
import argparse
import os
import random
import shutil
import signal
import sys
import tempfile

from cluster import Cluster
from faults import LEADER_FAULTS, RAFT_FAULTS, database_outage, lagging_replica
from harness import cleanup
from hosts import Violation
from stores import STORES
from workload import Workload


def leader_rounds(cluster, options):
    rng = random.Random(options.seed)
    faults = {**RAFT_FAULTS, **LEADER_FAULTS} if options.store == "raft" else LEADER_FAULTS
    names = list(faults)
    workload = Workload(cluster, options.seed)
    try:
        for number in range(options.rounds):
            leader = cluster.settle()
            name = names[number] if number < len(names) else rng.choice(names)
            print(f"round {number + 1}: {name}: {leader.name}", flush=True)
            faults[name](cluster, leader, rng)
        cluster.settle()
    finally:
        workload.stop()
    tasks, violations = workload.check(cluster.may_restart)
    return tasks, violations + cluster.store.violations()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--store", choices=STORES, default="postgres", help="the shared store (default: postgres)")
    parser.add_argument("--rounds", type=int, default=50, help="faults of the leader (default: 50)")
    parser.add_argument("--outage", type=int, default=60, help="seconds without the store's server (default: 60)")
    parser.add_argument("--seed", type=int, default=1, help="chooses the faults and the tasks (default: 1)")
    parser.add_argument("--lead-ms", type=int, default=5000, help="the leader lease (default: 5000)")
    parser.add_argument("--lease", type=int, default=30, help="the task lease in seconds (default: 30)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    directory = tempfile.mkdtemp(prefix="dtss-ha-")
    tasks, violations = 0, []
    cluster = Cluster(directory, os.path.abspath(os.environ.get("DTSS_BUILD", "build")), options.lead_ms,
                      options.lease, STORES[options.store])
    try:
        cluster.start()
        tasks, violations = leader_rounds(cluster, options)
        if cluster.store.host:
            print(f"the store's server is down for {options.outage} s", flush=True)
            database_outage(cluster, options.outage)
            print("a lagging replica is promoted", flush=True)
            lagging_replica(cluster)
    except Violation as error:
        violations.append(str(error))
    finally:
        cluster.close()
    for violation in violations:
        print("violation:", violation)
    if violations:
        print(f"the logs are in {directory}")
    else:
        shutil.rmtree(directory)
    print(f"ha store={options.store} rounds={options.rounds} outage_s={options.outage if cluster.store.host else 0}",
          f"tasks={tasks} violations={len(violations)}")
    return 1 if violations else 0


with cleanup:
    sys.exit(main())
