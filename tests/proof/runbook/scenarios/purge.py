# SPDX-License-Identifier: MIT
"""Purge the package after both kinds of --install, and install the cluster again on the data that has stayed."""
from clusters import add_workers
from harness import same
from lab import Machine
from ledger import Ledger
from old_guide import url_of
from runbook import Runbook, steps_of
from servers import offer_postgresql, start_s3

WRITTEN = "find /etc/systemd /etc/default -path '*dtss*'; find /etc -path '/etc/dtss/*.env' -o -name pinned.conf"


def purge(book: Runbook, machine: Machine, service: str, variables: str) -> None:
    machine.run(f"systemctl is-enabled {service}; test -s /etc/dtss/{variables}; "
                f"test -s /etc/systemd/system/{service}.service.d/50-install.conf")
    book.follow("production", "Remove the package", {"sched": machine.name})
    same(machine.run(WRITTEN), "")
    same(machine.attempt("systemctl list-unit-files --no-legend 'dtss*'").stdout, "")
    same(machine.attempt("pgrep -l dtss").stdout, "")


def run(book: Runbook) -> None:
    start_s3(book)
    offer_postgresql(book.machine("db"))
    book.install_package("sched", "sched2")
    book.follow("production", "Prepare the database")
    book.follow("production", "Install the schedulers")
    sched, sched2, node = book.machine("sched"), book.machine("sched2"), book.machine("node1")
    add_workers(book, "node1", rename={url_of(sched): f"{url_of(sched)},{url_of(sched2)}"})
    ledger = Ledger(sched)
    ledger.check()

    purge(book, sched2, "dtssd", "dtssd.env")
    ledger.check()
    purge(book, node, "dtss-agent", "agent.env")
    purge(book, sched, "dtssd", "dtssd.env")
    sched.run("cd /etc/dtss; ls ca.key admin.token dtssd.conf")

    book.install_package("sched", "node1")
    for machine in sched, node:
        same(machine.attempt("systemctl is-enabled dtssd dtss-agent").stdout.split(), ["disabled", "disabled"])
    # The leftover state directory has pinned a SQLite store that was never used.
    sched.run("test -e /etc/dtss/pinned.conf")
    for step in steps_of("production", "Install the schedulers")[:2]:
        book.type(step)
    node.run("dtss-agent --install --user nobody")  # Its work directory still has the token.
    ledger.check()
