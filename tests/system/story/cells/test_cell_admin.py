# SPDX-License-Identifier: MIT
"""dtss cell, dtss queue set --cells, and tokens across cells."""

import json
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

import pytest

from cells import Cell, cell_of, deployment
from harness import BUILD, Process, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)


def rows(cell, status=0):
    return [line.split("\t") for line in cell.spawn("cell", "ls").finish(status)[0].splitlines()]


def listed(cell, **options):
    return {int(task) for task in cell.dtss("ls", "--limit", 1000000, "--columns", "id", **options).split()}


@scenario
def a_cell_is_added_under_load():
    """Any failed request raises an exception, because these clients do not repeat one."""
    first, second, third = Cell(0), Cell(1), Cell(2)
    done, ids, clients = Event(), {}, []

    def submit(name, entry, queue):
        mine = ids[name] = []
        while not done.is_set():
            mine.append(entry.submit(queue=queue, **({"key": f"{name}{len(mine)}"} if len(mine) % 2 else {})))

    def progress():
        counts = {name: len(mine) for name, mine in ids.items()}
        until(lambda: any(client.done() and client.result() for client in clients) or
              (len(ids) == len(clients) and all(len(ids[name]) > counts.get(name, 0) + 10 for name in ids)))

    with ThreadPoolExecutor(4) as pool:
        try:
            clients += [pool.submit(submit, name, first, "default") for name in "ab"]
            progress()
            same(first.add(second), "added cell 1\n")
            first.dtss("queue", "set", "spread", "--cells", "0,1")
            clients += [pool.submit(submit, "c", second, "default"), pool.submit(submit, "d", second, "spread")]
            progress()
            same(second.add(third), "added cell 2\n")
            progress()
        finally:
            done.set()
    for client in clients:
        client.result()
    everything = [task for mine in ids.values() for task in mine]
    same(sorted(listed(third)), sorted(everything))
    same(third.submit(key="a1"), ids["a"][1])


@scenario
def unsuitable_cells_are_rejected():
    first, second = Cell(0), Cell(1)
    has(first.add(first, status=1), "it is the scheduler that received this command")
    has(first.add(Cell(0), status=1), "it is cell 0", "already has a cell with that number")
    has(second.add(first, status=1), "cell 1 is not part of a deployment")
    same(rows(first), [["0", "up", "0", "0", "0", "-", "*"]])
    first.add(second)
    has(first.add(Cell(1), "--force", status=1), "it is cell 1", "already has a cell with that number")
    other, foreign = Cell(0), Cell(2)
    other.add(foreign)
    has(first.add(foreign, status=1), "belongs to another deployment")
    busy = Cell(3)
    task = busy.submit()
    has(first.add(busy, status=1), "unfinished tasks, task keys or schedules of its own")
    busy.dtss("cancel", task)
    busy.dtss("schedule", "add", "s", "--every", "1h", "--", "true")
    has(first.add(busy, status=1), "of its own")
    busy.dtss("schedule", "rm", "s")
    first.add(busy)
    guarded = Cell(4, token="secret-of-cell-4")
    has(first.dtss("cell", "add", guarded.url, status=1), "--cell-token-file")
    wrong = cleanup.secret_file("wrong", "not-the-secret-of-cell-4")
    has(first.dtss("cell", "add", guarded.url, "--cell-token-file", wrong, status=1), "--cell-token-file")
    first.add(guarded)
    same(first.dtss("cell", "add", guarded.url), "cell 4 is already in the map\n")
    new = Cell(5)
    for known in second, guarded:
        has(first.dtss("cell", "add", f"{new.url},{known.url}", status=1), "the URLs lead to different cells")
    first.dtss("cell", "add", f"{new.url},http://127.0.0.1:{cleanup.reserve_port()}")
    has(first.dtss("cell", "add", f"http://127.0.0.1:{cleanup.reserve_port()}", status=1), "cannot add", "refused")
    same([row[:2] for row in rows(guarded)], [[number, "up"] for number in "01345"])


@scenario
def mistakes_are_explained():
    first = Cell(0)
    has(first.dtss("queue", "set", "q", "--cells", "1", status=1), "has only cell 0")
    has(first.dtss("cell", "rm", "one", status=2), "expected a cell number")
    for cells in "", "0,", "0,x", "256":
        has(first.dtss("queue", "set", "q", "--cells", cells, status=2), "expected cell numbers")
    for url in "cell1", "file.db", "http://a/path", "http://a,https://b", "http://a,", "http://user@a":
        has(first.dtss("cell", "add", url, status=1), "url: ")
    has(first.dtss("cell", "add", first.url, "--cell-token-file", "absent", status=2), "--cell-token-file", "absent")
    for path, body in [("/cells", {}), ("/cells/256/remove", {}), ("/queues/q/cells", {"cells": []}),
                       ("/queues/q/cells", {"cells": [256]}), ("/cells/1/remove", {"now": True})]:
        same(first.request(path, body).status, 400)
    same(first.call("/cells")["version"], 0)


@scenario
def a_queue_moves_and_its_old_cell_is_removed():
    first, second, third = deployment(3)
    same(second.spawn("queue", "set", "mail", "--cells", "2", "--concurrency", "3").finish()[1], "")
    first.dtss("queue", "set", "mail", "--max-priority", "4")
    task = first.submit(queue="mail", key="k")
    first.dtss("schedule", "add", "s", "--every", "1h", "--queue", "mail", "--", "true")
    same(rows(second), [["0", "up", "0", "0", "0", first.url, "*"], ["1", "up", "0", "0", "0", second.url, "-"],
                        ["2", "up", "0", "1", "1", third.url, "mail"]])
    has(first.dtss("queue", "set", "mail", "--cells", "1", "--weight", "2", status=1),
        "unfinished tasks in cell 2: 1", "the queue's limits and weight were not changed")
    first.dtss("cancel", task)
    has(first.dtss("queue", "set", "mail", "--cells", "1", status=1), "cell 2 has schedules")
    first.dtss("schedule", "rm", "s")
    has(first.spawn("queue", "set", "mail", "--cells", "1").finish()[1], "cell 2 still has task keys", "for up to ")
    same([(queue["concurrency"], queue.get("weight")) for queue in first.call("/queues")["queues"]], [(3, None)])
    has(first.dtss("submit", "--queue", "mail", "--priority", "5", "true", status=1), "at most 4 (the queue's cap)")
    until(lambda: first.request("/tokens", {"name": "ann", "role": "submitter", "user": "a1"}).status == 201)
    same(second.submit(queue="mail", key="k"), task)
    has(first.dtss("cell", "rm", "2", status=1), "may hold task keys", "--force")
    same(third.dtss("cell", "rm", "2", "--force"), "removed cell 2\n")
    has(third.dtss("submit", "true", status=1), "cell 2 was removed")
    same(third.request("readyz").status, 503)
    has(first.dtss("show", task, status=1), "cell 2 was removed")
    has(first.dtss("submit", "--after", task, "true", status=1), "was in cell 2, which was removed")
    same(cell_of(first.submit(queue="mail", key="k")), 1)
    same([(entry["action"], entry["object"]) for entry in first.call("/audit")["entries"]
          if entry["action"] in ("cell.add", "cell.remove", "queue.place")],
         [("cell.add", f"1 {second.url}"), ("cell.add", f"2 {third.url}"), ("queue.place", "mail cell 2"),
          ("queue.place", "mail cell 1"), ("cell.remove", "2")])
    first.dtss("queue", "set", "other", "--cells", "1")
    first.dtss("queue", "set", "other", "--cells", "none")
    same(cell_of(first.submit(queue="other")), 0)


@scenario
def the_queue_of_a_lost_cell_stays_paused():
    first, second = deployment(2, {"far": "1", "both": "0,1"})
    first.dtss("queue", "set", "far", "--max-priority", "4")
    first.dtss("queue", "pause", "far")
    second.kill()
    notes = first.spawn("cell", "rm", "1", "--force").finish()[1]
    has(notes, "unfinished tasks, schedules, finished tasks, workflow runs, usage and audit entries",
        "the queue far moves to cell 0 and is paused")
    assert "both" not in notes, notes
    first.kill()
    first.start()
    assert "paused" not in first.dtss("why", first.submit(queue="both"))
    submit = "submit", "--queue", "far", "--priority", "9", "true"
    has(first.dtss(*submit, status=1), "lost its caps", "dtss queue resume")
    first.add(Cell(2))
    has(first.dtss("queue", "set", "far", "--cells", "2", status=1), "lost its caps")
    first.dtss("queue", "set", "far", "--max-priority", "4")
    has(first.dtss(*submit, status=1), "lost its caps")
    first.dtss("queue", "resume", "far")
    has(first.dtss(*submit, status=1), "at most 4")
    first.dtss("queue", "pause", "far")
    has(first.dtss("why", first.submit(queue="far")), "paused")


@scenario
@pytest.mark.needs("tls")
def a_denied_signal_names_the_reason():
    first, second = deployment(2, {"far": "1"}, token="a" * 32)
    token = first.dtss("token", "create", "t", "--role", "submitter", "--queue", "far").strip()
    first.dtss("schedule", "add", "s", "--on-signal", "go", "--", "true", token=token)
    first.dtss("token", "revoke", "t")
    token = first.dtss("token", "create", "t", "--role", "submitter", "--queue", "near").strip()
    for cell in first, second:
        error = cell.dtss("signal", "go", token=token, status=1)
        has(error, "permission denied", "delivered in cell 0, but cell 1 refused", 'queue "far"')
        assert "again" not in error and "repeat" not in error, error


@scenario
def a_removal_replaces_the_secret():
    first, second, third = deployment(3, {"far": "1"}, token="a" * 32)
    third.kill()
    first.dtss("cell", "rm", "2", "--force")
    second.kill()
    second.start()
    same(cell_of(first.dtss("submit", "--queue", "far", "true")), 1)
    same(cell_of(second.dtss("submit", "true")), 0)
    third.start()  # Cell 0 rejects its secret, and so tells it that it was removed.
    until(lambda: "cell 2 was removed" in third.request("/tasks").text)
    has(first.dtss("cell", "add", third.url, status=1), "--cell-token-file")
    first.add(third)
    until(lambda: third.sees(0, 1, 2))


@scenario
def addresses_can_change():
    first, second = deployment(2, {"far": "1"})
    task = first.submit(queue="far")
    second.kill()
    second = Cell(1, store=second.store)
    same(first.add(second), "changed the address of cell 1\n")
    same(first.add(second), "cell 1 is already in the map\n")
    same(first.call(f"/tasks/{task}")["queue"], "far")
    has(first.add(second, "--own-url", "http://elsewhere", status=1), "the URL of cell 0 is already")
    first.kill()
    first = Cell(0, store=first.store)
    first.add(first)
    same([row[5] for row in rows(second)], [first.url, second.url])


@scenario
def differing_settings_are_reported():
    first, second = deployment(2, {"mail": "0,1"})
    first.dtss("limit", "set", "db", "--concurrency", "2")
    first.dtss("submit", "--concurrency", "db=5", "true")
    changes = [("queue", "pause", "mail"), ("limit", "set", "db", "--concurrency", "7"),
               ("limit", "set", "api", "--rate", "1/s")]
    second.kill()
    for process in [first.spawn(*change) for change in changes]:
        has(process.finish(1)[1], "was changed in cell 0, but not confirmed by cell 1")
        assert "retrying" not in process.err.read_text()
    second.start()
    for cell in first, second:
        until(lambda: cell.sees(0, 1))
        has(cell.dtss("queue", "ls", status=1), 'the queue "mail" has different settings in cell 1')
        has(cell.dtss("limit", "ls", status=1), 'the key "db" has different', 'the key "api" has different')
    has(first.dtss("queue", "ls", "--cell", "0"), "paused")
    for change in changes:
        second.dtss(*change)
    for kind in "queue", "limit":
        same(first.spawn(kind, "ls").finish()[1], "")


@scenario
@pytest.mark.needs("tls")
def tokens_are_valid_in_all_cells():
    first, second, third = Cell(0), Cell(1), Cell(2)
    early = first.dtss("token", "create", "early", "--role", "submitter", "--queue", "far").strip()
    Path("own.token").write_text(third.dtss("token", "create", "own", "--role", "admin"))
    has(first.add(third, status=1), "it requires one of its own admin tokens")
    has(first.add(third, "--cell-token-file", "own.token", status=1), "it has stored tokens")
    first.add(second)
    first.dtss("queue", "set", "far", "--cells", "1")
    same(cell_of(second.submit(early, queue="far")), 1)
    same(second.request("/tasks", {"argv": ["true"], "queue": "near"}, token=early).status, 403)
    invitation = second.call("/invitations", {})["token"]
    worker = second.call("/join", {"name": "w"}, token=invitation)["token"]
    same(first.request("/join", {"name": "again"}, token=invitation).status, 401)
    second.agent("w", token=worker)
    late = second.dtss("token", "create", "late", "--role", "submitter").strip()
    parent = first.submit(late, queue="far", argv=[str(BUILD / "dtss"), "submit", "--queue", "near", "true"])
    first.dtss("wait", parent)
    child = first.call(f"/tasks/{int(first.dtss('logs', parent))}")
    same((cell_of(child["id"]), child["owner"]), (0, "late"))
    same([entry["action"] for entry in first.call("/audit")["entries"] if entry["object"] == "late"], ["token.create"])
    second.dtss("token", "revoke", "early")
    same([cell.request("/whoami", token=early).status for cell in (first, second)], [401, 401])
    second.kill()
    has(first.dtss("token", "revoke", "late", status=1), "is revoked, but", "cell 1 is unreachable")
    out, err = first.spawn("token", "create", "last", "--role", "reader").finish(1)
    has(err, "cell 1")
    same(rows(first, 1)[1][:2], ["1", "unreachable"])
    second.start()
    until(lambda: second.request("/whoami", token=out.strip()).status == 200)
    same(second.request("/whoami", token=late).status, 401)


@scenario
@pytest.mark.needs("tls")
def a_token_acts_for_its_owner_in_all_cells():
    first, second = deployment(2, {"far": "1"})
    team, eve = (first.call("/tokens", {"name": name, "role": "submitter"})["token"] for name in ("team", "eve"))
    ann, review = (second.call("/tokens", {"name": name, "role": role, "owner": "team"})
                   for name, role in (("ann", "submitter"), ("review", "reader")))
    same((ann["owner"], review["owner"]), ("team", "team"))
    ann, review = ann["token"], review["token"]
    same(first.call("/whoami", token=ann), {"name": "team", "role": "submitter", "actor": "ann"})
    task, foreign = first.submit(ann, queue="far"), first.submit(eve, queue="far")
    same((cell_of(task), first.call(f"/tasks/{task}", token=team)["owner"]), (1, "team"))
    entries = first.call("/audit")["entries"]
    same([entry["actor"] for entry in entries if entry["action"] == "task.submit"], ["ann", "eve"])
    same([first.request(f"/tasks/{one}", token=review).status for one in (task, foreign)], [200, 404])
    schedule = {"name": "s", "cron": "@yearly", "task": {"argv": ["true"], "queue": "far"}}
    same(first.request("/schedules?dry_run=1", schedule, token=review).status, 200)
    same(first.request("/schedules", schedule, token=review).status, 403)
    second.dtss("token", "revoke", "team")
    same([cell.request("/whoami", token=ann).status for cell in (first, second)], [401, 401])


def store(*arguments):
    return Process("dtss", "store", *arguments).finish()[1]


@scenario
@pytest.mark.needs("tls")
def restored_cells_are_accepted_on_request():
    first, second = deployment(2, {"far": "1"})
    token = first.dtss("token", "create", "old", "--role", "reader").strip()
    task = first.submit(queue="far")
    files = [cell.store.removeprefix("sqlite:") for cell in (first, second)]
    for file in files:
        store("backup", "--path", file, f"{file}.backup")
    first.dtss("token", "revoke", "old")
    first.dtss("queue", "set", "new", "--cells", "1")

    first.kill()
    store("restore", "--path", files[0], f"{files[0]}.backup")
    first.start()
    until(lambda: first.request("/whoami", token=token).status == 401)
    has(first.dtss("token", "create", "x", "--role", "reader", status=1), "cell 0 was restored")
    has(first.add(Cell(2), status=1), "cell 0 was restored")
    has(first.dtss("cancel", task, status=1), "cell 0 was restored or replaced")
    same([row[1] for row in rows(first, status=1)], ["restored", "unreachable"])
    has(first.add(first, status=1), "add --force")
    same(first.add(first, "--force"), "accepted the store of cell 0\n")
    same(rows(second)[1][6], "far,new")

    warnings = store("restore", "--path", "twin.db", f"{files[1]}.backup")
    has(warnings, "cell add --force")
    same(warnings.count("warning"), 1)
    twin = Cell(1, store="sqlite:twin.db")
    for command in ("submit", "true"), ("token", "create", "x", "--role", "admin"), ("cell", "ls"):
        has(twin.dtss(*command, status=1), "cell 1 was restored or replaced", "add --force")
    same(twin.dtss("cell", "ls", status=1).count("add --force"), 1)
    has(twin.add(twin, "--force", status=1), "cell 1 was restored or replaced")
    until(lambda: "cell 1 has a restored or replaced store" in twin.process.err.read_text())
    has(first.add(twin, status=1), "add --force")
    has(first.add(twin, "--force", status=1), f"still running at {second.url}")
    second.kill()
    until(lambda: first.request("/cells", {"url": twin.url, "force": True}).status == 200)
    same(first.call(f"/tasks/{task}")["queue"], "far")
    same(twin.request("/whoami", token=token).status, 401)
    same(cell_of(twin.submit()), 0)
    second.start()
    has(second.dtss("submit", "true", status=1), "cell 1 was restored or replaced")


@scenario
@pytest.mark.needs("tls")
def a_backup_with_an_old_secret_is_accepted():
    first, second, third = deployment(3, {"far": "1"}, token="a" * 32)
    files = {cell: cell.store.removeprefix("sqlite:") for cell in (first, second)}
    for file in files.values():
        store("backup", "--path", file, f"{file}.backup")
    bob = first.dtss("token", "create", "bob", "--role", "reader").strip()
    has(first.spawn("cell", "rm", "2").finish()[1], "back up the remaining cells")
    third.kill()

    def restore(cell):
        cell.kill()
        store("restore", "--path", files[cell], f"{files[cell]}.backup")
        cell.start()

    restore(second)
    until(lambda: "cell 1 was removed" in second.request("/tasks").text)
    has(second.dtss("cell", "ls", status=1), "or restored from a backup", "--cell-token-file", "--force")
    first.add(second, "--force")
    same(cell_of(second.dtss("submit", "true")), 0)

    restore(first)
    has(first.add(first, "--force", status=1), "cells 1,2")
    first.add(second, "--force")
    until(lambda: first.sees(0, 1) and second.sees(0, 1))
    same([row[0] for row in rows(first)], ["0", "1"])
    same(first.request("/whoami", token=bob).status, 200)
    first.dtss("token", "revoke", "bob")


@scenario
@pytest.mark.needs("tls")
def a_restored_cell_fetches_the_revocations():
    first, second = deployment(2)
    token = first.dtss("token", "create", "olga", "--role", "admin").strip()
    file = second.store.removeprefix("sqlite:")
    store("backup", "--path", file, "backup")
    first.dtss("token", "revoke", "olga")
    second.kill()
    for suffix in "", "-wal", "-shm":  # The restore would take the revocation from the store that it replaces.
        Path(file + suffix).unlink(missing_ok=True)
    store("restore", "--path", file, "backup")
    first.freeze()
    second.start()
    has(second.dtss("token", "create", "x", "--role", "reader", token=token, status=1), "cell 1 was restored")
    first.thaw()
    until(lambda: second.request("/whoami", token=token).status == 401)


@scenario
@pytest.mark.needs("tls")
def dtss_up_honours_dtss_token():
    env = {"XDG_STATE_HOME": str(Path("state").resolve()), "PATH": f"{BUILD}:{os.environ['PATH']}"}

    def dtss(*arguments, token="", status=0):
        return Process("dtss", *arguments, env={**env, "DTSS_TOKEN": token}).finish(status)

    dtss("up", "--listen", "127.0.0.1:0")
    cleanup.callback(dtss, "down", token="of-another-scheduler")
    for token in "of-another-scheduler", "dtss_" + "0" * 64:
        has(dtss("submit", "true", token=token, status=1)[1], "rejected the token in DTSS_TOKEN", "unset it")
    same(dtss("ls"), ("", ""))
    same(dtss("ls", token=Path("state/dtss/token").read_text()), ("", ""))
    same(dtss("ls", "--token-file", "state/dtss/token", token="of-another-scheduler"), ("", ""))
    alice = dtss("token", "create", "alice", "--role", "submitter")[0]
    dtss("run", "--", "env", "-u", "DTSS_URL", BUILD / "dtss", "submit", "--hold", "true", token=alice)
    same(dtss("ls", "--columns", "owner"), ("alice\nalice\n", ""))
    dtss("token", "revoke", "alice")
    for token in alice, "of-another-scheduler":
        has(dtss("ls", token=token, status=1)[1], "rejected the token")


@scenario
@pytest.mark.needs("tls")
def the_manual_grows_one_cell_to_two():
    """The machines are two home directories, and their names are two ports."""
    ports = {"east": cleanup.reserve_port(), "west": cleanup.reserve_port()}

    def dtss(machine, *arguments):
        home = Path(machine).resolve()
        env = {"XDG_CONFIG_HOME": str(home / "config"), "XDG_STATE_HOME": str(home / "state"),
               "PATH": f"{BUILD}:{os.environ['PATH']}"}
        return Process("dtss", *arguments, env=env).finish()[0]

    def init(machine, *options):
        dtss(machine, "cluster", "init", "--host", "127.0.0.1", "--port", ports[machine], *options)
        if options:
            cleanup.callback(dtss, machine, "down")

    for machine in ports:
        Path(machine, "config/dtss").mkdir(0o700, parents=True)
    init("east", "--start")
    old = int(dtss("east", "submit", "true"))
    for name in "ca.pem", "ca.key":
        shutil.copy(f"east/config/dtss/{name}", "west/config/dtss")
    init("west")
    with open("west/config/dtss/dtssd.conf", "a") as config:
        config.write("cell = 1\n")
    init("west", "--start")
    dtss("east", "cell", "add", f"https://127.0.0.1:{ports['west']}",
         "--cell-token-file", "west/config/dtss/admin.token")
    has(dtss("west", "cluster", "invite"), f"--join 'https://127.0.0.1:{ports['west']}")
    dtss("east", "queue", "set", "mail", "--cells", "1")
    new = int(dtss("east", "submit", "--queue", "mail", "true"))
    same(cell_of(new), 1)
    for machine in ports:
        same({task["id"] for task in json.loads(dtss(machine, "ls", "--json"))["tasks"]}, {old, new})


@scenario
def the_map_survives_a_failover(database):
    options = {"store": database.url, "config": "lead_ms = 2000\n"}
    leader = Cell(0, **options)
    until(leader.leads)
    standby, second, third = Cell(0, **options), Cell(1), Cell(2)
    until(lambda: len(leader.call("/cluster")["members"]) == 2)
    leader.add(second)
    task = second.submit()
    leader.kill()
    until(standby.leads)
    until(lambda: second.sees(0, 1))
    second.add(third)
    same(third.call(f"/tasks/{task}")["id"], task)


def restore_dump(database):
    database.control("psql", "-1", "-c", "SET client_min_messages = error", "-c", "DROP SCHEMA dtss CASCADE",
                     "-f", "dump.sql")


@scenario
@pytest.mark.needs("tls")
def a_revocation_after_a_postgres_restore_lasts(database):
    first, second = Cell(0, store=database.url, config="lead_ms = 2000\n"), Cell(1)
    until(first.leads)
    first.add(second)
    tokens = {name: first.dtss("token", "create", name, "--role", "reader").strip() for name in ("bob", "carol")}
    database.control("dump", "-n", "dtss", "-f", "dump.sql")
    first.dtss("token", "revoke", "bob")
    tokens["dave"] = first.dtss("token", "create", "dave", "--role", "reader").strip()
    second.kill()
    first.kill()
    restore_dump(database)
    first.start()
    until(first.leads)
    has(first.dtss("token", "revoke", "carol", status=1), "is revoked, but")
    has(first.dtss("token", "create", "erin", "--role", "reader", status=1), "cell 1 may have changes")
    second.start()
    for cell in first, second:
        until(lambda: [cell.request("/whoami", token=t).status for t in tokens.values()] == [401, 401, 200])
    first.dtss("token", "create", "erin", "--role", "reader")


@scenario
def cell_0_is_accepted_after_an_agent_has_proven_a_loss(database):
    """The proof changes the identity of the store while its scheduler leads."""
    first, second = Cell(0, store=database.url, config="lead_ms = 2000\n"), Cell(1)
    until(first.leads)
    first.add(second)
    first.agent("worker")
    first.dtss("run", "--", "true")
    database.control("dump", "-n", "dtss", "-f", "dump.sql")
    first.dtss("run", "--", "true")
    first.kill()
    restore_dump(database)
    first.start()
    until(lambda: "has a restored or replaced store" in first.process.err.read_text())
    first.spawn("cell", "add", "--force", first.url).wait()
    until(lambda: first.sees(0, 1) and second.sees(0, 1))
    until(lambda: first.spawn("token", "create", "erin", "--role", "reader").wait() == 0)


@scenario
@pytest.mark.parametrize("number", [0, 1])
def later_standbys_are_learned(database, number):
    """Either cell gets a standby after the cells were joined, and then loses its leader."""
    options = {"store": database.url, "config": "lead_ms = 2000\n"}
    leader, other = Cell(number, **options), Cell(1 - number)
    until(leader.leads)
    (other if number else leader).add(leader if number else other)
    standby = Cell(number, **options)

    def knows(scheduler):
        return other.sees(0, 1) and scheduler.url in other.call("/cells")["cells"][number]["url"].split(",")

    until(lambda: knows(standby))
    leader.kill()
    until(lambda: other.sees(0, 1))
    standby.kill()
    unknown = Cell(number, **options)
    until(lambda: knows(unknown))
