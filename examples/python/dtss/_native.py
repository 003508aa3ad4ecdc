# SPDX-License-Identifier: MIT
"""The library, called by ctypes: each call lets go of the interpreter lock, and the hub's thread keeps the leases."""
import ctypes
import os
import weakref
from pathlib import Path
from typing import Any, Callable, Iterable, List, NamedTuple, Optional, Tuple

from . import _declared as c
from ._interrupt import interruptibly

_here = Path(__file__).parent
if "DTSSD" not in os.environ and (_here / "dtssd").exists():
    os.environ["DTSSD"] = str(_here / "dtssd")
_lib = ctypes.CDLL(str(_here / "libhub.so"))
c.declare(_lib)


class Error(Exception):
    """Base class of the exceptions that this package defines."""


class Refused(Error):
    """The library rejected the request. `code` is the error code; see the man page dtss_errname(3)."""

    def __init__(self, code: int, message: str = "") -> None:
        super().__init__(message or c.ERRORS.get(code, f"error {code}"))
        self.code = code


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


class View(NamedTuple):
    state: str
    ended: bool
    cause: str
    attempts: int
    detail: str


def strings(texts: Iterable[str]) -> Any:
    encoded = [text.encode() for text in texts]
    return (ctypes.c_char_p * len(encoded))(*encoded)


class Hub:
    """lib/runtime/hub.h, with exceptions in place of numbers."""

    def __init__(self, path: Optional[str], token: Optional[str], worker: Optional[str] = None,
                 tags: Iterable[str] = (), dies: bool = False) -> None:
        names = strings(tags)
        config = c.hub_config(path and os.fsencode(path), token and token.encode(), worker and worker.encode(),
                              names, len(names), dies)
        self._hub, message = ctypes.c_void_p(), self._message()
        self._linked, self._closed = path is not None, False
        _ok(interruptibly(_lib.hub_open, ctypes.byref(self._hub), config, message), message)

    def _ask(self, function: Callable[..., int], *arguments: Any) -> int:
        """Makes a call that may wait for the server. The lambda keeps this hub alive until the call has returned."""
        if not self._linked:
            return function(self._hub, *arguments)
        return interruptibly(lambda: function(self._hub, *arguments))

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

    def forked(self) -> None:
        _lib.hub_forked(self._hub)

    def submit(self, specs: Any, count: int) -> List[int]:
        ids, message = (ctypes.c_uint64 * count)(), self._message()
        _ok(self._ask(_lib.hub_submit, specs, count, ids, message), message)
        return list(ids)

    def check(self, spec: Any) -> None:
        message = self._message()
        _ok(_lib.hub_check(spec, message), message)

    def task(self, task: int, wait_ms: int = 0) -> View:
        """As it is, or when it has ended, but after that time at the latest."""
        got = c.hub_task()
        _ok(self._ask(_lib.hub_wait, task, wait_ms, got) if wait_ms else self._ask(_lib.hub_task, task, got))
        state, ended = c.STATES[got.state], got.state >= c.DTSS_TASK_SUCCEEDED
        return View(state, ended, c.CAUSES[got.cause], got.attempts, got.detail.decode(errors="replace"))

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
        code, text = self._text(_lib.hub_result, task)
        return None if code == c.DTSS_E_NOT_FOUND else (_ok(code), text)[1]

    def why(self, task: int) -> str:
        code, text = self._text(_lib.hub_why, task)
        _ok(code)
        return text.decode(errors="replace")

    def cancel(self, task: int) -> None:
        message = self._message()
        _ok(self._ask(_lib.hub_cancel, task, message), message)

    def schedule(self, schedule: Any) -> None:
        message = self._message()
        _ok(self._ask(_lib.hub_schedule, schedule, message), message)

    def group(self, name: str) -> List[int]:
        counts = (ctypes.c_uint64 * len(c.STATES))()
        _ok(self._ask(_lib.hub_group, name.encode(), counts))
        return list(counts)

    def left(self) -> bool:
        return _ok(self._ask(_lib.hub_left)) == 1

    def take(self, timeout_ms: int) -> Optional[Work]:
        work = ctypes.POINTER(c.hub_work)()
        if _ok(_lib.hub_take(self._hub, timeout_ms, ctypes.byref(work))) == 0:
            return None
        got = work.contents
        taken = Work(got.task, got.fence, got.attempt, got.name.decode(errors="replace"),
                     ctypes.string_at(got.payload, got.len))
        _lib.hub_free(work)
        return taken

    def finish(self, work: Work, result: Optional[bytes]) -> None:
        _ok(_lib.hub_finish(self._hub, work.task, work.fence, result, len(result or b""), None))

    def fail(self, work: Work, detail: str, trace: str) -> None:
        short = detail.encode(errors="replace")[:c.DTSS_DETAIL_LEN_MAX].decode(errors="ignore").encode()
        text = trace.encode(errors="replace")[:c.DTSS_LOG_CHUNK_MAX]
        _ok(_lib.hub_finish(self._hub, work.task, work.fence, text, len(text), short))

    def give_back(self, work: Work) -> None:
        _ok(_lib.hub_give_back(self._hub, work.fence))

    def stopping(self, work: Work) -> bool:
        return int(_lib.hub_stopping(self._hub, work.fence)) != 0

    def slots(self, slots: int, prefetch: int) -> None:
        _ok(self._ask(_lib.hub_slots, slots, prefetch))

    def recall(self, work: Work, name: str) -> Optional[bytes]:
        code, text = self._text(_lib.hub_recall, work.fence, name.encode())
        return text if _ok(code) == 1 else None

    def record(self, work: Work, name: str, value: bytes) -> None:
        _ok(_lib.hub_record(self._hub, work.fence, name.encode(), value, len(value)))
