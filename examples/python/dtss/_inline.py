# SPDX-License-Identifier: MIT
"""Runs each job when it is submitted, for dtss.open(inline=True) and for the pytest fixture dtss_inline."""
from __future__ import annotations

import ctypes
import functools
import hashlib
import itertools
import threading
import time
from collections import deque
from contextlib import closing
from contextvars import ContextVar
from typing import (TYPE_CHECKING, Any, Callable, Container, Coroutine, Dict, Iterator, List, MutableSequence,
                    Optional, Sequence, Set, Tuple, cast)
from weakref import WeakValueDictionary

from . import _capture
from . import _declared as c
from ._access import Files
from ._attempt import Attempt, current, log
from ._exceptions import Error, Refused, StopReason, because
from ._info import STATES
from ._inline_context import Loops, job_context
from ._inline_output import InlineOutput
from ._inline_schedules import InlineSchedules
from ._inline_time import SKIPS_MAX, Parked, endless
from ._inline_waits import History, InlineJournal
from ._journal import Journal, Record
from ._library import cut
from ._native import Hub
from ._records import Cursor, Outcome, Page, View, Work
from ._spec import AFTER_WHEN, pairs_of, payload_of, spec_from, texts_of
from ._replay import label_of
from ._warnings import NUMBERS

if TYPE_CHECKING:
    from . import Queue

Dependency = Tuple[int, str]  # the ID of a job, and one of AFTER_WHEN
SNOOZES_MAX = 10_000
VALUES_POLL_S = 0.02
REASONS = {code: number for number, code in c.REASONS.items()}
KEPT_MAX = 10_000  # finished jobs of a queue
DEPTH_MAX = 50  # jobs that have submitted each other and share one stack
DEEP_JOBS_MAX = 10_000  # jobs that one outermost submit() runs beyond that depth
CONDITIONS = {"succeeded": "ok", "failed": "notok"}  # the condition of a dependency that each state meets
CANCELLED = View("cancelled", True, "cancel", 0, "", reason="cancel")
PARENT_CANCELLED = CANCELLED._replace(reason="parent_cancelled")

_starting: ContextVar[Optional[Queue]] = ContextVar("dtss.starting", default=None)  # set for its start hooks


def after_of(spec: Any) -> List[Dependency]:
    return [(spec.after[i].task, AFTER_WHEN[spec.after_when[i] if spec.after_when else 0])
            for i in range(spec.after_count)]


class Backlog:
    """The jobs that were too deep for the stack of one outermost submit(), which runs them before it returns."""

    def __init__(self) -> None:
        self.waiting: deque[Run] = deque()
        self.submitted = 0  # all jobs under that submit()


class Run:
    """The outcome and the stored steps of one job."""

    def __init__(self, id: int, queue: Queue, spec: Any, history: History) -> None:
        self.id, self.queue, self.spec, self.labels = id, queue, spec, pairs_of(spec.labels, spec.label_count)
        self.created_ns, self.snoozes, self.failures = time.time_ns(), 0, 0
        self.progress: List[Tuple[int, int, bytes]] = []
        self.view = View("ready", False, "none", 0, "", reason="waiting_for_slot")
        self.result: Optional[bytes] = None
        self.history = history
        self.done: Set[str] = set()  # steps whose first kill is over
        self.killed, self.depth = False, 1
        self.warnings: Tuple[Tuple[str, str], ...] = ()  # as in an Outcome
        self.backlog = Backlog()
        self.cancellation: Optional[View] = None  # how the job ends, or would have ended, now that it is cancelled
        self.parent: Optional[Run] = None  # the job that it is attached to
        self.keeps_children = False  # It is durable, so a retry does not submit its children again.
        self.output, self.notes = InlineOutput(queue.token), ""
        self.next_history: int = c.DTSS_HISTORY_COPY  # the field history of its next run
        self.started_ns = self.finished_ns = 0
        self.names = {id}  # A dependent may refer to the job by its own ID or by that of a job that it has replaced.
        self.not_before_ns: int = self.created_ns + spec.delay_ms * 10 ** 6 if spec.delay_ms else spec.not_before_ns
        self.after = after_of(spec)
        self.met: List[Dependency] = []  # those that an earlier try has met
        self.replacement: Optional[Run] = None  # its manual retry, even after that has been removed

    @property
    def steps(self) -> Dict[str, bytes]:
        return {name: record.value for name, record in self.history.records.items()}

    @property
    def is_cancelled(self) -> bool:
        return self.cancellation is not None

    def ancestors(self) -> Iterator[Run]:
        run = self
        while run.parent:
            yield (run := run.parent)

    def resumes_with(self, root: Run) -> bool:
        """Whether the job was cancelled with the root, and no retry of an ancestor would submit it again."""
        for each in self.ancestors():
            if each.id in root.names:
                return each.keeps_children and self.view.reason == "parent_cancelled" and not self.view.retried_by
            if each.is_cancelled and not (each.cancellation is PARENT_CANCELLED and each.keeps_children):
                break
        return False

    @property
    def is_early(self) -> bool:
        """Whether a scheduler would still delay the job."""
        return self.not_before_ns > time.time_ns()

    def latest(self, final: Container[str] = ()) -> Run:
        """Follow the job to its newest manual retry, or to the first one that is in a final state."""
        run = self
        while run.view.state not in final and run.replacement:
            run = run.replacement
        return run

    def needs(self, other: Run) -> bool:
        """Whether the job depends on the other one, and can still run or be retried."""
        is_open = self.view.state != "succeeded" and not self.replacement
        return is_open and any(id in other.names for id, _ in self.after + self.met)

    def finish(self, view: View) -> None:
        self.finished_ns = time.time_ns()
        self.view = view

    def end_run(self, outcome: Outcome) -> None:
        self.output.add_trace(self.notes + outcome.trace)
        self.notes = ""
        if outcome.control == c.DTSS_CONTROL_SUSPEND:
            self.next_history = c.DTSS_HISTORY_RESUMED
        elif outcome.control == c.DTSS_CONTROL_SNOOZE or self.snoozes:
            self.next_history = c.DTSS_HISTORY_CONTINUED

    def settle(self, outcome: Outcome) -> None:
        """Finish the job with the outcome of its last attempt."""
        attempts = self.view.attempts
        view = View("succeeded" if outcome.succeeded else "failed", True, "exit", attempts, outcome.detail,
                    reason="succeeded" if outcome.succeeded else "exit", control=outcome.control)
        if outcome.succeeded and outcome.warnings and self.spec.strict:
            view = View("failed", True, "exit", attempts, "", reason="strict")
        self.result, self.warnings = outcome.result, outcome.warnings
        self.finish(view._replace(has_warnings=bool(outcome.warnings)))

    def entry(self) -> Any:
        """Return the job as a struct hub_entry."""
        task = c.hub_task(id=self.id, state=STATES[self.view.state], attempts=self.view.attempts, snoozes=self.snoozes,
                          detail=cut(self.view.detail, c.DTSS_DETAIL_LEN_MAX), retried_by=self.view.retried_by,
                          created_ns=self.created_ns, reason=REASONS[self.view.reason or "running"],
                          not_before_ns=0 if self.started_ns else self.not_before_ns,
                          started_ns=self.started_ns, finished_ns=self.finished_ns)
        if self.progress and not self.view.ended:
            task.has_progress, (task.done, task.total, task.progress) = 1, self.progress[-1]
        stored = c.hub_warnings(len(self.warnings))
        for entry, (code, detail) in zip(stored.all, self.warnings):
            entry.reason, entry.subject = NUMBERS[code], c.DTSS_SUBJECT_ATTEMPT
            detail = label_of(detail) if code == "unreplayed_steps" else detail
            entry.message = cut(f"job {self.id}: {code}: {detail}", c.DTSS_WARNING_LEN_MAX)
        return c.hub_entry(task, ctypes.pointer(self.spec), failures=self.failures, warnings=ctypes.pointer(stored))

    def matches(self, query: Any) -> bool:
        return bool((not query.states or query.states >> STATES[self.view.state] & 1)
                    and query.queue in (None, self.spec.queue) and query.name in (None, self.spec.name)
                    and query.key in (None, self.spec.key)
                    and not query.flags & (c.DTSS_FIND_NOT_RETRIED if self.view.retried_by else c.DTSS_FIND_RETRIED)
                    and (not query.after or self.id < query.after))


class InlineAttempt(Attempt):
    def _invoke(self, args: Tuple[Any, ...], kwargs: Dict[str, Any], drive: Callable[[Any], Any]) -> Any:
        """As on a worker, the middleware and the function neither see nor change the submitter's context variables."""
        return job_context(self).run(super()._invoke, args, kwargs, drive)

    def _failure(self, error: BaseException) -> Outcome:
        if isinstance(error, KeyboardInterrupt) and self._task.queue._is_inline:
            raise error  # Ctrl-C is meant for the program that has submitted the job.
        return super()._failure(error)


class InlineHub:
    """Stands in for a queue's Hub, and is the Host of its attempts. submitter() returns the caller's queue."""

    _name = "an inline queue"
    skips_time = captures = True

    def __init__(self, submitter: Callable[[], Queue]) -> None:
        self.hooks, self._submitter = True, submitter
        self.skip_sleeps = True
        self._parked = Parked(self._is_ready, self._resume)
        self._loops = Loops()
        self._started: List[Queue] = []  # Their start hooks have begun.
        self._ready: List[Queue] = []  # Their start hooks have finished.
        self._hooks_lock = threading.RLock()
        self.runs: MutableSequence[Run] = deque(maxlen=KEPT_MAX)  # A finished job exists while it is in here.
        self._runs: WeakValueDictionary[int, Run] = WeakValueDictionary()  # by ID
        self._keys: WeakValueDictionary[Tuple[Any, ...], Run] = WeakValueDictionary()
        self._running: WeakValueDictionary[int, Run] = WeakValueDictionary()  # by fencing token
        self._ids, self._fences, self._lock = itertools.count(1), itertools.count(1), threading.RLock()
        schedules = InlineSchedules(submitter, self.submit)
        self.schedule, self.unschedule, self.schedule_request = schedules.put, schedules.remove, schedules.request

    def __getattr__(self, name: str) -> Any:
        """A temporary scheduler in memory checks the other calls, such as those for limits, which have no effect."""
        method = getattr(Hub, name)

        def call(*arguments: Any) -> Any:
            with closing(Hub(None, None, None, Files())) as hub:
                return method(hub, *arguments)
        return call

    def submit(self, specs: Any, count: int, submitter: Any = None) -> List[int]:
        queue = self._submitter()
        for spec in specs:
            Hub.check(spec)
        if parent := self._parent(submitter):
            if submitter.step and submitter.step.decode() in parent.history.requests:
                return parent.history.requests[submitter.step.decode()]
            self._check_submitter(parent, submitter.detach, queue, specs)
        owner = self._owner(parent, submitter)
        if self.hooks and queue not in self._ready:
            queue._for_inline(self._await_hooks)(queue)
        # Nested jobs share one stack, and unlike a comprehension, map() adds no frame to it.
        ids = list(map(queue._for_inline(functools.partial(self._submit, queue, owner)), specs))
        if parent and submitter.step:
            parent.history.requests[submitter.step.decode()] = ids
        return ids

    def _parent(self, submitter: Any) -> Optional[Run]:
        """Return the job that a struct dtss_submitter names."""
        parent = None if submitter is None else self._running.get(submitter.fence)
        return parent if parent and parent.id == submitter.task else None

    def _owner(self, parent: Optional[Run], submitter: Any) -> Optional[Run]:
        """Return the job to which a submission is attached."""
        if parent and submitter.durable:
            parent.keeps_children = True
        return parent if parent and not submitter.detach and (submitter.durable or parent.parent) else None

    def _recipient(self, send: Any) -> Run:
        if send.task_key is None:
            return self._run(send.task).latest()
        queue = self._submitter()
        with self._lock:
            found = [run for run in self._runs.values() if queue._has_store_of(run.queue)
                     and (run.spec.key, run.spec.queue) == (send.task_key, send.queue)]
        if not found:
            raise Refused(c.DTSS_E_NOT_FOUND, f"no job has the key {send.task_key.decode()!r}")
        return found[-1].latest()

    def send(self, send: Any, submitter: Any) -> int:
        """Store the message, and run the recipient if it can continue."""
        run, parent = self._recipient(send), self._parent(submitter)
        step = submitter.step.decode() if parent and submitter.step else None
        key = None if send.key is None else send.key.decode()
        if key in run.history.keys or (parent and step in parent.history.requests):
            return run.id
        if run.view.ended:
            raise Refused(because(c.DTSS_E_STATE, "task_finished"), f"job {run.id} has already finished")
        run.history.post(send.name.decode(), ctypes.string_at(send.value, send.value_len), key)
        if parent and step:
            parent.history.requests[step] = [run.id]
        self._parked.wake()
        return run.id

    def _have_ended(self, ids: Sequence[int]) -> bool:
        return all(id not in self._runs or self._run(id).latest(("succeeded",)).view.ended for id in ids)

    def _ended_ns(self, ids: Sequence[int]) -> int:
        return max((self._run(id).latest(("succeeded",)).finished_ns for id in ids if id in self._runs), default=0)

    def _is_ready(self, run: Run) -> bool:
        """Whether a parked job can continue."""
        return run.history.is_satisfied() if run.started_ns else self._have_ended([id for id, _ in run.after])

    def _resume(self, run: Run) -> None:
        run.queue._for_inline(self._continue)(run)

    def _continue(self, run: Run) -> None:
        run.depth, run.backlog = 1, Backlog()
        run.after = self._dependencies(run)
        self._start_outermost(run)

    def skip_time(self, id: int, timeout: Optional[float], is_done: Callable[[], bool] = bool) -> bool:
        """
        Let time pass until a parked job has ended or is_done(), but no more than the timeout.

        Return False for any other job.
        """
        run = self._run(id)
        if run not in self._parked:
            return False
        self._parked.advance(timeout, lambda: run not in self._parked or is_done())
        if timeout is None and run in self._parked and not is_done():
            raise Error(f"job {id} would never finish: {self.why(id)[0]}, and no sleep or timeout is left "
                        "to skip; send the message before you wait for the result")
        return run in self._parked or run.view.ended

    @staticmethod
    def _key(queue: Queue, spec: Any) -> Tuple[Any, ...]:
        return queue.path or queue, spec.queue, spec.key, spec.flags & c.DTSS_SPEC_UNIQUE and spec.name

    def _known(self, queue: Queue, spec: Any) -> Optional[Run]:
        """Return the job that has the key of spec. A unique job gives up its key when it finishes or is cancelled."""
        known = self._keys.get(self._key(queue, spec))
        if known and spec.flags & c.DTSS_SPEC_UNIQUE and (known.view.ended or known.is_cancelled):
            return None
        return known

    def _check_submitter(self, parent: Run, detach: bool, queue: Queue, specs: Any) -> None:
        """Refuse the submissions of a job as a scheduler would."""
        for spec in specs:
            known = self._known(queue, spec)
            if known is None and parent.is_cancelled and not detach:
                raise Refused(because(c.DTSS_E_FENCED, "submitter_cancelled"),
                              f"job {parent.id} was cancelled; to submit its cleanup, use the option detach")
            if known is parent and spec.flags & c.DTSS_SPEC_UNIQUE and not spec.after_count:
                raise Refused(because(c.DTSS_E_STATE, "submits_itself"),
                              f"the unique job {parent.id} submits itself, which would add no job")

    def _await_hooks(self, queue: Queue) -> None:
        """Run the start hooks, or wait for the thread that does. A hook may submit a job, which then runs at once."""
        attempt = current()
        if _starting.get() is queue or (attempt and attempt._task.queue is queue and queue in self._started):
            return
        if not (self._hooks_lock.acquire(blocking=False) or self._loops.wait_for_hooks(self._hooks_lock)):
            return
        token = _starting.set(queue)
        try:
            if queue not in self._started:
                self._run_hooks(queue)
        finally:
            _starting.reset(token)
            self._hooks_lock.release()

    def _run_hooks(self, queue: Queue) -> None:
        self._started.append(queue)
        self._loops.choose(queue._lifecycle)
        try:
            queue._lifecycle.start(self._drive)
        except Error:
            self._started.remove(queue)
            raise
        self._ready.append(queue)

    def _submit(self, queue: Queue, parent: Optional[Run], spec: Any) -> int:
        if spec.image:
            raise Error(f"{self._name} cannot run containers; replace submit_container() with a mock in this test")
        if spec.name.decode() not in queue.tasks:
            raise Error(f"{self._name} cannot run the remote task {spec.name.decode()}; replace it with a mock")
        with self._lock:
            if known := self._known(queue, spec):
                _check_repeated(known, spec)
                return known.latest().id
            for dependency, when in after_of(spec):  # Refuse a missing one before the job exists.
                self._run(self._dependency(dependency, when))
            run = self._add(queue, spec)
            run.parent = parent
            if any(each.latest().is_cancelled for each in run.ancestors()):  # Its transaction has committed late.
                run.cancellation = PARENT_CANCELLED
            if spec.key:
                self._keys[self._key(queue, spec)] = run
        self._dispatch(run)
        return run.id

    def _add(self, queue: Queue, spec: Any) -> Run:
        with self._lock:
            history = History(self._have_ended, self._ended_ns)
            return self._runs.setdefault(id := next(self._ids), Run(id, queue, spec, history))

    def _dispatch(self, run: Run) -> None:
        attempt = current()
        parent = self._run(attempt.job) if attempt and attempt._host is self else None
        if parent:
            run.depth, run.backlog = parent.depth + 1, parent.backlog
        if run.depth > DEPTH_MAX and (run.spec.delay_ms or run.is_early):
            raise Error(f"delayed inline jobs cannot submit each other more than {DEPTH_MAX} levels deep")
        run.after = self._dependencies(run)
        unfinished = [self._run(id) for id, _ in run.after
                      if not self._run(id).view.ended and self._run(id) not in self._parked]
        if not all(each in run.backlog.waiting for each in unfinished):
            raise Error("an inline job cannot depend on a job that is still running, such as the one that submits it")
        run.backlog.submitted += 1
        if run.depth > DEPTH_MAX or unfinished:
            run.backlog.waiting.append(run)
        elif parent is None:
            self._start_outermost(run)
            self._parked.wake()
        else:
            self._start(run, run.queue, run.spec)
            self._keep(run)

    def _start_outermost(self, run: Run) -> None:
        backlog = run.backlog
        try:
            self._start(run, run.queue, run.spec)
            self._drain(backlog)
        finally:
            while backlog.waiting:
                self.runs.append(dropped := backlog.waiting.popleft())
                dropped.finish(CANCELLED)
            self._keep(run)

    def _keep(self, run: Run) -> None:
        """A job that has ended exists while it is in `runs`."""
        if run.view.ended:
            self.runs.append(run)

    def _drain(self, backlog: Backlog) -> None:
        """Run the jobs that were too deep. Each of them starts a new stack."""
        most = backlog.submitted - len(backlog.waiting) + DEEP_JOBS_MAX
        while backlog.waiting:
            if backlog.submitted - len(backlog.waiting) >= most:
                raise Error(f"inline jobs have submitted more than {DEEP_JOBS_MAX} jobs beyond {DEPTH_MAX} levels; "
                            "mock the condition that ends the chain")
            run = backlog.waiting.popleft()
            run.depth = 1
            self._start_waiting(run)

    def _start_waiting(self, run: Run) -> None:
        if not run.view.ended:  # It may have been cancelled.
            self._start(run, run.queue, run.spec)
        self._keep(run)

    def _dependency(self, id: int, when: str) -> int:
        """A retry replaces a dependency that has neither succeeded nor met its condition."""
        return self._run(id).latest(("succeeded", "failed") if when == "notok" else ("succeeded",)).id

    def _dependencies(self, run: Run) -> List[Dependency]:
        return [(self._dependency(id, when), when) for id, when in run.after]

    def _obstacles(self, after: List[Dependency]) -> List[Run]:
        """Return the dependencies that do not meet their conditions."""
        return [self._run(id) for id, when in after if when not in ("any", CONDITIONS.get(self._run(id).view.state))]

    def _start(self, run: Run, queue: Queue, spec: Any) -> None:
        if run.cancellation:
            run.finish(run.cancellation)
            return
        if any(self._run(id) in self._parked for id, _ in run.after):
            run.view = View("blocked", False, "none", 0, "", reason="waiting_for_dependency")
            self._parked.add(run)
            return
        if obstacles := self._obstacles(run.after):
            run.finish(View("skipped", True, "dependency", 0, "", reason="dependency",
                            culprit=obstacles[0].view.culprit or obstacles[0].id))
            return
        task, attempt = queue.tasks[spec.name.decode()], max(1, run.view.attempts)
        work = Work(run.id, run.id, 1, task.name, ctypes.string_at(spec.payload, spec.payload_len),
                    queue=spec.queue.decode(), tags=tuple(texts_of(spec.tags, spec.tag_count)),
                    headers=tuple(pairs_of(spec.headers, spec.header_count).items()), allow=spec.allow,
                    is_strict=bool(spec.strict), attempts_max=spec.retry.attempts_max, is_attached=bool(run.parent),
                    schedule=run.labels.get("schedule", ""), scheduled=run.labels.get("slot", ""))
        skips = itertools.count()
        if current() is None:  # A job may have redirected sys.stdout for itself.
            _capture.install()
        while True:
            run.killed, fence = False, next(self._fences)
            self._running[fence] = run
            run.output.begin_run(attempt)
            run.view, run.started_ns = View("running", False, "none", attempt, ""), time.time_ns()
            work = work._replace(fence=fence, attempt=attempt, history=run.next_history)
            outcome = InlineAttempt(self, task, work)._run(self._drive)
            run.end_run(outcome)
            if run.cancellation:
                run.finish(run.cancellation._replace(attempts=attempt))
                return
            if outcome.control == c.DTSS_CONTROL_SUSPEND:
                if self._suspend(run, skips):
                    return
                continue
            if outcome.control == c.DTSS_CONTROL_SNOOZE:
                run.snoozes += 1
                if run.snoozes < SNOOZES_MAX:
                    continue
                raise Error(f"job {run.id} ({task.name}) has snoozed {SNOOZES_MAX} times; {self._name} does not wait, "
                            "so mock the condition that the job waits for")
            run.failures += not (run.killed or outcome.succeeded)
            is_fatal = outcome.is_permanent or outcome.control == c.DTSS_CONTROL_FATAL
            if outcome.succeeded or (not run.killed and (is_fatal or run.failures >= spec.retry.attempts_max)):
                run.settle(outcome)
                return
            attempt += 1

    def _suspend(self, run: Run, skips: Iterator[int]) -> bool:
        """Park the job and return True, unless it can continue at once or only sleeps."""
        history = run.history
        run.snoozes += 1
        if history.is_satisfied():
            return False
        if self.skip_sleeps and history.reason() == "sleeping":
            if next(skips) == SKIPS_MAX:
                run.finish(CANCELLED)
                raise endless(run)
            history.advance(history.next_deadline_ms() or 0)
            return False
        run.view = View("delayed", False, "none", run.view.attempts, "", reason=history.reason())
        self._parked.add(run)
        return True

    def _drive(self, coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
        return self._loops.drive(coroutine, job, stopping, self._run(job).depth == 1 if job else False)

    def close(self) -> None:
        self._ready.clear()
        while self._started:
            self._started.pop()._lifecycle.stop(self._drive)

    def _run(self, id: int) -> Run:
        if (run := self._runs.get(id)) is None:
            raise Refused(c.DTSS_E_NOT_FOUND)
        return run

    def task(self, id: int, wait_ms: int = 0) -> View:
        if wait_ms and not self._run(id).view.ended and self._run(id) not in self._parked:
            time.sleep(wait_ms / 1000)  # Another thread is running the job.
        return self._run(id).view._replace(id=id)

    task_with_result = task

    def result(self, id: int) -> Optional[bytes]:
        return self._run(id).result

    def output(self, id: int, attempt: int, stream: int) -> bytes:
        return self._run(id).output.text(stream)

    def values(self, id: int, cursor: Cursor, wait_ms: int) -> Page:
        run = self._run(id)
        if wait_ms and not run.output.page(cursor, run.view.ended).has_news():
            time.sleep(min(wait_ms / 1000, VALUES_POLL_S))  # Another thread is running the job.
        return run.output.page(cursor, run.view.ended)

    def why(self, id: int) -> Tuple[str, str]:
        run = self._run(id)
        if run in self._parked:
            return "it is " + (run.history.describe() if run.started_ns else "waiting for its dependencies"), ""
        return f"the task has ended: {run.view.state}", ""

    def wait_conflict(self, id: int, waiter: int, fence: int) -> str:
        """A job at the greatest depth can still wait for one that it has submitted, which then runs at once."""
        run = self._run(id)
        if run in self._parked:  # The caller's timeout has passed.
            return ""
        is_ready = run in run.backlog.waiting and all(self._run(each).view.ended for each, _ in run.after)
        if is_ready and self._running[fence].depth <= DEPTH_MAX:
            run.backlog.waiting.remove(run)
            run.queue._for_inline(self._start_waiting)(run)
            return ""
        return f"{self._name} cannot let job {waiter} wait for job {id}, which has not finished"

    def eta(self, id: int) -> Any:
        raise Error(f"{self._name} makes no estimates; use an in-memory queue, dtss.open(), in this test")

    def cancel(self, id: int) -> None:
        """A scheduler refuses this for a finished job, but there the job might still be waiting."""
        if not self._cancel_tree(self._run(id)):
            log.warning("dtss: job %d cannot be cancelled, because %s has already finished it", id, self._name)

    def _cancel_tree(self, root: Run) -> bool:
        """Cancel the job and its attached descendants. Return False if all of them have finished."""
        with self._lock:
            unfinished = [run for run in self._runs.values() if not run.view.ended
                          and (run is root or any(each.id in root.names for each in run.ancestors()))]
        if not unfinished:
            return False
        root.cancellation = root.cancellation or CANCELLED
        for run in unfinished:
            run.cancellation = run.cancellation or PARENT_CANCELLED
            if run.view.state != "running":
                run.finish(run.cancellation._replace(attempts=run.view.attempts))
                if self._parked.take(run):
                    self._keep(run)
        self._parked.wake()
        return True

    def remove(self, id: int) -> None:
        """The job stays in `runs`, and so keeps its key, as it does in a scheduler."""
        with self._lock:
            run = self._run(id)
            for each in self._runs.values():
                if each.needs(run):
                    raise Refused(c.DTSS_E_CONFLICT, f"job {each.id} ({each.view.state}) depends on job {id} and could "
                                                     f"not be retried without it; remove job {each.id} first")
            may_lead_to_result = run.view.state == "succeeded" or run.view.retried_by
            if may_lead_to_result and (earlier := self._earlier_success(run)):
                raise Refused(c.DTSS_E_CONFLICT, f"job {earlier.id} would report its older result without its retry, "
                                                 f"job {id}; remove job {earlier.id} first")
            del self._runs[id]

    def _earlier_success(self, run: Run) -> Optional[Run]:
        """Return the latest succeeded try from which a reader can reach this one."""
        for each in self._runs.values():
            if each.replacement is run:
                return each if each.view.state == "succeeded" else self._earlier_success(each)
        return None

    def promote(self, id: int) -> None:
        self._run(id)

    def retry(self, id: int) -> int:
        run = self._run(id)
        if run.view.retried_by:
            return self._run(run.latest().id).id
        return run.queue._for_inline(self._retry_with_dependents)(run)

    def _retry_with_dependents(self, run: Run) -> int:
        """Retry the job, and then the jobs that were skipped after it, one level of dependents at a time."""
        is_cancelled = run.view.state == "cancelled"
        with self._lock:
            skipped = [each for each in self._runs.values() if each.view.state == "skipped"]
            descendants = [each for each in self._runs.values() if is_cancelled and each.resumes_with(run)]
        descendants.sort(key=lambda each: (-len(list(each.ancestors())), min(each.names)))
        retries = self._retry(*descendants, run)
        while followers := [each for each in skipped if self._follows(each, retries)]:
            retries.update(*map(self._retry, followers))
        return run.view.retried_by

    def _follows(self, run: Run, retries: Set[int]) -> bool:
        """Whether a skipped job runs again: the cause was retried, and only these retries can still stop the job."""
        needed = [run.view.culprit, *(id for id, _ in run.after)]
        if run.view.retried_by or not all(id in self._runs for id in needed):
            return False
        cause, after = self._run(run.view.culprit).view, self._dependencies(run)
        if not cause.retried_by or cause.state == "succeeded":
            return False
        return any(id in retries for id, _ in after) and all(each.id in retries for each in self._obstacles(after))

    def _retry(self, *runs: Run) -> Set[int]:
        """Create all retries before one runs, because a job below a cancelled one cannot submit."""
        retries = [self._replace(run) for run in runs]
        for new in retries:
            self._dispatch(new)
        return {new.id for new in retries}

    def _replace(self, run: Run) -> Run:
        new = self._add(run.queue, run.spec)
        new.not_before_ns, new.parent = 0, run.parent
        new.names |= run.names
        if run.view.state == "succeeded":
            new.history = run.history.for_repetition()
        else:
            new.history, new.done = run.history, set(run.done)
        new.after, new.met = ([], run.after + run.met) if run.started_ns else (run.after, run.met)
        run.view, run.replacement = run.view._replace(retried_by=new.id), new
        return new

    def describe(self, id: int, convert: Callable[[Any], Any]) -> Any:
        return convert(self._run(id).entry())

    def find(self, query: Any, cell: int, missing: Any, convert: Callable[[Any], Any]) -> List[Any]:
        with self._lock:
            found = [convert(run.entry()) for run in self._runs.values() if cell <= 0 and run.matches(query)][::-1]
        query.after = 0
        return found

    def _ask(self, *arguments: Any) -> int:
        """There is no history of attempts, so callers behave as if the scheduler did not respond."""
        return int(c.DTSS_E_UNSUPPORTED)

    def group(self, name: str) -> List[int]:
        states = [run.view.state for run in list(self.runs) if run.labels.get("group") == name]
        return [len(states)] + [states.count(c.STATES[state]) for state in range(1, len(c.STATES))]

    def journal(self, work: Work) -> Journal:
        run = self._run(work.task)
        return InlineJournal(run.history, functools.partial(self._store, run))

    def _store(self, run: Run, records: Sequence[Record]) -> None:
        run.history.store(records)

    def connection(self) -> Hub:
        return cast(Hub, self)

    def stopping(self, work: Work) -> bool:
        return self._run(work.task).is_cancelled

    must_stop = stopping

    def lacks_worker(self, job: object) -> bool:
        return False

    def stop_reason(self, work: Work) -> StopReason:
        return "cancel"

    def note(self, fence: int, text: str) -> None:
        if run := self._running.get(fence):
            run.notes += text + "\n"

    def log(self, work: Work, stream: int, data: bytes) -> None:
        if run := self._runs.get(work.task):
            run.output.log(stream, data)

    def emit(self, work: Work, value: bytes) -> int:
        return self._run(work.task).output.emit(value)

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> None:
        self._running[fence].progress[:] = [report]

    def begin_wait(self, fence: int, job: int) -> None:
        pass

    end_wait = begin_wait

    def resume(self, fence: int, force: bool) -> bool:
        return True


def _check_repeated(run: Run, spec: Any) -> None:
    """Let a real scheduler decide whether a key conflicts. It lacks the dependencies, so the payload covers them."""
    with closing(Hub(None, None, None, Files())) as hub:
        for each in run.spec, spec:
            after = [(each.after[i].task, each.after_when[i] if each.after_when else 0)
                     for i in range(each.after_count)]
            made = spec_from(each, hashlib.sha256(repr(after).encode() + payload_of(each)).digest())
            made[0].after_count, made[0].after_when = 0, None
            try:
                hub.submit(made, 1)
            except Refused as error:
                raise Refused(error.code, f"key: job {run.id} has this key, but other arguments or options") from None
