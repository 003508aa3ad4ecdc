# SPDX-License-Identifier: MIT
"""
Durable workflows beside DBOS, on one PostgreSQL server that syncs every commit.

steps:N   N workflows at once, each of 200 steps that add 1 to a number: steps per second, from submission to result.
resume:N  One workflow runs N steps, and then receives 21 messages: the median time from a send to the code after
          its receive.
emit:N    One job emits 200 values, N ms apart: the median time from an emit to a reader in the same process, through
          the scheduler. DBOS is not measured.

In each system, one process submits, sends and runs the workflows. The systems take turns, and the median of
the runs counts.
"""
from __future__ import annotations

import argparse
import os
import statistics
import sys
import tempfile
from pathlib import Path

from harness import BUILD, Postgres, Scheduler, Site, set_wait_limit, until

HERE = Path(__file__).resolve().parent
TOKEN = "0123456789abcdef0123456789abcdef"
WORKLOADS = "steps:64", "steps:1", "resume:0", "resume:1000", "emit:5", "emit:100"
EMIT_TARGET_MS = 100
SYSTEMS = "dbos", "python", "typescript", "python-sqlite", "typescript-sqlite"
# The least ratio to DBOS of a rate, and the greatest of a time.
TARGETS = {("steps:64", "python"): 5, ("steps:1", "python"): 2, ("steps:64", "typescript"): 2,
           ("steps:1", "typescript"): 1, ("resume:0", "python"): 1, ("resume:0", "typescript"): 1,
           ("resume:1000", "python"): 3, ("resume:1000", "typescript"): 3}


def measure(database: Postgres, system: str, workload: str) -> float:
    """Run a driver on an empty store."""
    database.control("psql", "-d", "dtss", input="DROP SCHEMA IF EXISTS dtss, dbos CASCADE; CHECKPOINT")
    env = {**os.environ, "DTSS_TOKEN": TOKEN, "DTSS_TYPESCRIPT": str(BUILD / "typescript")}
    with tempfile.TemporaryDirectory() as directory, Site(directory, env) as site:
        if system == "dbos":
            command = ["node", HERE / "driver.cjs", "dbos", database.url]
        else:
            scheduler = Scheduler("sqlite:s.db" if system.endswith("sqlite") else database.url, site=site, token=TOKEN)
            until(scheduler.leads, "the scheduler leads")
            driver = [sys.executable, "-B", HERE / "driver.py"] if system.startswith("python") else \
                ["node", HERE / "driver.cjs", "dtss"]
            command = [*driver, scheduler.link]
        return float(site.spawn(*command, *workload.split(":")).finish()[0].splitlines()[-1])


def report(workload: str, values: dict[str, list[float]]) -> None:
    is_rate = workload.startswith("steps")
    unit, digits = ("steps/s", 0) if is_rate else ("ms", 1)
    for system, runs in values.items():
        median = statistics.median(runs)
        spread = f"({min(runs):.{digits}f} to {max(runs):.{digits}f})"
        line = f"{workload:12} {system:18} {median:8.{digits}f} {unit:8} {spread:18}"
        if system != "dbos" and "dbos" in values:
            ratio = median / statistics.median(values["dbos"])
            line += f" {ratio:5.2f} of DBOS"
            if target := TARGETS.get((workload, system)):
                is_met = ratio >= target if is_rate else ratio <= target
                line += f"; target {target}: {'met' if is_met else 'MISSED'}"
        if workload.startswith("emit"):
            line += f" target {EMIT_TARGET_MS} ms: {'met' if median <= EMIT_TARGET_MS else 'MISSED'}"
        print(line.rstrip(), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="workloads and systems (default: all)")
    parser.add_argument("--runs", type=int, default=5, help="runs of each pair (default: 5)")
    options = parser.parse_args()
    if unknown := set(options.names).difference(WORKLOADS, SYSTEMS):
        parser.error(f"{min(unknown)}: expected one of {', '.join(WORKLOADS + SYSTEMS)}")
    systems = [name for name in SYSTEMS if name in options.names] or SYSTEMS
    set_wait_limit(300)
    with Site() as site:
        database = Postgres(site)
        database.start()
        for workload in [name for name in WORKLOADS if name in options.names] or WORKLOADS:
            values: dict[str, list[float]] = {system: [] for system in systems
                                              if system.startswith("python") or not workload.startswith("emit")}
            for _ in range(options.runs):
                for system in values:
                    values[system].append(measure(database, system, workload))
            report(workload, values)


if __name__ == "__main__":
    main()
