# SPDX-License-Identifier: MIT
"""The schedules of the inline mode. They are stored and can be run by hand, but never fire."""
from __future__ import annotations

import time
from contextlib import closing
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Tuple

from . import _declared as c
from ._exceptions import Refused
from ._native import Hub, T
from ._spec import pairs_of, payload_of, spec_from

if TYPE_CHECKING:
    from ._queue import Queue


class Stored:
    """A struct dtss_schedule, and the state that outlasts a change to it."""

    def __init__(self, definition: Any) -> None:
        self.definition, self.is_paused = definition, False
        self.next_ns = self.last_ns = self.last_job = 0

    def entry(self) -> Any:
        """Return the schedule as a struct hub_schedule_entry."""
        definition = self.definition
        return c.hub_schedule_entry(definition.name, definition.when, definition.zone, definition.task,
                                    is_paused=self.is_paused, is_dynamic=definition.dynamic,
                                    next_ns=0 if self.is_paused else self.next_ns, last_ns=self.last_ns,
                                    last_task=self.last_job)

    def job(self, now_ns: int) -> Any:
        """Return an array with the specification of one job, which has the labels that a scheduler adds."""
        template = self.definition.task[0]
        slot = datetime.fromtimestamp(now_ns / 1e9, timezone.utc).isoformat(timespec="milliseconds")
        labels = pairs_of(template.labels, template.label_count)
        labels.setdefault("schedule", self.definition.name.decode())
        labels.setdefault("slot", slot.replace("+00:00", "Z"))
        pairs = [c.dtss_pair(name.encode(), value.encode()) for name, value in labels.items()][:c.DTSS_LABELS_MAX]
        made = spec_from(template, payload_of(template))
        made[0].labels, made[0].label_count = (c.dtss_pair * len(pairs))(*pairs), len(pairs)
        made.definition = self.definition  # The job points into it, and may outlive the schedule.
        return made


class InlineSchedules:
    """Implements the schedule methods of Hub. submitter() returns the caller's queue, and submit() runs jobs."""

    def __init__(self, submitter: Callable[[], Queue], submit: Callable[[Any, int], List[int]]) -> None:
        self._submitter, self._submit = submitter, submit
        self._stores: Dict[object, Dict[bytes, Stored]] = {}

    def _store(self) -> Dict[bytes, Stored]:
        """The fixture dtss_inline serves all queues, and only those with the same path share their schedules."""
        queue = self._submitter()
        return self._stores.setdefault(queue.path or queue, {})

    def put(self, definition: Any) -> None:
        """A temporary scheduler in memory checks the definition and computes its next time."""
        with closing(Hub(None, None)) as hub:
            hub.schedule(definition)
            times, _ = hub.schedule_request(c.DTSS_SCHEDULE_GET, definition.name, lambda entry: int(entry.next_ns))
        stored = self._store().setdefault(definition.name, Stored(definition))
        stored.definition, stored.next_ns = definition, times[0]

    def remove(self, name: str) -> None:
        """A missing schedule is no error, because the inline unschedule() is documented to return True."""
        self._store().pop(name.encode(), None)

    def request(self, what: int, name: Optional[bytes], convert: Callable[[Any], T]) -> Tuple[List[T], bool]:
        if what == c.DTSS_SCHEDULE_LIST:
            return [convert(each.entry()) for _, each in sorted(self._store().items())], False
        stored = self._store().get(name or b"")
        if stored is None:
            raise Refused(c.DTSS_E_NOT_FOUND)
        if what in (c.DTSS_SCHEDULE_PAUSE, c.DTSS_SCHEDULE_RESUME):
            stored.is_paused = what == c.DTSS_SCHEDULE_PAUSE
        entry = self._run(stored) if what == c.DTSS_SCHEDULE_FIRE else stored.entry()
        return [convert(entry)], False

    def _run(self, stored: Stored) -> Any:
        """Return an entry that names the new job, even if another thread has run the schedule since."""
        now_ns = time.time_ns() // 10 ** 6 * 10 ** 6
        job, = self._submit(stored.job(now_ns), 1)
        if job > stored.last_job:
            stored.last_ns, stored.last_job = now_ns, job
        entry = stored.entry()
        entry.last_task = job
        return entry
