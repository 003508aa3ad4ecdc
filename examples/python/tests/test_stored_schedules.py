# SPDX-License-Identifier: MIT
"""Listing, reading, pausing, resuming and running stored schedules."""
import gc
import os
import re
import shutil
import subprocess
from datetime import date, datetime, timedelta, timezone
from pathlib import Path

import dtss
import pytest
from dtss import _declared as c

pytest_plugins = ["dtss.testing"]

# These times are so far away that no schedule fires during a test.
LATER = dtss.When("0 9 1 1 *", tz="Asia/Tokyo", begin=datetime(2200, 6, 1, tzinfo=timezone.utc))
NEXT = datetime(2201, 1, 1, tzinfo=timezone.utc)
CHANGES = ["pause_schedule", "resume_schedule", "run_schedule"]


@pytest.fixture(params=["memory", "server", "inline", "dtss_inline"])
def q(request):
    if request.param == "dtss_inline":
        request.getfixturevalue("dtss_inline")
    path = request.getfixturevalue("server").address if request.param == "server" else ":memory:"
    queue = dtss.open(path, queue="mail", inline=request.param == "inline")
    yield queue
    queue.close()


def digest(user: int, day: date = date(2030, 1, 1)) -> date:
    if user < 0:
        raise ValueError("no such user")
    return day + timedelta(days=user)


def test_schedules_are_listed_by_name_with_their_arguments(q):
    task = q.task(name="app.digest")(digest)
    assert q.list_schedules() == [] and q.schedule_info("b") is None
    q.schedule("b", LATER, task, 7, day=date(2031, 2, 3))
    q.schedule("c", LATER, q.task(name="raw", raw=True)(lambda data: data), b"{}")
    q.every(timedelta(days=9), name="a")(q.task(name="app.tick")(lambda: None))
    q.declare_schedules()
    a, b, raw = q.list_schedules()
    assert b == q.schedule_info("b") == dtss.ScheduleInfo(
        name="b", when="0 9 1 1 *", tz="Asia/Tokyo", task="app.digest", queue="mail",
        arguments={"user": 7, "day": "2031-02-03"}, payload=b.payload, paused=False, dynamic=True, next_time=NEXT,
        last_time=None, last_job=None, last_outcome=None)
    assert (a.name, a.when, a.tz, a.arguments, a.dynamic) == ("a", "@every 777600s", "UTC", {}, False)
    assert (raw.arguments, raw.payload) == (None, b"{}")
    assert q.schedules == {"a": "@every 777600s"}
    q.unschedule("b")
    assert [each.name for each in q.list_schedules()] == ["a", "c"]


def test_a_pause_outlasts_a_new_definition_and_allows_a_run_by_hand(q):
    task = q.task(name="app.digest")(digest)
    q.schedule("s", LATER, task, 1)
    q.pause_schedule("s")
    q.pause_schedule("s")
    q.schedule("s", LATER, task, 2)
    job = q.run_schedule("s")
    q.work(until_idle=True)
    info = q.schedule_info("s")
    assert (job.result(), info.paused, info.next_time) == (date(2030, 1, 3), True, None)
    q.resume_schedule("s")
    info = q.schedule_info("s")
    assert (info.paused, info.next_time) == (False, NEXT)


def test_the_last_outcome_is_that_of_the_last_run(q):
    task = q.task(name="app.digest")(digest)
    for user, state in (1, "succeeded"), (-1, "failed"):
        q.schedule("s", LATER, task, user)
        job = q.run_schedule("s")
        q.work(until_idle=True)
        info = q.schedule_info("s")
        assert (info.last_job, info.last_outcome.id, info.last_outcome.state) == (job.id, job.id, state)
        assert q.list_schedules() == [info._replace(last_outcome=None)]
    assert "no such user" in info.last_outcome.error


def test_a_run_knows_its_schedule_and_outlives_it(q):
    task = q.task(name="app.time")(lambda text: dtss.current().scheduled.timestamp())
    q.schedule("s", LATER, task.options(labels={"team": "a"}), "x" * 1000)
    job = q.run_schedule("s")
    last_time = q.schedule_info("s").last_time
    q.unschedule("s")
    gc.collect()
    q.work(until_idle=True)
    assert job.result() == last_time.timestamp()
    info, = q.jobs(labels={"schedule": "s", "team": "a"})
    assert (info.id, info.name, info.queue) == (job.id, "app.time", "mail")


@pytest.mark.parametrize("method", CHANGES)
def test_a_missing_schedule_is_named(q, method):
    with pytest.raises(dtss.Refused, match="schedule 'gone': it does not exist") as caught:
        getattr(q, method)("gone")
    assert caught.value.code == c.DTSS_E_NOT_FOUND
    with pytest.raises((TypeError, ValueError), match="name"):
        getattr(q, method)(7)


def test_the_list_has_every_page(memory):
    task = memory.task(name="app.digest")(digest)
    names = [f"s{number:05}" for number in range(c.DTSS_LIST_MAX + 1)]
    for name in names:
        memory.schedule(name, LATER, task, 1)
    assert [each.name for each in memory.list_schedules()] == names


def test_a_removed_job_leaves_no_outcome(place, on_file):
    on_file.schedule("s", LATER, on_file.task(name="app.digest")(digest), 1)
    job = on_file.run_schedule("s")
    job.cancel()
    place.dtss("rm", str(job.id))
    info = on_file.schedule_info("s")
    assert (info.last_job, info.last_outcome) == (job.id, None)


def test_commands_and_workflows_of_other_clients_are_listed(server):
    server.call("/schedules", {"name": "command", "signal": "go", "task": {"argv": ["true"]}})
    server.call("/schedules", {"name": "flow", "signal": "go", "tasks": [{"name": "t", "argv": ["true"]}]})
    q = dtss.open(server.address)
    job = q.run_schedule("flow")
    assert [(each.name, each.when, each.task, each.arguments, each.next_time) for each in q.list_schedules()] == [
        ("command", None, "command", None, None), ("flow", None, None, None, None)]
    flow = q.schedule_info("flow")
    assert (flow.last_job, flow.last_outcome, job.info().name) == (job.id, None, "t")
    q.close()


def test_a_run_for_each_worker_needs_a_worker(server, place):
    server.call("/schedules", {"name": "all", "cron": "@every 900d", "each": "gpu", "task": {"argv": ["true"]}})
    q = dtss.open(server.address)
    with pytest.raises(dtss.Error, match="'all' has submitted no job"):
        q.run_schedule("all")
    worker = place.begin("-c", f"import dtss; q = dtss.open({server.address!r}); q.task(name='f')(lambda: 0); "
                               "q.work(tags=['gpu'])")
    place.until(q.workers)
    assert q.run_schedule("all").id == q.schedule_info("all").last_job
    worker.terminate()
    place.until(lambda: [each.state for each in q.workers()] == ["offline"])
    with pytest.raises(dtss.Error, match="'all' has submitted no job"):
        q.run_schedule("all")
    q.close()


def test_a_token_needs_the_right(server):
    admin = server.call("/tokens", {"name": "admin", "role": "admin"})["token"]
    owner, other, reader, worker = queues = [
        dtss.open(server.address, token=server.call("/tokens", {"name": name, "role": role}, token=admin)["token"])
        for name, role in (("a", "submitter"), ("b", "submitter"), ("c", "reader"), ("d", "worker"))]
    owner.schedule("s", LATER, owner.task(name="app.digest")(digest), 1)
    for method in CHANGES:
        for queue, code in (other, c.DTSS_E_NOT_FOUND), (reader, c.DTSS_E_DENIED), (worker, c.DTSS_E_DENIED):
            with pytest.raises(dtss.Refused) as caught:
                getattr(queue, method)("s")
            assert caught.value.code == code
    with pytest.raises(dtss.Refused, match="permission denied"):
        worker.schedule_info("s")
    assert other.schedule_info("s") is None and other.list_schedules() == worker.list_schedules() == []
    info = reader.schedule_info("s")
    assert (info.paused, info.last_job) == (False, None) and reader.list_schedules() == [info]
    assert owner.run_schedule("s").id == reader.schedule_info("s").last_outcome.id
    for queue in queues:
        queue.close()


def test_each_call_gives_up_after_submit_timeout(server):
    q = dtss.open(server.address)
    assert q.list_schedules() == []
    q.submit_timeout = 0.05
    server.freeze()
    try:
        for method, *arguments in [["list_schedules"], *([method, "s"] for method in ["schedule_info", *CHANGES])]:
            with pytest.raises(dtss.Unavailable) as caught:
                getattr(q, method)(*arguments)
            assert caught.value.maybe_accepted == (method in CHANGES)
    finally:
        server.thaw()
    q.close()


TYPED = """\
from datetime import datetime
from typing import Any, List, Optional
import dtss
q = dtss.open()
infos: List[dtss.ScheduleInfo] = q.list_schedules()
info: Optional[dtss.ScheduleInfo] = q.schedule_info("s")
time: Optional[datetime] = infos[0].next_time
outcome: Optional[dtss.JobInfo] = infos[0].last_outcome
q.pause_schedule("s")
q.resume_schedule("s")
job: dtss.Job[Any] = q.run_schedule("s")
names: List[str] = q.list_schedules()  # wrong
q.schedule_info("s").paused  # wrong
infos[0].enabled  # wrong
q.pause_schedule(infos[0])  # wrong
q.resume_schedule()  # wrong
number: int = q.run_schedule("s")  # wrong
"""


@pytest.mark.skipif(not shutil.which("mypy") and not os.environ.get("CI"), reason="make deps-proof installs mypy")
def test_mypy_accepts_the_right_uses_and_rejects_wrong_ones(place):
    place.write("typed.py", TYPED)
    shutil.copytree(Path(dtss.__file__).parent, "dtss", ignore=lambda _, names: [n for n in names if n[-3:] != ".py"])
    found = subprocess.run(["mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null", "typed.py"],
                           stdout=subprocess.PIPE, text=True).stdout
    marked = {f"typed.py:{at}" for at, line in enumerate(TYPED.split("\n"), 1) if line.endswith("# wrong")}
    assert set(re.findall(r"(\S+): error", found)) == marked, found
