# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import"
"""
Builds Django's TaskResult from a job.

Django needs a result's ID when enqueue() returns, but a job in a transaction has no ID yet. So the result gets a random
ID, and the job carries that ID as a label.
"""
from __future__ import annotations

import dataclasses
import functools
import importlib
import json
import re
import traceback
from contextlib import suppress
from datetime import datetime, timezone
from typing import Any, Dict, List, Mapping, NamedTuple, Optional, Sequence, Tuple, cast

from django.conf import settings
from django.db import connections
from django.tasks import TaskResult, TaskResultStatus
from django.tasks.base import TaskError
from django.tasks.exceptions import InvalidTask, InvalidTaskBackend, TaskResultDoesNotExist
from django.utils.module_loading import autodiscover_modules

from .. import Attempt, Refused, current
from .. import _declared as c
from .._call import Shape
from .._exceptions import NOT_FOUND
from .._history import PastAttempt, attempts_of
from .._native import Hub
from .._spec import as_json, payload_of
from . import _keys
from ._queue import Postponed, project_queue

LABEL = HEADER = "django-task"
CLASS_NOTE = "exception class: "
IDS_KEPT = 10_000
STATUSES = {"leased": "READY", "running": "RUNNING", "succeeded": "SUCCESSFUL", "blocked": "READY", "held": "READY",
            "delayed": "READY", "ready": "READY"}  # Any other state is FAILED.

tasks: Dict[str, Any] = {}  # the registered Django tasks, by module path


class Envelope(NamedTuple):
    """The part of a TaskResult that the job's name and payload do not hold. It travels in a header."""

    id: str
    backend: str = ""
    priority: int = 0
    run_after: Optional[float] = None
    enqueued_at: Optional[float] = None
    positional: int = 0  # The payload has arguments by name, and this many of them were passed by position.
    defaults: Sequence[str] = ()  # the names in the payload that the caller did not pass

    @classmethod
    def of(cls, id: str, task: Any, now: datetime, shape: Shape, args: Sequence[Any],
           kwargs: Dict[str, Any]) -> Envelope:
        given = shape.signature.bind(*args, **kwargs).arguments
        return cls(id, task.backend, int(task.priority), task.run_after and task.run_after.timestamp(), now.timestamp(),
                   len(args), [name for name in shape._bind(tuple(args), kwargs) if name not in given])

    def encode(self) -> str:
        return json.dumps(self._asdict(), separators=(",", ":"))

    @classmethod
    def decode(cls, headers: Mapping[str, str], job: int) -> Envelope:
        """A job that was submitted without enqueue(), for example in SQL, has no header."""
        fields = json.loads(headers.get(HEADER, "{}"))
        return cls(str(job))._replace(**{name: fields[name] for name in cls._fields if name in fields})


def _time(seconds: Optional[float]) -> Optional[datetime]:
    return datetime.fromtimestamp(seconds, timezone.utc if settings.USE_TZ else None) if seconds else None


def update(result: Any, **fields: Any) -> None:
    for name, value in fields.items():
        object.__setattr__(result, name, value)


def ready(task: Any, envelope: Envelope, args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
    return TaskResult(task=task, id=envelope.id, status=TaskResultStatus.READY, args=args, kwargs=kwargs,
                      enqueued_at=_time(envelope.enqueued_at), started_at=None, last_attempted_at=None,
                      finished_at=None, backend=task.backend, errors=[], worker_ids=[])


def _task(name: str) -> Any:
    """Search the modules that a worker would import."""
    if name not in tasks:
        from ._backend import register_all
        autodiscover_modules("tasks")
        for module in project_queue().imports:
            importlib.import_module(module)
        register_all()
    if project_queue()._import_task(name) or name not in tasks:
        raise TaskResultDoesNotExist(f"the result belongs to the task {name}, which this program does not define")
    return tasks[name]


def _arguments(shape: Shape, envelope: Envelope, payload: bytes, tag: str) -> Tuple[List[Any], Dict[str, Any]]:
    args: List[Any] = []
    values, kwargs = json.loads(payload), {}
    for name, value in values.items():
        stars = shape._stars_of(name, list(values), tag)
        if stars == "**":
            kwargs.update(value)
        elif stars or len(args) < envelope.positional:
            args += value if stars else [value]
        elif name not in envelope.defaults:
            kwargs[name] = value
    return _keys.decode(args), {name: _keys.decode(data) for name, data in kwargs.items()}


def _rebuild(name: str, queue: str, envelope: Envelope, payload: bytes, tags: Sequence[str]) -> Any:
    task = _task(name)
    with suppress(InvalidTask, InvalidTaskBackend):  # The settings may no longer have the job's queue or backend.
        task = dataclasses.replace(task, backend=envelope.backend or task.backend, queue_name=queue,
                                   priority=envelope.priority, run_after=_time(envelope.run_after))
    tag = next((tag for tag in tags if tag.startswith(name + "(")), "")
    return ready(task, envelope, *_arguments(project_queue().tasks[name].shape, envelope, payload, tag))


def record_error(error: BaseException) -> Any:
    """The class is added to the attempt's stderr, because a traceback cannot be parsed reliably."""
    attempt, path = cast(Attempt, current()), f"{type(error).__module__}.{type(error).__qualname__}"
    attempt._host.note(attempt.fence, CLASS_NOTE + path)
    return TaskError(exception_class_path=path,
                     traceback="".join(traceback.format_exception(type(error), error, error.__traceback__)))


def _stored_error(hub: Hub, job: int, attempt: PastAttempt) -> Any:
    text = hub.output(job, attempt.number, c.DTSS_LOG_STDERR).decode(errors="replace")
    noted = re.search(f"^{CLASS_NOTE}(.*)\n", text, re.M)  # The job's own output comes before this line.
    return TaskError(exception_class_path=noted[1] if noted and attempt.cause == "exit" else "dtss.Failed",
                     traceback=(text[noted.end():] if noted else text) or attempt.detail or attempt.cause)


def _add_attempts(result: Any, hub: Hub, job: int) -> None:
    """An attempt that a worker returned without running it does not count."""
    attempts = [each for each in attempts_of(hub, job) if each.cause not in ("released", "rejected")]
    if attempts:
        update(result, started_at=_time(attempts[0].started), last_attempted_at=_time(attempts[-1].started),
               worker_ids=[each.worker for each in attempts],
               errors=[_stored_error(hub, job, each) for each in attempts if each.failed])


def running() -> Any:
    """Return the result of the job that the caller is running."""
    attempt = cast(Attempt, current())
    work = attempt._work
    result = _rebuild(work.name, work.queue, Envelope.decode(attempt.headers, work.task), work.payload, [work.tag])
    with suppress(Refused):  # The job can run while the scheduler is unavailable.
        _add_attempts(result, attempt._host.connection(), work.task)
    now = datetime.now(timezone.utc if settings.USE_TZ else None)
    update(result, status=TaskResultStatus.RUNNING, started_at=result.started_at or now,
           last_attempted_at=result.last_attempted_at or now, worker_ids=result.worker_ids or [""] * work.attempt)
    return result


def _waiting_row(id: str) -> Optional[Tuple[str, bytes]]:
    """Return the task and the payload of a job that the scheduler has not accepted yet."""
    queue = project_queue()
    for connection in connections.all(initialized_only=True):
        for _, callback, *_ in connection.run_on_commit:
            if isinstance(callback, Postponed) and id in (task := as_json(callback.made[0])):
                return task, payload_of(callback.made[0])
    connection = connections[queue.database]
    if queue.on_commit or queue._obstacle(connection):
        return None
    queue._join()  # This starts the scheduler of a store file.
    with connection.cursor(), connection.wrap_database_errors:  # The cursor opens the connection.
        return queue._outboxes.waiting_row(connection.connection, id)


@functools.lru_cache(maxsize=IDS_KEPT)
def _job_id(id: str) -> int:
    for job in project_queue().jobs(labels={LABEL: id}, limit=1):
        return job.id
    raise TaskResultDoesNotExist(f"{id}: {NOT_FOUND}")


def _stored(id: str) -> Any:
    queue = project_queue()
    job = queue.job(_job_id(id))
    info = job.info()
    if info.labels.get(LABEL) != id:  # A new store has reused the job's ID.
        raise TaskResultDoesNotExist(id)
    result = _rebuild(info.name, info.queue, Envelope.decode(info.headers, info.id), info.payload, info.tags)
    status = TaskResultStatus(STATUSES.get(info.state, "FAILED"))
    update(result, status=status, finished_at=_time(info.finished.timestamp() if info.finished else None))
    if (info.state != "leased" or info.attempts > 1) and not queue._is_inline:
        _add_attempts(result, queue._hub, info.id)
    if status == TaskResultStatus.SUCCESSFUL:
        update(result, _return_value=_keys.decode(job.result()))
    elif status == TaskResultStatus.FAILED and not result.errors:
        result.errors.append(TaskError(exception_class_path="dtss.Failed", traceback=job.why()))
    return result


def find(id: str) -> Any:
    """A job moves from the application's database to the scheduler, so they are searched in that order."""
    if not isinstance(id, str) or not re.fullmatch("[0-9a-f]{32}", id):
        raise TaskResultDoesNotExist(id)
    if row := _waiting_row(id):
        task = json.loads(row[0])
        return _rebuild(task["name"], task["queue"], Envelope.decode(task["headers"], 0), row[1], task["tags"])
    try:
        return _stored(id)
    except Refused as error:
        if error.code != c.DTSS_E_NOT_FOUND:
            raise
        raise TaskResultDoesNotExist(id) from None
