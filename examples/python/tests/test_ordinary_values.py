# SPDX-License-Identifier: MIT
"""Values that fit their annotations arrive without a warning. make check-values runs this on other Pythons."""
import collections
import dataclasses
import inspect
import json
import math
from decimal import Decimal
from pathlib import Path, PurePosixPath
from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Union

import pytest

import dtss
from test_convert import echo_of, exact
from test_values import Status, finish, foreign, returning

Score = dataclasses.make_dataclass("Score", [("value", float), ("file", Union[str, Path], "a")])
Hooked = dataclasses.make_dataclass("Hooked", [("hook", Optional[Callable[[int], int]], None)])


@pytest.fixture
def quiet(caplog, recwarn):
    yield
    assert not caplog.get_records("call") and not [each for each in recwarn if each.category is RuntimeWarning]


def arrivals(q, annotation, value):
    """Return what the value becomes as an argument, a result, the argument of a dependent and the result of a step."""
    seen, produce = {}, returning(q, annotation, value)
    echo, step, first = echo_of(q, annotation, seen), q.step(produce.function), produce.submit()
    jobs = [echo.submit(value), echo.submit(first), q.task(name="stepping")(lambda: seen.update(step=step())).submit()]
    for job in jobs:
        finish(job)
    return [first.result(), *seen.values()]


@pytest.mark.parametrize("annotation, value", [
    (float, math.nan), (Optional[float], math.inf), (Dict[str, List[float]], {"a": [1.5, -math.inf]}),
    (Score, Score(math.nan)), (Union[float, str], "NaN"), (str, "Infinity"), (Path, Path("/a/b")),
    (List[PurePosixPath], [PurePosixPath("a")]), (Hooked, Hooked())])
def test_special_floats_and_paths_arrive_unchanged(memory, quiet, annotation, value):
    assert exact(arrivals(memory, annotation, value)) == exact([value] * 4)


@pytest.mark.parametrize("annotation, value, expected", [
    (str, Path("a"), "a"), (dict, collections.Counter("a"), {"a": 1}), (str, Status.PAID, "paid"),
    (Dict[str, List[Decimal]], collections.defaultdict(list, a=[Decimal(1)]), {"a": [Decimal(1)]}),
    (Sequence[int], (1, 2), [1, 2]), (Set[str], {Status.PAID}, {"paid"}), (Any, Status.PAID, "paid"),
    (Any, collections.OrderedDict(a=1), {"a": 1}), (Union[str, Path], Path("a"), "a")])
def test_a_value_becomes_the_annotated_type_without_a_warning(memory, quiet, annotation, value, expected):
    assert exact(arrivals(memory, annotation, value)) == exact([expected] * 4)


@pytest.mark.parametrize("annotation, value, expected", [
    (inspect.Signature.empty, (1, "a"), [1, "a"]), (Any, [(), (1, (2,))], [[], [1, [2]]]),
    (dict, {"shape": (2, 3)}, {"shape": [2, 3]}), (list, [(1, "row")], [[1, "row"]])])
def test_a_returned_tuple_becomes_a_list_without_a_warning(memory, quiet, annotation, value, expected):
    first = returning(memory, annotation, value).submit()
    assert finish(memory.task(name="untyped")(lambda got: repr(got)).submit(first)) == repr(expected)
    del memory.tasks[first.info().name]
    assert exact(first.result()) == exact(memory.job(first.id).result()) == exact(expected)


def test_a_model_with_a_decimal_causes_no_warning(memory, quiet, pydantic):
    Price = pydantic.create_model("Price", amount=(Decimal, ...))
    assert arrivals(memory, Price, Price(amount="19.90")) == [Price(amount="19.90")] * 4


def test_a_model_keeps_nan(memory, quiet, pydantic):
    Model = pydantic.create_model("Model", mean=(Optional[float], ...), limits=(List[float], ...))
    for got in arrivals(memory, Model, Model(mean=math.nan, limits=[1, math.inf])):
        assert math.isnan(got.mean) and got.limits == [1, math.inf]


def test_other_programs_see_and_send_the_strings_of_protobuf(on_file, quiet):
    echo, values = echo_of(on_file, List[float]), [math.nan, math.inf, -math.inf]
    job = echo.submit(values)
    assert job.info().payload == b'{"value":["NaN","Infinity","-Infinity"]}'
    assert exact(finish(foreign(on_file, "echo0(value)", job.info().payload))) == exact(values)
    assert on_file.job(job.id, raw=True).result() == b'["NaN","Infinity","-Infinity"] \t'


def test_a_remote_task_returns_infinity_but_gets_no_such_default(on_file, quiet):
    other = dtss.open(on_file.path)
    other.task(name="go")(lambda value: "Infinity")

    @on_file.task(name="go", remote=True)
    def go(value: int, limit: float = math.inf) -> float: ...

    job = go.submit(1)
    other.work(until_idle=True)
    other.close()
    assert job.result() == math.inf and "Infinity" not in json.dumps(job.info().headers)
