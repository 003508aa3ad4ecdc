# SPDX-License-Identifier: MIT
"""Workflow runs: their grid, parameters, reruns, marks and records."""
import signal

from cluster import SETTINGS
from harness import until
from test_schedules import FUTURE, add, count_runs, open_in_zone

MARKUP = "<img src=x onerror=alert(1)>"
ETL = """# MARKUP
set: {region: eu, table: sales}
tasks:
  load: echo VERSION $region $DTSS_SLOT >>ran; test ! -e broken-$DTSS_SLOT
  report: {after: load, run: [echo, "--table=${{ table }}"]}
""".replace("MARKUP", MARKUP)


def define(cluster, verb="add", version="v1"):
    cluster.dtss("schedule", verb, "etl", "--cron", "30 2 * * *", "--begin", FUTURE, "-f", "-",
                 input=ETL.replace("VERSION", version))


def ran(cluster):
    path = cluster.dir / "ran"
    return path.read_text().splitlines() if path.exists() else []


def wait_runs(cluster, *states):
    """Waits until the runs have these states, the latest first."""
    until(lambda: [run["state"] for run in cluster.api("GET", "runs")["runs"]] == list(states), f"the runs {states}")


def set_value(page, selector, value):
    page.js("""arguments[0].value = arguments[1];
        for (const type of ['input', 'change']) arguments[0].dispatchEvent(new Event(type, {bubbles: true}))""",
            page.find(selector), value)


def test_the_grid_is_paged_and_filtered_in_the_schedules_zone(page, cluster):
    add(cluster, "s", tz="Europe/Berlin", tasks=[{"name": "a", "argv": ["true"]}, {"name": "b", "argv": ["true"]}])
    for day in [25, *range(4, 25)]:
        cluster.api("POST", f"schedules/s/fire?slot=2025-12-{day:02}T01:30:00Z")

    def shows(days):
        expected = [f"Dec {day}\n02:30" for day in days]
        page.wait(lambda: [th.text for th in page.all(".run-grid thead th[title]")] == expected, f"the days {days}")

    open_in_zone(page, cluster, "#/schedules/s", "America/Los_Angeles")
    shows(range(25, 5, -1))
    page.find(".zone", "Times in Europe/Berlin")
    page.click("a", "Older")
    shows([5, 4])
    set_value(page, "input[name=from]", "2025-12-23")
    shows([25, 24, 23])
    set_value(page, "input[name=to]", "2025-12-24")
    shows([24, 23])
    wait_runs(cluster, *["succeeded"] * 22)
    page.wait(lambda: len(page.all(".duration-bar.tone-ok")) == 2, "the durations")
    page.click(".whole-run a")
    page.find(".subtitle", "Scheduled for Dec 24, 2025, 02:30")
    page.find(".zone", "Times in Europe/Berlin")
    run = page.text("h1")
    page.click("nav a", "Tasks")
    page.find(".zone", "Times in America/Los_Angeles")
    page.click("td.run a", run)
    page.find("h1", run)


def test_a_time_is_entered_correctly_when_the_clocks_change(page, cluster):
    page.open(cluster)
    page.find(".zone")
    times = page.js("""return import('./ui/core/format.js').then(({setZone, fromWallClock}) => {
        setZone('Europe/Berlin');
        return arguments[0].map((time) => new Date(fromWallClock(time)).toISOString().slice(5, 16)) })""",
                    ["2026-03-29T01:30", "2026-03-29T03:00", "2026-10-25T02:30", "2026-10-25T03:00"])
    assert times == ["03-29T00:30", "03-29T01:00", "10-25T00:30", "10-25T02:00"]


def test_the_schedule_shows_its_workflow_and_asks_for_parameters(page, cluster):
    define(cluster)
    page.open(cluster, "#/schedules/etl")
    page.find(".source", f"# {MARKUP}\nset:")
    page.find("[aria-label=Parameters]", "sales (cannot be overridden)")
    assert [node.text for node in page.all(".node-name")] == ["load", "report"] and len(page.all(".edge")) == 1
    page.click("button", "Backfill…")
    assert not page.find("dialog input[name='set:table']").is_enabled()
    set_value(page, "dialog input[name='set:region']", "us")
    count_runs(page, "2026-01-01T00:00", "2026-01-02T00:00")
    page.click("dialog button", "Start 1 run")
    wait_runs(cluster, "succeeded")
    page.click("button", "Run now")
    set_value(page, "dialog input[name='set:region']", MARKUP)
    page.check_accessibility()
    page.click("dialog button", "Run now")
    page.click(".toast a", "Open the run")
    page.find(".parameters", f"region={MARKUP} (overridden)")
    wait_runs(cluster, "succeeded", "succeeded")
    assert [line.rsplit(" ", 1)[0] for line in ran(cluster)] == ["v1 us", f"v1 {MARKUP}"]


def test_the_failed_days_of_a_period_are_repaired_with_the_latest_definition(page, cluster):
    define(cluster)
    broken = [cluster.dir / f"broken-2026-01-0{day}T02:30:00Z" for day in (1, 3)]
    for path in broken:
        path.touch()
    cluster.dtss("schedule", "backfill", "etl", "--from", "2026-01-01", "--to", "2026-01-04")
    wait_runs(cluster, "failed", "succeeded", "failed")
    for path in broken:
        path.unlink()
    define(cluster, "edit", "v2")
    page.allow("rerun.*400")
    page.open(cluster, "#/schedules/etl?from=2026-01-01&to=2026-01-03")
    page.click("button", "Rerun a period")
    page.click("dialog input[name=latest]")
    assert "Jan 2" not in page.find("dialog [role=status]", "4 tasks of 2 runs will run").text
    page.check_accessibility()
    assert len(ran(cluster)) == 3
    page.click("dialog button", "Rerun")
    wait_runs(cluster, *["succeeded"] * 3)
    assert ran(cluster)[3:] == ["v2 eu 2026-01-01T02:30:00Z", "v2 eu 2026-01-03T02:30:00Z"]


def test_a_rerun_after_an_edit_asks_which_definition_to_use(page, cluster):
    define(cluster)
    cluster.api("POST", "schedules/etl/fire?slot=2026-01-01T02:30:00Z")
    wait_runs(cluster, "succeeded")
    define(cluster, "edit", "v2")
    page.allow("rerun.*400")
    page.open(cluster, "#/workflows/etl%401")
    page.click("button", "Rerun…")
    page.find("dialog .notice", "the definition has changed")
    assert not page.find("dialog button", "Rerun").is_enabled()
    page.click("dialog input[name='allow:old_definition']")
    page.find("dialog [role=status]", "2 tasks will run")
    page.check_accessibility()
    page.click("dialog button", "Rerun")
    page.find(".subtitle", "try 2 finished")
    assert ran(cluster) == ["v1 eu 2026-01-01T02:30:00Z"] * 2


def make_stale(cluster):
    """Runs two days, and retries the task "load" of the first one."""
    define(cluster)
    cluster.dtss("schedule", "backfill", "etl", "--from", "2026-01-01", "--to", "2026-01-03")
    wait_runs(cluster, "succeeded", "succeeded")
    cluster.wait_state(cluster.api("POST", "tasks/1/retry")["id"], "succeeded")
    wait_runs(cluster, "succeeded", "succeeded")


def test_a_stale_task_is_shown_and_repaired(page, cluster):
    make_stale(cluster)
    define(cluster, "edit", "v2")
    page.open(cluster, "#/tasks/2")
    page.find(".why.tone-warn", "stale because load")
    page.open(cluster, "#/schedules/etl")
    page.find(".legend", "Stale")
    assert len(page.all(".run-grid .state-mark.tone-warn")) == 2
    page.click(".run-grid a[title^=report][title$=stale]")
    page.find("h1", "report")
    page.open(cluster, "#/workflows/etl%401")
    page.find(".notice", "report: stale because of load")
    assert not page.all(".notice", "had warnings")
    page.click(".graph-node.tone-warn", "Succeeded · stale")
    page.find(".side-panel .why", "stale because load")
    page.allow("rerun.*400")
    page.click("button", "Rerun the stale tasks")
    page.click("dialog input[name=latest]")
    page.find("dialog", "1 task will run:\nreport: stale because of load\nWill not run:\nload: left alone")
    page.check_accessibility()
    page.click("dialog button", "Rerun")
    page.find(".subtitle", "try 3 finished")
    page.gone("main", "stale")


def test_the_stale_runs_of_a_period_are_repaired(page, cluster):
    make_stale(cluster)
    page.open(cluster, "#/schedules/etl?from=2026-01-01&to=2026-01-02")
    page.click("button", "Rerun a period")
    set_value(page, "dialog select", "all")
    page.find("dialog", "load: requested (2 times)")
    set_value(page, "dialog select", "stale")
    assert "report: stale because of load" in page.find("dialog", "1 task of 1 run will run").text
    page.click("dialog button", "Rerun")
    page.gone(".legend", "Stale")


def test_the_page_of_an_earlier_try_shows_its_own_result(page, cluster):
    first = cluster.submit("echo try-$DTSS_TASK >$DTSS_RESULT")
    cluster.wait_state(first, "succeeded")
    cluster.wait_state(cluster.api("POST", f"tasks/{first}/retry")["id"], "succeeded")
    page.open(cluster, f"#/tasks/{first}")
    page.find("main", f"try-{first}")


def test_the_limit_of_active_runs_is_shown_and_survives_a_pause(page, cluster):
    add(cluster, "s", max_active_runs=3, tasks=[{"name": "a", "argv": ["true"]}])
    page.open(cluster, "#/schedules/s")
    page.click("button", "Pause")
    page.find("button", "Resume")
    page.find("dd", "At most 3")


def test_the_captions_of_a_definition_show_scripts_without_their_shell(page, cluster):
    cluster.dtss("schedule", "add", "s", "--cron", "30 2 * * *", "--begin", FUTURE, "-f", "-", input="""
shell: bash -euo pipefail
tasks:
  a: {run: echo a, if: test -e 'x y'}
  b: {run: BEGIN, shell: awk -f}
  c: {run: [test, -e, c]}
""")
    page.open(cluster, "#/schedules/s")
    page.find(".node-status")
    assert [node.text for node in page.all(".node-status")] == ["if test -e 'x y' · echo a", "BEGIN", "test -e c"]


def test_the_preview_of_a_period_shows_a_runs_own_time_after_a_change_of_zone(page, cluster):
    add(cluster, "s", tz="Europe/Berlin", tasks=[{"name": "a", "argv": ["false"]}])
    cluster.api("POST", "schedules/s/fire?slot=2026-01-02T01:30:00Z")
    wait_runs(cluster, "failed")
    cluster.dtss("schedule", "edit", "s", "--tz", "America/Los_Angeles")
    page.open(cluster, "#/schedules/s?from=2026-01-01&to=2026-01-01")
    page.click("button", "Rerun a period")
    page.find("dialog [role=status]", "runs as 2026-01-02T02:30:00+01:00")


def test_a_rerun_overrides_a_parameter_that_only_the_latest_definition_has(page, cluster):
    cluster.dtss("schedule", "add", "etl", "--cron", "30 2 * * *", "--begin", FUTURE, "-f", "-",
                 input="tasks: {load: 'false', report: {after: load, run: 'true'}}")
    cluster.api("POST", "schedules/etl/fire?slot=2026-01-01T02:30:00Z")
    wait_runs(cluster, "failed")
    define(cluster, "edit", "v2")
    page.allow("rerun.*400")
    page.open(cluster, "#/workflows/etl%401")
    page.click("button", "Rerun…")
    set_value(page, "dialog input[name='set:region']", "eu")  # The default value counts as an override too.
    page.find("dialog .notice", "region")
    page.click("dialog input[name=latest]")
    page.click("dialog button", "Rerun")
    page.find(".parameters", "region=eu (overridden)")
    wait_runs(cluster, "succeeded")
    assert ran(cluster) == ["v2 eu 2026-01-01T02:30:00Z"]


def test_a_task_is_rerun_with_its_downstream_tasks_and_then_the_whole_run(page, cluster):
    run = cluster.dtss("submit", "-f", "-", input="""
tasks:
  prep: echo prep >>ran
  merge: {after: prep, run: echo merge >>ran}
  load: {after: merge, run: echo load >>ran}
finally: echo finally >>ran
""")
    everything = ["prep", "merge", "load", "finally"]
    cluster.dtss("wait", run)
    page.open(cluster, f"#/workflows/{run}")
    page.click(".graph-node[title=merge]")
    page.click(".side-panel button", "Rerun from here")
    page.find("dialog", "3 tasks will run:\nmerge: requested\nload: downstream of merge\nfinally: ")
    page.click("dialog button", "Rerun")
    page.wait(lambda: ran(cluster) == everything + everything[1:], "the downstream tasks")
    page.click(".side-panel a", "Previous try")
    page.find(".side-panel a", "Open task 2")
    page.find(".subtitle", "try 2 finished")
    page.click(".page-header button", "Rerun…")
    page.find("dialog", "4 tasks will run")
    page.click("dialog button", "Rerun")
    page.wait(lambda: ran(cluster) == everything + everything[1:] + everything, "all tasks")


def test_the_scheduler_says_why_it_refuses_a_rerun(page, cluster):
    cluster.dtss("submit", "-f", "-", input="tasks: {a: 'true', b: {after: a, hold: true, run: 'true'}}")
    page.allow("rerun.*409")
    page.open(cluster, "#/tasks/1")
    page.click("button", "Rerun from here")
    page.find("dialog .notice", "is still active; wait for it or cancel it")
    assert not page.find("dialog button", "Rerun").is_enabled()


def test_a_marked_task_is_shown_as_marked_everywhere(page, cluster):
    add(cluster, "s", tasks=[{"name": "load", "argv": ["false"]},
                             {"name": "next", "argv": ["true"], "after": ["load"]}])
    cluster.api("POST", "schedules/s/fire")
    wait_runs(cluster, "failed")
    page.open(cluster, "#/workflows/s%401?task=1")
    page.click(".side-panel button", "Mark succeeded")
    page.type("dialog input[name=reason]", MARKUP)
    page.click("dialog button", "Mark succeeded")
    page.find(".side-panel .why", f"Marked as succeeded without running: {MARKUP}")
    page.find(".graph-node[title=next]", "Succeeded")
    marked = cluster.api("GET", "tasks/1")["retried_by"]
    following = cluster.api("GET", "tasks/2")["retried_by"]
    for route, selector in [("workflows/s%401", ".graph-node[title=load]"), ("workflows/s%401?view=gantt", ".gantt"),
                            ("workflows/s%401?view=table", "tbody"), (f"tasks/{marked}", ".page-title"),
                            (f"tasks/{following}", ".related"), ("tasks", "td.state")]:
        page.open(cluster, f"#/{route}")
        page.find(selector, "Marked succeeded")
    page.find(".reason", MARKUP)
    page.open(cluster, "#/schedules/s")
    page.find(".run-grid a[aria-label^=load][aria-label$='Marked succeeded']")


def test_a_stopped_backfill_can_be_started_again(page, new_cluster):
    cluster = new_cluster(agents=())
    define(cluster)
    cluster.dtss("schedule", "backfill", "etl", "--from", "2026-01-01", "--to", "2026-01-04")
    page.open(cluster, "#/schedules/etl")
    page.find(".whole-run a[aria-label*=Queued]")
    page.click("button", "Stop backfill")
    page.click("dialog button", "Stop the backfill")
    page.find(".toast", "Cancelled 3 runs of etl.")
    wait_runs(cluster, *["cancelled"] * 3)
    page.click("button", "Backfill…")
    count_runs(page, "2026-01-01T00:00", "2026-01-04T00:00")
    page.click("dialog button", "Start 3 runs")
    page.find(".toast", "Started 3 runs of etl.")
    cluster.dtss("schedule", "edit", "etl", "--cron", "0 3 * * *")
    page.click("button", "Backfill…")
    count_runs(page, "2026-01-01T00:00", "2026-01-06T00:00")
    page.find("dialog button", "Start 2 runs")


def test_a_backfill_counts_runs_by_their_own_day(page, new_cluster):
    cluster = new_cluster(agents=())
    define(cluster)
    cluster.dtss("schedule", "edit", "etl", "--cron", "0 22 * * *", "--tz", "UTC")
    cluster.dtss("schedule", "backfill", "etl", "--from", "2026-01-01", "--to", "2026-01-04")
    cluster.dtss("schedule", "edit", "etl", "--tz", "Asia/Tokyo")
    page.open(cluster, "#/schedules/etl")
    page.click("button", "Backfill…")
    count_runs(page, "2026-01-02T00:00", "2026-01-06T00:00")
    page.find("dialog button", "Start 2 runs")


def test_a_backfill_skips_a_day_that_has_all_its_runs_at_other_times(page, new_cluster):
    cluster = new_cluster(agents=())
    define(cluster)
    cluster.dtss("schedule", "edit", "etl", "--cron", "0 0,12 * * *", "--tz", "Asia/Tokyo")
    cluster.dtss("schedule", "backfill", "etl", "--from", "2026-01-01", "--to", "2026-01-03T06:00")
    cluster.dtss("schedule", "edit", "etl", "--cron", "0 6,9 * * *")
    page.open(cluster, "#/schedules/etl")
    page.click("button", "Backfill…")
    count_runs(page, "2026-01-01T08:00", "2026-01-02T08:00")
    page.find("dialog .notice", "has already run")
    count_runs(page, "2026-01-01T00:00", "2026-01-03T08:00")  # The third day has only one of its two runs.
    assert "4 times that already ran" in page.find("dialog", "Start 1 run of etl?").text


def test_a_removed_run_shows_its_record_and_can_be_rerun(page, cluster):
    def keep(rule):
        (cluster.dir / "dtssd.conf").write_text(f"{SETTINGS}keep = {rule}\n")
        cluster.scheduler.process.send_signal(signal.SIGHUP)

    define(cluster)
    broken = cluster.dir / "broken-2026-01-01T02:30:00Z"
    broken.touch()
    cluster.api("POST", "schedules/etl/fire?slot=2026-01-01T02:30:00Z")
    wait_runs(cluster, "failed")
    broken.unlink()
    keep("1")  # An age limit would not apply in the scheduler's first minute.
    until(lambda: cluster.api("GET", "runs/etl%401").get("removed"), "retention")
    keep("forever")
    page.open(cluster, "#/schedules/etl")
    page.find(".notice", "The latest run failed.")
    page.click(".whole-run a[aria-label*='tasks removed']")
    page.find(".notice", "have been removed")
    page.find(".page-title", "Failed")
    page.find("[aria-label=Record]", "1 failed")
    page.check_accessibility()
    page.click("button", "Rerun…")
    page.click("dialog button", "Rerun")
    page.find(".graph-node[title=report]", "Succeeded")
    assert len(ran(cluster)) == 2


def test_a_reader_sees_a_run_and_cannot_repair_it(page, new_cluster):
    cluster = new_cluster(tokens=True)
    add(cluster, "s", tasks=[{"name": "a", "argv": ["false"]}, {"name": "b", "argv": ["true"]}])
    cluster.api("POST", "schedules/s/fire")
    wait_runs(cluster, "failed")
    page.sign_in(cluster, cluster.token("r", "reader"))
    page.open(cluster, "#/schedules/s")
    page.find(".run-grid a[aria-label^=a][aria-label*=Failed]")
    assert not page.all("button", "Rerun") and not page.all("button", "ackfill")
    page.click(".whole-run a")
    page.click(".graph-node[title=a]")
    page.find(".side-panel h2", "a")
    assert not page.all("button", "Rerun") and not page.all("button", "Mark")


def test_the_pages_work_while_runs_are_unavailable(page, cluster):
    define(cluster)
    cluster.api("POST", "schedules/etl/fire")
    page.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": """const real = fetch;
        fetch = (url, options) => /v2.runs|workflow$/.test(url)
            ? Promise.resolve(Response.json({error: 'upgrading', code: 'UNSUPPORTED'}, {status: 400}))
            : real(url, options)"""})
    page.open(cluster, "#/schedules/etl")
    page.click(".whole-run a[aria-label$='2 succeeded']")
    page.find(".graph-node[title=report]", "Succeeded")
    assert not page.all("button", "Rerun")
