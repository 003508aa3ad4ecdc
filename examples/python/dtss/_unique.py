# SPDX-License-Identifier: MIT
"""
Bypasses a unique job whose signature a deploy has removed. The scheduler does that by the tags of its workers
(lib/core/task/unique.c), but while no worker runs, only the submitter knows the current signature.
"""
from contextlib import suppress
from typing import Any, TypeVar, cast

from . import _declared as c
from ._attempt import current, log
from ._exceptions import Refused
from ._records import tag_prefix
from ._spec import Packed

J = TypeVar("J")
SUFFIX, SUFFIXES_MAX = "~dtss", 3


def _is_stranded(task: Any, call: Packed, job: Any) -> bool:
    with suppress(Refused, TimeoutError), task.queue._submit_deadline():  # The submission itself has succeeded.
        if task.queue._hub.lacks_worker(job.id):
            info = job.info()
            return any(tag not in (call.tag, *call.options.tags) and tag.startswith(tag_prefix(task.name + "("))
                       and task.shape.problem(info.payload, tag) for tag in info.tags)
    return False


def warn_if_own(task: Any, call: Packed) -> None:
    """A job that submits itself adds no job. Programs may rely on that to end a recursion, so this only warns."""
    attempt = current()
    if attempt and attempt._task.name == task.name and attempt.queue == (call.options.queue or task.queue.name):
        with suppress(Refused, TimeoutError), task.queue._submit_deadline():
            if (attempt._task.queue.job(attempt.job).info().key or "").replace(SUFFIX, "") == call.options.key:
                log.warning("dtss: job %d (%s) is unique and submits itself, which adds no job; "
                            "raise dtss.Snooze to run it again", attempt.job, task.name)


def runnable(task: Any, call: Packed, job: J) -> J:
    """Return the job that a unique call has found, or a new one if neither this code nor any worker accepts it."""
    key = f"{call.options.key}{SUFFIX}"
    if key.count(SUFFIX) > SUFFIXES_MAX or len(key.encode()) > c.DTSS_NAME_LEN_MAX or not _is_stranded(task, call, job):
        return job
    task._warn(call.options, "no_worker",
               f"{task.name}: {job} has the same unique key, but no worker can run it; cancel it if it is obsolete")
    return cast(J, task._submit_call(call._replace(options=call.options._replace(key=key)), None))
