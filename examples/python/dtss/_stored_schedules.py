# SPDX-License-Identifier: MIT
"""Reading, pausing, resuming and running the schedules that a scheduler has stored."""
from __future__ import annotations

import ctypes
import functools
import json
from datetime import datetime
from typing import TYPE_CHECKING, Any, Dict, List, NamedTuple, Optional

from . import _declared as c
from ._exceptions import Error, Refused
from ._info import JobInfo, _text, _time, info_of
from ._job import Job
from ._options import text

if TYPE_CHECKING:
    from ._queue import Queue

ACTIONS = {c.DTSS_SCHEDULE_GET: "read", c.DTSS_SCHEDULE_PAUSE: "pause", c.DTSS_SCHEDULE_RESUME: "resume",
           c.DTSS_SCHEDULE_FIRE: "run"}


class ScheduleInfo(NamedTuple):
    """
    A stored schedule at the time of the query. `arguments` has the JSON value of each argument, by parameter name.

    `last_job` is the ID of the job that it submitted last. Only Queue.schedule_info() reads that job into
    `last_outcome`. `task`, `queue` and `arguments` are None if the schedule submits more than one job at a time.
    """

    name: str
    when: Optional[str]
    tz: str
    task: Optional[str]
    queue: Optional[str]
    arguments: Optional[Dict[str, Any]]
    payload: bytes
    paused: bool
    dynamic: bool
    next_time: Optional[datetime]
    last_time: Optional[datetime]
    last_job: Optional[int]
    last_outcome: Optional[JobInfo] = None


def _arguments(queue: Queue, task: str, payload: bytes) -> Optional[Dict[str, Any]]:
    """Return None for a raw task or a command. Any client may have created the schedule."""
    if task in queue.tasks and queue.tasks[task]._raw:
        return None
    try:
        values = json.loads(payload)
    except (ValueError, RecursionError):
        return None
    return values if isinstance(values, dict) else None


def _converted(queue: Queue, entry: Any) -> ScheduleInfo:
    """Convert a struct hub_schedule_entry."""
    info = ScheduleInfo(name=_text(entry.name), when=_text(entry.when) or None, tz=_text(entry.zone) or "UTC",
                        task=None, queue=None, arguments=None, payload=b"", paused=bool(entry.is_paused),
                        dynamic=bool(entry.is_dynamic), next_time=_time(entry.next_ns) if entry.next_ns else None,
                        last_time=_time(entry.last_ns) if entry.last_ns else None, last_job=entry.last_task or None)
    if not entry.spec:
        return info
    spec = entry.spec.contents
    task, payload = _text(spec.name) or info.name, ctypes.string_at(spec.payload, spec.payload_len)
    return info._replace(task=task, queue=_text(spec.queue) or "default", payload=payload,
                         arguments=_arguments(queue, task, payload))


def list_all(queue: Queue) -> List[ScheduleInfo]:
    found: Dict[bytes, ScheduleInfo] = {}  # The next page starts after the exact bytes of the last name.
    after, more = None, True
    while more:
        with queue._bounded_hub() as hub:
            page, more = hub.schedule_request(c.DTSS_SCHEDULE_LIST, after,
                                              lambda entry: (entry.name, _converted(queue, entry)))
        if not page:
            break
        found.update(page)
        after = page[-1][0]
    return list(found.values())


def request(queue: Queue, what: int, name: str) -> ScheduleInfo:
    """Apply one of ACTIONS to a schedule, and return the schedule. After a run, last_job is a new job or None."""
    encoded, convert = text("name", name).encode(), functools.partial(_converted, queue)
    try:
        with queue._bounded_hub(is_change=what != c.DTSS_SCHEDULE_GET) as hub:
            if what != c.DTSS_SCHEDULE_FIRE:
                return hub.schedule_request(what, encoded, convert)[0][0]
            # If a schedule for each worker submits nothing, the response names the job of an earlier run.
            before, info = (hub.schedule_request(each, encoded, convert)[0][0] for each in (c.DTSS_SCHEDULE_GET, what))
            return info._replace(last_job=None) if info.task is None and info.last_job == before.last_job else info
    except Refused as error:
        if error.code != c.DTSS_E_NOT_FOUND:
            raise
        raise Refused(error.code, f"cannot {ACTIONS[what]} schedule {name!r}: it does not exist, or it belongs to "
                                  "another token") from None


def read(queue: Queue, name: str) -> Optional[ScheduleInfo]:
    info = None
    try:
        info = request(queue, c.DTSS_SCHEDULE_GET, name)
        if info.last_job is not None and info.task is not None:  # One job of several does not give their outcome.
            with queue._bounded_hub() as hub:
                return info._replace(last_outcome=hub.describe(info.last_job, info_of))
    except Refused as error:
        if error.code != c.DTSS_E_NOT_FOUND:  # The schedule does not exist, or retention has removed its job.
            raise
    return info


def run(queue: Queue, name: str) -> Job[Any]:
    info = request(queue, c.DTSS_SCHEDULE_FIRE, name)
    if info.last_job is None:
        raise Error(f"schedule {name!r} has submitted no job, because each of its workers is offline")
    task = queue.tasks.get(info.task or "")
    if task is None:
        return Job(queue, info.last_job, raw=info.arguments is None)
    return Job(queue, info.last_job, task._raw, shape=task.shape)
