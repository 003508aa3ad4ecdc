# SPDX-License-Identifier: MIT
"""The hub, called by ctypes: each call lets go of the interpreter lock, and the hub's thread keeps the leases."""
import ctypes
import itertools
import os
import time
import weakref
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional, Tuple, TypeVar

from . import _declared as c
from ._access import Files, is_remote, uses_tls
from ._exceptions import Refused, Unavailable, _ok, _refused, _with_reason
from ._interrupt import deadline, interruptibly, time_left, under_gevent
from ._journal import HubJournal, Journal
from ._library import _brief, _here, _lib, cut, message_buffer, strings
from ._records import (FACTS, SUCCEEDED, Cursor, Outcome, Page, View, Work, _detailed_view, _page_of, _result_of,
                       _success_view, _values_read, _work, view_of)
from ._system import advice_for_missing, lacks_dtssd
from ._warnings import NUMBERS, listed, warn

# Pickles refer to the exceptions through this module; see the end of _exceptions.py.
from ._exceptions import BadTransaction, Code, Error, Outage, Rejected, Stopped, Unstorable, _rebuild  # noqa: F401

if TYPE_CHECKING:
    import asyncio

T = TypeVar("T")
WarningsPointer = ctypes.POINTER(c.hub_warnings)
DIRECT_MS = 20  # A thread waits this long for a response itself, without hearing Ctrl-C. Then a helper thread waits.
PATIENCE_S = c.DTSS_LINK_PATIENCE_MS / 1000
OVERRUN_S = 1  # After a timeout, the hub has this long to report the outcome of a request.
UNREACHABLE = (c.DTSS_E_DENIED, c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN)  # A broken link can cause these errors.
EXPLAINED = (*UNREACHABLE, c.DTSS_E_VERSION)  # Any request can fail with these, and with a message from the library.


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
        self._hub, message = ctypes.c_void_p(), message_buffer()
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
            text = message.value
            if code == c.DTSS_E_UNSUPPORTED and path and not is_remote(path) and lacks_dtssd():
                text += f"; this package was built without dtssd, so {advice_for_missing('dtssd')}".encode()
            error = _refused(_with_reason(code, reason.value), text, False)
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
        code = _with_reason(code, _lib.hub_failure(code, message := message_buffer()))
        if code in EXPLAINED and message.value:
            raise _refused(code, message.value, code in UNREACHABLE)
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
        message = message_buffer()
        _lib.hub_link_problem(self._hub, message)
        return str(message.value.decode(errors="replace"))

    def flush(self, timeout_ms: int) -> int:
        return _ok(self._ask(_lib.hub_flush, timeout_ms))

    def close(self) -> None:
        """Other threads may still be in a call, so the memory stays as long as this object."""
        if not self._closed:
            self._closed = True
            self._ask(_lib.hub_close)
            weakref.finalize(self, _lib.hub_destroy, self._hub).atexit = False

    def add_reader(self, loop: "asyncio.AbstractEventLoop", callback: Callable[["Hub"], None]) -> None:
        loop.add_reader(self.watch_fd(), callback, self)
        self._readers.add(loop)

    def remove_readers(self) -> None:
        """An event loop would otherwise keep the closed hub and its descriptors."""
        for loop in list(self._readers):
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(loop.remove_reader, self.watch_fd())

    def forked(self) -> None:
        _lib.hub_forked(self._hub)

    def submit(self, specs: Any, count: int, submitter: Any = None) -> List[int]:
        """The hub withdraws the request at the caller's deadline, unless it is stuck in an attempt to connect."""
        left = time_left(c.DTSS_DURATION_MS_MAX / 1000)
        try:
            with deadline(time.monotonic() + left + OVERRUN_S if self._linked else None):
                return self._submit(specs, count, submitter, int(left * 1000) + 1)
        except TimeoutError:
            raise Unavailable(self._path, maybe_accepted=True) from None
        except Refused as error:
            size = max(specs[i].payload_len for i in range(count)) if error.code == c.DTSS_E_TOO_BIG and count else 0
            if size > c.DTSS_PAYLOAD_LEN_MAX:
                raise Refused(error.code, f"{error}; the payload has {size} bytes") from None
            if error._from_cell or error.code not in (c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN) or not self._linked:
                raise
            raise Unavailable(self._path, self.link_problem(), error.code == c.DTSS_E_UNKNOWN) from None

    def _submit(self, specs: Any, count: int, submitter: Any, timeout_ms: int) -> List[int]:
        reply = self._call(_lib.hub_call_submit, specs, submitter, timeout_ms) if count == 1 else None
        if reply is not None and reply.error != c.DTSS_E_CONFLICT:  # hub_submit() explains a conflict.
            if reply.error < 0:
                code = self._explained(_with_reason(reply.error, reply.reason))
                raise _refused(code, reply.message, bool(reply.is_cell_problem))
            _warn(reply.warnings)
            return [reply.task.id]
        ids, message, warnings = (ctypes.c_uint64 * count)(), message_buffer(), WarningsPointer()
        code = self._ask(_lib.hub_submit, specs, count, submitter, timeout_ms, ids, message, ctypes.byref(warnings))
        if code == c.DTSS_E_CONFLICT and ids[0]:
            conflict = Refused(code, f"{message.value.decode(errors='replace')}; job {ids[0]} has this key")
            conflict._job = ids[0]
            raise conflict
        _ok(code, message)
        _warn(warnings)
        return list(ids)

    def send(self, send: Any, submitter: Any) -> int:
        """Return the ID of the recipient. The deadline is as for submit()."""
        left, result, message = time_left(c.DTSS_DURATION_MS_MAX / 1000), c.dtss_send_result(), message_buffer()
        unknown = "the message may have been delivered, so repeat the call only if it has a key"
        try:
            with deadline(time.monotonic() + left + OVERRUN_S if self._linked else None):
                _ok(self._ask(_lib.hub_send, send, submitter, int(left * 1000) + 1, result, message), message)
        except TimeoutError:
            raise Unavailable(self._path, maybe_accepted=True, outcome=unknown) from None
        except Refused as error:
            if error._from_cell or error.code not in (c.DTSS_E_NOT_LEADER, c.DTSS_E_UNKNOWN) or not self._linked:
                raise
            is_unknown = error.code == c.DTSS_E_UNKNOWN
            raise Unavailable(self._path, self.link_problem(), is_unknown,
                              outcome=unknown if is_unknown else "the message was not sent") from None
        return int(result.task)

    @staticmethod
    def check(spec: Any) -> None:
        message = message_buffer()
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
            raise _refused(code, reply.message if code in EXPLAINED else b"", bool(reply.is_cell_problem))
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
        message = message_buffer()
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

    def watch(self, task: int, ticket: int) -> None:
        _ok(_lib.hub_watch(self._hub, task, ticket))

    def watch_values(self, task: int, cursor: Cursor, wait_ms: int, ticket: int) -> None:
        _ok(_lib.hub_watch_values(self._hub, _values_read(task, cursor, wait_ms), ticket))

    def watched(self) -> List[int]:
        tickets, ended = (ctypes.c_uint64 * 1000)(), []
        while count := _ok(_lib.hub_watched(self._hub, tickets, len(tickets))):
            ended += tickets[:count]
        return ended

    def values(self, task: int, cursor: Cursor, wait_ms: int) -> Page:
        pages: List[Page] = []
        message = message_buffer()

        def read(hub: Any) -> int:
            """The thread that makes the request frees the page, because the caller may have given up."""
            pointer = ctypes.POINTER(c.dtss_values_page)()
            code = int(_lib.hub_values(hub, _values_read(task, cursor, wait_ms), ctypes.byref(pointer), message))
            if code == 0:
                pages.append(_page_of(pointer))
            return code

        _ok(self._ask(read), message)
        return pages[0]

    def output(self, task: int, attempt: int, stream: int) -> bytes:
        """Return the stored stdout or stderr of an attempt."""
        data, text, message = bytearray(), c.hub_text(), message_buffer()
        while True:
            code = self._ask(_lib.hub_read_log, task, attempt, stream, len(data), text, message)
            if code == c.DTSS_E_NOT_FOUND:
                return bytes(data)
            _ok(code, message)
            data += ctypes.string_at(ctypes.addressof(text) + c.hub_text.text.offset, text.len)
            if text.len < c.hub_text.text.size:
                return bytes(data)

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
        self._ask(_lib.hub_wait_check, task, waiter, fence, message := message_buffer())
        return str(message.value.decode(errors="replace"))

    def cancel(self, task: int) -> None:
        message = message_buffer()
        _ok(self._ask(_lib.hub_cancel, task, message), message)

    def remove(self, task: int) -> None:
        self._request(_lib.hub_remove, task)

    def promote(self, task: int) -> None:
        message = message_buffer()
        _ok(self._ask(_lib.hub_promote, task, message), message)

    def retry(self, task: int) -> int:
        id, message = ctypes.c_uint64(), message_buffer()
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

    def schedule_request(self, what: int, name: Optional[bytes], convert: Callable[[Any], T]) -> Tuple[List[T], bool]:
        """Return the converted schedules of the response, and whether another page follows."""
        first = ctypes.POINTER(c.hub_schedule_entry)()
        more = self._request(_lib.hub_schedule_request, name, what, ctypes.byref(first))
        return _converted(first, convert, _lib.hub_schedule_entries_free), bool(more)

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

    def write(self, work: Work, stream: int, data: bytes) -> int:
        """Store text or a value in the background. Call this before end(). Only a value can cause an error code."""
        return int(_brief.hub_write(self._hub, work.task, work.fence, stream, data, len(data)))

    def progress(self, fence: int, done: int, total: int, message: bytes) -> None:
        _lib.hub_progress(self._hub, fence, done, total, message)

    def stopping(self, work: Work) -> bool:
        return int(_lib.hub_stopping(self._hub, work.fence)) != 0

    def must_stop(self, work: Work) -> bool:
        """Like stopping(), for a caller that does not tell the job. Its result then still survives a lost lease."""
        return int(_lib.hub_must_stop(self._hub, work.fence)) != 0

    def is_cancelled(self, work: Work) -> bool:
        return int(_lib.hub_is_cancelled(self._hub, work.fence)) == 1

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

    def journal(self, work: Work) -> Journal:
        return HubJournal(self, work)
