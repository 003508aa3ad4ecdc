# SPDX-License-Identifier: MIT
"""The parameter fields of the task list."""

import pytest

from harness import Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(1800)

ADMIN = "a" * 32


def check_each_field(server, query, token=None):
    """Each field alone, and all together, give that part of the list without the parameter."""
    names = server.call("/openapi.json")["components"]["schemas"]["Task"]["properties"].keys()
    names -= {"payload", "shared_env"}
    whole = server.call(f"/tasks?{query}", token=token)
    assert whole["tasks"]
    for chosen in [[name] for name in names] + [names]:
        tasks = [{name: task[name] for name in chosen if name in task} for task in whole["tasks"]]
        same(server.call(f"/tasks?{query}&fields={','.join(chosen)}", token=token), {**whole, "tasks": tasks})


@scenario
def fields_select_a_part_of_what_the_token_may_read():
    server = Scheduler("memory", token=ADMIN)
    server.call("/tasks", {"handler": "parse", "args": {"secret": 1}, "queue": "own"})
    request = {"worker": "w", "handlers": ["parse"], "queues": ["own"], "wait_ms": 9000}
    lease, = server.call("/leases", request)["leases"]
    server.call(f"/leases/{lease['lease']}/fail", {"error": "bad row"})
    server.submit(queue="own", env={"A": "secret"}, after=["any:1"], hold=True, array="1-3")
    server.submit(queue="other", not_before="+1h", labels={"a": "b"})
    reader = server.dtss("token", "create", "--role", "reader", "--queue", "own", "viewer").strip()
    for query, token in ("limit=9", None), ("limit=1", None), ("limit=9", reader):
        check_each_field(server, query, token)
    has(server.request("/tasks?fields=env,args_preview").text, "secret")
    assert "secret" not in server.request("/tasks?fields=env,args_preview", token=reader).text


@scenario
def unknown_fields_are_rejected():
    server = Scheduler("memory")
    for names in "nam", "names", "id,,state", "id,", "tasks", "fence", "id,payload", "shared_env", "id&fields=state":
        status, error = server.probe(f"/tasks?fields={names}")
        same((names, status, error["field"]), (names, 400, "fields"))
    has(server.probe("/tasks?fields=id,nam,state")[1]["error"], '"nam"')


@scenario
def fields_apply_to_all_cells():
    first, second = (Scheduler(f"sqlite:{number}.db", "", "--cell", number) for number in (0, 1))
    first.dtss("cell", "add", second.url)
    for number in 0, 1:
        first.dtss("queue", "set", f"q{number}", "--cells", number)
        first.submit(queue=f"q{number}", hold=True)
    until(lambda: len(first.probe("/tasks")[1].get("tasks", ())) == 2, "both cells respond")
    same([task["id"] >> 40 for task in first.call("/tasks?fields=id")["tasks"]], [0, 1])
    for query in "limit=9", "cursor=start&limit=1":
        check_each_field(first, query)
