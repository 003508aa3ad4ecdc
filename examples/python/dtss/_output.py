# SPDX-License-Identifier: MIT
"""
Carries the log of a job from a child process to the supervisor.

The child appends to shared memory, so print() never waits, and the text survives a crash. The memory is filled with NUL
bytes and the text has none, so the supervisor can find the end of the text without a lock.
"""
from __future__ import annotations

import mmap
import threading

from . import _declared as c
from ._native import Hub
from ._records import Work

BYTES_MAX = c.DTSS_LOG_CHUNK_MAX + 4096  # The hub accepts less, so it cuts the text and adds its notice.
STREAMS = c.DTSS_LOG_STDOUT, c.DTSS_LOG_STDERR


class Output:
    def __init__(self, hub: Hub) -> None:
        self._hub = hub
        self._memory = {stream: mmap.mmap(-1, BYTES_MAX) for stream in STREAMS}
        self._sent = dict.fromkeys(STREAMS, 0)
        self._fence = 0  # of the attempt that may append
        self._lock = threading.RLock()  # A signal handler may print too.

    # ---- in the child ----

    def open_for(self, fence: int) -> None:
        """Accept the text of only this attempt, or of none for 0."""
        with self._lock:
            self._fence = fence
            for memory in self._memory.values():
                memory.seek(0)

    def append(self, fence: int, stream: int, data: bytes) -> None:
        memory = self._memory[stream]
        with self._lock:
            if fence == self._fence:
                memory.write(data[:BYTES_MAX - memory.tell()])

    # ---- in the supervisor ----

    def send(self, work: Work) -> None:
        """Pass the new text on to the hub."""
        for stream, memory in self._memory.items():
            start = self._sent[stream]
            end = memory.find(b"\0", start)
            if data := memory[start:BYTES_MAX if end < 0 else end]:
                self._hub.write(work, stream, data)
                self._sent[stream] += len(data)

    def finish(self, work: Work) -> None:
        """Send the rest, and empty the memory for the next attempt. The child must have ended this one."""
        self.send(work)
        for stream, length in self._sent.items():
            self._memory[stream][:length] = bytes(length)
            self._sent[stream] = 0
