# SPDX-License-Identifier: MIT
"""Chooses the context, the thread and the event loop in which an inline job runs."""
from __future__ import annotations

import importlib
import inspect
import sys
from contextlib import contextmanager
from contextvars import Context, ContextVar, copy_context
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Iterator, List, Optional, cast

from . import _loop
from ._attempt import Attempt, _attempt
from ._exceptions import Error
from ._interrupt import Outcome, unwrap
from ._lifecycle import Lifecycle
from ._typing import R, T

if TYPE_CHECKING:
    import asyncio
    import threading

HOOKS_WAIT_S = 60  # for the start hooks that another thread is running

_awaiting: ContextVar[Optional[asyncio.AbstractEventLoop]] = ContextVar("dtss.awaiting", default=None)
_blocked: List[Optional[asyncio.AbstractEventLoop]] = []  # the loops whose threads wait for an inline job
_lent: List[object] = []  # the _route() of each asubmit() whose job may run on the caller's loop


def note_awaiting_loop() -> None:
    """Tell the helper thread of asubmit() which event loop awaits it."""
    import asyncio
    _awaiting.set(asyncio.get_running_loop())


def _has_old_asgiref() -> bool:
    """Before 3.8, asgiref cannot find the test's thread from the shared loop."""
    return tuple(map(int, sys.modules["asgiref"].__version__.split(".")[:2])) < (3, 8)


def _route() -> object:
    """Return a value that identifies the caller's event loop, and the thread that its sync_to_async() uses."""
    import asyncio
    asgiref = sys.modules["asgiref.sync"]
    return (asyncio.get_running_loop(), getattr(asgiref.AsyncToSync.executors, "current", None),
            asgiref.SyncToAsync.thread_sensitive_context.get(None))


@contextmanager
def lending_loop(lifecycle: Lifecycle) -> Iterator[None]:
    """Wrap an asubmit() under Django, whose job may occupy the thread of sync_to_async() and need the caller's loop."""
    note_awaiting_loop()
    may_need_loop = any(map(inspect.iscoroutinefunction, lifecycle.on_start)) or _has_old_asgiref()
    _lent.append(route := _route() if may_need_loop else None)
    try:
        yield
    finally:
        _lent.remove(route)


@contextmanager
def _blocking_own_loop() -> Iterator[None]:
    import asyncio
    _blocked.append(loop := asyncio._get_running_loop())
    try:
        yield
    finally:
        _blocked.remove(loop)


def _is_free(loop: asyncio.AbstractEventLoop) -> bool:
    import asyncio
    return loop.is_running() and loop not in _blocked and loop is not asyncio._get_running_loop()


def job_context(attempt: Attempt) -> Context:
    """Return an empty context, apart from the attempt and asgiref's route to the thread with the test's transaction."""
    context = Context()
    context.run(_attempt.set, attempt)
    if asgiref := sys.modules.get("asgiref.sync"):
        executors = asgiref.AsyncToSync.executors
        if executor := getattr(executors, "current", None):
            context.run(setattr, executors, "current", executor)
    return context


def outside_event_loop(function: Callable[[T], R]) -> Callable[[T], R]:
    """
    Return a function that calls this one in the thread where Django runs the caller's synchronous code.

    The caller blocks its own event loop, so a helper thread awaits sync_to_async(). The helper needs the caller's
    context, because any other thread than the test's would find the test's tables locked.
    """
    import asyncio
    from concurrent.futures import ThreadPoolExecutor
    if asyncio._get_running_loop() is None:
        return function
    asgiref = importlib.import_module("asgiref.sync")
    served = getattr(asgiref.SyncToAsync.threadlocal, "main_event_loop", None)
    if served is not None and served.is_running() and served is not asyncio.get_running_loop():
        return function  # Synchronous code has called asyncio.run() in that very thread, which cannot wait for itself.
    if _route() in _lent:
        return function  # That thread may be waiting for a job on this loop.

    def hand_over(argument: T) -> R:
        with _blocking_own_loop(), _loop.blocking(), ThreadPoolExecutor(1, "dtss-inline") as helper:
            call = asgiref.sync_to_async(function)(argument)
            context = copy_context()
            return cast(R, helper.submit(lambda: context.run(asyncio.run, call)).result())
    return hand_over


class Loops:
    """
    Runs the coroutines of an inline queue, normally on the package's event loop.

    An async start hook may replace a connection that the application uses too, and a connection belongs to one loop.
    So if asubmit() starts such a hook, the hook and the async jobs run on the application's loop.
    """

    def __init__(self) -> None:
        self._home: Optional[asyncio.AbstractEventLoop] = None  # the application's loop
        self._async_hooks = Lifecycle()

    def choose(self, lifecycle: Lifecycle) -> None:
        """Choose the loop, just before the start hooks run."""
        self._async_hooks.on_start = list(filter(inspect.iscoroutinefunction, lifecycle.on_start))
        loop = _awaiting.get()
        self._home = loop if self._async_hooks and loop and _is_free(loop) else None

    def wait_for_hooks(self, lock: threading.RLock) -> bool:
        """Acquire the lock of the start hooks. Return False if that would block the event loop on which they run."""
        import asyncio
        with _blocking_own_loop(), _loop.blocking():
            if self._home and self._home is asyncio._get_running_loop():
                return False
            if lock.acquire(timeout=HOOKS_WAIT_S):
                return True
        raise Error(f"the start hooks of an inline queue are still running in another thread after {HOOKS_WAIT_S} s; "
                    "a hook must not wait for a thread that submits a job")

    def drive(self, coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool],
              may_move: bool = False) -> Any:
        """If the application's loop is closed or blocked, may_move repeats the async hooks on the package's loop."""
        import asyncio
        home = self._home if self._home and _is_free(self._home) else None
        if self._home and not home and may_move:
            self._home = None
            self._async_hooks.start(self.drive)

        def wait() -> Any:
            if home:
                return unwrap(asyncio.run_coroutine_threadsafe(_outcome_of(coroutine), home).result())
            return _loop.run(coroutine, job, stopping)

        async def run() -> Any:
            is_right_loop = asyncio.get_running_loop() is home if home else _loop.current()
            return await coroutine if is_right_loop or _has_old_asgiref() else wait()

        if "django.db" in sys.modules and asyncio._get_running_loop() is None:
            # Under async_to_sync(), the job's queries run in the test's thread, and so in the test's transaction.
            # A new loop is safer than the caller's, which a submit() may block until this thread is free.
            async_to_sync = importlib.import_module("asgiref.sync").async_to_sync
            return async_to_sync(run, force_new_loop=not (home or _has_old_asgiref()))()
        with _blocking_own_loop():
            return wait()


async def _outcome_of(coroutine: Coroutine[Any, Any, Any]) -> Outcome:
    """Return any exception as a value, because a job's SystemExit must not end the application's loop."""
    try:
        return await coroutine, None
    except BaseException as error:
        return None, error
