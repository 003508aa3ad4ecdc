# SPDX-License-Identifier: MIT
"""Upgrade schedulers whose pinned settings override their dtssd.conf. Each must stay on its own SQLite store."""
import old_guide
from harness import require, same
from lab import Machine
from ledger import Ledger
from old_guide import PASSWORD, POSTGRES, USES_SQLITE
from releases import add_old_packages
from runbook import Runbook


def expect_split(schedulers: list[Machine]) -> None:
    for machine in schedulers:
        status = machine.attempt("dtss cluster status")
        names_both = all(old_guide.url_of(other) in status.stderr for other in schedulers)
        require(status.returncode == 1 and names_both, status)


def keeps_its_address(book: Runbook, version: str) -> None:
    """Without --listen in OPTIONS, the pinned settings also keep a scheduler on loopback."""
    machine = book.machine("alone")
    old_guide.install_pinned(machine, version)
    old_guide.create_profiles(machine)
    old_guide.start_scheduler(machine, "--config /etc/dtss/dtssd.conf")
    old_guide.log_of(machine, "listening on https://127.0.0.1:8080")
    old_guide.upgrade(book, machine, "sched")
    old_guide.expect_warnings(machine, "listening on https://127.0.0.1:8080", "listen")


def run(book: Runbook) -> None:
    version = add_old_packages(book.lab)
    schedulers = [book.machine("sched"), book.machine("sched2")]
    workers = [book.machine("node1"), book.machine("node2")]
    for machine in schedulers:
        old_guide.install_pinned(machine, version)
    for machine in workers:
        machine.install(version)
    old_guide.create_profiles(*schedulers)
    # No scheduler may ever use this store, so the machine db does not exist.
    old_guide.configure(schedulers, f"store = {POSTGRES.replace('@', f':{PASSWORD}@')}\n")
    for machine in schedulers:
        old_guide.start_scheduler(machine)
        old_guide.log_of(machine, "listening on")
    for machine, worker in zip(schedulers, workers):
        old_guide.add_worker(machine, worker)
    ledgers = [Ledger(machine) for machine in schedulers]
    tasks = [ledger.hold(worker) for ledger, worker in zip(ledgers, workers)]

    def check() -> None:
        for ledger, worker in zip(ledgers, workers):
            # While a scheduler restarts, its client would go on to the other one.
            old_guide.log_of(ledger.machine, "listening on https://0.0.0.0:8443")
            old_guide.log_of(ledger.machine, USES_SQLITE)
            ledger.check(worker.name)

    check()
    expect_split(schedulers)
    for machine, prompt in zip(schedulers + workers, ["sched", "sched2", "node1", "node1"]):
        old_guide.upgrade(book, machine, prompt)
        check()
    for machine in schedulers:
        old_guide.expect_warnings(machine, USES_SQLITE, "store")
        require(PASSWORD not in machine.run("journalctl --unit dtssd"), "the log shows the password")
    expect_split(schedulers)

    book.log("--install refuses to choose between the two stores")
    for machine in schedulers:
        for options in "", f"--store {POSTGRES}":
            result = machine.attempt(f"dtss cluster init --host {machine.host} --install {options}")
            require(result.returncode != 0 and "store" in result.stderr and PASSWORD not in result.stderr, result)
        machine.run("systemctl restart dtssd")
    check()
    for ledger, task, worker in zip(ledgers, tasks, workers):
        same(ledger.release(task, worker), 1)
    check()

    book.log("--install keeps the pinned store once the overridden line is gone")
    sched = schedulers[0]
    sched.run(f"sed -i '/^store = /d' /etc/dtss/dtssd.conf; dtss cluster init --host {sched.host} --install")
    old_guide.expect_warnings(sched, USES_SQLITE)
    check()
    keeps_its_address(book, version)
