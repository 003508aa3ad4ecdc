# SPDX-License-Identifier: MIT
"""Tells the scheduler which attempt makes a submission, so that it can refuse one that was cancelled or superseded."""
from typing import Any, List, Optional

from . import _declared as c
from ._attempt import current, waiter
from ._exceptions import Refused

SNOOZE_ADVICE = "to run it again, raise dtss.Snooze"


def identify(queue: Any, detach: bool, step: Optional[str] = None) -> Optional[Any]:
    """
    Return the struct dtss_submitter for a request to this queue, or None if there is nothing to tell.

    `step` is the name of the request's record, by which the scheduler recognizes a repetition.
    """
    attempt = waiter()
    if attempt is None or not attempt._task.queue._has_store_of(queue):
        return c.dtss_submitter(detach=True) if detach else None  # A command's attempt token names its task.
    # Another thread of a job's process may serve several jobs, so the cancellation of one is no reason to refuse it.
    return c.dtss_submitter(attempt.job, attempt.fence, detach or attempt is not current(),
                            step=None if step is None else step.encode(), durable=attempt._task._is_durable)


def parent_of(queue: Any, detach: bool) -> int:
    """Return the job to which a submit in a transaction is attached, or 0 if that submit is independent."""
    attempt = current()
    if detach or attempt is None or not attempt._task.queue._has_store_of(queue):
        return 0
    return attempt.job if attempt._task._is_durable or attempt._work.is_attached else 0


def submit(queue: Any, hub: Any, made: Any, detach: bool, is_committed: bool, step: Optional[str]) -> List[int]:
    """
    Submit the specifications on behalf of the caller's attempt.

    With is_committed, their transaction has committed, so they count whatever has become of that attempt. They still
    name it, because a running job may exceed the size limit of the store. Only a cancellation refuses attached jobs.
    """
    if is_committed and not parent_of(queue, detach):
        detach = True
    try:
        ids: List[int] = hub.submit(made, len(made), identify(queue, detach, step))
    except Refused as error:
        if is_committed and error.reason in ("submitter_superseded", "submitter_timed_out", "submits_itself"):
            ids = hub.submit(made, len(made))
        elif error.reason == "submits_itself":
            raise Refused(error.code, f"{error}; {SNOOZE_ADVICE}") from None
        else:
            raise
    return ids
