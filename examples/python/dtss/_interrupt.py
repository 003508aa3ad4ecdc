# SPDX-License-Identifier: MIT
"""
Python runs signal handlers in the main thread, and never during a C call. So calls that may wait for a server are made
by daemon threads. When Ctrl-C ends the wait, the call goes on with its buffers, and does not hold up the exit.

Under gevent, such a call would block all greenlets, so a native thread of gevent makes it.
"""
from __future__ import annotations

import importlib
import os
import sys
import threading
import time
import weakref
from contextlib import contextmanager, suppress
from contextvars import Context, ContextVar
from queue import Empty, SimpleQueue
from typing import TYPE_CHECKING, Any, Callable, Iterator, List, Optional, Tuple, TypeVar, cast

from ._safe_points import abandonable
from ._signals import start_thread

if TYPE_CHECKING:
    import asyncio

R = TypeVar("R")
Outcome = Tuple[Any, Optional[BaseException]]
LOOP_CALLS_MAX = 32  # An event loop has at most so many threads busy.
GEVENT_CALLS_MAX = 1000  # Further greenlets wait for a thread.
LOCK_POLL_S = 0.005

_idle: List[SimpleQueue[Any]] = []  # the inboxes of threads that have nothing to do
_limits: weakref.WeakValueDictionary[asyncio.AbstractEventLoop, asyncio.Semaphore] = weakref.WeakValueDictionary()
_pools: weakref.WeakKeyDictionary[Any, Any] = weakref.WeakKeyDictionary()  # by gevent hub
_until: ContextVar[Optional[float]] = ContextVar("dtss_until", default=None)
os.register_at_fork(after_in_child=_idle.clear)


def _serve(inbox: SimpleQueue[Any]) -> None:
    while True:
        function, arguments, deliver = inbox.get()
        outcome = _outcome(function, arguments)
        _idle.append(inbox)
        deliver(outcome)
        del function, arguments, deliver, outcome


def _start(function: Callable[..., Any], arguments: Tuple[Any, ...], deliver: Callable[[Outcome], None]) -> None:
    try:
        inbox = _idle.pop()
    except IndexError:
        inbox = SimpleQueue()
        Context().run(start_thread, "dtss-call", _serve, inbox)  # It must not inherit this caller's deadline.
    inbox.put((function, arguments, deliver))


def unwrap(outcome: Tuple[R, Optional[BaseException]]) -> R:
    value, error = outcome
    if error is not None:
        raise error
    return value


class deadline:
    """After that monotonic time, interruptibly() in this context abandons its call and raises TimeoutError."""

    def __init__(self, until: Optional[float]) -> None:
        self.until = until

    def __enter__(self) -> None:
        self.token = _until.set(self.until)

    def __exit__(self, *error: object) -> None:
        _until.reset(self.token)


def time_left(most: float) -> float:
    """Return the seconds until the deadline, but at most `most`. A socket would not block with a timeout of 0."""
    until = _until.get()
    return most if until is None else min(most, max(0.001, until - time.monotonic()))


@contextmanager
def holding(lock: threading.Lock) -> Iterator[None]:
    """Poll for the lock until the deadline. A lock that is older than gevent's patches would block all greenlets."""
    while not lock.acquire(blocking=False):
        if time_left(LOCK_POLL_S) < LOCK_POLL_S:
            raise TimeoutError
        abandonable(time.sleep, LOCK_POLL_S)
    try:
        yield
    finally:
        lock.release()


def under_gevent() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched("time"))


def _outcome(function: Callable[..., Any], arguments: Tuple[Any, ...]) -> Outcome:
    try:
        return function(*arguments), None
    except BaseException as error:
        return None, error


def _in_gevent_thread(function: Callable[..., Any], arguments: Tuple[Any, ...]) -> Outcome:
    """gevent's own pool has ten threads, and resolves host names in them."""
    gevent = sys.modules["gevent"]
    hub = gevent.get_hub()
    if hub not in _pools:
        _pools[hub] = importlib.import_module("gevent.threadpool").ThreadPool(GEVENT_CALLS_MAX)
    with gevent.Timeout(_until.get() and time_left(threading.TIMEOUT_MAX), TimeoutError()):
        outcome: Outcome = _pools[hub].spawn(_outcome, function, arguments).get()
    return outcome


def interruptibly(function: Callable[..., R], *arguments: Any) -> R:
    until = _until.get()
    if under_gevent() and not sys.is_finalizing():
        return unwrap(cast(Tuple[R, Optional[BaseException]], _in_gevent_thread(function, arguments)))
    if (until is None and threading.current_thread() is not threading.main_thread()) or sys.is_finalizing():
        return function(*arguments)
    done: SimpleQueue[Tuple[R, Optional[BaseException]]] = SimpleQueue()
    try:
        _start(function, arguments, done.put)
    except RuntimeError:  # Python 3.12 starts no thread from an atexit handler.
        return function(*arguments)
    try:
        outcome = abandonable(done.get, timeout=until and min(max(0, until - time.monotonic()), threading.TIMEOUT_MAX))
    except Empty:
        raise TimeoutError from None
    return unwrap(outcome)


async def aside(function: Callable[..., R], *arguments: Any) -> R:
    """The loop's own executor will not do: asyncio.run() waits for its threads, even after Ctrl-C."""
    import asyncio
    loop = asyncio.get_running_loop()
    done: asyncio.Future[Tuple[R, Optional[BaseException]]] = loop.create_future()

    def deliver(outcome: Outcome) -> None:
        with suppress(RuntimeError):  # The loop has been closed.
            loop.call_soon_threadsafe(lambda: None if done.done() else done.set_result(outcome))

    async with _limits.setdefault(loop, asyncio.Semaphore(LOOP_CALLS_MAX)):
        _start(function, arguments, deliver)
        return unwrap(await done)
