# SPDX-License-Identifier: MIT
"""Tells a supervisor whether an outage has used up part of the timeout of the job in its child process."""
from __future__ import annotations

import ctypes
import math
import mmap
import time
from contextlib import contextmanager
from typing import Iterator, Optional

STALL_S = 1.0  # A request for a step or an input that takes this long has waited for an outage.
LOOK_S = 0.01


class Stall:
    """The time from which the job counts as stalled, in memory that both processes share."""

    def __init__(self) -> None:
        self.at = ctypes.c_double.from_buffer(mmap.mmap(-1, 8))
        self.reset()

    def reset(self) -> None:
        self.at.value = math.inf

    def has_happened(self) -> bool:
        """If the child is in a request, first wait until it ends or stalls."""
        at = self.at.value
        while at < math.inf and self.at.value == at:
            if time.monotonic() >= at:
                return True
            time.sleep(LOOK_S)
        return False


own: Optional[Stall] = None  # set in a worker's child process


@contextmanager
def watching() -> Iterator[None]:
    """Enclose one request for a step or an input. A job makes one such request at a time."""
    if own:
        own.at.value = min(own.at.value, time.monotonic() + STALL_S)
    try:
        yield
    finally:
        if own and time.monotonic() < own.at.value:
            own.reset()
