# SPDX-License-Identifier: MIT
"""The scheduler's machine is lost, and a new one restores its backup of SQLite. Workers and users change nothing."""
from itertools import takewhile

from clusters import add_people, build_on_sqlite, check_all, reboot
from harness import has, require, same
from lab import Machine
from runbook import Runbook, steps_of

SETTING = "run_count_max = 777"  # --install is strict about the settings of retention.
AGENT_PID = "systemctl show --property MainPID --value dtss-agent"


def back_up(book: Runbook) -> bytes:
    """Take the guide's backup, and return it as an archive."""
    steps = steps_of("production", "Back up and restore SQLite")
    for step in takewhile(lambda step: "systemctl stop" not in step.command, steps):
        book.type(step)
    sched = book.machine("sched")
    sched.run("tar -C /home/you -cf backup.tar backup")
    return sched.read("backup.tar")


def replace_scheduler(book: Runbook, backup: bytes) -> Machine:
    """Return a new machine sched, which has the package and the backup. Its address and its user IDs differ."""
    book.log("lose sched, and boot a new machine with its name")
    old = book.machine("sched")
    uid = old.run("id -u dtss")
    book.lab.lose(old)
    new = book.machine("sched")
    new.run(f"useradd --system --uid {uid} other")
    book.install_package("sched")
    new.write("backup.tar", backup)
    new.run("tar -C /home/you --numeric-owner -xf backup.tar")
    return new


def run(book: Runbook) -> None:
    admin = build_on_sqlite(book, "node1")
    ann, bob = add_people(book)
    sched, node = book.machine("sched"), book.machine("node1")
    sched.run(f"echo '{SETTING}' >>/etc/dtss/dtssd.conf; systemctl restart dtssd")
    admin.wait_for_a_leader()
    running = ann.hold(node)
    waiting = ann.submit(options=f"--after {running}")
    agent_pid, admin_token = node.run(AGENT_PID), sched.read("/etc/dtss/admin.token")
    backup = back_up(book)
    lost, _ = admin.submit()
    admin.dtss(f"wait {lost}")

    def check_the_pause() -> None:
        task, word = bob.submit()
        has(bob.dtss(f"why {task}"), "paused")
        bob.finished[task] = word

    admin.machine = sched = replace_scheduler(book, backup)
    book.follow("production", "Restore on a new machine", before={"cluster resume": check_the_pause})
    ann.release(running, node)
    ann.finished.update([waiting])
    check_all([admin, ann, bob], "node1")
    require(lost not in admin.dtss("ls --columns id").split(), f"task {lost} is newer than the backup, but exists")
    same((node.run(AGENT_PID), sched.read("/etc/dtss/admin.token")), (agent_pid, admin_token))
    has(sched.run("cat /etc/dtss/dtssd.conf"), SETTING)

    reboot(book, "sched")
    check_all([admin, ann, bob], "node1")
