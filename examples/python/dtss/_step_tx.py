# SPDX-License-Identifier: MIT
"""
Rejects a step that leaves its changes uncommitted in SQLAlchemy, or a job in a driver's transaction.

SQLAlchemy has no hook that runs after a connection's commit, so the record cannot wait for it as in _step_django.py.
"""
from __future__ import annotations

import contextvars
import re
import sys
import threading
import weakref
from contextlib import contextmanager, suppress
from typing import Any, Iterator, List, Set, Tuple

from ._attempt import current
from ._exceptions import Unstorable
from ._postgres import IN_TRANSACTION, _select, driver_of
from ._step_django import is_in_atomic_block
from ._step_pending import Pending

READ = re.compile(r"[\s(]*(SELECT|SHOW|PRAGMA|SET|SAVEPOINT|RELEASE|ROLLBACK|EXPLAIN|VALUES)\b", re.IGNORECASE)
WITH = re.compile(r"\s*WITH\b(?!.*\b(INSERT|UPDATE|DELETE|MERGE)\b)", re.IGNORECASE | re.DOTALL)  # a read, too

SAVEPOINT = "dtss_step"
HAS_WRITTEN = "SELECT txid_current_if_assigned() IS NOT NULL"


class _Writes:
    """The writes of one running step."""

    def __init__(self, pending: Pending) -> None:
        self.pending = pending
        self.transactions: List[Any] = []
        self.callers_flush: Any = None  # the latest flush, if it had none of the step's changes

    def is_in_callers_flush(self) -> bool:
        """A flush has a transaction of its own while it writes."""
        transaction = getattr(self.callers_flush, "transaction", None)
        return transaction is not None and bool(transaction.is_active)


_written: contextvars.ContextVar[Tuple[_Writes, ...]] = contextvars.ContextVar("dtss.written", default=())
_session_users: weakref.WeakKeyDictionary[Any, int] = weakref.WeakKeyDictionary()
_listening: Set[str] = set()
_lock = threading.RLock()


def _user() -> int:
    """Identify the asyncio task or the thread, because a SQLAlchemy session is used by only one."""
    with suppress(KeyError, AttributeError, RuntimeError):  # No task can run until asyncio is completely imported.
        return id(sys.modules["asyncio"].current_task())
    return threading.get_ident()


def _durable_transactions() -> Any:
    """Return the Transactions of the caller's durable job, or None."""
    attempt = current()
    return attempt and attempt._replay and attempt._replay.transactions


def note_write(connection: Any) -> None:
    """Tell the enclosing steps, or else the durable job, that they have written through a SQLAlchemy connection."""
    steps, job = _written.get(), _durable_transactions()
    if (steps or job) and not getattr(connection, "_is_autocommit_isolation", bool)():
        transaction = connection.get_transaction()
        if not steps and transaction is not None and transaction not in job.written[-1:]:
            job.written.append(transaction)
        for step in steps:
            if transaction is not None and transaction not in step.transactions[-1:] and not step.is_in_callers_flush():
                step.transactions.append(transaction)


def note_submit(connection: Any) -> None:
    """Tell the innermost step of a job in a driver's connection, unless the step's record waits for that commit."""
    steps = _written.get()
    if steps and not is_in_atomic_block(connection):
        if _always_in_transaction(connection):
            connection.execute(f"SAVEPOINT {SAVEPOINT}")  # It exists until the transaction ends.
        if connection not in steps[-1].transactions:
            steps[-1].transactions.append(connection)


def outside_steps() -> contextvars.Context:
    """Return a copy of the context for a submission that the enclosing steps have been told of already."""
    context = contextvars.copy_context()
    context.run(_written.set, ())
    return context


def _always_in_transaction(connection: Any) -> bool:
    """With autocommit=False, the module sqlite3 begins the next transaction as part of each commit."""
    sqlite = sys.modules.get("sqlite3")
    return bool(sqlite and isinstance(connection, sqlite.Connection) and
                getattr(connection, "autocommit", None) is False)


def has_uncommitted_writes(connection: Any) -> bool:
    """A transaction that is open proves nothing, because the step may have committed and then run a query."""
    with suppress(Exception):  # It may be closed, or a transaction of SQLAlchemy.
        if _always_in_transaction(connection):
            return bool(connection.execute(f"RELEASE {SAVEPOINT}"))
        if not (driver_of(connection) or hasattr(connection, "pgconn")):
            return bool(connection.in_transaction)
        if connection.info.transaction_status != IN_TRANSACTION:
            return False
        if driver_of(connection):
            return _select(connection, HAS_WRITTEN) == (True,)
        return bool(connection.pgconn.exec_(HAS_WRITTEN.encode()).get_value(0, 0) == b"t")  # This cannot await.
    return False


def _executed(connection: Any, cursor: Any, statement: str, *rest: Any) -> None:
    if (_written.get() or _durable_transactions()) and not READ.match(statement) and not WITH.match(statement):
        note_write(connection)


def _flushing(session: Any, flush: Any, *rest: Any) -> None:
    """A query, even a lazy load, flushes the session. That also writes what was pending before the step began."""
    for step in _written.get():
        step.callers_flush = flush if step.pending.covers([session]) else None


def _session_used(session: Any, *rest: Any) -> None:
    with _lock:
        _session_users[session] = _user()


def listen() -> None:
    """Observe SQLAlchemy, as far as the program has imported it. Release 1.3 lacks get_transaction()."""
    for module, name, events, listener in (("engine", "Engine", ["after_cursor_execute"], _executed),
                                           ("orm", "Session", ["after_transaction_create", "after_attach"],
                                            _session_used)):
        target = None if name in _listening else getattr(sys.modules.get(f"sqlalchemy.{module}"), name, None)
        if target is not None and hasattr(sys.modules["sqlalchemy.engine"].Connection, "get_transaction"):
            with _lock:
                for event in [] if name in _listening else events:
                    sys.modules["sqlalchemy.event"].listen(target, event, listener)
                if name == "Session" and name not in _listening:  # The program's listeners may add changes.
                    sys.modules["sqlalchemy.event"].listen(target, "before_flush", _flushing, insert=True)
                _listening.add(name)


def _sessions() -> List[Any]:
    """Return the caller's SQLAlchemy sessions."""
    if not _session_users:
        return []
    with _lock:
        user = _user()
        return [session for session, its_user in _session_users.items() if its_user == user]


@contextmanager
def rejecting_uncommitted(step: str) -> Iterator[None]:
    """Raise an error if the block leaves changes of its own in an open transaction."""
    listen()
    writes = _Writes(Pending(_sessions()))
    token = _written.set((*_written.get(), writes))
    try:
        yield
    finally:
        _written.reset(token)
    if any(getattr(each, "is_active", False) for each in writes.transactions) or not writes.pending.covers(_sessions()):
        raise Unstorable(f"step {step} cannot be recorded: its changes are in an open SQLAlchemy transaction, and a "
                         "retry would skip the step after a rollback; commit inside the step")
    if any(map(has_uncommitted_writes, writes.transactions)):
        raise Unstorable(f"step {step} cannot be recorded: it has submitted a job in a transaction that is still open, "
                         "and a rollback would lose that job; commit inside the step, or submit outside it")
