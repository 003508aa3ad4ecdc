# SPDX-License-Identifier: MIT
"""
Bypasses a unique job whose signature a deploy has removed. The scheduler does that by the tags of its workers
(lib/core/task/unique.c), but while no worker runs, only the submitter knows the current signature.
"""
from contextlib import suppress
from typing import Any, TypeVar, cast

from . import _declared as c
from ._attempt import current, running
from ._exceptions import Refused, because
from ._records import tag_prefix
from ._spec import Packed
from ._submitter import SNOOZE_ADVICE

J = TypeVar("J")
SUFFIX, SUFFIXES_MAX = "~dtss", 3


def _is_stranded(task: Any, call: Packed, job: Any) -> bool:
    with suppress(Refused, TimeoutError), task.queue._submit_deadline():  # The submission itself has succeeded.
        if task.queue._hub.lacks_worker(job.id):
            info = job.info()
            return any(tag not in (call.tag, *call.options.tags) and tag.startswith(tag_prefix(task.name + "("))
                       and task.shape.problem(info.payload, tag) for tag in info.tags)
    return False


def _unique_key_of(entry: Any) -> str:
    """Return the key of a unique job without the scheduler's suffixes, or "" for another job."""
    spec = entry.spec[0]
    return cast(str, spec.key.decode().replace(SUFFIX, "")) if spec.flags & c.DTSS_SPEC_UNIQUE else ""


def refuse_own_row(task: Any, call: Packed) -> None:
    """Refuse a unique job that submits itself in a transaction. The scheduler does not learn who has written a row."""
    attempt = current()
    if attempt is None or attempt not in running or attempt.stopping or attempt._task.name != task.name:
        return
    if attempt.queue != (call.options.queue or task.queue.name) or not attempt._task.queue._has_store_of(task.queue):
        return
    own_key = ""
    with suppress(Refused, TimeoutError), task.queue._submit_deadline():  # An outbox works during an outage.
        own_key = task.queue._hub.describe(attempt.job, _unique_key_of)
    if own_key == call.options.key:
        raise Refused(because(c.DTSS_E_STATE, "submits_itself"),
                      f"the unique job {attempt.job} submits itself, which would add no job; {SNOOZE_ADVICE}")


def runnable(task: Any, call: Packed, job: J) -> J:
    """Return the job that a unique call has found, or a new one if neither this code nor any worker accepts it."""
    key = f"{call.options.key}{SUFFIX}"
    if key.count(SUFFIX) > SUFFIXES_MAX or len(key.encode()) > c.DTSS_NAME_LEN_MAX or not _is_stranded(task, call, job):
        return job
    task._warn(call.options, "no_worker",
               f"{task.name}: {job} has the same unique key, but no worker can run it; cancel it if it is obsolete")
    return cast(J, task._submit_now(call._replace(options=call.options._replace(key=key))))
