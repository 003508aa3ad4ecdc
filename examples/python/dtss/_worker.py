# SPDX-License-Identifier: MIT
"""The threads of one worker. Only they talk to the server, so that their caller is free to hear signals."""
from __future__ import annotations

import threading
import time
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Callable, Iterator, Optional, Set

from ._attempt import Attempt
from ._native import Hub, Work

if TYPE_CHECKING:
    from . import Queue

TAKE_MS = 1000  # A thread waits so long for a job before it looks whether it is still wanted.
IDLE_S = 0.02  # between two questions whether anything is left


class Worker:
    def __init__(self, queue: Queue, hub: Hub, prefetch: int) -> None:
        self.queue, self.hub, self.prefetch = queue, hub, prefetch
        self.stop = threading.Event()
        self.drained = threading.Event()  # It has stopped, and all its ends are stored.
        self.running: Set[int] = set()  # the fences of the attempts whose functions run now
        self.error: Optional[BaseException] = None
        self._slots, self._lent, self._changed = 0, 0, threading.Condition()

    def start(self, threads: int, until_idle: bool) -> None:
        for _ in range(threads):
            self._add_slot(self._take, threading.Event())
        self._spawn(self._drain)
        if until_idle:
            self._spawn(self._stop_when_idle)

    def _spawn(self, function: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                function()
            except BaseException as error:
                if not self.drained.is_set():
                    self.error = self.error or error
                self.stop.set()

        threading.Thread(target=guarded, name="dtss", daemon=True).start()

    def _add_slot(self, function: Callable[..., None], *arguments: Any) -> None:
        """The worker has one more slot for as long as the function runs, in a thread of its own."""
        def run() -> None:
            try:
                function(*arguments)
            finally:
                self._resize(-1)

        self._resize(1)
        self._spawn(run)

    def _resize(self, change: int, lent: int = 0) -> None:
        with self._changed:
            self._slots += change
            self._lent += lent
            self._changed.notify_all()
            self.hub.slots(self._slots if self._wants_work() else 0, self.prefetch)

    def _wants_work(self) -> bool:
        """A job that waits for another could never finish if a stopping worker took nothing more."""
        return not self.stop.is_set() or self._lent > 0

    @contextmanager
    def _lend(self) -> Iterator[None]:
        """While a job waits, another thread works in its place."""
        enough = threading.Event()
        self._resize(0, lent=1)
        try:
            self._add_slot(self._take, enough)
            yield
        finally:
            enough.set()
            self._resize(0, lent=-1)

    def _take(self, enough: threading.Event) -> None:
        while self._wants_work() and not enough.is_set():
            work = self.hub.take(TAKE_MS)
            if work is None:
                continue
            task = self.queue.tasks.get(work.name)
            if task is None:
                self._add_slot(self._pass_on, work)
                continue
            self.running.add(work.fence)
            try:
                Attempt(self.hub, work, self._lend)._run(task)
            finally:
                self.running.discard(work.fence)

    def _pass_on(self, work: Work) -> None:
        """
        A task that requires no tag comes here too, and is given back for a program that knows its name. When it comes
        again and again there is no such program, so it is kept for longer each time.
        """
        self.stop.wait(min(10.0, 0.01 * 2 ** min(work.attempt, 10)))
        self.hub.give_back(work)

    def _stop_when_idle(self) -> None:
        """A row becomes a job, and a job may commit a row, so the outboxes are looked at before and after the jobs."""
        waiting = self.queue._outboxes.waiting
        while not self.stop.is_set() and (self.running or waiting() or self.hub.left() or waiting()):
            time.sleep(IDLE_S)
        self.stop.set()

    def _drain(self) -> None:
        self.stop.wait()
        try:
            self._resize(0)
            with self._changed:
                self._changed.wait_for(lambda: self._slots == 0)
            while self.hub.flush(TAKE_MS):
                pass
        finally:
            self.drained.set()
