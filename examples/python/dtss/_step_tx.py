# SPDX-License-Identifier: MIT
"""
Rejects a step that leaves its changes uncommitted in SQLAlchemy, which is not imported.

SQLAlchemy has no hook that runs after a connection's commit, so the record cannot wait for it as in _step_django.py.
"""
from __future__ import annotations

import contextvars
import re
import sys
import threading
import weakref
from contextlib import contextmanager, suppress
from typing import Any, Callable, Dict, Iterator, List, Set, Tuple

from ._exceptions import Unstorable
from ._postgres import IN_TRANSACTION, driver_of
from ._step_django import marks

READ = re.compile(r"[\s(]*(SELECT|SHOW|PRAGMA|SET|SAVEPOINT|RELEASE|ROLLBACK|EXPLAIN|VALUES)\b", re.IGNORECASE)
WITH = re.compile(r"\s*WITH\b(?!.*\b(INSERT|UPDATE|DELETE|MERGE)\b)", re.IGNORECASE | re.DOTALL)  # a read, too

_written: contextvars.ContextVar[Tuple[List[Any], ...]] = contextvars.ContextVar("dtss.written", default=())
_session_users: weakref.WeakKeyDictionary[Any, int] = weakref.WeakKeyDictionary()
_listening: Set[str] = set()
_lock = threading.RLock()


def _user() -> int:
    """Identify the asyncio task or the thread, because a SQLAlchemy session is used by only one."""
    with suppress(KeyError, AttributeError, RuntimeError):  # No task can run until asyncio is completely imported.
        return id(sys.modules["asyncio"].current_task())
    return threading.get_ident()


def note_write(connection: Any) -> None:
    """Tell the enclosing steps that they have written through a SQLAlchemy connection."""
    steps = _written.get()
    if steps and not getattr(connection, "_is_autocommit_isolation", bool)():
        transaction = connection.get_transaction()
        for transactions in steps:
            if transaction is not None and transaction not in transactions[-1:]:
                transactions.append(transaction)


def note_submit(connection: Any) -> None:
    """Tell the innermost step of a job in a driver's connection, unless the step's record waits for that commit."""
    if (steps := _written.get()) and all(each.connection is not connection for each in marks()):
        steps[-1].append(connection)


def outside_steps() -> contextvars.Context:
    """Return a copy of the context for a submission that the enclosing steps have been told of already."""
    context = contextvars.copy_context()
    context.run(_written.set, ())
    return context


def _is_open(connection: Any) -> bool:
    with suppress(Exception):  # It may be closed, or a transaction of SQLAlchemy.
        return bool(connection.info.transaction_status == IN_TRANSACTION
                    if driver_of(connection) or hasattr(connection, "pgconn") else connection.in_transaction)
    return False


def _executed(connection: Any, cursor: Any, statement: str, *rest: Any) -> None:
    if _written.get() and not READ.match(statement) and not WITH.match(statement):
        note_write(connection)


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
                _listening.add(name)


def _unflushed() -> Dict[int, Any]:
    """Return the objects that the caller's SQLAlchemy sessions have yet to write."""
    if not _session_users:
        return {}
    with _lock:
        user = _user()
        sessions = [session for session, its_user in _session_users.items() if its_user == user]
    return {id(each): each for session in sessions for each in (*session.new, *session.dirty, *session.deleted)}


@contextmanager
def rejecting_uncommitted(step: str, warn: Callable[[str], None]) -> Iterator[None]:
    """Raise an error if the block leaves changes of its own in an open SQLAlchemy transaction."""
    listen()
    transactions: List[Any] = []
    before, token = _unflushed(), _written.set((*_written.get(), transactions))
    try:
        yield
    finally:
        _written.reset(token)
    if any(getattr(each, "is_active", False) for each in transactions) or _unflushed().keys() - before.keys():
        raise Unstorable(f"step {step} cannot be recorded: its changes are in an open SQLAlchemy transaction, and a "
                         "retry would skip the step after a rollback; commit inside the step")
    if any(map(_is_open, transactions)):  # Working programs do this, so it cannot be an error.
        warn(f"step {step} has submitted a job in a transaction that is still open; after a rollback, a retry skips "
             "the step and that job is lost; commit inside the step, or submit outside it")
