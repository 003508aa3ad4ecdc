# SPDX-License-Identifier: MIT
"""
Jobs as arguments of other jobs. dtss_results(7) describes the encoding, which the Go and C++ wrappers share.

The payload has the reference {"$job":ID} in place of each job. The worker replaces references only in a job that
requires the tag dtss:inputs, so it never mistakes ordinary data for one.

A job of an open transaction has no ID yet. Its reference is {"$row":N}, which the outbox replaces; see dtss_sql(7).
"""
from __future__ import annotations

import enum
import functools
import re
import time
from collections import Counter
from contextlib import contextmanager, suppress
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Tuple

from . import _declared as c
from . import _findings, _foreign, _json, _order, _packed, _read_ahead, _splice
from ._annotations import is_model
from ._call import RawShape, Shape, code_of, from_json, is_json, to_json, unchecked
from ._control import Fatal
from ._convert import Origin, Returned, encode, untyped
from ._exceptions import Error, Outage, Refused
from ._findings import VALUE_CHANGED, Finding, Findings, Policy
from ._info import JobInfo, info_of
from ._interrupt import deadline
from ._models import UnknownField, pairs, sets_a_default
from ._options import Options
from ._packed import Form, form_of
from ._records import Work
from ._spec import (AFTER_WHEN, CHANGED_HEADER, CONVERTED_HEADER, NIL_HEADER, ORDER_HEADER, UNSET_HEADER, Packed,
                    dependency_id, has_room, unique_key)
from ._splice import REFERENCE
from ._stall import watching

if TYPE_CHECKING:
    from . import Job, Queue, Task

TAG = "dtss:inputs"
TYPED_TAG = "dtss:typed"  # The worker must convert arguments, and accept failed inputs.
BYTES_MAX = 64 << 20  # of a payload with its results filled in
ROW = re.compile(rb'\{"\$row":([0-9]+)\}')


class Conversion(enum.IntEnum):
    """How a parameter's annotation applies. Of an argument and the results inside it, the highest value counts."""

    NONE = 0  # The value is passed as it is.
    LENIENT = 1  # Nobody has checked the value. If it does not match, it is passed as plain JSON, with a warning.
    STRICT = 2  # Python has converted the value to JSON. If it does not match, the attempt fails.


class Producer(NamedTuple):
    """The job that has returned an argument."""

    name: str  # of its task, or "" if only the job's retry still exists
    has_changed_value: bool  # It has that stored warning.


ORIGINS = {Conversion.NONE: Origin.EXACT, Conversion.LENIENT: Origin.ARGUMENT, Conversion.STRICT: None}


def _replace(value: Any, refer: Callable[[Job[Any]], Any]) -> Any:
    from . import Job, Jobs
    if isinstance(value, Job):
        return refer(value)
    if isinstance(value, (list, dict)) or type(value) is tuple:
        old = list(value.values() if isinstance(value, dict) else value)
        new = [_replace(item, refer) for item in old]
        if isinstance(value, Jobs) or any(a is not b for a, b in zip(old, new)):
            return dict(zip(value, new)) if isinstance(value, dict) else new if isinstance(value, list) else tuple(new)
    return value


def _replace_jobs(task: Task[Any, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any],
                  options: Options) -> Tuple[Tuple[Any, ...], Dict[str, Any], List[Any], int]:
    """Return the arguments with references in place of jobs, all dependencies, and the number of references."""
    shape, raw = task.shape, isinstance(task.shape, RawShape)
    after, uses = list(options.after), 0

    def refer(job: Job[Any]) -> Any:
        nonlocal uses
        if not task.queue._has_store_of(job.queue):
            raise Error(f"{shape.name}: {job} is in another store, so it cannot be an argument")
        if job._raw and not raw:
            raise Error(f"{shape.name}: {job} returns bytes, which only a raw task can take as its argument")
        if raw and options.when != "succeeded":
            raise Error(f"{shape.name}: a raw task cannot receive a failure; pass {job} in after= instead")
        after.append(job)
        uses += 1
        return b'{"$row":%d}' % len(after) if raw else _json.Reference({"$row": len(after)})

    with suppress(RecursionError):  # Shape.pack() names the argument.
        args, kwargs = _replace(args, refer), _replace(kwargs, refer)
    return args, kwargs, after, uses


def pack(task: Task[Any, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any], options: Options) -> Packed:
    """Pack a call whose arguments contain jobs or need conversion. Until link(), {"$row":N} is its Nth dependency."""
    shape = task.shape
    args, kwargs, after, uses = _replace_jobs(task, args, kwargs, options)
    typed: Dict[str, str] = {}
    found: Findings = []
    tag, payload = shape.pack(args, kwargs, typed, found)
    if found and (problem := _findings.refusal(found, Policy(options.strict, options.allow))):
        raise Error(problem)
    converted = [name for name in typed if typed[name]]
    if uses and (len(ROW.findall(payload)) != uses or REFERENCE.search(payload)):
        raise Error(f'{shape.name}: a call that has jobs as arguments cannot also contain data like {{"$job": 1}} or '
                    '{"$row": 1}')
    tags = [TAG] if uses else []
    if ("encoded" in typed.values() and shape.name in task.queue.tasks) or (uses and options.when != "succeeded"):
        tags.append(TYPED_TAG)
    if converted and shape.name not in task.queue.tasks:
        payload = _packed.mark_text(payload, [args, kwargs], encode([args, kwargs]))
    options = options._replace(after=after, tags=[*options.tags, *tags])
    if typed:  # Even an empty list tells the worker to leave the other arguments alone.
        payload, options = _add_conversion_headers(shape, [args, kwargs], payload, options, converted, found)
    return Packed(tag, payload, options)


def _add_conversion_headers(shape: Shape, arguments: List[Any], payload: bytes, options: Options,
                            converted: List[str], found: Findings) -> Tuple[bytes, Options]:
    """Describe the converted arguments to the worker. A model's unset fields move from the payload to a header."""
    headers = {**options.headers, CONVERTED_HEADER: ",".join(converted)}
    if stamps := {stamp for name in converted for stamp in shape.stamps(name)}:
        headers[ORDER_HEADER] = " ".join(map(str, sorted(stamps)))
    if any(shape.names_a_class(name, is_model) for name in converted):
        derives_key = options.unique and options.key is None and not options.after
        if derives_key and sets_a_default(arguments, encode(arguments)):
            options = options._replace(key=unique_key(shape, payload, _packed.key_marks(payload)))
        payload, headers[UNSET_HEADER] = _packed.detach(payload)
    if found and VALUE_CHANGED not in options.allow and has_room(headers):
        headers[CHANGED_HEADER] = found[0].subject
    return payload, options._replace(headers=headers)


def link(name: str, call: Packed, ref_of: Callable[[Any], Optional[str]]) -> Tuple[Packed, List[str]]:
    """Return the call with the dependencies that have IDs, and the refs of the others, which are rows of an outbox."""
    options = call.options
    jobs: Dict[int, Any] = {}
    rows: Dict[str, int] = {}
    references = []
    for job in options.after:
        if (ref := ref_of(job)) is None:
            id = dependency_id(job, name)
            jobs[id] = job
            references.append(b'{"$job":%d}' % id)
        else:
            references.append(b'{"$row":%d}' % rows.setdefault(ref, len(rows) + 1))
    if options.when == "failed" and len(jobs) + len(rows) != 1:
        raise ValueError(f'{name}: when="failed" needs exactly one job, in after= or as an argument; '
                         'for several, use when="finished"')
    if not references:  # An empty fan-in starts at once.
        return call._replace(options=options._replace(when="succeeded")), []
    if TAG not in options.tags:
        return call._replace(options=options._replace(after=list(jobs.values()))) if rows else call, list(rows)
    payload = ROW.sub(lambda found: references[int(found[1]) - 1], call.payload)
    return Packed(call.tag, payload, options._replace(after=list(jobs.values()))), list(rows)


@contextmanager
def _reading(work: Work, id: int) -> Iterator[Optional[float]]:
    """Classify the errors of reading an input, and yield a deadline, so that an outage cannot use up the timeout."""
    from . import Failed
    until = time.monotonic() + work.timeout_ms / 4000 if work.timeout_ms else None
    problem = f"cannot read the result of job {id}, which is an argument"
    try:
        with deadline(until), watching():
            yield until
    except TimeoutError:
        raise Outage(c.DTSS_E_NOT_LEADER, f"{problem}: the scheduler does not respond") from None
    except (Failed, Refused) as error:
        if isinstance(error, Refused) and (error._is_down or error.code not in (c.DTSS_E_NOT_FOUND, c.DTSS_E_DENIED)):
            raise Outage(error.code, f"{problem}: {error}") from None
        raise Fatal(f"{problem}: {error}") from None


def _is_removed(error: Refused) -> bool:
    return error.code == c.DTSS_E_NOT_FOUND and not error._is_down


def _stored(queue: Queue, id: int, until: Optional[float]) -> Optional[bytes]:
    job = queue.job(id, raw=True)
    view = job._latest(id, with_result=True, until=until)
    if not view.ended:
        raise Refused(c.DTSS_E_AGAIN, f"its retry, job {view.id}, has not finished")
    later = view
    try:
        while later.retried_by:  # The newest successful try counts.
            later = queue._hub.task(later.retried_by)
            view = later if later.state == "succeeded" else view
    except Refused as error:
        if not _is_removed(error):
            raise
    return job._stored(view)


def _result(queue: Queue, job: int, id: int, until: Optional[float]) -> Any:
    """If the argument failed, was retried and was then removed, only the dependencies of `job` lead to its retry."""
    try:
        return _stored(queue, id, until)
    except Refused as error:
        if not _is_removed(error):
            raise
        for after in queue._hub.describe(job, dependencies):
            earlier = after
            while earlier > id:
                earlier = _describe(queue, earlier, lambda entry: int(entry.task.retry_of)) or 0
            if earlier == id != after:
                return _stored(queue, after, until)
        raise


def _describe(queue: Queue, id: int, convert: Callable[[Any], Any]) -> Any:
    """Return None if the job has been removed."""
    try:
        return queue._hub.describe(id, convert)
    except Refused as error:
        if not _is_removed(error):
            raise
        return None


def dependencies(entry: Any) -> List[int]:
    spec = entry.spec.contents
    return [after.task for after in spec.after[:spec.after_count]]


def _failure(queue: Queue, id: int, when: int) -> Optional[Error]:
    """Return the failure of an input. A fan-in uses the result of a manual retry, if that has succeeded since."""
    from . import Failed
    job, view = queue.job(id), queue._hub.task(id)
    retried = view.retried_by and AFTER_WHEN[when] == "any" and job.state == "succeeded"
    return None if retried or view.state == "succeeded" else Failed(job, view)


def _when(entry: Any) -> int:
    spec = entry.spec.contents
    return int(spec.after_when[0]) if spec.after_when else 0


def _read(queue: Queue, work: Work) -> Dict[bytes, Any]:
    """Return the result of each job that the payload refers to: bytes, None or, if the job allows it, Failed."""
    results: Dict[bytes, Any] = {}
    size, when = len(work.payload), None if TYPED_TAG in work.tags else 0
    references = Counter(REFERENCE.findall(work.payload))
    with _read_ahead.ReadAhead(queue, map(int, references), is_detailed=True):
        for id, uses in references.items():
            with _reading(work, int(id)) as until:
                if when is None:
                    when = queue._hub.describe(work.task, _when)
                if when and (failure := _failure(queue, int(id), when)):
                    results[id] = failure
                    continue
                results[id] = _result(queue, work.task, int(id), until)
            size += uses * len(results[id] or b"")
            _check_size(size)
    return results


def _check_size(size: int) -> None:
    if size > BYTES_MAX:
        raise Fatal(f"the results that are arguments of this job exceed {BYTES_MAX} bytes in total")


def _spliced(payload: bytes, results: Dict[bytes, Any]) -> bytes:
    """Return the payload with the results in place of the references. Quoting can make a result longer."""
    texts = _splice.replacements(payload, results)
    _check_size(len(payload) + sum(len(texts[found[1]]) - len(found[0]) for found in REFERENCE.finditer(payload)))
    return REFERENCE.sub(lambda found: texts[found[1]], payload)


def _producer(queue: Queue, work: Work, id: bytes) -> Producer:
    with _reading(work, int(id)):
        info: Optional[JobInfo] = _describe(queue, int(id), info_of)
    return Producer(info.name, has_changed_value(info)) if info else Producer("", False)


def has_changed_value(job: JobInfo) -> bool:
    return any(warning.code == VALUE_CHANGED for warning in job.warnings)


def _is_damaged(shape: Optional[Shape], producer: Producer, result: bytes, to_model: bool) -> bool:
    """Whether an ordinary job has stored a result that no reader can restore, such as one with a masked secret."""
    if not producer.has_changed_value or form_of(result) is not Form.INEXACT:
        return False
    if shape is not None and shape.names_a_class("return"):
        return not shape.is_wider(_packed.loads(result))
    return to_model


def _as_returned(task: Task[Any, Any], name: str, producer: Producer, result: bytes, found: Findings) -> Returned:
    """
    Restore a result by the return annotation of its producer, for parameter `name`. The first matching row applies.

        1  This worker does not know the producer                   left as JSON
        2  In doubt, and the return annotation is of JSON types     left as JSON
        3  In doubt, local, and the parameter names a class         left as JSON, for that class to convert
        4  The return annotation matches                            restored
        5  In doubt, unless only the producer names a class         left as JSON
        6  Otherwise                                                an error

    A result is in doubt if it is remote or inexact, and the parameter has an annotation, which may fit it better.
    """
    def add(problem: str, code: str = VALUE_CHANGED) -> None:
        found.append(Finding(code, name, f"{task.name}: argument {name}{problem}"))

    remote, annotated = producer.name not in task.queue.tasks, task.shape.is_annotated(name)
    shape = task.queue._remote.get(producer.name) if remote else task.queue.tasks[producer.name].shape
    has_class, form = task.shape.names_a_class(name), form_of(result)
    loses_types = form is Form.INEXACT or (form is Form.CONVERTED and shape is None)
    if loses_types and not annotated:
        task.shape.log_once(name, "untyped", f"{task.name}: argument {name} is a result that no annotation restores, "
                                             "so it may arrive as plain JSON; annotate the parameter")
        if shape is None or not shape.names_a_class("return"):
            add(" is a converted result, so its parameter needs a type annotation")
    if _is_damaged(shape, producer, result, task.shape.names_a_class(name, is_model)):
        add(f" is a result of {producer.name} that has lost a part of its value")
    in_doubt = annotated and (remote or form is Form.INEXACT)
    if shape is None or (in_doubt and "return" not in shape.typed):  # rows 1 and 2
        task.shape.check_order(name, result, found)
        return unchecked(result)
    if in_doubt and not remote and has_class:  # row 3
        task.shape.check_order(name, result, found)
        return Returned(_packed.loads(result), Origin.INEXACT if shape.names_a_class("return") else Origin.CONVERTED)
    of_result: Findings = []
    try:
        value = shape.unpack_result(result, remote, of_result)
    except Error as error:
        if in_doubt and (has_class or not shape.names_a_class("return")):  # row 5
            if isinstance(error, UnknownField) or not has_class:
                add(f": {error}", code_of(error))
            return unchecked(result)
        raise type(error)(f"{task.name}: argument {name}: {error}") from None
    found += [each._replace(subject=name + each.subject[len(shape.result_subject):],
                            problem=f"{task.name}: argument {name}: {each.problem}") for each in of_result]
    return Returned(value, Origin.EXACT)


def _is_converted(result: Any) -> bool:
    return isinstance(result, bytes) and form_of(result) is not Form.PLAIN


def _input(task: Task[Any, Any], name: str, result: Any, producer: Callable[[], Producer], has_types: bool,
           found: Findings) -> Tuple[Any, Conversion]:
    """
    Return the value that replaces a reference in parameter `name`, and the conversion that it needs.

        a failure, or no result                                     NONE
        plain JSON of a local task, or without a type to apply      NONE
        plain JSON of another program                               LENIENT
        converted, but equal to its JSON, as a StrEnum is           LENIENT
        converted                                                   STRICT

    `has_types`: the parameter or a remote task has an annotation beyond JSON. Calling `producer` costs a request.
    """
    if isinstance(result, Error) or not result:
        return result or None, Conversion.NONE
    result = _splice.for_loads(result)
    if not _is_converted(result) and (not has_types or producer().name in task.queue.tasks):
        return Returned(from_json(result), Origin.EXACT), Conversion.NONE
    returned = _as_returned(task, name, producer(), result, found)
    equals_json = returned.exact and not _json.is_plain(returned.value) and is_json(returned.value)
    return returned, Conversion.STRICT if _is_converted(result) and not equals_json else Conversion.LENIENT


def _conversion(shape: Shape, name: str, payload: bytes, headers: Dict[str, str]) -> Conversion:
    """Return the conversion that an argument needs, apart from the results inside it."""
    if CONVERTED_HEADER in headers:  # A Python submitter has listed the arguments that it has converted.
        return Conversion.STRICT if name in _listed(headers) else Conversion.NONE
    if name in shape.typed:
        return Conversion.LENIENT
    return Conversion.LENIENT if name in shape.names and shape.may_spell_floats(name, payload) else Conversion.NONE


def _listed(headers: Dict[str, str]) -> List[str]:
    return names.split(",") if (names := headers.get(CONVERTED_HEADER)) else []


def _adopt(shape: Shape, name: str, data: Any, given: Any, found: Findings) -> Any:
    """Convert an argument of a program that may count durations in seconds."""
    value = shape.adopt(name, data, found)
    for part, form in pairs(value, given):
        if type(part) is timedelta and type(form) is int and 0 < abs(form) < _foreign.AMBIGUOUS_NS:
            problem = f"{shape.name}: argument {name}: {form} could be seconds or nanoseconds"
            shape.log_once(name, "duration", f"{problem}; it is passed as plain JSON")
            found.append(shape.finding(name, problem))
            return untyped(data)
    return value


def _fill(data: Any, origin: Optional[Origin], results: Dict[bytes, Any], get: Callable[[bytes], Any]) -> Any:
    """Replace each reference with get(ID). With an origin, wrap the largest parts that have no reference."""
    if results and isinstance(data, (list, dict)) and REFERENCE.search(to_json(data, "argument")):
        if isinstance(data, list):
            return [_fill(item, origin, results, get) for item in data]
        if len(data) == 1 and (id := repr(data.get("$job")).encode()) in results:
            return get(id)
        return {key: _fill(item, origin, results, get) for key, item in data.items()}
    return Returned(untyped(data) if origin is Origin.EXACT else data, origin) if origin else data


def unpack(task: Task[Any, Any], work: Work, headers: Dict[str, str],
           found: Findings) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
    """
    Rebuild a call, with the result of each job in place of its reference. Conversion explains the annotations.

    `found` gets the arguments that do not arrive as they were sent.
    """
    if changed := headers.get(CHANGED_HEADER):
        found.append(Finding(VALUE_CHANGED, changed, f"{task.name}: argument {changed} has changed at its submission"))
    shape, results = task.shape, _read(task.queue, work) if TAG in work.tags else {}
    listed, has_nil = _listed(headers), NIL_HEADER in headers
    has_remote_types = bool(results) and any("return" in other.typed for other in task.queue._remote.values())
    arguments_are_json = not (listed or has_nil or shape.typed.keys() - {"return"})
    results_are_json = not (has_remote_types or any(isinstance(r, Error) or _is_converted(r) for r in results.values()))
    if task._raw or (arguments_are_json and results_are_json):
        return shape.unpack(_spliced(work.payload, results) if results else work.payload, work.tag)
    values = _packed.loads(work.payload, headers.get(UNSET_HEADER))
    needed = {name: _conversion(shape, name, work.payload, headers) for name in values}
    producer = functools.lru_cache(maxsize=None)(functools.partial(_producer, task.queue, work))

    def get(name: str, id: bytes) -> Any:
        value, conversion = _input(task, name, results[id], lambda: producer(id),
                                   has_remote_types or name in shape.typed, found)
        needed[name] = max(needed[name], conversion)
        return value

    for name in listed:
        written = list(map(int, headers.get(ORDER_HEADER, "").split()))
        if written and (reordered := _order.problem(shape.stamps(name), written)):
            raise UnknownField(f"{task.name}: argument {name}: {reordered}")
    for name in values:
        if name in listed and not shape.is_annotated(name):
            problem = (f"{task.name}: argument {name} was converted to JSON, so it needs a parameter of that name "
                       "with a type annotation")
            if TYPED_TAG in work.tags:
                raise Error(problem)
            shape.log_once(name, "untyped", problem)  # The value may equal its JSON, as a StrEnum does.
            found.append(shape.finding(name, problem))
        if has_nil:
            with suppress(Exception):  # Decoding reports an annotation that cannot be evaluated.
                values[name] = _foreign.adapt(values[name], shape._annotation(name))
        given, origin = values[name], ORIGINS[needed[name]]
        data = _fill(given, origin, results, functools.partial(get, name))  # get() may increase needed[name].
        if needed[name] is Conversion.NONE or name not in shape.names:
            values[name] = untyped(data)
        elif needed[name] is Conversion.STRICT:
            is_of_release_0_4 = name in listed and UNSET_HEADER not in headers and data is given
            values[name] = shape.decode(name, data, found, is_stored=is_of_release_0_4)
        else:
            may_count_seconds = origin is Origin.ARGUMENT and not has_nil
            values[name] = _adopt(shape, name, data, given if may_count_seconds else None, found)
    return shape.call_of(values, work.tag)
