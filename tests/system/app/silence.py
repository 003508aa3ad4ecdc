# SPDX-License-Identifier: MIT
"""
Real workers of each kind lose their scheduler. Usage: silence.py SCENARIO

The workers are those of outcomes.py. A handler creates a file that is named after its payload, and removes it before
it returns. "deaf" waits for the file "gate" and ignores stop requests; "end" returns as soon as it sees one.
"""
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import BUILD, Proxy, Scheduler, Site, cleanup, main, same, until

sys.path.append(os.environ["DTSS_PYTHON"])
import dtss  # noqa: E402

LEASE_MS, STOP_MS = 3000, 1000
THREADED = "c", "cpp", "python-threads"
FORKING = () if "ASAN_OPTIONS" in os.environ else ("python-processes",)  # See can_fork() in story/wrappers.c.


class Cable(Proxy):
    def __init__(self, target, site):
        self.is_whole = threading.Event()
        self.is_whole.set()
        super().__init__(target, site)

    def allows(self, data, client, is_request):
        return self.is_whole.wait()


class Case(Scheduler):
    """A scheduler with one worker, in a directory of their own."""

    def __init__(self, kind, stop_ms=STOP_MS):
        path = Path(f"{kind}.{stop_ms}").resolve()
        path.mkdir()
        super().__init__("sqlite:s.db", f"lease_ms = {LEASE_MS}\nheartbeat_ms = 200\n", "--open-loopback",
                         site=cleanup.enter_context(Site(path)))
        self.kind, self.stop_ms, self.cable = kind, stop_ms, Cable(self, self.site)
        same(self.submit(tags=["nobody"]), 1)  # A Python handler waits for this task.
        self.worker = self.start_worker()

    def start_worker(self):
        if self.kind == "agent":
            return self.agent(self.site.new_name("w"), "--grace", self.stop_ms // 1000)
        language, *options = self.kind.split("-")
        return self.site.spawn(BUILD / ("app-outcomes" if language == "c" else f"wrapper-{language}"),
                               self.cable.url.replace("http", "dtss"), "outcomes", *options, stdin=subprocess.PIPE,
                               env={"STOP_MS": str(self.stop_ms)})

    def is_running(self, payload):
        if not (self.site.path / payload).exists():
            return False
        if self.kind != "python-processes":
            return True
        return Path("/proc", (self.site.path / f"{payload}.pid").read_text()).exists()

    def begin(self, payload):
        if self.kind == "agent":
            task = self.submit(argv=["sh", "-c", f"touch {payload}; test -e gate || exec sleep 600"],
                               cwd=str(self.site.path))
        else:
            queue = dtss.open(self.link)
            declared = queue.task(name="deaf" if "deaf" in payload else "end", raw=True, timeout=3600)(lambda _: None)
            task = declared.submit(payload.encode()).id
            queue.close()
        until(lambda: self.is_running(payload), f"{self.kind} begins {payload}")
        self.wait_state(task, "running")
        return task

    def open_gate(self):
        (self.site.path / "gate").touch()

    def first_cause(self, task):
        return self.call(f"/tasks/{task}")["attempts"][0].get("cause")

    def expect_result(self, task):
        until(lambda: self.first_cause(task) == "exit", f"the result of {self.kind} is kept")
        same((self.wait_state(task, "succeeded")["id"], self.request(f"/tasks/{task}/result").text), (task, "done"))


def for_all(function, *arguments):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(function, *arguments))


def results_survive_a_cut():
    """The scheduler has given the attempts up, but has not started others."""
    def run(kind):
        c = Case(kind)
        deaf, told = c.begin("deaf"), c.begin("lost-succeed")
        c.dtss("queue", "pause", "default")
        c.cable.is_whole.clear()
        until(lambda: c.first_cause(deaf) == c.first_cause(told) == "lost" and not c.is_running("lost-succeed"))
        c.open_gate()
        until(lambda: not c.is_running("deaf"))
        c.cable.is_whole.set()
        if kind != "python-processes":  # A child process always sees the stop, because it gets a signal.
            c.expect_result(deaf)
        c.worker.stdin.close()
        c.worker.finish()
        same((c.first_cause(deaf), c.first_cause(told)), ("lost" if kind == "python-processes" else "exit", "lost"))

    for_all(run, (*THREADED, "python-threads-async", *FORKING))


def results_survive_a_pause_of_the_scheduler():
    """Only the worker's side of the leases expires. The handler then makes calls that check for a stop themselves."""
    def run(kind):
        c = Case(kind)
        deaf, told = c.begin("deaf-step"), c.begin("lost-succeed")
        c.freeze()
        until(lambda: not c.is_running("lost-succeed"))
        c.thaw()
        same(until(lambda: c.first_cause(told)), "lost")
        c.open_gate()
        c.expect_result(deaf)

    for_all(run, THREADED)


def stop_everything(scheduler_first):
    """As docker compose does with down and up: SIGTERM, then SIGKILL, and everything has a new name."""
    def run(c):
        task, since = c.begin("deaf"), time.monotonic()
        if scheduler_first:
            c.process.terminate()
            c.process.prints("keep running without a scheduler")
        if c.kind == "c":
            c.worker.stdin.close()
        else:
            c.worker.terminate()
        if not scheduler_first:
            c.process.terminate()
        c.process.finish()
        c.worker.kill()
        c.open_gate()
        c.port = c.site.reserve_port()  # The agent's guard, which a container would not leave alive, cannot report.
        c.start()
        c.start_worker()
        if c.stop_ms >= 0:
            c.wait_state(task, "succeeded")
            assert c.first_cause(task) != "lost" or time.monotonic() - since >= (STOP_MS + LEASE_MS) / 1000
        return task

    cases = [Case(kind) for kind in ("agent", "c", "python-threads")] + [Case("c", -1), Case("python-threads", -1)]
    for case, task in zip(cases, for_all(run, cases)):
        if case.stop_ms < 0:  # A worker without a deadline may still be running.
            same(case.call(f"/tasks/{task}")["state"], "running")


def the_scheduler_stops_first():
    stop_everything(True)


def the_workers_stop_first():
    stop_everything(False)


main(globals())
os._exit(0)  # Python 3.11 can crash if a thread of a proxy wakes while the interpreter shuts down.
