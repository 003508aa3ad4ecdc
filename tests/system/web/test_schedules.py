# SPDX-License-Identifier: MIT
"""The list of schedules, and the grid and the actions of one."""
from selenium.webdriver import Keys

FUTURE = "2199-01-01T00:00:00Z"


def add(cluster, name, **members):
    """Adds a daily schedule that does not run by itself during the test."""
    task = {} if "tasks" in members else {"task": {"argv": ["true"]}}
    cluster.api("POST", "schedules", {"name": name, "cron": "30 2 * * *", "begin": FUTURE, **task, **members})


def slots(cluster):
    return [task["labels"]["slot"] for task in cluster.api("GET", "tasks")["tasks"]]


def open_in_zone(page, cluster, route, zone):
    page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": zone})
    page.open(cluster, route)


def count_runs(page, start, end):
    for name, value in ("from", start), ("to", end):
        page.js("arguments[0].value = arguments[1]", page.find(f"dialog input[name={name}]"), value)
    page.click("dialog button", "Count the runs")


def test_pause_resume_and_fire(page, cluster):
    add(cluster, "a/b c")
    page.open(cluster, "#/schedules")
    page.click("button", "Pause")
    page.find("tbody .badge", "Paused")
    assert cluster.api("GET", "schedules/a%2Fb%20c")["paused"]
    page.wait(lambda: not page.all("[aria-busy]"), "the end of the action")
    page.press(Keys.ENTER)  # The button keeps the focus when it becomes Resume.
    page.gone("tbody .badge", "Paused")
    assert not cluster.api("GET", "schedules/a%2Fb%20c")["paused"]
    page.click("button", "Run now")
    page.click("dialog button", "Run now")
    page.find(".state-mark[aria-label$='1 succeeded']")
    assert len(slots(cluster)) == 1


def test_next_runs_are_in_the_schedules_zone(page, cluster):
    add(cluster, "s", tz="America/New_York", end="2199-01-04T00:00:00Z", **{"except": "2199-01-02"})
    open_in_zone(page, cluster, "#/schedules/s", "Asia/Tokyo")
    page.find(".subtitle", "Every day at 02:30 (America/New_York)")
    times = [time.text for time in page.all(".next-runs li > time")]
    assert times == ["Jan 1, 2199, 02:30:00 EST", "Jan 3, 2199, 02:30:00 EST"]
    page.click("button", "Pause")
    page.find("[aria-label='Next runs']", "paused")
    assert not page.all(".next-runs")


def test_the_grid_has_a_cell_for_each_task_of_each_run(page, cluster):
    add(cluster, "s", tasks=[{"name": "load", "argv": ["sh", "-c", "test $DTSS_SLOT != 2026-01-02T02:30:00Z"]},
                             {"name": "report", "argv": ["true"], "after": ["load"]}])
    page.open(cluster, "#/schedules/s")
    page.find(".card-note", "has not run yet")
    cluster.dtss("schedule", "backfill", "s", "--from", "2026-01-01", "--to", "2026-01-03")

    def states():
        return [mark.get_attribute("aria-label").split(": ")[1].split()[0]
                for mark in page.all(".run-grid tr:not(.whole-run) a")]

    page.wait(lambda: states() == ["Failed", "Succeeded", "Skipped", "Succeeded"], "the grid")
    page.type(".whole-run a", Keys.DOWN)
    page.press(Keys.RIGHT)
    page.press(Keys.DOWN)
    page.press(Keys.ENTER)
    page.wait(lambda: page.driver.current_url.endswith("#/tasks/2"), "the report of the first run")


def test_skipped_times_are_in_the_grid_until_their_command_has_run_them(page, cluster):
    cluster.api("POST", "schedules", {"name": "s", "cron": "@every 1s", "task": {"argv": ["true"], "tags": ["none"]}})
    page.open(cluster, "#/schedules/s")
    page.find(".whole-run .state-mark.tone-warn[aria-label$='an earlier run had not finished']")
    cluster.api("POST", "schedules/s/pause")
    gap = cluster.api("GET", "schedules/s")["skipped_times"][0]
    page.find(".gaps li:last-child", f"Skipped {gap['count']} time")
    cluster.dtss(*page.find(".gaps li:last-child code").text.split()[1:])
    page.gone(".whole-run .state-mark[aria-label$='an earlier run had not finished']")


def test_a_backfill_counts_first_and_leaves_out_what_ran(page, cluster):
    add(cluster, "s", **{"except": "2026-01-04"})
    cluster.api("POST", "schedules/s/fire?slot=2026-01-02T02:30:00Z")
    open_in_zone(page, cluster, "#/schedules/s", "Asia/Tokyo")
    page.click("button", "Backfill")
    count_runs(page, "2026-01-01T02:30", "2026-01-06T02:30")
    assert "1 time that already ran" in page.find("dialog", "Start 3 runs of s?").text
    assert len(slots(cluster)) == 1
    page.allow("fire.*409")
    cluster.api("POST", "schedules/s/fire?slot=2026-01-03T02:30:00Z")
    page.click("dialog button", "Start 3 runs")
    page.find(".toast", "Started 2 runs of s. The scheduler skipped 1.")
    assert slots(cluster) == [f"2026-01-0{day}T02:30:00Z" for day in (2, 3, 1, 5)]


def test_a_backfill_proposes_the_skipped_times(page, cluster):
    cluster.api("POST", "schedules", {"name": "s", "cron": "@every 1s", "task": {"argv": ["true"], "tags": ["none"]}})
    page.wait(lambda: cluster.api("GET", "schedules/s")["skips"] >= 2, "skipped times")
    cluster.api("POST", "schedules/s/pause")
    open_in_zone(page, cluster, "#/schedules/s", "UTC")
    page.click("button", "Backfill")
    page.click("dialog button", "Count the runs")
    page.click("dialog button", "Start")
    page.find(".toast", "Started")
    first, *backfilled = slots(cluster)
    assert len(backfilled) >= 2 and min(backfilled) > first


def test_a_backfill_does_not_repeat_a_removed_run(page, cluster):
    add(cluster, "s")
    task = cluster.api("POST", "schedules/s/fire?slot=2026-01-02T02:30:00Z")["last_task"]
    cluster.dtss("wait", str(task))
    cluster.dtss("rm", str(task))
    open_in_zone(page, cluster, "#/schedules/s", "UTC")
    page.allow("fire.*409")
    page.click("button", "Backfill")
    count_runs(page, "2026-01-02T00:00", "2026-01-04T00:00")
    page.click("dialog button", "Start 2 runs")
    assert "--force" in page.find(".toast", "The scheduler refused 1 time").text
    assert slots(cluster) == ["2026-01-03T02:30:00Z"]


def test_a_backfill_explains_a_period_that_it_cannot_run(page, cluster):
    add(cluster, "s", cron="* * * * *")
    cluster.api("POST", "schedules/s/fire?slot=2026-01-01T00:00:00Z")
    open_in_zone(page, cluster, "#/schedules/s", "UTC")
    page.click("button", "Backfill")
    for start, end, problem in [("2198-01-01T00:00", "", "must be in the past"),
                                ("2026-01-02T00:00", "2026-01-02T00:00", "must be later"),
                                ("2026-01-01T00:00", "2026-02-01T00:00", "End it at Jan 7, 2026, 22:40:00"),
                                ("2026-01-01T00:00", "2026-01-01T00:01", "has already run")]:
        count_runs(page, start, end)
        page.find("dialog .notice", problem)
    assert len(slots(cluster)) == 1


def test_a_long_backfill_can_be_stopped(page, new_cluster):
    cluster = new_cluster(agents=())
    add(cluster, "s", cron="* * * * *")
    open_in_zone(page, cluster, "#/schedules/s", "UTC")
    page.click("button", "Backfill")
    count_runs(page, "2026-01-01T00:00", "2026-01-07T22:40")
    page.click("dialog button", "Start 10,000 runs")
    page.click("dialog button", "Stop")
    message = page.find(".toast", "Start the backfill again to continue").text
    assert f"Started {cluster.api('GET', 'schedules/s')['runs']:,} run" in message


def test_backfilled_runs_show_their_night_and_are_in_date_order(page, cluster):
    add(cluster, "nightly", tasks=[{"name": "load", "argv": ["sh", "-c", "test $DTSS_SLOT != 2026-01-04T02:30:00Z"]},
                                   {"name": "report", "argv": ["true"], "after": ["load"]}])
    for start, end in (3, 5), (1, 3):
        cluster.dtss("schedule", "backfill", "nightly", "--from", f"2026-01-0{start}", "--to", f"2026-01-0{end}")
    open_in_zone(page, cluster, "#/schedules/nightly", "UTC")
    page.find(".notice", "In the latest run, load failed")
    assert [day.text for day in page.all(".run-grid thead th div")] == ["Jan 4", "Jan 3", "Jan 2", "Jan 1"]
    page.click(".notice a", "See why")
    page.find(".subtitle", "Scheduled for Jan 4, 2026, 02:30")
    page.open(cluster, "#/")
    page.find(".problem", "scheduled for Jan 4, 2026, 02:30")
    page.find("[aria-label='Recent workflows'] tbody", "scheduled for Jan 1, 2026, 02:30")
    page.open(cluster, "#/tasks?search=night")
    page.find(".empty a", "Open the schedule nightly")
    page.click(".empty a", "Search the workflows")
    page.wait(lambda: len(page.all("tbody tr", "scheduled for Jan")) == 4, "the four runs")
