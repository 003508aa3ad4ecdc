# SPDX-License-Identifier: MIT
"""
Chooses the tags that a worker advertises.

A job requires one tag, which names its function and arguments. A worker can have only about 250 tags, while a function
with optional parameters accepts very many argument lists. So the worker starts with the usual tags of its functions,
looks at the jobs that are ready, and adds the tags of those that it can run.
"""
from __future__ import annotations

import inspect
import shlex
import threading
import time
from typing import TYPE_CHECKING, Any, Dict, Iterable, List, Optional, Sequence, Set

from . import _declared as c
from . import _inputs, _options, _packed
from ._attempt import log
from ._escape import escaped
from ._exceptions import Error
from ._leftovers import LeftSchedules, StuckJobs
from ._native import Hub
from ._records import Work
from ._slots import PREFERRED_MAX, Offer
from ._system import CAN_FORK

if TYPE_CHECKING:
    from . import Queue, Task

TAGS_MAX = c.DTSS_WORKER_TAGS_MAX - PREFERRED_MAX - 10  # Three each for the release and containers; takes; _inputs.
OWN_TAGS_MAX = 32
READY = 1 << c.DTSS_TASK_READY
UNFINISHED = READY | 1 << c.DTSS_TASK_DELAYED | 1 << c.DTSS_TASK_LEASED | 1 << c.DTSS_TASK_RUNNING
SLOW_S, FAST_S = 1.0, 0.1  # pauses between two pages of ready jobs
PAUSE_FACTOR = 50  # A worker keeps the scheduler busy with these pages for at most 2% of the time.
WARNINGS_MAX = 20
NO_TASK = "it has no task of that name"
TIMEOUT_ADVICE = "use work(processes=N) or --processes N" if CAN_FORK else \
    "child processes need Linux, so for development, add ignore_timeouts=True to dtss.open() or Django's setting DTSS"
NEEDS_PROCESS = f"it has a timeout, and a thread cannot be stopped; {TIMEOUT_ADVICE}"


def needs_process(task: Task[Any, Any]) -> bool:
    """A coroutine is cancelled at its timeout, but a thread cannot be stopped."""
    has_timeout = task._options.timeout is not None or task._soft_timeout is not None
    return has_timeout and not inspect.iscoroutinefunction(task.function)


class Routes:
    def __init__(self, queue: Queue, hub: Hub, queue_tags: int, tags: Sequence[str] = (),
                 threaded: bool = False) -> None:
        self.own = list(dict.fromkeys(_options.texts("tags", tags)))
        if len(self.own) > OWN_TAGS_MAX or not all(1 <= len(tag.encode()) <= c.DTSS_TAG_LEN_MAX for tag in self.own):
            raise Error(f"tags={tags!r}: expected at most {OWN_TAGS_MAX} tags of 1 to {c.DTSS_TAG_LEN_MAX} bytes")
        self.queue, self.hub, self.tags_max = queue, hub, TAGS_MAX - queue_tags - len(self.own)
        self.own += [_inputs.TAG, _inputs.TYPED_TAG]
        self.shared = queue.path is not None  # The jobs of an in-memory queue have no tags.
        self.threaded = threaded
        tasks = [task for name, task in queue.tasks.items() if self.runs(name)]
        self.raw = any(task._raw for task in tasks)
        self.usual = {tag: None for task in tasks for tag in task.shape.tags() if self.shared}
        self.tags = list(self.usual)[:self.tags_max]  # The list is replaced, never changed.
        self._cursor, self._lock = 0, threading.Lock()
        self._ready: Dict[str, None] = {}  # the tags found since the cursor was 0, oldest job first
        self._warned: Set[str] = set()
        self._stuck, self._left = StuckJobs(hub), LeftSchedules(hub)
        self._modules = {name.rpartition(".")[0] for name in queue.tasks}

    def advertised(self, offer: Offer) -> List[str]:
        takes = None if not self.shared else "payloads" if self.raw else "tagged"  # Jobs of raw tasks require no tag.
        return self.tags + self.own + _packed.worker_tags(takes, offer.prefetch, offer.preferred)

    def runs(self, name: str) -> bool:
        task = self.queue.tasks.get(name)
        return task is not None and not (self.threaded and needs_process(task))

    def problem(self, job: Work) -> Optional[str]:
        """Return the reason why this worker cannot run the job, or None."""
        if job.tag and (problem := self.queue._import_task(job.name)):
            return problem
        task = self.queue.tasks.get(job.name)
        if task is None:
            return NO_TASK
        if not self.runs(job.name):
            return NEEDS_PROCESS
        for tag in job.tags:
            if tag not in self.own:
                return f"it requires the worker tag {tag!r}"
        if job.tag in self.usual or (not job.tag and (task._raw or not self.shared)):
            return None
        return task.shape.problem(job.payload, job.tag)

    def add(self, tags: Iterable[str]) -> None:
        """Advertise these tags, dropping the least recently needed ones if there is no room."""
        wanted = [tag for tag in tags if tag][:self.tags_max]
        with self._lock:
            if not set(wanted) <= set(self.tags):
                self.tags = list(dict.fromkeys(wanted + self.tags))[:self.tags_max]

    def discover(self) -> float:
        """Look at the next page of ready jobs. Return the number of seconds until the next call."""
        start = time.monotonic()
        jobs, self._cursor = self.hub.list(READY, c.DTSS_LIST_MAX, self._cursor)
        for job in jobs:
            problem = self.problem(job)
            if problem is None:
                self._ready[job.tag] = None
                self.check_schedule(job)
                continue
            # Otherwise, the job is for workers with other tasks or tags.
            is_ours = (problem != NO_TASK or self.is_renamed(job)) and set(job.tags) <= set(self.own)
            is_unreported = is_ours and (job.tag or job.name) not in self._warned
            if (is_unreported or self._is_undeclared(job)) and self._stuck.has(job):
                if is_ours:
                    self.warn(job, problem)
                self.check_schedule(job)
        self.add(self._ready)
        if self._cursor == 0 or len(self._ready) >= self.tags_max:
            self._cursor, self._ready = 0, {}
        pause = FAST_S if self._cursor or len(self.tags) == self.tags_max else SLOW_S
        return max(pause, PAUSE_FACTOR * (time.monotonic() - start)) if self._cursor else pause

    def any_left(self) -> bool:
        """Whether a job that this worker can run is ready, running or waiting for a retry. If not, report the rest."""
        jobs, cursor = self.hub.list(UNFINISHED, 1, 0)  # The first job usually decides.
        if cursor and not any(self.problem(job) is None for job in jobs):
            jobs, cursor = self.hub.list(UNFINISHED, c.DTSS_LIST_MAX, 0)  # A later job may have woken the first one.
        while not any(self.problem(job) is None for job in jobs):
            if cursor == 0:
                for job in jobs:
                    if job.state == c.DTSS_TASK_READY and (job.tag or job.name in self.queue.tasks):
                        self.warn(job, self.problem(job))
                        self.check_schedule(job)
                return False
            page, cursor = self.hub.list(UNFINISHED, c.DTSS_LIST_MAX, cursor)
            jobs = jobs[:WARNINGS_MAX] + page
        self.add(job.tag for job in jobs if self.problem(job) is None)
        return True

    def is_renamed(self, job: Work) -> bool:
        schedule = self.queue._schedules.get(job.schedule)
        return schedule is not None and schedule.task.name != job.name

    def _is_undeclared(self, job: Work) -> bool:
        """Whether an unreported schedule that this code does not declare has submitted a job of one of its modules."""
        if not (job.schedule and job.tag) or job.schedule in self.queue._schedules:
            return False
        return job.name.rpartition(".")[0] in self._modules and f"schedule {job.schedule}" not in self._warned

    def check_schedule(self, job: Work) -> None:
        """Report a schedule that an earlier version of the code has left behind. Other modules have other workers."""
        if not self._is_undeclared(job) or len(self._warned) >= WARNINGS_MAX:
            return
        has_task = job.name in self.queue.tasks
        if not self._left.has(job.schedule, default=not has_task):
            return
        with self._lock:  # Another thread may have reported it while this one read the schedule.
            if not self._is_undeclared(job):
                return
            self._warned.add(f"schedule {job.schedule}")
        log.warning("dtss: schedule %s submitted job %d, but this worker's code does not declare it; if it was "
                    "renamed or removed, run `dtss schedule rm %s`%s", escaped(job.schedule), job.task,
                    escaped(shlex.quote(job.schedule)), "" if has_task else f" and `dtss cancel {job.task}`")

    def warn(self, job: Work, problem: Optional[str]) -> None:
        if (job.tag or job.name) not in self._warned and len(self._warned) < WARNINGS_MAX:
            self._warned.add(job.tag or job.name)
            log.warning("dtss: this worker cannot run job %d, %r: %s; the job waits until a worker can run it",
                        job.task, job.tag or job.name, escaped(problem))
