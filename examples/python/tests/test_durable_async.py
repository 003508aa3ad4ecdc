# SPDX-License-Identifier: MIT
"""Async durable tasks and their concurrent branches, inline and on both kinds of worker."""
import asyncio
import sys

import dtss
import pytest


def test_an_async_workflow(flows, tmp_path):
    async def client():
        job = await flows.apublish.asubmit("a b c")
        await job.asend("review", {"delay": 0.01})
        return await job

    assert asyncio.run(client()) == "upload" and not list(tmp_path.glob("middleware-saw-*"))
    assert sorted(flows.effects()) == ["A B C", "summarize a", "summarize b", "summarize c", "upload"]
    with pytest.raises(dtss.Failed, match=r"use `await dtss.asleep\(\)`"):
        flows.blocking.submit().result(30)


def test_branches_are_replayed_in_their_first_order(flows):
    for group in {False, sys.version_info >= (3, 11)}:
        job = flows.gathered.submit(group)
        flows.waits(job)
        job.send("item", "first")
        job.send("item", "second")
        assert job.result(30) == ["second", "first", None]
    assert flows.effects()[:2] == ["fast", "slow"] and flows.request_and_reply.submit().result(30) == "pong"


def test_a_race_keeps_its_winner_and_the_loser_takes_no_message(flows, place):
    job = flows.race.submit()
    job.send("b", "B")
    place.until(lambda: flows.effects())
    job.send("a", "A")
    job.send("go")
    assert (job.result(30), flows.effects(), job.info().warnings) == (["B", "A"], ["b wins"], ())


def test_wait_for_is_durable(flows, place):
    job = flows.limited.submit(3600)
    flows.waits(job)
    job.send("item", 1)
    job.send("item", 2)
    assert job.result(30) == [1, 2]

    job = flows.limited.submit(0.3)
    if flows.mode == "inline":
        pytest.raises(TimeoutError, job.result, 1)
    place.until(lambda: flows.effects())
    job.send("item", "late")
    assert job.result(30) == ["timed out", "late"]
    assert (flows.limited_step.submit().result(30), flows.effects()[1:]) == ("refunded", ["hang", "refunded"])


def test_a_step_fails_beside_another(flows):
    assert flows.asaga.submit().result(30) == ["step acharge failed: ValueError: declined", "other"]
    assert flows.effects() == ["charge", "other", "charge"]


@pytest.mark.parametrize("flows", ["inline", "threads"], indirect=True)
def test_a_job_awaits_more_jobs_than_it_may_have_pending_waits(flows):
    job = flows.fan_out.submit(70)
    flows.waits(job, "awaiting_jobs")
    for number, child in enumerate(flows.q.jobs(task="collect")):
        flows.q.job(child.id).send("item", number)
    assert job.result(30) == [[number] for number in reversed(range(70))]


def test_many_steps_pause_between_their_tries_at_once(memory):
    tried = set()

    @memory.step(retries=1, backoff=0.05)
    async def fetch(number):
        if number not in tried:
            tried.add(number)
            raise OSError("try again")
        return number

    @memory.task(name="job", durable=True)
    async def job():
        return await asyncio.gather(*map(fetch, range(100)))

    handle = job.submit()
    memory.work(until_idle=True)
    assert handle.result() == list(range(100))


def test_a_timeout_spans_several_waits(memory):
    reached = []

    async def nap_twice():
        await dtss.asleep(0.01)
        reached.append("middle")
        await dtss.asleep(3600)

    @memory.task(name="job", durable=True)
    async def job():
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(nap_twice(), 0.5)
        await dtss.asleep(0.001)
        return "timed out"

    handle = job.submit()
    memory.work(until_idle=True)
    assert handle.result() == "timed out" and reached


def test_a_branch_that_waits_outside_a_step_is_refused(memory, monkeypatch):
    @memory.task(name="job", durable=True)
    async def job():
        await asyncio.gather(dtss.areceive("never"), asyncio.sleep(3600))

    monkeypatch.setattr(dtss._branches, "WORKING_S", 0.05)
    handle = job.submit()
    memory.work(until_idle=True)
    assert "sleep has been waiting outside a step" in handle.info().error


async def first_of(**waits):
    tasks = {asyncio.ensure_future(wait): name for name, wait in waits.items()}
    (winner,), losers = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    for loser in losers:
        loser.cancel()
    return tasks[winner]


@pytest.fixture(params=["inline", "worker"])
def stepwise(request):
    """A queue whose jobs make no progress between the calls of its run(), unless it is inline."""
    q = dtss.open(inline=request.param == "inline")
    yield q, (lambda: None) if request.param == "inline" else (lambda: q.work(until_idle=True))
    q.close()


@pytest.mark.parametrize("order", [("approve", "reject"), ("reject", "approve")])
def test_the_earlier_of_two_messages_wins(stepwise, order):
    q, run = stepwise

    @q.task(name="job", durable=True)
    async def job():
        await dtss.areceive("go")
        winner = await first_of(approve=dtss.areceive("approve"), reject=dtss.areceive("reject"))
        await dtss.asleep(0.001)
        return [winner, await dtss.areceive(order[1])]

    handle = job.submit()
    for name in (*order, "go"):
        handle.send(name, name)
    run()
    assert handle.result(30) == list(order)


def test_the_job_that_ended_first_wins(stepwise):
    q, run = stepwise

    @q.task(name="child")
    def child():
        pass

    @q.task(name="job", durable=True)
    async def job(early, late):
        await dtss.areceive("go")
        return await first_of(message=dtss.areceive("m"), late=q.job(late), early=q.job(early))

    ids = []
    for _ in range(2):
        ids.append(child.submit().id)
        run()
    handle = job.submit(*ids)
    handle.send("m")
    handle.send("go")
    run()
    assert handle.result(30) == "early"


def test_a_deadline_counts_while_the_job_cannot_run(memory, place):
    @memory.task(name="job", durable=True)
    async def job(form):
        if form == "wait_for":
            try:
                return await asyncio.wait_for(dtss.areceive("m"), 3)
            except asyncio.TimeoutError:
                return "timer"
        waits = [("timer", dtss.asleep(3)), ("message", dtss.areceive("m"))]
        return await first_of(**dict(waits if form == "timer first" else reversed(waits)))

    @memory.task(name="outage")
    def outage():
        place.until(lambda: all(each.state == "delayed" for each in in_time + late))
        memory.pause()
        for each in in_time:
            each.send("m", "message")
        place.until(lambda: all(each.state != "delayed" for each in late))
        for each in late:
            each.send("m", "message")
        memory.resume()

    in_time, late = ([job.submit(form) for form in ("timer first", "message first", "wait_for")] for _ in range(2))
    outage.submit()
    memory.work(until_idle=True)
    assert [each.result(30) for each in in_time + late] == ["message"] * 3 + ["timer"] * 3


def test_a_timeout_that_was_not_reached_is_no_pending_wait(stepwise):
    q, run = stepwise

    @q.task(name="job", durable=True)
    async def job():
        await dtss.areceive("go")
        return [await asyncio.wait_for(dtss.areceive("item"), 3600) for _ in range(70)]

    handle = job.submit()
    for number in range(70):
        handle.send("item", number)
    handle.send("go")
    run()
    assert handle.result(30) == list(range(70))
