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
