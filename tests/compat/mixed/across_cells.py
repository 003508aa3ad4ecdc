# SPDX-License-Identifier: MIT
"""across_cells.py LINK: a link client uses the queue "far", which is in another cell and has a worker of ledger.py."""
import sys
from datetime import timedelta
from pathlib import Path

import dtss
import pytest
from harness import WAIT_S, until

q = dtss.open(sys.argv[1])
note = q.task(name="note", queue="far", raw=True)(lambda name: name)

first = note.options(key="k").submit(b"long")
second, cancelled = (note.options(after=[first]).submit(name) for name in (b"second", b"cancelled"))
near = note.options(queue="near").submit(b"near")
assert first.id >> 40 == second.id >> 40 != near.id >> 40
assert note.options(key="k").submit(b"long").id == q.find_job("k", queue="far").id == first.id
assert q.job(second.id).state == "blocked"
assert {job.id for job in q.jobs()} == {first.id, second.id, cancelled.id, near.id}
assert [job.id for job in q.jobs(queue="far")] == [cancelled.id, second.id, first.id]

cancelled.cancel()
Path("gate").touch()
assert second.result(WAIT_S) == b"second"
with pytest.raises(dtss.Failed):
    cancelled.result(WAIT_S)

q.schedule("often", timedelta(seconds=1), note, b"scheduled")
assert [schedule.name for schedule in q.list_schedules()] == ["often"]
until(lambda: "scheduled" in Path("runs").read_text(), "the schedule's job runs")
assert q.unschedule("often") and q.list_schedules() == []
q.close()
