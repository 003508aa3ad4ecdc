# SPDX-License-Identifier: MIT
"""The relatives and the log on the page of a function job, and the descendants in the dialog of a cancellation."""
from harness.durable import Run, start_run
from harness.tree import Pipeline, submit_children, write_log

CHILDREN, OUTPUT = "section[aria-label='Children']", "section[aria-label='Output']"


def test_the_page_links_relatives_and_a_cancellation_counts_them(page, new_cluster):
    cluster = new_cluster(agents=())
    p = Pipeline(cluster.scheduler)
    write_log(p.root, "stderr", "INFO split the document into 2 parts\n")
    page.open(cluster, "#/tasks?name=summarize")
    page.click(".task-list tbody input[type=checkbox]")
    page.click("button", "Cancel")
    page.find("dialog", "This also cancels 2 unfinished descendants.")
    page.click("dialog button", "Go back")
    page.open(cluster, f"#/tasks/{p.middle.id}")
    page.click("main a", f"task {p.root.id}")
    page.find(CHILDREN, "fetch")
    assert [item.text.split()[-1] for item in page.all(f"{CHILDREN} li")] == ["Succeeded", "Ready", "Running"]
    page.find(OUTPUT, "split the document")
    page.check_accessibility()
    page.click("button", "Cancel")
    page.find("dialog", "This also cancels 4 unfinished descendants.")
    page.screenshot("job-tree")
    page.click("dialog button", "Go back")

    p.root.post("complete")
    page.click("button", "Cancel descendants")
    page.find("dialog", "This cancels 4 unfinished descendants.")
    page.click("dialog button", "Cancel descendants")
    page.find(CHILDREN, "Cancelled")
    page.gone("button", "Cancel descendants")


def test_a_long_list_of_children_is_cut(page, new_cluster):
    cluster = new_cluster(agents=())
    root = start_run(cluster.scheduler)
    submit_children(root, "leaf", 51)
    page.open(cluster, f"#/tasks/{root.id}")
    page.find(CHILDREN, "Only the first 50 children.")
    page.click(f"{CHILDREN} a", "List all children")
    page.find(".task-list", "leaf")


def test_the_log_goes_on_after_each_suspension(page, new_cluster):
    cluster = new_cluster(agents=())
    run = start_run(cluster.scheduler)
    page.open(cluster, f"#/tasks/{run.id}")
    page.find(OUTPUT, "Nothing has been logged yet.")
    for number in 1, 2, 3:
        write_log(run, "stderr", f"run {number}\n")
        page.find(OUTPUT, f"run {number}")
        run.suspend(f"#receive/go#{number}", message_name="go")
        page.gone(OUTPUT, "Following live output.")
        cluster.dtss("send", run.id, "go")
        run = Run(cluster.scheduler)
        assert run.wait(f"#receive/go#{number}", message_name="go") == "message"
    write_log(run, "stderr", "last\n")
    page.find(OUTPUT, "last")
    assert page.text(f"{OUTPUT} .log").split() == "run 1 run 2 run 3 last".split()


def test_a_reader_is_told_why_there_is_no_log(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    run = start_run(cluster.scheduler)
    write_log(run, "stderr", "key=private\n")
    run.post("fail", error="KeyError: 7")
    cluster.wait_state(run.id, "failed")
    page.allow(r"/tail\?.* status of 403")
    page.sign_in(cluster, cluster.token("viewer", "reader"))
    page.open(cluster, f"#/tasks/{run.id}")
    page.find(OUTPUT, "Permission denied")
    page.find(".why h2", "KeyError")
    assert "private" not in page.text("main")
