# SPDX-License-Identifier: MIT
"""One cell with the largest task IDs, on each kind of store."""

from pathlib import Path

import pytest

from cells import Cell, cell_of
from harness import Process, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

LAST = 255
FIRST_ID = (LAST << 40) + 1


def work(cell):
    """Runs tasks whose IDs appear in other tasks, and returns the first one."""
    agent = cell.agent("worker")
    parent = cell.submit(argv=["sh", "-c", "echo $DTSS_TASK; echo 42 >$DTSS_RESULT"])
    child = cell.submit(after=[parent], argv=["sh", "-c", "cat $DTSS_RESULTS/*"])
    array = cell.submit(array="0-1", argv=["sh", "-c", "echo $DTSS_ARRAY_TASK"])
    cell.dtss("wait", child, array)
    same(cell.dtss("logs", child), "42\n")
    same(cell.dtss("logs", array + 2), f"{array}\n")
    same(cell.dtss("retry", parent).split()[0], str(array + 3))
    cell.dtss("wait", array + 3)
    agent.stop()
    return parent


def has_history(cell, parent):
    same(cell.dtss("logs", parent), f"{parent}\n")
    same([task["id"] for task in cell.call(f"/tasks?depends_on={parent}")["tasks"]], [parent + 1])


def is_refused(store, *options):
    """A scheduler without --cell is in cell 0."""
    _, err = Process("dtssd", "--store", store, "--listen", "127.0.0.1:0", *options).finish(1)
    has(err, f"the store belongs to cell {LAST}, not to cell 0; start dtssd with --cell {LAST}")


@scenario
def an_sqlite_store_keeps_its_cell():
    cell = Cell(LAST, store="sqlite:jobs.db")
    same(work(cell), FIRST_ID)
    cell.kill()
    is_refused(cell.store)
    has(Process("dtss", "--path", "jobs.db", "ls").finish(2)[1], f"belongs to cell {LAST}")
    has(Process("dtss-sim", "replay", "--plain", "jobs.db.trace").finish()[0], "digest=")
    cell.start()
    has_history(cell, FIRST_ID)
    same(cell.submit(), FIRST_ID + 6)


@scenario
def a_backup_keeps_its_cell():
    cell, other = Cell(LAST, store="sqlite:jobs.db"), Cell(0, store="sqlite:other.db")
    task = cell.submit()
    other.submit()
    Process("dtss", "store", "backup", "--path", "jobs.db", "backup.db").finish()
    cell.stop()
    other.stop()
    _, err = Process("dtss", "store", "restore", "--path", "other.db", "backup.db").finish(1)
    has(err, f"the store belongs to cell 0, but the backup is from cell {LAST}")
    other.start()
    same(other.submit(), 2)
    Process("dtss", "store", "restore", "--path", "jobs.db", "backup.db").finish()
    cell.start()
    same(cell.call(f"/tasks/{task}")["state"], "ready")
    later = cell.submit()
    assert cell_of(later) == LAST and later > task + 100_000_000, later


@scenario
def a_bad_cell_number_is_rejected():
    for number in "256", "-1", "1x", "":
        has(Process("dtssd", "--store", "memory", f"--cell={number}").finish(2)[1], "expected a number from 0 to 255")
    has(Process("dtssd", "--for", "jobs.db", "--cell", "1").finish(2)[1], "--cell cannot be used with --for")
    same(cell_of(Cell(3, store="memory", config="cell = 7").submit()), 3)


@scenario
def an_older_agent_is_rejected():
    heartbeat = {"name": "w1", "incarnation": 1, "number": 1, "max_tasks": 4, "tags": ["gpu"]}  # It states no release.
    path = f"/workers/{heartbeat['name']}/poll"
    Cell(0, store="memory").call(path, heartbeat)
    response = Cell(1, store="memory").request(path, heartbeat)
    same(response.status, 400)
    has(response.text, "cell 1 needs agents of release 0.3 or later")


def move_to(store):
    options = ("--state-dir", "replica") if store.startswith("redis") else ()
    cell = Cell(LAST, store="sqlite:jobs.db")
    work(cell)
    cell.stop()
    Process("dtss", "store", "copy", "jobs.db", store).finish()
    cell = Cell(LAST, *options, store=store)
    until(cell.leads)
    has_history(cell, FIRST_ID)
    has_history(cell, work(cell))
    cell.stop()
    is_refused(store, *options, "--listen", f"127.0.0.1:{cell.port}")
    cell.start()
    until(cell.leads)
    same(cell.submit(), FIRST_ID + 12)


@scenario
def a_cell_moves_to_postgres(database):
    move_to(database.url)


@scenario
def a_cell_moves_to_redis(redis_url):
    move_to(redis_url)


@scenario
@pytest.mark.needs("raft")
def a_cell_moves_to_raft():
    move_to("raft:raft")


@scenario
def dtss_up_grows_to_postgres_and_two_cells(database):
    """The steps of "Starting from dtss up" in dtss_cells(7)."""
    def dtss(*arguments):
        return Process("dtss", *arguments, env={"XDG_STATE_HOME": str(Path("state").absolute())}).finish()[0].strip()

    cleanup.callback(dtss, "down")
    dtss("up", "--listen", f"127.0.0.1:{cleanup.reserve_port()}", "--container-engine", "none")
    same(dtss("run", "echo", "on SQLite"), "on SQLite")
    held = dtss("submit", "--hold", "echo", "moved")
    dtss("down")
    dtss("store", "copy", "state/dtss/dtssd.db", database.url)
    Path("dtssd.conf").write_text(f"store = {database.url}\n")
    dtss("up", "--config", "dtssd.conf")
    Path("state/dtss/dtssd.db").rename("old.db")
    dtss("release", held)
    dtss("wait", held)

    second = Cell(1)
    second.agent("second")
    dtss("cell", "add", second.url)
    dtss("queue", "set", "renders", "--cells", "1")
    remote = dtss("submit", "--queue", "renders", "echo", "in cell 1")
    same(cell_of(remote), 1)
    dtss("wait", remote)
    for ask in dtss, second.dtss:
        same([ask("logs", task).strip() for task in (1, held, remote)], ["on SQLite", "moved", "in cell 1"])
        same({row.split()[0] for row in ask("ls").splitlines()}, {"1", held, remote})
