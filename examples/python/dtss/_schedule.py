# SPDX-License-Identifier: MIT
"""Queue.every() and Queue.schedule(). Their options have the names and values of those of `dtss schedule add`."""
from __future__ import annotations

import ctypes
import importlib
from contextlib import suppress
from datetime import datetime, timedelta, timezone, tzinfo
from typing import TYPE_CHECKING, Any, Dict, List, Literal, Mapping, NamedTuple, Optional, Sequence, Tuple, Union

from . import _declared as c
from ._exceptions import Error, Refused
from ._native import Hub
from ._options import seconds, text, texts
from ._records import Work
from ._typing import Duration

if TYPE_CHECKING:
    from . import Queue, Task

TEXTS = {"name": "name", "tz": "zone", "except_days": "except", "on_signal": "signal"}
CHOICES = {"missed": ("run_once", "skip", "run_all"), "overlap": ("skip", "allow", "queue_one", "cancel_old"),
           "dst_gap": ("run_at_transition", "skip"), "dst_fold": ("first", "second", "both")}
DURATIONS = {"missed_within": "missed_ms", "splay": "splay_ms"}
TIMES = {"begin": "begin_ns", "end": "end_ns"}
OPTIONS = [*TEXTS, *CHOICES, "missed_max", *DURATIONS, *TIMES]
TIME_MAX_S = 2 ** 63 // 10 ** 9
PRUNE_HELP = ("also remove the schedules that are no longer declared, for tasks of these modules or packages "
              "(default: the modules that define the queue's tasks)")


class When:
    """The times of Queue.schedule(), with the options of Queue.every(): When("0 3 * * *", tz="Europe/Berlin")."""

    def __init__(self, when: Union[str, timedelta], *, tz: Union[str, tzinfo, None] = None,
                 overlap: Optional[Literal["skip", "allow", "queue_one", "cancel_old"]] = None,
                 missed: Optional[Literal["run_once", "skip", "run_all"]] = None, missed_max: Optional[int] = None,
                 missed_within: Optional[Duration] = None, splay: Optional[Duration] = None,
                 begin: Optional[datetime] = None, end: Optional[datetime] = None, except_days: Optional[str] = None,
                 dst_gap: Optional[Literal["run_at_transition", "skip"]] = None,
                 dst_fold: Optional[Literal["first", "second", "both"]] = None,
                 on_signal: Optional[str] = None) -> None:
        self._fields = fields({name: value for name, value in locals().items() if name in OPTIONS})
        self._expression = expression("When", when)


def expression(caller: str, when: Union[str, timedelta]) -> str:
    if isinstance(when, timedelta):
        if when.microseconds or when.total_seconds() < 1:
            raise ValueError(f"{caller}({when!r}): expected a whole number of seconds, at least 1")
        return f"@every {int(when.total_seconds())}s"
    if not isinstance(when, str) or "\0" in when:
        raise TypeError(f"{caller}({when!r}): expected a cron expression such as '*/5 * * * *', or a timedelta")
    return when


class Schedule(NamedTuple):
    name: str
    when: str
    task: Task[Any, Any]
    fields: Dict[str, Any]
    args: Tuple[Any, ...] = ()
    kwargs: Mapping[str, Any] = {}

    def put(self, hub: Hub) -> None:
        made = c.dtss_schedule(ctypes.sizeof(c.dtss_schedule), when=self.when.encode(),
                               **{**self.fields, "name": self.name.encode()})
        task = self.task.options(unique=False)
        if made.dynamic:  # The worker must not report the options that the caller has replaced; see _stale.py.
            task._options = task._announced
        call = task._pack(self.args, dict(self.kwargs), hooks=False)
        made.task = self.task._specs([call])
        hub.schedule(made)


def put_dynamic(queue: Queue, name: str, when: Union[str, timedelta, When], task: Task[Any, Any],
                args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> None:
    if not queue._has_store_of(task.queue):
        raise Error(f"{task.name}: the task belongs to a queue with another store")
    if "tx" in kwargs or task._options.tx is not None:
        raise Error(f"{name}: a schedule cannot be stored in a transaction; remove tx=")
    if name in queue._schedules:
        raise Error(f"{name}: every() declares a schedule with this name, and each worker would restore it")
    times = when if isinstance(when, When) else When(expression("schedule", when))
    schedule = Schedule(text("name", name), times._expression, task, {**times._fields, "dynamic": 1}, args, kwargs)
    with queue._bounded_hub(is_change=True) as hub:
        schedule.put(hub)


def remove(hub: Hub, name: str) -> bool:
    """Return False if the schedule does not exist."""
    try:
        hub.unschedule(name)
    except Refused as error:
        if error.code != c.DTSS_E_NOT_FOUND:
            raise Refused(error.code, f"cannot remove schedule {name}: {error}") from None
        return False
    return True


def prune(hub: Hub, queues: List[Queue], modules: Optional[Sequence[str]]) -> List[str]:
    """Remove the Python schedules of these modules that none of the queues declares. The first queue is the caller."""
    own = {name.rpartition(".")[0] for name in queues[0].tasks} - {""}
    prefixes = None if modules is None else tuple(f"{module}." for module in texts("modules", modules))
    removed = []
    for name, task in hub.schedules().items():
        in_scope = task.name.rpartition(".")[0] in own if prefixes is None else f"{task.name}.".startswith(prefixes)
        is_python = task.tag or queues[0].path is None
        if in_scope and is_python and not any(name in queue._schedules for queue in queues):
            if remove(hub, name):  # Another deployment may have been faster.
                removed.append(name)
    return removed


def time_of(work: Work, schedule: Optional[Schedule]) -> Optional[datetime]:
    if not (work.schedule and work.scheduled):
        return None
    time = datetime.fromisoformat(work.scheduled.replace("Z", "+00:00"))
    if schedule is not None and "zone" in schedule.fields:
        with suppress(ImportError, KeyError, ValueError):  # Python 3.8 has no zoneinfo, and tzdata may be missing.
            return time.astimezone(importlib.import_module("zoneinfo").ZoneInfo(schedule.fields["zone"].decode()))
    return time


def fields(options: Dict[str, Any]) -> Dict[str, Any]:
    """Check the options and return them as fields of struct dtss_schedule."""
    made: Dict[str, Any] = {}
    for name, value in options.items():
        if name not in OPTIONS:
            raise TypeError(f"{name}: unknown option; the options of every() are {', '.join(OPTIONS)}")
        if value is not None:
            made.update(_field(name, _zone_name(value) if name == "tz" else value))
    made["rules"] = made.pop("dst_gap", 0) | made.pop("dst_fold", 0) << 1
    return made


def _zone_name(zone: Any) -> Any:
    """Return the name of a ZoneInfo or of fixed UTC, and leave any other value to the caller's check."""
    return "UTC" if isinstance(zone, timezone) and zone == timezone.utc else getattr(zone, "key", zone)


def _field(name: str, value: Any) -> Dict[str, Any]:
    if name in TEXTS:
        if isinstance(value, str) and value and "\0" not in value:
            return {TEXTS[name]: value.encode()}
        expected = "a time zone name such as 'Europe/Berlin'" if name == "tz" else "a string that is not empty"
    elif name in CHOICES:
        if value in CHOICES[name]:
            return {name: CHOICES[name].index(value)}
        expected = "one of " + ", ".join(CHOICES[name])
    elif name in DURATIONS:
        value = seconds(value)
        if isinstance(value, (int, float)) and 0 <= value <= c.DTSS_DURATION_MS_MAX / 1000:
            return {DURATIONS[name]: round(value * 1000)}
        expected = f"a number of seconds from 0 to {c.DTSS_DURATION_MS_MAX // 1000}"
    elif name in TIMES:
        if isinstance(value, datetime) and value.tzinfo is not None and 0 < value.timestamp() < TIME_MAX_S:
            return {TIMES[name]: round(value.timestamp() * 10 ** 6) * 1000}
        expected = "a datetime with a time zone, between 1970 and 2262"
    else:
        if isinstance(value, int) and 1 <= value <= c.DTSS_MISSED_RUNS_MAX:
            return {name: value}
        expected = f"an integer from 1 to {c.DTSS_MISSED_RUNS_MAX}"
    raise ValueError(f"{name}={value!r}: expected {expected}")
