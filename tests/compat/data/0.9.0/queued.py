# SPDX-License-Identifier: MIT
"""queued.py submit|work ADDRESS: Python jobs that 0.9.0 has queued, with each mark that it adds to their JSON.

The release ran submit once for each store, after that of queued.go. work runs the stored jobs and a schedule of
q.schedule(), and queued.py.txt is its expected output. It is the same with Pydantic 1 and 2.
"""
import dataclasses
import datetime
import decimal
import enum
import os
import re
import signal
import sys
import types
import urllib.request
from typing import Dict, List, NamedTuple

import dtss
import pydantic

MODE = sys.argv[1]
q = dtss.open(sys.argv[2], queue="jobs-python")
DAY = datetime.date(2026, 1, 31)
BITS = rb"\r[ \t]+\r"  # which fields are unset
# The name of a job, the part of it that has the mark, and a pattern for that part.
MARKS = [
    ("converted", "result", rb"\} \t"), ("inexact", "result", rb"\}\t \t"), ("wider", "result", rb"\}\t \t"),
    ("untyped", "result", rb"\}\t \t"), ("equivalent", "result", rb"\] \t"),
    ("special", "payload", rb'"NaN", ?"-Infinity".*'),
    ("model", "result", rb'"\\u0061bcd".*\}' + BITS + rb" \t"), ("ordered", "result", rb"\] \t"),
    ("stamped", "result", rb"\]\n[ \t]{48}\r \t"), ("patient", "dtss-per-call", rb"retries"),
    ("keyed", "dtss-unset", rb"eJ.+"), ("unique", "dtss-unset", rb"eJ.+"),
    ("inline", "payload", rb"\}" + BITS), ("arguments", "dtss-unset", rb"eJ.+"), ("arguments", "dtss-order", rb"\d+"),
    ("arguments", "dtss-converted", rb"order,at"), ("plain", "dtss-converted", rb""),
    ("stepper", "steps", rb"<deliver>\n" + BITS + rb'\{.*<locate>\n\[.*<measure>\n"s"\s+'),
    ("go-remote", "dtss-defaults", rb'\{"count":3\}'), ("go-remote", "payload", rb'"\\u0061bcd".*'),
    ("from-go", "dtss-nil", rb"empty"), ("go-stepper", "steps", rb"<outer/inner>\{.*\} <outer>\{.*\} "),
]


class Point(NamedTuple):
    x: int
    y: float


class Size(str, enum.Enum):
    SMALL = "s"


class Order(pydantic.BaseModel):
    id: int
    currency: str = "EUR"
    note: str = "none"
    code: bytes = b""


@dataclasses.dataclass
class Delivery:
    order: Order
    to: Point


@dataclasses.dataclass
class Line:
    price: decimal.Decimal


@dataclasses.dataclass
class DatedLine(Line):
    due: datetime.date


def show(order: Order) -> str:
    given = order.model_fields_set if hasattr(order, "model_dump") else order.__fields_set__
    return f"order {order.id} {order.currency} {order.note} {order.code!r}, set: {' '.join(sorted(given))}"


# These finish under the release.

@q.task(name="converted")
def converted() -> Line:
    return Line(decimal.Decimal("1.50"))


@q.task(name="wider")
def wider() -> Line:
    return DatedLine(decimal.Decimal("2.50"), DAY)


@q.task(name="untyped")
def untyped():
    return {"day": DAY}


@q.task(name="equivalent")
def equivalent() -> List[decimal.Decimal]:
    return (decimal.Decimal("0.10"), decimal.Decimal("1E+3"))


@q.task(name="model")
def model() -> Delivery:
    return Delivery(Order(id=1, code=b"abcd"), Point(1, 2.5))


@q.task(name="ordered")
def ordered() -> Point:
    return Point(3, 4.5)


@q.task(name="stamped", strict=True)
def stamped() -> Point:
    return Point(4, 5.5)


@q.task(name="inexact")
def inexact() -> dict:
    return {"day": DAY}


# These stay queued.

@q.task(name="results")
def results(line: Line, old: Dict[str, datetime.date], dated: DatedLine, days: Dict[str, datetime.date],
            amounts: List[decimal.Decimal], delivery: Delivery, at: Point, from_go: Line) -> List[str]:
    return [*map(repr, (line, old, dated, days, amounts, delivery.to, at, from_go)), show(delivery.order)]


@q.task(name="arguments")
def arguments(order: Order, at: Point) -> List[str]:
    return [show(order), repr(at)]


@q.task(name="plain")
def plain(day: datetime.date) -> List[str]:
    return [repr(day)]


@q.task(name="special")
def special(values: List[float]) -> List[str]:
    return [repr(values)]


@q.task(name="patient", retries=1, strict=True)
def patient(at: Point) -> List[str]:
    return [repr(at)]


def place(order: Order) -> List[str]:
    return [show(order)]


inline = q.task(name="inline")(place)
keyed = q.task(name="keyed", key="order-4")(place)
unique = q.task(name="unique", unique=True)(place)
gentle = q.task(name="gentle", retries=3, backoff=2, backoff_factor=1.5, backoff_max=60)(place)


@q.task(name="scheduled")
def scheduled(order: Order, at: Point) -> List[str]:
    return [show(order), repr(at)]


@q.task(name="from-go")
def from_go(items: List[int], totals: Dict[str, int], wait: datetime.timedelta) -> List[str]:
    return [repr(items), repr(totals), repr(wait)]


@q.task(name="go-remote", remote=True, queue="jobs-go")
def go_remote(order: Order, delivery: Delivery, dated: DatedLine, count: int = 3) -> List[str]:
    ...


def in_first_attempt(value):
    assert MODE == "submit", "a stored step runs again"
    return value


@q.step(name="deliver")
def deliver(number: int) -> Delivery:
    return in_first_attempt(Delivery(Order(id=number, note="fragile"), Point(5, 6.5)))


@q.step(name="locate")
def locate() -> Point:
    return in_first_attempt(Point(7, 8.5))


@q.step(name="measure")
def measure() -> Size:
    return in_first_attempt(Size.SMALL)


@q.task(name="stepper")
def stepper() -> List[str]:
    delivery, at, size = deliver(6), locate(), measure()
    if MODE == "submit":
        q.pause()
        os.kill(os.getpid(), signal.SIGTERM)  # A worker with a job in a paused queue is never idle.
        raise dtss.Snooze(0.001)
    return [show(delivery.order), repr(delivery.to), repr(at), repr(size)]


def info_of(name):
    (info,) = q.jobs(task=name)
    return info


def headers_of(spec):
    return dtss._spec.pairs_of(spec.headers, spec.header_count)


def part_of(name, part):
    info = info_of(name)
    if part == "steps":
        return b"".join(b"<%s>%s" % (step.encode(), value)
                        for step, value in q._hub.steps(types.SimpleNamespace(task=info.id, fence=0)))
    if part == "result":
        return q.job(info.id, raw=True).result(20)
    if part == "dtss-per-call":  # JobInfo omits this header.
        return q._hub.describe(info.id, lambda job: headers_of(job.spec[0]))[part].encode()
    return info.payload if part == "payload" else info.headers[part].encode()


def submit_keyed():
    return [keyed.submit(Order(id=4, currency="EUR")).id, unique.submit(Order(id=5, currency="EUR")).id]


def submit() -> None:
    done = [converted.submit(), inexact.submit(), wider.submit(), untyped.submit(), equivalent.submit(),
            model.submit(), ordered.submit(), stamped.submit()]
    while any(job.state == "ready" for job in done):
        q.work(1, until_idle=True, queues=[q.name])
    stepper.submit()
    q.work(1, queues=[q.name])
    patient.options(retries=5).submit(done.pop())
    results.submit(*done, q.job(info_of("go-line").id))
    arguments.submit(Order(id=2, note="gift"), Point(9, 0.5))
    plain.submit("2026-01-31")
    special.submit([float("nan"), float("-inf")])
    submit_keyed()
    gentle.options(backoff_max=30).submit(Order(id=8))
    when = dtss.When("0 3 * * *", tz="Europe/Berlin", begin=datetime.datetime(2100, 1, 1, tzinfo=datetime.timezone.utc),
                     missed="skip", overlap="allow")
    q.schedule("customer-9", when, scheduled, Order(id=9, note="weekly"), at=Point(1, 1.5))
    go_remote.submit(Order(id=7, code=b"abcd"), done[5], done[2])
    dtss._legacy.HEADER_MAX = 0  # Otherwise it takes thousands of fields to keep the bits in the payload.
    inline.submit(Order(id=3))
    for name, part, pattern in MARKS:
        data = part_of(name, part)
        assert re.search(pattern + rb"\Z", data, re.DOTALL), f"the {part} of {name} lacks its mark: {data!r}"


def fire(name: str) -> None:
    url = f"{sys.argv[2].replace('dtss:', 'http:')}/api/v2/schedules/{name}/fire"
    token = os.environ.get("DTSS_TOKEN")
    request = urllib.request.Request(url, b"", {"Authorization": f"Bearer {token}"} if token else {})
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()


def work() -> None:
    print("pruned:", q.prune_schedules(["scheduled"]))
    fire("customer-9")
    print("keys match:", submit_keyed() == [info_of("keyed").id, info_of("unique").id])
    names = ["results", "arguments", "plain", "special", "inline", "keyed", "unique", "from-go", "stepper", "patient",
             "gentle", "scheduled"]
    print(*(info_of(name).state in ("delayed", "ready") for name in names))
    q.resume()
    while any(info_of(name).state in ("delayed", "ready") for name in names):
        q.work(1, until_idle=True, queues=[q.name, "jobs-from-go"])
    for name in names:
        print(name, *q.job(info_of(name).id).result(20), sep="\n    ")
    for name in "converted", "equivalent", "ordered", "stamped":
        print(name, repr(q.job(info_of(name).id).result(20)))
    print("model", show(q.job(info_of("model").id).result_as(Delivery, 20).order))
    print("unscheduled:", q.unschedule("customer-9"))


{"submit": submit, "work": work}[MODE]()
q.close()
