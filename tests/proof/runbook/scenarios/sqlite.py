# SPDX-License-Identifier: MIT
"""One scheduler on SQLite with two workers and two users, and one reboot of each machine of the cluster."""
from clusters import WORKERS, add_people, build_on_sqlite, check_all, reboot
from runbook import Runbook


def run(book: Runbook) -> None:
    ledgers = [build_on_sqlite(book, *WORKERS), *add_people(book)]
    for name in "sched", *WORKERS:
        reboot(book, name)
        check_all(ledgers, *WORKERS)
