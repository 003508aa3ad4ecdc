# SPDX-License-Identifier: MIT
"""
Finds the callbacks, timers and tasks of one job in an event loop that many jobs share.

asyncio has no public interface for this. Each of them has a context, and a context variable identifies the job.
"""
from __future__ import annotations

from contextvars import Context
from typing import Any, Callable, Container, List, Optional

from . import _deferred

TIMEOUT_CALLBACKS = ("_release_waiter", "_on_timeout")  # of wait_for(), wait() and timeout()
JOINING_MODULES = ("asyncio.tasks", "asyncio.taskgroups", "asyncio.locks", "asyncio.queues")


def is_supported(loop: Any) -> bool:
    return hasattr(loop, "_ready") and hasattr(loop, "_scheduled")


def _context_of(task: Any) -> Optional[Context]:
    """Before Python 3.12, only the future that a task awaits knows the task's context."""
    if hasattr(task, "get_context"):
        context: Context = task.get_context()
        return context
    for callback, context in getattr(task._fut_waiter, "_callbacks", None) or ():
        if getattr(callback, "__self__", None) is task:
            return context
    return None


def _is_joining(task: Any) -> bool:
    """Whether the task waits for other tasks, and not for a timer, a socket or a thread."""
    if hasattr(task._fut_waiter, "get_coro") or hasattr(task._fut_waiter, "_children"):  # a task, or gather()
        return True
    inner, frame = task.get_coro(), None
    while inner is not None:
        frame = getattr(inner, "cr_frame", None) or getattr(inner, "gi_frame", frame)
        inner = getattr(inner, "cr_await", None) or getattr(inner, "gi_yieldfrom", None)
    return frame is not None and frame.f_globals.get("__name__") in JOINING_MODULES and frame.f_code.co_name != "sleep"


def guards(timer: Any, task: Any) -> bool:
    """Whether the timer cancels this very task, and not one of its ancestors."""
    if getattr(getattr(timer._callback, "__self__", None), "_task", None) is task:
        return True
    return any(getattr(callback, "args", None) == timer._args for callback, _ in task._callbacks or ())


class JobLoop:
    """`owns` tells whether a context belongs to the job's code outside its steps."""

    def __init__(self, loop: Any, owns: Callable[[Context], bool]) -> None:
        self.loop, self._owns = loop, owns

    def is_runnable(self) -> bool:
        ready = self.loop._ready
        return bool(ready) and any(self._owns(handle._context) for handle in list(ready))

    def timeouts(self) -> List[Any]:
        """Return the timers of the job's timeouts, the earliest first."""
        return sorted(timer for timer in self.loop._scheduled
                      if getattr(timer._callback, "__name__", "") in TIMEOUT_CALLBACKS and self._owns(timer._context))

    def blocked_tasks(self) -> List[Any]:
        tasks = _deferred.load("asyncio").all_tasks(self.loop)
        return [task for task in tasks if (context := _context_of(task)) is not None and self._owns(context)]

    def working_task(self, parked: Container[Any]) -> Optional[Any]:
        """Return a task that will continue by itself, unlike the parked ones."""
        return next((task for task in self.blocked_tasks() if task not in parked and not _is_joining(task)), None)
