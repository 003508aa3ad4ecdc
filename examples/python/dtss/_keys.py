# SPDX-License-Identifier: MIT
"""
Matches an idempotency key whose stored payload is another form of the same call.

data 0.5: a model with a field that was set to its default has white space in its payload.
data 0.4: the sets in a model are not sorted, and a skipped enum default is included.
"""
import json
from contextlib import suppress
from typing import Any, List, Optional, cast

from . import _convert
from ._annotations import is_model
from ._call import Shape
from ._exceptions import Refused
from ._info import JobInfo, info_of
from ._library import strings
from ._records import tag_prefix
from ._spec import CONVERTED_HEADER, payload_of, spec_from, texts_of, unique_key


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
