# SPDX-License-Identifier: MIT
"""Today's package, configured in /etc/default, gives the intended cluster: two schedulers on one store."""
import old_guide
from ledger import Ledger
from runbook import Runbook


def run(book: Runbook) -> None:
    book.install_package("sched", "sched2", "node1")
    sched, sched2, node = book.machine("sched"), book.machine("sched2"), book.machine("node1")
    old_guide.create_profiles(sched, sched2)
    old_guide.build_on_postgres(book, [sched, sched2], node)
    old_guide.expect_one_cluster([sched, sched2])
    ledger = Ledger(sched)
    ledger.check()

    book.log("the standby has the leader's tasks and files")
    sched.run("systemctl stop dtssd")
    ledger.machine = sched2
    ledger.check()
