# SPDX-License-Identifier: MIT
"""Passes the library's warnings to Python's; see dtss_warnings(7)."""
from __future__ import annotations

import contextvars
import sys
import warnings
from typing import Any, Awaitable, Iterable, List, Optional, Tuple, TypeVar

from . import _declared as c

T = TypeVar("T")
NUMBERS = {code: value for value, code in c.WARNINGS.items()}
BITS = {code: 1 << value - c.DTSS_WARNING_FIRST for code, value in NUMBERS.items()}
LIBRARIES = ("dtss", "django", "asgiref", "contextlib")  # A warning points at the first frame outside these.


class DtssWarning(UserWarning):
    """The category of warnings about jobs and schedules. For the attributes, see the man page dtss_warnings(7)."""

    def __init__(self, message: str, code: str = "", subject: str = "submission") -> None:
        super().__init__(message)
        self.code, self.subject = code, subject


_deferred: contextvars.ContextVar[Optional[List[DtssWarning]]] = contextvars.ContextVar("deferred", default=None)


def codes_in(bits: int) -> List[str]:
    """Return the codes in the field `allow` of a task."""
    return [code for code, bit in BITS.items() if bits & bit]


def listed(pointer: Any) -> List[DtssWarning]:
    """Convert a struct hub_warnings, or NULL."""
    return [DtssWarning(w.message.decode(errors="replace"), c.WARNINGS.get(w.reason, ""), c.SUBJECTS.get(w.subject, ""))
            for w in (pointer.contents.all[:pointer.contents.count] if pointer else ())]


def caller() -> Tuple[Any, int]:
    """Return the frame of the application that has called the package, and its stack level for our caller."""
    frame, level = sys._getframe(1), 1
    while frame.f_back and frame.f_globals.get("__name__", "").partition(".")[0] in LIBRARIES:
        frame, level = frame.f_back, level + 1
    return frame, level


def warn(found: Iterable[DtssWarning]) -> None:
    if (deferred := _deferred.get()) is not None:
        return deferred.extend(found)
    for each in found:
        warnings.warn(each, stacklevel=caller()[1])


async def relayed(call: Awaitable[T]) -> T:
    """Issue the warnings of a call that runs in a helper thread here, where the application is on the stack."""
    found: List[DtssWarning] = []
    token = _deferred.set(found)
    try:
        return await call
    finally:
        _deferred.reset(token)
        warn(found)
