# SPDX-License-Identifier: MIT
"""Warns about a job that a worker keeps declining. Declines are ordinary during a deploy, so the first are silent."""
from __future__ import annotations

import threading
import time
from typing import Dict, Set

from ._attempt import log
from ._escape import escaped
from ._records import Work

QUIET_S = 60.0
FORGET_S = 600.0  # If a job has not come back in this time, another worker has probably run it.
JOBS_MAX = 1000


class Declines:
    """Remembers when the worker first declined each job, and warns once for each task name."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._since: Dict[int, float] = {}
        self._warned: Set[str] = set()

    def note(self, work: Work, reason: str) -> None:
        """Count a decline, and warn if it is time."""
        with self._lock:
            if work.name in self._warned:
                return
            now = time.monotonic()
            if work.task not in self._since:
                self._since = {job: since for job, since in self._since.items() if now - since < FORGET_S}
                if len(self._since) < JOBS_MAX:
                    self._since[work.task] = now
            elif now - self._since[work.task] >= QUIET_S:
                self._warned.add(work.name)
                log.warning("dtss: job %d (%s) has waited over a minute for a worker with other code: %s",
                            work.task, work.name, escaped(reason))
