# SPDX-License-Identifier: MIT
"""Lists that cover several cells."""

import pytest

from harness import same, scenario, until
from stubs import Server

pytestmark = pytest.mark.time_limit(720)


@scenario
def grpc_lists_cover_all_cells():
    a, b = Server(), Server("sqlite:b.db", "cell = 1\n")
    a.dtss("cell", "add", b.url)
    a.dtss("queue", "set", "far", "--cells", "1")
    api = a.stub()
    ids = [api.Submit(tasks=[{"argv": ["x" * 200000], "queue": queue, "hold": True}]).tasks[0].id
           for queue in ["far", "near"] * 10]
    first = api.List(cursor="start")  # The size limit ends this page.
    second = api.List(cursor=first.cursor)
    same(([task.id for task in first.tasks], first.next), (ids[:15], 0))
    same(([task.id for task in second.tasks], second.cursor, second.next), (ids[15:], "", 0))
    first = api.List()
    same([task.id for task in [*first.tasks, *api.List(after=first.next).tasks]], sorted(ids))
    b.agent("w")
    same([(worker.name, worker.cell) for worker in until(lambda: api.ListWorkers().workers)], [("w", 1)])
