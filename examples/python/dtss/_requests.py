# SPDX-License-Identifier: MIT
"""The requests that a job makes once, however often it is replayed: submits, sends and cancellations."""
from __future__ import annotations

import hashlib
import re
import threading
import time
from typing import TYPE_CHECKING, Any, Callable, Iterable, Optional

from . import _declared as c
from ._attempt import current, log, running
from ._exceptions import Outage, Refused, because
from ._journal import Record
from ._replay import Replay, durable_replay
from ._safe_points import interruptible
from ._warnings import relayed

if TYPE_CHECKING:
    from . import Queue

SUBJECT_MAX = 200  # bytes; the rest of a name has a digest and a number
THREADS_WAIT_S, THREADS_POLL_S = 1.0, 0.01  # for other threads to replay their requests
REFUSED = re.compile(r"dtss\.Refused\((-?\d+), (\w*)\)")  # the error type of a refusal, with its code and reason
CHANGED = ("{what} has other arguments than in an earlier run of the job, so it could happen twice; compute the "
           "arguments in a step, or pass key=")


def digest(parts: Iterable[bytes]) -> str:
    summed = hashlib.sha256()
    for part in parts:
        summed.update(b"%d:" % len(part))
        summed.update(part)
    return summed.hexdigest()[:16]


def record_of_refusal(name: str, error: Refused) -> Record:
    return Record(name, c.DTSS_STEP_ERROR, str(error).encode(errors="replace"),
                  error_type=f"dtss.Refused({int(error.code)}, {error.reason})")


def refusal_in(record: Record) -> Optional[Refused]:
    found = REFUSED.fullmatch(record.error_type)
    return Refused(because(int(found[1]), found[2]), record.value.decode(errors="replace")) if found else None


def as_outage(replay: Replay, what: str, error: Exception) -> Outage:
    """Return the error that ends a durable run without using a retry, even if the job catches it."""
    outage = Outage(error.code if isinstance(error, Refused) else c.DTSS_E_NOT_LEADER, f"{what} has failed: {error}")
    replay.stop_with(outage)
    return outage


def require_own_store(replay: Replay, queue: Queue, what: str, has_key: bool) -> None:
    """Only the job's own scheduler can recognize a repetition without a key."""
    if not (has_key or replay.attempt._task.queue._has_store_of(queue)):
        raise replay.refuse(f"{what} goes to another store, so it could happen twice; pass key=, or use a step")


def refuse_transaction(what: str, tx: Any) -> None:
    """The record of a request cannot be part of the caller's transaction."""
    if (replay := durable_replay()) and (tx is not None or replay.transactions.is_in_django()):
        if replay.halt is not None:
            replay.raise_halt()
        raise replay.refuse(f"a durable job would repeat {what} in a transaction each time it resumes; "
                            "move the whole transaction into a step")


def warn_of_foreign_thread(what: str) -> None:
    """The thread may just as well serve a web request, which must not fail because a durable job is running."""
    if current() is None and threading.current_thread() is not threading.main_thread():
        text = (f"{what} is not recorded: it was called in a thread that belongs to no job; if a durable job started "
                "the call, use pool.submit(contextvars.copy_context().run, ...), or it is repeated at each resume")
        suspects = [each for each in list(running) if each._task._is_durable and text not in each._warnings]
        for attempt in suspects:
            attempt._warnings.add(text)
        if suspects:
            log.warning("dtss: %s", text)


class Request:
    """
    One request. execute(name) makes it and returns its record.

    Its name consists of the subject, a digest and a number. Unless it has a key, a durable job must first replay all
    requests with the same subject.
    """

    def __init__(self, replay: Replay, what: str, subject: str, arguments: str, has_key: bool,
                 execute: Callable[[str], Record]) -> None:
        if len(text := subject.encode()) > SUBJECT_MAX:
            subject = text[:SUBJECT_MAX - 17].decode(errors="ignore") + "~" + digest([text])
        self._replay, self._what, self._subject, self._execute = replay, what, subject, execute
        self._is_checked = replay.is_durable and not has_key
        self.name = replay.next_name(f"{subject}/{arguments}")

    def _may_have_changed(self) -> bool:
        return self._is_checked and self._replay.has_unreplayed(self._subject)

    def _make(self) -> None:
        replay = self._replay
        if self._may_have_changed():
            raise replay.refuse(CHANGED.format(what=self._what))
        replay.begin()
        replay.flush()
        try:
            record = self._execute(self.name)
        except (Refused, TimeoutError) as error:
            if isinstance(error, Refused) and not error._is_outage():
                if error.code == c.DTSS_E_FENCED:
                    raise
                replay.defer([record_of_refusal(self.name, error)])
                return
            if replay.is_durable:
                raise as_outage(replay, self._what, error) from None
            raise
        replay.add([record])

    def _outcome(self) -> Record:
        record = self._replay.records.get(self.name) or Record(self.name)
        if refusal := refusal_in(record):
            raise refusal
        return record

    def perform(self) -> Record:
        """Return the record, or raise the refusal."""
        replay = self._replay
        if self.name not in replay.values:
            self._await_other_threads()
            with replay.activity():
                self._make()
        return self._outcome()

    def _await_other_threads(self) -> None:
        until = time.monotonic() + THREADS_WAIT_S
        while self._may_have_changed() and time.monotonic() < until:
            interruptible(time.sleep, THREADS_POLL_S)

    async def aperform(self, queue: Queue) -> Record:
        """Like perform(), for a coroutine."""
        branches = self._replay.branches
        if branches is None or not branches.has_caller():
            return await relayed(queue._submit_aside(self.perform))
        if self.name in self._replay.values:
            await branches.turn(self.name)
            return self._outcome()
        if self._may_have_changed():
            await branches.turn(self.name)
        await branches.record(self.name, lambda: relayed(queue._submit_aside(self._make)))
        return self._outcome()
