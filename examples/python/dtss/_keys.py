# SPDX-License-Identifier: MIT
"""
Keys compare payloads, but releases have written the same call differently. Release 0.5 added white space if a model's
field was set to its default. Release 0.4 did not sort the sets in a model, and included a skipped enum default.
"""
import ctypes
import json
import time
from contextlib import suppress
from typing import Any, Dict, List, Optional, Set, Tuple, TypeVar, cast

from . import _convert, _json, _legacy
from . import _declared as c
from ._access import is_remote
from ._annotations import is_model
from ._call import Shape
from ._info import STATES, JobInfo, info_of
from ._interrupt import deadline
from ._native import Error, strings, tag_prefix
from ._spec import (CONVERTED_HEADER, UNSET_HEADER, Packed, key_of_call, payload_of, spec_from, texts_of,
                    unique_key)

J = TypeVar("J")
UNFINISHED = sum(1 << state for state in STATES.values() if state < c.DTSS_TASK_SUCCEEDED)
SEARCH_S = 1.0


def _current_key(shape: Shape, job: JobInfo) -> str:
    """Return the unique key that this release gives to the arguments of a stored job."""
    with suppress(Exception):  # The job may be raw, or belong to another version of the code.
        values = json.loads(job.payload)
        for name in job.headers.get(CONVERTED_HEADER, "").split(","):
            if shape.names_a_class(name, is_model):
                values[name] = _convert.encode(_convert.decode(values[name], shape._annotation(name)))
        return unique_key(shape, json.dumps(values).encode())
    return ""


def resubmit(task: Any, made: Any, conflicting: int) -> Optional[List[int]]:
    """If the job that caused a key conflict is the same call in another form, submit that form. Else return None."""
    try:
        with task.queue._submit_deadline():
            job = task.queue._hub.describe(conflicting, info_of)
    except (Error, TimeoutError):
        return None
    spec = next((spec for spec in made if job.key and spec.key == job.key.encode()), None)
    if spec is None or task._raw or payload_of(spec) == job.payload \
            or unique_key(task.shape, payload_of(spec)) != _current_key(task.shape, job):
        return None
    if len(made) > 1:
        return [task._submit(spec_from(each, payload_of(each)))[0] for each in made]
    stored, prefix = spec_from(spec, job.payload), tag_prefix(task.name + "(")
    tags = [tag for tag in job.tags if tag.startswith(prefix)]
    tags += [tag for tag in texts_of(spec.tags, spec.tag_count) if not tag.startswith(prefix)]
    stored[0].tags, stored[0].tag_count = strings(tags), len(tags)
    return cast(List[int], task.queue._submit(stored))


def _search(task: Any, queue: str) -> Dict[str, JobInfo]:
    """Return the unfinished jobs that an earlier release has given another unique key, by their current key."""
    found: Dict[str, JobInfo] = {}
    query = c.dtss_task_query(ctypes.sizeof(c.dtss_task_query), UNFINISHED, c.DTSS_LIST_MAX,
                              name=task.name.encode(), queue=queue.encode())
    with suppress(Error, TimeoutError):  # A token may not be allowed to read, and a transaction needs no scheduler.
        with deadline(time.monotonic() + (SEARCH_S if is_remote(task.queue.path) else task.queue.submit_timeout)):
            hub = task.queue._hub
        with deadline(until := time.monotonic() + SEARCH_S):
            while time.monotonic() < until:
                for job in hub.find(query, -1, None, info_of):
                    is_earlier = UNSET_HEADER not in job.headers or _legacy.marks_defaults(job.payload)
                    if is_earlier and (job.key or "").startswith(task.name[:50] + ":") \
                            and (key := _current_key(task.shape, job)) != job.key:
                        found[key] = job._replace(payload=b"")
                if not query.after:
                    break
    return found


def with_earlier_key(task: Any, call: Packed) -> Packed:
    """Give a unique call the key of its unfinished job from an earlier release. Each process searches only once."""
    if UNSET_HEADER not in call.options.headers or task.queue.path is None:  # Only the keys of models differ.
        return call
    place, known = (task.name, call.options.queue or task.queue.name), task.queue._earlier_keys
    if place not in known:
        known[place] = _search(task, place[1])
    if job := known[place].pop(call.options.key, None):
        with suppress(Error, TimeoutError), deadline(time.monotonic() + SEARCH_S):
            if not task.queue._hub.task(job.id).ended:
                known[place][call.options.key] = job
                return call._replace(options=call.options._replace(key=job.key))
    return call


def _cleared(data: Any, path: Tuple[Any, ...] = ()) -> Set[Tuple[Any, ...]]:
    """Return the paths of the values that have been set to None."""
    items: Any = data.items() if isinstance(data, dict) else enumerate(data) if isinstance(data, list) else ()
    return {path} if data is None else {found for key, item in items if type(key) is not _json.Unset
                                        for found in _cleared(item, (*path, key))}


def same_patch(task: Any, call: Packed, job: J) -> J:
    """Patch(name=None) and Patch(mail=None) have the same JSON and key. Return a job that clears the call's fields."""
    marks = call.options.headers.get(UNSET_HEADER)
    if marks is None or call.options.key != unique_key(task.shape, call.payload) \
            or not (mine := _cleared(_legacy.loads(call.payload, marks))):
        return job
    theirs = mine
    with suppress(Error, TimeoutError), task.queue._submit_deadline():  # The submission itself has succeeded.
        info = cast(Any, job).info()
        theirs = _cleared(_legacy.loads(info.payload, info.headers.get(UNSET_HEADER)))
    if mine <= theirs:
        return job
    key = key_of_call(task.name, f"{call.options.key}{sorted(map(repr, mine))}".encode())
    return cast(J, task._submit_call(call._replace(options=call.options._replace(key=key)), None))
