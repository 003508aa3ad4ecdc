# SPDX-License-Identifier: MIT
"""The attempts of a job."""
import ctypes
from typing import List, NamedTuple

from . import _declared as c
from ._exceptions import _ok
from ._library import _lib
from ._native import Hub

FIRST_GUESS = 4  # attempts


class PastAttempt(NamedTuple):
    number: int
    worker: str
    started: float  # seconds since 1970
    cause: str
    detail: str
    failed: bool
    declined: bool


def attempts_of(hub: Hub, job: int) -> List[PastAttempt]:
    count, room = ctypes.c_uint64(FIRST_GUESS), 0
    while count.value > room:
        room = count.value
        found = (c.hub_attempt * room)()
        _ok(hub._ask(_lib.hub_attempts, job, found, ctypes.byref(count)))
    return [PastAttempt(each.number, each.worker.decode(errors="replace"), each.started_ns / 1e9, c.CAUSES[each.cause],
                        each.detail.decode(errors="replace"), bool(each.failed), bool(each.declined))
            for each in found[:count.value]]
