# SPDX-License-Identifier: MIT
"""A running job can submit jobs while the backlog is at tasks_bytes_max."""
import os

import dtss
import pytest
from harness import Scheduler

APP = """
    import dtss
    q = dtss.open("{address}")

    @q.task(remote=True)
    def filler(text): ...

    @q.task
    def parent():
        filler.submit("")
        filler.submit_many([("",), ("",)])
        for count in range(100):
            try:
                filler.submit("x" * 1000)
            except dtss.Refused as error:
                return [count, error.reason]
"""


@pytest.mark.parametrize("worker", ["--threads=1", "--processes=1"])
def test_a_running_job_has_a_limited_allowance(place, worker):
    server = Scheduler("sqlite:s.db", "tasks_bytes_max = 40000\n", "--open-loopback", site=place,
                       program=os.environ["DTSSD"])
    place.write("app.py", APP.format(address=server.link))
    q = dtss.open(server.link)
    job = q.job(int(place.run("print(parent.submit().id)")))
    filler = q.task(name="filler")(lambda text: None)
    with pytest.raises(dtss.Refused, match="tasks_bytes_max"):
        for _ in range(100):
            filler.submit("x" * 1000)
    place.begin("-m", "dtss", "work", "app:q", worker)
    count, reason = job.result(60)
    q.close()
    assert 0 < count < 10 and reason == "store_full"
