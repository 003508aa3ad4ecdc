# SPDX-License-Identifier: MIT
"""The keys and marks of releases 0.4 and 0.5 keep working."""
import dataclasses
import hashlib
import sqlite3
import threading
from contextlib import closing
from datetime import date
from decimal import Decimal
from typing import Any, FrozenSet, List, NamedTuple, Optional, Tuple, Union
from zlib import crc32

import pytest

import dtss
from test_convert import Charge, Refund, echo_of, exact
from test_values import Status, finish, foreign, returning

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")
DAY = date(2027, 1, 5)


def key_of(text):
    return "echo0:" + hashlib.sha256(b"echo0" + text).hexdigest()[:32]


@pytest.fixture
def Order(pydantic):
    return pydantic.create_model("Order", id=(int, ...), currency=(str, "EUR"), note=(Optional[str], None))


@pytest.fixture
def Cached(pydantic):
    class Cached(pydantic.BaseModel):
        id: int
        cost: int = pydantic.Field(0, exclude=True)
        _cache = pydantic.PrivateAttr(None)
    return Cached


def cached(kind, cache):
    value = kind(id=1)
    value._cache = cache
    return value


def submit(how, task, value):
    if how == "many":
        return task.submit_many([(value,), (value,)])[1]
    with closing(sqlite3.connect("shop.db")) as db:
        job = task.submit(value, tx=db if how == "tx" else None)
        db.commit()
        assert job.id
    return job


@pytest.mark.parametrize("how", ["submit", "many", "tx"])
def test_a_field_that_is_set_to_its_default_keeps_the_key(on_file, Order, how):
    echo = echo_of(on_file, Order, key="k")
    first = submit(how, echo, Order(id=1, currency="EUR"))
    assert first.info().payload == b'{"value":{"id":1,"currency":"EUR","note":null}}'
    assert [submit(how, echo, order).id for order in (Order(id=1), Order(id=1, currency="EUR"))] == [first.id] * 2


@pytest.mark.parametrize("how, unique", [("submit", True), ("many", True), ("tx", True), ("submit", False),
                                         ("many", False)])
def test_a_call_matches_the_job_of_0_5(on_file, Order, how, unique):
    marks = b"\r   \t\r\n"
    key = key_of(b'{"value": {"currency": "EUR", "id": 1, "note": null}}' + marks) if unique else "k"
    old = foreign(on_file, "echo0(value)", b'{"value":{"id":1,"currency":"EUR","note":null}}' + marks, "dtss:typed",
                  key=key, unique=unique, headers={"dtss-converted": "value", "dtss-unset": ""})
    echo = echo_of(on_file, Order, **{"unique": True} if unique else {"key": "k"})
    assert [submit(how, echo, Order(id=1, currency="EUR")).id for _ in range(2)] == [old.id] * 2
    assert finish(old) == Order(id=1)
    if unique:
        assert submit(how, echo, Order(id=1, currency="EUR")).id > old.id
    else:
        with pytest.raises(dtss.Refused, match="key"):
            submit(how, echo, Order(id=1, currency="USD"))


@pytest.mark.parametrize("how", ["submit", "many", "tx"])
def test_partial_updates_are_different_jobs_as_in_0_5(on_file, Order, how):
    echo = echo_of(on_file, Order, unique=True)
    orders = [Order(id=1, note=None), Order(id=1), Order(id=1, currency="EUR")]
    ids = [submit(how, echo, order).id for order in orders]
    assert len(set(ids)) == len(orders)
    assert [echo.submit(order).id for order in orders] == ids
    assert on_file.job(ids[0]).info().key == key_of(b'{"value": {"currency": "EUR", "id": 1, "note": null}}\r  \t\r\n')


def test_a_partial_update_does_not_match_another_of_0_5(on_file, Order):
    marks = b"\r   \t\r\n"
    old = foreign(on_file, "echo0(value)", b'{"value":{"id":1,"currency":"EUR","note":null}}' + marks, "dtss:typed",
                  key=key_of(b'{"value": {"currency": "EUR", "id": 1, "note": null}}' + marks), unique=True,
                  headers={"dtss-converted": "value", "dtss-unset": ""})
    assert submit("tx", echo_of(on_file, Order, unique=True), Order(id=1, note=None)).id != old.id


def test_a_model_with_a_set_matches_its_unsorted_job(on_file, pydantic):
    Model = pydantic.create_model("Model", ids=(FrozenSet[int], ...))
    old = foreign(on_file, "echo0(value)", b'{"value":{"ids":[8,0]}}', "dtss:typed", key="k",
                  headers={"dtss-converted": "value"})
    assert echo_of(on_file, Model, key="k").submit(Model(ids=[8, 0])).id == old.id


def test_a_key_matches_the_bytes_of_a_model_and_a_skipped_enum_default(on_file, pydantic):
    Model = pydantic.create_model("Model", data=(bytes, ...))
    old = foreign(on_file, "echo0(value)", b'{"value":{"data":"abcd"}}', key="b")
    assert echo_of(on_file, Model, remote=True, key="b").submit(Model(data=b"abcd")).id == old.id
    old = foreign(on_file, "pay(status,last)", b'{"status":"paid","last":1}', key="e")
    assert on_file.task(name="pay", key="e")(lambda status=Status.PAID, last=0: 0).submit(last=1).id == old.id


def test_a_model_with_a_private_cache_is_passed_without_it(memory, Cached):
    loop = []
    loop.append(loop)
    for cache in {"a": 1}, threading.Lock(), loop:
        assert finish(echo_of(memory, List[Cached]).submit([cached(Cached, cache)]))[0]._cache is None
        assert finish(returning(memory, Cached, cached(Cached, cache)).submit()).id == 1


@pytest.mark.parametrize("payload, headers", [(b'{"value": 100}', {}), (b'{"value":100}', {"dtss-nil": "empty"}),
                                              (b'{"value":100}', {})])
def test_an_integer_of_another_program_becomes_a_decimal_as_in_0_5(on_file, payload, headers):
    echo_of(on_file, Decimal)
    assert exact(finish(foreign(on_file, "echo0(value)", payload, headers=headers))) == exact(Decimal(100))


def test_a_result_that_matches_several_members_of_a_union(memory):
    first = returning(memory, Union[Charge, Refund], Refund(Decimal(1))).submit()
    assert finish(echo_of(memory, Refund).submit(first)) == Refund(Decimal(1))
    with pytest.raises(dtss.Error, match="several members"):
        first.result_as(Union[Refund, Charge])


def test_a_string_enum_reaches_a_parameter_whose_annotation_is_undefined(memory):
    assert finish(echo_of(memory, "Undefined").submit(returning(memory, Status, Status.PAID).submit())) == "paid"


Seat = NamedTuple("Seat", [("row", int), ("number", int)])
BITS = crc32(b"number,row") << 16 | crc32(b"row,number") >> 16
STAMP = f"\n{BITS:048b}\r".replace("0", " ").replace("1", "\t").encode()


@pytest.mark.parametrize("annotation, stored, expected", [
    (Seat, b"[3,17]" + STAMP + b" \t", Seat(3, 17)), (Tuple[int], b"[3]\n \t", (3,)),
    (Tuple[int], b"[3]\n\t \t", (3,)), (Tuple[int], b"[3]\t\t \t", (3,))])
def test_the_marks_of_0_5_are_read(on_file, annotation, stored, expected):
    with closing(dtss.open(on_file.path)) as other:
        finish(old := other.task(name="produce0", raw=True)(lambda data: stored).submit(b""))
    returning(on_file, annotation, None)
    job = on_file.job(old.id)
    assert job.result() == job.result_as(annotation) == finish(echo_of(on_file, annotation).submit(job)) == expected


def test_results_have_only_the_marks_of_0_5(memory):
    Wide = dataclasses.make_dataclass("Wide", [("more", int)], bases=(Refund,))
    for annotation, value, stored in [(Seat, Seat(3, 17), b"[3,17]" + STAMP + b" \t"), (Any, (1,), b"[1]"),
                                      (Any, DAY, b'"2027-01-05"\t \t'),
                                      (Refund, Wide(Decimal(1), 2), b'{"amount":"1","more":2}\t \t')]:
        job = returning(memory, annotation, value).submit()
        assert finish(memory.job(job.id, raw=True)) == stored


@pytest.mark.parametrize("digits", ["4.20", "100.00", "1500", "0.00", "12345678901234567.89", str(Decimal(100) / 3)])
def test_a_decimal_in_a_model_keeps_its_digits(memory, pydantic, digits):
    Price = pydantic.create_model("Price", amount=(Decimal, ...))
    job = echo_of(memory, Price).submit(Price(amount=Decimal(digits)))
    assert job.info().payload == b'{"value":{"amount":"%s"}}' % digits.encode()
    assert str(finish(job).amount) == digits


@pytest.mark.parametrize("unique", [True, False])
def test_a_decimal_in_a_model_matches_the_job_of_0_9(on_file, pydantic, unique):
    Bill = pydantic.create_model("Bill", amounts=(List[Decimal], ...))
    stored = b"4.2,15" if pydantic.VERSION.startswith("1.") else b'"4.20","15"'
    key = key_of(b'{"value": {"amounts": [%s]}}' % stored.replace(b",", b", ")) if unique else "k"
    old = foreign(on_file, "echo0(value)", b'{"value":{"amounts":[%s]}}' % stored, "dtss:typed", key=key, unique=unique,
                  headers={"dtss-converted": "value", "dtss-unset": ""})
    echo = echo_of(on_file, Bill, **{"unique": True} if unique else {"key": "k"})
    assert echo.submit(Bill(amounts=["4.20", "15"])).id == old.id
    other = Bill(amounts=["4.2000000000000000001", "15"])
    if unique:
        assert echo.submit(other).id != old.id
    else:
        with pytest.raises(dtss.Refused, match="key"):
            echo.submit(other)
    assert finish(old) == Bill(amounts=["4.20", "15"])
