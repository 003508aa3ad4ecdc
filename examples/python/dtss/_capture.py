# SPDX-License-Identifier: MIT
"""
Copies log records, and the text that is written to sys.stdout and sys.stderr, into the log of the job that wrote them.

A logging handler would not do: it would disable basicConfig() and logging.lastResort, miss the loggers that do not
propagate, and be removed by dictConfig(). So this module wraps Logger.callHandlers() and Handler.format(). It also
wraps the write() of each stream, which stays the same object because handlers hold references to it.
"""
from __future__ import annotations

import functools
import inspect
import logging
import os
import sys
import threading
from contextlib import suppress
from typing import Any, Callable, List, Optional, Tuple

from . import _declared as c
from ._attempt import Attempt, current

# asyncio reports a task's lost exception from the garbage collector, which may run in any job. Django reports the
# outcome of each task, with a traceback that the log gets anyway.
IGNORED_LOGGERS = ("asyncio", "django.tasks")
UNCAPTURED = "dtss_uncaptured"  # A record with this attribute is only for the worker's own output.

Piece = Tuple[int, str]  # an enum dtss_log_stream, and the text of one write()


class _ThreadState(threading.local):
    submitter: Optional[Attempt] = None  # of the call that this thread of a ThreadPoolExecutor is running
    is_writing = False  # A stream may pass its text on to another stream, or to a logger.
    printed: Optional[List[Piece]] = None  # While the handlers of a record run, their text is collected here.
    formatted: Optional[str] = None  # the text that the first of them has made of the record


_thread = _ThreadState()
_formatter = logging.Formatter(logging.BASIC_FORMAT)
_sole: Optional[Tuple[Attempt, List[threading.Thread]]] = None  # see adopt_new_threads()


def adopt_new_threads(attempt: Attempt) -> None:
    """In a process that runs one job at a time, a thread that starts during a job cannot be working for another."""
    global _sole
    _sole = attempt, threading.enumerate()


def writer() -> Optional[Attempt]:
    """Return the attempt that the caller's output belongs to. It may have ended."""
    attempt, sole = current() or _thread.submitter, _sole
    if attempt is None and sole is not None and threading.current_thread() not in sole[1]:
        return sole[0]
    return attempt


def _capturing_attempt() -> Optional[Attempt]:
    attempt = writer()
    if attempt is None or attempt._is_muted or attempt._is_output_closed or _thread.is_writing:
        return None
    return attempt if attempt._host.captures and attempt._pid == os.getpid() else None


def _store(attempt: Attempt, stream: int, text: str) -> None:
    attempt._host.log(attempt._work, stream, text.replace("\0", "\\x00").encode(errors="backslashreplace"))


def _may_be_withheld(logger: Optional[logging.Logger], record: logging.LogRecord) -> bool:
    """Whether a handler of the record has a filter, or a level that excludes it."""
    while logger is not None:
        if any(handler.filters or handler.level > record.levelno for handler in logger.handlers):
            return True
        logger = logger.parent if logger.propagate else None
    return False


def _store_unprinted(attempt: Attempt, logger: logging.Logger, record: logging.LogRecord) -> None:
    """A handler's text is preferred, because its level, filters and formatter may keep secrets out of it."""
    if _thread.formatted is not None:
        _store(attempt, c.DTSS_LOG_STDERR, _thread.formatted + "\n")
    elif not _may_be_withheld(logger, record):
        with suppress(Exception):  # An argument may have a broken __str__().
            _store(attempt, c.DTSS_LOG_STDERR, _formatter.format(record) + "\n")


def _store_printed(attempt: Attempt, record: logging.LogRecord, printed: List[Piece]) -> None:
    """If several handlers have printed the message, store only the text of the first."""
    message, is_stored = getattr(record, "message", None), False
    for stream, text in printed:
        has_message = isinstance(message, str) and message in text
        if not (has_message and is_stored):
            _store(attempt, stream, text)
        is_stored = is_stored or has_message


def _wrap_loggers() -> None:
    original = logging.Logger.callHandlers

    def call_handlers(logger: logging.Logger, record: logging.LogRecord) -> None:
        attempt = _capturing_attempt()
        if attempt is None or _thread.printed is not None:
            return original(logger, record)
        printed: List[Piece] = []
        try:
            _thread.printed, _thread.formatted = printed, None
            original(logger, record)
            if record.name in IGNORED_LOGGERS or hasattr(record, UNCAPTURED):
                return
            if printed:
                _store_printed(attempt, record, printed)
            else:
                _store_unprinted(attempt, logger, record)
        finally:
            _thread.printed = None

    # A handler such as Loguru's finds the caller by skipping the frames of the module logging.
    call_handlers.__code__ = call_handlers.__code__.replace(co_filename=logging.Logger.handle.__code__.co_filename)
    setattr(logging.Logger, "callHandlers", call_handlers)


def _wrap_handlers() -> None:
    original = logging.Handler.format

    @functools.wraps(original)
    def format_record(handler: logging.Handler, record: logging.LogRecord) -> str:
        text = original(handler, record)
        if _thread.printed is not None and _thread.formatted is None and isinstance(text, str):
            _thread.formatted = text
        return text

    setattr(logging.Handler, "format", format_record)


def _call_for(attempt: Attempt, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
    _thread.submitter = attempt
    try:
        return function(*args, **kwargs)
    finally:
        _thread.submitter = None


def _wrap_pools() -> None:
    """A pool may serve several jobs, so each call belongs to its submitter, not to the thread's creator."""
    from concurrent.futures import ThreadPoolExecutor
    original = ThreadPoolExecutor.submit

    @functools.wraps(original)
    def submit(pool: Any, /, *args: Any, **kwargs: Any) -> Any:
        if args and type(pool) is ThreadPoolExecutor and (attempt := writer()):  # A subclass may pickle its calls.
            return original(pool, _call_for, attempt, *args, **kwargs)
        return original(pool, *args, **kwargs)

    setattr(ThreadPoolExecutor, "submit", submit)


def _wrap_stream(file: Any, stream: int) -> None:
    original: Any = getattr(file, "write", None)
    if not inspect.isroutine(original) or hasattr(original, "_dtss_stream"):  # A mock stays one.
        return

    def write(text: Any, *args: Any, **kwargs: Any) -> Any:
        attempt = _capturing_attempt()
        if attempt is None or not isinstance(text, str):
            return original(text, *args, **kwargs)
        try:
            _thread.is_writing = True
            count = original(text, *args, **kwargs)
        finally:
            _thread.is_writing = False
        if _thread.printed is not None:
            _thread.printed.append((stream, text))
        elif text:
            _store(attempt, stream, text)
        return count

    setattr(write, "_dtss_stream", stream)
    with suppress(AttributeError):  # Its type may take no attributes.
        file.write = write


@functools.lru_cache(maxsize=1)
def _wrap_modules() -> None:
    _wrap_loggers()
    _wrap_handlers()
    with suppress(RuntimeError, ImportError):  # An inline job may run while the interpreter shuts down.
        _wrap_pools()


def install() -> None:
    """Wrap the current streams. One that replaces them later is captured only if it passes its text on to them."""
    _wrap_modules()
    _wrap_stream(sys.stdout, c.DTSS_LOG_STDOUT)
    _wrap_stream(sys.stderr, c.DTSS_LOG_STDERR)
