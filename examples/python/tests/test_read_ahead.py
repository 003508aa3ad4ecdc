# SPDX-License-Identifier: MIT
"""results() and the inputs of a job read many results at a time, and behave like a loop over result()."""
from contextlib import closing

import pytest

import dtss
from dtss._native import Hub


def make(size):
    if size < 0:
        raise ValueError(size)
    return "x" * size or None


@pytest.fixture
def task(on_file):
    return on_file.task(name="make", retries=0)(make)


@pytest.fixture
def single_reads(monkeypatch):
    """The IDs of the jobs that have cost a round trip of their own."""
    ids = set()
    for name in "task", "task_with_result", "result":
        def record(hub, id, *arguments, method=getattr(Hub, name)):
            ids.add(id)
            return method(hub, id, *arguments)
        monkeypatch.setattr(Hub, name, record)
    return ids


def finished(task, sizes):
    jobs = task.submit_many((size,) for size in sizes)
    task.queue.work(until_idle=True)
    return jobs


@pytest.mark.parametrize("size", [0, 1, 3000])
def test_most_results_need_no_request_of_their_own(task, single_reads, size):
    jobs = finished(task, [size] * 100)
    assert jobs.results() == [make(size)] * 100
    assert len(single_reads) < 50  # It is 1 unless the hub's thread is busy.


def test_the_inputs_of_a_job_are_read_ahead(task, single_reads):
    jobs = finished(task, range(1, 101))
    total = task.queue.task(name="lengths")(lambda texts: list(map(len, texts))).submit(jobs)
    task.queue.work(until_idle=True)
    assert total.result() == list(range(1, 101))
    assert len(single_reads) < 50


def test_the_order_is_that_of_the_list(task):
    sizes = [1, 0, 2, 70000, 3, 3000, *range(4, 30)]
    jobs = finished(task, sizes)
    with closing(dtss.open("other.db")) as other:
        foreign = finished(other.task(name="make")(make), [100, 101, 102])  # Their IDs also exist in the first store.
        mixed = dtss.Jobs([jobs[0], *foreign, *reversed(jobs), *jobs], None)
        assert mixed.results() == list(map(make, [1, 100, 101, 102, *reversed(sizes), *sizes]))
    assert dtss.Jobs([], None).results() == []


def test_the_first_problem_is_raised(place, task):
    jobs = finished(task, [1, 2, -1, 3, -2, 4])
    jobs.insert(4, task.submit(5))
    with pytest.raises(dtss.Failed) as failure:
        jobs.results(30)
    assert failure.value.job_id == jobs.pop(2).id
    with pytest.raises(TimeoutError, match=f"{jobs[3]} did not finish within"):
        jobs.results(0.2)
    place.dtss("rm", jobs[2].id)
    with pytest.raises(dtss.Refused, match=f"{jobs[2]} was not found"):
        jobs.results(30)


def test_a_manual_retry_is_followed(on_file):
    broken = {2}
    jobs = finished(on_file.task(name="fragile", retries=0)(lambda number: 6 // (number not in broken)), range(6))
    broken.clear()
    jobs[2].retry()
    on_file.work(until_idle=True)
    assert jobs.results() == [6] * 6


def test_a_subclass_gets_each_call_and_no_outdated_state(task):
    calls = []

    class Working(dtss.Job):
        def result(self, timeout=None):
            calls.append(self.id)
            task.queue.work(until_idle=True)  # The batch has found the later jobs unfinished.
            return len(super().result(timeout))

    class Stub:
        def result(self, timeout):
            return "stub"

    first, later = finished(task, [1]), task.submit_many((size,) for size in range(2, 8))
    jobs = dtss.Jobs([*first, *(Working(task.queue, job.id) for job in later), Stub()], None)
    assert jobs.results() == ["x", *range(2, 8), "stub"]
    assert calls == [job.id for job in later]


def test_the_timeout_holds_while_a_batch_gets_no_response(server):
    class Freezing(dtss.Job):
        def result(self, timeout=None):
            value = super().result()
            server.freeze()
            return value

    with closing(dtss.open(server.address)) as q:
        jobs = finished(q.task(name="make")(make), range(1, 31))
        with pytest.raises(TimeoutError, match="does not respond"):
            dtss.Jobs([Freezing(q, jobs[0].id), *jobs[1:]], None).results(0.1)
        server.thaw()
        assert jobs.results(30) == list(map(make, range(1, 31)))
