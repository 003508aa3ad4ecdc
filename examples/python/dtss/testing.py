# SPDX-License-Identifier: MIT
"""
The pytest fixture dtss_inline, which runs each job in the test's own thread as soon as it is submitted.

    def test_resize(dtss_inline):
        assert resize.submit("a.png", 200).result() == "a-200.png"

Arguments, results and step values are converted to JSON and back, as in production. Retries and snoozes take no time.

Set dtss_inline.kill = True to simulate crashes. Each job is then killed twice at each step: once after the step has run
but before its result is stored, and once after the result is stored.

Set dtss_inline.hooks = True to run a queue's start hooks before its first job, and its stop hooks after the test.

A step that is replayed with different arguments, or that cannot be recorded, causes a StepWarning.
"""
from __future__ import annotations

import asyncio
import ctypes
import functools
import hashlib
import importlib
import sqlite3
import sys
import threading
import time
import uuid
import warnings
from contextlib import closing, suppress
from typing import Any, Callable, Coroutine, Dict, Iterator, List, Optional, Set, Tuple, cast

import pytest

from . import Queue, Task, Uncommitted
from . import _declared as c
from . import _async_tx, _loop
from ._access import Files
from ._attempt import Attempt
from ._info import STATES
from ._native import Error, Hub, Refused, StopReason, View, Work, cut
from ._postgres import REF_LABEL, Row, _Reader, commit_probe, driver_of
from ._row_check import check_row
from ._spec import AFTER_WHEN, Packed, pairs_of, payload_of, spec_from, texts_of
from ._warnings import NUMBERS

SNOOZES_MAX = 10_000
REASONS = {code: number for number, code in c.REASONS.items()}


class Killed(BaseException):
    """Simulates kill -9. A task must not catch it."""


class StepWarning(UserWarning):
    """A step was replayed with different arguments or could not be recorded."""


class Run:
    """The outcome and the stored steps of one job."""

    def __init__(self, id: int, queue: Queue, spec: Any) -> None:
        self.id, self.queue, self.spec, self.labels = id, queue, spec, pairs_of(spec.labels, spec.label_count)
        self.created_ns, self.snoozes, self.failures = time.time_ns(), 0, 0
        self.progress: List[Tuple[int, int, bytes]] = []
        self.view, self.result = View("running", False, "none", 0, ""), None  # type: View, Optional[bytes]
        self.steps: Dict[str, bytes] = {}
        self.done: Set[str] = set()  # steps whose first kill is over
        self.killed = False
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


class Inline:
    """The value of the dtss_inline fixture. It replaces the scheduler connection of every queue."""

    def __init__(self) -> None:
        self.kill = self.hooks = False
        self._started: List[Queue] = []  # Their start hooks have run.
        self.runs: List[Run] = []
        self._keys: Dict[Tuple[Any, ...], int] = {}
        self._refs: Dict[str, Callable[[], Optional[int]]] = {}
        self._later: List[Callable[[], int]] = []
        self._queue = threading.local()
        self._notes: List[str] = []
        self._fence = 0
        self._running: Dict[int, Run] = {}  # by fencing token
        self._loop: Optional[asyncio.AbstractEventLoop] = None

    def of(self, queue: Queue) -> Inline:
        self._queue.now = queue
        return self

    def submit(self, specs: Any, count: int) -> List[int]:
        for spec in specs:
            Hub.check(spec)
        if self.hooks and (queue := self._queue.now) not in self._started:
            self._started.append(queue)  # A hook may submit a job.
            try:
                queue._lifecycle.start(self._drive)
            except Error:
                self._started.remove(queue)
                raise
            self.of(queue)
        return [self._submit(spec) for spec in specs]

    def _submit(self, spec: Any) -> int:
        if spec.image:
            raise Error("dtss_inline cannot run containers; replace submit_container() with a mock in this test")
        if spec.name.decode() not in self._queue.now.tasks:
            raise Error(f"dtss_inline cannot run the remote task {spec.name.decode()}; replace it with a mock")
        unique = spec.flags & c.DTSS_SPEC_UNIQUE
        key = self._queue.now.path or self._queue.now, spec.queue, spec.key, unique and spec.name
        if key in self._keys and not (unique and self._run(self._keys[key]).view.ended):
            _check_repeated(self._run(self._keys[key]), spec)
            return self._keys[key]
        if spec.key:
            self._keys[key] = len(self.runs) + 1
        return self._start(self._queue.now, spec)

    def _start(self, queue: Queue, spec: Any) -> int:
        run = Run(len(self.runs) + 1, queue, spec)
        self.runs.append(run)
        for index, after in enumerate(spec.after[:spec.after_count]):
            dependency, when = queue.job(after.task)._view(), spec.after_when[index] if spec.after_when else 0
            if AFTER_WHEN[when] != "any" and dependency.state != ("failed" if when else "succeeded"):
                run.view = View("skipped", True, "dependency", 0, "", culprit=dependency.culprit or dependency.id,
                                reason="dependency")
                return run.id
        self._work(run, queue.tasks[spec.name.decode()], spec)
        return run.id

    def _work(self, run: Run, task: Task[Any, Any], spec: Any) -> None:
        work = Work(run.id, run.id, 1, task.name, ctypes.string_at(spec.payload, spec.payload_len),
                    queue=spec.queue.decode(), tags=tuple(texts_of(spec.tags, spec.tag_count)),
                    headers=tuple(pairs_of(spec.headers, spec.header_count).items()), allow=spec.allow,
                    is_strict=bool(spec.strict), attempts_max=spec.retry.attempts_max)
        failed, attempt = 0, 1
        while True:
            run.killed, self._fence = False, self._fence + 1
            self._running[self._fence] = run
            outcome = Attempt(self, task, work._replace(fence=self._fence, attempt=attempt))._run(self._drive)
            while self._notes:
                warnings.warn(f"job {run.id} ({task.name}): {self._notes.pop(0)}", StepWarning, stacklevel=2)
            if outcome.control == c.DTSS_CONTROL_SNOOZE:
                run.snoozes += 1
                if run.snoozes < SNOOZES_MAX:
                    continue
                raise Error(f"job {run.id} ({task.name}) has snoozed {SNOOZES_MAX} times; dtss_inline does not wait, "
                            "so mock the condition that the job waits for")
            run.failures = failed = failed + (not run.killed)
            final = outcome.is_permanent or outcome.control == c.DTSS_CONTROL_FATAL or failed >= spec.retry.attempts_max
            if outcome.succeeded or (final and not run.killed):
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
        """The async jobs of a test share one event loop. A thread that is running a loop cannot run another."""
        self._loop = self._loop or asyncio.new_event_loop()
        if self._loop.is_running() or asyncio._get_running_loop() is not None:
            return _loop.run(coroutine, job, stopping)
        if "django.db" in sys.modules:
            return _drive_for_django(coroutine, job, stopping)
        return self._loop.run_until_complete(coroutine)

    def close(self) -> None:
        while self._started:
            self._started.pop()._lifecycle.stop(self._drive)
        if self._loop is not None:
            for task in asyncio.all_tasks(self._loop):
                task.cancel()
            self._loop.run_until_complete(self._loop.shutdown_asyncgens())
            self._loop.close()
            self._loop = None

    def _run(self, id: int) -> Run:
        if not 1 <= id <= len(self.runs):
            raise Refused(c.DTSS_E_NOT_FOUND)
        return self.runs[id - 1]

    def task(self, id: int, wait_ms: int = 0) -> View:
        return self._run(id).view._replace(id=id)

    task_with_result = task

    def result(self, id: int) -> Optional[bytes]:
        return self._run(id).result

    def why(self, id: int) -> Tuple[str, str]:
        return f"the task has ended: {self._run(id).view.state}", ""

    def lacks_worker(self, id: int) -> bool:
        return False

    def eta(self, id: int) -> Any:
        raise Error("dtss_inline makes no estimates; use an in-memory queue, dtss.open(), in this test")

    def cancel(self, id: int) -> None:
        self._run(id)

    def promote(self, id: int) -> None:
        self._run(id)

    def retry(self, id: int) -> int:
        run = self._run(id)
        run.view = run.view._replace(retried_by=len(self.runs) + 1)
        return self._start(run.queue, run.spec)

    def describe(self, id: int, convert: Callable[[Any], Any]) -> Any:
        return convert(self._run(id).entry())

    def find(self, query: Any, cell: int, missing: Any, convert: Callable[[Any], Any]) -> List[Any]:
        found = [convert(run.entry()) for run in reversed(self.runs) if cell <= 0 and run.matches(query)]
        query.after = 0
        return found

    def queue_list(self, *arguments: Any) -> Any:
        raise Error("dtss_inline has no queue settings or limits; use an in-memory queue, dtss.open(), in this test")

    limit_list = queue_set = limit_set = queue_list

    def _ask(self, *arguments: Any) -> int:
        """There is no history of attempts, so callers behave as if the scheduler did not respond."""
        return int(c.DTSS_E_UNSUPPORTED)

    def group(self, name: str) -> List[int]:
        states = [run.view.state for run in self.runs if run.labels.get("group") == name]
        return [len(states)] + [states.count(c.STATES[state]) for state in range(1, len(c.STATES))]

    def steps(self, work: Work) -> List[Tuple[str, bytes]]:
        return list(self._run(work.task).steps.items())

    def record(self, work: Work, steps: List[Tuple[str, bytes]], offset: int) -> int:
        run, (name, value) = self._run(work.task), steps[-1]
        again = name in run.done
        if again or not self.kill:
            run.steps[name] = value
        run.done.add(name)
        if self.kill:
            run.killed = True
            raise Killed(name)
        return offset

    def connection(self) -> Hub:
        return cast(Hub, self)

    def stopping(self, work: Work) -> bool:
        return False

    must_stop = stopping

    def stop_reason(self, work: Work) -> StopReason:
        return "cancel"

    def note(self, fence: int, text: str) -> None:
        self._notes.append(text)

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> bool:
        self._running[fence].progress[:] = [report]
        return True

    def begin_wait(self, fence: int, job: int) -> None:
        pass

    def end_wait(self, fence: int, job: int) -> None:
        pass

    def resume(self, fence: int, force: bool) -> bool:
        return True

    def later(self, task: Task[Any, Any], tx: Any, call: Packed, group: Optional[str] = None) -> Row:
        """Simulate the outbox: once tx has committed, the job runs when it is queried or when work() is called."""
        made = task._row_spec(call, group, lambda job: str(id(job)) if callable(getattr(job, "_id", 0)) else None)
        check_row(made)
        linked = functools.partial(task._linked, made, call, group)
        if hasattr(tx, "postpone"):  # a transaction of dtss.django
            row: Row = tx.postpone(made, lambda: task._submit(linked()))
            return row if getattr(task.queue, "on_commit") else self._row(row)
        committed = (tx.committed if isinstance(tx, _AsyncProbe) else
                     commit_probe(tx) if driver_of(tx) else _sqlite_commit_probe(tx))

        @functools.lru_cache(maxsize=None)
        def job_id() -> int:
            if committed():
                specs = linked()
                return self.of(task.queue).submit(specs, 1)[0]
            raise Uncommitted()

        self._later.append(job_id)
        return self._row(job_id)

    def _row(self, job_id: Callable[[], Optional[int]]) -> Row:
        ref = f"row-{uuid.uuid4().hex}"
        self._refs[ref] = job_id
        return Row(job_id, lambda: ref)

    def id_of(self, ref: str) -> Optional[int]:
        if ref in self._refs:
            return self._refs[ref]()
        for run in self.runs:
            if run.labels.get(REF_LABEL) == ref:
                return run.id
        raise Uncommitted()

    def work(self) -> None:
        for job_id in self._later:
            with suppress(Uncommitted):
                job_id()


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


def _sqlite_commit_probe(tx: sqlite3.Connection) -> Callable[[], bool]:
    """Return a function that reports whether the current transaction has committed."""
    ref = uuid.uuid4().hex
    tx.execute("CREATE TEMP TABLE IF NOT EXISTS dtss_inline(ref TEXT)")
    tx.execute("INSERT INTO dtss_inline VALUES (?)", (ref,))

    def committed() -> bool:
        with suppress(sqlite3.OperationalError):  # A rollback may have taken the table with it.
            if not tx.in_transaction:
                return bool(tx.execute("SELECT 1 FROM dtss_inline WHERE ref = ?", (ref,)).fetchall())
        return False
    return committed


class _AsyncProbe:
    """Stands in for an async connection. It needs no event loop to tell whether the transaction has committed."""

    def __init__(self, connection: Any, driver: Any, transaction: int) -> None:
        self.transaction, self.outcomes = transaction, []  # type: int, List[bool]
        self.reader = _Reader(driver, "none", sys.modules["psycopg"]) if connection is None else None
        if connection is not None:
            listen, sync = sys.modules["sqlalchemy.event"].listen, connection.sync_connection
            savepoint = sync.get_nested_transaction()
            listen(sync, "commit", lambda *_: self.outcomes.append(True))
            listen(sync, "rollback", lambda *_: self.outcomes.append(False))
            listen(sync, "rollback_savepoint",
                   lambda *_: self.outcomes.append(False) if sync.get_nested_transaction() is savepoint else None)

    def committed(self) -> bool:
        if self.reader is None:
            return self.outcomes[:1] == [True]
        with closing(self.reader):
            return self.reader.select("SELECT txid_status(%s::bigint)", self.transaction) == ("committed",)


async def _submit_async(outboxes: Any, tx: Any, submit_with: Callable[[Any], Any]) -> Any:
    connection, driver = await _async_tx.begin(tx)
    transaction, = (0,) if connection else await _async_tx.first_row(None, driver, "SELECT txid_current()")
    return submit_with(_AsyncProbe(connection, driver, transaction))


@pytest.fixture(autouse=True)
def _dtss_empty_django_queue() -> Iterator[None]:
    """A test that is not one of Django's test cases must not leave jobs in the project's in-memory queue either."""
    yield
    if testing := sys.modules.get("dtss.django._testing"):
        testing.empty_queue()


@pytest.fixture
def dtss_inline(monkeypatch: pytest.MonkeyPatch) -> Iterator[Inline]:
    """Run each job in the test's own thread as soon as it is submitted."""
    inline = Inline()
    monkeypatch.setattr(Queue, "_hub", property(inline.of))
    monkeypatch.setattr(Queue, "_join", lambda queue: inline.of(queue))
    monkeypatch.setattr(Queue, "work", lambda *args, **options: inline.work())
    monkeypatch.setattr(Queue, "_id_of", lambda queue, ref: inline.id_of(ref))
    monkeypatch.setattr(Task, "_insert", lambda *args: inline.later(*args))
    monkeypatch.setattr(_async_tx, "submit", _submit_async)
    yield inline
    inline.close()
