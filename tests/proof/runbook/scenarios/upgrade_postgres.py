# SPDX-License-Identifier: MIT
"""Upgrade two schedulers on PostgreSQL and their worker from the last release while a task runs.

Their operator has put --store into OPTIONS. That option overrides the pinned store.
"""
import old_guide
from harness import same
from ledger import Ledger
from releases import add_old_packages
from runbook import Runbook, steps_of


def run(book: Runbook) -> None:
    version = add_old_packages(book.lab)
    machines = sched, sched2, node = [book.machine(name) for name in ("sched", "sched2", "node1")]
    for machine in sched, sched2:
        old_guide.install_pinned(machine, version)
    node.install(version)
    old_guide.create_profiles(sched, sched2)
    old_guide.build_on_postgres(book, [sched, sched2], node, f"{old_guide.OPTIONS} --store {old_guide.POSTGRES}")
    ledger = Ledger(sched)
    ledger.check()
    task = ledger.hold(node)

    old_guide.copy_new_package(book, *machines)
    for step in steps_of("production", "Upgrade the package"):
        book.type(step)
        old_guide.wait_for_new_programs(book.machine(step.prompt))
        old_guide.expect_one_cluster([sched, sched2])
        ledger.check()
    for machine in machines:
        old_guide.wait_for_new_programs(machine)
    same(ledger.release(task, node), 1)
    ledger.check()
