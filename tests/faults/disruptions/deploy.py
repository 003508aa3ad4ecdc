# SPDX-License-Identifier: MIT
"""Two versions of a Python service. Usage: deploy.py old|new work | deploy.py old|new NAME FIRST COUNT"""
import os
import sys
import time

import pydantic

import dtss

IS_NEW = sys.argv[1] == "new"
LEDGER = os.environ["LEDGER"]
q = dtss.open(os.environ["LOCATION"])


def record(*words):
    with open(LEDGER, "a") as ledger:
        ledger.write(" ".join(map(str, words)) + "\n")


class Charge(pydantic.BaseModel):
    number: int
    if IS_NEW:
        dry_run: bool = False


class Refund(pydantic.BaseModel):
    number: int
    if IS_NEW:
        cents: int = 0
    else:
        amount: int = 0


@q.task(name="ping")
def ping(number: int):
    record("ping", number)


@q.task(name="charge")
def charge(order: Charge):
    record("charge", order.number, "dry" if IS_NEW and order.dry_run else "real")


@q.task(name="refund")
def refund(order: Refund):
    record("refund", order.number, order.cents if IS_NEW else order.amount)


CALLS = {"ping": (ping, int),
         "charge": (charge, lambda number: Charge(number=number, **({"dry_run": True} if IS_NEW else {}))),
         "refund": (refund, lambda number: Refund(number=number, **{"cents" if IS_NEW else "amount": number}))}

if IS_NEW:
    @q.task(name="sms")
    def sms(number: int):
        while not os.path.exists(LEDGER + ".gate"):
            time.sleep(0.05)
        record("sms", number)

    CALLS["sms"] = sms, int

if sys.argv[2] == "work":
    q.work(threads=8)
else:
    task, argument = CALLS[sys.argv[2]]
    first, count = map(int, sys.argv[3:])
    task.submit_many([(argument(number),) for number in range(first, first + count)])
