# SPDX-License-Identifier: MIT
"""The parts of a store that stores.py pins from release 0.6 on.

Every kind of store has tokens with an owner, Slurm jobs and HTTP leases. Redis and Raft also have a snapshot, and
SQLite has a read-only outbox. Slurm jobs and outboxes store absolute paths, so their files are in site.fixed.
"""
import contextlib
import json
import pathlib
import shutil
import sqlite3
import subprocess

from deployment import ADMIN
from harness import Client, until

LOOKS = ["tasks?queue=shop&owner=team", "tasks?queue=hpc"]
FILES = ["ann.token", "viewer.token", "orphan.token", "web.token", "other.token", "leases.json"]
OUTBOX_FILES = ["store.db.outboxes", "store.db.outboxes.db", "backup.db"]

CREATE = """
    dtss token create team --role submitter --queue shop --queue hpc
    dtss token create ann --role submitter --owner team --queue shop >ann.token
    dtss token create viewer --role reader --owner team >viewer.token
    dtss token create former --role submitter --queue shop
    dtss token create orphan --role submitter --owner former >orphan.token && dtss token revoke former
    dtss submit --token-file ann.token --cwd / --queue shop --name order --key order --hold -- echo ordered
    dtss submit --cwd / --queue shop --name foreign --hold -- true
    dtss token create web --role worker >web.token && dtss token create other --role worker >other.token
"""
# The tokens keep their owner's tasks and keys, and have no further rights.
RESUME = """
    test "$(dtss submit --token-file ann.token --cwd / --queue shop --name order --key order --hold -- echo ordered)" \
        = "$(dtss ls --name order --owner team --columns id)"
    dtss submit --token-file ann.token --queue hpc -- true 2>&1 | grep -q hpc
    ! dtss submit --token-file viewer.token --queue shop -- true
    ! dtss submit --token-file orphan.token --queue shop -- true
    ! dtss release --token-file ann.token "$(dtss ls --name foreign --columns id)"
    dtss release --token-file ann.token "$(dtss ls --name order --columns id)" && dtss wait --name order
    test "$(dtss logs --token-file viewer.token --name order)" = ordered
    dtss audit --actor ann | grep -q release
"""

SCRIPT = """#!/bin/sh
#SBATCH --job-name=sweep --partition=hpc --array=1-3:2%1 --time=10 --mem=16M --output=sweep-%a.out
srun echo "$SLURM_JOB_NAME $SLURM_ARRAY_TASK_ID $SLURM_MEM_PER_NODE $MODEL $1 caf\u00e9 100%"
"""
CREATE_SLURM = """
    ! sbatch --wait -p hpc -J broken -o /dev/null --wrap 'exit 3'
    id=$(MODEL=small sbatch --parsable --hold sweep.sh argument) && \
        sbatch -p hpc -J merge -d "afterok:$id" --requeue --export=NONE -o merge.out --wrap 'cat sweep-?.out'
    MODEL=large dtss submit --queue hpc --name shared --shared --no-requeue --hold -- sh -c 'echo $MODEL $PWD'
"""
RESUME_SLURM = """
    test "$(sacct -nPX -S 2020-01-01 -E 2100-01-01 --name broken -o State,ExitCode)" = 'FAILED|3:0'
    test "$(squeue -h -r -S i -o '%j %P %T %r %l' | uniq | xargs)" \
        = "sweep hpc PENDING JobHeldUser 10:00 merge hpc PENDING Dependency UNLIMITED"
    scontrol release "$(squeue -h -n sweep -o %F)" && dtss wait --name merge
    test "$(xargs <merge.out)" = "sweep 1 16 small argument caf\u00e9 100% sweep 3 16 small argument caf\u00e9 100%"
    dtss release --name shared && dtss wait --name shared && test "$(dtss logs --name shared)" = "large $PWD"
    dtss show --json --name shared | grep -q '"no_requeue":true'
"""

TAKE = {"worker": "web", "handlers": ["email"], "queues": ["web"], "wait_ms": 60000}
REMOVED, REJECTED, WAITING, LATER = (f"{number:032x}" for number in range(1, 5))  # the refs of the outbox's rows
BALLAST_BYTES = 1 << 20
SNAPSHOT_INTERVAL = 128 << 20  # INTERVAL_BYTES_MIN


def run_slurm(site, build, script):
    """Run each line in site.fixed. The commands are a copy, so that the PATH of a job does not name the build."""
    commands = site.fixed / "slurm"
    shutil.rmtree(commands, ignore_errors=True)
    commands.mkdir()
    shutil.copy(build / "dtss-slurm", site.fixed)
    (commands / "dtss").symlink_to(build / "dtss")
    for name in "sbatch", "srun", "squeue", "sacct", "scontrol", "dtss-slurm":
        (commands / name).symlink_to("../dtss-slurm")
    for line in script.strip().splitlines():
        site.spawn("sh", "-c", line, cwd=site.fixed, env={"PATH": f"{commands}:/usr/bin:/bin"}).finish()


def clients(site, url):
    """Return the admin, the worker that takes the leases, and another worker."""
    return [Client(url, site, token.strip()) for token in (ADMIN, site.read("web.token"), site.read("other.token"))]


def create_leases(site, url):
    admin, web, _ = clients(site, url)

    def lease(to, **task):
        admin.call("/tasks", {"handler": "email", "args": {"to": to}, "queue": "web", **task})
        (taken,) = web.call("/leases", TAKE)["leases"]
        return {"id": taken["id"], "path": f"/leases/{taken['lease']}"}

    sent = lease("ann")
    web.call(sent["path"] + "/complete", {"result": "sent"})
    failed = lease("bob", retry={"attempts_max": 2})
    web.call(failed["path"] + "/fail", {"error": "down", "retry_after_ms": 86400000})
    outstanding = lease("cy")
    web.call(outstanding["path"] + "/extend", {})
    admin.wait_state(outstanding["id"], "running")
    admin.call("/tasks", {"handler": "email", "args_base64": "AP8=", "queue": "web",
                          "after": [sent["id"], outstanding["id"]]})
    site.write("leases.json", json.dumps([sent, failed, outstanding]))


def resume_leases(site, url):
    admin, web, other = clients(site, url)
    sent, failed, outstanding = json.loads(site.read("leases.json"))

    def finish_next(**expected):
        (taken,) = web.call("/leases", TAKE)["leases"]
        assert {name: taken.get(name) for name in expected} == expected, taken
        web.call(f"/leases/{taken['lease']}/complete", {})
        admin.wait_state(taken["id"], "succeeded")

    assert not web.call(outstanding["path"] + "/extend", {}).get("stop")
    assert 400 <= other.probe(outstanding["path"] + "/complete", {})[0] < 500
    assert web.call(sent["path"] + "/complete", {"result": "sent"})["id"] == sent["id"]
    assert web.probe(failed["path"] + "/complete", {})[0] == 409
    assert web.call(outstanding["path"] + "/complete", {"result": [1]})["attempt"] == 1
    finish_next(args_base64="AP8=",
                dependencies=[{"id": sent["id"], "result": "sent"}, {"id": outstanding["id"], "result": [1]}])
    admin.call(f"/tasks/{failed['id']}/promote", b"")
    finish_next(id=failed["id"], attempt=2, args={"to": "bob"})


def create(site, build, url):
    """An agent must be running."""
    site.run(build, CREATE)
    (site.fixed / "sweep.sh").write_text(SCRIPT, encoding="utf-8")
    run_slurm(site, build, CREATE_SLURM)
    (site.fixed / "sweep.sh").unlink()  # The job has its own copy.
    create_leases(site, url)


def resume(site, build):
    """An agent must be running."""
    site.run(build, RESUME)
    run_slurm(site, build, RESUME_SLURM)


def raft_snapshots():
    return {path.name for path in pathlib.Path("raft0/log").glob("snapshot-*.meta")}


def redis(site, *command):
    return subprocess.check_output(["redis-cli", "-u", site.store, *command])


def force_snapshots(site, url):
    """Fill the log with payloads that compress well. Only the second snapshot trims the log."""
    admin = Client(url, site, ADMIN)
    ballast = {"handler": "ballast", "args": "0" * (BALLAST_BYTES - 2), "queue": "web", "hold": True}

    def latest():
        return raft_snapshots() if site.kind == "raft" else redis(site, "hgetall", "dtss:snapshot")

    for _ in range(2):
        before = latest()
        for _ in range(SNAPSHOT_INTERVAL // BALLAST_BYTES + 1):
            task = admin.call("/tasks", ballast)["id"]
            admin.call(f"/tasks/{task}/cancel", b"")
            admin.call(f"/tasks/{task}/remove", b"")
        until(lambda: latest() != before, "there is a new snapshot")
    if site.kind == "redis":  # The append-only file would otherwise keep the trimmed entries.
        redis(site, "bgrewriteaof")
        until(lambda: b"aof_rewrites:1" in (info := redis(site, "info")) and b"aof_rewrite_in_progress:0" in info,
              "Redis has rewritten its file")


def application_sql(site, sql):
    with contextlib.closing(sqlite3.connect(site.fixed / "app.db", timeout=60)) as db:
        db.executescript(sql)


def insert(site, ref, **task):
    task = json.dumps({"argv": ["true"], "queue": "sql", "cwd": "/", **task})
    application_sql(site, f"INSERT INTO dtss_outbox(task, ref) VALUES ('{task}', x'{ref}')")


def outcome(site, url, ref):
    """Wait for the ledger's entry of a row."""
    return until(lambda: (row := site.get(url, f"outboxes/rows/{ref}") or {})
                 and (row["task_id"] or row.get("rejected")) and row, f"row {ref} is processed")


def create_outbox(site, build, url):
    """The rows stay in the table. Only the ledger shows that the first one must not be submitted again."""
    application_sql(site, "PRAGMA journal_mode = WAL")
    application_sql(site, site.run(build, f"dtss outbox --read-only {site.fixed}/app.db"))
    insert(site, REMOVED, name="removed", queue="shop", hold=True)
    task = outcome(site, url, REMOVED)["task_id"]
    site.run(build, f"dtss cancel {task} && dtss rm {task}")
    insert(site, REJECTED, nonsense=1)
    assert outcome(site, url, REJECTED)["rejected"]


def leave_row_waiting(site, build):
    """No scheduler may be running. The row has the name and queue of the one that waits in PostgreSQL."""
    site.run(build, "dtss store backup --path store.db backup.db")
    insert(site, WAITING, name="sql")


def check_outbox(site, url):
    assert outcome(site, url, REMOVED)["task_id"] and outcome(site, url, REJECTED)["rejected"]
    waiting = outcome(site, url, WAITING)["task_id"]
    assert site.get(url, f"tasks/{waiting}")["name"] == "sql"


def check_restores(site, build, *backups):
    """Restore each backup of the recorded store after the loss of all its files. Only the new rows become tasks."""
    insert(site, LATER, name="later")
    for backup in backups:
        site.run(build, f"rm -r store.db* && dtss store check {backup} && dtss store restore --path store.db {backup}")
        with site.scheduler(build, 0) as url:
            check_outbox(site, url)
            outcome(site, url, LATER)
            names = site.run(build, "dtss ls --cell 0 --columns name").split()
            assert names[0] == "done" and names[-2:] == ["sql", "later"] and "removed" not in names, names
