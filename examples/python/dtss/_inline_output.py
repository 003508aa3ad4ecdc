# SPDX-License-Identifier: MIT
"""The logs and the emitted values of an inline job. They follow the rules of a worker and a scheduler."""
from __future__ import annotations

import threading
from typing import Dict, Optional

from . import _declared as c
from ._exceptions import Refused
from ._records import Cursor, Page

NOTICE = b"\n[dtss: the log exceeds 1 MiB; the rest is not stored]\n"


class InlineOutput:
    """Only the latest attempt has a log, because Job.logs() reads no other."""

    def __init__(self, token: Optional[str]) -> None:
        self._token, self._lock = (token or "").encode(), threading.RLock()
        self._attempt = 0
        self._logs: Dict[int, bytearray] = {}  # by stream
        self._room: Dict[int, int] = {}  # what the current run may still add to each log; negative after the notice
        self._values: Dict[int, bytearray] = {}  # of the attempts that have any

    def begin_run(self, attempt: int) -> None:
        with self._lock:
            self._room = {}
            if attempt != self._attempt:
                self._attempt, self._logs = attempt, {}

    def log(self, stream: int, data: bytes) -> None:
        with self._lock:
            room = self._room.get(stream, c.DTSS_LOG_CHUNK_MAX)
            self._room[stream] = room - len(data)
            if room >= 0:
                kept = data if len(data) <= room else data[:room].decode(errors="ignore").encode() + NOTICE
                self._logs.setdefault(stream, bytearray()).extend(kept)

    def add_trace(self, text: str) -> None:
        """Add the worker's own text to stderr, on a new line and beyond the limit."""
        with self._lock:
            stderr = self._logs.setdefault(c.DTSS_LOG_STDERR, bytearray())
            if text and stderr[-1:] not in (b"", b"\n"):
                stderr += b"\n"
            stderr += text.encode(errors="replace")

    def text(self, stream: int) -> bytes:
        data = bytes(self._logs.get(stream, b""))
        return data.replace(self._token, b"***") if self._token else data

    def emit(self, value: bytes) -> int:
        with self._lock:
            values = self._values.setdefault(self._attempt, bytearray())
            if len(values) + len(value) >= c.DTSS_LOG_STREAM_MAX:
                return int(c.DTSS_E_FULL)
            values += value + b"\n"
            return 0

    def page(self, cursor: Cursor, has_ended: bool) -> Page:
        """Return the rest of the cursor's attempt, or else the values of the next attempt that matters."""
        with self._lock:
            values = self._values.get(cursor.attempt, b"")
            if cursor.attempt > self._attempt or cursor.offset > len(values):
                raise Refused(c.DTSS_E_INVALID, "cursor: expected the cursor of one of this job's events")
            has_restarted = False
            if cursor.offset == len(values) and cursor.attempt < self._attempt:
                following = min((each for each in self._values if each > cursor.attempt), default=self._attempt)
                has_restarted, cursor, values = bool(values), Cursor(following), self._values.get(following, b"")
            is_last = cursor.attempt == self._attempt
            return Page(cursor, bytes(values[cursor.offset:]), has_restarted, has_ended and is_last)
