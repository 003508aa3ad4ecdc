# SPDX-License-Identifier: MIT
"""
Steps: functions whose results are stored, so that a later attempt does not run them again.

A step's name is its function's name, prefixed with the name of the step that called it. It ends with the key or, from
the second call on, with a number: "pay_seller/pay#2", 'mail["a"]'. The stored value is the result as JSON, followed by
a digest of the arguments. The digest is written as white space, so release 0.2 can still read the value.
"""
from __future__ import annotations

import contextvars
import dataclasses
import datetime
import decimal
import enum
import functools
import hashlib
import inspect
import json
import os
import pathlib
import threading
import uuid
from contextlib import contextmanager
from typing import Any, Callable, Counter, Dict, Iterator, List, NamedTuple, Optional, Tuple, Union

from . import _declared as c
from ._attempt import Attempt, current, log, running
from ._call import from_json, to_result
from ._interrupt import aside
from ._native import Error, Refused, Unstorable

Key = Union[None, bool, str, Callable[..., Any]]
BLANKS = b" \t\r\n"
DIGEST_LEN = 16  # Each blank holds two bits.
VALUE_TYPES = (enum.Enum, datetime.date, datetime.time, datetime.timedelta, decimal.Decimal, uuid.UUID,
               pathlib.PurePath, complex, range)

_parent: contextvars.ContextVar[Tuple[Optional[Attempt], str]] = contextvars.ContextVar("dtss.step", default=(None, ""))


class Call(NamedTuple):
    name: str
    digest: bytes
    stored: Optional[bytes]


class Steps:
    """The step records of one attempt."""

    def __init__(self, attempt: Attempt) -> None:
        self.work, self.hub = attempt._work, attempt._host.connection()
        self.unsent = self.hub.steps(self.work)  # An attempt's record begins with the steps that it inherits.
        self.values = dict(self.unsent)
        self.offset = 0
        self.counts: Counter[str] = Counter()
        self.positions = {name: at for at, (name, _) in enumerate(self.unsent)}
        self.flat = {name: None for name, value in self.unsent if _is_flat(value)}  # not yet replayed, in order
        self.naming, self.writing = threading.Lock(), threading.Lock()

    def find(self, scope: str, function: str, key: Optional[str]) -> Tuple[str, Optional[bytes]]:
        """Return the name of the next call and its stored value."""
        with self.naming:
            name = _fit(scope + function + key) if key is not None else self._next(scope + function)
            if scope and key is None and name not in self.values:
                if _numbered(function, self.counts[function] + 1) in self.flat:
                    name = self._next(function)
            if name in self.positions:
                self._pass(name)
            return name, self.values.get(name)

    def _next(self, base: str) -> str:
        self.counts[base] += 1
        return _fit(_numbered(base, self.counts[base]))

    def _pass(self, name: str) -> None:
        """
        Release 0.2 numbered all calls of a function together, nested or not, and recorded a step after the steps that
        it called. So earlier records that were not replayed belong to this step, and their numbers are used up.
        """
        while self.flat:
            first = next(iter(self.flat))
            if self.positions[first] > self.positions[name]:
                break
            del self.flat[first]
            function, _, number = first.partition("#")
            self.counts[function] = max(self.counts[function], int(number) if number.isdecimal() else 1)

    def record(self, name: str, value: bytes) -> bytes:
        with self.writing:
            if name not in self.values:  # Two concurrent calls may have the same key.
                self.unsent.append((name, value))
                try:
                    self.offset = self.hub.record(self.work, self.unsent, self.offset)
                except Refused as error:
                    if error.code != c.DTSS_E_TOO_BIG:
                        raise
                    self.unsent.pop()
                    raise Unstorable(f"step {name} cannot be recorded: the steps of one job are limited to "
                                     f"{c.DTSS_STEPS_BYTES_MAX} bytes in total") from None
                self.unsent, self.values[name] = [], value
            return self.values[name]


def _is_flat(value: bytes) -> bool:
    """Whether release 0.2 stored the value: it has no digest, although there is room for one."""
    return value == value.rstrip(BLANKS) and len(value) < c.DTSS_STEP_VALUE_LEN_MAX


def _numbered(name: str, count: int) -> str:
    return f"{name}#{count}" if count > 1 else name


def _fit(name: str) -> str:
    text = name.encode()
    if len(text) <= c.DTSS_NAME_LEN_MAX:
        return name
    return text[:c.DTSS_NAME_LEN_MAX - 33].decode(errors="ignore") + "~" + hashlib.sha256(text).hexdigest()[:32]


def _describe(value: Any, opaque: List[str]) -> str:
    """Return a text that is the same in every process. Types whose values cannot be compared are added to opaque."""
    if isinstance(value, VALUE_TYPES):
        return f"{type(value).__name__}({json.dumps(str(value))})"
    if value is None or isinstance(value, (str, int, float)):
        return json.dumps(value)
    if isinstance(value, (bytes, bytearray)):
        return f"bytes({hashlib.sha256(value).hexdigest()[:32]})"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(_describe(item, opaque) for item in value) + "]"
    if isinstance(value, (set, frozenset)):
        return "{" + ",".join(sorted(_describe(item, opaque) for item in value)) + "}"
    if isinstance(value, dict):
        return "{" + ",".join(sorted(f"{_describe(k, opaque)}:{_describe(v, opaque)}" for k, v in value.items())) + "}"
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return _describe({field.name: getattr(value, field.name, None) for field in dataclasses.fields(value)}, opaque)
    opaque.append(type(value).__name__)
    return "?"


def _digest(values: Any) -> bytes:
    try:
        text = _describe(values, [])
    except (RecursionError, RuntimeError, ValueError):  # The value contains itself, is changing, or is a huge integer.
        text = "?"
    return bytes(BLANKS[byte % len(BLANKS)] for byte in hashlib.sha256(text.encode()).digest()[:DIGEST_LEN])


def _warn(attempt: Attempt, text: str) -> bool:
    """Add the warning to the job's log, once per attempt. Return whether it is new."""
    if text in attempt._warnings:
        return False
    attempt._warnings.add(text)
    if attempt._pid == os.getpid():
        attempt._host.note(attempt.fence, "warning: " + text)
    return True


class Step:
    def __init__(self, function: Callable[..., Any], key: Key, strict: bool) -> None:
        self.function, self.name, self.key, self.strict = function, function.__name__, key, strict
        try:
            self.signature = inspect.signature(function)
        except ValueError:  # Some built-in functions have none.
            self.signature = inspect.signature(lambda *args, **kwargs: None)
        if not (key is None or isinstance(key, bool) or callable(key)
                or (isinstance(key, str) and key in self.signature.parameters)):
            raise ValueError(f"step {self.name}: key={key!r}: expected a function of the step's arguments, "
                             "the name of a parameter, or True for all arguments")

    def attempt(self) -> Optional[Attempt]:
        """Return the attempt that records this call. If a job seems to be the caller but none is known, report it."""
        attempt = current()
        if attempt in running:
            return attempt
        suspects = list(running)
        in_main = threading.current_thread() is threading.main_thread()
        if attempt is not None:
            reason, suspects = "its job has already ended", []
        elif suspects and suspects[0]._pid != os.getpid():
            reason = "it was called in a child process of the job"
        elif suspects and not in_main:
            reason = ("it was called in a thread that belongs to no job; if a job started the call, "
                      "use pool.submit(contextvars.copy_context().run, step, ...)")
        else:
            return None
        text = f"step {self.name} is not recorded: {reason}"
        if self.strict:
            raise Error(text)
        if len(suspects) != 1 or _warn(suspects[0], text):
            log.warning("dtss: %s", text)
        return None

    def _key(self, values: Dict[str, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Optional[str]:
        if callable(self.key):
            parts = [self.key(*args, **kwargs)]
        elif isinstance(self.key, str):
            parts = [values[self.key]]
        elif self.key:
            parts = list(values.values())
        else:
            return None
        opaque: List[str] = []
        text = _describe(parts, opaque)
        if opaque:
            raise Error(f"step {self.name}: a value of type {opaque[0]} cannot be part of a key; "
                        "pass key= a function that returns a string or a number")
        return text

    def begin(self, attempt: Attempt, steps: Steps, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Call:
        try:
            bound = self.signature.bind(*args, **kwargs)
            given = dict(bound.arguments)
            bound.apply_defaults()
            values = dict(bound.arguments)
        except TypeError:  # A decorator may accept other arguments than the function that it wraps.
            values = given = {**{str(at): value for at, value in enumerate(args)}, **kwargs}
        owner, scope = _parent.get()
        key, digest = self._key(values, args, kwargs), _digest(list(given.values()))
        name, stored = steps.find(scope if owner is attempt else "", self.name, key)
        recorded = b"" if stored is None else stored[len(stored.rstrip(BLANKS)):]
        if not digest.startswith(recorded) and (key is None or self.strict):
            text = (f"step {name} was recorded with different arguments, so its stored result may belong to another "
                    "call" + ("; use @q.step(key=...) to identify the step by its arguments" if key is None else ""))
            if self.strict:
                raise Error(text)
            if _warn(attempt, text):
                log.warning("dtss: job %d (%s): %s", attempt.job, attempt._task.name, text)
        return Call(name, digest, stored)

    @staticmethod
    def pack(call: Call, result: Any) -> bytes:
        value = to_result(result, f"the result of step {call.name}", c.DTSS_STEP_VALUE_LEN_MAX)
        return (value + call.digest)[:c.DTSS_STEP_VALUE_LEN_MAX]


def _steps_of(attempt: Attempt) -> Steps:
    with attempt._lock:
        if attempt._steps is None:
            attempt._steps = Steps(attempt)
        return attempt._steps


@contextmanager
def _inside(attempt: Attempt, call: Call) -> Iterator[None]:
    token = _parent.set((attempt, call.name + "/"))
    try:
        yield
    finally:
        _parent.reset(token)


def decorate(function: Callable[..., Any], key: Key, strict: bool) -> Callable[..., Any]:
    step = Step(function, key, strict)

    def call_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return function(*args, **kwargs)
        steps = _steps_of(attempt)
        call = step.begin(attempt, steps, args, kwargs)
        if call.stored is not None:
            return from_json(call.stored)
        with _inside(attempt, call):
            result = function(*args, **kwargs)
        return from_json(steps.record(call.name, step.pack(call, result)))

    async def await_step(*args: Any, **kwargs: Any) -> Any:
        attempt = step.attempt()
        if attempt is None:
            return await function(*args, **kwargs)
        steps = _steps_of(attempt)  # Nothing is awaited before begin(), so concurrent calls are numbered in order.
        call = step.begin(attempt, steps, args, kwargs)
        if call.stored is not None:
            return from_json(call.stored)
        with _inside(attempt, call):
            result = await function(*args, **kwargs)
        return from_json(await aside(steps.record, call.name, step.pack(call, result)))

    return functools.wraps(function)(await_step if inspect.iscoroutinefunction(function) else call_step)
