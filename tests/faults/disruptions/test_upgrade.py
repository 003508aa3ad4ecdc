# SPDX-License-Identifier: MIT
"""A request that an unfinished upgrade refuses refers to dtss cluster status, which must then name the cause."""
from harness import Postgres, Scheduler, Site, until


def test_the_status_names_the_scheduler_that_delays_an_upgrade(tmp_path):
    def register_older(seen):
        insert = f"INSERT INTO dtss.member VALUES ('old', '{standby.url}', 0, 0, 0, 7, 2, {seen})"
        database.control("psql", "-c", insert + " ON CONFLICT (holder) DO UPDATE SET seen = excluded.seen")

    def report():
        return standby.spawn("cluster", "status").finish()[1]

    with Site(tmp_path) as site:
        database = Postgres(site)
        store = database.start()
        until(Scheduler(store, site=site).leads, "the first scheduler leads")
        standby = Scheduler(store, site=site)
        until(lambda: "standby" in standby.spawn("cluster", "status").finish(None)[0], "the second is a standby")
        assert "upgrade" not in report()
        running = f"waits for the member {standby.url}, which runs release 0.7"
        until(lambda: register_older("now()") or running in report(), report)
        register_older("now() - interval '1 minute'")
        until(lambda: f"release 0.7 at {standby.url}, which fell silent" in report(), report)
        assert "old" not in [member["holder"] for member in standby.call("/cluster")["members"]]
