# SPDX-License-Identifier: MIT
"""A member that has lost entries does not vote, and a damaged snapshot does not spread. See also faults/damage."""
import contextlib
import os
import shutil
import sqlite3

import pytest

from harness import until
from rig import STEADY, flip, overwrite

NAMES = [f"task{i:02}" for i in range(20)]


def submit_all(leader):
    for name in NAMES:
        assert leader.probe("/tasks", {"name": name, "argv": ["true"]})[0] == 201


def damage_the_middle(member):
    segment, offsets = member.batches()
    flip(segment, offsets[len(offsets) // 2] + 40)


def refusal(member):
    assert member.launch().process.finish(1)[0] == "", "it has started"
    assert member.wait() == 1
    return member.log().splitlines()[-1]


@pytest.mark.parametrize("removed", ["replica/*", "log/witness"])  # Release 0.3 keeps no witness.
def test_a_member_that_has_lost_entries_does_not_outvote_an_intact_one(site, removed):
    a, b, c = members = site.cluster(3)
    c.kill()
    submit_all(site.leader([a, b]))
    stored = site.leader([a, b]).view()["seq"]
    until(lambda: any(m["self"] and m["seq"] >= stored for m in b.view()["members"]), "its replica has the tasks")
    a.kill()
    b.kill()
    damage_the_middle(b)
    for path in b.dir.glob(removed):
        path.unlink()
    for _ in range(2):  # libraft has cut the segment off by the second time.
        assert "is damaged (it has lost" in refusal(b)
    assert site.names([c.start(), a.start()]) == NAMES
    shutil.rmtree(b.dir)
    b.start("--join", c.url)
    site.settle(members)


def test_a_member_whose_directory_was_rolled_back_stops(site):
    a, b, c = members = site.cluster(3, STEADY)
    c.stop()
    copy = shutil.copytree(c.dir, site.path / "copy")
    c.start()
    b.stop()  # Every commit now needs the acknowledgment of c.
    submit_all(site.leader([a]))
    b.start()
    c.kill()
    shutil.rmtree(c.dir)
    copy.rename(c.dir)
    assert "entries that it had acknowledged); move the directory aside and use --join" in c.fails()
    assert "is damaged (it has lost" in refusal(c)
    shutil.rmtree(c.dir)
    c.start("--join", a.url)
    site.settle(members)
    assert site.names(members) == NAMES


def test_a_lone_member_that_has_lost_entries_is_restored_from_its_replica(site):
    one, = site.cluster(1)
    submit_all(one)
    one.kill()
    damage_the_middle(one)
    assert "restore a lone member from its replica" in refusal(one)
    assert "it has lost" in site.dtss([], "cluster", "recover", "--yes", one.dir, status=1)[1]
    aside = one.dir.rename(site.path / "damaged")
    site.dtss([], "store", "restore", "--store", f"raft:{one.dir}", aside / "replica/replica.db")
    assert site.names([one.start()]) == NAMES


@pytest.mark.parametrize("tear", ["middle", "end of the file", "first sector"])
def test_a_torn_last_write_is_discarded(site, tear):
    one, = site.cluster(1)
    submit_all(one)
    one.kill()
    segment, offsets = one.batches()
    torn = segment.read_bytes()[offsets[-2]:offsets[-1] - 24]
    if tear == "first sector":
        overwrite(max(segment.parent.glob("open-*")), 512, torn)
    else:
        overwrite(segment, offsets[-1], torn)
    if tear == "end of the file":
        os.truncate(segment, offsets[-1] + len(torn))
    assert site.names([one.start()]) == NAMES


def test_a_replica_that_has_lost_a_row_is_rebuilt(site):
    one, = site.cluster(1)
    submit_all(one)
    one.stop()
    with contextlib.closing(sqlite3.connect(one.dir / "replica/replica.db")) as replica:
        replica.executescript("DELETE FROM task WHERE id = 7")
    assert site.names([one.start()]) == NAMES


def test_a_replica_that_is_ahead_of_a_recovered_cluster_is_set_aside(site):
    survivor = site.member().start()
    state = site.path / "state-dir"
    lost = [site.member("", *options).start("--join", survivor.url) for options in (("--state-dir", state), ())]
    site.settle([survivor, *lost])
    survivor.stop()
    submit_all(site.leader(lost))
    stored = site.leader(lost).view()["seq"]
    until(lambda: any(m["self"] and m["seq"] >= stored for m in lost[0].view()["members"]), "it has the tasks")
    for member in lost:
        member.kill()
    site.dtss([], "cluster", "recover", "--yes", survivor.dir)
    shutil.rmtree(lost[0].dir)
    site.leader([survivor.start()])
    site.settle([survivor, lost[0].start("--join", survivor.url)])
    until(lambda: f"was set aside as {state}/replica.db.ahead" in lost[0].log(), "it reports the replica")
    assert "20 unfinished" in site.dtss([], "store", "check", state / "replica.db.ahead")[0]


def test_the_leader_replaces_a_damaged_snapshot_instead_of_sending_it(site):
    config = STEADY + "store_bytes_max = 25000000\n"
    one, = site.cluster(1, config)
    submit_all(one)
    while not one.snapshots():
        assert one.churn()
    until(lambda: not any((one.dir / "log").glob("0000000000000001-*")), "the snapshot replaces the start of the log")
    damaged = max(one.snapshots())
    overwrite(one.dir / f"log/data-{damaged}", 4096, bytes(65536))
    two = site.member(config).start("--join", one.url)
    until(lambda: two.process.poll() is not None or one.members()[two.url]["role"] == "voter", "it votes")
    assert two.snapshots() and min(two.snapshots()) > damaged
    site.submit([one], "with both")
    one.stop()
    assert site.names([one.start(), two]) == [*NAMES, "with both"]
