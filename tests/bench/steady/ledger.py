# SPDX-License-Identifier: MIT
"""
The shared memory in which the drivers record each job: a Plan, and then one Entry per job, in 64-bit integers.

A driver runs as "DRIVER ROLE ADDRESS", with the ledger as its standard input. A job's payload is its number, padded to
100 digits. The benchmark limits every wait, and kills the drivers afterwards. The roles are:

work     Run jobs on plan.threads threads. A job sleeps for plan.job_us. With plan.logs, it logs one line.
fill     Submit plan.jobs jobs, in batches if possible, and exit.
produce  Submit job 0, which is not measured, and wait until it has run. Then submit jobs singly from plan.producers
         threads, and exit after plan.length_us or plan.jobs. With plan.pause_us, libdtss waits for each result, and
         every driver pauses after each job.
wait     Submit a job that is due in an hour, print "waiting" to stderr, and wait for the job. Only libdtss does this.
"""
import ctypes
import mmap
import os
from typing import Any, Tuple

WAITERS = 64


class Plan(ctypes.Structure):
    _fields_ = [(name, ctypes.c_int64)
                for name in ("jobs", "threads", "producers", "job_us", "pause_us", "length_us", "logs")]


class Entry(ctypes.Structure):
    """The times are nanoseconds of CLOCK_MONOTONIC, before and after the producer's call and the job."""

    _fields_ = [(name, ctypes.c_int64) for name in ("submitted", "returned", "started", "ended", "runs")]


def create(plan: Plan) -> int:
    """Return the descriptor of a new ledger. The caller closes it."""
    fd = os.memfd_create("ledger")
    os.write(fd, bytes(plan) + bytes(plan.jobs * ctypes.sizeof(Entry)))
    return fd


def attach(fd: int) -> Tuple[Plan, Any]:
    """Return the plan and the array of entries."""
    memory = mmap.mmap(fd, 0)
    plan = Plan.from_buffer(memory)
    return plan, (Entry * plan.jobs).from_buffer(memory, ctypes.sizeof(Plan))
