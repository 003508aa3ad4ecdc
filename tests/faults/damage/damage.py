# SPDX-License-Identifier: MIT
"""Seeded damage to files, and a workload whose acknowledged results must survive it."""
import contextlib
import os
import random
import re
import sqlite3

import harness
from harness import until
from rig import flip, overwrite

SEED, ROUNDS = os.environ.get("SEED") or "1", int(os.environ.get("ROUNDS") or 1)
HARMS = "flip", "zero", "truncate", "delete"
SECTOR, BLOCK = 512, 4096
RESULT = b"271828182846"
REPORT = r"error: .*(damaged|corrupt|not a store|is not the log of|has format \d+|restore the store file)"


class Image:
    """The files of a directory at one moment. Every file must be of a known kind, so that new kinds get tested too."""

    def __init__(self, root, kinds):
        self.root, self.kinds = root, kinds
        self.files = {str(p.relative_to(root)): (p.read_bytes().rstrip(b"\0"), p.stat())
                      for p in sorted(root.rglob("*")) if p.is_file()}
        assert [name for name in self.files if not any(re.fullmatch(kind, name) for kind in kinds.values())] == []

    def restore(self):
        """A lock file keeps its inode, or an agent would take its directory for a clone."""
        for path in list(self.root.rglob("*")):
            if path.is_file() and path.suffix != ".lock":
                path.unlink()
        for name, (data, status) in self.files.items():
            path = self.root / name
            path.parent.mkdir(0o700, parents=True, exist_ok=True)
            path.touch(status.st_mode)
            path.write_bytes(data)
            os.truncate(path, status.st_size)

    def damage(self, kind, harm, number):
        """Restore the files, and damage one of them. Return its path."""
        names = [name for name in self.files if re.fullmatch(self.kinds[kind], name)]
        generator = random.Random(f"{SEED} {kind} {harm} {number}")
        self.restore()
        path = self.root / generator.choice([name for name in names if self.files[name][0]] or names)
        damage(path, harm, generator)
        return path


def damage(path, harm, generator):
    """Aim at the sectors that hold data, and not at preallocated space or filler."""
    data = path.read_bytes().rstrip(b"\0")
    sectors = [at for at in range(0, len(data), SECTOR) if len(set(data[at:at + SECTOR])) > 1]
    start = generator.choice(sectors or [0])
    offset = generator.randrange(start, max(min(start + SECTOR, len(data)), 1))
    print(f"SEED={SEED}: {harm} {path.name} at byte {offset} of {len(data)}")
    if harm == "delete":
        path.unlink()
    elif harm == "truncate" or not data:
        os.truncate(path, offset)
    elif harm == "flip":
        flip(path, offset, generator.randrange(8))
    else:
        size = generator.choice((SECTOR, BLOCK))
        start = offset // size * size
        overwrite(path, start, bytes(min(size, path.stat().st_size - start)))


def cases(kinds):
    """An empty lock file can only be deleted."""
    return [(kind, harm, number) for kind in kinds for harm in HARMS for number in range(ROUNDS)
            if (harm == "delete" or kind != "lock")]


def start_agent(site, members, *options):
    return harness.start_agent("--server", ",".join(m.url for m in members), "--name", "worker", "--work-dir",
                               site.path / "agent", "--queues", "default", *options, site=site, log="agent")


def ask(site, members, path, body=None, method="POST"):
    """Repeat the request through changes of the leader, and return its JSON."""
    key = {"Idempotency-Key": os.urandom(8).hex()} if body else {}

    def attempt():
        status, response = site.leader(members).probe("/" + path, body, method=method, headers=key)
        assert status in (0, 200, 201, 307, 503), response
        return status in (200, 201) and [response]

    return until(attempt, path)[0]


def add_tasks(site, members, count, queue="waiting"):
    """Return their IDs. Each task has a commit of its own."""
    tasks = [{"name": f"task{i}", "queue": queue, "argv": ["seq", str(100 + i)], "labels": {"number": str(i)}}
             for i in range(count)]
    return [ask(site, members, "tasks", task)["id"] for task in tasks]


def add_finished_tasks(site, members, count):
    ids, agent = add_tasks(site, members, count, "default"), start_agent(site, members)
    for task in ids:
        until(lambda: ask(site, members, f"tasks/{task}", method="GET")["state"] == "succeeded", "it succeeds")
    agent.stop(None)
    return ids


def add_result(site, members):
    """Run a task whose result, and nothing else in the store, contains RESULT. Return its ID."""
    spec = {"argv": ["sh", "-c", 'echo $((271828182845 + 1)) >"$DTSS_RESULT"']}
    task, agent = ask(site, members, "tasks", spec)["id"], start_agent(site, members)
    until(lambda: ask(site, members, f"tasks/{task}", method="GET")["state"] == "succeeded", "it succeeds")
    agent.stop(None)
    return task


def damage_result(path):
    """SQL reaches the cache of a running scheduler, which a write to the file would not."""
    with contextlib.closing(sqlite3.connect(path, timeout=60)) as db, db:
        (data,), = db.execute("SELECT data FROM log WHERE instr(data, ?)", [RESULT])
        db.execute("UPDATE log SET data = ? WHERE data = ?", [data.replace(RESULT, b"3" + RESULT[1:]), data])


def get_result(member, task):
    return member.probe(f"/tasks/{task}/result", decode=bytes)


def add_snapshot(site, members):
    filler = [{"argv": ["true"], "queue": "filler", "env": {"A": "x" * 100000}}] * 12
    while not all(any((m.dir / "log").glob("snapshot-*")) for m in members):
        ask(site, members, "tasks", filler)
        ask(site, members, "tasks/cancel?queue=filler")
        ask(site, members, "tasks/remove?queue=filler")


def read(member, ids):
    """
    Return each task (None: it is missing), the list, which has no checksum in an SQLite file, and the output.
    Return None if the member does not respond to all of that.
    """
    tasks = {task: member.probe(f"/tasks/{task}") for task in ids}
    output = [member.probe(f"/tasks/{task}/log", decode=bytes) for task in ids
              if tasks[task][1].get("attempts")]
    status, page = member.probe("/tasks?limit=100")
    if {status for status, _ in [*tasks.values(), *output]} - {200, 404} or status != 200:
        return None
    return ({task: body if status == 200 else None for task, (status, body) in tasks.items()},
            [task["id"] for task in page["tasks"] if task["id"] in ids], output)


def read_cluster(site, members, ids):
    return until(lambda: read(site.leader(members), ids), "the tasks can be read")


def assert_reported(member):
    """It has exited, and not through a crash."""
    assert member.wait() == 1, member.log()
    assert re.search(REPORT, member.log())


def kill_all(members):
    for member in members:
        if member.process:
            member.kill()
        print(member.log())
        member.site.write(f"{member.name}.log", "")
