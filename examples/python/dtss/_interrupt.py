# SPDX-License-Identifier: MIT
"""
Python runs signal handlers in the main thread, and never during a C call. So calls that may wait for a server are made
by daemon threads. When Ctrl-C ends the wait, the call goes on with its buffers, and does not hold up the exit.
"""
from __future__ import annotations

import asyncio
import os
import sys
import threading
import time
import weakref
from contextlib import contextmanager, suppress
from queue import Empty, SimpleQueue
from typing import Any, Callable, Iterator, List, Optional, Tuple, TypeVar

from ._signals import start_thread

R = TypeVar("R")
Outcome = Tuple[Any, Optional[BaseException]]
LOOP_CALLS_MAX = 32  # An event loop has at most so many threads busy.

_idle: List[SimpleQueue[Any]] = []  # the inboxes of threads that have nothing to do
_limits: weakref.WeakValueDictionary[asyncio.AbstractEventLoop, asyncio.Semaphore] = weakref.WeakValueDictionary()
_local = threading.local()
os.register_at_fork(after_in_child=_idle.clear)


def _serve(inbox: SimpleQueue[Any]) -> None:
    while True:
        function, arguments, deliver = inbox.get()
        try:
            outcome: Outcome = function(*arguments), None
        except BaseException as error:
            outcome = None, error
        _idle.append(inbox)
        deliver(outcome)
        del function, arguments, deliver, outcome


def _start(function: Callable[..., Any], arguments: Tuple[Any, ...], deliver: Callable[[Outcome], None]) -> None:
    try:
        inbox = _idle.pop()
    except IndexError:
        inbox = SimpleQueue()
        start_thread("dtss-call", _serve, inbox)
    inbox.put((function, arguments, deliver))


def unwrap(outcome: Tuple[R, Optional[BaseException]]) -> R:
    value, error = outcome
    if error is not None:
        raise error
    return value


@contextmanager
def deadline(until: Optional[float]) -> Iterator[None]:
    """After that monotonic time, interruptibly() in this thread abandons its call and raises TimeoutError."""
    outer, _local.until = getattr(_local, "until", None), until
    try:
        yield
    finally:
        _local.until = outer


def interruptibly(function: Callable[..., R], *arguments: Any) -> R:
    until = getattr(_local, "until", None)
    if (until is None and threading.current_thread() is not threading.main_thread()) or sys.is_finalizing():
        return function(*arguments)
    done: SimpleQueue[Tuple[R, Optional[BaseException]]] = SimpleQueue()
    try:
        _start(function, arguments, done.put)
    except RuntimeError:  # Python 3.12 starts no thread from an atexit handler.
        return function(*arguments)
    try:
        outcome = done.get(timeout=until and min(max(0, until - time.monotonic()), threading.TIMEOUT_MAX))
    except Empty:
        raise TimeoutError from None
    return unwrap(outcome)


async def aside(function: Callable[..., R], *arguments: Any) -> R:
    """The loop's own executor will not do: asyncio.run() waits for its threads, even after Ctrl-C."""
    loop = asyncio.get_running_loop()
    done: asyncio.Future[Tuple[R, Optional[BaseException]]] = loop.create_future()

    def deliver(outcome: Outcome) -> None:
        with suppress(RuntimeError):  # The loop has been closed.
            loop.call_soon_threadsafe(lambda: None if done.done() else done.set_result(outcome))

    async with _limits.setdefault(loop, asyncio.Semaphore(LOOP_CALLS_MAX)):
        _start(function, arguments, deliver)
        return unwrap(await done)
