# SPDX-License-Identifier: MIT
"""The metadata that concerns cells."""

import pytest

from harness import same, scenario
from stubs import Server, fails

pytestmark = pytest.mark.time_limit(720)


@scenario
def grpc_calls_reach_other_cells():
    a, b = Server(), Server("sqlite:b.db", "cell = 1\n")
    a.dtss("cell", "add", b.url)
    a.dtss("queue", "set", "far", "--cells", "1")
    api = a.stub()
    task = api.Submit(tasks=[{"argv": ["true"], "queue": "far"}]).tasks[0].id
    same((task >> 40, api.Get(id=task).id), (1, task))
    same([len(api.List(metadata={"dtss-cell": cell}).tasks) for cell in "01"], [0, 1])
    fails("INVALID_ARGUMENT", "0 or 1", api.List, metadata={"dtss-partial": "yes"})
    b.kill()
    error = fails("UNAVAILABLE", "cell 1 is unreachable", api.Get, id=task)
    same(dict(error.trailing_metadata())["dtss-missing-cells"], "1")
    fails("UNAVAILABLE", "cell 1", api.List)
    call = api.List.future(metadata={"dtss-partial": "1"})
    same((len(call.result().tasks), dict(call.trailing_metadata())["dtss-missing-cells"]), (0, "1"))
