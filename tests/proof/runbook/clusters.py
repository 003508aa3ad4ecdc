# SPDX-License-Identifier: MIT
"""The clusters that the guide builds, and the steps that several scenarios share."""
from harness import same
from ledger import Ledger
from runbook import Runbook, steps_of

WORKERS = ("node1", "node2")


def add_workers(book: Runbook, *names: str) -> None:
    book.install_package(*names)
    for name in names:
        book.follow("cluster", "Add a worker", {"node1": name})
        book.follow("cluster", "Run a first task", {"node1": name})


def add_people(book: Runbook, rename: dict[str, str] | None = None) -> list[Ledger]:
    """Give Ann and Bob their tokens. Return a ledger for each, which uses that person's own rights."""
    book.install_package("ann", "bob")
    book.follow("cluster", "Set the rules")
    book.follow("cluster", "Add people", rename)
    _, *for_one_person = steps_of("cluster", "Add people")
    for step in for_one_person:
        book.type(step, {**(rename or {}), "ann": "bob"})
    ledgers = []
    for name in "ann", "bob":
        # The page tells them to put these variables into their shell profiles.
        book.terminal(name).type("export -p | grep DTSS_ >>.profile")
        ledgers.append(Ledger(book.machine(name), name))
        ledgers[-1].check()
    return ledgers


def build_on_sqlite(book: Runbook, *workers: str) -> Ledger:
    """Install the scheduler sched and the workers. Return the ledger of its administrator."""
    book.install_package("sched")
    book.follow("cluster", "Connect the machines")
    add_workers(book, *workers)
    ledger = Ledger(book.machine("sched"))
    ledger.check(*workers)
    return ledger


def reboot(book: Runbook, name: str) -> None:
    book.log(f"reboot {name}")
    machine = book.machine(name)
    machine.reboot()
    same(machine.run("systemctl --failed --no-legend"), "")
