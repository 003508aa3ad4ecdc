# SPDX-License-Identifier: MIT
"""
Jobs as arguments of other jobs. dtss_results(7) describes the encoding, which the Go and C++ wrappers share.

The payload has the reference {"$job":ID} in place of each job. The worker replaces references only in a job that
requires the tag dtss:inputs, so it never mistakes ordinary data for one.
"""
from __future__ import annotations

import re
from collections import Counter
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Tuple

from . import _declared as c
from ._call import RawShape, Shape
from ._control import Fatal, Retry
from ._native import Error, Refused
from ._options import Options
from ._spec import Packed, dependency_id

if TYPE_CHECKING:
    from . import Job, Queue

TAG = "dtss:inputs"
BYTES_MAX = 64 << 20  # of a payload with its results filled in
REFERENCE = re.compile(rb'\{"\$job":([1-9][0-9]{0,18})\}')


def _replace(value: Any, refer: Callable[[Job[Any]], Any]) -> Any:
    from . import Job
    if isinstance(value, Job):
        return refer(value)
    if isinstance(value, list):
        return [_replace(item, refer) for item in value]
    if isinstance(value, dict):
        return {key: _replace(item, refer) for key, item in value.items()}
    return value


def pack(queue: Queue, shape: Shape, args: Tuple[Any, ...], kwargs: Dict[str, Any], options: Options) -> Packed:
    """Pack a call whose arguments may contain jobs."""
    raw = isinstance(shape, RawShape)
    jobs: List[Job[Any]] = []

    def refer(job: Job[Any]) -> Any:
        if not queue._has_store_of(job.queue):
            raise Error(f"{shape.name}: {job} is in another store, so it cannot be an argument")
        if job._raw and not raw:
            raise Error(f"{shape.name}: {job} returns bytes, which only a raw task can take as its argument")
        jobs.append(job)
        id = dependency_id(job, f"{shape.name}: a job among the arguments")
        return b'{"$job":%d}' % id if raw else {"$job": id}

    try:
        args, kwargs = tuple(_replace(list(args), refer)), _replace(kwargs, refer)
    except RecursionError:  # Shape.pack() names the argument.
        jobs = []
    tag, payload = shape.pack(args, kwargs)
    if len(REFERENCE.findall(payload)) != len(jobs):
        raise Error(f'{shape.name}: a call that has jobs as arguments cannot also contain data like {{"$job": 1}}')
    after = {dependency_id(job): job for job in (*options.after, *jobs)}
    return Packed(tag, payload, options._replace(after=list(after.values()), tags=[*options.tags, TAG]))


def _result(queue: Queue, job: int, id: int) -> Any:
    """If the argument failed, was retried and was then removed, only the dependencies of `job` lead to its retry."""
    try:
        return queue.job(id, raw=True).result(0)
    except Refused as error:
        if error.code != c.DTSS_E_NOT_FOUND:
            raise
        for after in queue._hub.describe(job, dependencies):
            earlier = after
            with suppress(Refused):
                while earlier > id:
                    earlier = queue._hub.describe(earlier, lambda entry: int(entry.task.retry_of))
            if earlier == id != after:
                return queue.job(after, raw=True).result(0)
        raise


def dependencies(entry: Any) -> List[int]:
    spec = entry.spec.contents
    return [after.task for after in spec.after[:spec.after_count]]


def resolve(queue: Queue, job: int, payload: bytes) -> bytes:
    """Replace each reference with the result of its job."""
    from . import Failed
    results, size = {}, len(payload)
    for id, uses in Counter(REFERENCE.findall(payload)).items():
        try:
            results[id] = _result(queue, job, int(id))
        except (Failed, TimeoutError, Refused) as error:
            passing = isinstance(error, Refused) and error.code not in (c.DTSS_E_NOT_FOUND, c.DTSS_E_DENIED)
            kind = Retry if passing else Fatal
            raise kind(f"cannot read the result of job {int(id)}, which is an argument: {error}") from None
        size += uses * len(results[id] or b"")
        if size > BYTES_MAX:
            raise Fatal(f"the results that are arguments of this job exceed {BYTES_MAX} bytes in total")
    missing = b"" if REFERENCE.fullmatch(payload) else b"null"
    return REFERENCE.sub(lambda found: results[found[1]] or missing, payload)
