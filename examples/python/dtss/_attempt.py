# SPDX-License-Identifier: MIT
"""One call of a job's function."""
from __future__ import annotations

import contextvars
import functools
import logging
import os
import signal
import sys
import threading
import time
from contextlib import asynccontextmanager, contextmanager, suppress
from datetime import datetime
from types import CoroutineType
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Dict, Iterator, List, Optional, Protocol, Set, Tuple

from . import _declared as c
from . import _inputs, _loop, _options, _schedule, _task_limits
from ._control import Fatal, Retry, Snooze, Suspended, original_of
from ._errors import message_of, trace_of
from ._exceptions import Error, Outage, Refused, Stopped, StopReason, Unstorable, outages
from ._history import attempts_of
from ._interrupt import deadline, holding
from ._library import cut
from ._middleware import Call
from ._models import UnknownField
from ._native import Hub
from ._records import DECLINED, SUCCEEDED, SUSPENDED, Outcome, Work
from ._safe_points import interruptible
from ._spec import (CHANGED_HEADER, CONVERTED_HEADER, DEFAULTS_HEADER, EXPIRES_HEADER, NIL_HEADER, ORDER_HEADER,
                    PER_CALL_HEADER, SQL_HEADER, UNSET_HEADER, ZONES_HEADER)
from ._warnings import codes_in

if TYPE_CHECKING:
    from . import Queue, Task
    from ._replay import Replay
    from ._steps import Steps

RESUME_S = 0.02  # how often a job whose wait is over asks for a slot
CHAIN_MAX = 20  # exceptions that are searched for the cause of a failure
# A shell adds 128 to the signal that killed its command.
SHUTDOWN_CODES = [code for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT) for code in (-number, 128 + number)]
ENCODING_HEADERS = CONVERTED_HEADER, UNSET_HEADER, NIL_HEADER, ORDER_HEADER, ZONES_HEADER, CHANGED_HEADER

log = logging.getLogger("dtss")
running: Set[Attempt] = set()  # all attempts of this process, or of the process that it was forked from
child_pid = 0  # set in a worker's child process
_attempt: contextvars.ContextVar[Optional[Attempt]] = contextvars.ContextVar("dtss", default=None)
_probe: contextvars.ContextVar[object] = contextvars.ContextVar("dtss.probe")
THREADS_INHERIT = getattr(sys.flags, "thread_inherit_context", False)  # the default of free-threaded Python 3.14
os.register_at_fork(after_in_child=lambda: _attempt.set(None))  # The job stays the parent's.


def _is_inherited_context() -> bool:
    """Whether the caller runs in the context that its thread got from its creator, and not in one passed to it."""
    _probe.set(mark := object())
    return (getattr(threading.current_thread(), "_context", None) or {}).get(_probe) is mark


def current() -> Optional[Attempt]:
    """Return the Attempt that the calling thread is running, or None outside a job."""
    attempt = _attempt.get()
    if THREADS_INHERIT and attempt and attempt._thread != threading.get_ident() and _is_inherited_context():
        return None  # A pool's thread also serves other jobs than the one that happened to start it.
    return attempt


def _counts(done: Any, total: Any) -> Tuple[int, int]:
    """Return the integers that the scheduler accepts, with 0 for an unknown total. Raise if there are none."""
    if total and total < 100 and (done % 1 or total % 1):  # Rounding would turn 0.5 of 1 into no progress.
        done, total = 100 * done / total, 100
    if done < 0 or (total or 0) < 0:
        raise ValueError("negative")
    done = min(int(done), c.DTSS_PROGRESS_MAX)
    return done, min(max(done, int(total)), c.DTSS_PROGRESS_MAX) if total else 0


def progress(done: float, total: Optional[float] = None, message: str = "") -> None:
    """Report the progress of the current job, like Attempt.progress(). Outside a job, do nothing."""
    if attempt := current():
        attempt.progress(done, total, message)


def _add_job_to_log_records() -> None:
    """Every record gets the attributes, so that a format string can use them outside jobs too."""
    make = logging.getLogRecordFactory()

    def make_record(*args: Any, **kwargs: Any) -> logging.LogRecord:
        record, attempt = make(*args, **kwargs), current()
        vars(record).update(dtss_job=attempt and attempt.job, dtss_task=attempt and attempt._task.name,
                            dtss_attempt=attempt and attempt.number)
        return record

    logging.setLogRecordFactory(make_record)


_add_job_to_log_records()


def waiter() -> Optional[Attempt]:
    """Return the attempt whose slot the caller lends while it waits. A child process has only one job."""
    attempt = current()
    if attempt is None and child_pid == os.getpid():
        return next(iter(list(running)), None)
    return attempt


def _is_signalled(error: Optional[BaseException]) -> bool:
    """Whether the error, or one that led to it, reports a subprocess that a shutdown may have killed."""
    import subprocess
    for _ in range(CHAIN_MAX):
        if isinstance(error, subprocess.CalledProcessError):
            return error.returncode in SHUTDOWN_CODES
        if error is not None:
            error = error.__context__ if error.__cause__ is None else error.__cause__
    return False


class Host(Protocol):
    """What an attempt needs from its worker, which may be in another process. No method waits for the scheduler."""

    skips_time: bool  # The pause between the tries of a step takes no time.
    captures: bool  # What a job prints and logs goes to its log.

    def connection(self) -> Hub: ...

    def stopping(self, work: Work) -> bool: ...

    def must_stop(self, work: Work) -> bool:
        """Like stopping(), for a caller that does not tell the job."""

    def stop_reason(self, work: Work) -> StopReason:
        """Return why an attempt that is stopping has to stop."""

    def note(self, fence: int, text: str) -> None:
        """Add a line to the attempt's stderr."""

    def log(self, work: Work, stream: int, data: bytes) -> None:
        """Append captured text to the attempt's stdout or stderr, or drop it."""

    def emit(self, work: Work, value: bytes) -> int:
        """Append one JSON value to the attempt's stream. Return 0 or an error code."""

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> None:
        """Pass on the values of Attempt.progress()."""

    def begin_wait(self, fence: int, job: int) -> None:
        """Lend the attempt's slot to this job. The ID 0 stands for a job in another store."""

    def end_wait(self, fence: int, job: int) -> None: ...

    def resume(self, fence: int, force: bool) -> bool:
        """Try to get a slot back. Return whether the attempt may continue."""


def _retries_left(host: Host, work: Work) -> int:
    """Attempts that were lost, declined or interrupted have a number but use no retry, so the scheduler is asked."""
    may_have_failed = work.attempt > 1 and work.attempts_max > 1
    failures = host.connection().describe(work.task, lambda job: int(job.failures)) if may_have_failed else 0
    return max(0, work.attempts_max - 1 - failures)


def failure_level(host: Host, work: Work) -> int:
    """Return the log level for a failure that uses a retry: ERROR unless the job is known to have one left."""
    with suppress(Error, TimeoutError), deadline(time.monotonic() + 1):
        if work.attempt < work.attempts_max or _retries_left(host, work):
            return logging.WARNING
    return logging.ERROR


class _Declined(Exception):
    """The job needs another version of the code, which can read its arguments and steps."""


class Attempt:
    """
    One execution of a job. Call dtss.current() inside a task's function to get it.

    `job` is the job's ID, `number` is the attempt number (starting at 1), and `fence` is the fencing token, which
    increases with every attempt. `owner` is the name of the token that submitted the job, or None. `queue` is the name
    of the job's queue, and `headers` is a dict of its headers.
    """

    def __init__(self, host: Host, task: Task[Any, Any], work: Work) -> None:
        self.job, self.number, self.fence = work.task, work.attempt, work.fence
        self.owner, self.queue = work.owner or None, work.queue
        self.headers: Dict[str, str] = dict(work.headers)
        self._encoding = {name: self.headers.pop(name) for name in ENCODING_HEADERS
                          if name in self.headers} if self.headers else {}
        self.headers.pop(DEFAULTS_HEADER, "")
        self.headers.pop(PER_CALL_HEADER, "")
        self.headers.pop(SQL_HEADER, "")
        self._expires = self.headers.pop(EXPIRES_HEADER, "")
        self._host, self._task, self._work = host, task, work
        self._has_arguments = False  # A stop cannot have caused an earlier failure.
        self._pid, self._lock = os.getpid(), threading.Lock()
        self._thread, self._was_async = threading.get_ident(), False
        self._replay: Optional[Replay] = None
        self._steps: Optional[Steps] = None
        self._warnings: Set[str] = set()
        self._escapes: List[Any] = []  # of the class Escape
        self._stored_warnings: Dict[str, str] = {}  # the first detail of each code
        self._only_declined: Optional[bool] = None  # whether all earlier attempts were declined, once that is known
        self._link: Optional[Hub] = None  # the connection with the attempt's token
        self._linking, self._ended = threading.Lock(), False
        self._uses_other_store = False  # An outage of another store is an ordinary failure of the job.
        # A resumed run repeats what it has logged and emitted, until Replay.begin() finds it at a new operation.
        self._is_muted: bool = task._is_durable and work.history == c.DTSS_HISTORY_RESUMED
        self._is_output_closed = False

    @property
    def stopping(self) -> bool:
        """True if the job was cancelled, has timed out or has lost its lease. The function should then return."""
        return self._host.stopping(self._work)

    @functools.cached_property  # Unlike a property, it lets a program assign an attribute of this name.
    def retries_left(self) -> int:
        """How many retries remain if this attempt fails; 0 in the last one. After the first, this costs a request."""
        with outages("count the job's failures"):
            return _retries_left(self._host, self._work)

    @property
    def scheduled(self) -> Optional[datetime]:
        """The time that a schedule submitted this job for, in the time zone of every(), or None for other jobs."""
        return _schedule.time_of(self._work, self._task.queue._schedules.get(self._work.schedule))

    def progress(self, done: float, total: Optional[float] = None, message: str = "") -> None:
        """
        Report how far the job is, for `dtss ls`, `dtss show`, the web UI and Job.info().

        The call does not wait for the scheduler and causes no commit. The message is cut off after 255 bytes.
        Values that cannot be reported cause a warning, and never an exception.
        """
        report = None
        with suppress(TypeError, ValueError, ArithmeticError):
            report = *_counts(done, total), cut(str(message or ""), c.DTSS_PROGRESS_MESSAGE_LEN_MAX)
        if report is None:
            problem = "progress() has ignored a call; done and total must be finite numbers that are not negative"
        elif self._pid != os.getpid():
            problem = "progress() has no effect in a child process of the job"
        else:
            self._host.progress(self.fence, report)
            return
        if problem not in self._warnings:
            self._warnings.add(problem)
            log.warning("dtss: job %d (%s): %s", self.job, self._task.name, problem)

    def warn(self, code: str, detail: str = "") -> None:
        """
        Store a warning with this attempt, for a function that decodes its own payload.

        `code` is "ignored_field" or "value_changed". `detail` names the field, and is cut off after 80 bytes. A strict
        job fails once its function has returned, unless it allows the code.
        """
        if code not in ("ignored_field", "value_changed"):
            raise ValueError(f"warn({code!r}): expected 'ignored_field' or 'value_changed'")
        self._store_warning(code, _options.text("detail", detail))

    def _store_warning(self, code: str, detail: str) -> None:
        if code not in codes_in(self._work.allow):
            self._stored_warnings.setdefault(code, detail)

    def _must_stop(self) -> bool:
        return self._host.must_stop(self._work)

    def _is_first_run(self) -> bool:
        """Whether no earlier attempt has run. If the number does not tell, the first call costs a request."""
        if self.number > 1 and self._only_declined is None:
            self._only_declined = False
            with suppress(Refused, TimeoutError), deadline(time.monotonic() + 1):
                earlier = attempts_of(self._host.connection(), self.job)[:self.number - 1]
                self._only_declined = bool(earlier) and all(each.declined for each in earlier)
        return self.number == 1 or bool(self._only_declined)

    def _has_expired(self) -> bool:
        """Whether the job is starting for the first time, and later than expires= allows."""
        is_resumed = self._task._is_durable and self._work.history >= c.DTSS_HISTORY_CONTINUED
        is_late = bool(self._expires) and datetime.fromisoformat(self._expires).timestamp() <= time.time()
        return is_late and not is_resumed and self._is_first_run()

    def _acts_on(self, queue: Queue) -> bool:
        """Whether calls on this queue use the attempt's token. A queue with other credentials keeps its own."""
        own = self._task.queue
        return bool(self._work.token) and (queue.path, queue.token, queue._files) == (own.path, own.token, own._files)

    def _owners_hub(self) -> Hub:
        """Open the connection on first use, because most jobs submit nothing."""
        queue = self._task.queue
        with holding(self._linking):
            if self._ended:
                raise Refused(c.DTSS_E_DENIED, f"job {self.job} has ended, so its token is no longer valid")
            if self._link is None:
                self._link = Hub(queue.path, self._work.token, None, queue._files)
            return self._link

    def _unlink(self) -> None:
        with self._linking:
            self._ended = True
        if self._link is not None and self._pid == os.getpid():
            self._link.remove_readers()
            self._link.close()

    def _run(self, drive: Callable[..., Any] = _loop.run) -> Outcome:
        token, task = _attempt.set(self), self._task
        running.add(self)
        try:
            lifecycle = task.queue._lifecycle
            with lifecycle.around_job():
                value = self._call(lambda coroutine: drive(lifecycle.around_coroutine(coroutine), self.job,
                                                           lambda: self.stopping))
            self._exit_if_forked(None)
            if self._replay and (verdict := self._replay.conclude(None)):
                raise verdict
            return self._with_warnings(SUCCEEDED if value is None else Outcome(result=task.shape.pack_result(value)))
        except BaseException as error:
            self._exit_if_forked(error)
            if self._replay:  # The job may have caught a refusal or a suspension, and raised another error.
                error = self._replay.conclude(error) or error
            self._is_output_closed = True  # The worker logs the failure next, and the outcome has the traceback too.
            return self._with_warnings(self._advised_failure(error))
        finally:
            self._is_output_closed = True
            running.discard(self)
            _attempt.reset(token)
            if self._replay:
                self._replay.close()
            if self._work.token:
                self._unlink()

    def _exit_if_forked(self, error: Optional[BaseException]) -> None:
        """A child that the job has forked ends when it leaves the function, with the status that Python gives it."""
        if self._pid == os.getpid():
            return
        status = error.code if isinstance(error, SystemExit) else error
        if status is not None and not isinstance(status, int):
            print(trace_of(status) if isinstance(status, BaseException) else status, file=sys.stderr, flush=True)
            status = 1
        os._exit(status or 0)

    def _with_warnings(self, outcome: Outcome) -> Outcome:
        """A changed value may also explain a failure. After a snooze or an outage, the next attempt finds it again."""
        if not self._stored_warnings:
            return outcome
        is_postponed = outcome.control in (c.DTSS_CONTROL_SNOOZE, c.DTSS_CONTROL_SUSPEND)
        if outcome.cause != c.DTSS_CAUSE_EXIT or outcome.outage or is_postponed:
            return outcome
        return outcome._replace(warnings=tuple(self._stored_warnings.items()))

    def _call(self, drive: Callable[[Any], Any]) -> Any:
        """Call the task's function inside the middleware. If it is async, return drive(coroutine)."""
        task, work = self._task, self._work
        if self._expires and self._has_expired():
            raise Fatal(f"the job expired at {self._expires}, before it started")
        if self._encoding or work.tags or task.shape.typed or task.shape.with_typed_dicts:
            try:
                args, kwargs = _inputs.unpack(task, work, self._encoding)
            except UnknownField as error:
                raise _Declined(error) from None
        else:
            args, kwargs = task.shape.unpack(work.payload, work.tag)
        self._has_arguments = True
        if task._has_limits:
            _task_limits.check(task, work, args, kwargs)
        return self._invoke(args, kwargs, drive)

    def _invoke(self, args: Tuple[Any, ...], kwargs: Dict[str, Any], drive: Callable[[Any], Any]) -> Any:
        """A SoftTimeout is raised only inside this call, where the function or its middleware can catch it."""
        task, hooks = self._task, self._task.queue._hooks
        function = task._durable_function(self) if task._is_durable else task.function
        if hooks.plain or hooks.awaited:
            return hooks.run(Call(task.name, self._work.queue, args, kwargs, self.headers), function, drive)
        value = interruptible(function, *args, **kwargs)
        return drive(value) if isinstance(value, CoroutineType) else value

    def _advised_failure(self, error: BaseException) -> Outcome:
        """The error is shortened as far as needed, so that the advice of an Escape fits into the outcome."""
        try:
            advice = next(filter(None, [escape.settle(error) for escape in self._escapes]), "")
        except BaseException as problem:
            return self._failure(problem)
        outcome = self._failure(error)
        if not advice:
            return outcome
        detail, room = outcome.detail, c.DTSS_DETAIL_LEN_MAX - len(f"; {advice}")
        if cut(detail, room).decode() != detail:
            detail = cut(detail, room - len("...")).decode() + "..."
        return outcome._replace(detail=f"{detail}; {advice}")

    def _failure(self, error: BaseException) -> Outcome:
        import asyncio
        if isinstance(error, Suspended):
            log.debug("job %d (%s) is suspended", self.job, self._task.name)
            return SUSPENDED
        if isinstance(error, (Stopped, asyncio.CancelledError)) and self.stopping:
            self._was_async = isinstance(error, asyncio.CancelledError)
            return Outcome(cause=c.DTSS_CAUSE_CANCEL, trace=trace_of(error))
        if isinstance(error, _Declined) and self._task.queue.path is not None:  # In memory there is no other code.
            # This is ordinary during a deploy, and `dtss why` has the reason.
            log.info("job %d (%s) waits for a worker with other code: %s", self.job, self._task.name, error)
            return DECLINED._replace(detail=str(error))
        if isinstance(error, Outage) or (isinstance(error, Refused) and error._is_outage()
                                         and not self._uses_other_store):
            log.warning("dtss: job %d (%s) will run again after an outage: %s", self.job, self._task.name, error)
            return Outcome(exit_code=1, detail=str(error), outage=c.DTSS_CIRCUMSTANCE_TRANSIENT)
        if isinstance(error, Snooze):  # A traceback in the job's log would make the record grow with each snooze.
            log.info("job %d (%s) %s", self.job, self._task.name, error)
            return Outcome(exit_code=1, detail=str(error), control=c.DTSS_CONTROL_SNOOZE,
                           delay_ms=round(error.seconds * 1000),
                           keeps_record=self._task._is_durable or bool(self._replay and self._replay.has_added))
        return self._own_failure(error, original_of(error))

    def _own_failure(self, error: BaseException, cause: BaseException) -> Outcome:
        """If the error is a StepFailed, the retry rules apply to its cause."""
        is_listed = isinstance(error, self._task._retry_on) or isinstance(cause, self._task._retry_on)
        is_permanent = not isinstance(cause, Retry) and (isinstance(error, Unstorable) or not is_listed)
        if self._has_arguments and self._must_stop():  # The stop decides the outcome, and the worker logs it.
            level = logging.WARNING
        else:
            level = logging.ERROR if is_permanent or isinstance(cause, Fatal) else failure_level(self._host, self._work)
        if isinstance(cause, Retry):
            log.log(level, "job %d (%s) failed in attempt %d: %s", self.job, self._task.name, self.number, error,
                    exc_info=error if level == logging.ERROR else None)
            return Outcome(exit_code=1, detail=str(error), trace=trace_of(error),
                           control=0 if cause.after is None else c.DTSS_CONTROL_RETRY,
                           delay_ms=round((cause.after or 0) * 1000), is_signalled=_is_signalled(error))
        log.log(level, "job %d (%s) failed in attempt %d", self.job, self._task.name, self.number, exc_info=error)
        is_retriable = not is_permanent and not isinstance(cause, Fatal)
        if is_retriable and self._task._needs_retries and self._work.attempts_max == 1:
            self._task.shape.log_once("", "retry_on", f"{self._task.name}: retry_on= has no effect without retries=, "
                                      f"whose default is 0, so job {self.job} is not retried; set retries=")
        detail = message_of(error)
        if isinstance(error, Fatal):
            detail = str(error) or "the job raised dtss.Fatal"
        return Outcome(exit_code=1, detail=detail, trace=trace_of(error), is_signalled=_is_signalled(error),
                       control=c.DTSS_CONTROL_FATAL if isinstance(cause, Fatal) else 0, is_permanent=is_permanent)

    def _check_wait(self, queue: Queue, job: int) -> None:
        """Raise Error if the awaited job or one of its dependencies needs a limit that this attempt holds."""
        if self._task.queue._has_store_of(queue) and (conflict := queue._hub.wait_conflict(job, self.job, self.fence)):
            raise Error(conflict)

    def _begin_wait(self, queue: Queue, job: int) -> int:
        job = job if self._task.queue._has_store_of(queue) else 0
        self._host.begin_wait(self.fence, job)
        return job

    @contextmanager
    def _waiting(self, queue: Queue, job: int) -> Iterator[None]:
        """
        Lend the slot while waiting for a job, and wait for a slot afterwards. If the wait times out, continue at once:
        the slot may be held by the very job that the caller is giving up on.

        In an async job, this wait freezes the other jobs on the event loop. They cannot finish and free their slots,
        so they lend them too, and nobody waits for a slot afterwards.
        """
        loop, finished = _loop.current(), False
        frozen = [other for other in list(running) if other is not self and other.job in loop.jobs] if loop else []
        waits = [(attempt, attempt._begin_wait(queue, job)) for attempt in (self, *frozen)]
        try:
            yield
            finished = True
        finally:
            for attempt, awaited in waits:
                attempt._host.end_wait(attempt.fence, awaited)
            try:
                while finished and loop is None and not self._host.resume(self.fence, False):
                    interruptible(time.sleep, RESUME_S)
            finally:
                for attempt, _ in waits:
                    attempt._host.resume(attempt.fence, True)

    @asynccontextmanager
    async def _awaiting(self, queue: Queue, job: int) -> AsyncIterator[None]:
        import asyncio
        job, finished = self._begin_wait(queue, job), False
        try:
            yield
            finished = True
        finally:
            self._host.end_wait(self.fence, job)
            try:
                while finished and not self._host.resume(self.fence, False):
                    await asyncio.sleep(RESUME_S)
            finally:
                self._host.resume(self.fence, True)
