# SPDX-License-Identifier: MIT
"""The same value or an error, whoever has submitted the job. make check-values runs this on other versions."""
import collections
import dataclasses
import enum
import importlib
import os
import subprocess
import sys
import typing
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


@pytest.fixture(params=os.environ.get("PYDANTIC", "pydantic").split())
def pydantic(request):
    return require(request.param)


def finish(job):
    job.queue.work(until_idle=True)
    return job.result(0.001)


def foreign(q, tag, payload):
    """Submit a job as Go, C, SQL and HTTP do: with a name, a tag and JSON."""
    other = dtss.open(q.path)
    job = other.task(name=tag.partition("(")[0], raw=True, remote=True, tags=[tag])(lambda data: b"").submit(payload)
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
    assert "dtss:exact" in first.info().tags and "dtss:exact" in last.info().tags
    unique = echo.options(unique=True)
    assert unique.submit([Patch(id=patch.id)]).id != unique.submit([Patch(id=patch.id, email=None)]).id


@pytest.mark.parametrize("name", ["_note", "cost", "secret"])
def test_a_lossy_model_is_an_error(memory, pydantic, name):
    class Order(pydantic.BaseModel):
        cost: int = pydantic.Field(0, exclude=True)
        secret: Optional[pydantic.SecretStr] = None
        _note = pydantic.PrivateAttr(0)

    order, echo = Order(), echo_of(memory, Order)
    setattr(order, name, pydantic.SecretStr("x") if name == "secret" else 5)
    with pytest.raises(dtss.Error, match=f"argument value .* field {name} would change"):
        echo.submit(order)
    for annotation in Order, Any:
        with pytest.raises(dtss.Failed, match=f"the result of .* field {name} would change"):
            finish(echo.submit(returning(memory, annotation, order).submit()))


def test_a_string_never_becomes_another_member_of_a_union(memory):
    code, seen = Union[Decimal, str], {}
    echo = echo_of(memory, List[code], seen)
    for annotation, problem in (List[code], "would change"), (Any, "argument value .* several members"):
        with pytest.raises(dtss.Failed, match=problem):
            finish(echo.submit(returning(memory, annotation, ["007", Decimal(1)]).submit()))
    job = echo.submit(["007", returning(memory, str, "007").submit(), returning(memory, Decimal, Decimal(1)).submit()])
    memory.work(until_idle=True)
    assert seen == {job.id: ["007", "007", Decimal(1)]}


@pytest.mark.parametrize("annotation, value", [(Any, Decimal(1)), (dict, {"a": Decimal(1)}), (Dict[Any, int], {1: 1})])
def test_a_result_that_has_lost_its_types_needs_them_from_its_reader(memory, annotation, value):
    with pytest.raises(dtss.Failed, match="argument value .* no return annotation"):
        finish(echo_of(memory, annotation).submit(returning(memory, Any, value).submit()))


@pytest.mark.parametrize("annotation, text, expected", [
    (Decimal, b'"19.99"', Decimal("19.99")), (Decimal, b"12345678901234567.10", Decimal("12345678901234567.10")),
    (Union[Decimal, str], b'"007"', "007"), (Optional[Status], b'"paid"', Status.PAID), (Set[int], b"[1]", {1}),
    (Dict[int, Any], b'{"1":[1.5]}', {1: [1.5]}), (Tuple[int], b"[1,2.5]", [1, 2.5]), ("Undefined", b"1.5", 1.5)])
def test_annotations_apply_to_jobs_of_other_programs(on_file, annotation, text, expected):
    seen = {}
    echo_of(on_file, annotation, seen)
    job = foreign(on_file, "echo0(value)", b'{"value": %s}\r\n' % text)
    finish(job)
    assert exact(seen[job.id]) == exact(expected)


def test_a_wrong_value_of_another_program_names_the_parameter(on_file):
    echo_of(on_file, Decimal)
    with pytest.raises(dtss.Failed, match="argument value does not match"):
        finish(foreign(on_file, "echo0(value)", b'{"value":"cheap"}'))


@pytest.mark.parametrize("default", [0, ...])
def test_a_renamed_field_declines_the_job(place, on_file, pydantic, default):
    place.write("new.py", f"""
        import typing, dtss, {pydantic.__name__} as pydantic
        q = dtss.open("jobs.db")
        Price = pydantic.create_model("Price", amount=(int, {default}))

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
    with pytest.raises(dtss.Error, match="has no field prices"):
        jobs[0].result_as(Price)


def test_a_validator_can_accept_the_old_name_of_a_field(on_file, pydantic):
    v1 = pydantic.VERSION.startswith("1.")

    class Price(pydantic.BaseModel):
        amount: int = 0

        def rename(cls, data):
            return {"amount": data.get("cents") or data["amount"]}
        rename = (pydantic.root_validator(pre=True) if v1 else pydantic.model_validator(mode="before"))(rename)

    echo_of(on_file, Price)
    assert finish(foreign(on_file, "echo0(value)", b'{"value":{"cents":500}}')).amount == 500


def test_a_missing_field_fails_the_job(on_file, pydantic):
    echo_of(on_file, pydantic.create_model("Price", cents=(int, ...)))
    with pytest.raises(dtss.Failed, match="argument value does not match"):
        finish(foreign(on_file, "echo0(value)", b'{"value":{}}'))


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


def test_an_equivalent_value_warns_the_caller(memory):
    for annotation, value in (Any, Status.PAID), (dict, collections.Counter("a")), (List[int], (1,)):
        with pytest.warns(RuntimeWarning, match="argument value becomes an equivalent value"):
            echo_of(memory, annotation).submit(value)
    job = returning(memory, Any, (1, 2)).submit()
    memory.work(until_idle=True)
    with pytest.warns(RuntimeWarning, match="the result becomes an equivalent value"):
        assert job.result() == [1, 2]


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
