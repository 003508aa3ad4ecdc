# SPDX-License-Identifier: MIT
"""
A task queue: run Python functions in background workers, with retries, dependencies and schedules.

    import dtss
    q = dtss.open("jobs.db")

    @q.task(retries=3)
    def resize(path, width):
        return f"{path} is {width} wide"

    job = resize.submit("a.png", 200)
    q.work(until_idle=True)  # or, in another process: python -m dtss work tasks:q
    print(job.result())

A task is a registered function, and a job is one submitted call of it. See the man page dtss_python(7).
"""
from __future__ import annotations

import asyncio
import contextvars
import functools
import http.client
import itertools
import os
import sys
import threading
import time
import uuid
import weakref
from contextlib import AsyncExitStack, nullcontext, suppress
from datetime import datetime
from typing import (TYPE_CHECKING, Any, Callable, Coroutine, Counter, Dict, Generator, Generic, Iterable, Iterator,
                    List, Literal, Mapping, NamedTuple, Optional, Protocol, Sequence, Set, Tuple, Type, TypeVar, Union,
                    cast, overload)

from . import _declared as c
from . import _async_tx, _container, _findings, _info, _inputs, _keys, _limits, _loop, _options, _results, _schedule
from . import _read_ahead, _stale, _steps, _unique
from ._access import Files, is_remote, uses_tls
from ._attempt import Attempt, current, log, progress, running, waiter
from ._call import RawShape, Shape, from_json, is_interactive, name_of
from ._control import Fatal, Retry, Snooze
from ._convert import register_type
from ._findings import VALUE_CHANGED, Finding, Findings, Policy
from ._info import Eta, Incomplete, JobInfo, JobProgress, TimeRange
from ._interrupt import aside, deadline, holding, time_left
from ._legacy import Form, form_of
from ._lifecycle import Lifecycle
from ._limits import KEEP, LimitInfo, QueueInfo
from ._middleware import Call, Hooks, require_async, trace_context
from ._native import (NOT_FOUND, OVERRUN_S, PATIENCE_S, Error, Hub, Refused, Stopped, Unavailable, View, because,
                      lacks_cell, tag_prefix)
from ._options import Options
from ._outbox import CELL_SHIFT, Outboxes
from ._postgres import REF, REF_LABEL, Lookup, Row, Uncommitted, is_postgres
from ._rejections import Rejections
from ._row_check import check_row
from ._run import declare, work
from ._spec import (DEFAULTS_HEADER, SUBMIT_MANY_MAX, Packed, as_json, base_spec, drop_inherited_headers, payload_of,
                    spec_from, specs, use_start_times, with_unique_key)
from ._sqlalchemy import unwrap_sqlalchemy
from ._typing import (T1, T2, T3, T4, T5, Duration, Given, Keyed, LongCall, Takes0, Takes1, Takes2, Takes3, Takes4,
                      Takes5)
from ._warnings import BITS, DtssWarning, codes_in, relayed, warn

if TYPE_CHECKING:
    from ._access import File

if sys.version_info >= (3, 10):
    from typing import ParamSpec
    P = ParamSpec("P")
elif TYPE_CHECKING:
    from typing_extensions import ParamSpec
    P = ParamSpec("P")
else:
    P = TypeVar("P")
R = TypeVar("R")
T = TypeVar("T")
Self = TypeVar("Self")
F = TypeVar("F", bound=Callable[..., Any])
Around = TypeVar("Around", bound=Callable[[Call, Callable[[], Any]], Any])
OnSubmit = TypeVar("OnSubmit", bound=Callable[[Call], None])
Exceptions = Union[Type[BaseException], Tuple[Type[BaseException], ...]]

__all__ = ["open", "Queue", "Task", "AsyncTask", "Job", "Jobs", "Progress", "Attempt", "current", "progress", "Error",
           "Refused", "Failed", "Stopped", "Uncommitted", "Fatal", "Retry", "Snooze", "Call", "JobInfo", "JobProgress",
           "QueueInfo", "LimitInfo", "Eta", "TimeRange", "Incomplete", "Unavailable", "register_type", "DtssWarning"]
WAIT_S = 0.25  # A wait for a job is cut into slices of this length, so that Ctrl-C is heard.
LONG_WAIT_S = 5.0  # Each slice costs a request, so it is longer if a helper thread waits and nothing needs checking.
SKEW_NS = 60 * 10 ** 9  # With a scheduler of release 0.2, delays this close count as equal for an idempotency key.
TOKEN_MAX = 2048
REVIVAL_POLLS, REVIVAL_POLL_S = 100, 0.01


class Failed(Error):
    """
    Raised by Job.result() if the job did not succeed.

    `state` is the job's terminal state and `detail` is its error. If the job was skipped, `dependency` is the ID of
    the job that caused this; otherwise it is None. `job_id` is the ID of the job itself. `reason` is a stable code,
    such as "timeout"; see the man page dtss_reasons(7).
    """

    def __init__(self, job: Job[Any], view: View) -> None:
        self.job_id, self.reason, self.dependency = view.id, view.reason, view.culprit or None
        reason = wording = c.WORDINGS[view.reason]
        if view.detail and view.state != "skipped":
            reason = view.detail if view.reason in ("exit", "signal") else f"{wording}: {view.detail}"
        if view.culprit:
            reason = f"its dependency job {view.culprit} did not succeed"
            with suppress(Refused):  # The dependency may have been removed.
                cause = job.queue._hub.describe(view.culprit, _info.info_of)
                reason = f"its dependency job {cause.id} ({cause.name}) {cause.state}"
                reason += "" if cause.reason == "cancel" else f": {cause.error or c.WORDINGS[cause.reason]}"
        if view.reason == "start_deadline":
            reason = "it did not start before the time of expires="
        if view.control == c.DTSS_CONTROL_RETRY and view.state == "failed":
            reason += ", but it has no retries left; increase retries=, or use dtss.Snooze"
        if view.reason == "lost_max":
            reason = (f"its worker died or lost contact in {view.lost} attempts (lost_max); "
                      + (f"{view.detail}; " if view.detail else "")
                      + "if the job crashes the interpreter, a worker with --processes reports the signal")
        name = f"{job} (retried as job {view.id})" if view.id not in (0, job.id) else job
        text = f"{name} cancelled" if view.reason == "cancel" and not view.detail else f"{name} {view.state}: {reason}"
        if job._keyed and current():
            text += f"; its key returns the same job in every attempt, so run `dtss retry {view.id}` first"
        super().__init__(text)
        is_cause = reason == wording and view.reason not in ("left_out", "indices_failed", "max_failed", "replaced")
        self.state, self.detail = view.state, view.detail or (view.cause if is_cause else reason)  # as released


class Job(Generic[R]):
    """
    A handle for one submitted call of a task.

    Call result() or use `await job` to get the return value. Queue.job(id) returns a handle for an existing job.
    If the job did not succeed and `dtss retry` has replaced it, the handle follows the new job; `id` stays the same.
    """

    __slots__ = ("queue", "_id", "_raw", "_keyed", "_seen", "_shape", "_ref", "_debounced", "_unique", "_policy",
                 "_has_retried")

    def __init__(self, queue: Queue, id: Union[int, Callable[[], Optional[int]]], raw: bool = False,
                 keyed: bool = False, shape: Optional[Shape] = None, debounced: bool = False,
                 unique: bool = False, policy: Optional[Policy] = None) -> None:
        """Use Task.submit() or Queue.job() instead. With tx=, `id` is a function that polls for the job's ID."""
        self.queue, self._id, self._raw, self._keyed, self._shape = queue, id, raw, keyed, shape
        self._ref = id.ref if isinstance(id, Row) else None
        self._debounced, self._unique = debounced, unique
        self._policy = policy  # of the call that has submitted the job, for reading its result
        self._seen = (0, 0)  # The ID and creation time of the job that was last looked up.
        self._has_retried = False

    def __repr__(self) -> str:
        return "job in an outbox" if callable(self._id) else f"job {self._id}"

    @property
    def id(self) -> int:
        """The job's ID. A job submitted with tx= gets it just after the commit; until then, Uncommitted is raised."""
        if isinstance(self._id, Lookup):  # A web request that polls must not wait longer than one that submits.
            with deadline(time.monotonic() + time_left(self.queue.submit_timeout)):
                return self._resolve(None)
        return self._resolve(None)

    @property
    def ref(self) -> str:
        """A string that Queue.job() accepts in any process. Unlike `id`, it is available before the commit."""
        return self._ref() if self._ref else str(self.id)

    def _resolve(self, timeout: Optional[float]) -> int:
        patience = time_left(PATIENCE_S) if timeout is None else timeout
        until, source = time.monotonic() + patience, self._id
        if not callable(source):
            return source
        self.queue._join()
        while (id := source()) is None:
            if time.monotonic() >= until:
                raise TimeoutError("the scheduler is unavailable, or did not read the job from the outbox within "
                                   f"{patience:.3g} s")
            time.sleep(0.005)
        self._id = id
        return id

    @property
    def state(self) -> str:
        """The job's current state as `dtss ls` shows it, such as "ready", "running", "succeeded" or "failed"."""
        return self._view().state

    @property
    def owner(self) -> Optional[str]:
        """The name of the token that submitted the job, or None if the scheduler does not use tokens."""
        return self._view().owner or None

    @property
    def image_digest(self) -> Optional[str]:
        """The digest of the container image that the job's last attempt used, or None."""
        return self._view().image_digest or None

    def why(self) -> str:
        """Return a sentence that explains the job's state, such as why it is not running yet."""
        why, missing_tag = self.queue._hub.why(self._view().id)
        if missing_tag:
            info = self.info()
            if missing_tag.startswith(tag_prefix(info.name + "(")):  # The tag lists the argument names.
                with suppress(ValueError, TypeError):
                    names = ", ".join(from_json(info.payload))
                    return (f"no worker accepts the call {info.name}({names}); start a worker whose function has "
                            "these parameters")
        return why

    def eta(self) -> Eta:
        """Estimate when the job starts and finishes, like `dtss eta`."""
        return _info.eta_of(*self.queue._hub.eta(self._view().id))

    def cancel(self) -> None:
        """Cancel the job. If it is running, current().stopping becomes true inside its function."""
        try:
            self.queue._hub.cancel(self._view().id)
        except Refused as error:
            if error.reason != "task_finished":
                raise
            raise Refused(error.code, f"{self} has already finished, so it cannot be cancelled; to ignore this, catch "
                                      'dtss.Refused and check that its reason is "task_finished"') from None
        if self.queue.path is not None and self.queue._transaction(None) is not None:
            log.warning("dtss: %s was cancelled inside a transaction, but a rollback does not undo that; "
                        "use transaction.on_commit(job.cancel)", self)

    async def acancel(self) -> None:
        """Like cancel(), for use in asyncio code."""
        await _aside(self.cancel)

    def retry(self) -> Job[R]:
        """
        Submit a finished job again, like `dtss retry`, and return the new job. Skipped dependents run again too.

        If an earlier retry has replaced the job, this repeats that retry, even if it has succeeded.
        """
        view = self._view()
        if not view.ended:
            advice = "; promote() ends its delay or backoff" if view.state == "delayed" else ""
            raise Refused(because(c.DTSS_E_STATE, "task_unfinished"),
                          f"{self} is {view.state}; only a finished job can be retried{advice}")
        id = self.queue._hub.retry(view.id)
        repeats_repair = view.id != self.id and view.state == "succeeded" and not view.retried_by
        if repeats_repair and not self._has_retried:
            log.warning("dtss: %s had already been retried and has succeeded as job %d, which retry() repeats as job "
                        "%d; to skip such jobs, list them with jobs(retried=False)", self, view.id, id)
        self._has_retried = True
        return Job(self.queue, id, self._raw, shape=self._shape, policy=self._policy)

    def promote(self) -> None:
        """End the job's delay or backoff, like `dtss promote`. Raises Refused if the job is not delayed."""
        self.queue._hub.promote(self._view().id)

    def info(self) -> JobInfo:
        """Return the job's state, times, progress, labels and headers."""
        return self.queue._hub.describe(self._view().id, _info.info_of)

    async def ainfo(self) -> JobInfo:
        """Like info(), for use in asyncio code."""
        return await _aside(self.info)

    def as_argument(self) -> R:
        """Return this job, typed as its result, so that a type checker accepts it as an argument of submit()."""
        return cast(R, self)

    def result(self, timeout: Optional[Duration] = None) -> R:
        """
        Wait for the job to finish and return its function's return value. You can call this more than once.

        Raises Failed if the job did not succeed, and TimeoutError if it has not finished after `timeout` seconds.
        """
        return self._result(self._warn(self._finished(_options.seconds(timeout))))

    def result_as(self, kind: Type[T], timeout: Optional[Duration] = None) -> T:
        """Like result(), but convert the JSON to this type. Use it for a job that another language has run."""
        view = self._warn(self._finished(_options.seconds(timeout)))
        found: Findings = []
        value: T = _results.convert(self._stored(view) or b"null", kind, f"the result of {self}", found)
        self._settle(view, found)
        return value

    def _settle(self, view: View, found: Findings) -> None:
        """Refuse a changed result if its job or the reader is strict. An ordinary job that reads it gets a warning."""
        if not found:
            return
        policy = self._policy or self.queue._hub.describe(view.id, lambda job: Policy(
            self.queue._strict_default or bool(job.spec[0].strict), codes_in(job.spec[0].allow)))
        if problem := _findings.refusal(found, policy):
            raise Error(problem)
        if attempt := current():
            attempt._settle_read(found)

    def _warn(self, view: View) -> View:
        """Issue the stored warnings of a finished job."""
        if view.has_warnings:
            warn(self.queue._hub.describe(view.id, _info.info_of).warnings)
        return view

    def _finished(self, timeout: Optional[float]) -> View:
        until = None if timeout is None else time.monotonic() + timeout
        attempt = waiter()  # A job must lend its slot before it waits.
        wait_s = 0 if attempt else WAIT_S if timeout is None else min(timeout, WAIT_S)
        view = self._poll(self._resolve(timeout), None, until, timeout, wait_s, with_result=True)
        while not view.ended:
            if attempt and not view.down_since:
                attempt._check_wait(self.queue, view.id)
            with attempt._waiting(self.queue, view.id) if attempt else nullcontext():
                view = self._block(view, until, timeout)
        return view

    def _block(self, view: View, until: Optional[float], timeout: Optional[float]) -> View:
        """Wait until the job has ended or has been replaced by a retry."""
        id, attempt = view.id, current()
        # A job in a child process is stopped by a signal. A job that was stopping already may be cleaning up.
        in_thread = threading.current_thread() is not threading.main_thread()
        watched = attempt if attempt in running and in_thread and not attempt._must_stop() else None
        with _loop.blocking(attempt.job if attempt else 0) as loop:
            if loop is not None and id in loop.blocked:
                raise Error(f"result() would deadlock: {self} is blocking this event loop too; use `await job`")
            slice_s = LONG_WAIT_S if attempt is None and loop is None and self.queue._hub.waits_aside() else WAIT_S
            while not view.ended and view.id == id:
                if watched in running and watched.stopping:
                    raise Stopped("the job was cancelled or lost its lease")
                left = slice_s if until is None else until - time.monotonic()
                if left <= 0:
                    raise self._timeout(timeout, view.detail if view.down_since else "")
                if loop is not None and id in loop.jobs:  # This call is blocking the loop that runs the job.
                    loop.pump()
                    view = self._latest(id)
                else:
                    view = self._poll(id, view, until, timeout, min(left, slice_s))
        return view

    def _timeout(self, timeout: Optional[float], reason: str) -> TimeoutError:
        return TimeoutError(f"{self} did not finish within {timeout} s" + (f": {reason}" if reason else ""))

    def _poll(self, id: int, last: Optional[View], until: Optional[float] = None, timeout: Optional[float] = None,
              wait_s: float = 0, with_result: bool = False) -> View:
        """Like _latest(), but for a wait: the job of an unreachable cell counts as unfinished for 60 seconds."""
        began = time.monotonic()
        try:
            return self._latest(id, int(wait_s * 1000) + 1 if wait_s else 0, with_result,
                                None if until is None else max(until, began) + OVERRUN_S)
        except TimeoutError:
            raise self._timeout(timeout, "the scheduler or the job's cell does not respond") from None
        except Refused as error:
            since = last.down_since if last and last.down_since else began
            if not lacks_cell(error) or time.monotonic() - since >= c.DTSS_LINK_PATIENCE_MS / 1000:
                raise
            time.sleep(max(0, began + min(wait_s, WAIT_S) - time.monotonic()))
            return View("", False, "", 0, str(error), id, down_since=since)

    def __await__(self) -> Generator[Any, None, R]:
        return self._wait().__await__()

    async def _wait(self) -> R:
        view, attempt = await _aside(lambda: self._poll(self.id, None)), waiter()
        while not view.ended:
            async with AsyncExitStack() as stack:
                if attempt:
                    if not view.down_since:
                        await _aside(attempt._check_wait, self.queue, view.id)
                    await stack.enter_async_context(attempt._awaiting(self.queue, view.id))
                id, ended = view.id, self.queue._watch(view.id)
                while not (view := await _aside(self._poll, id, view)).ended and view.id == id:
                    if view.down_since:
                        await asyncio.sleep(WAIT_S)
                    elif ended.done():  # The watch was lost with a connection, so the job needs another.
                        break
                    else:
                        await asyncio.wait([ended], timeout=10)  # the news may be lost with a connection
        if view.has_warnings:
            await relayed(_aside(self._warn, view))
        return await _aside(self._result, view)

    def _view(self) -> View:
        return self._latest(self.id)

    def _latest(self, id: int, wait_ms: int = 0, with_result: bool = False, until: Optional[float] = None) -> View:
        """Follow a job that did not succeed to its newest manual retry."""
        hub, polls = self.queue._hub, 0
        try:
            with deadline(until):
                view = _read_ahead.read(self.queue, hub, id, wait_ms) if with_result else hub.task(id, wait_ms)
        except Refused as error:
            if error.code != c.DTSS_E_NOT_FOUND:
                raise
            raise Refused(error.code, f"job {id} was not found: {NOT_FOUND}") from None
        seen_id, created_ns = self._seen
        if seen_id == id and created_ns != view.created_ns:  # A new in-memory store has reused the ID.
            raise Refused(c.DTSS_E_REPLACED)
        self._seen = (id, view.created_ns)
        try:
            while view.ended and view.state != "succeeded":
                if not view.retried_by:  # A skipped job is retried shortly after its failed dependency.
                    if not view.culprit or polls == REVIVAL_POLLS or not hub.task(view.culprit).retried_by:
                        break
                    polls += 1
                    time.sleep(REVIVAL_POLL_S)
                view = hub.task(view.retried_by or view.id)
        except Refused as error:
            if error.code != c.DTSS_E_NOT_FOUND:  # The retry or the dependency may have been removed.
                raise
        return view

    def _stored(self, view: View) -> Optional[bytes]:
        if view.state != "succeeded":
            raise Failed(self, view)
        return self.queue._hub.result(view.id) if view.result is None and not view.has_no_result else view.result

    def _result(self, view: View) -> R:
        result = self._stored(view)
        if self._raw or not (result and (form_of(result) is not Form.PLAIN or self.queue._remote)):
            return cast(R, result if self._raw else from_json(result))
        name, tasks = self._shape.name if self._shape else self.info().name, self.queue.tasks
        self._shape = self._shape or (tasks[name].shape if name in tasks else self.queue._remote.get(name))
        if self._shape is None:
            return cast(R, from_json(result))
        found: Findings = []
        value: R = self._shape.unpack_result(result, name not in tasks, found)
        is_inexact = form_of(result) is Form.INEXACT
        if is_inexact and view.has_warnings and _inputs.has_changed_value(self.info()):
            found.append(Finding(VALUE_CHANGED, "result", f"the result of {name} has lost a part of its value"))
        self._settle(view, found)
        if is_inexact and name in tasks:
            self._shape.warn("return", "becomes an equivalent value, or loses a part, because the return annotation "
                                       "does not restore it; the worker's log names the part and its type")
        return value


async def _aside(function: Callable[..., R], *arguments: Any) -> R:
    """The context identifies the current attempt, which decides whose token a call uses."""
    return cast(R, await aside(contextvars.copy_context().run, function, *arguments))


def _done(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


class Progress(NamedTuple):
    """Job counts of a batch. `done` counts all finished jobs, and `failed` those of them that did not succeed."""

    done: int
    failed: int
    total: int


class Jobs(List[Job[R]]):
    """
    The list of jobs that Task.submit_many() returns, in submission order.

    `group` is the name of the group that submit_many() has created for them. It is None if a job has a key or a group
    of its own, or if the jobs are in several cells.
    """

    def __init__(self, jobs: Iterable[Job[R]], group: Optional[str]) -> None:
        super().__init__(jobs)
        self.group = group  # as `dtss group` has it
        self._succeeded: Set[int] = set()  # Without a group, these jobs are not looked up again.

    def progress(self) -> Progress:
        """Return the current counts of finished and failed jobs."""
        if self.group is None:
            views = {job.id: job._view() for job in self if job.id not in self._succeeded}
            self._succeeded.update(id for id, view in views.items() if view.state == "succeeded")
            others = [views[job.id].ended for job in self if job.id not in self._succeeded]
            return Progress(len(self) - len(others) + sum(others), sum(others), len(self))
        counts = self[0].queue._hub.group(self.group) if self else []
        return Progress(sum(counts[c.DTSS_TASK_SUCCEEDED:]), sum(counts[c.DTSS_TASK_FAILED:]), len(self))

    def follow(self, pause: Duration = 0.2) -> Iterator[Progress]:
        """Yield the progress now and after each change until all jobs have finished. Poll every `pause` seconds."""
        last, left = self.progress(), self[::-1] if waiter() else []
        yield last
        while last.done < last.total:
            until = time.monotonic() + _options.seconds(pause)
            with suppress(TimeoutError):  # Inside a job, waiting for the results lends the slot.
                while left and (rest := until - time.monotonic()) > 0:
                    with suppress(Failed, Refused):
                        left[-1].result(rest)
                    left.pop()
            time.sleep(max(0, until - time.monotonic()))
            now = self.progress()
            if now != last:
                yield now
            last = now

    def as_argument(self) -> List[R]:
        """Return this list, typed as its results, so that a type checker accepts it as an argument of submit()."""
        return cast(List[R], self)

    def results(self, timeout: Optional[Duration] = None) -> List[R]:
        """Wait up to `timeout` seconds in total and return all results in order. Raises like Job.result()."""
        until = None if timeout is None else time.monotonic() + _options.seconds(timeout)
        with _read_ahead.of_jobs(self):
            return [job.result(until and max(0.001, until - time.monotonic())) for job in self]


class Task(Generic[P, R]):
    """A function registered with @Queue.task. Call it to run it directly, or use submit() to run it on a worker."""

    def __init__(self, queue: Queue, function: Callable[P, R], shape: Shape, options: Options,
                 retry_on: Exceptions = BaseException) -> None:
        functools.update_wrapper(self, function)
        self.queue, self.function, self.name, self._options = queue, function, shape.name, options
        self.shape, self._raw, self._retry_on = shape, isinstance(shape, RawShape), retry_on
        self._limits_checked = False
        self._decorator = options  # The copies that options() makes keep these options.
        self._per_call, self._announced = "", options  # which of them a copy replaces; its options with that header
        self._policy = Policy(options.strict, options.allow)
        self._template: Tuple[Optional[str], Any] = (None, None)  # the call tag and the base_spec() of the last submit

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        return self.function(*args, **kwargs)

    def submit(self, *args: P.args, **kwargs: P.kwargs) -> Job[R]:
        """
        Submit a call with these arguments, and return its Job once it is stored.

        An argument that is not a JSON value is converted by the type annotation of its parameter.

        An argument can be or contain a Job. The call then waits for that job and receives its result instead.

        Pass a sqlite3, psycopg or SQLAlchemy connection, or a SQLAlchemy session, as tx= to store the job when, and
        only if, its transaction commits.
        """
        named = cast(Dict[str, Any], kwargs)
        tx = named.pop("tx", self._options.tx)
        return self._submit_call(self._pack(args, named), tx)

    def _submit_call(self, call: Packed, tx: Any) -> Job[R]:
        tx = self.queue._transaction(tx)
        policy = self._policy if call.options is self._options else Policy(call.options.strict, call.options.allow)
        if tx is not None:
            return Job(self.queue, self._insert(tx, call), self._raw, False, self.shape, bool(call.options.debounce),
                       call.options.unique and not call.options.after, policy)
        self._warn_if_repeated(call)
        keyed = call.options.key is not None and not call.options.unique
        job: Job[R] = Job(self.queue, self._submit(self._spec(call))[0], self._raw, keyed, self.shape, policy=policy)
        job._debounced = bool(call.options.debounce)
        return _unique.runnable(self, call, job) if call.options.unique else job

    def _spec(self, call: Packed) -> Any:
        """Most calls differ from the previous one only in their payload."""
        options, (tag, template) = call.options, self._template
        if options is not self._options or options.debounce or options.inherited or options.after \
                or options.expires is not None or options.when != "succeeded":
            return self._specs([call])
        if tag != call.tag:
            template = base_spec(self.name, self.queue.name, options, None, call.tag if self.queue.path else "")
            self._template = call.tag, template
        return spec_from(template, call.payload)

    def _pack(self, args: Tuple[Any, ...], kwargs: Dict[str, Any], hooks: bool = True) -> Packed:
        options = self._options
        if options.computed:
            options = options.resolved(self.shape.arguments(args, kwargs))
        if options.replaced and "lost_options" not in options.allow:
            self._check_keys(options, self.shape.arguments(args, kwargs))
        if hooks:
            args, kwargs, options = self.queue._before_submit(self.name, args, kwargs, options)
        if hooks and self._per_call:  # Calls that share their options also share the work of converting them.
            options = self._announced if options is self._options else _stale.with_header(options, self._per_call)
        if self.name in self.queue._remote and not self._raw and (defaults := self.shape.omitted(args, kwargs)):
            options = options._replace(headers={**options.headers, DEFAULTS_HEADER: defaults},
                                       inherited=options.inherited or not options.headers)
        try:
            call: Optional[Packed] = Packed(*self.shape.pack(args, kwargs), options)
        except Error:  # Looking for jobs and for values to convert only now keeps ordinary calls fast.
            call = None
        call = with_unique_key(self.shape, call or _inputs.pack(self, args, kwargs, options))
        if options.unique and options.key is None:
            call = _keys.with_earlier_key(self, call)
        if options.unique and not call.options.after:
            _unique.warn_if_own(self, call)
        return call

    def _check_keys(self, options: Options, arguments: Mapping[str, Any]) -> None:
        for name, key in list(options.lost_keys(self.name, arguments)):
            text = (f"{self.name}: options({name}=) drops the task's key {key!r}; include that key, or remove it "
                    f"first with options({name}=None)")
            self._warn(options, "lost_options", text)

    def _warn(self, options: Options, code: str, text: str) -> None:
        if code not in options.allow:
            if options.strict:
                raise Refused(because(c.DTSS_E_INVALID, code), f"strict: {text}")
            warn([DtssWarning(text, code)])

    def _submit(self, made: Any) -> List[int]:
        delay_ms = made[0].delay_ms
        try:
            return self.queue._submit(made)
        except Refused as error:
            if error._job and (ids := _keys.resubmit(self, made, error._job)):
                return ids
            if error.code != c.DTSS_E_VERSION or not (use_start_times(made) | drop_inherited_headers(made)):
                raise
        return self._submit_to_release_0_2(made, delay_ms)

    def _submit_to_release_0_2(self, made: Any, delay_ms: int) -> List[int]:
        """The start time moves with each submit. That alone must not cause a conflict."""
        try:
            return self.queue._submit(made)
        except Refused as conflict:
            try:
                known = self.queue._hub.task(conflict._job)
            except Refused:
                raise conflict from None
            if abs(known.not_before_ns - known.created_ns - delay_ms * 10 ** 6) > SKEW_NS:
                raise
        made[0].not_before_ns = known.not_before_ns
        return self.queue._submit(made)

    def _warn_if_repeated(self, call: Packed) -> None:
        attempt = current()
        if attempt and attempt.number > 1 and call.options.key is None and not _steps.is_inside(attempt):
            text = (f"attempt {attempt.number} submits {self.name} without a key; if an earlier attempt submitted it "
                    "too, it runs twice; use options(key=...) or submit it in a step")
            if text not in attempt._warnings and not attempt._is_first_run():
                attempt._warnings.add(text)
                log.warning("dtss: job %d (%s): %s", attempt.job, attempt._task.name, text)

    async def asubmit(self, *args: P.args, **kwargs: P.kwargs) -> Job[R]:
        """Like submit(), for use in asyncio code. tx= can also be an async session or connection."""
        named = cast(Dict[str, Any], kwargs)
        if _async_tx.is_async(tx := named.get("tx", self._options.tx)):
            named.pop("tx", None)
            return await relayed(_async_tx.submit(
                self.queue._outboxes, tx, lambda stand_in: self._submit_call(self._pack(args, named), stand_in)))
        if tx is not None:
            return self.submit(*args, **kwargs)  # A connection belongs to the thread that opened it.
        return await relayed(self.queue._submit_aside(functools.partial(self.submit, *args, **kwargs)))

    # A ParamSpec cannot describe a tuple, so each number of arguments has its own signature.
    @overload
    def submit_many(self: Takes0, calls: Iterable[Tuple[()]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes1[T1], calls: Iterable[Tuple[T1]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes2[T1, T2], calls: Iterable[Tuple[T1, T2]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes3[T1, T2, T3], calls: Iterable[Tuple[T1, T2, T3]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes4[T1, T2, T3, T4], calls: Iterable[Tuple[T1, T2, T3, T4]]) -> Jobs[R]: ...
    @overload
    def submit_many(self: Takes5[T1, T2, T3, T4, T5], calls: Iterable[Tuple[T1, T2, T3, T4, T5]]) -> Jobs[R]: ...
    @overload
    def submit_many(self, calls: Iterable[LongCall]) -> Jobs[R]: ...

    def submit_many(self: Any, calls: Any) -> Jobs[R]:
        """Submit one job for each tuple of arguments in `calls`. The jobs are stored in batches of 10,000."""
        tx = self.queue._transaction(self._options.tx)
        # The scheduler recognises this form of name, and does not choose a cell by it.
        group, left, grouped = f"{self.name[:200]}-dtss-{uuid.uuid4().hex[:12]}", iter(calls), True
        ids: List[Union[int, Callable[[], Optional[int]]]] = []
        while batch := [self._pack_one_of_many(call) for call in itertools.islice(left, SUBMIT_MANY_MAX)]:
            distinct = {id(call.options): call.options for call in batch}.values()
            grouped = grouped and all(options.key is None and not options.own_group() for options in distinct)
            if tx is not None:
                ids += [self._insert(tx, call, group) for call in batch]
                continue
            self._warn_if_repeated(batch[0])
            ids += self._submit(self._specs(batch, group))
        grouped = grouped and len({id >> CELL_SHIFT for id in ids if isinstance(id, int)}) <= 1
        policy = None if self._options.computed.keys() & {"strict", "allow"} else self._policy
        return Jobs((Job(self.queue, id, self._raw, shape=self.shape, policy=policy) for id in ids),
                    group if grouped else None)

    def _pack_one_of_many(self, call: Any) -> Packed:
        if not isinstance(call, (tuple, list)):
            raise TypeError(f"{self.name}: submit_many() needs a tuple of arguments for each call, not {call!r}")
        return self._pack(tuple(call), {})

    def _specs(self, calls: List[Packed], group: Optional[str] = None) -> Any:
        calls = [self.queue._link(self.name, call, lambda job: None)[0] for call in calls]
        return specs(self.name, self.queue.name, calls, group, self.queue.path is not None)

    def _insert(self, tx: Any, call: Packed, group: Optional[str] = None) -> Callable[[], Optional[int]]:
        if any(getattr(job, "_debounced", False) for job in call.options.after):  # An outbox returns no warnings.
            self._warn(call.options, "doubtful_dependency", f"{self.name} depends on a debounced job, which counts as "
                       "cancelled once a newer one replaces it; remove debounce=, or let that job submit this one")
        if any(getattr(job, "_unique", False) for job in call.options.after):
            self._warn(call.options, "doubtful_dependency", f"{self.name} depends on a unique job, which may be "
                       "running already and then misses the changes of this transaction; submit it with unique=False")
        made = self._row_spec(call, group, functools.partial(self.queue._ref_of, tx))
        return self.queue._insert(tx, made, lambda: self._submit(self._linked(made, call, group)))

    def _linked(self, made: Any, call: Packed, group: Optional[str]) -> Any:
        """Complete the result of _row_spec() once its dependencies have IDs. Job.ref may have added a label."""
        if not made.refs:
            return made
        linked = self._specs([call], group)
        linked[0].labels, linked[0].label_count = made[0].labels, made[0].label_count
        return linked

    def _row_spec(self, call: Packed, group: Optional[str], ref_of: Callable[[Any], Optional[str]]) -> Any:
        call, refs = self.queue._link(self.name, call, ref_of)
        made = specs(self.name, self.queue.name, [call], group, self.queue.path is not None)
        made.refs = refs
        return made

    @overload
    def options(self: Self) -> Self: ...

    @overload
    def options(self: Self, *, retries: int = ..., backoff: Duration = ..., timeout: Optional[Duration] = ...,
                priority: Given[int] = ..., delay: Given[Duration] = ..., at: Given[Optional[datetime]] = ...,
                expires: Given[Union[Duration, datetime, None]] = ..., key: Given[Optional[str]] = ...,
                unique: Given[bool] = ..., after: Optional[Iterable[Job[Any]]] = ...,
                when: Given[Literal["succeeded", "finished", "failed"]] = ..., tx: Any = ...,
                queue: Given[Optional[str]] = ..., tags: Given[Iterable[str]] = ...,
                prefer_tags: Given[Iterable[str]] = ..., avoid_tags: Given[Iterable[str]] = ...,
                labels: Given[Mapping[str, str]] = ..., headers: Given[Mapping[str, str]] = ...,
                concurrency: Keyed[int] = ..., rate: Keyed[str] = ..., debounce: Keyed[Duration] = ...,
                debounce_max: Given[Optional[Duration]] = ..., fair_key: Given[Optional[str]] = ...,
                group: Given[Optional[str]] = ..., strict: Given[bool] = ...,
                allow: Given[Iterable[str]] = ...) -> Self: ...

    def options(self, **changes: Any) -> Any:
        """
        Return a copy of this task that submits jobs with different options.

            resize.options(delay=60, key="a.png").submit("a.png", 200)

        In addition to retries, backoff, timeout and priority (see Queue.task), the options are:
            delay         seconds to wait before the job may start; any duration can also be a timedelta
            at            datetime with a time zone before which the job does not start
            expires       duration or datetime after which the job no longer starts
            key           idempotency key: submitting the same call with the same key again returns the same job
            unique        True: return the existing job while one with the same key, or else with the same arguments,
                          is waiting or running
            after         jobs that must succeed before this job starts
            when          condition for the jobs in `after` and in the arguments: "succeeded" (default), "finished"
                          or "failed"; the function receives a dtss.Failed for an argument that did not succeed
            tx            database connection whose transaction stores the job
            queue         name of the job's queue
            tags          tags that the worker must have; see also prefer_tags and avoid_tags
            labels        dict of strings for finding the job
            group         name of the job's group; the jobs of a group are in one cell
            headers       dict of strings for middleware; not compared by `key`
            concurrency   at most N jobs of this task run at once; or {KEY: N}
            rate          such as "10/s": how often jobs of this task may start; or {KEY: "10/s"}
            debounce      seconds in which an equal call replaces this one; or {KEY: SECONDS}; see also debounce_max
            fair_key      the tenant, for fair sharing within the queue
            strict        True: a warning or a changed value refuses or fails the job; see dtss_warnings(7)
            allow         codes of the warnings to omit

        Except for retries, backoff, timeout, after and tx, an option can be a function of the task's arguments:

            @q.task(concurrency=lambda user: {f"user:{user}": 1})
            def sync(user, path): ...

        You can change `timeout` only if the task was registered with one.
        """
        registered = self.queue.tasks.get(self.name)
        if changes.get("timeout") is not None and registered and registered._options.timeout is None:
            raise Error(f"{self.name}: options(timeout=) requires a timeout= in @q.task, "
                        "because a task without one may run in a thread, which cannot be stopped")
        options = self._options.overridden(changes, self.shape.names)
        copy = Task(self.queue, self.function, self.shape, options, self._retry_on)
        copy._decorator = self._decorator
        if self.queue.path is not None and (per_call := _stale.replaced(self._decorator, options)):
            copy._per_call, copy._announced = per_call, _stale.with_header(options, per_call)
        return copy


if TYPE_CHECKING:
    class AsyncTask(Task[P, R]):
        """The type of a task whose function is async. Only a direct call returns a coroutine."""

        def __call__(self, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, R]: ...  # type: ignore[override]

    class _Decorator(Protocol):
        @overload
        def __call__(self, function: Callable[P, Coroutine[Any, Any, R]]) -> AsyncTask[P, R]: ...  # type: ignore[misc]
        @overload
        def __call__(self, function: Callable[P, R]) -> Task[P, R]: ...
else:
    AsyncTask = Task


class Queue:
    """A job queue and the tasks registered with it. Create one with dtss.open()."""

    _declare_command = "python3 -m dtss declare MODULE:QUEUE"

    def __init__(self, path: Optional[str] = None, token: Optional[str] = None, name: str = "default",
                 schema: str = "dtss", ca: File = None, client_cert: File = None, client_key: File = None,
                 submit_timeout: Duration = PATIENCE_S, strict: bool = False) -> None:
        self._strict_default: bool = _options.CHECKS["strict"]("strict", strict)
        self.submit_timeout: float = _options.number(float, 0.001)("submit_timeout", submit_timeout)
        if (ca or client_cert or client_key) and not uses_tls(path):
            raise Error(f"{path!r}: ca=, client_cert= and client_key= need a dtsss:// or https:// address")
        if token is not None and not ("\n" not in token and "\r" not in token and len(token.encode()) < TOKEN_MAX):
            raise Error(f"token: expected one line of less than {TOKEN_MAX} bytes; strip() a token from a file")
        if path is not None and not is_remote(path):
            if not path or "://" in path:
                raise Error(f"{path!r}: expected a file path, dtss://HOST:PORT or dtsss://HOST:PORT")
            path = os.path.realpath(path)  # It stays the same store when the program changes its directory.
        self.path, self.token, self.name = path, token, name
        self._files = Files.of(ca, client_cert, client_key) if uses_tls(path) else Files()
        self._outboxes = Outboxes(path, token, name, schema, self._files)
        self._rejections = Rejections(self._outboxes.sql.close)
        self.tasks: Dict[str, Task[Any, Any]] = {}
        self._remote: Dict[str, Shape] = {}
        self._schedules: Dict[str, _schedule.Schedule] = {}
        self._earlier_keys: Dict[Tuple[str, str], Dict[str, JobInfo]] = {}  # by task and queue; see _keys.py
        self._steps: Counter[str] = Counter()
        self._hooks = Hooks()
        self._own: Optional[Hub] = None
        self._elsewhere = self._takes_delays = False
        self._waiting: Dict[int, List[asyncio.Future[None]]] = {}
        self._lock, self._joining = threading.Lock(), threading.Lock()
        self._working = threading.Lock()
        self._lifecycle = Lifecycle()
        _queues.add(self)

    @property
    def strict(self) -> bool:
        """The default of the option strict for the tasks that are defined from now on."""
        return self._strict_default

    @strict.setter
    def strict(self, value: bool) -> None:
        self._strict_default = value

    @property
    def schedules(self) -> Dict[str, str]:
        """The cron expression of each schedule that every() has declared, by the schedule's name."""
        return {name: schedule.when for name, schedule in self._schedules.items()}

    @property
    def _hub(self) -> Hub:
        attempt = waiter()
        if attempt is not None and not attempt._task.queue._has_store_of(self):
            attempt._uses_other_store = True
        if attempt is not None and attempt._acts_on(self):
            return attempt._owners_hub()
        return self._own or self._join()

    def _join(self) -> Hub:
        with holding(self._joining):
            if self._elsewhere:
                raise Error("an in-memory queue cannot be used after a fork; pass a file path to dtss.open()")
            if self._own is None:
                self._own = Hub(self.path, self.token, None, self._files)
            return self._own

    def close(self) -> None:
        """Close the connection to the store. The next call that needs it opens it again."""
        with holding(self._joining):
            hub, self._own = self._own, None
        if hub is not None:
            hub.close()
        self._outboxes.sql.close()

    def _has_store_of(self, other: Queue) -> bool:
        return other is self or (self.path is not None and other.path == self.path)

    def _before_submit(self, name: str, args: Tuple[Any, ...], kwargs: Dict[str, Any],
                       options: Options) -> Tuple[Tuple[Any, ...], Dict[str, Any], Options]:
        """Add the submitter's trace context, and run the on_submit hooks."""
        attempt = current()
        trace = trace_context(attempt.headers if attempt else None)
        if not trace and not self._hooks.on_submit:
            return args, kwargs, options
        call, options = self._hooks.submit(name, self.name, args, kwargs, options, trace)
        return tuple(call.args), call.kwargs, options

    def _transaction(self, tx: Any) -> Any:
        """Return the transaction that stores a job which was submitted with this tx=, or None."""
        return tx if tx is None else unwrap_sqlalchemy(tx)

    def _submit_deadline(self) -> deadline:
        return deadline(None if self.path is None else time.monotonic() + self.submit_timeout)

    def _hub_to_submit(self) -> Hub:
        try:
            return self._hub
        except TimeoutError:
            raise Unavailable(self.path, f"no response within {self.submit_timeout:g} s") from None
        except Refused as error:
            if error.code not in (c.DTSS_E_NOT_FOUND, c.DTSS_E_NOT_LEADER, c.DTSS_E_CLOSED):
                raise
            raise Unavailable(self.path, error._detail) from None

    def _submit(self, made: Any) -> List[int]:
        with self._submit_deadline():
            return self._hub_to_submit().submit(made, len(made))

    def _link(self, name: str, call: Packed, ref_of: Callable[[Any], Optional[str]]) -> Tuple[Packed, List[str]]:
        if not call.options.after and call.options.when == "succeeded":
            return call, []
        try:
            with self._submit_deadline():
                return _inputs.link(name, call, ref_of)
        except TimeoutError:
            raise Unavailable(self.path, "a dependency is still in the outbox") from None

    def _ref_of(self, tx: Any, job: Any) -> Optional[str]:
        """Return the ref of a job's row if a row of this transaction can depend on it."""
        row = getattr(job, "_id", None)
        return row.ref_in(tx) if isinstance(row, Row) and self._has_store_of(job.queue) else None

    def _insert(self, tx: Any, made: Any, submit: Callable[[], List[int]]) -> Callable[[], Optional[int]]:
        """The task is checked first, while the caller can still roll back. Only dtss.django calls submit()."""
        spec = made[0]
        with self._submit_deadline():
            check_row(made)
            if not (is_postgres(tx) and is_remote(self.path)):  # A PostgreSQL store needs no running scheduler.
                self._hub_to_submit()
            if spec.delay_ms and (spec.key is None or not self._outboxes_take_delays(tx)):
                use_start_times(made)
            if getattr(made, "inherited", False) and not self._outboxes_take_delays(tx):
                drop_inherited_headers(made)
            self._outboxes.check_cell(spec)
            row = self._outboxes.insert(tx, as_json(spec, getattr(made, "refs", ())), payload_of(spec))
        if spec.key is not None and not spec.flags & c.DTSS_SPEC_UNIQUE and not spec.allow & BITS["rejected_late"]:
            self._rejections.watch(row, spec.name.decode())
        return row

    async def _submit_aside(self, submit: Callable[[], R]) -> R:
        return await _aside(submit)

    def _outboxes_take_delays(self, tx: Any) -> bool:
        """A scheduler of release 0.2 would reject such a row after the commit. It cannot list its outboxes either."""
        if is_postgres(tx):
            return True
        if not self._takes_delays and self.path is not None:
            with suppress(OSError, http.client.HTTPException, ValueError):
                self._takes_delays = "outboxes" in self._outboxes._request("GET", "/outboxes")
        return self._takes_delays

    def _watch(self, id: int) -> asyncio.Future[None]:
        """Done when that job may have ended."""
        hub, loop = self._hub, asyncio.get_running_loop()
        ended = loop.create_future()
        with self._lock:
            self._waiting.setdefault(id, []).append(ended)
        hub.add_reader(loop, self._told)
        hub.watch(id)
        return ended

    def _told(self, hub: Hub) -> None:
        for id in hub.watched():
            with self._lock:
                told = self._waiting.pop(id, [])
            for ended in told:
                if not ended.get_loop().is_closed():
                    ended.get_loop().call_soon_threadsafe(_done, ended)

    def _forked(self) -> None:
        """A child joins as a program of its own; tasks in memory are its parent's."""
        self._lock, self._joining = threading.Lock(), threading.Lock()
        self._rejections = Rejections(self._outboxes.sql.close)
        if self._own is not None:
            self._own.forked()
            self._own = None
            self._elsewhere = self.path is None

    @overload
    def task(self, function: Callable[P, Coroutine[Any, Any, R]]) -> AsyncTask[P, R]: ...  # type: ignore[misc]

    @overload
    def task(self, function: Callable[P, R]) -> Task[P, R]: ...  # type: ignore[misc]

    @overload
    def task(self, *, name: Optional[str] = None, raw: bool = False, remote: bool = False,
             retry_on: Exceptions = BaseException, **options: Any) -> _Decorator: ...

    def task(self, function: Any = None, *, name: Optional[str] = None, raw: bool = False, remote: bool = False,
             retry_on: Exceptions = BaseException, **options: Any) -> Any:
        """
        Register a function as a task. Use it as a decorator: @q.task or @q.task(retries=3).

        Options:
            name      task name (default: the function's module and name)
            retries   number of retries after a failure (default: 0)
            retry_on  exception class or tuple of classes; any other exception fails the job at once (default: all)
            backoff   seconds before the first retry; the delay doubles with each retry (default: 1)
            timeout   seconds that one attempt may run; requires work(processes=N) (default: no limit)
            priority  jobs with a higher priority run first (default: 0)
            raw       the function takes and returns bytes instead of JSON values (default: False)
            remote    another program runs the task, so this queue's workers do not (default: False)

        All options of Task.options() are accepted too.
        """
        if function is None:
            return functools.partial(self.task, name=name, raw=raw, remote=remote, retry_on=retry_on, **options)
        shape = (RawShape if raw else Shape)(name or name_of(function), function)
        if "tx" in shape.signature.parameters:
            raise Error(f"{shape.name}: the parameter name tx is reserved for submit(tx=); rename the parameter")
        if self._hooks.awaited:
            require_async(shape.name, function)
        chosen = Options(strict=self._strict_default).changed(options, shape.names)
        task = Task(self, function, shape, chosen, _options.exception_types(retry_on))
        if remote:
            self._remote[task.name] = shape
        elif self.tasks.setdefault(task.name, task) is not task:
            self._redefine(task)
        return task

    def _redefine(self, task: Task[Any, Any]) -> None:
        """Replace a task and its schedules if an interactive session has defined its function again."""
        old, new = self.tasks[task.name].function, task.function
        if not (is_interactive(old) and is_interactive(new) and old.__qualname__ == new.__qualname__):
            is_wrapper = "<locals>" in getattr(new, "__qualname__", "")
            raise Error(f"{task.name}: a task with this name is already registered; use name= to choose another"
                        + ", or, if a decorator has wrapped the function, use @functools.wraps in it" * is_wrapper)
        self.tasks[task.name] = task
        self._schedules = {name: each for name, each in self._schedules.items() if each.task.name != task.name}

    def around(self, middleware: Around) -> Around:
        """
        Wrap every job that a worker of this queue runs. The middleware that is registered first is the outermost.

            @q.around
            def timed(call, proceed):
                start = time.monotonic()
                try:
                    return proceed()
                finally:
                    print(call.name, time.monotonic() - start)

        If all tasks are async, the middleware can be async too, and use `await proceed()`.
        """
        self._hooks.add_around(middleware, {name: task.function for name, task in self.tasks.items()})
        return middleware

    def on_submit(self, hook: OnSubmit) -> OnSubmit:
        """Call hook(call) before each job is submitted. The hook can change call.headers, or raise an exception."""
        self._hooks.add_on_submit(hook)
        return hook

    def every(self, when: str, **options: Any) -> _Decorator:
        """
        Run a function without arguments on a cron schedule. Use it as a decorator: @q.every("*/5 * * * *").

        work() creates the schedule under the task's name. There is one schedule, however many workers start. Further
        schedules of the same function get the suffixes -2, -3 and so on. If the workers have worker tokens, call
        declare_schedules() with a submitter token instead.

        Options:
            tz       time zone of the expression, such as "Europe/Berlin" (default: UTC)
            name     name of the schedule
            overlap  if the previous job is still running: "skip" (default), "allow", "queue_one" or "cancel_old"
            missed   for times that were missed: "run_once" (default), "skip" or "run_all"

        See dtss_python(7) for missed_max, missed_within, splay, begin, end, except_days, dst_gap, dst_fold and
        on_signal.
        """
        if not isinstance(when, str) or "\0" in when:
            raise TypeError(f"every({when!r}): expected a cron expression such as '*/5 * * * *'")
        fields = _schedule.fields(options)

        def decorate(function: Any) -> Any:
            task = function if isinstance(function, Task) else self.task(function)
            task.shape.pack((), {})
            names = itertools.chain([task.name], (f"{task.name}-{number}" for number in itertools.count(2)))
            name = options.get("name") or next(name for name in names if name not in self._schedules)
            if name in self._schedules:
                raise Error(f"{name}: a schedule with this name is already declared; use name= to choose another")
            self._schedules[name] = _schedule.Schedule(name, when, task, fields)
            return task
        return decorate

    def declare_schedules(self) -> None:
        """Create or update the schedules of every() without running jobs. Their jobs belong to this token."""
        self._import_tasks()
        declare(self, self._hub)

    def prune_schedules(self, modules: Optional[Sequence[str]] = None) -> List[str]:
        """
        Remove the schedules of Python tasks that every() no longer declares, and return their names.

        modules   modules, packages or task names whose schedules belong to this code
                  (default: the modules that define this queue's tasks)
        """
        self._import_tasks()
        return _schedule.prune(self._hub, [self, *filter(self._has_store_of, _queues)], modules)

    def _import_tasks(self) -> None:
        """Only the queue of dtss.django knows which modules define its tasks."""

    def _import_task(self, name: str) -> Optional[str]:
        """The queue of dtss.django imports a task that it lacks, or returns the reason why it cannot."""
        return None

    @overload
    def step(self, function: F) -> F: ...

    @overload
    def step(self, *, name: Optional[str] = None, key: _steps.Key = None, strict: bool = False) -> Callable[[F], F]: ...

    def step(self, function: Any = None, *, name: Optional[str] = None, key: _steps.Key = None,
             strict: bool = False) -> Any:
        """
        Make a function a step of the tasks that call it. Use it as a decorator: @q.step or @q.step(key="user").

        The step's return value (JSON, at most 4 KiB) is stored. When the job is retried, a completed step returns the
        stored value and does not run again. Outside a job, the function is called normally. Inside Django's
        atomic(), the value is stored when the transaction commits. With SQLAlchemy, the step must commit its changes.

        Options:
            name    identifies the step (default: the function's module and name)
            key     identifies a call: the name of a parameter, True for all arguments, or a function that takes the
                    step's arguments (default: calls are matched by their order)
            strict  raise Error instead of logging a warning if a call is replayed with different arguments or cannot
                    be recorded (default: False)
        """
        if function is None:
            return functools.partial(self.step, name=name, key=key, strict=strict)
        return _steps.decorate(_steps.Step(function, name, key, strict, self._steps))

    def submit_container(self, image: str, command: Sequence[str] = (), *, name: str = "", pull: str = "missing",
                         network: Optional[str] = None, volumes: Sequence[str] = (), entrypoint: Optional[str] = None,
                         env: Optional[Mapping[str, str]] = None, secrets: Sequence[str] = (),
                         cwd: Optional[str] = None, tags: Sequence[str] = (),
                         resources: Optional[Mapping[str, int]] = None, **options: Any) -> Job[Optional[bytes]]:
        """
        Submit a job that a dtss-agent runs in a container. Without a command, the image's own command runs.

            q.submit_container("debian:12", ["wc", "-l", "/in/log"], volumes=["/srv/in:/in:ro"], retries=2)

        entrypoint replaces the image's ENTRYPOINT and CMD; with "", the command runs directly.
        pull is "missing", "always" or "never", and network is "none", "bridge" or "host". The other options are those
        of Task.options(). The job's result is the bytes that the command wrote to $DTSS_RESULT, or None.
        """
        chosen = Options(strict=self._strict_default).changed({**options, "tags": tags}).resolved({})
        if None in [*chosen.debounce, *([] if name else [*chosen.concurrency, *chosen.rate])]:
            raise Error('a limit of a container job needs a key, such as concurrency={"db": 3} or debounce={"site": 5}')
        chosen = self._before_submit(_options.text("name", name), (), {}, chosen)[2]
        tx = self._transaction(chosen.tx)
        call, refs = self._link(name, Packed("", b"", chosen), functools.partial(Queue._ref_of, self, tx))
        spec = base_spec(name, self.name, call.options, None)
        _container.set_container(spec, image, pull, network, volumes)
        spec.entrypoint = None if entrypoint is None else _options.text("entrypoint", entrypoint).encode()
        _container.set_process(spec, command, env or {}, secrets, cwd)
        _container.set_resources(spec, resources or {})
        if self.path is None:
            raise Error("no agent can reach an in-memory queue; pass a file path or a dtss:// URL to dtss.open()")
        made: Any = (c.dtss_task_spec * 1)(spec)
        made.refs = refs
        if tx is None:
            return Job(self, self._submit(made)[0], True, chosen.key is not None and not chosen.unique)
        return Job(self, self._insert(tx, made, lambda: self._submit(made)), True)

    def job(self, id: Union[int, str], *, raw: bool = False) -> Job[Any]:
        """Return a handle for the job with this ID or Job.ref. With raw=True, its result is returned as bytes."""
        if isinstance(id, str) and REF.fullmatch(id):
            return Job(self, Lookup(functools.partial(self._id_of, id), id.__str__), raw)
        try:
            return Job(self, int(id), raw)
        except ValueError:
            raise ValueError(f"job({id!r}): expected the id or the ref of a job") from None

    def _id_of(self, ref: str) -> Optional[int]:
        if ref.startswith("row-") and self.path is not None:
            return self._outboxes.find(ref[4:])
        for job in self.jobs(labels={REF_LABEL: ref}, limit=1):
            return job.id
        raise Uncommitted()

    def jobs(self, *, state: Union[str, Sequence[str], None] = None, queue: Optional[str] = None,
             task: Union[str, Task[Any, Any], None] = None, labels: Optional[Mapping[str, str]] = None,
             before: Optional[int] = None, limit: int = 100, cell: Optional[int] = None,
             retried: Optional[bool] = None) -> List[JobInfo]:
        """
        Return the newest jobs that match all given filters, newest first.

        state    a state such as "failed", or a list of states
        queue    name of a queue (default: all queues)
        task     a task or its name
        labels   labels that the job must have
        before   only jobs that are older than the job with this ID; pass the last ID of one page to get the next page
        cell     only jobs of this cell; see the man page dtss_cells(7)
        retried  False for the jobs that no manual retry has replaced, True for the others (default: both)

        If a cell is unreachable, this raises Incomplete, which has the jobs of the other cells.
        """
        name = task.name if isinstance(task, Task) else task
        return _info.find(self._hub, state, queue, name, labels, before, limit, cell, retried)

    def queues(self) -> List[QueueInfo]:
        """Return the settings and job counts of all queues, sorted by name."""
        return _limits.queues(self._hub)

    def pause(self, queue: Optional[str] = None) -> None:
        """Start no more jobs of a queue (default: this queue). Running jobs continue, and submitting still works."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, paused=True)

    def resume(self, queue: Optional[str] = None) -> None:
        """Undo pause()."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, paused=False)

    def set_queue(self, queue: Optional[str] = None, *, concurrency: Optional[int] = KEEP, rate: Optional[str] = KEEP,
                  max_waiting: Optional[int] = KEEP, weight: Optional[int] = KEEP) -> None:
        """Change the given settings of a queue (default: this queue), like `dtss queue set`. None removes a setting."""
        _limits.set_queue(self._hub, self.name if queue is None else queue, concurrency=concurrency, rate=rate,
                          max_waiting=max_waiting, weight=weight)

    def limits(self, key: Optional[str] = None) -> List[LimitInfo]:
        """Return the concurrency and rate keys that are in use or overridden, or only those with this name."""
        return _limits.limits(self._hub, key)

    def set_limit(self, key: str, *, concurrency: Optional[int] = KEEP, rate: Optional[str] = KEEP,
                  shared: bool = KEEP, owner: Optional[str] = None) -> None:
        """Override the limits that jobs specify for a key, like `dtss limit set`. None removes an override."""
        _limits.set_limit(self._hub, key, owner, concurrency=concurrency, rate=rate, shared=shared)

    def on_start(self, function: F) -> F:
        """Call a function without arguments in each process that runs jobs, before its first job. Use @q.on_start."""
        self._lifecycle.on_start.append(function)
        return function

    def on_stop(self, function: F) -> F:
        """Call a function without arguments in each process that runs jobs, after its last job. Use @q.on_stop."""
        self._lifecycle.on_stop.append(function)
        return function

    def work(self, threads: int = 1, *, processes: int = 0, prefetch: Optional[int] = None, until_idle: bool = False,
             queues: Optional[Iterable[str]] = None, tags: Sequence[str] = (), max_jobs: Optional[int] = None,
             max_memory: Optional[int] = None, stop_timeout: Optional[Duration] = None) -> None:
        """
        Run jobs until SIGINT or SIGTERM arrives, then wait for the running jobs and return.

        threads     number of threads that run jobs
        processes   number of child processes, each running one job; a synchronous task's timeout needs them
        prefetch    maximum number of short jobs to hold in advance; 0 turns prefetching off
        until_idle  also return when no jobs are left
        queues      run only jobs of these queues (default: all queues)
        tags        also run jobs that require these tags
        max_jobs    replace a child process after this many jobs (default: no limit)
        max_memory  replace a child process that uses more than this many bytes after a job (default: no limit)
        stop_timeout  after a signal, stop the running jobs after this many seconds and hand them back, without using
                    a retry (default: no limit)
        """
        work(self, threads, processes, prefetch, until_idle, queues, tags, max_jobs, max_memory,
             None if stop_timeout is None else _options.number(float, 0)("stop_timeout", stop_timeout))


_queues: weakref.WeakSet[Queue] = weakref.WeakSet()


def _forked() -> None:
    for queue in _queues:
        queue._forked()


os.register_at_fork(after_in_child=_forked)


def open(path: Union[str, os.PathLike[str], None] = None, *, token: Optional[str] = None,
         queue: str = "default", schema: str = "dtss", ca: File = None, client_cert: File = None,
         client_key: File = None, submit_timeout: Duration = PATIENCE_S, strict: bool = False) -> Queue:
    """
    Open a job queue.

    path   a store file that processes on this host share, "dtss://HOST:PORT" for a remote scheduler,
           "dtsss://HOST:PORT" for one with TLS, or None for an in-memory queue that only this process can use
    token  bearer token for the scheduler (default: $DTSS_TOKEN)
    queue  name of the queue that jobs are submitted to
    schema name of the schema of a PostgreSQL store; only tx= needs it
    ca     file with the only CA certificates to trust (default: $DTSS_CA, then the system's CAs)
    client_cert, client_key
           files of a client certificate (default: $DTSS_CLIENT_CERT and $DTSS_CLIENT_KEY)
    submit_timeout
           seconds or timedelta after which submit() stops waiting for the scheduler and raises Unavailable
    strict the default of the option strict for all jobs; it also refuses results that would be read changed
    """
    return Queue(None if path is None else os.fspath(path), token, queue, schema, ca, client_cert, client_key,
                 submit_timeout, strict)
