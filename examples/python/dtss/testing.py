# SPDX-License-Identifier: MIT
"""
The pytest fixture dtss_inline, which runs each job in the test's own thread as soon as it is submitted.

    def test_resize(dtss_inline):
        assert resize.submit("a.png", 200).result() == "a-200.png"

Arguments, results and step values are converted to JSON and back, as in production. Retries and snoozes take no time.

A durable job runs until it needs a message, and Job.send() continues it. It is replayed at every wait. Sleeps take no
time, unless you set dtss_inline.skip_sleeps = False. Timeouts end when the test waits in result(), or when it calls
dtss_inline.advance(seconds).

Set dtss_inline.kill = True to simulate crashes. Each job is then killed twice at each step: once after the step has run
but before its result is stored, and once after the result is stored.

Set dtss_inline.hooks = True to run a queue's start hooks before its first job, and its stop hooks after the test.

A step that was renamed, or that is called in a thread without the job's context, causes a StepWarning.
"""
from __future__ import annotations

import asyncio
import ctypes
import functools
import os
import sqlite3
import sys
import threading
import uuid
import warnings
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Callable, Coroutine, Dict, Iterator, List, Optional, Sequence, cast

import pytest

from . import Queue, Task, Uncommitted
from . import _async_tx, _loop, _options, _send, _submitter
from . import _declared as c
from ._exceptions import Error, Refused, Rejected
from ._inline import InlineHub, Run
from ._journal import Record
from ._outbox import LOCKED_S
from ._postgres import REF_LABEL, Row, _Reader, commit_probe, driver_of
from ._records import View
from ._row_check import check_row
from ._spec import Packed, _pairs, pairs_of, payload_of, spec_from
from ._typing import Duration

REFUSED_LABEL = "dtss:refused"


class Killed(BaseException):
    """Simulates kill -9. A task must not catch it."""


class StepWarning(UserWarning):
    """A step was renamed, or was not recorded because its thread lacks the job's context."""


class Inline(InlineHub):
    """The value of the dtss_inline fixture. It replaces the scheduler connection of every queue."""

    _name = "dtss_inline"

    def __init__(self) -> None:
        super().__init__(lambda: cast(Queue, self._queue.now))
        self.kill = self.hooks = self._is_working = False
        self.runs: List[Run] = []
        self._refs: Dict[str, Callable[[], Optional[int]]] = {}
        self._later: List[Callable[[], int]] = []
        self._queue, self._row_writer = threading.local(), threading.local()
        self._notes: List[str] = []
        self._loop: Optional[asyncio.AbstractEventLoop] = None

    def of(self, queue: Queue) -> Inline:
        self._queue.now = queue
        return self

    def _dispatch(self, run: Run) -> None:
        self.runs.append(run)
        self._continue(run)
        self._parked.wake()

    def _keep(self, run: Run) -> None:
        """The fixture keeps every job from its submission on."""

    def _continue(self, run: Run) -> None:
        self._start(run, run.queue, run.spec)
        while self._notes:
            warnings.warn(f"job {run.id} ({run.spec.name.decode()}): {self._notes.pop(0)}", StepWarning, stacklevel=2)

    def _drive(self, coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
        """The async jobs of a test share one event loop. A thread that is running a loop cannot run another."""
        self._loop = self._loop or asyncio.new_event_loop()
        if self._loop.is_running() or asyncio._get_running_loop() is not None:
            return _loop.run(coroutine, job, stopping)
        if "django.db" in sys.modules:
            return super()._drive(coroutine, job, stopping)
        return self._loop.run_until_complete(coroutine)

    def close(self) -> None:
        super().close()
        if self._loop is not None:
            for task in asyncio.all_tasks(self._loop):
                task.cancel()
            self._loop.run_until_complete(self._loop.shutdown_asyncgens())
            self._loop.close()
            self._loop = None

    def cancel(self, id: int) -> None:
        """Existing tests cancel jobs that the fixture has already run, so it logs no warning."""
        self._cancel_tree(self._run(id))

    def _owner(self, parent: Optional[Run], submitter: Any) -> Optional[Run]:
        """The job of an outbox row belongs to the job that wrote the row, not to the one that triggers the read."""
        writer: Optional[Run] = vars(self._row_writer).pop("now", super()._owner(parent, submitter))
        return writer

    def queue_list(self, *arguments: Any) -> Any:
        raise Error("dtss_inline has no queue settings or limits; use an in-memory queue, dtss.open(), in this test")

    limit_list = queue_set = limit_set = queue_list

    def _store(self, run: Run, records: Sequence[Record]) -> None:
        name = records[-1].name
        if name in run.done or not self.kill:
            run.history.store(records)
        run.done.add(name)
        if self.kill:
            run.killed = True
            raise Killed(name)

    def advance(self, seconds: Duration) -> None:
        """Let this time pass for the durable jobs. Their sleeps and timeouts end in order, and the jobs continue."""
        self.work()
        self._parked.advance(_options.number(float, 0)("seconds", seconds))

    def skip_time(self, id: int, timeout: Optional[float], is_done: Callable[[], bool] = bool) -> bool:
        self.work()  # A transaction may have sent a message.
        return super().skip_time(id, timeout, is_done) or self._run(id).view.ended

    def send_later(self, send: _send.Send, tx: Any) -> None:
        """Like later(), for a message."""
        def deliver() -> int:
            try:
                return send.deliver(is_committed=True)
            except (Refused, Rejected) as error:
                name = send.name.encode()
                spec = c.dtss_task_spec(ctypes.sizeof(c.dtss_task_spec), name, send.job.queue.name.encode())
                self._report_rejection(send.job.queue, spec, str(error))
                return 0

        if not hasattr(tx, "postpone"):
            self._after_commit(tx, deliver)
        elif getattr(send.job.queue, "on_commit"):
            tx.postpone_message(send)
        else:
            tx.connection.on_commit(deliver)

    def _after_commit(self, tx: Any, action: Callable[[], int]) -> Callable[[], int]:
        """Return a function that runs the action once, or raises Uncommitted. work() calls it too."""
        if isinstance(tx, _AsyncProbe):
            committed: Callable[[], bool] = tx.committed
        else:
            committed = commit_probe(tx) if driver_of(tx) else _sqlite_commit_probe(tx)

        @functools.lru_cache(maxsize=None)
        def done() -> int:
            if committed():
                return action()
            raise Uncommitted()

        self._later.append(done)
        return done

    def note(self, fence: int, text: str) -> None:
        super().note(fence, text)
        self._notes.append(text)

    def later(self, task: Task[Any, Any], tx: Any, call: Packed, group: Optional[str] = None) -> Row:
        """Simulate the outbox: once tx has committed, the job runs when it is queried or when work() is called."""
        made = task._row_spec(call, group, lambda job: str(id(job)) if callable(getattr(job, "_id", 0)) else None)
        check_row(made)
        linked = functools.partial(task._linked, made, call, group)
        is_postponed = hasattr(tx, "postpone")  # a transaction of dtss.django
        if is_postponed and getattr(task.queue, "on_commit"):
            return cast(Row, tx.postpone(made, lambda: task._submit(linked(), is_committed=True)))
        rejections: List[str] = []
        writer = self._runs.get(_submitter.parent_of(task.queue, task._options.detach))

        def accept() -> List[int]:
            try:
                self._row_writer.now = writer
                return task._submit(linked())
            except Refused as error:
                rejections.append(str(error))
            except Rejected:
                rejections.append("after_refs: a row that this one depends on was rejected or does not exist")
            finally:
                vars(self._row_writer).pop("now", None)
            self._report_rejection(task.queue, made[0], rejections[0])
            return [0]

        accepted = tx.postpone(made, accept) if is_postponed else self._after_commit(tx, lambda: accept()[0])

        def job_id() -> int:
            id: int = accepted()
            if rejections:
                raise Rejected(f"the scheduler rejected the job: {rejections[0]}")
            return id

        return self._row(job_id)

    def _report_rejection(self, queue: Queue, row: Any, reason: str) -> None:
        """As a scheduler does, add a failed job that has the row's arguments, but neither its key nor its group."""
        spec = spec_from(row, payload_of(row))[0]
        labels = {name: value for name, value in pairs_of(row.labels, row.label_count).items() if name != "group"}
        spec.labels, spec.label_count = _pairs({**labels, REFUSED_LABEL: reason})
        spec.key, spec.after_count = None, 0
        run = self._add(queue, spec)
        run.finish(View("failed", True, "start_failed", 0, reason, reason="start_failed"))
        self.runs.append(run)

    def retry(self, id: int) -> int:
        if REFUSED_LABEL in self._run(id).labels:
            raise Refused(c.DTSS_E_STATE,
                          f"job {id} only reports a rejected submission; correct it and submit it again")
        return super().retry(id)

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
        if self._is_working:  # A job of one of the rows is waiting for a result.
            return
        self._is_working = True
        try:
            for job_id in self._later:
                with suppress(Uncommitted):
                    job_id()
        finally:
            self._is_working = False


def _sqlite_commit_probe(tx: sqlite3.Connection) -> Callable[[], bool]:
    """Return a function that reports whether the current transaction has committed."""
    ref = uuid.uuid4().hex
    with closing(tx.cursor()) as cursor:
        cursor.row_factory = None
        file = os.fsdecode(cursor.execute("PRAGMA database_list").fetchall()[0][2])
        # The connection may be closed after its commit, so the mark is stored in the file, like a row of an outbox.
        cursor.execute(f"CREATE {'' if file else 'TEMP'} TABLE IF NOT EXISTS dtss_inline(ref TEXT)")
        cursor.execute("INSERT INTO dtss_inline VALUES (?)", (ref,))

    def has_mark(connection: sqlite3.Connection) -> bool:
        return bool(connection.execute("SELECT 1 FROM dtss_inline WHERE ref = ?", (ref,)).fetchall())

    def committed() -> bool:
        with suppress(sqlite3.OperationalError):  # A rollback may have taken the table with it.
            if not file:
                return not tx.in_transaction and has_mark(tx)
            with closing(sqlite3.connect(Path(file).as_uri() + "?mode=rw", uri=True, timeout=LOCKED_S)) as reader:
                return has_mark(reader)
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
    monkeypatch.setattr(_send, "insert", inline.send_later)
    monkeypatch.setattr(_async_tx, "submit", _submit_async)
    yield inline
    inline.close()
