# SPDX-License-Identifier: MIT
"""
Requests the results of later jobs while a loop reads those of earlier ones, so that they do not cost a round trip each.

Only a success is used, because it is final. For any other response the job is read again when its turn comes, so
errors, waits and timeouts are those of a loop without read-ahead.
"""
from __future__ import annotations

from collections import OrderedDict
from contextlib import nullcontext
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ContextManager, Dict, Iterable, Optional

from ._native import Hub
from ._records import View

if TYPE_CHECKING:
    from . import Queue

BATCH_MAX = 64  # A response has at most 64 KiB, so heartbeats on the same connection wait for at most 4 MiB.
GROWTH = 4  # Batches start small, and again after an unfinished job, so that few requests are wasted.

_current: ContextVar[Optional[ReadAhead]] = ContextVar("dtss_read_ahead", default=None)


class ReadAhead:
    """Inside this context, read() expects these jobs in this order. Hub.begin_read() explains `is_detailed`."""

    def __init__(self, queue: Queue, ids: Iterable[int], is_detailed: bool = False) -> None:
        self.queue, self._is_detailed, self._batch_size = queue, is_detailed, 1
        self._unrequested = OrderedDict.fromkeys(ids)
        self._calls: Dict[int, Any] = {}

    def __enter__(self) -> None:
        self._token = _current.set(self)

    def __exit__(self, *error: object) -> None:
        _current.reset(self._token)
        self._abandon_batch()
        self._unrequested.clear()  # A thread may have inherited the context.

    def read(self, hub: Hub, id: int, wait_ms: int) -> View:
        self._unrequested.pop(id, None)
        call = self._calls.pop(id, None)
        view = hub.finish_read(call, id, self._is_detailed) if call else hub.task_with_result(id, wait_ms)
        if view is None:
            self._abandon_batch()
            return hub.task_with_result(id)
        if not self._calls and (view.result is not None or view.has_no_result):
            self._request_batch(hub)
        return view

    def _request_batch(self, hub: Hub) -> None:
        self._batch_size = min(GROWTH * self._batch_size, BATCH_MAX)
        while self._unrequested and len(self._calls) < self._batch_size:
            id = next(iter(self._unrequested))
            if (call := hub.begin_read(id, self._is_detailed)) is None:
                return
            self._calls[id] = call
            self._unrequested.pop(id, None)

    def _abandon_batch(self) -> None:
        """After an unfinished job, the other responses of its batch are probably out of date too."""
        self._batch_size = 1
        while self._calls:
            id, call = self._calls.popitem()
            Hub.abandon_read(call)
            self._unrequested[id] = None
            self._unrequested.move_to_end(id, last=False)


def of_jobs(jobs: Iterable[Any]) -> ContextManager[None]:
    """Cover the jobs that have an ID and the first job's queue. A test may have put other objects into the list."""
    stored = [job for job in jobs if isinstance(getattr(job, "_id", None), int)]
    if not stored:
        return nullcontext()
    return ReadAhead(stored[0].queue, (job._id for job in stored if job.queue is stored[0].queue))


def read(queue: Queue, hub: Hub, id: int, wait_ms: int) -> View:
    """Like Hub.task_with_result(), but use the current ReadAhead if it belongs to this queue."""
    ahead = _current.get()
    return ahead.read(hub, id, wait_ms) if ahead and ahead.queue is queue else hub.task_with_result(id, wait_ms)
