# SPDX-License-Identifier: MIT
"""
Reports queued jobs and schedules whose stored options are older than their function's decorator.

Only the options that the decorator sets are compared. If options() has replaced one of them, a header says so.
"""
from __future__ import annotations

import json
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Dict, List, Tuple

from . import _declared as c
from ._attempt import log
from ._escape import escaped
from ._exceptions import Error, Refused
from ._interrupt import deadline
from ._native import Hub
from ._options import Options
from ._records import Work
from ._spec import NIL_HEADER, PER_CALL_HEADER, as_json, base_spec, has_room

if TYPE_CHECKING:
    from . import Queue

COMPARED = ("retries", "backoff", "backoff_max", "backoff_factor", "timeout", "concurrency", "rate")
REQUEST_S = 1.0
SCHEDULES_MAX = 1000  # A worker compares at most this many schedules.


def _set_by(decorator: Options) -> List[str]:
    return [name for name in COMPARED
            if getattr(decorator, name) != Options._field_defaults[name] and name not in decorator.computed]


def replaced(decorator: Options, call: Options) -> str:
    """Return the value of PER_CALL_HEADER for a call, or ""."""
    return ",".join(name for name in _set_by(decorator)
                    if getattr(call, name) != getattr(decorator, name) or name in call.computed)


def with_header(options: Options, value: str) -> Options:
    if not has_room(options.headers):
        return options
    return options._replace(headers={**options.headers, PER_CALL_HEADER: value})


def _listed(value: str) -> Tuple[str, ...]:
    return tuple(name for name in COMPARED if name in value.split(","))


def _values(spec: Any) -> Dict[str, Any]:
    task = json.loads(as_json(spec))
    return {"retries": spec.retry.attempts_max, "backoff": task["retry"]["backoff_ms_min"],
            "backoff_max": task["retry"]["backoff_ms_max"], "backoff_factor": task["retry"].get("multiplier"),
            "timeout": spec.timeout_ms, "concurrency": task.get("concurrency"), "rate": task.get("rate")}


class StaleOptions:
    """
    A comparison needs a request, so it covers only a function's first job with each set of per-call options, and the
    first job of each schedule.
    """

    def __init__(self, queue: Queue, hub: Hub) -> None:
        self._queue, self._hub = queue, hub
        # The values are fencing tokens. With setdefault(), only one thread wins, and no lock is needed.
        self._checked: Dict[Tuple[str, Tuple[str, ...]], int] = {}
        self._checked_schedules: Dict[str, int] = {}
        self._reported: Dict[Tuple[str, bool], int] = {}  # by the function, and whether a schedule submitted the job

    def check(self, work: Work) -> None:
        headers = dict(work.headers)
        per_call = _listed(headers[PER_CALL_HEADER]) if PER_CALL_HEADER in headers else ()
        is_from_decorator = work.tag and NIL_HEADER not in headers  # Go cannot see a decorator.
        if is_from_decorator and self._is_first(work, per_call):
            with suppress(Error, TimeoutError), deadline(time.monotonic() + REQUEST_S):
                self._compare(work, per_call)

    def _is_first(self, work: Work, per_call: Tuple[str, ...]) -> bool:
        if not work.schedule:
            return self._checked.setdefault((work.name, per_call), work.fence) == work.fence
        if work.schedule in self._queue._schedules:  # The schedules of every() are updated with the code.
            return False
        return (len(self._checked_schedules) < SCHEDULES_MAX
                and self._checked_schedules.setdefault(work.schedule, work.fence) == work.fence)

    def _may_be_dynamic(self, schedule: str) -> bool:
        """Whether Queue.schedule() may have created the schedule. A worker token cannot read it."""
        try:
            return self._hub.schedule_is_dynamic(schedule)
        except Refused as error:
            return error.code == c.DTSS_E_DENIED

    def _compare(self, work: Work, per_call: Tuple[str, ...]) -> None:
        decorator, subject = self._queue.tasks[work.name]._options, (work.name, bool(work.schedule))
        names = [name for name in _set_by(decorator) if name not in per_call]
        if not names or "lost_options" in decorator.allow or subject in self._reported:
            return
        own = _values(base_spec(work.name, "", Options(**{name: getattr(decorator, name) for name in names}), None))
        queued = self._hub.describe(work.task, lambda job: _values(job.spec[0]))
        stale = ", ".join(name for name in names if queued[name] != own[name])
        if not stale or (work.schedule and not self._may_be_dynamic(work.schedule)):
            return
        if self._reported.setdefault(subject, work.fence) == work.fence:
            _report(work, stale)


def _report(work: Work, stale: str) -> None:
    if work.schedule:
        log.warning("dtss: schedule %s submitted job %d (%s) with other options than its decorator has now: %s; a "
                    "schedule stores its options, so call q.schedule() again for each schedule of this task",
                    escaped(work.schedule), work.task, work.name, stale)
    else:
        log.warning("dtss: job %d (%s) was submitted with other options than its decorator has now: %s; options "
                    "are fixed at submission, so queued jobs keep theirs", work.task, work.name, stale)
