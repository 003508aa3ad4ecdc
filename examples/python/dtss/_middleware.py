# SPDX-License-Identifier: MIT
"""Functions that see every job of a queue: on_submit hooks in the submitter, and middleware in the worker."""
from __future__ import annotations

import functools
import inspect
import os
import re
from typing import Any, Callable, Dict, List, Mapping, Optional, Sequence, Tuple

from ._annotations import signature_of
from ._exceptions import Error
from ._options import NOTHING, Options, pairs
from ._records import Work
from ._safe_points import interruptible

TRACE = ("traceparent", "tracestate")
TRACEPARENT = re.compile(r"(?!ff)[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}")


class Call:
    """
    A job as middleware and on_submit hooks see it.

    `name` is the task's name, and `queue` is the name of the job's queue. You can change `args`, `kwargs` and
    `headers`. Arguments may be in either `args` or `kwargs`.
    """

    __slots__ = ("_name", "_queue", "args", "kwargs", "headers")

    def __init__(self, name: str, queue: str, args: Tuple[Any, ...], kwargs: Dict[str, Any],
                 headers: Dict[str, str]) -> None:
        self._name, self._queue, self.args, self.kwargs, self.headers = name, queue, args, kwargs, headers

    @property
    def name(self) -> str:
        return self._name

    @property
    def queue(self) -> str:
        return self._queue


Middleware = Callable[[Call, Callable[[], Any]], Any]


def trace_context(job_headers: Optional[Mapping[str, str]]) -> Mapping[str, str]:
    """Return the W3C trace context of the submitting job or, outside a job, of the environment."""
    parent = os.environ.get("TRACEPARENT") if job_headers is None else job_headers.get("traceparent")
    if parent is None or not TRACEPARENT.fullmatch(parent):  # The standard requires dropping a malformed one.
        return NOTHING
    state = os.environ.get("TRACESTATE") if job_headers is None else job_headers.get("tracestate")
    return dict(zip(TRACE, [parent, state] if state else [parent]))


def common_trace(work: Work) -> Tuple[str, str]:
    """Return a trace ID and a span ID that are the same in every run of a job. A job without a trace uses them."""
    import hashlib
    digest = hashlib.sha256(repr((work.task, work.name, work.queue, bytes(work.payload))).encode()).hexdigest()
    return digest[:32], digest[-16:]


class Hooks:
    def __init__(self) -> None:
        self.on_submit: List[Callable[[Call], Any]] = []
        self.plain: List[Middleware] = []
        self.awaited: List[Middleware] = []

    def add_on_submit(self, hook: Callable[[Call], Any]) -> None:
        _check("on_submit", hook, "call")
        if inspect.iscoroutinefunction(hook):
            raise TypeError("on_submit: the hook cannot be an async function")
        self.on_submit.append(hook)

    def add_around(self, middleware: Middleware, functions: Mapping[str, Callable[..., Any]]) -> None:
        _check("around", middleware, "call", "proceed")
        if not inspect.iscoroutinefunction(middleware):
            self.plain.append(middleware)
            return
        for name, function in functions.items():
            require_async(name, function)
        self.awaited.append(middleware)

    def add_integration(self, method: str, integration: Any) -> None:
        """Add the methods on_submit and around of an object, of whose class a queue may have only one."""
        if any(isinstance(getattr(hook, "__self__", None), type(integration)) for hook in self.plain):
            raise Error(f"{method}() was already called for this queue")
        self.on_submit.append(integration.on_submit)
        self.plain.append(integration.around)

    def submit(self, name: str, queue: str, args: Tuple[Any, ...], kwargs: Dict[str, Any], options: Options,
               trace: Mapping[str, str]) -> Tuple[Call, Options]:
        """Run the on_submit hooks. Return the call and the options with their final headers."""
        headers = dict(options.headers) if "traceparent" in options.headers else {**trace, **options.headers}
        call = Call(name, queue if options.queue is None else options.queue, args, kwargs, headers)
        for hook in self.on_submit:
            interruptible(hook, call)
        return call, options._replace(headers=pairs("headers", call.headers))

    def run(self, call: Call, function: Callable[..., Any], drive: Callable[[Any], Any]) -> Any:
        """Call the function inside all middleware. drive() runs a coroutine and returns its result."""
        def innermost() -> Any:
            value = _nest(self.awaited, call, lambda: interruptible(function, *call.args, **call.kwargs))()
            return drive(value) if inspect.iscoroutine(value) else value

        return _nest(self.plain, call, innermost)()


def _nest(middleware: Sequence[Middleware], call: Call, proceed: Callable[[], Any]) -> Callable[[], Any]:
    for outer in reversed(middleware):
        proceed = functools.partial(interruptible, outer, call, proceed)
    return proceed


def require_async(name: str, function: Callable[..., Any]) -> None:
    if not inspect.iscoroutinefunction(function):
        raise Error(f"{name}: async middleware cannot wrap a task that is not async; "
                    "middleware that is defined with a plain def wraps both kinds")


def _check(decorator: str, function: Any, *parameters: str) -> None:
    try:
        signature_of(function).bind(*parameters)
    except TypeError:
        raise TypeError(f"{decorator}: expected a function with the parameters ({', '.join(parameters)})") from None
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(f"{decorator}: the function cannot be a generator")
