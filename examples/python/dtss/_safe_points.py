# SPDX-License-Identifier: MIT
"""
Decides where a signal handler may raise an ordinary exception, such as SoftTimeout.

Inside this package, an `except` could swallow the exception, or it could leave a lock held or a deadline set. So it is
postponed until the package returns to the program or calls it through interruptible(). A profile function notices the
return, which costs nothing until a signal has arrived.
"""
from __future__ import annotations

import inspect
import sys
import threading
import traceback
from types import FrameType
from typing import Any, Callable, List, Optional, TypeVar

R = TypeVar("R")
Action = Callable[[FrameType], None]
PROTECTED = ("dtss", "logging")  # A logging handler prints an exception and continues.
RESUMABLE = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR

_postponed: Optional[Action] = None
_entry: Optional[FrameType] = None  # the call whose return the profile function waits for


def interruptible(function: Callable[..., R], /, *args: Any, **kwargs: Any) -> R:
    """Call the program's code, or sleep. The exception may come before or during the call, and must not be caught."""
    if _postponed is not None:
        checkpoint()
    return function(*args, **kwargs)


def abandonable(function: Callable[..., R], /, *args: Any, **kwargs: Any) -> R:
    """Wait for a server. Only a repeated signal interrupts this, so a request to a healthy server is completed."""
    return function(*args, **kwargs)


def checkpoint() -> None:
    """Run a postponed action here."""
    if (action := _postponed) is not None and threading.current_thread() is threading.main_thread():
        cancel()
        action(sys._getframe())


def cancel() -> None:
    """Forget a postponed action."""
    global _postponed, _entry
    _postponed = _entry = None
    if sys.getprofile() is _profile:
        sys.setprofile(None)


def _profile(frame: FrameType, event: str, argument: Any) -> None:
    if event == "return" and frame is _entry:
        checkpoint()


def _protected_calls(frame: FrameType) -> Optional[List[FrameType]]:
    """Return the protected frames inside the nearest interruptible(), innermost first, or None outside it."""
    calls: List[FrameType] = []
    for each, _ in traceback.walk_stack(frame):
        if each.f_code is interruptible.__code__:
            return calls
        if str(each.f_globals.get("__name__")).partition(".")[0] in PROTECTED:
            calls.append(each)
    return None


def when_safe(action: Action, frame: FrameType) -> None:
    """
    For a signal handler: call action(frame), which may raise, now or at the next safe point.

    Outside interruptible(), do nothing. The signal must therefore be repeated until the action has run.
    """
    global _postponed, _entry
    calls, is_repeated = _protected_calls(frame), _postponed is not None
    cancel()
    if calls is None:
        return
    if not calls or (is_repeated and calls[0].f_code is abandonable.__code__):
        return action(frame)
    _postponed, _entry = action, calls[-1]
    # An exception at a yield would skip the generator's cleanup, and the program may have a profiler of its own.
    if not calls[-1].f_code.co_flags & RESUMABLE and sys.getprofile() is None:
        sys.setprofile(_profile)
