# SPDX-License-Identifier: MIT
"""Two cells of different releases. Clients talk to the entry cell, and the queue "far" is in the home cell."""
import json
import os
import sys
from pathlib import Path
from typing import NamedTuple

import pytest
from harness import Scheduler, until
from ledgers import SCRIPT, Commands, Program, runs
from releases import BUILDS, OLD


class Cells(NamedTuple):
    entry: Scheduler
    home: Scheduler


@pytest.fixture(params=["old-to-new", "new-to-old"])
def cells(request, site):
    """The entry is cell 0, which also keeps the map."""
    entry, home = (Scheduler(f"sqlite:{cell}.db", "", "--open-loopback", "--cell", cell, site=site,
                             program=BUILDS[release] / "dtssd")
                   for cell, release in enumerate(request.param.split("-to-")))
    admin = Commands(site, entry.program.parent, "--url", entry.url)
    admin.dtss("cell", "add", home.url)
    admin.dtss("queue", "set", "far", "--cells", 1)
    admin.dtss("queue", "set", "near", "--cells", 0)
    for cell in entry, home:
        until(lambda: has_the_map(cell), "both cells have the map")
    return Cells(entry, home)


def has_the_map(scheduler):
    report = scheduler.probe("/cells")[1]
    return [cell.get("version") for cell in report.get("cells", ())] == [report.get("version")] * 2


def assert_ran(site, *names):
    """Only a schedule may have run more than once."""
    assert list(runs(site)) == [*names, "scheduled"] and all(runs(site)[name] == 1 for name in names)


@pytest.mark.parametrize("cli", BUILDS)
def test_commands_reach_the_other_cell_over_http(site, cells, cli):
    entry, home = cells
    home.agent("agent", "--slots", 2, program=OLD / "dtss-agent")
    commands = Commands(site, BUILDS[cli], "--url", entry.url)

    first = commands.submit("long", "--queue", "far", "--key", "k")
    second, cancelled = (commands.submit(name, "--queue", "far", "--after", first) for name in ("second", "cancelled"))
    near = commands.submit("near", "--queue", "near")
    assert [task >> 40 for task in (first, second, near)] == [1, 1, 0]
    assert commands.submit("long", "--queue", "far", "--key", "k") == first
    assert json.loads(commands.dtss("show", "--json", second))["state"] == "blocked"
    for cell in entry, home:
        assert cell.call(f"/tasks/{near}")["queue"] == "near"
        assert {task["id"] for task in cell.call("/tasks")["tasks"]} == {first, second, cancelled, near}
    assert commands.dtss("ls", "--queue", "far", "--columns", "id").split() == [str(first), str(second), str(cancelled)]

    commands.dtss("cancel", cancelled)
    site.write("gate", "")
    assert commands.result(second) == "second"
    assert "succeeded" in commands.dtss("show", second)

    commands.dtss("schedule", "add", "often", "--every", "1s", "--queue", "far", "--cwd", site.path, "--",
                  "sh", "-c", SCRIPT, "scheduled")
    assert "often" in commands.dtss("schedule", "ls")
    until(lambda: runs(site)["scheduled"], "the schedule's task runs")
    commands.dtss("schedule", "rm", "often")
    assert home.call("/schedules")["schedules"] == []
    assert_ran(site, "long", "second")


@pytest.mark.parametrize("client", BUILDS)
def test_python_reaches_the_other_cell_over_a_link(site, cells, client):
    Program(site, "python", OLD, cells.home.link, "far", threads=2)
    path = f"{BUILDS[client] / 'python'}:{os.environ['PYTHONPATH']}"
    site.spawn(sys.executable, "-B", Path(__file__).with_name("across_cells.py"), cells.entry.link,
               env={"PYTHONPATH": path}).finish()
    assert_ran(site, "long", "second")


@pytest.mark.parametrize("language", ["go", "c"])
def test_old_programs_get_a_result_from_the_other_cell(site, cells, language):
    Program(site, language, OLD, cells.home.link, "far", threads=1)
    client = Program(site, language, OLD, cells.entry.link, "far", threads=0)
    job = client.submit("job")
    assert job >> 40 == 1 and client.result(job) == "job"
    assert site.read("runs") == "job\n"
