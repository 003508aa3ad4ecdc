# SPDX-License-Identifier: MIT
"""
The worker of test_cancel.py: pipeline.py ADDRESS EFFECTS_FILE DATABASE

    root ─► stage ─► plain ─► leaf
    durable durable  ordinary

Each of the first three submits directly and through the outbox, and also has a detached child, audit. A leaf with a
delay stays unfinished unless it is cancelled.
"""
from __future__ import annotations

import os
import random
import sqlite3
import sys
import time
from contextlib import closing
from typing import Any

import dtss

LINGER_S = 0.1
LATER_S = 86400
q = dtss.open(sys.argv[1])
effects = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)


def effect(kind: str, n: int, value: object) -> None:
    os.write(effects, f"{kind} {n} {value} {time.time_ns()}\n".encode())


def started(kind: str, n: int) -> dtss.Attempt:
    attempt = dtss.current()
    assert attempt is not None
    effect(kind, n, attempt.job)
    return attempt


def connect() -> Any:
    if sys.argv[3].startswith("postgres://"):
        import psycopg
        return psycopg.connect(sys.argv[3])
    return sqlite3.connect(sys.argv[3], timeout=60)


def of(task: Any, n: int, **options: Any) -> Any:
    return task.options(labels={"pipeline": str(n)}, **options)


def write_rows(task: Any, n: int) -> None:
    """The pause lets a cancellation overtake the rows."""
    time.sleep(random.uniform(0, LINGER_S))
    with closing(connect()) as db:
        jobs = [of(task, n).submit(n, tx=db), of(leaf, n, delay=LATER_S).submit(n, tx=db),
                of(audit, n, detach=True).submit(n, tx=db)]
        db.commit()
    for job in jobs:
        effect("row", n, job.ref)


@q.task(name="audit")
def audit(n: int) -> None:
    started("audit", n)


@q.task(name="leaf")
def leaf(n: int) -> None:
    started("start", n)


@q.task(name="plain", retries=100, backoff=0.02)
def plain(n: int) -> None:
    started("start", n)
    of(leaf, n).submit(n)
    write_rows(leaf, n)


@q.step(name="write")
def write(name: str, n: int) -> None:
    write_rows(q.tasks[name], n)


@q.task(name="stage", durable=True)
def stage(n: int) -> None:
    started("start", n)
    child = of(plain, n).submit(n)
    write("leaf", n)
    child.result()


@q.task(name="root", durable=True)
def root(n: int) -> None:
    """Every fourth one finishes before its descendants."""
    started("start", n)
    of(leaf, n, delay=LATER_S).submit(n)
    of(stage, n).submit(n)
    of(audit, n, detach=True).submit(n)
    write("plain", n)
    if n % 4 != 0:
        dtss.receive("never")


q.on_start(lambda: print("ready", flush=True))
q.work(threads=8)
