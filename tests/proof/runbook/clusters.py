# SPDX-License-Identifier: MIT
"""The clusters that the guide builds, and the steps that several scenarios share."""
from harness import has, require, same, until
from lab import WAIT_S, Machine
from ledger import Ledger
from runbook import Hooks, Runbook, steps_of

SCHEDULERS = ("sched", "sched2")
URLS = {name: f"https://{name}.example.org:8443" for name in SCHEDULERS}
WORKERS = ("node1", "node2")


def add_workers(book: Runbook, *names: str, rename: dict[str, str] | None = None) -> None:
    book.install_package(*names)
    for name in names:
        book.follow("cluster", "Add a worker", {"node1": name, **(rename or {})})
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


def find_leader(book: Runbook) -> Machine:
    """Wait until one scheduler leads and the other stands by, and return the leader."""
    def leader() -> str:
        lines = book.machine("sched").attempt("dtss cluster status | cut -f 1,2").stdout.splitlines()
        states = {name: state for name in SCHEDULERS for state in ("leading", "standby")
                  if f"{URLS[name]}\t{state}" in lines}
        return sorted(states.values()) == ["leading", "standby"] and min(states, key=states.get)

    return book.machine(until(leader, "there is a leader and a standby", WAIT_S))


def install_schedulers(book: Runbook, before: Hooks | None = None) -> None:
    """Install sched and sched2 on PostgreSQL and S3."""
    # The leader learns a moment later that the new member has finished loading.
    book.follow("production", "Install the schedulers",
                before={"cluster status": lambda: find_leader(book), **(before or {})})


def reboot(book: Runbook, name: str) -> None:
    book.log(f"reboot {name}")
    machine = book.machine(name)
    machine.reboot()
    same(machine.run("systemctl --failed --no-legend"), "")


def check_all(ledgers: list[Ledger], *workers: str) -> None:
    for ledger in ledgers:
        ledger.check(*workers)


def back_up_and_restore(book: Runbook, heading: str, ledger: Ledger, before: Hooks | None = None) -> None:
    """Follow a section of production.md. Only the task that is submitted after the backup may be gone afterwards."""
    later = []

    def submit_after_the_backup() -> None:
        later.append(ledger.submit())
        ledger.dtss(f"wait {later[0][0]}")

    def check_the_pause() -> None:
        task, word = ledger.submit()
        has(ledger.dtss(f"why {task}"), "paused")
        ledger.finished[task] = word

    book.follow("production", heading, before={
        "systemctl stop": submit_after_the_backup,
        "dtss ls": ledger.wait_for_a_leader,  # systemctl returns before dtssd listens, but a person types slowly.
        "cluster resume": check_the_pause,
        **(before or {})})
    ledger.check()
    listed = ledger.dtss("ls --columns id").split()
    require(later[0][0] not in listed and set(ledger.finished) <= set(listed), f"after the restore: {listed}")
