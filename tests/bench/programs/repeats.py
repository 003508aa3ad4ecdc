#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""
Count the jobs that run twice when a Python worker is killed, with each built package in turn.

A run queues jobs of 5 ms, kills the worker four times, and lets a fifth worker finish. Each job records when it begins
and when its work is done. The output has the medians of the runs.

A distant worker is 150 ms away, behind a proxy on loopback. It has four threads, and its jobs take 50 ms.
"""
import argparse
import collections
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple, Tuple

from harness import Client, DelayingProxy, Scheduler, Site, until

KILLS = 4
CONFIG = "lease_ms = 2000\nheartbeat_ms = 200\nkill_grace_ms = 100\n"
LINE_LEN = len("0000 1\n")
APP = """
import os, sys, time, dtss
q = dtss.open(sys.argv[1])
begun, done = (os.open(name, os.O_WRONLY | os.O_APPEND | os.O_CREAT) for name in ("begun", "done"))

@q.task(name="job")
def job(number):
    line = b"%04d %d\\n" % (number, dtss.current().number)
    os.write(begun, line)
    time.sleep(int(sys.argv[4]) / 1000)
    os.write(done, line)

if sys.argv[2] == "submit":
    job.submit_many([(number,) for number in range(int(sys.argv[3]))])
else:
    q.work(threads=int(sys.argv[3]), until_idle=True)
"""


class Setting(NamedTuple):
    threads: int
    round_trip_ms: int = 0
    job_ms: int = 5
    jobs: int = 2500


SETTINGS = {"near": [Setting(1), Setting(4), Setting(16)], "far": [Setting(4, round_trip_ms=150, job_ms=50, jobs=600)]}


def run(package: Path, setting: Setting, site: Site) -> Tuple[int, int, int]:
    """Return how many jobs began again, how many finished again, and how many saw an attempt number twice."""
    scheduler = Scheduler("sqlite:s.db", CONFIG, "--open-loopback", site=site, program=str(package / "dtss/dtssd"))
    url = DelayingProxy(scheduler, setting.round_trip_ms, site).url if setting.round_trip_ms else scheduler.url
    link, jobs = Client(url, site).link, setting.jobs

    def start(role: str, count: int) -> "subprocess.Popen[bytes]":
        return subprocess.Popen([sys.executable, "-c", APP, link, role, str(count), str(setting.job_ms)],
                                cwd=site.path, env={**os.environ, "PYTHONPATH": str(package)})

    assert start("submit", jobs).wait(60) == 0
    for kill in range(1, KILLS + 1):
        with start("work", setting.threads) as worker:
            try:
                until(lambda: (site.path / "done").stat().st_size >= LINE_LEN * jobs * kill // (KILLS + 2), seconds=60)
            finally:
                worker.kill()
    assert start("work", setting.threads).wait(120) == 0
    begun, done = ((site.path / name).read_text().splitlines() for name in ("begun", "done"))
    assert len({line.split()[0] for line in done}) == jobs
    return len(begun) - jobs, len(done) - jobs, len(begun) - len(set(begun))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packages", nargs="+", metavar="PACKAGE", help="directory of a built Python package")
    parser.add_argument("--only", choices=SETTINGS, help="(default: both)")
    parser.add_argument("--runs", type=int, default=5, help="(default: 5)")
    options = parser.parse_args()
    for setting in SETTINGS[options.only] if options.only else SETTINGS["near"] + SETTINGS["far"]:
        results = collections.defaultdict(list)
        for package in options.packages * options.runs:
            with tempfile.TemporaryDirectory() as directory, Site(Path(directory)) as site:
                results[package].append(run(Path(package).resolve(), setting, site))
        for package, counts in results.items():
            begun, done, hidden = (statistics.median(column) for column in zip(*counts))
            print(f"threads={setting.threads} ms={setting.round_trip_ms} began_twice={begun} finished_twice={done} "
                  f"same_attempt={hidden} {package}", flush=True)


if __name__ == "__main__":
    main()
