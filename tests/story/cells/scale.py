# SPDX-License-Identifier: MIT
"""One cell with many clients."""

import http.client
import json

from rig import WAIT_S, Cell, main, same


def a_burst_of_connections_takes_few_rounds():
    """All tasks of a round have the same creation time. Accepting ten connections at a time took seven rounds."""
    cell = Cell(0)
    cell.freeze()
    connections = [http.client.HTTPConnection("127.0.0.1", cell.port, timeout=WAIT_S) for _ in range(300)]
    for connection in connections:
        connection.request("POST", "/api/v2/tasks", json.dumps({"argv": ["true"]}))
    cell.thaw()
    same({connection.getresponse().status for connection in connections}, {201})
    times = {task["created_at"] for task in cell.call("/tasks?limit=1000")["tasks"]}
    assert len(times) <= 2, times


main(globals())
