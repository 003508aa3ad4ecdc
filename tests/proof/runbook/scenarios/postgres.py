# SPDX-License-Identifier: MIT
"""Two schedulers on PostgreSQL with S3: the loss of the leader, a reboot of every machine, and a restore."""
from clusters import (SCHEDULERS, URLS, WORKERS, add_people, add_workers, back_up_and_restore, check_all, find_leader,
                      install_schedulers, reboot)
from harness import has, same
from lab import Machine
from ledger import Ledger
from runbook import Runbook
from servers import offer_postgresql, start_s3

SECRETS = "-e my-db-password -e my-secret-key"


def check_the_installation(machine: Machine) -> None:
    same(sorted(machine.run("cat /etc/dtss/url").split(",")), sorted(URLS.values()))
    same(machine.run("find /var/lib/dtssd -name '*.db' -o -name '*.files'"), "")
    same(machine.attempt(f"grep -rls {SECRETS} /etc /run/systemd", "you").stdout, "")
    same(machine.attempt(f"(journalctl; systemctl show dtssd) | grep {SECRETS}").stdout, "")


def run(book: Runbook) -> None:
    s3 = start_s3(book)
    offer_postgresql(book.machine("db"))
    book.install_package(*SCHEDULERS)
    book.follow("production", "Prepare the database")
    install_schedulers(book)
    both = {URLS["sched"]: ",".join(URLS.values())}
    add_workers(book, *WORKERS, rename=both)
    admin = Ledger(book.machine("sched"))
    admin.check(*WORKERS)
    ledgers = [admin, *add_people(book, both)]
    for name in SCHEDULERS:
        check_the_installation(book.machine(name))
    has(s3.run(f"weed shell -master={s3.address}:9333", input="fs.tree /buckets/my-bucket/dtss\n"), "blocks")

    node = book.machine("node1")
    task = admin.hold(node)
    same(find_leader(book).name, "sched")
    book.follow("production", "Lose the leader")
    same(find_leader(book).name, "sched2")
    same(admin.release(task, node), 1)
    check_all(ledgers, *WORKERS)

    book.log("cut the power of the leader")
    task = admin.hold(node)
    book.machine("sched2").cut_power()
    check_all(ledgers, *WORKERS)
    same(admin.release(task, node), 1)
    book.machine("sched2").boot()
    same(find_leader(book).name, "sched")

    for name in *SCHEDULERS, "db", "s3", *WORKERS:
        reboot(book, name)
        find_leader(book)
        check_all(ledgers, *WORKERS)

    back_up_and_restore(book, "Back up and restore PostgreSQL", admin)
    find_leader(book)
    check_all(ledgers, *WORKERS)
