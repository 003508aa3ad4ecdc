# SPDX-License-Identifier: MIT
"""Queue settings, limits, estimates and replays; and the progress, usage and headers of a task."""
from selenium.webdriver.common.keys import Keys

from harness import BUILD, until

CLEAR = Keys.CONTROL + "a" + Keys.NULL + Keys.DELETE


def queue(cluster, name):
    return next(each for each in cluster.api("GET", "queues")["queues"] if each["name"] == name)


def check_layout(page):
    for width, scheme in [(360, "dark"), (1440, "light")]:
        page.resize(width)
        page.color_scheme(scheme)
        page.check_accessibility()
        page.check_width("the page")


def test_a_queue_is_paused_and_resumed(page, cluster):
    cluster.wait_state(cluster.submit(queue="mail"), "succeeded")
    page.open(cluster, "#/queues")
    page.click("button", "Pause")
    page.click("dialog button", "Pause")
    page.find("tbody .badge", "Paused")
    task = cluster.submit(queue="mail")
    page.open(cluster, "#/")
    page.find(".problem", "is paused")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".why h2", "paused")
    page.resize(360)
    page.click(".why a", "Show the queues")
    page.click("button", "Resume")
    cluster.wait_state(task, "succeeded")


def test_queue_settings_are_changed_and_removed(page, cluster):
    cluster.dtss("queue", "set", "mail", "--weight", "3")
    page.open(cluster, "#/queues")
    page.click("button", "Settings")
    page.type("dialog [name=concurrency]", "2")
    page.type("dialog [name=rate]", "fast")
    page.click("dialog button", "Save")
    page.find("dialog [name=rate]:invalid")
    page.type("dialog [name=rate]", CLEAR, "10/s")
    cluster.dtss("queue", "set", "mail", "--weight", "4")  # The form must not undo a change to another field.
    check_layout(page)
    page.click("dialog button", "Save")
    page.find("tbody", "Concurrency 2 · Rate 10/s · Weight 4")
    page.click("button", "Settings")
    page.type("dialog [name=rate]", CLEAR)
    page.type("dialog [name=concurrency]", CLEAR)
    page.click("dialog button", "Save")
    until(lambda: not {"rate", "concurrency"} & set(queue(cluster, "mail")), "the removal of the settings")


def test_the_policy_of_a_queue_is_shown_and_changed(page, cluster):
    cluster.dtss("queue", "set", "lab", "--max-cpus", "2.5", "--default-timeout", "1h")
    page.open(cluster, "#/queues")
    page.click("button", "Settings")
    page.click("dialog summary", "Defaults and caps")
    page.type("dialog [name=fair_by]", "owner")
    page.type("dialog [name=max_memory]", "0.5")
    page.type("dialog [name=max_gpu]", "0")
    page.type("dialog [name=default_timeout_ms]", CLEAR)
    check_layout(page)
    page.click("dialog button", "Save")
    page.find("tbody", "Fair share by owner · Maximum CPUs 2.5 · Maximum memory (GiB) 0.5 · Maximum GPUs 0")
    assert queue(cluster, "lab")["max_memory"] == 2**29 and "default_timeout_ms" not in queue(cluster, "lab")


def test_a_waiting_task_leads_to_its_limit_which_can_be_raised(page, cluster):
    key = "<b>db/1"
    first, second = (cluster.submit("sleep 600", name=name, concurrency={key: 1}) for name in ("first", "second"))
    cluster.submit(hold=True, rate={"api": "5/m"})
    cluster.wait_state(first, "running")
    page.open(cluster, f"#/tasks/{second}")
    page.find(".facts a", f"{key}=1")
    page.click(".why a", "Show the limit")
    page.find("tbody tr", "1 of 1")
    assert len(page.all("tbody tr")) == 1
    page.click("button", "Override")
    page.type("dialog [name=concurrency]", "2")
    page.click("dialog [name=shared]")
    page.click("dialog button", "Save")
    cluster.wait_state(second, "running")
    page.find("tbody tr", "Shared by all owners · Overridden: concurrency")
    page.type("input[type=search]", CLEAR)
    page.find("tbody tr", "5/m")
    check_layout(page)


def test_a_submitter_sees_limits_but_no_controls(page, new_cluster):
    cluster = new_cluster(tokens=True)
    token = cluster.token("sam", "submitter")
    cluster.shell(f"DTSS_TOKEN={token} dtss submit --hold --concurrency db=3 true")
    page.sign_in(cluster, token)
    for route, text in ("queues", "default"), ("limits", "Owner: sam"):
        page.open(cluster, f"#/{route}")
        page.find("tbody", text)
        assert not page.all("main button") and not page.all(".tabs a", "What if")


def test_the_task_page_estimates_or_says_why_not(page, cluster):
    task = cluster.submit(name="report", not_before="+2h")
    page.open(cluster, f"#/tasks/{task}")
    page.find("[aria-label=Estimate]", "Too little history")
    cluster.wait_state(cluster.submit(name="report", array="1-3"), "succeeded")
    page.driver.refresh()
    assert page.find("[aria-label=Estimate]", "last 3 tasks").text.count("in about 1h 59m") == 2
    cluster.api("POST", f"tasks/{task}/cancel")
    page.gone("[aria-label=Estimate]")


def test_a_replay_is_shown_and_a_mistake_is_explained(page, cluster):
    page.allow("what-if - .* status of 400")
    for name in "web", "batch":
        cluster.wait_state(cluster.submit(queue=name), "succeeded")
    page.open(cluster, "#/queues")
    page.click(".tabs a", "What if")
    page.type("[name=add_workers]", "2")
    page.type("[name=weights]", "wbe=2", Keys.ENTER)
    page.find(".notice", 'not "wbe"')
    page.type("[name=weights]", CLEAR, "web=2, batch=1", Keys.ENTER)
    assert page.find("table[aria-label=Result] tr", "Slots").text.split() == ["Slots", "4", "4", "12"]
    page.find("table[aria-label='Median wait by queue']", "batch")
    check_layout(page)


def test_progress_headers_and_usage(page, cluster):
    script = f"{BUILD}/dtss progress 3 10 '<i>resizing'; until test -e {cluster.dir}/go; do sleep 0.1; done"
    task = cluster.submit(script, name="images", headers={"tenant": "acme"}, fair_key="blue", prefer_tags=["ssd"])
    page.open(cluster, "#/tasks")
    page.find(".reason", "30% (3 of 10): <i>resizing")
    page.open(cluster, f"#/tasks/{task}")
    page.find("[role=progressbar][aria-valuenow='3']")
    page.click("summary", "1 header")
    page.find(".facts", "tenant=acme")
    page.find(".facts > div", "Fair key\nblue")
    check_layout(page)
    (cluster.dir / "go").touch()
    page.find(".timeline", "Peak memory")
    page.gone("[aria-label=Progress]")
    page.open(cluster, "#/workers/a")
    page.find(".facts", "Reserved, but not enforced")


def test_the_form_submits_limits(page, cluster):
    page.open(cluster, "#/submit")
    page.type("[name=argv]", "true")
    page.click("summary", "More options")
    fields = {"concurrency": "db=2", "rate": "api=10/s", "debounce": "doc", "debounce_ms": "10m", "fair_key": "blue",
              "prefer_tags": "ssd", "avoid_tags": "spot", "headers": "a=b"}
    for name, text in fields.items():
        page.type(f"[name={name}]", text)
    page.click("button", "Submit")
    page.find(".facts", "doc, for 10m")
    task = cluster.api("GET", "tasks/1")
    assert [task[name] for name in fields] == [
        {"db": 2}, {"api": "10/s"}, "doc", 600000, "blue", ["ssd"], ["spot"], {"a": "b"}]


def test_usage_is_shown_by_queue(page, cluster):
    cluster.wait_state(cluster.submit(queue="<b>mail"), "succeeded")
    page.open(cluster, "#/queues")
    page.click(".tabs a", "Usage")
    page.click(".card .tabs a", "All")
    page.find(".card .tabs a[aria-current]", "All")
    page.click(".card .tabs a", "Queue")
    page.find("tbody tr", "<b>mail")
    page.find("tbody tr", "Total")
    check_layout(page)
