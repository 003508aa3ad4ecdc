# SPDX-License-Identifier: MIT
"""
A call through a queue gets the same value as a direct call, or else a warning or an error. A value that nothing makes
lossy must arrive without either.

Usage: values_property.py PYDANTIC_MODULE SEED EXAMPLES
"""
import dataclasses
import enum
import importlib
import logging.handlers
import sys
import warnings
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any, Dict, FrozenSet, List, NamedTuple, Optional, Set, Tuple, Union
from uuid import UUID, uuid4

from hypothesis import HealthCheck, Phase, given, seed, settings, strategies as st

import dtss

pydantic = importlib.import_module(sys.argv[1])
logged = logging.handlers.BufferingHandler(10 ** 6)
V1 = pydantic.VERSION.startswith("1.")
Color = enum.Enum("Color", {"RED": "red", "BLUE": 2})
Status = enum.Enum("Status", {"NEW": "new", "BOND": "007"}, type=str)
SUBJECTS = {"argument": "receive: argument parameter", "step": "step produce: the result"}  # of the warnings
Level = enum.IntEnum("Level", "LOW HIGH")


class Kind(NamedTuple):
    annotation: Any
    values: Any
    safe: bool = True  # Neither a warning nor an error is acceptable.


TEXT = Kind(str, st.sampled_from(["007", "new", "2026-01-31", "", "null", 'é"\r\t\r']))
DECIMAL = Kind(Decimal, st.sampled_from(["7", "19.99", "-0.5"]).map(Decimal))
KEYS = [TEXT, Kind(int, st.integers(-2 ** 62, 2 ** 62)), Kind(Status, st.sampled_from(Status))]
LEAVES = KEYS + [DECIMAL, Kind(bool, st.booleans()), Kind(float, st.sampled_from([0.1, 2.0, -1e300])),
                 Kind(UUID, st.uuids()), Kind(date, st.dates()), Kind(Color, st.sampled_from(Color)),
                 Kind(datetime, st.datetimes(timezones=st.just(timezone.utc))), Kind(Level, st.sampled_from(Level))]


def union(a, b):
    return Kind(Union[a.annotation, b.annotation], a.values | b.values, False)


def model(a, b, feature):
    field = {"alias": {"alias": "B"}, "excluded": {"exclude": True}, "written alias": {"serialization_alias": "B"}}
    if feature == "secret":
        b = Kind(pydantic.SecretStr, TEXT.values.map(pydantic.SecretStr))
    made = type("Model", (pydantic.BaseModel,), {
        "__module__": __name__, "__annotations__": {"a": a.annotation, "b": Optional[b.annotation], "id": UUID},
        "b": pydantic.Field(None, **field.get(feature, {})), "id": pydantic.Field(default_factory=uuid4),
        "_note": pydantic.PrivateAttr(0)})

    def build(fields):
        value = made(**fields)
        value._note = int(feature == "private")
        return value
    fields = st.fixed_dictionaries({"a": a.values}, optional={"B" if feature == "alias" else "b": b.values | st.none()})
    return Kind(made, fields.map(build), a.safe and b.safe and feature in ("plain", "alias"))


@st.composite
def kinds(draw, depth=3):
    form = draw(st.sampled_from("leaf model model union record list tuple dict set optional".split()))
    if depth == 0 or form == "leaf":
        return draw(st.sampled_from(LEAVES) | st.just(union(DECIMAL, TEXT)))
    if form == "set":
        a = draw(st.sampled_from(LEAVES))
        return draw(st.sampled_from([Kind(Set[a.annotation], st.sets(a.values, max_size=3)),
                                     Kind(FrozenSet[a.annotation], st.frozensets(a.values, max_size=3))]))
    a, b, key = draw(kinds(depth - 1)), draw(kinds(depth // 2)), draw(st.sampled_from(KEYS))
    if form == "model":
        return model(a, b, draw(st.sampled_from(["plain", "alias"])
                                | st.sampled_from(["excluded", "written alias", "secret", "private"])))
    if form == "record":
        record = dataclasses.make_dataclass("Record", [("a", a.annotation), ("b", b.annotation)])
        return Kind(record, st.builds(record, a.values, b.values), a.safe and b.safe)
    return {"union": union(a, b), "list": Kind(List[a.annotation], st.lists(a.values, max_size=2), a.safe),
            "tuple": Kind(Tuple[a.annotation, b.annotation], st.tuples(a.values, b.values), a.safe and b.safe),
            "dict": Kind(Dict[key.annotation, a.annotation], st.dictionaries(key.values, a.values, max_size=2), a.safe),
            "optional": Kind(Optional[a.annotation], a.values | st.none(), a.safe)}[form]


def observe(value):
    """Describe all that a function can see, without using the package's own comparison."""
    if isinstance(value, pydantic.BaseModel):
        seen = [dict(value), value.__fields_set__ if V1 else value.model_fields_set, value._note]
    elif dataclasses.is_dataclass(value):
        seen = [value.a, value.b]
    elif isinstance(value, pydantic.SecretStr):
        seen = [value.get_secret_value()]
    elif isinstance(value, (set, frozenset)):
        seen = sorted(value, key=str)
    elif isinstance(value, (list, tuple, dict)):
        seen = value.items() if isinstance(value, dict) else value
    else:
        return f"{type(value).__name__} {value}"
    return [type(value).__name__, *map(observe, seen)]


@seed(int(sys.argv[2]))
@settings(max_examples=int(sys.argv[3]), deadline=None, database=None, suppress_health_check=list(HealthCheck),
          phases=[Phase.generate], report_multiple_bugs=False)
@given(st.data())
def same_value_or_report(data):
    logged.buffer.clear()
    kind, q = data.draw(kinds()), dtss.open()
    value = data.draw(kind.values)

    @q.task
    def receive(parameter: kind.annotation):
        return observe(parameter)

    @q.task
    def produce() -> kind.annotation:
        return value

    untyped, step = q.task(name="untyped")(lambda parameter: observe(parameter)), q.step(produce.function)
    first = produce.submit()
    jobs = {"result": (first, kind.safe), "dependent": (receive.submit(first), kind.safe),
            "dependent without annotation": (untyped.submit(first), kind.safe),
            "step": (q.task(name="step")(lambda: observe(step())).submit(), kind.safe)}
    try:
        jobs["argument"] = receive.submit(value), True
    except dtss.Error as error:
        assert not kind.safe and "argument parameter" in str(error), error
    try:
        q.work(until_idle=True)
        for path, (job, must_arrive) in jobs.items():
            try:
                seen = observe(job.result()) if job is first else job.result()
            except dtss.Error as error:
                assert not must_arrive, f"{path}: {error}"
            else:
                warned = any(SUBJECTS.get(path, "the result of") in record.getMessage() for record in logged.buffer
                             if record.levelno == logging.WARNING)
                assert warned or seen == receive(value), f"changed value: {path}: {receive(value)} became {seen}"
        assert not (kind.safe and logged.buffer), logged.buffer[0].getMessage()
    finally:
        q.close()


if __name__ == "__main__":
    logging.getLogger().addHandler(logged)
    logging.captureWarnings(True)
    warnings.simplefilter("ignore")
    warnings.filterwarnings("always", category=RuntimeWarning)
    same_value_or_report()
