# SPDX-License-Identifier: MIT
"""Queue.work(): it starts a worker, here or in child processes, and stops it in good order when a signal comes."""
from __future__ import annotations

import os
import signal
import sys
import threading
import time
import traceback
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Dict, Iterator, List, Optional, Set

from . import _declared as c
from ._attempt import log
from ._native import Error, Hub, Refused
from ._spec import schedule
from ._worker import Worker

if TYPE_CHECKING:
    from . import Queue

SIGNALS = (signal.SIGINT, signal.SIGTERM)
LOOK_S = 0.05  # between two looks at signals and children
CTRL_C_S = 2.0  # After Ctrl-C a worker waits so long for the server to store its last ends.
RESTART_S = 1.0  # A child that has crashed is replaced so much later.
TAGS_MAX = c.DTSS_WORKER_TAGS_MAX - 2  # One more is for the release, and one is TAKES_TAGGED.
TAKES_TAGGED = "dtss:takes:tagged"  # Tasks that require no tag are for raw functions alone.
COUNT_MAX = 10000  # of threads, of processes and of prefetched jobs

_before: Dict[int, Any] = {}  # the program's signal handlers, while ours are in their place


def work(queue: Queue, threads: int, processes: int, prefetch: int, until_idle: bool) -> None:
    _check(queue, threads, processes, prefetch)
    hub = queue._join()
    for name, when in queue.schedules.items():
        task = queue.tasks[name]
        try:
            hub.schedule(schedule(name, when, task._specs([task.shape.pack((), {})])))
        except Refused as error:
            raise Refused(error.code, f"{name}: every({when!r}): {error}") from None
    if processes:
        _supervise(queue, processes, until_idle)
    elif queue.path is not None:
        _work_here(queue, threads, prefetch, until_idle, None)
    elif queue._working.acquire(blocking=False):
        try:
            _work_here(queue, threads, prefetch, until_idle, None)
        finally:
            queue._working.release()
    else:
        raise Error("an in-memory queue allows only one work() call at a time; use threads= to run more jobs")


def _check(queue: Queue, threads: int, processes: int, prefetch: int) -> None:
    for name, count, least in ("threads", threads, 1), ("processes", processes, 0), ("prefetch", prefetch, 0):
        if not isinstance(count, int) or not least <= count <= COUNT_MAX:
            raise Error(f"{name}={count!r}: expected an integer from {least} to {COUNT_MAX}")
    if processes and queue.path is None:
        raise Error("processes= does not work with an in-memory queue; use threads= or give dtss.open() a file")
    if processes and (threads > 1 or prefetch):
        raise Error("processes= cannot be combined with threads= or prefetch=: each process runs one job at a time")
    if queue.path is not None and len(_tags(queue)) > TAGS_MAX:
        raise Error(f"too many tasks for one worker: the tasks and their optional parameters add up to "
                    f"{len(_tags(queue))}, and the limit is {TAGS_MAX}")
    for task in queue.tasks.values():
        if task._options.timeout is not None and not processes:
            raise Error(f"{task.name} has a timeout, and a thread cannot be stopped; "
                        "use work(processes=N) or --processes N")


def _tags(queue: Queue) -> List[str]:
    return sorted({tag for task in queue.tasks.values() for tag in task.shape.tags()})


def _restore_signals() -> None:
    while _before:
        signal.signal(*_before.popitem())


os.register_at_fork(after_in_child=_restore_signals)


@contextmanager
def _signals(is_child: bool = False) -> Iterator[List[int]]:
    """
    Collects the first signal, and raises at the second. A child gets Ctrl-C from the terminal and from its parent, so
    it leaves the counting to the parent.
    """
    heard: List[int] = []

    def handle(number: int, frame: Any) -> None:
        if heard and not is_child:
            raise KeyboardInterrupt() if number == signal.SIGINT else SystemExit(128 + number)
        heard.append(number)

    if threading.current_thread() is not threading.main_thread():
        yield heard
        return
    for number in SIGNALS:
        _before[number] = signal.signal(number, handle) or signal.SIG_DFL
    try:
        yield heard
    finally:
        _restore_signals()


def _work_here(queue: Queue, threads: int, prefetch: int, until_idle: bool, parent: Optional[int]) -> None:
    name = next(iter(queue.tasks), "").rpartition(".")[0][:200] or "python"
    tags = _tags(queue) + [TAKES_TAGGED] * all(task.shape.tags() for task in queue.tasks.values())
    hub = queue._hub if queue.path is None else Hub(queue.path, queue.token, name, tags, parent is not None)
    worker = Worker(queue, hub, prefetch)
    try:
        with _signals(parent is not None) as heard:
            worker.start(threads, until_idle)
            while not (worker.stop.wait(LOOK_S) or heard or parent not in (None, os.getppid())):
                pass
            worker.stop.set()
            _finish(worker, heard)
        if worker.error is not None:
            raise worker.error
    finally:
        worker.stop.set()
        if queue.path is not None:
            closing = threading.Thread(target=hub.close, daemon=True)  # A step that waits for the server holds it up.
            closing.start()
            closing.join(CTRL_C_S)


def _finish(worker: Worker, heard: List[int]) -> None:
    """Functions get all the time that they need. The server gets a limited time to store how they ended."""
    if worker.running and signal.SIGINT in heard:
        log.warning("dtss: waiting for %d running job(s); press Ctrl-C again to stop immediately", len(worker.running))
    since = time.monotonic()
    while not worker.drained.wait(LOOK_S):
        if worker.running:
            since = time.monotonic()
        elif time.monotonic() - since > (CTRL_C_S if signal.SIGINT in heard else c.DTSS_LINK_PATIENCE_MS / 1000):
            log.warning("dtss: %s is not responding; jobs whose outcome was not recorded may run again",
                        worker.queue.path)
            return


def _supervise(queue: Queue, processes: int, until_idle: bool) -> None:
    """Each child works on one job at a time, so that it can be ended with it; then another follows."""
    children: Set[int] = set()
    starts = [0.0] * processes  # when each missing child is due
    try:
        with _signals() as heard:
            while (children or starts) and not heard:
                while starts and min(starts) <= time.monotonic():
                    starts.remove(min(starts))
                    children.add(_fork(queue, until_idle))
                time.sleep(LOOK_S)
                for child, code in _reap(children).items():
                    if code == c.HUB_STOPPED:
                        starts.append(0.0)
                    elif not heard and (code != 0 or not until_idle):
                        log.warning("dtss: worker process %d exited with status %d; starting a new one", child, code)
                        starts.append(time.monotonic() + RESTART_S)
            for child in children:
                os.kill(child, heard[0])
            while children:
                time.sleep(LOOK_S)
                _reap(children)
    finally:
        for child in children:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)


def _reap(children: Set[int]) -> Dict[int, int]:
    """Removes those that have ended, and returns their exit codes. The program's other children are left alone."""
    codes = {}
    for child in list(children):
        ended, status = os.waitpid(child, os.WNOHANG)
        if ended:
            children.remove(child)
            codes[child] = os.WEXITSTATUS(status) if os.WIFEXITED(status) else -os.WTERMSIG(status)
    return codes


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        if stream is not None:
            stream.flush()


def _fork(queue: Queue, until_idle: bool) -> int:
    _flush()  # Otherwise the child would write it once more.
    parent, code = os.getpid(), 1
    child = os.fork()
    if child:
        return child
    try:
        _work_here(queue, 1, 0, until_idle, parent)
        _flush()
        code = 0
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(code)
