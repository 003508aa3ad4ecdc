# SPDX-License-Identifier: MIT
"""Jobs that are submitted with tx=. With SQLite they are rows in the application's file; see dtss_sharing(7)."""
from __future__ import annotations

import functools
import json
import os
import re
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Tuple, TypeVar

from . import _deferred
from ._access import Files, hosts, is_remote, uses_tls
from ._attempt import log
from ._declared import DTSS_E_DENIED
from ._exceptions import BadTransaction, Error, Refused, Rejected, Unavailable
from ._interrupt import time_left
from ._native import PATIENCE_S
from ._postgres import Row, SqlOutbox, Uncommitted, driver_of, is_postgres
from ._safe_points import abandonable
from ._send_rights import SendRights
from ._spec import pairs_of
from ._system import short_path

if TYPE_CHECKING:
    import http.client
    import sqlite3

T = TypeVar("T")
SILENT_S = 3.0  # After this time without a response, the next address of a list is tried.
IDENTIFY_S = 2.0  # A PostgreSQL transaction waits this long for each response of a scheduler.
IDENTIFY_AGAIN_S = 10.0  # If none has responded, transactions do not ask again for this time.
LOCKED_S = 1.0  # A reader waits so long for the lock of the application's file.
ROWS_KEPT = 100_000  # The scheduler knows the ID of a removed job until this many more rows were added.
PRUNE_ROWS, PRUNE_S = 100, 1.0  # Processed rows are deleted after this many inserts or this time, whichever is first.
PRUNE_WAIT_S = 0.1  # The application's transaction waits no longer than this to learn which rows it can delete.
CELLS_WAIT_S, CELLS_KEPT_S = 1.0, 10.0  # how long a transaction waits for the cells of a queue, and how long they count
CELL_SHIFT = 40  # The higher bits of a job's ID are its cell.
GENERATED_GROUP = re.compile(r".+-dtss-[0-9a-f]{12}")


def _is_locked(error: Exception) -> bool:
    return "locked" in str(error)  # text-match: from SQLite


class _Table:
    """The outbox table of a registered file."""

    def __init__(self, registration: Dict[str, str]) -> None:
        self.schema = registration["read_only_sql"].split(";")
        self.takes_messages = bool(registration.get("sends"))
        self.inserts, self.pruned_at = 0, time.monotonic()
        self.has_reported_held = False

    def report_held(self, file: str, registration: Dict[str, Any]) -> None:
        if registration.get("held_rows") and not self.has_reported_held:
            self.has_reported_held = True
            log.warning("dtss: jobs in %s are held (%s), because another store may have run them; discard them with "
                        "dtss outbox --drop, or run them with dtss outbox --accept", file, registration["held_rows"])

    def prune_is_due(self) -> bool:
        self.inserts += 1
        if self.inserts < PRUNE_ROWS and time.monotonic() - self.pruned_at < PRUNE_S:
            return False
        self.inserts, self.pruned_at = 0, time.monotonic()
        return True


def _cell_obstacle(spec: Any, own: int, cells: List[int]) -> Optional[str]:
    """Return why cell `own` may be unable to create a job whose queue is in these cells."""
    queue = f"queue {spec.queue.decode()!r} is in cell{'s' * (len(cells) > 1)} {','.join(map(str, cells))}"
    if own not in cells:
        return f"{queue}; connect to a cell of that queue"
    for after in spec.after[:spec.after_count]:
        if after.task >> CELL_SHIFT != own:
            return f"the job depends on job {after.task}, which is in cell {after.task >> CELL_SHIFT}"
    group = pairs_of(spec.labels, spec.label_count).get("group")
    for option, chooses in (("group", group and not GENERATED_GROUP.fullmatch(group)), ("debounce", spec.debounce),
                            ("key", spec.key is not None and not spec.after_count)):
        if chooses and len(cells) > 1:
            return f"{queue}, and {option}= can choose any of them; use a queue that is only in cell {own}"
    return None


class Outboxes:
    """The outboxes of one store."""

    def __init__(self, store: Optional[str], token: Optional[str], queue: str, schema: str, files: Files) -> None:
        self.store, self.token, self.queue, self.files = store or "", token, queue, files
        self.sql = SqlOutbox(schema, self._identity, self.find)
        self.send_rights = SendRights(self._get_as)
        self._tables: Dict[str, _Table] = {}
        self._identify_at = 0.0
        self._cells: Dict[bytes, Tuple[float, int, List[int]]] = {}  # by queue: expiry, this cell, the queue's cells

    def check_cell(self, spec: Any) -> None:
        """An outbox creates jobs only in its own cell, and would reject any other job after the commit."""
        expiry, own, cells = self._cells.get(spec.queue, (0.0, 0, []))
        if self.store and (time.monotonic() >= expiry or (cells and _cell_obstacle(spec, own, cells))):
            queue = _deferred.load("urllib.parse").quote(spec.queue or b"default", safe="")
            with suppress(OSError, ValueError, KeyError, Refused):  # A transaction needs no scheduler.
                found = self._request("GET", f"/queues/{queue}/cells", None, CELLS_WAIT_S)
                own, cells = found["cell"], found["queues"][0]["cells"] if found["version"] else []
            self._cells[spec.queue] = time.monotonic() + CELLS_KEPT_S, own, cells
        if cells and (obstacle := _cell_obstacle(spec, own, cells)):
            raise BadTransaction(f"a transaction can create jobs only in cell {own}, but {obstacle}")

    def insert(self, tx: Any, task: str, payload: bytes) -> Callable[[], Optional[int]]:
        """Returns a function that gives the job's id, or None while the row waits for the scheduler."""
        if not self.store:
            raise Error("tx= does not work with an in-memory queue; pass a file path or a dtss:// URL to dtss.open()")
        if is_postgres(tx):
            if not is_remote(self.store):
                raise BadTransaction("a PostgreSQL connection needs a PostgreSQL store, "
                                     f"but {self.store} is a SQLite store")
            return self.sql.insert(tx, task, payload)
        if not isinstance(tx, _sqlite().Connection):
            raise TypeError("tx: expected a SQLAlchemy session or connection, psycopg connection or "
                            f"sqlite3.Connection, not {type(tx).__name__}")
        with closing(tx.cursor()) as cursor:
            cursor.row_factory = None
            file, ref = _file_of(tx), os.urandom(16)
            if not file:
                raise BadTransaction("the scheduler cannot read an in-memory database; connect to a database file")
            registration = self._register(file)
            self._tables[file].report_held(file, registration)
            prune = registration.get("prune_sql")
            for statement in self._tables[file].schema:  # A rollback may have taken the table with it.
                cursor.execute(statement)
            if prune:
                cursor.execute(prune)
            cursor.execute("INSERT INTO dtss_outbox(task, payload, ref) VALUES (?, ?, ?)", (task, payload, ref))
            return Row(functools.partial(self._job_id, tx, file, cursor.lastrowid, ref), lambda: f"row-{ref.hex()}",
                       functools.partial(self._ref_in, file, cursor.lastrowid, ref))

    def require_durable_jobs(self, tx: Any, action: str) -> None:
        """A scheduler without durable jobs would reject a message or a child only after the commit."""
        if self.store and not is_postgres(tx) and isinstance(tx, _sqlite().Connection) and (file := _file_of(tx)):
            if file not in self._tables:
                registration = self._register(file)
                self._tables[file].report_held(file, registration)
            if not self._tables[file].takes_messages:
                del self._tables[file]
                raise BadTransaction(f"this scheduler cannot {action} from a transaction; upgrade it first")

    def insert_message(self, tx: Any, send: str, value: bytes) -> None:
        self.require_durable_jobs(tx, "send messages")
        self.insert(tx, send, value)

    def _ref_in(self, file: str, row: int, ref: bytes, tx: Any) -> Optional[str]:
        """A row of another file or of another open transaction is not visible, and neither is one after a rollback."""
        if isinstance(tx, _sqlite().Connection) and file in self._tables:
            with suppress(_sqlite().OperationalError):  # The table may not exist.
                if tx.execute("SELECT 1 FROM dtss_outbox WHERE id = ? AND ref = ?", (row, ref)).fetchall():
                    return ref.hex()
        return None

    def find(self, ref: str) -> Optional[int]:
        """Return the job ID of a row that any process has inserted, or None while the row waits for the scheduler."""
        try:
            entry = self._request("GET", f"/outboxes/rows/{ref}")
            if "error" in entry:
                raise Error(f"{self.store} cannot look up the job: {entry['error']}")
            if not (entry["task_id"] or entry["rejected"] or entry.get("pending")):
                entry = {} if entry.get("missing") else self._find_in_files(ref)
        except OSError:  # The scheduler is restarting.
            return None
        if not entry:
            raise Uncommitted("cannot find the job: its transaction has not been committed yet or was rolled back, "
                              "or the job has been removed")
        if entry["rejected"]:
            raise Rejected(f"the scheduler rejected the job: {entry['rejected']}")
        return entry["task_id"] or None

    def _find_in_files(self, ref: str) -> Dict[str, Any]:
        """The scheduler knows no waiting rows, and no rejected rows of write-back outboxes."""
        locked = False
        for file in (outbox["path"] for outbox in self._request("GET", "/outboxes").get("outboxes", [])):
            try:
                columns = "task_id, error" if _writes_back(file) else "NULL, NULL"
                if row := _select(file, f"SELECT {columns} FROM dtss_outbox WHERE ref = ?", bytes.fromhex(ref)):
                    return {"task_id": row[0], "rejected": row[1]}
            except _sqlite().Error as error:  # The file may belong to another application.
                locked = locked or _is_locked(error)
        entry = self._request("GET", f"/outboxes/rows/{ref}")  # The row may have been processed and deleted meanwhile.
        return entry if "error" not in entry and (locked or entry["task_id"] or entry["rejected"]) else {}

    def waiting(self) -> bool:
        """Whether a committed row has not been taken yet, as far as this machine can tell."""
        files = set(self._tables)
        if self.store and not is_remote(self.store):
            with suppress(FileNotFoundError):
                files.update(os.fsdecode(Path(self.store + ".outboxes").read_bytes()).splitlines())
        for file in files:
            try:
                if self._has_waiting_row(file):
                    return True
            except (_sqlite().Error, ValueError) as error:
                if _is_locked(error):  # With any other error, the scheduler cannot read the file either.
                    return True
            except OSError:  # The scheduler is restarting.
                return True
        return self.sql.waiting(self.queue)

    def waiting_row(self, tx: Any, text: str) -> Optional[Tuple[str, bytes]]:
        """Return the task and the payload of a row whose task contains this text, unless it has become a job."""
        if driver_of(tx):
            return self.sql.waiting_row(tx, text)
        with closing(tx.cursor()) as cursor:
            if not cursor.execute("SELECT 1 FROM sqlite_master WHERE name = 'dtss_outbox'").fetchall():
                return None
            file = os.fsdecode(cursor.execute("PRAGMA database_list").fetchall()[0][2])
            rows = cursor.execute("SELECT id, ref, task, payload FROM dtss_outbox WHERE instr(task, ?)", (text,))
            for row, ref, task, payload in rows.fetchall():
                with suppress(Uncommitted):
                    if self._job_id(tx, file, row, ref):
                        return None
                return task, payload
        return None

    def _has_waiting_row(self, file: str) -> bool:
        if _writes_back(file):
            return bool(_select(file, "SELECT 1 FROM dtss_outbox WHERE task_id IS NULL AND error IS NULL LIMIT 1"))
        newest = _select(file, "SELECT substr(lower(hex(ref)), 1, 32) FROM dtss_outbox ORDER BY id DESC LIMIT 1")
        return newest is not None and any(
            outbox["processed_ref"] != newest[0] and os.path.realpath(file) == outbox["path"]
            for outbox in self._request("GET", "/outboxes").get("outboxes", []))

    def _job_id(self, tx: sqlite3.Connection, file: str, row: int, ref: bytes) -> Optional[int]:
        try:
            task_id, rejected = self._outcome(file, row, ref)
        except _sqlite().OperationalError as error:
            if not _is_locked(error):
                raise Error(f"{file}: {error}") from None
            with suppress(_sqlite().ProgrammingError):  # The connection was closed.
                if tx.in_transaction:
                    raise Uncommitted() from None
            return None
        except OSError:  # The scheduler is restarting.
            return None
        if rejected:
            raise Rejected(f"the scheduler rejected the job: {rejected}")
        return task_id or None

    def _outcome(self, file: str, row: int, ref: bytes) -> Tuple[Optional[int], Optional[str]]:
        """Return the task ID and the reason for a rejection. A rollback frees the row's ID, so its ref is compared."""
        if _writes_back(file):
            found = _select(file, "SELECT task_id, error FROM dtss_outbox WHERE id = ? AND ref = ?", row, ref)
            if found is not None:
                return found[0], found[1]
        else:  # The table is read first, because a row is deleted only after the scheduler has recorded it.
            committed = _select(file, "SELECT 1 FROM dtss_outbox WHERE id = ? AND ref = ?", row, ref)
            entry = self._request("GET", f"/outboxes/rows/{ref.hex()}")
            if committed and "error" in entry:
                raise Error(f"{file}: {entry['error']}")
            if committed or entry.get("task_id") or entry.get("rejected"):
                return entry["task_id"], entry["rejected"]
        if _select(file, "SELECT 1 FROM sqlite_sequence WHERE name = 'dtss_outbox' AND seq >= ? "
                         "AND NOT EXISTS (SELECT 1 FROM dtss_outbox WHERE id = ?)",
                   row if _writes_back(file) else row + ROWS_KEPT, row):
            if task_id := self._request("GET", f"/outboxes/rows/{ref.hex()}").get("task_id"):
                return task_id, None
            raise Error(f"the job's ID is no longer available: row {row} was removed from dtss_outbox in {file}")
        raise Uncommitted()

    def _register(self, file: str) -> Dict[str, str]:
        """Register the file on first use and whenever pruning is due. Return the response, if there is one."""
        if file in self._tables:
            with suppress(OSError, ValueError):  # An outbox works without a scheduler.
                if self._tables[file].prune_is_due():
                    renewal = self._request("POST", "/outboxes", os.fsencode(file), PRUNE_WAIT_S)
                    if renewal.get("code") == "UNSUPPORTED":  # The store has moved to PostgreSQL.
                        del self._tables[file]
                        raise BadTransaction(renewal["error"])
                    return renewal
            return {}
        registration = self._retry(lambda: self._request("POST", "/outboxes", os.fsencode(file)))
        if "read_only_sql" not in registration:
            raise BadTransaction(registration["error"])
        self._tables[file] = _Table(registration)
        return registration

    def _retry(self, request: Callable[[], T]) -> T:
        until = time.monotonic() + time_left(PATIENCE_S)
        while True:
            try:
                return request()
            except OSError as error:
                if time.monotonic() >= until:
                    raise Unavailable(self.store, str(error)) from None
                abandonable(time.sleep, 0.05)

    def _identity(self) -> Optional[str]:
        """
        Return the identity of the scheduler's PostgreSQL store, or None if no scheduler responds. The caller's
        transaction is open, so this does not wait for a restart or a failover.
        """
        if time.monotonic() < self._identify_at:
            return None
        try:
            # A copy of the store in a SQLite file would have the same identity.
            if self._request("GET", "/cluster", None, IDENTIFY_S).get("shared") is False:
                raise BadTransaction("a PostgreSQL connection needs a PostgreSQL store, "
                                     f"but {self.store} does not use one")
            response, _ = self._exchange("GET", "/readyz", None, IDENTIFY_S, {"Dtss-Store": "*"})
            identity = response.getheader("Dtss-Store")
            if identity is None and response.status >= 500:
                raise ConnectionError(f"HTTP {response.status}")
        except (OSError, ValueError) as error:
            self._identify_at = time.monotonic() + IDENTIFY_AGAIN_S
            log.warning("dtss: cannot ask %s which store it uses (%s); jobs wait in the transaction's database until "
                        "a scheduler reads them", self.store, error)
            return None
        if identity is None:
            raise BadTransaction(f"{self.store} did not identify its store (HTTP {response.status})")
        return identity

    def _get_as(self, path: str, token: Optional[str]) -> Dict[str, Any]:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        return dict(json.loads(self._exchange("GET", "/api/v2" + path, None, IDENTIFY_S, headers)[1]))

    def _request(self, method: str, path: str, body: Optional[bytes] = None,
                 timeout: float = PATIENCE_S) -> Dict[str, Any]:
        return dict(json.loads(self._exchange(method, "/api/v2" + path, body, timeout, {})[1]))

    def _exchange(self, method: str, path: str, body: Optional[bytes], timeout: float,
                  headers: Dict[str, str]) -> Tuple[http.client.HTTPResponse, bytes]:
        """Try each address until one responds that is not a standby. Raise OSError if there is none."""
        token = os.environ.get("DTSS_TOKEN", "").strip() if self.token is None else self.token
        if token:
            headers = {"Authorization": f"Bearer {token}", **headers}
        addresses = hosts(self.store) if is_remote(self.store) else [self.store]
        failure: Exception = ConnectionError("no scheduler in the list is the leader")
        for address in addresses:
            try:
                with closing(self._connect(address, timeout if len(addresses) == 1 else min(timeout, SILENT_S))) as to:
                    abandonable(to.request, method, path, body, headers)
                    response = abandonable(to.getresponse)
                    if response.status == 401:
                        raise Refused(DTSS_E_DENIED, f"{self.store}: the scheduler rejected the token; it is wrong, "
                                                     "expired or revoked")
                    if response.status not in (307, 503) or response.getheader("Dtss-Leader") is None:
                        return response, response.read()
            except OSError as error:
                failure = error
            except _deferred.load("http.client").HTTPException as error:
                failure = ConnectionError(str(error))
        raise failure

    def _connect(self, address: str, timeout: float) -> Any:
        """Return an http.client.HTTPConnection."""
        client, socket = _deferred.load("http.client"), _deferred.load("socket")
        timeout = time_left(timeout)
        if uses_tls(self.store):
            return client.HTTPSConnection(address, timeout=timeout, context=self.files.context())
        if is_remote(self.store):
            return client.HTTPConnection(address, timeout=timeout)
        server = client.HTTPConnection("localhost")
        with short_path(self.store + ".sock") as path:
            server.sock = socket.socket(socket.AF_UNIX)
            server.sock.settimeout(timeout)
            server.sock.connect(path)
        return server


def _sqlite() -> Any:
    return _deferred.load("sqlite3")


def _file_of(tx: sqlite3.Connection) -> str:
    with closing(tx.cursor()) as cursor:
        cursor.row_factory = None
        return os.fsdecode(cursor.execute("PRAGMA database_list").fetchall()[0][2])


def _select(file: str, sql: str, *values: Any) -> Any:
    """Reads through a connection of its own, which sees only what is committed."""
    with closing(_sqlite().connect(Path(file).as_uri() + "?mode=rw", uri=True, timeout=LOCKED_S)) as reader:
        if not reader.execute("SELECT 1 FROM sqlite_master WHERE name = 'dtss_outbox'").fetchone():
            return None
        return reader.execute(sql, values).fetchone()


def _writes_back(file: str) -> bool:
    """Whether the scheduler writes task IDs into the table, instead of only reading it."""
    return bool(_select(file, "SELECT 1 FROM pragma_table_info('dtss_outbox') WHERE name = 'task_id'"))
