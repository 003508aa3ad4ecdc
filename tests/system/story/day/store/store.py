# SPDX-License-Identifier: MIT
"""The Python jobs of an online store. VERSION=2 adds a parameter, a field and two schedules."""
import logging
import os
import time
from dataclasses import dataclass
from pathlib import Path

import dtss
import psycopg

logging.basicConfig(level=logging.INFO)
q = dtss.open(os.environ["QUEUE"], queue="store")
YEARLY = "0 0 1 1 *"
IS_NEW = os.environ["VERSION"] == "2"


@dataclass
class Address:
    street: str
    if IS_NEW:
        floor: int = 0


@q.task
def verify(address: Address):
    pass


@q.every(YEARLY, tz="UTC")
def report():
    pass


@q.task(queue="mail")
def receipt(order: int):
    Path(f"receipt-{order}").touch()


@q.task
def checkout(order: int):
    with psycopg.connect(os.environ["DATABASE"]) as connection:
        receipt.submit(order, tx=connection)


@q.task(retries=1, backoff=0.01)
def charge():
    if dtss.current().number == 1:
        raise dtss.Retry("the bank is busy")


@q.task(unique=True, delay=3600)
def reindex():
    pass


@q.task
def export():
    while not dtss.current().stopping:
        time.sleep(0.01)


if IS_NEW:
    @q.task
    def refund(order: int, dry_run: bool = False):
        return dry_run

    @q.every(YEARLY, tz="UTC")
    def purge():
        pass

    q.every("0 0 1 7 *", tz="UTC")(report)
else:
    @q.task
    def refund(order: int):  # type: ignore[misc]
        return False
