# SPDX-License-Identifier: MIT
"""dtss.emit(), and the reader that Job.stream() returns."""
from __future__ import annotations

import contextvars
import json
import math
import os
import re
import time
from collections import deque
from contextlib import AsyncExitStack, nullcontext
from typing import TYPE_CHECKING, Any, Deque, Literal, NamedTuple, Optional, cast

from . import _declared as c
from . import _capture, _deferred, _loop
from ._attempt import current, running, waiter
from ._call import to_json
from ._exceptions import NOT_FOUND, Error, Refused, Stopped
from ._interrupt import aside, deadline
from ._native import OVERRUN_S
from ._records import Cursor, Page
from ._replay import must_not_start, require_step
from ._safe_points import checkpoint, interruptible

if TYPE_CHECKING:
    from ._inline import InlineHub
    from ._job import Job

CURSOR = re.compile(r"([0-9]{1,9}):([0-9]{1,18})")
SHORT_WAIT_S = 0.25  # for a caller that has to notice Ctrl-C or a cancellation, and between requests in an outage
LONG_WAIT_S = 10.0
PAUSE_S = 0.02  # after a watch has ended without news, because the scheduler may refuse each one at once


def emit(value: Any) -> None:
    """
    Append a JSON value of at most 64 KiB to the stream of the current job, which others read with Job.stream().

    The call does not wait for the scheduler. It raises Refused if the attempt's values would exceed 16 MiB, or if the
    scheduler has refused earlier ones. Like a step, it raises Stopped if the job was cancelled or has timed out.
    """
    attempt = _capture.writer()
    if attempt is None or attempt._pid != os.getpid():
        raise Error("dtss.emit() works only in a job, and the calling thread runs no job; give a thread the job's "
                    "context with contextvars.copy_context().run, and test a task with an inline queue")
    data = to_json(value, "the emitted value")
    if len(data) > c.DTSS_EMIT_LEN_MAX:
        raise Refused(c.DTSS_E_TOO_BIG, f"the emitted value is {len(data)} bytes; the limit is {c.DTSS_EMIT_LEN_MAX}")
    if attempt._is_output_closed:
        raise Error(f"job {attempt.job} has already ended or is suspended; let the job wait for this call")
    if must_not_start(attempt):
        raise Stopped("the value was not emitted, because the job has to stop",
                      reason=attempt._host.stop_reason(attempt._work))
    code = 0 if attempt._is_muted else attempt._host.emit(attempt._work, data)
    if code == c.DTSS_E_FULL:
        raise Refused(code, f"the values of one attempt are limited to {c.DTSS_LOG_STREAM_MAX >> 20} MiB, and by the "
                            "room in the store")
    if code < 0:
        raise Refused(code, f"cannot store the emitted values: {c.ERRORS[code]}")


class StreamEvent(NamedTuple):
    """
    An item of Job.stream(). `kind` is "value", or "restart" if the attempt that emitted the earlier values has failed
    and another one starts over. To continue after this event, pass its `cursor` to Job.stream().
    """

    kind: Literal["value", "restart"]
    value: Any
    cursor: str


def _parse(cursor: Optional[str]) -> Cursor:
    if cursor is None:
        return Cursor()
    found = CURSOR.fullmatch(cursor) if isinstance(cursor, str) else None
    if found is None:
        raise ValueError(f"cursor={cursor!r}: expected None or the cursor of an event, such as '1:42'")
    return Cursor(int(found[1]), int(found[2]))


class Stream:
    """An iterator and an async iterator of StreamEvent. It stays usable after a TimeoutError or a cancellation."""

    def __init__(self, job: Job[Any], cursor: Optional[str], timeout: Optional[float]) -> None:
        require_step("stream()")
        self._job, self._queue, self._cursor, self._timeout = job, job.queue, _parse(cursor), timeout
        self._lines: Deque[bytes] = deque()  # They start at the cursor, and are decoded one at a time.
        self._has_restarted = self._has_ended = False
        self._answered_at = -math.inf  # when the scheduler last responded

    def __iter__(self) -> Stream:
        return self

    def __aiter__(self) -> Stream:
        return self

    def __next__(self) -> StreamEvent:
        if not self._has_news():
            self._wait(self._until())
        if event := self._pop():
            return event
        raise StopIteration

    async def __anext__(self) -> StreamEvent:
        if not self._has_news():
            await self._await(self._until())
        if event := self._pop():
            return event
        raise StopAsyncIteration

    def _has_news(self) -> bool:
        return bool(self._lines) or self._has_restarted or self._has_ended

    def _pop(self) -> Optional[StreamEvent]:
        if self._has_restarted:
            self._has_restarted = False
            return StreamEvent("restart", None, str(self._cursor))
        if not self._lines:
            return None
        line = self._lines.popleft()
        self._cursor = self._cursor._replace(offset=self._cursor.offset + len(line) + 1)
        return StreamEvent("value", json.loads(line), str(self._cursor))

    def _take(self, page: Optional[Page]) -> bool:
        """Return whether there is something to report now."""
        if page is not None:
            self._cursor, self._has_restarted, self._has_ended = page.start, page.has_restarted, page.has_ended
            self._lines.extend(page.data.split(b"\n")[:-1])
        return self._has_news()

    def _until(self) -> float:
        return math.inf if self._timeout is None else time.monotonic() + self._timeout

    def _expired(self) -> TimeoutError:
        return TimeoutError(f"{self._job} emitted no value within {self._timeout} s")

    def _time_left(self, until: float, most: float) -> float:
        if (left := until - time.monotonic()) <= 0:
            raise self._expired()
        return min(left, most)

    def _read(self, until: float, wait_s: float = 0) -> Optional[Page]:
        """Return None during an outage. One before the first response is an error, since the address may be wrong."""
        id = self._job._resolve(self._timeout)
        try:
            with deadline(None if until == math.inf else max(until, time.monotonic()) + OVERRUN_S):
                page = self._queue._hub.values(id, self._cursor, math.ceil(wait_s * 1000))
        except TimeoutError:
            raise TimeoutError(f"{self._expired()}: the scheduler does not respond") from None
        except Refused as error:
            if error._is_outage() and time.monotonic() - self._answered_at < c.DTSS_OUTAGE_MS_MAX / 1000:
                return None
            if error.code == c.DTSS_E_NOT_FOUND and not error._is_down:
                raise Refused(error.code, f"job {id} was not found: {NOT_FOUND}") from None
            raise
        self._answered_at = time.monotonic()
        return page

    def _skip_time(self) -> bool:
        """Let time pass for an inline job until it has news. Return False if another thread is running the job."""
        hub, id = cast("InlineHub", self._queue._hub), self._job.id
        has_skipped = hub.skip_time(id, self._timeout, lambda: hub.values(id, self._cursor, 0).has_news())
        if has_skipped and not hub.values(id, self._cursor, 0).has_news():
            raise self._expired()
        return has_skipped

    def _wait(self, until: float) -> None:
        if _loop.current():
            raise Error("stream() would block the event loop of the jobs; use `async for`")
        if self._take(page := self._read(until)):
            return
        if self._queue._runs_inline() and self._skip_time() and self._take(self._read(until)):
            return
        id, lender, reader = self._job.id, waiter(), current()
        watched = reader if reader in running and not reader._must_stop() else None  # Otherwise it may be cleaning up.
        is_patient = lender is None and not self._queue._runs_inline() and self._queue._hub.waits_aside()
        if lender and page:
            lender._check_wait(self._queue, id)
        with lender._waiting(self._queue, id) if lender else nullcontext():
            while not self._has_news():
                checkpoint()
                if watched and watched.stopping:
                    raise Stopped("the job was cancelled or lost its lease",
                                  reason=watched._host.stop_reason(watched._work))
                if page is None:
                    interruptible(time.sleep, self._time_left(until, SHORT_WAIT_S))
                page = self._read(until, self._time_left(until, LONG_WAIT_S if is_patient else SHORT_WAIT_S))
                self._take(page)

    async def _aread(self, until: float) -> Optional[Page]:
        return await aside(contextvars.copy_context().run, self._read, until)

    async def _await(self, until: float) -> None:
        """No thread waits for values. The hub reports when there are any, and a helper thread then reads them."""
        asyncio = _deferred.load("asyncio")
        if self._take(page := await self._aread(until)):
            return
        is_inline = self._queue._runs_inline()
        if is_inline and await self._queue._submit_aside(self._skip_time) and self._take(await self._aread(until)):
            return
        id, lender = self._job.id, waiter()
        async with AsyncExitStack() as stack:
            if lender and page:
                await aside(contextvars.copy_context().run, lender._check_wait, self._queue, id)
            if lender:
                await stack.enter_async_context(lender._awaiting(self._queue, id))
            while not self._has_news():
                if page is None or is_inline:
                    await asyncio.sleep(self._time_left(until, SHORT_WAIT_S))
                else:
                    wait_s = self._time_left(until, LONG_WAIT_S)
                    watch = self._queue._watches.for_values(self._queue._hub, id, self._cursor, wait_s)
                    await asyncio.wait([watch], timeout=wait_s)
                if not self._take(page := await self._aread(until)):
                    await asyncio.sleep(PAUSE_S)
