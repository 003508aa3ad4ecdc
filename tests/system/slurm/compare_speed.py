# SPDX-License-Identifier: MIT
"""
The time to submit and finish short sbatch jobs on two nodes, with dtss on SQLite and with Debian's Slurm.

One shell submits the jobs one after the other. The clock runs from the first sbatch until squeue lists no job. The CPU
time includes the daemons, the commands and the jobs. "slurm" has its scheduling delays turned off, and "slurm-default"
does not. It needs root.
"""
import argparse
import os
import statistics
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from harness import until
from real import NODES, isolate, new_site, start_dtss, start_slurm

TARGET = 5
RUN_SECONDS = 3600
SYSTEMS = {
    "dtss": lambda site, args: start_dtss(site, args.cpus),
    "slurm": lambda site, args: start_slurm(site, args.tools, args.cpus),
    "slurm-default": lambda site, args: start_slurm(site, args.tools, args.cpus, settings=""),
}


def cpu_seconds():
    """Return the CPU time of the processes of this PID namespace, and of those that they have reaped."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            ticks += sum(map(int, path.read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def measure(name, args):
    """Return the seconds until all jobs are submitted and finished, the CPU seconds, and the load average."""
    with new_site() as site:
        SYSTEMS[name](site, args)
        site.write("job", "#!/bin/sh\necho $SLURM_JOB_ID >>finished\n")
        began, cpu = time.monotonic(), cpu_seconds()
        ids = subprocess.check_output(["sh", "-ec", f"for i in $(seq {args.jobs}); do sbatch --parsable job; done"],
                                      cwd=site.path, env=site.env, text=True, timeout=RUN_SECONDS)
        submitted = time.monotonic() - began
        # Reading the file first spares the schedulers the polling.
        until(lambda: site.read("finished").count("\n") >= args.jobs and not site.shell("squeue -h").stdout,
              "all jobs finish", RUN_SECONDS)
        result = submitted, time.monotonic() - began, cpu_seconds() - cpu, os.getloadavg()[0]
        assert sorted(site.read("finished").split()) == sorted(ids.split()), "each job must run once"
        return result


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tools", required=True, help="the directory that make deps-slurm-real has filled")
    parser.add_argument("--jobs", type=int, default=1000, help="jobs in each run (default: 1000)")
    parser.add_argument("--cpus", type=int, default=4, help="CPUs that each node offers (default: 4)")
    parser.add_argument("--rounds", type=int, default=1, help="runs of each system, in turns (default: 1)")
    parser.add_argument("names", nargs="*", help=f"{', '.join(SYSTEMS)} (default: the first two)")
    args = parser.parse_args()
    if min(args.jobs, args.cpus, args.rounds) < 1 or not set(args.names) <= set(SYSTEMS):
        parser.error(f"expected positive numbers, and the names {', '.join(SYSTEMS)}")
    isolate()
    rates = {name: [] for name in args.names or ["dtss", "slurm"]}
    print(f"{args.jobs} jobs on {len(NODES) * args.cpus} slots")
    print(f"{'system':14}{'submitted, s':>13}{'finished, s':>13}{'jobs/s':>9}{'CPU ms/job':>12}{'load':>7}")
    for name in list(rates) * args.rounds:
        submitted, finished, cpu, load = measure(name, args)
        rates[name].append(args.jobs / finished)
        print(f"{name:14}{submitted:13.1f}{finished:13.1f}{rates[name][-1]:9.1f}{cpu * 1000 / args.jobs:12.1f}"
              f"{load:7.1f}", flush=True)
    for name in [name for name in rates if name != "dtss" and "dtss" in rates]:
        ratio = statistics.median(own / other for own, other in zip(rates["dtss"], rates[name]))
        print(f"dtss has {ratio:.1f} times the throughput of {name}; the target is {TARGET}")


if __name__ == "__main__":
    main()
