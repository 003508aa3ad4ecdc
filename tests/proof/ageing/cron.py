# SPDX-License-Identifier: MIT
"""cron.py [DAYS]: a program with default settings runs for a moment every DAYS days (default: 3), for ten years.

It does so on a private file, and on a shared one, whose scheduler exits between two runs. It needs libdtss-app.so,
dtssd and dtss in the build.
"""
import ctypes
import json
import os
import signal
import sys
import tempfile
from pathlib import Path

from harness import BUILD, SOURCE, Site, fake_clock, same

YEARS = 10
JOBS = 5  # in each run
KEEP_DAYS = 7
EVENT_BYTES_PER_JOB = 1000  # The history of events has its own bound, which ten years of this program do not reach.
PR_SET_CHILD_SUBREAPER = 36


def stop_scheduler():
    """Stop the dtssd that this process has adopted from a program. Return its peak memory in KiB, or 0."""
    peak = 0
    for pid in map(int, Path(f"/proc/self/task/{os.getpid()}/children").read_text().split()):
        os.kill(pid, signal.SIGTERM)
        peak = max(peak, os.wait4(pid, 0)[2].ru_maxrss)
    return peak


def age(site, location, step_days):
    path = location.removeprefix("shared:")
    first_year = None
    for day in range(0, YEARS * 365 + step_days, step_days):
        clock = fake_clock(f"+{day}d")
        last_job, stored, memory = map(int, site.spawn("./cron", location, env=clock).finish()[0].split())
        memory += stop_scheduler()
        size = sum(file.stat().st_size for file in site.path.glob(f"{path}*") if file.is_file())
        assert stored <= JOBS * (KEEP_DAYS // step_days + 3), f"{stored} jobs are stored on day {day}"
        if day >= 365 and not first_year:
            first_year = size, memory
    workers = json.loads(site.spawn("dtss", "workers", "--path", path, "--json", env=clock).finish()[0])["workers"]
    stop_scheduler()
    print(f"{location}: {last_job} jobs have run, and {stored} are stored; {len(workers)} worker; "
          f"{size >> 10} KiB of files and {memory} KiB of memory, "
          f"after {first_year[0] >> 10} and {first_year[1]} in the first year")
    same([worker["name"] for worker in workers], ["app"])
    assert size <= first_year[0] * 1.5 + last_job * EVENT_BYTES_PER_JOB, "the files have grown"
    assert memory <= first_year[1] * 1.5, "the memory has grown"


def main(step_days=3):
    assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0
    with tempfile.TemporaryDirectory() as home:
        env = {"PATH": f"{BUILD}:{os.environ['PATH']}", "HOME": home, "LD_LIBRARY_PATH": str(BUILD)}
        try:
            with Site(home, env) as site:
                site.spawn("cc", "-o", "cron", f"-I{SOURCE}/include", Path(__file__).resolve().with_suffix(".c"),
                           f"-L{BUILD}", "-ldtss-app", "-ldtss").finish()
                age(site, "private.db", step_days)
                age(site, "shared:shared.db", step_days)
        finally:
            stop_scheduler()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
