# SPDX-License-Identifier: MIT
"""Signal handlers and masks. Signals belong to the program, so the package's own threads block all of them."""
from __future__ import annotations

import ctypes
import os
import signal
import sys
import threading
from typing import Any, Callable, Dict, Iterable, Set

import _signal  # type: ignore

ALL = frozenset(map(int, signal.valid_signals()))
STOP = (signal.SIGINT, signal.SIGTERM)
# In a process that another thread than the main one has forked, Python 3.14 runs handlers only when a signal interrupts
# a system call. Each thread has had its own flag for pending signals since 3.13.
NEEDS_PROMPTING = sys.version_info >= (3, 13)

_before: Dict[int, Any] = {}  # the program's handlers, while ours replace them


def set_mask(blocked: Iterable[int]) -> Set[int]:
    """Return the previous mask. signal.pthread_sigmask() would take longer to build its enums than a job takes."""
    previous: Set[int] = _signal.pthread_sigmask(signal.SIG_SETMASK, blocked)
    return previous


def get_mask() -> Set[int]:
    return set(_signal.pthread_sigmask(signal.SIG_BLOCK, ()))


def start_thread(name: str, function: Callable[..., None], *arguments: Any) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, name=name, daemon=True)
    mask = get_mask()
    try:
        set_mask(ALL)
        thread.start()
    finally:
        set_mask(mask)
    return thread


def prompt_handlers() -> None:
    """From another thread, make the main thread run the handlers of the signals that have arrived."""
    ctypes.pythonapi.Py_AddPendingCall(ctypes.pythonapi.PyErr_CheckSignals, None)


def handle_stop(handler: Callable[[int, Any], None]) -> None:
    """Handle SIGINT and SIGTERM until restore() is called. A forked child gets the program's handlers back."""
    for number in STOP:
        _before[number] = signal.signal(number, handler) or signal.SIG_DFL


def restore() -> None:
    while _before:
        signal.signal(*_before.popitem())


os.register_at_fork(after_in_child=restore)
