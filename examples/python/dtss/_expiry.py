# SPDX-License-Identifier: MIT
"""
Makes expires= count from submit() for a job that reaches the scheduler only after a commit.

The scheduler shortens the deadline of an outbox row itself. It cannot do that if an idempotency key compares the
deadline, and it does not know that Django has postponed a job.
"""
import time
from datetime import datetime, timedelta, timezone
from typing import Any

from . import _declared as c
from ._spec import EXPIRES_HEADER, _pairs, pairs_of

OVERDUE_DELAY_MS = 60000  # Without a delay, an idle worker would get the job within the shortest possible deadline.


def _key_compares_deadline(spec: Any) -> bool:
    return spec.key is not None and not spec.flags & c.DTSS_SPEC_UNIQUE


def pin_keyed_deadline(spec: Any) -> None:
    """Give a job with a key its time of expiry in a header, which the key ignores and the worker enforces."""
    if not spec.start_deadline_ms or not _key_compares_deadline(spec):
        return
    headers = pairs_of(spec.headers, spec.header_count)
    if spec.image or len(headers) == c.DTSS_HEADERS_MAX:
        raise ValueError(f"expires=: in a transaction, a container job or one with {c.DTSS_HEADERS_MAX} headers cannot "
                         "have both key= and expires=; use unique=True, or submit it after the commit")
    expires = datetime.now(timezone.utc) + timedelta(milliseconds=spec.start_deadline_ms)
    spec.headers, spec.header_count = _pairs({**headers, EXPIRES_HEADER: expires.isoformat()})


def shorten_deadline(spec: Any, submitted_at: float) -> None:
    """Subtract the time since submitted_at, a value of time.monotonic(), from the deadline of a job without a key."""
    if not spec.start_deadline_ms or _key_compares_deadline(spec):
        return
    left_ms = spec.start_deadline_ms - int((time.monotonic() - submitted_at) * 1000)
    spec.start_deadline_ms = max(1, left_ms)
    if left_ms <= 0:
        spec.delay_ms, spec.not_before_ns = OVERDUE_DELAY_MS, 0
