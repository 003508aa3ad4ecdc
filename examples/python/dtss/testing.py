# SPDX-License-Identifier: MIT
"""
The pytest fixture dtss_inline, which runs each job in the test's own thread as soon as it is submitted.

    def test_resize(dtss_inline):
        assert resize.submit("a.png", 200).result() == "a-200.png"

Arguments, results and step values are converted to JSON and back, as in production. Retries happen without delay.

Set dtss_inline.kill = True to simulate crashes. Each job is then killed twice at each step: once after the step has run
but before its result is stored, and once after the result is stored.

A step that is replayed with different arguments, or that cannot be recorded, causes a StepWarning.
"""
from __future__ import annotations

import asyncio
import ctypes
import functools
import sqlite3
import threading
import uuid
import warnings
from contextlib import suppress
from typing import Any, Callable, Coroutine, Dict, Iterator, List, Optional, Set, Tuple, cast

import pytest

from . import Queue, Task, Uncommitted
from . import _declared as c
from . import _loop
from ._attempt import Attempt
from ._native import Error, Hub, Refused, View, Work
from ._postgres import commit_probe, driver_of


class Killed(BaseException):
    """Simulates kill -9. A task must not catch it."""


class StepWarning(UserWarning):
    """A step was replayed with different arguments or could not be recorded."""


class Run:
    """The outcome and the stored steps of one job."""

    def __init__(self, id: int, group: str) -> None:
        self.id, self.group = id, group
        self.view, self.result = View("running", False, "none", 0, ""), None  # type: View, Optional[bytes]
        self.steps: Dict[str, bytes] = {}
        self.done: Set[str] = set()  # steps whose first kill is over
        self.killed = False


class Inline:
    """The value of the dtss_inline fixture. It replaces the scheduler connection of every queue."""

    def __init__(self) -> None:
        self.kill = False
        self.runs: List[Run] = []
        self._keys: Dict[str, int] = {}
        self._later: List[Callable[[], int]] = []
        self._queue = threading.local()
        self._notes: List[str] = []
        self._loop: Optional[asyncio.AbstractEventLoop] = None

    def of(self, queue: Queue) -> Inline:
        self._queue.now = queue
        return self

    def submit(self, specs: Any, count: int) -> List[int]:
        return [self._submit(spec) for spec in specs]

    def _submit(self, spec: Any) -> int:
        if spec.image:
            raise Error("dtss_inline cannot run containers; replace submit_container() with a mock in this test")
        key = spec.key and (spec.queue + b"/" + spec.key).decode()
        if key in self._keys:
            return self._keys[key]
        run = Run(len(self.runs) + 1, spec.labels[0].value.decode() if spec.label_count else "")
        self.runs.append(run)
        if key:
            self._keys[key] = run.id
        if all(self._run(spec.after[i].task).view.state == "succeeded" for i in range(spec.after_count)):
            self._work(run, self._queue.now.tasks[spec.name.decode()], spec)
        else:
            run.view = View("skipped", True, "dependency", 0, "")
        return run.id

    def _work(self, run: Run, task: Task[Any, Any], spec: Any) -> None:
        payload, failed, attempt = ctypes.string_at(spec.payload, spec.payload_len), 0, 0
        while not run.view.ended:
            attempt += 1
            run.killed = False
            work = Work(run.id, attempt, attempt, task.name, payload)
            outcome = Attempt(self, task, work)._run(self._drive)
            run.view = View("succeeded" if outcome.succeeded else "failed", True, "exit", attempt, outcome.detail)
            run.result = outcome.result
            while self._notes:
                warnings.warn(f"job {run.id} ({task.name}): {self._notes.pop(0)}", StepWarning, stacklevel=2)
            if outcome.err == c.OUTCOME_PERMANENT:
                return
            failed += run.view.state == "failed" and not run.killed
            if run.view.state == "failed" and (run.killed or failed < spec.retry.attempts_max):
                run.view = View("running", False, "none", attempt, "")

    def _drive(self, coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
        """The async jobs of a test share one event loop. A thread that is running a loop cannot run another."""
        self._loop = self._loop or asyncio.new_event_loop()
        if self._loop.is_running() or asyncio._get_running_loop() is not None:
            return _loop.run(coroutine, job, stopping)
        return self._loop.run_until_complete(coroutine)

    def close(self) -> None:
        if self._loop is not None:
            for task in asyncio.all_tasks(self._loop):
                task.cancel()
            self._loop.run_until_complete(self._loop.shutdown_asyncgens())
            self._loop.close()

    def _run(self, id: int) -> Run:
        if not 1 <= id <= len(self.runs):
            raise Refused(c.DTSS_E_NOT_FOUND)
        return self.runs[id - 1]

    def task(self, id: int, wait_ms: int = 0) -> View:
        return self._run(id).view._replace(id=id)

    def result(self, id: int) -> Optional[bytes]:
        return self._run(id).result

    def why(self, id: int) -> str:
        return f"the task has ended: {self._run(id).view.state}"

    def cancel(self, id: int) -> None:
        self._run(id)

    def group(self, name: str) -> List[int]:
        states = [run.view.state for run in self.runs if run.group == name]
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

    def note(self, fence: int, text: str) -> None:
        self._notes.append(text)

    def begin_wait(self, fence: int, job: int) -> None:
        pass

    def end_wait(self, fence: int, job: int) -> None:
        pass

    def resume(self, fence: int, force: bool) -> bool:
        return True

    def later(self, task: Task[Any, Any], tx: Any, call: Tuple[str, bytes]) -> Callable[[], int]:
        """Simulate the outbox: once tx has committed, the job runs when it is queried or when work() is called."""
        committed = commit_probe(tx) if driver_of(tx) else _sqlite_commit_probe(tx)

        @functools.lru_cache(maxsize=None)
        def job_id() -> int:
            if committed():
                return self.of(task.queue).submit(task._specs([call]), 1)[0]
            raise Uncommitted()

        self._later.append(job_id)
        return job_id

    def work(self) -> None:
        for job_id in self._later:
            with suppress(Uncommitted):
                job_id()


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


@pytest.fixture
def dtss_inline(monkeypatch: pytest.MonkeyPatch) -> Iterator[Inline]:
    """Run each job in the test's own thread as soon as it is submitted."""
    inline = Inline()
    monkeypatch.setattr(Queue, "_hub", property(inline.of))
    monkeypatch.setattr(Queue, "_join", lambda queue: inline.of(queue))
    monkeypatch.setattr(Queue, "work", lambda *args, **options: inline.work())
    monkeypatch.setattr(Task, "_insert", lambda *args: inline.later(*args))
    yield inline
    inline.close()
