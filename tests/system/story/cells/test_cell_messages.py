# SPDX-License-Identifier: MIT
"""Messages and steps of a job in another cell."""
from cells import cell_of, deployment
from harness import has, same
from harness.durable import HISTORY, record_history, start_run, value_record


def test_any_cell_sends_to_a_job_and_shows_it():
    entry, home = deployment(2, {"default": "1"})
    run = start_run(home, key="doc")
    same(cell_of(run.id), 1)
    run.record(value_record("large", "v" * 1500000))
    record_history(run)
    run.suspend("#receive/review#2", message_name="review")
    entry.dtss("send", run.id, "note", "1")
    same([entry.call("/messages", {"task_key": "doc", "name": "note", "value": 2, "key": "k"}) for _ in range(2)],
         [{"task": run.id, "repeated": False}, {"task": run.id, "repeated": True}])
    same([step["text"] for step in entry.call(f"/tasks/{run.id}/steps?last=50")["steps"]], ["completed large", *HISTORY])
    same(entry.call(f"/tasks/{run.id}/messages"), home.call(f"/tasks/{run.id}/messages"))
    has(entry.dtss("show", run.id), "waiting for message review", "note: 1;", "note: 2;")
    entry.dtss("cancel", run.id)
    same(entry.request(f"/tasks/{run.id}/messages", {"name": "note"}).value["reason"], "task_finished")
