# SPDX-License-Identifier: MIT
"""The options of Queue.task() and Task.options(), and the checks of their values."""
from __future__ import annotations

import inspect
import re
from datetime import datetime, timedelta
from typing import (Any, Callable, Dict, Iterable, List, Mapping, NamedTuple, Optional, Sequence, Tuple, Type,
                    Union)

from . import _declared as c
from ._annotations import signature_of
from ._warnings import BITS

NUMBER_MAX = 2 ** 31 - 1  # ctypes would silently truncate a greater number.
RETRIES_MAX = c.DTSS_ATTEMPTS_MAX - 1
FACTOR_DEFAULT, FACTOR_MAX = 2, 1000  # the scheduler's values for the growth of a backoff
UNITS_MS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}
RATE = re.compile(r"([0-9]+)/([0-9]*)(ms|s|m|h|d)(?::([0-9]+))?")
WHEN = {"succeeded": "ok", "finished": "any", "failed": "notok"}  # with the names of enum dtss_after_when
TIME_MAX = datetime.fromisoformat("2200-01-01T00:00:00+00:00")
NOTHING: Mapping[str, Any] = {}

Check = Callable[[str, Any], Any]  # takes the option's name and value, and returns the value to store


class Rate(NamedTuple):
    starts: int
    period_ms: int
    burst: int  # 0 stands for the default.

    def __str__(self) -> str:
        unit, size = [(unit, size) for unit, size in UNITS_MS.items() if self.period_ms % size == 0][-1]
        period = unit if self.period_ms == size else f"{self.period_ms // size}{unit}"
        return f"{self.starts}/{period}" + (f":{self.burst}" if self.burst > 1 else "")


def rate(option: str, value: Any) -> Rate:
    found = RATE.fullmatch(value) if isinstance(value, str) else None
    if not found or not all(1 <= int(number or 1) <= NUMBER_MAX for number in found.group(1, 2, 4)):
        raise ValueError(f"{option}={value!r}: expected N/PERIOD or N/PERIOD:BURST, such as '10/s' or '100/5m:20'")
    return Rate(int(found[1]), int(found[2] or 1) * UNITS_MS[found[3]], int(found[4] or 0))


def text(option: str, value: Any) -> str:
    if not isinstance(value, str) or "\0" in value:  # C would end the string at the NUL.
        raise ValueError(f"{option}={value!r}: expected a string without NUL characters")
    return value


def texts(option: str, values: Any) -> List[str]:
    if isinstance(values, (str, bytes, Mapping)) or not isinstance(values, Iterable):
        raise TypeError(f"{option}={values!r}: expected a list of strings")
    return [text(option, value) for value in values]


def seconds(value: Any) -> Any:
    """Convert a timedelta, and leave any other value to the caller's check."""
    return value.total_seconds() if isinstance(value, timedelta) else value


def number(kind: type, least: float) -> Check:
    """Only durations can have a fraction."""
    expected = "a timedelta or a number of seconds" if kind is float else "int"

    def check(option: str, given: Any) -> Any:
        value = seconds(given) if kind is float else given
        in_range = isinstance(value, (int, kind)) and isinstance(value, (int, float)) and least <= value <= NUMBER_MAX
        if not in_range:
            raise ValueError(f"{option}={given!r}: expected {expected} from {least} to {NUMBER_MAX}")
        return value
    return check


def bad_retries(value: Any) -> str:
    return f"retries={value!r}: expected int from 0 to {RETRIES_MAX}"


def _retries(option: str, value: Any) -> int:
    """Only a submission enforces RETRIES_MAX, so that a module with such a task can still be imported."""
    if not isinstance(value, int) or not 0 <= value <= NUMBER_MAX:
        raise ValueError(bad_retries(value))
    return value


def _time(option: str, value: Any) -> datetime:
    if not (isinstance(value, datetime) and value.utcoffset() is not None and 0 < value.timestamp()
            and value < TIME_MAX):
        raise ValueError(f"{option}={value!r}: expected a datetime with a time zone, between 1970 and 2200")
    return value


def _expires(option: str, value: Any) -> Any:
    return _time(option, value) if isinstance(value, datetime) else number(float, 0.001)(option, value)


def _factor(option: str, value: Any) -> float:
    if not isinstance(value, (int, float)) or not 1 <= value <= FACTOR_MAX:
        raise ValueError(f"{option}={value!r}: expected a number from 1 to {FACTOR_MAX}")
    return value


def _flag(option: str, value: Any) -> bool:
    if not isinstance(value, bool):
        raise ValueError(f"{option}={value!r}: expected True or False")
    return value


def _when(option: str, value: Any) -> str:
    if not isinstance(value, str) or value not in WHEN:
        raise ValueError(f"{option}={value!r}: expected one of {', '.join(WHEN)}")
    return value


def _codes(option: str, value: Any) -> List[str]:
    codes = texts(option, value)
    if unknown := [code for code in codes if code not in BITS]:
        raise ValueError(f"{option}: {unknown[0]!r} is not the code of a warning; see the man page dtss_warnings(7)")
    return codes


def _optional(check: Check) -> Check:
    return lambda option, value: None if value is None else check(option, value)


def _mapping(check: Check) -> Check:
    def check_all(option: str, values: Any) -> Any:
        if not isinstance(values, Mapping):
            raise TypeError(f"{option}={values!r}: expected a dict")
        return {text(option, key): check(f"{option}[{key!r}]", value) for key, value in values.items()}
    return check_all


def _keyed(check: Check) -> Check:
    """A limit is a dict by key, or a single value, which is stored under the key None."""
    def check_all(option: str, value: Any) -> Any:
        if isinstance(value, Mapping):
            return _mapping(check)(option, value)
        return {} if value is None else {None: check(option, value)}
    return check_all


def _debounce(option: str, value: Any) -> Any:
    if isinstance(value, Mapping) and len(value) > 1:
        raise ValueError(f"{option}={value!r}: a job can have only one debounce key")
    return _keyed(number(float, 0.001))(option, value)


def _jobs(option: str, value: Any) -> List[Any]:
    jobs = list(value or ()) if value is None or isinstance(value, Iterable) else [None]
    if not all(hasattr(type(job), "id") or hasattr(job, "id") for job in jobs):
        raise TypeError(f"{option}={value!r}: expected a list of jobs")
    return jobs


def exception_types(value: Any) -> Tuple[Type[BaseException], ...]:
    kinds = tuple(value) if isinstance(value, (tuple, list)) else (value,)
    if not all(isinstance(kind, type) and issubclass(kind, BaseException) for kind in kinds):
        raise TypeError(f"retry_on={value!r}: expected an exception class or a tuple of them")
    return kinds


def soft_timeout(value: Any, timeout: Optional[float], function: Callable[..., Any]) -> Optional[float]:
    if value is None:
        return None
    limit: float = number(float, 0.001)("soft_timeout", value)
    if timeout is not None and limit >= timeout:
        raise ValueError(f"soft_timeout={value!r}: expected less than the timeout of {timeout:g} s")
    if inspect.iscoroutinefunction(function):
        raise TypeError("soft_timeout: a coroutine can only be cancelled; use asyncio.wait_for() in an async task")
    return limit


pairs = _mapping(text)
CHECKS: Dict[str, Check] = {
    "at": _optional(_time), "expires": _optional(_expires), "when": _when, "unique": _flag, "detach": _flag,
    "retries": _retries, "backoff": number(float, 0), "timeout": _optional(number(float, 0)),
    "backoff_max": _optional(number(float, 0.001)), "backoff_factor": _factor,
    "priority": number(int, -NUMBER_MAX), "delay": number(float, -NUMBER_MAX), "key": _optional(text),
    "after": _jobs, "tx": lambda option, value: value, "queue": _optional(text), "tags": texts, "prefer_tags": texts,
    "avoid_tags": texts, "labels": pairs, "headers": pairs, "concurrency": _keyed(number(int, 1)),
    "rate": _keyed(rate), "debounce": _debounce, "debounce_max": _optional(number(float, 0.001)),
    "fair_key": _optional(text), "group": _optional(text), "strict": _flag, "allow": _codes}
CELERY = {"eta": "at", "countdown": "delay", "max_retries": "retries", "time_limit": "timeout",
          "autoretry_for": "retries= together with retry_on", "retry_backoff": "backoff",
          "retry_backoff_max": "backoff_max", "soft_time_limit": "soft_timeout"}
LIMITS = ("concurrency", "rate")
# These options cannot be computed from the arguments.
FIXED = ("retries", "backoff", "backoff_max", "backoff_factor", "timeout", "after", "tx", "detach")


class Computed:
    """An option whose value is a function. The function gets the job's arguments that its parameters name."""

    def __init__(self, option: str, function: Callable[..., Any], known: Sequence[str]) -> None:
        self.function, self.names = function, []
        for p in signature_of(function).parameters.values():
            if p.kind is p.VAR_KEYWORD:
                self.names = list(known)
            elif p.name in known and p.kind is not p.POSITIONAL_ONLY:
                self.names.append(p.name)
            elif p.default is p.empty:
                raise TypeError(f"{option}: cannot pass {p.name!r} to the function; name its parameters like those "
                                f"of the task ({', '.join(known)})")

    def __call__(self, arguments: Mapping[str, Any]) -> Any:
        return self.function(**{name: arguments[name] for name in self.names})


class MergedLimit(Computed):
    """Returns the checked keys of two values of a limit. For a key that both have, the later value counts."""

    def __init__(self, option: str, *parts: Union[Computed, Mapping[Any, Any]]) -> None:
        self.option, self.parts = option, parts

    def __call__(self, arguments: Mapping[str, Any]) -> Dict[Any, Any]:
        merged: Dict[Any, Any] = {}
        for part in self.parts:
            limits = part(arguments) if isinstance(part, Computed) else part
            if type(part) is Computed:
                limits = CHECKS[self.option](self.option, limits)
            # None and the task's name are the same key, and the one that comes last in the dict counts.
            merged = {**{key: limit for key, limit in merged.items() if key not in limits}, **limits}
        return merged


class Options(NamedTuple):
    """Task.options() describes the fields."""

    retries: Optional[int] = None  # None selects the queue's default, here and for the priority.
    backoff: float = 1.0
    backoff_max: Optional[float] = None
    backoff_factor: float = FACTOR_DEFAULT
    timeout: Optional[float] = None
    priority: Optional[int] = None
    delay: float = 0.0
    at: Optional[datetime] = None
    expires: Union[float, datetime, None] = None
    when: str = "succeeded"
    key: Optional[str] = None
    unique: bool = False
    after: Sequence[Any] = ()
    tx: Any = None
    queue: Optional[str] = None
    tags: Sequence[str] = ()
    prefer_tags: Sequence[str] = ()
    avoid_tags: Sequence[str] = ()
    labels: Mapping[str, str] = NOTHING
    headers: Mapping[str, str] = NOTHING
    concurrency: Mapping[Any, int] = NOTHING
    rate: Mapping[Any, Rate] = NOTHING
    debounce: Mapping[Any, Union[int, float]] = NOTHING
    debounce_max: Optional[float] = None
    fair_key: Optional[str] = None
    group: Optional[str] = None
    strict: bool = False
    allow: Sequence[str] = ()
    detach: bool = False
    computed: Mapping[str, Computed] = NOTHING

    def changed(self, changes: Mapping[str, Any], parameters: Sequence[str] = ()) -> Options:
        values: Dict[str, Any] = {}
        computed = dict(self.computed)
        for name, other in ("at", "delay"), ("delay", "at"):  # Each of them replaces the other.
            if changes.get(name) is not None:
                if changes.get(other) is not None:
                    raise ValueError("at= and delay= both set the start time; pass only one of them")
                values[other] = self._field_defaults[other]
                computed.pop(other, None)
        for name, value in changes.items():
            if name in ("retry_on", "soft_timeout", "durable"):
                raise TypeError(f"{name}: the worker's code decides this, so pass it to @q.task")
            if name not in CHECKS:
                hint = f"use {CELERY[name]}=" if name in CELERY else f"the options are {', '.join(CHECKS)}"
                raise TypeError(f"{name}: unknown option; {hint}")
            if callable(value) and name not in FIXED:
                computed[name] = Computed(name, value, parameters)
            else:
                computed.pop(name, None)
                values[name] = CHECKS[name](name, value)
        return self._replace(computed=computed, **values)

    def overridden(self, changes: Mapping[str, Any], parameters: Sequence[str]) -> Options:
        """Like changed(), but the keys of a limit are added to the earlier ones. None removes all of them."""
        options = self.changed(changes, parameters)
        for name in LIMITS:
            if changes.get(name) is None or not (earlier := self.limit(name)):
                continue
            merged = MergedLimit(name, earlier, options.limit(name))
            if name in self.computed or name in options.computed:
                options = options._replace(computed={**options.computed, name: merged})
            else:
                values: Dict[str, Any] = {name: merged({})}
                options = options._replace(**values)
        return options

    def limit(self, name: str) -> Union[Computed, Mapping[Any, Any]]:
        """Return the concurrency or the rate, or the function that computes it."""
        return self.computed.get(name) or getattr(self, name)

    def own_group(self) -> Optional[str]:
        """Return the group that the caller has chosen, with the option or with its label."""
        label = self.labels.get("group")
        if self.group == "":
            raise ValueError("group='': expected a name, or None for no group")
        if self.group and label and label != self.group:
            raise ValueError(f"group={self.group!r}: the label 'group' names another group, {label!r}")
        return self.group or label

    def resolved(self, arguments: Mapping[str, Any]) -> Options:
        values = {name: compute(arguments) for name, compute in self.computed.items()}
        merged = {name: values.pop(name) for name in LIMITS if isinstance(self.computed.get(name), MergedLimit)}
        return self.changed(values)._replace(computed=NOTHING, **merged)
