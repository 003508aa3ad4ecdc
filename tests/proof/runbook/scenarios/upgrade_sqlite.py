# SPDX-License-Identifier: MIT
"""Upgrade a pinned scheduler on SQLite and its worker while a task runs, and then hand both over to --install."""
import old_guide
from clusters import reboot
from harness import same
from ledger import Ledger
from old_guide import USES_SQLITE
from releases import add_old_packages
from runbook import Runbook


def run(book: Runbook) -> None:
    version = add_old_packages(book.lab)
    sched, node = book.machine("sched"), book.machine("node1")
    old_guide.install_pinned(sched, version)
    node.install(version)
    old_guide.create_profiles(sched)
    old_guide.start_scheduler(sched)
    old_guide.add_worker(sched, node)
    ledger = Ledger(sched)
    ledger.check()
    task = ledger.hold(node)

    for machine in sched, node:
        old_guide.upgrade(book, machine, machine.name)
        ledger.check()
    sched.run(f"test -e {old_guide.PINNED}")
    old_guide.expect_warnings(sched, USES_SQLITE)

    book.log("--install takes over the pinned settings")
    sched.run(f"dtss cluster init --host {sched.host} --install; test ! -e {old_guide.PINNED}")
    old_guide.expect_warnings(sched, USES_SQLITE)
    ledger.check()
    same(ledger.release(task, node), 1)
    reboot(book, "sched")
    ledger.check()
