#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""
repeats.py PACKAGE...: count the jobs that run twice when a Python worker is killed, with each built package in turn.

A run queues jobs of 5 ms, kills the worker four times, and lets a fifth worker finish. Each job records when it begins
and when its work is done. The output has the medians of five runs.
"""
import collections
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import List, Tuple

from harness import Scheduler, Site, until

JOBS, KILLS, RUNS = 2500, 4, 5
THREADS = (1, 4, 16)
CONFIG = "lease_ms = 2000\nheartbeat_ms = 200\nkill_grace_ms = 100\n"
LINE_LEN = len("0000 1\n")
APP = f"""
import os, sys, time, dtss
q = dtss.open(sys.argv[1])
begun, done = (os.open(name, os.O_WRONLY | os.O_APPEND | os.O_CREAT) for name in ("begun", "done"))

@q.task(name="job")
def job(number):
    line = b"%04d %d\\n" % (number, dtss.current().number)
    os.write(begun, line)
    time.sleep(0.005)
    os.write(done, line)

if sys.argv[2] == "submit":
    job.submit_many([(number,) for number in range({JOBS})])
else:
    q.work(threads=int(sys.argv[2]), until_idle=True)
"""


def run(package: Path, threads: int, site: Site) -> Tuple[int, int, int]:
    """Return how many jobs began again, how many finished again, and how many saw an attempt number twice."""
    scheduler = Scheduler("sqlite:s.db", CONFIG, "--open-loopback", site=site, program=str(package / "dtss/dtssd"))

    def start(argument: str) -> "subprocess.Popen[bytes]":
        return subprocess.Popen([sys.executable, "-c", APP, scheduler.link, argument], cwd=site.path,
                                env={**os.environ, "PYTHONPATH": str(package)})

    assert start("submit").wait(60) == 0
    for kill in range(1, KILLS + 1):
        with start(str(threads)) as worker:
            try:
                until(lambda: (site.path / "done").stat().st_size >= LINE_LEN * JOBS * kill // (KILLS + 2), seconds=60)
            finally:
                worker.kill()
    assert start(str(threads)).wait(120) == 0
    begun, done = ((site.path / name).read_text().splitlines() for name in ("begun", "done"))
    assert len({line.split()[0] for line in done}) == JOBS
    return len(begun) - JOBS, len(done) - JOBS, len(begun) - len(set(begun))


def main(packages: List[str]) -> None:
    for threads in THREADS:
        results = collections.defaultdict(list)
        for package in packages * RUNS:
            with tempfile.TemporaryDirectory() as directory, Site(Path(directory)) as site:
                results[package].append(run(Path(package).resolve(), threads, site))
        for package, counts in results.items():
            begun, done, hidden = (statistics.median(column) for column in zip(*counts))
            print(f"threads={threads} began_twice={begun} finished_twice={done} same_attempt={hidden} {package}",
                  flush=True)


if __name__ == "__main__":
    main(sys.argv[1:] or sys.exit(__doc__))
