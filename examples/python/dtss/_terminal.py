# SPDX-License-Identifier: MIT
"""
Keeps a terminal's Ctrl-C away from the subprocesses of jobs that run in threads.

A terminal signals its whole foreground process group. So the worker continues in a child with its own session, and the
original process stays in the foreground and forwards each signal to the worker alone.
"""
from __future__ import annotations

import glob
import os
import signal
from contextlib import suppress
from multiprocessing.connection import Pipe
from typing import Any, Dict, List, NoReturn

from . import _process, _signals

FORWARDED = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2)


def _in_foreground() -> bool:
    try:
        with open("/dev/tty", "rb", buffering=0) as terminal:
            return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    except OSError:
        return False


def leave_foreground() -> None:
    """Return in the process that is to run the worker. Call this before any thread is started."""
    if not _in_foreground():
        return
    lifeline, held = Pipe(duplex=False)
    mask = _signals.set_mask(_signals.ALL)
    worker = os.fork()
    if worker == 0:
        held.close()
        _process.start_session(lifeline)
        _signals.set_mask(mask)
        return
    for number in (*FORWARDED, signal.SIGTSTP):
        signal.signal(number, lambda number, frame: _forward(worker, number))
    _signals.set_mask(mask)
    _exit_like(worker)


def kill_subprocesses() -> None:
    """
    Kill this process's descendants, except those that have left its process group. Without /proc, do nothing.

    Safe to kill: The command owns this process and is about to exit, and /proc has just shown each PID as a descendant.
    """
    children: Dict[int, List[int]] = {}
    for path in glob.glob("/proc/[0-9]*/stat"):
        with suppress(OSError, ValueError), open(path, "rb") as file:
            parent, group = map(int, file.read().rpartition(b")")[2].split()[1:3])
            if group == os.getpgrp():
                children.setdefault(parent, []).append(int(path.split("/")[2]))
    found = children.pop(os.getpid(), [])
    for pid in found:
        found += children.pop(pid, [])
        with suppress(ProcessLookupError, PermissionError):
            if os.getpgid(pid) == os.getpgrp():  # /proc may belong to another PID namespace.
                os.kill(pid, signal.SIGKILL)


def _forward(worker: int, number: Any) -> None:
    with suppress(ProcessLookupError):
        if number != signal.SIGTSTP:
            os.kill(worker, number)
            return
        os.killpg(worker, signal.SIGSTOP)
        os.kill(os.getpid(), signal.SIGSTOP)
        os.killpg(worker, signal.SIGCONT)


def _exit_like(worker: int) -> NoReturn:
    pid = status = 0
    while pid != worker:  # As PID 1 of a container, this process also inherits orphans.
        pid, status = os.wait()
    if status != 0:  # The worker did not wait for its jobs.
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(worker, signal.SIGKILL)
    os._exit(os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status))
