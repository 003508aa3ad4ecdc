# SPDX-License-Identifier: MIT
"""The wrappers that @q.step puts around a function. They replay a call, or run it and record its outcome."""
from __future__ import annotations

import functools
import inspect
import sys
from contextlib import contextmanager, nullcontext
from typing import Any, Awaitable, Callable, Iterator, Optional, Tuple

from . import _deferred, _step_django, _step_tx
from ._attempt import Attempt
from ._exceptions import Stopped, Unstorable
from ._interrupt import aside
from ._journal import Record
from ._packed import is_transactional_step
from ._replay import enclosing_step, is_in_step, must_not_start
from ._safe_points import interruptible
from ._step_tries import Tries, failure_in
from ._steps import Call, Step, Steps, steps_of


def decorate(step: Step) -> Callable[..., Any]:
    wrapper = _async_wrapper(step) if inspect.iscoroutinefunction(step.function) else _sync_wrapper(step)
    return functools.wraps(step.function)(wrapper)


@contextmanager
def _inside(attempt: Attempt, steps: Steps, call: Call) -> Iterator[None]:
    token = enclosing_step.set((attempt, call.path))
    try:
        with _step_tx.rejecting_uncommitted(call.name):
            yield
    except BaseException:
        steps.note_failure(call)
        raise
    finally:
        enclosing_step.reset(token)


@contextmanager
def _storing(steps: Steps) -> Iterator[None]:
    """A durable job must not continue after a step that has run and has no record."""
    try:
        yield
    except Unstorable as error:
        if steps.replay.is_durable:
            raise steps.replay.refuse(str(error)) from None
        raise


def _outcome(step: Step, steps: Steps, name: str, value: bytes, cause: Optional[Exception] = None) -> Any:
    """Return the result in a record, or raise its error."""
    if name in steps.replay.records:
        failure = failure_in(steps.replay.records[name])
        failure._original = cause
        raise failure from cause
    return step.unpack(steps.replay, value)


def _sync_wrapper(step: Step) -> Callable[..., Any]:
    def call_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return interruptible(step.function, *args, **kwargs)
        steps = attempt._steps or steps_of(attempt)
        if name := steps.take_recorded(step, args, kwargs):
            return _outcome(step, steps, name, steps.values[name])
        call = step.begin(attempt, steps, args, kwargs)
        if call.stored is None:
            return _run(step, steps, call, functools.partial(step.function, *args, **kwargs))
        if is_transactional_step(call.stored):
            steps.watch_unrecorded(call, {})
        return _outcome(step, steps, call.name, call.stored)

    return call_step


def _run(step: Step, steps: Steps, call: Call, function: Callable[[], Any]) -> Any:
    replay, tries = steps.replay, Tries(step.policy, steps, call)
    attempt = replay.attempt
    while True:
        tries.pause()
        if must_not_start(attempt):
            raise Stopped(f"step {call.name} was not started, because the job has to stop",
                          reason=attempt._host.stop_reason(attempt._work))
        with replay.activity():
            replay.begin()
            replay.flush()
            before = _step_django.marks()
            try:
                with _inside(attempt, steps, call):
                    result = interruptible(function)
            except Exception as error:
                if not tries.is_failure(error):
                    steps.watch_unrecorded(call, before)
                    raise
                if tries.fail(error):
                    continue
                return _outcome(step, steps, call.name, steps.values[call.name], error)
            with _storing(steps):
                name, value = step.pack(call, result, replay.is_durable)
                value = steps.complete(call, before, name, value)
            return _outcome(step, steps, name, value)


async def _in_django(function: Callable[..., Any], *args: Any) -> Any:
    """A transaction belongs to the thread in which Django runs synchronous code. Without Django, do nothing."""
    return await sys.modules["asgiref.sync"].sync_to_async(function)(*args) if _step_django.has_django() else None


def _branches_of(steps: Steps) -> Any:
    """Return the job's Branches if the caller is one of them. The order of the calls inside a step does not matter."""
    branches = steps.replay.branches
    return branches if branches and branches.has_caller() and not is_in_step(steps.replay.attempt) else None


def _async_wrapper(step: Step) -> Callable[..., Any]:
    async def await_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return await step.function(*args, **kwargs)
        steps = attempt._steps or steps_of(attempt)
        branches, cause = _branches_of(steps), None
        # Nothing is awaited before the call has its name, so concurrent calls are numbered in order.
        if name := steps.take_recorded(step, args, kwargs):
            value = steps.values[name]
        elif (call := step.begin(attempt, steps, args, kwargs)).stored is not None:
            name, value = call.name, call.stored
            if is_transactional_step(value):
                await _in_django(steps.watch_unrecorded, call, {})
        else:
            cancelled = steps.with_digests(call, Record(call.name, value=b"the job has cancelled the step"))
            with branches.noting_cancellation(cancelled) if branches else nullcontext():
                function = functools.partial(step.function, *args, **kwargs)
                name, value, cause = await _arun(step, steps, call, function, branches)
        if branches:
            await branches.turn(name)
        return _outcome(step, steps, name, value, cause)

    return await_step


async def _in_order(branches: Any, action: Callable[[], Awaitable[Any]]) -> Any:
    if branches is None:
        return await action()
    async with branches.recording:
        return await action()


async def _arun(step: Step, steps: Steps, call: Call, function: Callable[[], Awaitable[Any]],
                branches: Any) -> Tuple[str, bytes, Optional[Exception]]:
    """Return the name and the value of the call's record, and the exception if it has failed."""
    replay, tries = steps.replay, Tries(step.policy, steps, call)
    while True:
        await tries.apause()
        with replay.activity():
            replay.begin()
            if replay.needs_flush:
                await aside(replay.flush)
            before = await _in_django(_step_django.marks) or {}
            if must_not_start(replay.attempt):
                raise _deferred.load("asyncio").CancelledError()
            try:
                with _inside(replay.attempt, steps, call):
                    result = await function()
            except Exception as error:
                if not tries.is_failure(error):
                    await _in_django(steps.watch_unrecorded, call, before)
                    raise
                if await _in_order(branches, functools.partial(aside, tries.fail, error)):
                    continue
                return call.name, steps.values[call.name], error
            with _storing(steps):
                name, value = step.pack(call, result, replay.is_durable)
                if _step_django.has_django():
                    store = functools.partial(_in_django, steps.complete, call, before, name, value)
                else:
                    store = functools.partial(aside, steps.record, name, value)
                return name, await _in_order(branches, store), None
