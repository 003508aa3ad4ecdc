# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""Keeps the database connections and the other Django state of one job from affecting the next job."""
import weakref
from contextlib import contextmanager, suppress
from typing import Any, Coroutine, Iterator, List

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.db import close_old_connections, connections, reset_queries
from django.db.backends.signals import connection_created
from django.urls import set_urlconf
from django.utils import timezone, translation

from .. import Error
from .._postgres import ACTIVE, IDLE, IN_TRANSACTION, _select

_postgres: "weakref.WeakSet[Any]" = weakref.WeakSet()  # the PostgreSQL connections of all threads


def _remember(connection: Any, **arguments: Any) -> None:
    if connection.vendor == "postgresql":
        _postgres.add(connection)


connection_created.connect(_remember)


def cancel_queries() -> None:
    """PostgreSQL would finish and commit a statement even after its client has exited."""
    for connection in list(_postgres):
        with suppress(connection.Database.Error):
            raw = connection.connection
            if raw is not None and raw.info.transaction_status == ACTIVE:
                raw.cancel()


def is_unfinished(connection: Any) -> bool:
    """Without autocommit, a read also begins a transaction. Rolling that one back loses nothing."""
    raw = connection.connection
    if connection.in_atomic_block:
        return True
    if raw is None or connection.autocommit:
        return False
    if connection.vendor != "postgresql":
        return bool(getattr(raw, "in_transaction", False))
    if raw.info.transaction_status == IN_TRANSACTION:
        with suppress(connection.Database.Error):
            return _select(raw, "SELECT txid_current_if_assigned()") != (None,)
    return bool(raw.info.transaction_status != IDLE)


def _roll_back_unfinished() -> List[str]:
    """Return the aliases of the databases on which the job has left a transaction open."""
    unfinished = [each for each in connections.all(initialized_only=True) if is_unfinished(each)]
    for connection in unfinished:
        # Django does not reconnect while it believes that an atomic block is open.
        connection.in_atomic_block = connection.closed_in_transaction = connection.needs_rollback = False
        connection.atomic_blocks, connection.savepoint_ids = [], []
        with suppress(connection.Database.Error):
            if connection.connection is not None:
                connection.connection.rollback()
        connection.close()
    return [each.alias for each in unfinished]


def _fail_if_any(aliases: List[str]) -> None:
    if aliases:
        raise Error(f"the job left a transaction open on the database {aliases[0]!r}, so the worker rolled it back; "
                    "exit every atomic() block, and commit a manual transaction")


@contextmanager
def around_job() -> Iterator[None]:
    timezone.deactivate()
    translation.deactivate()
    set_urlconf(None)
    reset_queries()
    close_old_connections()
    for connection in connections.all(initialized_only=True):
        connection.health_check_enabled = True  # The database may have restarted since the last job.
    try:
        yield
    finally:
        unfinished = _roll_back_unfinished()
        close_old_connections()
    _fail_if_any(unfinished)


def _close_all() -> List[str]:
    unfinished = _roll_back_unfinished()
    connections.close_all()
    return unfinished


async def around_coroutine(coroutine: Coroutine[Any, Any, Any]) -> Any:
    """Each async job runs its queries in a thread of its own. That thread ends with the job."""
    context: Any = ThreadSensitiveContext  # Its constructor has no annotations in some versions of asgiref.
    async with context():
        try:
            value = await coroutine
        finally:
            unfinished = await sync_to_async(_close_all)()
    _fail_if_any(unfinished)
    return value


def close_before_fork() -> None:
    """A child must not share a socket with its parent."""
    from django.core.cache import caches

    caches.close_all()
    connections.close_all()
    for connection in connections.all(initialized_only=True):
        if hasattr(connection, "close_pool"):
            connection.close_pool()
