# SPDX-License-Identifier: MIT
"""The functions of Queue.on_start() and Queue.on_stop(). They run once in each process that runs jobs."""
from __future__ import annotations

import inspect
from contextlib import nullcontext
from typing import Any, Callable, ContextManager, List, Optional

from . import _loop
from ._attempt import log
from ._exceptions import Error

Hook = Callable[[], Any]


def _name(hook: Hook) -> str:
    return getattr(hook, "__qualname__", repr(hook))


def _call(hook: Hook, drive: Callable[..., Any]) -> None:
    """An async hook runs on the event loop of the jobs, so that they can use the connections that it opens."""
    value = hook()
    if inspect.iscoroutine(value):
        drive(value, 0, lambda: False)


class Lifecycle:
    def __init__(self) -> None:
        self.on_start: List[Hook] = []
        self.on_stop: List[Hook] = []
        # manage.py dtss_work replaces these three, to manage the database connections of each job.
        self.around_job: Callable[[], ContextManager[None]] = nullcontext
        self.around_coroutine: Callable[[Any], Any] = lambda coroutine: coroutine
        self.cancel_queries: Optional[Hook] = None  # A child process calls this once, when its job has to stop.

    def __bool__(self) -> bool:
        return bool(self.on_start or self.on_stop)

    def start(self, drive: Callable[..., Any] = _loop.run) -> None:
        for hook in self.on_start:
            try:
                _call(hook, drive)
            except Exception as error:
                log.exception("dtss: start hook %s failed", _name(hook))
                raise Error(f"start hook {_name(hook)} failed: {error!r}") from error

    def stop(self, drive: Callable[..., Any] = _loop.run) -> None:
        for hook in reversed(self.on_stop):
            try:
                _call(hook, drive)
            except Exception:
                log.exception("dtss: stop hook %s failed", _name(hook))
