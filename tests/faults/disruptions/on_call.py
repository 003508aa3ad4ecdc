# SPDX-License-Identifier: MIT
"""The Python part of test_on_call.py. Usage: on_call.py work | on_call.py COMMAND ARGUMENT..., which prints job IDs"""
import os
import sys

import pydantic

import dtss

LEDGER = os.environ["LEDGER"]
q = dtss.open(os.environ["LOCATION"], queue="python")


def record(*words):
    with open(LEDGER, "a") as ledger:
        ledger.write(" ".join(map(str, words)) + "\n")


@q.task(name="parse")
def parse(customer: str, amount: str) -> int:
    number = int(amount)
    if number % 3 == 0 and not os.path.exists(LEDGER + ".fixed"):
        raise KeyError("title")
    record("parse", customer)
    return number


@q.task(name="total")
def total(parts: list) -> int:
    record("total", sum(parts))
    return sum(parts)


@q.step
def reserve(customer: str) -> None:
    record("reserve", customer)


@q.task(name="ship")
def ship(customer: str, boxes: str) -> int:
    reserve(customer)
    return int(boxes)


class Patch(pydantic.BaseModel):
    name: str = ""
    mail: str = ""


@q.task(name="update")
def update(customer: str, patch: Patch) -> None:
    raise LookupError(customer)


COMMANDS = {
    "submit": lambda first, count: [parse.submit(f"c-{n}", str(n)) for n in range(int(first), int(first) + int(count))],
    "parse": lambda customer, amount: [parse.options(key=customer).submit(customer, amount)],
    "total": lambda *ids: [total.submit([q.job(int(id)) for id in ids])],
    "ship": lambda *customers: [ship.submit(customer, "two") for customer in customers],
    "update": lambda: [update.submit("c-1", Patch(name="Ann")), update.submit("c-2", Patch(name="Bob", mail="b"))],
}

if sys.argv[1] == "work":
    q.work(threads=4)
else:
    print(*(job.id for job in COMMANDS[sys.argv[1]](*sys.argv[2:])))
