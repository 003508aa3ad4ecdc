# SPDX-License-Identifier: MIT
"""The history of a durable job on its page, and the dialog that sends a message."""
from harness.durable import HISTORY, record_history, start_run

MARKUP = "<img src=x onerror=alert(1)>"
LARGE = "9223372036854775809"  # A double cannot hold it.
STEPS, UNREAD = "section[aria-label='Steps']", "section[aria-label='Unread messages']"


def start_waiting_job(cluster):
    run = start_run(cluster.scheduler)
    record_history(run)
    cluster.api("POST", f"tasks/{run.id}/messages", {"name": MARKUP, "value": "private"})
    run.suspend("#receive/review#2", message_name="review", timeout_ms=3 * 86400000)
    return run.id


def test_the_page_has_the_history_and_sends_the_awaited_message(page, new_cluster):
    cluster = new_cluster(agents=())
    job = start_waiting_job(cluster)
    page.open(cluster, "#/tasks")
    page.find(".task-list", "Waiting for a message until")
    page.open(cluster, f"#/tasks/{job}")
    page.find(".why h2", "review")
    page.find(STEPS, "waiting for message review")
    titles = [item.text.partition(":")[0] for item in page.all(f"{STEPS} .moment > :first-child")]
    assert titles == [*HISTORY, "waiting for message review"]
    page.find(STEPS, "Declined: card <b>")
    page.find(f"{STEPS} a[href='#/tasks/13']")
    page.find(UNREAD, MARKUP)
    page.find("section[aria-label='Timeline']", "Attempt 1: Suspended")
    assert not page.all("button", "Promote") and not page.all("section[aria-label='Estimate']")
    for scheme, width in ("dark", 360), ("light", 1440):
        page.color_scheme(scheme)
        page.resize(width, 1300)
        page.check_width("the history")
        page.check_accessibility()
    page.screenshot("durable-job")

    page.click("button", "Send a message")
    assert page.find("dialog [name=name]").get_attribute("value") == "review"
    page.press("yes")
    page.click("dialog button", "Send")
    page.find("dialog .notice", "not valid JSON")
    page.check_accessibility()
    page.screenshot("durable-send")
    page.find("dialog textarea").clear()
    page.type("dialog textarea", LARGE)
    page.click("dialog button", "Send")
    page.find(".toast", f"Sent review to task {job}.")
    page.find(UNREAD, LARGE)
    cluster.wait_state(job, "ready")
    assert [each["preview"] for each in cluster.api("GET", f"tasks/{job}/messages")["messages"]] == ['"private"', LARGE]
    cluster.api("POST", f"tasks/{job}/cancel", "")
    page.gone("button", "Send a message")


def test_a_reader_cannot_send_and_sees_no_values(page, new_cluster):
    page.allow(r"/tail\?.* 403")  # A reader may not read the log of a function job.
    cluster = new_cluster(agents=(), tokens=True)
    job = start_waiting_job(cluster)
    page.sign_in(cluster, cluster.token("viewer", "reader"))
    page.open(cluster, f"#/tasks/{job}")
    page.find(UNREAD, MARKUP)
    assert not page.all("button", "Send a message")
    assert "private" not in page.text("main") and "approved" not in page.text("main")
