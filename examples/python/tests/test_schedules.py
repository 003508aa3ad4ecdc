# SPDX-License-Identifier: MIT
"""Schedules that a program creates at run time, and the list of workers."""
import json
import sys
import threading
import warnings
from datetime import timedelta, timezone

import dtss
import pytest

YEARLY = dtss.When("0 0 1 1 *", tz="UTC")


def show(place, name):
    return json.loads(place.dtss("schedule", "show", name, "--json"))


def test_a_schedule_passes_its_arguments_and_causes_no_warning(place, on_file, caplog):
    q, calls = on_file, []
    task = q.task(name="app.send")(lambda user, name, when, task, tz: calls.append((user, name, when, task, tz)))
    with warnings.catch_warnings():
        warnings.simplefilter("error")  # Returning to an earlier definition is no sign of old code.
        for user in 1, 2, 1:
            q.schedule("s", dtss.When(timedelta(days=2), tz="Asia/Tokyo", overlap="allow"), task, user,
                       name="n", when="w", task="t", tz="z")
    shown = show(place, "s")
    assert [shown[key] for key in ("cron", "tz", "overlap")] == ["@every 172800s", "Asia/Tokyo", "allow"]
    assert shown["dynamic"]
    place.dtss("schedule", "fire", "s")
    q.work(until_idle=True)
    place.dtss("schedule", "fire", "s")
    assert (q.unschedule("s"), q.unschedule("s")) == (True, False)
    q.work(until_idle=True)
    assert calls == [(1, "n", "w", "t", "z")] * 2 and "does not declare" not in caplog.text


def test_the_time_zone_can_be_fixed_utc(place, on_file):
    on_file.schedule("s", dtss.When("@yearly", tz=timezone.utc), on_file.task(name="app.tick")(lambda: None))
    assert show(place, "s")["tz"] == "UTC"
    with pytest.raises(ValueError, match="tz=.*expected a time zone name"):
        dtss.When("@yearly", tz=timezone(timedelta(hours=2)))


def test_pruning_spares_only_marked_schedules(server):
    q = dtss.open(server.address)
    task = q.task(name="app.send")(lambda user: None)
    for name in "abcde":
        q.schedule(name, YEARLY, task, 1)
    definition = {"cron": "@monthly", "task": server.call("/schedules/a")["task"]}
    assert server.call("/schedules", {"name": "b", **definition})["dynamic"]
    assert "dynamic" not in server.call("/schedules", {"name": "c", "dynamic": False, **definition})
    server.call("/schedules", {"name": "d", "dynamic": False, **definition})
    server.call("/schedules", {"name": "d", "dynamic": True, **definition})
    server.call("/schedules", {"name": "e", "expect_ms": 0, "max_active_runs": 0, **definition})
    assert q.prune_schedules() == ["c"]
    assert [each["name"] for each in server.call("/schedules")["schedules"]] == ["a", "b", "d", "e"]
    q.close()


def test_every_takes_over_a_schedule_and_edit_keeps_the_mark(place, on_file):
    task = on_file.task(name="app.tick")(lambda: None)
    on_file.schedule("app.tick", YEARLY, task)
    place.dtss("schedule", "edit", "app.tick", "--every", "5d")
    assert show(place, "app.tick")["dynamic"]
    on_file.every(timedelta(weeks=1))(task)
    on_file.declare_schedules()
    assert on_file.schedules == {"app.tick": "@every 604800s"} and "dynamic" not in show(place, "app.tick")


def test_apply_spares_a_marked_schedule_until_a_file_defines_it(place, server):
    def apply(*files):
        place.spawn("dtss", "apply", "--url", f"http://127.0.0.1:{server.port}", "--project", "p", "--prune",
                    *files).finish()
        return {each["name"]: each.get("dynamic") for each in server.call("/schedules")["schedules"]}

    for name in "ab":
        place.write(f"{name}.yaml", f"{{schedule: {{on_signal: go}}, tasks: {{t: {{run: echo {name}}}}}}}")
    apply("a.yaml", "b.yaml")
    server.call("/schedules", {"name": "b", "signal": "go", "dynamic": True, "tasks": [{"name": "t", "argv": ["a"]}]})
    assert apply("a.yaml") == {"a": None, "b": True}
    assert apply("a.yaml", "b.yaml") == {"a": None, "b": None}
    assert apply("a.yaml") == {"a": None}


def test_a_worker_token_cannot_see_the_mark_and_gives_no_advice(server, caplog):
    admin = server.call("/tokens", {"name": "admin", "role": "admin"})["token"]
    worker = server.call("/tokens", {"name": "app", "role": "worker"}, token=admin)["token"]
    calls = []
    queues = [dtss.open(server.address, token=token) for token in (admin, worker)]
    tasks = [q.task(name="app.send")(lambda user: calls.append(user)) for q in queues]
    for name in "st":
        queues[0].schedule(name, YEARLY, tasks[0], 1)
        server.call(f"/schedules/{name}/fire", {}, token=admin)
    queues[1].work(until_idle=True)
    for q in queues:
        q.close()
    assert calls == [1, 1] and "does not declare" not in caplog.text


@pytest.mark.parametrize("inline", [False, True])
def test_wrong_schedules_are_refused(inline):
    q = dtss.open(inline=inline)
    task = q.task(name="t")(lambda user: None)
    q.every("@daily", name="declared")(q.task(name="u")(lambda: None))
    q.schedule("s", timedelta(minutes=1), task, user=1)
    assert q.unschedule("s") and q.workers() == []
    for error, text, arguments in [
            (TypeError, "user", ("s", YEARLY, task)), (TypeError, "timedelta", ("s", 60, task, 1)),
            (TypeError, "@q.task", ("s", YEARLY, print)), (dtss.Refused, "when", ("s", "often", task, 1)),
            (ValueError, "whole number", ("s", timedelta(seconds=1.5), task, 1)),
            (ValueError, "whole number", ("s", timedelta(0), task, 1)), (dtss.Refused, "name", ("", YEARLY, task, 1)),
            (dtss.Error, "declares", ("declared", YEARLY, task, 1)),
            (dtss.Error, "transaction", ("s", YEARLY, task.options(tx=object()), 1)),
            (dtss.Error, "another store", ("s", YEARLY, dtss.open().task(name="v")(lambda: None)))]:
        with pytest.raises(error, match=text):
            q.schedule(*arguments)
    q.close()


def test_a_worker_that_has_exited_is_offline_at_once(place, on_file):
    place.write("tasks.py", f"import dtss\nq = dtss.open({on_file.path!r})\nq.task(name='a')(lambda: None).submit()")
    assert on_file.workers() == []  # This connection keeps the scheduler running.
    place.spawn(sys.executable, "-m", "dtss", "work", "tasks:q", "--until-idle").finish()
    place.until(lambda: "offline" in place.dtss("workers"))
    assert [(each.state, each.stopping) for each in on_file.workers()] == [("offline", False)]


def test_workers_have_their_state_and_load(place, on_file):
    q, done = on_file, threading.Event()
    q.task(name="app.wait")(lambda: done.wait(60)).submit()
    thread = threading.Thread(target=q.work, args=[3], kwargs={"until_idle": True, "prefetch": 0})
    thread.start()
    try:
        place.until(lambda: [(each.state, each.slots, each.used) for each in q.workers()] == [("online", 3, 1)])
        place.dtss("cordon", q.workers()[0].name)
        worker, = q.workers()
        assert worker.last_seen.tzinfo and worker[5:] == (False, False, True, False)
    finally:
        done.set()
        thread.join()
