# SPDX-License-Identifier: MIT
"""The last release ran workflows and --lines with plain /bin/sh. The same files survive an upgrade."""
from __future__ import annotations

import pathlib

from harness import Scheduler, Site
from releases import NEW, OLD

SCRIPT = "false | cat; echo ran >>{}/runs"


def start(site: Site, build: pathlib.Path, agent: pathlib.Path) -> Scheduler:
    site.write("lines", SCRIPT.format(site.path) + "\n")
    site.write("flow.yaml", f"tasks: {{a: '{SCRIPT.format(site.path)}'}}\n")
    site.write("nightly.yaml", "schedule: '0 0 29 2 *'\n" + site.read("flow.yaml"))
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site, program=build / "dtssd")
    server.agent("worker", program=agent / "dtss-agent")
    return server


def dtss(server: Scheduler, build: pathlib.Path, *commands: str) -> None:
    for command in commands:
        server.site.shell(f"DTSS_URL={server.url} {build}/dtss {command}")


WORK = ("submit --wait --key flow -f flow.yaml", "submit --wait --key lines --lines lines", "apply nightly.yaml")


def test_the_same_files_repeat_nothing_after_an_upgrade(site: Site) -> None:
    server = start(site, OLD, OLD)
    dtss(server, OLD, *WORK, "schedule fire nightly", "wait nightly")
    assert site.read("runs") == "ran\n" * 3
    server.stop()
    server.program = NEW / "dtssd"
    server.start()
    dtss(server, NEW, *WORK, "wait nightly")
    assert site.read("runs") == "ran\n" * 3
    assert len(server.call("/tasks")["tasks"]) == 3
    assert server.call("/schedules/nightly")["tasks"][0]["checked_shell"]


def test_an_old_agent_runs_a_new_script(site: Site) -> None:
    server = start(site, NEW, OLD)
    dtss(server, NEW, *WORK)
    assert [task["checked_shell"] for task in server.call("/tasks")["tasks"]] == [True, True]
    assert site.read("runs") == "ran\n" * 2


def test_an_old_scheduler_accepts_a_new_script(site: Site) -> None:
    server = start(site, OLD, OLD)
    dtss(server, NEW, *WORK, "schedule fire nightly", "wait nightly")
    assert site.read("runs") == "ran\n" * 3
