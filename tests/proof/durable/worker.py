# SPDX-License-Identifier: MIT
"""
The Python worker of the proof of durable jobs: worker.py ADDRESS EFFECTS_FILE

The driver submits `order` as a Python task with the arguments {"n":N}.
"""
from __future__ import annotations

import os
import secrets
import sys

import dtss

q = dtss.open(sys.argv[1])
effects = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)


def effect(text: str) -> None:
    os.write(effects, f"{text}\n".encode())


@q.task(name="part")
def part(n: int, i: int) -> int:
    attempt = dtss.current()
    assert attempt is not None
    effect(f"part {n} {i} {attempt.job}")
    return n * 10 + i


@q.step(name="reserve")
def reserve(n: int) -> int:
    token = secrets.randbelow(10 ** 9)
    effect(f"reserve {n} {token}")
    return token


@q.step(name="charge", retries=1, backoff=0.02)
def charge(n: int) -> None:
    effect(f"charge {n}")
    if n % 4 == 0:
        raise ValueError("declined")


@q.step(name="ship")
def ship(n: int, token: int) -> None:
    effect(f"ship {n} {token}")


@q.step(name="refund")
def refund(n: int, token: int) -> None:
    effect(f"refund {n} {token}")


@q.task(name="order", durable=True)
def order(n: int) -> list[int]:
    token = reserve(n)
    dtss.sleep(0.05)
    total = sum(part.submit_many([(n, i) for i in range(3)]).results())
    first, second = dtss.receive("add"), dtss.receive("add")
    try:
        dtss.receive("never", timeout=0.05)
    except TimeoutError:
        pass
    else:
        raise dtss.Fatal("received a message that nobody has sent")
    try:
        charge(n)
    except dtss.StepFailed:
        refund(n, token)
        outcome = 0
    else:
        ship(n, token)
        outcome = 1
    dtss.sleep(0.02)
    return [token, total, first, second, outcome]


q.on_start(lambda: print("ready", flush=True))
q.work(threads=8)
