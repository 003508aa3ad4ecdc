# SPDX-License-Identifier: MIT
"""Jobs from any client get an equal value or an error. make check-values runs this on other Pythons."""
import collections
import dataclasses
import enum
import hashlib
import importlib
import json
import os
import random
import subprocess
import sys
import typing
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any, Dict, Final, FrozenSet, Generic, List, Optional, Set, Tuple, TypeVar, Union
from uuid import UUID, uuid4

import pytest

import dtss
from test_convert import echo_of, exact

Status = enum.Enum("Status", {"PAID": "paid"}, type=str)
T = TypeVar("T")
Self = getattr(typing, "Self", "Node")
require = importlib.import_module if os.environ.get("CI") else pytest.importorskip


def finish(job):
    job.queue.work(until_idle=True)
    return job.result(0.001)


def foreign(q, tag, payload, *tags, **options):
    """Submit a job as Go, C, SQL and HTTP do: with a name, a tag and JSON."""
    other = dtss.open(q.path)
    task = other.task(name=tag.partition("(")[0], raw=True, remote=True, tags=[tag, *tags])(lambda data: b"")
    job = task.options(**options).submit(payload)
    other.close()
    return q.job(job.id)


def returning(q, annotation, value):
    def produce() -> annotation:
        return value
    return q.task(name=f"produce{len(q.tasks)}")(produce)


def test_generated_values(place, pydantic):
    require("hypothesis")
    subprocess.run([sys.executable, Path(__file__).with_name("values_property.py"), pydantic.__name__,
                    os.environ.get("VALUES_SEED", "1"), os.environ.get("VALUES_EXAMPLES", "60")], check=True)


def test_unset_fields_stay_unset(on_file, pydantic):
    class Patch(pydantic.BaseModel):
        name: Optional[str] = None
        email: Optional[str] = None
        id: UUID = pydantic.Field(default_factory=uuid4)

    patch, echo = Patch(name="x"), echo_of(on_file, List[Patch])
    first = echo.submit([patch])
    last = echo.submit(first)
    for got in finish(last)[0], last.result_as(List[Patch])[0]:
        dump = getattr(got, "model_dump", None) or got.dict
        assert (dump(exclude_unset=True), got.id) == ({"name": "x"}, patch.id)
    r = random.Random(1)
    many = [Patch(**dict.fromkeys(r.sample(["name", "email"], r.randrange(3)))) for _ in range(1200)]
    assert echo.submit(many).info().payload.endswith(b"\r")  # The marks do not fit in a header.


def test_equal_arguments_have_the_keys_of_release_0_4(on_file, pydantic):
    Customer = pydantic.create_model("Customer", lang=(str, "en"))
    echo, status = echo_of(on_file, Customer), echo_of(on_file, Status)
    digest = hashlib.sha256(b'echo0{"value": {"lang": "en"}}').hexdigest()[:32]
    for options in {"key": "k"}, {"unique": True}:
        old = foreign(on_file, "echo0(value)", b'{"value":{"lang":"en"}}', "dtss:typed",
                      **{"key": "echo0:" + digest, **options})
        assert echo.options(**options).submit(Customer()).id == old.id
    old = foreign(on_file, "echo1(value)", b'{"value":"paid"}', key="s")
    assert status.options(key="s").submit(Status.PAID).id == old.id


def test_patches_that_clear_different_fields_are_different_jobs(on_file, pydantic):
    Patch = pydantic.create_model("Patch", name=(Optional[str], None), mail=(Optional[str], None))
    echo, calls = echo_of(on_file, Patch), [{}, {"name": None}, {"mail": None}, {"name": None, "mail": None}]
    jobs = [echo.options(unique=True).submit(Patch(**fields)) for fields in calls * 2]
    assert [job.id for job in jobs] == [1, 2, 3, 4] * 2
    got = [finish(job) for job in jobs[:4]]
    assert [(getattr(each, "model_dump", None) or each.dict)(exclude_unset=True) for each in got] == calls


def test_a_renamed_unset_field_is_an_error(on_file, pydantic):
    Old, New = pydantic.create_model("Old", cur=(str, "EUR")), pydantic.create_model("New", currency=(str, "USD"))
    job = echo_of(on_file, Old).submit(Old())
    finish(job)
    with pytest.raises(dtss.Error, match="New has no field cur"):
        job.result_as(New)


def test_jobs_survive_the_removal_of_a_field_that_is_unset_or_ignored(on_file, pydantic):
    class Ignoring(pydantic.BaseModel):
        a: int
        if pydantic.VERSION.startswith("1."):
            Config = type("Config", (), {"extra": "ignore"})
        else:
            model_config = {"extra": "ignore"}

    Old, New = pydantic.create_model("Old", a=(int, 0), b=(int, 0)), pydantic.create_model("New", a=(int, 0))
    old = dtss.open(on_file.path)
    first, second = echo_of(old, Old), echo_of(old, Old)
    finish(done := second.submit(Old(a=1, b=2)))
    jobs = [done, second.submit(done), first.submit(Old(a=1)), second.submit(Old(a=1, b=2)),
            foreign(old, "echo1(value)", b'{"value":{"a":1,"b":0}}', headers={"dtss-converted": "value"})]
    old.close()
    echo_of(on_file, New), echo_of(on_file, Ignoring)
    assert [finish(on_file.job(job.id)).a for job in jobs] == [1] * 5


def test_a_subclass_keeps_its_fields_for_a_reader_that_has_them(memory, pydantic):
    Base = pydantic.create_model("Base", a=(int, 0))
    Sub = pydantic.create_model("Sub", __base__=Base, b=(int, 0))
    for value in Sub(), Sub(b=1):
        first = returning(memory, Base, value).submit()
        assert finish(echo_of(memory, Sub).submit(first)) == value
        for read in first.result, lambda: finish(echo_of(memory, Base).submit(first)):
            with pytest.raises(dtss.Error, match="Base has no field b"):
                read()


def test_models_and_dataclasses_read_the_json_of_go(on_file, pydantic):
    fields = {"waits": List[timedelta], "data": Optional[bytes], "tags": List[str], "none": Optional[List[str]]}
    for kind in (pydantic.create_model("Model", **{name: (hint, ...) for name, hint in fields.items()}),
                 dataclasses.make_dataclass("Record", fields.items())):
        job = foreign(on_file, echo_of(on_file, kind).name + "(value)",
                      b'{"value":{"waits":[-5000001000,172800000000000],"data":"YWJjZA==","tags":null,"none":null}}')
        assert finish(job) == kind(waits=[-timedelta(0, 5, 1), timedelta(2)], data=b"abcd", tags=[], none=None)
        assert (b"YWJjZA==" if kind.__name__ == "Record" else rb"\u0061bcd") in on_file.job(job.id, raw=True).result()
    for value, problem in ({"data": "/w=="}, "Model.data: expected Base64"), ({"waits": [30]}, "30 could be seconds"):
        with pytest.raises(dtss.Failed, match=problem):
            finish(foreign(on_file, "echo0(value)", json.dumps({"value": value}).encode()))


def test_a_typed_step_runs_once(memory):
    value, calls, seen = (Decimal("1.10"), timedelta(1)), [], []

    @memory.step
    def charge() -> Tuple[Decimal, timedelta]:
        calls.append(1)
        return value

    @memory.task(retries=1, backoff=0.001)
    def order():
        seen.append(charge())
        assert dtss.current().number == 2

    finish(order.submit())
    assert (calls, seen) == ([1], [value] * 2)


def test_looking_up_a_ref_respects_the_submit_timeout(on_file, monkeypatch):
    def refuse(*arguments):
        raise ConnectionRefusedError

    on_file.jobs()
    on_file.submit_timeout = 0.05
    monkeypatch.setattr(on_file._outboxes, "_connect", refuse)
    with pytest.raises(TimeoutError, match="unavailable.* within 0.0"):
        on_file.job("row-" + "0" * 32).state


def test_a_string_never_becomes_another_member_of_a_union(memory):
    code, seen = Union[Decimal, str], {}
    echo = echo_of(memory, List[code], seen)
    for annotation in List[code], Any:
        chained = echo.submit(returning(memory, annotation, ["007", Decimal(1)]).submit())
        with pytest.raises(dtss.Failed, match="several members"):
            finish(chained)
    job = echo.submit(["007", returning(memory, str, "007").submit(), returning(memory, Decimal, Decimal(1)).submit()])
    memory.work(until_idle=True)
    assert seen == {job.id: ["007", "007", Decimal(1)]}


@pytest.mark.parametrize("annotation, text, expected", [
    (Decimal, b'"19.99"', Decimal("19.99")), (Decimal, b"12345678901234567.10", Decimal("12345678901234567.10")),
    (Union[Decimal, str], b'"007"', "007"), (Optional[Status], b'"paid"', Status.PAID), (Set[int], b"[1]", {1}),
    (Dict[int, Any], b'{"1":[1.5]}', {1: [1.5]}), (int, b"2.5", 2.5), ("Undefined", b"1.5", 1.5)])
def test_annotations_apply_to_jobs_of_other_programs(on_file, annotation, text, expected):
    seen = {}
    echo_of(on_file, annotation, seen)
    job = foreign(on_file, "echo0(value)", b'{"value": %s}\r\n' % text)
    finish(job)
    assert exact(seen[job.id]) == exact(expected)


@pytest.mark.parametrize("default, extra", [(0, "forbid"), (..., "ignore")])
def test_a_renamed_field_declines_the_job(place, on_file, pydantic, default, extra):
    place.write("new.py", f"""
        import typing, dtss, {pydantic.__name__} as pydantic
        q = dtss.open("jobs.db")

        class Price(pydantic.BaseModel, extra="{extra}"):
            amount: int = {default}

        @q.task(name="echo0")
        def echo(value: pydantic.create_model("Order", prices=(typing.List[Price], ...))): ...
    """)
    Price = pydantic.create_model("Price", cents=(int, 0))
    Order = pydantic.create_model("Order", prices=(List[Price], ...))
    jobs = [echo_of(on_file, Order).submit(Order(prices=[Price(cents=500)])),
            foreign(on_file, "echo0(value)", b'{"value":{"prices":[{"cents":500}]}}')]
    new = place.begin("-m", "dtss", "work", "new:q")
    place.until(lambda: all("argument value" in place.dtss("show", str(job.id)) for job in jobs))
    new.terminate()
    new.communicate(timeout=30)
    assert [finish(job).prices[0].cents for job in jobs] == [500, 500]


@pytest.mark.parametrize("source", ["chain", "remote chain", "step"])
def test_a_result_of_newer_code_declines_the_job(place, on_file, source):
    place.write("old.py", f"""
        import dataclasses, dtss
        q = dtss.open("jobs.db")
        Price = dataclasses.make_dataclass("Price", [("cents", int)])
        def price() -> Price: ...
        q.task(name="produce0", remote={source == "remote chain"})(price)
        step = q.step(name="price")(price)

        @q.task(name="pay")
        def pay(value: Price): step()
    """)
    Price = dataclasses.make_dataclass("Price", [("cents", int), ("currency", str, "EUR")])
    price = returning(on_file, Price, Price(5))
    step = on_file.step(name="price")(price.function)

    @on_file.task(name="pay")
    def pay(value: Price):
        value = value or step()
        assert Path("deployed").exists()
        return value.currency

    first = pay.submit(None) if source == "step" else price.submit()
    on_file.work(until_idle=True)
    job = first.retry() if source == "step" else pay.submit(first)
    old = place.begin("-m", "dtss", "work", "old:q")
    place.until(lambda: "has no field currency" in place.dtss("show", str(job.id)))
    old.terminate()
    old.communicate(timeout=30)
    Path("deployed").touch()
    assert finish(job) == "EUR"


def test_a_remote_task_gets_its_defaults_but_keeps_its_tag_and_payload(on_file):
    vat = on_file.task(name="vat", remote=True)(lambda cents, percent=19, fee=Decimal("0.10"), a=None, b=...: 0)
    info = vat.submit(1000).info()
    assert (list(info.tags), info.payload) == (["vat(cents)"], b'{"cents":1000}')
    assert info.headers == {"dtss-defaults": '{"percent":19,"fee":"0.10"}'}
    assert vat.submit(1000, 7, "0").info().headers == {}


def test_a_validator_can_accept_the_old_name_of_a_field(on_file, pydantic):
    v1 = pydantic.VERSION.startswith("1.")

    class Price(pydantic.BaseModel):
        amount: int = 0

        def rename(cls, data):
            return {"amount": data.get("cents") or data["amount"]}
        rename = (pydantic.root_validator(pre=True) if v1 else pydantic.model_validator(mode="before"))(rename)

    echo_of(on_file, Price)
    assert finish(foreign(on_file, "echo0(value)", b'{"value":{"cents":500}}')).amount == 500


def test_sets_in_a_model_have_a_stable_order(memory, pydantic):
    Model = pydantic.create_model("Model", ids=(Dict[str, FrozenSet[int]], ...))
    keyed = echo_of(memory, Model, key="k")
    assert keyed.submit(Model(ids={"a": [0, 8]})).id == keyed.submit(Model(ids={"a": [8, 0]})).id


def test_a_string_enum_stays_an_enum(memory):
    seen, step = [], memory.step(returning(memory, Status, Status.PAID).function)

    @memory.task(retries=1, backoff=0.001)
    def pay(status: Status, default=Status.PAID, last=0) -> Status:
        seen.extend([status, default, step()])
        assert dtss.current().number == 2
        return status

    assert finish(pay.submit(Status.PAID, last=1)) is Status.PAID and exact(seen) == exact([Status.PAID] * 6)


@dataclasses.dataclass
class Node(Generic[T]):
    price: Final[Decimal]
    item: T
    next: Optional[Self] = None


def test_final_self_and_type_variables(memory):
    value = Node(Decimal(1), UUID(int=1), Node(Decimal(2), None))
    assert exact(finish(echo_of(memory, Node[UUID]).submit(value))) == exact(value)


@pytest.mark.skipif(sys.version_info < (3, 12), reason="needs the type statement")
def test_type_statements(memory):
    names, value = dict(globals()), [Decimal(1), [Decimal(2)]]
    exec("type Price = typing.Annotated[Decimal, 0]; type Tree[T] = list[T | Tree[T]]", names)
    assert exact(finish(echo_of(memory, names["Tree"][names["Price"]]).submit(value))) == exact(value)


@pytest.mark.skipif(sys.version_info < (3, 14), reason="needs deferred annotations")
def test_forward_references(place):
    assert place.run("""
        import dataclasses
        def key(order: Order): return str(order.id)
        @q.around
        def around(call: Undefined, proceed): return proceed()
        @q.step
        def step(order: Order): return order.id
        @q.task(name="ship", key=key)
        def ship(order: Order | None, other: Undefined) -> list[Order]: return [Order(step(order))]
        @dataclasses.dataclass
        class Order:
            id: int
        job = ship.submit(Order(1), 2)
        q.work(until_idle=True)
        print(job.result())
    """) == "[Order(id=1)]\n"


def test_progress_does_nothing_in_a_direct_call(memory):
    @memory.task
    def report():
        dtss.progress(1, 2, "half")
        while dtss.current() and memory.job(dtss.current().job).info().progress is None:
            pass
        return "done"

    assert report() == finish(report.submit()) == "done"


@pytest.mark.parametrize("value, annotation", [("a@b.c", List[str]), ("7", int), ([1], Dict[str, int]), (1, str)])
def test_a_queued_argument_of_another_json_type_warns(on_file, caplog, value, annotation):
    job = on_file.task(name="echo0", remote=True)(lambda value: 0).submit(value)
    echo_of(on_file, annotation)
    assert finish(job) == value and "argument value does not match" in caplog.text


def test_a_queued_argument_that_would_be_misread_fails(on_file):
    job = echo_of(on_file, Decimal, remote=True).submit(Decimal(1))
    echo_of(on_file, float)
    with pytest.raises(dtss.Failed, match="type float, not str"):
        finish(job)


def test_a_queued_argument_that_moves_to_kwargs_warns(on_file, caplog):
    job = on_file.task(name="refund", remote=True)(lambda cents=None, **more: 0).submit(5)
    on_file.task(name="refund")(lambda amount=None, **more: more)
    assert finish(job) == {"cents": 5} and "check for a renamed parameter" in caplog.text


def test_a_reordered_named_tuple_declines_the_job(place, on_file):
    place.write("new.py", """
        import collections, typing, dtss
        q = dtss.open("jobs.db")

        Seats = typing.List[collections.namedtuple("Seat", "number row")]

        @q.task(name="book")
        def book(seats: Seats): ...
    """)
    Seat = collections.namedtuple("Seat", "row number")

    @on_file.task(name="book")
    def book(seats: List[Seat]):
        return seats[0].row

    job = book.submit([Seat(3, 17)])
    new = place.begin("-m", "dtss", "work", "new:q")
    place.until(lambda: "Seat have been reordered" in place.dtss("show", str(job.id)))
    new.terminate()
    new.communicate(timeout=30)
    assert finish(job) == 3
