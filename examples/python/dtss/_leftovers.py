# SPDX-License-Identifier: MIT
"""
Tells the jobs and schedules that a deploy has left behind from those of newer code.

During a rolling deploy, a worker sees jobs and schedules that its own code does not know. They need no warning.
"""
from __future__ import annotations

import functools
import time
from typing import Dict, Optional, Tuple

from . import _declared as c
from ._exceptions import Refused
from ._native import Hub
from ._records import Work

DISCOVERY_S = 3.0  # Within this time, another worker that can run a job has advertised the job's tag.
PATIENCE_S = 60.0  # If the scheduler does not say whether a worker exists, a job is stuck after this time.
KINDS_MAX = 1000  # of the jobs that are watched
SCHEDULES_CACHED = 10_000


class StuckJobs:
    """Watches one ready job of each kind that this worker cannot run. Only one thread may use it."""

    def __init__(self, hub: Hub) -> None:
        self._hub = hub
        self._watched: Dict[str, Tuple[int, float, float]] = {}  # by kind: the job, its first and its last sighting

    def has(self, job: Work) -> bool:
        """Whether no other worker takes this ready job either."""
        kind, now = job.tag or job.name, time.monotonic()
        if kind not in self._watched and len(self._watched) == KINDS_MAX:
            self._watched.clear()
        watched, since, last_seen = self._watched.get(kind, (job.task, now, now))
        if watched != job.task:
            if now - last_seen < DISCOVERY_S:
                return False
            since = now  # The watched job has started or was cancelled.
        self._watched[kind] = job.task, since, now
        if now - since < DISCOVERY_S:
            return False
        try:
            return self._hub.lacks_worker(job.task)
        except Refused as error:  # A worker token can list a ready job, but cannot read it.
            return error.code == c.DTSS_E_NOT_FOUND and now - since >= PATIENCE_S


class LeftSchedules:
    """Looks up the schedules that this worker's code does not declare."""

    def __init__(self, hub: Hub) -> None:
        self._hub, self._started_ns = hub, time.time_ns()
        self._is_left = functools.lru_cache(SCHEDULES_CACHED)(self._read)

    def has(self, name: str, default: bool) -> bool:
        """Whether every() of older code has created the schedule. `default` is for one that cannot be read."""
        is_left = self._is_left(name)
        return default if is_left is None else is_left

    @functools.cached_property
    def _can_read(self) -> bool:
        """A worker token gets an empty list. If it asked for one schedule, dtssd would log a denied request."""
        return bool(self._hub.schedule_request(c.DTSS_SCHEDULE_LIST, None, lambda entry: None)[0])

    def _read(self, name: str) -> Optional[bool]:
        try:
            if not self._can_read:
                return None
            found, _ = self._hub.schedule_request(
                c.DTSS_SCHEDULE_GET, name.encode(),
                lambda entry: not entry.is_dynamic and entry.created_ns < self._started_ns)
        except Refused:
            return None
        return bool(found[0])
