# SPDX-License-Identifier: MIT
"""The runs of a schedule that the last release stored do not wait for their background processes."""
from harness import Scheduler, Site, until
from releases import NEW, OLD


def test_a_stored_schedule_waits_only_once_its_command_has_changed(site: Site) -> None:
    server = Scheduler("sqlite:jobs.db", "", "--open-loopback", site=site, program=OLD / "dtssd")
    command = ["--", "sh", "-c", "tail -f /dev/null &"]
    site.spawn(OLD / "dtss", "--url", server.url, "schedule", "add", "s", "--every", "1d", *command).finish()
    server.stop()
    server.program = NEW / "dtssd"
    server.start().agent("agent", program=NEW / "dtss-agent")

    for task, edit in enumerate((["--every", "2d"], ["--every", "3d", *command]), 1):
        server.dtss("schedule", "edit", "s", *edit)
        server.dtss("schedule", "fire", "s")
        assert [warning["code"] for warning in server.wait_state(task, "succeeded")["warnings"]] == ["killed_processes"]

    server.dtss("schedule", "edit", "s", "--", "sh", "-c", "tail -F /dev/null &")
    server.dtss("schedule", "fire", "s")
    until(lambda: "waiting for background processes: tail" in server.dtss("why", 3), "the run waits")
