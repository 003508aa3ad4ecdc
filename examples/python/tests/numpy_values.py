# SPDX-License-Identifier: MIT
"""Tests that need numpy. make check-values runs them."""
import math
from typing import Any, Dict, List

import numpy as np
import pytest

import dtss
from test_convert import echo_of, exact
from test_ordinary_values import Score, arrivals, quiet  # noqa: F401
from test_values import finish, returning


@pytest.mark.usefixtures("quiet")
@pytest.mark.parametrize("annotation, value, expected", [
    (int, np.int64(5), 5), (float, np.float32(0.5), 0.5), (float, np.float64(0.1), 0.1), (bool, np.bool_(1), True),
    (float, np.float32("nan"), math.nan), (np.int64, np.int64(5), 5), (Score, Score(np.float32(2)), Score(2.0)),
    (Any, {"sum": np.uint8(1), "names": [np.str_("a")]}, {"sum": 1, "names": ["a"]}),
    (Dict[int, List[float]], {np.int32(1): [np.float64(1)]}, {1: [1.0]})])
def test_scalars_arrive_as_python_values(memory, annotation, value, expected):
    assert exact(arrivals(memory, annotation, value)) == exact([expected] * 4)


@pytest.mark.usefixtures("quiet")
def test_a_scalar_needs_no_annotation_and_is_valid_progress(memory):
    task = memory.task(name="twice")(lambda n: dtss.progress(np.int64(0), np.float32(3)) or np.int64(2 * n))
    assert exact(finish(task.submit(task.submit(np.int64(2))))) == exact(8)


def test_ordinary_jobs_print_no_warning(place):
    place.write("app.py", """
        import dtss, numpy
        q = dtss.open("jobs.db")

        @q.task
        def total(rows: list, column: int) -> int:
            return numpy.array(rows)[:, column].sum()

        @q.task
        def mean(values: list) -> float:
            return numpy.array(values, dtype=numpy.float32).mean()

        @q.task
        def describe(rows):
            table = numpy.array(rows)
            return table.shape, table.max()

        @q.task
        def report(count: int, average: float) -> str:
            return f"{count} {average}"
    """)
    program = place.begin("-c", """if True:
        from app import *
        rows = [[1, 2], [3, 4]]
        jobs = [total.submit(rows, 1), mean.submit([1, 2]), mean.submit([1, None]), describe.submit(rows)]
        jobs.append(report.submit(jobs[0], jobs[2]))
        q.work(processes=1, until_idle=True)
        print([job.result() for job in jobs])
    """)
    assert program.communicate(timeout=60) == ("[6, 1.5, nan, [[2, 2], 4], '6 nan']\n", "")


def test_an_array_gets_an_error_with_the_remedy(memory):
    with pytest.raises(dtss.Error, match=r"ndarray is not a supported type; use its \.tolist\(\)"):
        echo_of(memory, np.ndarray).submit(np.zeros(2))
    with pytest.raises(dtss.Error, match=r"has succeeded, but .* use its \.tolist\(\)"):
        finish(returning(memory, Any, {"a": np.zeros(2)}).submit())


def test_a_registered_scalar_keeps_its_conversion(memory):
    dtss.register_type(np.int16, str, np.int16)
    assert exact(arrivals(memory, np.int16, np.int16(7))) == exact([np.int16(7)] * 4)


def test_children_draw_different_but_reproducible_numbers(place):
    place.write("app.py", """
        import dtss, numpy
        q = dtss.open("jobs.db")
        numpy.random.seed(1)
        draw = q.task(name="draw")(lambda: numpy.random.random())
    """)
    first, second = map(str.split, place.run("""
        for _ in range(2):
            jobs = draw.submit_many([()] * 3)
            q.work(processes=1, max_jobs=1, until_idle=True)
            print(*jobs.results())
    """).splitlines())
    assert first == second and len(set(first)) == 3 and float(first[0]) == np.random.RandomState(1).random()
