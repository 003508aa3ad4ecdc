# SPDX-License-Identifier: MIT
"""Steps in an attempt that has to stop, and steps whose result cannot be stored."""
import asyncio
from decimal import Decimal
from typing import Any, List

import dtss
import pytest
from harness import until


def cancel_own_job(q: dtss.Queue) -> None:
    """Return once the worker knows of the cancellation. The job does not read `stopping`."""
    attempt: Any = dtss.current()
    q.job(attempt.job).cancel()
    until(attempt._must_stop)


@pytest.mark.parametrize("is_async", [False, True])
def test_only_a_cleanup_starts_after_a_cancellation(memory: dtss.Queue, is_async: bool) -> None:
    calls: List[Any] = []
    note = memory.step(name="note")(lambda what: calls.append(what))

    @memory.step
    async def anote(what: str) -> None:
        calls.append(what)

    def pay() -> None:
        note("reserve")
        cancel_own_job(memory)
        try:
            note("charge")
        except dtss.Stopped as stop:
            calls.append(stop.reason)
            raise
        finally:
            note("release")

    async def apay() -> None:
        await anote("reserve")
        cancel_own_job(memory)  # This blocks the loop, so the coroutine has not been cancelled yet.
        try:
            await anote("charge")
        except asyncio.CancelledError:
            calls.append("cancel")
            raise
        finally:
            await anote("release")

    job = memory.task(name="pay")(apay if is_async else pay).submit()
    memory.work(until_idle=True)
    assert (calls, job.state) == (["reserve", "cancel", "release"], "cancelled")


def test_no_step_starts_in_a_child_process_that_has_timed_out(place: Any) -> None:
    place.write("app.py", """
        import contextlib, pathlib, time
        import dtss
        q = dtss.open("jobs.db")

        @q.step
        def charge():
            pathlib.Path("charged").touch()

        @q.task(timeout=0.5)
        def pay():
            with contextlib.suppress(dtss.Stopped):
                time.sleep(60)
            charge()
    """)
    assert place.run("""
        job = pay.submit()
        q.work(processes=1, until_idle=True)
        print(job.state, pathlib.Path("charged").exists())
    """) == "failed False\n"


def test_a_step_starts_during_a_shutdown(place: Any) -> None:
    assert place.run("""
        import signal

        @q.step
        def charge():
            print("charged")

        @q.task(name="pay")
        def pay():
            os.kill(os.getpid(), signal.SIGTERM)
            while not dtss.current()._must_stop():
                time.sleep(0.01)
            charge()

        job = pay.submit()
        q.work(threads=1, stop_timeout=0)
        print(job.state)
    """) == "charged\nsucceeded\n"


def unannotated():  # type: ignore[no-untyped-def]
    return {"amount": Decimal("1.10")}


def mismatched() -> int:
    return Decimal("1.10")  # type: ignore[return-value]


def large() -> str:
    return "x" * 2 ** 21


@pytest.mark.parametrize("function, fix", [(unannotated, "annotate its return type"),
                                           (mismatched, "return its annotated type"), (large, "return less")])
def test_the_error_of_an_unstorable_result_says_that_the_step_has_run(memory: dtss.Queue, function: Any,
                                                                      fix: str) -> None:
    step = memory.step(name="charge" * 40)(function)
    job = memory.task(name="pay", retries=2)(lambda: step()).submit()
    memory.work(until_idle=True)
    assert job.info().attempts == 1
    assert f"has run, and a retry runs it again; {fix}" in str(job.info().error)
