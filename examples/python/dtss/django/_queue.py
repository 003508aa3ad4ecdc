# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""The project's queue. It reads the setting DTSS, and submits jobs in Django's current transaction."""
from __future__ import annotations

import functools
import importlib
import os
import time
from contextlib import contextmanager, nullcontext
from typing import Any, Callable, Iterator, List, Mapping, Optional, TypeVar, cast

from asgiref.sync import sync_to_async
from django.apps import apps
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import setting_changed
from django.db import DEFAULT_DB_ALIAS, connections, transaction
from django.utils.module_loading import autodiscover_modules

from .. import Error, Queue, Refused, Uncommitted
from .._exceptions import BadTransaction
from .._access import MEMORY, is_remote
from .._attempt import log
from .._declared import DTSS_LABELS_MAX
from .._expiry import pin_keyed_deadline, shorten_deadline
from .._inline_context import lending_loop, outside_event_loop
from .._options import _flag
from .._postgres import REF_LABEL, Row
from .._row_check import check_row
from .._send import Send
from .._spec import _pairs, pairs_of, use_start_times
from .._step_django import is_atomic, note_use
from . import _discovery

R = TypeVar("R")
OPEN_KEYS = ("path", "token", "schema", "ca", "client_cert", "client_key", "submit_timeout", "strict", "inline",
             "ignore_timeouts")
SUBMIT_TIMEOUT_S = 10  # Gunicorn kills a worker whose request takes 30 seconds.
KEYS = (*OPEN_KEYS, "queue", "database", "on_commit", "imports")
ADVICE = 'set "on_commit": True in the setting DTSS to submit after the commit instead, which is not atomic'
NO_APP = '"dtss.django" is not in INSTALLED_APPS, so the command `manage.py dtss_work` does not exist'


class Postponed:
    """A job that transaction.on_commit() submits."""

    def __init__(self, submit: Callable[[], List[int]], made: Any) -> None:
        self.submit, self.made = submit, made
        self.__qualname__ = "dtss.django.submit"  # Django logs the name of a callback that fails.
        self.ids: List[int] = []
        self.refusal: Optional[Refused] = None
        self.submitted_at = time.monotonic()

    def __call__(self) -> None:
        shorten_deadline(self.made[0], self.submitted_at)
        try:
            self.ids = self.submit()
        except Refused as error:
            if error.reason != "submitter_cancelled":
                raise
            self.refusal = error  # Raising it here would make Django skip the transaction's other callbacks.

    def job_id(self) -> int:
        if not self.ids:
            raise self.refusal or Uncommitted()
        return self.ids[0]

    def ref(self) -> str:
        """There is no outbox row, so the job gets a label. A key would compare that label, or return another job."""
        spec = self.made[0]
        labels = pairs_of(spec.labels, spec.label_count)
        if REF_LABEL not in labels:
            if self.ids:
                return str(self.ids[0])
            if spec.key is not None or len(labels) == DTSS_LABELS_MAX:
                raise Uncommitted(f'with "on_commit": True, a job with key=, unique= or {DTSS_LABELS_MAX} labels has '
                                  "no ref until its transaction has committed")
            labels[REF_LABEL] = f"job-{os.urandom(16).hex()}"
            spec.labels, spec.label_count = _pairs(labels)
        return labels[REF_LABEL]


class DjangoTransaction:
    """An open transaction of a Django connection."""

    def __init__(self, connection: Any) -> None:
        self.connection = connection

    def postpone(self, made: Any, submit: Callable[[], List[int]]) -> Row:
        postponed = Postponed(submit, made)
        self.connection.on_commit(postponed)
        return Row(postponed.job_id, postponed.ref)

    def postpone_message(self, send: Send) -> None:
        def send_message() -> None:
            send.deliver(is_committed=True)

        self.connection.on_commit(send_message)


def _refuse_hidden_transaction() -> None:
    """While a thread runs an event loop, Django hides the connections of that thread's synchronous code."""
    hidden = getattr(connections._connections, "_storage", None)
    if any(hasattr(hidden, alias) and is_atomic(getattr(hidden, alias)) for alias in connections):
        raise Error("under asyncio.run(), a job cannot be submitted or cancelled in the enclosing atomic() block, so a "
                    "rollback would not undo that; use async_to_sync() instead of asyncio.run()")


class ProjectQueue(Queue):
    _declare_command = "manage.py dtss_declare"

    def __init__(self, config: Mapping[str, Any]) -> None:
        given = {key: config[key] for key in OPEN_KEYS if key in config}
        given.setdefault("submit_timeout", SUBMIT_TIMEOUT_S)
        given["path"] = config.get("path") and os.fspath(config["path"])
        super().__init__(name=config.get("queue", "default"), **given)
        self.database: str = config.get("database", DEFAULT_DB_ALIAS)
        self.on_commit: bool = config.get("on_commit", False)
        self.imports: List[str] = list(config.get("imports", ()))
        self.after_import: Callable[[], None] = lambda: None  # A worker that forks closes the import's connections.
        setting_changed.connect(self._switch_inline)

    def _switch_inline(self, setting: str, value: Any, **arguments: Any) -> None:
        """Follow override_settings(). The tasks refer to this object, so it cannot be replaced."""
        if setting == "DTSS" and (inline := _flag("inline", (value or {}).get("inline", False))) != self._is_inline:
            importlib.import_module("._testing", __package__)
            super().close()
            self._is_inline, self.path = inline, None if inline else self._store_path
            # After call_command("dtss_work"), each inline job would otherwise close the caller's database connections.
            self._lifecycle.around_job, self._lifecycle.around_coroutine = nullcontext, lambda coroutine: coroutine

    def _import_tasks(self) -> None:
        if not apps.models_ready:
            raise Error("Django has not loaded its apps; use `manage.py dtss_work` or `manage.py dtss_declare`")
        autodiscover_modules("tasks")
        for module in self.imports:
            importlib.import_module(module)

    def _import_task(self, name: str) -> Optional[str]:
        return _discovery.import_task(self, name)

    def _transaction(self, tx: Any) -> Any:
        if tx is not None or self._is_inline:
            return super()._transaction(tx)
        opened = [each for each in connections.all(initialized_only=True)
                  if each.in_atomic_block or (each.connection is not None and not each.autocommit)]
        if not opened:
            _refuse_hidden_transaction()
            return None
        return DjangoTransaction(next((each for each in opened if each.alias == self.database), opened[0]))

    def _defer_to_commit(self, action: Callable[[], None]) -> bool:
        tx = self._transaction(None)
        if tx is not None:
            tx.connection.on_commit(action)
        return tx is not None

    def _ref_of(self, tx: Any, job: Any) -> Optional[str]:
        if not isinstance(tx, DjangoTransaction):
            return super()._ref_of(tx, job)
        row = getattr(job, "_id", None)
        postponed = getattr(row.job_id, "__self__", None) if isinstance(row, Row) else None
        if self.on_commit and any(entry[1] is postponed for entry in tx.connection.run_on_commit):
            return str(id(postponed))  # It has an ID by the time that the dependent job is submitted.
        return None if self.on_commit else super()._ref_of(tx.connection.connection, job)

    def _insert(self, tx: Any, made: Any, detach: bool,
                submit: Callable[[], List[int]]) -> Callable[[], Optional[int]]:
        if not isinstance(tx, DjangoTransaction):
            note_use(tx)
            return super()._insert(tx, made, detach, submit)
        connection = tx.connection
        if self.on_commit:
            pin_keyed_deadline(made[0])
            check_row(made)
            with self._submit_deadline():
                self._hub_to_submit()
            if made[0].key is None:  # A delay counts from now, not from the commit.
                use_start_times(made)
            return tx.postpone(made, submit)
        with self._writing(connection, "submit a job"):
            return super()._insert(connection.connection, made, detach, submit)

    def _insert_message(self, tx: Any, send: Send) -> None:
        if not isinstance(tx, DjangoTransaction):
            note_use(tx)
            super()._insert_message(tx, send)
        elif self.on_commit:
            tx.postpone_message(send)
        else:
            with self._writing(tx.connection, "send a message"):
                super()._insert_message(tx.connection.connection, send)

    @contextmanager
    def _writing(self, connection: Any, action: str) -> Iterator[None]:
        """Enclose a write to the outbox through the driver's connection."""
        if obstacle := self._obstacle(connection):
            raise ImproperlyConfigured(f"cannot {action} in this transaction: {obstacle}; {ADVICE}")
        connection.validate_no_broken_transaction()
        try:
            with transaction.mark_for_rollback_on_error(connection.alias), connection.wrap_database_errors:
                yield
        except BadTransaction as error:
            raise ImproperlyConfigured(f"cannot {action} in this transaction: {error._problem}; or {ADVICE}") from error

    def _obstacle(self, connection: Any) -> Optional[str]:
        """Return the reason why the connection's database cannot store jobs, as far as the settings show it."""
        if connection.alias != self.database:
            return f"it is on the database {connection.alias!r}, but DTSS['database'] is {self.database!r}"
        if self.path is None:
            return "the queue is in memory"
        if connection.vendor not in ("sqlite", "postgresql"):
            return f"{connection.display_name} cannot store jobs"
        if connection.vendor == "postgresql" and not is_remote(self.path):
            return f"the database is PostgreSQL, but {self.path} is a SQLite store"
        return None

    def _for_inline(self, function: Callable[[Any], R]) -> Callable[[Any], R]:
        return outside_event_loop(function)

    async def _submit_aside(self, submit: Callable[[], R]) -> R:
        """A transaction belongs to the thread in which Django runs the caller's synchronous code."""
        if self._is_inline:
            with lending_loop(self._lifecycle):
                return cast(R, await sync_to_async(submit)())
        _refuse_hidden_transaction()
        return cast(R, await sync_to_async(submit)())


def app_is_installed() -> bool:
    """This reads the setting, because a module with tasks can be imported before Django has loaded its apps."""
    return any(f"{app}.".startswith("dtss.django.") for app in settings.INSTALLED_APPS)


@functools.lru_cache(maxsize=None)
def project_queue() -> ProjectQueue:
    config = getattr(settings, "DTSS", None)
    if not isinstance(config, Mapping) or not (config.get("inline") or "path" in config):
        raise ImproperlyConfigured('DTSS: expected a dict with a path, such as DTSS = {"path": BASE_DIR / "jobs.db"}')
    for key in config:
        if key not in KEYS:
            raise ImproperlyConfigured(f"DTSS[{key!r}]: unknown key; the keys are {', '.join(KEYS)}")
    if not isinstance(config.get("on_commit", False), bool):
        raise ImproperlyConfigured(f"DTSS['on_commit']: expected True or False, not {config['on_commit']!r}")
    if not isinstance(config.get("imports", ()), (list, tuple)):
        raise ImproperlyConfigured(f"DTSS['imports']: expected a list of module names, not {config['imports']!r}")
    if config.get("database", DEFAULT_DB_ALIAS) not in connections:
        raise ImproperlyConfigured(f"DTSS['database']: {config['database']!r} is not in DATABASES")
    if not app_is_installed():  # Django runs the backend's system check only if django.tasks was imported in time.
        log.warning("dtss: %s", NO_APP)
    if config.get("inline") or config["path"] == MEMORY:
        importlib.import_module("._testing", __package__)
    try:
        return ProjectQueue(config)
    except (Error, TypeError, ValueError) as error:
        raise ImproperlyConfigured(f"DTSS: {error}") from None
