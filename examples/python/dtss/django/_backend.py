# SPDX-License-Identifier: MIT
# mypy: disable-error-code="import", allow-subclassing-any
"""The backend for django.tasks. Each Django task is registered with the project's queue under its module path."""
from __future__ import annotations

import functools
import inspect
import sys
import uuid
from typing import Any, Dict, List, Mapping, Sequence

from asgiref.sync import sync_to_async
from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.tasks import Task, TaskContext, TaskResultStatus, task_backends
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import InvalidTask
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json

from .. import Snooze
from .. import Task as DtssTask
from .._annotations import signature_of
from .._call import Shape
from .._inputs import TYPED_TAG
from .._options import Options
from .._replay import require_step
from .._safe_points import interruptible
from . import _keys, _results
from ._queue import NO_APP, app_is_installed, project_queue

OPTIONS = ("retries", "backoff", "timeout", "tags", "prefer_tags", "avoid_tags", "concurrency", "rate", "fair_key",
           "strict", "allow", "backoff_max", "backoff_factor")


class Backend(BaseTaskBackend):
    supports_defer = supports_async_task = supports_get_result = supports_priority = True

    def __init__(self, alias: str, params: Mapping[str, Any]) -> None:
        super().__init__(alias, params)
        for name, value in self.options.items():
            if name not in OPTIONS:
                raise ImproperlyConfigured(f"TASKS[{alias!r}]['OPTIONS'][{name!r}]: unknown option; the options are "
                                           f"{', '.join(OPTIONS)}, and the setting DTSS selects the store")
            try:
                Options().changed({} if callable(value) else {name: value})
            except (TypeError, ValueError) as error:
                raise ImproperlyConfigured(f"TASKS[{alias!r}]['OPTIONS']: {error}") from None

    def check(self, **kwargs: Any) -> List[Any]:
        """This is only a warning, because a project may enqueue tasks that another project runs."""
        hint = 'Add "dtss.django" to INSTALLED_APPS.'
        return [] if app_is_installed() else [checks.Warning(NO_APP, hint, id="dtss.W001")]

    def validate_task(self, task: Any) -> None:
        """Django calls this whenever it creates a task, so importing a module registers its tasks."""
        super().validate_task(task)
        _register(task, self.options)

    def enqueue(self, task: Any, args: Sequence[Any], kwargs: Dict[str, Any]) -> Any:
        require_step("enqueue()")
        self.validate_task(task)
        registered = project_queue().tasks[task.module_path]
        args, kwargs, now = normalize_json(args), normalize_json(kwargs), timezone.now()
        envelope = _results.Envelope.of(uuid.uuid4().hex, task, now, registered.shape, args, kwargs)
        options = {"timeout": None, **self.options, "queue": task.queue_name,
                   "labels": {_results.LABEL: envelope.id}, "headers": {_results.HEADER: envelope.encode()}}
        if task.priority:  # Django cannot tell 0 from an unset priority, which gets the queue's default.
            options["priority"] = int(task.priority)
        if task.run_after is not None:
            options["delay"] = max(0, task.run_after.timestamp() - now.timestamp())
        chosen = registered.options(**options)
        stored = _keys.encode(args), {name: _keys.encode(value) for name, value in kwargs.items()}
        call = chosen._pack(tuple(stored[0]), stored[1])
        if stored != (args, kwargs):  # The worker must restore the keys.
            call = call._replace(options=call.options._replace(tags=[*call.options.tags, TYPED_TAG]))
        chosen._submit_call(call, None)  # submit() would take an argument named tx.
        result = _results.ready(task, envelope, args, kwargs)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> Any:
        return _results.find(result_id)


def _register(task: Any, options: Mapping[str, Any]) -> None:
    """A worker must know the timeout and the usual queue. enqueue() applies the other options of the backend."""
    queue, name = project_queue(), task.module_path
    known = _results.tasks.get(name)
    if known is not None and known.func is task.func and name in queue.tasks:
        return
    if known is None and name in queue.tasks:
        raise InvalidTask(f"{name}: @q.task has already registered a task with this name")
    runner = _runner(task)
    _results.tasks[name] = task
    queue.tasks[name] = DtssTask(queue, runner, Shape(name, runner),
                                 Options(timeout=options.get("timeout"), queue=task.queue_name,
                                         strict=queue.strict))
    queue.tasks[name].shape.typed = {}  # Django passes JSON, whatever the annotations say.


def register_all() -> None:
    """Register the tasks of other backends too, because using(backend=...) can send them to this one."""
    if not any(isinstance(backend, Backend) for backend in task_backends.all()):
        return
    for module in list(sys.modules.values()):
        for value in list(getattr(module, "__dict__", {}).values()):
            if issubclass(type(value), Task):  # isinstance() would evaluate lazy objects.
                _register(value, {})


def _runner(task: Any) -> Any:
    """Return the function that the worker calls. It has the task's parameters, except for the context."""
    def call(result: Any, args: Sequence[Any], kwargs: Dict[str, Any]) -> Any:
        context = [TaskContext(task_result=result)] if task.takes_context else []
        named = {name: _keys.decode(data) for name, data in kwargs.items()}
        return interruptible(task.func, *context, *_keys.decode(args), **named)

    def run(*args: Any, **kwargs: Any) -> Any:
        result = _start()
        try:
            value = normalize_json(call(result, args, kwargs))
        except BaseException as error:
            _finish(result, None, error)
            raise
        return _finish(result, value, None)

    async def run_async(*args: Any, **kwargs: Any) -> Any:
        result = await sync_to_async(_start)()
        try:
            value = normalize_json(await call(result, args, kwargs))
        except BaseException as error:
            await sync_to_async(_finish)(result, None, error)
            raise
        return await sync_to_async(_finish)(result, value, None)

    runner: Any = functools.wraps(task.func)(run_async if inspect.iscoroutinefunction(task.func) else run)
    runner.__signature__ = signature_of(functools.partial(task.func, None) if task.takes_context else task.func)
    return runner


def _start() -> Any:
    result = _results.running()
    task_started.send(type(result.task.get_backend()), task_result=result)
    return result


def _finish(result: Any, value: Any, error: Any) -> Any:
    """A receiver that fails must not make a finished task run again, so its exception is only logged."""
    if not isinstance(error, Snooze):
        if error is not None:
            result.errors.append(_results.record_error(error))
        _results.update(result, finished_at=timezone.now(), _return_value=value,
                        status=TaskResultStatus.SUCCESSFUL if error is None else TaskResultStatus.FAILED)
        task_finished.send_robust(type(result.task.get_backend()), task_result=result)
    return _keys.encode(value)
