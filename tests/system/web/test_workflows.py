# SPDX-License-Identifier: MIT
"""The list of workflows, and the graph, the Gantt chart and the actions of one."""
from selenium.webdriver import ActionChains, Keys

NIGHTLY = """
tasks:
  extract: echo >>extracted
  load: {after: extract, run: 'test -e fixed || { echo connecting >&2; echo no such table >&2; exit 3; }'}
  report: {after: load, run: touch reported}
finally: echo >>cleaned
"""


def submit(cluster, group, tasks):
    """Submits a closed group. Each task is a name, a script and other members."""
    cluster.api("POST", "tasks", [{"name": name, "argv": ["sh", "-c", script], "labels": {"group": group}, **members}
                                  for name, script, members in tasks])
    cluster.api("POST", f"groups/{group}/close")


def in_view(page, name):
    """Whether the node is wholly inside the graph's viewport, at a size at which it can be read."""
    return page.js("""const view = document.querySelector('.graph-viewport').getBoundingClientRect();
        const node = document.querySelector(`.graph-node[title="${arguments[0]}"]`).getBoundingClientRect();
        return node.width > 130 && node.left >= view.left && node.right <= view.right
            && node.top >= view.top && node.bottom <= view.bottom""", name)


def focused(page):
    return page.js("return document.activeElement.title")


def test_a_newcomer_finds_why_the_nightly_run_failed_and_runs_it_again(page, cluster):
    cluster.dtss("schedule", "add", "nightly", "--cron", "@yearly", "-f", "-", input=NIGHTLY)
    group = cluster.dtss("schedule", "fire", "nightly")
    cluster.dtss("wait", group, check=False)
    for i in range(6):
        cluster.wait_state(cluster.submit("exit 1", name=f"noise-{i}"), "failed")
    page.open(cluster)
    page.find(".problem", "no such table")
    page.click(".problem a", group)
    page.find(".failures h2", "load failed: exited with status 3")
    page.find(".failures pre", "connecting\nno such table")
    page.find(".graph-node[title=report]", "Skipped")

    (cluster.dir / "fixed").touch()
    page.click("button", "Rerun the failed tasks")
    page.find("dialog", "3 tasks will run:\nload: failed\nreport: downstream of load\nfinally: ")
    page.click("dialog button", "Rerun")
    page.find(".graph-node[title=report]", "Succeeded")
    page.find(".page-title", "Succeeded")
    page.gone(".failures")
    cluster.dtss("wait", group)
    assert (cluster.dir / "reported").exists()
    assert [(cluster.dir / name).read_text() for name in ("extracted", "cleaned")] == ["\n", "\n\n"]


def test_the_graph_is_live_and_works_by_keyboard(page, cluster):
    submit(cluster, "g", [("a", "true", {"hold": True}), ("b", "true", {"after": ["a"]}),
                          ("c", "true", {"after": ["a"]}), ("d", "true", {"after": ["b", "c"]})])
    page.open(cluster, "#/workflows/g")
    page.find(".notice", "a has not started")
    assert len(page.all(".edge")) == 4
    page.type(".graph-node[title=a]", Keys.RIGHT)
    assert focused(page) in ("b", "c")
    page.press(Keys.RIGHT)
    cluster.api("POST", "tasks/1/release")
    page.find(".graph-node[title=d]", "Succeeded")
    assert focused(page) == "d"
    page.press(Keys.ENTER)
    page.find(".side-panel h2", "d")
    page.press(Keys.ESCAPE)
    page.gone(".side-panel")
    assert focused(page) == "d"
    page.press(Keys.ENTER)
    page.click(".side-panel a", "Open task 4")
    page.wait(lambda: page.driver.current_url.endswith("#/tasks/4"), "the task's page")


def test_the_gantt_chart_shows_the_order_and_the_durations(page, cluster):
    submit(cluster, "g", [("slow", "sleep 1", {}), ("next", "true", {"after": ["slow"]}),
                          ("never", "true", {"after": ["notok:slow"]})])
    page.open(cluster, "#/workflows/g")
    page.find(".graph-edges text", "if failed")
    page.find(".page-title", "Succeeded")
    page.click(".tabs a", "Gantt")
    page.find("li.gantt-row", "Skipped")
    slow, following = [bar.rect for bar in page.all(".gantt-bar")]
    assert slow["x"] + slow["width"] <= following["x"] + 1
    times = [(node["started_ms"], node["finished_ms"]) for node in cluster.api("GET", "groups/g/graph")["nodes"][:2]]
    expected = (times[0][1] - times[0][0]) / (times[1][0] - times[0][0])
    assert abs(slow["width"] / (following["x"] - slow["x"]) - expected) < 0.01
    page.click(".tabs a", "Table")
    page.find("tbody tr", "slow (notok)")


def test_the_gantt_chart_shortens_the_night_before_a_retry(page, cluster):
    page.open(cluster, "#/workflows")
    page.find(".empty")
    hour = 3_600_000
    nodes = [{"id": i, "state": "succeeded", "created_ms": hour, "started_ms": start, "finished_ms": start + 60_000}
             for i, start in [(1, hour), (2, 9 * hour)]]
    page.js("""const nodes = arguments[0];
        return Promise.all([import('./ui/core/dom.js'), import('./ui/views/workflow_rows.js')])
            .then(([{patch}, {gantt}]) => patch(document.querySelector('main'), gantt(nodes, '', 0)))""", nodes)
    track = page.find(".gantt-track").rect["width"]
    assert [bar.rect["width"] > 0.45 * track for bar in page.all(".gantt-bar")] == [True, True]
    page.find(".gantt-cut[title='Idle for 7h 59m']")
    page.find(".gantt-ticks > :last-child", "+8h 0")


def test_an_array_is_one_node_and_only_its_failed_index_runs_again(page, cluster):
    script = f"cd {cluster.dir}; echo >>ran; test $DTSS_ARRAY_INDEX != 3 -o -e fixed || {{ echo bad shard; exit 2; }}"
    submit(cluster, "g", [("shards", script, {"array": "1-5"}), ("merge", "true", {"after": ["shards"]})])
    page.open(cluster, "#/workflows/g")
    page.find(".graph-node.array", "1 of 5 indices failed")
    assert len(page.all(".graph-node")) == 2
    page.find(".failures h2", "shards [3] failed")
    page.find(".failures pre", "bad shard")
    (cluster.dir / "fixed").touch()
    page.click("button", "Retry the failed tasks")
    page.click("dialog button", "Retry 1 task")
    page.find(".graph-node[title=merge]", "Succeeded")
    assert len(page.all(".graph-node")) == 2
    assert (cluster.dir / "ran").read_text() == "\n" * 6


def test_500_nodes_can_be_searched_and_zoomed(page, cluster):
    tasks = [(f"t{column}-{row}", "true", {"after": [f"t{column - 1}-{row}", f"t{column - 1}-{(row + 1) % 20}"]})
             for column in range(1, 25) for row in range(20)]
    submit(cluster, "big", [(f"t0-{row}", "exit 1", {"hold": row != 7}) for row in range(20)] + tasks)
    cluster.wait_state(8, "failed")
    page.open(cluster, "#/workflows/big")
    page.find(".graph-node.tone-bad")
    assert len(page.all(".graph-node")) == 500
    assert in_view(page, "t0-7") and not in_view(page, "t24-13")
    page.type("input[type=search]", "t24-13")
    page.wait(lambda: in_view(page, "t24-13"), "the match")
    page.click("button", "Fit")
    assert page.js("""const view = document.querySelector('.graph-viewport');
        return view.scrollWidth <= view.clientWidth && view.scrollHeight <= view.clientHeight""")
    page.click("button", "Jump to failure")
    assert in_view(page, "t0-7") and focused(page) == "t0-7"

    node = page.find(".graph-node.tone-bad")
    before = node.rect
    page.click("button[aria-label='Zoom in']")
    assert page.js("return arguments[0].getBoundingClientRect().width", node) > before["width"] * 1.2
    width = page.find(".graph-viewport").rect["width"]
    page.js("document.querySelector('.graph-viewport').scrollLeft = 0")
    ActionChains(page.driver).move_to_element_with_offset(page.find(".graph-viewport"), 20 - width // 2, 0) \
        .click_and_hold().move_by_offset(-100, 0).release().perform()
    assert page.js("return document.querySelector('.graph-viewport').scrollLeft") == 100


def test_parallel_tasks_form_a_grid_and_a_tangle_becomes_a_table(page, new_cluster):
    cluster = new_cluster(agents=())
    submit(cluster, "wide", [("split", "true", {})] + [(f"s{i}", "true", {"after": ["split"]}) for i in range(40)])
    submit(cluster, "dense", [(f"t{i}", "true", {"after": [f"t{j}" for j in range(i)]}) for i in range(40)])
    page.open(cluster, "#/workflows/wide")
    page.find(".graph-frame", "40 parallel tasks")
    assert len({(node.rect["x"], node.rect["y"]) for node in page.all(".graph-node")}) == 41
    page.open(cluster, "#/workflows/dense")
    page.find(".card-note", "too many tasks or dependencies")
    assert len(page.all("tbody tr")) == 40


def test_a_workflow_is_cancelled_and_resumed(page, cluster):
    submit(cluster, "g", [("gpu", "true", {"tags": ["gpu"]}), ("next", "true", {"after": ["gpu"]})])
    page.open(cluster, "#/workflows/g")
    assert "gpu" in page.find(".notice", "has not started").text.split(":")[1]
    page.click("button", "Cancel the workflow")
    page.click("dialog button", "Go back")
    assert cluster.api("GET", "tasks/1")["state"] == "ready"
    page.click("button", "Cancel the workflow")
    page.click("dialog button", "Cancel 2 tasks")
    page.find(".page-title", "Cancelled")
    cluster.start_agent("b", "--tags", "gpu")
    page.click("button", "Retry the cancelled tasks")
    page.click("dialog button", "Retry")
    page.find(".count-strip", "2 succeeded")


def test_the_list_is_filtered_and_paged(page, cluster):
    submit(cluster, "broken", [("a", "exit 1", {})])
    cluster.wait_state(1, "failed")
    for i in range(26):
        submit(cluster, f"waiting-{i}", [("a", "true", {"hold": True})])
    page.open(cluster, "#/workflows")
    page.find("tbody time")
    assert len(page.all("tbody tr")) == 25
    page.click("a", "Older")
    page.find("tbody tr", "broken")
    assert len(page.all("tbody tr")) == 2
    page.click(".tabs a", "Failed")
    page.gone("tbody tr", "waiting")
    page.find("tbody tr", "1 failed")
    page.click(".tabs a", "All")
    page.type("input[type=search]", "ing-17")
    page.wait(lambda: [link.text for link in page.all("tbody a")] == ["waiting-17"], "one match")
    assert page.driver.current_url.endswith("search=ing-17")


def test_a_failed_array_names_its_indices_even_after_one_was_retried(page, cluster):
    script = f"test -e {cluster.dir}/fixed || {{ echo no file $DTSS_ARRAY_INDEX >&2; exit 4; }}"
    submit(cluster, "g", [("extract", script, {"array": "1-3"})])
    cluster.wait_state(1, "failed")
    page.open(cluster)
    page.find(".problem", "extract failed 3 times, last in g\nexit status 4")
    (cluster.dir / "fixed").touch()
    cluster.dtss("retry", "1[1]")
    continuation = cluster.api("GET", "tasks/1")["retried_by"]
    cluster.wait_state(continuation, "failed")
    page.find(".problem", "extract failed 2 times")
    for route, selector in ("workflows/g", ".failures"), (f"tasks/{continuation}", ".why"):
        page.open(cluster, f"#/{route}")
        text = page.find(selector, "Indices 2, 3 failed").text
        assert "xited with status 4" in text and "no file 2" in text, text
        assert "dependency not met" not in page.text("main").lower()
    page.click("a", "List the indices")
    page.find("tbody tr", "extract [3]")


def test_the_graph_fills_the_window_and_cuts_no_name(page, new_cluster):
    cluster = new_cluster(agents=())
    names = [f"dbt_warehouse_staging_customer_orders_by_region_{i}" for i in range(12)]
    submit(cluster, "g", [("a", "true", {}), ("W" * 40, "true", {})] + [(n, "true", {"after": ["a"]}) for n in names])
    page.resize(2400, 1400)
    page.open(cluster, "#/workflows/g")
    view = page.find(".graph-viewport").rect
    assert view["x"] + view["width"] > 2350 and 1350 < view["y"] + view["height"] <= 1400
    assert [name.text for name in page.all(".node-name")
            if name.get_property("scrollWidth") > name.get_property("clientWidth")] == []


def test_the_graph_is_limited_to_the_upstream_and_downstream_of_a_task(page, cluster):
    submit(cluster, "g", [("a", "true", {}), ("b", "echo from b", {"after": ["a"]}), ("c", "true", {"after": ["b"]}),
                          ("d", "true", {"after": ["c", "a"]}), ("sibling", "true", {"after": ["a"]})])

    def shows(*names):
        page.wait(lambda: [node.text for node in page.all(".node-name")] == list(names), f"the nodes {names}")

    page.open(cluster, "#/workflows/g")
    page.click(".graph-node[title=b]")
    page.find(".side-panel .log", "from b")
    assert not page.all("button", "Rerun")  # A plain group is not a run.
    page.click(".side-panel a", "Upstream and downstream")
    shows("a", "b", "c", "d")
    page.click(".focus-bar a", "Upstream")
    shows("a", "b")
    page.click(".focus-bar a", "Downstream")
    shows("b", "c", "d")
    page.click("a", "Show all tasks")
    shows("a", "b", "c", "d", "sibling")
