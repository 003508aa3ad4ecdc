# SPDX-License-Identifier: MIT
"""The submissions of a job that was cancelled, and of a unique job that submits itself."""
import asyncio
import contextvars
import sqlite3
from contextlib import closing
from typing import Any, Callable, Iterator, List, Optional

import dtss
import pytest

IN_A_PROCESS = """
    import dtss, signal
    q = dtss.open("jobs.db")
    child = q.task(name="child", remote=True)(lambda: None)

    @q.task(name="parent")
    def parent():
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        q.job(dtss.current().job).cancel()
        try:
            child.submit()
        except dtss.Refused as error:
            print(error.reason)
        child.options(detach=True, key="cleanup").submit()
"""


@pytest.fixture(params=["memory", "on_file", "inline"])
def queue(request: Any) -> Iterator[dtss.Queue]:
    if request.param != "inline":
        yield request.getfixturevalue(request.param)
        return
    with closing(dtss.open(inline=True)) as inline:
        yield inline


def run(queue: dtss.Queue) -> None:
    if not queue._is_inline:
        queue.work(until_idle=True)


def cancel_own(queue: dtss.Queue) -> None:
    queue.job(dtss.current().job).cancel()


def refusal(submit: Callable[[], Any]) -> Optional[str]:
    try:
        submit()
    except dtss.Refused as error:
        return error.reason
    return None


def test_a_cancelled_job_submits_only_its_cleanup(queue: dtss.Queue) -> None:
    ran: List[str] = []
    reasons: List[Optional[str]] = []
    child = queue.task(name="child")(lambda what: ran.append(what))

    @queue.task(name="parent")
    def parent() -> None:
        child.options(key="k").submit("before")
        cancel_own(queue)
        reasons.append(refusal(lambda: child.submit("after")))
        reasons.append(refusal(lambda: child.submit_many([("a",), ("b",)])))
        reasons.append(refusal(lambda: child.options(key="k").submit("before")))
        child.options(detach=True).submit("cleanup")

    parent.submit()
    run(queue)
    assert reasons == ["submitter_cancelled", "submitter_cancelled", None]
    assert sorted(ran) == ["before", "cleanup"]


def test_a_cancelled_async_job_is_refused(queue: dtss.Queue) -> None:
    reasons: List[str] = []
    child = queue.task(name="child")(lambda: None)

    async def go_on() -> None:
        cancel_own(queue)
        try:
            await child.asubmit()
        except dtss.Refused as error:
            reasons.append(error.reason)

    @queue.task(name="parent")
    async def parent() -> None:
        rest = asyncio.ensure_future(go_on())
        try:
            await asyncio.shield(rest)
        finally:
            await rest

    parent.submit()
    run(queue)
    assert (reasons, list(queue.jobs(task="child"))) == (["submitter_cancelled"], [])


def test_a_cancelled_job_in_a_process_is_refused(place: Any, on_file: dtss.Queue) -> None:
    place.write("app.py", IN_A_PROCESS)
    on_file.task(name="parent", remote=True)(lambda: None).submit()
    place.begin("-m", "dtss", "work", "app:q", "--processes", "1")
    place.until(lambda: list(on_file.jobs(task="child")))
    assert [job.key for job in on_file.jobs(task="child")] == ["cleanup"]


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_work_that_outlives_its_job(any_store: dtss.Queue, is_cancelled: bool) -> None:
    contexts: List[contextvars.Context] = []
    child = any_store.task(name="child")(lambda: None)

    @any_store.task(name="parent")
    def parent() -> None:
        contexts.append(contextvars.copy_context())
        if is_cancelled:
            cancel_own(any_store)

    parent.submit()
    run(any_store)
    assert contexts[0].run(refusal, child.submit) == ("submitter_cancelled" if is_cancelled else None)
    assert len(list(any_store.jobs(task="child"))) == (not is_cancelled)


def test_a_job_is_no_submitter_in_another_store(memory: dtss.Queue, on_file: dtss.Queue) -> None:
    child = on_file.task(name="child")(lambda: None)
    on_file.task(name="namesake")(lambda: cancel_own(on_file)).submit()
    run(on_file)
    parent = memory.task(name="parent")(lambda: child.submit().id).submit()
    run(memory)
    assert (parent.id, parent.result(0)) == (1, 2)


def test_the_committed_row_of_a_cancelled_job_counts(on_file: dtss.Queue) -> None:
    jobs: List[dtss.Job[Any]] = []
    child = on_file.task(name="child")(lambda: "ran")

    @on_file.task(name="parent")
    def parent() -> None:
        cancel_own(on_file)
        with closing(sqlite3.connect("app.db")) as db, db:
            jobs.append(child.submit(tx=db))

    parent.submit()
    run(on_file)
    assert jobs[0].id
    run(on_file)
    assert jobs[0].result(0) == "ran"


def test_a_unique_job_cannot_submit_itself(queue: dtss.Queue) -> None:
    @queue.task(name="pages", unique=True, key="pages")
    def pages(page: int) -> None:
        pages.submit(page + 1)

    job = pages.submit(1)
    run(queue)
    with pytest.raises(dtss.Failed, match="submits itself.*dtss.Snooze"):
        job.result(0)


@pytest.mark.parametrize("key, reason", [("k", "submits_itself"), ("next", None)])
def test_a_unique_job_cannot_submit_itself_in_a_transaction(on_file: dtss.Queue, key: str,
                                                            reason: Optional[str]) -> None:
    @on_file.task(name="pages", unique=True, key="k")
    def pages(page: int) -> Optional[str]:
        with closing(sqlite3.connect("app.db")) as db:
            return refusal(lambda: pages.options(key=key).submit(page + 1, tx=db))

    job = pages.submit(1)
    run(on_file)
    assert job.result(0) == reason
