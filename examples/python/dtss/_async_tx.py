# SPDX-License-Identifier: MIT
"""
asubmit() with an async connection of SQLAlchemy or psycopg as tx=. Neither library is imported.

A helper thread prepares the job, because that may wait for the scheduler. With PostgreSQL, only the caller's coroutine
sends statements, so a cancelled call cannot add its job to a later transaction. aiosqlite runs its calls in order.
"""
from __future__ import annotations

import sys
from typing import Any, Callable, Tuple, TypeVar, cast

from ._exceptions import BadTransaction
from ._interrupt import aside
from ._postgres import IN_TRANSACTION, Draft
from ._step_tx import note_submit, note_write, outside_steps

R = TypeVar("R")
DRIVERS = ("aiosqlite", "asyncpg", "psycopg")


def is_async(tx: Any) -> bool:
    orm, psycopg = sys.modules.get("sqlalchemy.ext.asyncio"), sys.modules.get("psycopg")
    return bool((orm and isinstance(tx, (orm.AsyncSession, orm.async_scoped_session, orm.AsyncConnection)))
                or (psycopg and isinstance(tx, psycopg.AsyncConnection)))


async def begin(tx: Any) -> Tuple[Any, Any]:
    """Return SQLAlchemy's connection, which is then in a transaction, or None; and the driver's connection."""
    if hasattr(tx, "pgconn"):
        note_submit(tx)
        return None, tx
    connection = tx if hasattr(tx, "sync_connection") else await tx.connection()
    if connection.dialect.driver not in DRIVERS:
        raise BadTransaction(f"the driver {connection.dialect.driver} is not supported; use {', '.join(DRIVERS)}")
    if not connection.in_transaction():
        await connection.begin()
    note_write(connection.sync_connection)
    return connection, (await connection.get_raw_connection()).driver_connection


async def first_row(connection: Any, driver: Any, sql: str, *values: Any) -> Tuple[Any, ...]:
    """Run a statement on PostgreSQL, and raise BadTransaction if it was not part of a transaction."""
    if connection is None:
        psycopg = sys.modules["psycopg"]
        async with psycopg.AsyncCursor(driver, row_factory=psycopg.rows.tuple_row) as cursor:
            row = await (await cursor.execute(sql, values, prepare=False)).fetchone()
    else:
        if connection.dialect.paramstyle == "numeric_dollar":
            sql %= tuple(f"${at + 1}" for at in range(len(values)))
        row = (await connection.exec_driver_sql(sql, values)).one()
    if not (driver.info.transaction_status == IN_TRANSACTION if hasattr(driver, "pgconn")
            else driver.is_in_transaction()):
        raise BadTransaction("the connection is in autocommit mode and has no open transaction; begin one first")
    return tuple(row)


async def submit(outboxes: Any, tx: Any, submit_with: Callable[[Any], R]) -> R:
    """Call submit_with(a stand-in for tx) in another thread, and store its job in the transaction."""
    connection, driver = await begin(tx)
    if connection is not None and connection.dialect.driver == "aiosqlite":
        return cast(R, await driver._execute(outside_steps().run, submit_with, driver._conn))
    with outboxes.sql.requiring_store("the database"):
        draft = Draft(*await first_row(connection, driver, outboxes.sql.draft_query()))
        job = await aside(outside_steps().run, submit_with, draft)
        draft.ref, = await first_row(connection, driver, *draft.statement)
    return cast(R, job)
