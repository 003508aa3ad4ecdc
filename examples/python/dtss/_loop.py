# SPDX-License-Identifier: MIT
"""The event loop that the async jobs of one process share, so that connections and locks can outlive a job."""
from __future__ import annotations

import os
import threading
from contextlib import contextmanager, suppress
from contextvars import Context
from queue import Empty, Queue
from typing import Any, Callable, Coroutine, Dict, Iterator, List, Optional, Set

from ._interrupt import Outcome, unwrap

POLL_S = 0.05  # how often a running coroutine is checked for cancellation
PUMP_S = 0.05
CROWD = 100  # With more jobs or threads than this, each of them is checked proportionally less often.


class Loop(threading.Thread):
    """The thread runs job code, so it inherits the signal mask of the first job instead of blocking all signals."""

    def __init__(self) -> None:
        import asyncio
        super().__init__(name="dtss-async", daemon=True)
        self.loop = asyncio.new_event_loop()
        self.jobs: Set[int] = set()  # the jobs that have started on this loop
        self.blocked: List[int] = []  # the jobs whose synchronous waits are blocking it, outermost first
        self.watched: Dict[asyncio.Task[Any], Callable[[], bool]] = {}  # whether each task has to be cancelled
        self.checking = False
        self.start()

    def run(self) -> None:
        import asyncio
        asyncio.set_event_loop(self.loop)
        while True:
            with suppress(SystemExit, KeyboardInterrupt):  # One job must not end the loop of the others.
                self.loop.run_forever()

    def check_soon(self) -> None:
        """One timer checks all jobs. If the thread of each job did that, a thousand of them would starve the loop."""
        if self.watched and not self.checking:
            self.checking = True
            Context().run(self.loop.call_later, POLL_S * max(1, len(self.watched) / CROWD), self._check)

    def _check(self) -> None:
        self.checking = False
        for task, stopping in list(self.watched.items()):
            if stopping():
                del self.watched[task]
                task.cancel()
        self.check_soon()

    def pump(self) -> None:
        """Run the loop for a moment from inside the callback that is blocking it."""
        import asyncio
        loop: Any = self.loop
        tasks: Any = asyncio.tasks
        task, backlog = asyncio.current_task(loop), len(loop._ready)
        timer = loop.call_later(PUMP_S, int)
        if task is not None:
            tasks._leave_task(loop, task)
        try:
            while loop.time() < timer.when():
                loop._run_once()
        finally:
            if task is not None:
                tasks._enter_task(loop, task)
            for _ in range(backlog - len(loop._ready)):  # The interrupted iteration has counted its callbacks.
                loop.call_soon(int)


_lock = threading.Lock()
_loops: List[Loop] = []  # The first is the shared loop. The others are used only while it is blocked.
_inherited: List[Loop] = []  # Closing a loop in a forked child would unregister the parent's descriptors.


def _forked() -> None:
    global _lock
    _lock = threading.Lock()
    _inherited.extend(_loops)
    _loops.clear()


os.register_at_fork(after_in_child=_forked)


def _unblocked_loop() -> Loop:
    with _lock:
        for loop in _loops:
            if not loop.blocked:
                return loop
        _loops.append(Loop())
        return _loops[-1]


def current() -> Optional[Loop]:
    thread = threading.current_thread()
    return thread if isinstance(thread, Loop) and thread not in _inherited else None


@contextmanager
def blocking(waiter: int = 0) -> Iterator[Optional[Loop]]:
    """
    Wrap a synchronous wait for a job. If an async job makes that call, it blocks the loop that the awaited job may
    need, so jobs that start in the meantime get another loop. Yields the blocked loop, if any.
    """
    loop = current()
    if loop is None:
        yield None
        return
    loop.blocked.append(waiter)
    try:
        yield loop
    finally:
        loop.blocked.pop()


def run(coroutine: Coroutine[Any, Any, Any], job: int, stopping: Callable[[], bool]) -> Any:
    """Run the coroutine on the shared loop and return its result. Cancel it once stopping() is true."""
    import asyncio
    # Not a SimpleQueue: its get() can block forever if a signal handler or the system delays it past its timeout.
    done: Queue[Outcome] = Queue()
    claim = threading.Lock()

    async def main(loop: Loop) -> None:
        if not claim.acquire(blocking=False):
            return  # Another loop was faster.
        task: Any = asyncio.current_task()
        loop.watched[task] = stopping
        loop.check_soon()
        loop.jobs.add(job)
        try:
            outcome: Outcome = await coroutine, None
        except BaseException as error:
            outcome = None, error
        loop.jobs.discard(job)
        loop.watched.pop(task, None)
        done.put(outcome)

    def start(loop: Loop) -> None:
        loop.loop.create_task(main(loop))

    with blocking():
        offered = None
        while not claim.locked():
            if offered is None or offered.blocked:
                offered = _unblocked_loop()
                offered.loop.call_soon_threadsafe(start, offered)  # The callback gets a copy of this context.
            with suppress(Empty):
                outcome = done.get(timeout=POLL_S * max(1, threading.active_count() / CROWD))
                break
        else:
            outcome = done.get()
    return unwrap(outcome)
