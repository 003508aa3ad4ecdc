# SPDX-License-Identifier: MIT
"""A backup of SQLite and its restore: over the old store, and then after the loss of the store and its files."""
from clusters import back_up_and_restore, build_on_sqlite
from runbook import Runbook

SECTION = "Back up and restore SQLite"


def run(book: Runbook) -> None:
    ledger = build_on_sqlite(book, "node1")
    sched = book.machine("sched")
    back_up_and_restore(book, SECTION, ledger)
    sched.run("rm -r /home/you/backup")
    back_up_and_restore(book, SECTION, ledger, {"store restore": lambda: sched.run("rm -r /var/lib/dtssd/*")})
    sched.run("systemctl restart dtssd")
    ledger.check()
