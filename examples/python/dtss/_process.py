# SPDX-License-Identifier: MIT
"""
Runs jobs in a child process, one at a time.

The child leads its own session and process group. A terminal's Ctrl-C therefore reaches only the supervisor, and the
supervisor can stop a job together with its subprocesses. The child is reused until it dies, a job has to be stopped,
or it reaches a limit.
"""
from __future__ import annotations

import fcntl
import logging
import math
import mmap
import os
import select
import signal
import sys
import threading
import time
import traceback
from contextlib import contextmanager, nullcontext, suppress
from multiprocessing.connection import Connection, Pipe
from typing import Any, Iterator, List, Optional, Set, Tuple, get_args

from . import _attempt, _capture, _loop, _safe_points, _signals, _stall
from . import _declared as c
from ._attempt import Attempt, failure_level, log
from ._control import SoftTimeout
from ._exceptions import Error, Refused, Stopped, StopReason
from ._exit import ChildExit, flush_before_fork
from ._fork import Inheritance
from ._interrupt import interruptibly, time_left
from ._native import Hub
from ._output import Output
from ._records import RELEASED, Outcome, Work
from ._worker import GRACE_S, Worker, describe_stop, log_return

POLL_MS = 50  # how often a running job is checked for a timeout, a cancellation or a dead process
REAP_S = 0.002
CONNECT_AGAIN_S = 0.25
SOFT_SIGNAL = signal.SIGURG  # Programs rarely handle it, and it is ignored by default.
SOFT_REPEAT_S = 1.0  # psycopg 3 runs signal handlers only after it has waited for 0.1 s without a signal.
START_S = 600.0  # for the start hooks of one child
FROM_OUTSIDE = (signal.SIGKILL, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
STOPPED = Outcome(cause=c.DTSS_CAUSE_CANCEL)
STOP_REASONS: Tuple[StopReason, ...] = get_args(StopReason)
STOP_MESSAGES = {"cancel": "the job was cancelled or lost its lease", "timeout": "the job timed out",
                 "shutdown": "the worker's stop timeout has passed"}

# Held while forking, and while logging: a child must not inherit a stream that another lane has locked.
_forking = threading.RLock()
_private: Set[Connection] = set()  # Forked processes close these, so that each end notices when the other one dies.


def _forked() -> None:
    global _forking
    _forking = threading.RLock()
    while _private:
        _private.pop().close()


os.register_at_fork(after_in_child=_forked)


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()


def _signal_name(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"


def _is_in_job(frame: Any) -> bool:
    """Whether an exception in this frame would reach the job's function or middleware, and not only the worker."""
    return any(each.f_code is Attempt._invoke.__code__ for each, _ in traceback.walk_stack(frame))


class Child:
    """The code that runs in the child process. It is the Host of its attempts, and forwards their calls."""

    skips_time = False

    def __init__(self, worker: Worker, channel: Connection, stop: mmap.mmap, overdue: mmap.mmap,
                 output: Output) -> None:
        self.queue, self.channel, self.stop, self.overdue = worker.queue, channel, stop, overdue
        self.output, self.captures, self.fence, self.interruptible = output, worker.captures, 0, False
        self.lock = threading.Lock()  # One thread at a time uses the channel.
        self.cancelling, self.cancelled = threading.RLock(), False
        self.prompter: Optional[threading.Thread] = None

    def serve(self, announce: bool, inheritance: Inheritance) -> None:
        """With `announce`, the first message is the error of the start hooks, or None."""
        hooks = self.queue._lifecycle
        try:
            hooks.start()
        except Error as error:
            with suppress(ConnectionError):
                self.channel.send(str(error))
            return
        inheritance.warn()
        if hooks.cancel_queries:
            _signals.start_thread("dtss-stop", self._await_stop)
        if self.captures:
            _capture.install()
        self._run_jobs(announce)
        hooks.stop()

    def _await_stop(self) -> None:
        """The signal handler cannot run while a driver such as psycopg2 waits in C code."""
        while not self.stop[0]:
            time.sleep(POLL_MS / 1000)
        self._cancel_queries()

    def _cancel_queries(self) -> None:
        """A second call does nothing, so that the job can still run queries to clean up."""
        with self.cancelling:
            cancel, self.cancelled = None if self.cancelled else self.queue._lifecycle.cancel_queries, True
            if cancel:
                cancel()

    def _run_jobs(self, announce: bool) -> None:
        with suppress(EOFError, ConnectionError):
            if announce:
                _flush()
                self.channel.send(None)
            while True:
                work = self.channel.recv()
                outcome = self._run(work)
                self.output.open_for(0)
                _flush()
                with self.lock:
                    self.fence = 0
                    self.channel.send(outcome)

    def _run(self, work: Work) -> Outcome:
        if problem := self.queue._import_task(work.name):  # The supervisor may have imported it after the fork.
            return Outcome(exit_code=1, detail=problem)
        attempt = Attempt(self, self.queue.tasks[work.name], work)
        self.output.open_for(work.fence)
        _capture.adopt_new_threads(attempt)
        try:
            self.fence, self.interruptible = work.fence, True
            with nullcontext() if attempt._task._soft_timeout is None else self._handling_soft_timeout():
                outcome = STOPPED if self.stop[0] else attempt._run(self._drive)
            self.interruptible = False
        except Stopped:
            return STOPPED
        return outcome

    def _drive(self, *arguments: Any) -> Any:
        self.interruptible = False  # A coroutine is stopped by cancelling it.
        return _loop.run(*arguments)

    def handle(self, number: int, frame: Any) -> None:
        """A service manager may signal all processes of the worker. Only the supervisor's request stops a job."""
        if self.stop[0]:
            self._cancel_queries()
        if self.stop[0] and self.interruptible:
            self.interruptible = False
            raise Stopped(STOP_MESSAGES[self.stop_reason()], reason=self.stop_reason())

    @contextmanager
    def _handling_soft_timeout(self) -> Iterator[None]:
        def handle(number: int, frame: Any) -> None:
            if self.overdue[0] and frame is not None:
                _safe_points.when_safe(self._raise_soft_timeout, frame)

        if _signals.NEEDS_PROMPTING and self.prompter is None:
            self.prompter = _signals.start_thread("dtss-signals", self._prompt_handlers)
        before = signal.signal(SOFT_SIGNAL, handle)
        try:
            yield
        finally:
            signal.signal(SOFT_SIGNAL, before or signal.SIG_DFL)
            _safe_points.cancel()

    def _prompt_handlers(self) -> None:
        """Without this thread, a job that only computes would never get its SoftTimeout."""
        while True:
            time.sleep(POLL_MS / 1000)
            if self.overdue[0] or self.stop[0]:
                _signals.prompt_handlers()

    def _raise_soft_timeout(self, frame: Any) -> None:
        if self.overdue[0] and self.interruptible and _is_in_job(frame):
            self.overdue[0] = 0
            raise SoftTimeout("the job has exceeded its soft_timeout")

    def _call(self, method: str, fence: int, argument: Any) -> Any:
        def exchange() -> Any:
            with self.lock:
                if fence != self.fence:  # A thread has outlived its job.
                    return True
                self.channel.send((method, argument))
                return self.channel.recv()

        return interruptibly(exchange)  # Stopped must not be raised between a request and its response.

    def connection(self) -> Hub:
        """The job may first need it during an outage. The supervisor stops the job when its lease expires."""
        until = time.monotonic() + time_left(c.DTSS_OUTAGE_MS_MAX / 1000)
        while True:
            try:
                return self.queue._join()  # Steps are recorded as the worker, not as the job's owner.
            except Refused as error:
                if not error._is_down or self.stop[0] or time.monotonic() >= until:
                    raise
            _safe_points.abandonable(time.sleep, CONNECT_AGAIN_S)

    def stopping(self, work: Work) -> bool:
        return bool(self.stop[0]) or work.fence != self.fence

    must_stop = stopping

    def stop_reason(self, work: Optional[Work] = None) -> StopReason:
        return STOP_REASONS[self.stop[0] - 1] if self.stop[0] else "cancel"

    def note(self, fence: int, text: str) -> None:
        self._call("note", fence, text)

    def log(self, work: Work, stream: int, data: bytes) -> None:
        self.output.append(work.fence, stream, data)

    def emit(self, work: Work, value: bytes) -> int:
        code = self._call("emit", work.fence, value)
        return int(c.DTSS_E_FENCED if code is True else code)

    def progress(self, fence: int, report: Tuple[int, int, bytes]) -> None:
        self._call("progress", fence, report)

    def begin_wait(self, fence: int, job: int) -> None:
        self._call("begin_wait", fence, job)

    def end_wait(self, fence: int, job: int) -> None:
        self._call("end_wait", fence, job)

    def resume(self, fence: int, force: bool) -> bool:
        return bool(self._call("resume", fence, force))


def start_session(lifeline: Connection) -> None:
    """Lead a new process group. When the parent dies, the pipe closes, and the kernel kills that group."""
    os.setsid()
    _private.add(lifeline)
    fcntl.fcntl(lifeline.fileno(), fcntl.F_SETOWN, -os.getpid())
    fcntl.fcntl(lifeline.fileno(), fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(lifeline.fileno(), fcntl.F_SETFL, os.O_ASYNC)
    if lifeline.poll():
        os._exit(1)


class Process:
    """The supervisor's handle for one child process."""

    def __init__(self, worker: Worker, inheritance: Inheritance) -> None:
        self.inheritance = inheritance
        self.status: Optional[int] = None  # the exit status, or minus the signal number
        self.unknown = False  # The child has ended, but its status was not available.
        self.stop = mmap.mmap(-1, 1)  # shared with the child: 0, or 1 plus an index of STOP_REASONS
        self.overdue = mmap.mmap(-1, 1)  # 1 from a job's soft timeout until the child has raised SoftTimeout
        self.stall = _stall.Stall()
        self.output = Output(worker.hub)
        self.announces = bool(worker.queue._lifecycle)  # Read only once, because an import may add a hook at any time.
        with _forking:
            self.channel, channel = Pipe()
            lifeline, self.lifeline = Pipe(duplex=False)
            _private.update((self.channel, self.lifeline))
            with channel, lifeline:
                _flush()  # Otherwise the child would write the buffered output again.
                flush_before_fork()
                self.pid = os.fork()
                if self.pid == 0:
                    self._become_child(worker, channel, lifeline)
                inheritance.children += 1
        self.poll = select.poll()
        self.poll.register(self.channel.fileno(), select.POLLIN)

    def _become_child(self, worker: Worker, channel: Connection, lifeline: Connection) -> None:
        status = 1
        try:
            child_exit = ChildExit()
            start_session(lifeline)  # The supervisor holds the lease, so the job must not outlive it.
            _private.add(channel)
            _attempt.running.clear()
            _attempt.child_pid, _stall.own = os.getpid(), self.stall
            self.inheritance.separate()
            child = Child(worker, channel, self.stop, self.overdue, self.output)
            signal.set_wakeup_fd(-1)
            _signals.handle_stop(child.handle)
            _signals.set_mask(worker.mask - {signal.SIGTERM, SOFT_SIGNAL})
            try:
                child.serve(self.announces, self.inheritance)
            finally:
                child_exit.run()
            status = 0
        except Exception:
            traceback.print_exc()
        finally:
            _flush()
            os._exit(status)

    def send_signal(self, number: int) -> bool:
        """
        Signal the process group. Return whether it has any members.

        Safe to kill: The group's ID is that of our child. The kernel does not reuse it while the child is unreaped or
        the group has members, and callers signal a reaped child's group only immediately after reaping it.
        """
        try:
            os.killpg(self.pid, number)
        except (ProcessLookupError, PermissionError):
            if self.status is not None:
                return False
            with suppress(ProcessLookupError):  # The child has not created its group yet.
                os.kill(self.pid, number)
        return True

    def memory(self) -> int:
        """Return the resident set size in bytes."""
        try:
            with open(f"/proc/{self.pid}/statm", "rb") as file:
                return int(file.read().split()[1]) * mmap.PAGESIZE
        except OSError:  # The child has ended.
            return 0

    def has_exited(self, block: bool = False) -> bool:
        if self.status is None:
            try:
                pid, status = os.waitpid(self.pid, 0 if block else os.WNOHANG)
            except ChildProcessError:  # The program ignores SIGCHLD or has reaped the child itself.
                pid, status, self.unknown = self.pid, 0, True
            if pid:
                self.status = os.WEXITSTATUS(status) if os.WIFEXITED(status) else -os.WTERMSIG(status)
        return self.status is not None

    def _group_has_exited(self) -> bool:
        if not self.has_exited():
            return False
        with suppress(ChildProcessError):  # As PID 1 of a container, the supervisor inherits the orphans.
            while os.waitpid(-self.pid, os.WNOHANG)[0]:
                pass
        return not self.send_signal(0)

    def end(self, deadline: float, whole_group: bool) -> bool:
        """Tell the child to exit, wait until the deadline, and kill what is left. Return whether that was needed."""
        self._close(self.channel)
        while not (exited := self._group_has_exited() if whole_group else self.has_exited()):
            if time.monotonic() >= deadline:
                break
            time.sleep(REAP_S)
        if not exited:
            self.send_signal(signal.SIGKILL)
            self.has_exited(block=True)
        self._close(self.lifeline)
        return not exited

    @staticmethod
    def _close(connection: Connection) -> None:
        with _forking:
            _private.discard(connection)
            connection.close()


class ProcessRunner:
    def __init__(self, max_jobs: Optional[int], max_memory: Optional[int], inheritance: Inheritance,
                 worker: Worker) -> None:
        self.worker, self.max_jobs, self.max_memory, self.inheritance = worker, max_jobs, max_memory, inheritance
        self.process: Optional[Process] = None
        self.jobs = 0  # that the process has run
        self.spent = False  # The process has reached a limit.
        self.lines: List[str] = []  # what happened to the current job's process

    def idle(self) -> None:
        if (self.process is None or self.spent) and not self.worker.stop.is_set():
            with suppress(OSError):  # run() tries again.
                self._prepare()

    def must_run_hooks(self) -> bool:
        return (self.process is None or self.spent) and bool(self.worker.queue._lifecycle)

    def _prepare(self) -> Optional[Process]:
        """Return a child that is ready for a job, or None if the worker was stopped during its start hooks."""
        if self.process is not None and (self.spent or self.process.has_exited()):
            self.close()
        if self.process is None:
            self.process, self.jobs, self.spent = Process(self.worker, self.inheritance), 0, False
            if self.process.announces:
                self._await_start_hooks(self.process)
        return self.process

    def _await_start_hooks(self, process: Process) -> None:
        deadline = time.monotonic() + START_S
        while not process.poll.poll(POLL_MS):
            if self.worker.stop.is_set() and not self.worker.slots.started:
                return self.close()
            if time.monotonic() >= deadline:
                self.close()
                raise Error(f"the start hooks did not finish within {START_S:g} s")
        try:
            problem = process.channel.recv()
        except (EOFError, OSError):
            problem = "a child process exited during its start hooks"
        if problem:
            self.close()
            raise Error(problem)

    def _check_limits(self, process: Process, work: Work) -> None:
        self.jobs += 1
        self.spent = self.jobs == self.max_jobs
        if self.max_memory and (used := process.memory()) > self.max_memory:
            self.spent = True
            with _forking:
                log.warning("dtss: replacing process %d, which uses %.0f MiB after job %d (%s); the limit is %g MiB",
                            process.pid, used / 2 ** 20, work.task, work.name, self.max_memory / 2 ** 20)

    def close(self) -> None:
        process, self.process = self.process, None
        if process is not None and process.end(time.monotonic() + GRACE_S, whole_group=False):
            with _forking:
                log.warning("dtss: process %d did not exit within %g s; killed it", process.pid, GRACE_S)

    def abort(self) -> None:
        process = self.process
        if process is not None and process.status is None:
            process.send_signal(signal.SIGKILL)

    def run(self, work: Work) -> Outcome:
        process = self._prepare()
        if process is None:
            return RELEASED
        outcome = self._supervise(process, work)
        process.output.finish(work)
        return outcome

    def _supervise(self, process: Process, work: Work) -> Outcome:
        self.lines, process.overdue[0] = [], 0
        began, soft_timeout = time.monotonic(), self.worker.queue.tasks[work.name]._soft_timeout
        signal_at = math.inf  # when the child is next told of its soft timeout
        process.stall.reset()
        with suppress(OSError):  # A dead child is noticed below.
            process.channel.send(work)
        check_at = time.monotonic() + POLL_MS / 1000
        try:
            while (outcome := self._relay(process, work)) is None:
                if time.monotonic() >= check_at:
                    check_at = time.monotonic() + POLL_MS / 1000
                    if self.worker.stopping(work):
                        return self._stop(process, work)
                    if soft_timeout and time.monotonic() >= began + soft_timeout:
                        process.overdue[0], soft_timeout, signal_at = 1, None, 0
                    if process.overdue[0] and time.monotonic() >= signal_at and not process.has_exited():
                        os.kill(process.pid, SOFT_SIGNAL)  # Its subprocesses continue.
                        signal_at = time.monotonic() + SOFT_REPEAT_S
                    process.output.send(work)
        except (EOFError, OSError):
            return self._died(process, work)
        if outcome.succeeded:
            with _forking:
                log_return(work, outcome, began)
        self._check_limits(process, work)
        return outcome

    def _relay(self, process: Process, work: Work) -> Optional[Outcome]:
        """Handle one message from the child, if one arrives soon. Raise EOFError if the child is gone."""
        if not process.poll.poll(POLL_MS):
            if process.has_exited() and not process.poll.poll(0):
                raise EOFError
            return None
        message = process.channel.recv()
        if isinstance(message, Outcome):
            return message
        method, argument = message
        process.channel.send(getattr(self.worker, method)(work if method == "emit" else work.fence, argument))
        return None

    def _report(self, work: Work, text: str, level: int = logging.WARNING) -> None:
        self.lines.append(f"dtss: job {work.task} ({work.name}) {text}")
        if not self.worker.aborted:
            with _forking:
                log.log(level, self.lines[-1])  # Sentry groups events by their format string.

    def _stop(self, process: Process, work: Work) -> Outcome:
        """The outcome is reported only after the process group is gone, so that attempts never overlap."""
        grace, timeout = min(GRACE_S, self.worker.hub.grace_ms() / 1000), work.timeout_ms / 1000
        stop_reason = self.worker.stop_reason(work)
        timed_out = stop_reason == "timeout"
        level, reason = describe_stop(self.worker, work)
        if timed_out:
            reason += f" after {timeout:g} s"
        if stop_reason == "shutdown":
            reason = "is handed back, because the worker's stop timeout has passed"
        if has_stalled := timed_out and process.stall.has_happened():
            level, reason = logging.WARNING, reason + " because of an outage, and will run again"
        process.stop[0] = 1 + STOP_REASONS.index(stop_reason)
        process.send_signal(signal.SIGTERM)
        self._report(work, f"{reason}; sent SIGTERM to its process group", level)
        outcome, deadline = None, time.monotonic() + grace
        with suppress(EOFError, OSError):
            while outcome is None and time.monotonic() < deadline:
                outcome = self._relay(process, work)
        if process.end(deadline, whole_group=True):
            self._report(work, f"did not stop within {grace:g} s; killed its process group")
        self.process = None
        trace = (outcome.trace if outcome else "") + "\n".join(self.lines) + "\n"
        return STOPPED._replace(trace=trace, has_stalled=has_stalled)

    def _died(self, process: Process, work: Work) -> Outcome:
        """
        A crash or an exit is a failure of the job. Some signals have an outside cause, such as the OOM killer, so the
        job runs again without using up a retry, as if its worker had been lost.
        """
        process.end(time.monotonic() + GRACE_S, whole_group=False)
        process.send_signal(signal.SIGKILL)
        self.process, status = None, process.status or 0
        detail = f"its process was killed by {_signal_name(-status)}" if status < 0 else \
            f"its process exited with status {status}"
        if process.unknown:
            detail = "its process ended, and its status is unknown because the program ignores or handles SIGCHLD"
        lost = -status in FROM_OUTSIDE or process.unknown
        if lost and not self.worker.stop.is_set():
            with suppress(Refused):
                lost = self.worker.hub.task(work.task).lost + 1 < c.DTSS_LOST_MAX_DEFAULT
        self._report(work, f"{'will run again' if lost else 'failed'}: {detail}",
                     logging.WARNING if lost else failure_level(self.worker, work))
        cause = c.DTSS_CAUSE_LOST if lost else c.DTSS_CAUSE_SIGNAL if status < 0 else c.DTSS_CAUSE_EXIT
        return Outcome(cause=cause, exit_code=(status or 1) if cause == c.DTSS_CAUSE_EXIT else 0,
                       signal=max(0, -status), detail=detail, trace=self.lines[-1] + "\n")
