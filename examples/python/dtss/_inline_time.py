# SPDX-License-Identifier: MIT
"""Keeps the inline jobs that cannot run yet, resumes them, and lets simulated time pass for them."""
from __future__ import annotations

import math
import threading
from typing import TYPE_CHECKING, Callable, Dict, List, Optional

from . import _declared as c
from ._exceptions import Error

if TYPE_CHECKING:
    from ._inline import Run

SKIPS_MAX = c.DTSS_SUSPENSIONS_WARN  # sleeps and timeouts that one call skips for one job


def endless(run: Run) -> Error:
    return Error(f"job {run.id} ({run.spec.name.decode()}) has not finished after {SKIPS_MAX} skipped sleeps and "
                 "timeouts; end its loop in this test, or set skip_sleeps = False on dtss_inline and use advance()")


class Parked:
    """
    The jobs that are suspended, or that depend on such a job.

    is_ready(run) tells whether a job can continue, and resume(run) runs it until it ends or is parked again.
    """

    def __init__(self, is_ready: Callable[[Run], bool], resume: Callable[[Run], None]) -> None:
        self._is_ready, self._resume = is_ready, resume
        self._runs: Dict[int, Run] = {}
        self._lock = threading.Lock()

    def __contains__(self, run: Run) -> bool:
        return run.id in self._runs

    def add(self, run: Run) -> None:
        with self._lock:
            self._runs[run.id] = run

    def take(self, run: Run) -> bool:
        """Remove the job. Return False if it is not here, for example because another thread has resumed it."""
        with self._lock:
            return self._runs.pop(run.id, None) is not None

    def _all(self) -> List[Run]:
        with self._lock:
            return list(self._runs.values())

    def wake(self) -> None:
        """Run the jobs that can continue, until there are none."""
        while ready := [run for run in self._all() if self._is_ready(run)]:
            for run in ready:
                if self._is_ready(run) and self.take(run):
                    self._resume(run)

    def _next_deadline_ms(self) -> Optional[int]:
        deadlines = [run.history.next_deadline_ms() for run in self._all()]
        return min((each for each in deadlines if each is not None), default=None)

    def advance(self, seconds: Optional[float], is_done: Callable[[], bool] = bool) -> None:
        """Let time pass from one deadline to the next, until is_done(). Without `seconds`, stop after the last one."""
        left_ms = math.inf if seconds is None else max(0, round(seconds * 1000))
        skips: Dict[int, int] = {}
        self.wake()
        while not is_done():
            deadline_ms = self._next_deadline_ms()
            step_ms = min(left_ms, math.inf if deadline_ms is None else deadline_ms)
            if step_ms == math.inf:
                return
            for run in self._all():
                run.history.advance(int(step_ms))
                if seconds is None and run.history.next_deadline_ms() == 0:
                    skips[run.id] = skips.get(run.id, 0) + 1
                    if skips[run.id] > SKIPS_MAX:
                        raise endless(run)
            if step_ms != deadline_ms:
                return
            left_ms -= step_ms
            self.wake()
