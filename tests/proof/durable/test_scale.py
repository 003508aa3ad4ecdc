# SPDX-License-Identifier: MIT
"""What many waits and many sleeping jobs cost. WAITS and SLEEPERS set their numbers."""
import functools
import json
import os
import sqlite3
import time
from pathlib import Path

import pytest
from harness import Scheduler, Site, set_wait_limit, until
from harness.checks import wait_limit

WAITS = int(os.environ.get("WAITS") or 1100)  # A job may have only 1,000 attempts.
SLEEPERS = int(os.environ.get("SLEEPERS") or 3000)
TOKEN = "0123456789abcdef0123456789abcdef"
THREADS = 32
IDLE_S = 2
IDLE_CPU_S = 0.05  # for heartbeats, and the rounding to clock ticks
RESIDENT_NOISE = 4 << 20  # Allocators take memory from the system in blocks.
HEAP_NOISE, OBJECTS_NOISE = 1 << 20, 1000
JOBS = """
import ctypes, gc, os, sys
import dtss

q = dtss.open(os.environ["QUEUE"])

@q.task(name="count", durable=True)
def count(waits):
    for _ in range(waits):
        dtss.sleep(0.001)
    return waits

@q.task(name="nap", durable=True)
def nap():
    dtss.sleep(86400)

class MallocInfo(ctypes.Structure):
    _fields_ = [(name, ctypes.c_size_t) for name in
                "arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost".split()]

@q.task(name="allocated")
def allocated():
    gc.collect()
    mallinfo2 = ctypes.CDLL(None).mallinfo2
    mallinfo2.restype = MallocInfo
    info = mallinfo2()
    return [info.uordblks + info.hblkhd, sys.getallocatedblocks()]
"""


@pytest.fixture
def site(tmp_path, request):
    request.addfinalizer(functools.partial(set_wait_limit, wait_limit()))
    set_wait_limit(max(120, WAITS // 4, SLEEPERS // 100))
    with Site(tmp_path, {**os.environ, "PYTHONPATH": os.environ["DTSS_PYTHON"], "DTSS_TOKEN": TOKEN}) as site:
        site.write("jobs.py", JOBS)
        yield site


def start(site, store):
    scheduler = Scheduler(f"sqlite:{store}", site=site, token=TOKEN)
    site.env["QUEUE"] = scheduler.link
    return scheduler, site.spawn("python3", "-B", "-m", "dtss", "work", "jobs:q", "--threads", THREADS, merge=True)


def python(site, code):
    return site.spawn("python3", "-B", "-c", "import jobs; " + code).finish()[0]


def resident_bytes(process):
    return int(Path(f"/proc/{process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def cpu_seconds(process):
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def stored_bytes_after(site, waits):
    """Return the size of a store, including its history of events, in which one job has waited so often."""
    scheduler, worker = start(site, f"{waits}.db")
    assert python(site, f"print(jobs.count.submit({waits}).result())") == f"{waits}\n"
    assert len(scheduler.call("/tasks/1")["attempts"]) == 2
    worker.stop()
    scheduler.stop()
    database = sqlite3.connect(site.path / f"{waits}.db")
    database.execute("VACUUM")
    database.close()
    return (site.path / f"{waits}.db").stat().st_size


def test_the_stored_size_grows_linearly_with_the_waits(site):
    few = WAITS // 4
    empty, small, large = (stored_bytes_after(site, waits) for waits in (2, few, WAITS))
    print(f"durable: a wait takes {(small - empty) // few} stored bytes after {few} waits, "
          f"and {(large - empty) // WAITS} after {WAITS}")
    assert (large - empty) / WAITS <= 1.25 * (small - empty) / few


def put_to_sleep(site, scheduler, count, total):
    python(site, f"[jobs.nap.submit_many([()] * 1000) for _ in range({count // 1000})]")
    until(lambda: scheduler.call("/stats")["live"]["delayed"] == total, "all jobs sleep")


def allocated_in_worker(site):
    """Return its bytes from malloc() and its Python objects. Its resident size also includes free memory."""
    return json.loads(python(site, "print(jobs.allocated.submit().result())"))


def test_sleeping_jobs_cost_little_memory_and_no_time(site):
    scheduler, worker = start(site, "sleepers.db")
    processes = scheduler.process, worker
    warm_up = 2000  # These fill the caches and buffers, whose sizes are fixed.
    put_to_sleep(site, scheduler, warm_up, warm_up)
    before, allocated = list(map(resident_bytes, processes)), allocated_in_worker(site)
    put_to_sleep(site, scheduler, SLEEPERS, warm_up + SLEEPERS)
    in_scheduler, in_worker = (resident_bytes(process) - size for process, size in zip(processes, before))
    heap, objects = (now - then for now, then in zip(allocated_in_worker(site), allocated))
    assert in_scheduler <= 3000 * SLEEPERS + RESIDENT_NOISE
    assert heap <= HEAP_NOISE and objects <= OBJECTS_NOISE
    assert len(os.listdir(f"/proc/{worker.pid}/task")) < THREADS + 20

    busy = []

    def is_idle():
        start_s = sum(map(cpu_seconds, processes))
        time.sleep(IDLE_S)
        busy.append(sum(map(cpu_seconds, processes)) - start_s)
        return busy[-1] <= IDLE_CPU_S

    until(is_idle, lambda: f"both processes are idle, after {busy}", seconds=60)
    print(f"durable: each of {SLEEPERS} sleeping jobs takes {in_scheduler // SLEEPERS} bytes in dtssd; in all, "
          f"the worker has {heap} more allocated bytes, {objects} more objects and {in_worker} more resident bytes; "
          f"both used {busy[-1]:.2f} s of CPU time in {IDLE_S} s")
