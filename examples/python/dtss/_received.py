# SPDX-License-Identifier: MIT
"""
Decodes a message that a durable job has recorded. One that cannot be decoded must not fail every retry.

Three marks can follow the record of a message. Their value is the ID of the job that has stored them.
"""
from __future__ import annotations

from typing import Any, Optional

from . import _messages
from ._attempt import _Declined
from ._escapes import Escape
from ._exceptions import Error
from ._journal import Record
from ._models import UnknownField
from ._replay import Replay

RECEIVE = "#receive/"
REJECTED = "#rejected/"  # Its error has failed the job.
DECLINED = "#declined/"  # It has an unknown field, so the job has waited for other code.
SKIPPED = "#skipped/"  # A retry has taken the next message instead.

PROBLEM_MAX = 200  # characters of the reason for a decline, which leaves room for advice
SKIP = object()


class Received:
    """The message in the record with this name."""

    def __init__(self, replay: Replay, name: str) -> None:
        self._replay, self._name = replay, name
        self._job = b"%d" % replay.attempt.job
        replay.used.update(map(self._mark, (REJECTED, DECLINED, SKIPPED)))

    def _mark(self, prefix: str) -> str:
        return prefix + self._name[len(RECEIVE):]

    def _marked_by(self, prefix: str) -> Optional[bytes]:
        return self._replay.values.get(self._mark(prefix))

    def _is_unused(self) -> bool:
        """Whether no earlier run has recorded any work after it got this message."""
        if self._replay.positions[self._name] >= len(self._replay.inherited):
            return True
        for name in reversed(self._replay.inherited):
            if name in (self._name, self._mark(REJECTED), self._mark(DECLINED)):
                return True
            if not name.startswith((REJECTED, DECLINED, SKIPPED)):
                break
        return False

    def decode(self, kind: Any) -> Any:
        """Return the value, or SKIP if the caller must receive the next message instead."""
        replay = self._replay
        if self._marked_by(SKIPPED):
            return SKIP
        try:
            return _messages.decode(replay.records[self._name].message_name, replay.values[self._name], kind)
        except Error as problem:
            error: Exception = problem
        needs_other_code = isinstance(error, UnknownField)
        was_given_up = self._marked_by(DECLINED) not in (None, self._job)
        has_failed_job = self._marked_by(REJECTED) is not None and not needs_other_code
        is_unused = self._is_unused()
        if is_unused and (was_given_up or has_failed_job):
            replay.defer([Record(self._mark(SKIPPED), value=self._job)])
            return SKIP
        if needs_other_code:
            way_out = "; to skip it, cancel and retry the job" if is_unused else ""
            replay.stop_with(error := _Declined(f"{error!s:.{PROBLEM_MAX}}{way_out}"))
        if not is_unused:
            Escape(replay, error, "the job has already acted on this message, so correct the code, and retry")
        elif needs_other_code:
            Escape(replay, error, "", Record(self._mark(DECLINED), value=self._job))
        else:
            Escape(replay, error, "retry the job and send a corrected one, or correct the code before the retry",
                   Record(self._mark(REJECTED), value=self._job))
        raise error
