# SPDX-License-Identifier: MIT
"""Reboots and power cuts while a task runs and another waits for it."""
from clusters import build_on_sqlite, reboot
from harness import same
from runbook import Runbook


def run(book: Runbook) -> None:
    ledger = build_on_sqlite(book, "node1")
    sched, node = book.machine("sched"), book.machine("node1")

    def cut_the_power() -> None:
        book.log("cut the power of both machines, and boot the worker first")
        node.cut_power()
        sched.cut_power()
        node.boot()
        sched.boot()

    # A task survives its scheduler, and starts again after its worker is back.
    for event, attempts in (lambda: reboot(book, "sched"), 1), (lambda: reboot(book, "node1"), 2), (cut_the_power, 2):
        running = ledger.hold(node)
        waiting = ledger.submit(options=f"--after {running}")
        event()
        ledger.check()
        same(ledger.release(running, node), attempts)
        ledger.finished.update([waiting])
        ledger.check()
