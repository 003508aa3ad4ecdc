# SPDX-License-Identifier: MIT
"""
Decides which jobs a worker runs and how many it asks the scheduler for. The caller provides the locking.

A job that runs needs a slot. A job that waits for another job lends its slot, and that slot is reserved for awaited
work. If it went to any ready job, that job might wait as well, until the whole backlog had been started.
"""
from __future__ import annotations

import time
from typing import Counter, Dict, List, NamedTuple, Optional, Set, Tuple

from ._records import Work

PREFERRED_MAX = 16  # awaited jobs that a worker asks for at a time
RESERVE_S = 1.0


class Offer(NamedTuple):
    slots: int
    prefetch: Optional[int]  # None: the default
    preferred: Tuple[int, ...] = ()


class Wait:
    def __init__(self) -> None:
        self.jobs: Counter[int] = Counter()  # Empty: the wait is over, and the job needs a slot to resume.
        self.unused_since = time.monotonic()
        self.reserved = True


class Slots:
    def __init__(self, count: int, prefetch: Optional[int]) -> None:
        self.count, self.prefetch = count, prefetch
        self.stopping = False
        self.closed = 0  # slots whose child process is running its start or stop hooks
        self.started: Dict[int, Work] = {}  # by fencing token, as are the next two
        self.waits: Dict[int, Wait] = {}
        self.pending: Dict[int, Work] = {}  # assigned to this worker but not started
        self.needed: Set[int] = set()  # the IDs of awaited jobs and their dependencies, as of the last survey
        self.ready: List[int] = []  # those of them that were ready and that this worker can run
        self.seen: Set[int] = set()  # IDs that have started here since the last survey began

    def free(self) -> int:
        return max(0, self.count - self.closed - len(self.started) + len(self.waits))

    def is_simple(self) -> bool:
        """Whether the next job from the scheduler can start without further thought."""
        return not (self.waits or self.pending or self.stopping or self.closed) and len(self.started) < self.count

    def unreserved(self) -> int:
        """Return the number of slots that any job may take."""
        if self.stopping:
            return 0
        here = {work.task for work in self.started.values()} if self.waits else set()
        return max(0, self.free() - sum(self._reserves(wait, here) for wait in self.waits.values()))

    def _reserves(self, wait: Wait, here: Set[int]) -> bool:
        """
        A reservation ends after a time without use, because the awaited job may run elsewhere and need a job that only
        this worker can run. That time grows with the number of waiting jobs.
        """
        now = time.monotonic()
        if not wait.jobs:
            return True
        if not wait.jobs.keys().isdisjoint(here):
            wait.unused_since = now
            return False
        if now - wait.unused_since > RESERVE_S * max(1, len(self.waits) / self.count):
            wait.reserved = False
        return wait.reserved

    def _is_awaited(self, work: Work) -> bool:
        return bool(self.waits) and (work.task in self.needed
                                     or any(work.task in wait.jobs for wait in self.waits.values()))

    def start(self, work: Work) -> None:
        self.started[work.fence] = work
        if self.waits:
            self.seen.add(work.task)

    def end(self, work: Work) -> None:
        del self.started[work.fence]
        self.waits.pop(work.fence, None)

    def pop_startable(self) -> Optional[Work]:
        """An unrelated job means that the scheduler had no awaited job for a lent slot. It runs too."""
        if not self.pending or not self.free():
            return None
        work = next(filter(self._is_awaited, self.pending.values()), None)
        if work is None and not self.stopping:
            self.ready = []
            work = next(iter(self.pending.values()))
        return work and self.pending.pop(work.fence)

    def pop_surplus(self) -> List[Work]:
        """Return the jobs that this worker will not start soon."""
        unrelated = [work for work in self.pending.values() if not self._is_awaited(work)]
        return [self.pending.pop(work.fence) for work in unrelated]

    def offer(self) -> Offer:
        if not self.waits:
            slots = max(self.count - self.closed, len(self.started))
            return Offer(0, 0) if self.stopping else Offer(slots, self.prefetch)
        wanted = [job for job in self.ready if job not in self.seen][:min(self.free(), PREFERRED_MAX)]
        slots = len(self.started) + max(self.unreserved(), len(wanted))
        if self.stopping and not wanted:  # A worker without slots has announced its stop, so its loss charges no job.
            return Offer(0, 0)
        return Offer(slots, 0, tuple(wanted))  # Prefetched jobs would take the lent slots.

    def begin_wait(self, fence: int, job: int) -> None:
        if fence in self.started:
            self.waits.setdefault(fence, Wait()).jobs[job] += 1

    def end_wait(self, fence: int, job: int) -> None:
        wait = self.waits.get(fence)
        if wait is not None:
            wait.jobs[job] -= 1
            if wait.jobs[job] <= 0:
                del wait.jobs[job]
                self.ready = [other for other in self.ready if other != job]

    def resume(self, fence: int, force: bool) -> bool:
        """A job that is still waiting for other jobs continues to lend its slot."""
        if fence not in self.waits or self.waits[fence].jobs:
            return True
        if not (force or self.free()):
            return False
        del self.waits[fence]
        return True
