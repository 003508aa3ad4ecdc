# SPDX-License-Identifier: MIT
"""The web UI marks tasks and runs that have warnings, and shows the warnings of its own requests."""
from harness import scripted, start_scripted, until
from test_schedules import add

LEFT = {"detail": "warn=left_files(model.pt)"}


def test_tasks_and_runs_show_their_warnings(new_cluster, page):
    cluster = new_cluster(agents=())
    start_scripted(cluster.scheduler)
    add(cluster, "etl", tasks=[scripted(LEFT, name="train"), scripted({}, name="tidy")])
    run = cluster.api("POST", "schedules/etl/fire")["last_group"]
    until(lambda: cluster.api("GET", f"runs/{run}")["state"] == "succeeded", "the run has succeeded")
    for route, selector, text in [("tasks/1", ".notice", "--artifact model.pt (left_files)"),
                                  ("workflows", ".badge", "task_warnings"),
                                  (f"workflows/{run}", ".graph-node.tone-warn", "left_files"),
                                  ("schedules/etl", ".state-mark.tone-warn[title*=left_files]", ""),
                                  ("tasks?warnings=yes", ".task-list .badge", "left_files")]:
        page.open(cluster, f"#/{route}")
        page.find(selector, text)
    page.check_accessibility()
    assert "tidy" not in page.text(".task-list")


def test_the_form_sets_strict_and_allow_and_shows_the_responses_warning(new_cluster, page):
    page.open(new_cluster(agents=()), "#/submit")
    page.type("[name=argv]", "true")
    page.click("summary", "More options")
    page.type("[name=allow]", "left_files")
    page.click("[name=strict]")
    page.js("""const real = fetch;
        window.fetch = async (url, options) => options.method !== "POST" ? real(url, options) : Response.json({
            ...await (await real(url, options)).json(),
            warnings: [{code: "key_failed", subject: "submission", message: "nothing runs"}]})""")
    page.click("button", "Submit")
    page.find(".toast.tone-warn", "Nothing runs (key_failed)")
    page.find("dd", "A warning fails the task")
    page.find("dd", "left_files")
