# SPDX-License-Identifier: MIT
"""
"Strict values" of dtss_failure_model(7): an ordinary job gets a stored warning, and a strict job
the check of release 0.5. make check-values runs this on other Pythons.
"""
import asyncio
import collections
import dataclasses
import enum
import math
import sqlite3
import time
from contextlib import closing
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Dict, List, Optional, Tuple, TypedDict, Union
from uuid import UUID

import pytest

import dtss
from dtss._attempt import Attempt
from dtss._native import Work
from dtss._warnings import BITS
from test_convert import Charge, Refund, echo_of, exact
from test_values import Status, finish, foreign, returning

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning", "ignore::dtss.DtssWarning")
VECTORS = [line.split(None, 6 if line.startswith("decide") else 4)
           for line in (Path(__file__).parents[2] / "go/testdata/values.txt").read_text().splitlines() if line]
CODES = {"none": "value_changed", "unknown": "ignored_field", "changed": "value_changed"}
ONE = Decimal(1)
Row = TypedDict("Row", {"price": Decimal})
OldSeat, NewSeat = collections.namedtuple("Seat", "row number"), collections.namedtuple("Seat", "number row")


def codes(job):
    return [warning.code for warning in job.info().warnings]


def follows_the_table(submit, problem, code="value_changed"):
    """submit(**options) returns a job. In memory there is no other worker, so a declined job fails too."""
    jobs = [submit(), submit(allow=[code]), submit(strict=True, allow=[code])]
    values = [finish(job) for job in jobs]
    assert values[0] == values[1] == values[2] and [codes(job) for job in jobs] == [[code], [], []]
    with pytest.raises(dtss.Failed, match=problem):
        finish(strict := submit(strict=True))
    assert codes(strict) == []
    return values[0]


def is_unaffected(submit):
    jobs = [submit(), submit(strict=True)]
    values = [finish(job) for job in jobs]
    assert values[0] == values[1] and [codes(job) for job in jobs] == [[], []]
    return values[0]


def taking(q, annotation):
    """Return a task whose result cannot cause a finding of its own."""
    def take(value: annotation):
        return repr(value)
    return q.task(name=f"take{len(q.tasks)}")(take)


def calls(task, *arguments):
    return lambda **options: task.options(**options).submit(*arguments)


def sends(q, annotation, text, **fixed):
    name = taking(q, annotation).name
    return lambda **options: foreign(q, name + "(value)", b'{"value":%s}' % text, **fixed, **options)


def redefine(q, name, annotation, **options):
    """Deploy another version of a task, and return the old one."""
    old = q.tasks.pop(name)

    def function(value: annotation = None) -> annotation:
        return value
    q.task(name=name, **options)(function)
    return old


# ---- the vectors that Go shares ----

def action(q, pydantic, kind, text, **flags):
    """Run one attempt with these flags of an assignment."""
    Order = pydantic.create_model("Order", amount=(int, ...), note=(str, ""))
    Basket = pydantic.create_model("Basket", name=(str, ...), orders=(List[Order], ...), pair=(Tuple[int, int], ...))
    task = taking(q, {"Order": Order, "Basket": Basket}[kind])
    work = Work(1, 1, 1, task.name, b'{"value":%s}' % text.encode(), task.name + "(value)", **flags)
    outcome = Attempt(None, task, work)._run()
    if outcome.succeeded:
        return " ".join(code for code, _ in outcome.warnings) or "run"
    assert not outcome.warnings
    return "decline" if outcome.is_declined else "fail"


def test_every_cell_of_the_table(on_file, pydantic):
    payloads = {"none": '{"amount":1}', "unknown": '{"amount":1,"dry_run":true}', "changed": '{"amount":"many"}'}
    rows = [row[1:] for row in VECTORS if row[0] == "decide" and row[-1] != "-"]
    assert len(rows) == 24
    for finding, strict, allowed, alternative, _, expected in rows:
        assert action(on_file, pydantic, "Order", payloads[finding], is_strict=strict == "1",
                      allow=BITS[CODES[finding]] * int(allowed), has_alternative=alternative == "1") == expected


@pytest.mark.parametrize("kind, finding, text", [(row[1], *row[3:]) for row in VECTORS if row[0] == "payload"])
def test_the_finding_of_a_payload(on_file, pydantic, kind, finding, text):
    expected = {"none": "run", "unknown": "decline", "changed": "fail"}[finding]
    assert action(on_file, pydantic, kind, text, is_strict=True, has_alternative=True) == expected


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


@pytest.mark.parametrize("mode, prefix", [("--threads", ""), ("--threads", "async "), ("--processes", "")])
def test_an_old_worker_alone_runs_an_ordinary_job_and_declines_a_strict_one(place, on_file, pydantic, mode, prefix):
    place.write("old.py", OLD_WORKER.format(module=pydantic.__name__, prefix=prefix))
    pay, Order = new_pay(on_file, pydantic)
    order = Order(amount=1, dry_run=True)
    ordinary, unset, strict = pay.submit(order), pay.submit(Order(amount=1)), pay.options(strict=True).submit(order)
    old = place.begin("-m", "dtss", "work", "old:q", mode, "1")
    assert [ordinary.result(30), unset.result(30)] == ["old", "old"]
    place.until(lambda: "has no field dry_run" in place.dtss("show", str(strict.id)))
    old.terminate()
    old.communicate(timeout=30)
    assert finish(strict) == "new" and [codes(job) for job in (ordinary, unset, strict)] == [["ignored_field"], [], []]
    assert "order.dry_run" in str(ordinary.info().warnings[0]) and "ignored_field" in place.dtss("ls", "--warnings")
    assert "Order has no field dry_run" in place.dtss("logs", "--stderr", str(ordinary.id))


BUSY_WORKER = """
    import os, time, dtss, {module} as pydantic
    q = dtss.open("jobs.db")
    other = q.task(name="other", remote=True)(lambda: None)

    @q.task(name="busy")
    def busy():
        while not os.path.exists("free"):
            time.sleep(0.01)

    @q.task(name="pay")
    def pay(order: pydantic.create_model("Order", amount=(int, ...), dry_run=(bool, False))):
        other.submit()
        return "new"
"""


def test_an_ordinary_job_waits_for_a_busy_worker_and_has_not_run_before(place, on_file, pydantic):
    place.write("old.py", OLD_WORKER.format(module=pydantic.__name__, prefix=""))
    place.write("new.py", BUSY_WORKER.format(module=pydantic.__name__))
    pay, Order = new_pay(on_file, pydantic)
    busy, order = on_file.task(name="busy")(lambda: None).submit(), Order(amount=1, dry_run=True)
    old, new = (place.begin("-m", "dtss", "work", f"{name}:q") for name in ("old", "new"))
    place.until(lambda: busy.state == "running")
    assert pay.submit(Order(amount=1)).result(30) == "old"
    expires = datetime.now(timezone.utc) + timedelta(seconds=3)
    jobs = [pay.submit(order), pay.options(expires=expires, strict=True).submit(order)]
    place.until(lambda: "has no field dry_run" in place.dtss("show", str(jobs[0].id)))
    place.until(lambda: time.time() > expires.timestamp())
    Path("free").touch()
    assert jobs[0].result(30) == "new" and codes(jobs[0]) == [] and jobs[0].info().attempts > 1
    with pytest.raises(dtss.Failed, match="expire"):
        jobs[1].result(30)
    for worker in old, new:
        worker.terminate()
    assert "without a key" not in str(new.communicate(timeout=30))


SAME_WORKER = """
    import os, time, dtss, {module} as pydantic
    q = dtss.open("jobs.db")

    class Order(pydantic.BaseModel):
        amount: int

    class Tolerant(Order):
        class Config:
            extra = "ignore"

    @q.task(name="busy")
    def busy():
        while not os.path.exists("free"):
            time.sleep(0.01)

    @q.task(name="pay")
    def pay(order: Order):
        return order.amount

    @q.task(name="tolerate")
    def tolerate(order: Tolerant):
        return order.amount
"""


def test_a_job_that_expires_does_not_wait_for_a_busy_worker(place, on_file, pydantic):
    place.write("same.py", SAME_WORKER.format(module=pydantic.__name__))
    pay, Order = new_pay(on_file, pydantic)
    busy, order = on_file.task(name="busy")(lambda: None).submit(), Order(amount=7, dry_run=True)
    workers = [place.begin("-m", "dtss", "work", "same:q") for _ in range(2)]
    place.until(lambda: busy.state == "running")
    for expires in 15, datetime.now(timezone.utc) + timedelta(seconds=15):
        job = pay.options(expires=expires).submit(order)
        assert job.result(30) == 7 and codes(job) == ["ignored_field"] and job.info().attempts == 1

    @on_file.task(name="tolerate")
    def tolerate(order: Order):
        pass

    waiting = pay.submit(order)
    place.until(lambda: "has no field dry_run" in place.dtss("show", str(waiting.id)))
    for job in pay.options(allow=["ignored_field"]).submit(order), tolerate.submit(order):
        assert job.result(30) == 7 and codes(job) == [] and job.info().attempts == 1
    assert waiting.state != "succeeded"
    Path("free").touch()
    assert waiting.result(30) == 7
    for worker in workers:
        worker.terminate()
    log = "".join(str(worker.communicate(timeout=30)) for worker in workers)
    assert 'extra="ignore"' in log and 'allow=["ignored_field"]' in log


@pytest.mark.parametrize("old, new, fields", [({"cents": (int, 0)}, {"amount": (int, 0)}, {"cents": 5}),
                                              ({"cur": (str, "EUR")}, {"currency": (str, "USD")}, {})])
def test_a_renamed_field(memory, pydantic, old, new, fields):
    Old, New = pydantic.create_model("Old", **old), pydantic.create_model("New", **new)
    echo, problem = echo_of(memory, Old), f"New has no field {next(iter(old))}"
    finish(ordinary := echo.submit(Old(**fields)))
    finish(strict := echo.options(strict=True).submit(Old(**fields)))
    redefine(memory, echo.name, New)
    for argument in Old(**fields), ordinary:
        jobs = calls(echo, argument)
        assert follows_the_table(lambda **options: memory.job(jobs(**options).id), problem, "ignored_field") == New()
    assert ordinary.result_as(New) == memory.job(ordinary.id).result() == New()
    for read in lambda: strict.result_as(New), memory.job(strict.id).result:
        with pytest.raises(dtss.Error, match=problem):
            read()


def test_a_result_with_a_removed_field_never_stops_a_job(memory, pydantic):
    Old = pydantic.create_model("Old", a=(int, 0), b=(int, 0))
    finish(first := echo_of(memory, Old, strict=True).submit(Old(b=2)))
    redefine(memory, "echo0", New := pydantic.create_model("New", a=(int, 0)))
    jobs = [calls(taking(memory, New), first)(strict=strict) for strict in (False, True)]
    assert [finish(job) for job in jobs] == ["New(a=0)"] * 2 and list(map(codes, jobs)) == [["ignored_field"], []]
    assert memory.job(first.id).result() == first.result_as(New) == New()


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


def test_a_step_with_a_renamed_field(memory, pydantic):
    Old, New = pydantic.create_model("Old", cents=(int, 0)), pydantic.create_model("New", amount=(int, 0))
    follows_the_table(calls(replaying(memory, Old, Old(cents=5), New)), "New has no field cents", "ignored_field")


def test_a_strict_job_records_the_order_of_a_named_tuple(memory):
    first = calls(returning(memory, OldSeat, OldSeat(3, 17)))(strict=True)
    assert finish(first).row == first.result_as(OldSeat).row == 3
    assert is_unaffected(calls(taking(memory, OldSeat), first)) == "Seat(row=3, number=17)"
    with pytest.raises(dtss.Error, match="Seat have been reordered"):
        first.result_as(NewSeat)
    redefine(memory, "produce0", NewSeat)
    book = calls(taking(memory, NewSeat), first)
    follows_the_table(book, "Seat have been reordered", "ignored_field")
    del memory.tasks["produce0"]
    follows_the_table(book, "Seat have been reordered", "ignored_field")
    with pytest.raises(dtss.Failed, match="Seat have been reordered"):
        finish(calls(replaying(memory, OldSeat, OldSeat(3, 17), NewSeat))(strict=True))


def test_a_typed_dict_with_an_unknown_key(memory):
    take = taking(memory, Row)
    submitter = memory.task(name=take.name, remote=True)(lambda value: 0)
    follows_the_table(calls(submitter, {"price": "1", "more": 1}), "Row has no field more", "ignored_field")


# ---- a changed argument ----

@pytest.mark.parametrize("annotation, text, problem", [
    (Decimal, b'"19,99"', "does not match"), (Status, b'"other"', "not a value of"), (UUID, b'"7"', "does not match"),
    (Refund, b"7", "does not match"), (timedelta, b"900", "seconds or nano"),
    (List[timedelta], b"[900]", "seconds or nano")])
def test_json_of_another_program_that_does_not_match(on_file, annotation, text, problem):
    follows_the_table(sends(on_file, annotation, text), f"argument value.*{problem}")


@pytest.mark.parametrize("text, problem", [(b"{}", "argument value does not match"),
                                           (b'{"data":"/w=="}', "Model.data: expected Base64 of UTF-8"),
                                           (b'{"data":"","waits":[30]}', "30 could be seconds or nanoseconds")])
def test_json_of_go_that_a_model_cannot_read(on_file, pydantic, text, problem):
    Model = pydantic.create_model("Model", data=(bytes, ...), waits=(List[timedelta], []))
    follows_the_table(sends(on_file, Model, text, headers={"dtss-nil": "empty"}), problem)


@pytest.mark.parametrize("annotation, text", [(int, b'"2"'), (Tuple[int], b"[1,2.5]"), (Path, b"5"),
                                              (Decimal, b'"19.99"'), (Union[Decimal, str], b'"007"')])
def test_json_that_no_release_has_refused(on_file, annotation, text):
    is_unaffected(sends(on_file, annotation, text))


def test_a_converted_argument_for_a_parameter_without_an_annotation(on_file):
    on_file.task(name="twice")(lambda value: value * 2)
    with closing(dtss.open(on_file.path)) as other:
        submit = calls(echo_of(other, Decimal, name="twice", remote=True), Decimal("19.99"))
        assert follows_the_table(lambda **options: on_file.job(submit(**options).id),
                                 "needs a parameter of that name") == "19.9919.99"


def test_an_argument_that_changes_at_its_submission(any_store, pydantic):
    class Open(pydantic.BaseModel, extra="allow"):
        pass

    for annotation, value in (Open, Open(id=UUID(int=1))), (Any, [Path("a")]):
        seen = []

        @any_store.task(name=f"take{len(any_store.tasks)}", unique=True)
        def take(value: annotation):
            seen.append(dtss.current().headers)

        allowed = take.options(strict=True, allow=["value_changed"], unique=False).submit(value)
        job = take.submit(value)
        assert take.options(allow=["value_changed"]).submit(value).id == job.id
        assert job.info().payload == allowed.info().payload
        finish(job)
        assert [codes(job), codes(allowed), seen] == [["value_changed"], [], [{}, {}]]
        with pytest.raises(dtss.Error, match="argument value .* would change"):
            take.options(strict=True).submit(value)
        step = any_store.step(returning(any_store, annotation, value).function)
        stepping = any_store.task(name=f"stepping{len(any_store.tasks)}")(lambda: repr(step()))
        follows_the_table(calls(stepping), "the result of step .* would change")


# ---- a changed result ----

@pytest.fixture
def Order(pydantic):
    class Order(pydantic.BaseModel):
        cost: int = pydantic.Field(0, exclude=True)
        secret: Optional[pydantic.SecretStr] = None
        _note = pydantic.PrivateAttr(0)
    return Order


@pytest.mark.parametrize("name", ["cost", "secret"])
def test_a_result_that_loses_a_field(memory, pydantic, Order, name):
    order = Order(**{name: 5 if name == "cost" else "x"})
    for annotation, value in (Order, order), (Any, order), (Dict[str, List[Order]], {"a": [order]}):
        produce = returning(memory, annotation, value)
        follows_the_table(calls(produce), f"the result of .*{name} would change")
        take = taking(memory, Order if annotation is Any else annotation)
        follows_the_table(calls(take, produce.submit()), "has lost a part")


def test_a_result_with_a_special_float_or_a_path_and_no_annotation(memory):
    for value in math.nan, {"file": Path("a")}:
        follows_the_table(calls(returning(memory, Any, value)), "would change to a string")
    assert is_unaffected(calls(taking(memory, Path), returning(memory, Any, Path("a")).submit())) == repr(Path("a"))


def test_a_result_of_an_ambiguous_union_fails_its_strict_producer(memory):
    produce = returning(memory, Union[Charge, Refund], Refund(ONE))
    ordinary, strict = produce.submit(), produce.options(strict=True).submit()
    with pytest.raises(dtss.Failed, match="would change"):
        finish(strict)
    assert ordinary.state == "succeeded" and codes(ordinary) == ["value_changed"]


def test_a_string_that_may_be_another_member_of_a_union(memory):
    kind, value = List[Union[Decimal, str]], ["007", ONE]
    assert is_unaffected(calls(produce := returning(memory, kind, value))) == value
    assert is_unaffected(calls(taking(memory, kind), produce.submit())) == repr(value)
    first = calls(returning(memory, Any, ["7", ONE]))(strict=True)
    assert follows_the_table(calls(taking(memory, kind), first), "several members") == repr([Decimal(7), ONE])
    with pytest.raises(dtss.Error, match="several members"):
        first.result_as(kind)


def test_an_untyped_result_for_a_parameter_without_an_annotation(memory):
    produce, twice = returning(memory, Any, Decimal("19.99")), memory.task(name="twice")(lambda price: price * 2)
    assert is_unaffected(calls(produce)) == "19.99"
    assert follows_the_table(calls(twice, produce.submit()), "price .* needs a type annotation") == "19.9919.99"
    assert is_unaffected(calls(taking(memory, Decimal), produce.submit())) == "Decimal('19.99')"


def test_a_subclass_fails_only_the_strict_reader_that_loses_its_fields(memory, pydantic):
    Base = pydantic.create_model("Base", a=(int, 0))
    Sub = pydantic.create_model("Sub", __base__=Base, b=(int, 0))
    for value in Sub(), Sub(b=1):
        produce = returning(memory, Base, value)
        ordinary, strict = produce.submit(), produce.options(strict=True).submit()
        for first in ordinary, strict:
            assert is_unaffected(calls(taking(memory, Sub), first)) == repr(value)
            follows_the_table(calls(taking(memory, Base), first), "Base has no field b")
        assert type(ordinary.result()) is Base and [codes(ordinary), codes(strict)] == [["value_changed"], []]
        with pytest.raises(dtss.Error, match="Base has no field b"):
            strict.result()


def test_a_remote_result_that_does_not_match(on_file):
    with closing(dtss.open(on_file.path)) as other:
        other.task(name="go")(lambda value: "soon")
        go = echo_of(on_file, datetime, name="go", remote=True)
        ordinary, strict = go.submit(None), go.options(strict=True).submit(None)
        other.work(until_idle=True)
    follows_the_table(calls(taking(on_file, Any), ordinary), "argument value: go: the result does not match")
    assert ordinary.result() == "soon"

    async def wait():
        return await strict

    for read in strict.result, on_file.job(strict.id).result, lambda: asyncio.run(wait()):
        with pytest.raises(dtss.Error, match="the result does not match"):
            read()
    assert follows_the_table(calls(on_file.task(name="reader")(lambda: ordinary.result())), "does not match") == "soon"


def test_result_as_of_a_strict_job_does_not_guess(memory, pydantic):
    Model, produce = pydantic.create_model("Model", wait=(timedelta, ...)), returning(memory, dict, {"wait": 30})
    finish(job := produce.options(strict=True).submit())
    with pytest.raises(dtss.Error, match="seconds or nanoseconds"):
        job.result_as(Model)


# ---- values that are converted without loss ----

def test_lossless_values_and_private_attributes(memory, Order):
    order, Invoice = Order(), dataclasses.make_dataclass("Invoice", [("total", Decimal)])
    order._note = 5
    for annotation, value in [(Order, order), (List[Order], [order]), (float, math.inf), (Path, Path("a")),
                              (str, Path("a")), (List[str], (Path("a"),)), (List[int], (1,)), (Any, Status.PAID)]:
        produce, take = returning(memory, annotation, value), taking(memory, annotation)
        step = memory.step(produce.function)
        stepping = memory.task(name=f"stepping{len(memory.tasks)}")(lambda: repr(step()))
        for submit in calls(take, value), calls(produce), calls(take, produce.submit()), calls(stepping):
            is_unaffected(submit)
    for annotation, value in (Invoice, Invoice("1")), (Any, {1: date(2027, 1, 5)}), (Any, (1, 2)), (Any, order):
        is_unaffected(calls(returning(memory, annotation, value)))
    is_unaffected(calls(memory.task(name="progress")(lambda: dtss.progress(-1))))


def test_an_unset_field_with_an_alias_that_is_only_written(memory, pydantic):
    Model = pydantic.create_model("Model", b=(int, pydantic.Field(0, serialization_alias="B")))
    produce, take = returning(memory, Model, Model()), taking(memory, Model)
    for submit in calls(take, Model()), calls(produce), calls(take, produce.submit()):
        is_unaffected(submit)


def test_a_string_enum_for_a_parameter_with_another_enum(memory):
    first = returning(memory, Status, Status.PAID).submit()
    follows_the_table(calls(taking(memory, enum.Enum("Other", {"PAID": "paid"}, type=str)), first), "expected Other")
    assert exact(finish(first)) == exact(Status.PAID)


# ---- Queue(strict=True), Attempt.warn() and dtss_inline ----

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


def test_a_strict_queue_refuses_to_read_a_changed_result(on_file, pydantic, Order):
    order = Order(secret="x")
    finish(job := returning(on_file, Order, order).submit())
    with closing(dtss.open(on_file.path, strict=True)) as q:
        produce = returning(q, Order, order)
        with pytest.raises(dtss.Error, match="has lost a part"):
            q.job(job.id).result()
        assert type(finish(produce.options(strict=False).submit())) is Order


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


def test_a_failed_job_keeps_its_error_beside_the_warning(on_file):
    @on_file.task(name="bill")
    def bill(price: Decimal):
        return price.quantize(ONE)

    with pytest.raises(dtss.Failed, match="no attribute 'quantize'"):
        finish(job := foreign(on_file, "bill(price)", b'{"price":"19,99"}'))
    assert codes(job) == ["value_changed"]
