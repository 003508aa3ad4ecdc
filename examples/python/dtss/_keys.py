# SPDX-License-Identifier: MIT
"""
Keys compare payloads, but releases have written the same call differently. If a model's field is set to its default,
release 0.5 added white space to the payload, and the unique key of release 0.4 lacked the marks that tell partial
updates apart. Release 0.4 also did not sort the sets in a model, and included a skipped enum default.
"""
import ctypes
import json
import time
from contextlib import suppress
from typing import Any, Dict, List, Optional, cast

from . import _convert
from . import _declared as c
from ._access import is_remote
from ._annotations import is_model
from ._call import Shape
from ._exceptions import Refused
from ._info import STATES, JobInfo, info_of
from ._interrupt import deadline
from ._library import strings
from ._records import tag_prefix
from ._spec import CONVERTED_HEADER, UNSET_HEADER, Packed, payload_of, spec_from, texts_of, unique_key

UNFINISHED = sum(1 << state for state in STATES.values() if state < c.DTSS_TASK_SUCCEEDED)
SEARCH_S = 1.0


def _current_key(shape: Shape, job: JobInfo) -> str:
    """Return the unique key that this release gives to the arguments of a stored job, without marks."""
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
    except (Refused, TimeoutError):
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
    """Return the unfinished jobs that release 0.4 may have given another unique key, by _current_key()."""
    found: Dict[str, JobInfo] = {}
    query = c.dtss_task_query(ctypes.sizeof(c.dtss_task_query), UNFINISHED, c.DTSS_LIST_MAX,
                              name=task.name.encode(), queue=queue.encode())
    with suppress(Refused, TimeoutError):  # A token may not be allowed to read, and a transaction needs no scheduler.
        with deadline(time.monotonic() + (SEARCH_S if is_remote(task.queue.path) else task.queue.submit_timeout)):
            hub = task.queue._hub
        with deadline(until := time.monotonic() + SEARCH_S):
            while time.monotonic() < until:
                for job in hub.find(query, -1, None, info_of):
                    if UNSET_HEADER not in job.headers and (job.key or "").startswith(task.name[:50] + ":"):
                        found[_current_key(task.shape, job)] = job._replace(payload=b"")
                if not query.after:
                    break
    return found


def with_earlier_key(task: Any, call: Packed) -> Packed:
    """Give a unique call the key of its unfinished job from release 0.4. Each process searches only once."""
    if UNSET_HEADER not in call.options.headers or task.queue.path is None:  # Only the keys of models differ.
        return call
    place, known = (task.name, call.options.queue or task.queue.name), task.queue._earlier_keys
    if place not in known:
        known[place] = _search(task, place[1])
    if known[place] and (job := known[place].pop(key := unique_key(task.shape, call.payload), None)):
        with suppress(Refused, TimeoutError), deadline(time.monotonic() + SEARCH_S):
            if not task.queue._hub.task(job.id).ended:
                known[place][key] = job
                return call._replace(options=call.options._replace(key=job.key))
    return call
