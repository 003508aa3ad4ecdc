# SPDX-License-Identifier: MIT
"""The background jobs of a small shop."""
import gzip
import logging
import os
import subprocess
import time
from dataclasses import dataclass
from datetime import date, timedelta
from decimal import Decimal
from typing import Dict, List

import dtss

logging.basicConfig(level=logging.INFO)
q = dtss.open(os.environ["QUEUE"])


@dataclass
class Item:
    price: Decimal
    count: int = 1


@q.task(retries=3)
def total(items: List[Item]) -> Decimal:
    return sum(item.price * item.count for item in items)


@q.task
def receipt(email: str, amount: Decimal) -> str:
    return f"{email} paid {amount}"


@q.task
def due(day: date) -> Dict[str, date]:
    return {"due": day + timedelta(days=30)}


@q.task
def count_lines(path):
    return int(subprocess.check_output(["wc", "-l", path]).split()[0])


@q.task
def add(numbers):
    return sum(numbers)


@q.task(unique=True, delay=3600)
def reindex(shop: str):
    pass


@q.step
def read(path: str) -> str:
    with open(path) as file:
        return file.read()


@q.task
def export(path: str):
    text = read(path)
    open("export.started", "w").close()
    while not os.path.exists("export.go"):
        time.sleep(0.02)
    with gzip.open("export.gz", "wt") as file:
        file.write(text)
