# SPDX-License-Identifier: MIT
"""What the holder of another token sees of a worker, and can write to its log."""
import json

import pytest

import dtss


@pytest.mark.parametrize("queue", ["mine", "m" * 200], ids=["short", "long"])
def test_a_worker_that_has_exited_stays_visible_only_for_its_queues(place, on_file, queue):
    def seen(token):
        reader = dtss.open("jobs.db", token=token)
        try:
            return [worker.state for worker in reader.workers()]
        finally:
            reader.close()

    assert on_file.workers() == []
    own, other = (place.dtss("token", "create", name, "--role", "reader", "--queue", its_queue).strip()
                  for name, its_queue in (("own", queue), ("other", "other")))
    worker = place.begin("-m", "dtss", "work", "app:q", "--queues", queue)
    place.until(lambda: seen(own) == ["online"])
    assert seen(other) == []
    worker.terminate()
    assert worker.wait() == 0
    place.until(lambda: seen(own) == ["offline"])
    assert seen(other) == []
    assert place.dtss("workers").split("\t")[1] == "offline"


def test_the_name_of_a_schedule_cannot_forge_a_log_line(place, on_file):
    assert on_file.jobs() == []  # This keeps the scheduler running.
    name = "old\nERROR \x1b[2J\u202e"
    place.run(f"q.every('0 0 1 1 *', name={name!r})(q.task(name='app.tick')(lambda: None)); q.declare_schedules()")
    place.dtss("schedule", "fire", name)
    log = place.begin("-m", "dtss", "work", "app:q", "--until-idle").communicate(timeout=60)[1]
    assert log.count("old\\x0aERROR \\x1b[2J\\xe2\\x80\\xae") == 2 and "\x1b" not in log and "\nERROR" not in log


def test_the_name_of_an_argument_cannot_forge_a_log_line(memory, caplog):
    task = memory.task(name="task")(lambda size=1, **others: None)
    task.shape.unpack(json.dumps({"a\nERROR": 1}).encode(), "task(a)")
    assert "unknown argument a\\x0aERROR" in caplog.text
