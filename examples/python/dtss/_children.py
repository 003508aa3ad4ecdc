# SPDX-License-Identifier: MIT
"""The jobs that a durable job submits, and its waits for the results of jobs."""
from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, Callable, Iterator, List, Optional, Sequence, Tuple

from . import _declared as c
from . import _read_ahead, _requests
from ._escapes import Escape
from ._exceptions import Error, Refused, _rebuild
from ._journal import Condition, Record
from ._records import View
from ._replay import Replay
from ._requests import Request
from ._spec import Packed, dependency_id
from ._typing import Duration
from ._waits import Wait, require_blocking, require_branches, timeout_ms

if TYPE_CHECKING:
    from . import Job, Queue

FAILED = "dtss.Failed"  # the error type of a job's failure; the last line of its value has the attributes as JSON


def _identity(name: str, calls: Sequence[Packed]) -> Iterator[bytes]:
    for call in calls:
        if call.options.key is not None:
            yield call.options.key.encode()
        else:
            yield call.payload
            yield from (b"%d" % dependency_id(job, name) for job in call.options.after)


def submission(replay: Replay, queue: Queue, name: str, calls: Sequence[Packed], has_key: bool,
               submit: Callable[[str], Tuple[List[int], str]]) -> Request:
    """Return the request for one batch. submit(step) returns the IDs and the group, which is the record's value."""
    def execute(step: str) -> Record:
        ids, group = submit(step)
        return Record(step, c.DTSS_STEP_CHILD, group.encode(), jobs=tuple(ids))

    what = f"a submit of {name}"
    _requests.require_own_store(replay, queue, what, has_key)
    return Request(replay, what, f"#submit/{name}", _requests.digest(_identity(name, calls)), has_key, execute)


def _result_name(id: int) -> str:
    return f"#result/{id}"


class JobsWait(Wait):
    """A wait for the results of jobs. A job that has succeeded without a result has no record."""

    def __init__(self, replay: Replay, jobs: Sequence[Job[Any]], timeout: Optional[int]) -> None:
        self._jobs, ids = jobs, tuple(dict.fromkeys(job.id for job in jobs))
        name = replay.next_name("#jobs/" + _requests.digest([repr(ids).encode()]))
        super().__init__(replay, name, Condition(timeout, jobs=ids), may_start_late=timeout is None)

    def ask(self) -> bool:
        while (verdict := self.replay.ask(self.name, self.condition)) == c.DTSS_VERDICT_JOBS_ENDED:
            if (records := self._read()) is not None:
                records.append(Record(self.name, c.DTSS_STEP_WAIT, verdict=verdict))
                has_failure = any(record.kind == c.DTSS_STEP_ERROR for record in records)
                (self.replay.defer if has_failure else self.replay.add)(records)
                return True
        return bool(verdict != c.DTSS_VERDICT_SUSPEND)

    def _read(self) -> Optional[List[Record]]:
        """Return the records of the results, or None if one of the jobs has just been retried."""
        unread = {job.id: job for job in self._jobs if _result_name(job.id) not in self.replay.values}
        records = []
        with _read_ahead.of_jobs(unread.values()):
            for id, job in unread.items():
                try:
                    view = job._latest(id, with_result=True)
                    if not view.ended:
                        return None
                    if (result := job._stored(job._warn(view))) is not None:
                        records.append(Record(_result_name(id), value=result))
                except Error as error:
                    records.append(self._record_of_error(_result_name(id), error))
        return records

    def _record_of_error(self, name: str, error: Error) -> Record:
        if not isinstance(error, Refused):
            value = f"{error}\n{json.dumps(vars(error))}".encode(errors="replace")
            return Record(name, c.DTSS_STEP_ERROR, value, error_type=FAILED)
        if error._is_outage():
            raise _requests.as_outage(self.replay, "reading a result", error) from None
        return _requests.record_of_refusal(name, error)

    def views(self) -> List[View]:
        """Return the views of a decided wait, or raise the first failure."""
        if self.has_timed_out():
            subject = self._jobs[0] if len(self._jobs) == 1 else f"the {len(self._jobs)} jobs"
            raise TimeoutError(f"{subject} did not finish before the timeout")
        return list(map(self._view, self._jobs))

    def _view(self, job: Job[Any]) -> View:
        from . import Failed
        name = _result_name(job.id)
        if record := self.replay.records.get(name):
            if refusal := _requests.refusal_in(record):
                raise refusal
            message, _, attributes = record.value.decode().rpartition("\n")
            failure: Any = _rebuild(Failed, (message,))
            vars(failure).update(json.loads(attributes))
            if self.replay.positions[name] >= len(self.replay.inherited):
                Escape(self.replay, failure, f"retry job {failure.job_id} before this one")
            raise failure
        result = self.replay.values.get(name)
        return View("succeeded", True, "", 0, "", job.id, result=result, has_no_result=result is None)


def _waits(replay: Replay, jobs: Sequence[Job[Any]], timeout: Optional[Duration]) -> Iterator[JobsWait]:
    """Yield one wait for each batch of jobs that the scheduler accepts."""
    limit, size = timeout_ms(timeout), c.DTSS_SUBMIT_MANY_MAX
    if limit is not None and len(jobs) > size:
        raise replay.refuse(f"a durable job can wait for at most {size} jobs with one timeout; omit the timeout")
    if not all(replay.attempt._task.queue._has_store_of(job.queue) for job in jobs):
        raise replay.refuse("a durable job cannot be suspended until a job in another store ends; wait in a step")
    for start in range(0, len(jobs), size):
        yield JobsWait(replay, jobs[start:start + size], limit)


def views(replay: Replay, jobs: Sequence[Job[Any]], timeout: Optional[Duration], call: str,
          async_call: str) -> List[View]:
    """Suspend the job until these jobs have ended. Return views that have their results, or raise the first failure."""
    require_blocking(replay, call, async_call)
    found: List[View] = []
    for wait in _waits(replay, jobs, timeout):
        wait.block()
        found += wait.views()
    return found


async def aviews(replay: Replay, jobs: Sequence[Job[Any]], timeout: Optional[Duration], call: str,
                 async_call: str) -> List[View]:
    """Like views(), for an async task."""
    branches = require_branches(replay, async_call, call)
    found: List[View] = []
    for wait in _waits(replay, jobs, timeout):
        await branches.wait(wait)
        found += wait.views()
    return found
