# SPDX-License-Identifier: MIT
"""Calls of releases 0.4 and 0.5 keep working. Tests without "warns" or "0_5" in their name pass on 0.4."""
import dataclasses
import enum
import hashlib
import sqlite3
import threading
from contextlib import closing
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any, Dict, FrozenSet, List, NamedTuple, Optional, Tuple, TypedDict, Union

import pytest

import dtss
from test_convert import Charge, Refund, echo_of, exact
from test_values import Status, finish, foreign, returning

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")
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


@pytest.mark.parametrize("annotation", [None, dict])
def test_an_untyped_result_arrives_as_json(memory, annotation):
    first = (returning(memory, annotation, {"day": DAY}) if annotation else
             memory.task(name="first")(lambda: {"day": DAY})).submit()
    assert finish(memory.task(name="show")(lambda row: repr(row)).submit(first)) == "{'day': '2027-01-05'}"


def test_an_untyped_result_warns(memory, caplog):
    finish(memory.task(name="show")(lambda row: row).submit(memory.task(name="first")(lambda: DAY).submit()))
    assert "show: argument row is a result that no annotation restores" in caplog.text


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


def test_a_result_with_an_excluded_field_succeeds(memory, Cached):
    for annotation, expected in (Cached, Cached(id=1)), (Any, {"id": 1}):
        first = returning(memory, annotation, Cached(id=1, cost=5)).submit()
        assert finish(echo_of(memory, Cached).submit(first)) == Cached(id=1)
        assert first.result() == expected


def test_a_model_with_a_private_cache_is_passed_without_it(memory, Cached):
    loop = []
    loop.append(loop)
    for cache in {"a": 1}, threading.Lock(), loop:
        assert finish(echo_of(memory, List[Cached]).submit([cached(Cached, cache)]))[0]._cache is None
        assert finish(returning(memory, Cached, cached(Cached, cache)).submit()).id == 1


def test_a_lost_field_warns(memory, Cached, caplog, recwarn):
    echo, step = echo_of(memory, Cached), memory.step(returning(memory, Cached, cached(Cached, 5)).function)
    finish(echo.submit(Cached(id=1)))
    assert not recwarn and not caplog.records
    with pytest.warns(RuntimeWarning, match="argument value loses the value of its field _cache"):
        echo.submit(cached(Cached, 5))
    with pytest.warns(RuntimeWarning, match="step produce: the result loses the value of its field _cache"):
        assert finish(memory.task(name="stepping")(lambda: step().id).submit()) == 1
    with pytest.warns(RuntimeWarning, match="the result .* loses a part"):
        finish(returning(memory, Cached, Cached(id=1, cost=5)).submit())
    finish(returning(memory, Cached, cached(Cached, 5)).submit())
    assert "its field cost would change" in caplog.text and "loses the value of its field _cache" in caplog.text


Row = TypedDict("Row", {"price": Decimal})


@pytest.mark.parametrize("annotation, value", [
    (datetime, "2027-01-05"), (Decimal, "cheap"),
    (timedelta, 900), (List[timedelta], [900]), (Status, "other"), (Row, {"price": "1", "more": 1}), (Refund, 7)])
def test_a_queued_json_value_arrives_unchanged(memory, annotation, value):
    seen, job = {}, memory.task(name="echo0", remote=True)(lambda value: 0).submit(value)  # This sets no header.
    echo_of(memory, annotation, seen)
    finish(job)
    assert exact(seen[job.id]) == exact(value)


@pytest.mark.parametrize("payload, headers", [(b'{"value": 100}', {}), (b'{"value":100}', {"dtss-nil": "empty"}),
                                              (b'{"value":100}', {})])
def test_an_integer_of_another_program_becomes_a_decimal_as_in_0_5(on_file, payload, headers):
    echo_of(on_file, Decimal)
    assert exact(finish(foreign(on_file, "echo0(value)", payload, headers=headers))) == exact(Decimal(100))


def test_a_remote_result_that_does_not_match_stays_json(on_file):
    with closing(dtss.open(on_file.path)) as other:
        other.task(name="go")(lambda value: "soon")
        first = echo_of(on_file, datetime, name="go", remote=True).submit(None)
        other.work(until_idle=True)
    assert first.result() == finish(echo_of(on_file, datetime).submit(first)) == "soon"


def test_a_queued_job_runs_after_a_field_of_its_model_is_removed(memory, pydantic, Order):
    echo = echo_of(memory, Order)
    finish(done := echo.submit(Order(id=1, currency="USD")))
    jobs = [done, echo.submit(done), echo.submit(Order(id=1, currency="USD"))]
    memory.tasks.clear()
    echo_of(memory, New := pydantic.create_model("New", id=(int, ...), region=(str, "eu")))
    assert [finish(memory.job(job.id)) for job in jobs] == [New(id=1)] * 3


def test_a_subclass_is_read_as_its_base(memory, pydantic):
    Base = pydantic.create_model("Base", a=(int, 0))
    first = returning(memory, Base, pydantic.create_model("Sub", __base__=Base, b=(int, 0))(a=1, b=2)).submit()
    assert finish(echo_of(memory, Base).submit(first)) == first.result() == Base(a=1)


def test_a_result_that_matches_several_members_of_a_union(memory):
    first = returning(memory, Union[Charge, Refund], Refund(Decimal(1))).submit()
    assert finish(echo_of(memory, Refund).submit(first)) == Refund(Decimal(1))
    assert first.result_as(Union[Refund, Charge]) == Refund(Decimal(1))
    last = echo_of(memory, Union[str, Decimal]).submit(returning(memory, Any, Decimal(1)).submit())
    assert finish(last) == Decimal(1)


def test_result_as_leaves_a_small_duration_to_pydantic(memory, pydantic):
    finish(job := returning(memory, Dict[str, int], {"wait": 30}).submit())
    assert job.result_as(pydantic.create_model("Model", wait=(timedelta, ...))).wait == timedelta(seconds=30)


@pytest.mark.parametrize("takes", ["Undefined", enum.Enum("Other", {"PAID": "paid"}, type=str)])
def test_a_string_enum_reaches_a_parameter_that_does_not_name_it(memory, takes):
    assert finish(echo_of(memory, takes).submit(returning(memory, Status, Status.PAID).submit())) == "paid"


def test_a_string_enum_reaches_a_remote_function_without_annotations(on_file):
    job = echo_of(on_file, Status, remote=True).submit(Status.PAID)
    on_file.task(name="echo0")(lambda value: value)
    assert finish(job) == "paid"


Seat = NamedTuple("Seat", [("row", int), ("number", int)])
STAMP = b"\n" + b" \t" * 24 + b"\r"


@pytest.mark.parametrize("annotation, stored, expected", [
    (Seat, b"[3,17]" + STAMP + b" \t", Seat(3, 17)), (Tuple[int], b"[3]\n \t", (3,)),
    (Tuple[int], b"[3]\n\t \t", (3,)), (Tuple[int], b"[3]\t\t \t", (3,))])
def test_the_marks_of_0_5_are_read(on_file, annotation, stored, expected):
    with closing(dtss.open(on_file.path)) as other:
        finish(old := other.task(name="produce0", raw=True)(lambda data: stored).submit(b""))
    returning(on_file, annotation, None)
    job = on_file.job(old.id)
    assert job.result() == job.result_as(annotation) == finish(echo_of(on_file, annotation).submit(job)) == expected


def test_results_have_only_the_marks_of_0_4(memory):
    Wide = dataclasses.make_dataclass("Wide", [("more", int)], bases=(Refund,))
    for annotation, value, stored in [(Seat, Seat(3, 17), b"[3,17] \t"), (Any, (1,), b"[1] \t"),
                                      (Any, DAY, b'"2027-01-05"\t \t'),
                                      (Refund, Wide(Decimal(1), 2), b'{"amount":"1","more":2}\t \t')]:
        job = returning(memory, annotation, value).submit()
        assert finish(memory.job(job.id, raw=True)) == stored
