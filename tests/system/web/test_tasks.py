# SPDX-License-Identifier: MIT
"""The task list: search, filters, selection, actions on many tasks, and live updates."""
import pytest
from selenium.webdriver import ActionChains, Keys

ROWS = "table[aria-label=Tasks] tbody tr"


def listed(page):
    return page.js("return [...document.querySelectorAll(arguments[0])].map(e => +e.textContent.slice(1))",
                   ROWS + " .id")


def expect_listed(page, ids):
    page.wait(lambda: listed(page) == list(ids) and not page.all("[inert]"), f"the tasks {ids}")


def checkbox(task):
    return f"input[aria-label='Select task {task}']"


def submit_many(cluster, count, **fields):
    return [task["id"] for task in cluster.api("POST", "tasks", [{"argv": ["true"], **fields}] * count)["tasks"]]


def states(cluster):
    return [task["state"] for task in cluster.api("GET", "tasks?limit=1000")["tasks"]]


def test_empty_list_says_what_to_do_and_fills_by_itself(cluster, page):
    page.open(cluster, "#/tasks")
    page.find(".empty", "dtss submit")
    page.check_accessibility()
    cluster.submit("echo no such table >&2; exit 3", name="load")
    page.find(ROWS, "Exited with status 3: no such table")
    page.check_accessibility()


def test_search_and_filters_live_in_the_url(cluster, page):
    mail = cluster.submit(name="send-mail", queue="mail", key="order-7", hold=True)
    failed = cluster.submit("exit 1", name="resend-MAIL")
    other = cluster.submit(name="backup")
    cluster.wait_state(failed, "failed")
    page.open(cluster, "#/tasks")
    expect_listed(page, [other, failed, mail])
    page.press("/")
    page.press("mail")
    expect_listed(page, [failed, mail])
    page.click(".tabs a", "Failed")
    expect_listed(page, [failed])
    assert page.js("return location.hash") == "#/tasks?search=mail&state=failed,expired,quarantined"
    page.driver.refresh()
    expect_listed(page, [failed])
    assert page.find("input[type=search]").get_attribute("value") == "mail"
    page.driver.back()
    expect_listed(page, [failed, mail])
    page.click("button", "Filters")
    page.type("input[name=key]", "order-7", Keys.ENTER)
    expect_listed(page, [mail])
    page.check_accessibility()
    page.click(".chip button")
    expect_listed(page, [failed, mail])
    page.type("input[type=search]", Keys.CONTROL, "a", Keys.NULL, f"#{other}", Keys.ENTER)
    page.find("h1", "backup")


def test_search_continues_over_several_requests(new_cluster, page):
    cluster = new_cluster(agents=())
    oldest = cluster.submit(name="needle-1")
    for _ in range(50):  # One request searches about 30 MB of specifications.
        submit_many(cluster, 200, name="hay", argv=["echo", "x" * 4000])
    newest = cluster.submit(name="needle-2")
    page.open(cluster, "#/tasks?search=needle")
    expect_listed(page, [newest, oldest])
    page.gone(".list-footer", "Searching")
    assert page.js("return performance.getEntriesByType('resource').some(r => /search=.*after=/.test(r.name))")
    cluster.api("POST", f"tasks/{oldest}/cancel")
    page.find(ROWS, "Cancelled")
    assert listed(page) == [newest, oldest]


def test_invalid_filter_is_reported(cluster, page):
    page.allow("status of 400")
    page.open(cluster, "#/tasks?state=broken")
    assert "state" in page.find(".empty", "not valid").text
    page.click("a", "Show all tasks")
    page.find(".empty", "No tasks yet")


def test_pages(cluster, page):
    ids = submit_many(cluster, 60, hold=True)[::-1]
    page.open(cluster, "#/tasks")
    expect_listed(page, ids[:50])
    page.click("a", "Older")
    expect_listed(page, ids[50:])
    page.click("a", "Newest")
    expect_listed(page, ids[:50])


@pytest.mark.parametrize("action, fields, before, after", [
    ("Hold", {"not_before": "+1h"}, "delayed", ["held", "held", "delayed"]),
    ("Release", {"hold": True}, "held", ["succeeded", "succeeded", "held"]),
    ("Cancel", {"hold": True}, "held", ["cancelled", "cancelled", "held"]),
    ("Retry", {"argv": ["false"]}, "failed", ["failed"] * 5),
    ("Remove", {}, "succeeded", ["succeeded"]),
])
def test_action_on_a_selection(cluster, page, action, fields, before, after):
    ids = submit_many(cluster, 3, **fields)
    page.wait(lambda: states(cluster) == [before] * 3)
    page.open(cluster, "#/tasks")
    page.click(checkbox(ids[0]))
    page.click(checkbox(ids[1]))
    page.click(".selection button", action)
    page.click("dialog button", f"{action} 2 tasks")
    page.find(".toast", " 2 tasks.")
    page.wait(lambda: states(cluster) == after, after)
    page.gone(".selection")


def test_action_on_all_matches_covers_exactly_the_counted_tasks(cluster, page):
    submit_many(cluster, 70, hold=True, queue="mail")
    cluster.submit(hold=True)
    page.open(cluster, "#/tasks?queue=mail")
    page.click("thead input")
    page.click("button", "Select all matches")
    page.click(".selection button", "Cancel")
    assert "Queue: mail" in page.find("dialog", "Cancel 70 tasks?").text
    page.check_accessibility()
    page.click("dialog button", "Go back")
    page.gone("dialog")
    assert states(cluster) == ["held"] * 71
    page.click(".selection button", "Cancel")
    page.find("dialog")
    cluster.submit(hold=True, queue="mail")
    page.click("dialog button", "Cancel 70 tasks")
    page.find(".toast", "Cancelled 70 tasks.")
    assert states(cluster) == ["cancelled"] * 70 + ["held"] * 2


def test_retry_of_all_matches_takes_only_failures(cluster, page):
    cluster.wait_state(cluster.submit(), "succeeded")
    failed = cluster.submit("exit 1")
    cluster.wait_state(failed, "failed")
    page.open(cluster, "#/tasks?indices=yes")
    page.click("thead input")
    page.click("button", "Select all matches")
    page.click(".selection button", "Retry")
    page.click("dialog button", "Retry 1 task")
    page.find(ROWS, f"Retried as #{failed + 1}")
    assert len(states(cluster)) == 3


def test_a_delayed_task_is_promoted(cluster, page):
    task = cluster.submit(not_before="2099-01-02T03:04:05Z")
    page.open(cluster, f"#/tasks/{task}")
    page.click("button", "Promote")
    page.wait(lambda: states(cluster) == ["succeeded"])


def test_live_update_keeps_the_selection_and_the_confirmation(cluster, page):
    first, second, third, fourth = submit_many(cluster, 4, hold=True)
    page.open(cluster, "#/tasks?state=held")
    page.click(checkbox(first))
    ActionChains(page.driver).key_down(Keys.SHIFT).click(page.find(checkbox(third))).key_up(Keys.SHIFT).perform()
    page.click(".selection button", "Cancel")
    page.find("dialog", "Cancel 3 tasks?")
    submit_many(cluster, 60, hold=True)
    cluster.api("POST", f"tasks/{fourth}/release")
    page.find(ROWS, "Succeeded")
    assert listed(page) == [fourth, third, second, first]
    assert len(page.all("tbody input:checked")) == 3
    assert page.js("return document.activeElement.textContent") == "Go back"
    page.click("dialog button", "Cancel 3 tasks")
    page.wait(lambda: states(cluster) == ["cancelled"] * 3 + ["succeeded"] + ["held"] * 60)
    page.wait(lambda: len(listed(page)) == 50)


def test_live_update_keeps_typed_input_and_selected_text(cluster, page):
    task = cluster.submit(name="report", hold=True)
    page.open(cluster, "#/tasks")
    page.click("button", "Filters")
    page.type("input[name=owner]", "ali")
    cluster.submit(name="newer", hold=True)
    page.find(ROWS, "newer")
    assert page.js("return [document.activeElement.name, document.activeElement.value]") == ["owner", "ali"]
    page.press(Keys.BACKSPACE * 3)
    page.js("getSelection().selectAllChildren(arguments[0])", page.find("bdi", "report"))
    cluster.api("POST", f"tasks/{task}/cancel")
    page.find(ROWS, "Cancelled")
    assert page.js("return String(getSelection())") == "report"


def test_keyboard_alone(cluster, page):
    def tab_to(name):
        for _ in range(40):
            ActionChains(page.driver).send_keys(Keys.TAB).perform()
            if page.driver.switch_to.active_element.accessible_name == name:
                return
        pytest.fail(f"the tab key does not reach {name}")

    task = cluster.submit(hold=True)
    page.open(cluster, "#/tasks")
    expect_listed(page, [task])
    tab_to("Skip to content")
    page.press(Keys.ENTER)
    tab_to(f"Select task {task}")
    page.press(Keys.SPACE)
    tab_to("Cancel")
    page.press(Keys.ENTER)
    page.find("dialog")
    page.press(Keys.ESCAPE)
    page.gone("dialog")
    assert states(cluster) == ["held"]
    page.press(Keys.ENTER)
    page.find("dialog")
    tab_to("Cancel 1 task")
    page.press(Keys.ENTER)
    cluster.wait_state(task, "cancelled")


def test_actions_follow_the_role(new_cluster, page):
    cluster = new_cluster(agents=(), tokens=True)
    task = cluster.submit(name="payroll", hold=True)
    page.sign_in(cluster, cluster.token("rita", "reader"))
    page.open(cluster, "#/tasks")
    expect_listed(page, [task])
    assert not page.all("main input[type=checkbox], a[href='#/submit']")
    page.click("a", "payroll")
    page.find(".why", "hold")
    assert not page.all(".page-header button, .why button")
    page.open(cluster, "#/submit")
    page.find(".empty", "may not submit")

    page.sign_in(cluster, cluster.token("sam", "submitter", queues=["build"]))
    page.open(cluster, "#/submit")
    page.driver.refresh()
    page.type("textarea[name=argv]", "true")
    page.click("button", "Submit")
    page.click(".page-header button", "Hold")
    own = cluster.wait_state(task + 1, "held")
    assert (own["owner"], own["queue"]) == ("sam", "build")
    page.click("nav a", "Tasks")
    expect_listed(page, [task + 1])


def test_lost_connection_keeps_the_page_and_recovers(new_cluster, page):
    page.allow("net::ERR_")
    cluster = new_cluster(agents=())
    task = cluster.submit(hold=True)
    page.open(cluster, "#/tasks")
    page.click(checkbox(task))
    cluster.scheduler.kill()
    page.find(".banner", "Connection lost")
    page.check_accessibility()
    cluster.scheduler.start()
    cluster.api("POST", f"tasks/{task}/cancel")
    page.gone(".banner")
    page.find(ROWS, "Cancelled")
    assert page.find(checkbox(task)).is_selected()


def test_theme_choice_overrides_the_system_and_lasts(cluster, page):
    def background():
        return page.js("return getComputedStyle(document.body).backgroundColor")

    page.open(cluster, "#/tasks")
    page.find("h1")
    light = background()
    page.color_scheme("dark")
    assert background() != light
    page.click("button", "Theme: auto")
    page.driver.refresh()
    page.find("button", "Theme: light")
    assert background() == light
