# SPDX-License-Identifier: MIT
"""What a job prints and logs goes to its own log, whichever worker runs it."""
import asyncio
import re
import sys
from unittest import mock

import pytest

import dtss

pytest_plugins = ["dtss.testing"]

CROWD = """
    import asyncio, logging, os, threading, time
    from concurrent.futures import ThreadPoolExecutor
    import dtss
    q = dtss.open("jobs.db")
    log, pool, barrier, arrived = logging.getLogger("app"), ThreadPoolExecutor(3), threading.Barrier(64), []

    def say(name, where):
        print(name, where)
        log.warning("%s %s", name, where)

    @q.task
    def in_thread(name):
        for _ in range(3):
            barrier.wait(30)
            say(name, "loop")
        pool.submit(say, name, "pool").result()

    @q.task
    async def in_task(name):
        async def branch():
            say(name, "task")

        arrived.append(name)
        while len(arrived) < 64:
            await asyncio.sleep(0.01)
        for _ in range(3):
            await asyncio.sleep(0)
            say(name, "loop")
        await asyncio.create_task(branch())
        await asyncio.to_thread(say, name, "thread")
        await asyncio.get_running_loop().run_in_executor(pool, say, name, "pool")
"""


@pytest.mark.parametrize("task, others", [("in_thread", ["pool"]), ("in_task", ["task", "thread", "pool"])])
def test_each_line_of_64_concurrent_jobs_is_in_its_own_log(place, on_file, task, others):
    place.write("app.py", CROWD)
    place.run(f"{task}.submit_many([(f'job{{number}}',) for number in range(1, 65)])")
    worker = place.begin("-m", "dtss", "work", "app:q", "--threads=64", "--until-idle")
    out, err = worker.communicate(timeout=60)
    places = ["loop"] * 3 + others
    for number in range(1, 65):
        lines, job = "".join(f"job{number} {where}\n" for where in places), on_file.job(number)
        assert (job.logs("stdout"), job.logs("stderr")) == (lines, lines)
    assert out.count("job") == err.count("job") == 64 * len(places)


def test_the_traceback_follows_the_lines_once(talkers):
    job = talkers.run.submit(r"print('out é\0', end=''); sys.stderr.write('open'); 1 / 0")
    with pytest.raises(dtss.Failed):
        job.result(30)
    assert job.logs().startswith("out é\\x00\nopen\nTraceback") and job.logs().count("ZeroDivisionError") == 1
    assert asyncio.run(job.alogs("stdout")) == "out é\\x00"
    with pytest.raises(ValueError, match="stream='both'"):
        job.logs("both")


@pytest.mark.parametrize("task", ["flow", "aflow"])
def test_a_replay_stores_each_line_once(talkers, place, task):
    job = getattr(talkers, task).submit()
    place.until(lambda: job.info().reason == "awaiting_message")
    job.send("go", "end")
    job.result(30)
    assert job.logs("stdout") == "start\nstep\nslept\nend\n"
    assert re.findall(r"(?m)\w+$", job.logs("stderr")) == ["start", "step", "slept", "end"]


def test_a_job_that_logs_and_snoozes_5000_times_succeeds(memory):
    runs = iter(range(5001))

    @memory.task(name="poll")
    def poll():
        print(number := next(runs))
        if number < 5000:
            raise dtss.Snooze(0)

    job = poll.submit()
    memory.work(until_idle=True)
    assert job.state == "succeeded" and job.logs().split() == list(map(str, range(5001)))


SETUPS = {
    "nothing": ("", "b\n", "b\n"),
    "basic": ("logging.basicConfig(level='INFO', format='>%(message)s')", ">a\n>b\n", ">a\n>b\n"),
    "twice": ("log.addHandler(logging.StreamHandler()); logging.basicConfig()", "b\n", "b\nWARNING:app:b\n"),
    "file": ("logging.basicConfig(filename='file')", "WARNING:app:b\n", ""),
    "private": ("logging.config.dictConfig({'version': 1, 'handlers': {'null': {'class': 'logging.NullHandler'}}, "
                "'loggers': {'app': {'handlers': ['null'], 'propagate': False, 'level': 'INFO'}}})",
                "INFO:app:a\nWARNING:app:b\n", ""),
    "queue": ("log.addHandler(logging.handlers.QueueHandler(queue.Queue()))", "b\n", ""),
    "redacted": ("logging.basicConfig(filename='file', format='%(levelname)s ***')", "WARNING ***\n", ""),
    "filtered": ("logging.basicConfig(filename='file', level='INFO'); "
                 "logging.root.handlers[0].addFilter(lambda record: record.msg != 'b')", "INFO:app:a\n", ""),
    "level": ("logging.basicConfig(level='INFO'); logging.root.handlers[0].setLevel('WARNING')",
              "WARNING:app:b\n", "WARNING:app:b\n"),
}


@pytest.mark.parametrize("setup, stored, printed", SETUPS.values(), ids=SETUPS)
def test_a_record_is_stored_once_however_the_job_configures_logging(place, setup, stored, printed):
    place.write("app.py", f"""
        import logging, logging.config, logging.handlers, queue
        import dtss
        q, log = dtss.open(), logging.getLogger("app")

        @q.task
        def speak():
            assert not logging.root.handlers and logging.root.level == logging.WARNING
            {setup}
            log.info("a")
            log.warning("b")
    """)
    program = place.begin("-c", "from app import *; j = speak.submit(); q.work(until_idle=True); print(repr(j.logs()))")
    out, err = program.communicate(timeout=60)
    assert out == repr(stored) + "\n"
    assert "".join(line for line in err.splitlines(True) if "succeeded in" not in line) == printed


def test_awkward_records_and_streams_do_not_fail_the_job(place):
    assert place.run(r"""
        import contextlib, io, logging, warnings
        warnings.simplefilter("ignore", DeprecationWarning)  # about fork() in a process with threads

        class Broken:
            def __str__(self):
                raise ValueError

        class Caller(logging.Handler):
            def emit(self, record):
                frame = sys._getframe(1)
                while frame.f_code.co_filename == logging.__file__:
                    frame = frame.f_back
                assert frame.f_code.co_name == "speak"

        class Forward:
            def write(self, text):
                return sys.__stderr__.write(text)

            def flush(self):
                pass

        log = logging.getLogger("app")
        log.addHandler(Caller())
        sys.stdout = Forward()

        @q.task(name="speak")
        def speak():
            log.warning("%s", Broken())
            log.warning("\udcff")
            with contextlib.redirect_stdout(io.StringIO()):
                print("private")
            print("once")
            if not os.fork():
                print("child")
                os._exit(0)
            os.wait()

        job = speak.submit()
        q.work(until_idle=True)
        job.result()
        sys.__stdout__.write(job.logs())
    """) == "once\nWARNING:app:\\udcff\n"


@pytest.mark.parametrize("mode", ["threads", "processes"])
def test_a_thread_that_outlives_its_job_writes_to_no_other_log(place, mode):
    assert place.run(f"""
        import contextvars, threading
        go, threads = threading.Event(), []

        def start(*call):
            threads.append(threading.Thread(target=call[0], args=call[1:]))
            threads[-1].start()

        def late():
            go.wait()
            print("late", file=sys.stderr)

        @q.task(name="first")
        def first():
            start(late)
            start(contextvars.copy_context().run, late)

        @q.task(name="second")
        def second():
            go.set()
            start(sys.stderr.write, "plain ")
            threads[-1].join()
            start(contextvars.copy_context().run, sys.stderr.write, "with context")
            for thread in threads:
                thread.join()

        jobs = [first.submit(), second.submit()]
        q.work({mode}=1, until_idle=True)
        print([job.logs() for job in jobs])
    """) == ("['', 'with context']\n" if mode == "threads" else "['', 'plain with context']\n")


@pytest.mark.parametrize("mode", ["--threads=1", "--processes=1"])
def test_no_logs_keeps_only_the_traceback_and_the_values(place, on_file, mode):
    place.write("app.py", """
        import logging, dtss
        q = dtss.open("jobs.db")

        @q.task
        def speak(word):
            print(word), logging.warning(word), dtss.emit(word)
            raise ValueError
    """)
    place.run("speak.submit('secret')")
    out, err = place.begin("-m", "dtss", "work", "app:q", mode, "--no-logs", "--until-idle").communicate(timeout=60)
    assert "secret" in out and "secret" in err
    job = on_file.job(1)
    assert job.logs().startswith("Traceback") and "secret" not in job.logs()
    assert [event.value for event in job.stream()] == ["secret"]


@pytest.mark.parametrize("mode", ["threads", "processes"])
def test_the_token_is_masked_and_a_reader_is_refused(place, on_file, mode):
    assert on_file.jobs() == []  # This keeps the scheduler running.
    worker, reader = (place.dtss("token", "create", role, "--role", role).strip() for role in ("worker", "reader"))
    job = on_file.task(name="leak")(lambda: None).submit()
    assert worker in place.run(f"""
        q = dtss.open("jobs.db", token={worker!r})

        @q.task(name="leak")
        def leak():
            print(q.token[:9], q.token[9:], sep="")
            raise ValueError(q.token)

        import threading
        threading.Thread(target=lambda: [dtss.open("jobs.db").job(1)._finished(30), os.kill(os.getpid(), 15)]).start()
        q.work({mode}=1)
    """)
    assert job.logs().startswith("***\nTraceback") and job.logs().endswith("ValueError: ***\n")
    other = dtss.open("jobs.db", token=reader)
    try:
        assert other.job(job.id).state == "failed"
        for read in dtss.Job.logs, lambda job: next(job.stream()):
            with pytest.raises(dtss.Refused, match="permission denied.*payload"):
                read(other.job(job.id))
    finally:
        other.close()


def test_the_fixture_captures_and_leaves_the_output_to_the_test(dtss_inline, memory, capsys):
    inner = memory.task(name="inner")(lambda: print("inner"))

    @memory.task(name="outer")
    def outer():
        print("before")
        inner.submit()
        print("after")

    job = outer.submit()
    assert (job.logs(), memory.job(job.id + 1).logs()) == ("before\nafter\n", "inner\n")
    assert capsys.readouterr().out == "before\ninner\nafter\n"
    with mock.patch("sys.stdout"):
        inner.submit()
        sys.stdout.write.assert_any_call("inner")
