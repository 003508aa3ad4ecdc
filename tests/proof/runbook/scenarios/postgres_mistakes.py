# SPDX-License-Identifier: MIT
"""Mistakes while schedulers are installed on PostgreSQL: each gets its remedy, after which the same command works."""
import re

from clusters import SCHEDULERS, find_leader
from harness import has, require, same
from lab import Machine
from runbook import Runbook
from servers import offer_postgresql

KEYS = ("ca.pem", "ca.key", "admin.token")


def install(machine: Machine, password: str = "my-db-password", status: int = 0) -> str:
    result = machine.attempt(f"PGPASSWORD={password} dtss cluster init --host {machine.host} --install "
                             "--store postgres://dtss@db.example.org/dtss --files /srv/files")
    require(result.returncode == status, result)
    return result.stdout + result.stderr


def expect_refusal(machine: Machine, pattern: str) -> None:
    """The scheduler and the command both compare the keys, and either may be first."""
    output = install(machine, status=1)
    require(re.search(pattern, output), output)
    has(output, "was stopped and disabled")
    same(machine.attempt("systemctl is-enabled dtssd").stdout.strip(), "disabled")
    require(machine.attempt("systemctl is-active dtssd").stdout.strip() in ("inactive", "failed"), "it still runs")


def copy_keys(source: Machine, target: Machine, *names: str) -> None:
    for name in names:
        target.write(f"/etc/dtss/{name}", source.read(f"/etc/dtss/{name}"), mode="600")


def run(book: Runbook) -> None:
    offer_postgresql(book.machine("db"))
    book.install_package(*SCHEDULERS)
    book.follow("production", "Prepare the database")
    first, second = map(book.machine, SCHEDULERS)

    has(install(first, "", 1), "set PGPASSWORD")
    has(install(first, "wrong", 1), "rejected the password")
    has(install(first), "leads at")

    book.log("a further scheduler without the cluster's keys")
    expect_refusal(second, "certificates from different CAs|this CA does not verify its certificate")
    second.run("rm /etc/dtss/server.pem /etc/dtss/server.key")
    copy_keys(first, second, "ca.pem", "ca.key")
    expect_refusal(second, "have different tokens|it rejects this admin token")
    copy_keys(first, second, "admin.token")
    has(install(second), "stands by at")
    same(find_leader(book).name, "sched")

    book.log("a further scheduler with a directory of its own")
    second.run("systemctl stop dtssd && rm -r /etc/dtss/* /srv/files")
    copy_keys(first, second, *KEYS)
    has(install(second), "it is not the other schedulers' directory")
