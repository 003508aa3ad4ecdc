# SPDX-License-Identifier: MIT
"""One cell with many clients."""

import pytest

from cells import Cell
from harness import same, scenario, send

pytestmark = pytest.mark.time_limit(720)


@scenario
def a_burst_of_connections_takes_few_rounds():
    """All tasks of a round have the same creation time. Accepting ten connections at a time took seven rounds."""
    cell = Cell(0)
    cell.freeze()
    connections = [send("POST", f"{cell.url}/api/v2/tasks", {"argv": ["true"]}) for _ in range(300)]
    cell.thaw()
    same({connection.getresponse().status for connection in connections}, {201})
    times = {task["created_at"] for task in cell.call("/tasks?limit=1000")["tasks"]}
    assert len(times) <= 2, times
