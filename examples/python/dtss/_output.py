# SPDX-License-Identifier: MIT
"""
Copies the text that a job in a child process writes to sys.stdout and sys.stderr into the job's log.

The child appends to shared memory, so print() never waits for the scheduler, and the text survives a crash. The memory
is filled with NUL bytes and the text has none, so the supervisor can find the end of the text without a lock.
"""
from __future__ import annotations

import mmap
import os
import sys
import time
from contextlib import contextmanager, suppress
from typing import Any, Callable, ContextManager, Iterator

from . import _declared as c
from ._exceptions import Refused
from ._native import Hub
from ._records import Outcome, Work

BYTES_MAX = c.DTSS_LOG_CHUNK_MAX  # of each stream of an attempt
NOTICE = b"\n[dtss: the output exceeds 1 MiB; the rest is only in the worker's output]\n"
SEND_S = 1.0  # how often the output of a running job is stored
LIVE_ATTEMPTS_MAX = 100  # compat 0.9: there, a snooze with stored output uses up one of a job's 1,000 attempts.


class Stream:
    def __init__(self, name: str, number: int) -> None:
        self.name, self.number, self.memory = name, number, mmap.mmap(-1, BYTES_MAX)
        self.sent = 0  # in the supervisor
        self.writer = 0  # in the child: its process ID while it copies text
        self.tapped = False

    def tap(self) -> None:
        """The stream object stays the same, because logging handlers hold references to it."""
        self.memory.seek(0)
        self.writer, stream = os.getpid(), getattr(sys, self.name)
        if self.tapped:
            return
        with suppress(AttributeError):  # The stream may be None, or a type that takes no attributes.
            original = stream.write

            def write(text: str) -> Any:
                count = original(text)
                if self.writer == os.getpid() and isinstance(text, str):
                    self._append(text.replace("\0", "\\x00").encode(errors="replace"))
                return count

            stream.write, self.tapped = write, True

    def _append(self, data: bytes) -> None:
        room = max(0, BYTES_MAX - len(NOTICE) - self.memory.tell())
        if len(data) > room:
            self.writer, data = 0, data[:room].decode(errors="ignore").encode() + NOTICE
        with suppress(ValueError):  # Another thread has used the room.
            self.memory.write(data)

    def length(self) -> int:
        end = self.memory.find(b"\0", 0)
        return BYTES_MAX if end < 0 else end


class Output:
    """Only the child calls capture(), and only the supervisor calls the other methods."""

    def __init__(self, hub: Hub) -> None:
        self.hub, self.streams = hub, (Stream("stdout", c.DTSS_LOG_STDOUT), Stream("stderr", c.DTSS_LOG_STDERR))

    @contextmanager
    def capture(self, inner: Callable[[], ContextManager[None]]) -> Iterator[None]:
        """This ends before the worker logs the job's exception, so that the log has the traceback only once."""
        for stream in self.streams:
            stream.tap()
        try:
            with inner():
                yield
        finally:
            for stream in self.streams:
                stream.writer = 0

    def begin(self, work: Work) -> None:
        self.work, self.due = work, time.monotonic() + SEND_S
        for stream in self.streams:
            length, stream.sent = stream.length(), 0
            stream.memory[:length] = bytes(length)

    def send_if_due(self) -> None:
        may_store = self.work.history >= c.DTSS_HISTORY_CONTINUED or self.work.attempt <= LIVE_ATTEMPTS_MAX
        if time.monotonic() >= self.due and may_store:
            self.due = time.monotonic() + SEND_S
            self._send()

    def _send(self) -> None:
        for stream in self.streams:
            if (length := stream.length()) > stream.sent:
                with suppress(Refused):  # A job does not fail for lack of its output.
                    self.hub.log(self.work, stream.number, stream.sent, stream.memory[stream.sent:length])
                    stream.sent = length

    def finish(self, outcome: Outcome) -> Outcome:
        """The output of a short run that snoozes is dropped, unless the scheduler keeps its record anyway."""
        stdout, stderr = self.streams
        if outcome.control != c.DTSS_CONTROL_SNOOZE or outcome.keeps_record or stdout.sent or stderr.sent:
            self._send()
        if stderr.sent and stderr.memory[stderr.sent - 1] != ord("\n"):  # A traceback starts on a line of its own.
            with suppress(Refused):
                self.hub.log(self.work, stderr.number, stderr.sent, b"\n")
                stderr.sent += 1
        return outcome._replace(trace_offset=stderr.sent) if stderr.sent else outcome
