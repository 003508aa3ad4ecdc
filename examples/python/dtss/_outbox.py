# SPDX-License-Identifier: MIT
"""Jobs that are submitted with tx=: rows of the table dtss_outbox in the application's file. See dtss_sharing(7)."""
from __future__ import annotations

import functools
import http.client
import json
import os
import socket
import sqlite3
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional

from ._declared import DTSS_LINK_PATIENCE_MS
from ._native import Error

SCHEME = "dtss://"
PATIENCE_S = DTSS_LINK_PATIENCE_MS / 1000
LOCKED_S = 1.0  # A reader waits so long for the lock of the application's file.


class Uncommitted(Error):
    """The job was submitted with tx=, and its transaction is still open or was rolled back."""

    def __str__(self) -> str:
        return "the job does not exist: its transaction has not been committed yet, or was rolled back"


class Outboxes:
    """The outboxes of one store."""

    def __init__(self, store: Optional[str], token: Optional[str]) -> None:
        self.store, self.token = store or "", token
        self._schemas: Dict[str, List[str]] = {}  # of each file that the store was told about

    def insert(self, tx: sqlite3.Connection, task: str, payload: bytes) -> Callable[[], Optional[int]]:
        """Returns a function that gives the job's id, or None while the row waits for the scheduler."""
        if not self.store:
            raise Error("tx= does not work with an in-memory queue; pass a file path or a dtss:// URL to dtss.open()")
        if not isinstance(tx, sqlite3.Connection):
            raise TypeError(f"tx: expected a sqlite3.Connection, not {type(tx).__name__}")
        with closing(tx.cursor()) as cursor:
            cursor.row_factory = None
            file, ref = os.fsdecode(cursor.execute("PRAGMA database_list").fetchall()[0][2]), os.urandom(16)
            if not file:
                raise Error("tx: the scheduler cannot read an in-memory database; connect to a database file")
            if file not in self._schemas:
                self._schemas[file] = self._register(file).split(";")
            for statement in self._schemas[file]:  # A rollback may have taken the table with it.
                cursor.execute(statement)
            cursor.execute("INSERT INTO dtss_outbox(task, payload, ref) VALUES (?, ?, ?)", (task, payload, ref))
            return functools.partial(_job_id, tx, file, cursor.lastrowid, ref)

    def waiting(self) -> bool:
        """Whether a committed row has not been taken yet, as far as this machine can tell."""
        files = set(self._schemas)
        if self.store and not self.store.startswith(SCHEME):
            with suppress(FileNotFoundError):
                files.update(os.fsdecode(Path(self.store + ".outboxes").read_bytes()).splitlines())
        for file in files:
            with suppress(sqlite3.Error, ValueError):  # The scheduler cannot read that file either.
                if _select(file, "SELECT 1 FROM dtss_outbox WHERE task_id IS NULL AND error IS NULL LIMIT 1"):
                    return True
        return False

    def _register(self, file: str) -> str:
        """Has the store remember the file, and returns the SQL that makes the table."""
        until = time.monotonic() + PATIENCE_S
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        while True:
            try:
                with closing(self._connect()) as server:
                    server.request("POST", "/api/v2/outboxes", os.fsencode(file), headers)
                    text = server.getresponse().read()
                break
            except (OSError, http.client.HTTPException) as error:
                if time.monotonic() >= until:
                    raise Error(f"{self.store}: {error}") from None
                time.sleep(0.05)
        answer = json.loads(text)
        if "sql" not in answer:
            raise Error(f"tx: {answer['error']}")
        return str(answer["sql"])

    def _connect(self) -> http.client.HTTPConnection:
        if self.store.startswith(SCHEME):
            return http.client.HTTPConnection(self.store[len(SCHEME):].rstrip("/"), timeout=PATIENCE_S)
        server = http.client.HTTPConnection("localhost")
        place = os.open(self.store + ".sock", os.O_PATH)  # Its path may be too long for a socket's address.
        try:
            server.sock = socket.socket(socket.AF_UNIX)
            server.sock.settimeout(PATIENCE_S)
            server.sock.connect(f"/proc/self/fd/{place}")
        finally:
            os.close(place)
        return server


def _select(file: str, sql: str, *values: Any) -> Any:
    """Reads through a connection of its own, which sees only what is committed."""
    with closing(sqlite3.connect(Path(file).as_uri() + "?mode=rw", uri=True, timeout=LOCKED_S)) as reader:
        if not reader.execute("SELECT 1 FROM sqlite_master WHERE name = 'dtss_outbox'").fetchone():
            return None
        return reader.execute(sql, values).fetchone()


def _job_id(tx: sqlite3.Connection, file: str, row: int, ref: bytes) -> Optional[int]:
    """A rollback frees the row's id for another, so the row is known by its ref too."""
    try:
        found = _select(file, "SELECT task_id, error FROM dtss_outbox WHERE id = ? AND ref = ?", row, ref)
    except sqlite3.OperationalError as error:
        if "locked" not in str(error):
            raise Error(f"{file}: {error}") from None
        with suppress(sqlite3.ProgrammingError):  # The connection was closed.
            if tx.in_transaction:
                raise Uncommitted() from None
        return None
    if found is None:
        if _select(file, "SELECT 1 FROM sqlite_sequence WHERE name = 'dtss_outbox' AND seq >= ? "
                         "AND NOT EXISTS (SELECT 1 FROM dtss_outbox WHERE id = ?)", row, row):
            raise Error(f"the job's ID is no longer available: row {row} was removed from dtss_outbox in {file}")
        raise Uncommitted()
    if found[1] is not None:
        raise Error(f"the scheduler rejected the job: {found[1]}")
    return None if found[0] is None else int(found[0])
