# SPDX-License-Identifier: MIT
"""Jobs that wait for other jobs."""
import asyncio
import signal
import threading
import time

import dtss
import pytest
from dtss import _slots


class Gauge:
    """Counts how many threads are inside a `with` block at once."""

    def __init__(self):
        self.now, self.peak, self.lock = 0, 0, threading.Lock()

    def __enter__(self):
        with self.lock:
            self.now += 1
            self.peak = max(self.peak, self.now)

    def __exit__(self, *error):
        with self.lock:
            self.now -= 1


@pytest.fixture
def patient(monkeypatch):
    """Reservations do not expire, however slow the machine is."""
    monkeypatch.setattr(_slots, "RESERVE_S", 1000)


@pytest.mark.parametrize("store, prefetch", [(":memory:", 0), ("jobs.db", 0), ("jobs.db", 5)])
def test_a_lent_slot_runs_the_awaited_job_and_not_the_backlog(place, patient, store, prefetch):
    q, roots, active = dtss.open(store), Gauge(), Gauge()

    @q.task(name="tree")
    def tree(depth):
        with active:
            time.sleep(0.001)
        if depth == 0:
            return 1
        with roots if depth == 2 else Gauge():
            result = tree.submit(depth - 1).result(timeout=30)
            with active:
                return result + dtss.current().number

    jobs = tree.submit_many([(2,)] * 20)
    q.work(threads=2, prefetch=prefetch, until_idle=True)
    assert jobs.results() == [3] * 20
    assert roots.peak <= 2 and active.peak <= 2
    q.close()


def test_a_lent_slot_runs_the_dependencies_of_the_awaited_job(memory, patient):
    order = []
    note = memory.task(name="note")(lambda text: order.append(text))

    @memory.task
    def parent():
        note.options(after=[note.submit("first")]).submit("second").result(timeout=30)

    parent.submit(), note.submit("unrelated")
    memory.work(until_idle=True)
    assert order == ["first", "second", "unrelated"]


def test_an_unused_slot_goes_to_other_jobs_and_the_waiter_needs_it_back(memory, monkeypatch):
    monkeypatch.setattr(_slots, "RESERVE_S", 0.01)
    order = []
    never = memory.task(name="never", delay=3600)(lambda: None).submit()

    @memory.task
    def waiter():
        with pytest.raises(dtss.Failed):
            never.result(timeout=30)
        order.append("resumed")

    @memory.task
    def other():
        never.cancel()
        time.sleep(0.1)  # The waiter would resume now if it did not need the slot.
        order.append("other")

    waiter.submit(), other.submit()
    memory.work(until_idle=True)
    assert order == ["other", "resumed"]


def test_a_wait_times_out_although_the_awaited_job_holds_the_slot(memory):
    begun, release = threading.Event(), threading.Event()
    child = memory.task(name="child")(lambda: begun.set() or release.wait(30))

    @memory.task
    def parent():
        job = child.submit()
        while not begun.is_set():
            with pytest.raises(TimeoutError):
                job.result(timeout=0.05)
        release.set()
        return job.result()

    job = parent.submit()
    memory.work(until_idle=True)
    assert job.result() is True


def test_await_lends_the_slot(memory, patient):
    parents = Gauge()

    @memory.task
    async def child(n):
        return n

    @memory.task
    async def parent(n):
        with parents:
            return sum(await asyncio.gather(*[await child.asubmit(i) for i in range(n)]))

    jobs = parent.submit_many([(3,)] * 8)
    memory.work(threads=4, until_idle=True)
    assert jobs.results() == [3] * 8 and parents.peak <= 4


@pytest.mark.parametrize("how", ["--threads=1", "--processes=1"])
def test_a_stopping_worker_runs_only_awaited_jobs(place, how):
    place.write("family.py", """
        import os, time
        from app import q, add
        from dtss import _worker
        _worker.STUCK_S = 1000
        @q.task
        def parent():
            with open("begun", "a") as file: file.write("x")
            while not os.path.exists("go"): time.sleep(0.01)
            return add.submit(add.submit(1).result()).result()
    """)
    place.run("import family; family.parent.submit_many([()] * 5); add.submit(7)")
    worker = place.begin("-m", "dtss", "work", "family:q", how)
    place.until(lambda: place.read("begun"))
    worker.send_signal(signal.SIGINT)
    assert "waiting for 1 running job" in worker.stderr.readline()
    place.write("go", "")
    assert worker.communicate(timeout=30) == ("", "") and place.read("begun") == "x"
    assert place.run("print(q.job(1).result(0), {q._hub.task(i).attempts for i in range(2, 7)})") == "3 {0}\n"


def test_following_a_batch_lends_the_slot(memory, patient):
    invert = memory.task(name="invert")(lambda n: 1 / n)
    job = memory.task(name="parent")(lambda: list([*invert.submit_many([(0,), (1,), (2,)]).follow(0.05)][-1])).submit()
    memory.work(until_idle=True)
    assert job.result() == [3, 1, 3]


def test_any_thread_of_a_child_process_lends_the_slot(place):
    assert place.run("""
        from concurrent.futures import ThreadPoolExecutor
        @q.task(name="pooled")
        def pooled():
            with ThreadPoolExecutor(3) as pool:
                return list(pool.map(lambda n: add.submit(n).result(30), range(3)))
        job = pooled.submit()
        q.work(processes=1, until_idle=True)
        print(job.result())
    """) == "[1, 2, 3]\n"
