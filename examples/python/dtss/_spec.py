# SPDX-License-Identifier: MIT
"""Converts calls to the library's task specifications."""
import ctypes
import hashlib
import json
import time
from datetime import datetime, timedelta, timezone
from typing import Any, Dict, List, Mapping, NamedTuple, Optional, Sequence, Tuple

from . import _declared as c
from ._call import Shape
from ._container import json_members
from ._exceptions import Refused
from ._library import strings
from ._options import FACTOR_DEFAULT, RETRIES_MAX, WHEN, Options, Rate, bad_retries
from ._postgres import Uncommitted
from ._warnings import BITS, codes_in

SUBMIT_MANY_MAX = c.DTSS_SUBMIT_MANY_MAX
AFTER_WHEN = list(WHEN.values())  # by the value of enum dtss_after_when
EPOCH = datetime.fromtimestamp(0, timezone.utc)
# The package sets these headers for the worker. The task and middleware do not see them.
CONVERTED_HEADER, EXPIRES_HEADER = "dtss-converted", "dtss-expires"
UNSET_HEADER = "dtss-unset"  # It lists the unset fields of models; see _packed.py.
DEFAULTS_HEADER = "dtss-defaults"  # For Go. In the payload, they would change the tag and what a key compares.
ORDER_HEADER = "dtss-order"  # The JSON of a NamedTuple lacks the names of its fields.
NIL_HEADER = "dtss-nil"  # Go sets it: null may stand for an empty collection.
ZONES_HEADER = "dtss-zones"  # The JSON of a datetime lacks the name of its zone; see _zones.py.
CHANGED_HEADER = "dtss-changed"  # data 0.9: it names an argument that has lost a part at its submission.
SQL_HEADER = "dtss-sql"  # dtssd sets it for a call in a row that this package has not written.
PER_CALL_HEADER = "dtss-per-call"  # It lists the options of the decorator that options() has replaced; see _stale.py.


class Packed(NamedTuple):
    """One call, ready to be submitted."""

    tag: str
    payload: bytes
    options: Options


def has_room(headers: Mapping[str, str]) -> bool:
    """Whether a header that only serves a warning fits. One place stays free for EXPIRES_HEADER."""
    return len(headers) + 1 < c.DTSS_HEADERS_MAX


def key_of_call(name: str, payload: bytes) -> str:
    return f"{name[:50]}:{hashlib.sha256(payload).hexdigest()[:32]}"


def unique_key(shape: Shape, payload: bytes, marks: bytes = b"") -> str:
    """Return the key that stands for a task and the arguments in this payload."""
    return key_of_call(shape.name, shape.name.encode() + shape.canonical(payload) + marks)


def with_unique_key(shape: Shape, call: Packed) -> Packed:
    """Give a unique call without a key one that stands for its task and arguments."""
    if not call.options.unique or call.options.key is not None:
        return call
    if call.options.after:
        raise ValueError(f"{shape.name}: unique=True needs key= if the job depends on other jobs")
    return call._replace(options=call.options._replace(key=unique_key(shape, call.payload)))


def specs(name: str, queue: str, calls: List[Packed], group: Optional[str], tagged: bool) -> Any:
    """Return an array of struct dtss_task_spec. An in-memory queue needs no call tags, because it has one worker."""
    templates: Dict[Tuple[str, int], Any] = {}
    for tag, _, options in calls:
        if (tag, id(options)) not in templates:
            templates[tag, id(options)] = base_spec(name, queue, options, group, tag if tagged else "")
    made: Any = (c.dtss_task_spec * len(calls)).from_buffer_copy(
        b"".join([bytes(templates[tag, id(options)]) for tag, _, options in calls]))
    payloads = ctypes.c_char_p(b"".join([call.payload for call in calls]))
    address = ctypes.c_size_t.from_buffer(payloads).value
    for spec, (_, payload, options) in zip(made, calls):
        spec.payload, spec.payload_len = address, len(payload)
        address += len(payload)
        if None in options.debounce:  # A call replaces only a call with the same arguments.
            spec.debounce = key_of_call(name, payload).encode()
    made.keep = templates, payloads  # The structs point into these objects.
    return made


def spec_from(template: Any, payload: bytes) -> Any:
    """Like specs() for one call without a debounce key of its own, but reuse the result of base_spec()."""
    made: Any = (c.dtss_task_spec * 1).from_buffer_copy(template)
    spec, pointer = made[0], ctypes.c_char_p(payload)
    spec.payload, spec.payload_len = ctypes.c_size_t.from_buffer(pointer).value, len(payload)
    made.keep = template, pointer
    return made


def use_start_times(made: Any) -> None:
    """Replace delays with start times, so that they count from now and not from a transaction's commit."""
    for spec in made:
        if spec.delay_ms:
            spec.not_before_ns, spec.delay_ms = time.time_ns() + spec.delay_ms * 10 ** 6, 0


def texts_of(array: Any, count: int) -> List[str]:
    return [text.decode(errors="replace") for text in array[:count]]


def pairs_of(array: Any, count: int) -> Dict[str, str]:
    return {pair.name.decode(errors="replace"): pair.value.decode(errors="replace") for pair in array[:count]}


def payload_of(spec: Any) -> bytes:
    return ctypes.string_at(spec.payload, spec.payload_len)


def as_json(spec: Any, refs: Sequence[str] = (), parent: int = 0) -> str:
    """Return the task as a row of an outbox has it, without its payload. It also depends on the rows `refs`."""
    # A 0 in the row is a request. "jitter" tells the row from those of release 0.9, which spell out every default.
    retry = {"backoff_ms_min": spec.retry.backoff_ms_min, "backoff_ms_max": spec.retry.backoff_ms_max, "jitter": True}
    task = {"name": spec.name.decode(), "queue": spec.queue.decode(), "tags": texts_of(spec.tags, spec.tag_count),
            "after": [spec.after[i].task for i in range(spec.after_count)], "retry": retry}
    if spec.retry.attempts_max > 1 or spec.explicit_zeros & c.DTSS_ZERO_RETRIES:
        retry["attempts_max"] = spec.retry.attempts_max
    if spec.priority or spec.explicit_zeros & c.DTSS_ZERO_PRIORITY:
        task["priority"] = spec.priority
    if spec.retry.multiplier_milli:
        retry["multiplier"] = spec.retry.multiplier_milli / 1000
    if spec.after_when:
        task["after_when"] = [AFTER_WHEN[spec.after_when[0]]] * (spec.after_count + len(refs))
    optional = {"after_refs": refs, "timeout_ms": spec.timeout_ms, "start_deadline_ms": spec.start_deadline_ms,
                "labels": pairs_of(spec.labels, spec.label_count), "headers": pairs_of(spec.headers, spec.header_count),
                "prefer_tags": texts_of(spec.prefer_tags, spec.prefer_tag_count),
                "avoid_tags": texts_of(spec.avoid_tags, spec.avoid_tag_count),
                "concurrency": {each.name.decode(): each.amount for each in spec.concurrency[:spec.concurrency_count]},
                "rate": {each.key.decode(): str(Rate(each.count, each.period_ms, each.burst))
                         for each in spec.rates[:spec.rate_count]},
                "debounce": spec.debounce and spec.debounce.decode(), "debounce_ms": spec.debounce_ms,
                "debounce_max_ms": spec.debounce_max_ms, "fair_key": spec.fair_key and spec.fair_key.decode(),
                "strict": bool(spec.strict), "parent": parent,
                "allow": spec.allow and codes_in(spec.allow)}
    task.update((name, value) for name, value in optional.items() if value)
    if spec.image:
        task.update(json_members(spec))
    if spec.key is not None:
        task["key"] = spec.key.decode()
    if spec.flags & c.DTSS_SPEC_UNIQUE:
        task["unique"] = True
    if spec.delay_ms:
        task["not_before"] = f"+{spec.delay_ms}ms"
    elif spec.not_before_ns:
        task["not_before"] = (EPOCH + timedelta(microseconds=spec.not_before_ns // 1000)).isoformat()
    return json.dumps(task)


def dependency_id(job: Any, name: str) -> int:
    try:
        return int(job.id)
    except Uncommitted:
        raise Uncommitted(f"{name}: a job that it depends on has no ID, because its transaction is still open or was "
                          "rolled back. Commit that transaction first, or submit both jobs in it") from None


def _array(kind: Any, rows: Sequence[Tuple[Any, ...]]) -> Tuple[Any, int]:
    return (kind * len(rows))(*rows), len(rows)


def _pairs(values: Mapping[str, str]) -> Tuple[Any, int]:
    return _array(c.dtss_pair, [(name.encode(), value.encode()) for name, value in values.items()])


def set_limits(spec: Any, name: str, options: Options) -> None:
    """Replace the concurrency and rate keys. The key None stands for the task's name."""
    def by_key(limits: Mapping[Any, Any]) -> Dict[bytes, Any]:
        return {(name if key is None else key).encode(): limit for key, limit in limits.items()}

    spec.concurrency, spec.concurrency_count = _array(c.dtss_resource, list(by_key(options.concurrency).items()))
    spec.rates, spec.rate_count = _array(c.dtss_rate, [(key, *rate) for key, rate in by_key(options.rate).items()])


def _set_debounce(spec: Any, name: str, options: Options) -> None:
    for given, seconds in options.debounce.items():
        spec.debounce, spec.debounce_ms = (name if given is None else given).encode(), round(seconds * 1000)
    if options.debounce_max and not options.debounce:
        raise ValueError(f"debounce_max={options.debounce_max!r}: this option requires debounce=")
    spec.debounce_max_ms = round((options.debounce_max or 0) * 1000)


def _set_times(spec: Any, options: Options) -> Mapping[str, str]:
    """Return the job's headers. An outbox can delay the submission, so the worker checks a fixed expiry time too."""
    spec.delay_ms = max(1, round(options.delay * 1000)) if options.delay > 0 else 0
    spec.not_before_ns = (options.at - EPOCH) // timedelta(microseconds=1) * 1000 if options.at else 0
    if options.expires is None:
        return options.headers
    now, expires, headers = time.time(), options.expires, options.headers
    if isinstance(expires, datetime):
        if options.key is not None and not options.unique:
            raise ValueError(f"expires={expires!r}: a job with key= needs a duration, because the key compares it")
        headers = {**headers, EXPIRES_HEADER: expires.isoformat()}
        expires = expires.timestamp() - now
    if 0 < (wait := options.at.timestamp() - now if options.at else options.delay) >= expires:
        raise ValueError(f"expires={options.expires!r}: the job would expire before its start time, in {wait:.0f} s; "
                         "a duration counts from the submission")
    spec.start_deadline_ms = max(1, round(expires * 1000))
    if expires <= 0:  # Without a delay, an idle worker would get the job within the shortest possible deadline.
        spec.delay_ms, spec.not_before_ns = 60000, 0
    return headers


def base_spec(name: str, queue: str, options: Options, group: Optional[str], tag: str = "") -> Any:
    queue = queue if options.queue is None else options.queue
    spec: Any = c.dtss_task_spec(ctypes.sizeof(c.dtss_task_spec), name.encode(), queue.encode())
    spec.key = None if options.key is None else options.key.encode()
    spec.flags = c.DTSS_SPEC_UNIQUE if options.unique else 0
    spec.priority = options.priority or 0
    spec.explicit_zeros = ((c.DTSS_ZERO_RETRIES if options.retries == 0 else 0)
                           | (c.DTSS_ZERO_PRIORITY if options.priority == 0 else 0))
    headers = _set_times(spec, options)
    spec.timeout_ms = 0 if options.timeout is None else max(1, round(options.timeout * 1000))
    retries = options.retries or 0
    if retries > RETRIES_MAX:  # The scheduler's own message, which programs may look for, counts attempts.
        raise Refused(c.DTSS_E_INVALID, f"{bad_retries(retries)}; the scheduler also counts the first attempt "
                                        f"(retry.attempts_max: expected 1..{c.DTSS_ATTEMPTS_MAX})")
    spec.retry.attempts_max = retries + 1
    spec.retry.backoff_ms_min = max(1, round(options.backoff * 1000))
    spec.retry.backoff_ms_max = round((options.backoff_max or 0) * 1000) or max(spec.retry.backoff_ms_min, 300000)
    if options.backoff_factor != FACTOR_DEFAULT:
        spec.retry.multiplier_milli = round(options.backoff_factor * 1000)
    tags = strings([tag, *options.tags] if tag else options.tags)
    spec.tags, spec.tag_count = tags, len(tags)
    if options.after:
        spec.after, spec.after_count = _array(c.dtss_after, [(dependency_id(job, name),) for job in options.after])
    if options.when != "succeeded":  # as_json() reads the first entry, even if all dependencies are rows.
        whens = [AFTER_WHEN.index(WHEN[options.when])] * (spec.after_count + 1)
        spec.after_when = (ctypes.c_uint8 * len(whens))(*whens)
    # A key compares the labels, so a job with a key cannot be in the random group of submit_many().
    group = options.own_group() or (group if options.key is None else None)
    if group is not None or options.labels:
        spec.labels, spec.label_count = _pairs(options.labels if group is None else {**options.labels, "group": group})
    if len(headers) > c.DTSS_HEADERS_MAX:  # Headers that the job needs may have followed the one for a warning.
        headers = {header: value for header, value in headers.items() if header != PER_CALL_HEADER}
    if headers:
        spec.headers, spec.header_count = _pairs(headers)
    if options.prefer_tags or options.avoid_tags:
        spec.prefer_tags, spec.prefer_tag_count = strings(options.prefer_tags), len(options.prefer_tags)
        spec.avoid_tags, spec.avoid_tag_count = strings(options.avoid_tags), len(options.avoid_tags)
    if options.strict or options.allow:
        spec.strict, spec.allow = options.strict, sum({BITS[code] for code in options.allow})
    if options.fair_key is not None:
        spec.fair_key = options.fair_key.encode()
    if options.concurrency or options.rate or options.debounce or options.debounce_max:
        set_limits(spec, name, options)
        _set_debounce(spec, name, options)
    return spec
