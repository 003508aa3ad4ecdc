# SPDX-License-Identifier: MIT
"""The Python part of the workload. Usage: jobs.py work | jobs.py processes | jobs.py submit ROUND"""
import os
import pathlib
import sys
import time

import dtss

LEDGER = pathlib.Path(os.environ["LEDGER"])
FAN_INS = 40
q = dtss.open(os.environ["LOCATION"], queue="python")


@q.task
def square(number):
    return number * number


@q.task(name="wait_for_gate")
def wait_for_gate(round_, value):
    (LEDGER / f"{round_}.python.started").touch()
    while not (LEDGER / f"{round_}.gate").exists():
        time.sleep(0.1)
    return value + 1


@q.task(name="large")
def large(round_):
    wait_for_gate(round_, 0)
    return "x" * 1000000


@q.task
def record(name, values):
    time.sleep(0.01)
    (LEDGER / name).write_text(str(sum(values)))


@q.task(name="triple", queue="typescript", remote=True)
def triple_in_typescript(round, value): ...


@q.task(name="chain", queue="go", remote=True)
def record_in_go(round, value): ...


if sys.argv[1] == "work":
    q.work(threads=6, prefetch=8)
elif sys.argv[1] == "processes":  # Unlike a thread, a process is killed when its lease expires.
    q.work(processes=2)
else:
    round_ = int(sys.argv[2])
    if round_ == 2:  # Only a backlog of short jobs makes the worker prefetch.
        square.submit_many([(i,) for i in range(300)])
    squares = square.submit_many([(round_ + i,) for i in range(3)])
    record.submit(f"{round_}.python", [wait_for_gate.submit(round_, square.submit(round_))])
    record_in_go.submit(round_, triple_in_typescript.submit(round_, square.submit(round_)))
    for i in range(FAN_INS):
        record.submit(f"{round_}.fan-in.{i}", squares.as_argument())
