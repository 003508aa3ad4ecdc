# SPDX-License-Identifier: MIT
"""The step records, messages and waits of an inline job. They follow the rules of a scheduler, on a simulated clock."""
from __future__ import annotations

import itertools
import threading
import time
from typing import Callable, Dict, List, NamedTuple, Optional, Sequence, Set

from . import _declared as c
from ._exceptions import Refused, because
from ._journal import Condition, Contents, Moment, Record

MESSAGE_BYTES_MIN = 128  # A shorter message counts as this size.
REASONS = ("awaiting_message", "awaiting_jobs", "sleeping")


class Message(NamedTuple):
    name: str
    value: bytes
    sent_ms: int
    sent_ns: int  # Unlike the simulated clock, the real one orders the events of different jobs.


class Pending(NamedTuple):
    condition: Condition
    deadline_ms: Optional[int]

    @property
    def reason(self) -> str:
        if self.condition.message_name:
            return "awaiting_message"
        return "awaiting_jobs" if self.condition.jobs else "sleeping"


class History:
    """
    What the runs of a job and its manual retries share.

    have_ended(ids) tells whether those jobs have finished, and ended_ns(ids) when the last of them did.
    """

    def __init__(self, have_ended: Callable[[Sequence[int]], bool], ended_ns: Callable[[Sequence[int]], int]) -> None:
        self._have_ended, self._ended_ns, self._lock = have_ended, ended_ns, threading.RLock()
        self.records: Dict[str, Record] = {}
        self.requests: Dict[str, List[int]] = {}  # the response to each submit and send, by the name of its record
        self.unread: List[Message] = []
        self.keys: Dict[str, None] = {}  # of the latest messages
        self.now_ms = self._size = 0
        self._waits: Dict[str, Pending] = {}
        self._current: Set[str] = set()  # the waits that are pending in the latest run
        self._expired: Dict[str, Moment] = {}  # when the simulated clock has reached the deadline of each wait

    def for_repetition(self) -> History:
        """Return the history of a retry that repeats the steps."""
        history = History(self._have_ended, self._ended_ns)
        history.unread, history.keys = [message._replace(sent_ms=0) for message in self.unread], dict(self.keys)
        return history

    def begin_run(self) -> Contents:
        with self._lock:
            self._current = set()
            return ({name: record.value for name, record in self.records.items()},
                    {name: record for name, record in self.records.items() if record.kind != c.DTSS_STEP_VALUE})

    def store(self, records: Sequence[Record]) -> None:
        with self._lock:
            size = self._size + sum(len(record.name) + len(record.value) for record in records)
            if size > c.DTSS_JOB_STEPS_BYTES_MAX:
                raise Refused(c.DTSS_E_TOO_BIG, f"the steps of a job can have {c.DTSS_JOB_STEPS_BYTES_MAX} bytes")
            self._size = size
            for record in records:
                self.records[record.name] = record
                self._waits.pop(record.name, None)
                self._expired.pop(record.name, None)
                self._current.discard(record.name)
                if record.verdict == c.DTSS_VERDICT_MESSAGE:
                    self.unread.remove(next(each for each in self.unread if each.name == record.message_name))

    def post(self, name: str, value: bytes, key: Optional[str]) -> None:
        with self._lock:
            values = [value, *(message.value for message in self.unread)]
            if sum(max(len(each), MESSAGE_BYTES_MIN) for each in values) > c.DTSS_MAILBOX_BYTES_MAX:
                raise Refused(because(c.DTSS_E_FULL, "mailbox_full"), c.WORDINGS["mailbox_full"])
            self.unread.append(Message(name, value, self.now_ms, time.time_ns()))
            if key is not None:
                self.keys[key] = None
                if len(self.keys) > c.DTSS_MAILBOX_KEYS_MAX:
                    del self.keys[next(iter(self.keys))]

    def advance(self, ms: int) -> None:
        """Move the simulated clock."""
        with self._lock:
            self.now_ms += ms
            now_ns = time.time_ns()
            for step, (_, deadline_ms) in self._waits.items():
                if deadline_ms is not None and deadline_ms <= self.now_ms:
                    self._expired.setdefault(step, (now_ns, deadline_ms))

    def _verdict(self, step: str) -> Record:
        condition, deadline_ms = self._waits[step]
        record = Record(step, c.DTSS_STEP_WAIT, verdict=c.DTSS_VERDICT_SUSPEND, message_name=condition.message_name)
        message = next((each for each in self.unread if each.name == condition.message_name), None)
        if message is not None and (deadline_ms is None or message.sent_ms <= deadline_ms):
            return record._replace(verdict=c.DTSS_VERDICT_MESSAGE, value=message.value)
        if condition.jobs and self._have_ended(condition.jobs):
            return record._replace(verdict=c.DTSS_VERDICT_JOBS_ENDED)
        if deadline_ms is not None and deadline_ms <= self.now_ms:
            return record._replace(verdict=c.DTSS_VERDICT_TIMED_OUT)
        return record

    def _is_any_over(self) -> bool:
        """Whether a wait is over that has not been told to suspend in this run."""
        return any(self._verdict(step).verdict != c.DTSS_VERDICT_SUSPEND for step in self._waits.keys() - self._current)

    def decide(self, step: str, condition: Condition) -> Record:
        """
        Every wait suspends the job once, even if it is satisfied, so that a test always replays the code.

        The exception is a wait beside one that is over, because it would otherwise lose a race that it has won.
        """
        with self._lock:
            must_suspend = step not in self._waits and not self._is_any_over()
            if step not in self._waits:
                timeout = condition.timeout_ms
                self._waits[step] = Pending(condition, None if timeout is None else self.now_ms + timeout)
                self.advance(0)
            record = self._verdict(step)
            if record.verdict == c.DTSS_VERDICT_SUSPEND:
                if step not in self._current and len(self._current) >= c.DTSS_WAITS_MAX:
                    raise Refused(because(c.DTSS_E_STATE, "too_many_waits"), c.WORDINGS["too_many_waits"])
            elif not must_suspend:
                self._current.discard(step)
                return record
            self._current.add(step)
            return record._replace(verdict=c.DTSS_VERDICT_SUSPEND, value=b"")

    def peek(self, step: str, condition: Condition) -> Optional[Moment]:
        with self._lock:
            verdict = self.decide(step, condition).verdict
            if verdict == c.DTSS_VERDICT_MESSAGE:
                return next((each.sent_ns, index) for index, each in enumerate(self.unread)
                            if each.name == condition.message_name)
            if verdict == c.DTSS_VERDICT_JOBS_ENDED:
                return self._ended_ns(condition.jobs), 0
            return self._expired[step] if verdict == c.DTSS_VERDICT_TIMED_OUT else None

    def pending(self) -> List[Pending]:
        with self._lock:
            return [self._waits[step] for step in sorted(self._current)]

    def is_satisfied(self) -> bool:
        with self._lock:
            return any(self._verdict(step).verdict != c.DTSS_VERDICT_SUSPEND for step in self._current)

    def reason(self) -> str:
        return min((wait.reason for wait in self.pending()), key=REASONS.index, default="sleeping")

    def next_deadline_ms(self) -> Optional[int]:
        """Return the time until the first pending wait ends by itself, or None."""
        deadlines = [wait.deadline_ms for wait in self.pending() if wait.deadline_ms is not None]
        return max(0, min(deadlines) - self.now_ms) if deadlines else None

    def describe(self) -> str:
        messages = [f"the message {wait.condition.message_name!r}" for wait in self.pending()
                    if wait.condition.message_name]
        jobs = [f"job {id}" for wait in self.pending() for id in wait.condition.jobs if not self._have_ended([id])]
        return "waiting for " + ", ".join(itertools.islice([*messages, *jobs], 5)) if messages or jobs else "sleeping"


class InlineJournal:
    """The journal of one inline run. store(records) adds to the history, and may simulate a crash."""

    def __init__(self, history: History, store: Callable[[Sequence[Record]], None]) -> None:
        self._history, self._store = history, store

    def read(self) -> Contents:
        return self._history.begin_run()

    def add(self, records: Sequence[Record]) -> None:
        self._store(records)

    def wait(self, step: str, condition: Condition) -> Record:
        record = self._history.decide(step, condition)
        if record.verdict in (c.DTSS_VERDICT_MESSAGE, c.DTSS_VERDICT_TIMED_OUT):
            self._store([record])
        return record

    def peek(self, step: str, condition: Condition) -> Optional[Moment]:
        return self._history.peek(step, condition)

    def close(self) -> None:
        pass
