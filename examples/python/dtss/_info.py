# SPDX-License-Identifier: MIT
"""Snapshots of jobs and workers, for Queue.jobs(), Queue.workers(), Job.info() and Job.eta()."""
from __future__ import annotations

import ctypes
from datetime import datetime, timezone
from typing import (TYPE_CHECKING, Any, Callable, ContextManager, Dict, List, Mapping, NamedTuple, Optional, Sequence,
                    Union)

from . import _declared as c
from . import _options
from ._exceptions import Refused, lacks_cell
from ._native import Hub, T
from ._records import view_of
from ._spec import CHANGED_HEADER, PER_CALL_HEADER, SQL_HEADER, pairs_of, texts_of
from ._warnings import DtssWarning, listed

if TYPE_CHECKING:
    from ._limits import LimitInfo, QueueInfo

STATES = {name: number for number, name in c.STATES.items() if number != c.DTSS_TASK_NEW}


class JobProgress(NamedTuple):
    """The values that a running job last passed to progress(). `total` is None if the job does not know it."""

    done: int
    total: Optional[int]
    message: str


class JobInfo(NamedTuple):
    """
    The state of a job at the time of the query. `error` is the error of the last attempt, or None. `reason` is a stable
    code for the state, such as "timeout"; see the man page dtss_reasons(7). `warnings` has the stored warnings.
    """

    id: int
    name: str
    queue: str
    state: str
    priority: int
    attempts: int
    snoozes: int
    error: Optional[str]
    progress: Optional[JobProgress]
    created: datetime
    not_before: Optional[datetime]
    started: Optional[datetime]
    finished: Optional[datetime]
    payload: bytes
    key: Optional[str]
    tags: List[str]
    labels: Dict[str, str]
    headers: Dict[str, str]
    owner: Optional[str]
    retried_by: Optional[int]
    reason: str = ""
    warnings: Sequence[DtssWarning] = ()


class _WorkerElements(NamedTuple):
    name: str
    state: str
    slots: int
    used: int
    last_seen: Optional[datetime]
    paused: bool
    draining: bool
    cordoned: bool
    stopping: bool


class _Process(NamedTuple):
    host: Optional[str] = None
    pid: Optional[int] = None
    started: Optional[datetime] = None


class WorkerInfo(_WorkerElements):
    """A worker, as `dtss workers` shows it. `state` is "online", "suspicious" or "offline".

    `host`, `pid` and `started` are not elements of the tuple. They are None if the worker has not reported them.
    """

    _process = _Process()

    @property
    def host(self) -> Optional[str]:
        """The name of the worker's machine or container."""
        return self._process.host

    @property
    def pid(self) -> Optional[int]:
        """The ID of the worker's main process on that host."""
        return self._process.pid

    @property
    def started(self) -> Optional[datetime]:
        """When the worker started, by its own clock."""
        return self._process.started

    if not TYPE_CHECKING:  # Type checkers keep the exact signature of the inherited method.
        def _replace(self, **changes: Any) -> WorkerInfo:
            changed = super()._replace(**changes)
            changed._process = self._process
            return changed

        __replace__ = _replace


class TimeRange(NamedTuple):
    """An estimated time. All three values are equal for a time in the past."""

    earliest: datetime
    likely: datetime
    latest: datetime


class Eta(NamedTuple):
    """When a job starts and finishes; see dtss_planning(7). If a time is None, `note` gives the reason."""

    status: str
    start: Optional[TimeRange]
    finish: Optional[TimeRange]
    note: str


def _time(ns: int) -> datetime:
    return datetime.fromtimestamp(ns / 1e9, timezone.utc)


def _text(value: Optional[bytes]) -> str:
    return (value or b"").decode(errors="replace")


def info_of(entry: Any) -> JobInfo:
    """Convert a struct hub_entry."""
    task, spec, view = entry.task, entry.spec.contents, view_of(entry.task)
    progress = JobProgress(task.done, task.total or None, _text(task.progress)) if task.has_progress else None
    not_before, started, finished = (_time(ns) if ns else None
                                     for ns in (task.not_before_ns, task.started_ns, task.finished_ns))
    headers = {name: value for name, value in pairs_of(spec.headers, spec.header_count).items()
               if name not in (CHANGED_HEADER, PER_CALL_HEADER, SQL_HEADER)}
    return JobInfo(view.id, _text(spec.name), _text(spec.queue), view.state, spec.priority, view.attempts, task.snoozes,
                   view.detail or None, progress, _time(view.created_ns), not_before, started, finished,
                   ctypes.string_at(spec.payload, spec.payload_len), _text(spec.key) or None,
                   texts_of(spec.tags, spec.tag_count), pairs_of(spec.labels, spec.label_count),
                   headers, view.owner or None, view.retried_by or None, view.reason, tuple(listed(entry.warnings)))


def eta_of(eta: Any, text: bytes) -> Eta:
    """Convert a struct dtss_eta."""
    start, finish = (TimeRange(_time(at.earliest_ns), _time(at.likely_ns), _time(at.latest_ns))
                     if at.likely_ns else None for at in (eta.start, eta.finish))
    return Eta(c.ETA_STATUSES[eta.status], start, finish, _text(text))


class Incomplete(Refused):
    """Raised by Queue.jobs(), queues(), limits() and workers() if the cells in `missing_cells` are unreachable.

    The attribute with the name of the method has the result of the other cells, and the others are empty.
    """

    workers: Sequence[WorkerInfo] = ()

    def __init__(self, cause: Refused, missing_cells: List[int]) -> None:
        super().__init__(cause.code, str(cause))
        self.missing_cells = missing_cells
        self.jobs: List[JobInfo] = []
        self.queues: List[QueueInfo] = []
        self.limits: List[LimitInfo] = []


def from_all_cells(read: Callable[[Any], List[T]], attribute: str) -> List[T]:
    """`read` gets None, or a flag for each cell if its result may lack cells."""
    try:
        return read(None)  # Only a request that needs all cells reports why one is missing.
    except Refused as error:
        if not lacks_cell(error):
            raise
        found = read(flags := ctypes.create_string_buffer(256))
        if not any(flags.raw):
            return found
        incomplete = Incomplete(error, [number for number, flag in enumerate(flags.raw) if flag])
        setattr(incomplete, attribute, found)
        raise incomplete from None


def _worker(share: Any) -> WorkerInfo:
    view, process = share.worker, share.process
    info = WorkerInfo(_text(view.name), c.WORKER_STATUSES[view.status], view.max_tasks, view.used,
                      _time(view.last_seen_ns) if view.last_seen_ns else None, bool(share.worker_is_paused),
                      bool(view.draining), bool(view.cordoned), bool(view.stopping))
    info._process = _Process(_text(process.host) or None, process.pid or None,
                             _time(process.started_ns) if process.started_ns else None)
    return info


def workers(hub: Hub) -> List[WorkerInfo]:
    return from_all_cells(lambda missing: hub.worker_list(missing, _worker), "workers")


def filter_text(option: str, value: Any) -> bytes:
    """Encode the value of a filter. The scheduler would take an empty one for no filter, and select everything."""
    if not _options.text(option, value):
        raise ValueError(f"{option}='': expected a string that is not empty")
    return str.encode(value, errors="surrogateescape")


def find(connect: Callable[[], ContextManager[Hub]], state: Union[str, Sequence[str], None], queue: Optional[str],
         name: Optional[str], labels: Optional[Mapping[str, str]], before: Optional[int], limit: int,
         cell: Optional[int], retried: Optional[bool], key: Optional[bytes] = None) -> List[JobInfo]:
    """
    The scheduler filters by one label, and this function by the others.

    Each page has its own connect(), so that a long listing that makes progress does not time out.
    """
    query = c.dtss_task_query(ctypes.sizeof(c.dtss_task_query), order=c.DTSS_ORDER_NEWEST, key=key)
    for each in [] if state is None else [state] if isinstance(state, str) else list(state) or [""]:
        if each not in STATES:
            raise ValueError(f"state={state!r}: expected one or more of {', '.join(STATES)}")
        query.states |= 1 << STATES[each]
    query.queue = None if queue is None else filter_text("queue", queue)
    query.name = None if name is None else filter_text("task", name)
    wanted = _options.pairs("labels", {} if labels is None else labels).items()
    for label, value in wanted:
        query.label_name, query.label_value = filter_text("the name of a label", label), value.encode()
    if before is not None and (not isinstance(before, int) or not 1 <= before < 2 ** 53):
        raise ValueError(f"before={before!r}: expected the ID of a job")
    if cell is not None and (type(cell) is not int or not 0 <= cell <= 255):
        raise ValueError(f"cell={cell!r}: expected a cell number from 0 to 255")
    if retried is not None:
        if not isinstance(retried, bool):
            raise ValueError(f"retried={retried!r}: expected True, False or None")
        query.flags = c.DTSS_FIND_RETRIED if retried else c.DTSS_FIND_NOT_RETRIED
    _options.number(int, 1)("limit", limit)

    def read(missing: Any) -> List[JobInfo]:
        found: List[JobInfo] = []
        query.after = before or 0
        while len(found) < limit:
            query.limit = c.DTSS_LIST_MAX if len(wanted) > 1 else min(limit - len(found), c.DTSS_LIST_MAX)
            with connect() as hub:
                page = hub.find(query, -1 if cell is None else cell, missing, info_of)
            found += [job for job in page if wanted <= job.labels.items()]
            if not query.after:
                break
        return found[:limit]

    return from_all_cells(read, "jobs") if cell is None else read(None)
