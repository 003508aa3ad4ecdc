# SPDX-License-Identifier: MIT
"""The two texts that are stored for a job's exception: a message and a traceback."""
from __future__ import annotations

import builtins
import traceback

WORKER_PACKAGES = "dtss", "asyncio", "contextlib"  # Their frames lie between the worker and a job's function.


def message_of(error: BaseException) -> str:
    """Return the exception's type and text. For an exception group, add those of its first member."""
    lines = traceback.format_exception_only(type(error), error)
    while len(lines) > 1 and lines[0].startswith(" "):  # A SyntaxError starts with its location.
        del lines[0]
    message = "".join(lines).strip()
    if isinstance(error, getattr(builtins, "BaseExceptionGroup", ())):  # since Python 3.11
        message += ": " + message_of(getattr(error, "exceptions")[0])
    return message


def trace_of(error: BaseException) -> str:
    """Return the exception's traceback, without the worker's frames that precede the job's own code."""
    start = error.__traceback__
    while start and str(start.tb_frame.f_globals.get("__name__")).partition(".")[0] in WORKER_PACKAGES:
        start = start.tb_next
    return "".join(traceback.format_exception(type(error), error, start))
