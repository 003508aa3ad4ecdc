# SPDX-License-Identifier: MIT
"""submit() gives up after submit_timeout, and waits do not block gevent."""
import pickle
import socket
import sqlite3
import subprocess
import time
from contextlib import ExitStack, closing
from datetime import timedelta

import pytest

import dtss


@pytest.fixture
def task_of():
    """Close the queues, which would keep trying to connect, and reach another test's server on a reused port."""
    with ExitStack() as queues:
        def define(address, timeout=timedelta(milliseconds=300)):
            q = queues.enter_context(closing(dtss.open(address, submit_timeout=timeout)))
            return q.task(name="nothing")(lambda n=0: None)
        yield define


def unavailable(call):
    start = time.monotonic()
    with pytest.raises(dtss.Unavailable) as raised:
        call()
    assert time.monotonic() - start < 10
    return pickle.loads(pickle.dumps(raised.value))


def test_a_job_that_was_not_sent_is_never_submitted(server, task_of):
    task = task_of(server.address, 30)
    task.submit(1)
    server.kill()
    task.queue.submit_timeout = 0.3
    unavailable(task.submit)  # This request may be sent before the client has noticed the closed connection.
    for call in lambda: task.submit(2), lambda: task.submit_many([(2,), (2,)]), task_of(server.address).submit:
        error = unavailable(call)
        assert not error.maybe_accepted
        assert str(error).startswith(f"cannot connect to {server.address}") and str(error).endswith("not submitted")
    server.launch()
    task.queue.submit_timeout = 30
    task.submit(3)
    assert [job.payload for job in task.queue.jobs()] == [b'{"n":3}', b'{"n":1}']


def test_a_job_that_was_sent_may_have_been_accepted(server, task_of):
    task = task_of(server.address, 30).options(key="once")
    task.queue.jobs()
    server.freeze()
    task.queue.submit_timeout = 0.3
    error = unavailable(task.submit)
    assert error.maybe_accepted and "may have been accepted" in str(error)
    server.thaw()
    task.queue.submit_timeout = 30
    assert [task.submit().id] == [job.id for job in task.queue.jobs()]


def test_the_timeout_covers_the_first_connection(tmp_path, task_of):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        task = task_of(f"dtss://127.0.0.1:{silent.getsockname()[1]}")
        assert not unavailable(task.submit).maybe_accepted
        assert not unavailable(task.options(tx=sqlite3.connect(tmp_path / "app.db")).submit).maybe_accepted


@pytest.mark.parametrize("timeout", [0, -1, None, "10", timedelta(0)])
def test_a_bad_timeout_is_rejected(timeout):
    with pytest.raises(ValueError, match="submit_timeout=.*expected a timedelta or a number of seconds"):
        dtss.open(submit_timeout=timeout)


def test_waits_let_other_greenlets_run(place, python_with):
    """The package is imported before the patches, as with gunicorn --preload."""
    place.write("green.py", """
        from app import *
        import gevent.monkey
        gevent.monkey.patch_all()
        import subprocess
        jobs = [each.get() for each in [gevent.spawn(add.submit, n) for n in range(20)]]
        waits = [gevent.spawn(job.result) for job in jobs]
        for _ in range(200):  # A blocking wait would hold each turn for 20 times 0.25 s.
            gevent.sleep(0.001)
        try:
            jobs[0].result(0.05)
        except TimeoutError:
            print("timeout")
        subprocess.run([sys.executable, "-c", "import app; app.q.work(until_idle=True)"], check=True)
        print(sum(each.get() for each in waits))
    """)
    done = subprocess.run([python_with("gevent"), "green.py"], capture_output=True, text=True, timeout=60)
    assert (done.stdout, done.stderr) == ("timeout\n210\n", "")


def management_calls(task):
    """Return each call, and whether it changes something."""
    q = task.queue
    return [(lambda: q.schedule("s", "@yearly", task), True), (lambda: q.unschedule("s"), True),
            (q.workers, False), (q.jobs, False), (lambda: q.find_job("k"), False),
            (q.job(1).remove, False)]  # remove() reads the job first.


@pytest.mark.parametrize("outage", ["freeze", "kill"])
def test_management_calls_give_up(server, task_of, outage):
    task = task_of(server.address, 30)
    task.queue.jobs()
    getattr(server, outage)()
    task.queue.submit_timeout = 0.1
    for call, is_change in management_calls(task):
        error = unavailable(call)
        assert error.maybe_accepted == is_change == ("may still take effect" in str(error))
        assert "the job" not in str(error)
    (server.thaw if outage == "freeze" else server.launch)()
    task.queue.submit_timeout = 30
    assert task.queue.jobs() == []


def test_the_timeout_covers_the_first_connection_of_a_management_call(task_of):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for call, _ in management_calls(task_of(f"dtss://127.0.0.1:{silent.getsockname()[1]}", 0.1)):
            error = unavailable(call)
            assert not error.maybe_accepted and "the job" not in str(error)


@pytest.mark.parametrize("call", ["workers", "jobs"])
def test_a_refused_connection_keeps_its_error_code(call):
    """queues() reports the link's own error."""
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        with closing(dtss.open(f"dtss://127.0.0.1:{unused.getsockname()[1]}")) as q:
            with pytest.raises(dtss.Refused) as plain:
                q.queues()
            with pytest.raises(dtss.Unavailable) as bounded:
                getattr(q, call)()
    assert bounded.value.code == plain.value.code
