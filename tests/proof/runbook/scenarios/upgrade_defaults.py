# SPDX-License-Identifier: MIT
"""Upgrade services that rely on unsafe defaults of the last release. Each keeps working, or the upgrade stops."""
import os

import old_guide
from clusters import reboot
from harness import has, require, same
from lab import Machine
from ledger import Ledger
from releases import add_old_packages
from runbook import INVITATION, Runbook
from servers import offer_package

TOKEN = "0123456789abcdef0123456789abcdef"
SECRETS = "/var/lib/dtss-agent/secrets"


def expect_stop(machine: Machine, service: str, remedy: str) -> None:
    """The upgrade must name the remedy, and leave the package and the service's process as they are."""
    state = f"dpkg-query --show --showformat '${{Status}} ${{Version}}' dtss; systemctl show -P MainPID {service}"
    before = machine.run(state)
    result = machine.attempt(f"apt-get install --yes /debs/dtss_{os.environ['VERSION']}_*.deb 2>&1")
    require(result.returncode != 0, result)
    has(result.stdout, remedy)
    same(machine.run(state), before)


def without_tls(book: Runbook, version: str) -> None:
    """Both services are configured as the last release's files in /etc/default advise."""
    sched, node = book.machine("plain"), book.machine("node1")
    for machine, user in (sched, "dtss"), (node, "dtss-agent"):
        machine.install(version)
        machine.run(f"install -o {user} -m 600 /dev/stdin /etc/dtss/token", input=TOKEN)
    old_guide.start_scheduler(sched, "--listen 0.0.0.0:8080 --token-file /etc/dtss/token")
    node.write("/etc/default/dtss-agent",
               f'OPTIONS="--server http://{sched.host}:8080 --token-file /etc/dtss/token"\n'.encode())
    sched.run(f"systemctl enable dtssd; echo 'export DTSS_URL=http://127.0.0.1:8080 DTSS_TOKEN={TOKEN}' >>.profile")
    node.run("systemctl enable --now dtss-agent")
    ledger = Ledger(sched)
    task = ledger.hold(node)

    old_guide.upgrade(book, sched, "sched")
    old_guide.upgrade(book, node, "node1")
    same(ledger.release(task, node), 1)
    for name in "plain", "node1":
        reboot(book, name)
    ledger.check("node1")

    book.log("the last release can be installed again")
    sched.run(f"apt-get install --yes --allow-downgrades -o Dpkg::Options::=--force-confold /debs/dtss_{version}_*.deb")
    old_guide.log_of(sched, "listening on http://0.0.0.0:8080")


def without_user(book: Runbook, version: str) -> None:
    sched, node = book.machine("sched"), book.machine("node2")
    for machine in sched, node:
        machine.install(version)
    sched.run(f"dtss cluster init --host {sched.host} --install")
    node.run(f"mkdir -p {SECRETS}/a {SECRETS}/b; echo one >{SECRETS}/a/KEY; echo two >{SECRETS}/b/KEY; "
             f"chmod 700 {SECRETS}; chown -R dtss-agent:dtss /var/lib/dtss-agent")
    invitation = INVITATION.search(sched.run("dtss cluster invite"))[1]
    node.run(f"dtss-agent --join '{invitation}' --install --secrets-dir {SECRETS} --tags blue")
    ledger = Ledger(sched)
    old_guide.upgrade(book, sched, "sched")
    sched.run("grep -qx -e --require-store /proc/$(systemctl show -P MainPID dtssd)/cmdline --null-data")
    require(sched.attempt("grep -r allow-plaintext /etc/dtss").returncode == 1, "a service with TLS got the pin")

    expect_stop(node, "dtss-agent", "--allow-shared-secrets")
    ledger.check("node2")
    node.run(f"rm -r {SECRETS}/b")
    old_guide.upgrade(book, node, "node1")
    reboot(book, "node2")
    ledger.check("node2")
    has(sched.run("dtss cluster status 2>&1"), "tasks can read the token of these workers: node2;")

    book.log("--install separates the tasks, and keeps the options")
    node.run("dtss-agent --install")
    same(sched.run("dtss run --no-env --tag blue --queue a --secret KEY -- id -un"), "dtss-task")
    same(sched.attempt("dtss cluster status").stderr, "")


def on_stock_redis(book: Runbook, version: str) -> None:
    machine = book.machine("redis")
    offer_package(machine, "redis-server")
    machine.run("apt-get install --yes redis-server")
    machine.install(version)
    machine.run(f"dtss cluster init --host {machine.host} --install --store redis://127.0.0.1")
    task = machine.run("dtss submit --hold -- true")
    expect_stop(machine, "dtssd", "appendfsync")
    machine.run("redis-cli config set appendonly yes appendfsync always")
    old_guide.upgrade(book, machine, "sched")
    machine.wait_for(f"dtss show {task}")


def run(book: Runbook) -> None:
    version = add_old_packages(book.lab)
    for case in without_tls, without_user, on_stock_redis:
        book.log(case.__name__)
        case(book, version)
