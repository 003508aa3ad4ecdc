# SPDX-License-Identifier: MIT
"""The overview, the queues, and the rules that hold for every view of the cluster."""
import subprocess
from urllib.parse import quote

import pytest

from harness import until

HOSTILE = "<img src=x onerror=alert(1)>"
WORKER = "<img>"  # A worker's name cannot have spaces.
NEVER = {"cron": "0 0 29 2 *", "begin": "2199-01-01T00:00:00Z"}


def test_problems_come_first_and_leave_when_solved(page, new_cluster):
    cluster = new_cluster(settings="heartbeat_ms = 200\nsuspicious_ms = 1500\nlease_ms = 3000\noffline_ms = 3000\n")
    for _ in range(2):
        cluster.wait_state(cluster.submit("echo no such table >&2; exit 3", name="load"), "failed")
    rule = {"on": ["exit"], "action": "quarantine"}
    cluster.wait_state(cluster.submit("exit 9", name="poison", retry={"rules": [rule]}), "quarantined")
    stuck = cluster.submit(name="train", tags=["gpu"])
    page.open(cluster)
    assert "exit status 3: no such table" in page.find(".problem", "load failed 2 times").text
    page.find(".problem", "poison was quarantined")
    assert "gpu" in page.find(".problem", "train cannot start").text
    assert page.all("h2")[0].text == "Needs attention"
    page.find(".tile", "Failed\n3")
    page.find(".tile", "Ready\n1\nnot yet started")

    cluster.start_agent("b", "--tags", "gpu")
    cluster.wait_state(stuck, "succeeded")
    page.gone(".problem", "train")
    cluster.agents["b"].kill()
    page.find(".problem", "Worker b is offline")
    page.click(".problem a", "2 times")
    page.wait(lambda: len(page.all("tbody .task-link", "load")) == 2, "the two failures")


def test_workers_that_a_deploy_has_stopped_need_no_attention(page, new_cluster):
    cluster = new_cluster(settings="heartbeat_ms = 200\nsuspicious_ms = 1500\nlease_ms = 3000\noffline_ms = 3000\n")

    def statuses():
        return {worker["name"]: worker["status"] for worker in cluster.api("GET", "workers")["workers"]}

    cluster.api("POST", "leases", {"worker": "old-release", "handlers": ["h"]})
    program = cluster.spawn("wrapper-cpp", cluster.url.replace("http:", "dtss:"), "work", "1", stdin=subprocess.PIPE)
    until(lambda: len(statuses()) == 3, "the program has connected")
    program.stdin.close()
    assert program.wait() == 0
    cluster.agents["a"].kill()
    until(lambda: set(statuses().values()) == {"offline"}, "all workers are offline")
    page.open(cluster)
    page.find(".problem", "Worker a is offline")


def test_failures_without_a_name_are_grouped_by_program_and_status(page, new_cluster):
    cluster = new_cluster()
    cluster.shell("for n in 3 4 3; do ! dtss submit --wait -- sh -c \"exit $n\"; done; "
                  "! dtss submit --wait --each a.log -- false")
    page.open(cluster)
    page.find(".problem", "exit 4 failed")
    page.find(".problem", "sh failed 2 times\nexit status 3")
    page.find(".problem", "a.log")
    page.click(".problem a", "2 times")
    page.wait(lambda: len(page.all("tbody .task-link", "exit")) == 2, "the two failures")


def test_a_failing_queue_needs_attention_until_it_recovers(page, new_cluster):
    cluster = new_cluster()
    retry = {"attempts_max": 2, "backoff_ms_min": 3600000, "backoff_ms_max": 3600000}
    for _ in range(20):
        cluster.submit("false", queue="mail", retry=retry)
    page.open(cluster)
    assert "20 of the last 20 attempts failed" in page.find(".problem", "Queue mail is failing").text
    for _ in range(5):
        cluster.submit(queue="mail")
    page.gone(".problem", "Queue mail")


def test_an_overdue_schedule_needs_attention(page, cluster):
    cluster.shell("dtss schedule add backup --on-signal go --expect 1ms -- true; "
                  "until dtss schedule show backup --json | grep -q overdue; do sleep 0.05; done")
    page.open(cluster)
    assert "no success since" in page.find(".problem", "Schedule backup is overdue").text
    page.click(".problem a", "Open schedule")
    page.find(".card", "Overdue after")


def test_charts_have_the_same_numbers_as_a_table(page, cluster):
    cluster.wait_state(cluster.submit(), "succeeded")
    page.open(cluster)
    page.find(".problem", "Nothing needs attention")
    page.find(".legend", "1 succeeded")
    page.wait(lambda: len(page.all(".chart canvas")) == 2, "two charts")
    assert page.js("""const canvas = document.querySelector('canvas');
        return canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean)""")
    page.click(".tabs a", "Day")
    page.find(".card", "Tasks per half hour")
    page.click("summary", "Show as a table")
    assert sum(int(cell.text) for cell in page.all("[aria-label='Throughput'] td:nth-child(3)")) == 1
    page.find("[aria-label='Schedulers'] tbody", "Leader")


def test_queue_counts_are_live_and_link_to_their_tasks(page, cluster):
    cluster.wait_state(cluster.submit(queue="mail"), "succeeded")
    page.open(cluster, "#/queues")
    page.find("a[aria-label='1 succeeded in mail']")
    cluster.submit(queue="reports", name="monthly", hold=True)
    page.find("a[aria-label='1 held in reports']")
    page.type("input[type=search]", "REP")
    page.gone("tbody tr", "mail")
    page.click("a[aria-label='1 held in reports']")
    page.find(".task-link", "monthly")


def test_empty_views_say_what_to_do_next(page, new_cluster):
    cluster = new_cluster(agents=())
    for route, advice in [("", f"dtss-agent --server {cluster.url}"), ("workflows", "dtss submit -f"),
                          ("schedules", "dtss schedule add"), ("workers", "dtss-agent"), ("queues", "Submit a task")]:
        page.open(cluster, f"#/{route}")
        page.find("h1", route.title() or "Overview")
        page.find(".empty", advice)
    for route in "workflows", "schedules":
        page.open(cluster, f"#/{route}")
        page.find("h1", route.title())
        cluster.shell(page.find(".copyable code").text)
        page.find("tbody .task-link")


def fill(cluster, name):
    """Gives the name to a queue, a running task, a schedule and a failed task of its workflow.

    Returns the route of each view, with the element in which the view shows the name.
    """
    cluster.start_agent(WORKER, "--tags", WORKER)
    tasks = [{"name": name, "queue": name, "argv": ["sh", "-c", f"echo '{name}' >&2; exit 1"]},
             {"name": "next", "queue": name, "argv": ["true"], "after": [name]}]
    cluster.api("POST", "schedules", {"name": name, "tasks": tasks, **NEVER})
    escaped = quote(name)
    cluster.wait_state(cluster.api("POST", f"schedules/{escaped}/fire")["last_task"], "failed")
    cluster.wait_state(cluster.submit("sleep 600", name=name, queue=name), "running")
    run = f"workflows/{escaped}%401"
    return {"": ".problem", "workflows": "tbody", run: ".graph-node", f"{run}?view=gantt": ".gantt-name",
            f"{run}?view=table": "tbody", f"{run}?task=1&focus={escaped}": ".side-panel .log",
            "schedules": "tbody", f"schedules/{escaped}": ".run-grid",
            "workers": "tbody", f"workers/{quote(WORKER)}": "tbody", "queues": "tbody"}


def visit(page, cluster, views, name):
    """Yields once for each view, when it shows the name."""
    for route, selector in views.items():
        page.open(cluster, "#/nowhere")
        page.find(".empty")
        page.open(cluster, f"#/{route}")
        page.find(selector, name)
        yield route


def test_every_view_shows_names_as_text_and_is_accessible(page, new_cluster):
    cluster = new_cluster(agents=())
    for route in visit(page, cluster, fill(cluster, HOSTILE), HOSTILE):
        assert not page.all("main img"), route
        for width, scheme in [(360, "dark"), (1440, "light")]:
            page.resize(width)
            page.color_scheme(scheme)
            page.check_accessibility()
            page.check_width(route)


@pytest.mark.parametrize("queues", [[], ["team"]])
def test_a_reader_sees_every_view_and_no_action(page, new_cluster, queues):
    cluster = new_cluster(agents=(), tokens=True)
    # A reader of some queues sees only workflows that have an owner.
    cluster.scheduler.token = cluster.token("owner", "admin")
    views = fill(cluster, "team")
    page.sign_in(cluster, cluster.token("rita", "reader", **({"queues": queues} if queues else {})))
    for route in visit(page, cluster, views, "team"):
        labels = {button.text for button in page.all("main button")}
        assert labels <= {"", "Fit", "Jump to failure"}, route
        assert route or bool(page.all("h2", "Throughput")) == (not queues)


def test_a_submitter_changes_its_own_work_but_no_worker(page, new_cluster):
    cluster = new_cluster(tokens=True)
    cluster.wait_state(cluster.submit("exit 1", name="foreign"), "failed")
    token = cluster.token("sam", "submitter")
    cluster.shell(f"echo 'tasks: {{own: exit 1}}' | DTSS_TOKEN={token} dtss schedule add mine --cron @yearly -f -")
    page.sign_in(cluster, token)
    page.open(cluster, "#/schedules/mine")
    page.click("button", "Run now")
    page.click("dialog button", "Run now")
    page.click(".notice a", "See why")
    page.find("button", "Rerun the failed tasks")
    page.open(cluster, "#/")
    page.find(".problem", "own failed")
    assert "foreign" not in page.text("main")
    page.open(cluster, "#/queues")
    page.find(".subtitle", "other owners")
    page.find("tbody", "default")
    page.open(cluster, "#/workers")
    page.find("tbody", "Online")
    assert not page.all("main button")
