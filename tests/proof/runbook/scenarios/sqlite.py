# SPDX-License-Identifier: MIT
"""One scheduler on SQLite with two workers and two users, and one reboot of the whole cluster."""
from clusters import WORKERS, add_people, build_on_sqlite, reboot
from runbook import Runbook


def run(book: Runbook) -> None:
    admin = build_on_sqlite(book, *WORKERS)
    ledgers = [admin, *add_people(book)]
    for name in "sched", *WORKERS:
        reboot(book, name)
        for ledger in ledgers:
            ledger.check(*WORKERS)
