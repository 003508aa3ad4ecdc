# SPDX-License-Identifier: MIT
"""Common ways to write and run a Python application. make check-values runs this on other Pythons."""
import asyncio
import functools
import os
import socket
import subprocess
import sys
import threading

import pytest

import dtss

pytest_plugins = ["dtss.testing"]


@pytest.mark.parametrize("hook, warnings", [("", 1), ("q.on_start(client.close)", 0)])
def test_a_connection_that_the_children_share_is_reported_once(place, hook, warnings):
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        place.write("app.py", f"""
            import socket, dtss
            q = dtss.open("jobs.db")
            client, pair = socket.create_connection({address}), socket.socketpair()
            socket.setdefaulttimeout(30)
            {hook}
            q.task(name="nothing")(lambda: None).submit_many([()] * 3)
            q.work(processes=2, max_jobs=1, until_idle=True)
            print(__import__("os").get_blocking(client.fileno()))
        """)
        out, err = place.begin("app.py").communicate(timeout=60)
    assert (out, len(err.splitlines())) == ("True\n", warnings), err
    assert err.count("share the connection to %s:%d, so" % address) == err.count("@q.on_start") == warnings


def test_children_keep_an_in_memory_database_and_the_link_to_a_scheduler(place, server, python_with):
    place.write("app.py", f"""
        import dtss, sqlalchemy
        q = dtss.open("{server.address}")
        engine = sqlalchemy.create_engine("sqlite://", future=True, poolclass=sqlalchemy.pool.StaticPool,
                                          connect_args=dict(check_same_thread=False))
        with engine.begin() as db:
            db.exec_driver_sql("CREATE TABLE t AS SELECT 7")
        job = q.task(name="read")(lambda: engine.connect().exec_driver_sql("SELECT * FROM t").scalar()).submit()
        q.work(processes=1, until_idle=True)
        print(job.result())
    """)
    done = subprocess.run([python_with("sqlalchemy"), "app.py"], capture_output=True, text=True, timeout=60)
    assert (done.stdout, done.stderr) == ("7\n", "")


def test_the_inline_fixture_can_run_hooks(dtss_inline):
    q, events = dtss.open(), []

    @q.on_start
    async def load():
        events.append(asyncio.get_running_loop())

    @q.task
    async def predict():
        return events == [asyncio.get_running_loop()]

    q.on_stop(events.clear)
    assert not predict.submit().result()
    dtss_inline.hooks = True
    assert predict.submit().result() and predict.submit().result()
    dtss_inline.close()
    assert not events


def test_cancelling_a_finished_job_says_so(any_store):
    job = any_store.task(name="nothing")(lambda: None).submit()
    any_store.work(until_idle=True)
    with pytest.raises(dtss.Refused, match="job 1 has already finished") as refused:
        job.cancel()
    assert refused.value.reason == "task_finished"


def test_an_interactive_session_can_define_a_task_again(place):
    cell = ('@q.step(name="part")\ndef part(): return {0}\n\n'
            '@q.every("0 {0} 1 1 *")\n@q.task(name="whole")\ndef whole(): return part()\n\n')
    session = ("import dtss; q = dtss.open()\n" + cell.format(1) + cell.format(2)
               + "job = whole.submit(); q.work(until_idle=True); print(job.result(), q.schedules)\n"
               + '@q.task(name="whole")\ndef other(): pass\n\n')
    done = subprocess.run([sys.executable, "-i"], input=session, capture_output=True, text=True, timeout=60)
    assert done.stdout == "2 {'whole': '0 2 1 1 *'}\n" and done.stderr.count("Error: ") == 1, done.stderr
    assert "whole: a task with this name is already registered" in done.stderr


def test_errors_about_decorators_say_what_to_write(memory):
    def inject(function):
        def wrapper(*args, **kwargs):
            return function(*args, session="db", **kwargs)
        return wrapper

    def first(session, id): ...
    def last(id, session=None): return [id, session]

    memory.task(inject(first))
    with pytest.raises(dtss.Error, match="use @functools.wraps"):
        memory.task(inject(last))
    with pytest.raises(TypeError, match="make it the last parameter, give it a default"):
        memory.task(functools.wraps(first)(inject(first))).submit(1)
    job = memory.task(functools.wraps(last)(inject(last))).submit(1)
    memory.work(until_idle=True)
    assert job.result() == [1, "db"]


def test_a_timeout_does_not_claim_to_have_stopped_a_thread(memory, caplog):
    release = threading.Event()

    @memory.task(timeout=0.2)
    async def slow():
        await asyncio.get_running_loop().run_in_executor(None, release.wait)

    slow.submit()
    memory.work(until_idle=True)
    release.set()
    assert "asyncio.to_thread() runs to its end" in caplog.text and "has stopped" not in caplog.text


@pytest.mark.parametrize("how", ["threads=1", "processes=1"])
def test_a_worker_that_is_pid_1_reaps_only_orphans(place, how):
    unshare = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if "libasan" in os.environ.get("LD_PRELOAD", "") or subprocess.run(["env", *unshare, "true"]).returncode:
        pytest.skip("needs PID namespaces, and no sanitizer")
    place.write("app.py", f"""
        import os, subprocess, time, dtss
        q = dtss.open("jobs.db")
        earlier = subprocess.Popen("exit 4", shell=True)

        @q.task
        def run():
            own = subprocess.Popen("exit 3", shell=True)
            os.waitid(os.P_PID, own.pid, os.WEXITED | os.WNOWAIT)
            orphan, until = int(subprocess.check_output("sleep 0.1 & echo $!", shell=True)), time.monotonic() + 20
            while os.path.exists(f"/proc/{{orphan}}"):
                assert time.monotonic() < until, "the orphan is still there"
                time.sleep(0.01)
            return own.wait()

        job = run.submit()
        q.work({how}, until_idle=True)
        print(job.result(), earlier.wait())
    """)
    assert subprocess.check_output([*unshare, sys.executable, "app.py"], text=True, timeout=60) == "3 4\n"


def test_a_shared_pool_does_not_belong_to_the_job_that_started_it(place, monkeypatch):
    monkeypatch.setenv("PYTHON_THREAD_INHERIT_CONTEXT", "1")  # This makes Python 3.14 act like its free-threaded build.
    assert place.run("""
        import concurrent.futures, contextvars, threading
        pool, started, finished = concurrent.futures.ThreadPoolExecutor(1), threading.Event(), threading.Event()
        whose = q.step(name="whose", key=lambda name: "same")(lambda name: name)

        @q.task(name="ask")
        def ask(name):
            name == "first" or started.wait()
            answer = pool.submit(whose, name).result()
            job = pool.submit(contextvars.copy_context().run, dtss.current).result().job
            started.set()
            finished.wait() if name == "first" else finished.set()
            return f"{answer} {job}"

        jobs = ask.submit_many([("first",), ("second",)])
        q.work(2, until_idle=True)
        print(*jobs.results())
    """) == "first 1 second 2\n"
