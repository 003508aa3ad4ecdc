# SPDX-License-Identifier: MIT
"""Runs each job when it is submitted, for dtss.open(inline=True) and for the pytest fixture dtss_inline."""
from __future__ import annotations

import ctypes
import hashlib
import importlib
import itertools
import sys
import threading
import time
from collections import deque
from contextlib import closing
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Dict, List, MutableSequence, Optional, Set, Tuple, cast
from weakref import WeakValueDictionary

from . import _declared as c
from . import _loop
from ._access import Files
from ._attempt import Attempt, current
from ._exceptions import Error, Refused, StopReason
from ._info import STATES
from ._inline_schedules import InlineSchedules
from ._library import cut
from ._native import Hub
from ._records import Outcome, View, Work
from ._spec import AFTER_WHEN, pairs_of, payload_of, spec_from, texts_of
from ._warnings import NUMBERS

if TYPE_CHECKING:
    from . import Queue

SNOOZES_MAX = 10_000
REASONS = {code: number for number, code in c.REASONS.items()}
KEPT_MAX = 10_000  # finished jobs of a queue
DEPTH_MAX = 50  # jobs that have submitted each other and share one stack


class Run:
    """The outcome and the stored steps of one job."""

    def __init__(self, id: int, queue: Queue, spec: Any) -> None:
        self.id, self.queue, self.spec, self.labels = id, queue, spec, pairs_of(spec.labels, spec.label_count)
        self.created_ns, self.snoozes, self.failures = time.time_ns(), 0, 0
        self.progress: List[Tuple[int, int, bytes]] = []
        self.view, self.result = View("running", False, "none", 0, ""), None  # type: View, Optional[bytes]
        self.steps: Dict[str, bytes] = {}
        self.done: Set[str] = set()  # steps whose first kill is over
        self.killed, self.depth = False, 1
        self.warnings: Tuple[Tuple[str, str], ...] = ()  # as in an Outcome

    def entry(self) -> Any:
        """Return the job as a struct hub_entry."""
        task = c.hub_task(id=self.id, state=STATES[self.view.state], attempts=self.view.attempts, snoozes=self.snoozes,
                          detail=cut(self.view.detail, c.DTSS_DETAIL_LEN_MAX), retried_by=self.view.retried_by,
                          created_ns=self.created_ns, reason=REASONS[self.view.reason or "running"])
        if self.progress and not self.view.ended:
            task.has_progress, (task.done, task.total, task.progress) = 1, self.progress[-1]
        stored = c.hub_warnings(len(self.warnings))
        for entry, (code, detail) in zip(stored.all, self.warnings):
            entry.reason, entry.subject = NUMBERS[code], c.DTSS_SUBJECT_ATTEMPT
            entry.message = cut(f"job {self.id}: {code}: {detail}", c.DTSS_WARNING_LEN_MAX)
        return c.hub_entry(task, ctypes.pointer(self.spec), failures=self.failures, warnings=ctypes.pointer(stored))

    def matches(self, query: Any) -> bool:
        return bool((not query.states or query.states >> STATES[self.view.state] & 1)
                    and query.queue in (None, self.spec.queue) and query.name in (None, self.spec.name)
                    and not query.flags & (c.DTSS_FIND_NOT_RETRIED if self.view.retried_by else c.DTSS_FIND_RETRIED)
                    and (not query.after or self.id < query.after))


class InterruptibleAttempt(Attempt):
    def _failure(self, error: BaseException) -> Outcome:
        if isinstance(error, KeyboardInterrupt) and self._task.queue._is_inline:
            raise error  # Ctrl-C is meant for the program that has submitted the job.
        return super()._failure(error)


class InlineHub:
    """Stands in for a queue's Hub, and is the Host of its attempts. submitter() returns the caller's queue."""

    _name = "an inline queue"

    def __init__(self, submitter: Callable[[], Queue]) -> None:
        self.hooks, self._submitter = True, submitter
        self._started: List[Queue] = []  # Their start hooks have run.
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

    def submit(self, specs: Any, count: int) -> List[int]:
        queue = self._submitter()
        for spec in specs:
            Hub.check(spec)
        if self.hooks and queue not in self._started:
            self._started.append(queue)  # A hook may submit a job.
            try:
                queue._lifecycle.start(self._drive)
            except Error:
                self._started.remove(queue)
                raise
        return [self._submit(queue, spec) for spec in specs]

    def _submit(self, queue: Queue, spec: Any) -> int:
        if spec.image:
            raise Error(f"{self._name} cannot run containers; replace submit_container() with a mock in this test")
        if spec.name.decode() not in queue.tasks:
            raise Error(f"{self._name} cannot run the remote task {spec.name.decode()}; replace it with a mock")
        unique = spec.flags & c.DTSS_SPEC_UNIQUE
        key = queue.path or queue, spec.queue, spec.key, unique and spec.name
        with self._lock:
            if (known := self._keys.get(key)) and not (unique and known.view.ended):
                _check_repeated(known, spec)
                return known.id
            run = self._add(queue, spec)
            if spec.key:
                self._keys[key] = run
        self._dispatch(run)
        return run.id

    def _add(self, queue: Queue, spec: Any) -> Run:
        with self._lock:
            return self._runs.setdefault(id := next(self._ids), Run(id, queue, spec))

    def _dispatch(self, run: Run) -> None:
        if (parent := current()) and parent._host is self:
            run.depth += self._run(parent.job).depth
        if run.depth > DEPTH_MAX:
            raise Error(f"inline jobs cannot submit each other more than {DEPTH_MAX} levels deep")
        if not all(self._run(after.task).view.ended for after in run.spec.after[:run.spec.after_count]):
            raise Error("an inline job cannot depend on a job that is still running, such as the one that submits it")
        self._start(run, run.queue, run.spec)
        self.runs.append(run)

    def _start(self, run: Run, queue: Queue, spec: Any) -> None:
        for index, after in enumerate(spec.after[:spec.after_count]):
            dependency, when = queue.job(after.task)._view(), spec.after_when[index] if spec.after_when else 0
            if AFTER_WHEN[when] != "any" and dependency.state != ("failed" if when else "succeeded"):
                run.view = View("skipped", True, "dependency", 0, "", culprit=dependency.culprit or dependency.id,
                                reason="dependency")
                return
        task, attempt = queue.tasks[spec.name.decode()], 1
        work = Work(run.id, run.id, 1, task.name, ctypes.string_at(spec.payload, spec.payload_len),
                    queue=spec.queue.decode(), tags=tuple(texts_of(spec.tags, spec.tag_count)),
                    headers=tuple(pairs_of(spec.headers, spec.header_count).items()), allow=spec.allow,
                    is_strict=bool(spec.strict), attempts_max=spec.retry.attempts_max,
                    schedule=run.labels.get("schedule", ""), scheduled=run.labels.get("slot", ""))
        while True:
            run.killed, fence = False, next(self._fences)
            self._running[fence] = run
            outcome = InterruptibleAttempt(self, task, work._replace(fence=fence, attempt=attempt))._run(self._drive)
            if outcome.control == c.DTSS_CONTROL_SNOOZE:
                run.snoozes += 1
                if run.snoozes < SNOOZES_MAX:
                    continue
                raise Error(f"job {run.id} ({task.name}) has snoozed {SNOOZES_MAX} times; {self._name} does not wait, "
                            "so mock the condition that the job waits for")
            run.failures += not (run.killed or outcome.succeeded)
            is_fatal = outcome.is_permanent or outcome.control == c.DTSS_CONTROL_FATAL
            if outcome.succeeded or (not run.killed and (is_fatal or run.failures >= spec.retry.attempts_max)):
                run.view = View("succeeded" if outcome.succeeded else "failed", True, "exit", attempt, outcome.detail,
                                reason="succeeded" if outcome.succeeded else "exit", control=outcome.control)
                if outcome.succeeded and outcome.warnings and spec.strict:
                    run.view = View("failed", True, "exit", attempt, "", reason="strict")
                run.view = run.view._replace(has_warnings=bool(outcome.warnings))
                run.result, run.warnings = outcome.result, outcome.warnings
                return
            run.view = View("running", False, "none", attempt, "")
            attempt += 1

    def _drive(self, coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
        import asyncio
        if "django.db" in sys.modules and asyncio._get_running_loop() is None:
            return _drive_for_django(coroutine, job, stopping)
        return _loop.run(coroutine, job, stopping)

    def close(self) -> None:
        while self._started:
            self._started.pop()._lifecycle.stop(self._drive)

    def _run(self, id: int) -> Run:
        if (run := self._runs.get(id)) is None:
            raise Refused(c.DTSS_E_NOT_FOUND)
        return run

    def task(self, id: int, wait_ms: int = 0) -> View:
        if wait_ms and not self._run(id).view.ended:
            time.sleep(wait_ms / 1000)  # Another thread is running the job.
        return self._run(id).view._replace(id=id)

    task_with_result = task

    def result(self, id: int) -> Optional[bytes]:
        return self._run(id).result

    def why(self, id: int) -> Tuple[str, str]:
        return f"the task has ended: {self._run(id).view.state}", ""

    def wait_conflict(self, id: int, waiter: int, fence: int) -> str:
        return f"{self._name} cannot let job {waiter} wait for job {id}, which has not finished"

    def eta(self, id: int) -> Any:
        raise Error(f"{self._name} makes no estimates; use an in-memory queue, dtss.open(), in this test")

    def cancel(self, id: int) -> None:
        self._run(id)

    promote = cancel

    def retry(self, id: int) -> int:
        run = self._run(id)
        new = self._add(run.queue, run.spec)
        run.view = run.view._replace(retried_by=new.id)
        self._dispatch(new)
        return new.id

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

    def steps(self, work: Work) -> List[Tuple[str, bytes]]:
        return list(self._run(work.task).steps.items())

    def record(self, work: Work, steps: List[Tuple[str, bytes]], offset: int) -> int:
        self._run(work.task).steps.update(steps[-1:])
        return offset

    def connection(self) -> Hub:
        return cast(Hub, self)

    def stopping(self, job: object) -> bool:
        return False

    must_stop = lacks_worker = stopping

    def stop_reason(self, work: Work) -> StopReason:
        return "cancel"

    def note(self, fence: int, text: str) -> None:
        """There is no stored output, and the caller logs its warnings."""

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> bool:
        self._running[fence].progress[:] = [report]
        return True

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


def _drive_for_django(coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
    """Under async_to_sync(), the job's queries run in the test's thread, and so in the test's transaction."""
    async def run() -> Any:
        # Before 3.8, asgiref cannot find the test's thread from the shared loop.
        if _loop.current() or tuple(map(int, sys.modules["asgiref"].__version__.split(".")[:2])) < (3, 8):
            return await coroutine
        return _loop.run(coroutine, job, stopping)
    return importlib.import_module("asgiref.sync").async_to_sync(run)()
