# SPDX-License-Identifier: MIT
"""Queue.work(): starts a worker, and stops it in an orderly way when a signal arrives."""
from __future__ import annotations

import functools
import math
import os
import signal
import sys
import threading
import time
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Any, Callable, Iterable, Iterator, List, Optional, Sequence

from . import _declared as c
from . import _capture, _deferred, _signals
from ._attempt import log
from ._exceptions import Error, Refused
from ._native import Hub
from ._routes import TIMEOUT_ADVICE, needs_process
from ._slots import Slots
from ._system import CAN_FORK
from ._worker import Runner, ThreadRunner, Worker

if TYPE_CHECKING:
    from . import Queue

LOOK_S = 0.05  # how often the caller checks for signals
ADMIT_S = 0.005  # how often a starting worker checks whether the scheduler has accepted it
CTRL_C_S = 2.0  # After Ctrl-C, a worker waits this long for the scheduler to store the last outcomes.
WNOTHREAD = 0x20000000  # With this flag, Linux's waitpid() ignores the children of other threads.
COUNT_MAX = 10000  # of threads, of processes and of prefetched jobs
NAME_MAX = 200  # The scheduler needs the rest of a worker's name for a suffix.


def work(queue: Queue, threads: int, processes: int, prefetch: Optional[int], until_idle: bool,
         queues: Optional[Iterable[str]], tags: Sequence[str], max_jobs: Optional[int],
         max_memory: Optional[int], stop_timeout: Optional[float], name: Optional[str], logs: bool) -> None:
    _check_system(processes=processes, max_jobs=max_jobs, max_memory=max_memory)
    _check(queue, threads, processes, 0 if prefetch is None else prefetch)
    _check_limits(processes, max_jobs, max_memory)
    names, name = _queue_names(queues), _worker_name(queue, name)
    if not processes:
        _check_timeouts(queue, names)
    _deferred.load_all()
    hub = queue._join()
    runner: Callable[[Worker], Runner] = ThreadRunner
    if processes:
        from ._fork import Inheritance
        from ._process import ProcessRunner  # Most programs never need to import multiprocessing.
        from ._queue import _queues
        runner = functools.partial(ProcessRunner, max_jobs, max_memory, Inheritance(list(_queues)))
    slots = Slots(processes or threads, prefetch)
    log.info("dtss: starting a worker with %d %s for %d task(s) in %s", slots.count,
             "process(es)" if processes else "thread(s)", len(queue.tasks), ", ".join(names) or "all queues")
    if queue.path is not None:
        hub = Hub(queue.path, queue.token, name, queue._files)
        try:
            if queue._schedules:
                _await_admission(hub, names)
                _declare_if_allowed(queue, hub)
            _work(Worker(queue, hub, slots, runner, names, tags, logs), until_idle, not processes, stop_timeout)
        finally:
            _signals.start_thread("dtss", hub.close).join(CTRL_C_S)
    elif queue._working.acquire(blocking=False):
        try:
            declare(queue, hub)
            _work(Worker(queue, hub, slots, runner, names, tags, logs), until_idle, True, stop_timeout)
        finally:
            queue._working.release()
    else:
        raise Error("an in-memory queue allows only one work() call at a time; use threads= to run more jobs")


def declare(queue: Queue, hub: Hub) -> None:
    for schedule in queue._schedules.values():
        try:
            schedule.put(hub)
        except Refused as error:
            raise Refused(error.code, f"{schedule.name}: every({schedule.when!r}): {error}") from None


def _await_admission(hub: Hub, queues: List[str]) -> None:
    """A token that may create schedules but not run jobs must fail before it has created any."""
    hub.restrict(queues)
    hub.slots(0, [], 0)
    until = time.monotonic() + c.DTSS_LINK_PATIENCE_MS / 1000
    while not hub.admitted():
        if time.monotonic() >= until:
            raise Refused(c.DTSS_E_NOT_LEADER, hub.link_problem())
        time.sleep(ADMIT_S)


def _declare_if_allowed(queue: Queue, hub: Hub) -> None:
    try:
        declare(queue, hub)
    except Refused as error:
        if error.code != c.DTSS_E_DENIED:
            raise
        log.warning("dtss: a worker token cannot create or update schedules (%s); after each change to them, run "
                    "`%s` with a submitter token", ", ".join(queue._schedules), queue._declare_command)


def _worker_name(queue: Queue, name: Optional[str]) -> str:
    if name is None:
        return next(iter(queue.tasks), "").rpartition(".")[0][:NAME_MAX] or "python"
    if not (isinstance(name, str) and name.isprintable() and 1 <= len(name.encode()) <= NAME_MAX):
        raise Error(f"name={name!r}: expected 1 to {NAME_MAX} bytes of printable text")
    if queue.path is None:
        raise Error("name= does not work with an in-memory queue, which has only one worker; give dtss.open() a file")
    return name


def _queue_names(queues: Optional[Iterable[str]]) -> List[str]:
    if queues is None:
        return []
    names = [] if isinstance(queues, (str, bytes)) else list(dict.fromkeys(queues))
    if not 1 <= len(names) <= c.DTSS_WORKER_QUEUES_MAX:
        raise Error(f"queues={queues!r}: expected a list of 1 to {c.DTSS_WORKER_QUEUES_MAX} queue names, "
                    "or None for all queues")
    for name in names:
        if not isinstance(name, str) or "\0" in name or not 1 <= len(name.encode()) <= c.DTSS_NAME_LEN_MAX:
            raise Error(f"queues: {name!r}: expected a queue name of 1 to {c.DTSS_NAME_LEN_MAX} bytes")
    return names


def _check_system(**process_options: Optional[int]) -> None:
    for name, value in process_options.items():
        if value and not CAN_FORK:
            raise Error(f"{name}= and --{name.replace('_', '-')} need Linux, because this system cannot run jobs in "
                        "child processes; omit the option, and use work(threads=N) or --threads N")


def _check(queue: Queue, threads: int, processes: int, prefetch: int) -> None:
    for name, count, least in ("threads", threads, 1), ("processes", processes, 0), ("prefetch", prefetch, 0):
        if not isinstance(count, int) or not least <= count <= COUNT_MAX:
            raise Error(f"{name}={count!r}: expected an integer from {least} to {COUNT_MAX}")
    if processes and queue.path is None:
        raise Error("processes= does not work with an in-memory queue; use threads= or give dtss.open() a file")
    if processes and threads > 1:
        raise Error("processes= cannot be combined with threads=: each process runs one job at a time")
    monkey = sys.modules.get("gevent.monkey")
    for module in ("threading", "os") if processes else ("threading",):
        if monkey and monkey.is_module_patched(module):
            raise Error(f"a worker cannot run under gevent, which has patched the module {module}; call patch_all() "
                        "only in your web server, and not in the modules that the worker imports")


def _check_timeouts(queue: Queue, served: List[str]) -> None:
    """If a job of such a task is submitted to a served queue anyway, the worker reports it and leaves it waiting."""
    for task in queue.tasks.values():
        usual = None if "queue" in task._options.computed else task._options.queue or queue.name
        if needs_process(task) and (not served or usual in served):
            raise Error(f"{task.name} has a timeout, and a thread cannot be stopped; "
                        f"{TIMEOUT_ADVICE}, or exclude its queue with queues= or --queues")


def _check_limits(processes: int, max_jobs: Optional[int], max_memory: Optional[int]) -> None:
    for name, limit in ("max_jobs", max_jobs), ("max_memory", max_memory):
        if limit is not None and (not isinstance(limit, int) or limit < 1):
            raise Error(f"{name}={limit!r}: expected a positive integer")
        if limit is not None and not processes:
            raise Error(f"{name}= replaces child processes, and this worker has none; "
                        "use work(processes=N) or --processes N")
    if max_memory and not os.path.exists("/proc/self/statm"):
        raise Error("max_memory= needs the /proc file system")


@contextmanager
def _stop_signals() -> Iterator[List[int]]:
    """Collect the first signal, and raise an exception at the second."""
    heard: List[int] = []

    def handle(number: int, frame: Any) -> None:
        if heard:
            raise KeyboardInterrupt() if number == signal.SIGINT else SystemExit(128 + number)
        heard.append(number)

    if threading.current_thread() is not threading.main_thread():
        yield heard
        return
    _signals.handle_stop(handle)
    try:
        yield heard
    finally:
        _signals.restore()


def _reaper() -> Callable[[], None]:
    """
    Return a function that reaps orphans if the worker is PID 1, as in a container.

    Orphans become children of the main thread. The subprocesses of jobs belong to other threads, and the program's own
    exist already, so both keep their exit status for the code that waits for them.
    """
    is_init = os.getpid() == 1 and os.path.realpath("/proc/self") == "/proc/1"
    if not is_init or threading.current_thread() is not threading.main_thread():
        return lambda: None
    earlier = set(os.listdir("/proc"))

    def reap() -> None:
        for pid in filter(str.isdecimal, set(os.listdir("/proc")) - earlier):
            with suppress(ChildProcessError):
                os.waitpid(int(pid), os.WNOHANG | WNOTHREAD)
    return reap


def _work(worker: Worker, until_idle: bool, runs_hooks: bool, stop_timeout: Optional[float]) -> None:
    if runs_hooks:
        worker.queue._lifecycle.start()
        if worker.captures:
            _capture.install()
    try:
        with _stop_signals() as heard:
            worker.heard, reap = heard, _reaper()
            worker.start(until_idle)
            while not (worker.stop.wait(LOOK_S) or heard):
                reap()
            worker.stop.set()
            if not _await_jobs(worker, heard, stop_timeout):
                runs_hooks = False  # The jobs may still be using what the hooks would close.
    finally:
        worker.abort()
    if runs_hooks:
        worker.queue._lifecycle.stop()
    if worker.error is not None:
        raise worker.error


def _await_jobs(worker: Worker, heard: List[int], stop_timeout: Optional[float]) -> bool:
    """Wait for the running jobs, and for a limited time for the scheduler. Return False if a job is still running."""
    running = worker.slots.started
    if stop_timeout is not None and worker.queue.path is not None:  # The hub of an in-memory queue may work again.
        worker.hub.stop_by(stop_timeout)
    if running and heard:
        # A deploy is no reason to warn, but Python prints only warnings if logging is not configured.
        tell = log.info if signal.SIGINT not in heard and log.hasHandlers() else log.warning
        tell("dtss: waiting for %d running job(s); %s again to stop immediately", len(running),
             "press Ctrl-C" if signal.SIGINT in heard else "send SIGTERM")
    since = time.monotonic()
    recall_at = since + (math.inf if stop_timeout is None else stop_timeout)
    while not worker.drained.wait(LOOK_S):
        if running and time.monotonic() >= recall_at + worker.recall_s:
            log.warning("dtss: %d job(s) did not stop; they run again on another worker", len(running))
            worker.hub.flush(int(CTRL_C_S * 1000))
            return False
        if running:
            worker.recalling = time.monotonic() >= recall_at
            since = time.monotonic()
        elif time.monotonic() - since > (CTRL_C_S if signal.SIGINT in heard else c.DTSS_LINK_PATIENCE_MS / 1000):
            log.warning("dtss: %s is not responding; jobs whose outcome was not recorded may run again",
                        worker.queue.path)
            break
    return True
