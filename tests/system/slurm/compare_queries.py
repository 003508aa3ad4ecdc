# SPDX-License-Identifier: MIT
"""
The time that squeue and sacct take with many waiting jobs on SQLite, without and with a long history.

The waiting jobs are copies of one that sbatch has submitted, with names of their own. The history consists of jobs of
the same user that expired ten minutes ago. It is written by a scheduler whose clock is late, which needs libfaketime.
"""
import argparse
import os
import pwd
import resource
import shlex
import statistics
import subprocess
import time
from pathlib import Path

from harness import Scheduler, fake_clock, set_wait_limit
from real import new_site, start_dtss

BATCH = 1000
USER = pwd.getpwuid(os.getuid()).pw_name
LATE_SECONDS = 600  # squeue lists the jobs that have finished in the last five minutes.
COPIED = ("argv", "cwd", "labels", "resources", "no_requeue", "retry", "shared_env")
QUERIES = ["squeue", f"squeue -u {USER} -h -o '%i %t' -t all", "squeue -h -j {id}", "squeue -h -n job7",
           "sacct -n -j {id}", "sacct -n --name job7"]


def submit_copies(scheduler, count, name, task):
    for first in range(0, count, BATCH):
        scheduler.call("/tasks", [{**task, "name": f"{name}{i}"} for i in range(first, min(first + BATCH, count))])


def write_history(site, count):
    scheduler = Scheduler(site=site, start=False)
    scheduler.env = fake_clock(f"-{LATE_SECONDS}")
    task = {"argv": ["true"], "labels": {"slurm:user": USER}, "start_deadline_ms": 1}
    submit_copies(scheduler.start(), count, "old", task)
    scheduler.wait_state(count, "expired")
    scheduler.stop()


def clocks(scheduler):
    """Return the seconds that have elapsed, the CPU seconds of the finished commands, and those of the scheduler."""
    threads = Path(f"/proc/{scheduler.process.pid}/task").glob("*/schedstat")
    return (time.monotonic(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]),
            sum(int(path.read_text().split()[0]) for path in threads) / 1e9)


def measure(scheduler, command, rounds):
    """Return the number of lines, and the median milliseconds of each clock."""
    samples = []
    for _ in range(rounds + 1):
        before = clocks(scheduler)
        out = subprocess.run(shlex.split(command), env=scheduler.site.env, stdout=subprocess.PIPE, check=True).stdout
        samples.append([(end - start) * 1000 for start, end in zip(before, clocks(scheduler))])
    return out.count(b"\n"), [statistics.median(column) for column in zip(*samples[1:])]


def measure_all(finished, args):
    with new_site() as site:
        if finished:
            write_history(site, finished)
        scheduler = start_dtss(site, 0, nodes=())
        id = int(site.shell("sbatch --parsable --wrap true").stdout)
        task = scheduler.call(f"/tasks/{id}")
        submit_copies(scheduler, args.waiting - 1, "job", {name: task[name] for name in COPIED if name in task})
        return [measure(scheduler, query.format(id=id), args.rounds) for query in QUERIES]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--waiting", type=int, default=10000, help="waiting jobs (default: 10000)")
    parser.add_argument("--finished", type=int, default=1000000, help="finished jobs (default: 1000000)")
    parser.add_argument("--rounds", type=int, default=5, help="runs of each command after a warm-up (default: 5)")
    args = parser.parse_args()
    if args.finished < 0 or args.rounds < 1 or args.waiting < 10:
        parser.error("expected at least 0 finished jobs, 1 round and 10 waiting jobs")
    set_wait_limit(600)
    without, with_history = measure_all(0, args), measure_all(args.finished, args)
    print(f"{args.waiting} waiting jobs; load {os.getloadavg()[0]:.1f}; elapsed and CPU times in ms")
    print(f"{'command':38}{'finished':>9}{'lines':>7}{'elapsed':>10}{'command':>10}{'scheduler':>10}")
    for query, short, long in zip(QUERIES, without, with_history):
        assert short[0] == long[0] > 0, f"{query} printed {short[0]} lines, and {long[0]} with the history"
        for finished, (lines, times) in (0, short), (args.finished, long):
            print(f"{query.format(id='ID'):38}{finished:9}{lines:7}" + "".join(f"{ms:10.1f}" for ms in times))


if __name__ == "__main__":
    main()
