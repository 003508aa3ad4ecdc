# SPDX-License-Identifier: MIT
"""
The step records of one run, and the rules that all recorded operations share: steps, waits, submits and sends.

An operation has a name that is the same in every run. If a record has that name, the operation is replayed from it.
The names of operations other than steps start with "#".
"""
from __future__ import annotations

import builtins
import hashlib
import re
import sys
import threading
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Callable, Dict, Iterator, List, NoReturn, Optional, Sequence, Set, Tuple

from . import _declared as c
from . import _deferred
from ._attempt import Attempt, current, running
from ._control import Fatal, Snooze, Suspended
from ._exceptions import Error, Outage, Refused, Stopped, Unstorable, outages
from ._journal import Condition, Moment, Record
from ._safe_points import checkpoint
from ._typing import T

OWN = "#"  # the first character of the names that are not those of steps
SHORTENED_MIN = c.DTSS_NAME_LEN_MAX - 3  # the least size of a name that fit() has shortened
AUXILIARY = ("#try/", "#backoff/", "#result/", "#timeout/")  # A replay may skip these records.
POLL_S = 0.05
TOO_MANY_BYTES = (f"the steps of one job are limited to {c.DTSS_JOB_STEPS_BYTES_MAX} bytes in total, and to an eighth "
                  "of store_bytes_max")

# The attempt and the path of the step that the caller is running in.
enclosing_step: ContextVar[Tuple[Optional[Attempt], Any]] = ContextVar("dtss.step", default=(None, None))


def fit(name: str) -> str:
    """Shorten a name to the limit of a record."""
    text = name.encode()
    if len(text) <= c.DTSS_NAME_LEN_MAX:
        return name
    return text[:c.DTSS_NAME_LEN_MAX - 33].decode(errors="ignore") + "~" + hashlib.sha256(text).hexdigest()[:32]


def unquoted(name: str) -> str:
    """Remove the strings from the keys in a step's name, because they may contain slashes."""
    return re.sub(r'"(\\.|[^"\\])*"', "", name) if '"' in name else name


def label_of(name: str) -> str:
    """Describe a record for people. Only the names of steps mean something to them."""
    if name[0] != OWN:
        return f"step {name}"
    kind = re.split("[/#]", name)[1]
    if kind in ("sleep", "submit", "send"):
        return f"a {kind}"
    return "a failed try of a step" if kind == "try" else "a wait"


def is_in_step(attempt: Attempt) -> bool:
    """Whether the caller is running in a step of this attempt."""
    return enclosing_step.get()[0] is attempt


def must_not_start(attempt: Attempt) -> bool:
    """
    Whether the attempt was cancelled, has timed out or has lost its lease. A job may still finish during a shutdown.
    A caller that is handling the stop's exception is cleaning up, so its steps run.
    """
    if not attempt._must_stop() or attempt._host.stop_reason(attempt._work) == "shutdown":
        return False
    is_cleanup = isinstance(sys.exc_info()[1], (Stopped, _deferred.load("asyncio").CancelledError))
    return not is_cleanup and attempt.stopping  # After this read, the attempt cannot succeed.


class Replay:
    """The records of one attempt. Any thread of the job may use it."""

    def __init__(self, attempt: Attempt) -> None:
        self.attempt, self.is_durable = attempt, attempt._task._is_durable
        with outages("read the job's steps"):
            self._journal = attempt._host.connection().journal(attempt._work)
        self.values, self.records = self._journal.read()  # as in _journal.Contents, and with the pending errors
        self.inherited = list(self.values)
        self.positions = dict(zip(self.inherited, range(len(self.inherited))))
        self.used: Set[str] = set()  # the names that this run has come to
        self.refusal: Optional[Fatal] = None  # It fails the job, even if the job catches it.
        self.halt: Optional[BaseException] = None  # Once it is set, each operation of a durable job raises it.
        self.has_added: bool = False
        self.has_threads = False  # Another thread than the job's has run a step or a request.
        self.running = self.started = 0  # counts of steps and requests
        self.branches: Any = None  # the Branches of an async durable job
        self.transactions: Any = None  # the Transactions of a durable job
        self._pending: List[Record] = []  # errors that may still escape the job
        self._due: List[Record] = []  # errors that the job has survived; the next append stores them
        self._storing: Set[str] = set()  # the names in the running append
        self._counts: Dict[str, int] = {}
        self._by_subject: Optional[Dict[str, List[str]]] = None
        self._changed, self._writing = threading.Condition(threading.Lock()), threading.Lock()

    # ---- names ----

    def next_name(self, prefix: str) -> str:
        """Return the name of the next operation with this prefix. Raise if no operation may start any more."""
        if self.halt is not None:
            self.raise_halt()
        with self._changed:
            count = self._counts[prefix] = self._counts.get(prefix, 0) + 1
        self.used.add(name := fit(f"{prefix}#{count}"))
        return name

    def has_unreplayed(self, subject: str) -> bool:
        """Whether this run has yet to reach a record whose name is the subject, a slash, a digest and a number."""
        if self._by_subject is None:
            by_subject: Dict[str, List[str]] = {}
            for name in self.inherited:
                if name[0] == OWN:
                    by_subject.setdefault(name.rpartition("/")[0], []).append(name)
            self._by_subject = by_subject
        return not self.used.issuperset(self._by_subject.get(subject, ()))

    def _first_unreplayed(self) -> Optional[str]:
        """A replayed step skips the steps inside it, and a shortened name may not show that it is such a step."""
        for name in self.inherited:
            if name in self.used or name.startswith(AUXILIARY):
                continue
            if name[0] == OWN or ("/" not in unquoted(name) and len(name.encode()) < SHORTENED_MIN):
                return name
        return None

    # ---- ending the run ----

    def refuse(self, problem: str) -> Fatal:
        """Return the error for an operation that can neither run nor be replayed safely."""
        self.refusal = self.refusal or Fatal(problem)
        self.stop_with(self.refusal)
        return self.refusal

    def stop_with(self, error: BaseException) -> None:
        """A durable job that catches this error must not take another path than its replay will."""
        if self.is_durable and (self.halt is None or isinstance(self.halt, Suspended)):
            self.halt = error

    def raise_halt(self) -> NoReturn:
        assert self.halt is not None
        raise Suspended() if isinstance(self.halt, Suspended) else self.halt

    def conclude(self, error: Optional[BaseException]) -> Optional[BaseException]:
        """Return the error that decides the outcome, given the one that has left the job's function, if any."""
        is_group = isinstance(error, getattr(builtins, "BaseExceptionGroup", ()))
        if not (error is None or is_group or isinstance(error, (Exception, Suspended))):
            return error
        try:
            if isinstance(self.halt, Suspended):
                self.await_idle()
            elif isinstance(error, Snooze) and not (self.halt or self.refusal):
                self.begin()
                self.flush()
        except BaseException as failure:
            error = failure
            self.stop_with(failure)
        error = self.refusal or self.halt or error
        if error is None and self.is_durable and (name := self._first_unreplayed()):
            self.attempt._store_warning("unreplayed_steps", name)
        return error

    def close(self) -> None:
        self._journal.close()

    # ---- running operations ----

    def begin(self) -> None:
        """Note that an operation is about to start, so the job has survived the pending errors. Then call flush()."""
        self.attempt._is_muted = False
        if self._pending:
            with self._changed:
                self._due, self._pending = self._due + self._pending, []

    @property
    def needs_flush(self) -> bool:
        return bool(self._due)

    def flush(self) -> None:
        if self._due:
            self.add([])

    @contextmanager
    def activity(self) -> Iterator[None]:
        """Enclose a step or a request and its record. The job does not suspend in the meantime."""
        with self._changed:
            if self.halt is not None and not is_in_step(self.attempt):
                self.raise_halt()
            self.running += 1
            self.started += 1
        self.has_threads = self.has_threads or threading.get_ident() != self.attempt._thread
        try:
            yield
        finally:
            with self._changed:
                self.running -= 1
                if not self.running:
                    self._changed.notify_all()

    def await_idle(self) -> None:
        """Wait for the steps that other threads are running."""
        while self.running and not self.attempt._must_stop():
            checkpoint()
            with self._changed:
                self._changed.wait_for(lambda: not self.running, POLL_S)

    # ---- records ----

    def _keep(self, record: Record) -> None:
        if record.kind != c.DTSS_STEP_VALUE:
            self.records[record.name] = record
        self.positions[record.name] = len(self.positions)
        self.values[record.name] = record.value

    def defer(self, records: Sequence[Record]) -> None:
        """Keep the records of an error until the next operation starts. If the error ends the job, they are dropped."""
        with self._changed:
            for record in records:
                if record.name not in self.values and record.name not in self._storing:
                    self._pending.append(record)
                    self._keep(record)

    def forget_pending(self, prefixes: Tuple[str, ...]) -> None:
        """Drop the pending errors whose names have one of these prefixes."""
        with self._changed:
            for record in [each for each in self._pending if each.name.startswith(prefixes)]:
                self._pending.remove(record)
                del self.values[record.name], self.records[record.name]

    def add(self, records: Sequence[Record]) -> None:
        """Store the errors that are due, and those of these records that are new. Raise Unstorable at the limit."""
        with self._writing:
            with self._changed:
                due, new = list(self._due), [record for record in records if record.name not in self.values]
                self._storing = {record.name for record in new}
            if not (due or new):
                return
            name = (due + new)[-1].name
            try:
                with outages(f"record {label_of(name)}"):
                    self._journal.add(due + new)
            except Refused as error:
                if error.code == c.DTSS_E_TOO_BIG:
                    raise self._too_big(name) from None
                self.stop_with(error)
                raise
            with self._changed:
                self.has_added, self._storing = True, set()
                del self._due[:len(due)]
                for record in new:
                    self._keep(record)

    def _too_big(self, name: str) -> Error:
        limit = f"the limit of {c.DTSS_JOB_STEPS_BYTES_MAX >> 20} MiB for one job, or an eighth of store_bytes_max"
        if name.startswith(("#jobs/", "#result/")):
            error = Unstorable(f"the results of the awaited jobs exceed {limit}; return less from each, such as an ID, "
                               "or pass the jobs as arguments to another task")
        elif name[0] == OWN:
            error = Unstorable(f"the steps, messages and awaited results exceed {limit}; split the job")
        else:
            error = unrecorded(name, "return smaller values, or split the job", TOO_MANY_BYTES)
        return self.refuse(str(error)) if self.is_durable else error

    def _ask_journal(self, request: Callable[[str, Condition], T], name: str, condition: Condition) -> T:
        self.begin()
        self.flush()
        try:
            with self._writing, outages("begin a wait"):
                return request(name, condition)
        except Outage as error:
            self.stop_with(error)
            raise
        except Refused as error:
            if error.code == c.DTSS_E_FENCED:
                raise Stopped("the job was cancelled or lost its lease") from None
            raise self.refuse(f"the job cannot wait: {error}") from None

    def peek(self, name: str, condition: Condition) -> Optional[Moment]:
        """Return when a wait was over, or None if it is pending. The wait gets no record."""
        return self._ask_journal(self._journal.peek, name, condition)

    def ask(self, name: str, condition: Condition) -> int:
        """Return the scheduler's verdict on a wait. A message or a timeout then has a record."""
        record = self._ask_journal(self._journal.wait, name, condition)
        if record.verdict in (c.DTSS_VERDICT_MESSAGE, c.DTSS_VERDICT_TIMED_OUT):
            with self._changed:
                self.has_added = True
                self._keep(record)
        return record.verdict


def unrecorded(name: str, fix: str, problem: object) -> Unstorable:
    """Return the error for a step that has done its work. A job's error is cut off, so the problem comes last."""
    return Unstorable(f"step {name:.40} has run, and a retry runs it again; {fix}: {problem}")


def replay_of(attempt: Attempt) -> Replay:
    if attempt._replay is None:
        with attempt._lock:
            attempt._replay = attempt._replay or Replay(attempt)
    return attempt._replay


def outside_steps() -> Optional[Attempt]:
    """Return the caller's attempt, unless the caller is in a step or the attempt has ended."""
    attempt = current()
    return attempt if attempt is not None and attempt in running and not is_in_step(attempt) else None


def durable_replay() -> Optional[Replay]:
    """Return the Replay if the caller is in a durable job, and outside its steps."""
    attempt = current()
    if attempt is None or not attempt._task._is_durable or is_in_step(attempt):
        return None
    if attempt not in running:
        raise Error(f"job {attempt.job} has already ended or is suspended; let the job wait for this call")
    return replay_of(attempt)


def require_step(action: str) -> None:
    """Refuse an action that a durable job would repeat each time it resumes."""
    if replay := durable_replay():
        if replay.halt is not None:
            replay.raise_halt()
        raise replay.refuse(f"a durable job would repeat {action} each time it resumes; move the call into a step")
