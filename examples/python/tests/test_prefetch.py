# SPDX-License-Identifier: MIT
"""A worker prefetches by default. Prefetching begins only after some jobs have finished quickly."""
import json
import threading
import time
from contextlib import closing
from datetime import datetime

import pytest

import dtss

JOBS = 400


def act_on_a_prefetched_job(q, action, seconds=0):
    """Call action(job) from a running job, for a job that waits on the worker. Return jobs, runs and its number."""
    ran, acted = [], []

    @q.task
    def note(number):
        ran.append(number)
        if number in acted:
            time.sleep(seconds)
        if not acted and 20 < number < len(jobs) - 1 and "prefetched" in jobs[number + 1].why():
            acted.append(number + 1)
            action(jobs[number + 1])

    for _ in range(20):
        ran.clear()
        jobs = note.submit_many([(number,) for number in range(JOBS)])
        q.work(until_idle=True)
        if acted:
            assert jobs[acted[0] - 1].state == "succeeded"
            return jobs, ran, acted[0]
    pytest.fail("no job was prefetched")


def test_a_long_job_does_not_keep_the_prefetched_ones(place, any_store):
    jobs, ran, _ = act_on_a_prefetched_job(any_store, lambda job: place.until(lambda: job.state == "ready"))
    assert ran == list(range(JOBS))
    assert {job.info().attempts for job in jobs} == {1}


def test_a_cancelled_job_does_not_begin(place, on_file):
    def cancel(job):
        job.cancel()
        assert (job.state, job.info().attempts) == ("cancelled", 0)

    _, ran, cancelled = act_on_a_prefetched_job(on_file, cancel)
    assert sorted([*ran, cancelled]) == list(range(JOBS))


def test_a_prefetched_job_is_shown_as_waiting_and_can_be_held(place, on_file):
    def hold(job):
        assert json.loads(place.dtss("show", "--json", str(job.id)))["reason"] == "waiting_for_slot"
        place.dtss("hold", str(job.id))
        assert job.state == "held"
        assert "65540" not in place.dtss("ls", "--json")
        place.dtss("release", str(job.id))

    _, ran, _ = act_on_a_prefetched_job(on_file, hold)
    assert ran == list(range(JOBS))


def test_prefetching_can_be_turned_off(any_store):
    @any_store.task
    def state_of_last():
        return jobs[-1].state

    jobs = state_of_last.submit_many([()] * 50)
    any_store.work(prefetch=0, until_idle=True)
    assert set(jobs.results(0)[:-1]) == {"ready"}


def test_a_job_can_wait_for_a_prefetched_one(any_store):
    _, ran, _ = act_on_a_prefetched_job(any_store, lambda job: job.result(30))
    assert sorted(ran) == list(range(JOBS))


@pytest.mark.parametrize("server", [30000], indirect=True)
def test_a_job_that_runs_during_an_outage_keeps_its_duration(place, server):
    def stall(job):
        server.freeze()
        threading.Timer(0.7, server.thaw).start()

    with closing(dtss.open(server.address)) as q:
        jobs, _, slow = act_on_a_prefetched_job(q, stall, seconds=0.3)
    attempt = json.loads(place.dtss("show", "--json", str(jobs[slow].id), store=server.address))["attempts"][0]
    began, ended = (datetime.fromisoformat(attempt[name][:23]) for name in ("granted_at", "ended_at"))
    assert (ended - began).total_seconds() > 0.25
    assert not attempt.get("detail")


def test_processes_that_are_recycled_run_each_job_once(place):
    assert place.run("""
        jobs = add.submit_many([(number,) for number in range(200)])
        q.work(processes=2, prefetch=8, max_jobs=40, until_idle=True)
        print(jobs.results(0) == list(range(1, 201)))
    """) == "True\n"


def test_a_job_that_may_have_run_gets_the_next_attempt_number(place, server):
    """The worker dies right after a job has begun, before it can report that."""
    place.write("crash.py", f"""
        import os, dtss
        q = dtss.open("{server.address}")
        runs = os.open("runs", os.O_WRONLY | os.O_APPEND | os.O_CREAT)

        @q.task(name="note")
        def note(number):
            os.write(runs, b"%d %d\\n" % (number, dtss.current().number))
            if number in (100, 200, 300) and not os.path.exists(f"died{{number}}"):
                open(f"died{{number}}", "w").close()
                os.kill(os.getpid(), 9)

        if not os.path.exists("died100"):
            note.submit_many([(number,) for number in range({JOBS})])
        jobs = [q.job(number + 1) for number in range({JOBS})]
        q.work(until_idle=True)
        print({{job.info().state for job in jobs}}, {{jobs[number].info().attempts > 1 for number in (100, 200, 300)}})
    """)
    for _ in range(3):
        assert place.begin("crash.py").wait(60) == -9
    assert place.begin("crash.py").communicate(timeout=60)[0] == "{'succeeded'} {True}\n"
    runs = (place.path / "runs").read_text().splitlines()
    assert len(runs) == len(set(runs)) > JOBS
