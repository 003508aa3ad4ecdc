# SPDX-License-Identifier: MIT
"""The default retention keeps artifacts that nobody has fetched, unless they crowd the storage."""
import os

from harness import fake_clock, until


def restart(api, days):
    api.member.stop()
    api.member.env = fake_clock(f"+{days}d")
    api.member.start()


def finish_a_task(api):
    """A scheduler that has just started measures ages only up to the newest task that is an hour old."""
    api.post(f"/tasks/{api.submit('true', hold=True)}/cancel")


def pass_days(api, days):
    restart(api, days - 1)
    finish_a_task(api)
    restart(api, days)
    api.gc()


def await_removal(api, *tasks):
    until(lambda: all(api.call("GET", f"/tasks/{task}")[0] == 404 for task in tasks), "retention removes the tasks")


def test_artifacts_stay_until_they_are_fetched_received_or_superseded(site, directory):
    api = site.serve(directory)
    unfetched = api.produce(b"only copy")
    api.get(f"/tasks/{unfetched}/artifacts")  # A listing is no download.
    job = {"argv": ["sh", "-c", "date >data"], "artifacts": ["data"]}
    api.post("/schedules", {"name": "report", "cron": "@yearly", "task": job})
    api.dtss("schedule", "backfill", "report", "--from", "2020-01-01", "--to", "2021-06-01")
    older, newer = api.wait(unfetched + 1)["id"], api.wait(unfetched + 2)["id"]
    api.post("/schedules/report/pause")
    fetched, received = api.produce(b"fetched"), api.produce(b"received")
    api.dtss("artifacts", fetched, "--to", site.path / "out")
    api.run("cat data", after=[received])
    api.agent.stop()

    pass_days(api, 10)
    await_removal(api, older, fetched, received)
    assert api.artifact(unfetched) == b"only copy"
    api.gc()
    await_removal(api, unfetched)
    assert api.artifact(newer)


def test_the_default_ages_apply_after_a_week_in_a_crowded_storage(site, directory):
    api = site.serve(directory, "files_bytes_max = 1048576\n")
    task = api.produce(os.urandom(850000))
    plain = api.run("true")
    api.agent.stop()
    assert "nobody has fetched" in api.dtss("cluster", "status")

    pass_days(api, 10)
    await_removal(api, plain)
    api.get(f"/tasks/{task}")
    pass_days(api, 18)
    await_removal(api, task)
