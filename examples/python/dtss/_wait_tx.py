# SPDX-License-Identifier: MIT
"""Finds the database transactions that a durable job has open. A suspension would roll them back."""
from __future__ import annotations

import sys
import traceback
from typing import Any, Iterator, List, Optional, Tuple

from . import _step_django, _step_tx
from ._attempt import Attempt
from ._replay import Replay

DRIVERS = (("psycopg", "Connection"), ("psycopg", "AsyncConnection"), ("psycopg2.extensions", "connection"),
           ("sqlite3", "Connection"))
SQLALCHEMY = (("sqlalchemy.orm", "Session"), ("sqlalchemy.engine", "Connection"),
              ("sqlalchemy.ext.asyncio", "AsyncSession"), ("sqlalchemy.ext.asyncio", "AsyncConnection"))


def _classes(names: Tuple[Tuple[str, str], ...]) -> Tuple[type, ...]:
    """Return those of the classes that the program has imported."""
    return tuple(filter(None, (getattr(sys.modules.get(module), name, None) for module, name in names)))


def _local_variables() -> Iterator[Any]:
    """Yield the variables of the job's own functions on the stack. A global connection may serve other jobs too."""
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = str(frame.f_globals.get("__name__"))
        if frame.f_code is Attempt._invoke.__code__ or module == "asyncio.events":
            return
        if module.partition(".")[0] != "dtss":
            yield from list(frame.f_locals.values())


def _is_open_in_sqlalchemy(value: Any) -> bool:
    """A query begins a transaction too, but rolling that one back loses nothing."""
    value = getattr(value, "sync_session", None) or getattr(value, "sync_connection", value)
    is_in_block = getattr(value, "_trans_context_manager", None) is not None
    return is_in_block or any(getattr(value, changes, None) for changes in ("new", "dirty", "deleted"))


def _is_open_in_driver(connection: Any) -> bool:
    return bool(getattr(connection, "_num_transactions", 0)) or _step_tx.has_uncommitted_writes(connection)


class Transactions:
    """An inline job may run inside its submitter's atomic() block, so only the blocks that it opens itself count."""

    def __init__(self, replay: Replay) -> None:
        self._replay, self._outer_blocks = replay, _step_django.depths()
        self.written: List[Any] = []  # the SQLAlchemy transactions in which the job has written outside its steps
        _step_tx.listen()

    def is_in_django(self) -> bool:
        return any(depth > self._outer_blocks.get(alias, 0) for alias, depth in _step_django.depths().items())

    def _library(self) -> Optional[str]:
        """Return the name of the library in which a transaction is open."""
        if self.is_in_django() or _step_django.manual_transaction():
            return "Django"
        self.written[:] = [each for each in self.written if each.is_active]
        if self.written:
            return "SQLAlchemy"
        drivers, sqlalchemy = _classes(DRIVERS), _classes(SQLALCHEMY)
        for value in _local_variables():
            kind = type(value)  # isinstance() would evaluate lazy objects.
            if issubclass(kind, sqlalchemy) and _is_open_in_sqlalchemy(value):
                return "SQLAlchemy"
            if issubclass(kind, drivers) and _is_open_in_driver(value):
                return "database"
        return None

    def is_open(self) -> bool:
        return self._library() is not None

    def refuse_open(self) -> None:
        """Call this before a wait that has no record."""
        if library := self._library():
            raise self._replay.refuse(f"a durable job cannot wait inside a {library} transaction, because its "
                                      "suspension would roll that back; commit before the wait")
        if steps := self._replay.attempt._steps:
            steps.record_deferred()
