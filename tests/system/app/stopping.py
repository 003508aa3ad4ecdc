# SPDX-License-Identifier: MIT
"""
Real workers of each kind stop in time although their scheduler does not respond. Usage: stopping.py SCENARIO

The workers are those of outcomes.py. The handler "call" creates a file that is named after its payload, waits for the
file "gate", removes its own file, and then makes the call that the payload names.
"""
import os
import re
import signal
import struct
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Iterable, Optional, Tuple

from harness import BUILD, Proxy, Scheduler, Site, cleanup, main, same, until

sys.path.append(os.environ["DTSS_PYTHON"])
import dtss  # noqa: E402

STOP_S = 40  # The limits of the workers add up to at most 10 s. A call that ignores them waits for a minute or longer.
GET, LIST, LOG_APPEND, LOG_READ = 6, 7, 16, 17  # enum dtss_request_type
CALLS = "recall", "record", "log", "progress", "input", "submit", "wait"
TOKEN = "stopping-test-token-0123456789abcdef"
THREADED = "c", "cpp", "python-threads"
FORKING = () if "ASAN_OPTIONS" in os.environ else ("python-processes",)  # See can_fork() in story/wrappers.c.
GO = ("go",) if (BUILD / "wrapper-go").exists() else ()


def has_request(data: bytes, kind: int) -> bool:
    """Look for the end of a request's frame header, its token and its type; see dtss_link(7)."""
    return re.search(rb"P.{4}\0\0.{8}" + re.escape(struct.pack("<I", kind)), data, re.DOTALL) is not None


class Cable(Proxy):
    """While it is silent, it keeps the connections open, and collects the worker's data instead of forwarding it."""

    def __init__(self, target: Scheduler, site: Site) -> None:
        self.is_silent, self.swallowed = False, b""
        self.silent_from: Optional[int] = None  # A request of this type begins the silence.
        super().__init__(target, site)

    def allows(self, data: bytes, client: Any, is_request: bool) -> bool:
        if is_request and self.silent_from is not None and has_request(data, self.silent_from):
            self.is_silent = True
        if not self.is_silent:
            return True
        while is_request and data:
            self.swallowed += data
            data = client.recv(self.chunk)
        return threading.Event().wait()

    def await_request(self, *kinds: int) -> None:
        until(lambda: any(has_request(self.swallowed, kind) for kind in kinds), f"a request of the types {kinds}")


class Case(Scheduler):
    """A scheduler with one worker, in a directory of their own."""

    def __init__(self, kind: str, token: Optional[str] = None, config: str = "") -> None:
        path = Path(f"{kind}.{token is not None}").resolve()
        path.mkdir()
        super().__init__("sqlite:s.db", config, *([] if token else ["--open-loopback"]), token=token,
                         site=cleanup.enter_context(Site(path)))
        self.kind, self.cable = kind, Cable(self, self.site)
        # Only the attempts of a task with an owner have tokens.
        owner = token and self.dtss("token", "create", "owner", "--role", "submitter").strip()
        self.queue = dtss.open(self.link, token=owner)
        self.site.callback(self.queue.close)
        self.tasks = {name: self.queue.task(name=name, raw=True)(lambda _: None) for name in ("call", "deaf", "end")}
        same(self.submit(owner, tags=["nobody"]), 1)  # A handler waits for this task.
        language, *options = kind.split("-")
        self.worker = self.site.spawn(BUILD / ("app-outcomes" if language == "c" else f"wrapper-{language}"),
                                      self.cable.url.replace("http", "dtss"), "outcomes", *options,
                                      stdin=subprocess.PIPE, env={"STOP_MS": "200", "DTSS_TOKEN": token})

    def has_file(self, name: str) -> bool:
        return bool((self.site.path / name).exists())

    def open_gate(self) -> None:
        (self.site.path / "gate").touch()

    def expect_stop(self, status: int = 0) -> None:
        if self.kind.startswith("python"):  # After SIGTERM, it would try to report its outcomes for a minute.
            self.worker.send_signal(signal.SIGINT)
        else:
            self.worker.stdin.close()
        same((self.kind, self.worker.wait(STOP_S)), (self.kind, status))


def for_all(function: Callable[..., None], cases: Iterable[Tuple[Any, ...]]) -> None:
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda case: function(*case), cases))


def stop_during_calls(scheduler_dies: bool) -> None:
    """With a token, a handler opens its own connection for some of the calls."""
    def run(kind: str, token: Optional[str]) -> None:
        c = Case(kind, token)
        calls = (*CALLS, "thread") if kind == "cpp" else CALLS
        dependency = c.tasks["end"].submit(b"now-succeed")
        for call in calls:
            c.tasks["call"].options(after=[dependency]).submit(call.encode())
        until(lambda: all(map(c.has_file, calls)), f"{kind} begins all handlers")
        c.cable.is_silent = True
        c.open_gate()
        c.cable.await_request(LOG_READ, LOG_APPEND)
        until(lambda: not any(map(c.has_file, calls)), f"{kind} makes all calls")
        if token and kind == "cpp":
            until(lambda: b"HTTP/1.1" in c.cable.swallowed, "a handler dials")
        if scheduler_dies:
            c.kill()
            c.cable.close()
        c.expect_stop(1 if kind == "c" else 0)  # dtss_app_close() reports the handlers that are still running.

    for_all(run, [("cpp", None), *((kind, TOKEN) for kind in (*THREADED, *FORKING, *GO))])


def the_scheduler_goes_silent() -> None:
    stop_during_calls(False)


def the_scheduler_dies() -> None:
    stop_during_calls(True)


def the_check_of_a_refused_outcome_gets_no_response() -> None:
    """The scheduler refuses the outcome of a lost attempt, so the worker reads the task to see whether it is stored."""
    def run(kind: str) -> None:
        c = Case(kind, config="lease_ms = 3000\nheartbeat_ms = 200\n")
        job = c.tasks["deaf"].submit(b"deaf")
        until(lambda: c.has_file("deaf"), f"{kind} begins the handler")
        c.wait_state(job.id, "running")
        c.dtss("queue", "pause", "default")
        c.worker.send_signal(signal.SIGSTOP)
        until(lambda: c.call(f"/tasks/{job.id}")["attempts"][0].get("cause") == "lost", "the lease expires")
        job.cancel()
        c.cable.silent_from = GET
        c.open_gate()
        c.worker.send_signal(signal.SIGCONT)
        c.cable.await_request(GET)
        c.expect_stop(1 if kind == "c" else 0)  # dtss_app_close() reports the unconfirmed outcome.

    for_all(run, [(kind,) for kind in THREADED])


def the_search_for_other_jobs_gets_no_response() -> None:
    """After a series of jobs without a handler, a worker thread of an app lists the ready jobs."""
    c = Case("c")
    c.cable.silent_from = LIST
    unknown = c.queue.task(name="unknown", raw=True)(lambda _: None)
    for _ in range(32):
        unknown.submit(b"")
    c.cable.await_request(LIST)
    c.worker.stdin.close()
    assert c.worker.wait(STOP_S) in (0, 1)  # The last declines may be unconfirmed.


main(globals())
os._exit(0)  # Python 3.11 can crash if a thread of a proxy wakes while the interpreter shuts down.
