# SPDX-License-Identifier: MIT
"""The scheduler finds a key conflict only after the job's transaction has committed, so a thread asks for it later."""
import threading
import time
import warnings
from contextlib import suppress
from typing import Any, Callable, List, Optional

from ._attempt import log
from ._exceptions import Rejected
from ._warnings import DtssWarning, caller

ROWS_MAX = 32  # Rows beyond these are not checked, which bounds the load.
CHECK_S, WATCH_S = 2.0, 60.0


class Rejections:
    def __init__(self, disconnect: Callable[[], None]) -> None:
        self._disconnect, self._lock = disconnect, threading.Lock()
        self._rows: List[Any] = []  # A thread is running while there are any.

    def watch(self, row: Callable[[], Optional[int]], name: str) -> None:
        with self._lock:
            if not self._rows:
                threading.Thread(target=self._run, name="dtss-rejections", daemon=True).start()
            if len(self._rows) < ROWS_MAX:
                frame = caller()[0]
                self._rows.append((row, name, time.monotonic() + WATCH_S, frame.f_code.co_filename, frame.f_lineno))

    def _run(self) -> None:
        while True:
            time.sleep(CHECK_S)
            settled = [entry for entry in list(self._rows) if _is_settled(*entry)]
            self._disconnect()
            with self._lock:
                self._rows = [entry for entry in self._rows if entry not in settled]
                if not self._rows:
                    return


def _is_settled(row: Callable[[], Optional[int]], name: str, until: float, file: str, line: int) -> bool:
    with suppress(Exception):  # The transaction is open or was rolled back, or the database is unavailable.
        try:
            return row() is not None or time.monotonic() >= until
        except Rejected as error:
            text = f"{name}: its transaction has committed, but {error}; give each call its own key, or use unique=True"
            try:
                warnings.warn_explicit(DtssWarning(text, "rejected_late"), DtssWarning, file, line)
            except DtssWarning:  # A filter has made it an exception, which no caller could catch here.
                log.error("dtss: %s", text)
            return True
    return time.monotonic() >= until
