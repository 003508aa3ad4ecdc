# SPDX-License-Identifier: MIT
"""Calls as the library's structs."""
import ctypes
import json
import time
from datetime import datetime, timezone
from typing import Any, Dict, List, NamedTuple, Optional, Sequence, Tuple

from . import _declared as c
from ._container import json_members
from ._native import strings
from ._postgres import Uncommitted

SUBMIT_MANY_MAX = c.DTSS_SUBMIT_MANY_MAX
NUMBER_MAX = 2 ** 31 - 1  # ctypes would cut a greater one off without a word.
NUMBERS = {"retries": (int, 0), "priority": (int, -NUMBER_MAX), "backoff": (float, 0), "timeout": (float, 0),
           "delay": (float, -NUMBER_MAX)}  # the type and the least value of each option that is a number


class Options(NamedTuple):
    retries: int = 0
    backoff: float = 1.0  # seconds before the second attempt; each further one waits twice as long
    timeout: Optional[float] = None
    priority: int = 0
    delay: float = 0.0
    key: Optional[str] = None  # the same key is the same job, however often it is submitted
    after: Sequence[Any] = ()  # jobs that have to succeed first
    tx: Any = None  # a sqlite3 or psycopg connection whose transaction stores the job

    def changed(self, changes: Dict[str, Any]) -> "Options":
        for name, value in changes.items():
            if name not in self._fields:
                raise TypeError(f"{name}: unknown option; the options are {', '.join(self._fields)}")
            if name in NUMBERS and (name, value) != ("timeout", None):
                kind, least = NUMBERS[name]
                if not isinstance(value, (int, kind)) or not least <= changes[name] <= NUMBER_MAX:
                    raise ValueError(f"{name}={value!r}: expected {kind.__name__} from {least} to {NUMBER_MAX}")
            if name == "key" and value is not None and (not isinstance(value, str) or "\0" in value):
                raise ValueError(f"key={value!r}: expected a string without NUL characters")
        return self._replace(**changes)


def specs(name: str, queue: str, calls: List[Tuple[str, bytes]], options: Options, group: Optional[str],
          tagged: bool) -> Any:
    """An array of struct dtss_task_spec, one for each tag and payload. In memory each worker has all functions."""
    first = base_spec(name, queue, options, group)
    tags = {tag: strings([tag] if tag and tagged else []) for tag in {tag for tag, _ in calls}}
    templates = {}
    for tag, array in tags.items():
        first.tags, first.tag_count = array, len(array)
        templates[tag] = bytes(first)
    made: Any = (c.dtss_task_spec * len(calls)).from_buffer_copy(b"".join(templates[tag] for tag, _ in calls))
    payloads = ctypes.c_char_p(b"".join(payload for _, payload in calls))
    address = ctypes.c_size_t.from_buffer(payloads).value
    for spec, (_, payload) in zip(made, calls):
        spec.payload, spec.payload_len = address, len(payload)
        address += len(payload)
    made.keep = first, tags, payloads  # what the structs point to lives as long as they do
    return made


def use_start_times(made: Any) -> bool:
    """Replace delays with start times, which a scheduler of release 0.2 understands. Return whether there were any."""
    delayed = [spec for spec in made if spec.delay_ms]
    for spec in delayed:
        spec.not_before_ns, spec.delay_ms = time.time_ns() + spec.delay_ms * 10 ** 6, 0
    return bool(delayed)


def as_json(spec: Any) -> str:
    """The same task as a row of an outbox has it, without its payload."""
    task = {"name": spec.name.decode(), "queue": spec.queue.decode(), "priority": spec.priority,
            "timeout_ms": spec.timeout_ms, "tags": [tag.decode() for tag in spec.tags[:spec.tag_count]],
            "after": [spec.after[i].task for i in range(spec.after_count)],
            "retry": {name: getattr(spec.retry, name) for name in ("attempts_max", "backoff_ms_min", "backoff_ms_max")}}
    if spec.image:
        task.update(json_members(spec))
    if spec.key is not None:
        task["key"] = spec.key.decode()
    if spec.delay_ms:
        task["not_before"] = f"+{spec.delay_ms}ms"
    elif spec.not_before_ns:
        task["not_before"] = datetime.fromtimestamp(spec.not_before_ns / 1e9, timezone.utc).isoformat()
    return json.dumps(task)


def _dependency_id(job: Any) -> Any:
    try:
        return job.id
    except Uncommitted:
        raise Uncommitted("after: a job in the list has no ID, because its transaction is still open or was rolled "
                          "back. A job cannot depend on a job of the same transaction; commit that one first") from None


def base_spec(name: str, queue: str, options: Options, group: Optional[str]) -> Any:
    spec: Any = c.dtss_task_spec(ctypes.sizeof(c.dtss_task_spec), name.encode(), queue.encode())
    spec.key = None if options.key is None else options.key.encode()
    spec.priority = options.priority
    spec.delay_ms = max(1, round(options.delay * 1000)) if options.delay > 0 else 0
    spec.timeout_ms = 0 if options.timeout is None else max(1, int(options.timeout * 1000))
    spec.retry.attempts_max = options.retries + 1
    spec.retry.backoff_ms_min = max(1, int(options.backoff * 1000))
    spec.retry.backoff_ms_max = max(spec.retry.backoff_ms_min, 300000)
    if options.after:
        spec.after, spec.after_count = (c.dtss_after * len(options.after))(), len(options.after)
        for at, job in enumerate(options.after):
            spec.after[at].task = _dependency_id(job)
    if group is not None:
        spec.labels, spec.label_count = ctypes.pointer(c.dtss_pair(b"group", group.encode())), 1
    return spec
