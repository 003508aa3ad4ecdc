# SPDX-License-Identifier: MIT
"""The records that the hub exchanges with the rest of the package, and their conversion from the library's structs."""
import ctypes
import functools
from typing import Any, NamedTuple, Optional, Tuple

from . import _declared as c
from ._library import _brief


class Work(NamedTuple):
    task: int
    fence: int
    attempt: int
    name: str
    payload: bytes
    tag: str = ""  # the tag that names the function and its arguments
    timeout_ms: int = 0
    state: int = 0  # only in lists
    allow: int = 0  # the bits of the warnings that the job allows
    is_strict: bool = False
    attempts_max: int = 1
    history: int = 0  # enum dtss_steps_history
    is_attached: bool = False  # The job descends from a durable one.
    schedule: str = ""
    scheduled: str = ""
    owner: str = ""
    token: str = ""  # lets the attempt act for the job's owner
    queue: str = "default"
    tags: Tuple[str, ...] = ()  # the other required tags
    headers: Tuple[Tuple[str, str], ...] = ()


class Outcome(NamedTuple):
    """How an attempt ended: its result, its stderr, and the facts from which dtss_attempt_classify(3) decides."""

    result: Optional[bytes] = None
    trace: str = ""  # It follows the captured text on the attempt's stderr.
    detail: str = ""
    is_signalled: bool = False  # The job failed because a signal that a shutdown sends killed its subprocess.
    warnings: Tuple[Tuple[str, str], ...] = ()  # the code and the detail of each warning to store
    # The rest are the fields of struct dtss_attempt_facts with the same names.
    cause: int = c.DTSS_CAUSE_EXIT
    exit_code: int = 0
    signal: int = 0
    control: int = 0
    delay_ms: int = 0
    outage: int = 0
    has_stalled: bool = False
    is_declined: bool = False
    is_permanent: bool = False
    is_interrupted: bool = False
    is_aborted: bool = False
    keeps_record: bool = False

    @property
    def succeeded(self) -> bool:
        return self.exit_code == 0 and self.cause == c.DTSS_CAUSE_EXIT and not self.is_interrupted


FACTS = Outcome._fields[Outcome._fields.index("cause"):]
SUCCEEDED = Outcome()
RELEASED = Outcome(cause=c.DTSS_CAUSE_RELEASED)  # The job is for another worker, and has not failed.
SUSPENDED = Outcome(exit_code=1, control=c.DTSS_CONTROL_SUSPEND)
DECLINED = RELEASED._replace(is_declined=True)  # The scheduler tries the other workers first.


class View(NamedTuple):
    state: str
    ended: bool
    cause: str
    attempts: int
    detail: str
    id: int = 0
    retried_by: int = 0
    lost: int = 0
    created_ns: int = 0
    not_before_ns: int = 0
    culprit: int = 0
    owner: str = ""
    image_digest: str = ""
    result: Optional[bytes] = None  # only from task_with_result()
    down_since: float = 0  # If set, the job's cell has been unreachable since this monotonic time; `detail` says why.
    has_no_result: bool = False  # only from task_with_result()
    reason: str = ""
    control: int = 0  # of the last attempt
    has_warnings: bool = False
    session: int = 0  # of the hub, when the response arrived


class Cursor(NamedTuple):
    """A position in the values that a job has emitted."""

    attempt: int = 0
    offset: int = 0

    def __str__(self) -> str:
        return f"{self.attempt}:{self.offset}"


class Page(NamedTuple):
    """A struct dtss_values_page."""

    start: Cursor
    data: bytes
    has_restarted: bool
    has_ended: bool

    def has_news(self) -> bool:
        return bool(self.data) or self.has_restarted or self.has_ended


def _values_read(task: int, cursor: Cursor, wait_ms: int) -> Any:
    return c.dtss_values_read(ctypes.sizeof(c.dtss_values_read), task, cursor.offset, cursor.attempt, wait_ms)


def _page_of(pointer: Any) -> Page:
    """Copy and free a struct dtss_values_page. Its data ends in no NUL, so ctypes must not read it as a string."""
    got = pointer.contents
    try:
        data = ctypes.string_at(ctypes.c_void_p.from_buffer(got, c.dtss_values_page.data.offset), got.len)
        return Page(Cursor(got.attempt, got.offset), data, bool(got.has_restarted), bool(got.has_ended))
    finally:
        _brief.hub_values_free(pointer)


def view_of(got: Any) -> View:
    """Convert a struct hub_task."""
    state, ended = c.STATES[got.state], got.state >= c.DTSS_TASK_SUCCEEDED
    return View(state, ended, c.CAUSES[got.cause], got.attempts, got.detail.decode(errors="replace"), got.id,
                got.retried_by, got.lost, got.created_ns, got.not_before_ns, got.culprit,
                got.owner.decode(errors="replace"), got.image_digest.decode(), reason=c.REASONS[got.reason],
                control=got.control, has_warnings=bool(got.has_warnings), session=got.session)


def _result_of(pointer: Any) -> bytes:
    """Copy and free a struct hub_work that holds a result."""
    try:
        return ctypes.string_at(pointer.contents.payload, pointer.contents.len)
    finally:
        _brief.hub_free(pointer)


def _success_view(reply: Any, task: int) -> View:
    """Convert a reply of hub_call_success() that has found a success."""
    return View("succeeded", True, "", 0, "", task, created_ns=reply.task.created_ns, result=reply.data,
                has_no_result=not reply.result_attempt, session=reply.task.session)


def _detailed_view(reply: Any) -> View:
    """Convert the reply of hub_call_result(). Its result may be that of an earlier attempt."""
    view = view_of(reply.task)
    is_final = view.state == "succeeded" and reply.result_attempt == max(1, view.attempts)
    return view._replace(result=reply.data) if is_final else view


def tag_prefix(tag: str) -> str:
    """Return the part of a call's tag that remains if the tag is too long and ends in a digest."""
    return tag.encode()[:c.DTSS_TAG_LEN_MAX - 11].decode(errors="ignore")


@functools.lru_cache(maxsize=64)
def _texts(block: bytes, headers_len: int) -> Tuple[str, str, Tuple[Any, ...]]:
    """Return the name, the tag and the last fields of a Work. Most jobs of a task have the same ones."""
    end = len(block) - headers_len
    name, queue, schedule, scheduled, owner, token, *tags, _ = block[:end].decode(errors="replace").split("\0")
    headers, prefix, call = block[end:].decode(errors="replace").split("\0"), tag_prefix(name + "("), ""
    for tag in tags:
        if tag.startswith(prefix):
            call = tags.pop(tags.index(tag))
            break
    return name, call, (schedule, scheduled, owner, token, queue, tuple(tags), tuple(zip(headers[::2], headers[1::2])))


def _work(pointer: Any) -> Work:
    """Copy and free a struct hub_work."""
    got = pointer.contents
    start, size, headers_len = got.payload, got.len, got.headers_len
    data = ctypes.string_at(start, got.headers + headers_len - start)
    name, call, rest = _texts(data[size + 1:], headers_len)
    work = Work(got.task, got.fence, got.attempt, name, data[:size], call, got.timeout_ms, got.state, got.allow,
                got.is_strict != 0, got.attempts_max, got.history, got.is_attached != 0, *rest)
    _brief.hub_free(pointer)
    return work
