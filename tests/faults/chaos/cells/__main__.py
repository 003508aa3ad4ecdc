# SPDX-License-Identifier: MIT
"""Kill, freeze and cut off three cells while clients submit keyed tasks and workflows, and schedules fire.

It uses modules of tests/faults/chaos/ha, and needs root and a new network namespace.
tests/proof/cells.sh provides both.
"""
import argparse
import os
import random
import shutil
import signal
import sys
import tempfile

from clients import Clients
from harness import cleanup
from hosts import Violation
from outages import OUTAGES
from sites import Deployment
from verdict import violations_of


def run_rounds(deployment, options):
    """Return the clients and the violations. The first rounds combine every outage with every cell."""
    rng = random.Random(options.seed)
    names = list(OUTAGES)
    plan = [(name, (i + shift) % 3) for shift in range(3) for i, name in enumerate(names)]
    clients = Clients(deployment, options.seed)
    try:
        for number in range(options.rounds):
            name, cell = plan[number] if number < len(plan) else (rng.choice(names), rng.randrange(3))
            print(f"round {number + 1}: {name}: cell {cell}", flush=True)
            OUTAGES[name](deployment, deployment.sites[cell], rng)
            deployment.settle()
    finally:
        clients.stop()
    return clients, violations_of(deployment, clients)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=30, help="outages (default: 30)")
    parser.add_argument("--seed", type=int, default=1, help="chooses the outages and the tasks (default: 1)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    directory = tempfile.mkdtemp(prefix="dtss-cells-")
    deployment = Deployment(directory, os.path.abspath(os.environ.get("DTSS_BUILD", "build")))
    figures = {}
    try:
        deployment.start()
        clients, violations = run_rounds(deployment, options)
        figures = {"tasks": len(deployment.effects()), **clients.counts}
    except Violation as error:
        violations = [str(error)]
    finally:
        deployment.close()
    for violation in violations:
        print("violation:", violation)
    if violations:
        print(f"the logs are in {directory}")
    else:
        shutil.rmtree(directory)
    print(f"cells rounds={options.rounds}", *(f"{key}={value}" for key, value in figures.items()),
          f"violations={len(violations)}")
    return 1 if violations else 0


with cleanup:
    sys.exit(main())
