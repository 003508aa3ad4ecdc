# SPDX-License-Identifier: MIT
"""The handles of submitted jobs."""
from __future__ import annotations

import contextvars
import threading
import time
import weakref
from contextlib import AsyncExitStack, nullcontext, suppress
from typing import (TYPE_CHECKING, Any, Callable, Generator, Generic, Iterable, Iterator, List, Literal, NamedTuple,
                    Optional, Set, Tuple, Type, Union, cast)

from . import _declared as c
from . import _children, _info, _loop, _options, _packed, _read_ahead, _results
from ._annotations import is_model, parts_of
from ._attempt import current, log, running, waiter
from ._call import Shape, from_json
from ._exceptions import NOT_FOUND, Error, Refused, Stopped, because, lacks_cell
from ._info import Eta, JobInfo
from ._interrupt import aside, deadline, time_left
from ._journal import Record
from ._native import OVERRUN_S, PATIENCE_S
from ._packed import Form, form_of
from ._postgres import Lookup, Row
from ._records import View, tag_prefix
from ._replay import durable_replay, require_step
from ._requests import Request, refuse_transaction
from ._safe_points import checkpoint, interruptible
from ._send import Send
from ._stream import Stream
from ._system import CAN_FORK
from ._typing import R, T, Duration
from ._warnings import relayed, warn

if TYPE_CHECKING:
    from ._queue import Queue

WAIT_S = 0.25  # A wait for a job is cut into slices of this length, so that Ctrl-C is heard.
LONG_WAIT_S = 5.0  # Each slice costs a request, so it is longer if a helper thread waits and nothing needs checking.
REVIVAL_POLLS, REVIVAL_POLL_S = 100, 0.01
LOG_STREAMS = {"stdout": c.DTSS_LOG_STDOUT, "stderr": c.DTSS_LOG_STDERR}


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
                      + "if the job crashes the interpreter, a worker with --processes reports the signal"
                      + ("" if CAN_FORK else " on Linux"))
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

    __slots__ = ("queue", "_id", "_raw", "_keyed", "_seen", "_shape", "_ref", "_unique", "_has_retried", "_address")

    def __init__(self, queue: Queue, id: Union[int, Callable[[], Optional[int]]], raw: bool = False,
                 keyed: bool = False, shape: Optional[Shape] = None, unique: bool = False) -> None:
        """Use Task.submit() or Queue.job() instead. With tx=, `id` is a function that polls for the job's ID."""
        self.queue, self._id, self._raw, self._keyed, self._shape = queue, id, raw, keyed, shape
        self._ref = id.ref if isinstance(id, Row) else None
        self._unique, self._address = unique, id  # Unlike _id, the address stays as it was given.
        self._seen: Tuple[int, int, object] = (0, 0, None)  # The ID, creation time and session of the last lookup.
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
            interruptible(time.sleep, 0.005)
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

    def send(self, name: str, value: Any = None, *, key: Optional[str] = None, tx: Any = None) -> None:
        """
        Send a message that the job reads with dtss.receive(name), and return once it is stored.

        The value is encoded like a result, in at most 64 KiB. A repeated send with the same `key` adds nothing. If the
        job has finished, this raises Refused with the reason "task_finished". `tx` is as for Task.submit().
        """
        Send(self, name, value, key).perform(tx)

    async def asend(self, name: str, value: Any = None, *, key: Optional[str] = None, tx: Any = None) -> None:
        """Like send(), for use in asyncio code. tx= can also be an async session or connection."""
        await Send(self, name, value, key).aperform(tx)

    def _cancellation(self) -> Optional[Request]:
        """Return the request if a durable job cancels this one outside its steps."""
        def execute(step: str) -> Record:
            self._cancel(self._view().id)
            return Record(step)

        refuse_transaction("a cancellation", None)
        replay = durable_replay()
        return Request(replay, f"cancelling {self}", "#cancel", self.ref, True, execute) if replay else None

    def cancel(self) -> None:
        """
        Cancel the job. If it is running, current().stopping becomes true inside its function.

        The jobs that a durable job has started are cancelled with it, even if it has already finished.
        Inside Django's atomic(), the job is cancelled when the transaction commits.
        """
        if request := self._cancellation():
            request.perform()
            return
        view = self._view()
        if view.ended or not self.queue._defer_to_commit(self._cancel_after_commit):
            self._cancel(view.id)

    def _cancel(self, id: int) -> None:
        try:
            self.queue._hub.cancel(id)
        except Refused as error:
            if error.reason != "task_finished":
                raise
            raise Refused(error.code, f"{self} has already finished, so it cannot be cancelled; to ignore this, catch "
                                      'dtss.Refused and check that its reason is "task_finished"') from None

    def _cancel_after_commit(self) -> None:
        """An exception would skip the transaction's other callbacks."""
        try:
            self._cancel(self._view().id)
        except Refused as error:
            if error.reason != "task_finished":
                raise
            if self.state != "cancelled":
                log.warning("dtss: %s finished before the transaction that cancels it had committed", self)

    async def acancel(self) -> None:
        """Like cancel(), for use in asyncio code."""
        if request := self._cancellation():
            await request.aperform(self.queue)
        else:
            await self.queue._submit_aside(self.cancel)

    def retry(self) -> Job[R]:
        """
        Submit a finished job again, like `dtss retry`, and return the new job. Skipped dependents run again too.

        If the job did not succeed, and a retry from another handle has since succeeded, this raises Refused.
        """
        require_step("retry()")
        view = self._view()
        if not view.ended:
            advice = "; promote() ends its delay or backoff" if view.state == "delayed" else ""
            raise Refused(because(c.DTSS_E_STATE, "task_unfinished"),
                          f"{self} is {view.state}; only a finished job can be retried{advice}")
        is_repaired = view.id != self.id and view.state == "succeeded"
        if is_repaired and not view.retried_by and not self._has_retried:
            raise Refused(because(c.DTSS_E_STATE, "task_succeeded"),
                          f"{self} has already been retried, and has succeeded as job {view.id}; to skip such jobs, "
                          f"list them with jobs(retried=False), and to run it once more, retry job {view.id}")
        id = self.queue._hub.retry(view.id)
        self._has_retried = True
        return Job(self.queue, id, self._raw, shape=self._shape)

    def remove(self) -> None:
        """
        Remove the finished job with its result and output, like `dtss rm`. Its retries stay.

        Raises Refused if the job has not finished, or if a dependent still needs it. Its idempotency key stays in use.
        """
        require_step("remove()")
        id = self.id
        with self.queue._bounded_hub() as hub:
            self._latest(id, until=time.monotonic() + time_left(self.queue.submit_timeout))  # checks the store
            view = hub.task(id)
        if not view.ended:
            raise Refused(because(c.DTSS_E_STATE, "task_unfinished"),
                          f"{self} is {view.state}; only a finished job can be removed, so cancel it first")
        with self.queue._bounded_hub(is_change=True) as hub:
            hub.remove(id)

    async def aremove(self) -> None:
        """Like remove(), for use in asyncio code."""
        await _aside(lambda: Job.remove(self))  # A subclass may have its own remove().

    def promote(self) -> None:
        """End the job's delay or backoff, like `dtss promote`. Raises Refused if the job is not delayed."""
        require_step("promote()")
        view = self._view()
        try:
            self.queue._hub.promote(view.id)
        except Refused as error:
            if not (view.ended and error.code in (c.DTSS_E_NOT_FOUND, c.DTSS_E_STATE)):
                raise
            raise Refused(because(c.DTSS_E_STATE, "task_finished"),
                          f"{self} has already finished, so it cannot be promoted") from None

    def info(self) -> JobInfo:
        """Return the job's state, times, progress, labels and headers."""
        return self.queue._hub.describe(self._view().id, _info.info_of)

    async def ainfo(self) -> JobInfo:
        """Like info(), for use in asyncio code."""
        return await _aside(self.info)

    def logs(self, stream: Optional[Literal["stdout", "stderr"]] = None) -> str:
        """Return what the job's latest attempt has written so far: stdout and then stderr, or only one `stream`."""
        if stream is not None and stream not in LOG_STREAMS:
            raise ValueError(f"stream={stream!r}: expected 'stdout', 'stderr' or None")
        view, hub, text = self._view(), self.queue._hub, b""
        for name in LOG_STREAMS if stream is None else [stream]:
            data = hub.output(view.id, view.attempts, LOG_STREAMS[name])
            if data and text[-1:] not in (b"", b"\n"):
                text += b"\n"
            text += data
        return text.decode(errors="replace")

    async def alogs(self, stream: Optional[Literal["stdout", "stderr"]] = None) -> str:
        """Like logs(), for use in asyncio code."""
        return await _aside(self.logs, stream)

    def stream(self, cursor: Optional[str] = None, timeout: Optional[Duration] = None) -> Stream:
        """
        Return the values of dtss.emit() as StreamEvent objects, for `for` or `async for`, until the job has finished.

        The stream begins with the first value, or after the event that has this `cursor`. It raises TimeoutError when
        it has waited `timeout` seconds for the next event. A job's failure ends it without an exception.
        """
        return Stream(self, cursor, _options.seconds(timeout))

    def as_argument(self) -> R:
        """Return this job, typed as its result, so that a type checker accepts it as an argument of submit()."""
        return cast(R, self)

    def result(self, timeout: Optional[Duration] = None) -> R:
        """
        Wait for the job to finish and return its function's return value. You can call this more than once.

        Raises Failed if the job did not succeed, and TimeoutError if it has not finished after `timeout` seconds.
        A durable job is suspended while it waits.
        """
        return self._result(self._warn(self._finished(_options.seconds(timeout))))

    def result_as(self, kind: Type[T], timeout: Optional[Duration] = None) -> T:
        """Like result(), but convert the JSON to this type. Use it for a job that another language has run."""
        view = self._warn(self._finished(_options.seconds(timeout)))
        result = self._stored(view) or b"null"
        shape = None if form_of(result) is Form.PLAIN else self._producer()
        self._check_complete(view, result, shape, any(is_model(part) for part, _ in parts_of(kind)))
        return cast(T, _results.convert(result, kind, f"the result of {self}", shape))

    def _warn(self, view: View) -> View:
        """Issue the stored warnings of a finished job."""
        if view.has_warnings:
            warn(self.queue._hub.describe(view.id, _info.info_of).warnings)
        return view

    def _finished(self, timeout: Optional[float]) -> View:
        if replay := durable_replay():
            return _children.views(replay, [self], timeout, "result()", "job")[0]
        until = None if timeout is None else time.monotonic() + timeout
        attempt = waiter()  # A job must lend its slot before it waits.
        wait_s = 0 if attempt else WAIT_S if timeout is None else min(timeout, WAIT_S)
        view = self._poll(self._resolve(timeout), None, until, timeout, wait_s, with_result=True)
        if not view.ended and self.queue._skip_time(view.id, timeout):
            view, until = self._latest(view.id), until and time.monotonic()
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
                checkpoint()
                if watched in running and watched.stopping:
                    raise Stopped("the job was cancelled or lost its lease",
                                  reason=watched._host.stop_reason(watched._work))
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
        import asyncio
        if replay := durable_replay():
            return self._result((await _children.aviews(replay, [self], None, "result()", "job"))[0])
        view, attempt = await _aside(lambda: self._poll(self.id, None)), waiter()
        if not view.ended and self.queue._runs_inline():
            await self.queue._submit_aside(lambda: self.queue._skip_time(view.id, None))
            view = self._latest(view.id)
        while not view.ended:
            async with AsyncExitStack() as stack:
                if attempt:
                    if not view.down_since:
                        await _aside(attempt._check_wait, self.queue, view.id)
                    await stack.enter_async_context(attempt._awaiting(self.queue, view.id))
                id, ended = view.id, self.queue._watches.for_end(self.queue._hub, view.id)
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
        # A new in-memory store or a copied backup reuses IDs. The creation time also changes when the scheduler's
        # clock is set, but another store needs a new session. A copy can have the same identity and epoch.
        seen_id, created_ns, seen_session = self._seen
        session = (weakref.ref(hub), view.session)
        if seen_id == id and created_ns != view.created_ns and session != seen_session:
            raise Refused(c.DTSS_E_REPLACED)
        self._seen = (id, view.created_ns, session)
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
        if view.state != "succeeded" and view.retried_by:  # The outcome is that of the retry, which has been removed.
            raise Refused(c.DTSS_E_NOT_FOUND, f"{self} was retried as job {view.retried_by}, which has been removed")
        if view.state != "succeeded":
            raise Failed(self, view)
        return self.queue._hub.result(view.id) if view.result is None and not view.has_no_result else view.result

    def _result(self, view: View) -> R:
        result = self._stored(view)
        if self._raw or not (result and (form_of(result) is not Form.PLAIN or self.queue._remote)):
            return cast(R, result if self._raw else from_json(result))
        shape = self._producer()
        self._check_complete(view, result, shape, False)
        if shape is not None:
            return cast(R, shape.unpack_result(result, shape.name not in self.queue.tasks))
        if form_of(result) is not Form.PLAIN:
            raise Error(f"the result of {self} was converted to JSON, and this program does not know its task; import "
                        "the task, or name the type with result_as()")
        return cast(R, from_json(result))

    def _producer(self) -> Optional[Shape]:
        """Return the shape of the job's task, if this program has registered or declared that task."""
        if self._shape is None:
            name, tasks = self.info().name, self.queue.tasks
            self._shape = tasks[name].shape if name in tasks else self.queue._remote.get(name)
        return self._shape

    def _check_complete(self, view: View, result: bytes, shape: Optional[Shape], to_model: bool) -> None:
        """Raise Error if the stored result lacks a part of the value that the function has returned."""
        if reason := _packed.why_lost(result):
            raise Error(f"{self} has succeeded, but {reason}")
        may_be_damaged = view.has_warnings and _results.is_damaged(result, shape, to_model)
        if may_be_damaged and _results.has_changed_value(self.info()):
            raise Error(f"the result of {self} has lost a part of its value; {_results.REDO}")


async def _aside(function: Callable[..., R], *arguments: Any) -> R:
    """The context identifies the current attempt, which decides whose token a call uses."""
    return cast(R, await aside(contextvars.copy_context().run, function, *arguments))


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
        require_step("follow()")
        last, left = self.progress(), self[::-1] if waiter() else []
        yield last
        while last.done < last.total:
            until = time.monotonic() + _options.seconds(pause)
            with suppress(TimeoutError):  # Inside a job, waiting for the results lends the slot.
                while left and (rest := until - time.monotonic()) > 0:
                    with suppress(Failed, Refused):
                        left[-1].result(rest)
                    left.pop()
            interruptible(time.sleep, max(0, until - time.monotonic()))
            now = self.progress()
            if now != last:
                yield now
            last = now

    def as_argument(self) -> List[R]:
        """Return this list, typed as its results, so that a type checker accepts it as an argument of submit()."""
        return cast(List[R], self)

    def results(self, timeout: Optional[Duration] = None) -> List[R]:
        """Wait up to `timeout` seconds in total and return all results in order. Raises like Job.result()."""
        if replay := durable_replay():
            views = _children.views(replay, self, timeout, "results()", "jobs")
            return [job._result(view) for job, view in zip(self, views)]
        until = None if timeout is None else time.monotonic() + _options.seconds(timeout)
        with _read_ahead.of_jobs(self):
            return [job.result(until and max(0.001, until - time.monotonic())) for job in self]

    def __await__(self) -> Generator[Any, None, List[R]]:
        """Like results(), for use in asyncio code."""
        return self._wait().__await__()

    async def _wait(self) -> List[R]:
        if replay := durable_replay():
            views = await _children.aviews(replay, self, None, "results()", "jobs")
            return [job._result(view) for job, view in zip(self, views)]
        return [await job for job in self]
