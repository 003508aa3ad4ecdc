# SPDX-License-Identifier: MIT
"""A unique job that a deploy has stranded does not absorb later submissions."""
import sqlite3
from contextlib import closing

import dtss
import pytest

APP = """
    import dataclasses, dtss
    q = dtss.open("jobs.db")
    q.task(name="ping")(lambda: None)
    q.task(name="sync")(lambda store, full=False: store)

    @dataclasses.dataclass
    class Price:
        amount: int = 0

    @q.task(name="bill")
    def bill(price: Price):
        return price.amount
"""


def version(queue, function, name="sync"):
    return queue.task(name=name, remote=True, unique=True, key="k")(function)


@pytest.fixture
def served(place, on_file):
    place.write("app.py", APP)
    place.begin("-m", "dtss", "work", "app:q")
    version(on_file, lambda: None, "ping").submit().result(30)
    return on_file


def test_a_removed_signature_while_no_worker_runs(on_file):
    old = version(on_file, lambda shop: None).submit(1)
    sync = on_file.task(name="sync", unique=True, key="k")(lambda shop, region, full=False: region)
    with pytest.raises(dtss.Refused, match="strict"):
        sync.options(strict=True).submit(1, "eu")
    with pytest.warns(dtss.DtssWarning, match=f"job {old.id} has the same unique key"):
        new, same = sync.submit(1, "eu"), sync.submit(2, "us", True)
    on_file.work(until_idle=True)
    assert (new.result(0), same.id, old.state) == ("eu", new.id, "ready")


def test_the_scheduler_bypasses_a_removed_signature(served):
    old, sync = version(served, lambda shop: None).submit(1), version(served, lambda store, full=False: None)
    with closing(sqlite3.connect("shop.db")) as db:
        job = sync.submit(2, tx=db)
        db.commit()
        assert job.result(30) == 2
    sync = sync.options(delay=3600)
    with pytest.warns(dtss.DtssWarning, match=f"task {old.id} has the same unique key"):
        later = sync.submit(3)
    assert (sync.submit(4, True).id, old.state) == (later.id, "ready")
    old.cancel()
    assert sync.submit(5).id == later.id


@pytest.mark.filterwarnings("ignore::dtss.DtssWarning")
def test_the_scheduler_bypasses_a_declined_job(place, served):
    bill = version(served, lambda price: None, "bill").options(headers={"dtss-converted": "price"})
    old = bill.submit({"cents": 5})
    place.until(lambda: old.state == "delayed")
    served.pause()
    place.until(lambda: old.state in ("delayed", "ready"))
    same, new = bill.submit({"cents": 5}), bill.submit({"amount": 7})
    served.resume()
    assert (same.id, new.result(30)) == (old.id, 7)


def test_the_run_of_a_renamed_function_does_not_block_its_schedule(place, served):
    served.every("@yearly", name="nightly")(version(served, lambda: None, "old").options(key=None))
    served.declare_schedules()
    place.dtss("schedule", "fire", "nightly")
    place.run('q.every("@every 1s", name="nightly")(q.tasks["ping"]); q.declare_schedules()')
    place.until(lambda: served.jobs(state="succeeded", labels={"schedule": "nightly"}))
    assert [job.state for job in served.jobs(task="old")] == ["ready"]


@pytest.mark.filterwarnings("error::dtss.DtssWarning")
@pytest.mark.parametrize("option", [{"delay": 3600}, {"expires": 3600}])
def test_a_call_runs_although_its_match_runs_later_or_never(any_store, option):
    sync = any_store.task(name="sync", unique=True, key="k")(lambda shop: shop)
    old = sync.options(**option).submit("old")
    new = sync.submit("new")
    assert sync.submit("again").id == new.id != old.id
    any_store.work(until_idle=True)
    assert new.result(0) == "new"


@pytest.mark.parametrize("option", ["delay", "expires"])
def test_a_burst_of_equal_calls_gives_one_job(any_store, option):
    sync = version(any_store, lambda: None).options(**{option: 3600})
    assert len({sync.submit().id for _ in range(3)}) == 1
