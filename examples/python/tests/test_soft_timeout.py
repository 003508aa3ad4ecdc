# SPDX-License-Identifier: MIT
"""A job gets its SoftTimeout wherever the limit passes, and can go on using the queue."""
import dataclasses
import os
import sqlite3
import sys
import textwrap
import uuid

import pytest

import dtss
from harness import Scheduler

# A child starts with the worker's signals blocked, so that expire() decides where they arrive, even on a busy machine.
PRELUDE = """
    import dataclasses, logging, signal, threading
    SIGNALS = {signal.SIGURG, signal.SIGTERM}
    q.on_start(lambda: signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS))

    def await_limit():
        while not signal.sigpending() & SIGNALS:
            time.sleep(0.005)

    def expire():
        await_limit()
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)

    def check(function):
        "Print the result of a job that calls the function, and then uses the queue."
        @q.task(soft_timeout=0.001, timeout=30, name="soft")
        def soft():
            try:
                outcome = function()
            except dtss.SoftTimeout:
                outcome = "SoftTimeout"
            return [outcome, add.submit(1, 2).result()]

        job = soft.submit()
        q.work(processes=1, until_idle=True)
        print(*job.result())

    @dataclasses.dataclass
    class Slow:
        value: int

        def __post_init__(self):
            if pending:
                pending.pop()()

    pending = []

    def armed(value):
        "Let the limit pass when the package next converts a Slow."
        pending.append(expire)
        return value

    @q.task(name="echo")
    def echo(value: Slow) -> Slow:
        return value

    def forever(*arguments):
        expire()
        time.sleep(60)
"""

PLACES = {
    "argument": "check(lambda: echo.submit(armed(Slow(1))).id)",
    "result": "check(lambda: armed(echo.submit(Slow(1))).result().value)",
    "result_as": "check(lambda: armed(echo.submit(Slow(1))).result_as(Slow).value)",
    "log": """
        class Text:
            def __str__(self):
                expire()
                return "text"
        check(lambda: logging.warning(Text()))
    """,
    "hook": """
        q.on_submit(lambda call: call.args == (5,) and forever())
        check(lambda: add.submit(5).id)
    """,
    "generator": "check(lambda: len(add.submit_many(map(forever, [1]))))",
    "computation": """
        def compute():
            threading.Timer(0.1, expire).start()
            while True:
                pass
        check(compute)
    """,
    "step": "check(q.step(forever, name='forever'))",
    "direct_call": "check(q.task(forever, name='forever'))",
    "middleware": """
        q.around(lambda call, proceed: proceed())
        check(forever)
    """,
}


def run(place, program):
    if "libasan" in os.environ.get("LD_PRELOAD", ""):  # pytest_runtest_setup() does not see the fork in PRELUDE.
        pytest.skip("forks, which is not safe under AddressSanitizer")
    return place.run(textwrap.dedent(PRELUDE) + textwrap.dedent(program))


@pytest.mark.parametrize("where", PLACES)
def test_the_job_gets_its_soft_timeout(place, where):
    assert run(place, PLACES[where]) == "SoftTimeout 3\n"


@pytest.mark.parametrize("wait", ["jobs[0].result()", "jobs.results()", "list(jobs.follow())"])
def test_a_soft_timeout_ends_a_wait(place, wait):
    assert run(place, f"""
        @q.task(remote=True, name="absent")
        def absent():
            pass

        def wait():
            jobs = absent.submit_many([()])
            threading.Timer(0.1, expire).start()  # Python runs the handler in the main thread.
            {wait}
        check(wait)
    """) == "SoftTimeout 3\n"


def test_a_soft_timeout_ends_a_request_without_a_response(place):
    server = Scheduler("sqlite:s.db", "", "--open-loopback", site=place, program=os.environ["DTSSD"])
    assert run(place, f"""
        other = dtss.open({server.link!r})
        task = other.task(name="task")(lambda value: None)

        def submit():
            task.submit(1)
            os.kill({server.process.pid}, signal.SIGSTOP)
            try:
                task.options(priority=lambda: expire() or 0).submit(2)
            finally:
                os.kill({server.process.pid}, signal.SIGCONT)
                print(task.submit(3).state, flush=True)
        check(submit)
    """) == "ready\nSoftTimeout 3\n"


@dataclasses.dataclass
class Order:
    id: uuid.UUID


@pytest.mark.parametrize("call", ["submit", "convert", "transaction", "result"])
def test_a_signal_at_any_line_of_a_call_raises_once_and_leaves_the_queue_usable(on_file, call):
    from dtss import _interrupt, _safe_points

    @on_file.task(name="echo")
    def echo(value: Order) -> Order:
        return value

    plain, order = on_file.task(name="plain")(lambda value: None), Order(uuid.uuid4())
    finished, tx = echo.submit(order), sqlite3.connect("app.db")
    on_file.work(until_idle=True)
    function = {"submit": lambda: plain.submit([1]), "convert": lambda: echo.options(unique=True).submit(order),
                "transaction": lambda: plain.submit(1, tx=tx), "result": finished.result}[call]
    function()

    def expire(frame):
        raise dtss.SoftTimeout()

    def trace(frame, event, argument):
        """Stand in for the signal handler at the first line of the package that has not had its turn."""
        line = frame.f_code, frame.f_lineno
        if event == "line" and not reached and line not in seen and frame.f_globals["__name__"].startswith("dtss."):
            seen.add(line)
            reached.append(line)
            _safe_points.when_safe(expire, frame)
        return trace

    seen = set()
    while True:
        reached = []
        sys.settrace(trace)
        try:
            _safe_points.interruptible(function)
            break
        except dtss.SoftTimeout:
            pass
        finally:
            sys.settrace(None)
        assert sys.getprofile() is None and _interrupt._until.get() is None, reached
    assert not reached and len(seen) > 30
    tx.commit()
    job = echo.submit(order)
    on_file.work(until_idle=True)
    assert job.result() == order


def test_a_soft_timeout_is_no_shutdown_for_a_job_with_its_own_handler(place):
    assert run(place, """
        def work():
            heard = []
            signal.signal(signal.SIGTERM, lambda *arguments: heard.append("shutdown"))
            expire()
            while not heard:
                time.sleep(0.01)
            return heard[0]
        check(work)
    """) == "SoftTimeout 3\n"


def test_the_signal_leaves_a_second_of_quiet(place):
    """psycopg 3 runs handlers only after a wait that no signal has disturbed."""
    assert run(place, """
        def count():
            numbers = [signal.sigwait(SIGNALS) for _ in range(3)]
            return numbers == [signal.SIGURG] * 3 and time.monotonic() - start >= 2

        start = time.monotonic()
        check(count)
    """) == "True 3\n"


def test_other_tasks_keep_the_handler_of_the_program(place):
    assert place.run("""
        import signal
        signal.signal(signal.SIGURG, print)
        is_own = lambda: signal.getsignal(signal.SIGURG) is print
        jobs = [q.task(soft_timeout=limit, name=f"task{limit}")(is_own).submit() for limit in (60, None)]
        q.work(processes=1, until_idle=True)
        print(*(job.result() for job in jobs))
    """) == "False True\n"
