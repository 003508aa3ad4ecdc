# SPDX-License-Identifier: MIT
"""An ordinary user's cluster becomes the services, and keeps its CA, tokens, tasks, files, settings and worker."""
from clusters import reboot
from harness import has, same
from ledger import Ledger
from runbook import Runbook

SETTING = "workers_max = 77"


def run(book: Runbook) -> None:
    book.install_package("sched", "node1", "ann")
    book.follow("cluster", "Without root or systemd")
    sched, ann = book.machine("sched"), book.machine("ann")
    admin = Ledger(sched, "you")
    admin.check("node1")

    ann.write("token", admin.dtss("token create ann --role submitter").encode(), "ann", "600")
    sched.copy("/home/you/.config/dtss/ca.pem", ann, "ca.pem", "ann")
    ann.run("echo 'export DTSS_URL=https://sched.example.org:8443 DTSS_CA=~/ca.pem DTSS_TOKEN=$(cat ~/token)' "
            ">>.profile", "ann")
    user = Ledger(ann, "ann")
    user.check()
    sched.run(f"echo '{SETTING}' >>.config/dtss/dtssd.conf", "you")
    admin.dtss("queue pause default")
    admin.finished.update([admin.submit()])

    book.follow("cluster", "Carry the cluster over to the services")
    admin.user = "root"
    admin.dtss("queue resume default")
    admin.check("node1")
    user.check()
    has(sched.run("cat /etc/dtss/dtssd.conf"), SETTING)
    same(admin.dtss("workers | cut -f 1"), "node1")
    for name in "sched", "node1":
        reboot(book, name)
        admin.check("node1")
        user.check()
