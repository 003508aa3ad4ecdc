# SPDX-License-Identifier: MIT
"""
Makes the concurrent branches of an async durable job take the same course in every run.

A branch continues after a step, a request or a wait only when its turn has come. Turns follow the order of the records,
and each begins when the job has no runnable code left. So a race has the same winner in every replay.

The scheduler is asked about waits only while the job has nothing else to do, and about one at a time. Of several
waits, only the one that was over first gets its record. So the winner of a race does not depend on when the job runs,
and a loser cannot have consumed a message. When all waits are pending, the job suspends.

A timeout of asyncio around a wait becomes a durable wait too. An operation that is cancelled gets a record, so that its
replay is cancelled at the same point.
"""
from __future__ import annotations

import heapq
import itertools
import time
from contextlib import contextmanager
from contextvars import Context, ContextVar, copy_context
from typing import Any, Awaitable, Callable, Coroutine, Dict, Iterator, List, Optional, Set, Tuple

from . import _declared as c
from . import _deferred, _job_loop
from ._control import Suspended
from ._interrupt import aside
from ._journal import Condition, Moment, Record
from ._replay import Replay, enclosing_step, must_not_start
from ._waits import Wait, milliseconds

CANCELLED = "asyncio.CancelledError"  # the error type of an operation that the job has cancelled
POLL_S = 0.01  # how often the job is checked while it works outside its steps, or in other threads
SETTLE_ROUNDS_MAX = 1000  # of the event loop; a branch may never stop yielding
WORKING_S = 30.0  # A pending wait allows other branches this time for work outside steps.
LATE_WAITS_MAX = c.DTSS_WAITS_MAX // 2  # The other half is kept for waits that cannot start late.
UNWIND_S = 1.0  # for the branches of a suspended job to end

_branches: ContextVar[Optional[Branches]] = ContextVar("dtss.branches", default=None)


class Turn:
    """A branch that waits to continue."""

    def __init__(self, name: str, wait: Optional[Wait], number: int) -> None:
        asyncio = _deferred.load("asyncio")
        self.name, self.wait, self.number = name, wait, number
        self.future, self.task = asyncio.get_running_loop().create_future(), asyncio.current_task()
        self.is_pending = False  # The scheduler has said so since the last verdict.
        self.is_registered = False  # The scheduler has said so in this run.
        self.asked = 0  # the number of the latest request about the wait
        self.over: Optional[Moment] = None  # when the wait was over, if the scheduler has said that it is

    @property
    def message_name(self) -> str:
        return self.wait.condition.message_name if self.wait is not None else ""

    def is_over(self) -> bool:
        return bool(self.future.done())

    def give(self) -> None:
        self.future.set_result(None)


class TimeoutTurn(Turn):
    """A timeout of asyncio that has become a durable sleep. Its timer stays set, because it also limits steps."""

    def __init__(self, wait: Wait, number: int, timer: Any, may_fire: Callable[[], bool]) -> None:
        super().__init__(wait.name, wait, number)
        self._timer, self._callback, self._may_fire = timer, timer._callback, may_fire
        timer._callback = self._when_due

    def _when_due(self, *arguments: Any) -> None:
        if self.is_over():
            return
        if self._may_fire():
            self.give()
        else:
            self.future.get_loop().call_later(POLL_S, self._when_due)

    def is_over(self) -> bool:
        return bool(self.future.done() or self._timer.cancelled())

    def is_abandoned(self) -> bool:
        """Whether the scheduler still has this wait, although the code that it limits has ended in time."""
        return self.asked > 0 and self._timer.cancelled() and not self.future.done()

    def give(self) -> None:
        super().give()
        self._timer._callback = self._callback
        _fire(self._timer)


def _fire(timer: Any) -> None:
    callback, arguments = timer._callback, timer._args
    timer.cancel()
    callback(*arguments)


class Branches:
    """The branches of one run. Only the thread of the event loop uses this object."""

    def __init__(self, replay: Replay) -> None:
        self._replay, self._asyncio = replay, _deferred.load("asyncio")
        self._recorded: List[Tuple[int, int, Turn]] = []  # a heap, by the position of the record
        self._undecided: Dict[Turn, None] = {}  # in the order of the calls
        self._timeouts: List[TimeoutTurn] = []
        self._numbers = itertools.count()
        self._coordinator: Any = None
        self._wakeup: Any = None
        self._is_asking = self._has_ended = False

    async def run(self, coroutine: Coroutine[Any, Any, Any]) -> Any:
        """Run the job's function. A suspension cancels it."""
        loop = self._asyncio.get_running_loop()
        if not _job_loop.is_supported(loop):
            coroutine.close()
            raise self._replay.refuse(f"an async durable task needs an event loop of asyncio, not {type(loop)}; "
                                      "do not install another event loop policy in the worker")
        self._loop, self._root = _job_loop.JobLoop(loop, self._owns), self._asyncio.current_task()
        self.recording = self._asyncio.Lock()  # It keeps turns in the order of the records.
        token = _branches.set(self)
        try:
            return await coroutine
        except self._asyncio.CancelledError:
            if not self._has_ended:
                raise
            self._replay.raise_halt()
        finally:
            _branches.reset(token)
            await self._end()

    async def _end(self) -> None:
        """A branch that outlives a suspension could repeat work of the next run."""
        has_halted, self._has_ended = self._has_ended, True
        if self._coordinator is not None:
            self._coordinator.cancel()
        for turn in self._turns():
            turn.future.cancel()
        if has_halted:
            getattr(self._root, "uncancel", int)()  # since Python 3.11
            await self._settle()
            if left := self._loop.blocked_tasks():
                for task in left:
                    task.cancel()
                await self._asyncio.wait(left, timeout=UNWIND_S)

    def _owns(self, context: Context) -> bool:
        return context.get(_branches) is self and context.get(enclosing_step, (None,))[0] is not self._replay.attempt

    def has_caller(self) -> bool:
        """Whether the caller is a branch of this job."""
        return _branches.get() is self and self._asyncio._get_running_loop() is self._loop.loop

    def _turns(self) -> List[Turn]:
        return [turn for turn in (*(entry[2] for entry in self._recorded), *self._undecided) if not turn.is_over()]

    # ---- for the branches ----

    def is_alone(self) -> bool:
        """Whether no other branch could come before the caller, which therefore needs no turn."""
        return not (self._recorded or self._undecided or self._loop.is_runnable())

    async def turn(self, name: str) -> None:
        """Wait for the turn of a record. Without one, wait for those of all earlier runs that are in line."""
        if not self.is_alone() or self.is_cancelled(name):
            await self._park(Turn(name, None, next(self._numbers)))

    async def wait(self, wait: Wait) -> None:
        """Return once the wait is decided and its turn has come."""
        replay = self._replay
        if wait.name not in replay.records:
            if must_not_start(replay.attempt):
                raise self._asyncio.CancelledError()
            replay.transactions.refuse_open()
        elif self.is_alone() and not (replay.running or self.is_cancelled(wait.name) or self._loop.timeouts()):
            return
        with self.noting_cancellation(Record(wait.name)):
            await self._park(Turn(wait.name, wait, next(self._numbers)))

    async def record(self, name: str, action: Callable[[], Awaitable[Any]]) -> None:
        """Await the action, which gives the name a record, and then the turn of that record."""
        with self._replay.activity():
            async with self.recording:
                await action()
        await self.turn(name)

    def is_cancelled(self, name: str) -> bool:
        record = self._replay.records.get(name)
        return record is not None and record.error_type == CANCELLED

    @contextmanager
    def noting_cancellation(self, record: Record) -> Iterator[None]:
        """If the job itself cancels the enclosed operation, keep this record of it, as an error."""
        try:
            yield
        except self._asyncio.CancelledError:
            if not (self._has_ended or self._replay.attempt._must_stop()):
                self._replay.defer([record._replace(kind=c.DTSS_STEP_ERROR, error_type=CANCELLED)])
            raise

    async def _park(self, turn: Turn) -> None:
        if self._has_ended:
            raise self._asyncio.CancelledError()
        self._enqueue(turn)
        if self._coordinator is None:
            self._coordinator = Context().run(self._loop.loop.create_task, self._coordinate(copy_context()))
        elif self._wakeup is not None and not self._wakeup.done():
            self._wakeup.set_result(None)
        await turn.future

    def _enqueue(self, turn: Turn) -> None:
        if turn.wait is not None and turn.name not in self._replay.records:
            self._undecided[turn] = None
        else:
            position = self._replay.positions.get(turn.name, len(self._replay.inherited))
            heapq.heappush(self._recorded, (position, turn.number, turn))

    # ---- the coordinator ----

    async def _coordinate(self, context: Context) -> None:
        """Give turns until no branch waits for one. The requests run in a copy of the job's context."""
        idle_since = time.monotonic()
        try:
            while await self._has_turns():
                self._is_asking = False
                first = self._recorded[0][2] if self._recorded else None
                if first is not None and first.wait is None:
                    self._give(first)
                elif self._replay.running:
                    await self._pause()
                elif task := self._loop.working_task({turn.task for turn in self._turns()}):
                    self._check_patience(task, idle_since)
                    await self._pause()
                    continue
                elif self._adopt_timeouts():
                    continue
                elif first is not None:
                    self._give(first)
                else:
                    await self._ask_next(context)
                idle_since = time.monotonic()
        except BaseException as error:
            if not self._has_ended:
                self._halt(error)
        finally:
            self._coordinator, self._is_asking = None, False

    async def _settle(self) -> None:
        """Let the job's runnable code run."""
        for _ in range(SETTLE_ROUNDS_MAX):
            if not self._loop.is_runnable():
                return
            await self._asyncio.sleep(0)

    async def _has_turns(self) -> bool:
        """Whether a branch is still in line once the job has settled."""
        await self._settle()
        while self._recorded and self._recorded[0][2].is_over():
            heapq.heappop(self._recorded)
        if not self._recorded:
            self._replay.defer([Record(turn.name, c.DTSS_STEP_ERROR, error_type=CANCELLED) for turn in self._undecided
                                if isinstance(turn, TimeoutTurn) and turn.is_abandoned()])
            self._undecided = {turn: None for turn in self._undecided if not turn.is_over()}
        return bool(self._recorded or self._undecided)

    async def _pause(self) -> None:
        self._wakeup = self._loop.loop.create_future()
        await self._asyncio.wait([self._wakeup], timeout=POLL_S)

    def _check_patience(self, task: Any, idle_since: float) -> None:
        if time.monotonic() - idle_since > WORKING_S:
            function = getattr(task.get_coro(), "__qualname__", "a branch")
            raise self._replay.refuse(f"the job cannot suspend, because {function} has been waiting outside a step for "
                                      f"{WORKING_S:g} s; move that work into a step, or use dtss.asleep()")

    def _give(self, turn: Turn) -> None:
        """An operation that was cancelled and has not lost a race by now was cancelled by a timeout."""
        if not self.is_cancelled(turn.name):
            turn.give()
            return
        timers = self._loop.timeouts()
        adopted = [each for each in self._timeouts if not each.is_over()]
        own = [timer for timer in timers if _job_loop.guards(timer, turn.task)]
        if own or timers:
            _fire((own or timers)[0])
        elif adopted:
            adopted[-1].give()
        else:
            turn.future.cancel()

    def _adopt_timeouts(self) -> bool:
        """Turn new timeouts into sleeps, which are named after the newest wait. Return whether there were any."""
        timers = self._loop.timeouts()
        if not timers:
            return False
        waits = [turn for turn in self._turns() if turn.wait is not None and not isinstance(turn, TimeoutTurn)]
        prefix = "#timeout/" + (max(waits, key=lambda turn: turn.number).name if waits else "")
        self._timeouts = [each for each in self._timeouts if not each.is_over()]
        for timer in timers:
            condition = Condition(milliseconds("timeout=", timer.when() - self._loop.loop.time()))
            wait = Wait(self._replay, self._replay.next_name(prefix), condition)
            self._timeouts.append(TimeoutTurn(wait, next(self._numbers), timer, lambda: not self._is_asking))
            self._enqueue(self._timeouts[-1])
        return True

    def _next_unknown(self, since: int) -> Optional[Turn]:
        """
        Return a wait that is not known to be over, nor to have been pending after the request with this number.

        The scheduler allows few pending waits. So of those that may start late, only some are registered at a time.
        The job resumes when one of them ends, and then asks about the others.
        """
        has_room = sum(turn.is_registered for turn in self._undecided) < LATE_WAITS_MAX
        claimed: Set[str] = set()  # An earlier receive gets the next message of these names.
        for turn in self._undecided:
            may_start_late = turn.wait is not None and turn.wait.may_start_late
            is_known = turn.over is not None or (turn.is_pending and turn.asked > since)
            may_ask = has_room or turn.is_registered or not may_start_late
            if may_ask and not is_known and turn.message_name not in claimed:
                return turn
            if turn.over is not None and turn.message_name:
                claimed.add(turn.message_name)
        return None

    async def _ask_next(self, context: Context) -> None:
        """Give a turn to the wait that was over first, once no other wait can have been over before it."""
        over = [turn for turn in self._undecided if turn.over is not None]
        first = min(over, key=lambda turn: turn.over or (), default=None)
        unknown = self._next_unknown(first.asked if first else 0)
        turn = unknown or first
        if turn is None or turn.wait is None:
            raise Suspended()
        self._is_asking = True  # Until the branch has its verdict, no timer may cancel it.
        turn.asked = next(self._numbers)
        if unknown is not None and len(self._undecided) > 1:
            turn.over = await aside(context.copy().run, self._replay.peek, turn.name, turn.wait.condition)
            turn.is_pending = turn.over is None
            turn.is_registered |= turn.is_pending
        elif await aside(context.copy().run, turn.wait.ask):
            self._conclude(turn)
        else:
            turn.over, turn.is_pending, turn.is_registered = None, True, True

    def _conclude(self, turn: Turn) -> None:
        """Continue the branch whose wait has just got its record."""
        del self._undecided[turn]
        for other in self._undecided:
            if turn.message_name and other.message_name == turn.message_name:
                other.over = None  # It may have seen the same message.
        if all(other.over is None for other in self._undecided):  # Asking again may save a suspension.
            for other in self._undecided:
                other.is_pending = False
        self._enqueue(turn)
        if not turn.is_over():
            turn.give()

    def _halt(self, error: BaseException) -> None:
        """End the run with this error."""
        self._replay.stop_with(error)
        self._has_ended = True
        self._root.cancel()
