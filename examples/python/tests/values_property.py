# SPDX-License-Identifier: MIT
"""
A value that passes through a queue arrives equal, or there is an error. There is never a warning. A value that nothing
makes lossy must arrive wherever an annotation names its type.

Usage: values_property.py PYDANTIC_MODULE SEED EXAMPLES
"""
import collections
import dataclasses
import enum
import importlib.util
import logging.handlers
import sys
import warnings
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Dict, FrozenSet, List, NamedTuple, Optional, Set, Tuple, Union
from uuid import UUID, uuid4

from hypothesis import HealthCheck, Phase, given, seed, settings, strategies as st

import dtss

pydantic = importlib.import_module(sys.argv[1])
logged = logging.handlers.BufferingHandler(10 ** 6)
V1 = pydantic.VERSION.startswith("1.")
Color = enum.Enum("Color", {"RED": "red", "BLUE": 2})
Status = enum.Enum("Status", {"NEW": "new", "BOND": "007"}, type=str)
Level = enum.IntEnum("Level", "LOW HIGH")


class Kind(NamedTuple):
    annotation: Any
    values: Any
    safe: bool = True  # With its annotation, an error is not acceptable.
    fits_models: bool = True  # Each version of Pydantic accepts it as a field.


TEXT = Kind(str, st.sampled_from(["007", "new", "2026-01-31", "", "null", 'é"\r\t\r']))
DECIMAL = Kind(Decimal, st.sampled_from(["7", "19.99", "-0.5"]).map(Decimal))
KEYS = [TEXT, Kind(int, st.integers(-2 ** 62, 2 ** 62)), Kind(Status, st.sampled_from(Status))]
LEAVES = KEYS + [DECIMAL, Kind(bool, st.booleans()), Kind(float, st.sampled_from([0.1, 2.0, -1e300])),
                 Kind(UUID, st.uuids()), Kind(date, st.dates()), Kind(Color, st.sampled_from(Color)),
                 Kind(datetime, st.datetimes(timezones=st.just(timezone.utc))), Kind(Level, st.sampled_from(Level)),
                 Kind(timedelta, st.sampled_from([timedelta(0), timedelta(days=-1, seconds=5)]))]
Point = collections.namedtuple("Point", "x y")
OTHERS = [Kind(float, st.sampled_from([float("nan"), float("-inf")])), Kind(Path, st.just(Path("a/b"))),
          Kind(Point, st.builds(Point, st.integers(0, 9), DECIMAL.values | TEXT.values), False, False),
          Kind(complex, st.just(1j), False, False), Kind(dict, st.just({1: "a", "b": date.min}), False),
          Kind(Any, st.one_of([kind.values for kind in LEAVES]), False)]
if importlib.util.find_spec("zoneinfo"):
    ZONES = st.sampled_from(["Europe/Berlin", "Europe/London"]).map(importlib.import_module("zoneinfo").ZoneInfo)
    OTHERS += [Kind(datetime, st.datetimes(datetime(2000, 1, 1), datetime(2040, 1, 1), timezones=ZONES))] * 2
    OTHERS += [Kind(time, st.times(timezones=ZONES), False)]


def union(a, b):
    return Kind(Union[a.annotation, b.annotation], a.values | b.values, False)


def model(a, b, feature):
    field = {"alias": {"alias": "B"}, "excluded": {"exclude": True}, "written alias": {"serialization_alias": "B"}}
    if feature == "secret":
        b = Kind(pydantic.SecretStr, TEXT.values.map(pydantic.SecretStr))
    made = type("Excluding" if feature == "excluded" else "Model", (pydantic.BaseModel,), {
        "__module__": __name__, "__annotations__": {"a": a.annotation, "b": Optional[b.annotation], "id": UUID},
        "b": pydantic.Field(None, **field.get(feature, {})), "id": pydantic.Field(default_factory=uuid4),
        "_note": pydantic.PrivateAttr(0)})

    def build(fields):
        value = made(**fields)
        value._note = int(feature == "private")
        return value
    fields = st.fixed_dictionaries({"a": a.values}, optional={"B" if feature == "alias" else "b": b.values | st.none()})
    return Kind(made, fields.map(build), a.safe and b.safe and feature in ("plain", "alias", "private"))


@st.composite
def kinds(draw, depth=3):
    form = draw(st.sampled_from("leaf model model union record list tuple dict set optional".split()))
    if depth == 0 or form == "leaf":
        return draw(st.sampled_from(LEAVES) | st.sampled_from([union(DECIMAL, TEXT), *OTHERS]))
    if form == "set":
        a = draw(st.sampled_from(LEAVES))
        return draw(st.sampled_from([Kind(Set[a.annotation], st.sets(a.values, max_size=3)),
                                     Kind(FrozenSet[a.annotation], st.frozensets(a.values, max_size=3))]))
    a, b, key = draw(kinds(depth - 1)), draw(kinds(depth // 2)), draw(st.sampled_from(KEYS))
    if form == "model" and a.fits_models and b.fits_models:
        return model(a, b, draw(st.sampled_from(["plain", "alias"])
                                | st.sampled_from(["excluded", "written alias", "secret", "private"])))
    record = dataclasses.make_dataclass("Record", [("a", a.annotation), ("b", b.annotation)])
    row = Kind(record, st.builds(record, a.values, b.values), a.safe and b.safe)
    made = {"model": row, "record": row, "union": union(a, b),
            "list": Kind(List[a.annotation], st.lists(a.values, max_size=2), a.safe),
            "tuple": Kind(Tuple[a.annotation, b.annotation], st.tuples(a.values, b.values), a.safe and b.safe),
            "dict": Kind(Dict[key.annotation, a.annotation], st.dictionaries(key.values, a.values, max_size=2), a.safe),
            "optional": Kind(Optional[a.annotation], a.values | st.none(), a.safe)}[form]
    return made._replace(fits_models=a.fits_models and b.fits_models)


def observe(value, is_typed):
    """
    Describe what must stay the same, without using the package's own comparison. Without a safe annotation, the value
    may become an equal one of another type: a tuple a list, and a number or an enum of JSON's types its value.
    """
    name = type(value).__name__
    if isinstance(value, pydantic.BaseModel):
        given = value.__fields_set__ if V1 else value.model_fields_set
        seen = [dict(value), given - {"b"} if name == "Excluding" else given]
    elif dataclasses.is_dataclass(value):
        seen = [value.a, value.b]
    elif isinstance(value, pydantic.SecretStr):
        seen = [value.get_secret_value()]
    elif isinstance(value, (set, frozenset)):
        return [name if is_typed else "set", *sorted((observe(item, is_typed) for item in value), key=repr)]
    elif isinstance(value, (list, tuple, dict)):
        name = "list" if name == "tuple" and not is_typed else name
        seen = value.items() if isinstance(value, dict) else value
    elif isinstance(value, (datetime, time)):
        return [name, value.isoformat(), getattr(value.tzinfo, "key", "")]
    elif isinstance(value, (int, float, Decimal)) and not is_typed:
        return ["number", str(Decimal(str(value + 0)).normalize())]
    elif isinstance(value, str) and not is_typed:
        return ["str", getattr(value, "value", value)]
    else:
        return [name, str(value)]
    return [name, *(observe(item, is_typed) for item in seen)]


@seed(int(sys.argv[2]))
@settings(max_examples=int(sys.argv[3]), deadline=None, database=None, suppress_health_check=list(HealthCheck),
          phases=[Phase.generate], report_multiple_bugs=False)
@given(st.data())
def equal_value_or_error(data):
    kind, q = data.draw(kinds()), dtss.open()
    value, arrived, jobs = data.draw(kind.values), {}, {}

    def typed_producer() -> kind.annotation:
        return value

    def typed_consumer(parameter: kind.annotation):
        arrived[dtss.current().job] = parameter

    producers = {True: q.task(typed_producer), False: q.task(name="producer")(lambda: value)}
    consumers = {True: q.task(typed_consumer),
                 False: q.task(name="consumer")(lambda parameter: typed_consumer(parameter))}
    for is_typed, producer in producers.items():
        step, first = q.step(name=f"step{is_typed}")(producer.function), producer.submit()
        jobs["result", is_typed] = first
        jobs["step", is_typed] = q.task(name=f"stepping{is_typed}")(lambda step=step: typed_consumer(step())).submit()
        for consumer in consumers.values():
            jobs[f"input of {consumer.name}", is_typed] = consumer.submit(first)
        try:
            jobs["argument", is_typed] = consumers[is_typed].submit(value)
        except dtss.Error as error:
            assert not (kind.safe and is_typed) and "argument parameter" in str(error), error
    try:
        q.work(until_idle=True)
        for (path, is_typed), job in jobs.items():
            must_arrive = path == "argument" or (kind.safe and (is_typed or "typed_consumer" in path))
            assert path != "result" or job.state == "succeeded"
            try:
                result = job.result()
            except dtss.Error as error:
                assert not must_arrive, f"{path}: {value!r}: {error}"
            else:
                got, is_exact = result if path == "result" else arrived[job.id], kind.safe and is_typed
                assert observe(got, is_exact) == observe(value, is_exact), f"{path}: {value!r} became {got!r}"
            assert not job.info().warnings
        assert not [record.getMessage() for record in logged.buffer if record.levelno == logging.WARNING]
    finally:
        logged.buffer.clear()
        q.close()


if __name__ == "__main__":
    logging.getLogger().addHandler(logged)
    logging.captureWarnings(True)
    warnings.simplefilter("ignore")
    warnings.filterwarnings("always", category=RuntimeWarning)
    equal_value_or_error()
