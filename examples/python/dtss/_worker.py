# SPDX-License-Identifier: MIT
"""
The supervisor of one worker. It holds the leases, assigns slots and reports outcomes.

Each running job occupies a lane: a thread with a runner, which calls the function in that thread or in a child
process. Lanes are reused. Only the worker's own threads talk to the scheduler, so the caller is free to handle signals.
"""
from __future__ import annotations

import logging
import threading
import time
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Protocol, Sequence, Set, Tuple

from . import _declared as c
from . import _signals
from ._attempt import Attempt, failure_level, log
from ._declines import Declines
from ._escape import escaped
from ._exceptions import Refused, StopReason
from ._native import Hub
from ._records import DECLINED, RELEASED, Outcome, Work
from ._routes import NEEDS_PROCESS, SLOW_S, WARNINGS_MAX, Routes
from ._slots import PREFERRED_MAX, Offer, Slots
from ._stale import StaleOptions

if TYPE_CHECKING:
    from . import Queue

TAKE_MS = 1000
IDLE_S = 0.02  # how often until_idle checks whether any job is left
SURVEY_S = 0.1  # how often awaited jobs are checked
SPARE_S = 10.0  # A lane that was started for a lent slot ends after this time without a job.
STUCK_S = 2.0  # A stopping worker reports a wait that has lasted this long.
GRACE_S = 5.0  # for a job to stop; for a child process, unless the scheduler's kill_grace_ms is shorter
RESTART_S = 5.0  # A scheduler that is back within this time has only restarted, which needs no warning.
DOUBT_S = 2.0  # after a signal has killed a job's subprocess, for a shutdown to reach the worker too
NOTES_MAX = 100  # lines per attempt
COROUTINE_ENDED = "; its coroutine has ended, but any call that it started with asyncio.to_thread() runs to its end"


class Runner(Protocol):
    """Runs one job at a time. Only its lane's thread calls it, except for abort()."""

    def idle(self) -> None:
        """Prepare for the next job. Called before the lane goes to sleep."""

    def must_run_hooks(self) -> bool:
        """Whether the next idle() runs hooks. The slot stays closed meanwhile, so they do not use up a job's time."""

    def run(self, work: Work) -> Outcome: ...

    def close(self) -> None: ...

    def abort(self) -> None:
        """End the running job immediately, if that is possible."""


def log_return(work: Work, outcome: Outcome, began: float) -> None:
    """Log an attempt whose function has returned a result."""
    if work.is_strict and outcome.warnings:
        log.error("job %d (%s) failed: it is strict, and has the warning %s", work.task, work.name,
                  outcome.warnings[0][0])
    else:
        log.info("job %d (%s) succeeded in %.3f s", work.task, work.name, time.monotonic() - began)


def describe_stop(worker: Worker, work: Work) -> Tuple[int, str]:
    """Return the log level and the cause for an attempt that had to stop. A cancellation is deliberate."""
    if worker.hub.timed_out(work):
        return failure_level(worker, work), "timed out"
    if worker.hub.is_cancelled(work):
        return logging.INFO, "was cancelled"
    return logging.WARNING, "lost its lease" if worker.hub.must_stop(work) else "was interrupted"


class ThreadRunner:
    def __init__(self, worker: Worker) -> None:
        self.worker, self.blocked = worker, True

    def idle(self) -> None:
        if not self.blocked:
            self.blocked = True
            _signals.set_mask(_signals.ALL)

    def must_run_hooks(self) -> bool:
        return False

    def run(self, work: Work) -> Outcome:
        if self.blocked:  # The job's subprocesses inherit the signal mask.
            self.blocked = False
            _signals.set_mask(self.worker.mask)
        began = time.monotonic()
        attempt = Attempt(self.worker, self.worker.queue.tasks[work.name], work)
        outcome = attempt._run()
        timed_out = work.timeout_ms and self.worker.hub.timed_out(work)
        was_stopped = outcome.cause == c.DTSS_CAUSE_CANCEL and not self.worker.recalling
        # A cancelled job can return as usual. It has not succeeded then, but only the log needs to know.
        if timed_out or was_stopped or (log.isEnabledFor(logging.INFO) and self.worker.hub.is_cancelled(work)):
            level, cause = describe_stop(self.worker, work)
            log.log(level, "dtss: job %d (%s) %s%s", work.task, work.name, cause,
                    COROUTINE_ENDED if attempt._was_async else ", and has stopped")
        elif outcome.succeeded:
            log_return(work, outcome, began)
        return outcome

    def close(self) -> None:
        pass

    def abort(self) -> None:
        pass


class Worker:
    skips_time = False

    def __init__(self, queue: Queue, hub: Hub, slots: Slots, runner: Callable[[Worker], Runner],
                 queues: List[str], tags: Sequence[str], captures: bool) -> None:
        self.queue, self.hub, self.slots, self.captures = queue, hub, slots, captures
        self.mask = _signals.get_mask()  # Jobs run with the signal mask of the thread that called work().
        self.stop = threading.Event()
        self.drained = threading.Event()  # The worker has stopped, and all outcomes are stored.
        self.heard: List[int] = []  # A signal handler appends to this list, because it must not take locks.
        self.aborted = False
        self.recalling = False  # The stop timeout has passed, so the running jobs must stop.
        self.recall_s = GRACE_S if runner is ThreadRunner else 2 * GRACE_S  # A child is killed after the first half.
        self._recalled: Set[int] = set()  # The fencing tokens of the attempts that have been told so.
        self.error: Optional[BaseException] = None
        self._routes = Routes(queue, hub, hub.restrict(queues), tags, threaded=runner is ThreadRunner)
        self._stale = StaleOptions(queue, hub)
        self._make_runner = runner
        self._changed = threading.Condition(threading.Lock())  # protects slots and everything below
        self._runners: Set[Runner] = set()
        self._idle: List[SimpleQueue[Optional[Work]]] = []  # the inboxes of idle lanes
        self._notes: Dict[int, List[str]] = {}
        self._declines = Declines()
        self._offered, self._tags = Offer(0, 0), None  # type: Offer, Optional[List[str]]
        self._taking = self._lanes_ended = False
        self._survey = threading.Event()

    def start(self, until_idle: bool) -> None:
        self._spawn(self._drain)
        self._spawn(self._explain_waits)  # CPython 3.11 can crash if a thread starts while the program exits.
        with self._changed:
            for _ in range(self.slots.count):
                self._add_lane()
        self._spawn(self._take)
        self._spawn(self._watch_awaited)
        if self._routes.shared:
            self._spawn(self._discover)
            self._spawn(self._report_link)
        if until_idle:
            self._spawn(self._stop_when_idle)

    def abort(self) -> None:
        """Kill the child processes without reporting outcomes. Their jobs run again."""
        self.aborted = True
        self.stop.set()
        for runner in list(self._runners):
            runner.abort()

    def _spawn(self, function: Callable[..., None], *arguments: Any) -> None:
        def guarded() -> None:
            try:
                function(*arguments)
            except BaseException as error:
                if not self.drained.is_set():
                    self.error = self.error or error
                self.stop.set()

        _signals.start_thread("dtss", guarded)

    # ---- the Host of attempts ----

    def connection(self) -> Hub:
        return self.hub

    def stopping(self, work: Work) -> bool:
        if self.hub.stopping(work):
            return True
        if self.recalling:
            self._recalled.add(work.fence)
        return self.recalling

    def must_stop(self, work: Work) -> bool:
        return self.recalling or self.hub.must_stop(work)

    def stop_reason(self, work: Work) -> StopReason:
        return "timeout" if self.hub.timed_out(work) else "cancel" if self.hub.must_stop(work) else "shutdown"

    def note(self, fence: int, text: str) -> None:
        with self._changed:
            if fence in self.slots.started and len(self._notes.setdefault(fence, [])) < NOTES_MAX:
                self._notes[fence].append(text + "\n")

    def log(self, work: Work, stream: int, data: bytes) -> None:
        self.hub.write(work, stream, data)

    def emit(self, work: Work, value: bytes) -> int:
        return self.hub.write(work, c.DTSS_LOG_VALUES, value)

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> None:
        self.hub.progress(fence, *report)

    def begin_wait(self, fence: int, job: int) -> None:
        with self._changed:
            self.slots.begin_wait(fence, job)
            self._advance()
        self._survey.set()

    def end_wait(self, fence: int, job: int) -> None:
        with self._changed:
            self.slots.end_wait(fence, job)

    def resume(self, fence: int, force: bool) -> bool:
        with self._changed:
            resumed = self.slots.resume(fence, force)
            self._advance()
            return resumed

    # ---- with the lock ----

    def _advance(self) -> None:
        """Start the jobs that may start, and tell the scheduler what the worker wants next."""
        slots = self.slots
        slots.stopping = bool(self.heard) or self.stop.is_set()
        unwanted = []
        while work := slots.pop_startable():
            if self.hub.stopping(work):
                unwanted.append(work)
                continue
            if self._idle:
                self._idle.pop().put(work)
            else:
                self._add_lane(work)
            slots.start(work)
        unwanted += slots.pop_surplus()
        self._offer()
        for work in unwanted:
            self.hub.end(work, RELEASED)
        self._changed.notify_all()

    def _offer(self, ending: int = 0) -> None:
        """`ending` is the fencing token of an attempt whose outcome is reported next."""
        offer, tags = self.slots.offer(), self._routes.tags
        same_tags = tags is self._tags and offer[1:] == self._offered[1:]
        if offer != self._offered or not same_tags:
            self.hub.slots(offer.slots, None if same_tags else self._routes.advertised(offer),
                           ending if offer.slots < self._offered.slots else 0)
            self._offered, self._tags = offer, tags

    def _accept(self, work: Work) -> None:
        """A job without a tag may be meant for another program."""
        if self._routes.runs(work.name):
            self.slots.pending[work.fence] = work
        else:
            if work.name in self.queue.tasks:
                self._routes.warn(work, NEEDS_PROCESS)
            self.hub.end(work, DECLINED)

    def _add_lane(self, work: Optional[Work] = None) -> None:
        inbox: SimpleQueue[Optional[Work]] = SimpleQueue()
        runner = self._make_runner(self)
        closed = work is None and runner.must_run_hooks()
        self._spawn(self._lane, runner, inbox, work, closed)
        self._runners.add(runner)
        if closed:
            self.slots.closed += 1
        elif work is None:
            self._idle.append(inbox)

    # ---- threads ----

    def _lane(self, runner: Runner, inbox: SimpleQueue[Optional[Work]], work: Optional[Work], closed: bool) -> None:
        try:
            while work := work or self._wait_for_job(runner, inbox, closed):
                outcome = RELEASED
                self._routes.check_schedule(work)
                self._stale.check(work)
                try:
                    outcome = runner.run(work)
                except BaseException as error:  # The job has not run, for example because fork() failed.
                    self.error = self.error or error
                    self.stop.set()
                closed = runner.must_run_hooks()
                work = self._finish(work, outcome, inbox, closed)
        finally:
            runner.close()
            with self._changed:
                self._runners.discard(runner)
                self._changed.notify_all()

    def _wait_for_job(self, runner: Runner, inbox: SimpleQueue[Optional[Work]], closed: bool) -> Optional[Work]:
        runner.idle()
        if closed:
            with self._changed:
                self.slots.closed -= 1
                if self._lanes_ended:
                    return None
                self._idle.append(inbox)
                self._advance()
        while True:
            with suppress(Empty):
                return inbox.get(timeout=SPARE_S)
            with self._changed:
                if inbox in self._idle and len(self._idle) > self.slots.count:
                    self._idle.remove(inbox)
                    return None

    def _finish(self, work: Work, outcome: Outcome, inbox: SimpleQueue[Optional[Work]], close: bool) -> Optional[Work]:
        """Report the outcome. Return the next job if one is at hand, which saves waking another thread."""
        if outcome.is_signalled and self.stop.wait(DOUBT_S):  # A shutdown signals processes in no particular order.
            self._recalled.add(work.fence)
        if work.fence in self._recalled:  # Even if its function has returned a value, it may have returned early.
            # Its record is kept, because Attempt.number counts this attempt.
            outcome = outcome._replace(is_interrupted=True, is_aborted=True, keeps_record=True)
        if outcome.is_declined and outcome.detail:
            self._declines.note(work, outcome.detail)
        if work.fence in self._notes:
            outcome = outcome._replace(trace="".join(self._notes.pop(work.fence)) + outcome.trace)
        if outcome.trace and outcome.succeeded:
            self.log(work, c.DTSS_LOG_STDERR, outcome.trace.encode(errors="replace"))
        slots = self.slots
        with self._changed:
            slots.end(work)
            slots.closed += close
            slots.stopping = bool(self.heard) or self.stop.is_set()
            following = None
            try:
                if self.aborted and (outcome.cause != c.DTSS_CAUSE_EXIT or outcome.is_interrupted):
                    return None
                if not (slots.is_simple() and self._offered.slots == slots.count):
                    self._offer(work.fence)
                    self.hub.end(work, outcome)
                    return None
                taken = self.hub.end_and_take(work, outcome)
                if taken is not None and self._routes.runs(taken.name):
                    following = taken
                    slots.start(taken)
                elif taken is not None:
                    self._accept(taken)
                return following
            finally:
                if following is None:
                    if not close:
                        self._idle.append(inbox)
                    self._changed.notify_all()
                    if slots.waits:
                        self._survey.set()
                    self._advance()

    def _take(self) -> None:
        slots, work = self.slots, None
        while True:
            with self._changed:
                self._taking = False
                slots.stopping = bool(self.heard) or self.stop.is_set()
                if work is not None and self._idle and slots.is_simple() and self._routes.runs(work.name):
                    slots.start(work)  # The job cannot begin until this thread releases the interpreter lock.
                    self._idle.pop().put(work)
                else:
                    if work is not None:
                        self._accept(work)
                    self._advance()
                while not (slots.free() and self._offered.slots):
                    if slots.stopping and not slots.started:
                        return
                    self._changed.wait()
                self._taking = True
            try:
                work = self.hub.take(TAKE_MS)
            except BaseException:
                with self._changed:
                    self._taking = False
                    self._changed.notify_all()
                raise

    def _watch_awaited(self) -> None:
        """Find out which awaited jobs, or dependencies of awaited jobs, this worker could start."""
        slots = self.slots
        while not self.drained.is_set():
            self._survey.wait(SURVEY_S if slots.waits else None)
            self._survey.clear()
            with self._changed:
                here = {work.task for work in slots.started.values()}
                todo = [job for wait in slots.waits.values() for job in wait.jobs if job]
                limit, slots.ready = min(slots.free(), PREFERRED_MAX), [j for j in slots.ready if j not in slots.seen]
                slots.seen = set()
            needed, ready = self._find_ready(todo, here, limit)
            self._routes.add(job.tag for job in ready)
            with self._changed:
                if slots.started:
                    slots.needed, slots.ready = needed, [job.task for job in ready]
                    self._advance()

    def _find_ready(self, todo: List[int], here: Set[int], limit: int) -> Tuple[Set[int], List[Work]]:
        needed: Set[int] = set()
        ready: List[Work] = []
        for id in todo:
            if len(ready) >= limit:
                break
            if id not in needed and id not in here:
                needed.add(id)
                with suppress(Refused):  # The waiting job gets the same error.
                    for job in self.hub.needs(id):
                        if job.state != c.DTSS_TASK_READY:
                            todo.append(job.task)
                        elif self._routes.problem(job) is None:
                            ready.append(job)
        return needed, ready

    def _discover(self) -> None:
        pause = 0.0
        while not self.stop.wait(pause):
            pause = SLOW_S
            with suppress(Refused):  # The scheduler may come back.
                pause = self._routes.discover()
            self._retag()

    def _report_link(self) -> None:
        """The worker keeps reconnecting, so an expired certificate or a revoked token would otherwise go unnoticed."""
        reported, connected_at = "", time.monotonic()
        while not self.stop.wait(SLOW_S):
            problem = self.hub.link_problem()
            if not problem:
                reported, connected_at = "", time.monotonic()
            elif problem != reported and time.monotonic() - connected_at >= RESTART_S:
                log.warning("dtss: cannot connect: %s; retrying", problem)
                reported = problem

    def _retag(self) -> None:
        if self._routes.tags is not self._tags:
            with self._changed:
                self._advance()

    def _stop_when_idle(self) -> None:
        """A row becomes a job, and a job may commit a row, so the outboxes are checked before and after the jobs."""
        waiting = self.queue._outboxes.waiting
        while not self.stop.is_set() and (self.slots.started or waiting() or self._routes.any_left() or waiting()):
            self._retag()
            time.sleep(IDLE_S)
        self.stop.set()

    def _explain_waits(self) -> None:
        """Report what keeps a stopping worker alive, once for each waiting job."""
        earlier: Set[Tuple[Work, int]] = set()
        reported: Set[int] = set()
        self.stop.wait()
        while not self.drained.wait(STUCK_S / 2):
            with self._changed:
                here = {work.task for work in self.slots.started.values()}
                waits = {(self.slots.started[fence], job) for fence, wait in self.slots.waits.items()
                         for job in wait.jobs if job not in here}
            for work, job in waits & earlier:
                if work.fence not in reported and len(reported) < WARNINGS_MAX:
                    reported.add(work.fence)
                    with suppress(Refused):
                        log.warning("dtss: job %d (%s) is waiting for %s", work.task, work.name,
                                    f"job {job}: {escaped(self.hub.why(job)[0])}" if job else "a job in another store")
            earlier = waits

    def _drain(self) -> None:
        self.stop.wait()
        try:
            with self._changed:
                try:
                    self._advance()
                    self._changed.wait_for(lambda: not self.slots.started and not self._taking)
                finally:
                    self._lanes_ended = True
                    while self._idle:
                        self._idle.pop().put(None)
                self._changed.wait_for(lambda: not self._runners)
            while self.hub.flush(TAKE_MS):
                pass
        finally:
            self.drained.set()
            self._survey.set()
