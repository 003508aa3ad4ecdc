# SPDX-License-Identifier: MIT
"""What dtssd does with the setting long_job_ms, and what it tells the operator about extended leases."""
import signal
import time

import pytest

from harness import Postgres, Scheduler, Site, fake_clock, has, until

LEASE_S = 2
CONFIG = f"lease_ms = {LEASE_S * 1000}\nheartbeat_ms = 100\nsuspicious_ms = 500\noffline_ms = 1000\n"
TAGS = [f"dtss:{release}" for release in range(2, 8)]
FIRST = "reserve_ms = 60000\nlong_job_ms = 60000\n"


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path) as site:
        yield site


def run_on_a_worker_that_dies(scheduler, *tasks):
    """Return the IDs of the tasks, which two heartbeats have listed as running."""
    beat = {"name": "doomed", "incarnation": 1, "number": 0, "max_tasks": 8, "held": [], "tags": TAGS}

    def send():
        beat["number"] += 1
        response = scheduler.call("/workers/doomed/poll?wait_ms=0", beat)
        beat.update({key: response["answer"][key] for key in ("epoch", "identity") if "answer" in response})
        new = [{key: assigned[key] for key in ("task", "fence", "attempt")} for assigned in response.get("assign", [])]
        beat["held"] += [{**attempt, "state": "running"} for attempt in new]
        beat["reports"] = [{**attempt, "kind": "started"} for attempt in new]
        beat["fence_seen"] = max([0, *(held["fence"] for held in beat["held"])])
        return len(beat["held"]) == len(tasks)

    ids = [scheduler.submit(**task) for task in tasks]
    until(send, "the worker has all tasks")
    for _ in range(2):
        time.sleep(0.01)  # The attempts must be older than a long_job_ms of 1.
        send()
    return ids


def extended(scheduler, *tasks):
    """Return for each task whether the scheduler waits for its dead worker for longer than a lease."""
    ids = run_on_a_worker_that_dies(scheduler, *tasks)
    time.sleep(LEASE_S + 1)
    return [scheduler.call(f"/tasks/{task}")["state"] == "running" for task in ids]


def test_by_default_only_no_requeue_is_extended(site):
    scheduler = Scheduler(config=CONFIG, site=site)
    assert extended(scheduler, {}, {"no_requeue": True}) == [False, True]
    has(scheduler.dtss("why", 2), "not responding", "gives up on it in 11 minutes", "dtss workers forget doomed")
    assert "long_job_ms" not in scheduler.log()
    scheduler.dtss("workers", "forget", "doomed")
    scheduler.wait_state(2, "failed")


def test_a_reload_applies_it(site):
    scheduler = Scheduler(config=CONFIG, site=site)
    scheduler.config.write_text(CONFIG + "long_job_ms = 1\n")
    scheduler.process.send_signal(signal.SIGHUP)
    scheduler.process.prints("SIGHUP: reloaded")
    assert extended(scheduler, {}) == [True]
    scheduler.dtss("workers", "forget", "doomed")
    scheduler.process.prints("task 1: attempt 1 on worker doomed was lost")


@pytest.mark.parametrize("store, line, reason", [("memory", "", "the store is in memory"),
                                                 ("sqlite:s.db", "away_ms = 0\n", "away_ms is 0")])
def test_it_warns_where_it_grants_nothing(site, store, line, reason):
    scheduler = Scheduler(store, CONFIG + "long_job_ms = 1\n" + line, site=site)
    has(scheduler.log(), f"long_job_ms has no effect, because {reason}")
    assert extended(scheduler, {}, {"no_requeue": True}) == [False, False]


def test_the_loss_of_old_attempts_names_the_setting_once(site):
    scheduler = Scheduler(config="lease_ms = 5000\n", site=site)
    tasks = run_on_a_worker_that_dies(scheduler, {}, {})
    scheduler.kill()
    scheduler.env = fake_clock("+2m")
    scheduler.start()
    for task in tasks:
        scheduler.process.prints(f"task {task}: attempt 1 on worker doomed was lost")
    scheduler.stop()
    assert scheduler.log().count("set long_job_ms = 60000") == 1


def test_a_second_scheduler_accepts_the_settings_of_cluster_init(site):
    store = Postgres(site).start()
    first = Scheduler(store, FIRST + "ageing_ms = 60000\n", site=site)
    until(first.leads, "the first scheduler leads")
    second = Scheduler(store, "", site=site)
    has(second.log(), "cluster setting: long_job_ms = 60000", "does not set ageing_ms")
    assert second.log().count("does not set") == 1


def test_after_a_restore_forgetting_a_worker_ends_the_wait(site):
    scheduler = Scheduler(config=CONFIG + "long_job_ms = 1\n", site=site)
    run_on_a_worker_that_dies(scheduler, {})
    site.spawn("dtss", "store", "backup", "--path", "s.db", "backup.db").finish()
    scheduler.kill()
    site.spawn("dtss", "store", "restore", "--path", "restored.db", "backup.db").finish()
    scheduler.store = "sqlite:restored.db"
    task = scheduler.start().submit()
    time.sleep(LEASE_S + 3)  # Without extended leases, the wait is over by now.
    for text in scheduler.log(), *scheduler.call("/cluster")["warnings"], scheduler.dtss("why", task):
        has(text, "the store was restored", "dtss workers forget")
    scheduler.dtss("workers", "forget", "doomed")
    scheduler.process.prints("finished waiting for the workers")


def test_an_http_worker_that_asks_for_fewer_jobs_does_not_prolong_the_wait_after_a_restore(site):
    def ask(jobs):
        scheduler.call("/leases", {"worker": "w", "handlers": ["h"], "max": jobs, "wait_ms": 200})
        return "finished waiting for the workers" in scheduler.log()

    scheduler = Scheduler(site=site)
    site.spawn("dtss", "store", "backup", "--path", "s.db", "backup.db").finish()
    scheduler.kill()
    site.spawn("dtss", "store", "restore", "--path", "restored.db", "backup.db").finish()
    scheduler.store = "sqlite:restored.db"
    scheduler.start()
    ask(4)
    until(lambda: ask(1), "the wait ends", seconds=30)
    task = scheduler.call("/tasks", {"handler": "h"})["id"]
    leases = scheduler.call("/leases", {"worker": "w", "handlers": ["h"], "wait_ms": 20000})["leases"]
    assert [lease["id"] for lease in leases] == [task]


def test_why_shows_the_wait_for_a_worker_whose_name_another_machine_has_taken(site):
    def why():
        beat["number"] += 1
        scheduler.probe("/workers/doomed/poll?wait_ms=0", beat)
        return scheduler.dtss("why", task)

    scheduler = Scheduler(config=CONFIG, site=site)
    task, = run_on_a_worker_that_dies(scheduler, {"no_requeue": True})
    beat = {"name": "doomed", "incarnation": 2 ** 40, "number": 0, "max_tasks": 8, "tags": TAGS}
    has(until(lambda: "replaced" in (text := why()) and text, why, seconds=20),
        "gives up on it in 11 minutes", "dtss workers forget doomed")
    scheduler.dtss("workers", "forget", "doomed")
    scheduler.wait_state(task, "failed")
