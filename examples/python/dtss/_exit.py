# SPDX-License-Identifier: MIT
"""
Does for a worker's child process what the interpreter does when a program exits. No library is imported here.

A child must end with os._exit(), because the exit handlers and the buffers that it has inherited belong to its parent.
Python has no public way to run only the child's own, so this module uses private functions, as multiprocessing does.
"""
from __future__ import annotations

import atexit
import logging
import sys
import threading
import traceback
import weakref
from contextlib import suppress
from typing import Any, Callable, List

from . import _signals
from ._fork import instances

THREADS_S = 2.0  # A thread that does not end must leave time for the exit handlers.
# A program creates these when it is imported, so their exit handlers are the parent's. A fork empties them.
PROVIDERS = (("opentelemetry.sdk.trace", "TracerProvider"), ("opentelemetry.sdk.metrics", "MeterProvider"),
             ("opentelemetry.sdk._logs", "LoggerProvider"))


def _log_handlers() -> List[Any]:
    """Return the newest handler first, because it may flush into an older one."""
    references = getattr(logging, "_handlerList")[::-1]
    return [handler for reference in references if (handler := reference()) is not None]


def _is_buffering(handler: Any) -> bool:
    module = sys.modules.get("logging.handlers")
    return module is not None and isinstance(handler, module.BufferingHandler)


def _attempt(function: Callable[[], Any]) -> None:
    try:
        function()
    except Exception:
        traceback.print_exc()


def _join_threads() -> None:
    for name in "concurrent.futures.thread", "concurrent.futures.process":
        if module := sys.modules.get(name):
            _attempt(module._python_exit)  # An executor finishes its queue, and then ends its threads.
    while threads := [each for each in threading.enumerate() if not each.daemon and each.is_alive()
                      and each is not threading.main_thread()]:
        threads[0].join()


def flush_before_fork() -> None:
    """Empty the log handlers whose buffers a child cannot discard. It would otherwise write their records again."""
    for handler in _log_handlers():
        if not _is_buffering(handler):
            with suppress(Exception):  # Its stream may be closed.
                handler.flush()


class ChildExit:
    """Create it first thing in a new child, where it drops the parent's exit handlers and buffered log records."""

    def __init__(self) -> None:
        atexit._clear()
        finalize: Any = weakref.finalize
        for finalizer in list(finalize._registry):
            finalizer.atexit = False
        finalize._registered_with_atexit = False
        setattr(threading.current_thread(), "_daemonic", False)  # The threads of jobs inherit this.
        self._inherited_handlers = _log_handlers()
        for handler in filter(_is_buffering, self._inherited_handlers):
            handler.buffer.clear()
        self._providers = [provider for module, name in PROVIDERS for provider in instances(module, name)]

    def run(self) -> None:
        """The supervisor kills the child if this takes too long."""
        with suppress(RuntimeError):  # The system has no room for another thread.
            _signals.start_thread("dtss-exit", _join_threads).join(THREADS_S)
        with suppress(BaseException):  # Python 3.9 prints the exception of a handler, and raises it too.
            atexit._run_exitfuncs()
        for handler in _log_handlers():
            self._finish(handler)
        for provider in self._providers:
            _attempt(provider.force_flush)
        if sentry := sys.modules.get("sentry_sdk"):
            _attempt(sentry.flush)

    def _finish(self, handler: Any) -> None:
        """The parent closes its own handlers."""
        with suppress(Exception):  # Its stream may be closed.
            if getattr(handler, "flushOnClose", True):
                handler.flush()
            if handler not in self._inherited_handlers:
                handler.close()
