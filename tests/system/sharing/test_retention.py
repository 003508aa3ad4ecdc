# SPDX-License-Identifier: MIT
"""Whose retention applies to a file: the owner's rule, the default, or none."""
import signal
import subprocess

import pytest
from conftest import LAST_DTSSD, NAME, OLD_JOBS
from harness import BUILD, fake_clock, until

FOREVER = "keep = forever\n"
RESET = "keep = default\n"
SAVED = "keep = forever is saved in the store; to reset it, set keep = default"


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
        assert store.mark() == 0 and SAVED not in store.site.read(f"{NAME}.log")

    def test_after_a_rule(self, store, client):
        store.owner(FOREVER).stop()
        store.read(client)
        store.submit(client)
        assert_kept(store)
        assert store.mark() == 2 and SAVED in store.site.read(f"{NAME}.log")

    def test_after_the_rule_is_reset(self, store, client):
        store.owner(FOREVER).stop()
        owner_in_the_past(store, RESET).stop()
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
    assert store.mark() == 0 and SAVED not in server.log()


@pytest.mark.parametrize("setting, mark", [("keep = 90d\n", 2), ("keep = queue=other 1d\n", 2), ("keep = 7d\n", 0),
                                           ("run_count_max = 5000000\n", 2), ("run_count_max = 5\n", 0)])
def test_a_setting_that_keeps_more_marks_the_file_before_dtssd_listens(store, setting, mark):
    owner_in_the_past(store, setting).kill()
    assert store.mark() == mark


@pytest.mark.parametrize("program", [BUILD / "dtssd", LAST_DTSSD], ids=["today", "last"])
def test_a_rule_stays_until_it_is_reset(store, program):
    store.owner(FOREVER, program=program).stop()
    server = store.owner()
    assert_kept(store)
    assert SAVED in server.log()
    server.config.write_text(RESET)
    server.process.send_signal(signal.SIGHUP)
    assert_removed(store)
    assert store.mark() == 0


def test_a_saved_rule_does_not_shorten_a_later_one_of_the_last_release(store):
    owner_in_the_past(store, "keep = 35d\n").stop()
    store.owner(FOREVER, program=LAST_DTSSD).stop()
    for _ in range(2):
        server = store.owner()
        assert_kept(store)
        assert SAVED in server.log()
        server.stop()


def test_a_saved_rule_still_removes_what_it_does_not_keep(store):
    owner_in_the_past(store, "keep = 35d\n").stop()
    assert_default_follows_a_submission(store, "dtss")
    assert store.mark() == 2


def test_a_reload_without_the_rule_keeps_it(store):
    server = store.owner(FOREVER)
    server.config.write_text("")
    server.process.send_signal(signal.SIGHUP)
    until(lambda: SAVED in server.log(), "the reload has finished")
    assert_kept(store)


def test_the_lifetime_of_keys_stays_with_the_file(store):
    server = owner_in_the_past(store, f"keep = 90d\nkey_ttl_ms = {90 * 86400000}\n")
    task = server.submit(key="order")
    server.call(f"/tasks/{task}/cancel", {})
    server.stop()
    run_private_program(store, "submit", "default")
    server = store.owner()
    assert [server.submit(key="order") for _ in range(4)] == [task] * 4


def test_the_rules_of_a_program_outlast_starts_without_them(store):
    owner_in_the_past(store, "keep = 35d\n").stop()
    run_private_program(store, "submit", "default", KEEP_ALL="1")
    run_private_program(store, "submit", "default")
    store.submit("dtss")
    assert_kept(store)
    assert store.mark() == 2


def test_the_mark_of_release_0_1_is_never_changed(store):
    store.query("INSERT INTO meta VALUES('kept', 1)")
    store.owner(FOREVER).stop()
    run_private_program(store, "submit", "default", KEEP_ALL="1")
    run_private_program(store, "submit", "default")
    store.owner()
    assert_kept(store)
    assert store.mark() == 1


@pytest.mark.parametrize("command", [["copy"], ["backup", "--path"]])
def test_a_copy_has_the_same_settings(store, command):
    store.owner("keep = 90d\nkeys_max = 2000000\nlease_ms = 20000\n").stop()
    store.site.spawn("dtss", "store", *command, NAME, "other.db").finish()
    store.path = store.site.path / "other.db"
    assert store.mark() == 2
    assert store.query("SELECT * FROM meta WHERE key LIKE 'setting:%' ORDER BY key") == [
        ("setting:keep", "90d"), ("setting:keys_max", "2000000")]


@pytest.mark.parametrize("owner, automatic", [(BUILD / "dtssd", LAST_DTSSD), (LAST_DTSSD, BUILD / "dtssd")],
                         ids=["today", "last"])
def test_each_release_obeys_the_mark_of_the_other(store, owner, automatic):
    store.owner(FOREVER, program=owner).stop()
    store.site.env["DTSSD"] = str(automatic)
    store.submit("dtss")
    assert_kept(store)
    assert store.mark() == 2


def test_the_last_release_refuses_a_moved_file_until_it_is_reopened(store):
    store.site.spawn("dtss", "store", "copy", NAME, "other.db").finish()
    older = subprocess.run([LAST_DTSSD, "--store", f"sqlite:{store.path}", "--listen", "127.0.0.1:0"],
                           capture_output=True, text=True, timeout=60, check=False)
    assert older.returncode == 1 and "format 6" in older.stderr
    store.site.spawn("dtss", "store", "reopen", NAME).finish()
    store.owner(FOREVER, program=LAST_DTSSD)
    assert_kept(store)
