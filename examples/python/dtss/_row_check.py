# SPDX-License-Identifier: MIT
"""Validates a job of a transaction with the scheduler's own code, while the caller can still roll back."""
import ctypes
from typing import Any

from . import _declared as c
from ._inputs import ROW, TAG
from ._native import Hub
from ._spec import payload_of, spec_from, texts_of

LONGEST_ID = 2 ** 48 - 1


def check_row(made: Any) -> None:
    """Raise Refused if the job is invalid once the rows that it depends on have become jobs."""
    if refs := getattr(made, "refs", ()):
        spec, payload = made[0], payload_of(made[0])
        if TAG in texts_of(spec.tags, spec.tag_count):
            payload = ROW.sub(b'{"$job":%d}' % LONGEST_ID, payload)
        made, count = spec_from(spec, payload), spec.after_count + len(refs)
        after = (c.dtss_after * count)(*spec.after[:spec.after_count], *[(LONGEST_ID,)] * len(refs))
        made[0].after, made[0].after_count = after, count
        if spec.after_when:
            made[0].after_when = (ctypes.c_uint8 * count)(*[spec.after_when[0]] * count)
    Hub.check(made)
