# SPDX-License-Identifier: MIT
"""Services that are configured by hand in /etc/default, without --install, and the upgrade of such an installation."""
from __future__ import annotations

import os

from harness import same
from lab import Machine
from runbook import INVITATION, Runbook, steps_of
from servers import offer_postgresql, start_s3

OPTIONS = "--config /etc/dtss/dtssd.conf --listen 0.0.0.0:8443"
PINNED = "/etc/dtss/pinned.conf"
POSTGRES = "postgres://dtss@db.example.org/dtss"
PASSWORD = "my-db-password"
USES_SQLITE = "using the store sqlite:/var/lib/dtssd/dtssd.db"
USES_POSTGRES = "using a PostgreSQL store"


def url_of(machine: Machine) -> str:
    return f"https://{machine.host}:8443"


def install_pinned(machine: Machine, version: str) -> None:
    """Install a package as on a machine that has had a scheduler before, so that it pins the store and the address."""
    machine.run("mkdir /var/lib/dtssd")
    machine.install(version)
    machine.run(f"test -e {PINNED}")


def create_profiles(first: Machine, *others: Machine) -> None:
    """Step 1."""
    first.run(f"dtss cluster init --host {first.host}")
    for machine in others:
        for name in "ca.pem", "ca.key", "admin.token":
            first.copy(f"/etc/dtss/{name}", machine)
        machine.run(f"dtss cluster init --host {machine.host}")


def configure(schedulers: list[Machine], settings: str) -> None:
    """Step 2. Each scheduler lists itself first."""
    for machine in schedulers:
        machine.run("cat >>/etc/dtss/dtssd.conf", input=settings)
        urls = [url_of(machine), *(url_of(other) for other in schedulers if other is not machine)]
        machine.write("/etc/dtss/url", f"{','.join(urls)}\n".encode())


def start_scheduler(machine: Machine, options: str = OPTIONS, variables: str = "") -> None:
    """Step 3."""
    machine.write("/etc/default/dtssd", f'OPTIONS="{options}"\n{variables}'.encode(), mode="600")
    machine.run("systemctl restart dtssd")


def add_worker(scheduler: Machine, worker: Machine) -> None:
    """Step 4."""
    scheduler.wait_for("dtss stats")
    invitation = INVITATION.search(scheduler.run("dtss cluster invite"))[1]
    worker.write("/etc/default/dtss-agent", f'OPTIONS="--join {invitation}"\n'.encode(), mode="600")
    worker.run("systemctl restart dtss-agent")
    scheduler.wait_for(f"dtss workers | grep -w {worker.name} | grep -w online")


def build_on_postgres(book: Runbook, schedulers: list[Machine], worker: Machine, options: str = OPTIONS) -> None:
    """Steps 2 to 4, with the database and the bucket of today's guide."""
    start_s3(book)
    offer_postgresql(book.machine("db"))
    book.follow("production", "Prepare the database")
    configure(schedulers, f"store = {POSTGRES}\nfiles = s3://my-bucket/dtss\n")
    variables = ("PGPASSFILE=/etc/dtss/pgpass\nAWS_ACCESS_KEY_ID=my-key-id\nAWS_SECRET_ACCESS_KEY=my-secret-key\n"
                 f"AWS_ENDPOINT_URL={book.supplied['https://s3.example.org']}\n")
    for machine in schedulers:
        machine.run("install -o dtss -m 600 /dev/stdin /etc/dtss/pgpass", input=f"*:*:dtss:dtss:{PASSWORD}\n")
        start_scheduler(machine, options, variables)
        log_of(machine, "listening on")
    add_worker(schedulers[0], worker)


def expect_one_cluster(schedulers: list[Machine]) -> None:
    for machine in schedulers:
        machine.wait_for("set -o pipefail; dtss cluster status | cut -f 2 | sort | xargs | grep -x 'leading standby'")
        expect_warnings(machine, USES_POSTGRES)
        same(machine.run("find /var/lib/dtssd -name '*.db'"), "")


def copy_new_package(book: Runbook, *machines: Machine) -> None:
    copy, = [step for step in steps_of("cluster", "Install the package") if step.command.startswith("scp ")]
    for machine in machines:
        book.type(copy, {"sched": machine.name})


def upgrade(book: Runbook, machine: Machine, prompt: str) -> None:
    """Type the guide's upgrade command for a prompt on this machine.

    It would fail if dpkg asked about the edited files in /etc/default.
    """
    copy_new_package(book, machine)
    book.type(next(step for step in steps_of("production", "Upgrade the package") if step.prompt == prompt),
              {prompt: machine.name})
    wait_for_new_programs(machine)


def wait_for_new_programs(machine: Machine) -> None:
    """Wait until the machine's service has switched. The path of a replaced program ends with "(deleted)"."""
    name = "dtss-agent" if machine.name.startswith("node") else "dtssd"
    same(machine.run(f"{name} --version").split()[-1], os.environ["VERSION"])
    machine.wait_for(f'[ "$(readlink /proc/$(systemctl show -P MainPID {name})/exe)" = /usr/bin/{name} ]')


def log_of(machine: Machine, last_line: str) -> str:
    """Return the log of the running scheduler, once it has this line."""
    command = "journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID dtssd)"
    machine.wait_for(f"{command} | grep -F '{last_line}'")
    return machine.run(command)


def expect_warnings(machine: Machine, last_line: str, *keys: str) -> None:
    """Check that the scheduler warns about exactly these keys of dtssd.conf, and that it names the pinned file."""
    warnings = [line for line in log_of(machine, last_line).splitlines() if " is ignored, " in line]
    same([(line.partition(" is ignored, ")[0].split()[-1], PINNED in line) for line in warnings],
         [(key, True) for key in keys])
