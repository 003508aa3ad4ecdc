# SPDX-License-Identifier: MIT
"""dtss.sleep() and dtss.receive(), and the way in which a durable job performs any wait."""
from __future__ import annotations

import math
import threading
import time
from datetime import datetime
from typing import Any, Optional, Type, Union, overload

from . import _declared as c
from . import _messages, _options
from ._attempt import current
from ._control import Fatal, Suspended
from ._exceptions import Error, Stopped
from ._journal import Condition
from ._received import RECEIVE, SKIP, Received
from ._replay import Replay, durable_replay, must_not_start, replay_of
from ._safe_points import interruptible
from ._typing import T, Duration

THREADS_IDLE_S = 0.05  # A pool's thread that starts no step within this time has none left.


class Wait:
    """One wait of a durable job. It is decided once its name has a record."""

    def __init__(self, replay: Replay, name: str, condition: Condition, may_start_late: bool = False) -> None:
        """may_start_late: the job has set no deadline that a later request would postpone."""
        self.replay, self.name, self.condition, self.may_start_late = replay, name, condition, may_start_late

    def ask(self) -> bool:
        """Ask the scheduler, and return whether the wait is decided now."""
        return bool(self.replay.ask(self.name, self.condition) != c.DTSS_VERDICT_SUSPEND)

    def has_timed_out(self) -> bool:
        return bool(self.replay.records[self.name].verdict == c.DTSS_VERDICT_TIMED_OUT)

    def block(self) -> None:
        """Return if the wait is decided, and otherwise suspend the job. The caller must be in the job's thread."""
        replay = self.replay
        if self.name in replay.records:
            return
        if must_not_start(replay.attempt):
            raise Stopped("the wait was not started, because the job has to stop",
                          reason=replay.attempt._host.stop_reason(replay.attempt._work))
        replay.transactions.refuse_open()
        if self.ask():
            return
        started = None
        while replay.has_threads and started != replay.started:  # One of their steps may cause the awaited event.
            started = replay.started
            replay.await_idle()
            interruptible(time.sleep, THREADS_IDLE_S)
        replay.stop_with(Suspended())
        replay.raise_halt()


def milliseconds(what: str, given: Any) -> int:
    """A negative duration counts as 0, because one that was computed from the clock shrinks with each replay."""
    value = _options.seconds(given)
    is_number = isinstance(value, (int, float)) and not isinstance(value, bool)
    if not is_number or not -math.inf < value <= c.DTSS_WAIT_MS_MAX / 1000:
        raise ValueError(f"{what}{given!r}: expected a timedelta or a number of seconds, of at most 100 years")
    return max(0, math.ceil(float(value) * 1000))


def timeout_ms(timeout: Optional[Duration]) -> Optional[int]:
    return None if timeout is None else milliseconds("timeout=", timeout)


def can_block(replay: Replay) -> bool:
    """Whether an exception of the caller would unwind the whole job."""
    return replay.branches is None and threading.get_ident() == replay.attempt._thread


def require_blocking(replay: Replay, call: str, async_call: str) -> None:
    if replay.branches is not None:
        raise replay.refuse(f"an async durable task cannot use {call}; use `await {async_call}` in its event loop")
    if not can_block(replay):
        raise replay.refuse(f"a durable job can use {call} only in its own thread; for concurrent waits, "
                            "make the task async and use asyncio.gather()")


def require_branches(replay: Replay, async_call: str, call: str) -> Any:
    """Return the Branches of the job."""
    if replay.branches is None or not replay.branches.has_caller():
        raise replay.refuse(f"`await {async_call}` works only in an async task, in the event loop that its worker "
                            f"provides; a task that is not async uses {call}")
    return replay.branches


def _replay_for(call: str) -> Replay:
    if replay := durable_replay():
        return replay
    attempt = current()
    if attempt is None:
        raise Error(f"{call} works only in a job of a task with durable=True, and the calling thread runs no job; "
                    "to test such a task, submit it to an inline queue")
    if not attempt._task._is_durable:
        raise Fatal(f"{call} needs a durable task; declare {attempt._task.name} with @q.task(durable=True)")
    raise replay_of(attempt).refuse(f"{call} cannot be used inside a step; wait between the steps instead")


def _sleep(replay: Replay, seconds: Union[Duration, datetime], name: Optional[str]) -> Wait:
    if isinstance(seconds, datetime):
        if seconds.utcoffset() is None:
            raise ValueError(f"seconds={seconds!r}: expected a datetime with a time zone")
        seconds = seconds.timestamp() - time.time()
    condition = Condition(milliseconds("seconds=", seconds))
    prefix = "#sleep" if name is None else f"#sleep/{_options.text('name', name)}"
    return Wait(replay, replay.next_name(prefix), condition)


def sleep(seconds: Union[Duration, datetime], *, name: Optional[str] = None) -> None:
    """
    Suspend the current durable job for a number of seconds or a timedelta, or until a datetime with a time zone.

    Sleeps are matched by their order when the job is replayed. Give them a `name` if a deploy may add or remove some.
    """
    replay = _replay_for("dtss.sleep()")
    require_blocking(replay, "dtss.sleep()", "dtss.asleep()")
    _sleep(replay, seconds, name).block()


async def asleep(seconds: Union[Duration, datetime], *, name: Optional[str] = None) -> None:
    """Like sleep(), for an async task."""
    replay = _replay_for("dtss.asleep()")
    await require_branches(replay, "dtss.asleep()", "dtss.sleep()").wait(_sleep(replay, seconds, name))


def _receive(replay: Replay, name: str, timeout: Optional[Duration]) -> Wait:
    condition = Condition(timeout_ms(timeout), _messages.checked_name(name))
    return Wait(replay, replay.next_name(RECEIVE + name), condition)


def _received(wait: Wait, kind: Any) -> Any:
    if wait.has_timed_out():
        raise TimeoutError(f"no message {wait.condition.message_name!r} arrived before the timeout")
    return Received(wait.replay, wait.name).decode(kind)


@overload
def receive(name: str, kind: Type[T], *, timeout: Optional[Duration] = None) -> T: ...
@overload
def receive(name: str, kind: Any = None, *, timeout: Optional[Duration] = None) -> Any: ...


def receive(name: str, kind: Any = None, *, timeout: Optional[Duration] = None) -> Any:
    """
    Return the value of the oldest unread message with this name. Until there is one, the durable job is suspended.

    Raises TimeoutError after `timeout` seconds. With `kind`, the JSON is converted to that type, as by Job.result_as().
    A value that does not match raises dtss.Error. If that fails the job, a retry skips the message unless it matches
    by then. As with arguments, an unknown field makes the job wait for a worker with other code.
    """
    replay = _replay_for("dtss.receive()")
    require_blocking(replay, "dtss.receive()", "dtss.areceive()")
    while True:
        wait = _receive(replay, name, timeout)
        wait.block()
        if (value := _received(wait, kind)) is not SKIP:
            return value


@overload
async def areceive(name: str, kind: Type[T], *, timeout: Optional[Duration] = None) -> T: ...
@overload
async def areceive(name: str, kind: Any = None, *, timeout: Optional[Duration] = None) -> Any: ...


async def areceive(name: str, kind: Any = None, *, timeout: Optional[Duration] = None) -> Any:
    """Like receive(), for an async task."""
    replay = _replay_for("dtss.areceive()")
    branches = require_branches(replay, "dtss.areceive()", "dtss.receive()")
    while True:
        wait = _receive(replay, name, timeout)
        await branches.wait(wait)
        if (value := _received(wait, kind)) is not SKIP:
            return value
