# SPDX-License-Identifier: MIT
"""Reads and appends the step records of one attempt, and asks the scheduler about waits; see lib/runtime/journal.c."""
from __future__ import annotations

import ctypes
import itertools
import struct
import threading
import weakref
from typing import TYPE_CHECKING, Any, Callable, Dict, NamedTuple, Optional, Protocol, Sequence, Tuple

from . import _declared as c
from ._exceptions import Refused, _ok
from ._library import _brief, _lib, message_buffer

if TYPE_CHECKING:
    from ._native import Hub
    from ._records import Work


class Record(NamedTuple):
    """A struct dtss_step_record."""

    name: str
    kind: int = c.DTSS_STEP_VALUE
    value: bytes = b""
    verdict: int = 0
    message_name: str = ""
    error_type: str = ""
    jobs: Tuple[int, ...] = ()


class Condition(NamedTuple):
    """What a wait is for. Without a message name or jobs, it is a sleep."""

    timeout_ms: Optional[int]
    message_name: str = ""
    jobs: Tuple[int, ...] = ()


# When a wait was over: the time in nanoseconds, and a number that breaks a tie.
Moment = Tuple[int, int]

# The values of all records by name, in the order of storage, and the records that are more than a value.
Contents = Tuple[Dict[str, bytes], Dict[str, Record]]


class Journal(Protocol):
    def read(self) -> Contents:
        """Return the records of earlier runs."""

    def add(self, records: Sequence[Record]) -> None:
        """Return once the records are durable."""

    def wait(self, step: str, condition: Condition) -> Record:
        """Return the verdict. A message or a timeout has been recorded."""

    def peek(self, step: str, condition: Condition) -> Optional[Moment]:
        """Like wait(), but record nothing. Return when the wait was over, or None if it is pending."""

    def close(self) -> None: ...


def _text(text: Optional[bytes]) -> str:
    return text.decode(errors="replace") if text else ""


def _record_of(got: Any) -> Record:
    jobs = struct.unpack(f"<{got.job_count}Q", ctypes.string_at(got.jobs, 8 * got.job_count)) if got.job_count else ()
    return Record(_text(got.name), got.kind, ctypes.string_at(got.value, got.value_len), got.verdict,
                  _text(got.message_name), _text(got.error_type), jobs)


def pointer_to(data: bytes) -> Any:
    """Return a void pointer that keeps the bytes alive."""
    return ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p)


def _fill(entry: Any, record: Record) -> None:
    entry.size, entry.name, entry.kind = ctypes.sizeof(entry), record.name.encode(), record.kind
    entry.value, entry.value_len = pointer_to(record.value), len(record.value)
    if record.kind != c.DTSS_STEP_VALUE:
        entry.verdict = record.verdict
        entry.message_name, entry.error_type = record.message_name.encode() or None, record.error_type.encode() or None
    if record.jobs:
        entry.jobs, entry.job_count = pointer_to(struct.pack(f"<{len(record.jobs)}Q", *record.jobs)), len(record.jobs)


def _wait_of(step: str, condition: Condition) -> Any:
    jobs = (ctypes.c_uint64 * len(condition.jobs))(*condition.jobs)
    return c.dtss_wait(step=step.encode(), message_name=condition.message_name.encode() or None,
                       jobs=jobs if condition.jobs else None, job_count=len(jobs),
                       has_timeout=condition.timeout_ms is not None, timeout_ms=condition.timeout_ms or 0)


class HubJournal:
    """The journal in a scheduler."""

    def __init__(self, hub: Hub, work: Work) -> None:
        self._hub, self._journal = hub, ctypes.c_void_p()
        self._lock = threading.Lock()  # A request continues in its helper thread after the caller was interrupted.
        self._free = weakref.finalize(self, _brief.hub_journal_close, self._journal)
        self._free.atexit = False
        _ok(self._ask(lambda: _lib.hub_journal_open(hub._hub, work.task, work.fence, work.history,
                                                    ctypes.byref(self._journal))))

    def _ask(self, request: Callable[[], Any]) -> int:
        def locked(hub: Any) -> int:
            with self._lock:
                return int(request() if self._free.alive else c.DTSS_E_FENCED)
        return self._hub._ask(locked)

    def read(self) -> Contents:
        """A job replays its records at each resume, so plain values are converted with few calls."""
        values: Dict[str, bytes] = {}
        others: Dict[str, Record] = {}
        string_at, plain = ctypes.string_at, c.DTSS_STEP_VALUE
        indices = range(_brief.hub_journal_count(self._journal))
        for pointer in map(_brief.hub_journal_at, itertools.repeat(self._journal), indices):
            got = pointer[0]
            if got.kind == plain:
                values[got.name.decode(errors="replace")] = string_at(got.value, got.value_len)
            else:
                record = _record_of(got)
                values[record.name], others[record.name] = record.value, record
        return values, others

    def add(self, records: Sequence[Record]) -> None:
        array = (c.dtss_step_record * len(records))()
        for entry, record in zip(array, records):
            _fill(entry, record)
        _ok(self._ask(lambda: _lib.hub_journal_add(self._journal, array, len(records))))

    def wait(self, step: str, condition: Condition) -> Record:
        wait, message = _wait_of(step, condition), message_buffer()
        verdict = _ok(self._ask(lambda: _lib.hub_journal_wait(self._journal, wait, message)), message)
        if verdict != c.DTSS_VERDICT_MESSAGE:
            return Record(step, c.DTSS_STEP_WAIT, verdict=verdict, message_name=condition.message_name)
        with self._lock:
            if not self._free.alive:
                raise Refused(c.DTSS_E_FENCED)
            return _record_of(_brief.hub_journal_find(self._journal, step.encode())[0])

    def peek(self, step: str, condition: Condition) -> Optional[Moment]:
        wait, message = _wait_of(step, condition), message_buffer()
        over_ns, number = ctypes.c_int64(), ctypes.c_uint64()
        verdict = _ok(self._ask(lambda: _lib.hub_journal_peek(self._journal, wait, ctypes.byref(over_ns),
                                                              ctypes.byref(number), message)), message)
        return None if verdict == c.DTSS_VERDICT_SUSPEND else (over_ns.value, number.value)

    def close(self) -> None:
        """If a thread that has outlived its job is still in a request, the garbage collector frees the memory."""
        if self._lock.acquire(blocking=False):
            self._free()
            self._lock.release()
