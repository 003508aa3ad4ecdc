# SPDX-License-Identifier: MIT
"""A worker warns about the jobs and schedules that a deploy has left behind, and not about those of newer code."""
import logging
import threading
from contextlib import closing

import pytest

import dtss
from dtss import _leftovers, _routes


@pytest.fixture
def old_worker(on_file, monkeypatch):
    """Yield a queue whose worker runs app.tick(), and app.hold() until that is cancelled."""
    monkeypatch.setattr(_leftovers, "DISCOVERY_S", 0.05)
    monkeypatch.setattr(_routes, "SLOW_S", 0.01)
    is_holding = threading.Event()

    @on_file.task(name="app.hold")
    def hold():
        is_holding.set()
        while not dtss.current().stopping:
            threading.Event().wait(0.01)

    on_file.task(name="app.tick")(lambda: None)
    held = hold.submit()
    thread = threading.Thread(target=on_file.work, args=[2], kwargs={"until_idle": True})
    thread.start()
    assert is_holding.wait(60)
    yield on_file
    held.cancel()
    thread.join()


def warnings_in(caplog):
    return [record.getMessage() for record in caplog.records if record.levelno >= logging.WARNING]


def test_a_schedule_of_newer_code_is_not_reported(old_worker, caplog):
    with closing(dtss.open(old_worker.path)) as newer:
        newer.every("@every 52w")(newer.task(name="app.tick")(lambda: None))
        newer.declare_schedules()
        newer.run_schedule("app.tick").result(60)
    assert warnings_in(caplog) == []


def test_a_job_is_reported_only_if_no_worker_can_run_it(place, old_worker, caplog):
    place.write("newer.py", f"import dtss\nq = dtss.open({old_worker.path!r})\nq.task(name='app.tick')(lambda a: None)")
    place.begin("-m", "dtss", "work", "newer:q")
    place.until(lambda: len(old_worker.workers()) == 2)
    old_worker.pause()
    with closing(dtss.open(old_worker.path)) as newer, closing(dtss.open(old_worker.path)) as newest:
        newer.task(name="app.tick")(lambda a: None).submit(1)
        stuck = newest.task(name="app.tick", queue="other")(lambda b: None).submit(1)
        place.until(lambda: warnings_in(caplog))
    assert [text.split(",")[0] for text in warnings_in(caplog)] == [f"dtss: this worker cannot run job {stuck.id}"]


def test_a_worker_token_is_denied_only_a_schedule_that_differs(server, caplog):
    admin = server.call("/tokens", {"name": "admin", "role": "admin"})["token"]
    worker = server.call("/tokens", {"name": "app", "role": "worker"}, token=admin)["token"]
    for token, when, warnings in (admin, "@every 52w", 0), (worker, "@every 52w", 0), (worker, "@every 53w", 1):
        with closing(dtss.open(server.address, token=token)) as q:
            q.every(when)(q.task(name="app.tick")(lambda: None))
            q.work(until_idle=True)
        assert len(warnings_in(caplog)) == server.log().count("denied a request") == warnings
    assert server.call("/schedules/app.tick", token=admin)["cron"] == "@every 52w"


@pytest.mark.parametrize("how", ["threads=1", "processes=1"])
def test_a_cancellation_is_not_a_warning(place, how):
    output = place.run(f"""
        import logging, sys
        logging.basicConfig(level=logging.INFO, stream=sys.stdout, force=True)

        @q.task(name="wait")
        def wait():
            q.job(dtss.current().job).cancel()
            while not dtss.current().stopping:
                pass

        wait.submit()
        q.work({how}, until_idle=True)
    """)
    assert "INFO:dtss:dtss: job 1 (wait) was cancelled" in output and "WARNING" not in output
