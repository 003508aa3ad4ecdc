# SPDX-License-Identifier: MIT
"""A cluster moves from SQLite to two schedulers on PostgreSQL and S3, and then gets a second cell on Redis."""
from clusters import build_on_sqlite, install_schedulers
from harness import until
from lab import WAIT_S, Machine
from runbook import Runbook, steps_of
from servers import offer_package, offer_postgresql, start_s3


def copy_the_files(sched: Machine, s3: Machine) -> None:
    """Stand in for "aws s3 sync" with SeaweedFS's own tool."""
    sched.run("tar -C /var/lib/dtssd/dtssd.db.files -cf /tmp/files.tar .")
    sched.copy("/tmp/files.tar", s3)
    s3.run("mkdir dtss; tar -C dtss -xf /tmp/files.tar")
    s3.run(f"weed filer.copy dtss http://{s3.address}:8888/buckets/my-bucket/")


def start_redis(machine: Machine) -> None:
    offer_package(machine, "redis-server")
    machine.run("""apt-get install --yes redis-server
        printf '%s\\n' 'bind *' 'protected-mode no' 'appendonly yes' 'appendfsync always' >>/etc/redis/redis.conf
        systemctl restart redis-server""")


def run(book: Runbook) -> None:
    s3 = start_s3(book)
    offer_postgresql(book.machine("db"))
    ledger = build_on_sqlite(book, "node1")
    book.follow("production", "Prepare the database")
    write_secrets = steps_of("production", "Install the schedulers")[0]
    book.type(write_secrets)
    for step in steps_of("production", "Move from SQLite"):
        if "aws s3 sync" in step.command:
            copy_the_files(ledger.machine, s3)
        else:
            book.type(step)
    book.install_package("sched2")
    # Until the files are taken over, the status has a warning that the page does not show.
    install_schedulers(book, {"rm keys.tar": lambda: ledger.dtss("store gc --take-over")})
    ledger.finished.update([until(ledger.submit, "the copy accepts tasks with files", WAIT_S, ignore=AssertionError)])
    ledger.check("node1")

    start_redis(book.machine("redis"))
    book.install_package("west")
    book.type(write_secrets, {"sched": "west"})
    book.follow("production", "A cell on real machines")
    ledger.check("node1")
    book.install_package("node2")
    book.follow("cluster", "Add a worker", {"sched": "west", "node1": "node2"})
    ledger.dtss("queue set west --cells 1")
    ledger.finished.update([ledger.submit(options="--queue west")])
    ledger.check("node1")
