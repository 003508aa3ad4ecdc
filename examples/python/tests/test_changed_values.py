# SPDX-License-Identifier: MIT
"""A value that would change is an error; see "Values" in dtss_failure_model(7). make check-values runs this too."""
import asyncio
import collections
import dataclasses
import json
import math
import sqlite3
from contextlib import closing
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any, Dict, List, Optional, Set, Tuple, TypedDict, Union
from uuid import UUID

import pytest

import dtss
from test_convert import Charge, Refund, echo_of
from test_values import Status, finish, foreign, require, returning

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning", "ignore::dtss.DtssWarning")
ONE = Decimal(1)
ALLOW = {"allow": ["ignored_field", "value_changed"]}  # This option has no effect on values.
OldSeat, NewSeat = collections.namedtuple("Seat", "row number"), collections.namedtuple("Seat", "number row")


def codes(job):
    return [warning.code for warning in job.info().warnings]


def fails(job, problem):
    """In memory there is no other worker, so a declined job fails too."""
    with pytest.raises(dtss.Failed, match=problem):
        finish(job)
    assert codes(job) == []


def taking(q, annotation):
    def take(value: annotation):
        return repr(value)
    return q.task(name=f"take{len(q.tasks)}", **ALLOW)(take)


def unchecked(q, annotation, value):
    """Submit a JSON value as a program does that does not know the worker's annotation."""
    return q.task(name=taking(q, annotation).name, remote=True, **ALLOW)(lambda value: 0).submit(value)


def redefine(q, name, annotation):
    """Deploy another version of a task."""
    del q.tasks[name]
    return echo_of(q, annotation, name=name)


def replaying(q, old, value, new):
    """Return a task whose first attempt records a step with one annotation, which the second reads with another."""
    @q.task(name="replaying", retries=1, backoff=0.001)
    def task():
        @q.step(name="choose")
        def choose() -> old if dtss.current().number == 1 else new:
            return value
        chosen = choose()
        assert dtss.current().number == 2
        return repr(chosen)
    return task


# ---- an unknown field ----

OLD_WORKER = """
    import dtss, {module} as pydantic
    q = dtss.open("jobs.db")

    @q.task(name="pay")
    {prefix}def pay(order: pydantic.create_model("Order", amount=(int, ...))):
        return "old"
"""


def new_pay(q, pydantic):
    Order = pydantic.create_model("Order", amount=(int, ...), dry_run=(bool, False))

    @q.task(name="pay")
    def pay(order: Order):
        return "new"
    return pay, Order


@pytest.mark.parametrize("mode, prefix", [("--threads", "async "), ("--processes", "")])
def test_an_old_worker_declines_a_job_that_sets_a_new_field(place, on_file, pydantic, mode, prefix):
    place.write("old.py", OLD_WORKER.format(module=pydantic.__name__, prefix=prefix))
    pay, Order = new_pay(on_file, pydantic)
    order = Order(amount=1, dry_run=True)
    jobs, unset = [pay.submit(order), pay.options(**ALLOW).submit(order)], pay.submit(Order(amount=1))
    old = place.begin("-m", "dtss", "work", "old:q", mode, "1")
    assert unset.result(30) == "old"
    assert "succeeded" not in [job.state for job in jobs]
    place.until(lambda: all("has no field dry_run" in place.dtss("show", str(job.id)) for job in jobs))
    old.terminate()
    assert old.communicate(timeout=30)[1] == "" and 'extra="ignore"' in place.dtss("show", str(jobs[0].id))
    assert [(finish(job), codes(job)) for job in jobs] == [("new", [])] * 2


OLD_ENUM_WORKER = """
import enum, dtss, dtss._declines, {module} as pydantic
dtss._declines.QUIET_S = 0
q = dtss.open({path!r})
Status = enum.Enum("Status", dict(OLD="old"))
Order = pydantic.create_model("Order", status=(Status, ...))
@q.task(name="take0")
def bare(value: Status): pass
@q.task(name="take1")
def in_model(value: Order): pass
"""


def test_a_new_enum_member_declines_its_job_and_a_lasting_decline_warns_once(place, on_file, pydantic):
    place.write("old.py", OLD_ENUM_WORKER.format(module=pydantic.__name__, path=str(on_file.path)))
    Order = pydantic.create_model("Order", status=(Status, ...))
    jobs = [taking(on_file, Status).submit(Status.PAID), taking(on_file, Order).submit(Order(status=Status.PAID))]
    old = place.begin("-m", "dtss", "work", "old:q", "--threads", "1")
    place.until(lambda: all(job.info().attempts > 3 for job in jobs))
    old.terminate()
    output = old.communicate(timeout=30)[1]
    assert [output.count(f"({name}) has waited") for name in ("take0", "take1")] == [1, 1], output
    assert "'paid' is not a value of" in output and "extra=" not in output
    assert all("PAID" in finish(job) for job in jobs)


def kinds_of_order(pydantic, **config):
    """Return a TypedDict, a model and a dataclass with the field `amount`."""
    kinds = [TypedDict("Order", {"amount": int}), dataclasses.make_dataclass("Order", [("amount", int)])]
    for kind in kinds:
        kind.__pydantic_config__ = config

    class Order(pydantic.BaseModel):
        amount: int
        if pydantic.VERSION.startswith("1."):
            Config = type("Config", (), config)
        else:
            model_config = config
    return [*kinds, Order]


def test_every_type_with_fields_declines_an_unknown_one(memory, pydantic):
    for kind in kinds_of_order(pydantic):
        fails(unchecked(memory, List[kind], [{"amount": 1, "dry_run": True}]), "Order has no field dry_run")


def test_a_type_can_say_that_it_ignores_unknown_fields(memory, pydantic):
    for kind in kinds_of_order(pydantic, extra="ignore"):
        job = unchecked(memory, kind, {"amount": 7, "dry_run": True})
        assert "7" in finish(job) and codes(job) == []


def test_a_typed_dict_inside_a_model_declines_an_unknown_key(memory, pydantic):
    Order = pydantic.create_model("Order", row=(require("typing_extensions").TypedDict("Row", {"amount": int}), ...))
    fails(unchecked(memory, Order, {"row": {"amount": 1, "dry_run": True}}), "Row has no field dry_run")


def test_a_key_that_the_submitters_own_typed_dict_lacks_is_refused(memory):
    take = taking(memory, TypedDict("Order", {"amount": int}))
    with pytest.raises(dtss.Error, match="argument value: Order has no field dry_run"):
        take.submit({"amount": 1, "dry_run": True})
    assert finish(take.submit({"amount": returning(memory, int, 1).submit()})) == "{'amount': 1}"


@pytest.mark.parametrize("old, new, fields", [
    ({"cents": (int, 0)}, {"amount": (int, 0)}, {"cents": 5}), ({"cur": (str, "EUR")}, {"currency": (str, "USD")}, {}),
    ({"b": (int, 0), "a": (int, 0)}, {"a": (int, 0)}, {"b": 2})])
def test_a_renamed_or_removed_field(memory, pydantic, old, new, fields):
    Old, New = pydantic.create_model("Old", **old), pydantic.create_model("New", **new)
    echo, problem = echo_of(memory, Old), f"New has no field {next(iter(old))}"
    finish(first := echo.submit(Old(**fields)))
    redefine(memory, echo.name, New)
    fails(echo.submit(Old(**fields)), problem)
    fails(echo.submit(first), problem)
    fails(replaying(memory, Old, Old(**fields), New).submit(), problem)
    for read in lambda: memory.job(first.id).result_as(New), memory.job(first.id).result:
        with pytest.raises(dtss.Error, match=problem):
            read()


@pytest.mark.parametrize("New", [NewSeat, collections.namedtuple("Seat", "place row")])
def test_a_named_tuple_never_has_swapped_values(memory, New):
    first, untyped = (returning(memory, annotation, OldSeat(3, 17)).submit() for annotation in (OldSeat, Any))
    problem, echo = "the fields of Seat have been", echo_of(memory, OldSeat)
    assert finish(first).row == 3
    for job in first, untyped:
        assert finish(taking(memory, OldSeat).submit(job)) == "Seat(row=3, number=17)"
        with pytest.raises(dtss.Error, match=problem):
            job.result_as(New)
    for name in "produce0", echo.name:
        redefine(memory, name, New)
    fails(echo.submit(OldSeat(3, 17)), problem)
    fails(taking(memory, New).submit(first), problem)
    fails(taking(memory, New).submit(untyped), problem)
    fails(replaying(memory, OldSeat, OldSeat(3, 17), New).submit(), problem)
    with pytest.raises(dtss.Error, match=problem):
        memory.job(first.id).result()


# ---- a changed argument ----

@pytest.mark.parametrize("annotation, value, problem", [
    (Decimal, "19,99", "not a decimal number"), (Status, "other", "not a value of"), (UUID, "7", "does not match"),
    (Refund, 7, "does not match"), (timedelta, 900, "seconds or nano"), (List[timedelta], [900], "seconds or nano"),
    (datetime, "2027-01-05", "RFC 3339"), (Tuple[int], [1, 2], "expected 1 items")])
def test_json_of_another_program_that_does_not_match(memory, annotation, value, problem):
    fails(unchecked(memory, annotation, value), f"argument value.*{problem}")


def test_a_job_that_has_failed_for_its_argument_runs_with_corrected_code(memory):
    fails(job := unchecked(memory, Decimal, "19,99"), "argument value does not match")
    redefine(memory, "take0", str)
    assert finish(job.retry()) == "19,99"


@pytest.mark.parametrize("annotation", [None, Any])
def test_a_converted_argument_for_a_parameter_without_a_type(memory, annotation):
    name = (taking(memory, annotation) if annotation else memory.task(name="twice")(lambda value: value * 2)).name
    fails(echo_of(memory, Decimal, name=name, remote=True).submit(Decimal("19.99")), "needs a parameter of that name")


def test_an_argument_or_a_step_that_would_change_is_refused(memory, pydantic, Order):
    class Open(pydantic.BaseModel, extra="allow"):
        pass

    class MultiDict(dict):
        def items(self): return [(key, values[-1]) for key, values in super().items()]

    for annotation, value in [(Open, Open(id=UUID(int=1))), (Any, [Path("a")]), (dict, {"mean": math.nan}),
                              (Any, MultiDict(a=[1, 2])), (Order, Order(cost=5)), (Order, Order(secret="x"))]:
        with pytest.raises(dtss.Error, match="argument value .* would change.*annotate the exact type"):
            taking(memory, annotation).submit(value)
        step = memory.step(returning(memory, annotation, value).function)
        job = memory.task(name=f"stepping{len(memory.tasks)}", retries=3)(lambda: repr(step())).submit()
        fails(job, "the result of step .* cannot be converted")
        assert job.info().attempts == 1


def test_a_path_that_0_9_has_changed_at_its_submission_needs_an_annotation(on_file):
    taking(on_file, Any)
    job = foreign(on_file, "take0(value)", b'{"value":"a"}', headers={"dtss-converted": "", "dtss-changed": "value"})
    fails(job, "argument value cannot be restored")
    redefine(on_file, "take0", Path)
    assert finish(job.retry()) == Path("a")


# ---- a changed result ----

@pytest.fixture
def Order(pydantic):
    class Order(pydantic.BaseModel):
        cost: int = pydantic.Field(0, exclude=True)
        secret: Optional[pydantic.SecretStr] = None
        meta: Dict[str, Any] = {}
    return Order


@pytest.mark.parametrize("field, value", [("cost", 5), ("secret", "hunter2"), ("meta", {"id": UUID(int=1)})])
def test_a_result_that_loses_a_field_fails_only_its_readers(memory, Order, field, value):
    order, problem = Order(**{field: value}), f"cannot be restored: its field {field}.* would change"
    for annotation in Order, Any:
        first = returning(memory, annotation, order).options(strict=True).submit()
        fails(taking(memory, Order).submit(first), f"argument value: .*{problem}")
        assert first.state == "succeeded" and codes(first) == []
        for read in first.result, lambda: first.result_as(Order):
            with pytest.raises(dtss.Error, match=f"has succeeded, but .*{problem}"):
                read()
        stored = memory.job(first.id, raw=True).result()
        assert b"hunter2" not in stored and b'"secret":' in stored
        with pytest.raises(ValueError):
            json.loads(stored)


def test_a_result_without_json_fails_its_job_only_if_work_is_left_undone(memory):
    with pytest.raises(dtss.Error, match="has succeeded, but .* object is not a supported type"):
        finish(returning(memory, Any, [object()]).submit())
    fails(returning(memory, Any, [map(print, "ab")]).submit(), "map is not a supported type")


def test_a_model_that_loses_nothing_needs_only_the_annotation_of_its_reader(memory, Order):
    first = returning(memory, Any, order := Order(meta={"a": "1"})).submit()
    assert finish(taking(memory, Order).submit(first)) == repr(order)


@pytest.mark.parametrize("value, kind", [
    (Decimal("19.99"), Decimal), (math.inf, float), ({"file": Path("a")}, Dict[str, Path]), ({7: 1}, Dict[int, int]),
    ([date(2027, 1, 5)], List[date]), ({1}, Set[int])])
def test_a_result_without_an_annotation_needs_one_at_its_reader(memory, value, kind):
    first = memory.task(name="first")(lambda: value).submit()
    twice = memory.task(name="twice")(lambda price: price * 2).submit(first)
    fails(twice, "argument price cannot be restored.*annotate the parameter")
    for other in dict, list, Dict[str, Any], str, Dict[str, str], List[str]:
        fails(taking(memory, other).submit(first), "argument value")
    assert finish(taking(memory, kind).submit(first)) == repr(value) and first.result_as(kind) == value
    with pytest.raises(dtss.Error, match="annotate the return type"):
        first.result()


def test_a_retry_works_once_the_producer_has_its_annotation(memory):
    first = memory.task(name="first")(lambda: Decimal("19.99")).submit()
    fails(twice := memory.task(name="twice")(lambda price: str(price * 2)).submit(first), "cannot be restored")
    redefine(memory, "first", Decimal)
    assert finish(twice.retry()) == "39.98"


def test_a_reader_that_does_not_know_the_task_must_name_the_type(memory):
    finish(first := returning(memory, Decimal, ONE).submit())
    memory.tasks.clear()
    with pytest.raises(dtss.Error, match="does not know its task"):
        memory.job(first.id).result()
    fails(taking(memory, Any).submit(first), "argument value cannot be restored")
    assert memory.job(first.id).result_as(Decimal) == ONE


def test_a_chain_whose_annotations_conflict_is_refused(memory):
    first = returning(memory, Decimal, ONE).submit()
    with pytest.raises(dtss.Error, match="argument value is the result of produce0, which returns Decimal, not str"):
        taking(memory, str).submit(first)
    fails(taking(memory, List[str]).submit([first]), "Decimal becomes str")
    fails(taking(memory, Dict[str, int]).submit(returning(memory, Dict[int, int], {1: 1}).submit()), "int becomes str")


def test_a_result_is_not_read_as_another_class(memory):
    Special = dataclasses.make_dataclass("Special", [], bases=(Refund,))
    for annotation, value in [(Union[Charge, Refund], Refund(ONE)), (Refund, Special(ONE)), (Refund, {"amount": ONE}),
                              (Refund, Refund("1"))]:
        first = returning(memory, annotation, value).submit()
        fails(taking(memory, annotation).submit(first), "several members|would change")
        with pytest.raises(dtss.Error, match="several members|would change"):
            first.result()
        assert first.state == "succeeded"


def test_a_remote_result_that_does_not_match(on_file):
    with closing(dtss.open(on_file.path)) as other:
        other.task(name="go")(lambda value: "soon")
        first = echo_of(on_file, datetime, name="go", remote=True).submit(None)
        other.work(until_idle=True)
    fails(taking(on_file, Any).submit(first), "argument value: go: the result does not match")

    async def wait():
        return await first

    for read in first.result, on_file.job(first.id).result, lambda: asyncio.run(wait()):
        with pytest.raises(dtss.Error, match="the result does not match"):
            read()


def test_result_as_does_not_guess(memory, pydantic):
    finish(job := returning(memory, dict, {"wait": 30}).submit())
    with pytest.raises(dtss.Error, match="seconds or nanoseconds"):
        job.result_as(pydantic.create_model("Model", wait=(timedelta, ...)))


def test_a_secret_that_0_9_has_masked_fails_its_readers(memory, Order):
    @memory.task(name="produce", raw=True)
    def produce(payload):
        dtss.current().warn("value_changed", "result")
        return b'{"secret":"**********","meta":{}}\t \t'

    finish(stored := produce.submit(b""))
    redefine(memory, "produce", Order)
    first = memory.job(stored.id)
    fails(taking(memory, Order).submit(first), "has lost a part")
    for read in first.result, lambda: first.result_as(Order):
        with pytest.raises(dtss.Error, match="has lost a part"):
            read()


def test_an_unset_field_with_an_alias_that_is_only_written(memory, pydantic):
    Model = pydantic.create_model("Model", b=(int, pydantic.Field(0, serialization_alias="B")))
    first, take = returning(memory, Model, Model()).submit(), taking(memory, Model)
    assert [finish(take.submit(Model())), finish(take.submit(first)), repr(first.result())] == ["Model(b=0)"] * 3


# ---- Queue(strict=True) and Attempt.warn() ----

def test_a_strict_queue_covers_every_way_to_submit(place):
    with closing(dtss.open("jobs.db", strict=True)) as q, closing(sqlite3.connect("shop.db")) as db:
        task = q.task(name="warns")(lambda *inputs: dtss.current().warn("value_changed", "x"))
        first = q.task(name="first")(lambda: task.submit().id).submit()
        with db:
            jobs = [task.submit(tx=db), task.submit(first), *task.submit_many([()]), asyncio.run(task.asubmit())]
        lenient = [task.options(strict=False).submit(), q.task(name="lenient", strict=False)(task.function).submit()]
        for job in [q.job(finish(first)), *jobs]:
            with pytest.raises(dtss.Failed) as failure:
                job.result(30)
            assert failure.value.reason == "strict"
        assert [(job.state, codes(job)) for job in lenient] == [("succeeded", ["value_changed"])] * 2
        q.every("* * * * *", tz="UTC")(task)
        q.declare_schedules()
        container = q.submit_container("debian:12", delay=3600)
        for shown in ("show", str(container.id)), ("schedule", "show", "warns"):
            assert '"strict":true' in place.dtss(*shown, "--json").replace(" ", "")
    with pytest.raises(ValueError, match="strict='yes'"):
        dtss.open(strict="yes")


@pytest.mark.parametrize("mode", ["--threads", "--processes"])
def test_a_handler_stores_a_warning(place, on_file, mode):
    place.write("raw.py", """
        import dtss
        q = dtss.open("jobs.db")

        @q.task(name="raw", raw=True)
        def raw(payload):
            dtss.current().warn(payload.decode(), "dry_run" + "\\xe9" * 100)
            dtss.current().warn(payload.decode(), "second")
            return b"done"
    """)
    raw = on_file.task(name="raw", raw=True, remote=True)(lambda payload: b"")
    job, allowed, wrong = (raw.submit(b"ignored_field"), raw.options(allow=["ignored_field"]).submit(b"ignored_field"),
                           raw.submit(b"typo"))
    place.begin("-m", "dtss", "work", "raw:q", mode, "1")
    with pytest.warns(dtss.DtssWarning, match="dry_run\xe9"):
        assert job.result(30) == allowed.result(30) == b"done"
    assert [codes(job), codes(allowed)] == [["ignored_field"], []]
    with pytest.raises(dtss.Failed, match="ValueError: warn.'typo'.: expected"):
        wrong.result(30)
