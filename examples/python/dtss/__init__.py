# SPDX-License-Identifier: MIT
"""
A task queue: run Python functions in background workers, with retries, dependencies and schedules.

    import dtss
    q = dtss.open("jobs.db")

    @q.task(retries=3)
    def resize(path, width):
        return f"{path} is {width} wide"

    job = resize.submit("a.png", 200)
    q.work(until_idle=True)  # or, in another process: python -m dtss work tasks:q
    print(job.result())

A task is a registered function, and a job is one submitted call of it. See the man page dtss_python(7).
"""
from __future__ import annotations

import os
from typing import TYPE_CHECKING, Optional, Union

from . import _declared, _job, _task
from ._access import MEMORY
from ._attempt import Attempt, current, progress
from ._control import Fatal, Retry, Snooze, SoftTimeout, StepFailed, Suspended
from ._convert import register_type
from ._exceptions import Error, Refused, Stopped, Unavailable
from ._info import Eta, Incomplete, JobInfo, JobProgress, TimeRange, WorkerInfo
from ._job import Failed, Job, Jobs, Progress
from ._limits import LimitInfo, QueueInfo
from ._middleware import Call
from ._native import PATIENCE_S
from ._postgres import Uncommitted
from ._queue import Queue
from ._schedule import When
from ._stored_schedules import ScheduleInfo
from ._stream import Stream, StreamEvent, emit
from ._task import AsyncTask, Task
from ._typing import Duration
from ._waits import areceive, asleep, receive, sleep
from ._warnings import DtssWarning

if TYPE_CHECKING:
    from ._access import File

__all__ = ["open", "Queue", "Task", "AsyncTask", "Job", "Jobs", "Progress", "Attempt", "current", "progress", "Error",
           "Refused", "Failed", "Stopped", "Uncommitted", "Fatal", "Retry", "Snooze", "Call", "JobInfo", "JobProgress",
           "QueueInfo", "LimitInfo", "Eta", "TimeRange", "Incomplete", "Unavailable", "register_type", "DtssWarning",
           "SoftTimeout", "When", "WorkerInfo", "ScheduleInfo", "sleep", "asleep", "receive", "areceive", "StepFailed",
           "Suspended", "emit", "Stream", "StreamEvent"]
__version__: str = _declared.DTSS_VERSION

for _public in Failed, Job, Jobs, Progress, Queue, StepFailed, Stream, StreamEvent, Suspended, Task:
    _public.__module__ = __name__  # Pickles and tracebacks contain this name.
for _module in _job, _task:
    vars(_module)["Queue"] = Queue  # They cannot import it, but typing.get_type_hints() looks for it there.


def open(path: Union[str, os.PathLike[str], None] = MEMORY, *, token: Optional[str] = None,
         queue: str = "default", schema: str = "dtss", ca: File = None, client_cert: File = None,
         client_key: File = None, submit_timeout: Duration = PATIENCE_S, strict: bool = False,
         inline: bool = False, ignore_timeouts: bool = False) -> Queue:
    """
    Open a job queue.

    path   a store file that processes on this host share, "dtss://HOST:PORT" for a remote scheduler,
           "dtsss://HOST:PORT" for one with TLS, or ":memory:" for a queue that only this process can use.
           None, as from a missing setting, is an error unless the queue is inline.
    token  bearer token for the scheduler (default: $DTSS_TOKEN)
    queue  name of the queue that jobs are submitted to
    schema name of the schema of a PostgreSQL store; only tx= needs it
    ca     file with the only CA certificates to trust (default: $DTSS_CA, then the system's CAs)
    client_cert, client_key
           files of a client certificate (default: $DTSS_CLIENT_CERT and $DTSS_CLIENT_KEY)
    submit_timeout
           seconds or timedelta after which submit() stops waiting for the scheduler and raises Unavailable
    strict the default of the option strict for all jobs; it also refuses results that would be read changed
    inline for tests and development: submit() runs the job at once, and no store is opened
    ignore_timeouts
           for development: synchronous tasks get no timeout or soft_timeout, so that threads can run them
    """
    return Queue(None if path is None else os.fspath(path), token, queue, schema, ca, client_cert, client_key,
                 submit_timeout, strict, inline, ignore_timeouts)
