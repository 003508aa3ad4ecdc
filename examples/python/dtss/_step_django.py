# SPDX-License-Identifier: MIT
"""
Makes the record of a step wait for the Django transactions that the step has used. Django is not imported.

A read counts as a use, because it may return uncommitted rows, and because a SELECT can call a function that writes.
"""
from __future__ import annotations

import sys
from typing import Any, Callable, Dict, List, Optional, Tuple

from ._exceptions import Unstorable

IN_ERROR = 3  # libpq's PQTRANS_INERROR
Marks = Dict[Any, Tuple[int, int]]  # for each connection, its numbers of uses and of on_commit() calls


def has_django() -> bool:
    return "django.db" in sys.modules and bool(sys.modules["django.conf"].settings.configured)


def _connections() -> List[Any]:
    if not has_django():
        return []
    handler = sys.modules["django.db"].connections
    return [handler[alias] for alias in handler if hasattr(handler._connections, alias)]


def is_atomic(connection: Any) -> bool:
    """The transaction around a TestCase never commits. Django 3.2 has no list of blocks."""
    blocks = getattr(connection, "atomic_blocks", [None])
    return bool(connection.in_atomic_block and connection.commit_on_exit
                and not all(getattr(block, "_from_testcase", False) for block in blocks))


def is_in_atomic_block(raw: Any) -> bool:
    """Whether the driver's connection is Django's, and inside atomic() or a TestCase."""
    return any(each.connection is raw and each.in_atomic_block for each in _connections())


def depths() -> Dict[str, int]:
    """Return the number of open atomic() blocks on each database of the calling thread."""
    return {each.alias: each.in_atomic_block + len(each.savepoint_ids) for each in _connections()}


def manual_transaction() -> Optional[str]:
    """Return the alias of a database on which a transaction without atomic() has uncommitted changes."""
    for connection in _connections():
        if (connection.connection is not None and not connection.autocommit
                and not (connection.in_atomic_block and connection.commit_on_exit)):
            from .django._connections import is_unfinished
            if is_unfinished(connection):
                return str(connection.alias)
    return None


def reject_manual(step: str) -> None:
    if alias := manual_transaction():
        raise Unstorable(f"step {step} cannot be recorded: a manual transaction on the database {alias!r} is open; "
                         "use transaction.atomic(), or commit inside the step")


class _Observer:
    """
    Wraps three attributes of a connection. Django enters wrap_database_errors for every cursor and statement, whereas
    execute_wrapper() misses COPY and callproc().
    """

    def __init__(self, connection: Any) -> None:
        self.connection, self.uses, self.hooks = connection, 0, 0
        self.errors, connection.wrap_database_errors = connection.wrap_database_errors, self
        self.add_hook, connection.on_commit = connection.on_commit, self.on_commit
        self.finish, connection.commit = connection.commit, self.commit

    def __enter__(self) -> Any:
        self.uses += 1
        return self.errors.__enter__()

    def __exit__(self, *error: Any) -> Any:
        return self.errors.__exit__(*error)

    def __call__(self, function: Any) -> Any:
        return self.errors(function)

    def on_commit(self, func: Any, *args: Any, **kwargs: Any) -> None:
        self.hooks += not isinstance(func, _Hook)
        self.add_hook(func, *args, **kwargs)

    def commit(self) -> None:
        """After an error, PostgreSQL silently turns COMMIT into ROLLBACK, and Django runs the hooks all the same."""
        connection = self.connection
        failed = getattr(getattr(connection.connection, "info", None), "transaction_status", None) == IN_ERROR
        self.finish()
        if failed:
            connection.run_on_commit = [entry for entry in connection.run_on_commit if not isinstance(entry[1], _Hook)]
        for _, hook, *_ in connection.run_on_commit:
            if isinstance(hook, _Hook) and hook.early:
                hook.run_early()


def _mark(connection: Any) -> Tuple[int, int]:
    observer = vars(connection).get("_dtss_observer") or _Observer(connection)
    connection._dtss_observer = observer
    return observer.uses, observer.hooks


def marks() -> Marks:
    """Return the state of the connections on which the calling thread is inside atomic()."""
    return {connection: _mark(connection) for connection in _connections() if is_atomic(connection)}


def note_use(raw: Any) -> None:
    """Count a use of the driver's connection, which Django does not see."""
    for connection in marks():
        connection._dtss_observer.uses += connection.connection is raw


class _Hook:
    def __init__(self, deferred: Deferred, connection: Any, early: bool) -> None:
        self.deferred, self.connection, self.early = deferred, connection, early
        self.error: Optional[Exception] = None
        self.listed_in = connection.run_on_commit
        self.__qualname__ = "dtss.record_step"  # Django logs the name of a callback that fails.

    def run_early(self) -> None:
        """An error is raised only in the hook's own turn, so that it does not cancel the program's earlier hooks."""
        try:
            self()
        except Exception as error:
            self.error = error

    def __call__(self) -> None:
        if self.error:
            raise self.error
        if self.deferred.hooks.pop(self.connection, None) and not self.deferred.hooks:
            self.deferred.record()

    def is_dropped(self) -> bool:
        """At the rollback of a transaction or savepoint, Django makes a new list without the affected hooks."""
        hooks = self.connection.run_on_commit
        if hooks is not self.listed_in and any(entry[1] is self for entry in hooks):
            self.listed_in = hooks
        return hooks is not self.listed_in


class Deferred:
    """Calls record() when all transactions that were used since `before` have committed. There may be none."""

    def __init__(self, before: Marks, value: bytes = b"", record: Callable[[], Any] = bool) -> None:
        self.value, self.record = value, record
        self.hooks: Dict[Any, _Hook] = {}
        for connection, now in marks().items():
            if now != before.get(connection):
                # The step's own hooks are part of its work, so they run before the record. Other hooks may fail.
                self.hooks[connection] = _Hook(self, connection, early=now[1] == before.get(connection, now)[1])
                connection.on_commit(self.hooks[connection])

    def is_rolled_back(self) -> bool:
        return any(hook.is_dropped() for hook in list(self.hooks.values()))
