# SPDX-License-Identifier: MIT
"""The largest payload and result, on each kind of store and through another cell."""

import json
from typing import Any

import pytest

from cells import Cell, cell_of, deployment
from harness import WAIT_S, Postgres, cleanup, same, scenario, until
import dtss

pytestmark = pytest.mark.time_limit(720)

ARGUMENT = ("0123456789abcdef!" * 70000)[:2**20 - 64]
RESULT = (ARGUMENT * 3)[:2**21 - 2]  # JSON adds two quotes.


def connect(cell: Cell) -> Any:
    q = dtss.open(cell.link)
    cleanup.callback(q.close)
    q.task(name="grow")(lambda text: (text * 3)[:len(RESULT)])
    q.task(name="check")(lambda text: text == RESULT)
    return q


def survive_a_restart(store: str) -> None:
    cell = Cell(0, *(("--state-dir", "replica") if store.startswith("redis") else ()), store=store)

    def restart() -> None:
        if store != "memory":
            cell.stop()
            cell.start()
        until(cell.leads)

    until(cell.leads)
    q = connect(cell)
    grown = q.tasks["grow"].submit(ARGUMENT)
    checked = q.tasks["check"].submit(grown)
    restart()
    q.work(until_idle=True)
    restart()
    assert checked.result(timeout=WAIT_S) and grown.result(timeout=WAIT_S) == RESULT
    assert json.loads(cell.dtss("result", grown.id)) == RESULT


@scenario
@pytest.mark.parametrize("store", ["memory", "sqlite:jobs.db"])
def large_values_on_a_local_store(store: str) -> None:
    survive_a_restart(store)


@scenario
def large_values_on_postgres(database: Postgres) -> None:
    survive_a_restart(database.url)


@scenario
def large_values_on_redis(redis_url: str) -> None:
    survive_a_restart(redis_url)


@scenario
@pytest.mark.needs("raft")
def large_values_on_raft() -> None:
    survive_a_restart("raft:raft")


@scenario
def large_values_pass_through_another_cell() -> None:
    entry, home = deployment(2, {"default": "1"})
    q = connect(entry)
    grown = q.tasks["grow"].submit(ARGUMENT)
    same(cell_of(grown.id), 1)
    connect(home).work(until_idle=True)
    assert grown.result(timeout=WAIT_S) == RESULT
    for query in "", "?wait_ms=1000":  # A waiting request is relayed, and the other is forwarded.
        assert entry.call(f"/tasks/{grown.id}/result{query}") == RESULT
