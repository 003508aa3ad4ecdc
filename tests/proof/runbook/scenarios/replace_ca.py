# SPDX-License-Identifier: MIT
"""The CA of the services is replaced while a task runs."""
from clusters import build_on_sqlite, reboot
from harness import require, same
from runbook import Runbook

# openssl x509 prints the first certificate of a file, which is the new CA.
USES_THE_FIRST_CA = ("openssl s_client -connect sched.example.org:8443 -verify_return_error "
                     "-CAfile <(openssl x509 -in /etc/dtss/ca.pem)")


def run(book: Runbook) -> None:
    ledger = build_on_sqlite(book, "node1")
    sched, node = book.machine("sched"), book.machine("node1")
    old_key, task = sched.read("/etc/dtss/ca.key"), ledger.hold(node)
    book.follow("production", "Replace the CA")
    require(sched.read("/etc/dtss/ca.key") != old_key, "the CA's key has not changed")
    sched.wait_for(USES_THE_FIRST_CA)
    same(ledger.release(task, node), 1)
    for name in "sched", "node1":
        reboot(book, name)
        ledger.check()
