# SPDX-License-Identifier: MIT
"""The library, called by ctypes: each call lets go of the interpreter lock, and the hub's thread keeps the leases."""
import asyncio
import ctypes
import functools
import itertools
import os
import time
import weakref
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, Callable, Dict, Iterable, Iterator, List, Literal, NamedTuple, Optional, Tuple, Type, TypeVar

from . import _declared as c
from ._access import Files, uses_tls
from ._interrupt import deadline, interruptibly, time_left, under_gevent
from ._stall import watching
from ._warnings import NUMBERS, listed, warn

_here = Path(__file__).parent
if "DTSSD" not in os.environ and (_here / "dtssd").exists():
    os.environ["DTSSD"] = str(_here / "dtssd")
_lib = ctypes.CDLL(str(_here / "libhub.so"))
c.declare(_lib)
_brief = ctypes.PyDLL(_lib._name)  # These calls keep the interpreter lock, because a thread switch costs far more.
c.declare(_brief)
T = TypeVar("T")
StopReason = Literal["cancel", "timeout", "shutdown"]
WarningsPointer = ctypes.POINTER(c.hub_warnings)
DIRECT_MS = 20  # A thread waits this long for a response itself, without hearing Ctrl-C. Then a helper thread waits.
PATIENCE_S = c.DTSS_LINK_PATIENCE_MS / 1000
OVERRUN_S = 1  # After a timeout, the hub has this long to report the outcome of a request.
UNREACHABLE = (c.DTSS_E_DENIED, c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN)  # A broken link can cause these errors.
NOT_FOUND = ("it does not exist, or it belongs to another owner (if the scheduler uses tokens, a job that was "
             "submitted in a transaction belongs to the token dtss:outbox)")


class Error(Exception):
    """Base class of the exceptions that this package defines."""

    def __reduce__(self) -> Tuple[Any, ...]:
        """Pickle would call the constructor with the message, which is not what the subclasses take."""
        return _rebuild, (type(self), self.args), self.__dict__


def _rebuild(kind: Type[Error], args: Tuple[Any, ...]) -> Error:
    error = kind.__new__(kind)
    error.args = args
    return error


class Unstorable(Error):
    """A function has returned a value that cannot be stored. Its job fails without further retries."""


class Rejected(Error):
    """The scheduler has rejected a job after its transaction had committed."""


class BadTransaction(Error):
    """The transaction that was passed as tx cannot hold a job."""

    def __init__(self, problem: str) -> None:
        super().__init__(f"tx: {problem}")
        self._problem = problem


class Stopped(BaseException):
    """
    Raised in a job that times out, is cancelled or loses its lease; in a thread, only while it waits for a job.

    `reason` is "timeout", "shutdown" after the worker's stop timeout, or "cancel", which includes a lost lease.
    """

    reason: StopReason = "cancel"

    def __init__(self, *args: object, reason: Optional[StopReason] = None) -> None:
        super().__init__(*args)
        if reason:  # A subclass may have its own member of this name.
            vars(self)["reason"] = reason


class Code(int):
    """An error code with the code of its reason, which thus reaches every exception that is made from it."""

    reason = ""


def because(code: int, reason: str) -> Code:
    failure = Code(code)
    failure.reason = reason
    return failure


def _with_reason(code: int, reason: int) -> Code:
    """reason is an enum dtss_reason, or 0 for the general one."""
    _lib.hub_reason_code(code, reason, text := Hub._message())
    return because(code, text.value.decode())


class Refused(Error):
    """The library rejected the request. For `code`, see the man page dtss_errname(3); for `reason`, dtss_reasons(7)."""

    _from_cell = False  # Another cell has caused the error, and not the scheduler that this client is connected to.
    _is_down = False  # No scheduler has accepted the connection.

    def __init__(self, code: int, message: str = "") -> None:
        super().__init__(message or c.ERRORS.get(code, f"error {code}"))
        self.code: int = code
        self.reason = (code if isinstance(code, Code) else _with_reason(code, 0)).reason
        self._detail = message
        self._job = 0  # after a conflict: the job that has the idempotency key

    def _is_outage(self) -> bool:
        return self._is_down or bool(_lib.hub_is_outage(self.code))


class Outage(Refused):
    """The worker cannot read or store a job's own data for now. The job waits, and uses no retry."""


@contextmanager
def outages(action: str) -> Iterator[None]:
    """Raise Outage if the scheduler or its store is at fault."""
    try:
        with watching():
            yield
    except Refused as error:
        if error._is_outage():
            raise Outage(error.code, f"cannot {action}: {error}") from None
        raise


class Unavailable(Refused):
    """
    submit() got no response from the scheduler within the queue's submit_timeout.

    If `maybe_accepted` is False, the job was not submitted and never will be. Otherwise the job may exist.
    """

    def __init__(self, path: Optional[str], reason: str = "", maybe_accepted: bool = False) -> None:
        problem = f"no response from {path}" if maybe_accepted else f"cannot connect to {path}"
        outcome = ("the job may have been accepted, so repeat the call only if the job has a key" if maybe_accepted
                   else "the job was not submitted")
        super().__init__(c.DTSS_E_UNKNOWN if maybe_accepted else c.DTSS_E_NOT_LEADER,
                         f"{problem}{reason and f' ({reason})'}; {outcome}")
        self.maybe_accepted = maybe_accepted


def _refused(code: int, message: bytes, from_cell: bool) -> Refused:
    error = Refused(code, message.decode(errors="replace"))
    error._from_cell = from_cell
    return error


def lacks_cell(error: Refused) -> bool:
    """Return True if the request had no effect because a cell is unreachable."""
    return error._from_cell and error.code == c.DTSS_E_NOT_LEADER


def _ok(code: int, message: Any = None) -> int:
    if code < 0:
        raise Refused(code, message.value.decode(errors="replace") if message else "")
    return code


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
    has_alternative: bool = False  # If this worker declines the job, another one gets it.
    attempts_max: int = 1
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
    trace: str = ""  # the attempt's stderr
    trace_offset: int = 0  # The attempt has already stored this many bytes of stderr.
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


def view_of(got: Any) -> View:
    """Convert a struct hub_task."""
    state, ended = c.STATES[got.state], got.state >= c.DTSS_TASK_SUCCEEDED
    return View(state, ended, c.CAUSES[got.cause], got.attempts, got.detail.decode(errors="replace"), got.id,
                got.retried_by, got.lost, got.created_ns, got.not_before_ns, got.culprit,
                got.owner.decode(errors="replace"), got.image_digest.decode(), reason=c.REASONS[got.reason],
                control=got.control, has_warnings=bool(got.has_warnings))


def _result_of(pointer: Any) -> bytes:
    """Copy and free a struct hub_work that holds a result."""
    try:
        return ctypes.string_at(pointer.contents.payload, pointer.contents.len)
    finally:
        _brief.hub_free(pointer)


def _success_view(reply: Any, task: int) -> View:
    """Convert a reply of hub_call_success() that has found a success."""
    return View("succeeded", True, "", 0, "", task, created_ns=reply.task.created_ns, result=reply.data,
                has_no_result=not reply.result_attempt)


def _detailed_view(reply: Any) -> View:
    """Convert the reply of hub_call_result(). Its result may be that of an earlier attempt."""
    view = view_of(reply.task)
    is_final = view.state == "succeeded" and reply.result_attempt == max(1, view.attempts)
    return view._replace(result=reply.data) if is_final else view


def cut(text: str, limit: int) -> bytes:
    """Return a C string of at most `limit` bytes of UTF-8."""
    return text.replace("\0", "\\x00").encode(errors="replace")[:limit].decode(errors="ignore").encode()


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
                got.is_strict != 0, got.has_alternative != 0, got.attempts_max, *rest)
    _brief.hub_free(pointer)
    return work


def strings(texts: Iterable[str]) -> Any:
    encoded = [text.encode() for text in texts]
    return (ctypes.c_char_p * len(encoded))(*encoded)


def _converted(first: Any, convert: Callable[[Any], T], free: Callable[[Any], None]) -> List[T]:
    """Convert each struct of a linked list, and free the list."""
    try:
        entry, converted = first, []
        while entry:
            converted.append(convert(entry.contents))
            entry = ctypes.cast(entry.contents.next, type(first))
        return converted
    finally:
        free(first)


def _warn(pointer: Any) -> None:
    """Issue and free a struct hub_warnings, or NULL."""
    if pointer:
        found = listed(pointer)
        _lib.hub_warnings_free(pointer)
        warn(found)


def _tls_wire(path: str, token: Optional[str], files: Files) -> Optional[int]:
    try:
        library = ctypes.CDLL(str(_here / "libhubtls.so"))
    except OSError as error:
        raise Refused(c.DTSS_E_UNSUPPORTED, f"{path}: TLS needs libdtss-tls; install libcurl with its headers "
                      f"(libcurl4-openssl-dev) and install this package again ({error})") from None
    config, wire = c.dtss_tls_config(ctypes.sizeof(c.dtss_tls_config), *map(os.fsencode, files)), ctypes.c_void_p()
    _ok(library.dtss_tls_open(ctypes.byref(wire), os.fsencode(path), None if token is None else token.encode(),
                              ctypes.byref(config), None))
    return wire.value


class Hub:
    """lib/runtime/hub.h, with exceptions in place of numbers."""

    def __init__(self, path: Optional[str], token: Optional[str], worker: Optional[str] = None,
                 files: Files = Files()) -> None:
        config = c.hub_config(path and os.fsencode(path), None if token is None else token.encode(),
                              worker and worker.encode(),
                              _tls_wire(path, token, files) if path and uses_tls(path) else None)
        self._readers: weakref.WeakSet[asyncio.AbstractEventLoop] = weakref.WeakSet()
        self._hub, message = ctypes.c_void_p(), self._message()
        self._path, self._linked, self._closed = path, path is not None, False
        config.reason = ctypes.pointer(reason := ctypes.c_uint32())
        finished = itertools.count()  # If the caller gives up, whoever finishes second closes the hub.

        def connect() -> int:
            code = int(_lib.hub_open(ctypes.byref(self._hub), config, message))
            if next(finished) and code == 0:
                _lib.hub_close(self._hub)
                _lib.hub_destroy(self._hub)
            return code

        try:
            code = interruptibly(connect)
        except BaseException:
            if next(finished) and self._hub:
                self.close()
            raise
        if code < 0:
            error = _refused(_with_reason(code, reason.value), message.value, False)
            error._is_down = code in (c.DTSS_E_NOT_FOUND, c.DTSS_E_CLOSED)
            raise error

    def _ask(self, function: Callable[..., int], *arguments: Any) -> int:
        """Makes a call that may wait for the server. The lambda keeps this hub alive until the call has returned."""
        if not self._linked and not under_gevent():
            code = function(self._hub, *arguments)
            return _with_reason(code, _lib.hub_failure(code, None)) if code and code < 0 else code
        return self._explained(interruptibly(lambda: self._name_cell(function(self._hub, *arguments))))

    def waits_aside(self) -> bool:
        """Whether a long call leaves the main thread open to Ctrl-C, and occupies no thread of a bounded pool."""
        return self._linked and not under_gevent()

    def _name_cell(self, code: int) -> int:
        """Call this in the thread that has made the request."""
        if not code or code > 0:  # A void function returns None.
            return code
        code = _with_reason(code, _lib.hub_failure(code, message := self._message()))
        if code in UNREACHABLE and message.value:
            raise _refused(code, message.value, True)
        return code

    def _call(self, begin: Callable[..., int], *arguments: Any) -> Any:
        """Return a struct hub_reply, or None if the caller must use _ask(). This usually needs no helper thread."""
        call = self._begin(begin, *arguments)
        return None if call is None else self._reply(call, arguments)

    def _begin(self, begin: Callable[..., int], *arguments: Any) -> Any:
        call = ctypes.c_void_p()
        return call if self._linked and begin(self._hub, *arguments, ctypes.byref(call)) == 0 else None

    def _reply(self, call: Any, arguments: Any = None) -> Any:
        """Wait for a call. The attribute `data` of the reply is the included result, or None."""
        reply = c.hub_reply()

        def wait(timeout_ms: int) -> int:
            has_reply = int(_lib.hub_call_wait(call, timeout_ms, reply))
            reply.data = _result_of(reply.result) if reply.result else None
            return has_reply

        if not wait(0 if under_gevent() else DIRECT_MS):
            interruptibly(lambda: (wait(-1), self, arguments))  # They must stay alive.
        return reply

    def _explained(self, code: int) -> int:
        if code in UNREACHABLE and (problem := self.link_problem()):
            raise Refused(code, f"{c.ERRORS[code]}: {problem}")
        return code

    def link_problem(self) -> str:
        """Return why the link is down if waiting is unlikely to fix it, such as a revoked token."""
        message = self._message()
        _lib.hub_link_problem(self._hub, message)
        return str(message.value.decode(errors="replace"))

    @staticmethod
    def _message() -> Any:
        return ctypes.create_string_buffer(c.HUB_MESSAGE_MAX)

    def flush(self, timeout_ms: int) -> int:
        return _ok(self._ask(_lib.hub_flush, timeout_ms))

    def close(self) -> None:
        """Other threads may still be in a call, so the memory stays as long as this object."""
        if not self._closed:
            self._closed = True
            self._ask(_lib.hub_close)
            weakref.finalize(self, _lib.hub_destroy, self._hub).atexit = False

    def add_reader(self, loop: asyncio.AbstractEventLoop, callback: Callable[["Hub"], None]) -> None:
        loop.add_reader(self.watch_fd(), callback, self)
        self._readers.add(loop)

    def remove_readers(self) -> None:
        """An event loop would otherwise keep the closed hub and its descriptors."""
        for loop in list(self._readers):
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(loop.remove_reader, self.watch_fd())

    def forked(self) -> None:
        _lib.hub_forked(self._hub)

    def submit(self, specs: Any, count: int) -> List[int]:
        """The hub withdraws the request at the caller's deadline, unless it is stuck in an attempt to connect."""
        left = time_left(c.DTSS_DURATION_MS_MAX / 1000)
        try:
            with deadline(time.monotonic() + left + OVERRUN_S if self._linked else None):
                return self._submit(specs, count, int(left * 1000) + 1)
        except TimeoutError:
            raise Unavailable(self._path, maybe_accepted=True) from None
        except Refused as error:
            if error._from_cell or error.code not in (c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN) or not self._linked:
                raise
            raise Unavailable(self._path, self.link_problem(), error.code == c.DTSS_E_UNKNOWN) from None

    def _submit(self, specs: Any, count: int, timeout_ms: int) -> List[int]:
        reply = self._call(_lib.hub_call_submit, specs, timeout_ms) if count == 1 else None
        if reply is not None and reply.error != c.DTSS_E_CONFLICT:  # hub_submit() explains a conflict.
            if reply.error < 0:
                code = self._explained(_with_reason(reply.error, reply.reason))
                raise _refused(code, reply.message, bool(reply.is_cell_problem))
            _warn(reply.warnings)
            return [reply.task.id]
        ids, message, warnings = (ctypes.c_uint64 * count)(), self._message(), WarningsPointer()
        code = self._ask(_lib.hub_submit, specs, count, timeout_ms, ids, message, ctypes.byref(warnings))
        if code == c.DTSS_E_CONFLICT and ids[0]:
            conflict = Refused(code, f"{message.value.decode(errors='replace')}; job {ids[0]} has this key")
            conflict._job = ids[0]
            raise conflict
        _ok(code, message)
        _warn(warnings)
        return list(ids)

    @staticmethod
    def check(spec: Any) -> None:
        message = Hub._message()
        _ok(_lib.hub_check(spec, message), message)

    def task(self, task: int, wait_ms: int = 0) -> View:
        """As it is, or when it has ended, but after that time at the latest."""
        got = c.hub_task()
        if _ok(self._ask(_lib.hub_wait, task, wait_ms, got) if wait_ms else self._ask(_lib.hub_task, task, got)):
            return self.task_with_result(task)
        return view_of(got)

    def task_with_result(self, task: int, wait_ms: int = 0) -> View:
        """
        Like task(). If the job has succeeded with a short result, the view usually includes it. It waits for at most
        DIRECT_MS, and the view of a success may then lack the other details.
        """
        reply = self._call(_lib.hub_call_success, task) if wait_ms >= DIRECT_MS else None
        if reply is not None and reply.task.state == c.DTSS_TASK_SUCCEEDED:
            return _success_view(reply, task)
        if reply is None or reply.error not in UNREACHABLE:
            reply = self._call(_lib.hub_call_result, task)
        if reply is None:
            return self.task(task)
        if reply.error < 0:
            code = self._explained(_with_reason(reply.error, reply.reason))
            raise _refused(code, reply.message if code in UNREACHABLE else b"", bool(reply.is_cell_problem))
        return _detailed_view(reply)

    def begin_read(self, task: int, is_detailed: bool) -> Any:
        """
        Request a job's result without waiting. Return a call for finish_read() or abandon_read(), or None if the hub
        is busy or not connected. With `is_detailed`, the view has all its fields, which costs a second request.
        """
        return self._begin(_lib.hub_call_result if is_detailed else _lib.hub_call_success, task)

    def finish_read(self, call: Any, task: int, is_detailed: bool) -> Optional[View]:
        """Wait for the response. Return None after an error, or if the job had not succeeded."""
        reply = self._reply(call)
        if reply.task.state != c.DTSS_TASK_SUCCEEDED:
            return None
        return _detailed_view(reply) if is_detailed else _success_view(reply, task)

    @staticmethod
    def abandon_read(call: Any) -> None:
        _lib.hub_call_abandon(call)

    def describe(self, task: int, convert: Callable[[Any], T]) -> T:
        first = ctypes.POINTER(c.hub_entry)()
        _ok(self._ask(_lib.hub_describe, task, ctypes.byref(first)))
        return _converted(first, convert, _lib.hub_entries_free)[0]

    def find(self, query: Any, cell: int, missing: Any, convert: Callable[[Any], T]) -> List[T]:
        first = ctypes.POINTER(c.hub_entry)()
        self._request(_lib.hub_find, query, cell, missing, ctypes.byref(first))
        return _converted(first, convert, _lib.hub_entries_free)

    def _request(self, function: Callable[..., int], argument: Any, *outputs: Any) -> int:
        message = self._message()
        return _ok(self._ask(function, argument, message, *outputs), message)

    def _shares(self, function: Callable[..., int], query: Any, missing: Any,
                convert: Callable[[Any], T]) -> Tuple[List[T], bool]:
        first = ctypes.POINTER(c.hub_share)()
        more = self._request(function, query, missing, ctypes.byref(first))
        return _converted(first, convert, _lib.hub_shares_free), bool(more)

    def queue_list(self, after: Optional[bytes], missing: Any, convert: Callable[[Any], T]) -> Tuple[List[T], bool]:
        return self._shares(_lib.hub_queue_list, after, missing, convert)

    def limit_list(self, query: Any, missing: Any, convert: Callable[[Any], T]) -> Tuple[List[T], bool]:
        return self._shares(_lib.hub_limit_list, query, missing, convert)

    def worker_list(self, missing: Any, convert: Callable[[Any], T]) -> List[T]:
        self._request(_lib.hub_worker_list, missing, ctypes.byref(first := ctypes.POINTER(c.hub_share)()))
        return _converted(first, convert, _lib.hub_shares_free)

    def queue_set(self, settings: Any) -> None:
        self._request(_lib.hub_queue_set, settings)

    def limit_set(self, settings: Any) -> None:
        self._request(_lib.hub_limit_set, settings)

    def watch_fd(self) -> int:
        return _ok(_lib.hub_watch_fd(self._hub))

    def watch(self, task: int) -> None:
        _ok(_lib.hub_watch(self._hub, task))

    def watched(self) -> List[int]:
        tasks, ended = (ctypes.c_uint64 * 1000)(), []
        while count := _ok(_lib.hub_watched(self._hub, tasks, len(tasks))):
            ended += tasks[:count]
        return ended

    def _text(self, function: Callable[..., int], *arguments: Any) -> Tuple[int, bytes]:
        text = c.hub_text()
        code = self._ask(function, *arguments, text)
        return code, ctypes.string_at(ctypes.addressof(text) + c.hub_text.text.offset, text.len)

    def result(self, task: int) -> Optional[bytes]:
        result = ctypes.POINTER(c.hub_work)()
        code = self._ask(_lib.hub_result, task, ctypes.byref(result))
        if code == c.DTSS_E_NOT_FOUND:
            return None
        _ok(code)
        return _result_of(result)

    def eta(self, task: int) -> Tuple[Any, bytes]:
        """Return a struct dtss_eta and its text."""
        eta = c.dtss_eta()
        code, text = self._text(_lib.hub_eta, task, eta)
        _ok(code)
        return eta, text

    def why(self, task: int) -> Tuple[str, str]:
        """Return the explanation, and the tag that no worker has, or ""."""
        why = c.hub_text()
        _ok(self._ask(_lib.hub_why, task, why))
        return why.text.decode(errors="replace"), why.missing_tag.decode(errors="replace")

    def lacks_worker(self, task: int) -> bool:
        """Whether the task is ready, but no online worker has its tags."""
        why = c.hub_text()
        _ok(self._ask(_lib.hub_why, task, why))
        return bool(why.lacks_worker)

    def wait_conflict(self, task: int, waiter: int, fence: int) -> str:
        """Return why the wait could deadlock, or "". After an error, the wait itself reports what is wrong."""
        return self._text(_lib.hub_wait_check, task, waiter, fence)[1].decode(errors="replace")

    def cancel(self, task: int) -> None:
        message = self._message()
        _ok(self._ask(_lib.hub_cancel, task, message), message)

    def promote(self, task: int) -> None:
        message = self._message()
        _ok(self._ask(_lib.hub_promote, task, message), message)

    def retry(self, task: int) -> int:
        id, message = ctypes.c_uint64(), self._message()
        _ok(self._ask(_lib.hub_retry, task, ctypes.byref(id), message), message)
        return id.value

    def schedule(self, schedule: Any) -> None:
        self._request(_lib.hub_schedule, schedule, ctypes.byref(warnings := WarningsPointer()))
        _warn(warnings)

    def schedules(self) -> Dict[str, Work]:
        """Return the task of each schedule, by the schedule's name."""
        found: List[Work] = []
        while page := self._list(_lib.hub_schedules, found[-1].payload if found else None):
            found += page
        return {task.payload.decode(errors="replace"): task for task in found}

    def schedule_is_dynamic(self, name: str) -> bool:
        return bool(self._request(_lib.hub_schedule_is_dynamic, name.encode()))

    def unschedule(self, name: str) -> None:
        self._request(_lib.hub_unschedule, name.encode())

    def group(self, name: str) -> List[int]:
        counts = (ctypes.c_uint64 * len(c.STATES))()
        _ok(self._ask(_lib.hub_group, name.encode(), counts))
        return list(counts)

    def _list(self, function: Callable[..., int], *arguments: Any) -> List[Work]:
        entry, entries = ctypes.POINTER(c.hub_work)(), []
        _ok(self._ask(function, *arguments, ctypes.byref(entry)))
        while entry:
            following = ctypes.cast(entry.contents.next, ctypes.POINTER(c.hub_work))
            entries.append(_work(entry))
            entry = following
        return entries

    def needs(self, task: int) -> List[Work]:
        return self._list(_lib.hub_needs, task)

    def list(self, states: int, limit: int, after: int) -> Tuple[List[Work], int]:
        cursor = ctypes.c_uint64(after)
        return self._list(_lib.hub_list, states, limit, ctypes.byref(cursor)), cursor.value

    def take(self, timeout_ms: int) -> Optional[Work]:
        code = _lib.hub_take(self._hub, timeout_ms, ctypes.byref(work := ctypes.POINTER(c.hub_work)()))
        return _work(work) if code > 0 or self._as_worker(code) else None

    def admitted(self) -> bool:
        """Register as a worker without slots. Return whether the scheduler has accepted that yet."""
        return bool(self._as_worker(_lib.hub_admit(self._hub)))

    def _as_worker(self, code: int) -> int:
        if self._explained(code) == c.DTSS_E_DENIED:
            raise Refused(code, "permission denied: this token has another role or other queues; "
                                "create a worker token with `dtss token create NAME --role worker`")
        if code == c.DTSS_E_VERSION:
            raise Refused(code, "queues= needs a scheduler of release 0.3 or later; upgrade dtssd")
        return _ok(code)

    def restrict(self, queues: List[str]) -> int:
        """Return the number of worker tags that the queues take."""
        return _ok(_lib.hub_queues(self._hub, strings(queues), len(queues)))

    def end(self, work: Work, outcome: Outcome) -> None:
        for code, subject in outcome.warnings:
            _ok(_lib.hub_warn(self._hub, work.fence, NUMBERS[code], cut(subject, c.DTSS_DETAIL_LEN_MAX)))
        if outcome is SUCCEEDED or outcome.succeeded:
            _ok(_lib.hub_finish(self._hub, work.task, work.fence, outcome.result, len(outcome.result or b"")))
            return
        detail = cut(outcome.detail, c.DTSS_DETAIL_LEN_MAX)
        text = outcome.trace.encode(errors="replace")[:c.DTSS_LOG_CHUNK_MAX]
        facts = c.dtss_attempt_facts(c.sizeof(c.dtss_attempt_facts), message=detail or None,
                                     **{name: getattr(outcome, name) for name in FACTS})
        how = c.dtss_typed_outcome(c.sizeof(c.dtss_typed_outcome))
        _ok(_lib.hub_classify(self._hub, work.fence, facts, how))
        _ok(_lib.hub_fail(self._hub, work.task, work.fence, how, text or None, len(text)))

    def end_and_take(self, work: Work, outcome: Outcome) -> Optional[Work]:
        """Like end() and take(0), but faster with prefetched jobs."""
        result = outcome.result
        if (outcome is SUCCEEDED or (outcome.succeeded and not outcome.warnings)) and (
                following := _brief.hub_finish_and_take(self._hub, work.task, work.fence, result, len(result or b""))):
            return _work(following)
        self.end(work, outcome)
        return self.take(0)

    def log(self, work: Work, stream: int, offset: int, data: bytes) -> None:
        """Store output in the background. Call this before end()."""
        _ok(_lib.hub_log(self._hub, work.task, work.fence, stream, offset, data, min(len(data), c.DTSS_LOG_CHUNK_MAX)))

    def progress(self, fence: int, done: int, total: int, message: bytes) -> int:
        return int(_lib.hub_progress(self._hub, fence, done, total, message))

    def stopping(self, work: Work) -> bool:
        return int(_lib.hub_stopping(self._hub, work.fence)) != 0

    def must_stop(self, work: Work) -> bool:
        """Like stopping(), for a caller that does not tell the job. Its result then still survives a lost lease."""
        return int(_lib.hub_must_stop(self._hub, work.fence)) != 0

    def timed_out(self, work: Work) -> bool:
        return int(_lib.hub_must_stop(self._hub, work.fence)) == 2

    def stop_by(self, seconds: float) -> None:
        """Announce a stop deadline. The scheduler accepts at most a year, so a later one counts as none."""
        if seconds * 1000 <= c.DTSS_DURATION_MS_MAX:
            _ok(_lib.hub_stop_by(self._hub, round(max(0, seconds) * 1000)))

    def grace_ms(self) -> int:
        return _ok(_lib.hub_grace_ms(self._hub))

    def slots(self, slots: int, tags: Optional[List[str]], retiring: int) -> None:
        names = None if tags is None else strings(tags)
        _ok(_lib.hub_slots(self._hub, slots, names, len(tags or ()), retiring))

    def steps(self, work: Work) -> List[Tuple[str, bytes]]:
        return [(step.name, step.payload) for step in self._list(_lib.hub_steps, work.task, work.fence)]

    def record(self, work: Work, steps: List[Tuple[str, bytes]], offset: int) -> int:
        """Return the offset for the next call."""
        end, array = ctypes.c_uint64(offset), (c.dtss_step * len(steps))()
        for entry, (name, value) in zip(array, steps):
            entry.name, entry.value_len = name.encode(), len(value)
            entry.value = ctypes.cast(ctypes.create_string_buffer(value), ctypes.c_void_p)
        _ok(self._ask(_lib.hub_record, work.task, work.fence, array, len(steps), ctypes.byref(end)))
        return end.value
