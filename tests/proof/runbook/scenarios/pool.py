# SPDX-License-Identifier: MIT
"""The image of an autoscaling group becomes a worker when it boots."""
from clusters import build_on_sqlite, reboot
from runbook import Runbook


def run(book: Runbook) -> None:
    ledger = build_on_sqlite(book, "node1")
    book.install_package("image")
    book.follow("cluster", "Machines of an autoscaling group")
    reboot(book, "image")
    ledger.machine.wait_for("dtss workers | grep -q '^pool~image'")
    ledger.check("pool~image")
