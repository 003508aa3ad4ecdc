# SPDX-License-Identifier: MIT
"""Async jobs."""
import asyncio
import sys

import dtss
import pytest

APP = """
    import asyncio, dtss
    q = dtss.open("jobs.db")
    loops = []

    @q.task
    async def count_loops():
        loops.append(asyncio.get_running_loop())
        return [len(loops), len(set(loops))]

    @q.task
    async def cancel_itself():
        try:
            q.job(dtss.current().job).cancel()
            await asyncio.sleep(60)
        except asyncio.CancelledError:
            print("cancelled", flush=True)
            raise
"""


@pytest.mark.parametrize("how", ["threads=1", "processes=1"])
def test_async_jobs_share_a_loop_and_can_be_cancelled(place, how):
    place.write("app.py", APP)
    assert place.run(f"""
        jobs, job = count_loops.submit_many([()] * 3), cancel_itself.submit()
        q.work({how}, until_idle=True)
        print(jobs.results()[-1], job.state)
    """) == "cancelled\n[3, 1] cancelled\n"


def test_a_job_that_exits_does_not_end_the_loop(memory):
    @memory.task
    async def task(leave):
        return sys.exit(2) if leave else "fine"

    jobs = task.submit(True), task.submit(False)
    memory.work(until_idle=True)
    assert jobs[0].state == "failed" and jobs[1].result() == "fine"


@pytest.mark.parametrize("started", [False, True])
def test_an_async_job_may_block_on_another(memory, started):
    begun, go = [], []

    @memory.task
    async def child():
        begun.append(dtss.current().job)
        while not go:
            await asyncio.sleep(0.001)
        return "child"

    @memory.task
    async def parent():
        job = child.submit()
        while started and not begun:
            await asyncio.sleep(0.001)
        go.append(1)
        result = job.result(timeout=30)
        await asyncio.sleep(0)
        return result

    job = parent.submit()
    memory.work(threads=2, until_idle=True)
    assert job.result() == "child"


def test_a_blocking_job_does_not_wait_for_slots_of_jobs_that_it_has_frozen(memory, monkeypatch):
    """The sleeper takes the lent slot, and cannot end before the blocker has resumed."""
    monkeypatch.setattr(dtss._slots, "RESERVE_S", 0.01)
    resumed = []
    never = memory.task(name="never", delay=3600)(lambda: None).submit()

    @memory.task
    async def blocker():
        with pytest.raises(dtss.Failed):
            never.result(timeout=10)
        resumed.append(1)

    @memory.task
    async def sleeper():
        never.cancel()
        for _ in range(1000):
            if resumed:
                return True
            await asyncio.sleep(0.01)

    jobs = blocker.submit(), sleeper.submit()
    memory.work(until_idle=True)
    assert [job.result() for job in jobs] == [None, True]


def test_a_stop_is_noticed_after_a_signal_delays_the_wait(place):
    place.write("app.py", APP)
    assert place.run("""
        import signal, threading, time
        from dtss import _loop
        stop = threading.Event()

        def outlast_the_poll(number, frame):
            time.sleep(2 * _loop.POLL_S)
            stop.set()

        async def job():
            signal.setitimer(signal.ITIMER_REAL, _loop.POLL_S / 2)
            try:
                await asyncio.sleep(20)
            except asyncio.CancelledError:
                return "cancelled"

        signal.signal(signal.SIGALRM, outlast_the_poll)
        print(_loop.run(job(), 1, stop.is_set))
    """) == "cancelled\n"


def test_a_worker_with_threads_enforces_the_timeout_of_an_async_task(any_store):
    @any_store.task(name="nap", timeout=30)
    async def nap(seconds):
        return await asyncio.sleep(seconds, "awake")

    slow, quick = nap.options(timeout=0.2).submit(3600), nap.submit(0)
    any_store.work(threads=2, until_idle=True)
    with pytest.raises(dtss.Failed) as failed:
        slow.result(0)
    assert (failed.value.reason, quick.result(0)) == ("timeout", "awake")


def test_an_await_watches_again_after_a_restart(server, monkeypatch):
    q = dtss.open(server.address)
    job, wait, wakeups = q.task(name="idle")(lambda: None).submit(), asyncio.wait, []
    steps = [lambda: (server.kill(), server.start()), job.cancel]

    async def step_and_wait(futures, timeout):
        assert not futures[0].done()
        steps.pop(0)()
        wakeups.append(len((await wait(futures, timeout=30))[0]))

    monkeypatch.setattr(asyncio, "wait", step_and_wait)
    with pytest.raises(dtss.Error, match="cancelled"):
        asyncio.run(job._wait())
    q.close()
    assert wakeups == [1, 1]
