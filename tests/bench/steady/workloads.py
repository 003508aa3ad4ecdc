# SPDX-License-Identifier: MIT
"""The workloads of make bench-steady, and one measurement of one of them."""
import bisect
import contextlib
import ctypes
import math
import os
import signal
import statistics
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Dict, List, NamedTuple

import ledger
from harness import DelayingProxy, Process, Site, same, until
from systems import LIBDTSS, SYSTEMS

Figures = Dict[str, float]


class Workload(NamedTuple):
    summary: str
    producers: int = 0  # With none, the queue is filled before the worker starts.
    job_us: int = 0
    pause_us: int = 0
    waiters: int = 0
    round_trip_ms: int = 0  # between the worker and the server
    length: int = 1  # as a multiple of the usual one
    logs: bool = False


WORKLOADS = {"backlog": Workload("a worker drains a queue of empty jobs"),
             "logs": Workload("a worker drains a queue of jobs that each log one line", logs=True),
             "5ms": Workload("a worker drains a queue of jobs that sleep for 5 ms", job_us=5000),
             "far": Workload("a worker that is 50 ms away drains a queue of jobs that sleep for 50 ms", job_us=50000,
                             round_trip_ms=50, length=5),
             "stream": Workload("one producer submits jobs singly, without a pause", 1),
             "waiting": Workload("the stream, while 64 processes each wait for a job", 1, waiters=ledger.WAITERS),
             "producers": Workload("64 threads submit jobs singly, without a pause", 64),
             "idle": Workload("one producer pauses for 5 ms after each job", 1, pause_us=5000)}


def kill_group(process: Process) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def written_kb(pid: int) -> Figures:
    """Return what the process has passed to write calls, and the whole pages that this has made the kernel write."""
    counts = dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text().splitlines())
    return {"KB/job": int(counts["wchar"]) / 1000, "disk KB/job": int(counts["write_bytes"]) / 1000}


def cpu_clock(pid: int) -> int:
    """Return the clock of all threads of a process. The times in /proc are too coarse for a short backlog."""
    clock = ctypes.c_int()
    same(ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)), 0)
    return clock.value


def cpu_us(pid: int) -> float:
    return time.clock_gettime_ns(cpu_clock(pid)) / 1000


def distant(address: str, round_trip_ms: int, site: Site) -> str:
    """Return the address, which ends with a port on loopback, at that distance."""
    if not round_trip_ms:
        return address
    prefix, colon, port = address.rpartition(":")
    proxy = DelayingProxy(SimpleNamespace(host="127.0.0.1", port=int(port)), round_trip_ms, site)
    return f"{prefix}{colon}{proxy.port}"


def measure(site: Site, system: str, driver: List[str], workload: Workload, threads: int, seconds: float) -> Figures:
    """Fail unless every job runs exactly once and its success is stored. Closing the site stops all processes."""
    seconds *= workload.length
    rate = threads * 1e6 / workload.job_us if workload.job_us else math.inf
    fd = ledger.create(ledger.Plan(max(2, int(min(rate, SYSTEMS[system].jobs) * seconds)), threads, workload.producers,
                                   workload.job_us, workload.pause_us, int(seconds * 1e6), workload.logs))
    site.callback(os.close, fd)
    entries, store = ledger.attach(fd)[1], SYSTEMS[system].start(site)
    running: List[Process] = []

    def start(role: str) -> Process:
        address = distant(store.address, workload.round_trip_ms, site) if role == "work" else store.address
        process = site.spawn(*driver, role, address, stdin=fd, log=role, start_new_session=True)
        site.callback(lambda: role in ("work", "wait") and kill_group(process))  # These two may have forked.
        return process

    def are_running() -> bool:
        assert all(process.poll() is None for process in running), f"a driver of {system} has exited"
        return True

    if workload.waiters:
        running += [start("wait") for _ in range(1 if system == "python" else workload.waiters)]
        until(lambda: are_running() and site.read("wait.log").count("waiting\n") == workload.waiters, "clients wait")
    before = written_kb(store.pid) if store.pid else {}
    if not workload.producers:
        start("fill").finish()
    server_us = cpu_us(store.pid) if store.pid else 0
    running.append(start("work"))
    if workload.producers:
        start("produce").finish()
    # The worker is still being measured, so this avoids reading all entries until the last job has run.
    count = bisect.bisect(entries, False, key=lambda job: not job.submitted)
    until(lambda: are_running() and entries[count - 1].ended and store.unfinished() == workload.waiters
          and all(job.ended for job in entries[:count]), f"{system} finishes all jobs")
    cpu_figures = {}
    if store.pid and system == "c" and workload == WORKLOADS["backlog"]:  # Other workers take long to start.
        worker_us = cpu_us(running[-1].pid)
        cpu_figures = {"worker us": worker_us / count, "both us": (worker_us + cpu_us(store.pid) - server_us) / count}
    assert all(job.runs == bool(job.submitted) for job in entries), f"{system} did not run every job exactly once"
    if workload.producers:
        figures = stream_figures(entries[1:count], workload, system in LIBDTSS)
    else:
        figures = backlog_figures(entries, workload, threads)
    if store.pid and not workload.pause_us:
        figures.update({name: (kb - before[name]) / count for name, kb in written_kb(store.pid).items()})
    return {**figures, **cpu_figures}


def backlog_figures(jobs: Any, workload: Workload, threads: int) -> Figures:
    """The time starts with the first job, which excludes the worker's startup."""
    elapsed = max(job.ended for job in jobs) - min(job.started for job in jobs)
    figures = {"jobs/s": len(jobs) * 1e9 / elapsed}
    if workload.job_us:
        figures["busy %"] = 100 * sum(job.ended - job.started for job in jobs) / (threads * elapsed)
    return figures


def stream_figures(jobs: Any, workload: Workload, has_results: bool) -> Figures:
    figures, begin = {}, min(job.submitted for job in jobs)
    if not workload.pause_us:
        figures["jobs/s"] = len(jobs) * 1e9 / (max(job.ended for job in jobs) - begin)
    latencies = sorted((job.started - job.submitted) / 1e6 for job in jobs)
    figures["median ms"], figures["p99 ms"] = statistics.median(latencies), latencies[math.ceil(len(jobs) * 0.99) - 1]
    if workload.producers > 1:
        figures["submitted/s"] = len(jobs) * 1e9 / (max(job.returned for job in jobs) - begin)
    if workload.pause_us and has_results:
        figures["result ms"] = statistics.median((job.returned - job.submitted) / 1e6 for job in jobs)
    return figures
