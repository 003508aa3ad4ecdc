# SPDX-License-Identifier: MIT
"""On call for function jobs: count the errors, find a job by its argument, correct it, and retry a group."""
import contextlib
import json
import subprocess
import sys

import pytest
from selenium.webdriver.common.keys import Keys

from harness import BUILD, until

MARKUP = "<img src=x onerror=alert(1)>"
LARGE = 2**63 + 1  # A double cannot hold it.
HOUR_MS = 3600000
APP = f"""
import os, sys, dtss
q = dtss.open(sys.argv[1])

def note(text):
    with open("notes", "a") as notes:
        print(text, file=notes)

@q.step(key=lambda doc: "the document")
def fetch(doc):
    note("fetched " + doc)

@q.task(name="ingest.parse")
def parse(customer, doc, account):
    if doc.startswith("price") and not os.path.exists("fixed"):
        float(doc)
    if doc.startswith("untitled"):
        dict()["title"]
    if doc.startswith("<"):
        raise LookupError("no such document: " + doc)
    note(f"{{customer}} {{doc}} {{account}}")

@q.task(name="ingest.load")
def load(doc):
    fetch(doc)
    note("loaded " + str(int(doc)))

if sys.argv[2] == "parse":
    docs = ["ok"] * 2 + ["price-%d" % i for i in range(7)] + ["untitled"] * 3 + ["{MARKUP} Müller"]
    for i, doc in enumerate(docs):
        parse.submit("c-%d" % (3000 + i), doc, {LARGE})
else:
    load.submit("x")
q.work()
"""


def start_app(cluster, mode):
    (cluster.dir / "app.py").write_text(APP)
    app = subprocess.Popen([sys.executable, "app.py", cluster.url.replace("http:", "dtss:"), mode], cwd=cluster.dir,
                           env={**cluster.env, "PYTHONPATH": BUILD / "python"})
    cluster.callback(app.wait)
    cluster.callback(app.kill)


def tasks(cluster, query):
    return cluster.api("GET", f"tasks?limit=1000&{query}")["tasks"]


def wait_count(cluster, query, count):
    until(lambda: len(tasks(cluster, query)) == count, f"{count} tasks with {query}")


def notes(cluster):
    return (cluster.dir / "notes").read_text().splitlines()


def expect_rows(page, count):
    page.wait(lambda: len(page.all(".task-list tbody tr")) == count, f"{count} rows")


def fail_jobs(cluster, count, error):
    """Acts as the worker of the handler "mail"."""
    for _ in range(count):
        [lease] = cluster.api("POST", "leases", {"worker": "w", "handlers": ["mail"], "wait_ms": 20000})["leases"]
        cluster.api("POST", f"leases/{lease['lease']}/fail", {"error": error})


@contextlib.contextmanager
def clicks(page, expected):
    """Counts the clicks that the browser has seen."""
    page.js("window.clicks = 0; document.onmousedown = () => { window.clicks++ }")
    yield
    assert page.js("return window.clicks") == expected <= 4


def replace_text(page, selector, old, new):
    page.click(selector)
    page.press(Keys.CONTROL, "a", Keys.NULL, page.find(selector).get_property("value").replace(old, new))


def check_layout(page, name):
    for width, device in (390, "phone"), (1440, "desktop"):
        page.resize(width)
        page.check_width(name)
        page.screenshot(f"errors-{name}-{device}")
    assert not page.all("main img, dialog img")
    page.check_accessibility()


def test_each_chore_takes_at_most_four_clicks(page, cluster):
    start_app(cluster, "parse")
    wait_count(cluster, "state=failed,succeeded", 13)
    page.open(cluster, "#/queues")
    with clicks(page, 1):
        page.click("nav a", "Overview")
        page.find(".card-footer", "3 kinds of error")
    assert "could not convert string to float: '…'" in page.find(".problem", "ingest.parse failed 7 times").text
    assert "KeyError: 'title'" in page.find(".problem", "ingest.parse failed 3 times").text
    page.find(".problem", f"LookupError: no such document: {MARKUP}")
    check_layout(page, "overview")

    with clicks(page, 2):
        page.click(".problem button", "Retry all")
        page.find("dialog", "ValueError")
        check_layout(page, "retry-all")
        (cluster.dir / "fixed").touch()
        page.click("dialog button", "Retry 7 tasks")
    page.gone(".problem", "ValueError")
    wait_count(cluster, "state=succeeded", 9)

    with clicks(page, 4):
        page.click("nav a", "Tasks")
        expect_rows(page, 20)
        check_layout(page, "list")
        page.click("button", "Filters")
        page.click("input[name=arg]")
        page.press("customer=c-3012", Keys.ENTER)
        expect_rows(page, 1)
        row = page.find("tbody tr", f'"{MARKUP} Müller"').text
        assert f"LookupError: no such document: {MARKUP}" in row and "status" not in row
        page.click("tbody .task-link")
    page.find(".why h2", f"LookupError: no such document: {MARKUP} Müller")
    page.find(".log", "Traceback")
    cards = [card.get_attribute("aria-label") for card in page.all("main section.card")]
    assert cards[:2] == ["Explanation", "Arguments"]
    assert json.loads(page.text("[aria-label=Arguments] pre")) == {
        "customer": "c-3012", "doc": f"{MARKUP} Müller", "account": LARGE}
    text = page.text("main")
    assert text.count("Traceback") == text.count("c-3012") == 1 and "status 1" not in text
    assert text.count("LookupError: no such") == 2  # the heading, and the last line of the traceback
    check_layout(page, "job")

    with clicks(page, 3):
        page.click("button", "Edit and retry")
        replace_text(page, "dialog textarea", MARKUP, "doc")
        check_layout(page, "edit")
        page.click("dialog button", "Retry")
    page.find(".why", "Succeeded")
    assert notes(cluster)[-1] == f"c-3012 doc Müller {LARGE}"
    assert len(set(notes(cluster))) == len(notes(cluster)) == 10

    page.click("nav a", "Tasks")
    page.click(".tabs a", "Failed")
    expect_rows(page, 3)
    page.open(cluster, "#/tasks?state=failed,expired,quarantined&retried=any")
    expect_rows(page, 11)


def test_a_group_includes_indices_and_jobs_in_backoff(page, cluster):
    script = f"test -e {cluster.dir}/fixed || {{ echo no disk >&2; exit 3; }}"
    backoff = {"attempts_max": 2, "backoff_ms_min": HOUR_MS, "backoff_ms_max": HOUR_MS}
    cluster.submit(script, name="copy", array="1-49")
    for _ in range(3):
        cluster.submit(script, name="copy", retry=backoff)
    other = cluster.submit("exit 4", name="copy", retry=backoff)
    cluster.submit("exit 3", name="optional", allow_failure=True)
    until(lambda: cluster.api("GET", "errors")["count"] == 54, "all errors")
    page.open(cluster)
    page.find(".problem", "copy failed 52 times (3 in backoff)")
    assert not page.all(".problem", "optional")
    page.click(".problem a", "Show")
    expect_rows(page, 50)
    page.click("a", "Older")
    expect_rows(page, 2)

    (cluster.dir / "fixed").touch()
    page.click("nav a", "Overview")
    page.click(".problem button", "Retry all")
    page.click("dialog button", "Retry 52 tasks")
    page.find(".toast", "Retried 52 tasks.")
    until(lambda: len([task for task in tasks(cluster, "state=succeeded") if "indices" not in task]) == 52, "success")
    page.gone(".problem", "exit status 3")
    assert len(cluster.wait_state(other, "delayed")["attempts"]) == 1


def test_a_job_in_backoff_shows_its_exception(page, new_cluster):
    cluster = new_cluster(agents=())
    retry = {"attempts_max": 2, "backoff_ms_min": HOUR_MS, "backoff_ms_max": HOUR_MS}
    cluster.api("POST", "tasks", {"handler": "mail", "args": ["ann", {"cc": []}], "retry": retry})
    fail_jobs(cluster, 1, "OSError: full")
    page.open(cluster)
    page.click(".problem a", "Show")
    assert "Next attempt in" in page.find("tbody tr", "OSError: full").text
    page.click("tbody .task-link")
    page.find(".why h2", "OSError: full")
    page.find(".why", "The next attempt starts in")
    assert page.text("[aria-label=Arguments] pre") == '[\n  "ann",\n  {"cc": []}\n]'
    check_layout(page, "backoff")


def test_a_partial_count_says_so(page, new_cluster):
    cluster = new_cluster(agents=())
    for _ in range(21):
        cluster.api("POST", "tasks", [{"handler": "mail", "start_deadline_ms": 1}] * 1000)
    cluster.wait_state(21000, "expired")
    page.open(cluster)
    page.find(".problem", "mail failed 20,000+ times")
    page.find(".card-footer", "The counts are partial")


def test_a_bulk_action_takes_the_filters(page, new_cluster):
    cluster = new_cluster(agents=())
    for error in "KeyError: 'a'", "OSError: full":
        cluster.api("POST", "tasks", [{"handler": "mail", "args": {"to": to}} for to in ("ann", "bob")])
        fail_jobs(cluster, 2, error)
    page.open(cluster, "#/tasks?arg=bob")
    page.click("button", "Filters")
    page.type("input[name=error]", "oserror", Keys.ENTER)
    expect_rows(page, 1)
    page.click("thead input")
    page.click(".selection button", "Select all matches")
    page.click(".selection button", "Retry")
    page.click("dialog button", "Retry 1 task")
    page.find(".toast", "Retried 1 task.")
    assert [task["id"] for task in tasks(cluster, "retried=yes")] == [4]


@pytest.mark.parametrize("choice, fetched", [("Keep", ["x"]), ("Repeat", ["x", "5"])])
def test_new_arguments_need_a_choice_for_completed_steps(page, cluster, choice, fetched):
    start_app(cluster, "load")
    wait_count(cluster, "state=failed", 1)
    page.allow("retry-with - .* status of 409")
    page.open(cluster, "#/tasks/1")
    page.click("button", "Edit and retry")
    replace_text(page, "dialog textarea", '"x"', "oops")
    page.click("dialog button", "Retry")
    page.find("dialog .notice", "not valid JSON")
    replace_text(page, "dialog textarea", "oops", '"5"')
    page.click("dialog button", "Retry")
    page.click("dialog label", choice)
    check_layout(page, "steps")
    page.click("dialog button", "Retry")
    page.find(".why", "Succeeded")
    assert notes(cluster) == [f"fetched {doc}" for doc in fetched] + ["loaded 5"]


@pytest.mark.parametrize("role", ["submitter", "operator", "reader"])
def test_the_role_decides_what_can_be_edited(page, new_cluster, role):
    cluster = new_cluster(agents=(), tokens=True)
    tokens = {each: cluster.token(f"a-{each}", each) for each in ("submitter", "operator", "reader")}
    admin, cluster.scheduler.token = cluster.admin, tokens["submitter"]
    job = cluster.api("POST", "tasks", {"handler": "mail", "args": {"text": "ü" * 5000, "to": "ann"}})["id"]
    cluster.scheduler.token = admin
    fail_jobs(cluster, 1, "OSError: full")
    page.sign_in(cluster, tokens[role])
    page.open(cluster, f"#/tasks/{job}")
    page.find(".why h2", "OSError: full")
    if role == "reader":
        page.allow(r"/tail\?.* 403")  # A reader may not read the log of a function job.
        assert not page.all("button", "Edit") and "üü" not in page.text("main")
        return
    page.find("[aria-label=Arguments]", '"to": "ann"')
    page.click("button", "Edit and retry")
    for name, value in {"timeout": "5m", "retries": "2", "memory": "512", "cpus": "1.5"}.items():
        page.type(f"dialog [name={name}]", value)
    assert bool(page.all("dialog textarea")) == (role == "submitter")
    page.click("dialog button", "Retry")
    page.find(".timeline", f"Retry of task {job}")
    [retry] = tasks(cluster, "state=ready")
    assert (retry["timeout_ms"], retry["retry"]["attempts_max"]) == (300000, 3)
    assert retry["resources"] == {"cpu": 1500, "memory": 512 << 20}
    old, new = (cluster.scheduler.request(f"/tasks/{task}/args").data for task in (job, retry["id"]))
    assert old == new


@pytest.mark.parametrize("size", [5000, 5001])
def test_a_repaired_batch_shows_no_old_failure(page, new_cluster, size):
    cluster = new_cluster(agents=())
    batch = {"labels": {"group": "batch"}}
    cluster.api("POST", "tasks", {"handler": "mail", **batch})
    for start in range(1, size, 1000):
        cluster.api("POST", "tasks", [{"argv": ["true"], "hold": True, **batch}] * min(1000, size - start))
    fail_jobs(cluster, 1, "OSError: full")
    page.open(cluster, "#/workflows/batch")
    page.find(".failures h2", "mail failed: OSError: full")
    cluster.api("POST", "tasks/1/mark", {"state": "succeeded"})
    page.gone(".failures")
    assert bool(page.all(".notice", "tasks of this workflow are shown")) == (size > 5000)
