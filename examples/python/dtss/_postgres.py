# SPDX-License-Identifier: MIT
"""Jobs that are submitted with a psycopg connection as tx=. See dtss_sql(7)."""
from __future__ import annotations

import functools
import json
import os
import re
import sys
import threading
import time
import uuid
from collections import deque
from contextlib import closing, contextmanager, suppress
from typing import Any, Callable, Deque, Dict, Iterator, Optional, Set, Tuple

from ._exceptions import BadTransaction, Error, Rejected
from ._safe_points import abandonable

IDLE, ACTIVE, IN_TRANSACTION = 0, 1, 2  # libpq's PGTransactionStatusType
CONNECT_TIMEOUT_S = 5
DRAFTS_MAX = 32  # work(until_idle=True) waits for this many of the newest rows of async connections.
LOOKUP_S, LOOKUP_POLL_S = 2.0, 0.005
NO_STORE = ("3F000", "42883")  # The schema or the function does not exist.
REF = re.compile("(row|job)-[0-9a-f]{32}")  # A Job.ref names a row of an outbox, or is the value of REF_LABEL.
REF_LABEL = "dtss-ref"


class Uncommitted(Error):
    """The job was submitted with tx=, and its transaction is still open or was rolled back."""

    def __str__(self) -> str:
        default = "the job does not exist: its transaction has not been committed yet, or was rolled back"
        return super().__str__() or default


class Row:
    """A job in an outbox. Calling it returns the job's ID, or None while the row waits for the scheduler."""

    def __init__(self, job_id: Callable[[], Optional[int]], ref: Callable[[], str],
                 ref_in: Callable[[Any], Optional[str]] = lambda tx: None) -> None:
        """ref() returns Job.ref. ref_in(tx) returns the row's ref if a row of that transaction can depend on it."""
        self.job_id, self.ref, self.ref_in = job_id, ref, ref_in

    def __call__(self) -> Optional[int]:
        return self.job_id()


class Lookup(Row):
    """A job that is known only by its ref."""


class Draft:
    """Stands in for an async connection. SqlOutbox.insert() leaves a statement here, which the caller then runs."""

    def __init__(self, identity: str, transaction: int) -> None:
        self.identity, self.transaction = identity, transaction
        self.statement: Tuple[Any, ...] = ()
        self.ref = ""  # the result of the statement

    def ref_in(self, tx: Any) -> Optional[str]:
        return self.ref if isinstance(tx, Draft) and tx.transaction == self.transaction else None


def is_postgres(tx: object) -> bool:
    return isinstance(tx, Draft) or driver_of(tx) is not None


def driver_of(tx: object) -> Any:
    """Return the module psycopg or psycopg2 if tx is one of its synchronous connections. Neither is imported."""
    three, two = sys.modules.get("psycopg"), sys.modules.get("psycopg2")
    if three and isinstance(tx, three.Connection):
        return three
    return two if two and isinstance(tx, two.extensions.connection) and not getattr(tx, "async_") else None


def _select(connection: Any, sql: str, *values: Any) -> Optional[Tuple[Any, ...]]:
    """Return the first row. This ignores the connection's factories, and prepares no statement, for PgBouncer."""
    driver = driver_of(connection)
    if driver.__name__ == "psycopg":
        cursor, options = driver.Cursor(connection, row_factory=driver.rows.tuple_row), {"prepare": False}
    else:
        cursor, options = connection.cursor(cursor_factory=driver.extensions.cursor), {}
    with closing(cursor):
        abandonable(cursor.execute, sql, values, **options)
        row: Optional[Tuple[Any, ...]] = cursor.fetchone()
    return row


def _first_row(connection: Any, sql: str, *values: Any) -> Tuple[Any, ...]:
    return _select(connection, sql, *values) or ()


def _require_transaction(tx: Any) -> None:
    """Call this after a statement, because psycopg2 begins the transaction of a with block only then."""
    if tx.autocommit and tx.info.transaction_status != IN_TRANSACTION:
        raise BadTransaction("the connection is in autocommit mode and has no open transaction; begin one first")


def commit_probe(tx: Any) -> Callable[[], bool]:
    """For dtss.testing: return a function that reports whether the current transaction has committed."""
    setting = f"dtss.inline_{uuid.uuid4().hex}"  # A rollback undoes a setting.
    _select(tx, "SELECT set_config(%s, 'on', false)", setting)
    _require_transaction(tx)

    def committed() -> bool:
        if tx.info.transaction_status != IDLE:
            return False
        value, = _first_row(tx, "SELECT current_setting(%s, true)", setting)
        tx.rollback()
        return bool(value)
    return committed


class _Reader:
    """A connection of our own. It sees only committed rows, and still works when tx is back in its pool."""

    def __init__(self, tx: Any, role: str, driver: Any = None) -> None:
        self.driver, self.role = driver or driver_of(tx), role
        given = tx.info.get_parameters() if self.driver.__name__ == "psycopg" else tx.info.dsn_parameters
        self.parameters = {"connect_timeout": CONNECT_TIMEOUT_S, **given, "password": tx.info.password or None}
        self._reset()

    def _reset(self) -> None:
        self.pid, self.lock = os.getpid(), threading.Lock()
        self.connection: Any = None

    def select(self, sql: str, *values: Any) -> Optional[Tuple[Any, ...]]:
        if self.pid != os.getpid():  # A forked child must not use its parent's connection.
            self._reset()
        with self.lock:
            while True:
                fresh = self.connection is None
                try:
                    self.connection = self.connection or self.driver.connect(**self.parameters)
                    _select(self.connection, "SELECT set_config('role', %s, true)", self.role)
                    row = _select(self.connection, sql, *values)
                    self.connection.rollback()
                    return row
                except self.driver.Error as error:
                    self._disconnect()
                    if fresh:
                        raise Error(f"cannot read the outbox: {str(error).strip()}") from error
                except BaseException:
                    self._disconnect()
                    raise

    def close(self) -> None:
        if self.pid == os.getpid():
            with self.lock:
                self._disconnect()

    def _disconnect(self) -> None:
        connection, self.connection = self.connection, None
        if connection is not None:
            connection.close()


class SqlOutbox:
    """The outbox of a PostgreSQL store. `identify` asks the scheduler for the identity of its store."""

    def __init__(self, schema: str, identify: Callable[[], Optional[str]],
                 find: Callable[[str], Optional[int]]) -> None:
        self.name, self._identify, self._identity, self._find = schema, identify, "", find
        self._drafts: Deque[Row] = deque(maxlen=DRAFTS_MAX)
        self._schema = '"' + schema.replace('"', '""').replace("%", "%%") + '"'
        self._readers: Dict[Tuple[str, str], _Reader] = {}
        self._queues: Set[str] = set()

    @contextmanager
    def requiring_store(self, database: str) -> Iterator[None]:
        """Explain the error of a statement that has not found the store's functions."""
        try:
            yield
        except Exception as error:
            cause = getattr(error, "orig", error)  # SQLAlchemy wraps the driver's exception.
            if (getattr(cause, "sqlstate", None) or getattr(cause, "pgcode", None)) not in NO_STORE:
                raise
            raise BadTransaction(f"{database} has no store in schema {self.name}; connect to the "
                                 "scheduler's database, and pass its schema as dtss.open(schema=)") from error

    def _check_store(self, identity: str, database: str) -> None:
        if identity != self._identity:
            self._identity = self._identify() or self._identity
        if self._identity and identity != self._identity:
            raise BadTransaction(f"schema {self.name} of {database} holds store {identity}, "
                                 f"but the scheduler uses store {self._identity}")

    def draft_query(self) -> str:
        """Return a query for the arguments of a Draft."""
        return f"SELECT {self._schema}.store_identity(), txid_current()"

    def _insert_draft(self, draft: Draft, task: str, payload: bytes) -> Row:
        """The program may lack a synchronous driver for a _Reader, so the scheduler looks up the job's ID."""
        self._check_store(draft.identity, "the database")
        draft.statement = f"SELECT {self._schema}.submit(%s::text::jsonb, %s::bytea)::text", task, payload
        row = Row(lambda: self._find(uuid.UUID(draft.ref).hex), lambda: f"row-{uuid.UUID(draft.ref).hex}", draft.ref_in)
        self._drafts.append(row)
        return row

    def insert(self, tx: Any, task: str, payload: bytes) -> Callable[[], Optional[int]]:
        """Return a function that gives the job's ID, or None while the row waits for the scheduler."""
        if isinstance(tx, Draft):
            return self._insert_draft(tx, task, payload)
        with self.requiring_store(database := f"database {tx.info.dbname}"):
            identity, role = _first_row(tx, f"SELECT {self._schema}.store_identity(), current_user::text")
            _require_transaction(tx)
            self._check_store(identity, database)
            ref, = _first_row(tx, f"SELECT {self._schema}.submit(%s::jsonb, %s::bytea)::text", task, payload)
        if queue := json.loads(task).get("queue"):  # A message has none.
            self._queues.add(queue)
        key = tx.info.dsn if hasattr(tx.info, "dsn") else tx.dsn, role
        reader = self._readers.get(key) or self._readers.setdefault(key, _Reader(tx, role))
        return Row(functools.partial(self._job_id, reader, ref), lambda: f"row-{uuid.UUID(ref).hex}",
                   functools.partial(self._ref_in, ref))

    def _ref_in(self, ref: str, tx: Any) -> Optional[str]:
        """A row of another open transaction is not visible."""
        sql = f"SELECT ref::text FROM {self._schema}.submissions WHERE ref = %s::uuid AND processed_at IS NULL"
        row = driver_of(tx) and _select(tx, sql, ref)
        return row[0] if row else None

    def _job_id(self, reader: _Reader, ref: str) -> Optional[int]:
        row = reader.select(f"SELECT task_id, error, state FROM {self._schema}.submissions WHERE ref = %s::uuid", ref)
        if row is None:
            raise Uncommitted("cannot find the job: its transaction has not been committed yet, or was rolled back. "
                              "If it was committed long ago, the job has been removed")
        if row[2] == "rejected":
            raise Rejected(f"the scheduler rejected the job: {row[1]}")
        return None if row[0] is None else int(row[0])

    def waiting_row(self, tx: Any, text: str) -> Optional[Tuple[str, bytes]]:
        view = f"{self._schema}.submissions"
        if _first_row(tx, "SELECT to_regclass(%s)", view.replace("%%", "%")) == (None,):
            return None
        row = _select(tx, f"SELECT task::text, payload FROM {view} "
                          "WHERE processed_at IS NULL AND strpos(task::text, %s) > 0", text)
        return (row[0], bytes(row[1])) if row else None

    def waiting(self, queue: str) -> bool:
        """Whether a committed row is waiting in that queue, or in one that this process has submitted to."""
        for row in list(self._drafts):
            with suppress(Error, ValueError):  # The row is not committed, or has not been inserted.
                until = time.monotonic() + LOOKUP_S
                while row() is None:  # The scheduler's first response only starts the lookup.
                    if time.monotonic() >= until:
                        return True
                    time.sleep(LOOKUP_POLL_S)
                self._drafts.remove(row)
        sql = f"SELECT 1 FROM {self._schema}.submissions WHERE processed_at IS NULL AND queue = ANY(%s) LIMIT 1"
        try:
            return any(reader.select(sql, [queue, *self._queues]) for reader in list(self._readers.values()))
        except Error:  # The database is restarting.
            return True

    def close(self) -> None:
        for reader in list(self._readers.values()):
            reader.close()
