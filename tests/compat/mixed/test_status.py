# SPDX-License-Identifier: MIT
"""dtss cluster status explains why an upgrade is not final yet."""
from harness import Postgres, Scheduler, until
from releases import NEW, OLD


def test_the_status_names_the_scheduler_that_delays_an_upgrade(site):
    def report():
        return new.spawn("cluster", "status").finish(None)[1]

    database = Postgres(site)
    store = database.start()
    old = Scheduler(store, site=site, program=OLD / "dtssd")
    until(old.leads, "the old scheduler leads")
    new = Scheduler(store, site=site)
    until(lambda: f"waits for the member {old.url}, which runs release 0.9" in report(), report)

    # The list of members omits the crashed process once another one has its address.
    old.kill()
    database.control("psql", "-c", "UPDATE dtss.member SET seen = now() - interval '1 minute'")
    old.program = NEW / "dtssd"
    old.start()
    until(lambda: [member["release"] for member in new.call("/cluster")["members"]] == [10, 10], "both are upgraded")
    until(lambda: f"release 0.9 at {old.url}, which fell silent" in report(), report)
