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
import json
import re
import time
from collections import Counter
from contextlib import contextmanager, suppress
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Tuple

from . import _declared as c
from . import _equality, _foreign, _insertion, _json, _order, _packed, _read_ahead, _results, _zones
from ._annotations import is_model
from ._call import RawShape, Shape, from_json, is_json, to_json, unchecked
from ._control import Fatal
from ._convert import Origin, Returned, encode, needs_conversion, untyped
from ._exceptions import Error, Outage, Refused
from ._info import JobInfo, info_of
from ._interrupt import deadline
from ._models import UnknownField, pairs, sets_a_default
from ._options import Options
from ._packed import Form, form_of
from ._records import Work
from ._spec import (AFTER_WHEN, CHANGED_HEADER, CONVERTED_HEADER, NIL_HEADER, ORDER_HEADER, UNSET_HEADER, ZONES_HEADER,
                    Packed, dependency_id, unique_key)
from ._stall import watching

if TYPE_CHECKING:
    from . import Job, Queue, Task

TAG = "dtss:inputs"
TYPED_TAG = "dtss:typed"  # The worker must convert arguments, and accept failed inputs.
REFERENCE = re.compile(rb'\{"\$job":([1-9][0-9]{0,18})\}')
ROW = re.compile(rb'\{"\$row":([0-9]+)\}')
_BASE64 = re.compile(rb"(?:[A-Za-z0-9+/=]{4})+")


class Conversion(enum.IntEnum):
    """How a parameter's annotation applies. Of an argument and the results inside it, the highest value counts."""

    NONE = 0  # The value is passed as it is.
    FOREIGN = 1  # Another program has written the JSON. It is passed as it is if the annotation converts nothing.
    CHECKED = 2  # Python has converted the value to JSON, so it must match the annotation.


class Producer(NamedTuple):
    """The job that has returned an argument."""

    name: str  # of its task, or "" if only the job's retry still exists
    has_changed_value: bool  # data 0.9: it has that stored warning.


ORIGINS = {Conversion.NONE: Origin.EXACT, Conversion.FOREIGN: Origin.ARGUMENT, Conversion.CHECKED: None}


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


def _check_inputs(task: Task[Any, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any]) -> None:
    """Refuse a job as an argument if its return annotation names a class that the parameter's class excludes."""
    from . import Job
    for name, job in task.shape.arguments(args, kwargs).items() if task.name in task.queue.tasks else ():
        if not (isinstance(job, Job) and job._shape and job._shape.name in task.queue.tasks):
            continue
        given, taken = job._shape.class_of("return"), task.shape.class_of(name)
        may_be_json = given is None or not needs_conversion(given) or issubclass(given, (str, int, float, tuple))
        if given and taken and not (may_be_json or issubclass(given, taken) or issubclass(taken, given)):
            raise Error(f"{task.name}: argument {name} is the result of {job._shape.name}, which returns "
                        f"{given.__name__}, not {taken.__name__}; change one of the two annotations")


def pack(task: Task[Any, Any], args: Tuple[Any, ...], kwargs: Dict[str, Any], options: Options) -> Packed:
    """Pack a call whose arguments contain jobs or need conversion. Until link(), {"$row":N} is its Nth dependency."""
    shape = task.shape
    call = args, kwargs
    args, kwargs, after, uses = _replace_jobs(task, args, kwargs, options)
    if uses and options.when != "failed":
        _check_inputs(task, *call)
    typed: Dict[str, str] = {}
    zones: Dict[str, _zones.Runs] = {}
    tag, payload = shape.pack(args, kwargs, typed, zones)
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
        payload, options = _add_conversion_headers(shape, [args, kwargs], payload, options, converted, zones)
    return Packed(tag, payload, options)


def _add_conversion_headers(shape: Shape, arguments: List[Any], payload: bytes, options: Options,
                            converted: List[str], zones: Dict[str, _zones.Runs]) -> Tuple[bytes, Options]:
    """Describe the converted arguments to the worker. A model's unset fields move from the payload to a header."""
    headers = {**options.headers, CONVERTED_HEADER: ",".join(converted)}
    if stamps := {stamp for name in converted for stamp in shape.stamps(name)}:
        headers[ORDER_HEADER] = " ".join(map(str, sorted(stamps)))
    if any(shape.names_a_class(name, is_model) for name in converted):
        derives_key = options.unique and options.key is None and not options.after
        if derives_key and sets_a_default(arguments, encode(arguments)):
            options = options._replace(key=unique_key(shape, payload, _packed.key_marks(payload)))
        payload, headers[UNSET_HEADER] = _packed.detach(payload)
    if zones:
        headers[ZONES_HEADER] = json.dumps(zones, separators=(",", ":"))
        if len(headers[ZONES_HEADER]) > c.DTSS_HEADER_VALUE_LEN_MAX:
            raise Error(f"{shape.name}: argument {', '.join(zones)}: the names of the time zones take more than "
                        f"{c.DTSS_HEADER_VALUE_LEN_MAX} bytes; sort the datetimes by zone, or pass them in UTC")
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
            if size > c.INPUTS_BYTES_MAX:
                raise _insertion.too_big()
    return results


def _without_zones(result: bytes) -> bytes:
    """A result that is not JSON keeps its bytes."""
    plain = _zones.plain_json(result)
    return plain if plain != result and _insertion.is_json(result) else result


def _spliced(payload: bytes, results: Dict[bytes, Any]) -> bytes:
    """Return the payload with the results in place of the references. Quoting can make a result longer."""
    for id, result in results.items():
        if result and (reason := _packed.why_lost(result)):
            raise Error(f"the result of job {int(id)}: {reason}")
    texts = {id: _without_zones(result or b"") for id, result in results.items()}
    return _insertion.insert(payload, [texts[id] for id in REFERENCE.findall(payload)])


def _producer(queue: Queue, work: Work, id: bytes) -> Producer:
    with _reading(work, int(id)):
        info: Optional[JobInfo] = _describe(queue, int(id), info_of)
    return Producer(info.name, _results.has_changed_value(info)) if info else Producer("", False)


def _as_returned(task: Task[Any, Any], name: str, producer: Producer, result: bytes) -> Returned:
    """
    Prepare a result for parameter `name`. The producer's return annotation restores it, with these exceptions, in which
    the parameter's annotation must convert the JSON:

        This worker does not know the producer.
        The parameter names types, and the return annotation did not restore the result.
        The parameter names types, and the declaration of a remote producer names none, or does not match.
    """
    remote = producer.name not in task.queue.tasks
    shape = task.queue._remote.get(producer.name) if remote else task.queue.tasks[producer.name].shape
    names_types = name in task.shape.typed or (name in task.shape.names and task.shape.may_spell_floats(name, result))
    subject = f"{task.name}: argument {name}"
    if producer.has_changed_value and _results.is_damaged(result, shape, task.shape.names_a_class(name, is_model)):
        raise Error(f"{subject} is a result of {producer.name} that has lost a part of its value; {_results.REDO}")
    is_inexact = form_of(result) is Form.INEXACT
    if shape is not None and not (names_types and (is_inexact or (remote and "return" not in shape.typed))):
        try:
            value = shape.unpack_result(result, remote)
            return Returned(value, Origin.EXACT, is_whole=not (_json.is_plain(value) and is_json(value)))
        except Error as error:
            if not (is_inexact or (remote and names_types)):
                raise type(error)(f"{subject}: {error}") from None
    task.shape.check_order(name, result)
    return unchecked(result)


def _is_converted(result: Any) -> bool:
    return isinstance(result, bytes) and form_of(result) is not Form.PLAIN


def _resembles_base64(result: bytes) -> bool:
    """Whether a result is not JSON, and its string would be mistaken for the JSON form of other bytes."""
    return bool(_BASE64.fullmatch(result)) and not _insertion.is_json(result)


def _input(task: Task[Any, Any], name: str, result: Any, producer: Callable[[], Producer],
           has_types: bool) -> Tuple[Any, Conversion]:
    """
    Return the value that replaces a reference in parameter `name`, and the conversion that it needs.

        a failure, or no result                                     NONE
        plain JSON of a local task, or without a type to apply      NONE
        plain JSON of another program, if nothing has restored it   FOREIGN
        converted, for an annotation that cannot be applied         FOREIGN
        converted, or restored by a remote task's declaration       CHECKED

    `has_types`: the parameter or a remote task has an annotation beyond JSON. Calling `producer` costs a request.
    """
    if isinstance(result, Error) or not result:
        return result or None, Conversion.NONE
    if reason := _packed.why_lost(result):
        raise Error(f"{task.name}: argument {name}: {reason}")
    if has_types and _resembles_base64(result) and task.shape.names_a_class(name, lambda kind: kind is bytes):
        raise Error(f"{task.name}: argument {name} is a result that is text, not Base64 in JSON; annotate it as str")
    try:
        json.loads(result)
    except json.JSONDecodeError:
        result = _insertion.as_value(result)
    if not _is_converted(result) and (not has_types or producer().name in task.queue.tasks):
        return Returned(from_json(result), Origin.EXACT), Conversion.NONE
    returned = _as_returned(task, name, producer(), result)
    is_typed = _is_converted(result) or (returned.exact and returned.is_whole)
    is_checked = is_typed and name in task.shape.names and task.shape.is_usable(name)
    return returned, Conversion.CHECKED if is_checked else Conversion.FOREIGN


def _conversion(shape: Shape, name: str, payload: bytes, headers: Dict[str, str]) -> Conversion:
    """Return the conversion that an argument needs, apart from the results inside it."""
    if CONVERTED_HEADER in headers:  # A Python submitter has listed the arguments that it has converted.
        return Conversion.CHECKED if name in _listed(headers) else Conversion.NONE
    if name in shape.typed:
        return Conversion.FOREIGN
    return Conversion.FOREIGN if name in shape.names and shape.may_spell_floats(name, payload) else Conversion.NONE


def _listed(headers: Dict[str, str]) -> List[str]:
    return names.split(",") if (names := headers.get(CONVERTED_HEADER)) else []


def _adopt(shape: Shape, name: str, data: Any, given: Any) -> Any:
    """Convert an argument of a program that may count durations in seconds."""
    value = shape.adopt(name, data)
    for part, form in pairs(value, given):
        if type(part) is timedelta and type(form) is int and 0 < abs(form) < _foreign.AMBIGUOUS_NS:
            raise Error(f"{shape.name}: argument {name}: {form} could be seconds or nanoseconds; a timedelta needs "
                        "nanoseconds, so annotate a number of seconds as float")
    return value


def _with_tuples(shape: Shape, name: str, data: Any) -> Any:
    """A tuple in a result is stored as a plain list, so the parameter's annotation may make it a tuple again."""
    value = untyped(data)
    with suppress(Error):
        if not _equality.change_of(value, copy := shape.decode(name, data)):
            return copy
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


def _check_arguments(shape: Shape, values: Dict[str, Any], headers: Dict[str, str], results: Dict[bytes, Any]) -> None:
    """Raise UnknownField if the submitter had other types than this worker, or Error if this worker has none."""
    listed, written = _listed(headers), list(map(int, headers.get(ORDER_HEADER, "").split()))
    for name in listed:
        if shape.says_nothing(name):
            raise Error(f"{shape.name}: argument {name} was converted to JSON, so it needs a parameter of that name "
                        "with a type annotation")
        others = (stamp for other in listed for stamp in shape.stamps(other))
        if written and (problem := _order.problem(shape.stamps(name), written, others)):
            raise UnknownField(f"{shape.name}: argument {name}: {problem}")
    for name in shape.with_typed_dicts:
        shape.check_keys(name, _fill(values.get(name), None, results, lambda id: None))


def _parse(shape: Shape, payload: bytes, headers: Dict[str, str]) -> Dict[str, Any]:
    """Return the JSON of each argument, with what the headers add to it."""
    values: Dict[str, Any] = _packed.loads(payload, headers.get(UNSET_HEADER))
    zones = json.loads(headers.get(ZONES_HEADER, "{}"))
    for name in values:
        if name in zones:
            try:
                values[name] = _zones.with_runs(values[name], zones[name])
            except ValueError as error:
                raise Error(f"{shape.name}: argument {name}: {error}") from None
        if NIL_HEADER in headers:
            with suppress(Exception):  # Decoding reports an annotation that cannot be evaluated.
                values[name] = _foreign.adapt(values[name], shape._annotation(name))
    return values


def unpack(task: Task[Any, Any], work: Work, headers: Dict[str, str]) -> Tuple[Tuple[Any, ...], Dict[str, Any]]:
    """
    Rebuild a call, with the result of each job in place of its reference. Conversion explains the annotations.

    Raise UnknownField if the job needs another version of the code, and Error if an argument would not arrive equal.
    """
    shape, results = task.shape, _read(task.queue, work) if TAG in work.tags else {}
    has_nil, changed = NIL_HEADER in headers, headers.get(CHANGED_HEADER)
    has_remote_types = bool(results) and any("return" in other.typed for other in task.queue._remote.values())
    has_types = shape.typed.keys() - {"return"} or shape.with_typed_dicts
    arguments_are_json = not (_listed(headers) or has_nil or changed or has_types)
    results_are_json = not (has_remote_types or any(isinstance(r, Error) or _is_converted(r) for r in results.values()))
    if task._raw or (arguments_are_json and results_are_json):
        return shape.unpack(_spliced(work.payload, results) if results else work.payload, work.tag)
    values = _parse(shape, work.payload, headers)
    _check_arguments(shape, values, headers, results)
    needed = {name: _conversion(shape, name, work.payload, headers) for name in values}
    producer = functools.lru_cache(maxsize=None)(functools.partial(_producer, task.queue, work))

    def get(name: str, id: bytes) -> Any:
        value, conversion = _input(task, name, results[id], lambda: producer(id),
                                   has_remote_types or name in shape.typed)
        needed[name] = max(needed[name], conversion)
        return value

    for name, given in values.items():
        origin = ORIGINS[needed[name]]
        if name == changed:  # data 0.9: the argument has lost a type, such as that of a path, at its submission.
            origin, needed[name] = Origin.INEXACT, Conversion.CHECKED
        data = _fill(given, origin, results, functools.partial(get, name))  # get() may increase needed[name].
        if needed[name] is Conversion.NONE or name not in shape.names:
            takes_tuples = results and shape.has_tuples(name) and REFERENCE.search(to_json(given, "argument"))
            values[name] = _with_tuples(shape, name, data) if takes_tuples else shape.untyped(name, data)
        elif needed[name] is Conversion.CHECKED:
            values[name] = shape.decode(name, data)
        else:
            may_count_seconds = origin is Origin.ARGUMENT and not has_nil
            values[name] = _adopt(shape, name, data, given if may_count_seconds else None)
    return shape.call_of(values, work.tag)
