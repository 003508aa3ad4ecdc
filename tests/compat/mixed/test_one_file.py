# SPDX-License-Identifier: MIT
"""Programs of the two releases take turns on one SQLite file."""
from harness import Scheduler
from releases import NEW, OLD


def test_each_scheduler_runs_what_the_one_before_has_queued(site):
    turns = [OLD, NEW, OLD, NEW, OLD]
    for turn, build in enumerate(turns):
        site.build = build
        server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site)
        task = server.submit(argv=["sh", "-c", f"echo {turn} | tee -a {site.path}/runs"], hold=True)
        if turn > 0:
            server.dtss("release", task - 1)
            with server.agent("agent"):
                server.dtss("wait", task - 1)
        assert [server.dtss("logs", earlier) for earlier in range(1, task)] == [f"{n}\n" for n in range(turn)]
        server.stop()
    assert site.read("runs").split() == ["0", "1", "2", "3"]
