# SPDX-License-Identifier: MIT
"""The retries of a step, and its final error."""
from __future__ import annotations

import time
from typing import TYPE_CHECKING, NamedTuple, Optional

from . import _declared as c
from . import _deferred, _options
from ._attempt import _Declined, log
from ._control import Fatal, Retry, Snooze, SoftTimeout, StepFailed, original_of
from ._exceptions import Outage, Refused, Stopped, Unstorable
from ._journal import Condition, Record
from ._library import cut
from ._replay import Replay, fit, is_in_step
from ._safe_points import interruptible
from ._typing import Duration
from ._waits import Wait, can_block, milliseconds

if TYPE_CHECKING:
    from ._steps import Call, Steps

BACKOFF_MAX_S = 300.0
MESSAGE_MAX = 4000  # bytes
STOP_POLL_S = 0.05


class Policy(NamedTuple):
    retries: Optional[int] = None
    backoff: float = 1.0

    @classmethod
    def of(cls, retries: Optional[int], backoff: Optional[Duration]) -> Policy:
        """Check the options of a step."""
        if retries is not None and not (isinstance(retries, int) and 0 <= retries <= _options.RETRIES_MAX):
            raise ValueError(_options.bad_retries(retries))
        if backoff is not None and retries is None:
            raise ValueError(f"backoff={backoff!r}: this option requires retries=")
        return cls(retries) if backoff is None else cls(retries, _options.number(float, 0)("backoff", backoff))


def failure_in(record: Record) -> StepFailed:
    return StepFailed(record.name, record.error_type, record.value.decode(errors="replace").strip())


def _record_of(name: str, kind: int, error: Exception) -> Record:
    """The error of a nested step stands for the error that has caused it."""
    if isinstance(error, StepFailed):
        error_type, message = error.error_type, error.message
    else:
        module, error_type, message = type(error).__module__, type(error).__qualname__, str(error).strip()
        if module != "builtins":
            error_type = f"{'dtss' if module.startswith('dtss._') else module}.{error_type}"
    return Record(name, kind, cut(message or error_type, MESSAGE_MAX),
                  error_type=cut(error_type, c.DTSS_NAME_LEN_MAX).decode())


class Tries:
    """The tries of one call of a step, including those of earlier runs."""

    def __init__(self, policy: Policy, steps: Steps, call: Call) -> None:
        self._policy, self._steps, self._call = policy, steps, call
        self._replay: Replay = steps.replay
        self.are_recorded = self._replay.is_durable or policy.retries is not None
        self._failures = 0
        while policy.retries and self._name("try", self._failures + 1) in self._replay.values:
            self._failures += 1
        self._pause_s: Optional[float] = None  # after a failure in this run

    def _name(self, prefix: str, number: int) -> str:
        return fit(f"#{prefix}/{self._call.name}#{number}")

    def _backoff_s(self) -> float:
        return min(self._policy.backoff * 2.0 ** min(self._failures - 1, 64), max(BACKOFF_MAX_S, self._policy.backoff))

    def is_failure(self, error: Exception) -> bool:
        """Whether the error is the step's own failure, and not a signal that concerns the whole job."""
        if not self.are_recorded or error is self._replay.refusal or isinstance(error, Snooze):
            return False
        is_outage = isinstance(error, Refused) and error._is_outage() and not self._replay.attempt._uses_other_store
        if is_outage or isinstance(error, (Outage, _Declined)):
            self._replay.stop_with(error)
            return False
        if isinstance(error, Unstorable):
            if self._replay.is_durable:
                raise self._replay.refuse(str(error)) from None
            return False
        return True

    def fail(self, error: Exception) -> bool:
        """Record a failure. Return whether the step is tried again; otherwise its name has an error record now."""
        call, replay = self._call, self._replay
        if self._failures >= (self._policy.retries or 0) or isinstance(original_of(error), (Fatal, SoftTimeout)):
            replay.defer([self._steps.with_digests(call, _record_of(call.name, c.DTSS_STEP_ERROR, error))])
            return False
        self._failures += 1
        self._steps.restart(call)
        record = _record_of(self._name("try", self._failures), c.DTSS_STEP_FAILED_TRY, error)
        replay.add([record])
        self._pause_s = error.after if isinstance(error, Retry) and error.after is not None else self._backoff_s()
        log.warning("dtss: job %d (%s): try %d of step %s failed, and is repeated in %g s: %s: %s", replay.attempt.job,
                    replay.attempt._task.name, self._failures, call.name, self._pause_s, record.error_type, error)
        return True

    def durable_pause(self, is_async: bool) -> Optional[Wait]:
        """Return the sleep before the next try, if the job can be suspended here."""
        replay = self._replay
        if not (self._failures and replay.is_durable) or is_in_step(replay.attempt):
            return None
        is_in_job = replay.branches is not None and replay.branches.has_caller() if is_async else can_block(replay)
        if not is_in_job or replay.transactions.is_open():
            return None
        seconds = self._backoff_s() if self._pause_s is None else self._pause_s
        condition = Condition(milliseconds("backoff=", seconds))
        return Wait(replay, self._name("backoff", self._failures), condition, may_start_late=True)

    def pause(self) -> None:
        """Wait before the next try."""
        if wait := self.durable_pause(is_async=False):
            wait.block()
        elif self._pause_s and not self._replay.attempt._host.skips_time:
            attempt, until = self._replay.attempt, time.monotonic() + self._pause_s
            while (left := until - time.monotonic()) > 0:
                if attempt.stopping:
                    raise Stopped(f"step {self._call.name} was not tried again, because the job has to stop",
                                  reason=attempt._host.stop_reason(attempt._work))
                interruptible(time.sleep, min(left, STOP_POLL_S))

    async def apause(self) -> None:
        if wait := self.durable_pause(is_async=True):
            await self._replay.branches.wait(wait)
        elif self._pause_s and not self._replay.attempt._host.skips_time:
            with self._replay.activity():
                await _deferred.load("asyncio").sleep(self._pause_s)
