# SPDX-License-Identifier: MIT
"""Conditions, allowed failures, items, sensors and waits for runs."""
from test_runs import MARKUP, wait_runs
from test_schedules import add


def task(name, script="true", **members):
    return {"name": name, "argv": ["sh", "-c", script], **members}


def fire(cluster, *tasks, **members):
    """Starts a run of the schedule "s". Returns its route and the IDs of its tasks by name."""
    add(cluster, "s", tasks=tasks, **members)
    run = cluster.api("POST", "schedules/s/fire")["last_group"]
    nodes = cluster.api("GET", f"groups/{run}/graph")["nodes"]
    return f"#/workflows/{run}", {node["name"]: node["id"] for node in nodes}


def test_left_out_tasks_and_allowed_failures_are_no_failures(page, new_cluster):
    cluster = new_cluster(tokens=True)
    route, ids = fire(
        cluster, task("list", f"printf '%s\\n' '{MARKUP}' b >$DTSS_RESULT"), task("load", after=["list", "items:list"]),
        task("full", after=["load"], run_if=f"false # {MARKUP}"),
        task("delta", "echo >$DTSS_RESULT", after=["load"], run_unless="false"),
        task("stats", "exit 3", after=["load"], allow_failure=True), task("cached", after=["else:list"]),
        task("publish", after=["join:full", "join:delta"]), task("none", after=["items:delta"]),
        description=MARKUP, project="sales", commit="ab" * 20 + "-dirty")
    wait_runs(cluster, "succeeded")
    assert cluster.api("GET", "failures")["failures"] == []
    page.sign_in(cluster)
    page.open(cluster, route)
    for name, text in {"load": "2 items", "none": "no items", "full": "Left out", "stats": "Failed (allowed)"}.items():
        page.find(f"[data-node='{ids[name]}']", text)
    assert {label.text for label in page.all(".graph-edges text")} == {"join", "else", "each item"}
    assert not page.all("main .tone-bad")
    page.find(".subtitle", "commit abababababab-dirty")
    page.click(".graph-node", "full")
    page.find(".side-panel", "it was left out by its condition")
    page.find(".side-panel .facts", f"false # {MARKUP}")
    assert [button.text for button in page.all(".panel-header .actions button")] == ["Rerun from here…"]
    page.click(".tabs a", "Gantt")
    page.find(".gantt-row.current", "Left out")
    page.click(".count-links a", "2 left out")
    page.wait(lambda: len(page.all("tr", "Left out by a condition")) == 2, "both tasks show their reason")
    page.open(cluster, "#/schedules/s")
    page.find(".state-mark[title^=full][title$='Left out']")
    page.find(".state-mark[title^=none][title$='no items']")
    page.find(".whole-run a[title*='5 succeeded, 1 failed (allowed), 2 left out']")
    page.find(".description", MARKUP)
    page.find("[aria-label=Definition]", "Project\nsales\nCommit\nabab")
    page.find(".graph-node", "unless false")
    assert not page.all("main .tone-bad")
    page.open(cluster, f"#/tasks/{ids['load']}")
    page.find("[aria-label=Indices]", "Indices: 0-1")
    page.click("a", "List the indices")
    page.find(".reason", MARKUP)
    indices = page.driver.current_url
    page.driver.get("about:blank")  # An open page would send the old session's key with the new cookie.
    page.sign_in(cluster, cluster.token("r", "reader"))
    page.driver.get(indices)
    page.click("a", "load [0]")
    page.find("[aria-label='Control flow']", "hidden from your role")


def test_waits_and_failures_are_explained(page, cluster):
    add(cluster, "fx", tasks=[task("a")])
    route, ids = fire(
        cluster, task("list", """echo '["a",' >$DTSS_RESULT"""), task("load", after=["items:list"]),
        task("report", after=["load"]), task("late", "false", check_every_ms=10, give_up_ms=50),
        task("arrived", "echo no file >&2; false", check_every_ms=3600000), {"name": "rates", "after_run": "fx"},
        task("odd", run_if="echo oops >&2; exit 2"))
    for name, state in {"report": "skipped", "late": "failed", "odd": "failed", "arrived": "delayed"}.items():
        cluster.wait_state(ids[name], state)
    page.open(cluster, route)
    for reason in "is not valid JSON", "late failed: gave up waiting", "its condition ended with an error":
        page.find(".failures", reason)
    page.find(f"[data-node='{ids['report']}']", "Skipped")
    page.find(f"[data-node='{ids['arrived']}']", "Between checks")
    page.click(".graph-node", "Waits for fx")
    page.find(".side-panel a[href='#/schedules/fx']")
    page.open(cluster, f"#/tasks/{ids['arrived']}")
    page.find(".why", "The sensor has checked 1 time and gives up in")
    page.find("[aria-label='Control flow']", "no file")
    page.find(".timeline", "The check has not succeeded yet")
    page.open(cluster, "#/")
    page.find(".problem", "Gave up waiting")
    page.find(".problem", "Invalid items")
