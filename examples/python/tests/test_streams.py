# SPDX-License-Identifier: MIT
"""dtss.emit() and Job.stream(), and the cancellation of the jobs that a durable job has started."""
import asyncio
import sqlite3
import sys
import threading
import time

import pytest

import dtss
import output_app

pytest_plugins = ["dtss.testing"]


def values(stream):
    return [event.value if event.kind == "value" else event.kind for event in stream]


async def collect(stream):
    return [event async for event in stream]


def test_a_reader_resumes_from_any_cursor_and_sees_one_restart(talkers):
    job = talkers.flaky.submit()
    events = list(job.stream(timeout=30))
    assert values(events) == ["try 1", "restart", "try 3"]
    for count, event in enumerate(events, 1):
        assert values(job.stream(event.cursor)) == values(events[count:])
        assert values(asyncio.run(collect(job.stream(event.cursor)))) == values(events[count:])
    assert job.logs("stdout") == "try 3\n"


def test_a_snooze_is_neither_a_restart_nor_muted(talkers):
    job = talkers.poll.submit()
    assert values(job.stream(timeout=30)) == ["polling"] * 2 and job.logs("stdout") == "polling\n" * 2


@pytest.mark.parametrize("task", ["flow", "aflow"])
def test_a_replay_emits_each_value_once(talkers, task):
    job = getattr(talkers, task).submit()
    stream = job.stream(timeout=30)
    events = [next(stream) for _ in range(3)]
    with pytest.raises(TimeoutError, match="emitted no value"):
        next(job.stream(events[-1].cursor, timeout=0.05))
    job.send("go", "end")
    assert values([*events, *stream]) == ["start", "step", "slept", "end"]


def test_values_are_checked_and_a_failure_ends_the_stream(talkers):
    for code, problem in ("dtss.emit(object())", "not a JSON value"), ("dtss.emit('x' * 65535)", "limit is 65536"):
        job = talkers.run.submit(r"dtss.emit({'é\n': [None, 1.5]}); " + code)
        assert values(job.stream(timeout=30)) == [{"é\n": [None, 1.5]}]
        with pytest.raises(dtss.Failed, match=problem):
            job.result()
    with pytest.raises(ValueError, match="cursor='x'"):
        job.stream("x")
    with pytest.raises(dtss.Refused, match="not found"):
        next(talkers.q.job(999).stream())
    with pytest.raises(dtss.Error, match="only in a job"):
        dtss.emit(1)


@pytest.mark.parametrize("inline", [False, True])
def test_a_full_stream_raises(inline):
    q = dtss.open(inline=inline)
    job = output_app.define(q).run.submit("while True: dtss.emit('x' * 65533)")
    q.work(until_idle=True)
    assert "16 MiB" in job.info().error and len(list(job.stream())) == 256
    q.close()


@pytest.mark.parametrize("task", ["relay", "arelay"])
def test_a_job_lends_its_only_slot_while_it_reads(talkers, task):
    assert getattr(talkers, task).submit().result(30) == [1, 2]


def test_async_readers_need_no_threads_and_can_be_cancelled(place, on_file):
    place.spawn(sys.executable, output_app.__file__, "threads")
    job = output_app.define(on_file).run.submit("dtss.emit(1); wait_for('go'); dtss.emit(2)")

    async def main():
        streams, threads = [job.stream() for _ in range(300)], threading.active_count()
        await asyncio.gather(*(stream.__anext__() for stream in streams))
        readers = [asyncio.ensure_future(collect(stream)) for stream in streams]
        while len(on_file._watches._futures) < len(streams):
            await asyncio.sleep(0.01)
        assert (await job.ainfo()).state == "running" and threading.active_count() - threads <= 32
        readers[0].cancel()
        place.write("go", "")
        return await asyncio.gather(collect(streams[0]), *readers[1:])

    assert list(map(values, asyncio.run(asyncio.wait_for(main(), 60)))) == [[2]] * 300


@pytest.mark.parametrize("server", [30000], indirect=True)
def test_readers_outlast_a_restart_of_the_scheduler(place, server):
    q = dtss.open(server.address)
    place.spawn(sys.executable, output_app.__file__, "threads", server.address)
    job = output_app.define(q).run.submit("dtss.emit(1); wait_for('go'); dtss.emit(2)")

    async def main():
        first, second = job.stream(timeout=60), job.stream(timeout=60)
        assert next(first).value == next(second).value == 1
        readers = asyncio.gather(asyncio.to_thread(list, first), collect(second))
        while not q._watches._futures:
            await asyncio.sleep(0.01)
        server.kill()
        place.write("go", "")
        server.start()
        return await readers

    assert list(map(values, asyncio.run(main()))) == [[2], [2]]
    q.close()


def test_the_ref_of_a_transactional_submit_has_a_stream(talkers):
    with sqlite3.connect("shop.db") as db:
        ref = talkers.run.submit("dtss.emit(1)", tx=db).ref
    db.close()
    assert values(asyncio.run(collect(talkers.q.job(ref).stream(timeout=30)))) == [1]
    assert values(talkers.q.job(ref).stream(timeout=30)) == [1]


@pytest.mark.parametrize("waits", [True, False], ids=["waiting", "finished"])
def test_a_cancellation_reaches_the_attached_descendants(talkers, place, waits):
    independent = talkers.plain.submit()
    job = talkers.tree.submit(waits)
    *attached, detached = map(talkers.q.job, next(job.stream(timeout=30)).value)
    if not waits:
        job.result(30)
    job.cancel()
    place.until(lambda: [each.info().reason for each in attached] == ["parent_cancelled"] * 3)
    assert job.state == ("cancelled" if waits else "succeeded")
    for survivor in detached, talkers.q.job(independent.result(30)):
        place.until(lambda: survivor.info().reason == "awaiting_message")
    if waits:
        job.retry()
        place.until(lambda: [each.info().reason for each in attached] == ["awaiting_message"] * 3)


def test_the_retry_of_a_cancelled_job_continues_its_descendants(talkers, place):
    job = talkers.fan.submit()
    children = [talkers.q.job(id) for id in next(job.stream(timeout=30)).value]
    job.cancel()
    assert [child.state for child in children] == ["cancelled"] * 2
    retry = job.retry()
    for child in children:
        child.send("go", child.id)
    assert retry.result(30) == children[0].id
    assert children[1].result(30) == children[1].id  # The parent never awaits this one.
    assert sorted(each.state for each in talkers.q.jobs(task="echo")) == ["cancelled"] * 2 + ["succeeded"] * 2


def test_the_fixture_cancels_the_job_of_a_late_row(dtss_inline, memory, place):
    app, refs = output_app.define(memory), []

    @memory.step(name="write")
    def write():
        with sqlite3.connect("shop.db") as db:
            refs.append(app.run.submit("dtss.emit(1)", tx=db).ref)
        db.close()

    @memory.task(name="parent", durable=True)
    def parent():
        write()
        dtss.receive("never")

    parent.submit().cancel()
    assert memory.job(refs[0]).info().reason == "parent_cancelled" and not list(memory.job(refs[0]).stream())


def test_emit_stops_a_cancelled_job_in_a_thread_and_allows_its_cleanup(memory):
    @memory.task
    def talk():
        try:
            while True:
                dtss.emit("token")
                time.sleep(0.01)
        except dtss.Stopped as stop:
            dtss.emit(stop.reason)
            raise

    job = talk.submit()
    worker = threading.Thread(target=memory.work, kwargs={"until_idle": True})
    worker.start()
    stream = job.stream(timeout=30)
    assert next(stream).value == "token"
    job.cancel()
    assert values(stream)[-1] == "cancel"
    worker.join(30)


@pytest.mark.parametrize("waits", [False, True], ids=["first run", "resumed"])
def test_a_job_that_a_shutdown_interrupts_restarts_its_stream(place, on_file, waits):
    place.write("app.py", f"""
        import os, time
        import dtss
        q = dtss.open("jobs.db")

        @q.task(durable=True)
        def talk():
            dtss.emit("begin")
            if {waits}:
                dtss.sleep(0.001)
            is_first = not os.path.exists("started")
            open("started", "w").close()
            while is_first and not dtss.current().stopping:
                time.sleep(0.01)
            if is_first:
                raise dtss.Stopped()
            dtss.emit("end")
    """)
    place.run("talk.submit()")
    worker = place.begin("-m", "dtss", "work", "app:q", "--stop-timeout=0.1")
    place.until((place.path / "started").exists)
    worker.terminate()
    worker.communicate(timeout=60)
    place.begin("-m", "dtss", "work", "app:q", "--until-idle").communicate(timeout=60)
    assert values(on_file.job(1).stream(timeout=30)) == ["begin", "restart", "begin", "end"]
