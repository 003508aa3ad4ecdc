# SPDX-License-Identifier: MIT
"""Jobs as arguments of other jobs."""
import math
import sqlite3
from datetime import date
from pathlib import Path
from urllib.parse import unquote_to_bytes

import pytest

import dtss
from dtss import _inputs
from dtss.testing import dtss_inline  # noqa: F401


def test_a_job_is_replaced_by_its_result_and_a_list_gives_fan_in(any_store):
    square = any_store.task(name="square")(lambda x: x * x)
    nothing = any_store.task(name="nothing")(lambda: None)

    @any_store.task
    async def report(values, extra, *more):
        return [sum(values), extra, list(more)]

    first = square.submit(2)
    job = report.submit(square.submit_many((n,) for n in range(4)), {"twice": [first, first], "text": '{"$job":1}'},
                        square.submit(first), nothing.submit())
    assert job.state == "blocked"
    any_store.work(threads=2, until_idle=True)
    assert job.result(0) == [14, {"twice": [4, 4], "text": '{"$job":1}'}, [16, None]]


def test_a_failed_dependency_is_named_and_its_retry_is_used(any_store):
    problems = ["the database is down"]

    @any_store.task(name="fetch")
    def fetch():
        if problems:
            raise OSError(problems.pop())
        return 20

    increment = any_store.task(name="increment")(lambda x: x + 1)
    source = fetch.submit()
    last = increment.submit(increment.submit(source))
    any_store.work(until_idle=True)
    with pytest.raises(dtss.Failed) as failure:
        last.result()
    assert str(failure.value) == "job 3 skipped: its dependency job 1 (fetch) failed: OSError: the database is down"
    assert (failure.value.state, failure.value.dependency) == ("skipped", 1)
    source.retry()
    later = increment.submit(source)
    any_store.work(until_idle=True)
    assert (last.result(0), later.result(0)) == (22, 21)


def test_data_that_looks_like_a_reference_stays_data(any_store):
    echo = any_store.task(name="echo")(lambda value, other=None: value)
    secret = echo.submit("secret")
    data = echo.submit({"$job": secret.id})
    passed_on = echo.submit(data)
    with pytest.raises(dtss.Error, match="cannot also contain data"):
        echo.submit({"$job": 1}, secret)
    any_store.work(until_idle=True)
    assert data.result() == passed_on.result() == {"$job": 1}


def test_a_raw_task_gets_the_bytes_of_the_result(any_store):
    upper = any_store.task(name="upper", raw=True)(lambda data: data.upper())
    echo = any_store.task(name="echo")(lambda value: value)
    jobs = [upper.submit(upper.submit(b"\xff a")), upper.submit(echo.submit(["a"])), upper.submit(echo.submit(None))]
    with pytest.raises(dtss.Error, match="returns bytes, which only a raw task"):
        echo.submit(jobs[0])
    any_store.work(until_idle=True)
    assert [job.result() for job in jobs] == [b"\xff A", b'["A"]', b""]


def test_the_shared_vectors_of_results_in_payloads():
    lines = (Path(__file__).parents[2] / "go/testdata/splice.txt").read_text().splitlines()
    for line in (line for line in lines if not line.startswith("#")):
        payload, result, expected = (b"" if field == "%" else unquote_to_bytes(field) for field in line.split())
        assert _inputs._spliced(payload, {b"1": result}) == expected, line


@pytest.mark.parametrize("typed", [False, True])
def test_a_result_cannot_change_other_arguments(memory, typed):
    source = memory.task(name="source", raw=True)(lambda data: data)

    def plain(to, n):
        return [to, repr(n)]

    def annotated(to, n, day: date = date.min):
        return [to, repr(n)]

    send = memory.task(name="send")(annotated if typed else plain)
    results = {b'1,"to":"b"': '1,"to":"b"', b"hello \t": "hello \t", b"42\n": 42, b"[NaN]": [math.nan], b"": None}
    jobs = [send.submit("a", memory.job(source.submit(result).id)) for result in results]
    binary = send.submit("a", memory.job(source.submit(b"\xff").id))
    memory.work(until_idle=True)
    assert [job.result(0) for job in jobs] == [["a", repr(value)] for value in results.values()]
    assert binary.state == "failed"


def test_the_size_limit_counts_a_result_with_its_escapes():
    with pytest.raises(dtss.Fatal, match="exceed"):
        _inputs._spliced(b"[%s]" % b",".join([b'{"$job":1}'] * 2000), {b"1": bytes(10000)})


def test_jobs_that_cannot_be_arguments(on_file, memory):
    echo = on_file.task(name="echo")(lambda value: value)
    with pytest.raises(dtss.Error, match="job 1 is in another store"):
        echo.submit(memory.task(name="echo")(lambda: 1).submit())
    with pytest.raises(dtss.Error, match="argument value is not a JSON value"):
        echo.submit((echo.submit(1),))
    with sqlite3.connect("app.db") as db:
        with pytest.raises(dtss.Uncommitted, match="echo: a job that it depends on has no ID"):
            echo.submit(echo.submit(1, tx=db))
        job = echo.submit([echo.submit(2)], tx=db)
    on_file.work(until_idle=True)
    assert job.result() == [2]


def test_a_removed_dependency_fails_the_job_with_its_id(place, on_file):
    echo = on_file.task(name="echo", retries=3)(lambda value: value)
    job = echo.submit(echo.submit(1))
    on_file.work(until_idle=True)
    place.dtss("rm", "1")
    again = job.retry()
    on_file.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="cannot read the result of job 1, which is an argument"):
        again.result(0)


def test_a_job_whose_retry_was_removed_does_not_count_as_failed(place, on_file):
    job = on_file.task(name="pay")(lambda: "paid").submit()
    job.cancel()
    retry = job.retry()
    on_file.work(until_idle=True)
    assert job.result(0) == "paid"
    place.dtss("rm", str(retry.id))
    with pytest.raises(dtss.Refused, match="which has been removed"):
        on_file.job(job.id).result(0)


def test_the_failed_original_of_a_retried_dependency_can_be_removed(place, on_file):
    values = [7, None, None]
    fetch = on_file.task(name="fetch")(lambda: values.pop() + 0)
    source = fetch.submit()
    job = on_file.task(name="echo", queue="later")(lambda value: value).submit(source)
    for _ in range(2):
        on_file.work(until_idle=True, queues=["default"])
        source.retry()
    place.dtss("rm", "1")
    on_file.work(until_idle=True)
    assert job.result(0) == 7


def test_an_argument_comes_from_the_newest_successful_try(place, on_file):
    values = [None, 2, 1]
    source = on_file.task(name="fetch")(lambda: values.pop() + 0).submit()
    echo = on_file.task(name="echo")(lambda value: value)
    on_file.work(until_idle=True)
    for id in (1, 2):
        on_file.job(id).retry()
        on_file.work(until_idle=True)
    after_failure = echo.submit(source)
    on_file.work(until_idle=True)
    place.dtss("rm", "3")
    after_removal = echo.submit(source)
    on_file.work(until_idle=True)
    assert (source.result(0), after_failure.result(0), after_removal.result(0)) == (1, 2, 2)


def test_the_size_of_the_arguments_is_limited(memory):
    large = memory.task(name="large")(lambda: "x" * 65000).submit()
    job = memory.task(name="count", retries=3)(lambda texts: len(texts)).submit([large] * 1100)
    memory.work(until_idle=True)
    assert "exceed 67108864 bytes" in job.info().error and job.info().attempts == 1


def test_the_inline_fixture_composes_snoozes_and_lists(dtss_inline):  # noqa: F811
    q, snoozes = dtss.open(), [1, 1]

    @q.task(name="fetch", headers={"a": "b"})
    def fetch(fail):
        dtss.current().progress(1, 2)
        if snoozes:
            raise dtss.Snooze(3600 * snoozes.pop())
        if fail:
            raise dtss.Fatal("no")
        return dtss.current().headers["a"]

    join = q.task(name="join")(lambda parts: "".join(parts))
    assert join.submit([fetch.submit(False), "c"]).result() == "bc"
    with pytest.raises(dtss.Failed, match=r"its dependency job 3 \(fetch\) failed: no"):
        join.submit([fetch.submit(True)]).result()
    assert [(job.id, job.snoozes) for job in q.jobs(task=fetch)] == [(3, 0), (1, 2)]
    assert q.job(3).retry().state == "failed"
