# SPDX-License-Identifier: MIT
"""The links between cells, and the headers that concern cells."""

import json
import os

import pytest

from cells import Cell, cell_of, deployment
from harness import BUILD, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

LINK = {"Connection": "Upgrade", "Upgrade": "dtss"}


def unreachable(response, *codes):
    same((response.status, response.headers["Dtss-Missing-Cells"]), (503, "1"))
    error = json.loads(response.text)
    same(error["field"], "cell")
    assert error["code"] in codes and error["error"].startswith("cell 1 is unreachable: "), error


@scenario
def a_task_is_reached_through_another_cell():
    a, b = deployment(2, {"far": "1"})
    task = a.submit(queue="far")
    same(cell_of(task), 1)
    response = a.request(f"/tasks/{task}")
    same((response.text, response.headers["Dtss-Missing-Cells"]), (b.request(f"/tasks/{task}").text, None))
    same(a.call(f"/tasks/{task}/hold", {})["state"], "held")
    same(a.call(f"/tasks/{task}/priority", {"priority": -4})["priority"], -4)
    same(a.call(f"/tasks/{task}/timeout", {"timeout_ms": 90000})["timeout_ms"], 90000)
    b.kill()
    unreachable(a.request(f"/tasks/{task}"), "NOT_LEADER")
    unreachable(a.request(f"/tasks/{task}/cancel", {}), "NOT_LEADER")
    same(cell_of(a.submit()), 0)
    until(lambda: "cell 1 is unreachable" in a.process.err.read_text())
    show = a.spawn("show", task)
    until(lambda: "retrying" in show.err.read_text())
    has(show.err.read_text(), "dtss: cell 1 is unreachable: ")
    b.start()
    show.finish()
    until(lambda: "cell 1 is reachable again" in a.process.err.read_text())
    until(lambda: a.request(f"/tasks/{task}").status == 200)
    same(a.call(f"/tasks/{task}")["state"], "held")


@scenario
def the_headers_are_applied_or_rejected():
    a, _ = deployment(2, {"far": "1"})
    a.submit(queue="far")
    same([len(a.call("/tasks", headers={"Dtss-Cell": cell})["tasks"]) for cell in "01"], [0, 1])
    for path, name, value, status, text in (("/tasks", "Dtss-Cell", "7", 404, "cell 7 is not in the cell map"),
                                            ("/tasks", "Dtss-Cell", "256", 400, "a cell number from 0 to 255"),
                                            ("/tasks", "Dtss-Cell", "1x", 400, "a cell number from 0 to 255"),
                                            ("/tasks", "Dtss-Partial", "yes", 400, "0 or 1"),
                                            ("/cluster", "Dtss-Cell", "1", 400, "own cell"),
                                            ("metrics", "Dtss-Cell", "1", 400, "own cell")):
        response = a.request(path, headers={name: value})
        same(response.status, status)
        has(response.text, text)


@scenario
def a_link_needs_the_right_secret():
    alone = Cell(0)
    same(alone.request("/link", headers=LINK, token="dtssc_" + "0" * 64).status, 401)
    a, _ = deployment(2)
    same(a.request("/link", headers=LINK, token="dtssc_" + "0" * 64).status, 401)


@scenario
@pytest.mark.needs("tls")
def the_rights_of_the_caller_travel():
    a, b = deployment(2, {"far": "1"})
    alice, bob = (a.call("/tokens", {"name": name, "role": "submitter"})["token"] for name in ("alice", "bob"))
    task = a.submit(token=alice, queue="far")
    same(a.call(f"/tasks/{task}", token=alice)["owner"], "alice")
    same(a.request(f"/tasks/{task}/cancel", {}, token=bob).status, 404)
    entries = b.call("/audit?action=task", headers={"Dtss-Cell": "1"})["entries"]
    same([(entry["actor"], entry["action"]) for entry in entries], [("alice", "task.submit")])


@scenario
@pytest.mark.needs("tls")
def a_task_uses_all_cells():
    """Only cell 0 has a token file, as after dtss up."""
    a, b = Cell(0, token="the-token-of-cell-0"), Cell(1)
    a.add(b)
    a.dtss("queue", "set", "far", "--cells", "1")
    alice = a.dtss("token", "create", "alice", "--role", "submitter").strip()
    a.agent("near", "--queues", "default")
    b.agent("far", "--queues", "far", token=a.dtss("token", "create", "far", "--role", "worker").strip())
    dtss = BUILD / "dtss"
    for token, outer, inner in (alice, "default", "far"), (a.token, "far", "default"):
        child = dtss, "run", "--queue", inner, "--", "echo", "x"
        same(a.dtss("run", "--queue", outer, "--", *child, token=token), "x\n")
    foreign = a.submit(queue="far")
    has(a.dtss("run", "--", dtss, "logs", foreign, token=alice, status=1), f"no task {foreign}")
    has(a.dtss("run", "--", dtss, "--url", b.url, "ls", token=alice, status=1), "valid only at cell 0")


@scenario
@pytest.mark.needs("tls")
def keys_survive_the_first_token():
    a, _ = deployment(2, {"moved": "1"}, token="the-token-of-both-cells")

    def submit(queue):
        return a.dtss("submit", "--queue", queue, "--key", "k", "--", "true").strip()

    tasks = [submit("default"), submit("moved")]
    a.dtss("cancel", tasks[1])
    a.dtss("queue", "set", "moved", "--cells", "0")
    a.dtss("token", "create", "alice", "--role", "submitter")
    same([submit("default"), submit("moved")], tasks)


@scenario
def cells_use_tls(certificates):
    certs = {"ca": f"{certificates}/ca.pem", "cert": f"{certificates}/good.pem", "key": f"{certificates}/good.key"}
    options = "--tls-cert", certs["cert"], "--tls-key", certs["key"], "--tls-ca", certs["ca"]
    a, b = Cell(0, *options), Cell(1, *options)
    os.environ["DTSS_CA"] = cleanup.ca = certs["ca"]
    wrong_use = certificates / "wrong-use"
    impostor = Cell(2, "--tls-cert", f"{wrong_use}.pem", "--tls-key", f"{wrong_use}.key")
    has(a.dtss("cell", "add", impostor.url, status=1), "not a server certificate")
    a.dtss("cell", "add", b.url)
    a.dtss("queue", "set", "far", "--cells", "1")
    argument = "x" * 100000  # It takes several TLS records.
    task = int(a.dtss("submit", "--queue", "far", "--", "echo", argument))
    same(cell_of(task), 1)
    b.kill()
    b.start()
    same(until(lambda: a.probe(f"/tasks/{task}")[1].get("argv")), ["echo", argument])


@scenario
def a_link_follows_the_leader(database):
    a = Cell(0)
    members = [Cell(1, store=database.url) for _ in range(2)]
    leader = until(lambda: next((member for member in members if member.leads()), None))
    a.dtss("cell", "add", ",".join(member.url for member in members))
    a.dtss("queue", "set", "far", "--cells", "1")
    task = a.submit(queue="far")
    leader.stop()
    until(lambda: a.request(f"/tasks/{task}").status == 200)
