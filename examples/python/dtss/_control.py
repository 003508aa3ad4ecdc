# SPDX-License-Identifier: MIT
"""The exceptions with which a job decides about its next attempt."""
from datetime import timedelta
from typing import Any, Optional, Tuple, Union

from . import _declared as c
from ._exceptions import Error
from ._options import seconds


def _seconds(what: str, value: Any) -> float:
    value = seconds(value)
    if not isinstance(value, (int, float)) or not 0 <= value <= c.DTSS_DURATION_MS_MAX / 1000:
        raise ValueError(f"{what}{value!r}): expected a number of seconds from 0 to {c.DTSS_DURATION_MS_MAX // 1000}")
    return value


class Fatal(Error):
    """Raise Fatal(reason) in a job to fail it without further attempts."""


class Retry(Error):
    """
    Raise Retry(after=SECONDS) in a job to fail this attempt and start the next one after that time.

    The attempt counts against `retries`, so the job fails if none are left. Without `after`, the backoff applies.
    """

    REASON = "the job asked for a retry"

    def __init__(self, reason: str = "", *, after: Union[float, timedelta, None] = None) -> None:
        if not isinstance(reason, str):
            raise TypeError(f"Retry({reason!r}): expected a reason as a string; pass the delay as after=SECONDS")
        self.after = None if after is None else _seconds("Retry(after=", after)
        super().__init__(reason or self.REASON)


class Snooze(Error):
    """Raise Snooze(SECONDS) in a job to run it again after that time. The attempt does not count against `retries`."""

    def __init__(self, seconds: Union[float, timedelta]) -> None:
        self.seconds = _seconds("Snooze(", seconds)
        super().__init__(f"snoozed for {self.seconds:g} s")


class StepFailed(Error):
    """
    Raised by a step that has failed for good, in a durable job or if the step has retries=.

    `step` is the name of the call, `error_type` is that of its exception's class, such as "ValueError" or
    "shop.Declined", and `message` is the exception's text. They are the same when the job is replayed.
    """

    _original: Optional[Exception] = None  # A replay lacks the exception, so only the job's retry rules use it.

    def __init__(self, step: str, error_type: str, message: str) -> None:
        super().__init__(f"step {step} failed: {error_type}" + ("" if message == error_type else f": {message}"))
        self.step, self.error_type, self.message = step, error_type, message

    def __reduce__(self) -> Tuple[Any, ...]:
        return type(self), (self.step, self.error_type, self.message)


def original_of(error: BaseException) -> BaseException:
    """Return the exception of the innermost step that has failed with this error in this run, or the error itself."""
    while isinstance(error, StepFailed) and error._original is not None:
        error = error._original
    return error


class Suspended(BaseException):
    """Unwinds a durable job that has to wait. It is not a failure, and catching it does not keep the job running."""


class SoftTimeout(Error):
    """Raised once in a job that has run for its task's soft_timeout. The job may catch it and continue."""
