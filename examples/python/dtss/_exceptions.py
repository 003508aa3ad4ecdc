# SPDX-License-Identifier: MIT
"""The package's basic exceptions, and how the library's error codes become exceptions."""
from contextlib import contextmanager
from typing import Any, Iterator, Literal, Optional, Tuple, Type

from . import _declared as c
from ._library import _lib, message_buffer
from ._stall import watching

StopReason = Literal["cancel", "timeout", "shutdown"]
NOT_FOUND = ("it does not exist, or it belongs to another owner (if the scheduler uses tokens, a job that was "
             "submitted in a transaction belongs to the token dtss:outbox)")


class Error(Exception):
    """Base class of the exceptions that this package defines."""

    def __reduce__(self) -> Tuple[Any, ...]:
        """Pickle would call the constructor with the message, which is not what the subclasses take."""
        return _rebuild, (type(self), self.args), self.__dict__


def _rebuild(kind: Type[Error], args: Tuple[Any, ...]) -> Error:
    error = kind.__new__(kind)
    error.args = args
    return error


class Unstorable(Error):
    """A function has returned a value that cannot be stored. Its job fails without further retries."""


class Rejected(Error):
    """The scheduler has rejected a job after its transaction had committed."""


class BadTransaction(Error):
    """The transaction that was passed as tx cannot hold a job."""

    def __init__(self, problem: str) -> None:
        super().__init__(f"tx: {problem}")
        self._problem = problem


class Stopped(BaseException):
    """
    Raised in a job that times out, is cancelled or loses its lease; in a thread, only by a step or a wait for a job.

    `reason` is "timeout", "shutdown" after the worker's stop timeout, or "cancel", which includes a lost lease.
    """

    reason: StopReason = "cancel"

    def __init__(self, *args: object, reason: Optional[StopReason] = None) -> None:
        super().__init__(*args)
        if reason:  # A subclass may have its own member of this name.
            vars(self)["reason"] = reason


class Code(int):
    """An error code with the code of its reason, which thus reaches every exception that is made from it."""

    reason = ""


def because(code: int, reason: str) -> Code:
    failure = Code(code)
    failure.reason = reason
    return failure


def _with_reason(code: int, reason: int) -> Code:
    """reason is an enum dtss_reason, or 0 for the general one."""
    _lib.hub_reason_code(code, reason, text := message_buffer())
    return because(code, text.value.decode())


class Refused(Error):
    """The library rejected the request. For `code`, see the man page dtss_errname(3); for `reason`, dtss_reasons(7)."""

    _from_cell = False  # Another cell has caused the error, and not the scheduler that this client is connected to.
    _is_down = False  # No scheduler has accepted the connection.

    def __init__(self, code: int, message: str = "") -> None:
        super().__init__(message or c.ERRORS.get(code, f"error {code}"))
        self.code: int = code
        self.reason = (code if isinstance(code, Code) else _with_reason(code, 0)).reason
        self._detail = message
        self._job = 0  # after a conflict: the job that has the idempotency key

    def _is_outage(self) -> bool:
        return self._is_down or bool(_lib.hub_is_outage(self.code))


class Outage(Refused):
    """The worker cannot read or store a job's own data for now. The job waits, and uses no retry."""


@contextmanager
def outages(action: str) -> Iterator[None]:
    """Raise Outage if the scheduler or its store is at fault."""
    try:
        with watching():
            yield
    except Refused as error:
        if error._is_outage():
            raise Outage(error.code, f"cannot {action}: {error}") from None
        raise


class Unavailable(Refused):
    """
    A call such as submit() got no response from the scheduler within the queue's submit_timeout.

    If `maybe_accepted` is False, the call has had no effect and never will. Otherwise the job or the change may exist.
    """

    def __init__(self, path: Optional[str], reason: str = "", maybe_accepted: bool = False, *,
                 outcome: str = "") -> None:
        problem = f"no response from {path}" if maybe_accepted else f"cannot connect to {path}"
        outcome = outcome or ("the job may have been accepted, so repeat the call only if the job has a key"
                              if maybe_accepted else "the job was not submitted")
        super().__init__(c.DTSS_E_UNKNOWN if maybe_accepted else c.DTSS_E_NOT_LEADER,
                         f"{problem}{reason and f' ({reason})'}; {outcome}")
        self.maybe_accepted = maybe_accepted


def _refused(code: int, message: bytes, from_cell: bool) -> Refused:
    error = Refused(code, message.decode(errors="replace"))
    error._from_cell = from_cell
    return error


def lacks_cell(error: Refused) -> bool:
    """Return True if the request had no effect because a cell is unreachable."""
    return error._from_cell and error.code == c.DTSS_E_NOT_LEADER


def _ok(code: int, message: Any = None) -> int:
    if code < 0:
        raise Refused(code, message.value.decode(errors="replace") if message else "")
    return code


# Pickles, tracebacks and the stored errors of jobs contain the module's name, so it stays as it was released.
for _released in Error, _rebuild, Unstorable, Rejected, BadTransaction, Stopped, Code, Refused, Outage, Unavailable:
    _released.__module__ = "dtss._native"
