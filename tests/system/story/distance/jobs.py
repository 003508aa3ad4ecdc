# SPDX-License-Identifier: MIT
"""
The Python jobs of operations.py, and the programs that run beside an operation.

    jobs.py URL work QUEUE
    jobs.py URL produce RATE SECONDS
    jobs.py URL collect COUNT
"""
import json
import os
import sys
import time
from types import SimpleNamespace

import dtss

THREADS = 16
PAUSE_S = 0.02  # between two batches of the producer


def declare(q):
    @q.task(name="echo")
    def echo(value):
        return value

    @q.task(name="total")
    def total(values):
        return sum(values)

    @q.task(name="fail", retries=0)
    def fail():
        raise ValueError("on purpose")

    @q.task(name="record")
    def record(number):
        file = os.open("recorded", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        os.write(file, b"%d\n" % number)
        os.close(file)

    return SimpleNamespace(echo=echo, total=total, fail=fail, record=record)


def produce(task, rate, seconds):
    """Submit all jobs that are due, so that a slow response makes the next batch larger but does not lower the rate."""
    start, sent = time.monotonic(), 0
    while sent < rate * seconds:
        due = min(int((time.monotonic() - start) * rate) + 1, rate * seconds)
        task.submit_many([(number,) for number in range(sent, due)])
        sent = due
        time.sleep(PAUSE_S)


def collect(task, count):
    """Submit the jobs, and print their results after a line of input."""
    submitted = task.submit_many([(number,) for number in range(count)])
    print("submitted", file=sys.stderr, flush=True)
    input()
    print(json.dumps(submitted.results()))
    print("collected", file=sys.stderr, flush=True)


if __name__ == "__main__":
    q = dtss.open(sys.argv[1])
    jobs = declare(q)
    if sys.argv[2] == "work":
        q.work(threads=THREADS, queues=[sys.argv[3]])
    elif sys.argv[2] == "collect":
        collect(jobs.echo.options(queue="python"), int(sys.argv[3]))
    else:
        produce(jobs.record.options(queue="load"), int(sys.argv[3]), int(sys.argv[4]))
