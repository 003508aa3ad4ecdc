# SPDX-License-Identifier: MIT
"""Arguments and results that JSON lacks."""
import dataclasses
import enum
import json
import os
import random
import shutil
import sqlite3
import subprocess
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path, PurePath
from typing import (Any, Dict, FrozenSet, Iterable, List, Literal, NamedTuple, NewType, Optional, Sequence, Set, Tuple,
                    TypedDict, Union)
from uuid import UUID

import pytest

import dtss

SEED = 45
SOURCE = Path(__file__).parents[3]
ID = UUID(int=7)
Color = enum.Enum("Color", {"RED": "red", "BLUE": 2, "GREY": (1, 2)})
Level = enum.IntEnum("Level", "LOW HIGH")
OrderId = NewType("OrderId", UUID)


@dataclasses.dataclass
class Tree:
    price: Decimal
    children: List["Tree"]
    depth: int = dataclasses.field(init=False, default=0)


def text(r):
    return "".join(r.choices('ab"\\\n\té😀{}$1', k=r.randrange(6)))


def moment(r):
    zone = timezone(timedelta(minutes=15 * r.randrange(-48, 48)))
    return datetime(1900, 1, 1, tzinfo=zone) + timedelta(seconds=r.randrange(10 ** 10), milliseconds=r.randrange(3),
                                                         microseconds=r.randrange(2))


# Each kind is an annotation, a function that makes a random value, and the Go type of its JSON.
KEYS = [(str, text, "string"), (int, lambda r: r.randrange(-2 ** 63, 2 ** 63), "int64"),
        (UUID, lambda r: UUID(int=r.getrandbits(128)), "string"), (date, lambda r: moment(r).date(), "string"),
        (Decimal, lambda r: Decimal(r.getrandbits(80)).scaleb(r.randrange(-30, 9)), "string")]
LEAVES = KEYS + [(bool, lambda r: r.random() < 0.5, "bool"), (float, lambda r: r.uniform(-1e9, 1e9), "float64"),
                 (datetime, moment, "time.Time"), (time, lambda r: moment(r).time(), "string"),
                 (timedelta, lambda r: timedelta(microseconds=r.randrange(-2 ** 53, 2 ** 53)), "time.Duration"),
                 (bytes, lambda r: bytes(r.choices(range(256), k=r.randrange(9))), "[]byte"),
                 (Color, lambda r: r.choice(list(Color)), "any")]


def random_kind(r, depth=3):
    if depth == 0:
        return r.choice(LEAVES)
    (a, make_a, go_a), (b, make_b, go_b) = random_kind(r, depth - 1), random_kind(r, r.randrange(depth))
    (key, make_key, go_key), (leaf, make_leaf, go_leaf) = r.choice(KEYS), r.choice(LEAVES)
    record = dataclasses.make_dataclass("Record", [("a", a), ("b", b)], frozen=r.random() < 0.5)
    pair, go_record = NamedTuple("Pair", [("a", a), ("b", b)]), f'struct{{A {go_a} `json:"a"`; B {go_b} `json:"b"`}}'

    def some(r, make):
        return [make(r) for _ in range(r.randrange(4))]

    return r.choice([
        (List[a], lambda r: some(r, make_a), f"[]{go_a}"),
        (Tuple[a, ...], lambda r: tuple(some(r, make_a)), f"[]{go_a}"),
        (Tuple[a, b], lambda r: (make_a(r), make_b(r)), "[2]json.RawMessage"),
        (pair, lambda r: pair(make_a(r), make_b(r)), "[2]json.RawMessage"),
        (Set[leaf], lambda r: set(some(r, make_leaf)), f"[]{go_leaf}"),
        (FrozenSet[leaf], lambda r: frozenset(some(r, make_leaf)), f"[]{go_leaf}"),
        (Dict[key, a], lambda r: dict(zip(some(r, make_key), some(r, make_a))), f"map[{go_key}]{go_a}"),
        (Optional[a], lambda r: r.choice([None, make_a(r)]), f"*{go_a}"),
        (TypedDict("Row", {"a": a, "b": b}), lambda r: {"a": make_a(r), "b": make_b(r)}, go_record),
        (record, lambda r: record(make_a(r), make_b(r)), go_record)])


def exact(value):
    """Unlike ==, this distinguishes types, the digits of a Decimal and the offset of a datetime."""
    if dataclasses.is_dataclass(value):
        return type(value), [exact(getattr(value, field.name)) for field in dataclasses.fields(value)]
    if isinstance(value, (list, tuple, set, frozenset, dict)):
        items = list(map(exact, value.items() if isinstance(value, dict) else value))
        return type(value), items if isinstance(value, (list, tuple)) else sorted(items, key=repr)
    return type(value), repr(value)


def echo_of(q, annotation, seen=None, **options):
    def echo(value: annotation) -> annotation:
        if seen is not None:
            seen[dtss.current().job] = value
        return value
    return q.task(**{"name": f"echo{len(q.tasks)}", **options})(echo)


def test_random_values_arrive_and_return_unchanged(on_file, caplog):
    r, seen, sent = random.Random(SEED), {}, []
    for number in range(80):
        annotation, make, _ = LEAVES[number] if number < len(LEAVES) else random_kind(r, r.randint(1, 3))
        values = [make(r) for _ in range(5)]
        sent += zip(echo_of(on_file, annotation, seen).submit_many((value,) for value in values), values)
    on_file.work(threads=8, prefetch=100, until_idle=True)
    for job, value in sent:
        assert exact(seen[job.id]) == exact(value) == exact(job.result()) == exact(on_file.job(job.id).result())
    assert not caplog.records


GO = """package main
import ("context"; "encoding/json"; "time"; "dtss")
var _, _ = json.Valid, time.Now
func echo[T any](_ context.Context, in struct{ Value T }) (T, error) { return in.Value, nil }
func main() {
    names, tags := dtss.Names{%s}, []string{}
    for name := range names { tags = append(tags, name+"(value)") }
    jobs, err := dtss.Options{Tags: tags}.Open(context.Background(), "jobs.db")
    if err != nil { panic(err) }
    panic(jobs.Work(context.Background(), 8, names.Handle))
}"""


@pytest.mark.skipif(not shutil.which("go") and not os.environ.get("CI"), reason="make deps-proof installs go")
def test_random_values_pass_through_typed_go_handlers(place, on_file):
    r, sent = random.Random(SEED), []
    kinds = LEAVES + [random_kind(r, r.randint(1, 3)) for _ in range(20)]
    place.write("main.go", GO % "".join(f'"go{n}": dtss.Func(echo[{kind[2]}]), ' for n, kind in enumerate(kinds)))
    place.write("go.mod", f'module echo\ngo 1.18\nrequire dtss v0.0.0\nreplace dtss => "{SOURCE}/examples/go"')
    environment = {**os.environ, "GOFLAGS": "", "GOPROXY": "off", "GOCACHE": os.environ["DTSS_BUILD"] + "/go/cache"}
    environment.pop("LD_PRELOAD", None)
    subprocess.run(["go", "build", "-buildvcs=false"], env=environment, check=True)
    for number, (annotation, make, _) in enumerate(kinds):
        values = [make(r) for _ in range(5)]
        jobs = echo_of(on_file, annotation, name=f"go{number}", remote=True).submit_many((value,) for value in values)
        sent += [(job, annotation, value) for job, value in zip(jobs, values)]
    place.spawn("./echo", env={"LD_PRELOAD": None})
    for job, annotation, value in sent:
        assert exact(job.result_as(annotation, 60)) == exact(value)


def test_a_call_that_0_3_accepts_is_stored_and_passed_as_before(on_file):
    """Release 0.3 accepted the values that are equal after json.dumps() and json.loads(), whatever the annotation."""
    r, seen, sent = random.Random(SEED), {}, []
    for _ in range(40):
        annotation, make, _ = random_kind(r, r.randrange(3))
        lookalike = json.loads(json.dumps(dtss._convert.encode(make(r))))
        values = [lookalike, r.choice([2, [Level.LOW], None, "text", 1.0, {"$row": 1}])]
        task = echo_of(on_file, r.choice([annotation, annotation, Level, "Undefined"]), seen)
        sent += zip(task.submit_many((value,) for value in values), values)
    on_file.work(threads=8, prefetch=100, until_idle=True)
    for job, value in sent:
        info, stored = job.info(), json.dumps({"value": value}, separators=(",", ":"))
        assert (info.payload.decode(), info.tags) == (stored, [f"{info.name}(value)"])
        assert info.headers in ({}, {"dtss-converted": ""})
        assert exact(seen[job.id]) == exact(json.loads(stored)["value"]) == exact(job.result())


def test_jobs_that_0_3_has_queued_still_run(place, on_file):
    @on_file.task(name="shop.ship")
    def ship(order: Union[UUID, str], price: Decimal, *sizes: Tuple[int, int],
             level: Level = Level.LOW) -> Tuple[str, ...]:
        return [repr(value) for value in (order, price, sizes, level)]

    with sqlite3.connect("app.db") as db:
        db.executescript(Path(__file__).with_name("queued_by_0_3.sql").read_text())
        new = ship.submit(ID, Decimal(1), tx=db)
    assert new.id == 1  # The store is new, so it holds the older rows.
    place.dtss("outbox", "--accept", "app.db")
    place.until(lambda: len(list(on_file.jobs())) == 3)
    on_file.work(until_idle=True)
    assert [on_file.job(id).result() for id in (2, 3)] == [
        [repr(str(ID)), "Decimal('1.50')", "()", "<Level.LOW: 1>"],
        ["'x'", "Decimal('2.5')", "((1, 2),)", "<Level.HIGH: 2>"]]


def test_only_the_refused_arguments_are_converted_and_recorded(on_file):
    seen = []

    @on_file.task(headers={"a": "b"})
    def task(a: UUID, b: "UUID", c: "Undefined", *days: date, **more: Decimal):  # noqa: F821
        seen.extend([a, b, c, days, more, dtss.current().headers])

    info = task.submit(str(ID), ID, 1, date.min, price=Decimal("1.50")).info()
    assert json.loads(info.payload) == {"a": str(ID), "b": str(ID), "c": 1, "days": ["0001-01-01"],
                                        "more": {"price": "1.50"}}
    assert info.headers["dtss-converted"] == "b,days,more" and "dtss:typed" in info.tags
    on_file.work(until_idle=True)
    assert exact(seen) == exact([str(ID), ID, 1, (date.min,), {"price": Decimal("1.50")}, {"a": "b"}])


@pytest.mark.parametrize("annotation, value", [
    (Union[str, UUID], ID), (Union[datetime, date], date.max), (Union[date, datetime], datetime.max),
    (Union[float, timedelta], timedelta.max), (OrderId, ID), (Literal[Color.RED, 5], Color.RED), (Tuple[()], ()),
    (tuple, (1, [2])), (set, {1, "a"}), (Dict[Tuple[int, int], Any], {(1, 2): {}}), (Tuple[Level, int], (Level.LOW, 1)),
    (Tree, Tree(Decimal("NaN"), [Tree(Decimal(1), [])])), (PurePath, PurePath("/a"))])
def test_further_annotations(memory, monkeypatch, annotation, value):
    monkeypatch.delitem(dtss._convert._codecs, PurePath)  # Later tests get the built-in conversion back.
    dtss.register_type(PurePath, str, PurePath)
    job = echo_of(memory, annotation).submit(value)
    memory.work(until_idle=True)
    assert exact(job.result()) == exact(value)


@pytest.mark.parametrize("annotation, value, problem", [
    (Any, ID, "it would change"), (Any, (1, 2), "a tuple becomes a list"), (str, ID, "it would change"),
    (date, datetime.max, "annotation datetime.date"), (Tuple[int, int], (1, 2, 3), "expected 2 items"),
    (List[Union[UUID, str]], [ID, str(ID)], "it would change"), (dict, {1: 2}, "it would change"),
    (Dict[Any, int], {1: 1, "1": 2}, "the same JSON form"), (complex, 1j, "complex is not a supported type"),
    (Tuple[Any], (float("nan"),), "float becomes str"), ("Undefined", ID, "'Undefined' is not defined"),
    (Tree, dataclasses.make_dataclass("Bush", [], bases=(Tree,))(Decimal(1), []), "it would change")])
def test_a_value_that_cannot_be_converted_fails_at_submit(memory, annotation, value, problem):
    with pytest.raises(dtss.Error, match=f"echo0: argument value is not .* cannot be converted: .*{problem}"):
        echo_of(memory, annotation).submit(value)
    assert not memory.jobs()


def test_a_result_without_a_matching_annotation_needs_a_reader_that_names_its_types(memory):
    job = memory.task(name="pair")(lambda: (ID, 2)).submit()
    memory.work(until_idle=True)
    assert job.state == "succeeded" and job.result_as(Tuple[UUID, int]) == (ID, 2)
    with pytest.raises(dtss.Error, match="annotate the return type, or use result_as"):
        job.result()
    for kind in UUID, Any, list:
        with pytest.raises(dtss.Error, match="the result of job 1 does not match"):
            job.result_as(kind)


def test_converted_results_as_arguments(memory):
    seen, first = {}, echo_of(memory, UUID)
    jobs = [echo_of(memory, Tuple[UUID, date], seen).submit((first.submit(ID), date.min)),
            echo_of(memory, Sequence[UUID], seen).submit([first.submit(ID)]),
            echo_of(memory, UUID, seen).submit(first.submit(str(ID)))]
    memory.work(until_idle=True)
    assert [seen[job.id] for job in jobs] == [(ID, date.min), [ID], str(ID)]


def test_one_annotation_is_enough_to_pass_on_a_result(memory):
    seen = {}
    untyped = memory.task(name="untyped")(lambda: ID)
    kind = memory.task(name="kind")(lambda values: [type(value).__name__ for value in values])
    typed_receiver = echo_of(memory, UUID, seen).submit(untyped.submit())
    untyped_receiver = kind.submit([echo_of(memory, date).submit(date.min), 1])
    memory.work(until_idle=True)
    assert seen[typed_receiver.id] == ID and untyped_receiver.result() == ["date", "int"]


Charge, Refund = (dataclasses.make_dataclass(name, [("amount", Decimal)]) for name in ("Charge", "Refund"))
ONE = Decimal("1.10")


@pytest.mark.parametrize("returns, value, takes, expected", [
    (Refund, Refund(ONE), Union[Charge, Refund], Refund(ONE)), (Refund, Refund(ONE), Any, Refund(ONE)),
    (List[Refund], [Refund(ONE)], Union[List[Charge], List[Refund]], [Refund(ONE)]),
    (Union[Charge, Refund], Charge(ONE), Union[Refund, Charge], Charge(ONE)),
    (Dict[str, Decimal], {"a": ONE}, dict, {"a": ONE}), (Dict[str, Decimal], {"a": ONE}, Dict[str, Any], {"a": ONE}),
    (Dict[UUID, int], {ID: 1}, dict, {ID: 1}), (Set[UUID], {ID}, Iterable[UUID], {ID}),
    (Tuple[Decimal, None], (ONE, None), list, [ONE, None]), (Any, (1, "a"), Tuple[int, str], (1, "a")),
    (Tuple[str, Decimal], ("1", ONE), List[Union[Decimal, str]], ["1", ONE]), (Decimal, ONE, "Undefined", ONE),
    (Any, ONE, Optional[Decimal], ONE), (dict, {"a": ONE}, Dict[str, Decimal], {"a": ONE})])
def test_chained_results_keep_their_types(memory, returns, value, takes, expected):
    def produce() -> returns:
        return value
    seen = {}
    job = echo_of(memory, takes, seen).submit(memory.task(produce).submit())
    memory.work(until_idle=True)
    assert exact(seen[job.id]) == exact(expected)


def test_chained_random_values_are_unchanged(memory):
    r, seen, sent = random.Random(SEED), {}, []
    for _ in range(100):
        annotation, make, _ = random_kind(r, r.randrange(4))
        echo, value = echo_of(memory, annotation, seen), make(r)
        sent.append((echo.submit(echo.submit(value)), value))
    memory.work(until_idle=True)
    assert [exact(seen[job.id]) for job, _ in sent] == [exact(value) for _, value in sent]


@pytest.mark.parametrize("returns, takes, problem", [
    (Any, Union[Charge, Refund], "several members"), (Union[Charge, Refund], Union[Charge, Refund], "several members"),
    (Union[Charge, Refund], Any, "annotate the parameter"),
    (Refund, Optional[Charge], "expected Charge, not Refund")])
def test_chained_results_never_become_another_class(memory, returns, takes, problem):
    def produce() -> returns:
        return Refund(ONE)
    first = memory.task(produce).submit()
    job = echo_of(memory, takes).submit(first)
    memory.work(until_idle=True)
    for refused in [job, first] if returns == takes else [job]:
        with pytest.raises(dtss.Error, match=problem):
            refused.result()


def test_annotations_apply_to_results_of_remote_tasks(on_file):
    seen, other = {}, dtss.open("jobs.db")
    other.task(name="go")(lambda value: {"amount": "1.10"})
    first = echo_of(on_file, Refund, name="go", remote=True).submit(None)
    other.work(until_idle=True)
    other.close()
    jobs = [echo_of(on_file, takes, seen).submit(first)
            for takes in (Refund, Optional[Refund], Any, "Undefined")]
    on_file.work(until_idle=True)
    assert [seen[job.id] for job in jobs] == [Refund(ONE)] * 4
    assert first.result() == on_file.job(first.id).result() == Refund(ONE)


@pytest.mark.parametrize("mode", ["--threads", "--processes"])
def test_a_job_with_a_new_field_waits_for_a_new_worker(place, on_file, mode):
    place.write("old.py", """
        import dataclasses, typing, dtss
        q = dtss.open("jobs.db")

        @q.task(name="echo0")
        def echo(value: typing.Optional[dataclasses.make_dataclass("Refund", [])]): ...
    """)
    job = echo_of(on_file, Refund).submit(Refund(ONE))
    old = place.begin("-m", "dtss", "work", "old:q", mode, "1")
    place.until(lambda: "Refund has no field amount" in place.dtss("show", str(job.id)))
    old.terminate()
    old.communicate(timeout=30)
    on_file.work(until_idle=True)
    assert job.result(30) == Refund(ONE)


def test_a_worker_without_the_annotation_fails_the_attempt(on_file):
    task = echo_of(on_file, UUID)
    job = task.submit(ID)
    on_file.tasks.clear()
    on_file.task(name=task.name)(lambda value: value)
    on_file.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="needs a parameter of that name with a type annotation"):
        job.result()


def test_long_text_is_measured_as_utf_8(memory):
    job = memory.task(name="twice")(lambda text: 2 * text).submit("\u00e9" * 500000)
    memory.work(until_idle=True)
    assert job.result() == "\u00e9" * 1000000


def test_a_worker_whose_annotation_differs_fails_the_attempt(on_file):
    job = echo_of(on_file, UUID).submit(ID)
    on_file.tasks.clear()
    echo_of(on_file, date)
    on_file.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="argument value does not match its type annotation"):
        job.result()


def test_pydantic_models(place, python_with):
    place.write("models.py", """
        import datetime, typing, dtss, pydantic
        q = dtss.open()

        class Order(pydantic.BaseModel):
            day: datetime.date = pydantic.Field(alias="Day")
            secret: typing.Optional[pydantic.SecretStr] = None

        @q.task
        def first(orders: typing.List[Order]) -> Order:
            return orders[0]

        job = first.submit([Order(Day="2026-01-31")])
        q.work(until_idle=True)
        print(job.info().payload.decode(), repr(job.result()))
        first.submit([Order(Day="2026-01-31", secret="would be masked")])
    """)
    done = subprocess.run([python_with("pydantic"), "models.py"], capture_output=True, text=True, timeout=60)
    assert done.stdout == ('{"orders":[{"Day":"2026-01-31","secret":null}]} '
                           "Order(day=datetime.date(2026, 1, 31), secret=None)\n")
    assert "cannot be converted: it does not match the annotation" in done.stderr


def test_a_proxy_is_named_with_its_class():
    class Lazy:
        __class__ = complex

    with pytest.raises(ValueError, match="Lazy is not a supported type; it is a proxy, so pass the complex itself"):
        dtss._convert.encode(Lazy())
