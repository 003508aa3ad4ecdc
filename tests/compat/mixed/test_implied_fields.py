# SPDX-License-Identifier: MIT
"""Ordinary work gets task fields that the last release cannot decode. It still runs while that release is in use."""
from __future__ import annotations

from collections import Counter

from harness import Postgres, Scheduler, Site, has, until
from ledgers import Commands, runs
from releases import NEW, OLD

ZEROS = ("--retries", "0", "--priority", "0", "--timeout", "0")


def run_ordinary_work(site: Site, server: Scheduler, queue: str) -> None:
    """A command has an affinity, a workflow has checked_shell, and ZEROS become explicit_zeros."""
    dtss = Commands(site, NEW, "--url", server.url).dtss
    note = f"echo $0 >>{site.path}/runs"
    for name in "flow", "nightly":
        schedule = "schedule: '0 0 29 2 *'\n" if name == "nightly" else ""
        task = f"{{run: 'echo {name} >>{site.path}/runs', queue: {queue}, retries: 0}}"
        site.write(f"{name}.yaml", f"{schedule}tasks: {{a: {task}}}\n")

    for name, options in {"plain": (), "anywhere": ("--anywhere",), "zeros": ZEROS}.items():
        dtss("submit", "--wait", "--key", name, "--queue", queue, *options, "--", "sh", "-c", note, name)
    dtss("submit", "--wait", "--key", "flow", "-f", "flow.yaml")
    dtss("apply", "nightly.yaml")


def check_a_run_and_the_totals(site: Site, server: Scheduler) -> None:
    dtss = Commands(site, NEW, "--url", server.url).dtss
    dtss("schedule", "fire", "nightly")
    dtss("wait", "nightly")
    assert runs(site) == Counter(["plain", "anywhere", "zeros", "flow", "nightly"])


def test_work_reaches_an_old_cell_and_is_not_repeated_after_its_upgrade(site: Site) -> None:
    entry = Scheduler("sqlite:0.db", "", "--open-loopback", "--cell", 0, site=site)
    home = Scheduler("sqlite:1.db", "", "--open-loopback", "--cell", 1, site=site, program=OLD / "dtssd")
    entry.dtss("cell", "add", home.url)
    entry.dtss("queue", "set", "far", "--cells", 1)
    home.agent("agent", program=OLD / "dtss-agent")
    run_ordinary_work(site, entry, "far")

    home.stop()
    home.program = NEW / "dtssd"
    home.start()
    until(lambda: entry.probe("/tasks")[0] == 200, "the entry reaches the upgraded cell")
    run_ordinary_work(site, entry, "far")
    check_a_run_and_the_totals(site, entry)
    assert {task["id"] >> 40 for task in entry.call("/tasks")["tasks"]} == {1}


def test_a_new_leader_stores_only_what_an_old_member_can_read(site: Site) -> None:
    store = Postgres(site).start()
    old = Scheduler(store, "", "--open-loopback", site=site, program=OLD / "dtssd")
    until(old.leads, "the old scheduler leads")
    Commands(site, OLD, "--url", old.url).dtss("schedule", "add", "stored", "--every", "1d", "--",
                                               "sh", "-c", "tail -f /dev/null &")
    new = Scheduler(store, "", "--open-loopback", site=site)
    old.stop()
    until(new.leads, "the new scheduler leads")
    old.start()
    new.dtss("queue", "set", "patient", "--default-retries", 2)

    # The runs of the stored schedule are assigned with kills_background.
    for task, build in enumerate((OLD, NEW), 1):
        with new.agent(f"agent{task}", program=build / "dtss-agent"):
            new.dtss("schedule", "fire", "stored")
            new.wait_state(task, "succeeded")

    with new.agent("agent"):
        run_ordinary_work(site, new, "default")
        new.dtss("submit", "--wait", "--queue", "patient", "--priority", 0, "--", "true")
    # Without its mark, this 0 would become the queue's default.
    refused = new.spawn("submit", "--queue", "patient", "--retries", 0, "--", "true")
    has(refused.finish(1)[1], "finish upgrading the cluster")

    new.stop()
    until(old.leads, "the old scheduler leads again")
    old.agent("agent3", program=OLD / "dtss-agent")
    run_ordinary_work(site, old, "default")
    check_a_run_and_the_totals(site, old)
