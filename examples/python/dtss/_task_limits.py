# SPDX-License-Identifier: MIT
"""
Keeps the jobs of a task under the concurrency and rate keys of its decorator.

Only this package can see a decorator, and the scheduler cannot add a key to a job that it has accepted. A job from
another client that lacks a key therefore fails before it runs.
"""
from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, Dict, List, Mapping, Optional, Tuple

from ._control import Fatal
from ._exceptions import Refused
from ._options import CHECKS, LIMITS, Options
from ._records import Work
from ._spec import NIL_HEADER, SQL_HEADER, as_json, base_spec, payload_of, set_limits, spec_from

if TYPE_CHECKING:
    from ._task import Task

Limits = Dict[str, Dict[str, Any]]  # by option and key, as JSON has them
RETRIES_FOLLOWED = 100  # to find the first try of a job


def _limits_of(spec: Any) -> Limits:
    task = json.loads(as_json(spec))
    return {name: task.get(name, {}) for name in LIMITS}


def _is_foreign(task: Task[Any, Any], work: Work) -> bool:
    """Whether the job certainly comes from another client. A Python program may still run code without the limit."""
    return not (work.tag or task._raw) or any(name in (NIL_HEADER, SQL_HEADER) for name, _ in work.headers)


def _wanted(task: Task[Any, Any], name: str, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Dict[str, Any]:
    """Return the decorator's limits of one kind for this call."""
    limits: Mapping[Any, Any] = getattr(task._options, name)
    if compute := task._options.computed.get(name):
        try:
            limits = CHECKS[name](name, compute(task.shape.arguments(args, kwargs)))
        except Exception:  # The function may depend on the submitter's state, so its failure here proves nothing.
            return {}
    options: Dict[str, Any] = {name: limits}
    return _limits_of(base_spec(task.name, "", Options(**options), None))[name]


def _is_new(task: Task[Any, Any], job: int) -> bool:
    """Whether the job's first try was submitted after this process had got the task's limits."""
    for _ in range(RETRIES_FOLLOWED):
        created_ns, job = task.queue._hub.describe(job, lambda entry: (entry.task.created_ns, entry.task.retry_of))
        if created_ns < task._defined_ns or not job:
            return bool(created_ns >= task._defined_ns)
    return False


def _missing(task: Task[Any, Any], job: int, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> Limits:
    missing: Limits = {}
    for name, present in task.queue._hub.describe(job, lambda entry: _limits_of(entry.spec[0])).items():
        wanted = _wanted(task, name, args, kwargs)
        # A function may choose another key each time, so any keys can stand for its keys.
        may_differ = name in task._options.computed and len(present) >= len(wanted)
        if not may_differ and (absent := {key: limit for key, limit in wanted.items() if key not in present}):
            missing[name] = absent
    return missing


def check(task: Task[Any, Any], work: Work, args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> None:
    """Raise Fatal if a new job from another client lacks a limit. The jobs of a schedule have its age, so they run."""
    if work.schedule or task.queue.path is None or not _is_foreign(task, work):
        return
    try:
        missing = _missing(task, work.task, args, kwargs)
        if not missing or not _is_new(task, work.task):
            return
    except Refused as error:
        if error._is_down:
            raise
        return  # The worker may not read the job, or its first try has been removed.
    fields = json.dumps(missing)[1:-1]
    raise Fatal(f"the job lacks a limit of {task.name}; submit it with {fields} (in Go, Concurrency or Rates)")


def resubmit(task: Task[Any, Any], made: Any, conflicting: int) -> Optional[List[int]]:
    """
    If the job that caused a key conflict lacks only merged limits, submit the call without them. Else return None.

    data 0.9: a job has only the limits that options() gave it.
    """
    if not task._has_merged_limits:
        return None
    try:
        with task.queue._submit_deadline():
            key, stored = task.queue._hub.describe(
                conflicting, lambda entry: (entry.spec[0].key, _limits_of(entry.spec[0])))
    except (Refused, TimeoutError):
        return None
    spec = next((spec for spec in made if key and spec.key == key), None)
    if spec is None or stored == (own := _limits_of(spec)):
        return None
    if not all(stored[name].items() <= own[name].items() for name in LIMITS):
        return None
    if len(made) > 1:
        return [task._submit(spec_from(each, payload_of(each)))[0] for each in made]
    earlier = spec_from(spec, payload_of(spec))
    set_limits(earlier[0], task.name, Options().changed(stored))
    return task.queue._submit(earlier)
