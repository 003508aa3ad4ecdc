# SPDX-License-Identifier: MIT
"""Whose retention applies to a file: the owner's rule, the default, or none."""
import signal
import subprocess

import pytest
from conftest import LAST_DTSSD, NAME, OLD_JOBS
from harness import BUILD, fake_clock, until

FOREVER = "keep = forever\n"
MARK_CLEARED = "warning: this store had its own retention settings"
NO_RETENTION = "this automatic scheduler applies no retention"


def assert_kept(store):
    """A pass of retention takes a few rounds of the scheduler's loop, and each of these requests takes several."""
    assert [store.old_jobs() for _ in range(4)] == [OLD_JOBS] * 4


def assert_removed(store):
    until(lambda: store.old_jobs() == 0, "the old jobs are removed")


def assert_default_follows_a_submission(store, client):
    store.read(client)
    assert_kept(store)
    store.submit(client)
    assert_removed(store)
    store.stop_automatic()


def run_private_program(store, *arguments, **env):
    """Run a C program that has the file to itself."""
    assert store.site.spawn(BUILD / "sharing-client", NAME, *arguments, env=env).finish() == ("", "")


def owner_in_the_past(store, config):
    """Start a scheduler for which the old jobs are new, so that it does not remove them itself."""
    server = store.owner(config, start=False)
    server.env = fake_clock("-39d")
    return server.start()


@pytest.mark.parametrize("client", ["python", "go", "c", "dtss"])
class TestAutomaticScheduler:
    def test_before_a_rule(self, store, client):
        assert_default_follows_a_submission(store, client)
        assert store.mark() == 0 and NO_RETENTION not in store.site.read(f"{NAME}.log")

    def test_after_a_rule(self, store, client):
        store.owner(FOREVER).stop()
        store.read(client)
        store.submit(client)
        assert_kept(store)
        assert store.mark() == 2 and NO_RETENTION in store.site.read(f"{NAME}.log")

    def test_after_the_rule_is_removed(self, store, client):
        store.owner(FOREVER).stop()
        owner_in_the_past(store, "").stop()
        assert store.mark() == 0
        assert_default_follows_a_submission(store, client)


def test_a_heartbeat_starts_the_default(store):
    store.spawn("go", "work", 1, stdin=subprocess.PIPE)
    assert_removed(store)


def test_a_schedule_that_fires_does_not_start_the_default(store):
    store.dtss("schedule", "add", "often", "--every", "1s", "--", "true")
    until(lambda: len(store.jobs()) > OLD_JOBS + 1, "the schedule fires")
    assert_kept(store)


def test_dtssd_before_a_rule(store):
    server = store.owner()
    assert_removed(store)
    assert store.mark() == 0 and MARK_CLEARED not in server.log()


@pytest.mark.parametrize("setting", [FOREVER, "keep = 90d\n", "run_age_ms = 1000\n", "run_count_max = 5\n"])
def test_each_setting_marks_the_file_before_dtssd_listens(store, setting):
    owner_in_the_past(store, setting).kill()
    store.submit("dtss")
    assert_kept(store)


def test_dtssd_after_the_rule_is_removed(store):
    server = store.owner(FOREVER)
    assert_kept(store)
    server.stop()
    server.config.write_text("")
    server.start()
    assert_removed(store)
    assert store.mark() == 0 and MARK_CLEARED in server.log()


def test_a_reload_sets_and_clears_the_mark(store):
    server = store.owner()
    for config, mark in (FOREVER, 2), ("", 0), (FOREVER, 2):
        server.config.write_text(config)
        server.process.send_signal(signal.SIGHUP)
        until(lambda: store.mark() == mark, f"the mark is {mark}")


def test_a_program_in_its_own_process_sets_and_clears_the_mark(store):
    run_private_program(store, "submit", "default", KEEP_ALL="1")
    assert store.mark() == 2
    store.submit("dtss")
    assert_kept(store)
    store.stop_automatic()

    run_private_program(store, "cancelled", 1)
    assert store.mark() == 0


def test_the_mark_of_release_0_1_is_never_changed(store):
    store.query("INSERT INTO meta VALUES('kept', 1)")
    store.owner(FOREVER).stop()
    run_private_program(store, "submit", "default", KEEP_ALL="1")
    run_private_program(store, "submit", "default")
    store.owner()
    assert_kept(store)
    assert store.mark() == 1


@pytest.mark.parametrize("command", [["copy"], ["backup", "--path"]])
def test_a_copy_has_the_same_mark(store, command):
    store.owner(FOREVER).stop()
    store.site.spawn("dtss", "store", *command, NAME, "other.db").finish()
    store.path = store.site.path / "other.db"
    assert store.mark() == 2


@pytest.mark.parametrize("owner, automatic", [(BUILD / "dtssd", LAST_DTSSD), (LAST_DTSSD, BUILD / "dtssd")],
                         ids=["today", "last"])
def test_each_release_obeys_the_mark_of_the_other(store, owner, automatic):
    store.owner(FOREVER, program=owner).stop()
    store.site.env["DTSSD"] = str(automatic)
    store.submit("dtss")
    assert_kept(store)
    assert store.mark() == 2
