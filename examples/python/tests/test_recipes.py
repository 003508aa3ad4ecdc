# SPDX-License-Identifier: MIT
"""Runs the recipes of the guide's tables for Celery, RQ, huey and dramatiq."""
import re
import sys
from datetime import datetime
from pathlib import Path

import pytest

GUIDE = (Path(__file__).parents[3] / "man/guide/migrating.md").read_text()


def section(tool):
    return GUIDE.split(f"\n## {tool}\n")[1].split("\n## ")[0]


def recipe(tool, left):
    """Return the first code span in the right cell of a row."""
    return re.search(rf"^\| {re.escape(left)} \| .*?`(.*?)`", section(tool), re.M)[1]


@pytest.mark.parametrize("tool, left", [("Celery", "`app.control.ping()`"), ("RQ", "`Worker.all()`")])
def test_the_health_check_is_true_only_while_a_worker_runs(place, on_file, tool, left):
    def is_healthy():
        return bool(eval(recipe(tool, left), {"q": on_file}))

    assert not is_healthy()
    worker = place.spawn(sys.executable, "-m", "dtss", "work", "app:q")
    place.until(is_healthy)
    worker.terminate()
    place.until(lambda: [each.state for each in on_file.workers()] == ["offline"])
    assert not is_healthy()


def test_the_first_sunday_is_one_day_of_each_month(place):
    expression = re.search(r'`"([^"]*Sun#1)"`', section("Celery"))[1]
    out = place.spawn("dtss", "cron", "next", expression, "--tz", "UTC").finish()[0]
    days = [datetime.fromisoformat(day) for day in re.findall(r"\d{4}-\d\d-\d\d", out)]
    assert len({(day.year, day.month) for day in days}) == len(days) > 1
    assert all(day.isoweekday() == 7 and day.day <= 7 for day in days)
