# SPDX-License-Identifier: MIT
"""The rows "slots-..." of distance.py: how many jobs of 50 ms a worker with four slots finishes in a second."""
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from harness import Client, DelayingProxy, Scheduler, Site, until

SLOTS, JOB_S, JOBS = 4, 0.05, 400
WARM_UP_JOBS = 40
APP = f"""
import sys, time, dtss
q = dtss.open(sys.argv[1])

@q.task(name="job")
def job():
    time.sleep({JOB_S})
    with open("done", "a") as done:
        done.write("\\n")

if sys.argv[2] == "submit":
    job.submit_many([()] * {JOBS})
else:
    q.work(threads={SLOTS})
"""


class Setting(NamedTuple):
    worker: str
    round_trip_ms: int = 0
    sync_ms: int = 0


SETTINGS = {
    "slots-python": Setting("python"),
    "slots-python-far": Setting("python", round_trip_ms=150),
    "slots-python-syncs": Setting("python", sync_ms=100),
    "slots-agent": Setting("agent"),
    "slots-agent-far": Setting("agent", round_trip_ms=150),
}


def measure(setting: Setting) -> float:
    """Return the jobs per second after the warm-up, by the times at which the jobs themselves have written."""
    with tempfile.TemporaryDirectory() as directory, Site(Path(directory)) as site:
        scheduler = Scheduler("sqlite:s.db", "", "--open-loopback", site=site, start=False)
        if setting.sync_ms:
            scheduler.env = {"LD_PRELOAD": str(site.build / "slow_sync.so"), "SLOW_SYNC_MS": str(setting.sync_ms)}
        scheduler.start()
        far = Client(DelayingProxy(scheduler, setting.round_trip_ms, site).url, site)
        done = site.path.resolve() / "done"
        done.touch()
        if setting.worker == "python":
            site.spawn(sys.executable, "-c", APP, scheduler.link, "submit").finish()
            site.spawn(sys.executable, "-c", APP, far.link, "work")
        else:
            scheduler.submit_many(JOBS, argv=["sh", "-c", f'sleep {JOB_S}; echo >>"$0"', str(done)])
            far.agent("agent", "--slots", SLOTS)
        first, last = (until(lambda: (now := done.stat()).st_size >= count and now, f"{count} jobs finish")
                       for count in (WARM_UP_JOBS, JOBS))
        return (last.st_size - first.st_size) / (last.st_mtime - first.st_mtime)
