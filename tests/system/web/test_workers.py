# SPDX-License-Identifier: MIT
"""The list of workers, and the page of one."""
from harness import until


def worker(cluster):
    return cluster.api("GET", "workers")["workers"][0]


def test_load_resources_and_running_tasks(page, new_cluster):
    cluster = new_cluster(agents=())
    cluster.start_agent("big", "--resource", "gpu=2", "--resource", "cpu=8000", "--resource", "memory=4G")
    page.open(cluster, "#/workers")
    page.find("tbody tr", "0 of 4")
    cluster.submit("sleep 600", name="train", resources={"gpu": 1, "cpu": 1500, "memory": 2 ** 30})
    row = page.find("tbody tr", "train").text
    assert all(text in row for text in ("Online", "1.5 of 8", "1 GiB of 4 GiB")), row
    page.find("tbody tr", "1 of 4")
    page.click("tbody a", "big")
    page.find(".facts > div", "gpu\n1 of 2")
    page.find("[aria-label='Running tasks'] tbody", "train")
    page.open(cluster, "#/workers/nobody")
    page.find(".empty", "Worker not found")


def test_a_drain_lets_the_running_task_finish_and_can_be_undone(page, cluster):
    first = cluster.submit(f"until test -e {cluster.dir}/go; do sleep 0.1; done")
    cluster.wait_state(first, "running")
    page.open(cluster, "#/workers")
    page.click("button", "Drain")
    page.find("dialog", "It is running 1 task")
    page.click("dialog button", "Drain")
    page.find(".badge", "Draining")
    second = cluster.submit()
    (cluster.dir / "go").touch()
    cluster.wait_state(first, "succeeded")
    page.find(".badge", "Drained")
    assert cluster.api("GET", f"tasks/{second}")["state"] == "ready"
    page.open(cluster, f"#/tasks/{second}")
    page.find(".why h2", "drained")
    page.find(".why .hint", "You can undo a drain")
    page.click("a", "Show the workers")
    page.click("button", "Undo drain")
    cluster.wait_state(second, "succeeded")
    page.find(".badge", "Online")


def test_a_cordon_can_be_undone_on_a_phone(page, cluster):
    page.resize(360)
    page.open(cluster, "#/workers")
    page.click("tbody a", "a")
    page.click(".page-header button", "Cordon")
    page.click("dialog button", "Cordon")
    page.find(".badge", "Cordoned")
    assert worker(cluster)["cordoned"] and not worker(cluster)["draining"]
    page.click("button", "Undo cordon")
    until(lambda: not worker(cluster)["cordoned"], "the end of the cordon")


def test_a_paused_worker_is_shown_resumed_and_cordoned_with_a_reason(page, new_cluster):
    cluster = new_cluster(agents=())
    (cluster.dir / "secrets/default").mkdir(parents=True)
    (cluster.dir / "secrets/default/KEY").write_text("hunter2")
    cluster.start_agent("bad")
    cluster.start_agent("good", "--secrets-dir", str(cluster.dir / "secrets"))
    until(lambda: len(cluster.api("GET", "workers")["workers"]) == 2, "both workers")
    until(lambda: cluster.submit(secrets=["KEY"]) and worker(cluster).get("pauses"), "the pause")
    page.open(cluster, "#/")
    page.find("main", "Worker bad is paused")
    page.open(cluster, "#/workers/bad")
    page.find(".badge", "Paused")
    page.find("a", "Open task")
    page.click("button", "Resume")
    page.find(".badge", "Online")
    page.click(".page-header button", "Cordon")
    page.find("dialog input").send_keys("<b>no key")
    page.click("dialog button", "Cordon")
    page.find("main", "Out of service: <b>no key")
