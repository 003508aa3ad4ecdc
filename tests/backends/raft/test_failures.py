# SPDX-License-Identifier: MIT
"""Crashes, a lost response and a lost majority. tests/faults/chaos/ha has the partitions."""
import os
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import until
from rig import STEADY


def test_no_task_is_lost_when_the_leader_or_every_member_is_killed(site):
    members = site.cluster(3)
    site.submit(members, "a")
    old = site.leader(members)
    old.kill()
    site.submit([m for m in members if m is not old], "b")
    old.start()
    site.submit(members, "c")
    for member in members:
        member.process.send_signal(signal.SIGKILL)
    for member in members:
        member.wait()
        member.launch()
    assert site.names(members) == ["a", "b", "c"]


def test_a_write_without_a_majority_is_not_acknowledged_and_happens_once(site):
    members = site.cluster(3, "lead_ms = 1000\n")
    task, key = {"name": "once", "argv": ["true"]}, {"Idempotency-Key": "once"}
    leader = site.leader(members)
    others = [m for m in members if m is not leader]
    for member in others:
        member.freeze()
    assert leader.probe("/tasks", task, headers=key)[0] in (307, 503)
    until(lambda: "no Raft majority: 1 of 3" in leader.view().get("problem", ""), "the outage is explained")
    for member in others:
        member.thaw()
    until(lambda: site.leader(members).probe("/tasks", task, headers=key)[0] in (200, 201), "a write")
    assert site.names(members) == ["once"]


def test_the_status_does_not_show_dead_members_as_running(site):
    leader, voter, survivor = site.cluster(3, STEADY)
    for member, message in (leader, "cannot reach the last known leader"), (voter, "there is no majority"):
        member.kill()
        until(lambda: survivor.members()[member.url]["problem"], "the failure to connect is known")
        out, err = site.dtss([survivor], "cluster", "status", status=1)
        states = dict(line.split("\t")[:2] for line in out.splitlines())
        assert states[member.url] in ("unreachable", "silent")
        assert message in err or (member is leader and "there is no leader" in err)


@pytest.fixture
def small_disk(site):
    """Return a tmpfs in a mount namespace of its own, as others see it, and the prefix of a command in there."""
    disk = site.path / "disk"
    disk.mkdir()
    keeper = subprocess.Popen(["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=96m none "$0" && echo && cat',
                               disk], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    with keeper:
        if not keeper.stdout.readline():
            (pytest.fail if os.environ.get("CI") else pytest.skip)("a mount namespace needs root")
        yield Path(f"/proc/{keeper.pid}/root{disk}"), ["nsenter", f"--mount=/proc/{keeper.pid}/ns/mnt"]


def test_a_leader_with_a_full_disk_lets_another_member_lead(site, small_disk):
    first = site.member(STEADY)
    disk, first.prefix = small_disk
    first.store = f"raft:{site.path}/disk/member"
    members = [first.start(), *[site.member(STEADY).start("--join", first.url) for _ in range(2)]]
    assert site.settle(members) is first
    space = os.statvfs(disk)
    (disk / "filler").write_bytes(bytes(space.f_bavail * space.f_frsize - (16 << 20)))

    def has_handed_over():
        assert first.probe("/tasks", {"name": "probe", "argv": ["true"]})[0] in (201, 307, 503)
        return any(m.leads() for m in members[1:])

    until(has_handed_over, "another member leads")
    site.submit(members, "after")
    assert "after" in site.names(members)


def log_bytes(member):
    return sum(path.stat().st_size for path in (member.dir / "log").glob("0*-0*"))


def test_the_log_of_a_follower_with_a_full_state_directory_is_bounded(site, small_disk):
    config = STEADY + "store_bytes_max = 16777216\n"
    leader, other = site.cluster(2, config)
    full = site.member(config, "--state-dir", site.path / "disk/state")
    disk, full.prefix = small_disk
    site.settle([leader, other, full.start("--join", leader.url)])
    with pytest.raises(OSError, match="No space left"):
        (disk / "filler").write_bytes(bytes(96 << 20))
    while not full.snapshots():
        assert leader.churn() and log_bytes(full) < 48 << 20  # The member holds these entries in memory too.
    (disk / "filler").unlink()
    other.kill()
    site.submit([leader], "after")
    stored = leader.view()["seq"]
    until(lambda: full.view().get("seq", 0) >= stored, "its replica catches up")


def test_a_leader_that_cannot_take_a_snapshot_rejects_changes_until_it_can(site):
    one, = site.cluster(1, STEADY + "store_bytes_max = 16777216\n")
    obstacle = one.dir / "replica/replica.db.upload"
    obstacle.mkdir()
    with ThreadPoolExecutor() as pool:
        while True:
            accepted = pool.submit(one.churn)  # The request that finds the log full waits.
            until(lambda: accepted.done() or "is full" in one.log(), "a response")
            if not accepted.done() or not accepted.result():
                break
            assert log_bytes(one) < 48 << 20
        obstacle.rmdir()
    until(lambda: one.probe("/tasks", {"argv": ["true"]})[0] == 201, "it accepts changes again")
    assert one.snapshots()


def store_identity(site, members):
    def ask():
        response = site.leader(members).request("/tasks", headers={"Dtss-Store": "*"})
        return response.status == 200 and response.headers["Dtss-Store"]
    return until(ask, "the leader names its store")


def test_a_copy_of_a_stale_member_issues_no_id_again(site):
    stale, *others = members = site.cluster(3, "lead_ms = 1000\n")
    site.submit(members, "copied")
    stale.stop()
    last_id = site.submit(others, "missed")
    out = site.dtss([], "store", "copy", f"raft:{stale.dir}", "copy.db")[0]
    copy = site.member().start("--store", "sqlite:copy.db")
    new_id = site.submit([copy], "new")
    assert new_id > last_id and f"new task IDs start at {new_id}" in out
    assert store_identity(site, [copy]) != store_identity(site, others)


def test_recovery_from_a_lost_majority(site):
    survivor, *lost = members = site.cluster(3, "lead_ms = 1000\n")
    site.submit(members, "kept")
    stored = site.leader(members).view()["seq"]
    until(lambda: any(m["self"] and m["seq"] >= stored for m in survivor.view()["members"]), "it has the task")
    assert "is in use by a running scheduler; stop it first" in site.dtss(
        [], "cluster", "recover", survivor.dir, status=1)[1]
    survivor.stop()
    last_id = site.submit(lost, "lost")
    identity = store_identity(site, lost)
    for member in lost:
        member.kill()

    def position(member):
        out, err = site.dtss([], "cluster", "recover", member.dir, status=1)
        assert "nothing was changed" in err
        return tuple(map(int, re.fullmatch(r"term (\d+), index (\d+), 3 members\n", out).groups()))

    assert position(survivor) == position(survivor) < max(map(position, lost))
    assert "is not the directory of a Raft member" in site.dtss([], "cluster", "recover", site.path, status=1)[1]
    if os.geteuid() == 0:
        os.chown(survivor.dir / "log", 1, -1)
        assert "run the command as that user" in site.dtss([], "cluster", "recover", "-y", survivor.dir, status=1)[1]
        os.chown(survivor.dir / "log", 0, -1)
    site.dtss([], "cluster", "recover", "--yes", f"raft:{survivor.dir}")
    survivor.start()
    assert site.submit([survivor], "new") > last_id
    assert site.names([survivor]) == ["kept", "new"]
    assert store_identity(site, [survivor]) != identity

    former = lost[0].start()
    until(lambda: "different Raft clusters" in former.members()[survivor.url]["problem"], "it is rejected")
    former.stop()
    shutil.rmtree(former.dir)
    site.settle([survivor, former.start("--join", survivor.url)])
    assert site.names([survivor, former]) == ["kept", "new"]
