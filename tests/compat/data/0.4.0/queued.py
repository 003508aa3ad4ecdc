# SPDX-License-Identifier: MIT
"""queued.py submit|work ADDRESS: Python jobs with typed values, which 0.4.0 has queued in queued.db.xz.

The release ran submit once. work runs the stored jobs, and queued.py.txt is its expected output.
"""
import dataclasses
import datetime
import decimal
import enum
import pathlib
import sys
import uuid
from typing import Dict, List, NamedTuple, Optional, Set, Tuple

import dtss

dtss.register_type(pathlib.PurePosixPath, str, pathlib.PurePosixPath)
q = dtss.open(sys.argv[2])
NOON = datetime.datetime(2026, 1, 31, 12, 0, 0, 5, datetime.timezone(datetime.timedelta(hours=2)))


class Size(enum.Enum):
    SMALL = "s"


class Point(NamedTuple):
    x: int
    y: float


@dataclasses.dataclass
class Line:
    order: uuid.UUID
    price: decimal.Decimal
    size: Size
    due: Optional[datetime.date]


@q.task(name="price")
def price(order: uuid.UUID, amount: decimal.Decimal) -> Line:
    return Line(order, amount * 2, Size.SMALL, NOON.date())


@q.task(name="invoice")
def invoice(lines: List[Line]) -> Dict[uuid.UUID, decimal.Decimal]:
    return {line.order: line.price for line in lines}


@q.task(name="describe", queue="later")
def describe(line: Line, when: datetime.datetime, at: datetime.time, wait: datetime.timedelta, data: bytes,
             point: Point, pair: Tuple[int, str], unique: Set[int], by_day: Dict[datetime.date, int],
             path: pathlib.PurePosixPath) -> List[str]:
    return [repr(value) for value in (line, when, at, wait, data, point, pair, unique, by_day, path)]


def submit() -> None:
    finished = price.submit(uuid.UUID(int=1), decimal.Decimal("1.50"))
    q.work(1, until_idle=True)
    invoice.submit([finished, price.submit(uuid.UUID(int=2), decimal.Decimal("0.10"))])
    describe.submit(Line(uuid.UUID(int=3), decimal.Decimal("1E+3"), Size.SMALL, None), NOON, NOON.time(),
                    datetime.timedelta(days=1, microseconds=1), b"\0\xff", Point(1, 2.5), (1, "a"), {7},
                    {NOON.date(): 1}, pathlib.PurePosixPath("a/b"))


def work() -> None:
    print(*(q.job(number).state for number in range(1, 5)))
    while q.job(3).state in ("blocked", "ready") or q.job(4).state == "ready":
        q.work(1, until_idle=True)
    for number in range(1, 5):
        print(number, q.job(number).result(20))


{"submit": submit, "work": work}[sys.argv[1]]()
q.close()
