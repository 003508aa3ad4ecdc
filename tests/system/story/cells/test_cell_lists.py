# SPDX-License-Identifier: MIT
"""Lists, statistics and bulk actions that cover several cells, through HTTP and the command line."""

import json
from pathlib import Path

import pytest

from cells import Cell, cell_of, deployment
from harness import has, same, scenario, until

pytestmark = pytest.mark.time_limit(720)

PARTIAL = {"Dtss-Partial": "1"}


def spread(count=3, tasks=9, **task):
    """Returns the cells, and tasks that were submitted to them in turn."""
    cells = deployment(count, {"default": ",".join(map(str, range(count)))})
    ids = [cells[i % count].submit(name=f"t{i}", **task) for i in range(tasks)]
    same([cell_of(one) for one in ids], [i % count for i in range(tasks)])
    return cells, ids


def listed(output):
    return [int(line.split("\t")[0]) for line in output.splitlines()]


def pages(cell, path, member):
    """Follows cursor or next to the end."""
    found, position = [], ""
    while True:
        page = cell.call(path.replace("&cursor=start", "") + position if position else path)
        found += page[member]
        if not page.get("cursor") and not page.get("next"):
            return found
        position = f"&cursor={page['cursor']}" if "cursor" in page else f"&after={page['next']}"


@scenario
def lists_cover_all_cells():
    (a, b, c), ids = spread()
    for cell in a, c:
        same(listed(cell.dtss("ls")), ids)
        same(listed(cell.dtss("ls", "--limit", 4)), ids[-4:])
        same(json.loads(cell.dtss("stats", "--json"))["live"]["ready"], 9)
    for query in ("", "&order=newest", "&cursor=start", "&cursor=start&order=newest"):
        found = pages(a, f"/tasks?ids={','.join(map(str, ids))}&limit=1{query}", "tasks")
        same(sorted(task["id"] for task in found), sorted(ids))
    same(listed(a.dtss("ls", "--cell", 1)), ids[1::3])
    same(listed(a.dtss("ls", "--sort", "id")), sorted(ids))
    for query, expected in (("", sorted(ids)), ("&order=newest", sorted(ids)[::-1]), ("&cursor=start", ids),
                            ("&order=newest&cursor=start", ids[::-1])):
        same([task["id"] for task in pages(b, f"/tasks?limit=2{query}", "tasks")], expected)
    has(b.request("/tasks?cursor=junk").text, "cursor")
    has(b.dtss("top", "--interval", "100ms"), "Tasks: 9 ready")
    same(b.call("/queues")["queues"][0]["tasks"]["ready"], 9)
    same(b.call("/stats/series")["cell"], 1)

    submits = pages(c, "/audit?action=task&limit=2&cursor=start", "entries")
    same([(entry["cell"], int(entry["object"])) for entry in submits], [(cell_of(one), one) for one in ids])
    same([line.split("\t")[-1] for line in c.dtss("audit", "--action", "task").splitlines()], ["0", "1", "2"] * 3)
    has(a.dtss("what-if", status=1), "--cell")
    has(a.dtss("ls", "--cell", 7, status=1), "cell 7")


@scenario
def a_queue_that_fails_in_one_cell_is_shown():
    a, b = deployment(2, {"default": "0,1"})
    b.agent("wb", "--slots", "1")
    same(cell_of(b.submit(tags=["none"])), 1)
    until(lambda: a.call("/queues")["queues"][0].get("oldest_ready_ms"), "the other cell sees the age")
    b.wait_state(b.submit(argv=["false"], retry={"attempts_max": 21, "backoff_ms_min": 1, "backoff_ms_max": 1}), "failed")
    line = "queue default: 21 of the last 21 attempts failed; oldest ready task "
    for cell in a, b:
        has(cell.dtss("top", "--interval", "100ms"), "Failing " + line)
        has(cell.spawn("queue", "ls").finish()[1], "failing " + line)
    for _ in range(5):
        b.wait_state(b.submit(), "succeeded")
    same([a.call("/queues")["queues"][0].get(member) for member in ("failing", "recent_attempts")], [None, 26])
    same("ailing" in a.dtss("top", "--interval", "100ms") + a.spawn("queue", "ls").finish()[1], False)


@scenario
def bulk_actions_cover_all_cells():
    (a, b, c), ids = spread()
    start = a.call("/tasks/hold?all=yes&dry_run=yes", {})["start"]
    later = [cell.submit() for cell in (a, b, c)]
    done = c.call(f"/tasks/hold?all=yes&after={start}", {})
    same((done["done"], done["next"]), (9, None))
    same(listed(b.dtss("ls", "--state", "ready")), later)
    same(b.dtss("release", "--all", "--cell", 2), "3 tasks released\n")
    same(b.dtss("cancel", "--all"), "12 tasks cancelled\n")
    finished = pages(a, "/tasks?since=1h&limit=5", "tasks")
    same(sorted(task["id"] for task in finished), sorted(ids + later))
    same(c.dtss("rm", "--all"), "12 tasks removed\n")
    same(a.dtss("ls"), "")


@scenario
def workers_and_failures_cover_all_cells():
    (a, b), ids = spread(2, 4, argv=["false"], retry={"attempts_max": 1})
    a.agent("wa")
    b.agent("wb")
    until(lambda: a.call("/failures")["count"] == 4)
    rows = [line.split("\t") for line in b.dtss("workers").splitlines()]
    same([(row[0], row[-1]) for row in rows], [("wa", "0"), ("wb", "1")])
    a.dtss("drain", "--wait", "wb")
    same([worker["draining"] for worker in b.call("/workers")["workers"]], [False, True])
    has(a.dtss("drain", "nobody", status=1), "nobody")
    same(json.loads(a.dtss("what-if", "--cell", 1, "--json"))["recorded"]["waits"]["started"], 2)
    b.kill()
    response = a.request("/failures", headers=PARTIAL)
    same((json.loads(response.text)["complete"], response.headers["Dtss-Missing-Cells"]), (False, "1"))


@scenario
def a_missing_cell_is_named():
    (a, b, c), ids = spread()
    rest = [one for one in ids if cell_of(one) != 1]
    has(a.request("metrics").text, 'dtss_cell_reachable{cell="1"} 1')
    b.kill()
    until(lambda: 'dtss_cell_reachable{cell="1"} 0' in a.request("metrics").text)

    def partial(*arguments):
        out, err = a.spawn(*arguments).finish(1)
        has(err, "incomplete: cell 1 is unreachable")
        return out

    same(listed(partial("ls")), rest)
    same(json.loads(partial("stats", "--json"))["live"]["ready"], 6)
    has(partial("top", "--interval", "100ms"), "Tasks: 6 ready")
    for command in "workers", "audit", "queue ls", "limit ls", "group ls", "schedule ls":
        partial(*command.split())
    for path, body in ("/stats", None), ("/workers", None), ("/tasks?cursor=start", None), ("/tasks/hold?all=yes", {}):
        response = a.request(path, body)
        same(response.status, 503)
        has(response.text, "cell 1")
    same(a.dtss("ls", "--cell", 0, "--state", "held"), "")
    same(partial("hold", "--all"), "6 tasks held\n")

    same(len(a.call(f"/tasks?ids={ids[0]},{ids[2]}")["tasks"]), 2)
    a.dtss("submit", "--cpus", 1, "true")
    b.start()
    until(lambda: a.sees(0, 1, 2))
    same(a.dtss("hold", "--all"), "4 tasks held\n")


@scenario
def workflows_and_schedules_need_only_their_cell():
    a, b, c = deployment(3, {"default": "1"})
    b.agent("wb")
    a.dtss("schedule", "add", "--name", "daily", "--cron", "0 3 * * *", "true")
    a.submit(labels={"group": "old"})
    c.kill()
    until(lambda: 'dtss_cell_reachable{cell="2"} 0' in a.request("metrics").text)
    Path("flow.yaml").write_text("tasks:\n  first: 'true'\n  second: {run: 'true', after: first}\n")
    a.dtss("submit", "-f", "flow.yaml", "--wait")
    flow = a.call("/groups", headers=PARTIAL)["groups"][-1]["name"]
    a.dtss("schedule", "fire", "daily")
    same(len(a.call("/schedules/daily/runs")["runs"]), 1)
    backfill = "schedule", "backfill", "daily", "--from", "2026-01-05 00:00", "--to", "2026-01-06 00:00"
    has(a.dtss(*backfill, status=1), "a cell is unreachable", "--force")  # The day is older than the schedule.
    a.dtss(*backfill, "--force")
    same(len(a.call(f"/groups/{flow}/graph", headers=PARTIAL)["nodes"]), 2)
    same(a.request("/groups/unknown/graph", headers=PARTIAL).status, 503)
    page = a.call("/groups?order=newest&limit=1", headers=PARTIAL)
    rest = a.call(f"/groups?order=newest&after={page['next']}", headers=PARTIAL)
    same(sorted(group["name"] for group in page["groups"] + rest["groups"]), [flow, "old"])
    has(a.dtss("wait", "--group", flow, status=1), "cell 2")
    a.dtss("wait", "--group", flow, "--cell", 1)


@scenario
def one_cell_responds_as_before():
    cell = Cell(0)
    ids = [cell.submit() for _ in range(3)]
    page = cell.call("/tasks?limit=2&cursor=start")
    same((sorted(page), page["next"]), (["next", "tasks"], ids[1]))
    same(cell.call("/tasks/hold?all=yes&dry_run=yes", {})["start"], "0.0.4")
    assert "cell" not in cell.call("/stats/series")
    assert "dtss_cell" not in cell.request("metrics").text


@scenario
def a_filter_can_require_several_labels():
    a, b = cells = deployment(2, {"default": "0,1"})
    both = []
    for cell in cells:
        for labels in {"team": "x"}, {"team": "x", "env": "test"}, {"team": "y", "env": "prod"}:
            cell.submit(hold=True, labels=labels)
        both += [cell.submit(hold=True, labels={"env": "prod", "team": "x", "eu": ""})]

    def listed(*labels):
        return sorted(map(int, a.dtss("ls", "--columns", "id", *(f"--label={label}" for label in labels)).split()))

    same(listed("team=x", "env=prod"), both)
    same(a.dtss("cancel", "--label", "team=x", "--label", "env=prod"), "2 tasks cancelled\n")
    same(sorted(map(int, b.dtss("ls", "--state", "cancelled", "--columns", "id").split())), both)
    same([listed("env=prod", "team=x"), listed("team", "env", "eu"), listed("team=x", "team=y")], [both, both, []])
    same(len(listed("team=x", "env")), 4)
    same(b.dtss("rm", "--label", "team", "--label", "eu=no"), "0 tasks removed\n")
    has(a.dtss("ls", *["--label=team"] * 33, status=2), "at most 32 times")
    for query in "label=team&label=", "label=team&label==x", "&".join(["label=team"] * 33):
        same(a.request(f"/tasks/cancel?{query}", method="POST").status, 400)
