# SPDX-License-Identifier: MIT
"""Errors of a wait that a retry can get past, unless the job has caught them and gone on; see dtss_durable(7)."""
from __future__ import annotations

from typing import Optional, Tuple

from ._attempt import _Declined
from ._control import Snooze
from ._exceptions import Outage, Stopped
from ._journal import Record
from ._replay import Replay


class Escape:
    """An error that is about to be raised. If it fails the job, the record is stored, and the advice is shown."""

    def __init__(self, replay: Replay, error: Exception, advice: str, record: Optional[Record] = None) -> None:
        self._replay, self._error, self._advice, self._record = replay, error, advice, record
        self._progress = self._current_progress()
        replay.attempt._escapes.append(self)

    def _current_progress(self) -> Tuple[int, int]:
        """It changes when a step or a request starts, and when a wait ends."""
        return self._replay.started, len(self._replay.records)

    def settle(self, error: BaseException) -> str:
        """Note that the run has ended with this error. Return the advice, if it applies."""
        is_failure = isinstance(error, Exception) and not isinstance(error, (Snooze, Outage, Stopped))
        is_halted = self._replay.halt is not None and not isinstance(self._replay.halt, _Declined)
        if not is_failure or is_halted or self._progress != self._current_progress():
            return ""
        if self._record is not None:
            self._replay.add([self._record])
        causes = error, error.__cause__, error.__context__, *getattr(error, "exceptions", ())
        return self._advice if any(cause is self._error for cause in causes) else ""
