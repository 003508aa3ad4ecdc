# SPDX-License-Identifier: MIT
"""What is stored about a job's exception, and retrying the jobs that have failed."""
import asyncio
import builtins
import re
from pathlib import Path

import pytest

import dtss

PAGE = Path(__file__).parents[3] / "man/dtss_python_handlers.7"
RAISING = """
    import dtss
    q = dtss.open("jobs.db")

    @q.task
    def plain():
        {}["title"]

    @q.task
    async def awaited():
        {}["title"]

    @q.task
    def chained():
        try:
            {}["title"]
        except KeyError as error:
            raise dtss.Fatal("no title") from error

    @q.task
    def waiting():
        return q.job(1).result()
"""


@pytest.mark.parametrize("mode", ["threads=1", "processes=1"])
def test_a_traceback_starts_in_the_job(place, mode):
    place.write("app.py", RAISING)
    place.run(f"""
        for task in plain, awaited, chained, waiting:
            task.submit()
        q.work({mode}, until_idle=True)
    """)
    for job, name in enumerate(["plain", "awaited", "chained", "waiting"], 1):
        trace = place.dtss("logs", "--stderr", job)
        assert set(re.findall(r'Traceback .*\n  File ".*/(.*)", line \d+, in (.*)', trace)) == {("app.py", name)}


def fail(memory, function):
    job = memory.task(name="job")(function).submit()
    memory.work(until_idle=True)
    return job.info().error


def test_the_message_of_a_syntax_error_starts_with_its_type(memory):
    assert fail(memory, lambda: compile("1 +", "rule.txt", "eval")).startswith("SyntaxError: invalid syntax")


def test_a_long_chained_message_starts_with_the_last_exception(memory):
    def job():
        try:
            {}["title"]
        except KeyError as error:
            raise ValueError("bad document\n" + "ü" * 5000) from error

    assert re.match(r"ValueError: bad document\süü", fail(memory, job))


@pytest.mark.skipif(not hasattr(builtins, "ExceptionGroup"), reason="needs Python 3.11")
def test_the_message_of_a_group_names_its_first_member(memory):
    async def part():
        {}["title"]

    async def job():
        async with asyncio.TaskGroup() as group:
            group.create_task(part())

    assert re.fullmatch(r"ExceptionGroup: .*\(1 sub-exception\): KeyError: 'title'", fail(memory, job))


@pytest.fixture
def flaky():
    """Make a task that fails at its first call with each number, and records the later calls."""
    def define(q):
        @q.task(name="flaky")
        def task(number):
            if number not in seen:
                seen.add(number)
                raise KeyError(number)
            task.effects.append(number)

        seen, task.effects = set(), []
        return task

    return define


def test_the_loop_of_the_manual_repairs_each_job_once(any_store, flaky):
    q, task = any_store, flaky(any_store)
    loop, = re.findall(r"^(last = None\n.*?)^\.Ed", PAGE.read_text(), re.S | re.M)
    task.submit_many([(number,) for number in range(130)])
    for _ in range(2):
        q.work(until_idle=True)
        exec(loop, {"q": q})
    q.work(until_idle=True)
    assert sorted(task.effects) == list(range(130))


def test_jobs_are_selected_by_whether_they_were_retried(any_store, flaky):
    q, task = any_store, flaky(any_store)
    first, _ = task.submit(1), task.submit(2)
    q.work(until_idle=True)
    first.retry()
    assert [[job.id for job in q.jobs(state="failed", retried=each)] for each in (None, True, False)] == [
        [2, 1], [1], [2]]
    with pytest.raises(ValueError, match="retried='no': expected True, False or None"):
        q.jobs(retried="no")


def test_repeating_a_job_that_another_handle_has_repaired_is_refused(memory, flaky):
    task = flaky(memory)
    own, other = task.submit(1), task.submit(2)
    memory.work(until_idle=True)
    own.retry(), other.retry()
    memory.work(until_idle=True)
    own.retry()
    with pytest.raises(dtss.Refused, match="job 2 has already been retried, and has succeeded as job 4") as caught:
        memory.job(2).retry()
    assert caught.value.reason == "task_succeeded" and len(memory.jobs()) == 5
    assert memory.job(4).retry().id == 6
